/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The agent's top layer. It keeps the configuration and what the core says, passes each event to the file
 * that handles it, and then lets every file act on the new state (agent_step).
 */
#include "qdevice/logic/agent/agent.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/alloc.h"
#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/base/cast.h"
#include "qdevice/logic/agent/base/nodes.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/connection/link.h"
#include "qdevice/logic/agent/connection/rounds.h"
#include "qdevice/logic/agent/connection/session.h"
#include "qdevice/logic/agent/decision/conversation.h"
#include "qdevice/logic/agent/decision/shutdown.h"
#include "qdevice/logic/agent/decision/vote.h"
#include "qdevice/logic/agent/reports/heuristics.h"
#include "qdevice/logic/agent/reports/presence.h"
#include "qdevice/logic/agent/reports/replicas.h"
#include "qdevice/logic/agent/reports/request.h"
#include "qdevice/logic/agent/reports/weight.h"
#include "qdevice/logic/agent/rights/confirm_off.h"
#include "qdevice/logic/agent/rights/election.h"
#include "qdevice/logic/agent/rights/extended.h"
#include "qdevice/logic/agent/rights/verdict.h"
#include "qdevice/logic/agent/rights/without_arbiter.h"
#include "qdevice/logic/agent/state.h"

struct agent *agent_new(void)
{
    const struct agent initial = {
        .link.state = AGENT_IDLE,
        .rounds.next_ms = AGENT_NEVER,
        .verdict.undecided_until_ms = AGENT_NEVER,
        .cast = {.vote = AGENT_CAST_NOTHING, .until_ms = AGENT_NEVER},
    };

    return q_memdup(&initial, sizeof(initial));
}

static void free_config(struct agent *a)
{
    free(a->cluster_name);
    a->cluster_name = NULL;
    for (size_t i = 0; i < AGENT_HOSTS_MAX; i++) {
        free(a->hosts[i]);
        a->hosts[i] = NULL;
    }
    free(a->nodes);
    a->nodes = NULL;
}

void agent_free(struct agent *agent)
{
    if (agent == NULL)
        return;
    free_config(agent);
    node_set_fini(&agent->core.members);
    election_fini(agent);
    free(agent->core.quorum_nodes);
    free(agent);
}

/* ---- configuration ---- */

static struct wire_node_info *copy_nodes(const struct wire_node_info *nodes, uint32_t count)
{
    return q_memdup(nodes, count * sizeof(*nodes));
}

static void take_config(struct agent *a, const struct agent_config *config)
{
    free_config(a);
    a->config = *config;
    a->cluster_name = q_strdup(config->cluster_name);
    a->nodes = copy_nodes(config->nodes, config->node_count);
    for (size_t i = 0; i < config->host_count; i++)
        a->hosts[i] = q_strdup(config->hosts[i]);
}

static bool same_hosts(const struct agent *a, const struct agent_config *config)
{
    if (a->config.host_count != config->host_count || a->config.port != config->port ||
        a->config.ip_version != config->ip_version)
        return false;
    for (size_t i = 0; i < config->host_count; i++)
        if (strcmp(a->hosts[i], config->hosts[i]) != 0)
            return false;
    return true;
}

static bool same_nodes(const struct agent *a, const struct agent_config *config)
{
    return a->config.node_count == config->node_count &&
           a->config.has_config_version == config->has_config_version &&
           a->config.config_version == config->config_version &&
           memcmp(a->nodes, config->nodes, config->node_count * sizeof(*a->nodes)) == 0;
}

static bool same_node_ids(const struct agent *a, const struct agent_config *config)
{
    uint32_t found = 0;

    for (uint32_t i = 0; i < config->node_count; i++)
        for (uint32_t j = 0; j < a->config.node_count; j++)
            found += config->nodes[i].node_id == a->nodes[j].node_id;
    return found == config->node_count && found == a->config.node_count;
}

