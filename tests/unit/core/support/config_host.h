/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A fake host for configuration tests.
 *
 * Its name is n1, and its addresses are 10.4.0.1, 10.5.0.1 and fd04::1. The names n1 to n9 resolve to
 * 10.4.0.1 to 10.4.0.9, and lookups of names that begin with "silent" get no answer. Valid users and groups
 * are root and numbers below 1000. A key file's size is the number at the end of its name. Files below
 * /missing do not exist.
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_CONFIG_HOST_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_CONFIG_HOST_H

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "core/config/config_encryption.h"
#include "core/config/config_reload.h"
#include "core/config/core_config.h"

/* The name server does not answer a reverse lookup of this address. */
#define CONFIG_HOST_SILENT_ADDRESS "10.4.0.253"

static const char *const config_host_crypto[] = {"nss", "openssl", NULL};
static const char *const config_host_compression[] = {"zlib", "lz4", NULL};

static inline bool config_host_address(const char *text, struct conf_address *address)
{
    memset(address, 0, sizeof(*address));
    if (inet_pton(AF_INET, text, address->bytes) == 1)
        address->family = 4;
    else if (inet_pton(AF_INET6, text, address->bytes) == 1)
        address->family = 6;
    else if (text[0] == 'n' && text[1] >= '1' && text[1] <= '9' && text[2] == '\0') {
        char number[16];
        snprintf(number, sizeof(number), "10.4.0.%c", text[1]);
        return config_host_address(number, address);
    }
    if (address->family != 0)
        inet_ntop(address->family == 4 ? AF_INET : AF_INET6, address->bytes, address->text,
                  sizeof(address->text));
    return address->family != 0;
}

/* Initialises the facts of the fake host. `own_address` replaces 10.4.0.1, unless it is NULL. */
static inline void config_host_begin_at(struct conf_facts *facts, const char *own_address)
{
    const char *const locals[] = {own_address != NULL ? own_address : "10.4.0.1", "10.5.0.1", "fd04::1"};

    conf_facts_init(facts);
    facts->crypto_models = config_host_crypto;
    facts->compression_models = config_host_compression;
    strcpy(facts->node_name, "n1");
    for (size_t i = 0; i < ARRAY_COUNT(locals); i++) {
        struct conf_address address;
        config_host_address(locals[i], &address);
        conf_facts_add_local(facts, &address);
    }
}

static inline void config_host_begin(struct conf_facts *facts)
{
    config_host_begin_at(facts, NULL);
}

static inline void config_host_answer(enum conf_fact_kind kind, const char *text, struct conf_fact *fact)
{
    size_t digits = strlen(text);

    while (digits > 0 && text[digits - 1] >= '0' && text[digits - 1] <= '9')
        digits--;
    fact->number = strtoul(text + digits, NULL, 10);
    switch (kind) {
    case CONF_FACT_ADDRESSES:
        fact->no_answer = strncmp(text, "silent", 6) == 0;
        if (fact->no_answer)
            strcpy(fact->text, "Temporary failure");
        fact->found = config_host_address(text, fact->addresses);
        fact->address_count = fact->found;
        return;
    case CONF_FACT_USER:
    case CONF_FACT_GROUP:
        fact->found = strcmp(text, "root") == 0 || (text[0] != '\0' && strlen(text) < 4 && digits == 0);
        return;
    case CONF_FACT_HOST_NAME:
        fact->no_answer = strcmp(text, CONFIG_HOST_SILENT_ADDRESS) == 0;
        return;
    case CONF_FACT_FILE:
        fact->found = fact->number > 0;
        return;
    case CONF_FACT_KEY_FILE:
    case CONF_FACT_LOG_FILE:
    case CONF_FACT_DIRECTORY:
        fact->found = strncmp(text, "/missing", 8) != 0;
        if (!fact->found)
            strcpy(fact->text, "No such file or directory");
        return;
    }
}

struct config_host_loaded {
    struct conf_map map;
    struct core_config config;
    struct conf_report report;
    unsigned rounds; /* how often loading had to wait for facts from the host */
};

static inline void config_host_loaded_init(struct config_host_loaded *loaded)
{
    conf_map_init(&loaded->map);
    core_config_init(&loaded->config);
    conf_report_init(&loaded->report);
}

static inline void config_host_loaded_fini(struct config_host_loaded *loaded)
{
    conf_map_fini(&loaded->map);
    core_config_fini(&loaded->config);
    conf_report_fini(&loaded->report);
}

/*
 * Loads a configuration text as the daemon's loader does. For a reload, `live` holds the running daemon's
 * keys, and otherwise it is NULL. `own_address` is passed to config_host_begin_at().
 */
static inline enum q_err config_host_load_at(struct config_host_loaded *loaded, const char *own_address,
                                             const void *text, size_t size, const struct cmap_store *live)
{
    struct conf_facts facts;
    enum q_err err;

    config_host_begin_at(&facts, own_address);
    config_host_loaded_init(loaded);
    loaded->rounds = 0;
    for (;;) {
        err = conf_map_read(&loaded->map, "/etc/conf", text, size, false, &facts, &loaded->report);
        if (err == Q_OK && live != NULL)
            err = config_reload_keep_fixed(&loaded->map, live, &loaded->report);
        if (err == Q_OK)
            err = config_encryption_settle(&loaded->map, live, &facts, &loaded->report);
        if (err == Q_OK)
            err = core_config_read(&loaded->config, &loaded->map, &facts, &loaded->report);
        if (err != Q_ERR_AGAIN)
            break;
        conf_facts_resolve(&facts, config_host_answer);
        loaded->rounds++;
        config_host_loaded_fini(loaded);
        config_host_loaded_init(loaded);
    }
    conf_facts_fini(&facts);
    return err;
}

static inline enum q_err config_host_load(struct config_host_loaded *loaded, const void *text, size_t size,
                                          const struct cmap_store *live)
{
    return config_host_load_at(loaded, NULL, text, size, live);
}

#endif
