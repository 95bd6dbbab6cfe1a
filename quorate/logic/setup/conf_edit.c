/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/setup/conf_edit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/conf_reader.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/base/well_known.h"

#define HOST_LENGTH_MAX 253
#define PATH_SIZE 128
#define INDENT_MAX 16

/* The sections and keys that matter here. */
enum item {
    QUORUM,
    PROVIDER,
    TWO_NODE,
    EXPECTED_VOTES,
    DEVICE,
    MODEL,
    NET,
    HOST,
    PORT,
    TLS,
    ALGORITHM,
    TIE_BREAKER,
    STALE_NODE,
    WITHOUT_ARBITER,
    DEVICE_VOTES,
    VERSION,
    LAST_MAN_STANDING,
    AUTO_TIE_BREAKER,
    ALLOW_DOWNSCALE,
    ITEM_COUNT
};

/* The paths of sections end with a dot. */
static const char *const item_paths[ITEM_COUNT] = {
    [QUORUM] = "quorum.",
    [PROVIDER] = "quorum.provider",
    [TWO_NODE] = "quorum.two_node",
    [EXPECTED_VOTES] = "quorum.expected_votes",
    [DEVICE] = "quorum.device.",
    [MODEL] = "quorum.device.model",
    [NET] = "quorum.device.net.",
    [HOST] = "quorum.device.net.host",
    [PORT] = "quorum.device.net.port",
    [TLS] = "quorum.device.net.tls",
    [ALGORITHM] = "quorum.device.net.algorithm",
    [TIE_BREAKER] = "quorum.device.net.tie_breaker",
    [STALE_NODE] = "quorum.device.net.stale_node",
    [WITHOUT_ARBITER] = "quorum.device.net.without_arbiter",
    [DEVICE_VOTES] = "quorum.device.votes",
    [VERSION] = "totem.config_version",
    [LAST_MAN_STANDING] = "quorum.last_man_standing",
    [AUTO_TIE_BREAKER] = "quorum.auto_tie_breaker",
    [ALLOW_DOWNSCALE] = "quorum.allow_downscale",
};

struct place {
    /* The item's lines in the text, including the last newline. NULL if the text has no such item. */
    const char *start, *end;
    const char *last_line;
    char value[CONF_LINE_MAX + 1];
};

struct layout {
    const char *text, *end;
    struct place items[ITEM_COUNT];
    uint32_t node_count;
    bool has_unequal_votes;
    const char *newline;
    char indent[INDENT_MAX + 1]; /* the indentation of one level */
};

/* ---- reading ---- */

static bool has(const struct layout *layout, enum item item)
{
    return layout->items[item].start != NULL;
}

static bool is_on(const struct layout *layout, enum item item)
{
    return has(layout, item) && strcmp(layout->items[item].value, "0") != 0;
}

/* Returns the start of the line that ends at `end`. */
static const char *line_start(const struct layout *layout, const char *end)
{
    const char *start = end - 1;

    while (start > layout->text && start[-1] != '\n')
        start--;
    return start;
}

static size_t indent_of(const struct layout *layout, const char *line)
{
    size_t size = 0;

    while (line + size < layout->end && (line[size] == ' ' || line[size] == '\t'))
        size++;
    return size;
}

static struct place *find_place(struct layout *layout, const char *path)
{
    for (int item = 0; item < ITEM_COUNT; item++)
        if (strcmp(path, item_paths[item]) == 0)
            return &layout->items[item];
    return NULL;
}

/* Records the position of the key or section that the reader has just read. */
static enum q_err note(struct layout *layout, const struct conf_reader *reader, const char *path,
                       struct q_failure *why)
{
    struct place *place = find_place(layout, path);
    bool is_heuristic = reader->depth >= 2 && strstr(path, ".heuristics.") != NULL;

