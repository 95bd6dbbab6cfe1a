/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/logic/revocations.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/one_line.h"

/* The first and last line of the file. A missing last line shows that the file was truncated. */
static const char head[] = "quorate-revocations 3\n", tail[] = "end\n";
/* An entry looks like "until 1800000000000 * n1/alpha". Node and cluster names cannot contain a slash. */
static const char line_format[] = "until %" PRId64 " %s %s/%s\n";
/* In the identity column, "*" matches all certificates, and "-" only those without an identity. */
static const char anybody[] = "*", nobody[] = "-";

#define LINE_SIZE                                                                                            \
    (CERTS_CLUSTER_NAME_LENGTH_MAX + CERTS_NODE_NAME_LENGTH_MAX + CLUSTER_IDENTITY_TEXT_SIZE + 64)

void revocations_fini(struct revocations *revocations)
{
    free(revocations->items);
    *revocations = (struct revocations){0};
}

bool revocation_covers(const struct revocation *one, const struct revocation_subject *subject)
{
    return subject->made_ms <= one->until_ms && certs_name_same(one->cluster, subject->cluster) &&
           (!one->narrow || cluster_identity_equal(&one->identity, &subject->identity)) &&
           (one->node[0] == '\0' || certs_name_same(one->node, subject->node));
}

int64_t revocations_when(const struct revocations *revocations, const struct revocation_subject *subject)
{
    for (size_t i = 0; i < revocations->count; i++) {
        if (revocation_covers(&revocations->items[i], subject))
            return revocations->items[i].until_ms;
    }
    return 0;
}

int64_t revocations_next_ms(const struct revocations *revocations, int64_t now_ms)
{
    for (size_t i = 0; i < revocations->count; i++) {
        if (now_ms <= revocations->items[i].until_ms)
            now_ms = revocations->items[i].until_ms + 1;
    }
    return now_ms;
}

/*
 * Returns whether `a` covers every certificate that `b` covers. The cluster names are compared last, because
 * that is slowest.
 */
static bool includes(const struct revocation *a, const struct revocation *b)
{
    return b->until_ms <= a->until_ms && (a->node[0] == '\0' || strcmp(a->node, b->node) == 0) &&
           (!a->narrow || (b->narrow && cluster_identity_equal(&a->identity, &b->identity))) &&
           certs_name_same(a->cluster, b->cluster);
}

bool revocations_include(const struct revocations *revocations, const struct revocation *revocation)
{
    for (size_t i = 0; i < revocations->count; i++) {
        if (includes(&revocations->items[i], revocation))
            return true;
    }
    return false;
}

enum q_err revocations_add(struct revocations *revocations, const struct revocation *revocation)
{
    struct revocation *grown;
    size_t kept = 0;

    assert(revocation->until_ms > 0 && revocation->cluster[0] != '\0');
    if (revocations_include(revocations, revocation))
        return Q_OK;
    for (size_t i = 0; i < revocations->count; i++) {
        if (!includes(revocation, &revocations->items[i]))
            revocations->items[kept++] = revocations->items[i];
    }
    revocations->count = kept;
    if (kept == REVOCATIONS_MAX)
        return Q_ERR_LIMIT;
    grown = realloc(revocations->items, (kept + 1) * sizeof(*grown));
    if (grown == NULL)
        return Q_ERR_NO_MEMORY;
    revocations->items = grown;
    grown[revocations->count++] = *revocation;
    return Q_OK;
}

enum q_err revocations_merge(struct revocations *revocations, const struct revocations *more)
{
    enum q_err err = Q_OK;

    for (size_t i = 0; i < more->count && err == Q_OK; i++)
        err = revocations_add(revocations, &more->items[i]);
    return err;
}

/* ---- text ---------------------------------------------------------------------------------------------- */

static size_t write_line(const struct revocation *one, char line[LINE_SIZE])
{
    char identity[CLUSTER_IDENTITY_TEXT_SIZE];
    const char *whom = identity;

    cluster_identity_text(&one->identity, identity);
    if (!one->narrow)
        whom = anybody;
    else if (identity[0] == '\0')
        whom = nobody;
    return (size_t)snprintf(line, LINE_SIZE, line_format, one->until_ms, whom, one->node, one->cluster);
}

