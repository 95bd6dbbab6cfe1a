/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/device.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "common/base/cause.h"
#include "common/daemon/real_time.h"
#include "common/daemon/systemd.h"
#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/event_log.h"
#include "common/os/tcp.h"
#include "qdevice/core/ring_dir.h"
#include "qdevice/helper.h"
#include "qdevice/link/credentials.h"

#define VOTER_END_MS 1000

static void step(void *context, struct agent_event *event);
static void report_host(struct device *device);

/* ---- the voter ---- */

static void on_carried_out(void *context, uint64_t sequence)
{
    struct agent_event event = {.type = AGENT_EV_CAST_DONE, .u.cast_done.sequence = sequence};

    step(context, &event);
}

static void on_core_hung(void *context, bool hung)
{
    struct agent_event event = {.type = AGENT_EV_CORE_HUNG, .u.core_hung.hung = hung};

    step(context, &event);
}

static void on_unregistered(void *context)
{
    struct device *device = context;

    core_register_again(device->core);
}

static void give_up(void *context)
{
    struct device *device = context;

    device->failed = true;
    qb_loop_stop(device->loop);
}

/* ---- actions ---- */

static void follow_up(struct device *device, enum agent_event_type type, uint64_t conn,
                      enum obstacle obstacle, const char *text)
{
    struct device_follow_up *next = &device->follow_ups[device->follow_up_count];

    assert(device->follow_up_count < DEVICE_FOLLOW_UPS_MAX); /* a step begins one attempt at most */
    device->follow_up_count++;
    next->type = type;
    next->conn = conn;
    next->obstacle = obstacle;
    snprintf(next->text, sizeof(next->text), "%s", text);
}

static void cast(struct device *device, const struct agent_action *action)
{
    struct voting_command command = {.sequence = action->sequence,
                                     .cast = action->cast,
                                     .poll = action->poll,
                                     .ring_id = action->ring_id,
                                     .until_ms = action->until_ms,
                                     .next_ring_until_ms = action->next_ring_until_ms,
                                     .poll_ms = device->config.agent.timing.poll_ms,
                                     .device_timeout_ms = device->config.agent.timing.device_timeout_ms};

    voter_watch_tell(&device->voter, &command);
}

static void start_tls(struct device *device, uint64_t conn)
{
    struct q_failure why;

    if (device->credentials == NULL)
        device->credentials = credentials_open(device->settings, &device->files, &why);
    if (device->credentials == NULL) {
        arbiter_link_close(&device->link, conn, false);
        follow_up(device, AGENT_EV_DISCONNECTED, conn, OBSTACLE_NO_CERTIFICATE, why.text);
        return;
    }
    arbiter_link_start_tls(&device->link, device->credentials);
}

static void adopt(struct device *device, uint64_t conn)
{
    arbiter_link_adopt(&device->link, conn);
    device->hosts_arbiter = tcp_peer_is_local(device->link.stream.fd);
    report_host(device);
}

static void note(const struct agent_action *action, const char *text)
{
    if (action->condition == CONDITION_NONE)
        log_line(action->priority, "%s", text);
    else if (text[0] == '\0')
        condition_clear(action->condition);
    else
        condition_set(action->condition, action->priority, "%s", text);
}

