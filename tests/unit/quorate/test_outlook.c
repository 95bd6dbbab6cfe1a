/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the wording and the rarer cases of quorate's outlook, headline and explanations of the vote. Whether
 * the predictions come true is tested on real daemons, in tests/integration/scenarios/quorate/predictions.py.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "core/services/votequorum/rules.h"
#include "qnetd/logic/algorithms/verdict.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/status/headline.h"
#include "quorate/logic/status/screen.h"
#include "quorate/logic/words/vote.h"
#include "tests/unit/support/unit.h"

#define STOPS "the cluster loses quorum and services stop."

static struct facts facts;
static char text[OUTLOOK_TEXT_SIZE];

static void set(enum conf_key key, const char *value)
{
    snprintf(facts.core.running.value[key], FACTS_TEXT_SIZE, "%s", value);
}

/* Sets up the facts as n1 sees them, in a cluster of `count` nodes that are all members. */
static void without_device(uint32_t count)
{
    struct core_facts *core = &facts.core;

    memset(&facts, 0, sizeof(facts));
    core->state = SOURCE_ANSWERS;
    core->counts_votes = core->quorate = core->running.known = true;
    core->own_id = 1;
    core->node_count = core->expected_votes = core->total_votes = count;
    core->quorum = count / 2 + 1;
    for (uint32_t i = 0; i < count; i++) {
        core->nodes[i] =
            (struct node_facts){.id = i + 1, .votes = 1, .is_configured = true, .is_member = true};
        snprintf(core->nodes[i].name, FACTS_TEXT_SIZE, "n%u", i + 1);
    }
    set(CONF_CLUSTER_NAME, "alpha");
}

/* Sets up a healthy cluster of `count` nodes that uses Quorate's device and arbiter with ffsplit. */
static void with_device(uint32_t count)
{
    without_device(count);
    set(CONF_DEVICE_MODEL, "net");
    facts.core.device_votes = 1;
    facts.core.expected_votes = facts.core.total_votes = count + 1;
    facts.core.quorum = (count + 1) / 2 + 1;
    for (struct node_facts *node = facts.core.nodes; node < facts.core.nodes + count; node++)
        node->has_device = node->has_registered_device = node->has_device_vote = true;
    facts.device.state = SOURCE_ANSWERS;
    facts.device.is_ours = facts.device.connected = facts.device.votes_yes = true;
    facts.device.arbiter_is_ours = true;
    facts.device.cause = cause_read("vote=granted");
}

static void lose(uint32_t id)
{
    struct node_facts *node = &facts.core.nodes[id - 1];

    node->is_member = node->has_device = node->has_registered_device = node->has_device_vote = false;
}

static const char *summary(void)
{
    outlook_summary(&facts, " ", text, sizeof(text));
    return text;
}

static const char *if_fails(enum failure_kind kind, uint32_t id)
{
    struct outlook outlook;

    outlook_find(&facts, (struct failure){kind, facts_node(&facts.core, id)}, &outlook);
    outlook_sentence(&facts, &outlook, text, sizeof(text));
    return text;
}

static const char *finding(const char *name)
{
    static struct findings findings;

    findings_find(&facts, &findings);
    for (unsigned i = 0; i < findings.count; i++) {
        if (strcmp(findings.list[i].name, name) == 0)
            return findings.list[i].what;
    }
    return "";
}

static void assert_contains(const char *whole, const char *part)
{
    if (strstr(whole, part) == NULL)
        fail_msg("no \"%s\" in: %s", part, whole);
}

/* ---- the outlook ---- */

TEST(summary_says_which_failures_the_cluster_survives)
{
    with_device(2);
    assert_string_equal(summary(),
                        "If any one node or the arbiter fails, the others keep quorum. If n1 and n2 "
                        "lose contact with each other, only n1 keeps quorum.");
    facts.core.nodes[1].has_device_vote = false;
    assert_string_equal(summary(),
                        "If n1 fails, " STOPS " If n1 and n2 lose contact with each other, only n1 "
                        "keeps quorum.");
    without_device(4);
    assert_string_equal(summary(), "If any one node fails, the others keep quorum. If n3 and n4 are cut off "
                                   "from the other nodes, " STOPS);
    without_device(FACTS_NODES_MAX - 1);
    assert_string_equal(summary(), "If any one node fails, the others keep quorum.");
    facts.core.quorate = false;
    assert_string_equal(summary(), "");
}

