/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/owner.h"

#include <search.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "common/base/alloc.h"
#include "common/base/buf.h"
#include "common/base/rate_limit.h"

/* Another arbiter counts as dead when it has been silent for this many regular keep-alives of ours. */
#define SILENT_KEEPALIVES 6

/*
 * etcd keeps old versions for minutes and stops when it is full, so each cluster may write only 50 KB a
 * second, after a burst of ten seconds' worth. A cluster is released only when its rate limit has almost
 * recovered: otherwise it could reset that limit by reconnecting.
 */
#define WRITE_BYTES_PER_MS 50
#define WRITE_OVERHEAD_BYTES 200
#define DEBT_MS_MAX 10000
#define RELEASE_DEBT_MS_MAX 50

struct peer {
    uint64_t id;
    uint64_t revision;
    unsigned silent; /* how many regular keep-alives we have sent since this peer's last one */
};

enum holding_state {
    ACQUIRING, /* a node is waiting while we find out who serves the cluster */
    OWNED,     /* this arbiter serves the cluster */
    RELEASED,  /* this arbiter has given the cluster up, but etcd does not say so yet */
};

/* A cluster that this arbiter is acquiring, serving or releasing. */
struct holding {
    struct wire_bytes name;
    enum holding_state state;
    LIST_ENTRY(holding) acquisition;

    /* The revision and the owner of the cluster's key in etcd, as last seen. */
    uint64_t revision;
    uint64_t owner;

    /* The record to write, and the write that is under way. */
    struct q_buf record;
    uint64_t cluster_id;
    uint64_t generation;
    bool is_due; /* `record` has changed since the last write was sent */
    bool in_flight;
    enum holding_state written; /* the value of `state` when the last write was sent */
    struct rate_limit writes;
    bool is_postponed;
    LIST_ENTRY(holding) postponed;

    /* While ACQUIRING, these two fields show whether the recorded owner is alive. */
    uint64_t asked;           /* the number of our last keep-alive before the record was read */
    uint64_t owner_keepalive; /* the revision of the owner's key in a later keep-alive, or 0 */
};

struct owner {
    uint64_t id;
    uint64_t made;      /* the revision at which our key was created; 0 if not known to exist */
    uint64_t revision;  /* the revision of our newest successful keep-alive */
    uint64_t keepalive; /* the number of the newest keep-alive that was sent */
    bool is_unanswered; /* the newest keep-alive is still in flight */
    bool is_regular;    /* the newest keep-alive was a periodic one, not an urgent one */
    bool is_urgent;     /* the next keep-alive should be sent early */
    uint64_t next_ms;   /* when the next periodic keep-alive is due */
    struct rate_limit keepalives;
    struct peer *peers;
    size_t peer_count;
    void *holdings; /* by name, a tsearch tree */
    /* The holdings that are being acquired, or whose write is rate-limited. Each keep-alive retries them. */
    LIST_HEAD(, holding) acquisitions, postponed;
    bool has_ended;
    uint64_t now_ms;
    struct actions *out;
};

struct owner *owner_new(uint64_t id, uint64_t now_ms)
{
    struct owner *o = q_calloc(1, sizeof(*o));

    o->id = id;
    o->next_ms = now_ms;
    return o;
}

static void free_holding(void *node)
{
    struct holding *h = node;

    q_buf_fini(&h->record);
    free((void *)h->name.data);
    free(h);
}

void owner_free(struct owner *owner)
{
    if (owner == NULL)
        return;
    tdestroy(owner->holdings, free_holding);
    free(owner->peers);
    free(owner);
}

static struct owner_action *act(struct owner *o, enum owner_action_type type)
{
    struct owner_action *action = actions_add(o->out);

    action->type = type;
    return action;
}

static void end(struct owner *o)
{
    if (!o->has_ended)
        act(o, OWNER_ACT_END);
    o->has_ended = true;
}

/* ---- holdings ---- */

static int compare_names(const void *a, const void *b)
{
    const struct wire_bytes *x = &((const struct holding *)a)->name;
    const struct wire_bytes *y = &((const struct holding *)b)->name;

    if (x->size != y->size)
        return x->size < y->size ? -1 : 1;
    return x->size > 0 ? memcmp(x->data, y->data, x->size) : 0;
}