    /*
     * Refuse dotted names. Corosync reads "a.b: c" as the key b in section a, and our edit of that section
     * would miss the line. Heuristics are an exception, because they are kept or removed with the whole
     * device section.
     */
    if (strchr(reader->name, '.') != NULL && !text_starts_with(path, "logging.") && !is_heuristic)
        return q_fail(why, Q_ERR_INVALID, "The name in line %" PRIu32 " has a dot.", reader->line);
    layout->node_count += strcmp(path, "nodelist.node.") == 0;
    if (strcmp(path, "nodelist.node.quorum_votes") == 0 && strcmp(reader->value, "1") != 0)
        layout->has_unequal_votes = true;
    if (place == NULL)
        return Q_OK;
    if (place->start != NULL)
        return q_fail(why, Q_ERR_INVALID, "Line %" PRIu32 " has a second \"%s\".", reader->line,
                      reader->name);
    place->start = line_start(layout, reader->next);
    place->end = reader->next;
    memcpy(place->value, reader->value, sizeof(place->value));
    return Q_OK;
}

static void leave_section(struct layout *layout, const struct conf_reader *reader, char *path)
{
    struct place *place = find_place(layout, path);
    size_t size = strlen(path) - 1;

    if (place != NULL) {
        place->last_line = line_start(layout, reader->next);
        place->end = reader->next;
    }
    while (size > 0 && path[size - 1] != '.')
        size--;
    path[size] = '\0';
}

static enum q_err read_items(struct layout *layout, struct q_failure *why)
{
    char section[PATH_SIZE] = "", path[PATH_SIZE + CONF_LINE_MAX + 1];
    struct conf_reader reader;
    enum conf_event event;

    conf_reader_init(&reader, layout->text, (size_t)(layout->end - layout->text));
    while ((event = conf_reader_next(&reader)) != CONF_EVENT_END_OF_TEXT) {
        bool is_section = event == CONF_EVENT_SECTION;

        if (event == CONF_EVENT_ERROR)
            return q_fail(why, Q_ERR_INVALID, "Line %" PRIu32 " has an error: %s.", reader.line,
                          reader.error);
        if (event == CONF_EVENT_END) {
            leave_section(layout, &reader, section);
            continue;
        }
        snprintf(path, sizeof(path), "%s%s%s", section, reader.name, is_section ? "." : "");
        if (is_section && (strlen(path) >= sizeof(section) || strchr(reader.name, '.') != NULL))
            return q_fail(why, Q_ERR_INVALID, "The section in line %" PRIu32 " is unknown.", reader.line);
        if (note(layout, &reader, path, why) != Q_OK)
            return Q_ERR_INVALID;
        if (is_section)
            memcpy(section, path, strlen(path) + 1);
    }
    return Q_OK;
}

/* Takes the indentation and the line ending for new lines from the line with quorum.provider. */
static void adopt_style(struct layout *layout)
{
    const struct place *provider = &layout->items[PROVIDER];
    size_t size = indent_of(layout, provider->start);

    if (size > 0 && size <= INDENT_MAX)
        snprintf(layout->indent, sizeof(layout->indent), "%.*s", (int)size, provider->start);
    if (provider->end[-2] == '\r')
        layout->newline = "\r\n";
}

/* ---- writing ---- */

static void put_changes(const char *start, const char *end, char sign, struct q_buf *changes)
{
    while (start < end) {
        const char *newline = memchr(start, '\n', (size_t)(end - start));
        const char *stop = newline != NULL ? newline : end;

        text_append(changes, "%c %.*s\n", sign, (int)(stop - start - (stop > start && stop[-1] == '\r')),
                    start);
        start = newline != NULL ? newline + 1 : end;
    }
}

/* The lines from start to end are replaced by `text`. Either may be empty. */
struct splice {
    const char *start, *end;
    struct q_buf text;
};

struct splices {
    size_t count;
    struct splice list[ITEM_COUNT];
};

static struct q_buf *splice(struct splices *splices, const char *start, const char *end)
{
    size_t at = splices->count++;

    for (; at > 0 && splices->list[at - 1].start > start; at--)
        splices->list[at] = splices->list[at - 1];
    splices->list[at] = (struct splice){.start = start, .end = end};
    return &splices->list[at].text;
}

static struct q_buf *replace_item(const struct layout *layout, enum item item, struct splices *splices)
{
    return splice(splices, layout->items[item].start, layout->items[item].end);
}

