/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/stack/stack.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "core/services/ipc_wire.h"
#include "core/stack/stack_internal.h"

/* ---- actions ------------------------------------------------------------------------------------------- */

void stack_actions_init(struct stack_actions *actions)
{
    totem_actions_init(&actions->ring);
    outbox_init(&actions->services);
}

void stack_actions_fini(struct stack_actions *actions)
{
    totem_actions_fini(&actions->ring);
    outbox_fini(&actions->services);
}

void stack_actions_reset(struct stack_actions *actions)
{
    totem_actions_reset(&actions->ring);
    outbox_reset(&actions->services);
}

/* ---- the services -------------------------------------------------------------------------------------- */

void stack_service_step(struct stack *stack, enum service_id service, struct service_event *event)
{
    struct outbox *out = &stack->out->services;

    event->now_ms = stack->now_ms;
    switch (service) {
    case SERVICE_CMAP:
        cmap_service_step(stack->cmap, event, out);
        break;
    case SERVICE_CFG:
        cfg_step(stack->cfg, event, out);
        break;
    case SERVICE_CPG:
        cpg_step(stack->cpg, event, out);
        break;
    case SERVICE_QUORUM:
        quorum_step(stack->quorum, event, out);
        break;
    case SERVICE_VOTEQUORUM:
        if (stack->votequorum == NULL)
            break;
        votequorum_step(stack->votequorum, event, out);
        keys_tell(stack);
        break;
    case SERVICE_COUNT:
    case SERVICE_SYNC:
    case SERVICE_MAIN:
        break;
    }
}

/* ---- the consequences of a step ---- */

static void on_shutdown(struct stack *stack)
{
    struct totem_status status;

    if (stack->leaving != STACK_STAYING)
        return;
    totem_get_status(stack->totem, &status);
    stack->leaving = STACK_ASKED;
    stack->leave_deadline_ms = stack->now_ms + status.settings->token_ms + status.settings->consensus_ms;
}

/* Handles OUTBOX_LEAVE: the node sends what is still queued, and then leaves the ring. */
static void on_leave_decided(struct stack *stack, bool is_outdated)
{
    on_shutdown(stack);
    stack->is_outdated = is_outdated;
    stack->leaving = STACK_FLUSHING;
    if (stack->votequorum != NULL)
        votequorum_shutdown(stack->votequorum, &stack->out->services);
}

static void on_key_changed(struct stack *stack, const struct outbox_item *item)
{
    char name[CMAP_NAME_MAX + 1];

    assert(item->head_size < sizeof(name));
    memcpy(name, outbox_head_of(&stack->out->services, item), item->head_size + 1);
    keys_on_changed(stack, name);
}

static void carry_out(struct stack *stack, const struct outbox_item *item)
{
    switch (item->type) {
    case OUTBOX_MULTICAST:
        ring_multicast(stack, item);
        break;
    case OUTBOX_SYNC_DONE:
        sync_driver_on_done(stack, item->service);
        break;
    case OUTBOX_TASK:
        if (item->task == OUTBOX_LEAVE)
            on_leave_decided(stack, item->number != 0);
        else if (item->task == OUTBOX_KEY_CHANGED)
            on_key_changed(stack, item);
        else if (item->task == OUTBOX_STORE_EXPECTED)
            stack->stored_expected_votes = (uint32_t)item->number;
        else if (item->task == OUTBOX_CLEAR_STATS)
            statistics_clear(stack, (const char *)outbox_head_of(&stack->out->services, item));
        break;
    case OUTBOX_ANSWER:
    case OUTBOX_EVENT:
    case OUTBOX_NOTE:
        break; /* the shell carries these out */
    }
}

/*
 * Passes actions between the ring and the services until none are left. The services' actions go first. The
 * ring is told that the synchronisation has ended only after they have sent everything.
 */
static void settle(struct stack *stack)
{
    const struct stack_actions *out = stack->out;

    for (;;) {
        if (stack->services_done < out->services.list.count) {
            const struct outbox_item item = *outbox_at(&out->services, stack->services_done++);

            carry_out(stack, &item);
        } else if (stack->ring_done < out->ring.list.count) {
            const struct totem_action action =
                *(const struct totem_action *)actions_at(&out->ring.list, stack->ring_done++);

            ring_carry_out(stack, &action);
        } else if (stack->synced_is_due) {
            ring_synced(stack);
            ring_send_backlog(stack);
        } else {
            break;
        }
    }
}

