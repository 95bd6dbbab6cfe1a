/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Code shared by the arbiter and the device: starting in the background, and an event loop with signals and
 * the systemd watchdog. It also parses the options -d, -f, -h and -v, and the -S settings for the lock file
 * and the control socket (docs/spec/tools.md section 7, docs/spec/qdevice-daemon.md section 2).
 */
#ifndef QUORATE_COMMON_DAEMON_DAEMON_H
#define QUORATE_COMMON_DAEMON_DAEMON_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/os/options.h"

/* What the command line asks the daemon to do. The values are the letters of the options. */
enum settings_command { SETTINGS_RUN = 0, SETTINGS_SHOW_HELP = 'h', SETTINGS_SHOW_VERSION = 'v' };

struct daemon_options {
    int command;     /* enum settings_command */
    int debug_count; /* how often -d was given */
    bool foreground; /* option -f */

    /* The remaining fields are advanced settings (-S name=value). */
    const char *lock_file;
    const char *local_socket_file;
    int64_t local_socket_umask; /* -1 keeps the process's umask */
    int64_t local_socket_gid;   /* -1 keeps the default group */
    uint64_t local_socket_backlog;
    uint64_t ipc_max_clients; /* 0: no limit */
    uint64_t ipc_max_receive_size;
    uint64_t ipc_max_send_size;
    uint64_t ipc_timeout; /* in milliseconds; upstream has no such setting */
};

/*
 * Parses a daemon's command line with options_parse(). It knows the shared options, the daemon's `own`
 * options (may be NULL), and the daemon's settings of -S in own_advanced.
 *
 * The caller sets the defaults of the two paths and of ipc_max_send_size, and zeroes the other fields. After
 * -h or -v, the rest of the command line is not read.
 */
enum q_err daemon_parse(struct daemon_options *options, const struct option_row *own,
                        const struct option_row *own_advanced, int argc, char **argv, struct q_failure *why);

/*
 * Checks that either all three files are set or none, and otherwise returns Q_ERR_INVALID. The error message
 * puts `prefix` before the name of each setting.
 */
enum q_err daemon_check_pem(const char *prefix, const char *cert_file, const char *key_file,
                            const char *ca_file, struct q_failure *why);

/*
 * Sets a condition if the command line had words that were not used. Upstream's daemons start in spite of
 * such words, so ours must too. Call it once the log is open; daemon_main() does.
 */
void daemon_report_ignored_options(void);

struct daemon_program {
    const char *name; /* for the log and for messages */
    const char *usage;
    void (*show_version)(void);
    int (*run)(void); /* called with the log open; returns the exit status */
};

/*
 * Does what the command line asks, and returns the exit status. It prints the usage or the version, or runs
 * the daemon, which goes into the background unless -f was given. `parsed` is the parser's result, and `text`
 * its error or warning. The daemon ignores SIGPIPE and SIGUSR2.
 */
int daemon_main(const struct daemon_program *program, const struct daemon_options *options, enum q_err parsed,
                const char *text);

struct daemon_handlers {
    void (*stop)(void *context);   /* called on SIGTERM or SIGINT; if NULL, the loop stops */
    void (*reload)(void *context); /* called on SIGHUP */
    void (*tick)(void *context);   /* called about once a second */
    void *context;
};

/* Creates the one event loop of the process. Returns NULL on failure. */
qb_loop_t *daemon_loop_new(struct daemon_handlers handlers);

/* Lets the parent process exit, since the start has succeeded, and runs the loop until it is stopped. */
void daemon_loop_run(void);

#endif