static void carry_out(struct device *device, const struct agent_action *action)
{
    struct q_failure why;

    switch (action->type) {
    case AGENT_ACT_RESOLVE:
        if (arbiter_link_resolve(&device->link, action->conn, device->config.host_list[action->host],
                                 device->config.force_ip_version, &why) != Q_OK)
            follow_up(device, AGENT_EV_RESOLVED, action->conn, OBSTACLE_NAME, why.text);
        return;
    case AGENT_ACT_CONNECT:
        if (arbiter_link_connect(&device->link, action->conn, actions_text(&device->actions, action->data),
                                 device->config.port, &why) != Q_OK)
            follow_up(device, AGENT_EV_DISCONNECTED, action->conn, OBSTACLE_NETWORK, why.text);
        return;
    case AGENT_ACT_ADOPT:
        adopt(device, action->conn);
        return;
    case AGENT_ACT_START_TLS:
        start_tls(device, action->conn);
        return;
    case AGENT_ACT_SEND:
        if (arbiter_link_send(&device->link, actions_bytes(&device->actions, action->data), action->data.size,
                              &why) != Q_OK)
            follow_up(device, AGENT_EV_DISCONNECTED, action->conn, OBSTACLE_UNKNOWN, why.text);
        return;
    case AGENT_ACT_CLOSE:
        arbiter_link_close(&device->link, action->conn, action->clean_shutdown);
        return;
    case AGENT_ACT_CAST:
        cast(device, action);
        return;
    case AGENT_ACT_HEURISTICS:
        heuristics_run(device->heuristics, action->run, action->sequence);
        return;
    case AGENT_ACT_STORE:
        q_require_memory(state_file_write(&device->state, action->stored));
        return;
    case AGENT_ACT_JOIN:
        group_join(&device->group);
        return;
    case AGENT_ACT_MULTICAST:
        group_send(&device->group, actions_bytes(&device->actions, action->data), action->data.size);
        return;
    case AGENT_ACT_NOTE:
        note(action, actions_text(&device->actions, action->data));
        return;
    case AGENT_ACT_STOP:
        qb_loop_stop(device->loop);
        return;
    }
}

/* ---- steps and the timer ---- */

static void one_step(struct device *device, struct agent_event *event)
{
    event->now_ms = clock_monotonic_ms();
    if (getrandom(&event->random, sizeof(event->random), 0) != (ssize_t)sizeof(event->random))
        event->random = (uint32_t)event->now_ms;
    agent_step(device->agent, event, &device->actions);
    for (size_t i = 0; i < device->actions.count; i++)
        carry_out(device, actions_at(&device->actions, i));
    actions_reset(&device->actions);
}

static void on_timer(void *data)
{
    step(data, &(struct agent_event){.type = AGENT_EV_TIME});
}

enum agent_cast device_carried_out(const struct device *device, const struct agent_status *status)
{
    const struct supervisor *voter = &device->voter.supervisor;

    if (status->cast == AGENT_CAST_NOTHING && voter->report.sequence >= voter->command.sequence)
        return AGENT_CAST_NOTHING;
    return voter->report.accepted;
}

static void overrule(struct agent_status *status, enum cause_vote vote, const char *why)
{
    snprintf(status->why, sizeof(status->why), "No: %.500s", why);
    snprintf(status->cause, sizeof(status->cause), "vote=%s", cause_vote_names[vote]);
}

/* Corrects the agent's status, because corosync may not count the vote that the agent wants to cast. */
void device_get_status(const struct device *device, struct agent_status *status)
{
    const struct voting_report *report = &device->voter.supervisor.report;

    agent_get_status(device->agent, status);
    if (core_refusal(device->core) != NULL)
        overrule(status, VOTE_NOT_REGISTERED, core_refusal(device->core));
    else if (status->cast != AGENT_CAST_YES)
        return;
    else if (report->refused)
        overrule(status, VOTE_NOT_REGISTERED,
                 "the arbiter granted it, but the device is not registered with corosync; registering again");
    else if (report->accepted != AGENT_CAST_YES)
        overrule(status, VOTE_NOT_ACCEPTED, "the arbiter granted it, but corosync has not accepted it yet");
    else if (report->has_no_votes)
        overrule(status, VOTE_ZERO_VOTES,
                 "the arbiter granted it, but corosync gives the device 0 votes; check quorum.device.votes");
}

/*
 * Logs the first reason why this node lacks the vote. Of the later ones, it logs only that the node is stale.
 * `quorate` needs that line to say which node has to start first, after this device has been stopped.
 */
static void log_why_not(struct device *device)
{
    struct agent_status status;
    bool is_stale;

    device_get_status(device, &status);
    is_stale = !device->stopping && cause_read(status.cause).wait == WAIT_STALE;
    if (device->logged_vote == LOGGED_WHY_NOT && !is_stale)
        return;
    event_log_vote(false, device->stopping ? EVENT_LOG_DEVICE_STOPPED : status.cause);
    device->logged_vote = is_stale ? LOGGED_STALE : LOGGED_WHY_NOT;
}