/* ---- leaving ------------------------------------------------------------------------------------------- */

static void leave(struct stack *stack)
{
    stack->leaving = STACK_GONE;
    ring_step(stack, &(struct totem_event){.type = TOTEM_EV_LEAVE});
    outbox_task(&stack->out->services, OUTBOX_EXIT, 0, NULL);
}

/* Advances a shutdown to its next stage, if that is due. Returns true if there are new actions to handle. */
static bool go_on_leaving(struct stack *stack)
{
    struct totem_status status;

    if (stack->leaving == STACK_STAYING || stack->leaving == STACK_GONE)
        return false;
    totem_get_status(stack->totem, &status);
    if (stack->now_ms >= stack->leave_deadline_ms ||
        (stack->leaving == STACK_FLUSHING && status.queued == 0 && stack->backlog.first == NULL)) {
        leave(stack);
        return true;
    }
    if (stack->leaving == STACK_ASKED && stack->was_ready && !stack->synchronising &&
        status.state == TOTEM_OPERATIONAL) {
        stack->leaving = STACK_TELLING;
        cfg_shutdown(stack->cfg, &stack->out->services);
        return true;
    }
    return false;
}

/* ---- flow ---------------------------------------------------------------------------------------------- */

/*
 * Sets cpg's request rate by how full the ring's queue is. The gaps between the ranges give hysteresis
 * (docs/spec/corosync-ipc.md section 1.5). Clients are stopped unless there is room for the largest message.
 * A cpg message gets no answer, so a message that does not fit would be lost unnoticed.
 */
static void update_flow(struct stack *stack)
{
    struct totem_status status;
    size_t percent;

    totem_get_status(stack->totem, &status);
    percent = stack->backlog.first != NULL ? 100 : 100 * status.queued / status.queue_max;
    if (percent >= 75 || !totem_has_room(stack->totem, IPC_MESSAGE_MAX + ENVELOPE_SIZE))
        stack->flow = STACK_FLOW_OFF;
    else if (percent < 30)
        stack->flow = STACK_FLOW_FAST;
    else if (percent >= 40 && percent <= 50)
        stack->flow = STACK_FLOW_NORMAL;
    else if (percent >= 60 && percent <= 70)
        stack->flow = STACK_FLOW_SLOW;
}

/*
 * A full ring queue stops only cpg's clients, because only they can fill it. The queue stays full for as long
 * as the ring is broken. That is exactly when the device must be able to vote, and other clients ask about
 * quorum.
 */
enum stack_flow stack_flow(const struct stack *stack, enum service_id service)
{
    if (stack->synchronising && stack->was_ready && service != SERVICE_VOTEQUORUM)
        return STACK_FLOW_OFF;
    if (service != SERVICE_CPG)
        return STACK_FLOW_FAST;
    /* Take no more messages while leaving, because the node is waiting for its queue to drain. */
    return stack->leaving == STACK_FLUSHING ? STACK_FLOW_OFF : stack->flow;
}

/* ---- events -------------------------------------------------------------------------------------------- */

static void on_start(struct stack *stack, uint64_t ring_seq)
{
    if (stack->votequorum != NULL)
        keys_configure_votequorum(stack);
    ring_step(stack, &(struct totem_event){.type = TOTEM_EV_START, .u.ring_seq = ring_seq});
}

static void on_time(struct stack *stack)
{
    if (totem_deadline_ms(stack->totem) <= stack->now_ms)
        ring_step(stack, &(struct totem_event){.type = TOTEM_EV_TIME});
    if (stack->votequorum != NULL && votequorum_deadline_ms(stack->votequorum) <= stack->now_ms)
        stack_service_step(stack, SERVICE_VOTEQUORUM, &(struct service_event){.type = SERVICE_EV_TIME});
    if (cmap_service_deadline_ms(stack->cmap) <= stack->now_ms) {
        keys_refresh_counters(stack);
        statistics_refresh(stack);
        stack_service_step(stack, SERVICE_CMAP, &(struct service_event){.type = SERVICE_EV_TIME});
    }
    if (cfg_deadline_ms(stack->cfg) <= stack->now_ms)
        stack_service_step(stack, SERVICE_CFG, &(struct service_event){.type = SERVICE_EV_TIME});
}

