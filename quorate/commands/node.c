/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements `quorate cancel`. Also implements `join`, `leave` and `set` up to the point where the user has
 * confirmed the change; cluster.c does the rest.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "certs/enrol/reach.h"
#include "common/base/one_line.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "common/os/terminal.h"
#include "quorate/commands/cluster.h"
#include "quorate/commands/describe.h"
#include "quorate/gather/gather.h"
#include "quorate/job.h"
#include "quorate/logic/setup/pending.h"
#include "quorate/logic/setup/plan.h"

/* ---- the check ---- */

struct facts *setup_check_node(uint64_t timeout_ms, struct q_failure *why)
{
    static struct facts copy;
    const struct facts *facts = gather(timeout_ms, GATHER_NODE);
    const char *problem = NULL;

    setvbuf(stdout, NULL, _IOLBF, 0); /* keep our lines in order with those of child programs */
    words_set_columns(terminal_columns());
    if (facts == NULL)
        problem = "Cannot start the processes that ask corosync.";
    else if (geteuid() != 0)
        problem = "Run this command with sudo.";
    else if (facts->core.state != SOURCE_ANSWERS)
        problem = "corosync must be running: use this command on a node. If this is one, run quorate doctor.";
    else if (!facts->core.counts_votes)
        problem = "corosync counts no votes: set provider: corosync_votequorum in the quorum section, and "
                  "restart it.";
    else if (facts->core.running.value[CONF_CLUSTER_NAME][0] == '\0')
        problem = "The cluster needs a name: set totem.cluster_name in corosync.conf.";
    else
        copy = *facts;
    gather_free(facts);
    if (problem != NULL)
        (void)q_fail(why, Q_ERR_INVALID, "%s", problem);
    return problem == NULL ? &copy : NULL;
}

/* Calls setup_check_node(), but waits as long for the probe as the device does. The plan depends on it. */
static struct facts *check_node_and_services(const struct setup_options *options, struct q_failure *why)
{
    return setup_check_node(MAX(options->timeout_ms, GATHER_FULL_PROBE_MS), why);
}

static void print_and_free(FILE *file, struct q_buf *text)
{
    fwrite(q_buf_bytes(text), 1, text->size, file);
    q_buf_fini(text);
}

static enum q_err explain_refusal(const struct change *change, const struct facts *facts,
                                  struct q_failure *why)
{
    struct q_buf section = {0};

    fprintf(stderr, "Cannot edit %s. %s\n", change->file.path, why->text);
    if (change->request.action == CONF_JOIN) {
        conf_edit_section(&change->request, facts_count_configured(&facts->core), &section);
        fprintf(stderr,
                "\nTo do it by hand, put this into the quorum section on every node, remove two_node, and "
                "run\ncorosync-cfgtool -R:\n\n");
        print_and_free(stderr, &section);
    }
    return q_fail(why, Q_ERR_INVALID, "Nothing was changed.");
}

static enum q_err check_version(const struct conf_file *file, const struct facts *facts,
                                struct q_failure *why)
{
    const char *own_version = facts->file.value[CONF_VERSION];

    if (strtoull(own_version, NULL, 10) > strtoull(file->old_values.value[CONF_VERSION], NULL, 10))
        return q_fail(why, Q_ERR_INVALID,
                      COROSYNC_CONF " is newer than %s, so Proxmox does not update it. Raise config_version "
                                    "in %s above %s, then run this command again.",
                      file->path, file->path, own_version);
    return Q_OK;
}

/* Checks for other edits of corosync.conf that the reload would activate, unless no reload is needed. */
static enum q_err check_pending(struct change *change, const struct facts *facts, bool *is_risky,
                                struct q_buf *out, struct q_failure *why)
{
    const struct conf_file *file = &change->file;

    describe_key(&file->new_values, &file->edit.text, change->key);
    change->key_has_changed = gather_key_has_changed(facts);
    if (file->edit.changes.size == 0 && !plan_changes_config(facts, &file->new_values))
        return Q_OK;
    if (pending_check(facts, &file->edit, change->key_has_changed, why) != Q_OK)
        return Q_ERR_INVALID;
    *is_risky = pending_put(facts, &file->old, &file->edit, out);
    return Q_OK;
}

