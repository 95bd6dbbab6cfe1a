/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/daemon.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/base/node_set.h"
#include "common/daemon/systemd.h"
#include "common/log/log.h"
#include "core/config/config_start.h"
#include "core/host/logging.h"
#include "core/host/scheduling.h"
#include "core/host/watchdog.h"

/* The interval for feeding the watchdogs. It is short, so that they soon adapt to a new token timeout. */
#define TICK_MS 1000
/*
 * How long the main loop may block, unless the unit sets WatchdogSec. on_tick() allows more for long ring
 * timeouts.
 */
#define WATCHDOG_LIMIT_MS 30000

/* While the name service does not answer, the configuration is read again at this interval. */
#define ATTEMPT_INTERVAL_MS 1000
#define ATTEMPTS_PER_LINE 60
/* The time that we ask systemd to allow for one attempt. Looking up one name may take ten seconds or more. */
#define NAMES_TIMEOUT_S 600

/* The upstream daemon's exit statuses (docs/spec/corosync-conf.md section 1); conf_report.h has more. */
#define EXIT_LOGGING 9
#define EXIT_STATE_DIRECTORY 16
#define EXIT_LOCK 17
#define EXIT_RUNNING 18

/* ---- ticks and signals --------------------------------------------------------------------------------- */

static void on_tick(void *data)
{
    struct core_daemon *daemon = data;
    const struct totem_settings *ring = stack_ring_settings(daemon->node.stack);
    /* The other nodes wait this long before they drop a silent node, so no watchdog may kill it sooner. */
    uint64_t tolerated_ms = (uint64_t)ring->token_ms + ring->consensus_ms;
    uint64_t unit_limit_ms = 2 * systemd_watchdog_interval_ms();

    watchdog_feed(MAX(unit_limit_ms > 0 ? unit_limit_ms : WATCHDOG_LIMIT_MS, tolerated_ms + TICK_MS));
    systemd_watchdog_tolerate(tolerated_ms + TICK_MS);
    systemd_watchdog();
    log_flush();
    loop_timer_set_in_ms(&daemon->tick, TICK_MS);
}

static int32_t on_stop_signal(int32_t signal_number, void *data)
{
    struct core_daemon *daemon = data;

    log_line(LOG_NOTICE, "Node was shut down by a signal (%s)", strsignal(signal_number));
    systemd_stopping();
    node_shut_down(&daemon->node);
    return 0;
}

/* Reopens the log files. Upstream's daemon exits on this signal instead. */
static int32_t on_reopen_signal(int32_t signal_number, void *data)
{
    (void)signal_number;
    (void)data;
    (void)logging_reopen();
    return 0;
}

/* Logs the ring and its members. The support tool sos sends SIGUSR2 before it collects the logs. */
static int32_t on_report_signal(int32_t signal_number, void *data)
{
    const struct core_daemon *daemon = data;
    struct totem_status ring;
    char members[256];

    (void)signal_number;
    stack_get_ring(daemon->node.stack, &ring);
    node_set_text(&(struct node_set){(uint32_t *)(uintptr_t)ring.members->ids, ring.members->count}, members,
                  sizeof(members));
    log_line(LOG_NOTICE, "Received SIGUSR2. Ring: %x.%llx%s; members: %s; quorate: %s", ring.ring.rep,
             (unsigned long long)ring.ring.seq,
             stack_ring_is_forming(daemon->node.stack) ? " (changing)" : "", members,
             stack_is_quorate(daemon->node.stack) ? "yes" : "no");
    return 0;
}

static bool handle_signals(struct core_daemon *daemon)
{
    qb_loop_signal_handle handle;

    return qb_loop_signal_add(daemon->loop, QB_LOOP_HIGH, SIGTERM, daemon, on_stop_signal, &handle) == 0 &&
           qb_loop_signal_add(daemon->loop, QB_LOOP_HIGH, SIGINT, daemon, on_stop_signal, &handle) == 0 &&
           qb_loop_signal_add(daemon->loop, QB_LOOP_HIGH, SIGQUIT, daemon, on_stop_signal, &handle) == 0 &&
           qb_loop_signal_add(daemon->loop, QB_LOOP_HIGH, SIGHUP, daemon, on_reopen_signal, &handle) == 0 &&
           qb_loop_signal_add(daemon->loop, QB_LOOP_HIGH, SIGUSR2, daemon, on_report_signal, &handle) == 0;
}

/* ---- start --------------------------------------------------------------------------------------------- */

static int fail(int status, const char *why)
{
    log_line(LOG_CRIT, "%s", why);
    return status;
}

/* Returns the exit status after a failed load. If the report has no error, the cause was a lack of memory. */
static int exit_status_of(const struct config_loaded *loaded)
{
    int status = conf_report_exit_status(&loaded->report);

    return status != 0 ? status : NODE_EXIT_FATAL;
}

/*
 * Loads the configuration, and retries while the only problem is that the name service does not answer. At
 * boot that service may start later than this daemon, which would not be restarted if it exited. Each attempt
 * reads the file again, so the administrator may also correct it meanwhile.
 */
static enum q_err load_when_names_resolve(const struct core_settings *settings, struct config_loaded *loaded)
{
    enum q_err err = config_load(loaded, settings->config_file, node_plugins(), NULL, NULL);

