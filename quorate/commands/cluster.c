/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/cluster.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "common/base/hash.h"
#include "common/os/clock.h"
#include "quorate/commands/peers.h"
#include "quorate/gather/gather.h"
#include "quorate/job.h"
#include "quorate/logic/setup/plan.h"
#include "quorate/logic/words/vote.h"

#define LOOK_MS 200
#define LONG_LOOK_MS 1000
#define LONG_WAIT_MS 86400000
/*
 * How long a failed command stays in the background. If the same command is started on another node within
 * this time, it learns of the failure.
 */
#define TELL_MS 3600000
/* How long to wait for the vote. A new arbiter may withhold its first vote for 19 s. */
#define VOTE_MS 25000
#define NAMES_SIZE 512

struct run {
    struct change *change;
    const struct setup_options *options;
    const struct core_facts *checked;
    struct facts facts;
    struct rollout rollout;
    uint64_t since_ms;
    struct change_facts earlier; /* the record of the previous command */
    bool has_begun;              /* this run has started to change the node */
    bool is_unfinished;          /* this node has neither the old state nor the new one */
    bool is_detached;
    /* Why the latest action has failed, or has not taken effect yet. */
    struct q_failure problem;
    char cause[FACTS_WHY_SIZE]; /* why the change is undone */
    /* The latest line that was printed about the nodes that this run waits for. */
    char waiting[FACTS_WHY_SIZE];
};

/* ---- sentences ---- */

static const char *name_of(const struct run *run, const struct rollout_peer *peer)
{
    const struct node_facts *node = facts_node(run->checked, peer->id);

    return node != NULL ? node->name : "a new node";
}

static void name_awaited(const struct run *run, char names[NAMES_SIZE])
{
    const struct rollout *rollout = &run->rollout;

    names[0] = '\0';
    for (const struct rollout_peer *peer = rollout->peers; peer < rollout->peers + rollout->peer_count;
         peer++)
        if (rollout_awaits(rollout, peer))
            words_add(names, NAMES_SIZE, "%s%s", names[0] != '\0' ? ", " : "", name_of(run, peer));
}

/* Writes what has gone wrong on other nodes. Each sentence is followed by a space. */
static void describe_peers(const struct run *run, char text[FACTS_WHY_SIZE])
{
    const struct rollout *rollout = &run->rollout;

    text[0] = '\0';
    for (const struct rollout_peer *peer = rollout->peers; peer < rollout->peers + rollout->peer_count;
         peer++) {
        if (strcmp(peer->other_command, rollout->own.command) == 0 && !peer->other_is_over)
            words_add(text, FACTS_WHY_SIZE,
                      "%s has another arbiter, algorithm, tie-breaker or stale_node in corosync.conf, or "
                      "another key for the ring; the files must agree. ",
                      name_of(run, peer));
        else if (peer->other_command[0] != '\0' && !peer->other_is_over)
            words_add(text, FACTS_WHY_SIZE, "The command on %s was \"%s\", but here it is \"%s\". ",
                      name_of(run, peer), peer->other_command, rollout->own.command);
        else if (peer->report.failure[0] != '\0')
            words_add(text, FACTS_WHY_SIZE, "The command has failed on %s: %s ", name_of(run, peer),
                      peer->report.failure);
    }
}

/* ---- observing ---- */

static void look(struct run *run)
{
    const struct facts *facts = gather(run->options->timeout_ms, GATHER_NODE);

    if (facts == NULL) { /* Ctrl-C may have killed the process that gather() keeps */
        gather_stop();
        facts = gather(run->options->timeout_ms, GATHER_NODE);
    }
    if (facts != NULL)
        run->facts = *facts;
    else
        memset(&run->facts, 0, sizeof(run->facts));
    gather_free(facts);
}

/* Requires all present members to take part, including one that has returned since the first check. */
static void require_members(struct rollout *rollout, const struct core_facts *core)
{
    for (const struct node_facts *node = core->nodes; node < core->nodes + core->node_count; node++) {
        struct rollout_peer *peer = rollout_peer(rollout, node->id);

        if (peer != NULL && node->is_member)
            peer->is_required = true;
    }
}

static void fail(struct run *run)
{
    if (run->rollout.own.is_undoing)
        run->rollout.undo_has_failed = true;
    else if (run->rollout.own.failure[0] == '\0')
        SAY(run->rollout.own.failure, "%s", run->problem.text);
}

