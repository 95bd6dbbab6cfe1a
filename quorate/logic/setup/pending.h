/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds pending edits: changes on disk that corosync has not loaded yet. Pure.
 *
 * `quorate join`, `leave` and `set` end with a reload, in which every node reads all of its own
 * corosync.conf, and the ring's key. One forgotten line can then split the ring while no device is voting. So
 * pending edits are refused, with two exceptions, which are shown instead. One is logging. The other is the
 * keys that these commands write themselves: an interrupted run leaves them pending, and SBD needs
 * sync_timeout to be set before the first join.
 */
#ifndef QUORATE_QUORATE_LOGIC_PENDING_H
#define QUORATE_QUORATE_LOGIC_PENDING_H

#include "quorate/logic/facts/facts.h"
#include "quorate/logic/setup/conf_edit.h"

/*
 * Checks that this node may reload after `edit`. Pass `key_has_changed` if the ring's key has changed since
 * corosync read it. Fails with Q_ERR_BUSY if another edit is pending, and with Q_ERR_AGAIN if the settings
 * are unknown.
 */
enum q_err pending_check(const struct facts *facts, const struct conf_edit *edit, bool key_has_changed,
                         struct q_failure *why);

/*
 * Appends the pending edits to `out`, after pending_check has passed. `old` is the text before `edit`.
 * If the edits change the quorum section while a device is in use, this adds a warning and returns true,
 * except after an unfinished change.
 */
bool pending_put(const struct facts *facts, const struct q_buf *old, const struct conf_edit *edit,
                 struct q_buf *out);

#endif
