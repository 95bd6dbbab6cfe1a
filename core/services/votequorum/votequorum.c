/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "core/services/votequorum/machine.h"

struct votequorum *votequorum_new(enum totem_order order, const struct votequorum_surroundings *surroundings)
{
    struct votequorum *vq = q_calloc(1, sizeof(*vq));

    vq->order = order;
    vq->surroundings = *surroundings;
    vq->window_end_ms = SERVICE_NEVER;
    vq->device_deadline_ms = SERVICE_NEVER;
    votequorum_settings_init(&vq->settings);
    node_set_init(&vq->members);
    node_set_init(&vq->previous);
    node_set_init(&vq->settled);
    node_set_init(&vq->quorate_with);
    node_set_init(&vq->stayed);
    node_set_init(&vq->listed);
    node_set_init(&vq->informed);
    node_set_init(&vq->counted);
    return vq;
}

void votequorum_free(struct votequorum *vq)
{
    if (vq == NULL)
        return;
    votequorum_settings_fini(&vq->settings);
    node_set_fini(&vq->members);
    node_set_fini(&vq->previous);
    node_set_fini(&vq->settled);
    node_set_fini(&vq->quorate_with);
    node_set_fini(&vq->stayed);
    node_set_fini(&vq->listed);
    node_set_fini(&vq->informed);
    node_set_fini(&vq->counted);
    free(vq->node_list);
    free(vq->nodes);
    free(vq->voters);
    free(vq->trackers);
    free(vq);
}

/* ---- the configuration --------------------------------------------------------------------------------- */

static void tell_complaints(struct votequorum *vq, const struct votequorum_complaints *complaints)
{
    for (size_t i = 0; complaints->texts[i] != NULL; i++)
        outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_CRIT, "%s", complaints->texts[i]);
}

static void publish_settings(struct votequorum *vq)
{
    votequorum_publish(vq, "runtime.votequorum.two_node", CMAP_U8, vq->settings.options.two_node);
    if (vq->settings.has_device)
        votequorum_publish(vq, "runtime.votequorum.qdevice_can_operate", CMAP_U8,
                           vq->settings.device_can_operate);
}

static void publish_start(struct votequorum *vq, bool has_tie_breaker)
{
    votequorum_publish(vq, "runtime.votequorum.this_node_id", CMAP_U32, vq->own_id);
    publish_settings(vq);
    votequorum_publish(vq, "runtime.votequorum.ev_barrier", CMAP_U32, vq->expected_votes_barrier);
    if (has_tie_breaker)
        votequorum_publish(vq, "runtime.votequorum.atb_type", CMAP_U32, vq->settings.options.tie_breaker);
    if (vq->settings.options.expected_votes_tracking)
        votequorum_publish(vq, "runtime.votequorum.ev_tracking_barrier", CMAP_U32, vq->tracking_barrier);
}

static void start(struct votequorum *vq, const struct votequorum_config *config)
{
    struct votequorum_complaints complaints;
    enum q_err err = votequorum_settings_start(&vq->settings, config, &complaints);
    struct votequorum_node *own;

    if (err == Q_ERR_INVALID) {
        outbox_task(vq->out, OUTBOX_DIE, 0, complaints.texts[0]);
        return;
    }
    q_require_memory(err == Q_OK);
    own = votequorum_add_node(vq, config->node_id);
    vq->configured = true;
    vq->own_id = config->node_id;
    own->state = VOTEQUORUM_MEMBER;
    own->votes = vq->settings.own_votes;
    own->expected_votes = vq->settings.own_expected_votes;
    own->flags = VOTEQUORUM_FLAG_FIRST;
    vq->device_votes = vq->settings.device_votes;
    vq->expected_votes_barrier = own->expected_votes;
    vq->tracking_barrier = vq->settings.stored_expected_votes;
    votequorum_on_list(vq, config, own->expected_votes);
    tell_complaints(vq, &complaints);
    publish_start(vq, config->auto_tie_breaker);
    votequorum_set_waiting(vq, vq->settings.options.wait_for_all);
    votequorum_count(vq, (struct votequorum_question){false, false});
    votequorum_send_own_info(vq);
}

