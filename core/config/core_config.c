/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/config/core_config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "core/config/conf_values.h"
#include "core/config/config_internal.h"

#define STATE_DIR_DEFAULT Q_STATEDIR "/corosync"
#define LINK_MODE_LENGTH_MAX 63

void core_config_init(struct core_config *config)
{
    memset(config, 0, sizeof(*config));
    config->local_index = SIZE_MAX;
}

void core_config_fini(struct core_config *config)
{
    for (size_t i = 0; i < config->text_count; i++)
        free(config->texts[i]);
    free(config->texts);
    free(config->nodes);
    free(config->logging.targets);
    core_config_init(config);
}

const struct core_node *core_config_node(const struct core_config *config, uint32_t node_id)
{
    for (size_t i = 0; config != NULL && i < config->node_count; i++)
        if (config->nodes[i].id == node_id)
            return &config->nodes[i];
    return NULL;
}

/* ---- helpers ---- */

const char *config_keep(struct config_reading *r, const char *text)
{
    struct core_config *config = r->config;
    char *copy;

    if (text == NULL)
        return NULL;
    copy = ARRAY_HAS_ROOM(config->texts, config->text_count, config->text_capacity) ? strdup(text) : NULL;
    if (copy == NULL) {
        r->no_memory = true;
        return NULL;
    }
    config->texts[config->text_count++] = copy;
    return copy;
}

const char *config_text(struct config_reading *r, const char *key)
{
    return config_keep(r, cmap_store_text(r->keys, key));
}

const struct conf_address *config_resolve(struct config_reading *r, const char *text, bool *is_wanted)
{
    const struct conf_fact *fact = conf_facts_ask(r->facts, CONF_FACT_ADDRESSES, text);
    enum core_ip_version version = r->config->ip_version;
    int first = version == CORE_IPV4 || version == CORE_IPV4_6 ? 4 : 6;
    int second = first == 4 ? 6 : 4;
    bool allows_both = version == CORE_IPV4_6 || version == CORE_IPV6_4;
    const int families[] = {first, allows_both ? second : 0};

    *is_wanted = fact == NULL;
    if (fact == NULL)
        return NULL;
    for (size_t f = 0; f < ARRAY_COUNT(families); f++)
        for (size_t i = 0; i < fact->address_count; i++)
            if (fact->addresses[i].family == families[f])
                return &fact->addresses[i];
    return NULL;
}

void config_fail_address(struct config_reading *r, const char *key, const char *text)
{
    const struct conf_fact *fact = conf_facts_ask(r->facts, CONF_FACT_ADDRESSES, text);
    bool no_answer = fact != NULL && fact->no_answer;

    r->report->transient_count += no_answer;
    if (no_answer)
        config_fail(r, CONF_STAGE_READ, key, "check DNS, or write the address here",
                    "%s is \"%s\", and the name service did not answer: %s", key, text, fact->text);
    else
        config_fail(r, CONF_STAGE_READ, key, "correct it, or add the name to /etc/hosts",
                    "%s is \"%s\", which gives no address that totem.ip_version allows", key, text);
}

void config_fail_word(struct config_reading *r, enum conf_stage stage, const char *key, const char *text,
                      const char *advice)
{
    config_fail(r, stage, key, advice, "%s cannot be \"%s\"", key, text);
}

/* ---- totem: transport, crypto, words ---- */

static bool is_word(const char *text, const char *word)
{
    return text != NULL && strcmp(text, word) == 0;
}

static bool read_transport(struct config_reading *r)
{
    const char *text = cmap_store_text(r->keys, "totem.transport");

    if (text == NULL || strcmp(text, "knet") == 0)
        r->config->transport = CORE_TRANSPORT_KNET;
    else if (strcmp(text, "udpu") == 0)
        r->config->transport = CORE_TRANSPORT_UDPU;
    else if (strcmp(text, "udp") == 0)
        r->config->transport = CORE_TRANSPORT_UDP;
    else
        config_fail_word(r, CONF_STAGE_READ, "totem.transport", text,
                         "use knet; udpu and udp work too, but not with the usual builds of corosync 3.2");
    return r->report->error_count == 0;
}

/* Checks that the key file can be read and is long enough. The secret itself is read by the shell. */
static void check_key_file(struct config_reading *r, const char *key)
{
    const char *path = r->config->key_file;
    const struct conf_fact *fact;

    if (path == NULL)
        return;
    fact = conf_facts_ask(r->facts, CONF_FACT_KEY_FILE, path);
    if (fact == NULL)
        return;
    if (!fact->found)
        config_fail(r, CONF_STAGE_READ, key, NULL, "%s", fact->text);
    else if (fact->number < CORE_KEY_SIZE_MIN)
        config_fail(r, CONF_STAGE_READ, key, CORE_KEY_FILE_ADVICE,
                    "totem.keyfile %s has %u bytes, but needs at least %d", path, (unsigned)fact->number,
                    CORE_KEY_SIZE_MIN);
}

