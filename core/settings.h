/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The command line of the core: the upstream daemon's options (docs/spec/corosync-conf.md section 1), `-l` of
 * its newest version, and long names for all of them. Parsed once by main.
 */
#ifndef QUORATE_CORE_SETTINGS_H
#define QUORATE_CORE_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/err.h"

/* The release of Corosync that the core and its tools stand in for; programs ask for it. */
#define COROSYNC_VERSION "3.1.7"

/* The action for main: the key of the option that selects it. */
enum core_command { CORE_RUN = 0, CORE_TEST = 't', CORE_SHOW_HELP = 'h', CORE_SHOW_VERSION = 'v' };

struct core_settings {
    int command; /* enum core_command */
    bool foreground;
    const char *config_file; /* an absolute path */
    const char *lock_file;   /* an absolute path */
};

/*
 * Parses the command line. On Q_ERR_INVALID, getopt has printed the problem on stderr. Arguments after the
 * options are ignored, as in the upstream daemon.
 */
enum q_err core_settings_parse(struct core_settings *settings, int argc, char **argv);

const char *core_settings_usage(void);

#endif
