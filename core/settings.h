/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The core's command line, which main() parses once. It has the options of upstream's daemon
 * (docs/spec/corosync-conf.md section 1), including `-l` from the newest release, and adds a long name for
 * each.
 */
#ifndef QUORATE_CORE_SETTINGS_H
#define QUORATE_CORE_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/err.h"

/* The Corosync version that the core and its tools report to programs that ask for one. */
#define COROSYNC_VERSION "3.1.7"

/* What main() should do. Except for CORE_RUN, each value is the letter of the option that selects it. */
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