static void handle(struct stack *stack, const struct stack_event *event)
{
    switch (event->type) {
    case STACK_EV_START:
        on_start(stack, event->u.ring_seq);
        break;
    case STACK_EV_DATAGRAM:
        ring_step(stack, &(struct totem_event){
                             .type = TOTEM_EV_DATAGRAM,
                             .source = event->source,
                             .u.datagram = {event->u.datagram.bytes, event->u.datagram.size},
                         });
        break;
    case STACK_EV_CONNECT:
        requests_on_client(stack, event, SERVICE_EV_CONNECT);
        break;
    case STACK_EV_REQUEST:
        requests_on_request(stack, event);
        break;
    case STACK_EV_GONE:
        requests_on_client(stack, event, SERVICE_EV_GONE);
        break;
    case STACK_EV_DELAY_ENDED:
        ring_step(stack, &(struct totem_event){.type = TOTEM_EV_DELAY_ENDED});
        break;
    case STACK_EV_REACHABLE:
        ring_step(stack, &(struct totem_event){.type = TOTEM_EV_REACHABLE});
        break;
    case STACK_EV_LINK_UP:
        ring_step(stack, &(struct totem_event){.type = TOTEM_EV_LINK_UP});
        break;
    case STACK_EV_RELOADED:
        keys_on_reloaded(stack, event);
        break;
    case STACK_EV_SHUTDOWN:
        on_shutdown(stack);
        break;
    case STACK_EV_TIME:
        on_time(stack);
        break;
    }
}

/* A step that comes this much after its deadline shows that the process was paused, not idle. */
#define LATE_MS 100

/*
 * Updates the stack's time. After a long pause, it runs votequorum's timers first, so that an expired vote
 * ends before any waiting request is answered.
 */
static void advance_time(struct stack *stack, uint64_t now_ms)
{
    uint64_t before_ms = stack->now_ms;

    stack->now_ms = now_ms;
    if (stack->votequorum == NULL || before_ms == 0 || now_ms - before_ms < LATE_MS ||
        now_ms - LATE_MS < stack_deadline_ms(stack))
        return;
    if (votequorum_was_paused(stack->votequorum, before_ms, now_ms))
        stack_service_step(stack, SERVICE_VOTEQUORUM, &(struct service_event){.type = SERVICE_EV_TIME});
}

void stack_step(struct stack *stack, const struct stack_event *event, struct stack_actions *out)
{
    assert(event->now_ms >= stack->now_ms);
    if (stack->leaving == STACK_GONE)
        return;
    stack->out = out;
    stack->ring_done = out->ring.list.count;
    stack->services_done = out->services.list.count;
    stall_notice(stack, event->now_ms, event->wall_ms);
    overdue_check(stack, event->now_ms);
    advance_time(stack, event->now_ms);
    stack->random = event->random;
    handle(stack, event);
    ring_send_backlog(stack);
    do
        settle(stack);
    while (go_on_leaving(stack));
    update_flow(stack);
    stack->out = NULL;
}

static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

uint64_t stack_deadline_ms(const struct stack *stack)
{
    uint64_t deadline_ms = earlier(totem_deadline_ms(stack->totem), overdue_deadline_ms(stack));

    if (stack->leaving == STACK_GONE)
        return STACK_NEVER;
    if (stack->votequorum != NULL)
        deadline_ms = earlier(deadline_ms, votequorum_deadline_ms(stack->votequorum));
    deadline_ms = earlier(deadline_ms, cmap_service_deadline_ms(stack->cmap));
    deadline_ms = earlier(deadline_ms, cfg_deadline_ms(stack->cfg));
    return stack->leaving == STACK_STAYING ? deadline_ms : earlier(deadline_ms, stack->leave_deadline_ms);
}

