/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/trace/commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "tests/trace/devices.h"
#include "tests/trace/words.h"

#define DEFAULT_HEARTBEAT_MS 8000

/* `cluster NAME ALGORITHM TIE-BREAKER [KEY=VALUE...]` defines a cluster, and the defaults for its INITs. */
static bool run_cluster(struct world *world, struct script_line *line)
{
    struct world_cluster *cluster = &world->clusters[world->cluster_count];

    if (line->word_count < 4 || world->cluster_count == WORLD_CLUSTERS_MAX) {
        return false;
    }
    world->cluster_count++;
    snprintf(cluster->name, sizeof(cluster->name), "%s", line->words[1]);
    cluster->init.heartbeat_ms = DEFAULT_HEARTBEAT_MS;
    cluster->init.supported_messages = (struct wire_bytes){NULL, 1};
    cluster->init.supported_options = (struct wire_bytes){NULL, 1};
    for (unsigned i = 4; i < line->word_count; i++) {
        if (!read_init_word(line->words[i], &cluster->init, &cluster->present)) {
            return false;
        }
        if (strcmp(line->words[i], "ours") == 0) {
            world->has_our_devices = true;
            world->settings.tls = WIRE_TLS_REQUIRED;
        }
    }
    return read_algorithm(line->words[2], &cluster->init.algorithm) &&
           read_tie_breaker(line->words[3], &cluster->init.tie_breaker);
}

/* `settings KEY=VALUE...` changes the arbiter's settings. It must come before the first connection. */
static bool run_settings(struct world *world, struct script_line *line)
{
    struct arbiter_settings *settings = &world->settings;

    for (unsigned i = 1; i < line->word_count; i++) {
        const char *value;

        if ((value = value_of(line->words[i], "tls")) != NULL) {
            settings->tls = strcmp(value, "req") == 0  ? WIRE_TLS_REQUIRED
                            : strcmp(value, "on") == 0 ? WIRE_TLS_SUPPORTED
                                                       : WIRE_TLS_UNSUPPORTED;
        } else if ((value = value_of(line->words[i], "client_cert")) != NULL) {
            settings->client_cert_required = strcmp(value, "on") == 0;
        } else if ((value = value_of(line->words[i], "strict")) != NULL) {
            settings->strict = strcmp(value, "on") == 0;
        } else if ((value = value_of(line->words[i], "shared")) != NULL) {
            settings->shared = strcmp(value, "on") == 0;
        } else if ((value = value_of(line->words[i], "kap")) != NULL) {
            settings->keep_active_partition = strcmp(value, "on") == 0;
        } else if ((value = value_of(line->words[i], "dpd")) != NULL) {
            settings->dpd_enabled = strcmp(value, "on") == 0;
        } else if ((value = value_of(line->words[i], "clients_max")) != NULL) {
            settings->clients_max = (uint32_t)strtoul(value, NULL, 10);
        } else if ((value = value_of(line->words[i], "nodes_max")) != NULL) {
            settings->nodes_per_cluster_max = (uint32_t)strtoul(value, NULL, 10);
        } else {
            return false;
        }
    }
    return true;
}

static struct world_conn *node_conn(struct world *world, uint32_t node_id)
{
    char label[WORLD_LABEL_SIZE];

    snprintf(label, sizeof(label), "n%" PRIu32, node_id);
    return world_conn(world, label);
}

static void join_silently(struct world *world, uint32_t node_id, const char *config,
                          const struct script_line *line)
{
    char on[] = "on";
    char *words[] = {on};
    struct act act = {.world = world, .conn = node_conn(world, node_id), .words = words, .verb_rest = config};

    do_joins(&act);
    if (strcmp(line->words[line->word_count - 1], "kap") == 0 || act.conn->is_ours) {
        act.word_count = 1;
        do_kap(&act);
    }
    do_config(&act);
}

