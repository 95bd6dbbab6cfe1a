/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/cases/given.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/array.h"
#include "common/os/clock.h"
#include "common/probe/probe.h"
#include "common/probe/service_log.h"
#include "common/probe/tracker.h"
#include "quorate/logic/words/service_history.h"
#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/words/events.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/services.h"

#define NOW 1800000000 /* 2027-01-15T08:00:00Z */
#define EXTENDED_S 299 /* whole seconds that are left of a lease of five minutes */
#define SERVED_MAX 1000
#define SERVED_NODES_MAX 32

#define SET(text, ...) ((text)[0] = '\0', SAY(text, __VA_ARGS__))

struct facts facts;
struct restore_plan restore;

static struct history history;
static struct revocations revoked_now, revoked_then;
static char options_now[FACTS_TEXT_SIZE], options_then[FACTS_TEXT_SIZE];
static char members[GIVEN_TEXT_SIZE]; /* the JSON members of the probe's answer */
static char replaced[FACTS_TEXT_SIZE], replacement[FACTS_TEXT_SIZE];

/* ---- words and numbers ---- */

/* Takes the next word, which may be in double quotes. Returns "" at the end of the line. */
static char *word(char **rest)
{
    bool is_quoted = **rest == '"';
    char *start = *rest + is_quoted, *end = start + strcspn(start, is_quoted ? "\"" : " ");

    *rest = *end != '\0' ? end + 1 + strspn(end + 1, " ") : end;
    *end = '\0';
    return start;
}

static int64_t number(const char *text)
{
    static const struct {
        const char *name;
        int64_t value;
    } constants[] = {{"yes", 1},
                     {"no", 0},
                     {"unknown", ENCRYPTION_UNKNOWN},
                     {"forever", WIRE_FOREVER_S},
                     {"silent", SOURCE_SILENT},
                     {"absent", SOURCE_ABSENT},
                     {"denied", SOURCE_DENIED},
                     {"refuses", SOURCE_REFUSES},
                     {"waiting", CHANGE_WAITING},
                     {"failed", CHANGE_FAILED},
                     {"unfinished", CHANGE_UNFINISHED},
                     {"unknown_ca", RESTORE_CA_UNKNOWN},
                     {"rollover", RESTORE_CA_ROLLOVER},
                     {"replaced_ca", RESTORE_CA_REPLACED},
                     {"other_ca", RESTORE_CA_OTHER}};
    char *unit;
    int64_t value = strtoll(text, &unit, 10);

    for (size_t i = 0; i < ARRAY_COUNT(constants); i++)
        if (strcmp(text, constants[i].name) == 0)
            return constants[i].value;
    if (strcmp(unit, "d") == 0)
        return NOW + value * DAY_S;
    if (strcmp(unit, "s") == 0)
        return NOW + value;
    if (unit == text || *unit != '\0')
        errx(1, "\"%s\" is not a number", text);
    return value;
}

/* ---- FIELD = VALUE ---- */

struct field {
    const char *name;
    void *place;
    size_t size;
    bool is_text;
};

