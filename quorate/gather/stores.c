/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers facts from the certificate stores: this node's, and that of the arbiter on this host. */
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certs/enrol/invitations.h"
#include "certs/store/node_store.h"
#include "certs/store/revoked.h"
#include "certs/store/roll_over.h"
#include "certs/tools/connect_test.h"
#include "certs/x509/chain.h"
#include "common/base/array.h"
#include "common/base/printable.h"
#include "quorate/child.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/words/words.h"

#define CHILD_LIFE_S 30

/*
 * A request to examine a store. The request is handled in a child process, because opening a store may drop
 * root.
 */
struct question {
    struct certs_place place;
    const char *cluster; /* NULL for the arbiter's store */
    bool is_thorough;
};

static void note_dates(const struct certs_identity *identity, struct store_contents *contents)
{
    if (identity->cert != NULL)
        contents->not_after = tls_time(X509_get0_notAfter(identity->cert));
    for (int i = 0; i < sk_X509_num(identity->ca_certs); i++) {
        int64_t end = tls_time(X509_get0_notAfter(sk_X509_value(identity->ca_certs, i)));

        if (i == 0 || end < contents->ca_not_after)
            contents->ca_not_after = end;
    }
}

static enum q_err check_chain(const struct certs_identity *identity, enum tls_role role,
                              struct store_contents *contents, struct q_failure *why)
{
    contents->is_unsuitable = chain_is_unsuitable(identity, role, why);
    if (contents->is_unsuitable)
        return Q_ERR_INVALID;
    return role == TLS_ROLE_SERVER ? chain_check_server(identity, why) : chain_check_client(identity, why);
}

static enum q_err read_node(const struct question *question, struct store_contents *contents,
                            struct q_failure *why)
{
    struct certs_identity identity;
    enum q_err err = certs_node_load(&question->place, &identity, why);

    if (err != Q_OK)
        return err;
    note_dates(&identity, contents);
    if (sk_X509_num(identity.ca_certs) < 1 || identity.cert == NULL || identity.key == NULL)
        err = q_fail(why, Q_ERR_INVALID, "The CA, the certificate or its key is missing.");
    if (err == Q_OK)
        err = chain_check_name(identity.cert, question->cluster, why);
    if (err == Q_OK)
        err = check_chain(&identity, TLS_ROLE_CLIENT, contents, why);
    certs_identity_fini(&identity);
    return err;
}

static enum q_err examine_arbiter(const struct certs_ca *ca, const struct question *question,
                                  struct store_contents *contents, struct q_failure *why)
{
    STACK_OF(X509) *issued = NULL;
    struct revocations revoked;
    size_t unreadable = 0;
    enum q_err err = revoked_read(question->place.dir, &revoked, why);

    if (err == Q_OK && question->is_thorough) /* slow: there may be thousands of certificates */
        err = certs_ca_issued(ca, &issued, &unreadable, why);
    revocations_fini(&revoked);
    sk_X509_pop_free(issued, X509_free);
    if (err != Q_OK)
        return err;
    if (unreadable > 0)
        return q_fail(why, Q_ERR_INVALID, "%zu of the issued certificates cannot be read.", unreadable);
    if (certs_ca_check_own(ca, why) != Q_OK) {
        contents->is_repairable = certs_ca_other_server(ca, 0) != NULL;
        return Q_ERR_INVALID;
    }
    if (certs_ca_check_trust(ca, why) != Q_OK)
        return Q_ERR_UNTRUSTED;
    return check_chain(certs_ca_identity(ca), TLS_ROLE_SERVER, contents, why);
}

static enum q_err read_arbiter(const struct question *question, struct store_contents *contents,
                               struct q_failure *why)
{
    struct certs_ca *ca;
    enum q_err err = certs_ca_open(&question->place, CERTS_READ, &ca, why);

    /* Replace the store's message, which advises creating a new CA even though there may be a backup. */
    if (err == Q_ERR_NOT_FOUND)
        return q_fail(why, err, "There is no CA.");
    if (err != Q_OK)
        return err;
    note_dates(certs_ca_identity(ca), contents);
    contents->is_in_rollover = roll_over_has_begun(ca);
    err = examine_arbiter(ca, question, contents, why);
    certs_ca_close(ca);
    return err;
}

static enum q_err answer(const void *context, struct q_buf *out, struct q_failure *why)
{
    const struct question *question = context;
    struct store_contents contents = {0};
    enum q_err err;

    alarm(CHILD_LIFE_S); /* in case this child hangs and outlives its parent */
    err = (question->cluster != NULL ? read_node : read_arbiter)(question, &contents, why);
    if (err != Q_OK && err != Q_ERR_EXPIRED) /* expiry is reported from the dates instead */
        SAY(contents.problem, "%s", why->text);
    contents.is_repairable |= err == Q_ERR_UNTRUSTED;
    q_buf_append(out, &contents, sizeof(contents));
    return Q_OK;
}

static void read_contents(const struct question *question, struct store_contents *contents)
{
    struct q_buf out = {0};

    if (child_call(answer, question, &out, NULL) == Q_OK && out.size == sizeof(*contents))
        memcpy(contents, q_buf_bytes(&out), out.size);
    contents->problem[sizeof(contents->problem) - 1] = '\0';
    printable_disarm(contents->problem, strlen(contents->problem), false);
    q_buf_fini(&out);
}

/* Adds a path to the arguments of a command. If it does not fit, it is left out: a part is another path. */
static void list_path(char list[FACTS_WHY_SIZE], const char *path)
{
    struct shell_word word = shell_word(path);

    if (strlen(list) + strlen(" ") + strlen(word.text) < FACTS_WHY_SIZE)
        words_add(list, FACTS_WHY_SIZE, " %s", word.text);
}