static void update(struct votequorum *vq, const struct votequorum_config *config)
{
    struct votequorum_complaints complaints;
    struct votequorum_node *own = votequorum_own(vq);
    uint32_t votes = own->votes;
    uint32_t expected_votes = own->expected_votes;
    enum q_err err = votequorum_settings_update(&vq->settings, config, &complaints);

    tell_complaints(vq, &complaints);
    if (err != Q_OK) {
        outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_CRIT, "quorum keeps the previous configuration");
        return;
    }
    publish_settings(vq);
    votequorum_publish(vq, "runtime.votequorum.atb_type", CMAP_U32, vq->settings.options.tie_breaker);
    votequorum_set_waiting(vq, vq->waiting && vq->settings.options.wait_for_all);
    own->votes = vq->settings.own_votes;
    own->expected_votes = vq->settings.own_expected_votes;
    vq->device_votes = vq->settings.device_votes;
    votequorum_on_list(vq, config, expected_votes);
    votequorum_send_own_info(vq);
    votequorum_send_device_info(vq);
    if (own->votes != votes)
        votequorum_send_announcement(vq, VOTEQUORUM_ANNOUNCE_VOTES, vq->own_id, own->votes);
    if (own->expected_votes != expected_votes)
        votequorum_send_announcement(vq, VOTEQUORUM_ANNOUNCE_EXPECTED, vq->own_id, own->expected_votes);
    votequorum_settle_shrink(vq);
}

void votequorum_configure(struct votequorum *vq, const struct votequorum_config *config, struct outbox *out)
{
    vq->out = out;
    assert(!vq->configured || config->node_id == vq->own_id);
    if (vq->configured)
        update(vq, config);
    else
        start(vq, config);
}

void votequorum_cancel_wait(struct votequorum *vq, struct outbox *out)
{
    vq->out = out;
    /* Reset the key. Its trackers have already seen the client set it. */
    votequorum_publish(vq, "quorum.cancel_wait_for_all", CMAP_U8, 0);
    votequorum_send_announcement(vq, VOTEQUORUM_ANNOUNCE_CANCEL_WAIT, vq->own_id, 0);
}

/* ---- the synchronisation ------------------------------------------------------------------------------- */

void votequorum_on_ring_gone(struct votequorum *vq)
{
    vq->ring_is_gone = true;
    if (!quorum_is_quorate(vq->surroundings.quorum))
        vq->is_suspended = true;
}

static void mark_dead(struct votequorum *vq)
{
    for (size_t i = 0; i < vq->node_count; i++) {
        if (!node_set_has(&vq->members, vq->nodes[i].node_id))
            vq->nodes[i].state = VOTEQUORUM_DEAD;
        else
            vq->nodes[i].has_ended = false;
    }
}

/* Begins a synchronisation. Each member keeps its previous votes until it reports again. */
static void on_init(struct votequorum *vq, const struct service_event *event)
{
    struct votequorum_view view = votequorum_view(vq);

    /*
     * Other nodes may have counted the previous ring as a majority, although this node did not. So for the
     * tie-breaker, this node counts as having been away.
     */
    if (votequorum_ring_has_other_tie_breaker(&view))
        node_set_remove(&vq->stayed, vq->own_id);
    node_set_copy(&vq->members, event->u.init.members);
    node_set_copy(&vq->previous, &vq->settled);
    assert(node_set_has(&vq->members, vq->own_id));
    node_set_intersect(&vq->stayed, event->u.init.transitional);
    vq->ring_id = event->u.init.ring_id;
    vq->ring_is_gone = false;
    vq->synchronising = true;
    vq->pass_is_due = false;
    if (vq->members.count > 1)
        votequorum_own(vq)->flags &= ~(uint32_t)VOTEQUORUM_FLAG_FIRST;
    view = votequorum_view(vq);
    if (votequorum_starts_window(&view))
        vq->window_end_ms = vq->now_ms + vq->settings.last_man_standing_window_ms;
    mark_dead(vq);
    votequorum_expect_new_nodes(vq);
    votequorum_await_device(vq);
}

/*
 * Sends this node's state to the new ring. The node's own information goes first, because upstream peers must
 * know a node before they receive its device information.
 */
static void on_process(struct votequorum *vq)
{
    votequorum_send_own_info(vq);
    votequorum_send_device_info(vq);
    if (vq->device_name[0] != '\0')
        votequorum_send_registration(vq, true, vq->device_name);
    /*
     * Announce lower expected votes during the synchronisation, or clients would briefly see "not quorate".
     */
    (void)votequorum_end_shrink(vq);
    for (size_t i = 0; i < vq->tracker_count; i++)
        votequorum_tell_nodelist(vq, &vq->trackers[i]);
    vq->pass_is_due = vq->device_is_awaited;
    if (!vq->pass_is_due)
        outbox_sync_done(vq->out, SERVICE_VOTEQUORUM);
}

/* Restarts wait_for_all if a synchronisation ends, or is aborted, without quorum. */
static void wait_if_not_quorate(struct votequorum *vq)
{
    if (vq->settings.options.wait_for_all && !votequorum_is_quorate(vq))
        votequorum_set_waiting(vq, true);
}

