/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/outlook/outlook.h"

#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/vote.h"
#include "quorate/logic/words/words.h"

/*
 * With more members than this, we do not list the failures in which a single node is cut off. They would only
 * be noise.
 */
#define CUT_OFF_MEMBERS_MAX 16

const char *const outcome_names[] = {"continues", "stops_later", "stops", "split_brain", "unknown"};

static bool has_quorum(const struct core_facts *core)
{
    return core->state == SOURCE_ANSWERS && core->counts_votes && core->quorate &&
           facts_node(core, core->own_id) != NULL;
}

/* ---- which failures ---- */

static size_t add_members(const struct core_facts *core, enum failure_kind kind, struct failure *failures)
{
    size_t count = 0;

    for (uint32_t i = 0; i < core->node_count; i++) {
        if (core->nodes[i].is_member)
            failures[count++] = (struct failure){kind, &core->nodes[i]};
    }
    return count;
}

size_t outlook_failures(const struct facts *facts, struct failure failures[OUTLOOK_FAILURES_MAX])
{
    const struct core_facts *core = &facts->core;
    uint32_t members = facts_count_nodes(core, facts_is_member);
    size_t count;

    if (!has_quorum(core))
        return 0;
    count = add_members(core, FAILURE_NODE, failures);
    if (core->device_votes > 0)
        failures[count++] = (struct failure){FAILURE_ARBITER, NULL};
    if (members > 2 && members <= CUT_OFF_MEMBERS_MAX)
        count += add_members(core, FAILURE_PARTITION, &failures[count]);
    if (members % 2 == 0)
        failures[count++] = (struct failure){FAILURE_PARTITION, NULL};
    return count;
}

/* ---- predicting one failure ---- */

static enum outcome outcome_of(const struct trial_result *result)
{
    if (result->quorate_sides != 1)
        return result->quorate_sides == 0 ? OUTCOME_STOPS : OUTCOME_SPLIT_BRAIN;
    return result->lasts_s > 0 ? OUTCOME_STOPS_LATER : OUTCOME_CONTINUES;
}

/* Returns the next subset of the bits in `all`. The sequence starts at 0, and returns to 0 at the end. */
static unsigned next_subset(unsigned subset, unsigned all)
{
    return (subset - all) & all;
}

static bool makes_difference(const struct facts *facts, const struct outlook *outlook, unsigned open,
                             unsigned assumption)
{
    unsigned assumed = 0;

    do {
        struct trial_result without, with;

        trial_run(facts, outlook->failure, assumed, &without);
        trial_run(facts, outlook->failure, assumed | assumption, &with);
        if (outlook->outcome == OUTCOME_UNKNOWN && outcome_of(&without) != outcome_of(&with))
            return true;
        if (outlook->outcome != OUTCOME_UNKNOWN &&
            memcmp(without.quorate, with.quorate, sizeof(with.quorate)) != 0)
            return true;
        assumed = next_subset(assumed, open & ~assumption);
    } while (assumed != 0);
    return false;
}

void outlook_find(const struct facts *facts, struct failure failure, struct outlook *outlook)
{
    unsigned open = trial_open_questions(facts, failure);
    struct trial_result result;

    trial_run(facts, failure, ASSUME_NOTHING, &result);
    *outlook =
        (struct outlook){.failure = failure, .outcome = outcome_of(&result), .after_s = result.lasts_s};
    memcpy(outlook->surely, result.quorate, sizeof(result.quorate));
    memcpy(outlook->possibly, result.quorate, sizeof(result.quorate));
    for (unsigned assumed = next_subset(0, open); assumed != 0; assumed = next_subset(assumed, open)) {
        trial_run(facts, failure, assumed, &result);
        if (outcome_of(&result) != outlook->outcome)
            outlook->outcome = OUTCOME_UNKNOWN;
        for (uint32_t i = 0; i < facts->core.node_count; i++) {
            outlook->surely[i] = outlook->surely[i] && result.quorate[i];
            outlook->possibly[i] = outlook->possibly[i] || result.quorate[i];
        }
    }
    if (outlook->outcome != OUTCOME_UNKNOWN &&
        memcmp(outlook->surely, outlook->possibly, sizeof(outlook->surely)) == 0)
        return;
    for (unsigned one = 1; one <= open && outlook->doubt == ASSUME_NOTHING; one <<= 1) {
        if ((open & one) != 0 && makes_difference(facts, outlook, open, one))
            outlook->doubt = (enum assumption)one;
    }
}

/*
 * Ignores the difference while a removed node is connected to the arbiter. That node still has its old list,
 * but it does not affect how the members count votes.
 */
