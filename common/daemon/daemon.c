/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/daemon/daemon.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/daemon/daemonize.h"
#include "common/daemon/systemd.h"
#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/log/writer.h"
#include "common/os/loop_timer.h"
#include "common/os/version.h"

/* ---- command line ---- */

enum q_err daemon_parse(struct daemon_options *options, const struct option_row *own,
                        const struct option_row *own_advanced, int argc, char **argv, struct q_failure *why)
{
    const struct option_row advanced[] = {
        {0, "lock_file", .text = &options->lock_file},
        {0, "local_socket_file", .text = &options->local_socket_file},
        {0, "local_socket_umask", .umask = &options->local_socket_umask},
        {0, "local_socket_gid", .group = &options->local_socket_gid},
        {0, "local_socket_backlog", .number = &options->local_socket_backlog, .min = 1, .max = INT32_MAX},
        {0, "ipc_max_clients", .number = &options->ipc_max_clients},
        {0, "ipc_max_receive_size", .number = &options->ipc_max_receive_size, .min = 1024},
        {0, "ipc_max_send_size", .number = &options->ipc_max_send_size, .min = 1024},
        {0, "ipc_timeout", .number = &options->ipc_timeout, .min = 100, .max = 3600000},
        {.more = own_advanced},
    };
    const struct option_row rows[] = {
        {'d', .count = &options->debug_count},
        {'f', .flag = &options->foreground},
        {'h', "help", .select = &options->command, .ends = true},
        {'v', "version", .select = &options->command, .ends = true},
        {'S', .settings = advanced},
        {.more = own},
    };

    options->local_socket_umask = -1;
    options->local_socket_gid = -1;
    options->local_socket_backlog = 10;
    options->ipc_max_clients = 10;
    options->ipc_max_receive_size = 4096;
    options->ipc_timeout = 10000;
    return options_parse(rows, argc, argv, why);
}

enum q_err daemon_check_pem(const char *prefix, const char *cert_file, const char *key_file,
                            const char *ca_file, struct q_failure *why)
{
    int count = (cert_file != NULL) + (key_file != NULL) + (ca_file != NULL);

    if (count == 0 || count == 3)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID,
                  "%stls_cert_file, %stls_key_file and %stls_ca_file must be set together", prefix, prefix,
                  prefix);
}

void daemon_report_ignored_options(void)
{
    const char *warning = options_ignored();

    if (warning != NULL)
        condition_set(CONDITION_OPTIONS_IGNORED, LOG_WARNING, "%s", warning);
}

static void log_out_of_memory(void)
{
    log_line(LOG_CRIT, "Out of memory; aborting. Check the host's free memory and the service's limits");
    log_writer_drain();
}

static int run_logged(const struct daemon_program *program, const struct daemon_options *options,
                      const char *warning)
{
    struct log_config log = {
        .ident = program->name, .foreground = options->foreground, .debug_count = options->debug_count};
    int status;

    if (!options->foreground && daemonize_begin() != Q_OK) {
        fprintf(stderr, "%s: can't fork: %s\n", program->name, strerror(errno));
        return EXIT_FAILURE;
    }
    /*
     * Ignore SIGUSR2: it is meant for the core, but `pkill -USR2 corosync` also hits this daemon. Helper
     * processes inherit both of these dispositions.
     */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGUSR2, SIG_IGN);
    log_open(&log);
    q_set_out_of_memory_handler(log_out_of_memory);
    if (warning[0] != '\0')
        log_line(LOG_WARNING, "%s", warning);
    daemon_report_ignored_options();
    status = program->run();
    log_close();
    return status;
}

int daemon_main(const struct daemon_program *program, const struct daemon_options *options, enum q_err parsed,
                const char *text)
{
    if (parsed != Q_OK) {
        if (text[0] != '\0')
            fprintf(stderr, "%s: %s\n", program->name, text);
        fputs(program->usage, stderr);
        return EXIT_FAILURE;
    }
    switch ((enum settings_command)options->command) {
    case SETTINGS_SHOW_HELP:
        fputs(program->usage, stdout);
        break;
    case SETTINGS_SHOW_VERSION:
        program->show_version();
        printf("Quorate build: %s\n", version_build);
        break;
    case SETTINGS_RUN:
        return run_logged(program, options, text);
    }
    return EXIT_SUCCESS;
}

/* ---- the loop ---- */

static qb_loop_t *loop;
static struct daemon_handlers installed;
static struct loop_timer tick_timer, watchdog_timer;

static void on_second(void *context)
{
    log_flush();
    conditions_tick();
    installed.tick(context);
    loop_timer_set_in_ms(&tick_timer, 1000);
}

static void on_watchdog(void *context)
{
    (void)context;
    systemd_watchdog();
    loop_timer_set_in_ms(&watchdog_timer, systemd_watchdog_interval_ms());
}

static int32_t on_signal(int32_t number, void *context)
{
    if (number == SIGHUP) {
        systemd_reloading();
        installed.reload(context);
        systemd_ready();
        return 0;
    }
    log_line(LOG_NOTICE, "Stopping: received signal %d (%s)", (int)number, strsignal(number));
    if (installed.stop != NULL)
        installed.stop(context);
    else
        qb_loop_stop(loop);
    return 0;
}

qb_loop_t *daemon_loop_new(struct daemon_handlers handlers)
{
    qb_loop_signal_handle handle;

    installed = handlers;
    loop = qb_loop_create();
    if (loop == NULL ||
        loop_timer_open(&tick_timer, loop, QB_LOOP_HIGH, on_second, handlers.context) != Q_OK ||
        loop_timer_open(&watchdog_timer, loop, QB_LOOP_HIGH, on_watchdog, NULL) != Q_OK ||
        qb_loop_signal_add(loop, QB_LOOP_HIGH, SIGTERM, handlers.context, on_signal, &handle) != 0 ||
        qb_loop_signal_add(loop, QB_LOOP_HIGH, SIGINT, handlers.context, on_signal, &handle) != 0 ||
        qb_loop_signal_add(loop, QB_LOOP_HIGH, SIGHUP, handlers.context, on_signal, &handle) != 0)
        return NULL;
    return loop;
}

void daemon_loop_run(void)
{
    daemonize_completed();
    log_start_completed();
    on_second(installed.context);
    if (systemd_watchdog_interval_ms() > 0)
        on_watchdog(NULL);
    qb_loop_run(loop);
    loop_timer_close(&tick_timer);
    loop_timer_close(&watchdog_timer);
    systemd_stopping();
}
