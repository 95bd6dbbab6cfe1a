/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Edits that are on disk, but that corosync has not loaded. Pure.
 *
 * `quorate join`, `leave` and `set` end with a reload, in which every node reads all of its own
 * corosync.conf, and the ring's key. One forgotten line can then split the ring while no device is voting. So
 * pending edits are refused, with two exceptions, which are shown instead. One is logging. The other is the
 * keys that these commands write themselves: an interrupted run leaves them pending, and SBD needs one before
 * the first join.
 */
#ifndef QUORATE_QUORATE_LOGIC_PENDING_H
#define QUORATE_QUORATE_LOGIC_PENDING_H

#include "quorate/logic/facts/facts.h"
#include "quorate/logic/setup/conf_edit.h"

/*
 * Returns whether this node may reload after `edit`. `key_has_changed` says that the ring's key has changed
 * since corosync read it. Q_ERR_BUSY: another edit is pending. Q_ERR_AGAIN: the settings are not known.
 */
enum q_err pending_check(const struct facts *facts, const struct conf_edit *edit, bool key_has_changed,
                         struct q_failure *why);

/*
 * Appends the pending edits to `out`, after pending_check has passed. `old` is the text before `edit`.
 * Returns whether it has warned, because they change a device that is in use.
 */
bool pending_put(const struct facts *facts, const struct q_buf *old, const struct conf_edit *edit,
                 struct q_buf *out);

#endif
