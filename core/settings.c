/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/settings.h"

#include <limits.h>
#include <unistd.h>

#include "common/os/kept_text.h"
#include "common/os/options.h"

/* Makes a path absolute, because the daemon later changes its working directory. */
static const char *absolute_path(const char *path)
{
    char directory[PATH_MAX];

    return path[0] == '/' || getcwd(directory, sizeof(directory)) == NULL
               ? path
               : kept_text("%s/%s", directory, path);
}

enum q_err core_settings_parse(struct core_settings *settings, int argc, char **argv)
{
    const struct option_row rows[] = {
        {'c', "config-file", .text = &settings->config_file},
        {'f', "foreground", .flag = &settings->foreground},
        {'l', "lock-file", .text = &settings->lock_file},
        {CORE_TEST, "test", .select = &settings->command},
        {CORE_SHOW_VERSION, "version", .select = &settings->command, .ends = true},
        {CORE_SHOW_HELP, "help", .select = &settings->command, .ends = true},
        {0},
    };
    struct q_failure why;

    *settings = (struct core_settings){.config_file = Q_CONFDIR "/corosync.conf",
                                       .lock_file = Q_RUNDIR "/corosync.pid"};
    if (options_parse(rows, argc, argv, &why) != Q_OK)
        return Q_ERR_INVALID;
    settings->config_file = absolute_path(settings->config_file);
    settings->lock_file = absolute_path(settings->lock_file);
    return Q_OK;
}

const char *core_settings_usage(void)
{
    return "usage: corosync-core [-ftvh] [-c config_file] [-l lock_file]\n"
           "\n"
           "Keeps track of a cluster's members and quorum, in place of corosync.\n"
           "\n"
           "  -c, --config-file FILE  default: " Q_CONFDIR "/corosync.conf\n"
           "  -f, --foreground        stay in the foreground\n"
           "  -l, --lock-file FILE    default: " Q_RUNDIR "/corosync.pid\n"
           "  -t, --test              test the configuration and exit\n"
           "  -v, --version           print the version and the supported crypto and compression\n"
           "  -h, --help              print this text\n";
}
