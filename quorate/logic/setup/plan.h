/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check before `quorate join`, `leave` and `set`. It works out the facts that the cluster would have with
 * the new corosync.conf, runs the outlook and the doctor on them, and compares the result with today's. Pure.
 */
#ifndef QUORATE_QUORATE_LOGIC_PLAN_H
#define QUORATE_QUORATE_LOGIC_PLAN_H

#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/setup/conf_edit.h"

/* The predicted result of a change. It is too large to be a local variable. */
struct plan {
    struct facts after;
    struct findings findings_before, findings_after;
    bool changes_config; /* corosync must reload, here or on another node */
    bool stops_device;   /* the device must be restarted for the change, or is removed */
    bool is_risky;       /* we have warned that the result is unsafe or more fragile */
};

/*
 * Works out what a change would do. `conf` has the values of the new file. Appends to `out` what the cluster
 * will survive, and any warnings. Fails with Q_ERR_INVALID if the change would cost quorum permanently, or
 * cause split brain, or make fencing by SBD unsafe. `why` then says what to do instead. Precondition:
 * corosync answers and counts votes.
 */
enum q_err plan_make(const struct facts *facts, enum conf_action action, const struct config_file_facts *conf,
                     struct plan *plan, struct q_buf *out, struct q_failure *why);

/*
 * Fails with Q_ERR_INVALID if a join leaves stale_node to the data, but the resource manager has not said
 * whether any is replicated.
 */
enum q_err plan_check_stale_node(const struct facts *facts, const struct conf_request *request,
                                 struct q_failure *why);

/* Returns whether this node would lose quorum if its device stopped. */
bool plan_needs_vote(const struct core_facts *core);

/* Returns whether two configurations agree on all values of the quorum section. */
bool plan_same_quorum(const struct config_file_facts *one, const struct config_file_facts *other);

/* Returns a hash of the values that decide who gets quorum in a partition. */
uint64_t plan_digest(const struct config_file_facts *conf);

/* Returns whether the device uses the one host that `conf` names. */
bool plan_same_arbiter(const struct device_facts *device, const struct config_file_facts *conf);

/* Returns whether corosync has loaded the quorum section of `conf`, and counts votes accordingly. */
bool plan_is_loaded(const struct core_facts *core, const struct config_file_facts *conf);

/*
 * Returns whether corosync refuses the device of `conf`. If a client lists the keys during a reload,
 * upstream's core can still see a removed one, such as two_node. Another reload corrects that
 * (docs/spec/votequorum.md section 1.1).
 */
bool plan_device_is_refused(const struct core_facts *core, const struct config_file_facts *conf);

/*
 * Returns whether a reload is needed for these values. After an interrupted run, the answer is always yes,
 * because another node may not have loaded them.
 */
bool plan_changes_config(const struct facts *facts, const struct config_file_facts *conf);

#endif
