/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/facts/facts.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/one_line.h"
#include "common/base/printable.h"
#include "common/base/text.h"
#include "common/wire/protocol_text.h"

const char *const conf_key_names[CONF_KEY_COUNT] = {
    [CONF_CLUSTER_NAME] = "totem.cluster_name",
    [CONF_VERSION] = "totem.config_version",
    [CONF_TRANSPORT] = "totem.transport",
    [CONF_CIPHER] = "totem.crypto_cipher",
    [CONF_HASH] = "totem.crypto_hash",
    [CONF_SECAUTH] = "totem.secauth",
    [CONF_KEYFILE] = "totem.keyfile",
    [CONF_TWO_NODE] = "quorum.two_node",
    [CONF_EXPECTED_VOTES] = "quorum.expected_votes",
    [CONF_TIE_BREAKER_NODE] = "quorum.auto_tie_breaker_node",
    [CONF_DEVICE_MODEL] = "quorum.device.model",
    [CONF_DEVICE_VOTES] = "quorum.device.votes",
    [CONF_DEVICE_HOST] = "quorum.device.net.host",
    [CONF_DEVICE_PORT] = "quorum.device.net.port",
    [CONF_DEVICE_TLS] = "quorum.device.net.tls",
    [CONF_DEVICE_ALGORITHM] = "quorum.device.net.algorithm",
    [CONF_DEVICE_SYNC_TIMEOUT] = "quorum.device.sync_timeout",
    [CONF_DEVICE_TIE_BREAKER] = "quorum.device.net.tie_breaker",
    [CONF_DEVICE_HEURISTICS] = "quorum.device.heuristics.mode",
    [CONF_DEVICE_WITHOUT_ARBITER] = "quorum.device.net.without_arbiter",
    [CONF_DEVICE_STALE_NODE] = "quorum.device.net.stale_node",
};

bool facts_is_configured(const struct node_facts *node)
{
    return node->is_configured;
}

bool facts_is_member(const struct node_facts *node)
{
    return node->is_member;
}

bool facts_is_missing(const struct node_facts *node)
{
    return node->is_configured && !node->is_member;
}

bool facts_is_node(const struct facts *facts)
{
    /*
     * A timeout does not show that corosync exists. On a busy arbiter's host, even finding no corosync may
     * time out.
     */
    return facts->file.known || facts->core.state == SOURCE_ANSWERS || facts->core.state == SOURCE_DENIED ||
           facts->core.state == SOURCE_REFUSES;
}

bool facts_is_arbiter(const struct facts *facts)
{
    return facts->arbiter.is_set_up || facts->arbiter.state == SOURCE_ANSWERS;
}

const struct config_file_facts *facts_conf(const struct facts *facts)
{
    return facts->core.running.known ? &facts->core.running : &facts->file;
}

bool facts_device_is_configured(const struct facts *facts)
{
    return facts_conf(facts)->value[CONF_DEVICE_MODEL][0] != '\0';
}

enum device_tls facts_conf_tls(const struct config_file_facts *conf)
{
    enum device_tls tls;

    (void)device_parse_tls(conf->value[CONF_DEVICE_TLS], &tls);
    return tls;
}

uint32_t facts_conf_without_arbiter_s(const struct config_file_facts *conf)
{
    uint32_t seconds;

    (void)device_parse_without_arbiter(conf->value[CONF_DEVICE_WITHOUT_ARBITER], &seconds);
    return seconds;
}

bool facts_conf_stale_waits(const struct config_file_facts *conf)
{
    bool waits;

    (void)device_parse_stale_node(conf->value[CONF_DEVICE_STALE_NODE], &waits);
    return waits;
}

bool facts_tls_is_off(const struct facts *facts)
{
    return facts_conf_tls(facts_conf(facts)) == DEVICE_TLS_OFF;
}