static void read_key(struct config_reading *r)
{
    struct core_config *config = r->config;
    const char *key_file = config_text(r, "totem.keyfile");
    const char *key_text = config_text(r, "totem.key");
    size_t size;

    if (key_file != NULL || key_text == NULL) {
        config->key_file = key_file != NULL ? key_file : config_keep(r, CORE_KEY_FILE_DEFAULT);
        check_key_file(r, key_file != NULL ? "totem.keyfile" : NULL);
        return;
    }
    config->key_text = key_text;
    size = strlen(key_text) + 1; /* the upstream daemon counts the terminator */
    if (size < CORE_KEY_SIZE_MIN)
        config_fail(r, CONF_STAGE_READ, "totem.key", "use at least 127", "totem.key has %zu characters",
                    size - 1);
    else if (size > CORE_KEY_SIZE_MAX)
        config_fail(r, CONF_STAGE_READ, "totem.key", "use at most 4095", "totem.key has %zu characters",
                    size - 1);
}

static void read_crypto(struct config_reading *r)
{
    struct core_config *config = r->config;
    bool secauth = is_word(cmap_store_text(r->keys, "totem.secauth"), "on");
    const char *model = config_text(r, "totem.crypto_model");
    const char *cipher = config_text(r, "totem.crypto_cipher");
    const char *hash = config_text(r, "totem.crypto_hash");

    config->crypto_model = model != NULL ? model : "nss";
    config->crypto_cipher = secauth ? "aes256" : "none";
    config->crypto_hash = secauth ? "sha256" : "none";
    if (cipher != NULL)
        config->crypto_cipher = cipher;
    if (hash != NULL)
        config->crypto_hash = hash;
    if (strcmp(config->crypto_hash, "none") != 0)
        read_key(r);
    else if (strcmp(config->crypto_cipher, "none") != 0)
        config_fail(r, CONF_STAGE_READ, cipher != NULL ? "totem.crypto_cipher" : "totem.secauth",
                    "set crypto_hash too, for example to sha256",
                    "totem.crypto_cipher is %s, but totem.crypto_hash is none", config->crypto_cipher);
}

/* Reads totem.link_mode. An unknown mode is reported later, so that errors come in upstream's order. */
static void read_link_mode(struct config_reading *r)
{
    const char *mode = cmap_store_text(r->keys, "totem.link_mode");

    if (mode != NULL && strlen(mode) > LINK_MODE_LENGTH_MAX)
        config_fail_word(r, CONF_STAGE_READ, "totem.link_mode", mode, "use passive, active or rr");
    if (is_word(mode, "active"))
        r->config->link_mode = CORE_LINK_ACTIVE;
    else if (is_word(mode, "rr"))
        r->config->link_mode = CORE_LINK_RR;
    else
        r->config->link_mode = CORE_LINK_PASSIVE;
}

static void read_ip_dscp(struct config_reading *r)
{
    const char *text = cmap_store_text(r->keys, "totem.ip_dscp");

    if (text != NULL && !conf_parse_dscp(text, &r->config->ip_dscp))
        config_fail_word(r, CONF_STAGE_READ, "totem.ip_dscp", text,
                         "use a number from 0 to 63, cs0 to cs7, af11 to af43, or ef");
}

static void read_ip_version(struct config_reading *r)
{
    const char *text = cmap_store_text(r->keys, "totem.ip_version");

    if (text == NULL)
        r->config->ip_version = r->config->transport == CORE_TRANSPORT_UDP ? CORE_IPV4 : CORE_IPV6_4;
    else if (strcmp(text, "ipv4") == 0)
        r->config->ip_version = CORE_IPV4;
    else if (strcmp(text, "ipv6") == 0)
        r->config->ip_version = CORE_IPV6;
    else if (strcmp(text, "ipv4-6") == 0)
        r->config->ip_version = CORE_IPV4_6;
    else
        r->config->ip_version = CORE_IPV6_4;
}

/*
 * Counts the nodes for token_coefficient. Upstream counts a node twice if its section has only an address, so
 * that its ID is generated. We do the same, because all nodes of a ring need the same timeouts.
 */
static size_t count_for_token(const struct core_config *config)
{
    size_t count = config->links[0].member_count;

    for (size_t i = 0; i < config->node_count; i++)
        count += config->nodes[i].id_is_generated && config->nodes[i].key_count == 1;
    return count;
}

