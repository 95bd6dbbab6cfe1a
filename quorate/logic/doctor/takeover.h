/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides whether the services would survive the loss of a node. Pure.
 *
 * This module does not imitate a scheduler. It assumes that a service survives, unless no other node is
 * available or the probe's forecast names an obstacle.
 */
#ifndef QUORATE_QUORATE_LOGIC_TAKEOVER_H
#define QUORATE_QUORATE_LOGIC_TAKEOVER_H

#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/words.h"

/*
 * Returns whether a member can be shut down without harm to the services. If so, appends to `why` which
 * services move and which stop. Otherwise it appends the reason. A service is allowed to stop if no_takeover
 * is silenced for it, unless the shutdown would then hang.
 */
enum can_stop takeover_find(const struct facts *facts, const struct node_facts *node, struct words *why);

/*
 * Returns a sentence on why services would stop after a failure, although some nodes keep quorum. Returns ""
 * if no such reason is known.
 */
struct words takeover_describe_obstacle(const struct facts *facts, const struct outlook *outlook);

/*
 * Returns whether a finding already names something that keeps Pacemaker from moving a service: a failure
 * that has not been cleaned up, or an unmanaged resource. The scheduler's forecast would mostly list the
 * effects of that, so it is held back until the cause is fixed or silenced.
 */
bool takeover_has_known_cause(const struct facts *facts);

#endif
