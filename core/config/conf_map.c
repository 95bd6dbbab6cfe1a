/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/config/conf_map.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/conf_reader.h"
#include "common/base/one_line.h"
#include "core/config/conf_values.h"

#define DEPTH_MAX (CONF_PATH_MAX / 2 + 2)
/*
 * The limit on the keys that one section may hold back (struct held). It is needed because each of these keys
 * is compared with all the others.
 */
#define HELD_MAX 1024
/* The buffer size of any name put together here, before its length is checked. */
#define NAME_SIZE 1024

struct origin {
    struct name_node node; /* must be first, because nodes are cast to origins */
    const char *file;      /* one of the map's file_names */
    uint32_t line;
    char name[];
};

/* A key that is held back until its section ends, because its full name depends on other keys there. */
struct held {
    const char *key, *value; /* both point into text */
    uint32_t line;
    struct held *next;
    char text[];
};

struct frame {
    enum conf_section section;
    size_t path_length; /* the length of the enclosing section's path */
};

struct map_reading {
    struct conf_map *map;
    struct conf_facts *facts;
    struct conf_report *report;
    struct conf_reader reader;
    const char *file;
    bool is_uidgid_file, no_memory;
    struct frame frames[DEPTH_MAX]; /* the open sections; frames[0] is the file itself */
    size_t depth;
    uint32_t ignored_depth; /* how deep we are inside an invalid section, or 0 */
    /* The path of the innermost open section, or "" at the top level. */
    char path[CONF_PATH_MAX + 1];
    struct held *held; /* newest first, the order in which the upstream daemon stores them */
    size_t held_count;
    uint8_t link; /* linknumber of the interface section */
    uint32_t node_position;
};

void conf_map_init(struct conf_map *map)
{
    memset(map, 0, sizeof(*map));
    cmap_store_init(&map->keys);
}

void conf_map_fini(struct conf_map *map)
{
    while (map->origins.root != NULL) {
        struct name_node *node = map->origins.root;
        name_tree_remove(&map->origins, node);
        free(node);
    }
    for (size_t i = 0; i < map->file_count; i++)
        free(map->file_names[i]);
    free(map->file_names);
    cmap_store_fini(&map->keys);
    conf_map_init(map);
}

struct conf_place conf_map_place(const struct conf_map *map, const char *key)
{
    const struct origin *origin =
        map == NULL || key == NULL ? NULL : (const struct origin *)name_tree_find(&map->origins, key);

    if (origin == NULL)
        return (struct conf_place){.file = NULL};
    return (struct conf_place){origin->file, origin->line};
}

static bool note_origin(struct map_reading *r, const char *name, uint32_t line)
{
    struct origin *origin = (struct origin *)name_tree_find(&r->map->origins, name);
    size_t size = strlen(name) + 1;

    if (origin == NULL) {
        origin = malloc(sizeof(*origin) + size);
        if (origin == NULL)
            return false;
        memcpy(origin->name, name, size);
        origin->node.name = origin->name;
        name_tree_add(&r->map->origins, &origin->node);
    }
    origin->file = r->file;
    origin->line = line;
    return true;
}

/* ---- findings ---- */

/* Reports an error in the current line. */
#define fail(r, advice, ...)                                                                                 \
    conf_report_add((r)->report, LOG_ERR, CONF_STAGE_READ, (struct conf_place){(r)->file, (r)->reader.line}, \
                    advice, __VA_ARGS__)

/*
 * Reports a name that cmap refuses. The message stops at the first invalid character, because after a
 * forgotten colon the rest is the key's value, which may be a secret.
 */
static void fail_about_name(struct map_reading *r, const char *name)
{
    int length = (int)strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-/:");

    fail(r, "write \"key: value\", with a full name of 3 to 255 letters, digits and . _ - /",
         "\"%.*s%s\" cannot be the name of a key", length, name, name[length] != '\0' ? "..." : "");
}

/* ---- storing ---- */

static void store_value(struct map_reading *r, const char *name, struct cmap_value value, uint32_t line)
{
    enum cs_error error = cmap_store_set(&r->map->keys, name, value, NULL);

    if (error == CS_ERROR_OK)
        r->no_memory |= !note_origin(r, name, line);
    else if (error == CS_ERROR_NO_MEMORY)
        r->no_memory = true;
    else if (error == CS_ERROR_NO_RESOURCES)
        fail(r, "remove the keys that are not needed", "there is no room for the key %s", name);
    else
        fail_about_name(r, name);
}

