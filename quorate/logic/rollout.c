/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/rollout.h"

enum rollout_step rollout_next(const struct rollout_state *state)
{
    bool is_applied = state->is_edited && state->is_running;

    if (!state->is_prepared)
        return is_applied || state->all_ready ? ROLLOUT_PREPARE : ROLLOUT_WAIT_READY;
    if (is_applied && !state->has_confirmed)
        return ROLLOUT_CONFIRM;
    /* This node stays at the barriers meanwhile, so that the others can still pass them. */
    if (is_applied && !state->all_confirmed)
        return ROLLOUT_WAIT_CONFIRMED;
    if (is_applied && !state->has_finished)
        return ROLLOUT_FINISH;
    if (is_applied)
        return state->all_finished ? ROLLOUT_DONE : ROLLOUT_WAIT_FINISHED;
    if (!state->all_prepared)
        return ROLLOUT_WAIT_PREPARED;
    if (state->is_edited)
        return ROLLOUT_RELOAD;
    if (!state->is_shared)
        return ROLLOUT_PREPARE; /* somebody has put the old file back */
    return state->is_lowest ? ROLLOUT_EDIT_SHARED : ROLLOUT_WAIT_SHARED;
}
