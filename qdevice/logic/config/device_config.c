/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/logic/config/device_config.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/base/hash.h"
#include "common/base/one_line.h"
#include "common/base/printable.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "qdevice/logic/config/command_line.h"
#include "qdevice/logic/config/node_keys.h"

#define NET "quorum.device.net."
#define HEURISTICS "quorum.device.heuristics."
#define HOST_SIZE_MAX 255 /* the longest DNS name */
/* The name must fit into PREINIT, which an arbiter by default accepts only up to WIRE_SIZE_DEFAULT. */
#define CLUSTER_NAME_SIZE_MAX (WIRE_SIZE_DEFAULT / 2)

const struct device_algorithm device_algorithm_table[WIRE_ALGORITHM_COUNT] = {
    [WIRE_ALGORITHM_TEST] = {.is_unsafe = true, .keep_active_fixed = "Unsupported by algorithm"},
    [WIRE_ALGORITHM_FFSPLIT] = {.single_vote = true},
    [WIRE_ALGORITHM_2NODELMS] = {.keep_active_fixed = "Algorithm hard-coded"},
    [WIRE_ALGORITHM_LMS] = {.keep_active_fixed = "Algorithm hard-coded"},
};

/* The state of one pass over the configuration. Only the first error is kept. */
struct device_reading {
    const struct keys *keys;
    const struct device_limits *limits;
    struct device_config *config;
    struct q_failure *why;
    enum q_err err;
};

void device_limits_default(struct device_limits *limits)
{
    *limits = (struct device_limits){
        .heartbeat_ms_min = 1000,
        .heartbeat_ms_max = 120000,
        .connect_timeout_ms_min = 1000,
        .connect_timeout_ms_max = 120000,
        .heuristics_timeout_ms_min = 1000,
        .heuristics_timeout_ms_max = 120000,
        .heuristics_interval_ms_min = 1000,
        .heuristics_interval_ms_max = 3600000,
        .heuristics_execs_max = HEURISTICS_EXECS_MAX,
        .test_algorithm_enabled = false,
    };
}

/* Formats a message as one printable line, whatever bytes the quoted values contain. */
static void say(char text[DEVICE_CONFIG_ERR_SIZE], const char *format, va_list arguments)
{
    char raw[DEVICE_CONFIG_ERR_SIZE];

    vsnprintf(raw, sizeof(raw), format, arguments);
    printable_text(raw, strlen(raw), text, DEVICE_CONFIG_ERR_SIZE);
}

