/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdlib.h>
#include <string.h>

#include "core/config/votequorum_config.h"

#define LMS_WINDOW_MS_DEFAULT 10000
#define DEVICE_TIMEOUT_MS_DEFAULT 10000
#define DEVICE_SYNC_TIMEOUT_MS_DEFAULT 30000

/* The nodes' minimum share of the expected votes, not counting the device. */
#define NODE_VOTES_MIN 2
/* Stored expected votes count as damaged if they exceed the configured votes by more than this factor. */
#define STORED_FACTOR_MAX 1000

void votequorum_config_default(struct votequorum_config *config)
{
    memset(config, 0, sizeof(*config));
    config->votes = 1;
    config->last_man_standing_window_ms = LMS_WINDOW_MS_DEFAULT;
    config->device_timeout_ms = DEVICE_TIMEOUT_MS_DEFAULT;
    config->device_sync_timeout_ms = DEVICE_SYNC_TIMEOUT_MS_DEFAULT;
}

static void read_number(const struct cmap_store *keys, const char *name, uint32_t *value)
{
    uint64_t number;

    if (cmap_store_number(keys, name, CMAP_U32, &number))
        *value = (uint32_t)number;
}

static bool is_on(const struct cmap_store *keys, const char *name)
{
    uint64_t number;

    return cmap_store_number(keys, name, CMAP_U8, &number) && number != 0;
}

void votequorum_config_read(struct votequorum_config *config, const struct cmap_store *keys)
{
    const char *model = cmap_store_text(keys, "quorum.device.model");
    uint64_t number;

    votequorum_config_default(config);
    read_number(keys, "quorum.expected_votes", &config->expected_votes);
    read_number(keys, "quorum.votes", &config->votes);
    config->two_node = is_on(keys, "quorum.two_node");
    config->has_wait_for_all = cmap_store_number(keys, "quorum.wait_for_all", CMAP_U8, &number);
    config->wait_for_all = is_on(keys, "quorum.wait_for_all");
    config->last_man_standing = is_on(keys, "quorum.last_man_standing");
    read_number(keys, "quorum.last_man_standing_window", &config->last_man_standing_window_ms);
    config->auto_tie_breaker = is_on(keys, "quorum.auto_tie_breaker");
    config->auto_tie_breaker_node = cmap_store_text(keys, "quorum.auto_tie_breaker_node");
    config->allow_downscale = is_on(keys, "quorum.allow_downscale");
    config->expected_votes_tracking =
        config->allow_downscale || is_on(keys, "quorum.expected_votes_tracking");
    config->has_device = model != NULL && model[0] != '\0';
    config->has_device_votes = cmap_store_number(keys, "quorum.device.votes", CMAP_U32, &number);
    read_number(keys, "quorum.device.votes", &config->device_votes);
    read_number(keys, "quorum.device.timeout", &config->device_timeout_ms);
    read_number(keys, "quorum.device.sync_timeout", &config->device_sync_timeout_ms);
}

void votequorum_settings_init(struct votequorum_settings *settings)
{
    memset(settings, 0, sizeof(*settings));
    settings->device_can_operate = true;
}

void votequorum_settings_fini(struct votequorum_settings *settings)
{
    free(settings->tie_breaker_nodes);
    votequorum_settings_init(settings);
}

static void complain(struct votequorum_complaints *complaints, const char *text)
{
    size_t count = 0;

    while (complaints->texts[count] != NULL)
        count++;
    if (count < VOTEQUORUM_COMPLAINTS_MAX)
        complaints->texts[count] = text;
}

/* ---- the node list ------------------------------------------------------------------------------------- */

struct sum {
    uint64_t votes;
    uint32_t own_votes;
    bool has_own; /* this node is in the list */
    bool all_one; /* every node has one vote */
};

static struct sum sum_up(const struct votequorum_config *config)
{
    struct sum sum = {.own_votes = config->votes, .all_one = true};