/* Stores `text` as a value of this type. The caller has already checked that a number is valid. */
static void store(struct map_reading *r, const char *name, enum cmap_type type, const char *text,
                  uint32_t line)
{
    uint64_t number;

    if (type == CMAP_TEXT)
        store_value(r, name, cmap_text(text), line);
    else if (conf_parse_integer(text, type, &number))
        store_value(r, name, CMAP_INTEGER(type, number), line);
}

/* ---- sections whose keys are held until their end ---- */

static void hold(struct map_reading *r, const char *key, const char *value)
{
    struct held *held;

    if (++r->held_count > HELD_MAX) {
        if (r->held_count == HELD_MAX + 1)
            fail(r, "spread them over several sections", "section \"%s\" has more than %d keys", r->path,
                 HELD_MAX);
        return;
    }
    held = calloc(1, sizeof(*held) + strlen(key) + strlen(value) + 2);
    if (held != NULL) {
        held->key = strcpy(held->text, key);
        held->value = strcpy(held->text + strlen(key) + 1, value);
        held->line = r->reader.line;
        held->next = r->held;
        r->held = held;
    }
    r->no_memory |= held == NULL;
}

static void drop_held(struct map_reading *r)
{
    r->held_count = 0;
    while (r->held != NULL) {
        struct held *held = r->held;
        r->held = held->next;
        free(held);
    }
}

/* Returns the last value that the current section gave to `key`, or NULL. */
static const char *held_value(const struct map_reading *r, const char *key)
{
    for (const struct held *held = r->held; held != NULL; held = held->next)
        if (strcmp(held->key, key) == 0)
            return held->value;
    return NULL;
}

/* Stores the held keys as PREFIX.key; if a key is repeated, the last value counts. */
static void store_held_text(struct map_reading *r, const char *prefix, bool skip_name)
{
    for (const struct held *held = r->held; held != NULL; held = held->next) {
        char name[NAME_SIZE];
        if (held_value(r, held->key) != held->value || (skip_name && strcmp(held->key, "name") == 0))
            continue;
        snprintf(name, sizeof(name), "%s.%s", prefix, held->key);
        store_value(r, name, cmap_text(held->value), held->line);
    }
}

static void end_logger_subsys(struct map_reading *r)
{
    const char *subsys = held_value(r, "subsys");
    char prefix[NAME_SIZE];

    if (subsys == NULL) {
        fail(r, "name the subsystem, as in \"subsys: TOTEM\"",
             "this logger_subsys section lacks the key subsys");
        return;
    }
    snprintf(prefix, sizeof(prefix), "logging.logger_subsys.%s", subsys);
    store_held_text(r, prefix, false);
}

static void end_logging_daemon(struct map_reading *r)
{
    const char *name = held_value(r, "name");
    const char *subsys = held_value(r, "subsys");
    char prefix[NAME_SIZE];

    if (name == NULL) {
        fail(r, "name the daemon, as in \"name: corosync\"",
             "this logging_daemon section lacks the key name");
        return;
    }
    if (strcmp(name, "corosync") == 0 && subsys == NULL)
        snprintf(prefix, sizeof(prefix), "logging");
    else if (strcmp(name, "corosync") == 0)
        snprintf(prefix, sizeof(prefix), "logging.logger_subsys.%s", subsys);
    else if (subsys == NULL)
        snprintf(prefix, sizeof(prefix), "logging.logging_daemon.%s", name);
    else
        snprintf(prefix, sizeof(prefix), "logging.logging_daemon.%s.%s", name, subsys);
    /* For corosync itself, skip the key "name", which is not a logging setting. */
    store_held_text(r, prefix, strcmp(name, "corosync") == 0);
}

static void end_interface(struct map_reading *r)
{
    unsigned member = 0;

    for (const struct held *held = r->held; held != NULL; held = held->next) {
        bool is_member = strcmp(held->key, "memberaddr") == 0;
        char name[NAME_SIZE];
        if (is_member)
            snprintf(name, sizeof(name), "totem.interface.%u.member.%u", (unsigned)r->link, member++);
        else if (held_value(r, held->key) == held->value)
            snprintf(name, sizeof(name), "totem.interface.%u.%s", (unsigned)r->link, held->key);
        else
            continue;
        store(r, name, is_member ? CMAP_TEXT : conf_value_type(CONF_INTERFACE, held->key), held->value,
              held->line);
    }
}

/* ---- keys ---- */

