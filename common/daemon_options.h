/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The options that arbiter and device have in common: -d, -f, -h, -v, -S, and the settings of -S that have
 * the same name in both (docs/spec/tools.md section 7, docs/spec/qdevice-daemon.md section 2): lock file and
 * control socket. Each daemon's own structure begins with struct daemon_options. Filled once by main,
 * constant afterwards.
 */
#ifndef QUORATE_COMMON_DAEMON_OPTIONS_H
#define QUORATE_COMMON_DAEMON_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/program_options.h"

/* The action for main: the key of the option that selects it. */
enum settings_command { SETTINGS_RUN = 0, SETTINGS_SHOW_HELP = 'h', SETTINGS_SHOW_VERSION = 'v' };

struct daemon_options {
    int command;     /* enum settings_command */
    int debug_count; /* -d */
    bool foreground; /* -f */

    /* -S */
    char *lock_file;
    char *local_socket_file;
    int64_t local_socket_umask; /* -1: untouched */
    int64_t local_socket_gid;   /* -1: untouched */
    uint64_t local_socket_backlog;
    uint64_t ipc_max_clients; /* 0: no limit */
    uint64_t ipc_max_receive_size;
    uint64_t ipc_max_send_size;
    uint64_t ipc_timeout; /* ms; ours */
};

/* Before the daemon's own defaults. */
void daemon_options_default(struct daemon_options *options, uint64_t ipc_max_send_size);

/* The common settings of -S, to follow the daemon's own. */
extern const struct option_set daemon_options_set;

/*
 * Reads the command line: own rows, and those that both daemons have. Q_OK with a command other than
 * SETTINGS_RUN: the rest of the line has not been read. Q_ERR_INVALID: why says what is wrong; if it is
 * "", getopt has. With Q_OK a warning may be left in why.
 */
enum q_err daemon_options_read(struct daemon_options *options, const struct program_option *own,
                               size_t own_count, const struct option_set *advanced, int argc, char **argv,
                               struct q_failure *why);

/* The paths that were not set: NAME.pid and NAME.sock in DIRECTORY/NAME. False: out of memory. */
bool daemon_options_default_paths(struct daemon_options *options, const char *directory, const char *name);

/* Certificate, key and authority as PEM files: all three or none; `prefix` is what comes before their
 * names. */
enum q_err daemon_options_check_pem(const char *prefix, const char *cert_file, const char *key_file,
                                    const char *ca_file, struct q_failure *why);

/* To be called by `run` once the daemon works: the parent process exits, and no longer sees its standard
 * error. */
void daemon_start_completed(void);

/* Describes a daemon to main. */
struct daemon_program {
    const char *name; /* for the log and for messages */
    const char *usage;
    void (*show_version)(void);
    int (*run)(const struct daemon_options *options); /* with the log open; the exit status */
};

/*
 * Carries out the command line: usage, version, or the daemon, in the background unless -f is given. `parsed`
 * and `text` are the outcome of reading the options. Returns the exit status.
 */
int daemon_program_main(const struct daemon_program *program, const struct daemon_options *options,
                        enum q_err parsed, const char *text);

#endif