    for (size_t i = 0; i < config->node_count; i++) {
        sum.votes += config->nodes[i].votes;
        sum.all_one = sum.all_one && config->nodes[i].votes == 1;
        if (config->nodes[i].node_id == config->node_id) {
            sum.has_own = true;
            sum.own_votes = config->nodes[i].votes;
        }
    }
    return sum;
}

static bool counts_device_itself(const struct votequorum_config *config)
{
    return config->has_device && !config->has_device_votes;
}

/* Computes the votes of this node and the device, and the expected votes. Conflicts are settled by now. */
static void take_votes(struct votequorum_settings *settings, const struct votequorum_config *config,
                       const struct sum *sum, struct votequorum_complaints *complaints)
{
    uint64_t expected = sum->votes;
    uint64_t device_votes = config->has_device && config->has_device_votes ? config->device_votes : 0;

    if (counts_device_itself(config) && sum->all_one && config->expected_votes == 0) {
        /* The device gets as many votes as all nodes but one, so that it can keep the last node quorate. */
        device_votes = sum->votes > 0 ? sum->votes - 1 : 0;
        expected += device_votes;
    } else if (device_votes == 1 && expected % 2 == 1) {
        /*
         * Expect the device's vote from the start. Upstream expects it only after it has seen all nodes,
         * which can cause split brain: a bare majority is quorate without the device's vote, while nodes that
         * still have an earlier, even node list can be quorate as a half with that vote.
         */
        expected += device_votes;
    }
    if (config->expected_votes > 0)
        expected = config->expected_votes;
    settings->stored_expected_votes = config->stored_expected_votes;
    if (settings->options.expected_votes_tracking &&
        config->stored_expected_votes / STORED_FACTOR_MAX > expected) {
        settings->stored_expected_votes = 0;
        complain(
            complaints,
            "ev_tracking in the state directory is damaged: it holds more than 1000 times the configured "
            "expected votes. It is ignored and replaced");
    }
    if (settings->options.expected_votes_tracking && settings->stored_expected_votes > expected)
        expected = settings->stored_expected_votes;
    settings->own_votes = sum->own_votes;
    settings->own_expected_votes = expected > UINT32_MAX ? UINT32_MAX : (uint32_t)expected;
    settings->device_votes = device_votes > UINT32_MAX ? UINT32_MAX : (uint32_t)device_votes;
    settings->has_device = config->has_device;
    settings->device_timeout_ms = config->device_timeout_ms;
    settings->device_sync_timeout_ms = config->device_sync_timeout_ms;
}

/* ---- contradictions ------------------------------------------------------------------------------------ */

struct conflict {
    const char *text; /* NULL if there is no conflict */
    const char *remedy;
};

#define NO_NODES "this node is missing from the nodelist, and quorum.expected_votes is not set"
#define TWO_NODE_AND_DEVICE "quorum.two_node is on, which conflicts with quorum.device"
#define ODD_WITH_LMS                                                                                         \
    "quorum.auto_tie_breaker and quorum.last_man_standing are both on, and the sum of votes is odd"

/*
 * Returns the first setting, other than two_node, that conflicts with a device. Pass the options that are in
 * effect.
 */
static struct conflict device_conflict(const struct votequorum_config *config,
                                       const struct votequorum_options *options, const struct sum *sum)
{
    if (options->last_man_standing)
        return (struct conflict){"quorum.last_man_standing is on, which conflicts with quorum.device",
                                 "remove the device, or last_man_standing and start the daemon again"};
    if (options->tie_breaker != VOTEQUORUM_TIE_BREAKER_NONE)
        return (struct conflict){"quorum.auto_tie_breaker is on, which conflicts with quorum.device",
                                 "remove the device, or auto_tie_breaker and start the daemon again"};
    if (options->allow_downscale)
        return (struct conflict){"quorum.allow_downscale is on, which conflicts with quorum.device",
                                 "remove the device, or allow_downscale and start the daemon again"};
    if (!config->has_device_votes && config->expected_votes > 0)
        return (struct conflict){"quorum.device.votes has no default beside quorum.expected_votes",
                                 "set quorum.device.votes, or remove expected_votes"};
    if (!config->has_device_votes && !sum->all_one)
        return (struct conflict){"quorum.device.votes has no default if a node's quorum_votes is not 1",
                                 "set quorum.device.votes"};
    if (config->has_device_votes && config->device_votes > 0 && config->expected_votes > 0 &&
        (uint64_t)config->expected_votes < (uint64_t)config->device_votes + NODE_VOTES_MIN)
        return (struct conflict){
            "quorum.expected_votes minus quorum.device.votes leaves the nodes fewer than 2 votes",
            "raise the first or lower the second"};
    return (struct conflict){NULL, NULL};
}

