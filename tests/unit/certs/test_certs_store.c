/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests NSS and PEM certificate stores: creation, repair, concurrent use, replacement and file modes. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "certs/logic/serial.h"
#include "certs/store/ca.h"
#include "certs/store/directory.h"
#include "certs/store/node_store.h"
#include "common/base/array.h"
#include "common/os/clock.h"
#include "tests/unit/certs/both_forms.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/unit.h"

struct world {
    char *dir;
    char *arbiter_dir, *node_dir;
    struct certs_place arbiter, node;
};

static struct q_failure why;

static int set_up(void **state, enum certs_form form)
{
    struct world *w = calloc(1, sizeof(*w));

    w->dir = test_dir_make();
    w->arbiter_dir = test_path(w->dir, "qnetd/store");
    w->node_dir = test_path(w->dir, "node/store");
    w->arbiter = (struct certs_place){.form = form, .dir = w->arbiter_dir};
    w->node = (struct certs_place){.form = form, .dir = w->node_dir};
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
    free(w->node_dir);
    free(w);
    return 0;
}

static enum q_err create(const struct world *w)
{
    const struct certs_ca_params params = {0};

    return certs_ca_create(&w->arbiter, &params, &why);
}

static struct certs_ca *open_arbiter(const struct world *w, enum certs_access access)
{
    struct certs_ca *a;

    if (certs_ca_open(&w->arbiter, access, &a, &why) != Q_OK)
        fail_msg("%s", why.text);
    return a;
}

static enum q_err issue(struct certs_ca *a, const char *name, EVP_PKEY *key, X509 **cert)
{
    const struct certs_order order = {.common_name = name, .public_key = key};

    return certs_ca_issue(a, &order, cert, &why);
}

static int64_t made_ms(X509 *cert)
{
    uint64_t serial = 0;

    assert_int_equal(ASN1_INTEGER_get_uint64(&serial, X509_get0_serialNumber(cert)), 1);
    return certs_serial_made_ms(serial);
}

static EVP_PKEY *some_key(void)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");

    assert_non_null(key);
    return key;
}

static unsigned mode_of(const char *dir, const char *name)
{
    char *path = test_path(dir, name);
    struct stat st;
    int result = stat(path, &st);

    free(path);
    return result == 0 ? st.st_mode & 07777 : 0;
}

/* ---- the arbiter's store ---- */

TEST_NSS_AND_PEM(creating_the_arbiter_store_again_fails_and_keeps_the_ca)
{
    const struct world *w = *state;
    struct certs_ca *a;
    X509 *root;

    assert_int_equal(create(w), Q_OK);
    a = open_arbiter(w, CERTS_READ);
    root = X509_dup(certs_ca_certificate(a));
    assert_non_null(certs_ca_identity(a)->cert);
    certs_ca_close(a);
    assert_int_equal(create(w), Q_ERR_BUSY);
    assert_non_null(strstr(why.text, "already exists"));
    a = open_arbiter(w, CERTS_READ);
    assert_int_equal(X509_cmp(certs_ca_certificate(a), root), 0);
    certs_ca_close(a);
    X509_free(root);
}

TEST_NSS_AND_PEM(new_store_is_not_group_writable_and_its_keys_are_not_world_readable)
{
    const struct world *w = *state;
    bool pem = w->arbiter.form == CERTS_PEM;

    assert_int_equal(create(w), Q_OK);
    assert_int_equal(mode_of(w->arbiter_dir, "."), 0750);
    assert_int_equal(mode_of(w->arbiter_dir, pem ? "ca.key" : "key4.db"), 0640);
    assert_int_equal(mode_of(w->arbiter_dir, pem ? "server.pem" : "cert9.db"), 0640);
    assert_int_equal(mode_of(w->arbiter_dir, pem ? "ca.pem" : "qnetd-cacert.crt"), 0644);
    assert_int_equal(mode_of(w->arbiter_dir, ".new"), 0);
}

