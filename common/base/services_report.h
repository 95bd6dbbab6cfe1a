/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the resource manager does on this node and the others: the answer of the services probe, decoded.
 * docs/reference/services-probe.md describes each field. It has no pointers, and is too large for the stack.
 * All texts are printable, and what the probe has left out is 0 or "".
 */
#ifndef QUORATE_COMMON_BASE_SERVICES_REPORT_H
#define QUORATE_COMMON_BASE_SERVICES_REPORT_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define SERVICES_NODES_MAX 64
#define SERVICES_MAX 4096
#define SERVICES_NAME_SIZE 64
#define SERVICES_TEXT_SIZE 256
#define SERVICES_PENDING_S 120 /* after this time, a service that does not work is an outage */
#define SERVICES_PROBE_LATE "The services probe does not answer in time."

/* What becomes of this node's services when it loses quorum. */
enum services_policy {
    POLICY_UNKNOWN,
    POLICY_STOP,
    POLICY_DEMOTE, /* promoted instances are demoted, and other services stop */
    POLICY_FREEZE, /* they keep running, but no others start */
    POLICY_IGNORE,
    POLICY_FENCE,
    POLICY_RESET /* by the watchdog */
};

enum services_watchdog { WATCHDOG_NONE, WATCHDOG_SBD, WATCHDOG_PROXMOX };

/* Why a node cannot take services, as far as there is a command against it. */
enum services_reason { REASON_OTHER, REASON_STANDBY, REASON_MAINTENANCE, REASON_STOPPED };

struct services_node {
    uint32_t id; /* corosync's */
    char name[SERVICES_TEXT_SIZE];
    char unavailable[SERVICES_NAME_SIZE]; /* why it cannot take services: "is in standby" */
    enum services_reason reason;
    bool is_unclean;         /* the manager waits until it is fenced, */
    bool fencing_has_failed; /* and that has failed */
};

enum service_cause {
    CAUSE_NONE,
    /* The service does not work, and the manager has given up. */
    CAUSE_FAILED,
    CAUSE_BLOCKED,  /* on the node */
    CAUSE_UNFENCED, /* the node */
    CAUSE_UNPLACED, /* the node is where it last ran */
    /* It is pending: it does not work, but may soon. */
    CAUSE_STARTING,   /* the node is where it last ran */
    CAUSE_RESTARTING, /* after a failure on the node */
    CAUSE_NO_MANAGER, /* this is the manager itself, which runs on no member */
    /* It does not work, perhaps on purpose. If there is a node, the manager leaves the service to that. */
    CAUSE_MAYBE_INTENDED,
    /* It has failed on the node several times, and recently. */
    CAUSE_FAILS_OFTEN,
    /* The manager has been told to leave it alone. */
    CAUSE_UNMANAGED,
    /* This is a fence device, which fails on the node. */
    CAUSE_FENCE_DEVICE,
    /* No fence device is meant for the node. */
    CAUSE_UNFENCEABLE,
    /* Why a service would be lost with the node, */
    CAUSE_REPLICA,
    CAUSE_SCHEDULER,
    CAUSE_RULE,
    CAUSE_STORAGE,
    CAUSE_POLICY,
    /* or may be. */
    CAUSE_MAYBE_RULE,
    CAUSE_MAYBE_LOCAL,
};

enum services_forecast {
    FORECAST_NONE, /* the probe offers none */
    FORECAST_CURRENT,
    FORECAST_RECENT, /* about a minute old at most, but something may have changed */
    FORECAST_DUE     /* older, or missing */
};

/* One running instance or, with a cause, an issue of a service. */
struct service {
    char name[SERVICES_NAME_SIZE];
    uint32_t node; /* an index into `nodes`; node_count for an issue that concerns none of them */
    enum service_cause cause;
    uint32_t pending_s; /* for how long a pending service has been seen so */
    bool is_promoted;   /* for an issue: it concerns only the promoted role */
    bool has_failed;    /* but it has not been stopped */
    bool is_unmanaged;  /* nothing would start it elsewhere */
};

/* A service that the manager knows, running or not; or a group, clone or bundle. */
struct configured_service {
    char name[SERVICES_NAME_SIZE];
    /* The service is a member of this group, clone or bundle, unless that is "". */
    char parent[SERVICES_NAME_SIZE];
};

struct services_report {
    char manager[SERVICES_NAME_SIZE]; /* "Pacemaker"; "": none, or not known */
    char problem[SERVICES_TEXT_SIZE]; /* why it is not known what runs where, as a sentence */
    bool is_stopped;                  /* the manager does not run here; without a problem, it never has */
    bool is_cached;                   /* an earlier answer, which may be a minute old */
    uint32_t digest;                  /* of the probe's output; only services_probe_run sets it */
    bool has_promotable;              /* such a resource is configured, even if the manager is stopped */
    bool is_in_maintenance;           /* the manager acts on no node */
    bool shutdown_waits;              /* a node's shutdown lasts until its managed services have moved */
    bool has_weight;
    uint64_t weight;                  /* 0 .. WIRE_WEIGHT_MAX */
    char checked[SERVICES_TEXT_SIZE]; /* the limits of the forecast, in sentences */
    enum services_forecast forecast;
    char forecast_problem[SERVICES_TEXT_SIZE]; /* why it is not known whether services can fail over */
    enum services_policy without_quorum;

    enum services_watchdog watchdog;
    uint32_t watchdog_s;
    char watchdog_file[SERVICES_TEXT_SIZE]; /* which sets that */

    bool has_fencing, without_fencing; /* it is set up, or disabled */
    bool lacks_fence_device;           /* it is enabled in vain; none of the three: not known */
    int32_t fence_wait_s;              /* for a reset by SBD; negative: twice watchdog_s */
    bool has_fencing_names;            /* Pacemaker's options are called fencing-*, not stonith-* */

    /* The list `configured` has every name that the manager knows. */
    bool has_all_names;
    uint32_t node_count, service_count, issue_count, configured_count;
    struct services_node nodes[SERVICES_NODES_MAX];
    struct service services[SERVICES_MAX];
    struct service issues[SERVICES_MAX];
    struct configured_service configured[SERVICES_MAX];
};

/* Returns the index of the node with this name, or report->node_count if there is none or `name` is NULL. */
static inline uint32_t services_node_index(const struct services_report *report, const char *name)
{
    uint32_t i = 0;

    while (i < report->node_count && (name == NULL || strcmp(report->nodes[i].name, name) != 0))
        i++;
    return i;
}

static inline bool service_does_not_work(const struct service *issue)
{
    return issue->cause >= CAUSE_FAILED && issue->cause <= CAUSE_MAYBE_INTENDED;
}

static inline bool service_is_given_up(const struct service *issue)
{
    return issue->cause >= CAUSE_FAILED && issue->cause <= CAUSE_UNPLACED;
}

static inline bool service_is_pending(const struct service *issue)
{
    return issue->cause >= CAUSE_STARTING && issue->cause <= CAUSE_NO_MANAGER;
}

#endif
