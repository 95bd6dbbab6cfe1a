/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests whole clusters of two to five nodes with every valid combination of options. Every subset of the
 * nodes boots. The cluster is split in every way, split again, and healed. It is also tested with a quorum
 * device that votes for any of the nodes.
 *
 * Nothing here computes a quorum. These rules give the expected results in a cluster of n nodes:
 *  - M1, boot: With wait_for_all, nodes are quorate only when all are present. Otherwise, with two_node, even
 *    a lone node is quorate. Otherwise a side needs more than half of the nodes. With a list of tie-breakers,
 *    exactly half is enough if no absent node is listed before any node of the side.
 *  - M2, split of a whole cluster: With two_node, both sides stay quorate. Otherwise a side needs more than
 *    half of the nodes, or exactly half and the tie-breaker node. wait_for_all does not matter.
 *  - M3, window of last_man_standing: The window changes nothing, with one exception. If allow_downscale
 *    keeps the old quorum, a half that depends on the tie-breaker loses quorum when its votes are recounted.
 *    A half is recounted only if it has the lowest node, whichever node breaks ties.
 *  - M4, second split, of the quorate side Q: If the window has recounted Q, M2 applies with Q as the
 *    cluster. Otherwise, or if allow_downscale keeps the old quorum, a side needs more than half of the whole
 *    cluster, or must win a tie. survives_second() has the conditions for a tie.
 *  - M5, heal: All nodes are quorate.
 *  - M6, device with V votes: A node is quorate if its side's votes, plus V if its own device votes, are more
 *    than half of n + V. With master_wins, a vote for any node of the side is also enough.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/core/support/votequorum_cluster.h"
#include "tests/unit/support/unit.h"

static struct vq_cluster cluster; /* too large for the stack */

struct combination {
    uint32_t n;
    bool two_node;
    bool wait_for_all;
    bool last_man_standing;
    bool allow_downscale;
    const char *tie_breaker; /* the value of auto_tie_breaker_node; NULL turns it off */
};

static uint32_t count_of(uint32_t mask)
{
    return (uint32_t)__builtin_popcount(mask);
}

static uint32_t everybody(const struct combination *c)
{
    return (1u << c->n) - 1;
}

/* ---- the expected results ------------------------------------------------------------------------------ */

static const uint32_t list_order[] = {2, 1, 4, 9};
#define LIST "2 1 4 9"

/* Returns the tie-breaker node among the nodes in the mask `together`, or 0 if there is none. */
static uint32_t winner(const struct combination *c, uint32_t together)
{
    if (c->tie_breaker == NULL)
        return 0;
    if (strcmp(c->tie_breaker, "lowest") == 0)
        return (uint32_t)__builtin_ctz(together) + 1;
    if (strcmp(c->tie_breaker, "highest") == 0)
        return 32 - (uint32_t)__builtin_clz(together);
    for (size_t i = 0; i < ARRAY_COUNT(list_order); i++)
        if ((together >> (list_order[i] - 1) & 1) != 0)
            return list_order[i];
    return 0;
}

static bool has(uint32_t mask, uint32_t node)
{
    return node != 0 && (mask >> (node - 1) & 1) != 0;
}

/* Rule M1: returns whether `part` has quorum when only its nodes boot. */
static bool boots(const struct combination *c, uint32_t part)
{
    bool has_list = c->tie_breaker != NULL && strcmp(c->tie_breaker, LIST) == 0;

    if (c->wait_for_all)
        return part == everybody(c);
    if (c->two_node)
        return true;
    for (uint32_t id = 1; id <= c->n && has_list; id++)
        has_list = !has(part, id) || winner(c, (everybody(c) & ~part) | 1u << (id - 1)) == id;
    return 2 * count_of(part) > c->n || (has_list && 2 * count_of(part) == c->n);
}

/* Rule M2: returns whether `part` keeps quorum when it splits off from `together`. */
static bool survives(const struct combination *c, uint32_t part, uint32_t together)
{
    uint32_t k = count_of(part);
    uint32_t n = count_of(together);

    return c->two_node || 2 * k > n || (2 * k == n && has(part, winner(c, together)));
}

/* Returns whether last_man_standing recalculates the expected votes for `part`. */
static bool has_window(const struct combination *c, uint32_t part)
{
    return c->last_man_standing && (2 * count_of(part) > c->n || has(part, 1));
}