TEST(missing_arbiter_finding_names_the_node_whose_failure_stops_the_cluster)
{
    without_device(2);
    facts.core.auto_tie_breaker = true;
    assert_string_equal(finding("even_without_device"),
                        "There are 2 nodes and no arbiter. If n1 fails, " STOPS);
    without_device(2);
    facts.core.nodes[1].votes = 2;
    facts.core.expected_votes = 3;
    assert_string_equal(finding("even_without_device"),
                        "There are 2 nodes and no arbiter. If n2 fails, " STOPS);
    without_device(4);
    facts.core.auto_tie_breaker = true;
    assert_string_equal(finding("even_without_device"), "");
}

TEST(outlook_shows_the_remaining_time_of_the_extended_lease)
{
    with_device(2);
    facts.device.extended_left_s = 299;
    lose(2);
    assert_string_equal(if_fails(FAILURE_ARBITER, 0),
                        "If the arbiter fails, n1 keeps quorum for 5 minutes, and then services stop.");
    assert_true(outlook_is_fragile(&facts));
    facts.device.connected = false;
    facts.device.extended_left_s = 200;
    assert_contains(if_fails(FAILURE_ARBITER, 0), "for 3 minutes 20 seconds");
    facts.device.extended_left_s = WIRE_FOREVER_S;
    assert_string_equal(if_fails(FAILURE_ARBITER, 0), "Without the arbiter, n1 keeps quorum.");
    assert_int_equal(outlook_countdown_s(&facts), 0);
    assert_false(outlook_is_fragile(&facts));
    facts.core.total_votes = 2;
    facts.device.extended_left_s = 280;
    assert_int_equal(outlook_countdown_s(&facts), 280);
    facts.core.total_votes++;
    assert_int_equal(outlook_countdown_s(&facts), 0);
}

TEST(unpredictable_outcome_is_reported_as_unknown)
{
    struct stop_advice advice;

    with_device(2);
    lose(2);
    set(CONF_DEVICE_HOST, "a1 a2");
    assert_contains(if_fails(FAILURE_ARBITER, 0), "unknown. That depends on whether another arbiter");

    with_device(2);
    facts.device.votes_yes = false;
    facts.core.nodes[0].has_device_vote = facts.core.nodes[1].has_device_vote = false;
    assert_contains(if_fails(FAILURE_NODE, 1), "unknown. The arbiter is connected, but withholds its vote.");

    without_device(4);
    lose(4);
    facts.core.allow_downscale = true;
    facts.core.expected_votes = 3;
    facts.core.quorum = 2;
    assert_contains(if_fails(FAILURE_NODE, 1), "unknown. With allow_downscale");

    /*
     * This node is disconnected and votes only until its lease ends. It cannot tell whether the same is true
     * of the other node.
     */
    with_device(2);
    facts.device.connected = false;
    outlook_can_stop(&facts, &facts.core.nodes[0], &advice);
    assert_int_equal(advice.answer, CAN_STOP_UNKNOWN);
    assert_string_equal(advice.command, "corosync-qnetd-tool -l -v");
    outlook_can_stop(&facts, &facts.core.nodes[1], &advice);
    assert_int_equal(advice.answer, CAN_STOP_NO);

    /* The removed node's list has nodes that this host has never heard of. */
    with_device(4);
    facts.device.cause = cause_read("vote=granted rule=majority nodes=7 winners=1,2,3,4 losers=7");
    assert_int_equal(vote_unlisted(&facts.core, &facts.device.cause).count, 3);
    with_device(2);
    set(CONF_DEVICE_ALGORITHM, "lms");
    facts.device.cause = cause_read("vote=granted rule=held_before winners=1,2 losers=3,4");
    assert_contains(if_fails(FAILURE_NODE, 2), "unknown. A node that was removed");
    assert_contains(finding("removed_node"), "Node 4 is not in the node list");
}

/* ---- why this node has the vote, or not ---- */

/*
 * Runs the arbiter's algorithm on a split between nodes 1 and 2, and returns the cause that the loser's
 * device would report. `passes` is the node whose heuristics pass, or 0.
 */
