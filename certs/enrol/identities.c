/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/identities.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/tls/peer_names.h"

#define ENDING ".cluster"
#define FILE_SIZE (CLUSTER_IDENTITY_TEXT_SIZE + sizeof(ENDING))
#define LIST_SIZE 512

/* Returns the name of the cluster with this identity; NULL if it is unknown. */
static const char *name_of(const struct identities *identities, const struct cluster_identity *identity)
{
    for (size_t i = 0; i < identities->count; i++) {
        if (cluster_identity_equal(&identities->items[i].identity, identity))
            return identities->items[i].name;
    }
    return NULL;
}

static void note(struct identities *to, const char *name, const struct cluster_identity *identity)
{
    struct identities_entry *entry;

    if (!cluster_identity_is_set(identity) || certs_name_problem(name) != NULL)
        return;
    if (!ARRAY_HAS_ROOM(to->items, to->count, to->capacity)) {
        to->failed = true;
        return;
    }
    entry = &to->items[to->count++];
    entry->identity = *identity;
    snprintf(entry->name, sizeof(entry->name), "%s", name);
}

static void note_file(struct identities *to, const struct certs_directory *directory, const char *file)
{
    struct cluster_identity identity;
    struct q_buf name = {0};

    if (cluster_identity_parse(file, strlen(file) - strlen(ENDING), &identity) &&
        certs_directory_read(directory, file, &name, NULL) == Q_OK)
        note(to, (const char *)q_buf_bytes(&name), &identity);
    q_buf_fini(&name);
}

static void note_certificate(struct identities *to, const X509 *cert)
{
    struct tls_peer_names *names;

    if (tls_peer_names_new(cert, &names, NULL) != Q_OK)
        return;
    if (names->count == 1 && name_of(to, &names->cluster) == NULL)
        note(to, names->names[0], &names->cluster);
    tls_peer_names_free(names);
}

enum q_err identities_read(const struct certs_directory *directory, const STACK_OF(X509) * issued,
                           struct identities *out, struct q_failure *why)
{
    DIR *dir;
    enum q_err err = certs_directory_list(directory, ".", &dir, why);

    *out = (struct identities){0};
    for (const char *file; (file = certs_directory_next(dir, "*" ENDING)) != NULL;)
        note_file(out, directory, file);
    for (int i = 0; i < sk_X509_num(issued); i++)
        note_certificate(out, sk_X509_value(issued, i));
    return err == Q_OK && out->failed ? certs_fail_memory(why) : err;
}

void identities_fini(struct identities *identities)
{
    free(identities->items);
    *identities = (struct identities){0};
}

static enum q_err refuse(const struct identities *identities, const char *name, struct q_failure *why)
{
    char list[LIST_SIZE] = "";
    size_t used = 0;

    for (size_t i = 0; i < identities->count && used + CLUSTER_IDENTITY_TEXT_SIZE + 2 < sizeof(list); i++) {
        char text[CLUSTER_IDENTITY_TEXT_SIZE];

        if (!certs_name_same(identities->items[i].name, name))
            continue;
        cluster_identity_text(&identities->items[i].identity, text);
        used += (size_t)snprintf(list + used, sizeof(list) - used, "%s%s", used > 0 ? ", " : "", text);
    }
    return q_fail(why, Q_ERR_INVALID,
                  "Clusters named \"%s\" have these identities: %s. Select one with --identity and its first "
                  "digits. If this arbiter has lost the identity, give it in full.",
                  name, used > 0 ? list : "none");
}

enum q_err identities_choose(const struct identities *identities, const char *name, const char *wanted,
                             struct cluster_identity *identity, bool *known, struct q_failure *why)
{
    size_t count = 0;

    for (size_t i = 0; i < identities->count; i++) {
        const struct identities_entry *one = &identities->items[i];
        char text[CLUSTER_IDENTITY_TEXT_SIZE];

        cluster_identity_text(&one->identity, text);
        if (!certs_name_same(one->name, name) ||
            (wanted != NULL && strncmp(text, wanted, strlen(wanted)) != 0))
            continue;
        *identity = one->identity;
        count++;
    }
    *known = count == 1;
    if (count == 1)
        return Q_OK;
    if (count == 0 && wanted == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND, "There is no cluster named \"%s\".", name);
    if (count > 0 || !cluster_identity_parse(wanted, strlen(wanted), identity))
        return refuse(identities, name, why);
    if (name_of(identities, identity) == NULL)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID, "This identity belongs to the cluster \"%s\".",
                  name_of(identities, identity));
}

enum q_err identities_add(struct certs_directory *directory, const char *name,
                          const struct cluster_identity *identity, struct q_failure *why)
{
    char text[CLUSTER_IDENTITY_TEXT_SIZE], file[FILE_SIZE];

    cluster_identity_text(identity, text);
    snprintf(file, sizeof(file), "%s" ENDING, text);
    return certs_directory_write(directory, file, name, strlen(name), CERTS_MODE_SECRET, why);
}
