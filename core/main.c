/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The main program of the core, corosync-core: command line, startup and exit status
 * (docs/spec/corosync-conf.md section 1).
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>

#include "common/daemon/daemon.h"
#include "common/daemon/daemonize.h"
#include "common/os/version.h"
#include "core/daemon.h"
#include "core/host/logging.h"
#include "core/settings.h"

#define PROGRAM "corosync-core"
#define UPSTREAM_NAME "corosync"
#define EXIT_FORK 4

static void show_names(const char *what, const char *const *names)
{
    printf("Available %s models:", what);
    for (size_t i = 0; names[i] != NULL; i++)
        printf(" %s", names[i]);
    printf("\n");
}

static void show_version(void)
{
    printf("Corosync Cluster Engine, version '" COROSYNC_VERSION "'\n"); /* pcs and crmsh read this line */
    printf("Quorate membership core, version '%s' (%s)\n\n", PACKAGE_VERSION, version_build);
    show_names("crypto", node_plugins()->crypto_models);
    show_names("compression", node_plugins()->compression_models);
}

/*
 * Renames the process to "corosync", because pcs, sos and many scripts look for a process with upstream's
 * name. killall and pgrep compare the kernel's name of the process; pidof compares the last component of
 * argv[0].
 */
static void take_upstream_name(char *argv0)
{
    char *name = basename(argv0);

    if (strcmp(name, PROGRAM) == 0)
        memset(name + strlen(UPSTREAM_NAME), 0, strlen(PROGRAM) - strlen(UPSTREAM_NAME));
    prctl(PR_SET_NAME, UPSTREAM_NAME);
}

static int run(const struct core_settings *settings)
{
    static struct core_daemon daemon;
    int status;

    if (!settings->foreground && daemonize_begin() != Q_OK) {
        fprintf(stderr, PROGRAM ": can't fork: %s\n", strerror(errno));
        return EXIT_FORK;
    }
    logging_open(settings->foreground);
    daemon_report_ignored_options();
    status = core_daemon_start(&daemon, settings);
    if (status == 0) {
        log_start_completed();
        daemonize_completed();
        status = core_daemon_run(&daemon);
    }
    core_daemon_stop(&daemon);
    logging_close();
    return status;
}

int main(int argc, char **argv)
{
    struct core_settings settings;

    if (core_settings_parse(&settings, argc, argv) != Q_OK) {
        fputs(core_settings_usage(), stderr);
        return EXIT_FAILURE;
    }
    switch ((enum core_command)settings.command) {
    case CORE_SHOW_HELP:
        fputs(core_settings_usage(), stdout);
        break;
    case CORE_SHOW_VERSION:
        show_version();
        break;
    case CORE_TEST:
        return core_daemon_test_configuration(&settings);
    case CORE_RUN:
        take_upstream_name(argv[0]);
        return run(&settings);
    }
    return EXIT_SUCCESS;
}
