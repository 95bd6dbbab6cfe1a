/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/setup/cluster.h"

#include <inttypes.h>
#include <poll.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <corosync/cpg.h>

#include "common/base/hash.h"
#include "common/os/clock.h"
#include "common/os/qb_listener.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/rollout.h"
#include "quorate/logic/words.h"
#include "quorate/setup/conf_file.h"
#include "quorate/setup/job.h"

#define LOOK_MS 300
#define READY_MS 3000 /* the other nodes' administrator may be minutes away, so do not wait long */
#define STEP_MS 40000 /* a new arbiter may withhold its first vote for 19 s */
#define LONG_WAIT_MS 86400000
#define RELOAD_AGAIN_MS 5000 /* corosync refuses a reload while the ring changes */
#define RELOADS_MAX 3
#define UNIT "corosync-qdevice"

struct barrier {
    struct cpg_name name;
    cpg_handle_t cpg;
    bool is_joined;
    bool is_known; /* the latest look has shown the members */
    int count;
    struct cpg_address members[CPG_MEMBERS_MAX];
};

struct run {
    const struct cluster_change *change;
    const struct facts *facts;
    struct rollout_state state;
    uint64_t change_hash; /* only nodes that want the same change meet at a barrier */
    struct barrier ready, prepared, confirmed;
    bool was_applied;     /* before this run */
    bool is_in_long_wait; /* it has said whom it waits for, and now waits up to a day */
    unsigned reloads;
    uint64_t reload_ms;
    char awaited[512]; /* the names of the nodes that the present step waits for */
    struct q_failure *why;
};

static bool is_joining(const struct run *run)
{
    return run->change->request.host != NULL;
}

/* ---- other programs ---- */

static enum q_err call(struct run *run, const char *program, const char *first, const char *second)
{
    const char *const argv[] = {program, first, second, NULL};
    int status = -1, error;
    pid_t pid;

    error = posix_spawnp(&pid, program, NULL, NULL, (char *const *)(uintptr_t)argv, environ);
    if (error != 0)
        return q_fail(run->why, Q_ERR_IO, "Cannot run %s: %s.", program, strerror(error));
    if (waitpid(pid, &status, 0) != pid || status != 0)
        return q_fail(run->why, Q_ERR_IO, "\"%s %s%s%s\" has failed. Fix that, then run this command again.",
                      program, first, second != NULL ? " " : "", second != NULL ? second : "");
    return Q_OK;
}

/* ---- barriers ---- */

static enum q_err hash_change(struct run *run)
{
    const struct conf_request *request = &run->change->request;
    struct conf_edit edit;
    enum q_err err = conf_file_plan(CONF_FILE_OWN, request, &edit, run->why);

    if (is_joining(run)) {
        run->change_hash = hash_bytes(HASH_START + request->port, request->host, strlen(request->host) + 1);
        run->change_hash = hash_bytes(run->change_hash, edit.algorithm, strlen(edit.algorithm));
    }
    conf_edit_fini(&edit);
    return err;
}

static enum q_err barrier_join(struct run *run, struct barrier *barrier, const char *stage)
{
    static cpg_callbacks_t callbacks;
    uint64_t until_ms = clock_monotonic_ms() + STEP_MS;
    cs_error_t error = CS_ERR_LIBRARY;

    if (barrier->is_joined)
        return Q_OK;
    barrier->name.length = (uint32_t)snprintf(barrier->name.value, sizeof(barrier->name.value),
                                              "quorate-%s-%" PRIx64, stage, run->change_hash);
    if (qb_listener_check("cpg", NULL) == Q_OK && cpg_initialize(&barrier->cpg, &callbacks) == CS_OK) {
        barrier->is_joined = true;
        while ((error = cpg_join(barrier->cpg, &barrier->name)) == CS_ERR_TRY_AGAIN &&
               clock_monotonic_ms() < until_ms)
            poll(NULL, 0, LOOK_MS);
    }
    if (error != CS_OK)
        return q_fail(run->why, Q_ERR_IO, "Cannot talk to the other nodes through corosync: %s.",
                      cs_strerror(error));
    return Q_OK;
}