/* `together {1,2}@1.8 [pass|fail] [kap]` makes the nodes join, report this ring and get an ACK, silently. */
static bool run_together(struct world *world, struct script_line *line)
{
    static struct wire_node_list list; /* too large for the stack */
    char *nodes = world->clusters[0].nodes;
    const char *rest;
    bool good = true;

    snprintf(nodes, sizeof(world->clusters[0].nodes), "%.*s", (int)strcspn(line->words[1], "@"),
             line->words[1]);
    if (!read_nodes(nodes, &list, &rest)) {
        return false;
    }
    world->quiet = true;
    for (uint32_t i = 0; i < list.node_count; i++) {
        join_silently(world, list.nodes[i].node_id, nodes, line);
    }
    for (uint32_t i = 0; i < list.node_count; i++) {
        struct act act = {.world = world,
                          .conn = node_conn(world, list.nodes[i].node_id),
                          .words = line->words + 2,
                          .verb_rest = line->words[1]};

        act.word_count = line->word_count > 2 && strcmp(line->words[2], "kap") != 0;
        good = good && do_membership(&act);
    }
    world->quiet = false;
    for (uint32_t i = 0; i < list.node_count && good; i++) {
        const struct world_conn *conn = node_conn(world, list.nodes[i].node_id);

        good = conn->vote == WIRE_VOTE_ACK || conn->cluster->init.algorithm == WIRE_ALGORITHM_TEST;
    }
    return good;
}

/* `split {1,2}@1.12 {3,4}@3.12` makes the nodes report these rings, and confirm any NACK, silently. */
static bool run_split(struct world *world, struct script_line *line)
{
    static struct wire_node_list list; /* too large for the stack */
    const char *rest;
    bool good = true;

    world->quiet = true;
    for (unsigned i = 1; i < line->word_count && good; i++) {
        good = read_nodes(line->words[i], &list, &rest);
        for (uint32_t j = 0; j < list.node_count && good; j++)
            good = do_membership(&(struct act){.world = world,
                                               .conn = node_conn(world, list.nodes[j].node_id),
                                               .verb_rest = line->words[i]});
    }
    for (struct world_conn *conn = world->conns; conn < world->conns + world->conn_count; conn++)
        if (conn->ready && conn->vote == WIRE_VOTE_NACK)
            do_confirm(&(struct act){.world = world, .conn = conn});
    world->quiet = false;
    return good;
}

/* `nodes {1,2}` sets the configured node list that the verb `arrives` sends from now on. */
static bool run_nodes(struct world *world, struct script_line *line)
{
    snprintf(world->clusters[0].nodes, sizeof(world->clusters[0].nodes), "%s",
             line->words[line->word_count - 1]);
    return line->word_count == 2;
}

static bool run_time(struct world *world, struct script_line *line)
{
    uint64_t duration_ms;

    if (line->word_count != 2 || !read_duration(line->words[1], &duration_ms)) {
        return false;
    }
    world->timed = true;
    world_pass_time(world, duration_ms);
    world->timed = false;
    return true;
}

static bool read_persist_result(const char *text, enum arbiter_persist_result *result)
{
    static const char *const names[] = {"done", "volatile", "failed"};

    for (unsigned i = 0; i < 3; i++) {
        if (strcmp(text, names[i]) == 0) {
            *result = (enum arbiter_persist_result)i;
            return true;
        }
    }
    return false;
}

/* `records manual|done|volatile|failed` sets the outcome of all further writes of grant records. */
static bool run_records(struct world *world, struct script_line *line)
{
    world->manual_record = line->word_count == 2 && strcmp(line->words[1], "manual") == 0;
    return world->manual_record ||
           (line->word_count == 2 && read_persist_result(line->words[1], &world->persist_result));
}

/* `persisted done|volatile|failed` completes the latest write of a grant record with this outcome. */
static bool run_persisted(struct world *world, struct script_line *line)
{
    enum arbiter_persist_result result;

    if (line->word_count != 2 || !read_persist_result(line->words[1], &result)) {
        return false;
    }
    world_persisted(world, result);
    return true;
}

/* `written` stores the latest grant record without telling the arbiter, as if it crashed just then. */
static bool run_written(struct world *world, struct script_line *line)
{
    (void)line;
    world_put_record(world);
    return true;
}

/* `restart kept|lost` restarts the arbiter, with or without its grant records. */
static bool run_restart(struct world *world, struct script_line *line)
{
    bool lost = line->word_count == 2 && strcmp(line->words[1], "lost") == 0;

    world_restart(world, lost ? WORLD_RECORDS_LOST : WORLD_RECORDS_KEPT);
    return lost || (line->word_count == 2 && strcmp(line->words[1], "kept") == 0);
}