bool outlook_node_lists_differ(const struct facts *facts)
{
    return fields_is(facts->device.presence, "node_lists", "differ") &&
           vote_unlisted(&facts->core, &facts->device.cause).count == 0;
}

bool outlook_settings_differ(const struct facts *facts)
{
    return fields_is(facts->device.presence, "quorum_settings", "differ");
}

static bool nodes_differ(const struct facts *facts)
{
    return outlook_node_lists_differ(facts) || outlook_settings_differ(facts);
}

void outlook_forecast(const struct facts *facts, struct failure failure, struct outlook *outlook)
{
    if (!nodes_differ(facts)) {
        outlook_find(facts, failure, outlook);
        return;
    }
    *outlook =
        (struct outlook){.failure = failure, .outcome = OUTCOME_UNKNOWN, .doubt = ASSUME_OTHER_SETTINGS};
    for (uint32_t i = 0; i < facts->core.node_count; i++)
        outlook->possibly[i] = true;
}

/* Returns whether some member survives the failure, and all surviving members are set in `quorate`. */
static bool spares_all(const struct core_facts *core, struct failure failure, const bool *quorate)
{
    uint32_t spared = 0;

    for (uint32_t i = 0; i < core->node_count; i++) {
        if (!core->nodes[i].is_member || trial_is_hit(core, failure, &core->nodes[i]))
            continue;
        if (!quorate[i])
            return false;
        spared++;
    }
    return spared > 0;
}

static bool is_harmless(const struct core_facts *core, const struct outlook *outlook)
{
    return outlook->outcome == OUTCOME_CONTINUES && spares_all(core, outlook->failure, outlook->surely);
}

bool outlook_is_fragile(const struct facts *facts)
{
    struct failure failures[OUTLOOK_FAILURES_MAX];
    size_t count = outlook_failures(facts, failures);
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);

    for (size_t i = 0; i < count; i++) {
        struct outlook outlook;

        if (failures[i].kind == FAILURE_PARTITION || failures[i].node == own)
            continue;
        outlook_find(facts, failures[i], &outlook);
        if (outlook.outcome == OUTCOME_STOPS_LATER || !outlook.possibly[own - facts->core.nodes])
            return true;
    }
    return false;
}

static bool arbiter_is_away(const struct facts *facts)
{
    return facts->device.state == SOURCE_ANSWERS && !facts->device.connected;
}

uint32_t outlook_countdown_s(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;
    uint32_t left_s = facts_vote_lasts_s(&facts->device);
    bool needs_vote = core->quorate && core->total_votes < core->quorum + core->device_votes;

    return needs_vote && arbiter_is_away(facts) && left_s != WIRE_FOREVER_S ? left_s : 0;
}

/* ---- doubts ---- */

#define LIST_CLIENTS "corosync-qnetd-tool -l -v"
#define ON_ARBITER "on the arbiter"

/* The commands are those that upstream's packages have too, because the other host may have no others. */
static const struct doubt {
    unsigned assumptions;
    const char *sentence;
    const char *command; /* NULL if no command can resolve the doubt */
    const char *where;
} doubts[] = {
    {ASSUME_REMOVED_INTERFERE,
     "A node that was removed from the cluster may still be connected to the arbiter.", LIST_CLIENTS,
     ON_ARBITER},
    {ASSUME_MISSING_RUN, "That depends on whether a missing node runs behind a broken network.",
     "corosync-quorumtool", "on the missing nodes"},
    {ASSUME_PEER_TWO_NODE, "The other node runs no quorum device, so it may still have two_node set.",
     "corosync-quorumtool", "on the other node"},
    {ASSUME_ARBITER_GRANTS, "The arbiter is connected, but withholds its vote.", LIST_CLIENTS, ON_ARBITER},
    {ASSUME_LEASE_EXCLUDES,
     "The arbiter may first wait for the extended lease of a node that is not connected.", LIST_CLIENTS,
     ON_ARBITER},
    {ASSUME_VOTES_LEFT_OVER, "A node may still be casting the vote although it has lost the arbiter.",
     LIST_CLIENTS, ON_ARBITER},
    {ASSUME_REST_PASSES | ASSUME_CUT_OFF_PASSES | ASSUME_MISSING_PASS,
     "That depends on the heuristics of the other nodes.", LIST_CLIENTS, ON_ARBITER},
    {ASSUME_SPARE_ARBITER, "That depends on whether another arbiter of the group takes over.",
     "corosync-qnetd-tool -s -v", "on the other arbiters"},
    {ASSUME_UPSTREAM_ARBITER, "Quorate's arbiter and upstream's decide this case differently.",
     "corosync-qnetd -v", ON_ARBITER},
    {ASSUME_UPSTREAM_DEVICES, "Quorate's device and upstream's, which has no option -v, differ in this case.",
     "corosync-qdevice -v", "on the other nodes"},
    {ASSUME_UPSTREAM_CORE, "Quorate's core and upstream's corosync break this tie differently.",
     "corosync -v", "on each node"},
    {ASSUME_DEVICE_HANGS, "corosync-qdevice does not answer, so it may hang.", "corosync-qdevice-tool -s",
     "here"},
    {ASSUME_NOT_DOWNSCALED, "With allow_downscale, each node has its own quorum.", "corosync-quorumtool",
     "on each node"},
    {ASSUME_LATE_NOTICE, "With 2nodelms, that depends on how soon upstream's arbiter notices the failure.",
     NULL, NULL},
    {ASSUME_OTHER_SETTINGS, "The nodes' configurations differ.", NULL, NULL},
};