static void barrier_close(struct barrier *barrier)
{
    if (barrier->is_joined)
        cpg_finalize(barrier->cpg);
}

static enum q_err barrier_look(struct run *run, struct barrier *barrier)
{
    cs_error_t error = CS_ERR_TRY_AGAIN;

    barrier->count = CPG_MEMBERS_MAX;
    if (barrier->is_joined) {
        (void)cpg_dispatch(barrier->cpg, CS_DISPATCH_ALL);
        error = cpg_membership_get(barrier->cpg, &barrier->name, barrier->members, &barrier->count);
    }
    barrier->is_known = error == CS_OK;
    if (!barrier->is_known)
        barrier->count = 0;
    if (error != CS_OK && error != CS_ERR_TRY_AGAIN)
        return q_fail(run->why, Q_ERR_IO, "corosync has stopped. When it runs again, repeat this command.");
    return Q_OK;
}

static bool is_at(const struct barrier *barrier, const struct node_facts *node)
{
    for (int i = 0; i < barrier->count; i++)
        if (barrier->members[i].nodeid == node->id)
            return true;
    return false;
}

/* ---- what can be observed ---- */

static bool is_ready(const struct run *run, const struct node_facts *node)
{
    return is_at(&run->ready, node);
}

static bool is_prepared(const struct run *run, const struct node_facts *node)
{
    return is_at(&run->prepared, node);
}

/* A node on which the command does not run has nothing to confirm. */
static bool has_confirmed(const struct run *run, const struct node_facts *node)
{
    return is_at(&run->confirmed, node) || (run->ready.is_known && !is_ready(run, node));
}

static bool is_finished(const struct run *run, const struct node_facts *node)
{
    return is_joining(run) ? node->has_device_vote : !node->has_device;
}

static bool is_member(const struct run *run, const struct node_facts *node)
{
    (void)run;
    return node->is_member;
}

/* Whether all configured nodes pass the test. Those that do not are named in run->awaited. */
static bool all(struct run *run, bool (*test)(const struct run *, const struct node_facts *))
{
    const struct core_facts *core = &run->facts->core;

    run->awaited[0] = '\0';
    for (uint32_t i = 0; i < core->node_count; i++)
        if (core->nodes[i].is_configured && !test(run, &core->nodes[i]))
            words_add(run->awaited, sizeof(run->awaited), "%s%s", run->awaited[0] != '\0' ? ", " : "",
                      core->nodes[i].name);
    return core->state == SOURCE_ANSWERS && run->awaited[0] == '\0';
}

static bool corosync_has_change(const struct run *run, const struct conf_edit *edit)
{
    const struct config_file_facts *running = &run->facts->core.running;
    const char *port = running->value[CONF_DEVICE_PORT];

    if (!is_joining(run))
        return running->known && running->value[CONF_DEVICE_MODEL][0] == '\0';
    return strcmp(running->value[CONF_DEVICE_HOST], run->change->request.host) == 0 &&
           strcmp(running->value[CONF_DEVICE_ALGORITHM], edit->algorithm) == 0 &&
           (port[0] != '\0' ? strtoul(port, NULL, 10) : CONF_EDIT_PORT_DEFAULT) == run->change->request.port;
}

static bool is_lowest(const struct core_facts *core)
{
    for (uint32_t i = 0; i < core->node_count; i++)
        if (core->nodes[i].is_configured)
            return core->nodes[i].id == core->own_id;
    return false;
}

/* The reload would also apply a new node list, at a time when no device votes. That could cost quorum. */
static enum q_err check_node_list(const struct run *run, const struct conf_edit *edit)
{
    const struct core_facts *core = &run->facts->core;
    uint32_t running = 0;

    for (uint32_t i = 0; i < core->node_count; i++)
        running += core->nodes[i].is_configured;
    if (run->state.is_prepared || core->state != SOURCE_ANSWERS || edit->node_count == 0 ||
        running == edit->node_count)
        return Q_OK;
    return q_fail(
        run->why, Q_ERR_INVALID,
        CONF_FILE_OWN
        " lists %" PRIu32 " nodes, but corosync runs with %" PRIu32
        ". Make the lists equal on all nodes, run corosync-cfgtool -R, then run this command again.",
        edit->node_count, running);
}

