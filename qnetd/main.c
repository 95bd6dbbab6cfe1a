/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The main program of the arbiter, corosync-qnetd. It parses the command line, opens each part in order, runs
 * the event loop, and closes them in reverse (docs/spec/tools.md section 6).
 */
#include <stdio.h>
#include <stdlib.h>

#include <openssl/rand.h>

#include "common/daemon/systemd.h"
#include "common/log/log.h"
#include "common/log/writer.h"
#include "common/os/arbiter_paths.h"
#include "common/os/clock.h"
#include "common/os/loop_timer.h"
#include "common/wire/protocol_text.h"
#include "qnetd/logic/lease.h"
#include "qnetd/server/server.h"
#include "qnetd/status/control.h"

struct daemon {
    const struct settings *settings;
    qb_loop_t *loop;
    struct pid_lock lock;
    struct identity identity;
    struct enrolment enrolment;
    struct revocation_watch revoked;
    struct state_dir state;
    struct durable_dir durable;
    struct roster roster;
    struct server server;
    struct control_server *control;
    struct status_source status; /* for the control socket */
    uint64_t seconds;            /* ticks since the start */
};

static struct settings command_line;

/* ---- ticks and signals --------------------------------------------------------------------------------- */

/* Reloads the certificates and the revocations, on SIGHUP or when the certificate files have changed. */
static void reload(void *data)
{
    struct daemon *daemon = data;

    identity_reload(&daemon->identity, daemon->settings);
    enrolment_end(&daemon->enrolment);
    revocation_reload(&daemon->revoked);
}

static void review(struct daemon *daemon)
{
    daemon->status.now_ms = clock_monotonic_ms();
    status_review(&daemon->status);
    status_review_clusters(&daemon->status);
}

static void on_tick(void *data)
{
    struct daemon *daemon = data;

    server_tick(&daemon->server);
    if (identity_is_old(&daemon->identity, daemon->settings))
        reload(daemon);
    if (++daemon->seconds % (STATE_DIR_TOUCH_MS / 1000) != 0)
        return;
    state_dir_touch(&daemon->state);
    server_tidy(&daemon->server);
    review(daemon);
}

/* ---- start --------------------------------------------------------------------------------------------- */

static void on_restored_record(void *context, const struct grant_record *record)
{
    struct arbiter_event event = {.type = ARBITER_EV_RESTORE};
    struct server *server = context;

    event.u.record = record;
    if (server->group == NULL) /* with etcd, local records are ignored */
        server_step(server, &event);
}

static void step(void *context, struct arbiter_event *event)
{
    server_step(context, event);
}

static void restore(struct daemon *daemon)
{
    struct arbiter_event event = {.type = ARBITER_EV_RESTORED};

    state_dir_restore(&daemon->state, on_restored_record, &daemon->server);
    if (daemon->settings->state_dir_is_default && !state_dir_is_in_memory(&daemon->state))
        state_dir_defer(&daemon->state);
    roster_restore(&daemon->roster);
    if (daemon->server.group != NULL)
        return;
    durable_dir_restore(&daemon->durable);
    event.u.restored.complete = daemon->state.unknown_since_ms == 0;
    if (event.u.restored.complete)
        log_line(LOG_INFO, "The votes granted before the restart are known");
    else
        log_line(LOG_NOTICE,
                 "Votes granted before this start are not known for certain (%s). A partition that needs the "
                 "vote has to wait until they have expired",
                 daemon->state.start_reason);
    server_step(&daemon->server, &event);
    state_dir_touch(&daemon->state);
}

static enum q_err start_server(struct daemon *daemon, struct q_failure *why)
{
    /* If the previous run was still in its grace period, that period continues instead of starting again. */
    uint64_t start_ms =
        daemon->state.unknown_since_ms != 0 ? daemon->state.unknown_since_ms : clock_monotonic_ms();
    struct server *server = &daemon->server;
    struct arbiter_settings logic = daemon->settings->logic;

