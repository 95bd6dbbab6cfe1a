/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests CA rollover and renewal of the arbiter's certificate, with NSS and PEM stores. After each step, the
 * test checks the files, and that the right handshakes succeed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/x509v3.h>

#include "certs/logic/name.h"
#include "certs/store/directory.h"
#include "certs/store/node_store.h"
#include "certs/store/revoked.h"
#include "certs/store/roll_over.h"
#include "certs/x509/decode.h"
#include "common/os/file.h"
#include "tests/unit/certs/both_forms.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/tls_pair.h"
#include "tests/unit/support/unit.h"

enum { NODES = 3 };

struct world {
    char *dir;
    char *arbiter_dir, *node_dirs[NODES];
    struct certs_place arbiter, nodes[NODES];
};

static struct q_failure why;

#define good(call)                                                                                           \
    do {                                                                                                     \
        if ((call) != Q_OK)                                                                                  \
            fail_msg("%s: %s", #call, why.text);                                                             \
    } while (0)

static int set_up(void **state, enum certs_form form)
{
    static const char *const names[NODES] = {"n0/store", "n1/store", "n2/store"};
    const struct certs_ca_params params = {0};
    struct world *w = calloc(1, sizeof(*w));

    w->dir = test_dir_make();
    w->arbiter_dir = test_path(w->dir, "qnetd/store");
    w->arbiter = (struct certs_place){.form = form, .dir = w->arbiter_dir};
    for (int i = 0; i < NODES; i++) {
        w->node_dirs[i] = test_path(w->dir, names[i]);
        w->nodes[i] = (struct certs_place){.form = form, .dir = w->node_dirs[i]};
    }
    good(certs_ca_create(&w->arbiter, &params, &why));
    *state = w;
    return 0;
}

static int set_up_nss(void **state)
{
    return set_up(state, CERTS_NSS);
}

static int set_up_pem(void **state)
{
    return set_up(state, CERTS_PEM);
}

static int tear_down(void **state)
{
    struct world *w = *state;

    test_dir_remove(w->dir);
    free(w->arbiter_dir);
    for (int i = 0; i < NODES; i++)
        free(w->node_dirs[i]);
    free(w);
    return 0;
}

static struct certs_ca *arbiter_of(const struct world *w)
{
    struct certs_ca *a;

    good(certs_ca_open(&w->arbiter, CERTS_CHANGE, &a, &why));
    return a;
}

enum step { RENEW, BEGIN, FINISH };

static enum q_err take_step(const struct world *w, enum step step, const char *const *names)
{
    const struct certs_ca_params params = {.alternatives = names};
    struct certs_ca *a = arbiter_of(w);
    enum q_err err = Q_OK;

    switch (step) {
    case RENEW:
        err = roll_over_renew(a, &params, &why);
        break;
    case BEGIN:
        err = roll_over_begin(a, &params, &why);
        break;
    case FINISH:
        err = roll_over_finish(a, &params, &why);
        break;
    }
    certs_ca_close(a);
    return err;
}

static bool has_begun(const struct world *w)
{
    struct certs_ca *a = arbiter_of(w);
    bool begun = roll_over_has_begun(a);

    certs_ca_close(a);
    return begun;
}

/* Issues a certificate for a node, and installs it there with all CAs that the arbiter trusts now. */
static void enrol(const struct world *w, int number)
{
    struct certs_order order = {.common_name = "alpha", .node_name = "n1"};
    struct certs_ca *a = arbiter_of(w);
    struct certs_identity identity = {.ca_certs = certs_ca_identity(a)->ca_certs};

    identity.key = EVP_EC_gen("P-256"); /* quick to make */
    assert_non_null(identity.key);
    order.public_key = identity.key;
    good(certs_ca_issue(a, &order, &identity.cert, &why));
    good(certs_node_install(&w->nodes[number], &identity, CERTS_REPLACE_CA_CERTS, &why));
    identity.ca_certs = NULL; /* the list belongs to the CA, so do not free it */
    certs_identity_fini(&identity);
    certs_ca_close(a);
}

/* ---- loading the stores as the daemons do ---- */

static struct tls_credentials *load(const struct certs_place *place, enum tls_role role)
{
    bool server = role == TLS_ROLE_SERVER;
    char *own = test_path(place->dir, server ? CERTS_PEM_SERVER : CERTS_PEM_NODE);
    char *ca = test_path(place->dir, CERTS_PEM_CA);
    struct tls_credentials_source source = {.client_cert_required = server,
                                            .peer_name = server ? NULL : "Qnetd Server"};
    struct tls_credentials *out;

    if (place->form == CERTS_PEM) {
        source.kind = TLS_SOURCE_PEM;
        source.pem = (struct tls_source_pem){own, own, ca};
    } else {
        source.kind = TLS_SOURCE_NSS;
        source.nss =
            (struct tls_source_nss){place->dir, server ? CERTS_NICK_SERVER : CERTS_NICK_CLUSTER, NULL};
    }
    if (tls_credentials_load(&source, role, &out, &why) != Q_OK)
        fail_msg("%s: %s", place->dir, why.text);
    free(own);
    free(ca);
    return out;
}

enum outcome { ACCEPTED, ARBITER_REFUSES, NODE_REFUSES };

static enum outcome meet(const struct world *w, int number)
{
    struct tls_credentials *arbiter = load(&w->arbiter, TLS_ROLE_SERVER);
    struct tls_credentials *node = load(&w->nodes[number], TLS_ROLE_CLIENT);
    enum outcome outcome = ACCEPTED;
    struct tls_pair pair;

    tls_pair_init(&pair, arbiter, node);
    if (tls_pair_handshake(&pair) != Q_OK) {
        bool here = strstr(tls_channel_error(&pair.client), "the peer's certificate") != NULL;

        outcome = here ? NODE_REFUSES : ARBITER_REFUSES;
        assert_non_null(
            strstr(tls_channel_error(here ? &pair.client : &pair.server), "not issued by a trusted CA"));
    }
    tls_pair_fini(&pair);
    tls_credentials_unref(arbiter);
    tls_credentials_unref(node);
    return outcome;
}

/* Makes a node trust the arbiter's present CAs, as an administrator could by hand. */
static void trust_more(const struct world *w, int number)
{
    struct certs_ca *a = arbiter_of(w);
    struct certs_identity identity;

    good(certs_node_load(&w->nodes[number], &identity, &why));
    sk_X509_pop_free(identity.ca_certs, X509_free);
    identity.ca_certs = certs_ca_identity(a)->ca_certs;
    good(certs_node_install(&w->nodes[number], &identity, CERTS_REPLACE_CA_CERTS, &why));
    identity.ca_certs = NULL;
    certs_identity_fini(&identity);
    certs_ca_close(a);
}

TEST_NSS_AND_PEM(node_that_renews_during_a_ca_rollover_is_never_rejected)
{
    enum { STAYS, RENEWS, TRUSTS };
    const struct world *w = *state;

    for (int i = 0; i < NODES; i++) {
        enrol(w, i);
        assert_int_equal(meet(w, i), ACCEPTED);
    }
    good(take_step(w, BEGIN, NULL));
    for (int i = 0; i < NODES; i++)
        assert_int_equal(meet(w, i), ACCEPTED);
    enrol(w, RENEWS);
    trust_more(w, TRUSTS);
    for (int i = 0; i < NODES; i++)
        assert_int_equal(meet(w, i), ACCEPTED);
    good(take_step(w, FINISH, NULL));
    assert_int_equal(meet(w, STAYS), NODE_REFUSES);
    assert_int_equal(meet(w, RENEWS), ACCEPTED);
    assert_int_equal(meet(w, TRUSTS), ARBITER_REFUSES);
    enrol(w, RENEWS);
    assert_int_equal(meet(w, RENEWS), ACCEPTED);
}

/* ---- the files after each step ---- */

/*
 * Asserts that the store and its CA file have `count` CAs, and that the first has signed the arbiter's
 * certificate.
 */
static void check_ca_certs(const struct world *w, int count)
{
    const char *name = w->arbiter.form == CERTS_PEM ? CERTS_PEM_CA : CERTS_EXPORTED_CA;
    struct certs_ca *a = arbiter_of(w);
    char *path = test_path(w->arbiter_dir, name);
    struct q_buf file = {0};
    STACK_OF(X509) * list;

    assert_true(file_read_path(path, &file));
    good(certs_decode_certificates(name, q_buf_bytes(&file), file.size, &list, &why));
    assert_int_equal(sk_X509_num(list), count);
    assert_int_equal(sk_X509_num(certs_ca_identity(a)->ca_certs), count);
    assert_int_equal(X509_verify(certs_ca_identity(a)->cert, X509_get0_pubkey(sk_X509_value(list, 0))), 1);
    sk_X509_pop_free(list, X509_free);
    q_buf_fini(&file);
    free(path);
    certs_ca_close(a);
}

static X509 *signing(const struct world *w)
{
    struct certs_ca *a = arbiter_of(w);
    X509 *cert = X509_dup(certs_ca_certificate(a));

    certs_ca_close(a);
    return cert;
}

TEST_NSS_AND_PEM(rollover_steps_are_idempotent)
{
    const struct world *w = *state;
    X509 *old = signing(w), *new, *after;

    check_ca_certs(w, 1);
    for (int i = 0; i < 2; i++) {
        good(take_step(w, BEGIN, NULL));
        assert_true(has_begun(w));
        check_ca_certs(w, 2);
    }
    new = signing(w);
    assert_false(certs_same(old, new));
    assert_int_not_equal(X509_NAME_cmp(X509_get_subject_name(old), X509_get_subject_name(new)), 0);
    assert_int_equal(take_step(w, RENEW, NULL), Q_ERR_BUSY);
    for (int i = 0; i < 2; i++) {
        good(take_step(w, FINISH, NULL));
        assert_false(has_begun(w));
        check_ca_certs(w, 1);
    }
    after = signing(w);
    assert_true(certs_same(new, after));
    good(take_step(w, BEGIN, NULL));
    check_ca_certs(w, 2);
    X509_free(after);
    X509_free(old);
    X509_free(new);
}

TEST_NSS_AND_PEM(rollover_in_progress_survives_conversion_between_nss_and_pem)
{
    const struct world *w = *state;
    char *other = test_path(w->dir, "qnetd/other"), *list = test_path(w->arbiter_dir, CERTS_REVOKED);
    struct world converted = *w;
    struct revocations revoked;

    good(take_step(w, BEGIN, NULL));
    test_write_text(list, "not to be forgotten");
    converted.arbiter.form = w->arbiter.form == CERTS_PEM ? CERTS_NSS : CERTS_PEM;
    converted.arbiter.dir = converted.arbiter_dir = other;
    good(certs_ca_convert(&w->arbiter, &converted.arbiter, &why));
    assert_true(has_begun(&converted));
    check_ca_certs(&converted, 2);
    assert_int_equal(revoked_read(other, &revoked, &why), Q_ERR_INVALID);
    good(take_step(&converted, FINISH, NULL));
    check_ca_certs(&converted, 1);
    free(list);
    free(other);
}

/* ---- killed between two renames ------------------------------------------------------------------------ */

static void copy_file(const char *dir, const char *from, const char *to)
{
    char *source = test_path(dir, from), *target = test_path(dir, to);
    const char *const argv[] = {"cp", source, target, NULL};

    assert_true(test_run(argv, "/dev/null"));
    free(source);
    free(target);
}

/*
 * A change renames key4.db, which holds the checksums of the trust records, before cert9.db. This test
 * restores the old cert9.db to simulate a crash in between. Each CA that is meant to stay must still be
 * trusted, and the step must be repeatable.
 */
TEST_WITH(nss_database_stays_usable_after_a_crash_between_its_two_renames, set_up_nss, tear_down)
{
    const struct world *w = *state;
    struct certs_identity loaded;

    enrol(w, 0);
    for (enum step step = BEGIN; step <= FINISH; step++) {
        copy_file(w->arbiter_dir, "cert9.db", "kept");
        good(take_step(w, step, NULL));
        copy_file(w->arbiter_dir, "kept", "cert9.db");
        assert_int_equal(has_begun(w), step == FINISH);
        /* A handshake is required to work only after the interrupted BEGIN step. */
        if (step == BEGIN)
            assert_int_equal(meet(w, 0), ACCEPTED);
        good(take_step(w, step, NULL));
        if (step == BEGIN) {
            copy_file(w->node_dirs[0], "cert9.db", "kept");
            enrol(w, 0);
            copy_file(w->node_dirs[0], "kept", "cert9.db");
            good(certs_node_load(&w->nodes[0], &loaded, &why));
            assert_int_equal(sk_X509_num(loaded.ca_certs), 1);
            certs_identity_fini(&loaded);
            enrol(w, 0);
        }
        assert_int_equal(meet(w, 0), ACCEPTED);
    }
}

/* ---- the arbiter's own certificate --------------------------------------------------------------------- */

static bool has_name(X509 *cert, const char *name)
{
    return X509_check_host(cert, name, 0, 0, NULL) == 1 || X509_check_ip_asc(cert, name, 0) == 1;
}

TEST_WITH(renewed_arbiter_certificate_keeps_its_names_and_gets_a_new_key, set_up_nss, tear_down)
{
    static const char *const names[] = {"DNS:arbiter.example", "IP:10.0.0.1", NULL};
    const struct world *w = *state;
    struct certs_ca *a;
    X509 *before = NULL;

    enrol(w, 0);
    for (int round = 0; round < 2; round++) {
        good(take_step(w, RENEW, round == 0 ? names : NULL));
        a = arbiter_of(w);
        assert_true(has_name(certs_ca_identity(a)->cert, "Qnetd Server"));
        assert_true(has_name(certs_ca_identity(a)->cert, "arbiter.example"));
        assert_true(has_name(certs_ca_identity(a)->cert, "10.0.0.1"));
        if (before != NULL)
            assert_int_not_equal(
                EVP_PKEY_eq(X509_get0_pubkey(before), X509_get0_pubkey(certs_ca_identity(a)->cert)), 1);
        X509_free(before);
        before = X509_dup(certs_ca_identity(a)->cert);
        certs_ca_close(a);
        assert_int_equal(meet(w, 0), ACCEPTED);
    }
    X509_free(before);
}