static void refuse(struct device_reading *r, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void refuse(struct device_reading *r, const char *format, ...)
{
    va_list arguments;

    if (r->err != Q_OK)
        return;
    r->err = Q_ERR_INVALID;
    va_start(arguments, format);
    say(r->why->text, format, arguments);
    va_end(arguments);
}

static void warn(struct device_reading *r, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void warn(struct device_reading *r, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    say(r->config->warning, format, arguments);
    va_end(arguments);
}

static void refuse_value(struct device_reading *r, const char *key, const char *value, const char *allowed)
{
    refuse(r, "%s is \"%.64s\": it must be %s", key, value, allowed);
}

static char *copy(struct device_reading *r, const char *text)
{
    char *result = strdup(text);

    if (result == NULL)
        r->err = Q_ERR_NO_MEMORY;
    return result;
}

/* ---- single values ---- */

/* Reads an optional number, and checks its range. If the key is missing, *value is unchanged. */
static void read_ranged(struct device_reading *r, const char *key, uint32_t minimum, uint32_t maximum,
                        uint32_t *value)
{
    const char *text = keys_text(r->keys, key);
    uint64_t number;

    if (text == NULL)
        return;
    if (text_parse_number(text, minimum, maximum, &number))
        *value = (uint32_t)number;
    else
        refuse(r, "%s is \"%.64s\": it must be %u to %u", key, text, minimum, maximum);
}

/* ---- quorum.device.net ---- */

static void read_algorithm(struct device_reading *r)
{
    const char *text = keys_text(r->keys, NET "algorithm");

    if (!device_parse_algorithm(text, &r->config->agent.algorithm))
        refuse_value(r, NET "algorithm", text, "ffsplit, lms or 2nodelms");
    else if (device_algorithm_table[r->config->agent.algorithm].is_unsafe &&
             !r->limits->test_algorithm_enabled)
        refuse(r, NET "algorithm is test, which is unsafe and must be enabled with "
                      "-S net_test_algorithm_enabled=on");
}

static void read_tie_breaker(struct device_reading *r)
{
    const char *text = keys_text(r->keys, NET "tie_breaker");

    if (!device_parse_tie_breaker(text, &r->config->agent.tie_breaker))
        refuse_value(r, NET "tie_breaker", text, "lowest, highest or a node id");
}

static void read_tls(struct device_reading *r)
{
    const char *text = keys_text(r->keys, NET "tls");

    if (!device_parse_tls(text, &r->config->agent.tls))
        refuse_value(r, NET "tls", text, "on, off or required");
}

static void read_keep_active(struct device_reading *r)
{
    const char *text = keys_text(r->keys, NET "keep_active_partition_tie_breaker");
    bool on = true;

    if (text != NULL && !text_parse_bool(text, &on))
        refuse_value(r, NET "keep_active_partition_tie_breaker", text, "on or off");
    r->config->agent.keep_active_partition = on;
}

static void read_without_arbiter(struct device_reading *r)
{
    const char *text = keys_text(r->keys, NET "without_arbiter");

    if (!device_parse_without_arbiter(text, &r->config->agent.without_arbiter_s))
        refuse(r,
               NET
               "without_arbiter is \"%.64s\": it must be 0 (off), a number of seconds up to %d, or always",
               text, WITHOUT_ARBITER_MAX_S);
}

static void read_stale_node(struct device_reading *r)
{
    const char *text = keys_text(r->keys, NET "stale_node");

    r->config->agent.stale_is_set = text != NULL;
    if (!device_parse_stale_node(text, &r->config->agent.stale_waits))
        refuse_value(r, NET "stale_node", text, "wait or vote");
}

/*
 * Warns of a difference from upstream's device. Under 2nodelms, or under lms with wait_for_all, that device
 * keeps its vote indefinitely without the arbiter. Ours does not, because that is unsafe.
 */
static void check_outlives_arbiter(struct device_reading *r)
{
    const struct agent_config *agent = &r->config->agent;
    bool is_lms = agent->algorithm == WIRE_ALGORITHM_LMS;

    if (keys_text(r->keys, NET "without_arbiter") != NULL || r->config->warning[0] != '\0' ||
        !(agent->algorithm == WIRE_ALGORITHM_2NODELMS || (is_lms && agent->wait_for_all)))
        return;
    if (agent->node_count == 2)
        warn(r,
             "With %s, the upstream device keeps its vote for as long as the arbiter is away. This device "
             "keeps it "
             "for %d seconds at most. To keep it for good, set " NET
             "without_arbiter: always; see corosync-qdevice(8)",
             is_lms ? "lms and wait_for_all" : "2nodelms", WITHOUT_ARBITER_DEFAULT_S);
    else
        warn(r, "With lms and wait_for_all, the upstream device keeps its vote for as long as the arbiter is "
                "away. "
                "This device does that only in two-node clusters, with " NET
                "without_arbiter: always; see corosync-qdevice(8)");
}

static void read_force_ip_version(struct device_reading *r)
{
    const char *text = keys_text(r->keys, NET "force_ip_version");

    if (text == NULL || strcmp(text, "0") == 0)
        return;
    if (strcmp(text, "4") != 0 && strcmp(text, "6") != 0)
        refuse_value(r, NET "force_ip_version", text, "0, 4 or 6");
    r->config->force_ip_version = text[0] - '0';
}

/* Reads the arbiters' hosts, which are separated by commas. Blanks around each are ignored. */
static void read_hosts(struct device_reading *r)
{
    const char *text = keys_text(r->keys, NET "host");
    struct device_config *config = r->config;

    if (text == NULL || *text == '\0') {
        refuse(r, NET "host is not set: name the arbiter");
        return;
    }
    while (r->err == Q_OK) {
        size_t length = strcspn(text, ",");
        const char *next = text + length;
        size_t begin = strspn(text, " \t");

        if (begin > length)
            begin = length;
        while (length > begin && (text[length - 1] == ' ' || text[length - 1] == '\t'))
            length--;
        if (length == begin) {
            refuse(r, NET "host contains an empty name");
            return;
        }
        if (length - begin > HOST_SIZE_MAX || !printable_is_plain(text + begin, length - begin)) {
            refuse(r, NET "host contains \"%.64s\", which is not the name or address of a host",
                   text + begin);
            return;
        }
        if (config->agent.host_count == AGENT_HOSTS_MAX) {
            refuse(r, NET "host lists more than %d hosts", AGENT_HOSTS_MAX);
            return;
        }
        config->host_list[config->agent.host_count] = strndup(text + begin, length - begin);
        if (config->host_list[config->agent.host_count] == NULL)
            r->err = Q_ERR_NO_MEMORY;
        else
            config->agent.host_count++;
        if (*next == '\0')
            return;
        text = next + 1;
    }
}

/*
 * Names an invisible character in a host, which would otherwise look like a failure of DNS. That is an error
 * only if no other host is left, because one arbiter of a group is enough for the vote.
 */
static void check_hosts(struct device_reading *r)
{
    char problem[DEVICE_CONFIG_ERR_SIZE] = "";
    bool has_usable = false;

    for (uint32_t i = 0; i < r->config->agent.host_count; i++) {
        const char *host = r->config->host_list[i];
        struct odd_blank odd = one_line_find_odd_blank(host);

        if (odd.size == 0)
            has_usable = true;
        else
            snprintf(problem, sizeof(problem),
                     NET "host contains %s in \"%.64s\": type that line again by hand", odd.name, host);
    }
    if (problem[0] != '\0' && has_usable)
        warn(r, "%s", problem);
    else if (problem[0] != '\0')
        refuse(r, "%s", problem);
}

static void read_port(struct device_reading *r)
{
    uint32_t port = ARBITER_PORT_DEFAULT;

    read_ranged(r, NET "port", 1, UINT16_MAX, &port);
    r->config->port = (uint16_t)port;
}

/*
 * Checks the votes of the device and the nodes. Under ffsplit each must have exactly one, because ffsplit
 * counts nodes while votequorum counts votes. If the two differ, the arbiter may vote for a partition that is
 * not quorate even with that vote, and so stop the whole cluster. quorum.votes does not matter: corosync
 * ignores it when there is a node list.
 */
static void check_votes(struct device_reading *r)
{
    const char *algorithm = wire_algorithm_name(r->config->agent.algorithm);
    uint64_t votes = 0;
    bool has_votes = keys_number(r->keys, "quorum.device.votes", KEY_U32, &votes);
    struct node_votes node;
    char text[DEVICE_CONFIG_ERR_SIZE];

    if (!device_algorithm_table[r->config->agent.algorithm].single_vote) {
        if (has_votes && votes == 0)
            warn(r, "quorum.device.votes is 0, so the arbiter's vote counts for nothing: remove that line");
        return;
    }
    if (!has_votes || votes != 1)
        refuse(r, "quorum.device.votes must be set to 1 for the algorithm %s", algorithm);
    if (!node_keys_find_unequal_votes(r->keys, &node))
        return;
    snprintf(text, sizeof(text),
             "node %u (%.64s) has %llu votes, but the algorithm %s works only if every node has exactly 1: "
             "a network partition could stop all nodes. Remove quorum_votes from the nodelist",
             node.node_id, node.name != NULL ? node.name : "no name", (unsigned long long)node.votes,
             algorithm);
    r->config->unequal_node = node.node_id;
    /* On a reload, only warn: a running device has to follow the node list that corosync has accepted. */
    if (r->limits->is_running)
        warn(r, "%s", text);
    else
        refuse(r, "%s", text);
}

/* ---- identity, times, nodes ---- */

static void read_identity(struct device_reading *r)
{
    const char *model = keys_text(r->keys, "quorum.device.model");
    const char *name = keys_text(r->keys, "totem.cluster_name");
    uint64_t number = 0;

    if (model == NULL)
        refuse(r, "the running corosync has no quorum.device section. If corosync.conf has one, run "
                  "corosync-cfgtool -R and start corosync-qdevice again; if the cluster is not to have a "
                  "device, stop corosync-qdevice");
    else if (strcmp(model, "net") != 0)
        refuse(r, "quorum.device.model is \"%.64s\": it must be net", model);
    if (!keys_number(r->keys, "runtime.votequorum.this_node_id", KEY_U32, &number) || number == 0)
        refuse(r, "runtime.votequorum.this_node_id is not set: is quorum.provider corosync_votequorum?");
    r->config->agent.node_id = (uint32_t)number;
    snprintf(r->config->agent.node_name, sizeof(r->config->agent.node_name), "%s",
             node_keys_name(r->keys, (uint32_t)number));
    if (name == NULL || *name == '\0') {
        refuse(r, "totem.cluster_name is not set: the arbiter identifies clusters by name");
        return;
    }
    if (strlen(name) > CLUSTER_NAME_SIZE_MAX)
        refuse(r, "totem.cluster_name is longer than %d bytes", CLUSTER_NAME_SIZE_MAX);
    r->config->cluster_name = copy(r, name);
    if (keys_number(r->keys, "quorum.wait_for_all", KEY_U8, &number))
        r->config->agent.wait_for_all = number == 1;
    r->config->agent.has_config_version = keys_number(r->keys, "totem.config_version", KEY_U64, &number);
    if (r->config->agent.has_config_version)
        r->config->agent.config_version = number;
}

static void read_times(struct device_reading *r)
{
    struct timing_input input = {.device_timeout_ms = TIMING_DEVICE_TIMEOUT_DEFAULT_MS,
                                 .sync_timeout_ms = TIMING_SYNC_TIMEOUT_DEFAULT_MS,
                                 .heartbeat_ms_min = r->limits->heartbeat_ms_min,
                                 .heartbeat_ms_max = r->limits->heartbeat_ms_max};
    uint64_t number;

    if (keys_number(r->keys, "runtime.config.totem.token", KEY_U32, &number))
        input.token_ms = (uint32_t)number;
    if (keys_number(r->keys, "runtime.config.totem.consensus", KEY_U32, &number))
        input.consensus_ms = (uint32_t)number;
    if (keys_number(r->keys, "quorum.device.timeout", KEY_U32, &number))
        input.device_timeout_ms = (uint32_t)number;
    if (keys_number(r->keys, "quorum.device.sync_timeout", KEY_U32, &number))
        input.sync_timeout_ms = (uint32_t)number;
    read_ranged(r, NET "connect_timeout", r->limits->connect_timeout_ms_min,
                r->limits->connect_timeout_ms_max, &input.connect_timeout_ms);
    timing_derive(&input, &r->config->agent.timing);
    r->config->sync_timeout_ms = input.sync_timeout_ms;
}

static void read_debug(struct device_reading *r)
{
    const char *text = keys_text(r->keys, "logging.logger_subsys.QDEVICE.debug");
    bool on = false;

    if (text == NULL)
        text = keys_text(r->keys, "logging.debug");
    if (text == NULL)
        return;
    if (strcasecmp(text, "trace") == 0)
        r->config->debug = DEVICE_DEBUG_TRACE;
    else if (text_parse_bool(text, &on))
        r->config->debug = on ? DEVICE_DEBUG_ON : DEVICE_DEBUG_OFF;
    else
        warn(r, "logging debug is \"%.64s\", which is not on, off or trace: treated as off", text);
}

/* ---- quorum.device.heuristics ---- */

static void read_mode(struct device_reading *r)
{
    const char *text = keys_text(r->keys, HEURISTICS "mode");

    if (!device_parse_heuristics_mode(text, &r->config->heuristics.mode))
        refuse_value(r, HEURISTICS "mode", text, "on, off or sync");
}

static bool add_exec(struct device_reading *r, const char *name, const char *command)
{
    struct heuristics_config *heuristics = &r->config->heuristics;
    struct heuristics_exec *execs =
        realloc(heuristics->execs, (heuristics->exec_count + 1) * sizeof(*heuristics->execs));

    if (execs == NULL)
        return false;
    heuristics->execs = execs;
    execs[heuristics->exec_count] = (struct heuristics_exec){strdup(name), strdup(command)};
    if (execs[heuristics->exec_count].name == NULL || execs[heuristics->exec_count].command == NULL) {
        free(execs[heuristics->exec_count].name);
        free(execs[heuristics->exec_count].command);
        return false;
    }
    for (char *c = execs[heuristics->exec_count++].command; *c != '\0'; c++)
        if (*c == '\n')
            *c = ' ';
    return true;
}

/* Refuses a heuristics command that cannot be parsed. Otherwise the mistake would show only when it runs. */
static void check_command(struct device_reading *r, const char *name, const char *command)
{
    struct command_line line;
    enum q_err err = command_line_parse(&line, command);

    if (err == Q_OK)
        command_line_fini(&line);
    else if (err == Q_ERR_NO_MEMORY)
        r->err = err;
    else if (err == Q_ERR_LIMIT)
        refuse(r, "%.128s has more than %d words", name, COMMAND_LINE_ARGUMENTS_MAX);
    else
        refuse(r, "%.128s is not a command: it is empty, ends with a backslash, or has an unclosed quote",
               name);
}

static void read_execs(struct device_reading *r)
{
    static const char prefix[] = HEURISTICS "exec_";

    for (size_t i = 0; i < r->keys->count && r->err == Q_OK; i++) {
        const struct key *key = &r->keys->items[i];
        const char *name = key->name + sizeof(prefix) - 1;

        if (strncmp(key->name, prefix, sizeof(prefix) - 1) != 0)
            continue;
        if (key->type != KEY_TEXT || *name == '\0' || strchr(name, '.') != NULL) {
            warn(r, "%.128s is not a command: ignored", key->name);
            continue;
        }
        if (r->config->heuristics.exec_count == r->limits->heuristics_execs_max)
            refuse(r, "there are more than %u commands " HEURISTICS "exec_NAME (heuristics_max_execs)",
                   r->limits->heuristics_execs_max);
        else if (!add_exec(r, name, key->text))
            r->err = Q_ERR_NO_MEMORY;
        else
            check_command(r, key->name,
                          r->config->heuristics.execs[r->config->heuristics.exec_count - 1].command);
    }
}

/*
 * Derives the default times of the heuristics. Defaults need not lie within the ranges for explicit values
 * (spec section 5.3), but they must not be 0. Otherwise runs would follow one another without a pause, and
 * each would time out at once.
 */
static void derive_heuristics_times(struct device_reading *r)
{
    struct heuristics_config *heuristics = &r->config->heuristics;
    uint32_t device_timeout_ms = r->config->agent.timing.device_timeout_ms;
    uint32_t interval_ms = device_timeout_ms < UINT32_MAX / 3 ? 3 * device_timeout_ms : UINT32_MAX;

    heuristics->timeout_ms = MAX(1, device_timeout_ms / 2);
    heuristics->sync_timeout_ms = MAX(1, r->config->sync_timeout_ms / 2);
    heuristics->interval_ms = MAX(r->limits->heuristics_interval_ms_min, interval_ms);
}

static void read_heuristics(struct device_reading *r)
{
    struct heuristics_config *heuristics = &r->config->heuristics;
    const struct device_limits *limits = r->limits;

    read_mode(r);
    derive_heuristics_times(r);
    read_ranged(r, HEURISTICS "timeout", limits->heuristics_timeout_ms_min, limits->heuristics_timeout_ms_max,
                &heuristics->timeout_ms);
    read_ranged(r, HEURISTICS "sync_timeout", limits->heuristics_timeout_ms_min,
                limits->heuristics_timeout_ms_max, &heuristics->sync_timeout_ms);
    read_ranged(r, HEURISTICS "interval", limits->heuristics_interval_ms_min,
                limits->heuristics_interval_ms_max, &heuristics->interval_ms);
    read_execs(r);
    r->config->agent.heuristics_active = heuristics->mode != HEURISTICS_OFF && heuristics->exec_count > 0;
    if (r->config->agent.heuristics_active)
        r->config->agent.heuristics_ms = timing_heuristics_ms(
            &r->config->agent.timing, MAX(heuristics->timeout_ms, heuristics->sync_timeout_ms));
    if (heuristics->mode != HEURISTICS_OFF && heuristics->exec_count == 0)
        warn(r, HEURISTICS "mode is set, but there is no command exec_NAME: heuristics are off");
}

/* ---- the whole configuration ---- */

static bool is_unknown(const char *name)
{
    static const char *const known[] = {"model",
                                        "votes",
                                        "timeout",
                                        "sync_timeout",
                                        "net.algorithm",
                                        "net.connect_timeout",
                                        "net.force_ip_version",
                                        "net.host",
                                        "net.keep_active_partition_tie_breaker",
                                        "net.port",
                                        "net.stale_node",
                                        "net.tie_breaker",
                                        "net.tls",
                                        "net.without_arbiter",
                                        "heuristics.interval",
                                        "heuristics.mode",
                                        "heuristics.sync_timeout",
                                        "heuristics.timeout"};
    static const char section[] = "quorum.device.", exec[] = HEURISTICS "exec_";

    if (strncmp(name, section, strlen(section)) != 0 || strncmp(name, exec, strlen(exec)) == 0)
        return false;
    for (size_t i = 0; i < ARRAY_COUNT(known); i++) {
        if (strcmp(name + strlen(section), known[i]) == 0)
            return false;
    }
    return true;
}

/* Finds settings that have no effect. They only cause a warning, since upstream's device accepts them. */
static void find_mistakes(const struct keys *keys, struct device_config *config)
{
    uint32_t favourite = config->agent.tie_breaker.node_id;
    bool is_listed = config->agent.tie_breaker.mode != WIRE_TIE_BREAKER_NODE_ID;

    for (uint32_t i = 0; i < config->agent.node_count; i++)
        is_listed = is_listed || config->node_list[i].node_id == favourite;
    if (!is_listed)
        snprintf(config->mistake, sizeof(config->mistake),
                 NET "tie_breaker names node %u, which is not in the node list", favourite);
    for (size_t i = 0; i < keys->count; i++) {
        if (is_unknown(keys->items[i].name))
            snprintf(config->mistake, sizeof(config->mistake),
                     "%.*s has no effect: it is misspelt, or in the wrong section",
                     (int)strcspn(keys->items[i].name, " ="), keys->items[i].name);
    }
}

static void point_agent_at_copies(struct device_config *config)
{
    config->agent.cluster_name = config->cluster_name;
    config->agent.nodes = config->node_list;
    config->agent.port = config->port;
    config->agent.ip_version = config->force_ip_version;
    for (size_t i = 0; i < config->agent.host_count; i++)
        config->agent.hosts[i] = config->host_list[i];
}

enum q_err device_config_parse(const struct keys *keys, const struct device_limits *limits,
                               struct device_config *config, struct q_failure *why)
{
    struct device_reading r = {.keys = keys, .limits = limits, .config = config, .why = why, .err = Q_OK};
    struct q_failure nodes_why;
    enum q_err err;

    memset(config, 0, sizeof(*config));
    why->text[0] = '\0';
    read_identity(&r);
    read_times(&r);
    read_algorithm(&r);
    read_tie_breaker(&r);
    read_tls(&r);
    read_keep_active(&r);
    read_without_arbiter(&r);
    read_stale_node(&r);
    read_force_ip_version(&r);
    read_hosts(&r);
    check_hosts(&r);
    read_port(&r);
    check_votes(&r);
    read_debug(&r);
    read_heuristics(&r);
    err = node_keys_parse(keys, &config->node_list, &config->agent.node_count, &nodes_why);
    if (err == Q_ERR_INVALID)
        refuse(&r, "%s", nodes_why.text);
    else if (err != Q_OK)
        r.err = err;
    check_outlives_arbiter(&r);
    if (r.err != Q_OK) {
        device_config_fini(config);
        return r.err;
    }
    point_agent_at_copies(config);
    find_mistakes(keys, config);
    return Q_OK;
}

void device_config_fini(struct device_config *config)
{
    free(config->cluster_name);
    free(config->node_list);
    for (size_t i = 0; i < AGENT_HOSTS_MAX; i++)
        free(config->host_list[i]);
    for (uint32_t i = 0; i < config->heuristics.exec_count; i++) {
        free(config->heuristics.execs[i].name);
        free(config->heuristics.execs[i].command);
    }
    free(config->heuristics.execs);
    memset(config, 0, sizeof(*config));
}

uint32_t device_config_quorum_digest(const struct keys *keys)
{
    static const struct {
        const char *name;
        enum key_type type;
        uint32_t if_absent;
    } settings[] = {
        {"quorum.two_node", KEY_U8, 0},
        {"quorum.wait_for_all", KEY_U8, 0},
        {"quorum.auto_tie_breaker", KEY_U8, 0},
        {"quorum.last_man_standing", KEY_U8, 0},
        {"quorum.allow_downscale", KEY_U8, 0},
        {"quorum.device.votes", KEY_U32, 0},
        {"quorum.device.timeout", KEY_U32, TIMING_DEVICE_TIMEOUT_DEFAULT_MS},
        {"quorum.device.sync_timeout", KEY_U32, TIMING_SYNC_TIMEOUT_DEFAULT_MS},
    };
    uint64_t hash = HASH_START;

    for (size_t i = 0; i < ARRAY_COUNT(settings); i++) {
        uint64_t value;
        char text[16]; /* unlike the number's bytes, its text is the same on every architecture */

        if (!keys_number(keys, settings[i].name, settings[i].type, &value))
            value = settings[i].if_absent;
        snprintf(text, sizeof(text), "%u ", (uint32_t)value);
        hash = hash_bytes(hash, text, strlen(text));
    }
    return (uint32_t)(hash % UINT32_MAX) + 1;
}