TEST_NSS_AND_PEM(new_certificate_is_dated_after_every_revocation)
{
    const struct world *w = *state;
    char *revoked = test_path(w->arbiter_dir, CERTS_REVOKED);
    EVP_PKEY *key = some_key();
    int64_t before_ms = clock_wall_ms();
    struct certs_ca *a;
    X509 *cert, *later;

    assert_int_equal(create(w), Q_OK);
    a = open_arbiter(w, CERTS_CHANGE);
    assert_int_equal(issue(a, "alpha", key, &cert), Q_OK);
    assert_in_range(made_ms(cert), before_ms, clock_wall_ms());
    /* This revocation was written while the clock was far ahead. */
    test_write_text(revoked, "quorate-revocations 3\nuntil 4000000000000 * /beta\nend\n");
    assert_int_equal(issue(a, "alpha", key, &later), Q_OK);
    assert_int_equal(made_ms(later), 4000000000001);
    X509_free(later);
    test_write_text(revoked, "damaged\n");
    assert_int_equal(issue(a, "alpha", key, &later), Q_ERR_INVALID);
    certs_ca_close(a);
    X509_free(cert);
    EVP_PKEY_free(key);
    free(revoked);
}

TEST_NSS_AND_PEM(issuing_from_a_read_only_store_writes_no_record)
{
    const struct world *w = *state;
    EVP_PKEY *key = some_key();
    struct certs_ca *a;
    X509 *cert;

    assert_int_equal(create(w), Q_OK);
    a = open_arbiter(w, CERTS_READ);
    assert_int_equal(issue(a, "alpha", key, &cert), Q_OK);
    certs_ca_close(a);
    assert_int_equal(mode_of(w->arbiter_dir, "issued"), 0);
    X509_free(cert);
    EVP_PKEY_free(key);
}

TEST_NSS_AND_PEM(issuing_rejects_reserved_names_and_names_that_differ_only_in_case)
{
    const struct world *w = *state;
    EVP_PKEY *key = some_key();
    struct certs_ca *a;
    X509 *cert, *none;

    assert_int_equal(create(w), Q_OK);
    a = open_arbiter(w, CERTS_CHANGE);
    assert_int_equal(issue(a, "Alpha", key, &cert), Q_OK);
    assert_int_equal(issue(a, "ALPHA", key, &none), Q_ERR_INVALID);
    assert_non_null(strstr(why.text, "\"Alpha\""));
    assert_int_equal(issue(a, "Qnetd Server", key, &none), Q_ERR_INVALID);
    assert_int_equal(issue(a, "a/b", key, &none), Q_ERR_INVALID);
    certs_ca_close(a);
    X509_free(cert);
    EVP_PKEY_free(key);
}

/* Certificates issued by several processes at the same time are all recorded. */
TEST_WITH(certificates_issued_concurrently_are_all_recorded, set_up_pem, tear_down)
{
    enum { SIGNERS = 4, EACH = 3 };
    const struct world *w = *state;
    EVP_PKEY *key = some_key();
    struct certs_ca *a;
    STACK_OF(X509) * issued;
    size_t unreadable;

    assert_int_equal(create(w), Q_OK);
    for (int i = 0; i < SIGNERS; i++) {
        if (fork() != 0)
            continue;
        if (freopen("/dev/null", "w", stderr) == NULL)
            _exit(2);
        for (int k = 0; k < EACH; k++) {
            X509 *cert;

            if (certs_ca_open(&w->arbiter, CERTS_CHANGE, &a, &why) != Q_OK ||
                issue(a, "alpha", key, &cert) != Q_OK)
                _exit(1);
            certs_ca_close(a);
        }
        _exit(0);
    }
    for (int i = 0; i < SIGNERS; i++) {
        int status;

        assert_true(wait(&status) > 0);
        assert_int_equal(status, 0);
    }
    a = open_arbiter(w, CERTS_READ);
    assert_int_equal(certs_ca_issued(a, &issued, &unreadable, &why), Q_OK);
    assert_int_equal(sk_X509_num(issued), SIGNERS * EACH);
    assert_int_equal(unreadable, 0);
    sk_X509_pop_free(issued, X509_free);
    certs_ca_close(a);
    EVP_PKEY_free(key);
}

TEST_WITH(lock_timeout_names_the_process_that_holds_the_lock, set_up_pem, tear_down)
{
    const struct world *w = *state;
    char *parent = test_path(w->dir, "qnetd");
    struct certs_ca *a;
    char holder[64];
    int fd;

    assert_int_equal(create(w), Q_OK);
    fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(flock(fd, LOCK_EX), 0);
    certs_directory_lock_timeout_ms = 100;
    assert_int_equal(prctl(PR_SET_NAME, "a\033[m"), 0); /* a process name with a terminal escape */
    assert_int_equal(certs_ca_open(&w->arbiter, CERTS_CHANGE, &a, &why), Q_ERR_BUSY);
    snprintf(holder, sizeof(holder), "a?[m (process %d) has been working on", getpid());
    if (strstr(why.text, holder) == NULL)
        fail_msg("%s in: %s", holder, why.text);
    close(fd);
    certs_ca_close(open_arbiter(w, CERTS_CHANGE));
    free(parent);
}