static void observe(struct run *run)
{
    struct rollout *rollout = &run->rollout;
    bool has_failed = rollout->own.is_undoing ? rollout->undo_has_failed : rollout->own.failure[0] != '\0';
    enum q_err err;

    rollout->waited_ms = clock_monotonic_ms() - run->since_ms;
    rollout->is_cancelled = job_is_cancelled() || rollout->waited_ms >= LONG_WAIT_MS;
    if (rollout_is_untouched(rollout)) {
        look(run);
        require_members(rollout, &run->facts.core);
        if (conf_file_check(&run->change->file, &run->problem) == Q_ERR_BUSY)
            fail(run);
        if (change_check_pending(run->change, rollout, &run->facts, &run->problem) == Q_ERR_BUSY)
            fail(run);
    }
    if (!rollout->has_acted || rollout->has_arrived || has_failed)
        return;
    look(run);
    err = change_follow_up(run->change, rollout, &run->facts, &run->problem);
    rollout->has_arrived = err == Q_OK;
    if (err != Q_OK && err != Q_ERR_AGAIN)
        fail(run);
}

/* ---- the steps ---- */

static void record(struct run *run, enum change_state state, const char *detail)
{
    /*
     * Until this run has changed anything, keep naming the earlier, interrupted command as the one to repeat.
     */
    const char *command =
        run->is_unfinished && !run->has_begun ? run->earlier.command : run->rollout.own.command;

    (void)job_record(run->is_unfinished ? CHANGE_UNFINISHED : state, command, detail, NULL);
}

/* Makes the last check before the first action, and records that the change is unfinished. */
static bool prepare(struct run *run)
{
    const struct rollout *rollout = &run->rollout;

    if (!rollout->own.is_undoing &&
        change_check_pending(run->change, rollout, &run->facts, &run->problem) != Q_OK)
        return false;
    return job_record(CHANGE_UNFINISHED, rollout->own.command, "", &run->problem) == Q_OK ||
           run->is_unfinished;
}

static void act(struct run *run)
{
    struct rollout *rollout = &run->rollout;

    if (rollout->own.stage == ROLLOUT_STAGED && !prepare(run)) {
        rollout->has_acted = false;
        fail(run);
        return;
    }
    run->is_unfinished = run->has_begun = true;
    run->waiting[0] = '\0';
    if (change_act(run->change, rollout, &run->facts, &run->problem) != Q_OK)
        fail(run);
}

/*
 * Removes the record once the change is verified. This must happen before our last report to the other nodes,
 * because their commands exit after that report. A record that survived would ask the user to repeat the
 * command, with no other node left to take part.
 */
static void advance(struct run *run)
{
    if (run->rollout.own.stage != ROLLOUT_VERIFIED)
        return;
    run->is_unfinished = false;
    record(run, CHANGE_NONE, "");
}

static void step_back(struct run *run)
{
    run->is_unfinished = change_step_back(run->change, &run->problem) != Q_OK;
    if (run->is_unfinished)
        fail(run);
}

static void time_out(struct run *run)
{
    char names[NAMES_SIZE];

    name_awaited(run, names);
    if (!run->rollout.has_acted)
        (void)q_fail(&run->problem, Q_ERR_IO, "The command on %s does not respond.", names);
    fail(run);
}

static void find_cause(struct run *run)
{
    describe_peers(run, run->cause);
    if (run->rollout.own.failure[0] != '\0')
        SAY(run->cause, "%s ", run->rollout.own.failure);
}

static void begin_undo(struct run *run)
{
    find_cause(run);
    if (run->rollout.own.stage == ROLLOUT_VERIFIED)
        return;
    run->is_unfinished = true;
    printf("%sUndoing the change.\n", run->cause);
}

static bool detach(struct run *run, int status)
{
    gather_stop();
    run->is_detached = job_detach(status);
    return run->is_detached;
}

static void wait_long(struct run *run)
{
    bool detaches = !run->rollout.is_in_long_wait && !run->options->wait;
    char names[NAMES_SIZE], line[FACTS_WHY_SIZE];

    name_awaited(run, names);
    describe_peers(run, line);
    SAY(line, "Waiting for %s.", names);
    if (strcmp(line, run->waiting) == 0)
        return;
    strcpy(run->waiting, line);
    run->rollout.is_in_long_wait = true;
    record(run, CHANGE_WAITING, line);
    if (detaches)
        printf("This node continues in the background for up to a day, and logs to " JOB_LOG ".\n%s",
               run->rollout.own.stage == ROLLOUT_STAGED && !run->is_unfinished
                   ? "Nothing has changed yet. To call it off, run quorate cancel.\n"
                   : "");
    printf("%s Run the same command there.\n", line);
    if (detaches && detach(run, EXIT_WAITING))
        puts(line);
}