static void read_account(struct map_reading *r, enum conf_fact_kind kind, const char *value)
{
    const struct conf_fact *account = conf_facts_ask(r->facts, kind, value);
    bool is_user = kind == CONF_FACT_USER;
    char name[NAME_SIZE];

    if (account == NULL)
        return;
    if (!account->found) {
        fail(r, "create it, or give its number", "uidgid.%s is \"%s\", but this host has no such %s",
             is_user ? "uid" : "gid", value, is_user ? "user" : "group");
        return;
    }
    snprintf(name, sizeof(name), "uidgid.config.%s.%" PRIu64, is_user ? "uid" : "gid", account->number);
    store_value(r, name, CMAP_INTEGER(CMAP_U8, 1), r->reader.line);
}

static void read_interface_key(struct map_reading *r, const char *key, const char *value, const char *name)
{
    uint64_t number;

    if (strcmp(key, "linknumber") == 0) {
        if (conf_parse_integer(value, CMAP_U8, &number))
            r->link = (uint8_t)number;
    } else if (conf_interface_key_is_known(key)) {
        hold(r, key, value);
    } else {
        store_value(r, name, cmap_text(value), r->reader.line);
    }
}

/* Checks a value against the key's allowed words or integer range. If it fails, reports why. */
static bool check_value(struct map_reading *r, enum conf_section section, const char *key, const char *value,
                        const char *name)
{
    enum cmap_type type = conf_value_type(section, key);
    char allowed[256];
    uint64_t number;

    if (conf_word_is_wrong(section, key, value, r->facts, allowed, sizeof(allowed))) {
        fail(r, NULL, "%s cannot be \"%s\"; use %s", name, value, allowed);
        return false;
    }
    if (type == CMAP_TEXT || conf_parse_integer(value, type, &number))
        return true;
    conf_integer_range(type, allowed, sizeof(allowed));
    fail(r, NULL, "%s cannot be \"%s\"; use a whole number from %s, with nothing after it", name, value,
         allowed);
    return false;
}

/* Builds the key's full name, for messages and in most cases for cmap. Fails if the name is too long. */
static bool name_key(struct map_reading *r, enum conf_section section, const char *key, char name[NAME_SIZE])
{
    if (section == CONF_NODE)
        snprintf(name, NAME_SIZE, "nodelist.node.%u.%s", r->node_position, key);
    else
        snprintf(name, NAME_SIZE, "%s%s%s", r->path, r->path[0] == '\0' ? "" : ".", key);
    if (strlen(r->path) + 1 + strlen(key) <= CONF_PATH_MAX)
        return true;
    fail(r, "shorten it", "the name of this key, with its sections, exceeds %d characters", CONF_PATH_MAX);
    return false;
}

/* Such a value is often accepted, but means something else: "secauth: on" with one is not "on". */
static void warn_of_odd_blank(struct map_reading *r, const char *name, const char *value)
{
    struct odd_blank odd = one_line_find_odd_blank(value);

    if (odd.size > 0)
        conf_report_add(r->report, LOG_WARNING, CONF_STAGE_READ, (struct conf_place){r->file, r->reader.line},
                        "remove it, unless it is meant", "%s contains %s, which counts as part of the value",
                        name, odd.name);
}

static void read_key(struct map_reading *r)
{
    enum conf_section section = r->frames[r->depth].section;
    const char *key = r->reader.name;
    const char *value = r->reader.value;
    char name[NAME_SIZE];

    if (r->is_uidgid_file && section != CONF_UIDGID) {
        fail(r, "move it into one, or to corosync.conf", "this key is outside a uidgid section");
        return;
    }
    if (!name_key(r, section, key, name) || !check_value(r, section, key, value, name))
        return;
    warn_of_odd_blank(r, name, value);
    switch (section) {
    case CONF_INTERFACE:
        read_interface_key(r, key, value, name);
        break;
    case CONF_MEMBER:
        if (strcmp(key, "memberaddr") == 0)
            hold(r, key, value);
        else
            fail(r, "use memberaddr", "%s is an unknown key", name);
        break;
    case CONF_LOGGER_SUBSYS:
    case CONF_LOGGING_DAEMON:
        hold(r, key, value);
        break;
    case CONF_UIDGID:
        if (strcmp(key, "uid") == 0)
            read_account(r, CONF_FACT_USER, value);
        else if (strcmp(key, "gid") == 0)
            read_account(r, CONF_FACT_GROUP, value);
        else
            fail(r, "use uid or gid", "%s is an unknown key", name);
        break;
    case CONF_TOP:
    case CONF_TOTEM:
    case CONF_NODELIST:
    case CONF_NODE:
    case CONF_QUORUM:
    case CONF_DEVICE:
    case CONF_LOGGING:
    case CONF_SYSTEM:
    case CONF_RESOURCES:
    case CONF_MONITORED:
    case CONF_PLAIN:
        store(r, name, conf_value_type(section, key), value, r->reader.line);
        break;
    }
}

