/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/config/totem_config.h"

#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "core/config/conf_map.h"

#define RUNTIME "runtime.config.totem."
#define TOKEN_MS_DEFAULT 3000
#define TOKEN_COEFFICIENT_MS_DEFAULT 650
#define TIMEOUT_MS_MIN 30
#define HOLD_MS_MIN 14 /* the default hold time for the shortest token_retransmit, 30 ms */

/* Returns the key's value, or 0 if it is not set. */
static uint32_t number_of(const struct cmap_store *keys, const char *name)
{
    uint64_t number;

    return cmap_store_number(keys, name, CMAP_U32, &number) ? (uint32_t)number : 0;
}

static uint32_t number_or(const struct cmap_store *keys, const char *name, uint32_t otherwise)
{
    uint32_t number = number_of(keys, name);

    return number != 0 ? number : otherwise;
}

/* Like number_or(), for keys where 0 is a real value and does not select the default. */
static uint32_t number_if_set(const struct cmap_store *keys, const char *name, uint32_t otherwise)
{
    uint64_t number;

    return cmap_store_number(keys, name, CMAP_U32, &number) ? (uint32_t)number : otherwise;
}

static bool yes_or_no(const struct cmap_store *keys, const char *name, bool otherwise)
{
    const char *text = cmap_store_text(keys, name);

    if (text != NULL && strcmp(text, "yes") == 0)
        return true;
    if (text != NULL && strcmp(text, "no") == 0)
        return false;
    return otherwise;
}

/* Converts to an integer as upstream's daemon does: truncates towards 0, and gives 0x80000000 on overflow. */
static uint32_t whole(double number)
{
    if (number >= 2147483648.0 || number <= -2147483649.0)
        return 0x80000000u;
    return (uint32_t)(int32_t)number;
}

static uint32_t effective_token(const struct cmap_store *keys, size_t node_count)
{
    uint32_t token = number_or(keys, "totem.token", TOKEN_MS_DEFAULT);
    uint32_t coefficient = number_if_set(keys, "totem.token_coefficient", TOKEN_COEFFICIENT_MS_DEFAULT);

    return node_count > 2 ? token + (uint32_t)(node_count - 2) * coefficient : token;
}

static void read_compression(struct totem_settings *settings, const struct cmap_store *keys)
{
    const char *model = cmap_store_text(keys, "totem.knet_compression_model");
    uint64_t level;

    snprintf(settings->knet_compression_model, sizeof(settings->knet_compression_model), "%s",
             model == NULL ? "none" : model);
    settings->knet_compression_threshold = number_of(keys, "totem.knet_compression_threshold");
    settings->knet_compression_level =
        cmap_store_number(keys, "totem.knet_compression_level", CMAP_I32, &level) ? (int32_t)level : 0;
}

void totem_config_read(struct totem_settings *settings, const struct cmap_store *keys, size_t node_count)
{
    struct totem_settings s = {.netmtu = settings->netmtu};
    uint32_t derived;

    s.token_ms = effective_token(keys, node_count);
    s.token_warning_percent = number_if_set(keys, "totem.token_warning", 75);
    s.token_retransmits_before_loss_const = number_or(keys, "totem.token_retransmits_before_loss_const", 4);
    derived = whole((double)s.token_ms / ((double)s.token_retransmits_before_loss_const + 0.2));
    s.token_retransmit_ms = number_or(keys, "totem.token_retransmit", derived);
    s.hold_ms = number_or(keys, "totem.hold", whole((double)s.token_retransmit_ms * 0.8 - 10));
    s.join_ms = number_or(keys, "totem.join", 50);
    s.send_join_ms = number_of(keys, "totem.send_join");
    s.consensus_ms = number_or(keys, "totem.consensus", whole(1.2 * (double)s.token_ms));
    s.merge_ms = number_or(keys, "totem.merge", 200);
    s.downcheck_ms = number_or(keys, "totem.downcheck", 1000);
    s.max_network_delay_ms = number_or(keys, "totem.max_network_delay", 50);
    s.fail_recv_const = number_or(keys, "totem.fail_recv_const", 2500);
    s.seqno_unchanged_const = number_or(keys, "totem.seqno_unchanged_const", 30);
    s.miss_count_const = number_or(keys, "totem.miss_count_const", 5);
    s.window_size = number_or(keys, "totem.window_size", 50);
    s.max_messages = number_or(keys, "totem.max_messages", 17);
    s.heartbeat_failures_allowed = number_of(keys, "totem.heartbeat_failures_allowed");
    s.cancel_token_hold_on_retransmit = yes_or_no(keys, "totem.cancel_token_hold_on_retransmit", false);
    s.block_unlisted_ips = yes_or_no(keys, "totem.block_unlisted_ips", true);
    s.knet_pmtud_interval_s = number_or(keys, "totem.knet_pmtud_interval", 30);
    s.knet_mtu = number_of(keys, "totem.knet_mtu");
    read_compression(&s, keys);
    *settings = s;
}