static bool is_set(const struct config_file_facts *conf, enum conf_key key)
{
    return conf->value[key][0] != '\0' && strcmp(conf->value[key], "none") != 0;
}

bool facts_leaves_encryption_open(const struct config_file_facts *conf)
{
    return !text_starts_with(conf->value[CONF_TRANSPORT], "udp") && conf->value[CONF_SECAUTH][0] == '\0' &&
           conf->value[CONF_CIPHER][0] == '\0' && conf->value[CONF_HASH][0] == '\0';
}

enum encryption facts_encryption(const struct config_file_facts *conf, enum encryption by_default)
{
    if (facts_leaves_encryption_open(conf))
        return by_default;
    if (is_set(conf, CONF_CIPHER) || is_set(conf, CONF_HASH))
        return ENCRYPTION_ON;
    /* "crypto_hash: none" overrides secauth, and corosync has no cipher without a hash. */
    if (strcmp(conf->value[CONF_SECAUTH], "on") == 0 && conf->value[CONF_HASH][0] == '\0')
        return ENCRYPTION_ON;
    return ENCRYPTION_OFF;
}

enum obstacle facts_obstacle(const struct facts *facts)
{
    enum obstacle reported = obstacle_in_fields(facts->device.cause.line);
    enum obstacle tested = facts->examination.connect_test.obstacle;

    /* A test connection sends no node ID, so only the device can know of a duplicate. */
    if (facts->examination.connect_test.has_passed)
        return reported == OBSTACLE_DUPLICATE ? reported : OBSTACLE_SETTINGS;
    /*
     * If the device is not running, rely on the check of the store. The device reports nothing then, and only
     * the doctor makes a test connection.
     */
    if (facts->device.state == SOURCE_ABSENT && facts->examination.node_store.contents.problem[0] != '\0')
        return OBSTACLE_NO_CERTIFICATE;
    /*
     * The test gives up sooner than the device, so its timeout does not overrule what the device has learned.
     */
    if (tested == OBSTACLE_UNKNOWN || (tested == OBSTACLE_NETWORK && reported != OBSTACLE_UNKNOWN))
        return reported;
    return tested;
}

void facts_arbiter_host(const struct facts *facts, char host[FACTS_TEXT_SIZE])
{
    const char *hosts = facts_conf(facts)->value[CONF_DEVICE_HOST];

    (void)device_next_host(&hosts, host, FACTS_TEXT_SIZE);
}

bool facts_explain_blank(const char *host, char *text, size_t size)
{
    struct odd_blank odd = one_line_find_odd_blank(host);
    bool has_blank = strpbrk(host, " \t") != NULL;
    size_t used = strlen(text);

    if (!has_blank && odd.size == 0 && printable_is_plain(host, strlen(host)))
        return false;
    if (!has_blank) {
        snprintf(text + used, size - used, "The host \"%s\" contains %s. Type that line again by hand.", host,
                 odd.size > 0 ? odd.name : "a control character, or a byte that is not UTF-8");
        printable_disarm(text + used, strlen(text + used), false);
        return true;
    }
    snprintf(text + used, size - used, "The host \"%s\" contains a blank. %s", host,
             strchr(host, '#') != NULL ? "In corosync.conf, a comment needs a line of its own."
                                       : "Several hosts are separated by commas.");
    return true;
}

const struct node_facts *facts_node(const struct core_facts *core, uint32_t id)
{
    for (uint32_t i = 0; i < core->node_count; i++) {
        if (core->nodes[i].id == id)
            return &core->nodes[i];
    }
    return NULL;
}

const struct node_facts *facts_find_node(const struct core_facts *core, const char *word)
{
    const struct node_facts *found = NULL;

    for (uint32_t i = 0; i < core->node_count; i++) {
        char id[16];

        snprintf(id, sizeof(id), "%" PRIu32, core->nodes[i].id);
        if (strcmp(word, core->nodes[i].name) == 0)
            return &core->nodes[i];
        if (strcmp(word, id) == 0)
            found = &core->nodes[i];
    }
    return found;
}