/* The cause of a vote that the arbiter has granted names the nodes that may have newer data. */
static void log_why_voting(const struct device *device, enum logged_vote vote)
{
    struct agent_status status;

    device_get_status(device, &status);
    if (vote == LOGGED_FORCED)
        event_log_vote(true, EVENT_LOG_FORCED);
    else
        event_log_vote(true,
                       cause_read(status.cause).vote == VOTE_GRANTED ? status.cause : EVENT_LOG_GRANTED);
}

/*
 * Writes to the event log when the vote that corosync has accepted changes, and why it changed. When a lease
 * ends, the voter may cast NO just before the agent notices. The reason is then logged separately, as soon as
 * the agent has one.
 */
static void log_vote(void *context)
{
    struct device *device = context;
    const struct supervisor *voter = &device->voter.supervisor;

    if (!device->configured || !core_is_attached(device->core) ||
        (voter->report.accepted == AGENT_CAST_NOTHING && !voter->report.refused))
        return;
    if (voter->report.accepted == AGENT_CAST_YES && !voter->report.has_no_votes) {
        enum logged_vote vote = agent_is_forced(device->agent) ? LOGGED_FORCED : LOGGED_YES;

        if (device->logged_vote == LOGGED_FORCED && voter->command.cast != AGENT_CAST_YES)
            return; /* the forced vote has ended, so this report of YES is outdated */
        if (device->logged_vote != vote)
            log_why_voting(device, vote);
        device->logged_vote = vote;
    } else if (voter->report.accepted == AGENT_CAST_NO && voter->command.cast != AGENT_CAST_NO) {
        if (device->logged_vote == LOGGED_YES || device->logged_vote == LOGGED_FORCED) {
            event_log_vote(false, "");
            device->logged_vote = LOGGED_NO;
        }
    } else if (device->logged_vote != LOGGED_STALE) {
        log_why_not(device);
    }
}

/* Hands the agent one event and carries out what follows. Must not be called from within a step. */
static void step(void *context, struct agent_event *event)
{
    struct device *device = context;

    if (!device->configured) /* the agent's first event must be AGENT_EV_CONFIG */
        return;
    assert(!device->stepping);
    device->stepping = true;
    one_step(device, event);
    while (device->follow_up_count > 0) {
        struct device_follow_up next = device->follow_ups[0];
        struct agent_event late = {.type = next.type, .conn = next.conn};
        struct agent_lookup failed = {0};

        if (next.type == AGENT_EV_RESOLVED) {
            snprintf(failed.text, sizeof(failed.text), "%.127s", next.text);
            late.u.resolved = &failed;
        } else {
            late.u.disconnected.text = next.text;
            late.u.disconnected.obstacle = next.obstacle;
        }
        ARRAY_REMOVE(device->follow_ups, device->follow_up_count, 0);
        one_step(device, &late);
    }
    device->stepping = false;
    if (device->logged_vote == LOGGED_WHY_NOT) /* the reason can change without a report from the voter */
        log_why_not(device);
    loop_timer_set(&device->timer, agent_deadline_ms(device->agent));
}

/* ---- events from the core, the link and the heuristics ---- */

/* Writes to the event log what is known about the nodes that votequorum has just reported as missing. */
static void log_missing(const struct device *device)
{
    struct missing_nodes missing = {0};
    struct agent_status status;

    if (!device->configured || device->core == NULL)
        return;
    agent_get_status(device->agent, &status);
    for (uint32_t i = 0; i < status.quorum_node_count; i++) {
        const struct wire_node_info *node = &status.quorum_nodes[i];
        bool had_device;

        if (node->state != WIRE_NODE_STATE_MEMBER &&
            core_had_device(device->core, node->node_id, &had_device))
            event_log_add_missing(&missing, node->node_id, had_device);
    }
    event_log_missing(
        &missing,
        fields_of("ring_change_ms=%u %s", device->config.agent.timing.ring_change_ms, status.cause).line);
}