/* The process drops root only if another user could change the database. Here no other user can reach it. */
TEST_WITH(opening_a_store_that_only_root_can_reach_does_not_drop_privileges, set_up_nss, tear_down)
{
    const struct world *w = *state;
    char *certs;

    if (geteuid() != 0)
        skip();
    certs = test_path(w->arbiter_dir, "cert9.db");
    assert_int_equal(create(w), Q_OK);
    assert_int_equal(chown(w->arbiter_dir, 0, 0) | chown(certs, 65534, 0), 0);
    certs_ca_close(open_arbiter(w, CERTS_READ));
    assert_int_equal(geteuid(), 0);
    free(certs);
}

/* ---- the node's store ---- */

/* Returns a certificate that this arbiter's CA has issued for `key`. */
static X509 *certificate_for(const struct world *w, const char *name, EVP_PKEY *key)
{
    struct certs_ca *a = open_arbiter(w, CERTS_CHANGE);
    X509 *cert;

    if (issue(a, name, key, &cert) != Q_OK)
        fail_msg("%s", why.text);
    certs_ca_close(a);
    return cert;
}

static void create_node(const struct world *w)
{
    struct certs_ca *a = open_arbiter(w, CERTS_READ);
    STACK_OF(X509) *ca_certs = sk_X509_new_null();

    sk_X509_push(ca_certs, certs_ca_certificate(a));
    if (certs_node_create(&w->node, ca_certs, &why) != Q_OK)
        fail_msg("%s", why.text);
    assert_int_equal(certs_node_create(&w->node, ca_certs, &why), Q_ERR_BUSY);
    sk_X509_free(ca_certs);
    certs_ca_close(a);
}

TEST_NSS_AND_PEM(node_installs_a_signed_certificate_only_if_it_has_the_matching_key)
{
    const struct world *w = *state;
    EVP_PKEY *keys[2] = {some_key(), NULL};
    struct certs_identity identity, loaded;

    assert_int_equal(create(w), Q_OK);
    create_node(w);
    assert_int_equal(certs_key_new(CERTS_KIND_CLIENT, NULL, NULL, &keys[1], &why), Q_OK);
    for (int i = 0; i < 2; i++) {
        X509 *cert = certificate_for(w, "alpha", keys[i]);

        assert_int_equal(certs_node_accept(&w->node, cert, NULL, NULL, &why), Q_ERR_NOT_FOUND);
        assert_int_equal(certs_node_add_key(&w->node, keys[i], &why), Q_OK);
        assert_int_equal(certs_node_accept(&w->node, cert, NULL, &identity, &why), Q_OK);
        assert_int_equal(EVP_PKEY_eq(identity.key, keys[i]), 1);
        certs_identity_fini(&identity);
        assert_int_equal(certs_node_load(&w->node, &loaded, &why), Q_OK);
        assert_int_equal(X509_cmp(loaded.cert, cert), 0);
        assert_int_equal(EVP_PKEY_eq(loaded.key, keys[i]), 1);
        assert_int_equal(sk_X509_num(loaded.ca_certs), 1);
        certs_identity_fini(&loaded);
        X509_free(cert);
    }
    EVP_PKEY_free(keys[0]);
    EVP_PKEY_free(keys[1]);
}

TEST_NSS_AND_PEM(node_rejects_a_certificate_from_another_ca_unless_told_to_replace_the_ca)
{
    const struct world *w = *state;
    struct test_cert foreign_ca = test_cert_ca("QNet CA");
    struct test_cert foreign = test_cert_leaf("alpha", &foreign_ca);
    struct certs_identity identity = {.cert = foreign.cert, .key = foreign.key};

    assert_int_equal(create(w), Q_OK);
    create_node(w);
    assert_int_equal(certs_node_add_key(&w->node, foreign.key, &why), Q_OK);
    assert_int_equal(certs_node_accept(&w->node, foreign.cert, NULL, NULL, &why), Q_ERR_INVALID);
    assert_int_equal(certs_node_install(&w->node, &identity, CERTS_KEEP_CA_CERTS, &why), Q_ERR_INVALID);
    identity.ca_certs = sk_X509_new_null();
    sk_X509_push(identity.ca_certs, foreign_ca.cert);
    assert_int_equal(certs_node_install(&w->node, &identity, CERTS_KEEP_CA_CERTS, &why), Q_ERR_BUSY);
    assert_int_equal(certs_node_install(&w->node, &identity, CERTS_REPLACE_CA_CERTS, &why), Q_OK);
    sk_X509_free(identity.ca_certs);
    assert_int_equal(certs_node_load(&w->node, &identity, &why), Q_OK);
    assert_int_equal(sk_X509_num(identity.ca_certs), 1);
    assert_int_equal(X509_cmp(sk_X509_value(identity.ca_certs, 0), foreign_ca.cert), 0);
    certs_identity_fini(&identity);
    test_cert_free(&foreign);
    test_cert_free(&foreign_ca);
}