/* Returns the row of `doubts` for this outlook, or NULL if there is no doubt. */
static const struct doubt *doubt_of(const struct outlook *outlook)
{
    for (size_t i = 0; i < ARRAY_COUNT(doubts); i++) {
        if ((doubts[i].assumptions & outlook->doubt) != 0)
            return &doubts[i];
    }
    return NULL;
}

const char *outlook_command(const struct outlook *outlook)
{
    const struct doubt *doubt = doubt_of(outlook);

    return doubt != NULL && doubt->command != NULL ? doubt->command : "";
}

static void add_doubt(const struct outlook *outlook, char *text, size_t size)
{
    const struct doubt *doubt = doubt_of(outlook);

    if (doubt == NULL)
        return;
    words_add(text, size, " %s", doubt->sentence);
    if (doubt->command != NULL)
        words_add(text, size, " To find out, run `%s` %s.", doubt->command, doubt->where);
}

/* ---- sentences ---- */

static void add_partition(const struct core_facts *core, struct failure failure, char *text, size_t size)
{
    bool cut_off[FACTS_NODES_MAX] = {0}, is_pair = facts_count_nodes(core, facts_is_member) == 2;
    struct words names;

    for (uint32_t i = 0; i < core->node_count; i++)
        cut_off[i] = is_pair ? core->nodes[i].is_member : trial_is_hit(core, failure, &core->nodes[i]);
    names = words_chosen(core, cut_off, "and");
    if (is_pair)
        words_add(text, size, "If %s lose contact with each other, ", names.text);
    else
        words_add(text, size, "If %s %s cut off from the other nodes, ", names.text,
                  names.count == 1 ? "is" : "are");
}

static void add_condition(const struct facts *facts, struct failure failure, char *text, size_t size)
{
    if (failure.kind == FAILURE_PARTITION)
        add_partition(&facts->core, failure, text, size);
    else if (failure.kind == FAILURE_ARBITER && arbiter_is_away(facts))
        words_add(text, size, "Without the arbiter, ");
    else if (failure.kind == FAILURE_SHUTDOWN)
        words_add(text, size, "If %s is shut down, ", failure.node->name);
    else
        words_add(text, size, "If %s fails, ", failure.node != NULL ? failure.node->name : "the arbiter");
}

/* Returns whether every member is sure to lose quorum, so that only a missing node could have it. */
static bool members_lose(const struct core_facts *core, const struct outlook *outlook)
{
    for (uint32_t i = 0; i < core->node_count; i++) {
        if (core->nodes[i].is_member && outlook->possibly[i])
            return false;
    }
    return true;
}

#define STOPS "the cluster loses quorum and %s."

/*
 * Returns what happens to the services when quorum is lost, as a clause. If the last node goes down, they
 * stop regardless of the no-quorum policy.
 */
static const char *fate_of_services(const struct facts *facts, enum failure_kind kind)
{
    if ((kind == FAILURE_NODE || kind == FAILURE_SHUTDOWN) &&
        facts_count_nodes(&facts->core, facts_is_member) == 1)
        return "services stop";
    return services_consequence(facts);
}