static void apply(const struct layout *layout, struct splices *splices, struct conf_edit *edit)
{
    const char *next = layout->text;

    for (size_t i = 0; i < splices->count; i++) {
        struct splice *one = &splices->list[i];
        const char *added = (const char *)q_buf_bytes(&one->text);

        q_buf_append(&edit->text, next, (size_t)(one->start - next));
        put_changes(one->start, one->end, '-', &edit->changes);
        if (one->text.size > 0) {
            q_buf_append(&edit->text, added, one->text.size);
            put_changes(added, added + one->text.size, '+', &edit->changes);
        }
        edit->text.failed = edit->text.failed || one->text.failed;
        next = one->end;
    }
    q_buf_append(&edit->text, next, (size_t)(layout->end - next));
}

static void put_line(const struct layout *layout, int depth, const char *key, const char *value,
                     struct q_buf *out)
{
    for (int i = 0; i < depth; i++)
        text_append(out, "%s", layout->indent);
    text_append(out, "%s%s%s", key, value, layout->newline);
}

static void put_address(const struct layout *layout, const struct conf_request *request, struct q_buf *out)
{
    char port[8];

    snprintf(port, sizeof(port), "%u", (unsigned)request->port);
    put_line(layout, 3, "host: ", request->host, out);
    if (request->port != ARBITER_PORT_DEFAULT)
        put_line(layout, 3, "port: ", port, out);
}

static const char *new_algorithm(const struct layout *layout)
{
    if (has(layout, ALGORITHM))
        return layout->items[ALGORITHM].value;
    return layout->node_count % 2 == 0 ? "ffsplit" : "lms";
}

/*
 * Writes the keys that the net section lacks. Parts of the device section may exist already, for example for
 * SBD's sync_timeout.
 */
static void put_net(const struct layout *layout, const struct conf_request *request, struct q_buf *out)
{
    put_address(layout, request, out);
    if (!has(layout, TLS))
        put_line(layout, 3, "tls: ", "required", out);
    if (!has(layout, ALGORITHM))
        put_line(layout, 3, "algorithm: ", new_algorithm(layout), out);
    if (!has(layout, STALE_NODE) && request->stale_node != NULL)
        put_line(layout, 3, "stale_node: ", request->stale_node, out);
}

static void put_section(const struct layout *layout, const struct conf_request *request, struct q_buf *out)
{
    if (!has(layout, DEVICE))
        put_line(layout, 1, "device {", "", out);
    if (!has(layout, MODEL))
        put_line(layout, 2, "model: ", "net", out);
    if (!has(layout, DEVICE_VOTES) && strcmp(new_algorithm(layout), "ffsplit") == 0)
        put_line(layout, 2, "votes: ", "1", out);
    if (!has(layout, NET)) {
        put_line(layout, 2, "net {", "", out);
        put_net(layout, request, out);
        put_line(layout, 2, "}", "", out);
    }
    if (!has(layout, DEVICE))
        put_line(layout, 1, "}", "", out);
}

static struct q_buf *append_to(const struct layout *layout, enum item section, struct splices *splices)
{
    return splice(splices, layout->items[section].last_line, layout->items[section].last_line);
}

/* Returns the buffer for an item's new lines. They replace the item, or are appended to its section. */
static struct q_buf *set_item(const struct layout *layout, enum item item, enum item section,
                              struct splices *splices)
{
    return has(layout, item) ? replace_item(layout, item, splices) : append_to(layout, section, splices);
}

/* ---- the changes ---- */

static enum q_err add_device(const struct layout *layout, const struct conf_request *request,
                             struct splices *splices, struct q_failure *why)
{
    static const enum item rivals[] = {LAST_MAN_STANDING, AUTO_TIE_BREAKER, ALLOW_DOWNSCALE};
    char count[16];

