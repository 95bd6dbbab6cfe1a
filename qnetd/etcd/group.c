/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/etcd/group.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>

#include <openssl/rand.h>

#include "common/base/alloc.h"
#include "common/base/printable.h"
#include "common/base/rate_limit.h"
#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/loop_timer.h"
#include "qnetd/etcd/client.h"

/* Failures for this long count as an outage. etcd elects a new leader in less time. */
#define OUTAGE_MS 2500
#define VIEW_INTERVAL_MS 1000
#define BATCH_BYTES (256u << 10) /* record bytes per batch; etcd accepts 1.5 MiB */

#define QUESTIONS_MAX (4 * ETCD_TXN_BATCH_MAX)

/* A queued request: an OWNER_ACT_WRITE, an OWNER_ACT_EVICT, or a question from group_ask_owner(). */
struct write {
    STAILQ_ENTRY(write) link;
    json_t *txn; /* NULL once it is sent */
    enum { WRITE_RECORD, WRITE_EVICTION, WRITE_QUESTION } kind;
    size_t record_size;
    size_t name_size;
    uint8_t name[];
};

struct etcd_group {
    const struct settings *settings;
    struct group_callbacks callbacks;
    struct etcd_client *etcd;
    struct owner *owner;
    uint64_t group_id; /* 0 until the first keep-alive of this registration has succeeded */
    struct loop_timer timer;
    STAILQ_HEAD(, write) writes; /* oldest first */
    size_t writes_sent;          /* how many of `writes` are in the batch in flight */
    bool writes_paused;          /* a write has failed; resume after the next successful keep-alive */
    size_t questions;            /* how many of `writes` are questions */
    struct rate_limit batches;

    /* For each lane, when its requests began to fail, or 0 if its latest request was answered. */
    uint64_t failing_since_ms[ETCD_LANE_COUNT];
    uint64_t keepalive_sent_ms;
    uint64_t next_view_ms;
    char *description; /* the value that each keep-alive writes */
    struct group_view view;
};

static void step(struct etcd_group *group, struct owner_event *event);

/* ---- etcd's health ------------------------------------------------------------------------------------- */

static bool keeps_failing(const struct etcd_group *group, enum etcd_lane lane)
{
    uint64_t since_ms = group->failing_since_ms[lane];

    return since_ms != 0 && clock_monotonic_ms() - since_ms >= OUTAGE_MS;
}

bool group_is_isolated(const struct etcd_group *group)
{
    return keeps_failing(group, ETCD_LANE_KEEPALIVE);
}

static void note_success(struct etcd_group *group, enum etcd_lane lane)
{
    group->failing_since_ms[lane] = 0;
    if (group->view.problem[0] == '\0' || group_is_isolated(group) || keeps_failing(group, ETCD_LANE_WRITE))
        return;
    group->view.problem[0] = '\0';
    log_line(LOG_NOTICE, "etcd works again");
}

static void note_failure(struct etcd_group *group, enum etcd_lane lane, const char *error)
{
    struct group_view *view = &group->view;
    bool is_known = view->problem[0] != '\0';

    view->member = etcd_client_member(group->etcd);
    log_line(LOG_DEBUG, "etcd: %s", error);
    if (group->failing_since_ms[lane] == 0)
        group->failing_since_ms[lane] = clock_monotonic_ms();
    if (!keeps_failing(group, lane))
        return;
    snprintf(view->problem, sizeof(view->problem), "%s (%s)",
             lane == ETCD_LANE_KEEPALIVE
                 ? "This arbiter cannot write to etcd and gives no votes"
                 : "Some clusters get no votes because their records cannot be written to etcd",
             error);
    if (!is_known)
        condition_set(CONDITION_ETCD, LOG_ERR, "%s. Check etcd with etcdctl endpoint health --cluster",
                      view->problem);
}

/* ---- keep-alives and writes ---------------------------------------------------------------------------- */

static void describe(struct etcd_group *group)
{
    free(group->description);
    group->description = group->callbacks.describe(group->callbacks.data);
    q_require_memory(group->description != NULL);
}