static void read_rest_of_totem(struct config_reading *r)
{
    struct core_config *config = r->config;
    uint64_t number;

    config->cluster_name = config_text(r, "totem.cluster_name");
    cmap_store_number(r->keys, "totem.config_version", CMAP_U64, &config->config_version);
    config->totem.netmtu = config->transport == CORE_TRANSPORT_KNET ? TOTEM_NETMTU_KNET : TOTEM_NETMTU_UDP;
    if (cmap_store_number(r->keys, "totem.netmtu", CMAP_U32, &number) && number != 0)
        config->totem.netmtu = (uint32_t)number;
    config->token_node_count = count_for_token(config);
    totem_config_read(&config->totem, r->keys, config->token_node_count);
}

/* ---- system ---- */

static void read_system(struct config_reading *r)
{
    struct core_system *system = &r->config->system;
    const char *ipc = cmap_store_text(r->keys, "system.qb_ipc_type");
    const char *cgroup = cmap_store_text(r->keys, "system.move_to_root_cgroup");
    const char *state_dir = config_text(r, "system.state_dir");

    /* Ignore the socket mode, in which libqb 2.0.6 isolates local users from each other less well. */
    if (is_word(ipc, "socket"))
        config_warn(r, "system.qb_ipc_type", "remove the option",
                    "qb_ipc_type socket is less secure and is ignored: shared memory is used instead");
    system->sched_rr = !is_word(cmap_store_text(r->keys, "system.sched_rr"), "no");
    system->allow_knet_handle_fallback =
        is_word(cmap_store_text(r->keys, "system.allow_knet_handle_fallback"), "yes");
    system->priority = config_text(r, "system.priority");
    if (is_word(cgroup, "yes"))
        system->move_to_root_cgroup = CORE_CGROUP_YES;
    else if (is_word(cgroup, "no"))
        system->move_to_root_cgroup = CORE_CGROUP_NO;
    else
        system->move_to_root_cgroup = CORE_CGROUP_AUTO;
    if (state_dir == NULL)
        state_dir = config_keep(r, r->facts->state_dir != NULL ? r->facts->state_dir : STATE_DIR_DEFAULT);
    system->state_dir = state_dir != NULL ? state_dir : STATE_DIR_DEFAULT;
}

static void check_state_dir(struct config_reading *r)
{
    const struct conf_fact *fact = conf_facts_ask(r->facts, CONF_FACT_DIRECTORY, r->config->system.state_dir);

    if (fact != NULL && !fact->found)
        config_fail(r, CONF_STAGE_STATE, "system.state_dir", "create the directory, or name one that exists",
                    "system.state_dir %s cannot be entered: %s", r->config->system.state_dir, fact->text);
}

/* ---- the whole configuration ---- */

/*
 * Reads all sections. The order matters: each step uses the results of earlier steps, and the first error
 * must be the same as in upstream's daemon.
 */
static void read_all(struct config_reading *r)
{
    read_system(r);
    r->config->quorum_provider = config_text(r, "quorum.provider");
    config_read_logging(r);
    check_state_dir(r);
    if (r->report->error_count > 0 || !read_transport(r))
        return;
    read_crypto(r);
    read_link_mode(r);
    read_ip_version(r);
    read_ip_dscp(r);
    config_read_nodes(r);
    config_find_local_node(r);
    config_read_local_addresses(r);
    config_read_interfaces(r);
    config_read_node_ids(r);
    config_read_members(r);
    read_rest_of_totem(r);
    config_set_link_defaults(r);
    if (r->report->error_count == 0 && r->facts->wanted_count == 0)
        config_check(r);
}

enum q_err core_config_read(struct core_config *config, const struct conf_map *map, struct conf_facts *facts,
                            struct conf_report *report)
{
    struct config_reading r = {
        .config = config, .map = map, .keys = &map->keys, .facts = facts, .report = report};

    if (report->error_count > 0)
        return Q_ERR_INVALID;
    read_all(&r);
    if (r.no_memory || facts->no_memory || report->no_memory)
        return Q_ERR_NO_MEMORY;
    if (facts->wanted_count > 0)
        return Q_ERR_AGAIN;
    return report->error_count > 0 ? Q_ERR_INVALID : Q_OK;
}

enum q_err core_config_read_logging(struct core_config *config, const struct cmap_store *keys,
                                    struct conf_report *report)
{
    struct conf_facts facts;
    struct config_reading r = {.config = config, .keys = keys, .facts = &facts, .report = report};
    bool no_memory;

    conf_facts_init(&facts);
    config_read_logging(&r);
    no_memory = r.no_memory || facts.no_memory || report->no_memory;
    conf_facts_fini(&facts);
    if (no_memory)
        return Q_ERR_NO_MEMORY;
    return report->error_count == 0 ? Q_OK : Q_ERR_INVALID;
}