/* Shows the change to corosync.conf and its consequences, and asks the user to confirm it. */
static enum q_err propose(const struct setup_options *options, struct change *change,
                          const struct facts *facts, struct q_failure *why)
{
    static struct plan plan;
    const struct conf_file *file = &change->file;
    struct q_buf out = {0};
    bool is_risky = false;
    enum q_err err = conf_file_plan(&change->file, &change->request, why);

    if (err == Q_ERR_INVALID)
        return explain_refusal(change, facts, why);
    if (err != Q_OK || check_version(file, facts, why) != Q_OK)
        return Q_ERR_INVALID;
    if (options->stale_node != NULL &&
        strcmp(options->stale_node, file->new_values.value[CONF_DEVICE_STALE_NODE]) != 0)
        return q_fail(why, Q_ERR_INVALID,
                      "join keeps the settings that corosync.conf has. Leave out --stale-node, and run "
                      "quorate set stale_node %s.",
                      options->stale_node);
    if (check_pending(change, facts, &is_risky, &out, why) != Q_OK)
        return Q_ERR_INVALID;
    if (file->edit.changes.size == 0) {
        printf("%s needs no change.\n", file->path);
    } else {
        printf("When this command has been run on every node, %s changes:\n\n", file->path);
        fwrite(q_buf_bytes(&file->edit.changes), 1, file->edit.changes.size, stdout);
    }
    err = plan_make(facts, change->request.action, &file->new_values, &plan, &out, why);
    print_and_free(stdout, &out);
    change->stops_device = plan.stops_device;
    is_risky = is_risky || plan.is_risky;
    if (err != Q_OK || options->dry_run || (file->edit.changes.size == 0 && !is_risky))
        return err;
    putchar('\n');
    return setup_confirm(options, is_risky, why);
}

/* Writes the command in a canonical form, so that equivalent commands on different nodes compare equal. */
static void name_command(const struct change *change, char command[FACTS_COMMAND_SIZE])
{
    const struct conf_request *request = &change->request;
    bool has_two_node = atoi(change->file.new_values.value[CONF_TWO_NODE]) != 0;

    if (request->action == CONF_LEAVE)
        snprintf(command, FACTS_COMMAND_SIZE, "quorate leave%s", has_two_node ? " --two-node" : "");
    else if (request->action == CONF_SET)
        snprintf(command, FACTS_COMMAND_SIZE, "quorate set %s %s", request->key, request->value);
    else if (request->port == ARBITER_PORT_DEFAULT)
        snprintf(command, FACTS_COMMAND_SIZE, "quorate join %s", request->host);
    else
        snprintf(command, FACTS_COMMAND_SIZE, "quorate join %s --port=%u", request->host,
                 (unsigned)request->port);
}

static enum q_err change_node(const struct setup_options *options, const struct conf_request *request,
                              const struct facts *facts, struct q_failure *why)
{
    struct change change = {.request = *request};
    char command[FACTS_COMMAND_SIZE];
    enum q_err err = propose(options, &change, facts, why);

    if (err == Q_OK && !options->dry_run) {
        name_command(&change, command);
        if (options->stale_node != NULL)
            SAY(command, " --stale-node=%s", options->stale_node);
        err = cluster_change(&change, command, facts, options, why);
    }
    change_fini(&change);
    return err;
}

/* ---- the commands ---- */

static bool is_one_of(const char *word, const char *const *choices)
{
    while (*choices != NULL && strcmp(*choices, word) != 0)
        choices++;
    return *choices != NULL;
}

/* Translates the user's word into the value for corosync.conf. */
static enum q_err read_setting(const struct core_facts *core, const char *key, const char *word,
                               char value[FACTS_TEXT_SIZE], struct q_failure *why)
{
    const struct node_facts *node = facts_find_node(core, word);
    uint32_t seconds;
    bool waits;

    snprintf(value, FACTS_TEXT_SIZE, "%s", word);
    if (strcmp(key, "algorithm") == 0) {
        if (!is_one_of(word, (const char *[]){"ffsplit", "lms", NULL}))
            return q_fail(why, Q_ERR_INVALID, "algorithm must be ffsplit or lms.");
    } else if (strcmp(key, "tie_breaker") == 0) {
        if (node != NULL)
            snprintf(value, FACTS_TEXT_SIZE, "%" PRIu32, node->id);
        else if (!is_one_of(word, (const char *[]){"lowest", "highest", NULL}))
            return q_fail(why, Q_ERR_INVALID,
                          "This cluster has no node \"%s\". tie_breaker must be a node, lowest or highest.",
                          word);
    } else if (strcmp(key, "stale_node") == 0) {
        if (!device_parse_stale_node(word, &waits))
            return q_fail(why, Q_ERR_INVALID, "stale_node must be wait or vote.");
    } else if (strcmp(key, "without_arbiter") == 0) {
        if (!device_parse_without_arbiter(word, &seconds))
            return q_fail(why, Q_ERR_INVALID,
                          "without_arbiter must be a number of seconds from 0 to %d, or always.",
                          WITHOUT_ARBITER_MAX_S);
    } else {
        return q_fail(
            why, Q_ERR_INVALID,
            "There is no setting \"%s\". Choose algorithm, stale_node, tie_breaker or without_arbiter.", key);
    }
    return Q_OK;
}

