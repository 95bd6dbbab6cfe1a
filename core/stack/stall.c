/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Detects pauses in which this process did not run. Each is logged, and the last ten are kept in the keys
 * stats.schedmiss.N.*, newest first, with upstream's names and types (cmap_keys(7)).
 *
 * No separate timer is needed: the ring's TIMER_WATCHDOG causes a step at least every fifth of the token
 * timeout, so a longer gap between two steps is a pause.
 */
#include <inttypes.h>
#include <string.h>

#include "core/stack/stack_internal.h"

/* A pause is reported if it exceeds this fraction of the token timeout. */
#define THRESHOLD 0.8
#define PREFIX "stats.schedmiss."

static void publish(struct stack *stack)
{
    struct cmap_writer w = {cmap_service_statistics(stack->cmap), NULL, CS_ERROR_OK};

    for (size_t i = 0; i < stack->stall_count; i++) {
        float delay_ms = (float)stack->stalls[i].delay_ms;

        cmap_write(&w, CMAP_INTEGER(CMAP_U64, stack->stalls[i].wall_ms), PREFIX "%zu.timestamp", i);
        cmap_write(&w, (struct cmap_value){CMAP_FLOAT, sizeof(delay_ms), &delay_ms}, PREFIX "%zu.delay", i);
    }
    cmap_require_memory(w.error);
}

static void tell(struct stack *stack, uint64_t wall_ms, uint64_t delay_ms, double threshold_ms)
{
    outbox_note(&stack->out->services, SERVICE_MAIN, LOG_WARNING,
                "Corosync main process was not scheduled (@%" PRIu64 ") for %.4f ms (threshold is %.4f ms). "
                "Consider token timeout increase.",
                wall_ms, (double)delay_ms, threshold_ms);
}

void stall_notice(struct stack *stack, uint64_t now_ms, uint64_t wall_ms)
{
    uint64_t delay_ms = now_ms - stack->now_ms;
    struct totem_status status;
    double threshold_ms;

    totem_get_status(stack->totem, &status);
    threshold_ms = THRESHOLD * status.settings->token_ms;
    if (stack->now_ms == 0 || stack->leaving != STACK_STAYING || (double)delay_ms <= threshold_ms)
        return;
    tell(stack, wall_ms, delay_ms, threshold_ms);
    if (stack->stall_count < STALLS_MAX)
        stack->stall_count++;
    memmove(&stack->stalls[1], &stack->stalls[0], (stack->stall_count - 1) * sizeof(stack->stalls[0]));
    stack->stalls[0] = (struct stall){wall_ms, delay_ms};
    publish(stack);
}

void stall_clear(struct stack *stack)
{
    (void)cmap_store_prune(cmap_service_statistics(stack->cmap), PREFIX, NULL, NULL, NULL);
    stack->stall_count = 0;
}