/* ---- checks ---- */

struct checking {
    const struct conf_map *map;
    struct conf_report *report;
};

static void check_minimum(const struct checking *c, const char *key, uint32_t value_ms, uint32_t minimum_ms)
{
    char advice[96];

    if (value_ms >= minimum_ms)
        return;
    snprintf(advice, sizeof(advice), "set it to %u or more, or leave it out", minimum_ms);
    conf_report_add(c->report, LOG_ERR, CONF_STAGE_READ, conf_map_place(c->map, key), advice,
                    "%s is only %u ms", key, value_ms);
}

/* Checks token_retransmit, whether it was set explicitly or derived from the token timeout. */
static void check_retransmit(const struct checking *c, const struct totem_settings *s,
                             const struct cmap_store *keys)
{
    if (number_of(keys, "totem.token_retransmit") != 0)
        check_minimum(c, "totem.token_retransmit", s->token_retransmit_ms, TIMEOUT_MS_MIN);
    else if (s->token_ms >= TIMEOUT_MS_MIN && s->token_retransmit_ms < TIMEOUT_MS_MIN)
        conf_report_add(c->report, LOG_ERR, CONF_STAGE_READ, conf_map_place(c->map, "totem.token"),
                        "raise the first or lower the second",
                        "totem.token (%u ms) and totem.token_retransmits_before_loss_const (%u) leave %u ms "
                        "between retransmissions, below the minimum of %d",
                        s->token_ms, s->token_retransmits_before_loss_const, s->token_retransmit_ms,
                        TIMEOUT_MS_MIN);
}

static void check_consensus(const struct checking *c, const struct totem_settings *s,
                            const struct cmap_store *keys)
{
    /*
     * Skip a default that was derived from too short a token timeout, because that error is already reported.
     */
    if (s->token_ms < TIMEOUT_MS_MIN && number_of(keys, "totem.consensus") == 0)
        return;
    check_minimum(c, "totem.consensus", s->consensus_ms, TIMEOUT_MS_MIN);
    if (s->consensus_ms >= TIMEOUT_MS_MIN && s->join_ms >= TIMEOUT_MS_MIN && s->consensus_ms < s->join_ms)
        conf_report_add(c->report, LOG_ERR, CONF_STAGE_READ, conf_map_place(c->map, "totem.consensus"),
                        "lower join, or raise consensus, which defaults to 1.2 times token",
                        "totem.consensus (%u ms) is shorter than totem.join (%u ms)", s->consensus_ms,
                        s->join_ms);
}

void totem_config_check(const struct totem_settings *s, const struct cmap_store *keys,
                        const struct conf_map *map, struct conf_report *report)
{
    const struct checking c = {map, report};

    check_minimum(&c, "totem.max_network_delay", s->max_network_delay_ms, TIMEOUT_MS_MIN);
    check_minimum(&c, "totem.token", s->token_ms, TIMEOUT_MS_MIN);
    if (s->token_warning_percent > 100)
        conf_report_add(report, LOG_ERR, CONF_STAGE_READ, conf_map_place(map, "totem.token_warning"),
                        "use a percentage up to 100, or 0 for no warnings",
                        "totem.token_warning cannot be %u", s->token_warning_percent);
    check_retransmit(&c, s, keys);
    if (s->token_ms >= TIMEOUT_MS_MIN && s->token_retransmit_ms >= TIMEOUT_MS_MIN)
        check_minimum(&c, "totem.hold", s->hold_ms, HOLD_MS_MIN);
    check_minimum(&c, "totem.join", s->join_ms, TIMEOUT_MS_MIN);
    check_consensus(&c, s, keys);
    check_minimum(&c, "totem.merge", s->merge_ms, TIMEOUT_MS_MIN);
    check_minimum(&c, "totem.downcheck", s->downcheck_ms, TIMEOUT_MS_MIN);
}