    /* Use OpenSSL instead of getrandom(), which kernels before Linux 3.17 lack. */
    if (RAND_bytes((unsigned char *)&logic.seed, sizeof(logic.seed)) != 1)
        return q_fail(why, Q_ERR_IO,
                      "The kernel provides no random numbers. Check /dev/random and /dev/urandom");
    if (durable_dir_open(&daemon->durable, daemon->loop, daemon->settings->durable_dir, step, server) != Q_OK)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory");
    roster_init(&daemon->roster, &daemon->durable, daemon->settings->etcd != NULL);
    server->durable = &daemon->durable;
    server->roster = &daemon->roster;
    server->loop = daemon->loop;
    server->settings = daemon->settings;
    server->identity = &daemon->identity;
    server->enrolment = &daemon->enrolment;
    server->revoked = &daemon->revoked;
    server->state = &daemon->state;
    server->decisions.started_ms = clock_wall_ms();
    daemon->status.arbiter = server->arbiter = arbiter_new(&logic, start_ms);
    return server_init(server, why);
}

/*
 * Returns how long a vote that an earlier arbiter granted can last. No vote lasts longer than 9/4 of the
 * longest heartbeat interval, plus margins (qnetd/logic/lease.h). The earlier arbiter may have had a higher
 * limit on that interval, so we assume at least the default interval of upstream's device.
 */
static uint64_t longest_vote_ms(const struct settings *settings)
{
    uint64_t heartbeat_ms = settings->logic.heartbeat_ms_max;

    if (heartbeat_ms < LEASE_UPSTREAM_HEARTBEAT_DEFAULT_MS)
        heartbeat_ms = LEASE_UPSTREAM_HEARTBEAT_DEFAULT_MS;
    return heartbeat_ms * 5 / 2 + settings->logic.lease_margin_ms;
}

static void on_revocations(void *data)
{
    struct daemon *daemon = data;

    server_drop_revoked(&daemon->server);
}

/* Takes the PID lock. An arbiter without root, or without its data directory, fails here first. */
static enum q_err take_lock(struct daemon *daemon, struct q_failure *why)
{
    struct q_failure failure;
    enum q_err err = pid_lock_take(&daemon->lock, daemon->settings->daemon.lock_file, &failure);

    if (err == Q_ERR_IO)
        return q_fail(why, err, "%s. " ARBITER_DATA_ADVICE, failure.text);
    if (err != Q_OK)
        *why = failure;
    return err;
}

/* Starts all parts of the daemon. On failure, `why` is the line to log. Call stop() in any case. */
static enum q_err start(struct daemon *daemon, const struct settings *settings, struct q_failure *why)
{
    enum q_err err;

    daemon->settings = settings;
    daemon->lock.fd = -1;
    enrolment_init(&daemon->enrolment, settings);
    daemon->revoked.fd = -1;
    daemon->state = (struct state_dir){.fd = -1, .marker_fd = -1};
    daemon->status = (struct status_source){.settings = settings,
                                            .identity = &daemon->identity,
                                            .state = &daemon->state,
                                            .durable = &daemon->durable,
                                            .roster = &daemon->roster,
                                            .step = step,
                                            .step_context = &daemon->server,
                                            .decisions = &daemon->server.decisions,
                                            .refusals = &daemon->server.refusals,
                                            .history = &daemon->server.history,
                                            .started_wall_ms = clock_wall_ms()};

