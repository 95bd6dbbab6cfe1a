/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `quorate confirm-off`: asks the user, tells the device, and waits for quorum. logic/doctor/rescue.h decides
 * how the node can regain quorum.
 */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/control/client.h"
#include "common/os/clock.h"
#include "common/probe/probe.h"
#include "quorate/commands/setup.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/doctor/rescue.h"
#include "quorate/logic/words/words.h"

#define POLL_MS 100
/* How long to wait for the device, which may have to wait for the arbiter and the disk. */
#define ANSWER_MS 15000
/*
 * How long to wait for quorum. The arbiter may delay a newly connected node by 10 s
 * (qnetd/logic/rules/arrival.c).
 */
#define QUORUM_MS 15000
#define FENCING_MS 20000
#define FENCING_POLL_MS 1000

static void print_wrapped(const char *text)
{
    struct q_buf out = {0};

    words_wrap(&out, "", text);
    if (!out.failed)
        fwrite(q_buf_bytes(&out), 1, out.size, stdout);
    q_buf_fini(&out);
}

/* Sends a request to the device. Returns Q_ERR_AGAIN if the outcome is not known yet. */
static enum q_err ask_device(const char *request, struct q_failure *why)
{
    struct control_answer answer;
    enum q_err err = Q_OK;
    const char *body;

    control_ask(DEVICE_SOCKET, request, strlen(request), ANSWER_MS, &answer);
    q_buf_append_u8(&answer.body, '\0');
    body = answer.body.failed ? "" : (const char *)q_buf_bytes(&answer.body);
    if (answer.outcome == CONTROL_REFUSED)
        err = q_fail(why, Q_ERR_INVALID, "%.*s.", (int)strcspn(body, "\n"), body);
    else if (answer.outcome != CONTROL_OK)
        err = q_fail(why, Q_ERR_IO, "corosync-qdevice does not answer: %s.", answer.error_text);
    else if (strcmp(body, "done\n") != 0)
        err = Q_ERR_AGAIN;
    control_answer_fini(&answer);
    return err;
}

static enum q_err tell_device(const struct rescue *rescue, struct q_failure *why)
{
    uint64_t until_ms = clock_monotonic_ms() + ANSWER_MS;
    char request[sizeof(rescue->ids) + 32];
    enum q_err err;

    snprintf(request, sizeof(request), "confirm-off%s%s\n", rescue->way == RESCUE_FORCE ? " force" : "",
             rescue->ids);
    for (err = ask_device(request, why); err == Q_ERR_AGAIN; err = ask_device("confirm-off-result\n", why)) {
        if (clock_monotonic_ms() >= until_ms)
            return q_fail(why, Q_ERR_IO,
                          "The arbiter or this node's disk has not answered yet. Run quorate doctor.");
        poll(NULL, 0, POLL_MS);
    }
    return err;
}

/* Returns a node that the resource manager waits to see fenced, or NULL. */
static const struct services_node *find_unclean(void)
{
    static struct services_report report;

    (void)services_probe_run(SERVICES_PROBE_TIMEOUT_MS, -1, &report);
    if (report.problem[0] != '\0')
        printf("%s So it is unknown whether the services run.\n", report.problem);
    for (uint32_t i = 0; i < report.node_count; i++) {
        if (report.nodes[i].is_unclean)
            return &report.nodes[i];
    }
    return NULL;
}

/* Waits for Pacemaker to fence the missing nodes. Quorum alone does not make it recover their services. */
static enum q_err wait_for_fencing(struct q_failure *why)
{
    uint64_t until_ms = clock_monotonic_ms() + FENCING_MS;
    const struct services_node *node;
    struct finding advice = {0};

    while ((node = find_unclean()) != NULL && !node->fencing_has_failed && clock_monotonic_ms() < until_ms)
        poll(NULL, 0, FENCING_POLL_MS);
    if (node == NULL)
        return Q_OK;
    say_how_to_fence(node->name, &advice);
    return q_fail(why, Q_ERR_AGAIN,
                  "But the services of %s are still down, because Pacemaker %s that node.\n%s", node->name,
                  node->fencing_has_failed ? "cannot fence" : "has not yet fenced",
                  words_unmark(advice.remedy.text));
}

static enum q_err wait_for_quorum(const struct setup_options *options, struct q_failure *why)
{
    for (uint64_t until_ms = clock_monotonic_ms() + QUORUM_MS; clock_monotonic_ms() < until_ms;
         poll(NULL, 0, POLL_MS)) {
        const struct facts *facts = gather(options->timeout_ms, GATHER_NODE);
        bool is_quorate = facts != NULL && facts->core.quorate;

        gather_free(facts);
        if (is_quorate) {
            puts("Confirmed. This node has quorum.");
            return wait_for_fencing(why);
        }
    }
    return q_fail(why, Q_ERR_AGAIN, "Confirmed, but this node still has no quorum. Run quorate to see why.");
}

static enum q_err ask_user(const struct setup_options *options, const struct rescue *rescue,
                           struct q_failure *why)
{
    char text[sizeof(rescue->text)] = "";
    enum q_err err = Q_OK;

    SAY(text,
        "You confirm that %s %s switched off or fenced, and that any arbiter which this cluster used "
        "before its present one is gone for good. Otherwise this causes split brain and can destroy data.",
        rescue->names, rescue->count == 1 ? "is" : "are");
    print_wrapped(text);
    /*
     * If quorum must be forced and there is no terminal, skip this first confirmation. Its error would advise
     * --yes, but the second confirmation needs --force.
     */
    if (rescue->way != RESCUE_FORCE || isatty(STDIN_FILENO) == 1)
        err = setup_confirm(options, false, why);
    if (err != Q_OK || rescue->way != RESCUE_FORCE)
        return err;
    putchar('\n');
    print_wrapped(rescue->text);
    return setup_confirm(options, true, why);
}

enum q_err run_confirm_off(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    const char *const *nodes = call->words + 1;
    const struct facts *facts = setup_check_node(options->timeout_ms, why);
    struct rescue rescue;
    enum q_err err;

    if (facts == NULL)
        return Q_ERR_INVALID;
    rescue_plan(facts, nodes, &rescue);
    if (rescue.way == RESCUE_REFUSED)
        return q_fail(why, Q_ERR_INVALID, "%s Nothing was changed.", rescue.text);
    if (rescue.loss[0] != '\0') {
        print_wrapped(rescue.loss);
        putchar('\n');
    }
    if (rescue.way == RESCUE_BY_HAND) {
        print_wrapped(rescue.text);
        return q_fail(why, Q_ERR_INVALID, "Nothing was changed.");
    }
    err = ask_user(options, &rescue, why);
    if (err == Q_OK)
        err = tell_device(&rescue, why);
    return err == Q_OK ? wait_for_quorum(options, why) : err;
}