/* Passes a core event to the agent, and only then to the event log, which must not delay a vote. */
static void on_core_event(void *context, struct agent_event *event)
{
    struct device *device = context;

    step(device, event);
    if (event->type == AGENT_EV_CORE_NODELIST) {
        event_log_members(event->u.nodelist.members, event->u.nodelist.member_count);
        /*
         * Run the services probe now. A node that shuts down first hands over its promoted resource, and the
         * arbiter must learn where that resource now runs (qnetd/logic/rules/stale.c).
         */
        prober_hurry(&device->prober);
    } else if (event->type == AGENT_EV_CORE_QUORUM) {
        event_log_quorum(event->u.quorum.quorate);
        prober_set_quorum(&device->prober, event->u.quorum.quorate);
        log_missing(device);
    } else if (event->type == AGENT_EV_CORE_LOST) {
        prober_set_quorum(&device->prober, false);
        device->logged_vote = LOGGED_NOTHING;
        if (event->u.core_lost.ended)
            event_log_stopped();
    }
}

/*
 * Checks this host's state, and reports it to the arbiter. The arbiter passes it on to the other nodes, which
 * show it in their status.
 */
static void report_host(struct device *device)
{
    int error = ring_dir_error();

    CONDITION_UPDATE(
        error != 0, CONDITION_COROSYNC_STATE_DIR, LOG_CRIT,
        "Corosync cannot write to %s: %s. It will exit when any node joins or leaves, so fix this first",
        ring_dir_path(), strerror(error));
    agent_describe_host(device->agent, device->hosts_arbiter, error != 0, device->highest_expected,
                        device->quorum_digest);
}

static void on_link_event(void *context, struct agent_event *event)
{
    struct device *device = context;

    if (event->type == AGENT_EV_CONNECTED)
        event->u.connected.has_certificate = credentials_exist(device->settings);
    step(device, event);
}

static void on_heuristics(void *context, enum agent_run run, uint64_t sequence, enum wire_heuristics result)
{
    struct agent_event event = {.type = AGENT_EV_HEURISTICS, .u.heuristics = {run, sequence, result}};

    step(context, &event);
}

static bool is_other_child(void *context, pid_t pid)
{
    const struct device *device = context;

    return voter_watch_is_voter(&device->voter, pid) || arbiter_link_is_resolver(&device->link, pid) ||
           pid == device->group.pid || pid == device->prober.pid;
}

/*
 * Handles a core that refuses the device. At startup the device exits, so that whoever started it notices. A
 * device that has been working keeps running, and registers again when the core allows it.
 */
static void on_refused(void *context, const char *why)
{
    struct device *device = context;

    condition_set(CONDITION_COROSYNC_CONNECTION, LOG_CRIT, "%s", why);
    if (!device->configured)
        give_up(device);
}

static void refuse_config(struct device *device, const char *why)
{
    if (device->configured) {
        condition_set(CONDITION_CONFIG_REJECTED, LOG_ERR,
                      "The new configuration is not valid, keeping the previous one: %s. Correct "
                      "corosync.conf and run corosync-cfgtool -R, or the device will not start again",
                      why);
        return;
    }
    log_line(LOG_CRIT, "The configuration is not valid: %s", why);
    give_up(device);
}

/*
 * Warns if the algorithm needs exactly one vote per node, but some node has a different number. The local
 * configuration may not show that: the votes may have been set with corosync-quorumtool -v, or in that node's
 * own corosync.conf. The device keeps voting, because the cluster would be no better off without it.
 */