static bool keeps_old_quorum(const struct combination *c)
{
    return c->last_man_standing && c->allow_downscale;
}

/* Rule M3: returns whether `part` still has quorum after the window of last_man_standing. */
static bool survives_window(const struct combination *c, uint32_t part)
{
    bool by_tie = !c->two_node && 2 * count_of(part) == c->n;

    return survives(c, part, everybody(c)) && !(keeps_old_quorum(c) && by_tie && has_window(c, part));
}

/* Rule M4: returns whether `part` keeps quorum when the quorate side of the first split is split again. */
static bool survives_second(const struct combination *c, uint32_t part, uint32_t quorate)
{
    uint32_t k = count_of(part);
    bool by_votes = 2 * count_of(quorate) > c->n;

    if (c->two_node)
        return true;
    if (has_window(c, quorate) && !c->allow_downscale)
        return survives(c, part, quorate);
    if (2 * k > c->n)
        return true;
    /* After the window, a tie needs half of `quorate`, and fewer nodes than the old quorum may have left. */
    if (has_window(c, quorate))
        return 2 * k == count_of(quorate) && has(part, winner(c, quorate)) &&
               count_of(quorate) < k + c->n / 2 + 1;
    /* Otherwise, a tie needs exactly half of the whole cluster. */
    return 2 * k == c->n && has(part, winner(c, by_votes ? quorate : everybody(c))) &&
           count_of(by_votes ? quorate : everybody(c)) < k + c->n / 2 + 1;
}

/* ---- running the scenarios ---- */

static void make(const struct combination *c)
{
    vq_cluster_init(&cluster, c->n);
    for (uint32_t id = 1; id <= c->n; id++) {
        struct votequorum_config *config = &cluster.nodes[id].config;

        config->two_node = c->two_node;
        config->has_wait_for_all = true;
        config->wait_for_all = c->wait_for_all;
        config->last_man_standing = c->last_man_standing;
        config->allow_downscale = c->allow_downscale;
        config->auto_tie_breaker = c->tie_breaker != NULL;
        config->auto_tie_breaker_node = c->tie_breaker;
    }
}

static void tell(const struct combination *c, const char *what, uint32_t first, uint32_t second)
{
    print_error(
        "%s: n %u two_node %d wfa %d lms %d downscale %d tie-breaker %s; masks %#x %#x; quorate %#x\n", what,
        c->n, c->two_node, c->wait_for_all, c->last_man_standing, c->allow_downscale,
        c->tie_breaker != NULL ? c->tie_breaker : "off", first, second, vq_cluster_quorate(&cluster));
    fail();
}

/* Returns whether all nodes of `part` have quorum or, if `quorate` is false, whether none has. */
static bool is_as_wanted(uint32_t part, bool quorate)
{
    return (vq_cluster_quorate(&cluster) & part) == (quorate ? part : 0);
}

static void check_boot(const struct combination *c, uint32_t part)
{
    make(c);
    vq_cluster_start_all(&cluster, part);
    vq_cluster_form(&cluster, part);
    if (!is_as_wanted(part, boots(c, part)))
        tell(c, "boot", part, 0);
    vq_cluster_start_all(&cluster, everybody(c) & ~part);
    vq_cluster_form(&cluster, everybody(c));
    if (!is_as_wanted(everybody(c), true))
        tell(c, "boot of the rest", part, 0);
    vq_cluster_fini(&cluster);
}

static void bring_up_and_partition(const struct combination *c, uint32_t part)
{
    make(c);
    vq_cluster_start_all(&cluster, everybody(c));
    vq_cluster_form(&cluster, everybody(c));
    vq_cluster_form(&cluster, part);
    if (part != everybody(c))
        vq_cluster_form(&cluster, everybody(c) & ~part);
}

static void check_heal(const struct combination *c, uint32_t first, uint32_t second)
{
    vq_cluster_form(&cluster, everybody(c));
    if (!is_as_wanted(everybody(c), true))
        tell(c, "heal", first, second);
    vq_cluster_fini(&cluster);
}