bool facts_has_raised_votes(const struct node_facts *node)
{
    return node->is_member && node->configured_votes != 0 && node->votes > node->configured_votes;
}

bool facts_was_shut_down(const struct facts *facts, const struct node_facts *node)
{
    return facts_is_missing(node) && node->left_without_device && facts_device_is_configured(facts);
}

/*
 * A clean close means a shutdown only if the arbiter is now unreachable. The arbiter also closes the
 * connection cleanly when it refuses a node.
 */
bool facts_arbiter_was_shut_down(const struct facts *facts)
{
    enum obstacle obstacle = facts_obstacle(facts);

    return facts->device.was_closed_cleanly && obstacle >= OBSTACLE_NETWORK && obstacle <= OBSTACLE_PORT;
}

bool facts_runs_apart(const struct facts *facts, const struct node_facts *node)
{
    return facts_is_missing(node) && fields_has_id(facts->device.presence, "connected", node->id);
}

bool facts_missing_were_shut_down(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;
    uint32_t missing = 0, shut_down = 0;

    for (uint32_t i = 0; i < core->node_count; i++) {
        missing += facts_is_missing(&core->nodes[i]);
        shut_down += facts_was_shut_down(facts, &core->nodes[i]);
    }
    return missing > 0 && shut_down == missing;
}

static uint32_t count_connected(const struct facts *facts)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < facts->core.node_count; i++)
        count += facts->core.nodes[i].is_member && !facts_is_absent(facts, &facts->core.nodes[i]);
    return count;
}

const struct node_facts *facts_arbiter_node(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;
    const char *host = core->running.value[CONF_DEVICE_HOST],
               *list = fields_find(facts->device.presence, "local");
    uint32_t id = fields_next_id(&list);
    bool is_alone = count_connected(facts) <= 1 && core->node_count > 1;

    /*
     * A local address counts only if exactly one of several connected nodes uses one. If several nodes do,
     * they use tunnels or proxies. With only one node connected, we cannot tell.
     */
    if (id != 0 && !is_alone)
        return list == NULL ? facts_node(core, id) : NULL;
    if (facts->device.arbiter_is_local && !is_alone)
        return facts_node(core, core->own_id);
    for (uint32_t i = 0; host[0] != '\0' && i < core->node_count; i++) {
        for (int link = 0; link < FACTS_LINKS_MAX; link++) {
            if (strcmp(host, core->nodes[i].links[link].address) == 0 ||
                strcmp(host, core->nodes[i].name) == 0)
                return &core->nodes[i];
        }
    }
    return NULL;
}

bool facts_is_absent(const struct facts *facts, const struct node_facts *node)
{
    return fields_has_id(facts->device.presence, "absent", node->id);
}

bool facts_has_other_arbiter(const struct facts *facts, const struct node_facts *node)
{
    const struct device_facts *device = &facts->device;

    /*
     * Wait two lease periods before drawing this conclusion. An arbiter that has just rebooted does not know
     * about a lease that the node may still hold.
     */
    return node->has_device_vote && facts_is_absent(facts, node) && !device->promised &&
           !fields_has_id(device->presence, "leased", node->id) &&
           facts->now - device->presence_since > 2 * device->lease_ms / 1000;
}

const struct candidate_facts *facts_rival_arbiter(const struct facts *facts,
                                                  const struct candidate_facts **first)
{
    const struct candidate_facts *list = facts->examination.tested.candidates, *known = NULL;

    for (const struct candidate_facts *one = list; one < list + FACTS_CANDIDATES_MAX; one++) {
        if (!one->has_arbiter)
            continue;
        known = known != NULL ? known : one;
        if (first != NULL)
            *first = known;
        if (strcmp(known->arbiter_id, one->arbiter_id) != 0)
            return one;
    }
    return NULL;
}