static void check_node_votes(void *context)
{
    struct device *device = context;
    const struct agent_config *config = &device->config.agent;
    uint32_t votes;

    if (!device->configured)
        return;
    device->highest_expected = core_highest_expected(device->core);
    for (uint32_t i = 0; device_algorithm_table[config->algorithm].single_vote && i < config->node_count;
         i++) {
        uint32_t id = config->nodes[i].node_id;

        if (!core_node_votes(device->core, id, &votes) || votes == 1)
            continue;
        condition_set(
            CONDITION_UNEQUAL_VOTES, LOG_ERR,
            "Corosync counts %u votes for node %u, but the algorithm %s works only if every node has "
            "exactly 1: a network partition could stop all nodes. Set its votes to 1",
            votes, id, wire_algorithm_name(config->algorithm));
        return;
    }
    CONDITION_UPDATE(device->config.unequal_node != 0, CONDITION_UNEQUAL_VOTES, LOG_ERR,
                     "corosync.conf does not give node %u exactly 1 vote, so the device will not start "
                     "again. Remove quorum_votes, and run corosync-cfgtool -R",
                     device->config.unequal_node);
}

static void take_config(struct device *device, struct device_config *config)
{
    struct agent_event event = {.type = AGENT_EV_CONFIG};
    struct device_config former = device->config;
    bool is_first = !device->configured;

    config->agent.instance = device->instance;
    config->agent.election_delay_ms = device->settings->election_delay_ms;
    device->config = *config;
    event.u.config = &device->config.agent;
    condition_clear(CONDITION_CONFIG_REJECTED);
    CONDITION_UPDATE(config->warning[0] != '\0', CONDITION_CONFIG_ADVICE, LOG_NOTICE, "%s", config->warning);
    CONDITION_UPDATE(config->mistake[0] != '\0', CONDITION_CONFIG_IGNORED, LOG_WARNING,
                     "%s. Correct corosync.conf and run corosync-cfgtool -R", config->mistake);
    CONDITION_UPDATE(
        config->agent.timing.lease_is_too_long, CONDITION_LEASE_TOO_LONG, LOG_WARNING,
        "If this node fails, the others can lose quorum, because they do not wait for its lease of %u ms to "
        "end. Raise quorum.device.sync_timeout, or lower -S net_heartbeat_interval_min if it is set",
        config->agent.timing.lease_ms);
    log_set_debug(config->debug != DEVICE_DEBUG_OFF);
    if (heuristics_configure(device->heuristics, &config->heuristics) != Q_OK)
        log_line(LOG_ERR, "Out of memory: heuristics are incomplete");
    device->configured = true;
    step(device, &event);
    if (is_first) {
        state_file_read(&device->state, &event);
        step(device, &event);
        prober_start(&device->prober, device->loop, config->agent.node_id, step, device);
    }
    device_config_fini(&former);
    check_node_votes(device);
    if (is_first)
        systemd_ready();
}

static void on_keys(void *context, const struct keys *keys)
{
    struct device *device = context;
    struct device_limits limits = device->settings->limits;
    struct device_config config;
    struct q_failure why;

    device->keys_read_ms = clock_monotonic_ms();
    device->has_reloaded = device->configured;
    device->quorum_digest = device_config_quorum_digest(keys);
    ring_dir_watch(keys_text(keys, "system.state_dir"));
    limits.is_running = device->configured;
    if (device_config_parse(keys, &limits, &config, &why) != Q_OK)
        refuse_config(device, why.text[0] != '\0' ? why.text : "out of memory");
    else
        take_config(device, &config);
}

/* ---- the control socket (docs/spec/tools.md sections 3 and 4) ---- */

/* Begins a clean shutdown. device_run() returns once the vote has been withdrawn. */
static void shut_down(void *context)
{
    struct device *device = context;
    struct agent_event event = {.type = AGENT_EV_SHUTDOWN,
                                .u.stopping = device->is_leaving ? "leave" : "shutdown"};

    device->stopping = true;
    if (device->configured && core_is_attached(device->core))
        step(device, &event);
    else
        qb_loop_stop(device->loop);
}

const char *device_confirm_off(struct device *device, const struct agent_confirm_off *request)
{
    struct agent_event event = {.type = AGENT_EV_CONFIRM_OFF, .u.confirm_off = *request};
    const char *refusal = agent_check_confirm_off(device->agent, request);

    if (refusal == NULL)
        step(device, &event);
    return refusal;
}

static enum q_err open_control(struct device *device, struct q_failure *why)
{
    struct control_server_config config = {
        .loop = device->loop,
        .options = &device->settings->daemon,
        .commands = device->commands,
        .command_count = device->command_count,
        .context = device,
        .on_stop = shut_down,
    };