static struct holding *find(const struct owner *o, struct wire_bytes name)
{
    struct holding key = {.name = name};
    struct holding **found = tfind(&key, (void *const *)&o->holdings, compare_names);

    return found != NULL ? *found : NULL;
}

static struct holding *add(struct owner *o, struct wire_bytes name)
{
    struct holding *h = q_calloc(1, sizeof(*h));

    h->name = (struct wire_bytes){q_memdup(name.data, name.size), name.size};
    q_buf_init(&h->record);
    q_require_memory(tsearch(h, &o->holdings, compare_names) != NULL);
    return h;
}

static void drop(struct owner *o, struct holding *h)
{
    tdelete(h, &o->holdings, compare_names);
    free_holding(h);
}

static void set_record(struct holding *h, struct wire_bytes record)
{
    q_buf_reset(&h->record);
    q_buf_append(&h->record, record.data, record.size);
    q_require_memory(!h->record.failed);
}

/* Returns whether the cluster's record, as far as we know it, names no other arbiter. */
static bool is_free(const struct owner *o, const struct holding *h)
{
    return h->owner == 0 || h->owner == o->id;
}

/*
 * Charges a write to the cluster's rate limit. Returns false if the cluster is over that limit. The write is
 * then retried after a later keep-alive.
 */
static bool pay_for_write(struct owner *o, struct holding *h)
{
    uint64_t tolerated_ms = h->state == RELEASED ? RELEASE_DEBT_MS_MAX : DEBT_MS_MAX;
    size_t size = h->name.size + h->record.size + WRITE_OVERHEAD_BYTES;
    bool may_write = o->now_ms >= rate_limit_due_ms(&h->writes, tolerated_ms);

    if (h->is_postponed)
        LIST_REMOVE(h, postponed);
    h->is_postponed = !may_write && h->state != ACQUIRING;
    if (h->is_postponed)
        LIST_INSERT_HEAD(&o->postponed, h, postponed);
    if (may_write)
        rate_limit_charge(&h->writes, size / WRITE_BYTES_PER_MS, o->now_ms);
    return may_write;
}

static void write_record(struct owner *o, struct holding *h)
{
    struct owner_action *action;

    if (!pay_for_write(o, h))
        return;
    action = act(o, OWNER_ACT_WRITE);
    action->name = actions_put(o->out, h->name.data, h->name.size);
    action->record = actions_put(o->out, q_buf_bytes(&h->record), h->record.size);
    action->made = o->made;
    action->revision = h->revision;
    action->owner = h->state == RELEASED ? 0 : o->id;
    if (h->state == ACQUIRING && !is_free(o, h))
        action->absent = h->owner;
    h->written = h->state;
    h->is_due = false;
    h->in_flight = true;
}

static void write_postponed(struct owner *o)
{
    struct holding *next;

    for (struct holding *h = LIST_FIRST(&o->postponed); h != NULL; h = next) {
        next = LIST_NEXT(h, postponed);
        write_record(o, h);
    }
}

/* ---- acquisitions ---- */

/*
 * Tries to acquire the cluster. The first attempt assumes that the cluster has no record. If it has one, etcd
 * refuses the write and returns the record. If the record names another arbiter, the next keep-alives show
 * whether that arbiter is alive.
 */
static void try_acquire(struct owner *o, struct holding *h)
{
    h->asked = o->keepalive;
    h->owner_keepalive = 0;
    if (is_free(o, h) && o->made != 0)
        write_record(o, h);
    else
        o->is_urgent = true;
}

static void begin_acquisition(struct owner *o, struct holding *h)
{
    h->state = ACQUIRING;
    LIST_INSERT_HEAD(&o->acquisitions, h, acquisition);
    if (!h->in_flight)
        try_acquire(o, h);
}

