/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The way out of a wait, for stale nodes whose copy of the data could be promoted: the steps of "Start a
 * cluster that has stopped" in docs/howto/replicated-data.md. Does no I/O.
 */
#ifndef QUORATE_QUORATE_LOGIC_DOCTOR_WAY_OUT_H
#define QUORATE_QUORATE_LOGIC_DOCTOR_WAY_OUT_H

#include "quorate/logic/doctor/finding.h"

/*
 * Step 6, as a format. Its arguments are the side that has started, and twice a node that has stayed out.
 * That node's return overwrites its copy, so only a saved one can undo a wrong choice of the first side.
 */
#define WAY_OUT_CHECK                                                                                        \
    "Check %s for the last writes. If any are missing, or %s crashed as primary, save and rebuild %s's copy"

bool way_out_has_pacemaker(const struct facts *facts);

/* Returns the systemd units that make this host a working node: "corosync corosync-qdevice pacemaker". */
struct words way_out_units(const struct facts *facts);

/* Adds the choice and the steps to the remedy. stale_record() must name the current nodes. */
void way_out_say(const struct facts *facts, struct finding *f);

/*
 * Adds what is left to do once this side has the vote, although missing nodes may have newer data. Until the
 * steps for giving up their writes are done, those stay in the remedy, with the same numbers.
 */
void way_out_say_rest(const struct facts *facts, struct finding *f);

/* Adds how to keep this node out for now, if it is not known whether it is stale. */
void way_out_say_keep_out(const struct facts *facts, struct finding *f);

#endif