    for (unsigned attempt = 0;
         err == Q_ERR_INVALID && loaded->report.transient_count == loaded->report.error_count; attempt++) {
        if (attempt % ATTEMPTS_PER_LINE == 0) {
            node_log_findings(&loaded->report);
            log_line(LOG_WARNING, "Waiting for the name service: startup continues when it answers");
        }
        systemd_extend(NAMES_TIMEOUT_S);
        poll(NULL, 0, ATTEMPT_INTERVAL_MS);
        config_loaded_fini(loaded);
        err = config_load(loaded, settings->config_file, node_plugins(), NULL, NULL);
    }
    return err;
}

static int read_configuration(const struct core_settings *settings, struct config_loaded *loaded)
{
    struct q_failure why;
    enum q_err err = load_when_names_resolve(settings, loaded);

    if (err == Q_OK)
        config_start_check(&loaded->config, &loaded->map, &loaded->report);
    if (err != Q_OK || loaded->report.error_count > 0) {
        node_log_findings(&loaded->report);
        return exit_status_of(loaded);
    }
    if (logging_configure(&loaded->config.logging, &why) != Q_OK)
        return fail(EXIT_LOGGING, why.text);
    log_line(LOG_NOTICE, "Corosync Cluster Engine (Quorate %s) starting up", PACKAGE_VERSION);
    node_log_findings(&loaded->report); /* only warnings are left here */
    if (strcmp(loaded->config.crypto_hash, "none") == 0)
        log_line(LOG_WARNING,
                 "The ring is not encrypted: anyone on its network, and any user of a node, can pose as a "
                 "node and take over the cluster. To encrypt it, follow " Q_DOCDIR "/howto/ring-key.md");
    if (chdir(loaded->config.system.state_dir) == 0)
        return 0;
    (void)q_fail(&why, Q_ERR_IO,
                 "system.state_dir %s cannot be entered: %s; create the directory, or name one that exists",
                 loaded->config.system.state_dir, strerror(errno));
    return fail(EXIT_STATE_DIRECTORY, why.text);
}

static int take_lock(struct core_daemon *daemon)
{
    struct q_failure why;
    enum q_err err = pid_lock_take(&daemon->lock, daemon->settings->lock_file, &why);

    if (err == Q_OK)
        return 0;
    return fail(err == Q_ERR_BUSY ? EXIT_RUNNING : EXIT_LOCK, why.text);
}

int core_daemon_start(struct core_daemon *daemon, const struct core_settings *settings)
{
    struct config_loaded *loaded = malloc(sizeof(*loaded));
    struct q_failure why = {""};
    int status;

    *daemon = (struct core_daemon){.settings = settings, .lock.fd = -1};
    signal(SIGPIPE, SIG_IGN);
    /* Ignore SIGUSR2 until the loop can handle it. Startup may wait a long time for the name service. */
    signal(SIGUSR2, SIG_IGN);
    if (loaded == NULL)
        return fail(NODE_EXIT_FATAL, "Out of memory");
    status = read_configuration(settings, loaded);
    if (status == 0) {
        scheduling_apply(&loaded->config.system);
        scheduling_lock_memory();
        status = take_lock(daemon);
    }
    if (status == 0) {
        daemon->loop = qb_loop_create();
        if (daemon->loop == NULL || !handle_signals(daemon) ||
            loop_timer_open(&daemon->tick, daemon->loop, QB_LOOP_MED, on_tick, daemon) != Q_OK)
            status = fail(NODE_EXIT_FATAL, "Cannot create the event loop");
    }
    if (status != 0) {
        config_loaded_fini(loaded);
        free(loaded);
        return status;
    }
    daemon->node_started = true;
    if (node_start(&daemon->node, daemon->loop, loaded, settings->config_file, &why) != Q_OK)
        return fail(daemon->node.exit_status, why.text);
    return 0;
}

/* ---- run and stop -------------------------------------------------------------------------------------- */

int core_daemon_run(struct core_daemon *daemon)
{
    on_tick(daemon);
    node_run(&daemon->node);
    qb_loop_run(daemon->loop);
    log_line(LOG_NOTICE, "Corosync Cluster Engine exiting normally");
    return daemon->node.exit_status;
}

void core_daemon_stop(struct core_daemon *daemon)
{
    struct pid_lock_trace lock_directory;

    if (daemon->node_started)
        node_stop(&daemon->node);
    loop_timer_close(&daemon->tick);
    pid_lock_remove(&daemon->lock, &lock_directory);
    pid_lock_release(&daemon->lock);
    if (daemon->loop != NULL)
        qb_loop_destroy(daemon->loop);
}

/* ---- -t ------------------------------------------------------------------------------------------------ */

int core_daemon_test_configuration(const struct core_settings *settings)
{
    struct config_loaded *loaded = malloc(sizeof(*loaded));
    enum q_err err;
    int status;

    if (loaded == NULL)
        return NODE_EXIT_FATAL;
    err = config_load(loaded, settings->config_file, node_plugins(), NULL, NULL);
    if (err == Q_OK)
        config_start_check(&loaded->config, &loaded->map, &loaded->report);
    for (size_t i = 0; i < loaded->report.count; i++) {
        char text[CONF_FINDING_TEXT_SIZE];

        conf_finding_text(&loaded->report.items[i], text, sizeof(text));
        fprintf(stderr, "%s%s\n", loaded->report.items[i].severity == LOG_WARNING ? "warning: " : "", text);
    }
    status = err == Q_OK && loaded->report.error_count == 0 ? 0 : exit_status_of(loaded);
    config_loaded_fini(loaded);
    free(loaded);
    return status;
}
