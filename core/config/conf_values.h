/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The kinds of sections, and what the values in them must be: a number of some type, or one of a few words
 * (docs/spec/corosync-conf.md sections 3 to 7). Pure tables, read by conf_map.c. Values whose meaning depends
 * on other keys are checked later, by core_config.
 */
#ifndef QUORATE_CORE_CONFIG_CONF_VALUES_H
#define QUORATE_CORE_CONFIG_CONF_VALUES_H

#include <stdbool.h>

#include "core/cmap/value.h"
#include "core/config/conf_facts.h"

enum conf_section {
    CONF_TOP,
    CONF_TOTEM,
    CONF_INTERFACE,
    CONF_MEMBER,
    CONF_NODELIST,
    CONF_NODE,
    CONF_QUORUM,
    CONF_DEVICE,
    CONF_LOGGING,
    CONF_LOGGER_SUBSYS,
    CONF_LOGGING_DAEMON,
    CONF_UIDGID,
    CONF_SYSTEM,
    CONF_RESOURCES,
    CONF_MONITORED, /* below resources.system and resources.process */
    CONF_PLAIN      /* anything else: all values are text */
};

/* Returns the kind of the section called `name` inside a section of the kind `outer`. */
enum conf_section conf_section_inside(enum conf_section outer, const char *name);
/* Returns whether this kind of section may contain other sections. */
bool conf_section_may_nest(enum conf_section section);

/* Returns the key's integer type, or CMAP_TEXT if the key is not a number. */
enum cmap_type conf_value_type(enum conf_section section, const char *key);
/* Returns whether a key of totem.interface is kept per link. */
bool conf_interface_key_is_known(const char *key);

/* Parses a decimal number with an optional sign. Fails if it is out of the type's range. */
bool conf_parse_integer(const char *text, enum cmap_type type, uint64_t *number);
/* Parses a DSCP, given as a number from 0 to 63 or as a lower-case name (RFC 2474, 2597, 3246). */
bool conf_parse_dscp(const char *text, uint8_t *dscp);
/* Writes the range of the type, such as "-128 to 127". */
void conf_integer_range(enum cmap_type type, char *text, size_t size);

/*
 * Returns true if the key accepts only certain words, and `value` is not one of them. In that case, it lists
 * the valid words in `allowed`.
 */
bool conf_word_is_wrong(enum conf_section section, const char *key, const char *value,
                        const struct conf_facts *facts, char *allowed, size_t size);

#endif