/* Returns why the changed configuration needs a new connection to the arbiter, or NULL if it does not. */
static const char *why_restart(const struct agent *a, const struct agent_config *config)
{
    if (!same_hosts(a, config))
        return "quorum.device.net.host, port or force_ip_version has changed";
    if (a->config.tls != config->tls)
        return "quorum.device.net.tls has changed";
    if (a->config.algorithm != config->algorithm)
        return "quorum.device.net.algorithm has changed";
    if (!wire_tie_breaker_equal(a->config.tie_breaker, config->tie_breaker))
        return "quorum.device.net.tie_breaker has changed";
    if (a->config.timing.device_timeout_ms != config->timing.device_timeout_ms &&
        a->config.timing.lease_ms != config->timing.lease_ms)
        return "quorum.device.timeout has changed";
    return NULL;
}

static void on_config(struct agent *a, const struct agent_config *config)
{
    const char *restart = a->configured ? why_restart(a, config) : NULL;
    bool other_hosts = a->configured && !same_hosts(a, config);
    bool other_nodes = a->configured && !same_nodes(a, config);
    bool other_kap = a->configured && a->config.keep_active_partition != config->keep_active_partition;
    bool other_pace = a->configured && a->config.timing.device_timeout_ms != config->timing.device_timeout_ms;
    bool heuristics_off = a->configured && a->config.heuristics_active && !config->heuristics_active;
    bool had_result = false;

    assert(config->host_count >= 1 && config->host_count <= AGENT_HOSTS_MAX);
    if (a->configured && !same_node_ids(a, config))
        extended_limit(a, 0, "the node list has changed");
    extended_limit(a, config->without_arbiter_s, "quorum.device.net.without_arbiter is 0");
    take_config(a, config);
    rounds_forget_refusals(a);
    election_on_config(a, !a->configured);
    a->configured = true;
    if (other_pace)
        /* Votequorum's timeout for the device has changed. Poll now, and at the new rate from here on. */
        cast_repeat(a);
    if (other_hosts)
        link_on_new_hosts(a);
    if (heuristics_off)
        had_result = agent_heuristics_on_switched_off(a);
    if (restart != NULL) {
        link_restart(a, restart);
        return;
    }
    if (other_nodes)
        request_config_list(a);
    if (other_kap)
        request_keep_active(a);
    if (had_result)
        request_membership_list(a); /* no other message can reset the heuristics to "undefined" */
}

/*
 * Reconnects if the length of the lease has changed, because only INIT can tell the arbiter. The lease
 * follows the token timeout, which changes when nodes are added or removed. Reconnecting can cost the vote
 * for a moment, so that waits until the cluster is whole and does not depend on the vote.
 */
static void follow_token(struct agent *a)
{
    if (a->link.state == AGENT_READY && a->request.stated.lease_ms != a->config.timing.lease_ms &&
        !a->core.in_sync && nodes_all_in_ring(a))
        link_restart(a, "the ring's timeouts have changed");
}

/*
 * Leaves an arbiter whose CA is no longer trusted. If the old arbiter still runs, the connection would last
 * until something else ends it. The nodes would then move to the new arbiter one by one, at any time, and
 * each arbiter could vote for another partition. A CA rollover keeps one CA, and so keeps the connection.
 */
static void on_credentials(struct agent *a, bool has_replaced_cas)
{
    rounds_forget_refusals(a);
    if (has_replaced_cas && a->link.state != AGENT_IDLE)
        link_restart(a, "the trusted CAs have been replaced");
}

/* ---- the core ---- */

static void on_nodelist(struct agent *a, const struct agent_event *event)
{
    bool first = !a->core.has_ring;
    struct node_set former = {0};

    if (!first)
        node_set_move(&former, &a->core.members);
    node_set_assign(&a->core.members, event->u.nodelist.members, event->u.nodelist.member_count);
    a->core.has_ring = true;
    a->core.ring = event->u.nodelist.ring_id;
    rounds_forget_refusals(a);
    /* This comes first, because weight_on_ring() sends the state, which must not have the old probe. */
    replicas_on_ring(a);
    weight_on_ring(a);
    without_arbiter_on_ring(a, &former);
    node_set_fini(&former);
    vote_on_ring(a);
    a->core.in_sync = true;
    if (first) {
        link_leave(a, false); /* a connection may still be open for on_core_lost()'s report */
        link_begin(a);
    }
    agent_heuristics_on_ring(a);
}

