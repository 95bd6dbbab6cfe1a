/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests enrolment: codes as people type them, and the arbiter's answers over a real connection. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "certs/enrol/ask.h"
#include "certs/enrol/invitations.h"
#include "certs/enrol/serve.h"
#include "certs/logic/serial.h"
#include "certs/store/ca.h"
#include "certs/store/roll_over.h"
#include "certs/x509/encode.h"
#include "certs/x509/issue.h"
#include "common/tls/peer_names.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/unit.h"

#define NOW ((int64_t)time(NULL))
#define DAY_S 86400

static struct q_failure why;

#define good(call)                                                                                           \
    do {                                                                                                     \
        if ((call) != Q_OK)                                                                                  \
            fail_msg("%s: %s", #call, why.text);                                                             \
    } while (0)

/* ---- codes --------------------------------------------------------------------------------------------- */

TEST_WITH(code_parsing_tolerates_lower_case_spaces_and_look_alike_letters, NULL, NULL)
{
    char code[CODE_SIZE], again[CODE_SIZE], typed[2 * CODE_SIZE] = " ";

    for (unsigned round = 0; round < 100; round++) {
        size_t length = 1;

        assert_true(code_new(code));
        assert_int_equal(strlen(code), CODE_SIZE - 1);
        for (const char *at = code; *at != '\0'; at++) {
            if (*at != '-')
                typed[length++] = *at == '0' ? 'o' : *at == '1' ? 'l' : *at >= 'A' ? (char)(*at + 32) : *at;
            else if (round % 2 == 0)
                typed[length++] = ' ';
        }
        typed[length] = '\0';
        good(code_read(typed, again, &why));
        assert_string_equal(again, code);
    }
}

TEST_WITH(code_parsing_tolerates_the_blanks_and_dashes_of_editors, NULL, NULL)
{
    char code[CODE_SIZE], again[CODE_SIZE], typed[3 * CODE_SIZE];

    assert_true(code_new(code));
    snprintf(typed, sizeof(typed), "\357\273\277\302\240%.5s\342\200\221%.5s\342\200\223%s\342\200\213\r\n",
             code, code + 6, code + 12);
    good(code_read(typed, again, &why));
    assert_string_equal(again, code);
}

TEST_WITH(typo_in_a_code_is_detected_locally, NULL, NULL)
{
    static const char digits[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    unsigned unnoticed = 0;
    char code[CODE_SIZE], wrong[CODE_SIZE], out[CODE_SIZE];

    assert_true(code_new(code));
    for (unsigned i = 0; code[i] != '\0'; i++) {
        for (const char *digit = digits; code[i] != '-' && *digit != '\0'; digit++) {
            memcpy(wrong, code, sizeof(wrong));
            wrong[i] = *digit;
            assert_int_equal(code_read(wrong, out, &why), *digit == code[i] ? Q_OK : Q_ERR_INVALID);
        }
        if (code[i] == '-' || code[i + 1] == '-' || code[i + 1] == '\0' || code[i] == code[i + 1])
            continue;
        memcpy(wrong, code, sizeof(wrong));
        wrong[i] = code[i + 1];
        wrong[i + 1] = code[i];
        unnoticed += code_read(wrong, out, &why) == Q_OK;
    }
    assert_true(unnoticed <= 2); /* the checksum misses 1 in 496 swapped pairs */
    assert_int_equal(code_read("", out, &why), Q_ERR_INVALID);
    assert_int_equal(code_read("U", out, &why), Q_ERR_INVALID);
    code[CODE_SIZE - 2] = '\0';
    assert_int_equal(code_read(code, out, &why), Q_ERR_INVALID);
    assert_non_null(strstr(why.text, "19 characters"));
}

/* ---- an arbiter ---------------------------------------------------------------------------------------- */

struct world {
    char *dir, *store, *invitations;
    struct certs_place place;
    struct certs_ca *ca;
    EVP_PKEY *key, *other_key;
};

static int set_up(void **state)
{
    const struct certs_ca_params params = {0};
    struct world *w = calloc(1, sizeof(*w));

    w->dir = test_dir_make();
    w->store = test_path(w->dir, "qnetd/pem");
    w->invitations = test_path(w->dir, "lib/invitations");
    w->place = (struct certs_place){CERTS_PEM, w->store};
    good(certs_ca_create(&w->place, &params, &why));
    good(certs_ca_open(&w->place, CERTS_CHANGE, &w->ca, &why));
    w->key = EVP_EC_gen("P-256");
    w->other_key = EVP_EC_gen("P-256");
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;

    certs_ca_close(w->ca);
    EVP_PKEY_free(w->key);
    EVP_PKEY_free(w->other_key);
    test_dir_remove(w->dir);
    free(w->store);
    free(w->invitations);
    free(w);
    return 0;
}

FIXTURE(set_up, tear_down);

/* Makes one enrolment request over TCP, to a child process that serves it as the arbiter's helper would. */
static enum q_err ask(const struct world *w, const struct exchange_side *side, EVP_PKEY *key,
                      const char *cluster, struct ask_answer *answer)
{
    const struct serve_setting setting = {
        .place = w->place, .invitations = w->invitations, .peer = "192.0.2.1:5"};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    X509_REQ *request = NULL;
    struct q_buf pem;
    enum q_err err;
    pid_t pid;

    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    pid = fork();
    if (pid == 0) {
        int fd = accept(listener, NULL, NULL);

        fcntl(fd, F_SETFL, O_NONBLOCK);
        serve_node(&setting, fd);
        _exit(0);
    }
    q_buf_init(&pem);
    if (key != NULL) {
        good(certs_request_new(key, cluster, "n1", &request, &why));
        good(certs_encode_request(request, true, &pem, &why));
    }
    err = ask_arbiter("127.0.0.1", ntohs(address.sin_port), side, &pem, answer, &why);
    waitpid(pid, NULL, 0);
    close(listener);
    X509_REQ_free(request);
    q_buf_fini(&pem);
    return err;
}

static enum q_err join(const struct world *w, const char *code, EVP_PKEY *key, const char *cluster,
                       struct ask_answer *answer)
{
    const struct certs_identity nothing = {0};
    const struct exchange_side side = {.own = &nothing, .code = code};

    return ask(w, &side, key, cluster, answer);
}

static void invite(const struct world *w, int64_t expires_s, char code[CODE_SIZE])
{
    struct invitation one = {
        .cluster = "alpha", .identity = {{1}}, .created_ms = NOW * 1000, .expires_s = expires_s};
    struct certs_directory directory;

    assert_true(code_new(one.code));
    code_id(one.code, one.id);
    good(invitation_bind(&one, w->ca, &why));
    good(certs_directory_open(&directory, w->invitations, CERTS_CREATE, NULL, &why));
    good(invitation_write(&directory, &one, &why));
    certs_directory_close(&directory);
    memcpy(code, one.code, CODE_SIZE);
}

static void assert_refused(enum q_err err, struct ask_answer *answer, const char *words)
{
    good(err);
    assert_int_equal(answer->outcome, ASK_REFUSED);
    assert_int_equal(sk_X509_num(answer->certificates), -1);
    if (strstr(answer->reason, words) == NULL)
        fail_msg("\"%s\" in \"%s\"", words, answer->reason);
    ask_answer_fini(answer);
}

TEST(invitation_code_yields_only_one_certificate)
{
    const struct world *w = *state;
    struct ask_answer answer, again;
    struct tls_peer_names *names;
    char code[CODE_SIZE];

    invite(w, NOW + 600, code);
    assert_refused(join(w, code, w->key, "beta", &answer), &answer, "the node is in cluster \"beta\"");
    good(join(w, code, w->key, "", &answer));
    assert_int_equal(answer.outcome, ASK_GRANTED);
    assert_int_equal(sk_X509_num(answer.certificates), 2);
    good(tls_peer_names_new(sk_X509_value(answer.certificates, 0), &names, &why));
    assert_string_equal(names->names[0], "alpha");
    assert_string_equal(names->node, "n1");
    assert_int_equal(names->cluster.bytes[0], 1);
    tls_peer_names_free(names);
    /* A node that retries with the same key, as after a crash, gets the same certificate again. */
    good(join(w, code, w->key, "alpha", &again));
    assert_true(certs_same(sk_X509_value(answer.certificates, 0), sk_X509_value(again.certificates, 0)));
    ask_answer_fini(&again);
    ask_answer_fini(&answer);
    assert_refused(join(w, code, w->other_key, "alpha", &answer), &answer,
                   "was used 0 minutes ago, from 192.0.2.1:5");
}

/* Escapes are dangerous because the arbiter's user writes invitations, and root shows them on a terminal. */
static unsigned count_invitations(const struct world *w, const char *cluster, const struct certs_ca *ca)
{
    struct certs_directory directory;
    struct invitation *list;
    unsigned count = 0;

    good(certs_directory_open(&directory, w->invitations, CERTS_READ, NULL, &why));
    good(invitations_read_of(&directory, cluster, ca, &list, &why));
    for (const struct invitation *one = list; one != NULL; one = one->next)
        count++;
    invitations_free(list);
    certs_directory_close(&directory);
    return count;
}

TEST(invitation_of_another_cluster_is_decoded_only_until_its_certificate_is_recorded)
{
    const struct world *w = *state;
    struct ask_answer answer;
    char code[CODE_SIZE];

    invite(w, NOW + 600, code);
    assert_int_equal(count_invitations(w, "beta", w->ca), 1);
    good(join(w, code, w->key, "", &answer));
    assert_int_equal(count_invitations(w, "beta", w->ca), 1);
    good(certs_ca_record(w->ca, sk_X509_value(answer.certificates, 0), &why));
    assert_int_equal(count_invitations(w, "beta", w->ca), 0);
    assert_int_equal(count_invitations(w, "alph", NULL), 0);
    assert_int_equal(count_invitations(w, "ALPHA", w->ca), 1);
    ask_answer_fini(&answer);
}

static int count_issued(const struct world *w, const char *cluster, const char *identity)
{
    STACK_OF(X509) * issued;
    int count;

    good(certs_ca_issued_to(w->ca, cluster, identity, &issued, &why));
    count = sk_X509_num(issued);
    sk_X509_pop_free(issued, X509_free);
    return count;
}

TEST(search_decodes_the_certificates_of_one_cluster_in_any_encoding)
{
    static const int types[] = {V_ASN1_UTF8STRING, V_ASN1_T61STRING, V_ASN1_BMPSTRING};
    static const char *const names[] = {"B\303\274ro", "B\374ro", "\0B\0\374\0r\0o"};
    static const int sizes[] = {5, 4, 8};
    const struct world *w = *state;
    char long_name[CERTS_CLUSTER_NAME_LENGTH_MAX + 1] = "", file[32];
    struct certs_order order = {.common_name = long_name, .cluster = {{1, 2, 3, 4}}, .public_key = w->key};
    X509 *cert;

    memset(long_name, 'x', CERTS_CLUSTER_NAME_LENGTH_MAX);
    good(certs_ca_issue(w->ca, &order, &cert, &why));
    /* Upstream's script takes the subject from the request, and people may save its result as PEM. */
    for (size_t i = 0; i < 4; i++) {
        X509_NAME *subject = X509_NAME_new();
        struct q_buf bytes = {0};

        X509_NAME_add_entry_by_NID(subject, NID_commonName, types[i % 3], (const unsigned char *)names[i % 3],
                                   sizes[i % 3], -1, 0);
        X509_set_subject_name(cert, subject);
        ASN1_INTEGER_set(X509_get_serialNumber(cert), (long)i + 1);
        assert_true(X509_sign(cert, w->key, EVP_sha256()) > 0);
        good(i < 3 ? certs_encode_der(cert, &bytes, &why) : certs_encode_pem(cert, &bytes, &why));
        snprintf(file, sizeof(file), "cluster-%zu.crt", i);
        good(certs_ca_write(w->ca, file, q_buf_bytes(&bytes), bytes.size, &why));
        q_buf_fini(&bytes);
        X509_NAME_free(subject);
    }
    X509_free(cert);
    assert_int_equal(count_issued(w, "b\303\274RO", NULL), 4);
    assert_int_equal(count_issued(w, "another", NULL), 1); /* PEM is always decoded */
    assert_int_equal(count_issued(w, long_name, NULL), 2);
    assert_int_equal(count_issued(w, "another", "01020304"), 5);
}

TEST(invitation_with_terminal_escapes_is_rejected_as_damaged)
{
    const struct world *w = *state;
    struct invitation one = {.id = "0123456789abcdef", .cluster = "alpha", .used_from = "192.0.2.1:5"}, read;
    struct certs_directory directory;

    good(certs_directory_open(&directory, w->invitations, CERTS_CREATE, NULL, &why));
    good(invitation_write(&directory, &one, &why));
    good(invitation_read(&directory, one.id, &read, &why));
    strcpy(one.used_from, "\033]0;title\a");
    good(invitation_write(&directory, &one, &why));
    assert_int_equal(invitation_read(&directory, one.id, &read, &why), Q_ERR_INVALID);
    certs_directory_close(&directory);
}

TEST(expired_and_unknown_codes_give_different_errors)
{
    const struct world *w = *state;
    struct ask_answer answer;
    char code[CODE_SIZE];

    invite(w, NOW - 60, code);
    assert_refused(join(w, code, w->key, "alpha", &answer), &answer, "expired 1 minutes ago");
    assert_true(code_new(code));
    assert_int_equal(join(w, code, w->key, "alpha", &answer), Q_ERR_INVALID);
    assert_non_null(strstr(why.text, "does not know the code"));
    assert_int_equal(answer.before_ms, 0);
}

TEST(code_issued_before_a_revocation_is_rejected)
{
    const struct world *w = *state;
    char *revoked = test_path(w->store, CERTS_REVOKED), code[CODE_SIZE], older[CODE_SIZE];
    struct ask_answer answer;

    invite(w, NOW + 600, code);
    invite(w, NOW + 600, older);
    good(join(w, code, w->key, "alpha", &answer));
    assert_int_equal(answer.outcome, ASK_GRANTED);
    ask_answer_fini(&answer);
    test_write_text(revoked, "quorate-revocations 3\nuntil 4000000000000 * n1/alpha\nend\n");
    assert_refused(join(w, code, w->key, "alpha", &answer), &answer,
                   "is revoked: join again, with a new code");
    assert_refused(join(w, older, w->other_key, "alpha", &answer), &answer,
                   "is revoked: join again, with a new code");
    /* The refused attempt has not used up the code. */
    assert_int_equal(unlink(revoked), 0);
    good(join(w, older, w->key, "alpha", &answer));
    assert_int_equal(answer.outcome, ASK_GRANTED);
    ask_answer_fini(&answer);
    free(revoked);
}

TEST(rollover_ends_older_codes_when_it_begins_and_keeps_newer_ones)
{
    const struct world *w = *state;
    const struct certs_ca_params params = {0};
    char older[CODE_SIZE], newer[CODE_SIZE];
    struct ask_answer answer;

    invite(w, NOW + 600, older);
    good(roll_over_begin(w->ca, &params, &why));
    assert_refused(join(w, older, w->key, "alpha", &answer), &answer, "CA was replaced");
    invite(w, NOW + 600, newer);
    good(roll_over_finish(w->ca, &params, &why));
    good(roll_over_renew(w->ca, &params, &why));
    assert_refused(join(w, older, w->key, "alpha", &answer), &answer, "CA was replaced");
    good(join(w, newer, w->key, "alpha", &answer));
    assert_int_equal(answer.outcome, ASK_GRANTED);
    ask_answer_fini(&answer);
}

/* This happens when the store is copied from another arbiter, so none of our commands runs on this one. */
TEST(code_is_rejected_when_another_store_has_taken_the_place_of_its_own)
{
    struct world *w = *state;
    const struct certs_ca_params params = {0};
    char *moved = test_path(w->dir, "moved"), code[CODE_SIZE];
    struct ask_answer answer;

    invite(w, NOW + 600, code);
    certs_ca_close(w->ca);
    w->ca = NULL;
    assert_int_equal(rename(w->store, moved), 0);
    good(certs_ca_create(&w->place, &params, &why));
    assert_refused(join(w, code, w->key, "alpha", &answer), &answer, "CA was replaced");
    free(moved);
}

/* `quorate doctor` ignores validity dates in case the clocks differ, but must still check the signature. */
TEST(ignoring_expiry_does_not_accept_another_ca_of_the_same_name)
{
    const struct world *w = *state;
    const struct test_cert_params params = {
        .common_name = CERTS_CA_NAME, .is_ca = true, .not_after_offset_s = -60};
    struct test_cert another = test_cert_make(&params, NULL);
    struct certs_identity trust = {.ca_certs = sk_X509_new_null()};
    const struct exchange_side side = {.own = &trust, .any_time = true};
    X509 *its = X509_dup(certs_ca_certificate(w->ca));
    struct ask_answer answer;

    X509_gmtime_adj(X509_getm_notAfter(its), -60);
    sk_X509_push(trust.ca_certs, its);
    good(ask(w, &side, NULL, "", &answer));
    ask_answer_fini(&answer);
    sk_X509_set(trust.ca_certs, 0, another.cert);
    assert_int_equal(ask(w, &side, NULL, "", &answer), Q_ERR_INVALID);
    assert_non_null(strstr(why.text, "another one signed it"));
    sk_X509_free(trust.ca_certs);
    X509_free(its);
    test_cert_free(&another);
}

/* ---- renewal ------------------------------------------------------------------------------------------- */

/* Issues a certificate for a whole cluster, without a node name, as upstream's tools do. */
static struct certs_identity member(const struct world *w, int64_t lifetime_s)
{
    const struct certs_order order = {.common_name = "gamma", .public_key = w->key, .lifetime_s = lifetime_s};
    struct certs_identity own = {.key = w->key, .ca_certs = certs_ca_identity(w->ca)->ca_certs};

    good(certs_ca_issue(w->ca, &order, &own.cert, &why));
    return own;
}

/* This also shows that renewal works on an arbiter that has never invited a node. */
TEST(renewed_certificate_has_the_same_lifetime_as_the_old_one)
{
    const struct world *w = *state;
    struct certs_identity own = member(w, DAY_S);
    const struct exchange_side side = {.own = &own};
    struct ask_answer answer;
    int days, seconds;

    good(ask(w, &side, w->other_key, "gamma", &answer));
    assert_int_equal(answer.outcome, ASK_GRANTED);
    assert_int_equal(ASN1_TIME_diff(&days, &seconds, X509_get0_notAfter(own.cert),
                                    X509_get0_notAfter(sk_X509_value(answer.certificates, 0))),
                     1);
    assert_int_equal(days, 0);
    assert_in_range(seconds, 0, 60);
    ask_answer_fini(&answer);
    /*
     * A connection without a certificate request only checks the certificate, and returns the arbiter's time.
     */
    good(ask(w, &side, NULL, "", &answer));
    assert_int_equal(answer.outcome, ASK_GRANTED);
    assert_in_range(answer.arbiter_ms, answer.before_ms, answer.after_ms);
    ask_answer_fini(&answer);
    X509_free(own.cert);
}

static int64_t made_ms_of(const X509 *cert)
{
    uint64_t serial = 0;

    assert_int_equal(ASN1_INTEGER_get_uint64(&serial, X509_get0_serialNumber(cert)), 1);
    return certs_serial_made_ms(serial);
}

/* The latest renewal replaces the one before, until root's next command adds it to the record. */
TEST(repeated_renewals_keep_only_the_latest_certificate_on_disk)
{
    const struct world *w = *state;
    struct certs_identity own = member(w, DAY_S);
    const struct exchange_side side = {.own = &own};
    struct certs_directory directory;
    struct invitation *list;
    struct ask_answer answer;

    for (unsigned i = 0; i < 3; i++) {
        good(ask(w, &side, w->other_key, "gamma", &answer));
        assert_int_equal(answer.outcome, ASK_GRANTED);
        good(certs_directory_open(&directory, w->invitations, CERTS_READ, NULL, &why));
        good(invitations_read(&directory, &list, &why));
        assert_null(list->next);
        assert_true(certs_same(list->certificate, sk_X509_value(answer.certificates, 0)));
        invitations_free(list);
        certs_directory_close(&directory);
        ask_answer_fini(&answer);
    }
    X509_free(own.cert);
}

/*
 * A renewal must not escape a revocation. A revoked node could renew at an arbiter of the group that lacks
 * the new list, or whose clock is ahead. Here, a revocation with a future date simulates such a clock.
 */
TEST(renewed_certificate_keeps_the_original_issue_time)
{
    const struct world *w = *state;
    char *revoked = test_path(w->store, CERTS_REVOKED), text[128];
    struct certs_identity own = member(w, DAY_S);
    const struct exchange_side side = {.own = &own};
    struct ask_answer answer;
    X509 *renewed;

    snprintf(text, sizeof(text), "quorate-revocations 3\nuntil %lld * /another\nend\n",
             (long long)(NOW + 3600) * 1000);
    test_write_text(revoked, text);
    good(ask(w, &side, w->other_key, "gamma", &answer));
    assert_int_equal(answer.outcome, ASK_GRANTED);
    renewed = sk_X509_value(answer.certificates, 0);
    assert_int_equal(made_ms_of(renewed), made_ms_of(own.cert));
    assert_int_not_equal(ASN1_INTEGER_cmp(X509_get0_serialNumber(renewed), X509_get0_serialNumber(own.cert)),
                         0);
    ask_answer_fini(&answer);
    X509_free(own.cert);
    free(revoked);
}

TEST(renewed_certificate_can_be_revoked)
{
    const struct world *w = *state;
    char *revoked = test_path(w->store, CERTS_REVOKED), text[128];
    struct certs_identity own = member(w, DAY_S), renewed = {.key = w->other_key, .ca_certs = own.ca_certs};
    const struct exchange_side side = {.own = &own}, side_after = {.own = &renewed};
    struct ask_answer answer;

    good(ask(w, &side, w->other_key, "gamma", &answer));
    assert_int_equal(answer.outcome, ASK_GRANTED);
    renewed.cert = sk_X509_shift(answer.certificates);
    ask_answer_fini(&answer);
    snprintf(text, sizeof(text), "quorate-revocations 3\nuntil %lld * /gamma\nend\n",
             (long long)NOW * 1000 + 1000);
    test_write_text(revoked, text);
    assert_refused(ask(w, &side_after, NULL, "", &answer), &answer, "is revoked");
    X509_free(renewed.cert);
    X509_free(own.cert);
    free(revoked);
}

TEST(renewal_with_a_certificate_from_another_ca_is_rejected)
{
    const struct world *w = *state;
    struct test_cert ca = test_cert_ca("QNet CA"), leaf = test_cert_leaf("gamma", &ca);
    struct certs_identity own = {
        .cert = leaf.cert, .key = leaf.key, .ca_certs = certs_ca_identity(w->ca)->ca_certs};
    const struct exchange_side side = {.own = &own};
    struct certs_identity trusting = own;
    struct ask_answer answer;

    assert_refused(ask(w, &side, w->key, "gamma", &answer), &answer, "field issuer");
    /* The node, for its part, rejects an arbiter whose CA it does not trust. */
    trusting.ca_certs = sk_X509_new_null();
    sk_X509_push(trusting.ca_certs, ca.cert);
    assert_int_equal(ask(w, &(struct exchange_side){.own = &trusting}, w->key, "gamma", &answer),
                     Q_ERR_INVALID);
    assert_int_equal(answer.before_ms, 0);
    sk_X509_free(trusting.ca_certs);
    test_cert_free(&leaf);
    test_cert_free(&ca);
}