uint32_t facts_count_nodes(const struct core_facts *core, bool (*wanted)(const struct node_facts *))
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < core->node_count; i++)
        count += wanted(&core->nodes[i]);
    return count;
}

uint32_t facts_count_votes(const struct core_facts *core, bool (*wanted)(const struct node_facts *))
{
    uint32_t votes = 0;

    for (uint32_t i = 0; i < core->node_count; i++)
        votes += wanted(&core->nodes[i]) ? core->nodes[i].votes : 0;
    return votes;
}

uint32_t facts_all_votes(const struct core_facts *core)
{
    uint32_t votes = core->device_votes + facts_count_votes(core, facts_is_configured);

    return votes > core->expected_votes ? votes : core->expected_votes;
}

bool facts_vote_is_forced(const struct facts *facts)
{
    return facts->device.cause.vote == VOTE_FORCED;
}

uint32_t facts_count_configured(const struct core_facts *core)
{
    return facts_count_nodes(core, facts_is_configured);
}

const struct node_facts *facts_peer(const struct core_facts *core)
{
    const struct node_facts *peer = NULL;

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];

        if (node->id == core->own_id || (!node->is_configured && !node->is_member))
            continue;
        if (peer != NULL || !node->is_member)
            return NULL;
        peer = node;
    }
    return peer;
}

/* Reads the algorithm from the status of upstream's device, such as "Fifty-Fifty split". */
static enum wire_algorithm read_upstream_algorithm(const char *words)
{
    for (uint32_t i = 0; i < WIRE_ALGORITHM_COUNT; i++) {
        if (strcmp(words, algorithm_text(i)) == 0)
            return (enum wire_algorithm)i;
    }
    return WIRE_ALGORITHM_FFSPLIT;
}

/* Reads the tie-breaker from the status of upstream's device, such as "Node with node ID 2". */
static struct wire_tie_breaker read_upstream_tie_breaker(const char *words)
{
    uint32_t id = (uint32_t)strtoul(words + strcspn(words, "0123456789"), NULL, 10);

    if (id != 0)
        return (struct wire_tie_breaker){.mode = WIRE_TIE_BREAKER_NODE_ID, .node_id = id};
    return (struct wire_tie_breaker){.mode = strstr(words, "highest") != NULL ? WIRE_TIE_BREAKER_HIGHEST
                                                                              : WIRE_TIE_BREAKER_LOWEST};
}

struct device_rules facts_read_rules(const char *algorithm, const char *tie_breaker,
                                     const char *heuristics_mode)
{
    struct device_rules rules;
    enum heuristics_mode mode;

    (void)device_parse_algorithm(algorithm, &rules.algorithm);
    (void)device_parse_tie_breaker(tie_breaker, &rules.tie_breaker);
    (void)device_parse_heuristics_mode(heuristics_mode, &mode);
    rules.has_heuristics = mode != HEURISTICS_OFF;
    return rules;
}

struct device_rules facts_device_rules(const struct facts *facts)
{
    const struct config_file_facts *conf = &facts->core.running;

    if (facts->device.has_rules)
        return facts->device.rules;
    return facts_read_rules(conf->value[CONF_DEVICE_ALGORITHM], conf->value[CONF_DEVICE_TIE_BREAKER],
                            conf->value[CONF_DEVICE_HEURISTICS]);
}

uint32_t facts_vote_lasts_s(const struct device_facts *device)
{
    uint32_t left_s = device->extended_left_s;

    if (!device->votes_yes)
        return 0;
    if (device->elected || left_s == WIRE_FOREVER_S)
        return WIRE_FOREVER_S;
    if (left_s == 0)
        return ((device->connected ? device->lease_ms : device->lease_left_ms) + 500) / 1000;
    if (!device->connected)
        return left_s;
    /*
     * Round up to the full length of the lease. It is renewed twice a second, so a lease of 5 minutes always
     * has slightly less than 300 s left.
     */
    return left_s % 60 >= 55 ? left_s + 60 - left_s % 60 : left_s + 1;
}