static enum q_err look(struct run *run)
{
    struct rollout_state *state = &run->state;
    struct conf_edit edit;
    enum q_err err = conf_file_plan(CONF_FILE_OWN, &run->change->request, &edit, run->why);

    state->is_edited = edit.changes.size == 0;
    conf_edit_fini(&edit);
    if (err != Q_OK || barrier_look(run, &run->ready) != Q_OK || barrier_look(run, &run->prepared) != Q_OK ||
        barrier_look(run, &run->confirmed) != Q_OK)
        return Q_ERR_IO;
    gather_free(run->facts);
    run->facts = gather(run->change->timeout_ms, GATHER_NODE);
    if (run->facts == NULL)
        return q_fail(run->why, Q_ERR_IO, "Cannot start the processes that ask corosync.");
    state->is_lowest = is_lowest(&run->facts->core);
    state->is_running = corosync_has_change(run, &edit);
    state->all_ready = all(run, is_ready);
    state->all_prepared = all(run, is_prepared);
    state->all_confirmed = all(run, has_confirmed);
    state->all_finished = all(run, is_finished);
    return check_node_list(run, &edit);
}

/* ---- the steps ---- */

static enum q_err prepare(struct run *run)
{
    enum q_err err = call(run, "systemctl", is_joining(run) ? "enable" : "disable", UNIT);

    run->was_applied = run->state.is_edited && run->state.is_running;
    /* Corosync ignores two_node while a device is registered. All nodes are up, so none needs its vote. */
    if (err == Q_OK && !(is_joining(run) && run->was_applied))
        err = call(run, "systemctl", "stop", UNIT);
    if (err == Q_OK && !run->state.is_shared)
        err = conf_file_change(CONF_FILE_OWN, &run->change->request, run->why);
    run->state.is_prepared = true;
    return err == Q_OK ? barrier_join(run, &run->prepared, "prepared") : err;
}

/* Any node may do it: the others then find the change running. */
static enum q_err reload(struct run *run)
{
    if (clock_monotonic_ms() < run->reload_ms)
        return Q_OK;
    if (run->reloads++ == RELOADS_MAX)
        return q_fail(run->why, Q_ERR_IO,
                      "corosync has not accepted the new configuration; its log says why. Fix that, then run "
                      "this command again.");
    (void)call(run, "corosync-cfgtool", "-R", NULL);
    run->reload_ms = clock_monotonic_ms() + RELOAD_AGAIN_MS;
    return Q_OK;
}

static bool has_own_vote(const struct run *run)
{
    const struct node_facts *own = facts_node(&run->facts->core, run->facts->core.own_id);

    return own != NULL && own->has_device_vote;
}

/*
 * A device reads its certificate when it starts, and an interrupted run may have left a new one. But a
 * restart takes the vote away, so it is left out if this node has the vote while another node is missing.
 */
static enum q_err finish(struct run *run)
{
    bool needs_restart = !has_own_vote(run) || (run->change->has_new_certificate && all(run, is_member));

    run->state.has_finished = true;
    if (!is_joining(run))
        return Q_OK;
    return call(run, "systemctl", needs_restart ? "restart" : "start", UNIT);
}

/* Names the nodes in run->awaited, and keeps waiting for them. This node stays at its barriers. */
static enum q_err begin_long_wait(struct run *run)
{
    const char *awaited = run->awaited[0] != '\0' ? run->awaited : "corosync";
    char line[sizeof(run->awaited) + 64];

    if (run->is_in_long_wait)
        return q_fail(run->why, Q_ERR_IO,
                      "Gave up waiting for %s after a day. Run this command again on every node.", awaited);
    run->is_in_long_wait = true;
    snprintf(line, sizeof(line), "Waiting for %s. Run the same command there.", awaited);
    if (run->change->stays_in_foreground) {
        puts(line);
        return Q_OK;
    }
    gather_free(run->facts);
    run->facts = NULL;
    return job_detach(line, run->why);
}