/* Runs the rollout to its end, and returns the step that has ended it. */
static enum rollout_step roll_out(struct run *run)
{
    static void (*const steps[])(struct run *) = {
        [ROLLOUT_WAIT_LONG] = wait_long, [ROLLOUT_ACT] = act,           [ROLLOUT_ADVANCE] = advance,
        [ROLLOUT_STEP_BACK] = step_back, [ROLLOUT_TIME_OUT] = time_out, [ROLLOUT_UNDO] = begin_undo};
    enum rollout_step step = ROLLOUT_WAIT;
    enum q_err err = peers_join(&run->rollout, &run->problem);

    run->since_ms = clock_monotonic_ms();
    while (err == Q_OK) {
        if (step <= ROLLOUT_WAIT_LONG)
            (void)peers_exchange(step == ROLLOUT_WAIT ? LOOK_MS : LONG_LOOK_MS, NULL);
        observe(run);
        err = peers_exchange(0, &run->problem);
        step = err == Q_OK ? rollout_next(&run->rollout) : ROLLOUT_WAIT;
        if (step >= ROLLOUT_CONFLICT)
            return step;
        rollout_take(&run->rollout, step);
        if (steps[step] != NULL)
            steps[step](run);
        if (step > ROLLOUT_WAIT_LONG)
            run->since_ms = clock_monotonic_ms();
    }
    fail(run);
    return ROLLOUT_ABANDON;
}

/* ---- the result ---- */

static bool lacks_vote(const struct node_facts *node)
{
    return node->is_member && !node->has_device_vote;
}

/*
 * Waits up to VOTE_MS for the nodes to get the arbiter's vote, and reports the result. It does not wait for
 * other nodes if they did not have to take part in this change.
 */
static enum q_err report_votes(struct run *run, struct q_failure *why)
{
    const struct core_facts *core = &run->facts.core;
    uint64_t until_ms = clock_monotonic_ms() + VOTE_MS;
    struct words names;
    char reason[FACTS_WHY_SIZE];
    bool has_vote, is_complete;

    for (;;) {
        const struct node_facts *own;

        look(run);
        own = facts_node(core, core->own_id);
        has_vote = own != NULL && own->has_device_vote;
        names = words_nodes(core, lacks_vote);
        is_complete = own != NULL && (names.count == 0 || !run->change->new_device.is_connected ||
                                      (has_vote && run->change->request.action == CONF_SET));
        if (is_complete || (has_vote && !run->rollout.own.needs_all) || job_is_cancelled() ||
            clock_monotonic_ms() >= until_ms)
            break;
        poll(NULL, 0, LOOK_MS);
    }
    if (is_complete) {
        printf("The cluster has %" PRIu32 " of %" PRIu32 " votes.\n", core->total_votes,
               core->expected_votes);
        if (run->change->request.action == CONF_JOIN)
            puts("To hear of problems, run quorate notify URL on each machine.\n"
                 "For a live page at http://127.0.0.1:5480/, run systemctl enable --now quorate.");
        return Q_OK;
    }
    if (has_vote)
        return q_fail(why, Q_ERR_AGAIN,
                      "This node has the arbiter's vote. Waiting for %s. Run the same command there.",
                      names.text);
    vote_describe(&run->facts, reason, sizeof(reason));
    return q_fail(why, Q_ERR_AGAIN,
                  "This node is set up, but does not have the arbiter's vote yet. %s Run quorate doctor.",
                  reason);
}