static void check_partition(const struct combination *c, uint32_t part)
{
    uint32_t rest = everybody(c) & ~part;

    bring_up_and_partition(c, part);
    if (!is_as_wanted(part, survives(c, part, everybody(c))) ||
        (rest != 0 && !is_as_wanted(rest, survives(c, rest, everybody(c)))))
        tell(c, "split", part, 0);
    vq_cluster_advance(&cluster, 10000);
    if (!is_as_wanted(part, survives_window(c, part)))
        tell(c, "window", part, 0);
    check_heal(c, part, 0);
}

static void check_second_partition(const struct combination *c, uint32_t quorate, uint32_t part)
{
    bring_up_and_partition(c, quorate);
    vq_cluster_advance(&cluster, 10000);
    vq_cluster_form(&cluster, part);
    vq_cluster_form(&cluster, quorate & ~part);
    if (!is_as_wanted(part, survives_second(c, part, quorate)))
        tell(c, "second split", quorate, part);
    check_heal(c, quorate, part);
}

static void check_combination(const struct combination *c)
{
    for (uint32_t part = 1; part <= everybody(c); part++) {
        check_boot(c, part);
        check_partition(c, part);
        if (!survives_window(c, part))
            continue;
        for (uint32_t second = 1; second < part; second++)
            if ((second & part) == second)
                check_second_partition(c, part, second);
    }
}

/* Returns whether the daemon accepts these options, and disables none of them (votequorum.md section 1.1). */
static bool is_valid(const struct combination *c)
{
    if (c->two_node && (c->tie_breaker != NULL || c->n != 2))
        return false;
    return c->tie_breaker == NULL || c->n % 2 == 0 || c->wait_for_all;
}