void revocations_encode(const struct revocations *revocations, struct q_buf *out)
{
    char line[LINE_SIZE];

    q_buf_append(out, head, strlen(head));
    for (size_t i = 0; i < revocations->count; i++)
        q_buf_append(out, line, write_line(&revocations->items[i], line));
    q_buf_append(out, tail, strlen(tail));
}

/* Parses an entry, and validates it by checking that it encodes to the same line. */
static bool read_line(const char *line, struct revocation *one)
{
    char identity[CLUSTER_IDENTITY_TEXT_SIZE], again[LINE_SIZE];
    const char *slash = strchr(line, '/');
    int names = 0;

    *one = (struct revocation){.until_ms = 0};
    errno = 0;
    if (slash == NULL || sscanf(line, "until %" SCNd64 " %36s %n", &one->until_ms, identity, &names) != 2 ||
        names == 0 || errno != 0 || slash < line + names ||
        (size_t)(slash - line - names) >= sizeof(one->node) ||
        strcspn(slash + 1, "\n") >= sizeof(one->cluster))
        return false;
    memcpy(one->node, line + names, (size_t)(slash - line - names));
    memcpy(one->cluster, slash + 1, strcspn(slash + 1, "\n"));
    one->narrow = strcmp(identity, anybody) != 0;
    (void)cluster_identity_parse(identity, strlen(identity), &one->identity);
    (void)write_line(one, again);
    return one->until_ms > 0 && strcmp(line, again) == 0 && certs_name_problem(one->cluster) == NULL &&
           (one->node[0] == '\0' || certs_node_name_problem(one->node) == NULL);
}

/*
 * Appends the entries as they are. Looking for redundant ones, which we never write and which do no harm,
 * would take quadratic time in the arbiter's loop.
 */
static enum q_err read_lines(const char *at, const char *end, struct revocations *out)
{
    size_t capacity = 0;

    while ((size_t)(end - at) != strlen(tail) || memcmp(at, tail, strlen(tail)) != 0) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        char line[LINE_SIZE] = "";
        struct revocation one;

        if (newline == NULL || newline - at >= LINE_SIZE - 1)
            return Q_ERR_INVALID;
        memcpy(line, at, (size_t)(newline + 1 - at));
        if (strlen(line) != (size_t)(newline + 1 - at) || !read_line(line, &one))
            return Q_ERR_INVALID;
        if (out->count == REVOCATIONS_MAX)
            return Q_ERR_LIMIT;
        if (!ARRAY_HAS_ROOM(out->items, out->count, capacity))
            return Q_ERR_NO_MEMORY;
        out->items[out->count++] = one;
        at = newline + 1;
    }
    return Q_OK;
}

enum q_err revocations_decode(const uint8_t *bytes, size_t size, struct revocations *out)
{
    const char *text = (const char *)bytes;
    enum q_err err = Q_ERR_INVALID;

    *out = (struct revocations){0};
    if (size >= strlen(head) + strlen(tail) && memcmp(text, head, strlen(head)) == 0)
        err = read_lines(text + strlen(head), text + size, out);
    if (err != Q_OK)
        revocations_fini(out);
    return err;
}

static enum q_err salvage_line(const char *text, size_t length, struct revocations *revocations)
{
    char line[LINE_SIZE];
    struct revocation one;

    if (length >= LINE_SIZE - 1)
        return Q_OK;
    snprintf(line, sizeof(line), "%.*s", (int)length, text);
    memcpy(line + strlen(one_line_trim(line)), "\n", sizeof("\n"));
    return read_line(line, &one) ? revocations_add(revocations, &one) : Q_OK;
}

enum q_err revocations_salvage(const uint8_t *bytes, size_t size, struct revocations *revocations)
{
    enum q_err err = Q_OK;
    size_t start = 0;

    /*
     * A line counts only if its end is there. One that the end of the file or a zeroed sector has cut would
     * name another cluster. After such a sector, a whole line may begin at once.
     */
    for (size_t at = 0; at < size && err == Q_OK; at++) {
        bool ends_line = bytes[at] == '\n' || bytes[at] == '\r';

        if (ends_line)
            err = salvage_line((const char *)bytes + start, at - start, revocations);
        if (ends_line || bytes[at] == '\0')
            start = at + 1;
    }
    return err;
}