static void settle_two_node(struct votequorum_settings *settings, const struct votequorum_config *config,
                            struct votequorum_complaints *complaints)
{
    settings->options.two_node = config->two_node;
    if (config->two_node && settings->options.tie_breaker != VOTEQUORUM_TIE_BREAKER_NONE) {
        settings->options.two_node = false;
        complain(complaints, "two_node and auto_tie_breaker cannot be combined: two_node is disabled");
    }
    if (settings->wait_for_all_is_implied)
        settings->options.wait_for_all = config->two_node;
}

/*
 * Returns whether the tie-breaker is unsafe because wait_for_all is off. An odd sum of votes has no exact
 * half, so without wait_for_all the tie-breaker could mistake a minority for a half.
 */
static bool tie_breaker_needs_all(const struct votequorum_settings *settings, const struct sum *sum)
{
    return settings->options.tie_breaker != VOTEQUORUM_TIE_BREAKER_NONE && sum->votes % 2 == 1 &&
           !settings->options.wait_for_all;
}

static void drop_tie_breaker(struct votequorum_settings *settings, struct votequorum_complaints *complaints)
{
    settings->options.tie_breaker = VOTEQUORUM_TIE_BREAKER_NONE;
    complain(complaints, "auto_tie_breaker needs wait_for_all where the sum of votes is odd: it is disabled");
}

/* ---- the list of the tie-breaker ----------------------------------------------------------------------- */

/* Parses the tie-breaker's node IDs, which are separated by blanks. Stops at the first invalid ID. */
static enum q_err read_list(const char *text, struct votequorum_settings *settings,
                            struct votequorum_complaints *complaints)
{
    size_t count = 0;

    settings->tie_breaker_nodes = calloc(strlen(text) / 2 + 1, sizeof(*settings->tie_breaker_nodes));
    if (settings->tie_breaker_nodes == NULL)
        return Q_ERR_NO_MEMORY;
    for (;;) {
        char *end;
        unsigned long long id; /* a long may have 32 bits */

        text += strspn(text, " \t");
        if (*text < '0' || *text > '9')
            break;
        id = strtoull(text, &end, 10);
        if (id == 0 || id > UINT32_MAX || (*end != '\0' && *end != ' ' && *end != '\t'))
            break;
        settings->tie_breaker_nodes[count++] = (uint32_t)id;
        text = end;
    }
    if (*text != '\0')
        complain(complaints,
                 count > 0
                     ? "auto_tie_breaker_node: what follows the last node id is ignored"
                     : "auto_tie_breaker_node does not begin with a node id: auto_tie_breaker is disabled");
    else if (count == 0)
        complain(complaints, "auto_tie_breaker_node is empty: auto_tie_breaker is disabled");
    settings->options.tie_breaker_nodes = settings->tie_breaker_nodes;
    settings->options.tie_breaker_node_count = count;
    settings->options.tie_breaker = count > 0 ? VOTEQUORUM_TIE_BREAKER_LIST : VOTEQUORUM_TIE_BREAKER_NONE;
    return Q_OK;
}

static enum q_err read_tie_breaker(const struct votequorum_config *config,
                                   struct votequorum_settings *settings,
                                   struct votequorum_complaints *complaints)
{
    const char *text = config->auto_tie_breaker_node;