/* Returns the command's text after its first word, and sets *cluster to the arbiter's first cluster. */
static const char *argument_text(struct world *world, struct script_line *line,
                                 const struct cluster **cluster)
{
    const struct world_cluster *named = &world->clusters[0];
    const char *text = line->command + strlen(line->words[0]);

    *cluster = world_arbiter_cluster(world, named);
    return text + strspn(text, " ");
}

/* `why TEXT` asserts that the reason for the current verdict is exactly TEXT. */
static bool run_why(struct world *world, struct script_line *line)
{
    const struct cluster *cluster;
    const char *text = argument_text(world, line, &cluster);

    if (cluster != NULL && strcmp(cluster->verdict.reason, text) == 0) {
        return true;
    }
    printf("# the reason is: %s\n", cluster != NULL ? cluster->verdict.reason : "(no cluster)");
    return false;
}

/* `waiting TEXT` asserts that the arbiter's reason for waiting contains TEXT, or is empty for "nothing". */
static bool run_waiting(struct world *world, struct script_line *line)
{
    const struct cluster *cluster;
    const char *text = argument_text(world, line, &cluster);
    const char *waiting = cluster != NULL ? cluster->waiting_for : "";

    if (strcmp(text, "nothing") == 0 ? waiting[0] == '\0' : strstr(waiting, text) != NULL) {
        return true;
    }
    printf("# waited for is: %s\n", waiting);
    return false;
}

/* `holders 1 2` asserts that exactly these nodes may be holding the vote. */
static bool run_holders(struct world *world, struct script_line *line)
{
    const struct cluster *cluster;
    const char *text = argument_text(world, line, &cluster);
    char holders[128] = "";

    for (const struct member *m = cluster != NULL ? cluster->members : NULL; m != NULL; m = m->next) {
        size_t used = strlen(holders);
        if (m->grant.state != GRANT_NONE) {
            snprintf(holders + used, sizeof(holders) - used, "%s%" PRIu32, used > 0 ? " " : "", m->node_id);
        }
    }
    if (strcmp(holders, strcmp(text, "nobody") == 0 ? "" : text) == 0) {
        return true;
    }
    printf("# holders are: %s\n", holders);
    return false;
}

/* `disk works|fails|hangs|copied|restored|wiped` changes the arbiter's disk. */
static bool run_disk(struct world *world, struct script_line *line)
{
    const char *word = line->words[line->word_count - 1];
    struct disks *disks = &world->disks;

    if (strcmp(word, "works") == 0)
        disks->state = DISK_WORKS;
    else if (strcmp(word, "fails") == 0)
        disks->state = DISK_FAILS;
    else if (strcmp(word, "hangs") == 0)
        disks->state = DISK_HANGS;
    else if (strcmp(word, "copied") == 0)
        disks_copy(&disks->copy, &disks->saved);
    else if (strcmp(word, "restored") == 0)
        disks_copy(&disks->saved, &disks->copy);
    else if (strcmp(word, "wiped") == 0)
        q_buf_reset(&disks->saved);
    else
        return false;
    world_finish_writes(world);
    return true;
}

/* `saved TEXT` asserts that the durable record on the arbiter's disk is exactly TEXT. */
static bool run_saved(struct world *world, struct script_line *line)
{
    const struct cluster *cluster;
    char saved[WORLD_OUTPUT_SIZE];

    disks_describe(&world->disks, &world->disks.saved, saved, sizeof(saved));
    if (strcmp(saved, argument_text(world, line, &cluster)) == 0)
        return true;
    printf("# saved is: %s\n", saved);
    return false;
}

/* `current 1,2` or `current none` asserts which nodes the durable record lists as having current data. */
static bool run_current(struct world *world, struct script_line *line)
{
    struct grant_record record;
    char nodes[64];

    (void)grant_record_decode(&record, q_buf_bytes(&world->disks.saved), world->disks.saved.size);
    node_set_text(&record.agreement.freshness.current, nodes, sizeof(nodes));
    grant_record_fini(&record);
    if (strcmp(nodes, line->words[line->word_count - 1]) == 0)
        return true;
    printf("# current are: %s\n", nodes);
    return false;
}