static void examine(const struct question *question, struct store_facts *store)
{
    static const char *const secrets[] = {"",
                                          "key4.db",
                                          "key3.db",
                                          "qdevice-net-node.p12",
                                          CERTS_PEM_NODE,
                                          CERTS_PEM_PENDING_KEY,
                                          CERTS_PEM_SERVER,
                                          CERTS_PEM_CA_KEY};
    char path[CERTS_PATH_SIZE];
    struct stat st;

    SAY(store->directory, "%s", question->place.dir);
    for (size_t i = 0; i < ARRAY_COUNT(secrets); i++) {
        if (stat(certs_path(question->place.dir, secrets[i], path), &st) == 0 &&
            ((st.st_mode & S_IWOTH) != 0 || (!S_ISDIR(st.st_mode) && (st.st_mode & S_IROTH) != 0)))
            list_path(store->exposed, path);
    }
    read_contents(question, &store->contents);
}

/*
 * Returns whether the store must be readable for the unit's user. An enabled unit will use that user, even if
 * root runs the arbiter by hand now. Otherwise, the owner of the control socket shows who runs it.
 */
static bool needs_unit_user(const struct arbiter_facts *arbiter, const struct passwd *user)
{
    struct stat st;

    if (arbiter->unit.known && (arbiter->state == SOURCE_ABSENT || arbiter->unit.starts_at_boot))
        return !gather_unit_overrides("corosync-qnetd", "User=");
    if (stat(arbiter_path(ARBITER_PATH_SOCKET), &st) != 0)
        return false;
    return user != NULL ? st.st_uid == user->pw_uid : arbiter->unit.known && getpwuid(st.st_uid) == NULL;
}

static void note_if_unreadable(const char *path, const struct passwd *user, struct access_facts *found)
{
    struct stat st;
    mode_t bit;

    if (stat(path, &st) != 0)
        return;
    bit = S_ISDIR(st.st_mode) ? S_IXUSR : S_IRUSR;
    if (st.st_uid != user->pw_uid)
        bit >>= st.st_gid == user->pw_gid ? 3 : 6;
    if ((st.st_mode & bit) == 0)
        list_path(found->unreadable, path);
}

static void find_unreadable(const char *dir, const struct arbiter_facts *arbiter, struct access_facts *found)
{
    static const char *const needed[] = {"",           "key4.db",    "cert9.db", CERTS_PEM_SERVER,
                                         CERTS_PEM_CA, CERTS_REVOKED};
    const struct passwd *user = getpwnam(INVITATIONS_USER);
    char path[CERTS_PATH_SIZE];

    if (!needs_unit_user(arbiter, user))
        return;
    found->lacks_user = user == NULL;
    for (const char *slash = dir; user != NULL && (slash = strchr(slash + 1, '/')) != NULL;) {
        snprintf(path, sizeof(path), "%.*s", (int)(slash - dir), dir);
        note_if_unreadable(path, user, found);
    }
    for (size_t i = 0; user != NULL && i < ARRAY_COUNT(needed); i++)
        note_if_unreadable(certs_path(dir, needed[i], path), user, found);
}

void gather_stores(const struct facts *facts, struct examination_facts *found)
{
    /* Copy the values, because the memory of `facts` is not mapped in a child process. */
    const struct config_file_facts conf = *facts_conf(facts);
    struct question node = {.cluster = conf.value[CONF_CLUSTER_NAME]},
                    arbiter = {.is_thorough = facts->is_thorough};
    bool is_stopped_arbiter = !facts_is_node(facts) && facts->arbiter.state == SOURCE_ABSENT &&
                              access(arbiter_path(ARBITER_PATH_CERTIFICATES), F_OK) == 0;

    if (geteuid() != 0 && !facts->arbiter.has_data_dir)
        return;
    certs_place_choose(false, CERTS_NODE_NSS, CERTS_NODE_PEM, &node.place);
    certs_place_choose(facts->arbiter.has_data_dir, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, &arbiter.place);
    if (facts_device_is_configured(facts) && !facts_tls_is_off(facts) && !gather_device_has_own_store())
        examine(&node, &found->node_store);
    /* If the PEM store has been deleted, only the running arbiter can tell us that it should exist. */
    if (!facts->arbiter.is_set_up && strcmp(facts->arbiter.certificate_directory, CERTS_ARBITER_PEM) == 0)
        certs_place_choose(true, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, &arbiter.place);
    if (facts->arbiter.is_set_up || is_stopped_arbiter ||
        strcmp(facts->arbiter.certificate_directory, arbiter.place.dir) == 0) {
        examine(&arbiter, &found->arbiter_store);
        find_unreadable(arbiter.place.dir, &facts->arbiter, &found->arbiter_access);
    }
}

static void gather_node_certificate(struct facts *facts)
{
    struct tls_credentials *credentials = NULL;
    struct q_failure why;
    struct certs_place place;

    certs_place_choose(false, CERTS_NODE_NSS, CERTS_NODE_PEM, &place);
    if (connect_test_credentials(&place, &credentials, &why) != Q_OK)
        return;
    facts->certificate.not_before = tls_credentials_facts(credentials)->own.not_before;
    facts->certificate.not_after = tls_credentials_facts(credentials)->own.not_after;
    facts->certificate.known = true;
    tls_credentials_unref(credentials);
}

void gather_certificate(struct facts *facts)
{
    struct store_contents contents = {0};
    struct question arbiter = {0};

    if (gather_wants_node())
        gather_node_certificate(facts);
    certs_place_choose(false, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, &arbiter.place);
    read_contents(&arbiter, &contents);
    if (contents.not_after != 0)
        facts->arbiter_certificate =
            (struct certificate_facts){.known = true, .not_after = contents.not_after};
}