TEST_NSS_AND_PEM(installing_key_certificate_and_ca_creates_the_node_store)
{
    const struct world *w = *state;
    struct test_cert root = test_cert_ca("Other CA");
    struct test_cert own = test_cert_leaf("alpha", &root);
    /* Use copies of the certificates, as if they had been read from files. */
    X509 *cert = X509_dup(own.cert), *ca = X509_dup(root.cert);
    struct certs_identity identity = {.cert = cert, .key = own.key, .ca_certs = sk_X509_new_null()};
    struct certs_identity loaded;

    sk_X509_push(identity.ca_certs, ca);
    assert_int_equal(certs_node_load(&w->node, &loaded, &why), Q_ERR_NOT_FOUND);
    for (int i = 0; i < 2; i++)
        assert_int_equal(certs_node_install(&w->node, &identity, CERTS_KEEP_CA_CERTS, &why), Q_OK);
    assert_int_equal(certs_node_load(&w->node, &loaded, &why), Q_OK);
    assert_int_equal(X509_cmp(loaded.cert, own.cert), 0);
    certs_identity_fini(&loaded);
    identity.key = root.key;
    assert_int_equal(certs_node_install(&w->node, &identity, CERTS_KEEP_CA_CERTS, &why), Q_ERR_INVALID);
    sk_X509_free(identity.ca_certs);
    X509_free(cert);
    X509_free(ca);
    test_cert_free(&own);
    test_cert_free(&root);
}

/* --- Repair -------------------------------------------------------------------------------------------- */

/* Upstream's script leaves such a database if it fails halfway (certificates.md, pain point 3). */
TEST_WITH(create_completes_an_existing_database_that_has_no_ca, set_up_nss, tear_down)
{
    const struct world *w = *state;
    struct certs_ca *a;
    char *parent = test_path(w->dir, "qnetd"), *words = test_path(w->arbiter_dir, "pwdfile.txt");
    const char *const make[] = {"certutil", "-N", "-d", w->arbiter_dir, "-f", words, NULL};

    mkdir(parent, 0755);
    mkdir(w->arbiter_dir, 0700);
    test_write_text(words, "");
    if (access("/usr/bin/certutil", X_OK) != 0 || !test_run(make, "/dev/null"))
        skip();
    assert_int_equal(certs_ca_open(&w->arbiter, CERTS_READ, &a, &why), Q_ERR_NOT_FOUND);
    assert_non_null(strstr(why.text, "-i"));
    assert_int_equal(create(w), Q_OK);
    assert_int_equal(mode_of(w->arbiter_dir, "."), 0700);
    a = open_arbiter(w, CERTS_READ);
    certs_ca_close(a);
    free(parent);
    free(words);
}

TEST_NSS_AND_PEM(create_does_not_replace_a_lost_ca_that_has_issued_certificates)
{
    const struct world *w = *state;
    const char *names[] = {"cert9.db", "key4.db", CERTS_PEM_CA};
    struct certs_ca *a;
    EVP_PKEY *key = some_key();
    X509 *cert;

    assert_int_equal(create(w), Q_OK);
    a = open_arbiter(w, CERTS_CHANGE);
    assert_int_equal(issue(a, "alpha", key, &cert), Q_OK);
    certs_ca_close(a);
    X509_free(cert);
    EVP_PKEY_free(key);
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        char *path = test_path(w->arbiter_dir, names[i]), *kept = test_path(w->dir, "kept");

        if (rename(path, kept) == 0) {
            assert_int_not_equal(create(w), Q_OK);
            assert_int_not_equal(access(path, F_OK), 0);
            assert_int_equal(rename(kept, path), 0);
        }
        free(path);
        free(kept);
    }
    certs_ca_close(open_arbiter(w, CERTS_CHANGE));
}