    daemon->loop =
        daemon_loop_new((struct daemon_handlers){.reload = reload, .tick = on_tick, .context = daemon});
    if (daemon->loop == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Cannot create the event loop");
    err = take_lock(daemon, why);
    if (err != Q_OK)
        return err;
    err = identity_open(&daemon->identity, settings, why);
    if (err != Q_OK)
        return err;
    state_dir_open(&daemon->state, settings->state_dir, &daemon->lock, longest_vote_ms(settings),
                   settings->logic.strict && settings->etcd == NULL);
    if (settings->logic.tls != WIRE_TLS_UNSUPPORTED)
        revocation_open(&daemon->revoked, daemon->loop, settings, on_revocations, daemon);
    err = start_server(daemon, why);
    if (err != Q_OK)
        return err;
    if (daemon->server.group != NULL)
        daemon->status.group = group_get_view(daemon->server.group);
    err = control_open(daemon->loop, &daemon->status, &daemon->control, why);
    if (err != Q_OK)
        return err;
    /* Restore last, because that takes over the earlier arbiter's state directory. */
    restore(daemon);
    review(daemon);
    return Q_OK;
}

/* ---- run and stop -------------------------------------------------------------------------------------- */

static void stop(struct daemon *daemon)
{
    struct pid_lock_trace lock_directory;

    /* The downtime begins now, however long the following steps wait for the disk. */
    state_dir_touch(&daemon->state);
    control_server_free(daemon->control);
    enrolment_end(&daemon->enrolment);
    revocation_close(&daemon->revoked);
    if (daemon->server.arbiter != NULL)
        server_fini(&daemon->server);
    arbiter_free(daemon->server.arbiter);
    roster_fini(&daemon->roster);
    durable_dir_close(&daemon->durable);
    identity_close(&daemon->identity);
    state_dir_flush(&daemon->state);
    pid_lock_remove(&daemon->lock, &lock_directory);
    state_dir_close(&daemon->state, &lock_directory);
    pid_lock_release(&daemon->lock);
    if (daemon->loop != NULL)
        qb_loop_destroy(daemon->loop);
}

static int run(void)
{
    /* The struct is static because it holds a decoded message, which is too large for the stack. */
    static struct daemon daemon;
    struct q_failure why;
    bool started = start(&daemon, &command_line, &why) == Q_OK;

    if (started) {
        log_line(LOG_NOTICE, "Arbiter %s started, and listens on port %u of %s", PACKAGE_VERSION,
                 (unsigned)command_line.listen_port,
                 command_line.listen_address != NULL ? command_line.listen_address : "this host");
        /* Standard error may be a file on a stalled disk, or a pipe to a program that waits for one. */
        if (command_line.daemon.foreground)
            log_writer_start();
        systemd_ready();
        daemon_loop_run();
    } else {
        log_line(LOG_CRIT, "%s", why.text);
    }
    stop(&daemon);
    return started ? EXIT_SUCCESS : EXIT_FAILURE;
}

static void show_version(void)
{
    printf("Corosync Qdevice Network Daemon, version '%s'\n\n", PACKAGE_VERSION);
    printf("Supported algorithms: ");
    for (uint32_t i = 0; i < WIRE_ALGORITHM_COUNT; i++)
        printf("%s%s (%u)", i == 0 ? "" : ", ", algorithm_text(i), (unsigned)i);
    printf("\nSupported message types: ");
    for (unsigned i = 0; i < WIRE_TYPE_COUNT; i++)
        printf("%s%s (%u)", i == 0 ? "" : ", ", message_type_text((enum wire_type)i), i);
    printf("\n");
}

int main(int argc, char **argv)
{
    static const char usage[] =
        "usage: corosync-qnetd [-46dfhv] [-l listen_addr] [-p listen_port] [-s tls]\n"
        "              [-c client_cert_required] [-m max_clients] [-S option=value[,...]]\n"
        "\n"
        "The arbiter: decides which partition of a split Corosync cluster gets its vote.\n"
        "\n"
        "  -l ADDRESS       listen on this address only\n"
        "  -p PORT          listen on this TCP port (default: 5403)\n"
        "  -4, -6           listen on IPv4 only, or on an IPv6 socket\n"
        "  -s req|on|off    require, allow or disable TLS (default: req)\n"
        "  -c on|off        require client certificates (default: on)\n"
        "  -m NUMBER        accept at most this many clients (default: no limit)\n"
        "  -f               stay in the foreground, and log to standard error too\n"
        "  -d               log debug messages\n"
        "  -S OPTION=VALUE  advanced settings; see corosync-qnetd(8)\n"
        "  -h, --help       print this text\n"
        "  -v, --version    print the version\n";
    const struct daemon_program program = {"corosync-qnetd", usage, show_version, run};
    struct q_failure why;
    enum q_err parsed = settings_parse(&command_line, argc, argv, &why);

    loop_timer_allow_fallback();
    return daemon_main(&program, &command_line.daemon, parsed, why.text);
}