    snprintf(count, sizeof(count), "%" PRIu32, layout->node_count);
    if (layout->node_count < 2)
        return q_fail(why, Q_ERR_NOT_FOUND, "The node list has fewer than two nodes.");
    if (layout->has_unequal_votes)
        return q_fail(why, Q_ERR_NOT_FOUND, "Every node must have exactly one vote: remove quorum_votes.");
    for (size_t i = 0; i < ARRAY_COUNT(rivals); i++)
        if (is_on(layout, rivals[i]))
            return q_fail(why, Q_ERR_NOT_FOUND,
                          "Corosync does not allow an arbiter together with %s. Remove it on all nodes; that "
                          "takes effect when corosync restarts.",
                          item_paths[rivals[i]]);
    if (is_on(layout, EXPECTED_VOTES) && strcmp(layout->items[EXPECTED_VOTES].value, count) != 0)
        return q_fail(why, Q_ERR_NOT_FOUND, "quorum.expected_votes is not the number of nodes, %s.", count);
    if (is_on(layout, TWO_NODE))
        replace_item(layout, TWO_NODE, splices);
    if (is_on(layout, EXPECTED_VOTES))
        replace_item(layout, EXPECTED_VOTES, splices);
    if (has(layout, PORT))
        replace_item(layout, PORT, splices);
    if (has(layout, NET))
        put_net(layout, request, append_to(layout, NET, splices));
    put_section(layout, request, append_to(layout, has(layout, DEVICE) ? DEVICE : QUORUM, splices));
    return Q_OK;
}

/*
 * Fails with a message that the file names another arbiter. We refuse even another name for the same arbiter,
 * because the file must be the same on all nodes.
 */
static enum q_err refuse_other_arbiter(const char *host, uint64_t port, struct q_failure *why)
{
    char option[32] = "";

    if (!conf_edit_is_host(host))
        return q_fail(why, Q_ERR_BUSY,
                      "This cluster already has arbiters: %s. To move to a different one, add --replace. To "
                      "get a certificate from one of them, use quorate enrol.",
                      host);
    if (port != ARBITER_PORT_DEFAULT)
        snprintf(option, sizeof(option), " --port=%" PRIu64, port);
    return q_fail(
        why, Q_ERR_BUSY,
        "This cluster already has an arbiter: %s, port %" PRIu64
        ". To move to a different one, add --replace. If you mean the same one, run: quorate join %s%s",
        host, port, shell_word(host).text, option);
}

static enum q_err update_device(const struct layout *layout, const struct conf_request *request,
                                struct splices *splices, struct q_failure *why)
{
    uint64_t port = ARBITER_PORT_DEFAULT;

    if (!has(layout, MODEL) ||
        (has(layout, PORT) && !text_parse_number(layout->items[PORT].value, 1, 65535, &port)))
        return q_fail(why, Q_ERR_INVALID, "Its device section has no model, or an invalid port.");
    if (is_on(layout, TWO_NODE))
        return q_fail(why, Q_ERR_INVALID, "It has both a device section and two_node. Remove two_node.");
    if (strcmp(layout->items[HOST].value, request->host) == 0 && port == request->port)
        return Q_OK;
    if (!request->replace)
        return refuse_other_arbiter(layout->items[HOST].value, port, why);
    put_address(layout, request, replace_item(layout, HOST, splices));
    if (has(layout, PORT))
        replace_item(layout, PORT, splices);
    return Q_OK;
}

static enum q_err remove_device(const struct layout *layout, const struct conf_request *request,
                                struct splices *splices, struct q_failure *why)
{
    if (has(layout, MODEL) && is_on(layout, EXPECTED_VOTES))
        return q_fail(why, Q_ERR_INVALID,
                      "quorum.expected_votes may include the arbiter's votes. Remove it.");
    if (request->two_node && layout->node_count != 2)
        return q_fail(why, Q_ERR_NOT_FOUND, "two_node is only for clusters of two nodes.");
    if (has(layout, DEVICE))
        replace_item(layout, DEVICE, splices);
    if (request->two_node && !is_on(layout, TWO_NODE))
        put_line(layout, 1, "two_node: ", "1", set_item(layout, TWO_NODE, QUORUM, splices));
    return Q_OK;
}

/*
 * Changes one key, for `quorate set`. A switch to lms also removes the device's votes, so that corosync uses
 * its default: the number of nodes minus one.
 */
static enum q_err set_key(const struct layout *layout, const struct conf_request *request,
                          struct splices *splices, struct q_failure *why)
{
    enum item item = ALGORITHM;
    char label[PATH_SIZE];