static void on_keepalive_done(void *data, const json_t *answer, const char *error)
{
    struct etcd_group *group = data;
    struct owner_peer peers[ETCD_TXN_ARBITERS_MAX];
    struct owner_event event = etcd_txn_keepalive_done(answer, peers);
    uint64_t now_ms = clock_monotonic_ms();

    if (event.answer == OWNER_UNANSWERED)
        note_failure(group, ETCD_LANE_KEEPALIVE, answer == NULL ? error : "its answer cannot be read");
    if (event.answer == OWNER_DONE) {
        note_success(group, ETCD_LANE_KEEPALIVE);
        group->writes_paused = false;
        group->view.keepalive_ms = now_ms - group->keepalive_sent_ms;
        if (group->group_id == 0)
            group->group_id = etcd_txn_group(answer, group->view.id);
    }
    if (event.answer == OWNER_DONE && now_ms >= group->next_view_ms) {
        group->next_view_ms = now_ms + VIEW_INTERVAL_MS;
        group_view_update(&group->view, group->description, answer, &event);
        describe(group);
    }
    step(group, &event);
}

static void queue_write(struct etcd_group *group, const struct owner_action *action,
                        const struct actions *list)
{
    const char *prefix = group->settings->etcd_prefix;
    struct write *write = q_malloc(sizeof(*write) + action->name.size);

    write->kind = action->type == OWNER_ACT_EVICT ? WRITE_EVICTION : WRITE_RECORD;
    write->txn = write->kind == WRITE_EVICTION ? etcd_txn_evict(prefix, action->absent, action->revision)
                                               : etcd_txn_write(prefix, group->view.id, action, list);
    write->record_size = action->record.size;
    write->name_size = action->name.size;
    if (write->name_size > 0)
        memcpy(write->name, actions_bytes(list, action->name), write->name_size);
    STAILQ_INSERT_TAIL(&group->writes, write, link);
}

static struct write *take_write(struct etcd_group *group)
{
    struct write *write = STAILQ_FIRST(&group->writes);

    if (write == NULL)
        return NULL;
    STAILQ_REMOVE_HEAD(&group->writes, link);
    group->questions -= write->kind == WRITE_QUESTION;
    return write;
}

static bool is_another_arbiter(const struct etcd_group *group, uint64_t id)
{
    for (size_t i = 0; i < group->view.arbiter_count; i++)
        if (group->view.arbiters[i].id == id)
            return id != group->view.id;
    return false;
}

static void on_written(void *data, const json_t *answer, const char *error)
{
    struct etcd_group *group = data;
    char unreadable[160] = "this cluster's key has an unknown format: ";
    size_t used = strlen(unreadable);
    struct q_buf value = {0};

    /*
     * A step may register the arbiter again, which resets writes_sent to 0 and ends this loop. Otherwise
     * writes_sent keeps its value until the loop is done, so that new writes collect for the next batch.
     */
    for (size_t i = 0; i < group->writes_sent; i++) {
        struct write *write = take_write(group);
        struct owner_event event = etcd_txn_written(answer, i, &value);

        event.name = (struct wire_bytes){write->name, write->name_size};
        if (write->kind == WRITE_RECORD && event.answer == OWNER_UNANSWERED) {
            printable_text(write->name, write->name_size, unreadable + used, sizeof(unreadable) - used);
            group->writes_paused = true;
        }
        if (write->kind == WRITE_RECORD)
            step(group, &event);
        if (write->kind == WRITE_QUESTION && event.answer == OWNER_REFUSED)
            group->callbacks.on_owner(group->callbacks.data, event.name,
                                      is_another_arbiter(group, event.owner));
        free(write);
    }
    q_buf_fini(&value);
    if (group->writes_paused)
        note_failure(group, ETCD_LANE_WRITE, answer == NULL ? error : unreadable);
    else
        note_success(group, ETCD_LANE_WRITE);
    group->writes_sent = 0;
    step(group, &(struct owner_event){.type = OWNER_EV_TIME});
}

/* Returns when the next batch may be sent. UINT64_MAX if there is nothing to send, or if it has to wait. */
static uint64_t batch_due_ms(const struct etcd_group *group)
{
    if (STAILQ_EMPTY(&group->writes) || group->writes_sent > 0 || group->writes_paused)
        return UINT64_MAX;
    return rate_limit_due_ms(&group->batches, OWNER_BURST_MS);
}

