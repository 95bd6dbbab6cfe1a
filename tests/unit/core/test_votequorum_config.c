/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the quorum section of the configuration: derived values and conflicting options, at startup and after
 * a reload. The error messages are those that `corosync -f` prints for the same configurations.
 */
#include <string.h>

#include "core/config/votequorum_config.h"
#include "tests/unit/support/unit.h"

static struct votequorum_config_node nodes[3];
static struct votequorum_config config;
static struct votequorum_settings settings;
static struct votequorum_complaints complaints;

/* Configures node 1 of two, with one vote each. */
static int set_up(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 3; i++)
        nodes[i] = (struct votequorum_config_node){i + 1, 1};
    votequorum_config_default(&config);
    config.node_id = 1;
    config.nodes = nodes;
    config.node_count = 2;
    votequorum_settings_init(&settings);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    votequorum_settings_fini(&settings);
    return 0;
}

FIXTURE(set_up, tear_down);

static enum q_err start(void)
{
    votequorum_settings_fini(&settings);
    return votequorum_settings_start(&settings, &config, &complaints);
}

static enum q_err update(void)
{
    return votequorum_settings_update(&settings, &config, &complaints);
}

static void check_started(void)
{
    assert_int_equal(start(), Q_OK);
    assert_null(complaints.texts[0]);
}

static void check_refused(const char *text)
{
    assert_int_equal(start(), Q_ERR_INVALID);
    assert_string_equal(complaints.texts[0], text);
    assert_null(complaints.texts[1]);
}

static void with_device(bool has_votes, uint32_t votes)
{
    config.has_device = true;
    config.has_device_votes = has_votes;
    config.device_votes = votes;
}

/* ---- votes --------------------------------------------------------------------------------------------- */

TEST(expected_votes_default_to_the_sum_of_node_votes)
{
    nodes[1].votes = 3;
    check_started();
    assert_int_equal(settings.own_votes, 1);
    assert_int_equal(settings.own_expected_votes, 4);
    config.expected_votes = 9;
    check_started();
    assert_int_equal(settings.own_expected_votes, 9);
}

TEST(expected_votes_are_required_without_a_nodelist)
{
    config.node_count = 0;
    check_refused("this node is missing from the nodelist, and quorum.expected_votes is not set");
    config.expected_votes = 5;
    config.votes = 2;
    check_started();
    assert_int_equal(settings.own_votes, 2);
    assert_int_equal(settings.own_expected_votes, 5);
}

TEST(node_missing_from_the_nodelist_requires_expected_votes)
{
    config.node_id = 3;
    check_refused("this node is missing from the nodelist, and quorum.expected_votes is not set");
}

TEST(device_votes_default_to_the_node_count_minus_one)
{
    config.node_count = 3;
    with_device(false, 0);
    check_started();
    assert_int_equal(settings.device_votes, 2);
    assert_int_equal(settings.own_expected_votes, 5);
    with_device(true, 1);
    check_started();
    assert_int_equal(settings.device_votes, 1);
    assert_int_equal(settings.own_expected_votes, 4); /* two of the three nodes need the device's vote */
    with_device(true, 9);
    check_started();
    assert_int_equal(settings.own_expected_votes, 3); /* raised later, when the device's votes are counted */
    config.has_device = false;
    check_started();
    assert_int_equal(settings.device_votes, 0);
}

TEST(stored_expected_votes_are_a_lower_bound_at_startup)
{
    config.expected_votes_tracking = true;
    config.stored_expected_votes = 5;
    check_started();
    assert_int_equal(settings.own_expected_votes, 5);
    config.expected_votes = 7;
    check_started();
    assert_int_equal(settings.own_expected_votes, 7);
    config.expected_votes_tracking = false;
    config.expected_votes = 0;
    check_started();
    assert_int_equal(settings.own_expected_votes, 2);
    config.allow_downscale = true; /* implies tracking */
    check_started();
    assert_int_equal(settings.own_expected_votes, 5);
}