static void explain(struct run *run, enum rollout_step end, struct q_failure *why)
{
    const struct rollout *rollout = &run->rollout;
    const char *state = "Nothing has changed on this node. When the problem is fixed, run the command again "
                        "on every node, first where it has failed.";

    if (!rollout->own.is_undoing)
        find_cause(run);
    if (rollout->undo_has_failed)
        SAY(run->cause, "The change could not be undone: %s ", run->problem.text);
    if (end == ROLLOUT_CONFLICT)
        state =
            "Nothing has changed. Run the same command on all nodes, or quorate cancel on those that wait.";
    if (end == ROLLOUT_CANCEL) {
        SAY(run->cause, rollout->waited_ms >= LONG_WAIT_MS ? "Gave up waiting after a day. "
                                                           : "The command was cancelled. ");
        state = "Nothing has changed on this node.";
    }
    if (rollout->own.stage == ROLLOUT_VERIFIED && !rollout->own.is_undoing)
        state = "This node has the change, but others may not have finished. Run quorate doctor there.";
    if (run->is_unfinished)
        state = "The change is unfinished, and the device may be stopped. Run the command again soon.";
    (void)q_fail(why, Q_ERR_IO, "%s%s", run->cause, state);
}

/*
 * Keeps reporting the failure from the background. Otherwise, a node on which the command is run later would
 * wait for this node without knowing why.
 */
static void tell_failure(struct run *run, const struct q_failure *why)
{
    uint64_t until_ms = clock_monotonic_ms() + TELL_MS;
    bool was_detached = run->is_detached;

    if (!was_detached) {
        record(run, CHANGE_FAILED, run->cause);
        fprintf(stderr, "quorate: %s\n", why->text);
        if (!detach(run, EXIT_NOT_DONE))
            return;
    }
    while (rollout_has_failure_to_tell(&run->rollout) && !job_is_cancelled() &&
           clock_monotonic_ms() < until_ms && peers_exchange(LONG_LOOK_MS, NULL) == Q_OK)
        continue;
    if (!was_detached && !job_is_superseded())
        record(run, CHANGE_NONE, run->cause);
}

static enum q_err conclude(struct run *run, enum rollout_step end, struct q_failure *why)
{
    if (end == ROLLOUT_END && !run->rollout.own.is_undoing) {
        peers_leave();
        record(run, CHANGE_NONE, "");
        change_clean_up(run->change);
        if (run->change->request.action == CONF_JOIN && !run->change->new_device.is_enabled)
            puts("corosync does not start at boot on this node, so neither does corosync-qdevice.\n"
                 "Always start both, as pcs and crm do.");
        return report_votes(run, why);
    }
    explain(run, end, why);
    record(run, run->is_detached || job_is_superseded() ? CHANGE_FAILED : CHANGE_NONE, run->cause);
    if (end == ROLLOUT_END && rollout_has_failure_to_tell(&run->rollout))
        tell_failure(run, why);
    peers_leave();
    return Q_ERR_IO;
}

enum q_err cluster_change(struct change *change, const char *command, const struct facts *checked,
                          const struct setup_options *options, struct q_failure *why)
{
    static struct run run; /* static because it is large */
    struct rollout_report *own = &run.rollout.own;

    run.change = change;
    run.options = options;
    run.checked = &checked->core;
    /*
     * If corosync.conf cannot be staged, tell the other nodes that we have failed. If enrolment fails,
     * perhaps from a mistyped code, just return: the other nodes then wait for another try.
     */
    if (conf_file_stage(&change->file, &run.problem) != Q_OK)
        fail(&run);
    else if (change->request.action == CONF_JOIN && change_stage_certificate(change, checked, why) != Q_OK)
        return Q_ERR_IO;
    if (checked->change.is_running && checked->change.state != CHANGE_FAILED)
        printf("Stopping the earlier \"%s\" on this node.\n", checked->change.command);
    if (job_begin(why) != Q_OK)
        return Q_ERR_IO;
    job_read_record(&run.earlier);
    run.is_unfinished = run.earlier.state == CHANGE_UNFINISHED;
    run.rollout.own_id = checked->core.own_id;
    require_members(&run.rollout, run.checked);
    own->stage = ROLLOUT_STAGED;
    /* Reloading the old file undoes the change only if corosync was running with that file's values. */
    own->cannot_undo =
        run.is_unfinished || plan_digest(&change->file.old_values) != plan_digest(&checked->core.running);
    SAY(own->digest, "%" PRIx64,
        hash_bytes(plan_digest(&change->file.new_values), change->key, strlen(change->key)));
    own->needs_all = run.is_unfinished || change->file.edit.changes.size > 0 ||
                     !plan_is_loaded(run.checked, &change->file.new_values);
    SAY(own->command, "%s", command);
    return conclude(&run, roll_out(&run), why);
}
