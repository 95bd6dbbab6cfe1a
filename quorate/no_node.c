/* SPDX-License-Identifier: BSD-3-Clause */
/* In a build for arbiters only, this replaces the parts of quorate that talk to corosync. */
#include "quorate/commands/enrol.h"
#include "quorate/commands/report.h"
#include "quorate/commands/setup.h"
#include "quorate/gather/gather.h"

void gather_core(struct facts *facts)
{
    facts->core.state = SOURCE_ABSENT;
}

void gather_keep_recording(uint64_t timeout_ms)
{
    (void)timeout_ms;
}

static enum q_err refuse(struct q_failure *why)
{
    return q_fail(why, Q_ERR_INVALID, "This build is only for the arbiter. On a node, install the packages.");
}

#ifdef Q_STATIC
enum q_err report_run(struct q_failure *why)
{
    return q_fail(why, Q_ERR_INVALID, "In the static build, report is not available.");
}
#endif

enum q_err setup_enrol(const struct setup_options *options, const struct enrol_options *enrol,
                       const char *host, struct q_failure *why)
{
    (void)options;
    (void)enrol;
    (void)host;
    return refuse(why);
}

enum q_err setup_join(const struct setup_options *options, const char *host, struct q_failure *why)
{
    (void)options;
    (void)host;
    return refuse(why);
}

enum q_err setup_leave(const struct setup_options *options, struct q_failure *why)
{
    (void)options;
    return refuse(why);
}

enum q_err setup_set(const struct setup_options *options, const char *key, const char *word,
                     struct q_failure *why)
{
    (void)options;
    (void)key;
    (void)word;
    return refuse(why);
}

enum q_err setup_confirm_off(const struct setup_options *options, const char *const *nodes,
                             struct q_failure *why)
{
    (void)options;
    (void)nodes;
    return refuse(why);
}

enum q_err setup_cancel(const struct setup_options *options, struct q_failure *why)
{
    (void)options;
    return refuse(why);
}