/* Otherwise a damaged ev_tracking file could leave the node without quorum for ever. */
TEST(implausible_stored_expected_votes_are_reported_and_ignored)
{
    config.expected_votes_tracking = true;
    config.stored_expected_votes = 2000;
    check_started();
    assert_int_equal(settings.own_expected_votes, 2000);
    assert_null(complaints.texts[0]);
    config.stored_expected_votes = 0x5ca1ab1e;
    assert_int_equal(start(), Q_OK);
    assert_int_equal(settings.own_expected_votes, 2);
    assert_non_null(strstr(complaints.texts[0], "ev_tracking"));
}

TEST(two_node_implies_wait_for_all_unless_set_explicitly)
{
    config.two_node = true;
    check_started();
    assert_true(settings.options.wait_for_all);
    config.has_wait_for_all = true;
    check_started();
    assert_false(settings.options.wait_for_all);
    config.two_node = false;
    config.wait_for_all = true;
    check_started();
    assert_true(settings.options.wait_for_all);
}

/* ---- contradictions at start --------------------------------------------------------------------------- */

#define CONFLICTS " is on, which conflicts with quorum.device"

/* Starts with all conflicts, and removes one at a time, to check the order in which they are reported. */
TEST(options_that_conflict_with_a_device_are_rejected_one_by_one)
{
    with_device(false, 0);
    config.two_node = true;
    config.last_man_standing = true;
    config.auto_tie_breaker = true;
    config.allow_downscale = true;
    config.expected_votes = 3;
    nodes[1].votes = 2;
    check_refused("quorum.two_node" CONFLICTS);
    config.two_node = false;
    check_refused("quorum.last_man_standing" CONFLICTS);
    config.last_man_standing = false;
    check_refused("quorum.auto_tie_breaker" CONFLICTS);
    config.auto_tie_breaker = false;
    check_refused("quorum.allow_downscale" CONFLICTS);
    config.allow_downscale = false;
    check_refused("quorum.device.votes has no default beside quorum.expected_votes");
    config.expected_votes = 0;
    check_refused("quorum.device.votes has no default if a node's quorum_votes is not 1");
    nodes[1].votes = 1;
    check_started();
}

TEST(expected_votes_must_exceed_device_votes_by_at_least_two)
{
    static const char text[] =
        "quorum.expected_votes minus quorum.device.votes leaves the nodes fewer than 2 votes";

    with_device(true, 2);
    config.expected_votes = 3;
    check_refused(text);
    config.expected_votes = 2;
    check_refused(text);
    with_device(true, UINT32_MAX);
    check_refused(text);
    with_device(true, 1);
    check_refused(text);
    config.expected_votes = 3;
    check_started();
    with_device(true, 0);
    config.expected_votes = 1;
    check_started();
}

TEST(tie_breaker_with_an_odd_vote_total_requires_wait_for_all)
{
    config.auto_tie_breaker = true;
    nodes[0].votes = 2;
    assert_int_equal(start(), Q_OK);
    assert_int_equal(settings.options.tie_breaker, VOTEQUORUM_TIE_BREAKER_NONE);
    assert_non_null(complaints.texts[0]);
    config.last_man_standing = true;
    check_refused(
        "quorum.auto_tie_breaker and quorum.last_man_standing are both on, and the sum of votes is odd");
    config.has_wait_for_all = true;
    config.wait_for_all = true;
    check_started();
    assert_int_equal(settings.options.tie_breaker, VOTEQUORUM_TIE_BREAKER_LOWEST);
    config.last_man_standing = false; /* so the sum stays odd */
    assert_int_equal(start(), Q_OK);
    assert_non_null(strstr(complaints.texts[0], "auto_tie_breaker has no effect"));
}

TEST(auto_tie_breaker_disables_two_node)
{
    config.auto_tie_breaker = true;
    config.two_node = true;
    assert_int_equal(start(), Q_OK);
    assert_non_null(complaints.texts[0]);
    assert_false(settings.options.two_node);
    assert_true(settings.options.wait_for_all); /* still implied by the disabled two_node */
    assert_int_equal(settings.options.tie_breaker, VOTEQUORUM_TIE_BREAKER_LOWEST);
}

/* ---- the list of the tie-breaker ----------------------------------------------------------------------- */

