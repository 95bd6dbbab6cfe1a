/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds changes that have not taken effect: an upgrade of a daemon that still runs its old version, and
 * options that systemd skips. Unlike the findings of boot.c, these are no reason to put a reboot off.
 */
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/base/env_file.h"
#include "common/base/printable.h"
#include "common/base/well_known.h"
#include "common/os/file.h"
#include "quorate/gather/evidence.h"
#include "quorate/gather/gather.h"

/* Looks for a line that would set the options in a shell, but that systemd skips. */
static void examine_skipped(struct boot_facts *boot, const char *unit, const char *variable)
{
    for (size_t i = 0; i < ARRAY_COUNT(option_directories); i++) {
        const char *path = kept_text("%s/%s", option_directories[i], unit), *text = evidence_read(path, NULL);
        char line[FACTS_TEXT_SIZE];

        if (text == NULL || !env_file_find_skipped(text, variable, line, sizeof(line)))
            continue;
        printable_disarm(line, strlen(line), false);
        FOUND(BOOT_SKIPPED_LINE, path, "%s has the line: %s", path, line);
    }
}

/*
 * Checks whether the daemon's program was replaced while it ran. The kernel then marks the link to it as
 * deleted. The contents are compared too, because a package may have been reinstalled without a change.
 */
static void examine_version(struct boot_facts *boot, const char *pid_file)
{
    static const char mark[] = " (deleted)";
    const char *running = evidence_in_proc(pid_file, "exe");
    char path[PATH_MAX] = "";
    ssize_t length = readlink(running, path, sizeof(path) - 1) - (ssize_t)strlen(mark);
    struct q_buf old = {0}, new = {0};

    if (length <= 0 || strcmp(path + length, mark) != 0)
        return;
    path[length] = '\0';
    if (file_read_path(running, &old) && file_read_path(path, &new) &&
        (old.size != new.size || memcmp(q_buf_bytes(&old), q_buf_bytes(&new), old.size) != 0))
        FOUND(BOOT_OLD_VERSION, path, "%s was replaced after the daemon had started", path);
    q_buf_fini(&old);
    q_buf_fini(&new);
}

static void examine_daemon(const struct facts *facts, struct boot_facts *boot, const char *unit,
                           const char *variable, const char *pid_file)
{
    if (access(evidence_in_proc(pid_file, "cmdline"), R_OK) != 0)
        return;
    examine_version(boot, pid_file);
    /* Another ExecStart may be a shell, which reads the file itself. */
    if (facts->device_unit.known && !gather_unit_overrides(unit, "ExecStart"))
        examine_skipped(boot, unit, variable);
}

void gather_unapplied(const struct facts *facts, struct boot_facts *boot)
{
    if (facts->arbiter.state == SOURCE_ANSWERS && facts->arbiter.has_data_dir)
        examine_version(boot, arbiter_path(ARBITER_PATH_LOCK));
    else if (facts->arbiter.state == SOURCE_ANSWERS)
        examine_daemon(facts, boot, "corosync-qnetd", "COROSYNC_QNETD_OPTIONS",
                       arbiter_path(ARBITER_PATH_LOCK));
    if (facts->device_unit.known)
        examine_skipped(boot, "quorate", "QUORATE_SERVE_OPTIONS");
    if (facts->core.state != SOURCE_ANSWERS || geteuid() != 0)
        return;
    if (facts->device.state == SOURCE_ANSWERS)
        examine_daemon(facts, boot, "corosync-qdevice", "COROSYNC_QDEVICE_OPTIONS", DEVICE_PID_FILE);
    examine_daemon(facts, boot, "corosync", "COROSYNC_OPTIONS", CORE_PID_FILE);
}
