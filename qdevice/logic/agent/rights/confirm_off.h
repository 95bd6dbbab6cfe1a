/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An administrator's confirmation that other nodes are switched off, and the vote that it can force.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_CONFIRM_OFF_H
#define QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_CONFIRM_OFF_H

#include "qdevice/logic/agent/state.h"

/* Returns a sentence that says why a request would be ignored, or NULL if it is acceptable. */
const char *confirm_off_why_not(const struct agent *a, const struct agent_confirm_off *request);

/* Handles a request. It takes effect at once, or when an arbiter of ours has answered. */
void confirm_off_on_request(struct agent *a, const struct agent_confirm_off *request);

/* Returns whether the list of switched-off nodes has yet to be sent to the arbiter in this session. */
bool confirm_off_is_due(const struct agent *a);

/* Notes that the list has been sent, in the request with this number. */
void confirm_off_on_sent(struct agent *a, uint32_t seq);

/* Checks whether a SET_OPTION_REPLY answers our confirm-off request, and if so applies the answer. */
void confirm_off_on_reply(struct agent *a, const struct wire_message *message);

/* Abandons a pending request. The list of a forced vote is due again in the next session. */
void confirm_off_on_session_end(struct agent *a);

/* Ends a forced vote, and abandons a pending request, because the ring's members have changed. */
void confirm_off_on_members(struct agent *a);

/* Ends a forced vote, if there is one. */
void confirm_off_expire(struct agent *a, const char *why);

#endif
