/* SPDX-License-Identifier: BSD-3-Clause */
/* In an arbiter-only build, this file replaces the parts of quorate that talk to corosync. */
#include "quorate/commands/commands.h"
#include "quorate/gather/gather.h"

void gather_core(struct facts *facts)
{
    facts->core.state = SOURCE_ABSENT;
}

void gather_keep_recording(uint64_t timeout_ms)
{
    (void)timeout_ms;
}

static enum q_err refuse(struct call *call, struct q_failure *why)
{
    (void)call;
    return q_fail(why, Q_ERR_INVALID, "This build is only for the arbiter. On a node, install the packages.");
}

command_function run_enrol __attribute__((alias("refuse")));
command_function run_join __attribute__((alias("refuse")));
command_function run_leave __attribute__((alias("refuse")));
command_function run_set __attribute__((alias("refuse")));
command_function run_confirm_off __attribute__((alias("refuse")));
command_function run_cancel __attribute__((alias("refuse")));

#ifdef Q_STATIC
enum q_err run_report(struct call *call, struct q_failure *why)
{
    (void)call;
    return q_fail(why, Q_ERR_INVALID, "In the static build, report is not available.");
}
#endif