/* `logged COUNT TEXT` asserts that the arbiter has logged TEXT this many times so far. */
static bool run_logged(struct world *world, struct script_line *line)
{
    const uint8_t *at = q_buf_bytes(&world->log), *end = at + world->log.size;
    char *text;
    unsigned long expected = strtoul(line->command + strlen("logged"), &text, 10), count = 0;

    if (line->word_count < 3)
        return false;
    text++;
    for (; (at = memmem(at, (size_t)(end - at), text, strlen(text))) != NULL; at++)
        count++;
    if (count != expected)
        printf("# that was logged %lu times\n", count);
    return count == expected;
}

/*
 * Formats, as key=value fields, the values that the arbiter keeps only for its status. Times are relative to
 * now.
 */
static void describe_status(const struct cluster *cluster, uint64_t now_ms, char line[FIELDS_SIZE])
{
    fields_add(line, "decided_ms_ago=%" PRIu64 " lacked_record=%d warning=%d", now_ms - cluster->decided_ms,
               cluster->lacked_record, cluster->warning[0] != '\0');
    if (cluster->waiting_until_ms == ARBITER_NEVER)
        fields_add(line, "wait_ms=unknown");
    else
        fields_add(line, "wait_ms=%" PRIu64, cluster->waiting_until_ms - now_ms);
    fields_add(line, "duplicate=%u duplicate_ms_ago=%" PRIu64, cluster->duplicate.node_id,
               now_ms - cluster->duplicate.seen_ms);
    fields_add(line, "newer=%u", fields_number(cluster->verdict.cause, "newer"));
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        fields_add(line, "n%u.latest=%s", m->node_id, wire_vote_name(m->vote.latest));
        fields_add(line, "n%u.restored=%d", m->node_id, m->grant.restored);
        fields_add(line, "n%u.expected_votes=%u", m->node_id, m->reported.expected_votes);
    }
}

/* `status KEY VALUE` asserts one of the fields of describe_status(). */
static bool run_status(struct world *world, struct script_line *line)
{
    const struct cluster *cluster = world_arbiter_cluster(world, &world->clusters[0]);
    char status[FIELDS_SIZE] = "";

    if (cluster != NULL)
        describe_status(cluster, world->now_ms, status);
    if (line->word_count == 3 && fields_is(status, line->words[1], line->words[2]))
        return true;
    printf("# the status is: %s\n", status);
    return false;
}

static bool run_show(struct world *world, struct script_line *line)
{
    world->shows_agreement = strcmp(line->command, "show agreement") == 0;
    return world->shows_agreement;
}

static bool run_confirm_off(struct world *world, struct script_line *line)
{
    world_confirm_off(world, (uint32_t)strtoul(line->words[line->word_count - 1], NULL, 10));
    return line->word_count == 2;
}

/* `recorded` marks the scenario as a recording from a running arbiter (qnetd/server/history.h). */
static bool run_recorded(struct world *world, struct script_line *line)
{
    (void)line;
    world->recorded = true;
    return true;
}

/* `whole` ends the preamble of a recording: all nodes are now connected and have the vote. */
static bool run_whole(struct world *world, struct script_line *line)
{
    (void)line;
    world->whole = true;
    return world->recorded;
}

/* `decided TEXT` adds a recorded decision. All are compared at the end, since real timers may run late. */
static bool run_decided(struct world *world, struct script_line *line)
{
    text_append(&world->expected, "%s\n", line->command + strlen("decided "));
    return world->whole;
}

static const struct {
    const char *name;
    bool (*run)(struct world *world, struct script_line *line);
} commands[] = {
    {"cluster", run_cluster},   {"settings", run_settings},
    {"together", run_together}, {"time", run_time},
    {"records", run_records},   {"persisted", run_persisted},
    {"written", run_written},   {"restart", run_restart},
    {"why", run_why},           {"waiting", run_waiting},
    {"holders", run_holders},   {"recorded", run_recorded},
    {"whole", run_whole},       {"decided", run_decided},
    {"nodes", run_nodes},       {"split", run_split},
    {"disk", run_disk},         {"saved", run_saved},
    {"logged", run_logged},     {"show", run_show},
    {"status", run_status},     {"confirm-off", run_confirm_off},
    {"current", run_current},
};

bool run_command(struct world *world, struct script_line *line)
{
    const char *word = line->words[0];

    if (word[strlen(word) - 1] == ':') {
        return run_device(world, line);
    }
    for (size_t i = 0; i < ARRAY_COUNT(commands); i++) {
        if (strcmp(word, commands[i].name) == 0) {
            return commands[i].run(world, line);
        }
    }
    return false;
}