static enum q_err wait_for(struct run *run, enum rollout_step step, uint64_t since_ms)
{
    const struct core_facts *core = &run->facts->core;
    const struct node_facts *own = facts_node(core, core->own_id);
    bool is_for_people =
        (step == ROLLOUT_WAIT_READY && own != NULL && is_ready(run, own)) ||
        (step == ROLLOUT_WAIT_CONFIRMED && own != NULL && is_at(&run->confirmed, own) && run->was_applied) ||
        (step == ROLLOUT_WAIT_FINISHED && has_own_vote(run) && run->was_applied);
    uint64_t limit_ms = run->is_in_long_wait ? LONG_WAIT_MS : is_for_people ? READY_MS : STEP_MS;

    if (clock_monotonic_ms() - since_ms < limit_ms) {
        poll(NULL, 0, LOOK_MS);
        return Q_OK;
    }
    if (step == ROLLOUT_WAIT_FINISHED && is_joining(run) && !has_own_vote(run))
        return q_fail(
            run->why, Q_ERR_IO,
            "The device is set up, but this node does not have the arbiter's vote. Run quorate doctor.");
    if (step == ROLLOUT_WAIT_SHARED || step == ROLLOUT_EDIT_SHARED)
        return q_fail(run->why, Q_ERR_IO,
                      "The change has not reached " CONF_FILE_OWN
                      ". Check that pve-cluster runs on all nodes, "
                      "then run this command again.");
    all(run, step == ROLLOUT_WAIT_READY       ? is_ready
             : step == ROLLOUT_WAIT_PREPARED  ? is_prepared
             : step == ROLLOUT_WAIT_CONFIRMED ? has_confirmed
                                              : is_finished);
    return begin_long_wait(run);
}

static enum q_err take(struct run *run, enum rollout_step step, uint64_t since_ms)
{
    if (job_is_superseded())
        return q_fail(run->why, Q_ERR_BUSY,
                      "Stopped, because a newer join or leave was started on this node.");
    switch (step) {
    case ROLLOUT_PREPARE:
        return prepare(run);
    case ROLLOUT_CONFIRM:
        run->state.has_confirmed = true;
        return barrier_join(run, &run->confirmed, "confirmed");
    case ROLLOUT_WAIT_CONFIRMED:
        /* The arbiter may have refused a device that started early. Then it must be started again. */
        if (!has_own_vote(run))
            run->state.has_finished = false;
        break;
    case ROLLOUT_FINISH:
        return finish(run);
    case ROLLOUT_RELOAD:
        poll(NULL, 0, clock_monotonic_ms() < run->reload_ms ? LOOK_MS : 0);
        return reload(run);
    case ROLLOUT_EDIT_SHARED:
        if (conf_file_change(CONF_FILE_SHARED, &run->change->request, run->why) != Q_OK)
            return Q_ERR_IO;
        break;
    case ROLLOUT_WAIT_READY:
    case ROLLOUT_WAIT_PREPARED:
    case ROLLOUT_WAIT_SHARED:
    case ROLLOUT_WAIT_FINISHED:
    case ROLLOUT_DONE:
        break;
    }
    return wait_for(run, step, since_ms);
}

enum q_err cluster_change(const struct cluster_change *change, struct q_failure *why)
{
    struct run run = {.change = change, .state.is_shared = conf_file_is_shared(), .why = why};
    enum rollout_step step, last = ROLLOUT_DONE;
    uint64_t since_ms = 0;
    enum q_err err = job_begin(why);

    if (err == Q_OK)
        err = hash_change(&run);
    if (err == Q_OK)
        err = barrier_join(&run, &run.ready, "ready");
    while (err == Q_OK && (err = look(&run)) == Q_OK && (step = rollout_next(&run.state)) != ROLLOUT_DONE) {
        if (step != last)
            since_ms = clock_monotonic_ms();
        last = step;
        err = take(&run, step, since_ms);
    }
    if (err == Q_OK)
        printf("The cluster has %" PRIu32 " of %" PRIu32 " votes.\n", run.facts->core.total_votes,
               run.facts->core.expected_votes);
    barrier_close(&run.ready);
    barrier_close(&run.prepared);
    barrier_close(&run.confirmed);
    gather_free(run.facts);
    return err;
}