static void end_acquisition(struct owner *o, struct holding *h, bool ours)
{
    struct owner_action *action = act(o, OWNER_ACT_ACQUIRE_DONE);

    action->name = actions_put(o->out, h->name.data, h->name.size);
    action->record = actions_put(o->out, q_buf_bytes(&h->record), h->record.size);
    action->owner = ours ? o->id : 0;
    LIST_REMOVE(h, acquisition);
    if (ours)
        h->state = OWNED;
    else
        drop(o, h);
}

static const struct peer *find_peer(const struct owner *o, uint64_t id)
{
    for (size_t i = 0; i < o->peer_count; i++)
        if (o->peers[i].id == id)
            return &o->peers[i];
    return NULL;
}

/*
 * Continues an acquisition after a keep-alive: takes the cluster if its owner's key is gone, and gives up if
 * the owner has written that key again.
 */
static void pursue_acquisition(struct owner *o, struct holding *h)
{
    const struct peer *peer = is_free(o, h) ? NULL : find_peer(o, h->owner);

    if (peer == NULL) {
        write_record(o, h);
    } else if (h->owner_keepalive != 0 && h->owner_keepalive != peer->revision) {
        end_acquisition(o, h, false);
    } else {
        h->owner_keepalive = peer->revision;
        o->is_urgent = true; /* find out quickly: the node must reach the owner before its lease ends */
    }
}

static void pursue_acquisitions(struct owner *o)
{
    struct holding *next;

    for (struct holding *h = LIST_FIRST(&o->acquisitions); h != NULL; h = next) {
        next = LIST_NEXT(h, acquisition);
        if (!h->in_flight && h->asked < o->keepalive)
            pursue_acquisition(o, h);
    }
}

/* ---- requests from the arbiter ---- */

static void on_acquire(struct owner *o, const struct owner_event *event)
{
    struct holding *h = find(o, event->name);

    if (h == NULL)
        h = add(o, event->name);
    else if (h->state != RELEASED)
        return;
    begin_acquisition(o, h);
}

static void on_record(struct owner *o, const struct owner_event *event)
{
    struct holding *h = find(o, event->name);

    if (h == NULL || h->state != OWNED)
        return;
    set_record(h, event->record);
    h->cluster_id = event->cluster_id;
    h->generation = event->generation;
    h->is_due = true;
    if (event->type == OWNER_EV_FORGET)
        h->state = RELEASED;
    if (!h->in_flight)
        write_record(o, h);
}

/* ---- answers from etcd ---- */

/*
 * Continues an acquisition after a write. `was_ours` means that the cluster's key named this arbiter before.
 *
 * A refused write brings the stored record, which normally replaces ours. But if the key named this arbiter
 * before and still does, then only we have written it, and our release has not reached etcd. The record of
 * that release is the newest one, so it is kept, just as if the release had succeeded.
 */
static void after_acquisition(struct owner *o, struct holding *h, const struct owner_event *event,
                              bool was_ours)
{
    bool has_stayed_ours = was_ours && h->owner == o->id;

    if (event->answer == OWNER_DONE && h->written == ACQUIRING) {
        end_acquisition(o, h, true);
        return;
    }
    if (event->answer == OWNER_REFUSED && !has_stayed_ours)
        set_record(h, event->record);
    try_acquire(o, h);
}

static void after_record(struct owner *o, struct holding *h, const struct owner_event *event)
{
    struct owner_action *action;

    if (h->owner != o->id) { /* somebody has taken the cluster, so this arbiter is evicted */
        end(o);
        return;
    }
    if (event->answer != OWNER_DONE || h->is_due) {
        write_record(o, h);
        return;
    }
    action = act(o, OWNER_ACT_PERSISTED);
    action->cluster_id = h->cluster_id;
    action->generation = h->generation;
}

static void after_release(struct owner *o, struct holding *h)
{
    if (h->owner == o->id)
        write_record(o, h);
    else
        drop(o, h);
}