static void send_batch(struct etcd_group *group, uint64_t now_ms)
{
    struct write *write = STAILQ_FIRST(&group->writes);
    json_t *txns[ETCD_TXN_BATCH_MAX];
    size_t bytes = 0;

    while (write != NULL && group->writes_sent < ETCD_TXN_BATCH_MAX && bytes < BATCH_BYTES) {
        txns[group->writes_sent++] = write->txn;
        write->txn = NULL;
        bytes += write->record_size;
        write = STAILQ_NEXT(write, link);
    }
    if (write == NULL) /* a full batch is followed by the next one without a pause */
        rate_limit_charge(&group->batches, OWNER_PACE_MS, now_ms);
    q_require_memory(etcd_client_send(group->etcd, ETCD_LANE_WRITE, etcd_txn_batch(txns, group->writes_sent),
                                      on_written, group));
}

/* ---- registration, each time under a new ID ------------------------------------------------------------ */

static void begin_registration(struct etcd_group *group, uint64_t first_keepalive_ms)
{
    do
        q_require_memory(RAND_bytes((unsigned char *)&group->view.id, sizeof(group->view.id)) == 1);
    while (group->view.id == 0);
    group->owner = owner_new(group->view.id, first_keepalive_ms);
    group->group_id = 0;
    group->next_view_ms = 0;
    describe(group);
    loop_timer_set(&group->timer, first_keepalive_ms);
    log_line(LOG_INFO, "Registering in etcd as arbiter %016" PRIx64, group->view.id);
}

static void end_registration(struct etcd_group *group)
{
    struct write *write;

    etcd_client_cancel(group->etcd);
    while ((write = take_write(group)) != NULL) {
        json_decref(write->txn);
        free(write);
    }
    group->writes_sent = 0;
    group->writes_paused = false;
    group->failing_since_ms[ETCD_LANE_WRITE] = 0;
    owner_free(group->owner);
}

static void register_again(struct etcd_group *group)
{
    log_line(LOG_WARNING, "This arbiter is no longer registered in etcd: it was paused or could not reach "
                          "etcd, or etcd lost its data. It closes all connections and registers again");
    group->view.rejoined++;
    group->callbacks.on_evicted(group->callbacks.data);
    end_registration(group);
    begin_registration(group, clock_monotonic_ms() + OWNER_KEEPALIVE_MS);
}

/* ---- the owner's steps --------------------------------------------------------------------------------- */

static void report_acquire_done(struct etcd_group *group, const struct owner_action *action,
                                const struct actions *list)
{
    struct arbiter_event event = {.type = ARBITER_EV_ACQUIRE_DONE};
    struct grant_record record;
    enum q_err err = Q_ERR_NOT_FOUND;

    grant_record_init(&record);
    if (action->record.size > 0)
        err = grant_record_decode(&record, actions_bytes(list, action->record), action->record.size);
    event.u.acquire_done.name = (struct wire_bytes){actions_bytes(list, action->name), action->name.size};
    event.u.acquire_done.ours = action->owner != 0;
    event.u.acquire_done.group = group->group_id;
    event.u.acquire_done.record = err == Q_OK ? &record : NULL;
    group->callbacks.on_event(group->callbacks.data, &event);
    grant_record_fini(&record);
}

static void carry_out(struct etcd_group *group, const struct owner_action *action, const struct actions *list)
{
    struct arbiter_event persisted = {
        .type = ARBITER_EV_PERSISTED,
        .u.persisted = {action->cluster_id, action->generation, ARBITER_PERSIST_DONE}};
    json_t *txn;

    switch (action->type) {
    case OWNER_ACT_KEEPALIVE:
        txn = etcd_txn_keepalive(group->settings->etcd_prefix, group->view.id, action->made,
                                 group->description);
        group->keepalive_sent_ms = clock_monotonic_ms();
        q_require_memory(etcd_client_send(group->etcd, ETCD_LANE_KEEPALIVE, txn, on_keepalive_done, group));
        break;
    case OWNER_ACT_EVICT:
        /* ID 0 stands for a key in arbiters/ that no arbiter has written. Leave that key alone. */
        if (action->absent == 0)
            break;
        log_line(LOG_NOTICE, "Arbiter %016" PRIx64 " is silent: declaring it dead", action->absent);
        queue_write(group, action, list);
        break;
    case OWNER_ACT_WRITE:
        queue_write(group, action, list);
        break;
    case OWNER_ACT_PROVEN:
        group->callbacks.on_proven(group->callbacks.data, action->keepalive);
        break;
    case OWNER_ACT_ACQUIRE_DONE:
        report_acquire_done(group, action, list);
        break;
    case OWNER_ACT_PERSISTED:
        group->callbacks.on_event(group->callbacks.data, &persisted);
        break;
    case OWNER_ACT_END: /* no action follows, so the owner can be replaced */
        register_again(group);
        break;
    }
}