static const char *refusal(struct view view, uint32_t passes)
{
    static char why[FACTS_WHY_SIZE];
    uint32_t ids[] = {1, 2};
    struct node_set config = {ids, 2};
    struct view_partition sides[2];
    struct verdict verdict;

    for (uint32_t i = 0; i < 2; i++)
        sides[i] = (struct view_partition){.members = {&ids[i], 1},
                                           .reporting = 1,
                                           .pass = ids[i] == passes,
                                           .lowest_reporting = ids[i],
                                           .highest_reporting = ids[i],
                                           .incumbent = i == 1};
    view.config = &config;
    view.partitions = sides;
    view.partition_count = 2;
    algorithm_table[view.algorithm].decide(&view, &verdict);
    snprintf(why, sizeof(why), "vote=refused %s", verdict.cause);
    return why;
}

TEST(split_decision_is_explained_with_the_winner_and_the_reason)
{
    static const struct {
        struct wire_tie_breaker tie_breaker;
        bool keeps_active;
        uint32_t passes;
        const char *words;
    } samples[] = {
        {{WIRE_TIE_BREAKER_LOWEST, 0}, false, 0, "n1, because it has the lowest node ID."},
        {{WIRE_TIE_BREAKER_HIGHEST, 0}, false, 0, "n2, because it has the highest node ID."},
        {{WIRE_TIE_BREAKER_NODE_ID, 2}, false, 0, "n2, because it is the tie-breaker node."},
        {{WIRE_TIE_BREAKER_NODE_ID, 9}, false, 0, "n1, because it has the lowest node ID."},
        {{WIRE_TIE_BREAKER_LOWEST, 0}, true, 0, "n2, because it had the vote before."},
        {{WIRE_TIE_BREAKER_LOWEST, 0},
         false,
         2,
         "n2, because it scores higher in connected nodes and heuristics."},
    };

    with_device(2);
    for (size_t i = 0; i < 2 * ARRAY_COUNT(samples); i++) {
        struct view view = {.algorithm = i % 2 == 0 ? WIRE_ALGORITHM_FFSPLIT : WIRE_ALGORITHM_LMS,
                            .tie_breaker = samples[i / 2].tie_breaker,
                            .keep_active_partition = samples[i / 2].keeps_active};
        struct cause cause;
        char wanted[256];

        snprintf(wanted, sizeof(wanted), "The cluster is split. The arbiter voted for %s",
                 samples[i / 2].words);
        cause = cause_read(refusal(view, samples[i / 2].passes));
        vote_sentence(&facts.core, &cause, text, sizeof(text));
        assert_string_equal(text, wanted);
    }
}

TEST(each_reason_for_a_missing_vote_is_explained_in_a_sentence)
{
    static const char *const samples[][2] = {
        {"vote=refused rule=majority winners=2,3,4 losers=1",
         "The cluster is split. The arbiter voted for n2, n3 and n4, because they are the majority."},
        {"vote=refused rule=no_half losers=1,2",
         "The arbiter voted for nobody, because no partition has half of the nodes."},
        {"vote=refused rule=held_before winners=9 losers=1",
         "The arbiter voted for a node that is no longer in the node list. Node 9 is connected to it, but is "
         "not "
         "in the node list."},
        {"vote=withheld peers=2",
         "The arbiter withholds its vote, because n2 may still hold an extended lease."},
        {"vote=promised peers=2",
         "This node has promised the vote to n2, which may be running without the arbiter."},
        {"vote=on_lease extended_s=9", "This node has lost the arbiter, but keeps its vote for 9 seconds."},
        {"vote=unreachable", "This node has no vote, because it cannot reach the arbiter."},
        {"vote=refused rule=new losers=,,x", "The arbiter voted for nobody."},
        {"Something new", "This node does not have the arbiter's vote."},
    };

    with_device(4);
    for (size_t i = 0; i < ARRAY_COUNT(samples); i++) {
        const struct cause cause = cause_read(samples[i][0]);

        vote_sentence(&facts.core, &cause, text, sizeof(text));
        assert_string_equal(text, samples[i][1]);
    }
}

/* ---- the screen ---- */