enum q_err run_join(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    char host[FACTS_TEXT_SIZE];
    struct conf_request request = {.action = CONF_JOIN,
                                   .stale_node = options->stale_node,
                                   .host = host,
                                   .port =
                                       options->port != 0 ? (uint16_t)options->port : ARBITER_PORT_DEFAULT,
                                   .replace = options->replace};
    struct facts *facts;
    char value[FACTS_TEXT_SIZE];

    snprintf(host, sizeof(host), "%s", call->words[1]);
    if (certs_check_host(one_line_trim(host), why) != Q_OK)
        return Q_ERR_INVALID;
    if (!conf_edit_is_host(host))
        return q_fail(why, Q_ERR_INVALID, "The arbiter must be given as a host name or an IP address.");
    facts = check_node_and_services(options, why);
    if (facts == NULL || (options->stale_node != NULL &&
                          read_setting(&facts->core, "stale_node", options->stale_node, value, why) != Q_OK))
        return Q_ERR_INVALID;
    if (plan_check_stale_node(facts, &request, why) != Q_OK)
        return Q_ERR_INVALID;
    gather_arbiter_guest(host, facts, &facts->examination.tested.guest);
    return change_node(options, &request, facts, why);
}

/* Explains two_node. This is not a question, because many users leave in order to add a third node. */
static void explain_two_node(void)
{
    struct q_buf out = {0};

    words_wrap(
        &out, "",
        "Without an arbiter, two nodes lose quorum whenever one of them stops, unless two_node is set. The "
        "price of two_node: in a network partition both nodes keep quorum, so only fencing prevents split "
        "brain, and a node that boots alone waits for the other.");
    text_append(&out, "To set it, add --two-node. Do not set it if you are about to add a node.\n\n");
    print_and_free(stdout, &out);
}

enum q_err run_leave(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    struct conf_request request = {.action = CONF_LEAVE, .two_node = options->two_node};
    const struct facts *facts = check_node_and_services(options, why);

    if (facts == NULL)
        return Q_ERR_INVALID;
    if (request.two_node && conf_file_is_proxmox())
        return q_fail(why, Q_ERR_INVALID,
                      "Proxmox VE fences a node only when it loses quorum, so with two_node a guest could "
                      "run on both nodes. Leave out --two-node.");
    if (!request.two_node && !conf_file_is_proxmox() && facts_count_configured(&facts->core) == 2 &&
        facts->file.value[CONF_DEVICE_MODEL][0] != '\0')
        explain_two_node();
    return change_node(options, &request, facts, why);
}

enum q_err run_set(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    const char *key = call->words[1], *word = call->words[2];
    char value[FACTS_TEXT_SIZE];
    const struct conf_request request = {.action = CONF_SET, .key = key, .value = value};
    const struct facts *facts = check_node_and_services(options, why);

    if (facts == NULL || read_setting(&facts->core, key, word, value, why) != Q_OK)
        return Q_ERR_INVALID;
    if (is_one_of(key, (const char *[]){"stale_node", "without_arbiter", NULL}) && facts->device.has_rules &&
        !facts->device.is_ours)
        return q_fail(why, Q_ERR_INVALID,
                      "Upstream's corosync-qdevice ignores %s. Install quorate-device first.", key);
    return change_node(options, &request, facts, why);
}

enum q_err run_cancel(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    struct change_facts before, after;

    if (geteuid() != 0)
        return q_fail(why, Q_ERR_ACCESS, "Run this command with sudo.");
    job_read_record(&before);
    if (before.state == CHANGE_NONE)
        return q_fail(why, Q_ERR_NOT_FOUND, "No command is waiting on this node.");
    if ((before.state != CHANGE_UNFINISHED || options->force) && job_begin(why) != Q_OK)
        return Q_ERR_IO;
    job_read_record(&after);
    if ((before.state == CHANGE_UNFINISHED || after.state == CHANGE_UNFINISHED) && !options->force)
        return q_fail(why, Q_ERR_BUSY,
                      "It is too late to cancel \"%s\". Run quorate doctor to see how to finish it. If you "
                      "have repaired the cluster by hand, add --force.",
                      before.command);
    if (after.state == CHANGE_NONE)
        return q_fail(why, Q_ERR_BUSY, "\"%s\" has ended meanwhile. Run quorate to see the result.",
                      before.command);
    printf("Cancelled \"%s\" on this node.\n", before.command);
    return job_record(CHANGE_NONE, NULL, NULL, why);
}