static void on_written(struct owner *o, const struct owner_event *event)
{
    struct holding *h = find(o, event->name);
    bool was_ours;

    if (h == NULL || !h->in_flight)
        return;
    was_ours = h->owner == o->id;
    h->in_flight = false;
    if (event->answer == OWNER_REFUSED && event->revision == h->revision && is_free(o, h)) {
        end(o); /* the cluster's key is unchanged, so the write failed because our own key is gone */
        return;
    }
    if (event->answer != OWNER_UNANSWERED) {
        h->revision = event->revision;
        if (event->answer == OWNER_REFUSED)
            h->owner = event->owner;
        else
            h->owner = h->written == RELEASED ? 0 : o->id;
    }
    switch (h->state) {
    case ACQUIRING:
        after_acquisition(o, h, event, was_ours);
        return;
    case OWNED:
        after_record(o, h, event);
        return;
    case RELEASED:
        after_release(o, h);
        return;
    }
}

/* Updates the list of arbiters, and evicts those that have been silent for too long. */
static void see_peers(struct owner *o, const struct owner_event *event)
{
    struct peer *peers = q_calloc(event->peer_count, sizeof(*peers));

    for (size_t i = 0; i < event->peer_count; i++) {
        const struct peer *known = find_peer(o, event->peers[i].id);

        peers[i] = (struct peer){.id = event->peers[i].id, .revision = event->peers[i].revision};
        if (known != NULL && known->revision == peers[i].revision)
            peers[i].silent = known->silent + o->is_regular;
        if (peers[i].silent >= SILENT_KEEPALIVES && peers[i].id != o->id) {
            struct owner_action *action = act(o, OWNER_ACT_EVICT);

            action->absent = peers[i].id;
            action->revision = peers[i].revision;
            peers[i].silent = 0;
        }
    }
    free(o->peers);
    o->peers = peers;
    o->peer_count = event->peer_count;
}

static void on_keepalive_done(struct owner *o, const struct owner_event *event)
{
    o->is_unanswered = false;
    if (event->answer == OWNER_UNANSWERED)
        return;
    /*
     * Start over if the keep-alive was refused, which means that we were evicted. Do the same if the revision
     * has not grown, which means that etcd was restored from a copy.
     */
    if (event->answer == OWNER_REFUSED || event->revision <= o->revision) {
        end(o);
        return;
    }
    o->revision = event->revision;
    if (o->made == 0)
        o->made = event->revision;
    act(o, OWNER_ACT_PROVEN)->keepalive = o->keepalive;
    see_peers(o, event);
    pursue_acquisitions(o);
    write_postponed(o);
}

/* ---- the step ---- */

static void keepalive(struct owner *o)
{
    if (o->now_ms < owner_deadline_ms(o))
        return;
    rate_limit_charge(&o->keepalives, OWNER_PACE_MS, o->now_ms);
    o->is_regular = o->now_ms >= o->next_ms;
    if (o->is_regular)
        o->next_ms = o->now_ms + OWNER_KEEPALIVE_MS;
    o->is_urgent = false;
    o->is_unanswered = true;
    o->keepalive++;
    act(o, OWNER_ACT_KEEPALIVE)->made = o->made;
}

void owner_step(struct owner *owner, const struct owner_event *event, struct actions *out)
{
    struct owner *o = owner;

    o->now_ms = event->now_ms;
    o->out = out;
    switch (event->type) {
    case OWNER_EV_ACQUIRE:
        on_acquire(o, event);
        break;
    case OWNER_EV_PERSIST:
    case OWNER_EV_FORGET:
        on_record(o, event);
        break;
    case OWNER_EV_URGENT:
        o->is_urgent = true;
        break;
    case OWNER_EV_KEEPALIVE_DONE:
        on_keepalive_done(o, event);
        break;
    case OWNER_EV_WRITTEN:
        on_written(o, event);
        break;
    case OWNER_EV_TIME:
        break;
    }
    if (!o->has_ended)
        keepalive(o);
    o->out = NULL;
}

uint64_t owner_deadline_ms(const struct owner *owner)
{
    uint64_t urgent_ms = rate_limit_due_ms(&owner->keepalives, OWNER_BURST_MS);

    if (owner->is_unanswered || owner->has_ended)
        return UINT64_MAX;
    return owner->is_urgent && urgent_ms < owner->next_ms ? urgent_ms : owner->next_ms;
}

uint64_t owner_next_keepalive(const struct owner *owner)
{
    return owner->keepalive + 1;
}