/* clang-format off */
#define FIELD(name, place) {name, &(place), sizeof(place), _Generic(place, char *: true, default: false)}
#define FACT(member) FIELD(#member, facts.member)
#define NODE(member) FIELD("n1." #member, facts.core.nodes[0].member), \
                     FIELD("n2." #member, facts.core.nodes[1].member), \
                     FIELD("n3." #member, facts.core.nodes[2].member)
#define LINK(member) NODE(links[0].member), NODE(links[1].member)
#define BOOT(problem) FIELD(#problem, facts.examination.boot.found[problem][0].evidence), \
                      FIELD(#problem ".subject", facts.examination.boot.found[problem][0].subject)
#define STORE(member) FACT(examination.node_store.member), FACT(examination.arbiter_store.member)
#define RESTORE(member) FIELD("restore." #member, restore.member)

/* Add a field of facts.h when a case needs it. */
static const struct field fields[] = {
    FACT(host), FACT(core_is_manual), FACT(key_is_public), FACT(without_real_time), FACT(clock_is_free),
    FACT(purge_copies[0]), FACT(purge_copies[1]), FACT(file.known),
    FACT(without_locked_memory), FACT(silenced_count), FACT(pacemaker_is_manual), FACT(clock_is_unknown),
    FACT(corosync_started), FACT(has_pacemaker_unit),

    FACT(core.quorate), FACT(core.quorum), FACT(core.expected_votes), FACT(core.waits_for_all),
    FACT(core.counts_votes), FACT(core.auto_tie_breaker), FACT(core.two_node), FACT(core.loopback_name),
    FACT(core.loopback_address), FACT(core.reload_refused), FACT(core.reload_error),
    FACT(core.interfaces[1].name), FACT(core.interfaces[1].mtu), FACT(core.ring.messages),
    FACT(core.ring.sent_again), FACT(core.ring.token_ms), FACT(core.ring.consensus_ms),
    FACT(core.ring.pause_ms), FACT(core.ring.tokens_lost), FACT(core.device_votes),

    NODE(name), NODE(votes), NODE(configured_votes), NODE(config_version), NODE(has_device),
    NODE(has_device_vote), NODE(has_registered_device),
    LINK(known), LINK(up), LINK(is_one_way), LINK(down_count), LINK(mtu),
    NODE(left_without_device), NODE(is_unseen),
    LINK(latency_us), LINK(address),

    FACT(device.state), FACT(device.connected), FACT(device.is_ours), FACT(device.arbiter_is_ours),
    FIELD("device.cause", facts.device.cause.line),
    FACT(device.presence), FACT(device.presence_since), FACT(device.extended_left_s), FACT(device.promised),
    FACT(device.elected), FACT(device.votes_yes), FACT(device.was_closed_cleanly),
    FACT(device.arbiter_is_local), FACT(device.has_agreement), FACT(device.weight.is_known),
    FACT(core.wait_for_all), FACT(core.default_encryption),
    FACT(device.weights.count), FACT(device.weights.values[1]), FACT(device.is_busy), FACT(arbiter.is_busy),
    FACT(device_unit.starts_at_boot),

    FACT(certificate.not_before), FACT(certificate.not_after),

    FACT(arbiter.is_ours), FACT(arbiter.was_stopped), FACT(arbiter.address), FACT(arbiter.port),
    FACT(arbiter.state), FACT(arbiter.has_data_dir), FACT(arbiter.not_after),
    FACT(arbiter.unit.starts_at_boot), FACT(arbiter.etcd_problem), FACT(arbiter.group_warning),

    FACT(core.settings.is_complete),
    FACT(change.state), FACT(change.is_running), FACT(change.command), FACT(change.detail),
    FACT(notify.count), FACT(notify.ignored), FACT(notify.failing), FACT(services.is_cached),

    FACT(proxmox.is_here), FACT(proxmox.files_differ), FACT(proxmox.shared_version), FACT(proxmox.spaced_key),
    FACT(proxmox.locked_s), FACT(proxmox.device_stops_early),

    FACT(examination.timed_out), FACT(examination.arbiter_interface),
    FACT(examination.arbiter_access.lacks_user), FACT(examination.arbiter_access.unreadable),
    STORE(exposed), STORE(contents.problem), STORE(contents.not_after), STORE(contents.ca_not_after),
    STORE(contents.is_in_rollover), STORE(contents.is_unsuitable), STORE(contents.is_repairable),
    FACT(examination.tested.failures), FACT(examination.tested.ahead_s),
    FACT(examination.tested.guest.host), FACT(examination.tested.guest.name),

    BOOT(BOOT_FILE_INVALID), BOOT(BOOT_KEY_MISSING), BOOT(BOOT_KEY_CHANGED), BOOT(BOOT_NAME), BOOT(BOOT_PORT),
    BOOT(BOOT_DIRECTORY), BOOT(BOOT_HEURISTIC), BOOT(BOOT_PROGRAM), BOOT(BOOT_MASKED), BOOT(BOOT_OPTIONS),
    BOOT(BOOT_OLD_VERSION), BOOT(BOOT_SKIPPED_LINE),
    FACT(examination.boot.found[BOOT_DIRECTORY][1].subject),
    FACT(examination.boot.found[BOOT_DIRECTORY][1].evidence),

    RESTORE(ca), RESTORE(has_unread_revocations),
    RESTORE(has_newer_records), RESTORE(has_expired), RESTORE(has_data_dir), RESTORE(has_unit),
    FIELD("restore.options_now", options_now), FIELD("restore.options_then", options_then),
    FIELD("history.is_recorded", history.is_recorded),
};
/* clang-format on */

static void assign(const char *name, char *value)
{
    const struct field *field = fields;

    while (strcmp(field->name, name) != 0)
        if (++field == fields + ARRAY_COUNT(fields))
            errx(1, "given.c lists no field %s", name);
    if (field->is_text)
        snprintf(field->place, field->size, "%s", value[0] == '"' ? word(&value) : value);
    else if (field->size == sizeof(bool))
        *(bool *)field->place = number(value);
    else if (field->size == sizeof(uint32_t))
        *(uint32_t *)field->place = (uint32_t)number(value);
    else
        *(int64_t *)field->place = number(value);
    facts.device.cause = cause_read(facts.device.cause.line);
}

/* ---- corosync.conf ---- */

static void set_value(struct config_file_facts *conf, struct settings_facts *settings, const char *key,
                      const char *value)
{
    settings_add(settings, key, value);
    for (int i = 0; i < CONF_KEY_COUNT; i++)
        if (strcmp(key, conf_key_names[i]) == 0)
            SET(conf->value[i], "%s", value);
}

static void configure(const char *key, const char *value)
{
    set_value(&facts.file, &facts.file_settings, key, value);
    set_value(&facts.core.running, &facts.core.settings, key, value);
}

static void on_conf(char *rest)
{
    const char *key = word(&rest);

    configure(key, rest);
}

static void on_file(char *rest)
{
    const char *key = word(&rest);

    set_value(&facts.file, &facts.file_settings, key, rest);
}

static void on_edit(char *rest)
{
    for (char *at = rest; (at = strchr(at, ';')) != NULL;)
        *at = '\n';
    SET(replaced, "%s", word(&rest));
    SET(replacement, "%s", word(&rest));
}

/* Opens a section, and writes its own keys. */
static void put_section(char *text, const char *name, const char *path)
{
    const struct settings_facts *settings = &facts.file_settings;
    size_t length = strlen(path);

    words_add(text, GIVEN_TEXT_SIZE, "%s {\n", name);
    for (const char *key = NULL; (key = settings_next(settings, key)) != NULL;)
        if (strncmp(key, path, length) == 0 && strchr(key + length, '.') == NULL)
            words_add(text, GIVEN_TEXT_SIZE, "  %s: %s\n", key + length, settings_get(settings, key));
}

void given_conf(char text[GIVEN_TEXT_SIZE])
{
    char plain[GIVEN_TEXT_SIZE] = "";
    const char *at;

    put_section(plain, "totem", "totem.");
    SAY(plain, "}\nnodelist {\n");
    for (uint32_t i = 0; i < facts.core.node_count; i++) {
        char path[32];

        SET(path, "nodelist.node.%u.", i);
        put_section(plain, "node", path);
        SAY(plain, "}\n");
    }
    SAY(plain, "}\n");
    put_section(plain, "quorum", "quorum.");
    if (facts_device_is_configured(&facts)) {
        put_section(plain, "device", "quorum.device.");
        put_section(plain, "net", "quorum.device.net.");
        SAY(plain, "}\n}\n");
    }
    SAY(plain, "}\n");
    at = strstr(plain, replaced);
    if (at == NULL)
        errx(1, "corosync.conf has no \"%s\"", replaced);
    text[0] = '\0';
    words_add(text, GIVEN_TEXT_SIZE, "%.*s%s%s", (int)(at - plain), plain, replacement,
              at + strlen(replaced));
}

/* ---- a node ---- */

static void count_votes(void)
{
    struct core_facts *core = &facts.core;

    core->expected_votes = core->own_expected_votes = core->node_count + core->device_votes;
    core->total_votes = facts.device.votes_yes ? core->device_votes : 0;
    for (uint32_t i = 0; i < core->node_count; i++)
        core->total_votes += core->nodes[i].is_member;
    core->quorum = core->two_node && core->total_votes <= 2 ? 1 : core->expected_votes / 2 + 1;
    core->quorate = core->total_votes >= core->quorum;
}

static void start_host(const char *name)
{
    bool is_proxmox = facts.proxmox.is_here;

    if (facts.now != 0) /* skip the slow memset while the facts are still zero */
        memset(&facts, 0, sizeof(facts));
    facts.proxmox.is_here = is_proxmox;
    members[0] = '\0';
    facts.now = NOW;
    facts.timeout_ms = 2000;
    facts.history = &history;
    facts.core.state = facts.device.state = facts.arbiter.state = SOURCE_ABSENT;
    SET(facts.today, "2027-01-15");
    SET(facts.host, "%s", name);
}

static void add_node(uint32_t id)
{
    struct node_facts *node = &facts.core.nodes[facts.core.node_count++];
    char key[64];

    *node = (struct node_facts){
        .id = id, .votes = 1, .configured_votes = 1, .is_configured = true, .is_member = true};
    SET(node->name, "n%u", id);
    SET(key, "nodelist.node.%u.nodeid", id - 1);
    configure(key, node->name + 1);
    for (int link = 0; link < 2; link++) {
        node->links[link] = (struct link_facts){.known = id != 1, .up = true, .latency_us = 300};
        SET(node->links[link].address, "10.%d.0.%u", link, id);
    }
}

static void add_device(const char *algorithm)
{
    bool is_lms = strcmp(algorithm, "lms") == 0;
    uint32_t count = facts.core.node_count;

    configure("quorum.device.model", "net");
    configure("quorum.device.net.host", "arbiter.example");
    configure("quorum.device.net.algorithm", algorithm);
    if (!is_lms)
        configure("quorum.device.votes", "1");
    facts.core.device_votes = is_lms ? count - 1 : 1;
    facts.device = (struct device_facts){.state = SOURCE_ANSWERS,
                                         .is_ours = true,
                                         .arbiter_is_ours = true,
                                         .connected = true,
                                         .votes_yes = true,
                                         .keeps_active = true,
                                         .has_agreement = count == 2 || (!is_lms && count % 2 == 0),
                                         .lease_ms = 5500,
                                         .presence_since = NOW,
                                         .cause = cause_read("vote=granted"),
                                         .arbiter = "arbiter.example:5403",
                                         .address = "192.0.2.9:5403"};
    facts.device_unit = (struct unit_facts){.known = true, .starts_at_boot = true};
    facts.certificate = (struct certificate_facts){true, NOW - 100 * DAY_S, NOW + 400 * DAY_S};
    SET(facts.examination.node_store.directory, "/etc/corosync/qdevice/net/nssdb");
    for (struct node_facts *node = facts.core.nodes; node->id != 0; node++)
        node->has_device = node->has_registered_device = node->has_device_vote = true;
}

static void on_nodes(char *rest)
{
    struct core_facts *core = &facts.core;
    int64_t count = number(word(&rest));

    start_host("n1");
    facts.corosync_started = NOW - 2 * DAY_S;
    facts.file.known = facts.file_settings.is_complete = true;
    core->counts_votes = core->running.known = core->settings.is_complete = true;
    core->state = SOURCE_ANSWERS;
    core->own_id = 1;
    core->ring = (struct ring_facts){.token_ms = 3000, .consensus_ms = 3600};
    core->interfaces[0] = (struct interface_facts){"eth0", 1500};
    core->interfaces[1] = (struct interface_facts){"eth1", 1500};
    core->two_node = strcmp(rest, "two_node") == 0;
    configure("totem.cluster_name", "alpha");
    configure("totem.config_version", "7");
    configure("totem.crypto_cipher", "aes256");
    configure("quorum.provider", "corosync_votequorum");
    for (uint32_t id = 1; id <= count; id++)
        add_node(id);
    if (core->two_node)
        configure("quorum.two_node", "1");
    else if (rest[0] != '\0')
        add_device(rest);
    count_votes();
}

static void on_missing(char *rest)
{
    while (*rest != '\0') {
        struct node_facts *node = &facts.core.nodes[number(word(&rest) + 1) - 1];

        node->is_member = node->has_device = node->has_registered_device = node->has_device_vote = false;
        node->links[0].up = node->links[1].up = false;
    }
    count_votes();
    if (facts.device.has_agreement && 2 * words_missing(&facts.core).count == facts.core.node_count) {
        facts.device.has_agreement = false;
        facts.device.extended_left_s = EXTENDED_S;
    }
}

static void on_shut_down(char *rest)
{
    char names[FACTS_TEXT_SIZE];

    SET(names, "%s", rest);
    on_missing(names);
    while (*rest != '\0')
        facts.core.nodes[number(word(&rest) + 1) - 1].left_without_device = true;
}

static void on_no_vote(char *rest)
{
    facts.device.cause = cause_read(rest);
    facts.device.votes_yes = facts.device.has_agreement = false;
    facts.device.extended_left_s = 0;
    for (uint32_t i = 0; i < facts.core.node_count; i++)
        facts.core.nodes[i].has_device_vote = false;
    count_votes();
}

static void on_no_arbiter(char *rest)
{
    on_no_vote(rest);
    facts.device.cause = cause_read(fields_of("vote=unreachable obstacle=%s", rest).line);
    facts.device.connected = facts.device.arbiter_is_ours = false;
    facts.device.weights.count = 0;
}

static void on_device(char *rest)
{
    facts.device = (struct device_facts){.state = (enum source)number(rest)};
    facts.core.nodes[0].has_device = facts.core.nodes[0].has_device_vote = false;
    count_votes();
}

static void on_corosync(char *rest)
{
    events_name_nodes(&history, &facts.core);
    on_device(rest);
    memset(&facts.core, 0, sizeof(facts.core));
    facts.core.state = (enum source)number(rest);
}

static void on_test(char *rest)
{
    char line[FIELDS_SIZE];

    SET(line, "obstacle=%s", word(&rest));
    facts.examination.connect_test.obstacle = obstacle_in_fields(line);
    SET(facts.examination.connect_test.why, "%s", rest);
}

static void on_candidate(char *rest)
{
    static size_t count;
    struct candidate_facts *candidate = &facts.examination.tested.candidates[count++];

    SET(candidate->address, "%s", word(&rest));
    candidate->has_arbiter = rest[0] != '\0';
    SET(candidate->arbiter_id, "%s", word(&rest));
}

/* Returns the weight that the probe on this node would give (docs/reference/services-probe.md). */
static uint64_t weight_of(const struct node_facts *node)
{
    const struct services_report *report = &facts.services;
    const struct services_node *place = services_node(&facts, node);
    uint64_t weight;

    if (place == NULL)
        return report->weight;
    weight = place->unavailable[0] == '\0';
    for (const struct service *one = report->services; one < report->services + report->service_count;
         one++) {
        if (&report->nodes[one->node] == place && one->state != INSTANCE_FAILED)
            weight += one->is_promoted ? 10000000 : 1000;
    }
    return weight;
}

/*
 * Fills in the nodes' weights, as if each device had reported its weight and the arbiter had passed them on.
 */
static void share_weights(void)
{
    struct wire_weights *all = &facts.device.weights;

    if (!facts.device.is_ours || (!facts.services.has_weight && facts.services.node_count == 0))
        return;
    facts.device.weight = (struct wire_weight){true, weight_of(&facts.core.nodes[0])};
    all->count = 0;
    for (const struct node_facts *node = facts.core.nodes; node->id != 0; node++) {
        bool is_seen = node->id == facts.core.own_id || services_node(&facts, node) != NULL;

        if (!facts.device.arbiter_is_ours || !node->has_device || !is_seen)
            continue;
        all->node_ids[all->count] = node->id;
        all->values[all->count++] = weight_of(node);
    }
}

static void decode_answer(void)
{
    static char answer[GIVEN_TEXT_SIZE];

    SET(answer, "{%s}", members);
    services_decode(answer, strlen(answer), &facts.services);
}

static void on_probe(char *rest)
{
    SAY(members, "%s", rest);
    decode_answer();
    share_weights();
}

static struct service_history services = {.has_writer = true, .nodes = &history};
/* The service log of the boot before a "reset". */
static char saved_services[GIVEN_TEXT_SIZE];

/*
 * Writes the probe's present answer to the service log, and reads the new lines into facts.service_history.
 */
static void record_services(void)
{
    static struct service_log log;
    struct q_buf lines = {0};

    service_log_step(&log, &facts.services, facts.core.quorate, (uint64_t)facts.now * 1000, facts.now * 1000,
                     &lines);
    q_buf_append_u8(&lines, '\0');
    for (char *rest = (char *)lines.data; rest != NULL;)
        service_history_read_line(&services, strsep(&rest, "\n"));
    q_buf_fini(&lines);
    facts.service_history = &services;
}

static void on_zone(char *rest)
{
    setenv("TZ", rest, true);
    tzset();
}

static void on_unwatched(char *rest)
{
    facts.now += number(rest);
}

/* Lets the probe repeat its answer once a second, as the time passes. */
static void on_lasts(char *rest)
{
    static struct tracker_record record;

    for (int64_t left_s = number(rest); left_s > 0; left_s--) {
        facts.now++;
        decode_answer();
        tracker_step(&record, &facts.services, (uint64_t)facts.now * 1000, facts.now);
        record_services();
    }
}

/* Replaces some members of the probe's answer. Of several members with one name, the last one counts. */
static void on_then(char *rest)
{
    SAY(members, ", ");
    on_probe(rest);
}

static void on_event(char *rest)
{
    long long time_s = number(word(&rest));
    char line[EVENTS_LINE_SIZE];

    SET(line, "%lld000 %s", time_s, rest);
    if (facts.core.state == SOURCE_ANSWERS)
        events_name_nodes(&history, &facts.core);
    events_read_line(&history, line);
}

static void on_saved(char *rest)
{
    long long time_s = number(word(&rest));

    for (char *blank; (blank = strchr(rest, ' ')) != NULL;)
        *blank = '\t';
    SAY(saved_services, "1 %lld000 %s\n", time_s, rest);
}

static void on_logged(char *rest)
{
    long long time_s = number(word(&rest));
    char line[EVENTS_LINE_SIZE];

    for (char *blank; (blank = strchr(rest, ' ')) != NULL;)
        *blank = '\t';
    SET(line, "%lld000 %s\t", time_s, rest); /* a service may have no node */
    service_history_read_line(&services, line);
    facts.service_history = &services;
}

static void on_names(char *rest)
{
    int length = (int)number(rest);

    for (struct node_facts *node = facts.core.nodes; node->id != 0; node++)
        SET(node->name, "n%0*u", length - 1, node->id);
}

static void on_reset(char *rest)
{
    static const char saved[] = "1 1 quorum 1\n";

    events_name_nodes(&history, &facts.core);
    events_read_saved(&history, saved, strlen(saved), number(rest) * 1000, number(rest) * 1000);
    service_history_read_saved(&services, saved_services, strlen(saved_services), number(rest) * 1000);
    facts.service_history = &services;
}

/* ---- an arbiter ---- */

static void on_arbiter(char *rest)
{
    static struct cluster_facts clusters[SERVED_MAX];

    if (strcmp(rest, "too") != 0)
        start_host("arbiter");
    facts.arbiter = (struct arbiter_facts){.state = SOURCE_ANSWERS,
                                           .is_set_up = true,
                                           .is_ours = true,
                                           .unit = {.known = true, .starts_at_boot = true},
                                           .clusters = clusters};
    SET(facts.examination.arbiter_store.directory, "/etc/corosync/qnetd/nssdb");
}

static void on_cluster(char *rest)
{
    static struct served_node nodes[SERVED_MAX][SERVED_NODES_MAX];
    uint32_t index = facts.arbiter.cluster_count++;
    struct cluster_facts *cluster = &facts.arbiter.clusters[index];

    *cluster = (struct cluster_facts){.nodes = nodes[index], .last_seen = "07:50"};
    SET(cluster->name, "%s", word(&rest));
    while (*rest != '\0' && rest[strcspn(rest, "= ")] != '=') {
        struct served_node *node = &cluster->nodes[cluster->node_count++];
        const char *state;

        *node = (struct served_node){.id = cluster->node_count};
        SET(node->name, "%s", word(&rest));
        state = word(&rest);
        node->was_stopped = strcmp(state, "stopped") == 0;
        node->has_vote = strcmp(state, "votes") == 0;
        node->connected = strcmp(state, "off") != 0 && !node->was_stopped;
        if (node->connected)
            node->partition = node->has_vote ? 1 : node->id;
    }
    cluster->cause = cause_read(rest);
}

static void on_clusters(char *rest)
{
    for (int64_t count = number(word(&rest)); count > 0; count--) {
        char line[FACTS_TEXT_SIZE];

        SET(line, "c%03u %s", facts.arbiter.cluster_count, rest);
        on_cluster(line);
    }
}

static void on_revoked(char *rest)
{
    static struct revocation revocation = {.until_ms = 1};

    SET(revocation.cluster, "%s", word(&rest));
    SET(revocation.node, "%s", word(&rest));
    revoked_now = (struct revocations){&revocation, 1};
    if (strcmp(rest, "before the backup") == 0)
        revoked_then = revoked_now;
}

/* ---- any host ---- */

static void on_condition(char *rest)
{
    const char *daemon = word(&rest);
    struct conditions_facts *conditions = &facts.core.conditions;
    struct condition_facts *condition;

    if (strcmp(daemon, "qdevice") == 0)
        conditions = &facts.device.conditions;
    if (strcmp(daemon, "qnetd") == 0)
        conditions = &facts.arbiter.conditions;
    condition = &conditions->list[conditions->count++];
    SET(condition->code, "%s", word(&rest));
    SET(condition->severity, "%s", word(&rest));
    condition->since = number(word(&rest));
    SET(condition->text, "%s", rest);
}

static void on_silence(char *rest)
{
    const char *name = word(&rest);

    SAY(facts.silenced[facts.silenced_count++], "%s",
        findings_silence_key(name, rest[0] != '\0' ? rest : NULL).text);
}

static void read_line(char *rest)
{
    static const struct {
        const char *name;
        void (*apply)(char *rest);
    } verbs[] = {{"nodes", on_nodes},         {"missing", on_missing},
                 {"no-vote", on_no_vote},     {"no-arbiter", on_no_arbiter},
                 {"device", on_device},       {"corosync", on_corosync},
                 {"test", on_test},           {"candidate", on_candidate},
                 {"conf", on_conf},           {"file", on_file},
                 {"edit", on_edit},           {"probe", on_probe},
                 {"event", on_event},         {"reset", on_reset},
                 {"arbiter", on_arbiter},     {"cluster", on_cluster},
                 {"clusters", on_clusters},   {"revoked", on_revoked},
                 {"condition", on_condition}, {"silence", on_silence},
                 {"lasts", on_lasts},         {"then", on_then},
                 {"zone", on_zone},           {"unwatched", on_unwatched},
                 {"saved", on_saved},         {"shut-down", on_shut_down},
                 {"logged", on_logged},       {"names", on_names}};
    const char *name = word(&rest);
    size_t i = 0;

    if (strncmp(rest, "= ", 2) == 0) {
        assign(name, rest + 2);
        return;
    }
    while (strcmp(name, verbs[i].name) != 0)
        if (++i == ARRAY_COUNT(verbs))
            errx(1, "\"%s\" is not a fact", name);
    verbs[i].apply(rest);
}

void given_init(void)
{
    char line[] = "2 ffsplit", zone[] = "UTC0";

    on_zone(zone);
    on_nodes(line);
    words_set_time_zone(clock_utc_offset_s);
    words_set_documents("/usr/share/doc/quorate");
    history.is_recorded = true;
    history.since_ms = 1;
    restore = (struct restore_plan){.arbiter = &facts.arbiter,
                                    .has_unit = true,
                                    .ca = RESTORE_CA_SAME,
                                    .revoked_now = &revoked_now,
                                    .revoked_then = &revoked_then,
                                    .options_now = options_now,
                                    .options_then = options_then};
}

int given_read(FILE *lines)
{
    char line[GIVEN_TEXT_SIZE];
    int result = GIVEN_END;

    while (result == GIVEN_END && fgets(line, sizeof(line), lines) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (strcmp(line, "restart") == 0)
            result = GIVEN_RESTART;
        else if (sscanf(line, "wait %d", &result) != 1 && line[0] != '\0' && line[0] != '#')
            read_line(line);
    }
    served_assess(&facts.arbiter);
    SET(facts.logged_wait, "%s", history.stale_wait);
    return result;
}