static void log_waiting(struct votequorum *vq)
{
    struct votequorum_view view = votequorum_view(vq);

    outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_NOTICE,
                "No quorum with %u of %u votes, because of wait_for_all. Start the missing nodes",
                votequorum_total_votes(&view, votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_CAST_VOTE)),
                votequorum_own(vq)->expected_votes);
}

static void on_activate(struct votequorum *vq)
{
    assert(!vq->pass_is_due);
    node_set_copy(&vq->settled, &vq->members);
    votequorum_count(vq, (struct votequorum_question){false, false});
    wait_if_not_quorate(vq);
    if (vq->waiting)
        log_waiting(vq);
    vq->synchronising = false;
    votequorum_report(vq);
    votequorum_settle_shrink(vq);
}

/* ---- the clock ----------------------------------------------------------------------------------------- */

/*
 * Returns the end of last_man_standing's window. It cannot end while the ring changes, because departed nodes
 * would still be counted, and new nodes would not.
 */
static uint64_t window_deadline_ms(const struct votequorum *vq)
{
    return vq->ring_is_gone || vq->synchronising ? SERVICE_NEVER : vq->window_end_ms;
}

static void on_window_time(struct votequorum *vq)
{
    if (vq->now_ms < window_deadline_ms(vq))
        return;
    vq->window_end_ms = SERVICE_NEVER;
    if (votequorum_is_quorate(vq))
        votequorum_count(vq, (struct votequorum_question){true, true});
}

uint64_t votequorum_deadline_ms(const struct votequorum *vq)
{
    uint64_t window_end_ms = window_deadline_ms(vq);

    return window_end_ms < vq->device_deadline_ms ? window_end_ms : vq->device_deadline_ms;
}

/* ---- events -------------------------------------------------------------------------------------------- */

void votequorum_peer_ends(struct votequorum *vq, uint32_t node_id)
{
    struct votequorum_node *node = votequorum_find_node(vq, node_id);

    if (node != NULL)
        node->has_ended = true;
}

/* With allow_downscale, tells the other nodes to stop expecting this node's votes. */
void votequorum_shutdown(struct votequorum *vq, struct outbox *out)
{
    vq->out = out;
    if (!vq->settings.options.allow_downscale)
        return;
    votequorum_own(vq)->flags |= VOTEQUORUM_FLAG_LEAVING;
    votequorum_send_own_info(vq);
}

void votequorum_step(struct votequorum *vq, const struct service_event *event, struct outbox *out)
{
    assert(vq->configured && event->now_ms >= vq->now_ms);
    vq->now_ms = event->now_ms;
    vq->out = out;
    switch (event->type) {
    case SERVICE_EV_SYNC_INIT:
        on_init(vq, event);
        break;
    case SERVICE_EV_SYNC_PROCESS:
        on_process(vq);
        break;
    case SERVICE_EV_SYNC_ACTIVATE:
        on_activate(vq);
        break;
    case SERVICE_EV_SYNC_ABORT:
        vq->pass_is_due = false;
        wait_if_not_quorate(vq);
        break;
    case SERVICE_EV_DELIVERED:
        votequorum_on_delivered(vq, event);
        break;
    case SERVICE_EV_CONNECT:
        break;
    case SERVICE_EV_REQUEST:
        votequorum_on_request(vq, event);
        break;
    case SERVICE_EV_GONE:
        votequorum_on_gone(vq, event->u.client.conn);
        break;
    case SERVICE_EV_TIME:
        votequorum_on_device_time(vq);
        on_window_time(vq);
        break;
    }
}

void votequorum_check(const struct votequorum *vq)
{
    const struct votequorum_node *own = votequorum_own(vq);
    bool registered = (own->flags & VOTEQUORUM_FLAG_DEVICE_REGISTERED) != 0;
    bool alive = (own->flags & VOTEQUORUM_FLAG_DEVICE_ALIVE) != 0;
    bool votes = (own->flags & VOTEQUORUM_FLAG_DEVICE_CAST_VOTE) != 0;

    for (size_t i = 0; i < vq->node_count; i++) {
        assert(vq->nodes[i].node_id != 0);
        assert(i == 0 || vq->nodes[i].node_id > vq->nodes[i - 1].node_id);
    }
    assert(own->state == VOTEQUORUM_MEMBER);
    assert(((own->flags & VOTEQUORUM_FLAG_WAITING) != 0) == vq->waiting);
    assert(!vq->waiting || !votequorum_is_quorate(vq) || vq->synchronising);
    assert(!votes || alive);
    assert(!alive || registered);
    assert(!registered || vq->device_name[0] != '\0');
    assert(alive == (vq->device_deadline_ms != SERVICE_NEVER));
    assert(!vq->pass_is_due || (vq->synchronising && vq->device_is_awaited));
    assert(vq->quorum > 0);
}