static void add_consequence(const struct facts *facts, const struct outlook *outlook, char *text, size_t size)
{
    const struct core_facts *core = &facts->core;
    struct words names = words_chosen(core, outlook->surely, "and");
    char length[WIRE_DURATION_TEXT_SIZE];
    bool is_some = outlook->failure.kind == FAILURE_PARTITION || !is_harmless(core, outlook);
    const char *fate = fate_of_services(facts, outlook->failure.kind);

    if (outlook->outcome == OUTCOME_STOPS)
        words_add(text, size, STOPS, fate);
    else if (outlook->outcome == OUTCOME_SPLIT_BRAIN)
        words_add(text, size, "both sides keep quorum. Only fencing then prevents split brain.");
    else if (outlook->outcome == OUTCOME_STOPS_LATER)
        words_add(text, size, "%s keep%s quorum %s, and then %s.", names.text, names.count == 1 ? "s" : "",
                  wire_duration_text(outlook->after_s, length), fate);
    else if (outlook->outcome == OUTCOME_UNKNOWN && members_lose(core, outlook))
        words_add(text, size, "%s, unless a missing node takes over.", fate);
    else if (outlook->outcome == OUTCOME_UNKNOWN)
        words_add(text, size, "the outcome is unknown.");
    else if (facts->device.will_have_weights && outlook->failure.kind == FAILURE_PARTITION &&
             outlook->failure.node == NULL)
        words_add(text, size, "only the side that runs the services keeps quorum.");
    else if (outlook->doubt != ASSUME_NOTHING)
        words_add(text, size, "the cluster keeps quorum, but it is unknown on which nodes.");
    else if (is_some)
        words_add(text, size, "only %s keep%s quorum.", names.text, names.count == 1 ? "s" : "");
    else
        words_add(text, size, "%s keep%s quorum.", names.text, names.count == 1 ? "s" : "");
}

static void add_prediction(const struct facts *facts, const struct outlook *outlook, char *text, size_t size)
{
    add_condition(facts, outlook->failure, text, size);
    add_consequence(facts, outlook, text, size);
}

void outlook_sentence(const struct facts *facts, const struct outlook *outlook, char *text, size_t size)
{
    text[0] = '\0';
    add_prediction(facts, outlook, text, size);
    add_doubt(outlook, text, size);
}

/*
 * Searches the list backwards, so that a partition is found first. Partitions surprise people more than other
 * failures do.
 */
bool outlook_weakness(const struct facts *facts, char *text, size_t size)
{
    struct failure failures[OUTLOOK_FAILURES_MAX];

    for (size_t i = outlook_failures(facts, failures); i-- > 0;) {
        struct outlook outlook;

        outlook_find(facts, failures[i], &outlook);
        if (outlook.outcome != OUTCOME_STOPS && outlook.outcome != OUTCOME_SPLIT_BRAIN)
            continue;
        outlook_sentence(facts, &outlook, text, size);
        return true;
    }
    return false;
}

bool outlook_is_proven(const struct facts *facts, bool is_fenced, char *text, size_t size)
{
    struct failure failures[OUTLOOK_FAILURES_MAX];

    for (size_t i = outlook_failures(facts, failures); i-- > 0;) {
        struct outlook outlook;

        outlook_find(facts, failures[i], &outlook);
        if (outlook.outcome == OUTCOME_CONTINUES || (outlook.outcome == OUTCOME_SPLIT_BRAIN && is_fenced))
            continue;
        outlook_sentence(facts, &outlook, text, size);
        return false;
    }
    return true;
}

/* ---- all failures in short ---- */

struct summary {
    bool is_fatal[FACTS_NODES_MAX]; /* the node's failure stops the cluster */
    bool nodes_are_harmless, arbiter_is_harmless;
    char rest[OUTLOOK_TEXT_SIZE]; /* what the first sentence does not cover */
    unsigned said, left_out;      /* how many sentences are in `rest`, and how many were omitted */
    unsigned doubts_said;
};

#define SENTENCES_MAX 6

static void summarize(const struct facts *facts, struct failure failure, const char *separator,
                      struct summary *summary)
{
    const struct core_facts *core = &facts->core;
    struct outlook outlook;
    bool harmless;

    outlook_find(facts, failure, &outlook);
    harmless = is_harmless(core, &outlook);
    if (failure.kind == FAILURE_ARBITER)
        summary->arbiter_is_harmless = harmless && !arbiter_is_away(facts);
    if (failure.kind == FAILURE_NODE)
        summary->nodes_are_harmless = summary->nodes_are_harmless && harmless;
    if (failure.kind == FAILURE_NODE && outlook.outcome == OUTCOME_STOPS) {
        summary->is_fatal[failure.node - core->nodes] = true;
        return;
    }
    /*
     * Skip a node that is cut off if its crash would stop the cluster too, because that is already reported.
     */
    if (failure.kind == FAILURE_PARTITION && failure.node != NULL && outlook.outcome == OUTCOME_STOPS &&
        summary->is_fatal[failure.node - core->nodes])
        return;
    if (harmless && (failure.kind != FAILURE_PARTITION || failure.node != NULL))
        return;
    if (summary->said == SENTENCES_MAX) {
        summary->left_out++;
        return;
    }
    summary->said++;
    SAY(summary->rest, "%s", separator);
    add_prediction(facts, &outlook, summary->rest, sizeof(summary->rest));
    if ((summary->doubts_said & outlook.doubt) == 0)
        add_doubt(&outlook, summary->rest, sizeof(summary->rest));
    summary->doubts_said |= outlook.doubt;
}