/*
 * Runs one step of the owner's logic, and carries out its actions. This function is reentered: an answer from
 * etcd makes the arbiter take a step, whose actions come back here. Those actions only start requests to
 * etcd, so the recursion goes no deeper.
 */
static void step(struct etcd_group *group, struct owner_event *event)
{
    struct actions list;

    event->now_ms = clock_monotonic_ms();
    actions_init(&list, sizeof(struct owner_action));
    owner_step(group->owner, event, &list);
    for (size_t i = 0; i < list.count; i++)
        carry_out(group, actions_at(&list, i), &list);
    actions_fini(&list);
    if (event->now_ms >= batch_due_ms(group))
        send_batch(group, event->now_ms);
    loop_timer_set(&group->timer, MIN(owner_deadline_ms(group->owner), batch_due_ms(group)));
}

static enum owner_event_type event_type_for(const struct arbiter_action *action)
{
    if (action->type == ARBITER_ACT_ACQUIRE)
        return OWNER_EV_ACQUIRE;
    return action->type == ARBITER_ACT_PERSIST ? OWNER_EV_PERSIST : OWNER_EV_FORGET;
}

void group_carry_out(struct etcd_group *group, const struct arbiter_action *action,
                     const struct actions *list)
{
    struct owner_event event = {
        .type = event_type_for(action),
        .name = {actions_bytes(list, action->name), action->name.size},
        .record = {actions_bytes(list, action->data), action->data.size},
        .cluster_id = action->cluster_id,
        .generation = action->generation,
    };

    step(group, &event);
}

bool group_can_ask_owner(const struct etcd_group *group)
{
    return group->questions < QUESTIONS_MAX && group->group_id != 0;
}

/* The question is only queued here. The next step sends it, at the latest with the next keep-alive. */
void group_ask_owner(struct etcd_group *group, struct wire_bytes name)
{
    struct write *write = q_malloc(sizeof(*write) + name.size);

    *write = (struct write){.txn = etcd_txn_read(group->settings->etcd_prefix, name),
                            .kind = WRITE_QUESTION,
                            .name_size = name.size};
    memcpy(write->name, name.data, name.size);
    STAILQ_INSERT_TAIL(&group->writes, write, link);
    group->questions++;
}

uint64_t group_next_keepalive(const struct etcd_group *group)
{
    return owner_next_keepalive(group->owner);
}

void group_hurry(struct etcd_group *group)
{
    step(group, &(struct owner_event){.type = OWNER_EV_URGENT});
}

static void on_timer(void *data)
{
    step(data, &(struct owner_event){.type = OWNER_EV_TIME});
}

/* ---- opening and closing ------------------------------------------------------------------------------- */

enum q_err group_open(qb_loop_t *loop, const struct settings *settings,
                      const struct group_callbacks *callbacks, struct etcd_group **out, struct q_failure *why)
{
    struct etcd_group *group = *out = calloc(1, sizeof(*group));
    enum q_err err;

    if (group == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory");
    group->settings = settings;
    group->callbacks = *callbacks;
    STAILQ_INIT(&group->writes);
    if (loop_timer_open(&group->timer, loop, QB_LOOP_HIGH, on_timer, group) != Q_OK)
        return q_fail(why, Q_ERR_IO, "Cannot create a timer: %s", strerror(errno));
    err = etcd_client_new(loop, settings, &group->etcd, why);
    if (err != Q_OK)
        return err;
    group->view.member = etcd_client_member(group->etcd);
    begin_registration(group, clock_monotonic_ms());
    return Q_OK;
}

void group_close(struct etcd_group *group)
{
    if (group == NULL)
        return;
    if (group->owner != NULL) {
        end_registration(group);
        etcd_client_send_last(group->etcd, etcd_txn_evict(group->settings->etcd_prefix, group->view.id, 0));
    }
    etcd_client_free(group->etcd);
    loop_timer_close(&group->timer);
    free(group->description);
    free(group);
}

const struct group_view *group_get_view(const struct etcd_group *group)
{
    return &group->view;
}