TEST(quorum_matches_the_rules_for_every_partition_and_option_set)
{
    static const char *const tie_breakers[] = {NULL, "lowest", "highest", LIST};
    unsigned combinations = 0;

    for (uint32_t n = 2; n <= VQ_NODES_MAX; n++)
        for (uint32_t bits = 0; bits < 16; bits++)
            for (size_t t = 0; t < 4; t++) {
                struct combination c = {
                    n, (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0, (bits & 8) != 0, tie_breakers[t]};

                if (is_valid(&c)) {
                    check_combination(&c);
                    combinations++;
                }
            }
    print_message("# %u combinations of options\n", combinations);
}

/* Divides four nodes; `choice` has two bits for each node's side. */
static void divide(const struct combination *c, uint32_t choice, uint32_t variant)
{
    uint32_t sides[4] = {0}, quorate_sides = 0;

    for (uint32_t node = 0; node < 4; node++)
        sides[choice >> 2 * node & 3] |= 1u << node;
    for (size_t i = 0; i < 4 && sides[i] != 0; i++)
        vq_cluster_form(&cluster, sides[i]);
    for (size_t i = 0; i < 4; i++)
        quorate_sides += (vq_cluster_quorate(&cluster) & sides[i]) != 0;
    if (quorate_sides > 1)
        tell(c, "two sides", variant, choice);
}

/* Tries every series of three partitions, with and without a restart of one node before the third. */
TEST(no_series_of_partitions_lets_both_sides_win_the_tie)
{
    static const char *const tie_breakers[] = {"lowest", "highest", LIST, "3"};
    static const uint8_t divisions[] = {0x00, 0x40, 0x10, 0x04, 0x54, 0x50, 0x44, 0x14,
                                        0x90, 0x84, 0x24, 0x94, 0x64, 0xa4, 0xe4};
    const uint32_t count = sizeof(divisions);

    for (size_t t = 0; t < 4; t++)
        for (uint32_t variant = 0; variant < count * count * count * 5; variant++) {
            struct combination c = {.n = 4, .tie_breaker = tie_breakers[t]};
            uint32_t restarted = variant / (count * count * count); /* 0 if no node restarts */

            make(&c);
            vq_cluster_start_all(&cluster, everybody(&c));
            divide(&c, divisions[variant % count], variant);
            divide(&c, divisions[variant / count % count], variant);
            if (restarted != 0) {
                vq_cluster_kill(&cluster, restarted);
                vq_cluster_start(&cluster, restarted);
            }
            divide(&c, divisions[variant / count / count % count], variant);
            vq_cluster_fini(&cluster);
        }
}

/* Nodes 3 and 4 are unreachable, and node 2 is restarted. */
TEST(half_regains_quorum_by_tie_breaker_after_one_of_its_nodes_restarts)
{
    const struct combination c = {.n = 4, .tie_breaker = "lowest"};

    bring_up_and_partition(&c, 3);
    vq_cluster_kill(&cluster, 2);
    vq_cluster_form(&cluster, 1);
    vq_cluster_start(&cluster, 2);
    vq_cluster_form(&cluster, 3);
    assert_true(has(vq_cluster_quorate(&cluster), 1));
    vq_cluster_fini(&cluster);
}

/* ---- with a device ------------------------------------------------------------------------------------- */

struct device_case {
    uint32_t n;
    uint32_t votes; /* the device's votes, which rule M6 calls V */
    bool wait_for_all;
    bool master_wins;
};

static void bring_up_with_device(const struct device_case *c)
{
    uint32_t all = (1u << c->n) - 1;

    vq_cluster_init(&cluster, c->n);
    for (uint32_t id = 1; id <= c->n; id++) {
        struct votequorum_config *config = &cluster.nodes[id].config;

        config->has_wait_for_all = true;
        config->wait_for_all = c->wait_for_all;
        config->has_device = true;
        config->has_device_votes = c->votes != c->n - 1; /* n - 1 is the default */
        config->device_votes = c->votes;
    }
    vq_cluster_start_all(&cluster, all);
    vq_cluster_form(&cluster, all);
    for (uint32_t id = 1; id <= c->n; id++) {
        assert_int_equal(vq_cluster_device(&cluster, id, VOTEQUORUM_REGISTER, 0), CS_ERROR_OK);
        vq_cluster_device(&cluster, id, VOTEQUORUM_MASTER_WINS, c->master_wins);
        vq_cluster_poll(&cluster, id, true);
    }
    assert_int_equal(vq_cluster_quorate(&cluster), all);
}

/* Rule M6: returns whether node `id` should have quorum, if the devices of the nodes in `casting` vote. */
static bool wanted_with_device(const struct device_case *c, uint32_t part, uint32_t casting, uint32_t id)
{
    uint32_t votes = count_of(part) + (has(casting, id) ? c->votes : 0);

    return 2 * votes > c->n + c->votes || (c->master_wins && casting != 0);
}

static void poll_part(uint32_t part, uint32_t casting)
{
    for (uint32_t id = 1; id <= cluster.count; id++)
        if (has(part, id))
            vq_cluster_poll(&cluster, id, has(casting, id));
}

static void check_part(const struct device_case *c, uint32_t part, uint32_t casting)
{
    for (uint32_t id = 1; id <= c->n; id++)
        if (has(part, id) &&
            has(vq_cluster_quorate(&cluster), id) != wanted_with_device(c, part, casting, id)) {
            print_error("n %u V %u wfa %d mw %d part %#x casting %#x node %u: quorate %#x\n", c->n, c->votes,
                        c->wait_for_all, c->master_wins, part, casting, id, vq_cluster_quorate(&cluster));
            fail();
        }
}

/*
 * Checks quorum as the votes are cast, withdrawn and cast again. With wait_for_all, lost quorum would not
 * return without all nodes, so the last two steps are skipped.
 */
static void check_votes(const struct device_case *c, uint32_t part, uint32_t casting)
{
    bring_up_with_device(c);
    vq_cluster_form(&cluster, part);
    poll_part(part, casting);
    check_part(c, part, casting);
    if (!c->wait_for_all) {
        poll_part(part, 0);
        check_part(c, part, 0);
        poll_part(part, casting);
        check_part(c, part, casting);
    }
    /* The devices stop polling, and time out. */
    vq_cluster_advance(&cluster, 30000);
    check_part(c, part, 0);
    vq_cluster_fini(&cluster);
}

TEST(quorum_matches_the_rules_for_every_combination_of_device_votes)
{
    for (uint32_t n = 2; n <= 4; n++)
        for (uint32_t bits = 0; bits < 8; bits++) {
            struct device_case c = {n, (bits & 1) != 0 ? n - 1 : 1, (bits & 2) != 0, (bits & 4) != 0};

            for (uint32_t part = 1; part < 1u << n; part++)
                for (uint32_t casting = 0; casting <= part; casting++)
                    if ((casting & part) == casting)
                        check_votes(&c, part, casting);
        }
}