/* ---- lifetime ------------------------------------------------------------------------------------------ */

static uint64_t services_in_sync(const struct stack *stack)
{
    uint64_t services = 1u << SERVICE_CMAP | 1u << SERVICE_CPG | 1u << SERVICE_QUORUM;

    return stack->votequorum != NULL ? services | 1u << SERVICE_VOTEQUORUM : services;
}

static void make_services(struct stack *stack, bool has_provider)
{
    stack->cmap = cmap_service_new(stack->me, &stack->keys);
    stack->cfg = cfg_new(stack->me, 1);
    stack->cpg = cpg_new(stack->me);
    stack->quorum = quorum_new(has_provider);
    if (has_provider)
        stack->votequorum =
            votequorum_new(TOTEM_ORDER_OURS,
                           &(struct votequorum_surroundings){stack->quorum, &stack->keys, &stack->changes});
}

static enum q_err make(struct stack *stack, const struct stack_start *start)
{
    bool has_provider = start->config->quorum_provider != NULL;
    enum q_err err;

    make_services(stack, has_provider);
    stack->keys.votequorum_runs = has_provider;
    err = keys_start(stack, start);
    if (err != Q_OK)
        return err;
    stack->totem = totem_new(&stack->settings, stack->me);
    sync_init(&stack->sync, TOTEM_ORDER_OURS, services_in_sync(stack));
    cfg_set_view(stack->cfg, start->config, &stack->keys, &stack->links);
    return Q_OK;
}

static uint32_t own_id(const struct core_config *config)
{
    return config->local_index == SIZE_MAX ? 0 : config->nodes[config->local_index].id;
}

enum q_err stack_new(struct stack **made, const struct stack_start *start)
{
    struct stack *stack = q_calloc(1, sizeof(*stack));
    enum q_err err;

    *made = NULL;
    stack->me = own_id(start->config);
    stack->config = start->config;
    stack->stored_expected_votes = start->stored_expected_votes;
    stack->flow = STACK_FLOW_FAST;
    stack->dropped_ms = STACK_NEVER;
    cmap_store_init(&stack->keys);
    cmap_changes_init(&stack->changes);
    actions_init(&stack->sync_actions, sizeof(struct sync_action));
    assert(stack->me != 0);
    err = make(stack, start);
    if (err != Q_OK)
        stack_free(stack);
    else
        *made = stack;
    return err;
}

void stack_free(struct stack *stack)
{
    if (stack == NULL)
        return;
    if (stack->totem != NULL)
        totem_free(stack->totem);
    cmap_service_free(stack->cmap);
    cfg_free(stack->cfg);
    cpg_free(stack->cpg);
    quorum_free(stack->quorum);
    votequorum_free(stack->votequorum);
    sync_fini(&stack->sync);
    actions_fini(&stack->sync_actions);
    node_set_fini(&stack->transitional);
    message_queue_clear(&stack->backlog);
    message_queue_clear(&stack->sync_backlog);
    cmap_changes_fini(&stack->changes);
    cmap_store_fini(&stack->keys);
    free(stack);
}

void stack_check(const struct stack *stack)
{
    totem_check(stack->totem);
    cpg_check(stack->cpg);
    if (stack->votequorum != NULL)
        votequorum_check(stack->votequorum);
    assert(stack->leaving != STACK_STAYING || !stack->synced_is_due);
}

/* ---- what the shell asks ------------------------------------------------------------------------------- */

const struct cmap_store *stack_keys(const struct stack *stack)
{
    return &stack->keys;
}

bool stack_wants_statistics(const struct stack *stack, uint64_t conn)
{
    return cmap_service_wants_statistics(stack->cmap, conn);
}

struct cmap_store *stack_statistics(struct stack *stack)
{
    return cmap_service_statistics(stack->cmap);
}

const struct totem_settings *stack_ring_settings(const struct stack *stack)
{
    return &stack->settings;
}

void stack_get_ring(const struct stack *stack, struct totem_status *status)
{
    totem_get_status(stack->totem, status);
}

bool stack_is_quorate(const struct stack *stack)
{
    return quorum_is_quorate(stack->quorum);
}