TEST(status_of_the_losing_side_explains_the_split_within_the_screen_width)
{
    static struct findings findings;
    struct headline headline;

    with_device(2);
    facts.device.votes_yes = false;
    lose(2);
    facts.core.quorate = facts.core.nodes[0].has_device_vote = false;
    facts.core.total_votes = 1;
    facts.device.cause = cause_read(refusal(
        (struct view){.algorithm = WIRE_ALGORITHM_FFSPLIT, .tie_breaker = {WIRE_TIE_BREAKER_HIGHEST, 0}}, 0));
    findings_find(&facts, &findings);
    headline_find(&facts, &findings, &headline);
    assert_int_equal(headline.state, HEADLINE_DOWN);
    assert_string_equal(headline.text, "n1 has no quorum");
    assert_string_equal(headline.cause,
                        "The cluster is split. The arbiter voted for n2, because it has the highest node ID. "
                        "It is unknown whether the services here have stopped.");
    for (unsigned columns = 40; columns <= 120; columns++) {
        struct q_buf out;

        q_buf_init(&out);
        words_set_columns(columns);
        screen_put(&facts, &findings, false, &out);
        q_buf_append_u8(&out, '\0');
        assert_null(strstr((const char *)q_buf_bytes(&out), "No: "));
        for (const char *line = (const char *)q_buf_bytes(&out); *line != '\0'; line = strchr(line, '\n') + 1)
            assert_in_range(strcspn(line, "\n"), 0, columns);
        q_buf_fini(&out);
    }
}

/* ---- the table in docs/how-it-works.md ---- */

/* Sets up a healthy cluster with the algorithm that this table cell names. Votequorum computes the quorum. */
static void with_algorithm(uint32_t count, const char *cell)
{
    const struct votequorum_view view = {.options = &(struct votequorum_options){0},
                                         .voters = &(struct votequorum_voter){.node_id = 1, .votes = 1},
                                         .voter_count = 1};

    if (strstr(cell, "no arbiter") != NULL)
        without_device(count);
    else
        with_device(count);
    if (strstr(cell, "lms") != NULL) {
        set(CONF_DEVICE_ALGORITHM, "lms");
        facts.core.device_votes = count - 1;
    }
    facts.core.expected_votes = count + facts.core.device_votes;
    facts.core.quorum = votequorum_quorum_if(&view, facts.core.expected_votes);
}

/* Lets one node after the other fail, and returns how many failures n1 survives with quorum. */
static uint32_t count_survived_failures(void)
{
    struct trial_result result;
    uint32_t survived = 0;

    for (uint32_t id = facts.core.node_count; id > 1; id--) {
        trial_run(&facts, (struct failure){FAILURE_NODE, facts_node(&facts.core, id)}, ASSUME_NOTHING,
                  &result);
        if (!result.quorate[0])
            break;
        lose(id);
        survived++;
    }
    return survived;
}

static void check_table_row(const char *row)
{
    unsigned nodes, needed, votes, may_fail, may_fail_without_arbiter;
    char algorithm[32];

    assert_int_equal(sscanf(row, "| %u | %31[^|]| %u of %u | %u | %u |", &nodes, algorithm, &needed, &votes,
                            &may_fail, &may_fail_without_arbiter),
                     6);
    with_algorithm(nodes, algorithm);
    assert_int_equal(votes, facts.core.expected_votes);
    assert_int_equal(needed, facts.core.quorum);
    assert_int_equal(may_fail, count_survived_failures());

    with_algorithm(nodes, algorithm);
    facts.device.connected = facts.device.votes_yes = false;
    for (uint32_t i = 0; i < nodes; i++)
        facts.core.nodes[i].has_device_vote = false;
    assert_int_equal(may_fail_without_arbiter, count_survived_failures());
}

TEST(documented_table_of_algorithms_matches_the_voting_rules)
{
    FILE *file = fopen(SOURCE_DIR "/docs/how-it-works.md", "re");
    const unsigned header_lines = 2;
    unsigned table_lines = 0;
    char line[512];

    assert_non_null(file);
    while (fgets(line, sizeof(line), file) != NULL) {
        if (line[0] == '|' && ++table_lines > header_lines)
            check_table_row(line);
    }
    fclose(file);
    assert_true(table_lines > header_lines);
}
