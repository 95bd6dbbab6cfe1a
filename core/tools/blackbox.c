/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-blackbox asks upstream's core to write its black box to a file, and then runs qb-blackbox to print
 * that file. The file is complete once the core has answered. Our core has no black box
 * (docs/spec/corosync-ipc.md section 14).
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <corosync/cmap.h>

#include "common/os/clock.h"
#include "core/tools/tool.h"

#define PROGRAM "corosync-blackbox"
#define NEWEST Q_STATEDIR "/corosync/fdata" /* a symbolic link to the newest file */
#define EXIT_NO_PRINTER 127

static const char help[] =
    "usage: " PROGRAM "\n"
    "\n"
    "Prints the black box of corosync: its most recent log lines, including debug messages. If it is not\n"
    "running, prints what it wrote when it crashed, or when it was last asked.\n"
    "\n"
    "  -h, --help              this text\n"
    "      --version           the version of Quorate\n"
    "\n"
    "Exit status: 0 success, 1 no black box, 127 qb-blackbox (package libqb-tools) is missing.\n";

/* Asks the core to write its black box. Any change of these two keys triggers that. */
static cs_error_t request_dump(void)
{
    char now[24];
    cmap_handle_t map;
    cs_error_t error = core_tool_connected("cmap", cmap_initialize(&map));

    snprintf(now, sizeof(now), "%" PRId64, clock_wall_ms());
    if (error == CS_OK)
        error = cmap_set_string(map, "runtime.blackbox.dump_state", now);
    if (error == CS_OK)
        error = cmap_set_string(map, "runtime.blackbox.dump_flight_data", now);
    return error;
}

/*
 * Returns the mtime of the newest black box in nanoseconds, or 0 if there is none. We cannot detect a new
 * file by its name, which changes only once a second.
 */
static uint64_t written_ns(void)
{
    struct stat file;

    if (stat(NEWEST, &file) != 0)
        return 0;
    return (uint64_t)file.st_mtim.tv_sec * 1000000000 + (uint64_t)file.st_mtim.tv_nsec;
}

int main(int argc, char **argv)
{
    static const struct option_program program = {PROGRAM, help, .usage_status = CORE_TOOL_FAILED};
    uint64_t before, after;
    cs_error_t error;

    options_read(&program, NULL, argc, argv);
    before = written_ns();
    error = request_dump();
    after = written_ns();
    if (error != CS_OK)
        core_tool_fail(error, "Cannot ask corosync for its black box");
    if (after == 0 || (error == CS_OK && before == after)) {
        fprintf(stderr, "There is no black box: corosync-core keeps none, and upstream's may have "
                        "logging.blackbox: off. See the log: journalctl -t corosync\n");
        return CORE_TOOL_FAILED;
    }
    execlp("qb-blackbox", "qb-blackbox", NEWEST, NULL);
    fprintf(
        stderr,
        "qb-blackbox cannot be started: %s (Debian: apt-get install libqb-tools). The black box is in %s\n",
        strerror(errno), NEWEST);
    return EXIT_NO_PRINTER;
}