    while (item < WITHOUT_ARBITER && strcmp(strrchr(item_paths[item], '.') + 1, request->key) != 0)
        item++;
    if (!has(layout, HOST) || !has(layout, MODEL))
        return q_fail(why, Q_ERR_NOT_FOUND, "This cluster has no arbiter. Run quorate join first.");
    if (strcmp(layout->items[item].value, request->value) == 0)
        return Q_OK;
    if (item == ALGORITHM && (layout->has_unequal_votes || is_on(layout, EXPECTED_VOTES)))
        return q_fail(why, Q_ERR_INVALID, "Its votes were set by hand, with quorum_votes or expected_votes.");
    snprintf(label, sizeof(label), "%s: ", request->key);
    put_line(layout, 3, label, request->value, set_item(layout, item, NET, splices));
    if (item != ALGORITHM)
        return Q_OK;
    if (strcmp(request->value, "ffsplit") == 0)
        put_line(layout, 2, "votes: ", "1", set_item(layout, DEVICE_VOTES, DEVICE, splices));
    else if (has(layout, DEVICE_VOTES))
        replace_item(layout, DEVICE_VOTES, splices);
    return Q_OK;
}

static enum q_err raise_version(const struct layout *layout, unsigned by, struct splices *splices,
                                struct q_failure *why)
{
    const struct place *place = &layout->items[VERSION];
    uint64_t version;

    if (!has(layout, VERSION) || !text_parse_number(place->value, 0, UINT64_MAX - by, &version))
        return q_fail(why, Q_ERR_INVALID, "It has no totem.config_version that could be raised.");
    text_append(replace_item(layout, VERSION, splices), "%.*sconfig_version: %" PRIu64 "%s",
                (int)indent_of(layout, place->start), place->start, version + by, layout->newline);
    return Q_OK;
}

static enum q_err plan(struct layout *layout, const struct conf_request *request, struct splices *splices,
                       struct q_failure *why)
{
    enum q_err err = read_items(layout, why);

    if (err != Q_OK)
        return err;
    if (!has(layout, PROVIDER) || strcmp(layout->items[PROVIDER].value, "corosync_votequorum") != 0)
        return q_fail(why, Q_ERR_INVALID, "It has no quorum section with provider: corosync_votequorum.");
    adopt_style(layout);
    if (request->action == CONF_REVERT)
        return request->raise_version ? raise_version(layout, 2, splices, why) : Q_OK;
    if (request->action == CONF_LEAVE)
        err = remove_device(layout, request, splices, why);
    else if (request->action == CONF_SET)
        err = set_key(layout, request, splices, why);
    else if (has(layout, HOST))
        err = update_device(layout, request, splices, why);
    else
        err = add_device(layout, request, splices, why);
    return err == Q_OK && splices->count > 0 && request->raise_version
               ? raise_version(layout, 1, splices, why)
               : err;
}

bool conf_edit_is_host(const char *host)
{
    size_t size = strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:-_%");

    return size > 0 && size <= HOST_LENGTH_MAX && host[size] == '\0' && host[0] != '-';
}

enum q_err conf_edit(const void *text, size_t size, const struct conf_request *request,
                     struct conf_edit *edit, struct q_failure *why)
{
    const char *start = size > 0 ? text : "";
    struct layout layout = {.text = start, .end = start + size, .newline = "\n", .indent = "    "};
    struct splices splices = {0};
    enum q_err err = plan(&layout, request, &splices, why);

    *edit = (struct conf_edit){0};
    if (err == Q_OK)
        apply(&layout, &splices, edit);
    for (size_t i = 0; i < splices.count; i++)
        q_buf_fini(&splices.list[i].text);
    return edit->text.failed || edit->changes.failed ? q_fail(why, Q_ERR_NO_MEMORY, "Out of memory.") : err;
}

void conf_edit_fini(struct conf_edit *edit)
{
    q_buf_fini(&edit->text);
    q_buf_fini(&edit->changes);
}

void conf_edit_section(const struct conf_request *request, uint32_t node_count, struct q_buf *out)
{
    const struct layout layout = {.node_count = node_count, .newline = "\n", .indent = "    "};

    put_section(&layout, request, out);
}