/* ---- sections ---- */

/* Returns whether the section can be used; if not, reports why. */
static bool check_section(struct map_reading *r, enum conf_section outer, const char *name)
{

    if (name[0] == '\0')
        return false; /* the reader has already reported the syntax error */
    if (r->is_uidgid_file && strcmp(name, "uidgid") != 0) {
        fail(r, "move it to corosync.conf", "section \"%s\" does not belong in uidgid.d", name);
        return false;
    }
    if (!conf_section_may_nest(outer)) {
        fail(r, "a bracket before it may be missing", "section \"%s\" cannot be inside section \"%s\"", name,
             r->path);
        return false;
    }
    if (strlen(r->path) + 1 + strlen(name) > CONF_PATH_MAX) {
        fail(r, "shorten it", "the name of this section, with those around it, exceeds %d characters",
             CONF_PATH_MAX);
        return false;
    }
    return true;
}

static void begin_section(struct map_reading *r)
{
    enum conf_section outer = r->frames[r->depth].section;
    const char *name = r->reader.name;
    size_t path_length = strlen(r->path);
    struct frame *frame;

    if (r->ignored_depth > 0 || !check_section(r, outer, name)) {
        r->ignored_depth++;
        return;
    }
    r->depth++;
    assert(r->depth < DEPTH_MAX);
    frame = &r->frames[r->depth];
    *frame = (struct frame){conf_section_inside(outer, name), path_length};
    snprintf(r->path + path_length, sizeof(r->path) - path_length, "%s%s", path_length == 0 ? "" : ".", name);
    if (frame->section == CONF_INTERFACE)
        r->link = 0;
    if (frame->section == CONF_NODELIST)
        r->node_position = 0;
}

static void end_section(struct map_reading *r)
{
    struct frame frame = r->frames[r->depth];

    if (r->ignored_depth > 0) {
        r->ignored_depth--;
        return;
    }
    if (frame.section == CONF_INTERFACE)
        end_interface(r);
    else if (frame.section == CONF_LOGGER_SUBSYS)
        end_logger_subsys(r);
    else if (frame.section == CONF_LOGGING_DAEMON)
        end_logging_daemon(r);
    else if (frame.section == CONF_NODE)
        r->node_position++;
    if (frame.section == CONF_INTERFACE || frame.section == CONF_LOGGER_SUBSYS ||
        frame.section == CONF_LOGGING_DAEMON)
        drop_held(r);
    r->path[frame.path_length] = '\0';
    r->depth--;
}

static void read_events(struct map_reading *r)
{
    for (;;) {
        switch (conf_reader_next(&r->reader)) {
        case CONF_EVENT_SECTION:
            begin_section(r);
            break;
        case CONF_EVENT_END:
            end_section(r);
            break;
        case CONF_EVENT_KEY:
            if (r->ignored_depth == 0)
                read_key(r);
            break;
        case CONF_EVENT_ERROR:
            fail(r, r->reader.advice, "%s", r->reader.error);
            break;
        case CONF_EVENT_END_OF_TEXT:
            assert(r->depth == 0 && r->ignored_depth == 0 && r->held == NULL);
            return;
        }
    }
}

enum q_err conf_map_read(struct conf_map *map, const char *file_name, const void *text, size_t size,
                         bool is_uidgid_file, struct conf_facts *facts, struct conf_report *report)
{
    struct map_reading *r = calloc(1, sizeof(*r));
    char **larger = reallocarray(map->file_names, map->file_count + 1, sizeof(char *));
    bool no_memory;

    if (larger != NULL)
        map->file_names = larger;
    if (r == NULL || larger == NULL || (larger[map->file_count] = strdup(file_name)) == NULL) {
        free(r);
        return Q_ERR_NO_MEMORY;
    }
    r->map = map;
    r->facts = facts;
    r->report = report;
    r->file = map->file_names[map->file_count++];
    r->is_uidgid_file = is_uidgid_file;
    conf_reader_init(&r->reader, text, size);
    read_events(r);
    no_memory = r->no_memory || facts->no_memory || report->no_memory;
    free(r);
    if (no_memory)
        return Q_ERR_NO_MEMORY;
    return facts->wanted_count > 0 ? Q_ERR_AGAIN : Q_OK;
}