enum q_err totem_config_update(struct totem_settings *settings, const struct cmap_store *keys,
                               size_t node_count, struct conf_report *report)
{
    struct totem_settings next = *settings;
    size_t error_count = report->error_count;

    totem_config_read(&next, keys, node_count);
    totem_config_check(&next, keys, NULL, report);
    if (report->no_memory)
        return Q_ERR_NO_MEMORY;
    if (report->error_count > error_count)
        return Q_ERR_INVALID;
    *settings = next;
    return Q_OK;
}

/* ---- what is in effect ---- */

/* clang-format off */
#define MEMBER(name, member) {name, offsetof(struct totem_settings, member)}
/* clang-format on */

struct setting {
    const char *name; /* the key's name after "runtime.config.totem." */
    size_t offset;
};

static const struct setting numbers[] = {
    MEMBER("consensus", consensus_ms),
    MEMBER("downcheck", downcheck_ms),
    MEMBER("fail_recv_const", fail_recv_const),
    MEMBER("heartbeat_failures_allowed", heartbeat_failures_allowed),
    MEMBER("hold", hold_ms),
    MEMBER("join", join_ms),
    MEMBER("knet_compression_threshold", knet_compression_threshold),
    MEMBER("knet_mtu", knet_mtu),
    MEMBER("knet_pmtud_interval", knet_pmtud_interval_s),
    MEMBER("max_messages", max_messages),
    MEMBER("max_network_delay", max_network_delay_ms),
    MEMBER("merge", merge_ms),
    MEMBER("miss_count_const", miss_count_const),
    MEMBER("send_join", send_join_ms),
    MEMBER("seqno_unchanged_const", seqno_unchanged_const),
    MEMBER("token", token_ms),
    MEMBER("token_retransmit", token_retransmit_ms),
    MEMBER("token_retransmits_before_loss_const", token_retransmits_before_loss_const),
    MEMBER("token_warning", token_warning_percent),
    MEMBER("window_size", window_size),
};

static const struct setting flags[] = {
    MEMBER("block_unlisted_ips", block_unlisted_ips),
    MEMBER("cancel_token_hold_on_retransmit", cancel_token_hold_on_retransmit),
};

static uint32_t member_number(const struct totem_settings *s, const struct setting *member)
{
    return *(const uint32_t *)(const void *)((const char *)s + member->offset);
}

static bool member_flag(const struct totem_settings *s, const struct setting *member)
{
    return *(const bool *)((const char *)s + member->offset);
}

bool totem_config_equal(const struct totem_settings *a, const struct totem_settings *b)
{
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++)
        if (member_number(a, &numbers[i]) != member_number(b, &numbers[i]))
            return false;
    for (size_t i = 0; i < ARRAY_COUNT(flags); i++)
        if (member_flag(a, &flags[i]) != member_flag(b, &flags[i]))
            return false;
    return a->knet_compression_level == b->knet_compression_level &&
           strcmp(a->knet_compression_model, b->knet_compression_model) == 0;
}

enum cs_error totem_config_publish(const struct totem_settings *s, struct cmap_store *keys,
                                   struct cmap_changes *changes)
{
    struct cmap_writer w = {keys, changes, CS_ERROR_OK};

    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++)
        cmap_write(&w, CMAP_INTEGER(CMAP_U32, member_number(s, &numbers[i])), RUNTIME "%s", numbers[i].name);
    for (size_t i = 0; i < ARRAY_COUNT(flags); i++)
        cmap_write(&w, CMAP_INTEGER(CMAP_U32, member_flag(s, &flags[i])), RUNTIME "%s", flags[i].name);
    cmap_write(&w, CMAP_INTEGER(CMAP_I32, (uint64_t)s->knet_compression_level),
               RUNTIME "knet_compression_level");
    cmap_write(&w, cmap_text(s->knet_compression_model), RUNTIME "knet_compression_model");
    return w.error;
}