    if (!config->auto_tie_breaker) {
        if (text != NULL)
            complain(complaints, "auto_tie_breaker_node has no effect: auto_tie_breaker is off");
        return Q_OK;
    }
    if (text == NULL || strcmp(text, "lowest") == 0)
        settings->options.tie_breaker = VOTEQUORUM_TIE_BREAKER_LOWEST;
    else if (strcmp(text, "highest") == 0)
        settings->options.tie_breaker = VOTEQUORUM_TIE_BREAKER_HIGHEST;
    else
        return read_list(text, settings, complaints);
    return Q_OK;
}

/* ---- at startup, and at run time ---- */

static enum q_err refuse(struct votequorum_complaints *complaints, const char *text, const char *remedy)
{
    *complaints = (struct votequorum_complaints){.texts = {text}, .remedy = remedy};
    return Q_ERR_INVALID;
}

enum q_err votequorum_settings_start(struct votequorum_settings *settings,
                                     const struct votequorum_config *config,
                                     struct votequorum_complaints *complaints)
{
    struct sum sum = sum_up(config);
    enum q_err err;

    memset(complaints, 0, sizeof(*complaints));
    if (!sum.has_own && config->expected_votes == 0)
        return refuse(complaints, NO_NODES, "list the nodes in nodelist { }");
    if (config->two_node && config->has_device)
        return refuse(complaints, TWO_NODE_AND_DEVICE,
                      "remove two_node: the device decides which node continues alone");
    settings->options.last_man_standing = config->last_man_standing;
    settings->options.allow_downscale = config->allow_downscale;
    settings->options.expected_votes_tracking = config->expected_votes_tracking || config->allow_downscale;
    settings->last_man_standing_window_ms = config->last_man_standing_window_ms;
    settings->wait_for_all_is_implied = !config->has_wait_for_all;
    settings->options.wait_for_all = config->has_wait_for_all && config->wait_for_all;
    err = read_tie_breaker(config, settings, complaints);
    if (err != Q_OK)
        return err;
    settle_two_node(settings, config, complaints);
    if (config->has_device) {
        struct conflict conflict = device_conflict(config, &settings->options, &sum);

        if (conflict.text != NULL)
            return refuse(complaints, conflict.text, conflict.remedy);
    }
    if (tie_breaker_needs_all(settings, &sum)) {
        if (settings->options.last_man_standing)
            return refuse(complaints, ODD_WITH_LMS, "set wait_for_all: 1, or remove one of the two");
        drop_tie_breaker(settings, complaints);
    } else if (settings->options.tie_breaker != VOTEQUORUM_TIE_BREAKER_NONE && sum.votes % 2 == 1 &&
               !settings->options.last_man_standing) {
        complain(complaints, "auto_tie_breaker has no effect while the sum of votes is odd: the other side "
                             "might have a majority");
    }
    take_votes(settings, config, &sum, complaints);
    return Q_OK;
}

enum q_err votequorum_settings_update(struct votequorum_settings *settings,
                                      const struct votequorum_config *config,
                                      struct votequorum_complaints *complaints)
{
    struct sum sum = sum_up(config);

    memset(complaints, 0, sizeof(*complaints));
    if (!sum.has_own && config->expected_votes == 0)
        return refuse(complaints, NO_NODES, NULL);
    settle_two_node(settings, config, complaints);
    if (config->has_device) {
        struct conflict conflict = device_conflict(config, &settings->options, &sum);

        /* Switch off two_node, never the device: two_node alone makes both sides of a partition quorate. */
        if (settings->options.two_node) {
            settings->options.two_node = false;
            if (settings->wait_for_all_is_implied)
                settings->options.wait_for_all = false;
            complain(complaints, TWO_NODE_AND_DEVICE ": two_node is ignored");
        }
        settings->device_can_operate = conflict.text == NULL;
        if (conflict.text != NULL)
            complain(complaints, conflict.text);
    }
    if (tie_breaker_needs_all(settings, &sum))
        drop_tie_breaker(settings, complaints);
    take_votes(settings, config, &sum, complaints);
    return Q_OK;
}