static void on_quorum(struct agent *a, const struct agent_event *event)
{
    struct wire_node_info *nodes = copy_nodes(event->u.quorum.nodes, event->u.quorum.node_count);

    free(a->core.quorum_nodes);
    a->core.quorum_nodes = nodes;
    a->core.quorum_node_count = event->u.quorum.node_count;
    a->core.has_quorum = true;
    a->core.quorate = event->u.quorum.quorate;
    a->core.in_sync = false;
    /*
     * Poll again if the quorum contradicts our vote. Upstream's votequorum may have restored an earlier state
     * of the device from a message that was delivered late (docs/spec/observed.md). That can bring a
     * withdrawn vote back, or remove the present vote.
     */
    if ((a->core.quorate && a->cast.vote == AGENT_CAST_NO) ||
        (!a->core.quorate && a->cast.vote == AGENT_CAST_YES))
        cast_repeat(a);
    request_quorum_list(a);
}

/*
 * Handles the loss of the core. The next nodelist notification starts afresh.
 *
 * If the core's process has exited (`ended`), the vote is gone. The connection is then shut down cleanly, so
 * that the other nodes need not wait for the lease.
 *
 * Otherwise the ordinary lease has to run out. But the other nodes should not wait for an extended lease too,
 * so the agent reports that the extended lease has ended. It does so at once if it can, since the device may
 * be about to exit. It then reconnects and repeats the report, until the arbiter has answered.
 */
static void on_core_lost(struct agent *a, bool ended)
{
    bool was_quorate = a->core.has_quorum && a->core.quorate;
    bool must_report = a->extended.seconds > 0 && !(ended && request_has_reported(a));

    extended_limit(a, 0, "corosync has stopped");
    if (must_report)
        request_state(a);
    a->core.quorate = false;
    /* Report the loss of quorum, because our arbiter waits for that report after a NACK. */
    if (ended && was_quorate)
        request_quorum_list(a);
    if (a->core.has_ring)
        link_leave(a, ended);
    a->core.has_ring = false;
    a->core.has_quorum = false;
    a->core.in_sync = false;
    agent_heuristics_on_core_lost(a);
    agent_session_on_core_lost(a);
    agent_act_note(a, LOG_WARNING, "lost the connection to corosync; waiting for it");
    confirm_off_expire(a, "corosync has stopped");
    verdict_forget(a);
    shutdown_on_core_lost(a);
    if (must_report)
        link_return(a);
}

static void on_core_hung(struct agent *a, bool hung)
{
    if (a->core.hung == hung)
        return;
    a->core.hung = hung;
    if (hung) {
        without_arbiter_on_hung(a);
        agent_act_condition(a, CONDITION_COROSYNC_HUNG, LOG_WARNING,
                            "corosync does not answer (it hangs, or the machine is overloaded): leaving the "
                            "arbiter until it does, so that the other nodes need not wait for this one");
        if (a->core.has_ring)
            link_leave(a, false);
        return;
    }
    agent_act_note(a, LOG_NOTICE, "corosync answers again");
    agent_act_resolved(a, CONDITION_COROSYNC_HUNG);
    if (a->core.has_ring)
        link_return(a);
}

/* ---- the step ---- */