/* Copies the value of the line "NAME:<tabs>VALUE". Returns false if there is no such line. */
static bool read_line(const char *text, const char *name, char *value, size_t size)
{
    size_t length = strlen(name);

    while (text != NULL) {
        if (strncmp(text, name, length) == 0 && text[length] == ':') {
            text += length + 1;
            text += strspn(text, " \t");
            snprintf(value, size, "%.*s", (int)strcspn(text, "\n"), text);
            return true;
        }
        text = strchr(text, '\n');
        text = text != NULL ? text + 1 : NULL;
    }
    return false;
}

void facts_read_upstream_device(const char *text, struct device_facts *device)
{
    char value[FACTS_TEXT_SIZE] = "", tie_breaker[FACTS_TEXT_SIZE] = "";

    (void)read_line(text, "QNetd host", device->arbiter, sizeof(device->arbiter));
    (void)read_line(text, "Tie-breaker", tie_breaker, sizeof(tie_breaker));
    device->has_rules = read_line(text, "Algorithm", value, sizeof(value));
    device->rules.algorithm = read_upstream_algorithm(value);
    device->rules.tie_breaker = read_upstream_tie_breaker(tie_breaker);
    if (read_line(text, "State", value, sizeof(value)))
        device->connected = strcmp(value, "Connected") == 0;
    if (read_line(text, "KAP Tie-breaker", value, sizeof(value)))
        device->keeps_active = strcmp(value, "Enabled") == 0;
    device->rules.has_heuristics = read_line(text, "Heuristics result", value, sizeof(value));
    if (device->rules.has_heuristics && !text_starts_with(value, "Undefined"))
        device->heuristics = value[0] == 'P' ? WIRE_HEURISTICS_PASS : WIRE_HEURISTICS_FAIL;
    if (read_line(text, "Poll timer running", value, sizeof(value)))
        device->votes_yes = strcmp(value, "Yes (cast vote)") == 0;
}

static unsigned lacking_on_node(const struct facts *facts)
{
    unsigned lacking = facts->core.quorate ? 0 : NEEDS_QUORUM;

    if (facts->core.state != SOURCE_ANSWERS)
        return ~(unsigned)(NEEDS_ARBITER | NEEDS_EXAMINATION);
    if (facts_count_nodes(&facts->core, facts_is_missing) > 0)
        lacking |= NEEDS_ALL_NODES;
    if (facts->services.problem[0] != '\0')
        lacking |= NEEDS_PROBE;
    if (services_forecast_is_needed(facts->services.forecast) || facts->services.forecast_problem[0] != '\0')
        lacking |= NEEDS_FORECAST;
    if (!facts_device_is_configured(facts))
        return lacking;
    if (facts->device.state != SOURCE_ANSWERS)
        lacking |= NEEDS_DEVICE;
    if (!facts->device.connected)
        lacking |= NEEDS_CONNECTION;
    if (!facts->certificate.known && !facts_tls_is_off(facts))
        lacking |= NEEDS_CERTIFICATE;
    return lacking;
}

unsigned facts_lacking(const struct facts *facts)
{
    unsigned lacking = facts_is_node(facts) ? lacking_on_node(facts) : 0;

    if (facts->files_timed_out || (!facts_is_arbiter(facts) && !facts_is_node(facts)))
        return ~0U;
    if (facts_is_arbiter(facts) && facts->arbiter.state != SOURCE_ANSWERS)
        lacking |= NEEDS_ARBITER;
    if (facts->examination.timed_out)
        lacking |= NEEDS_EXAMINATION;
    return lacking;
}

bool facts_services_are_unknown(const struct facts *facts)
{
    return facts->services.problem[0] != '\0' && !facts->services.is_stopped;
}
