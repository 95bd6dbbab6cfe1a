/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the tracker remembers between two answers of the probe, and its encoding for the file through which
 * several processes share it. Does no I/O. "Rule N" refers to tracker.h.
 *
 * Times are monotonic milliseconds, and 0 means "none". Nodes are stored by name, and "" means "none". All
 * memory comes from common/base/alloc.h.
 */
#ifndef QUORATE_COMMON_PROBE_TRACKER_RECORD_H
#define QUORATE_COMMON_PROBE_TRACKER_RECORD_H

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "common/base/buf.h"
#include "common/base/services_report.h"

/* A growable array. */
#define TRACKED_LIST(type)                                                                                   \
    struct {                                                                                                 \
        type *items;                                                                                         \
        size_t count, capacity;                                                                              \
    }

/* Appends a zeroed item to a TRACKED_LIST, and evaluates to the item's address. */
#define TRACKED_APPEND(list)                                                                                 \
    (q_require_memory(ARRAY_INSERT((list).items, (list).count, (list).capacity, (list).count)),              \
     &(list).items[(list).count - 1])

/* An instance that has been running in one role without a break (rule 1). */
struct tracked_run {
    char instance[SERVICES_NAME_SIZE];
    uint64_t node_bit;
    bool is_promoted;
    /* Since when the instance has run unproven, or 0 if it is proven. */
    int64_t unproven_ms;
};

typedef TRACKED_LIST(struct tracked_run) tracked_runs;

/* An instance's success_id when it was last seen to run, and before its latest failure (rule 6). */
struct tracked_result {
    char instance[SERVICES_NAME_SIZE];
    uint64_t node_bit;
    int64_t success_id, refuted_id;
};

/* The start or promotion of an instance, on whatever node (rule 4). */
struct tracked_operation {
    char instance[SERVICES_NAME_SIZE];
    bool is_promotion;
    int64_t deadline_ms;
};

/* The time spent waiting for the operations of one service (rule 4). */
struct tracked_wait {
    char service[SERVICES_NAME_SIZE];
    int64_t length_ms;
};

struct tracked_stop {
    int64_t time_ms;
    char node[SERVICES_TEXT_SIZE];
};

struct tracked_service {
    char name[SERVICES_NAME_SIZE];
    /* Where the service last ran. */
    char last_node[SERVICES_TEXT_SIZE];
    /* When the service's state was last known. */
    int64_t observed_ms;
    /* The monitors' interval, once an instance has been seen with one. */
    int64_t monitor_s;
    /* The service was unmanaged when it was last listed (rule 7). */
    bool was_unmanaged;

    /* ---- failures: rules 1, 2 and 6 ---- */
    /* The failures that have been seen, in seconds since 1970. The first was listed least recently. */
    TRACKED_LIST(int64_t) failure_times;
    /* The node of the latest failure, while the service is unproven. */
    char failed_on[SERVICES_TEXT_SIZE];
    /* The first failure since the service was last proven. */
    int64_t failed_ms;
    /* The timeout that a monitor has run into since the service was last proven. */
    int64_t hang_s;
    bool keeps_failing;
    tracked_runs runs;
    TRACKED_LIST(struct tracked_result) results;

    /* ---- waiting: rules 3 and 4 ---- */
    /* Since when the service has not been running. */
    int64_t pending_ms;
    bool is_forfeited;
    TRACKED_LIST(struct tracked_operation) operations;
    TRACKED_LIST(struct tracked_wait) waits;

    /* ---- stops that add up: rule 5 ---- */
    /* Where the service has run since its last stop was counted. */
    char ran_on[SERVICES_TEXT_SIZE];
    /* The guest has stopped on that node, and HA is going to start it. */
    bool is_restarting;
    /* The latest stops, the oldest first. */
    TRACKED_LIST(struct tracked_stop) stops;
    /* Until when the service counts as stopping often. */
    int64_t often_until_ms;

    /* The present answer lists the service. This is set only during a step. */
    bool is_listed;
};

/* A zeroed struct is an empty record. */
struct tracker_record {
    /* The time of the previous answer, and of the latest from a manager that knew the whole cluster. */
    int64_t answered_ms, current_ms;
    /* Sorted by name. */
    TRACKED_LIST(struct tracked_service *) services;
};

/* Finds or adds the entry of a service. The entry keeps its address until it is removed. */
struct tracked_service *tracker_record_get(struct tracker_record *record, const char *name);

/* Removes and frees the entry with this index in record->services. */
void tracker_record_remove(struct tracker_record *record, size_t index);

/* Frees all entries, which leaves an empty record. */
void tracker_record_fini(struct tracker_record *record);

/* Appends the encoded record to `out`, or sets out->failed. The record is not changed. */
void tracker_record_encode(struct tracker_record *record, struct q_buf *out);

/* Decodes bytes into an empty record. If they are damaged or truncated, the record stays empty. */
void tracker_record_decode(struct tracker_record *record, const uint8_t *bytes, size_t size);

#endif