void outlook_summary(const struct facts *facts, const char *separator, char *text, size_t size)
{
    struct failure failures[OUTLOOK_FAILURES_MAX];
    size_t count = outlook_failures(facts, failures);
    struct summary summary = {.nodes_are_harmless = true};
    struct words names;

    text[0] = '\0';
    if (count == 0)
        return;
    if (nodes_differ(facts)) {
        words_add(text, size,
                  "The outcome of a failure is unknown, because the nodes' configurations differ.");
        return;
    }
    for (size_t i = 0; i < count; i++)
        summarize(facts, failures[i], separator, &summary);
    names = words_chosen(&facts->core, summary.is_fatal, "or");
    if (names.count > 0)
        words_add(text, size, "If %s fails, " STOPS, names.text, fate_of_services(facts, FAILURE_NODE));
    else if (summary.nodes_are_harmless)
        words_add(text, size, "If any one node%s fails, the others keep quorum.",
                  summary.arbiter_is_harmless ? " or the arbiter" : "");
    words_add(text, size, "%s", summary.rest + (text[0] == '\0' && summary.said > 0 ? strlen(separator) : 0));
    if (summary.left_out > 0)
        words_add(text, size, "%s`quorate --format=json` lists all failures.", separator);
}

/* ---- may a node be stopped? ---- */

/* Answers when this node has no quorum, or its state is unknown, so that nothing can be predicted. */
static enum can_stop without_quorum(const struct core_facts *core, char *text, size_t size)
{
    if (core->state == SOURCE_ANSWERS && core->counts_votes) {
        words_add(text, size, "No. This node has no quorum. Run `quorate` to see why.");
        return CAN_STOP_NO;
    }
    if (core->state == SOURCE_ANSWERS)
        words_add(text, size, "Unknown. corosync counts no votes, because quorum.provider is not set.");
    else if (core->state == SOURCE_DENIED)
        words_add(text, size, "Unknown. Only root may ask corosync. Use sudo.");
    else if (core->state == SOURCE_ABSENT)
        words_add(text, size, "Unknown. corosync is not running here. Ask on another node.");
    else if (core->state == SOURCE_REFUSES)
        words_add(text, size, "Unknown. corosync refuses connections here. Ask on another node.");
    else
        words_add(text, size, "Unknown. corosync does not answer here. Ask on another node.");
    return CAN_STOP_UNKNOWN;
}

void outlook_can_stop(const struct facts *facts, const struct node_facts *node, struct stop_advice *advice)
{
    static const char *const words[] = {"Yes. ", "No. ", "Unknown. "};
    const struct core_facts *core = &facts->core;
    struct outlook outlook;

    *advice = (struct stop_advice){.answer = CAN_STOP_YES, .command = ""};
    if (!has_quorum(core)) {
        advice->answer = without_quorum(core, advice->text, sizeof(advice->text));
        return;
    }
    if (node != NULL && !node->is_member) {
        SAY(advice->text, "Yes. %s is missing already, and the cluster has quorum without it.", node->name);
        return;
    }
    outlook_find(facts, (struct failure){node != NULL ? FAILURE_SHUTDOWN : FAILURE_ARBITER, node}, &outlook);
    if (!spares_all(core, outlook.failure, outlook.possibly) || outlook.outcome == OUTCOME_STOPS_LATER)
        advice->answer = CAN_STOP_NO;
    else if (!spares_all(core, outlook.failure, outlook.surely))
        advice->answer = CAN_STOP_UNKNOWN;
    SAY(advice->text, "%s", words[advice->answer]);
    if (advice->answer == CAN_STOP_NO && node != NULL && node == facts_arbiter_node(facts))
        SAY(advice->text, "The arbiter runs on %s. ", node->name);
    if (advice->answer != CAN_STOP_UNKNOWN) {
        add_prediction(facts, &outlook, advice->text, sizeof(advice->text));
        return;
    }
    SAY(advice->text, "Shutting down %s may cost other nodes their quorum.",
        node != NULL ? node->name : "the arbiter");
    add_doubt(&outlook, advice->text, sizeof(advice->text));
    advice->command = outlook_command(&outlook);
}