    return control_server_new(&config, &device->control, why);
}

/* ---- signals ---- */

/* Reloads the certificates, on SIGHUP or when their files have changed. */
static void reload(void *context)
{
    struct device *device = context;
    struct q_failure why;
    struct tls_credentials *fresh;

    fresh = credentials_open(device->settings, &device->files, &why);
    if (fresh != NULL) {
        struct agent_event event = {.type = AGENT_EV_CREDENTIALS};

        event.u.credentials.has_replaced_cas =
            device->credentials != NULL && !credentials_share_ca(device->credentials, fresh);
        tls_credentials_unref(device->credentials);
        device->credentials = fresh;
        log_line(LOG_NOTICE, "Reload: new connections use the certificates just read");
        condition_clear(CONDITION_CERTIFICATES_UNUSABLE);
        step(device, &event);
    } else if (device->credentials == NULL) {
        log_line(LOG_ERR, "Reload failed: %s", why.text);
    } else {
        condition_set(
            CONDITION_CERTIFICATES_UNUSABLE, LOG_ERR,
            "Reload failed, still using the previous certificates: %s Fix this before the device restarts",
            why.text);
    }
}

static void on_tick(void *context)
{
    struct device *device = context;
    uint32_t watched = agent_watched_node(device->agent);

    helper_reap_killed();
    report_host(device);
    if (watched != 0 && core_device_votes(device->core, watched))
        step(device, &(struct agent_event){.type = AGENT_EV_PEER_VOTES});
    if (device->credentials != NULL && credentials_are_old(device->settings, &device->files))
        reload(device);
}

/* ---- start and stop ---- */

/*
 * Requests real-time priority, so that the lease is renewed even when all services start at once after a
 * failover. Heuristics and lookups can wait, so child processes do not inherit the priority.
 *
 * Unlike the core, the device never moves to the root control group to get that priority. The move would take
 * it out of its systemd service, which the administrator may have forbidden (system.move_to_root_cgroup).
 */
static void be_prompt(void)
{
    struct real_time_params params = {.is_inherited = false,
                                      .consequence = "on a busy machine the arbiter's vote may be lost"};

    real_time_request(&params);
}

/*
 * Forks the voter and the heuristics worker. This comes first, so that they inherit no descriptors, signal
 * handlers or event loop.
 */
static enum q_err start_helpers(struct device *device, struct q_failure *why)
{
    const struct qdevice_settings *settings = device->settings;

    if (voter_watch_start(&device->voter, settings->votequorum_device_name, settings->daemon.lock_file) !=
        Q_OK)
        return q_fail(why, Q_ERR_IO, "The voter cannot be started: %s", strerror(errno));
    if (heuristics_new(settings->heuristics_use_execvp, (uint32_t)settings->heuristics_max_processes,
                       &device->heuristics) != Q_OK)
        return q_fail(why, Q_ERR_IO, "The heuristics worker cannot be started: %s", strerror(errno));
    return Q_OK;
}

static enum q_err start_core(struct device *device, struct q_failure *why)
{
    struct core_params config = {.loop = device->loop,
                                 .device_name = device->settings->votequorum_device_name,
                                 .master_wins = device->settings->master_wins,
                                 .on_refused = on_refused,
                                 .on_keys = on_keys,
                                 .on_event = on_core_event,
                                 .on_votes = check_node_votes,
                                 .context = device};

    if (core_new(&config, &device->core) != Q_OK)
        return q_fail(why, Q_ERR_IO, "Cannot prepare the connection to corosync: %s", strerror(errno));
    return Q_OK;
}

