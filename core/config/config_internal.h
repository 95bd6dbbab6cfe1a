/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to core_config.h: the state while a configuration is read, and the steps of reading it, in the
 * order of docs/spec/corosync-conf.md section 8.
 */
#ifndef QUORATE_CORE_CONFIG_CONFIG_INTERNAL_H
#define QUORATE_CORE_CONFIG_CONFIG_INTERNAL_H

#include "core/config/core_config.h"

struct config_reading {
    struct core_config *config;
    const struct conf_map *map;    /* NULL when the running daemon's keys are read */
    const struct cmap_store *keys; /* the keys that are being read */
    struct conf_facts *facts;
    struct conf_report *report;
    bool no_memory;
    /* Some ringL_addr key or interface section has a link number of CORE_LINKS_MAX or more. */
    bool link_is_too_high;
    uint32_t highest_link;
    /* For each link L, whether its keys totem.interface.L.* are to be read. */
    bool section_is_used[CORE_LINKS_MAX];
};

/*
 * Returns a copy of `text` that the configuration owns. Returns NULL if `text` is NULL, or if memory runs
 * out, which also sets r->no_memory.
 */
const char *config_keep(struct config_reading *r, const char *text);
/* Returns a copy of the key's text that the configuration owns, or NULL if the key is not set. */
const char *config_text(struct config_reading *r, const char *key);

/* Reports an error at the file and line of `key`. Pass NULL if the error is not about a single key. */
#define config_fail(r, stage, key, advice, ...)                                                              \
    conf_report_add((r)->report, LOG_ERR, stage, conf_map_place((r)->map, key), advice, __VA_ARGS__)
#define config_warn(r, key, advice, ...)                                                                     \
    conf_report_add((r)->report, LOG_WARNING, CONF_STAGE_READ, conf_map_place((r)->map, key), advice,        \
                    __VA_ARGS__)

/*
 * Returns the first address of a name that totem.ip_version allows, or NULL. *is_wanted says whether the name
 * has yet to be looked up.
 */
const struct conf_address *config_resolve(struct config_reading *r, const char *text, bool *is_wanted);

/* Reports a name or address that config_resolve could not resolve. */
void config_fail_address(struct config_reading *r, const char *key, const char *text);

/* Reports that the key cannot have this text. */
void config_fail_word(struct config_reading *r, enum conf_stage stage, const char *key, const char *text,
                      const char *advice);

void config_read_logging(struct config_reading *r);
void config_read_nodes(struct config_reading *r);
void config_find_local_node(struct config_reading *r);
void config_read_local_addresses(struct config_reading *r);
void config_read_interfaces(struct config_reading *r);
void config_read_node_ids(struct config_reading *r);
void config_read_members(struct config_reading *r);
void config_set_link_defaults(struct config_reading *r);
void config_check(struct config_reading *r);

#endif