static void check_list(const char *text, size_t count, const uint32_t *ids, bool complains)
{
    config.auto_tie_breaker = true;
    config.auto_tie_breaker_node = text;
    assert_int_equal(start(), Q_OK);
    assert_int_equal(complaints.texts[0] != NULL, complains);
    assert_int_equal(settings.options.tie_breaker,
                     count > 0 ? VOTEQUORUM_TIE_BREAKER_LIST : VOTEQUORUM_TIE_BREAKER_NONE);
    assert_int_equal(settings.options.tie_breaker_node_count, count);
    if (count > 0)
        assert_memory_equal(settings.options.tie_breaker_nodes, ids, count * sizeof(*ids));
}

TEST(tie_breaker_node_list_is_parsed_up_to_the_first_invalid_entry)
{
    static const uint32_t ids[] = {2, 7, UINT32_MAX};

    check_list("2 7 4294967295", 3, ids, false);
    check_list("  2\t7 ", 2, ids, false);
    check_list("2", 1, ids, false);
    check_list("2 x", 1, ids, true);
    check_list("2 7x", 1, ids, true);
    check_list("2 0", 1, ids, true);
    check_list("2 4294967296", 1, ids, true);
    check_list("2 -7", 1, ids, true);
    check_list("2,7", 0, ids, true);
    check_list("Lowest", 0, ids, true);
    check_list("", 0, ids, true);
    check_list(" ", 0, ids, true);
    config.auto_tie_breaker_node = "highest";
    check_started();
    assert_int_equal(settings.options.tie_breaker, VOTEQUORUM_TIE_BREAKER_HIGHEST);
    config.auto_tie_breaker = false;
    assert_int_equal(start(), Q_OK);
    assert_non_null(complaints.texts[0]);
}

/* ---- reload ---- */

TEST(reload_does_not_change_startup_only_options)
{
    check_started();
    config.has_wait_for_all = true;
    config.wait_for_all = true;
    config.last_man_standing = true;
    config.auto_tie_breaker = true;
    config.allow_downscale = true;
    assert_int_equal(update(), Q_OK);
    assert_null(complaints.texts[0]);
    assert_false(settings.options.wait_for_all);
    assert_false(settings.options.last_man_standing);
    assert_false(settings.options.allow_downscale);
    assert_int_equal(settings.options.tie_breaker, VOTEQUORUM_TIE_BREAKER_NONE);
}

TEST(reload_toggles_two_node_together_with_wait_for_all)
{
    check_started();
    config.two_node = true;
    assert_int_equal(update(), Q_OK);
    assert_true(settings.options.two_node && settings.options.wait_for_all);
    config.two_node = false;
    assert_int_equal(update(), Q_OK);
    assert_false(settings.options.two_node || settings.options.wait_for_all);
}

/* If two_node stayed on and the device were disabled, a partition would cause split brain. */
TEST(adding_a_device_by_reload_disables_two_node)
{
    config.two_node = true;
    check_started();
    with_device(true, 1);
    assert_int_equal(update(), Q_OK);
    assert_non_null(complaints.texts[0]);
    assert_false(settings.options.two_node || settings.options.wait_for_all);
    assert_true(settings.device_can_operate);
}

TEST(reload_disables_a_device_without_votes_if_expected_votes_is_set)
{
    check_started();
    with_device(false, 0);
    config.expected_votes = 3;
    assert_int_equal(update(), Q_OK);
    assert_false(settings.device_can_operate);
    /* Removing the device leaves device_can_operate unchanged. */
    config.has_device = false;
    assert_int_equal(update(), Q_OK);
    assert_false(settings.device_can_operate);
    config.expected_votes = 0;
    with_device(true, 1);
    assert_int_equal(update(), Q_OK);
    assert_true(settings.device_can_operate);
}

TEST(device_added_by_reload_is_disabled_under_last_man_standing)
{
    config.last_man_standing = true;
    check_started();
    with_device(true, 1);
    assert_int_equal(update(), Q_OK);
    assert_string_equal(complaints.texts[0], "quorum.last_man_standing" CONFLICTS);
    assert_false(settings.device_can_operate);
}

TEST(reload_without_the_local_node_keeps_all_settings)
{
    struct votequorum_settings before;

    check_started();
    memcpy(&before, &settings, sizeof(before)); /* memcpy() also copies the padding */
    config.node_count = 0;
    config.two_node = true;
    assert_int_equal(update(), Q_ERR_INVALID);
    assert_non_null(complaints.texts[0]);
    assert_memory_equal(&before, &settings, sizeof(before));
}