static void dispatch(struct agent *a, const struct agent_event *event)
{
    bool is_about_connection = a->link.state != AGENT_IDLE && event->conn == a->link.conn;

    switch (event->type) {
    case AGENT_EV_CONFIG:
        on_config(a, event->u.config);
        return;
    case AGENT_EV_RESTORED:
        store_on_restored(a, &event->u.restored.stored, event->u.restored.damaged);
        return;
    case AGENT_EV_STORED:
        store_on_stored(a, event->u.stored.ok);
        return;
    case AGENT_EV_CORE_NODELIST:
        on_nodelist(a, event);
        return;
    case AGENT_EV_CORE_QUORUM:
        on_quorum(a, event);
        return;
    case AGENT_EV_CORE_LOST:
        on_core_lost(a, event->u.core_lost.ended);
        return;
    case AGENT_EV_CORE_HUNG:
        on_core_hung(a, event->u.core_hung.hung);
        return;
    case AGENT_EV_RESOLVED:
        link_on_resolved(a, event->conn, event->u.resolved);
        return;
    case AGENT_EV_CONNECTED:
        link_on_connected(a, event->conn, event->u.connected.has_certificate);
        return;
    case AGENT_EV_SECURED:
        if (is_about_connection)
            conversation_on_secured(a);
        return;
    case AGENT_EV_MESSAGE:
        if (is_about_connection)
            conversation_on_message(a, event->u.message.message);
        return;
    case AGENT_EV_UNREADABLE:
        if (is_about_connection)
            conversation_on_unreadable(a);
        return;
    case AGENT_EV_DISCONNECTED:
        if (is_about_connection)
            link_on_disconnected(a, event->u.disconnected.obstacle, event->u.disconnected.text);
        else
            rounds_on_failed(a, event->conn, event->u.disconnected.obstacle, event->u.disconnected.text);
        return;
    case AGENT_EV_CAST_DONE:
        vote_on_cast_done(a, event->u.cast_done.sequence);
        return;
    case AGENT_EV_HEURISTICS:
        agent_heuristics_on_result(a, event);
        return;
    case AGENT_EV_WEIGHT:
        weight_on_measured(a, event->u.measured.weight, event->u.measured.is_promoted);
        replicas_on_measured(a, event->u.measured.data);
        return;
    case AGENT_EV_GROUP:
        election_on_group(a, event->u.group.members, event->u.group.member_count);
        return;
    case AGENT_EV_GROUP_MESSAGE:
        election_on_message(a, event->u.group_message.node_id, event->u.group_message.bytes);
        return;
    case AGENT_EV_CONFIRM_OFF:
        confirm_off_on_request(a, &event->u.confirm_off);
        return;
    case AGENT_EV_PEER_VOTES:
        election_on_peer_votes(a);
        return;
    case AGENT_EV_CREDENTIALS:
        on_credentials(a, event->u.credentials.has_replaced_cas);
        return;
    case AGENT_EV_SHUTDOWN:
        if (event->u.stopping != NULL)
            (void)request_fields(a, fields_of("stopping=%s", event->u.stopping).line);
        if (!a->shutdown.has_begun)
            shutdown_begin(a);
        return;
    case AGENT_EV_TIME:
        shutdown_on_time(a);
        if (!a->shutdown.has_begun)
            link_on_time(a);
        return;
    }
}

/*
 * Handles the event, and then lets each part act on the new state. The order matters in these places:
 *
 *  - follow_token() may close the connection, and the later steps ask whether there is one.
 *  - election_update() comes before vote_update(), so that a promise withdraws the vote in the same step.
 *  - vote_update() may end the extended lease, which store_update() and request_state() then pass on.
 *  - election_announce() and shutdown_finish() wait until the voter has carried out the latest cast, so they
 *    follow vote_update(). Otherwise this node could release the other one's promise while it casts YES.
 *  - shutdown_finish() comes last, because nothing can be stored or sent after it.
 */
void agent_step(struct agent *agent, const struct agent_event *event, struct actions *out)
{
    struct agent *a = agent;

    assert(event->now_ms >= a->now_ms);
    assert(a->configured || event->type == AGENT_EV_CONFIG);
    a->now_ms = event->now_ms;
    a->random = event->random;
    a->out = out;
    dispatch(a, event);
    follow_token(a);
    election_update(a);
    vote_update(a);
    store_update(a);
    request_state(a);
    request_weight(a);
    presence_update(a);
    election_announce(a);
    shutdown_finish(a);
    a->out = NULL;
}

uint64_t agent_deadline_ms(const struct agent *agent)
{
    const struct agent *a = agent;
    uint64_t at_ms;

    if (a->shutdown.is_done)
        return AGENT_NEVER;
    at_ms = a->shutdown.has_begun ? shutdown_deadline_ms(a) : link_deadline_ms(a);
    at_ms = MIN(at_ms, vote_deadline_ms(a));
    at_ms = MIN(at_ms, store_deadline_ms(a));
    return MIN(at_ms, election_deadline_ms(a));
}

/* ---- the shell's other calls ---- */

void agent_describe_host(struct agent *agent, bool hosts_arbiter, bool is_read_only, uint32_t expected_votes,
                         uint32_t quorum_digest)
{
    presence_describe_host(agent, hosts_arbiter, is_read_only, expected_votes, quorum_digest);
}

const char *agent_check_confirm_off(const struct agent *agent, const struct agent_confirm_off *request)
{
    return confirm_off_why_not(agent, request);
}

uint32_t agent_watched_node(const struct agent *agent)
{
    return election_watched_node(agent);
}