/* Forks the helpers, takes the lock, opens the control socket and begins to look for the core. */
static enum q_err start(struct device *device, const struct qdevice_settings *settings, struct q_failure *why)
{
    static const struct voter_watch_handlers voter_handlers = {.on_carried_out = on_carried_out,
                                                               .on_core_hung = on_core_hung,
                                                               .on_unregistered = on_unregistered,
                                                               .on_failed = give_up,
                                                               .on_report = log_vote};
    static const struct heuristics_handlers heuristics_handlers = {.on_result = on_heuristics,
                                                                   .is_other_child = is_other_child};
    struct message_stream_limits limits = {.receive_size = settings->net_max_msg_receive_size,
                                           .queued_messages = (uint32_t)settings->net_max_send_buffers,
                                           .queued_bytes = settings->net_max_send_buffers *
                                                           settings->net_min_msg_send_size};
    enum q_err err;

    device->settings = settings;
    device->lock.fd = -1;
    device->voter.voter = (struct voter){-1, -1};
    actions_init(&device->actions, sizeof(struct agent_action));
    be_prompt();
    err = start_helpers(device, why);
    if (err != Q_OK)
        return err;
    device->loop = daemon_loop_new((struct daemon_handlers){shut_down, reload, on_tick, device});
    device->agent = agent_new();
    if (device->loop == NULL ||
        loop_timer_open(&device->timer, device->loop, QB_LOOP_HIGH, on_timer, device) != Q_OK ||
        state_file_open(&device->state, device->loop, settings->durable_dir, step, device) != Q_OK ||
        getrandom(&device->instance, sizeof(device->instance), 0) != (ssize_t)sizeof(device->instance))
        return q_fail(why, Q_ERR_NO_MEMORY, "Cannot create the event loop");
    err = pid_lock_take(&device->lock, settings->daemon.lock_file, why);
    if (err != Q_OK)
        return err;
    if (!event_log_open(EVENT_LOG_DEVICE))
        log_line(LOG_NOTICE, "Cannot write to %s: %s. quorate doctor will not know of past losses of quorum",
                 EVENT_LOG_DIRECTORY, strerror(errno));
    arbiter_link_init(&device->link, device->loop, &limits, on_link_event, device);
    if (voter_watch_attach(&device->voter, device->loop, &voter_handlers, device) != Q_OK ||
        heuristics_attach(device->heuristics, device->loop, &heuristics_handlers, device) != Q_OK ||
        group_init(&device->group, device->loop, step, device) != Q_OK)
        return q_fail(why, Q_ERR_IO, "Cannot create a timer: %s", strerror(errno));
    err = open_control(device, why);
    if (err != Q_OK)
        return err;
    return start_core(device, why);
}

static void stop(struct device *device)
{
    const struct supervisor *supervisor = &device->voter.supervisor;
    struct pid_lock_trace directory;

    control_server_free(device->control);
    arbiter_link_fini(&device->link);
    group_leave(&device->group);
    /*
     * Do not unregister from a hung core, which would never answer. But if no successor could be forked to
     * test the core, it may be the voter that hangs, and only unregistering ends its vote.
     */
    core_free(device->core, !supervisor->core_hung || supervisor->fork_has_failed);
    voter_watch_stop(&device->voter, VOTER_END_MS);
    prober_stop(&device->prober);
    heuristics_free(device->heuristics);
    state_file_close(&device->state);
    event_log_close();
    agent_free(device->agent);
    actions_fini(&device->actions);
    device_config_fini(&device->config);
    tls_credentials_unref(device->credentials);
    loop_timer_close(&device->timer);
    pid_lock_remove(&device->lock, &directory);
    pid_lock_release(&device->lock);
    if (device->loop != NULL)
        qb_loop_destroy(device->loop);
}

int device_run(const struct qdevice_settings *settings, const struct control_command *commands,
               size_t command_count)
{
    /* The struct is static because it holds a decoded message, which is too large for the stack. */
    static struct device device;
    struct q_failure why;
    bool started;

    device.commands = commands;
    device.command_count = command_count;
    started = start(&device, settings, &why) == Q_OK;
    if (started)
        log_line(LOG_NOTICE, "Device %s started", PACKAGE_VERSION);
    else
        log_line(LOG_CRIT, "%s", why.text);
    if (started && !device.failed)
        daemon_loop_run();
    stop(&device);
    return started && !device.failed ? EXIT_SUCCESS : EXIT_FAILURE;
}
