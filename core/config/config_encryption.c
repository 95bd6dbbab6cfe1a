/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/config/config_encryption.h"

#include <string.h>

#include "common/base/array.h"
#include "core/config/core_config.h"

#define AMBIGUOUS                                                                                            \
    "totem sets none of secauth, crypto_cipher and crypto_hash, but a ring key exists: "                     \
    "with such a file, corosync 3.2 usually encrypts, and 3.1 does not"
#define ADVICE                                                                                               \
    "write what the ring uses now, \"secauth: on\" or \"secauth: off\", in the totem section on every node"

static const char *const deciding_keys[] = {"totem.secauth", "totem.crypto_cipher", "totem.crypto_hash"};

static bool is_set(const struct cmap_store *keys, const char *name)
{
    const char *text = cmap_store_text(keys, name);

    return text != NULL && text[0] != '\0';
}

static bool has_ring_key(const struct cmap_store *keys, struct conf_facts *facts)
{
    const char *path = cmap_store_text(keys, "totem.keyfile");
    const struct conf_fact *fact;

    if (path == NULL && is_set(keys, "totem.key"))
        return true;
    fact = conf_facts_ask(facts, CONF_FACT_FILE, path != NULL ? path : CORE_KEY_FILE_DEFAULT);
    return fact != NULL && fact->found;
}

static bool is_ambiguous(const struct cmap_store *keys, struct conf_facts *facts)
{
    const char *transport = cmap_store_text(keys, "totem.transport");

    if (transport != NULL && strcmp(transport, "knet") != 0)
        return false;
    for (size_t i = 0; i < ARRAY_COUNT(deciding_keys); i++) {
        if (is_set(keys, deciding_keys[i]))
            return false;
    }
    return has_ring_key(keys, facts);
}

enum q_err config_encryption_settle(struct conf_map *map, const struct cmap_store *live,
                                    struct conf_facts *facts, struct conf_report *report)
{
    struct conf_place place = {.file = conf_map_place(map, "totem.version").file};

    if (!is_ambiguous(&map->keys, facts))
        return Q_OK;
    if (live == NULL) {
        conf_report_add(report, LOG_ERR, CONF_STAGE_READ, place, ADVICE, AMBIGUOUS);
        return Q_OK;
    }
    conf_report_add(report, LOG_WARNING, CONF_STAGE_READ, place, ADVICE,
                    AMBIGUOUS ". This node keeps its present setting, but would not start again");
    for (size_t i = 0; i < ARRAY_COUNT(deciding_keys); i++) {
        const char *text = cmap_store_text(live, deciding_keys[i]);

        if (text != NULL && cmap_store_set_text(&map->keys, deciding_keys[i], text, NULL) != CS_ERROR_OK)
            return Q_ERR_NO_MEMORY;
    }
    return Q_OK;
}
