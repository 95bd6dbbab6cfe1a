/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests how the options for a new key, and the arbiter's setting cert_nickname, are read. */
#include <stdio.h>
#include <string.h>

#include "certs/logic/key_kind.h"
#include "certs/logic/nicknames.h"
#include "common/base/array.h"
#include "tests/unit/support/unit.h"

struct row {
    struct key_words given, defaults;
    const char *outcome; /* the size or set of the key, or a part of the error message */
};

static void check_rows(const struct row *rows, size_t count, enum q_err expected)
{
    for (size_t i = 0; i < count; i++) {
        struct q_failure found = {""};
        struct key_kind kind;
        enum q_err err = key_kind_choose(&rows[i].given, &rows[i].defaults, &kind, &found);

        if (err == Q_OK && kind.set != NULL)
            snprintf(found.text, sizeof(found.text), "%s", kind.set->openssl_name);
        else if (err == Q_OK)
            snprintf(found.text, sizeof(found.text), "%u bits", kind.bits);
        if (err != expected || strstr(found.text, rows[i].outcome) == NULL)
            fail_msg("row %zu: %s", i, found.text);
    }
}

TEST(options_choose_the_key_and_defaults_fill_in_the_rest)
{
    static const struct row rows[] = {
        {{NULL, NULL, NULL}, {NULL, NULL, NULL}, "0 bits"},
        {{"rsa", NULL, NULL}, {NULL, NULL, NULL}, "2048 bits"},
        {{NULL, "3072", NULL}, {"ec", NULL, "nistp384"}, "3072 bits"},
        {{"RSA", NULL, NULL}, {"ec", "4096", "nistp384"}, "4096 bits"},
        {{"ec", NULL, NULL}, {"rsa", "4096", NULL}, "P-256"},
        {{"ec", NULL, NULL}, {"mldsa", NULL, "ML-DSA-87"}, "P-256"},
        {{"ec", NULL, NULL}, {NULL, NULL, "nistp521"}, "P-521"},
        {{"ec", "2048", "secp384r1"}, {NULL, NULL, NULL}, "P-384"},
        {{NULL, NULL, "nistp384"}, {"rsa", "1024", NULL}, "P-384"},
        {{"mldsa", NULL, NULL}, {NULL, NULL, NULL}, "ML-DSA-65"},
        {{"mldsa", NULL, "ml-dsa-44"}, {NULL, NULL, NULL}, "ML-DSA-44"},
        {{NULL, NULL, NULL}, {NULL, "8192", NULL}, "8192 bits"},
        {{NULL, NULL, NULL}, {"rsa", "3072", "nistp384"}, "3072 bits"},
        {{NULL, NULL, NULL}, {"ec", "3072", "nistp384"}, "P-384"},
    };

    check_rows(rows, ARRAY_COUNT(rows), Q_OK);
}

TEST(unusable_or_contradictory_keys_are_refused)
{
    static const struct row rows[] = {
        {{"dsa", NULL, NULL}, {NULL, NULL, NULL}, "type \"dsa\""},
        {{"", NULL, NULL}, {NULL, NULL, NULL}, "type \"\""},
        {{NULL, "2040", NULL}, {NULL, NULL, NULL}, "\"2040\" bits"},
        {{NULL, "2049", NULL}, {NULL, NULL, NULL}, "\"2049\" bits"},
        {{NULL, "8200", NULL}, {NULL, NULL, NULL}, "\"8200\" bits"},
        {{"rsa", NULL, NULL}, {NULL, "3k", NULL}, "\"3k\" bits"},
        {{"ec", NULL, "curve25519"}, {NULL, NULL, NULL}, "set \"curve25519\""},
        {{"ec", "384", NULL}, {NULL, NULL, NULL}, "Give -q"},
        {{"ec", NULL, "ML-DSA-65"}, {NULL, NULL, NULL}, "not for keys of type ec"},
        {{"rsa", NULL, "nistp384"}, {NULL, NULL, NULL}, "no curve"},
        {{NULL, "3072", "nistp384"}, {NULL, NULL, NULL}, "name the type"},
        {{NULL, NULL, NULL}, {"mldsa", NULL, "nistp384"}, "not for keys of type mldsa"},
    };

    check_rows(rows, ARRAY_COUNT(rows), Q_ERR_INVALID);
}

TEST(nicknames_are_found_in_every_spelling_and_keep_their_order)
{
    static const char *const rows[][2] = {
        {"-d -m 5", ""},
        {"-S cert_nickname=b  -Scert_nickname=a -dfS CERT_NICKNAME=c -4Scert_nickname=b", "<b><a><c>"},
        {"-S enrolment=off,cert_nickname=a=b,cert_nickname=c,,cert_nickname=ignored", "<a=b><c>"},
        {"-S 'cert_nickname=QNetd Cert' -S cert_nickname=\"it's\" -S cert_nickname=a\\ b",
         "<QNetd Cert><it's><a b>"},
        {"-S 'cert_nickname=NSS Certificate DB:a' -S other_cert_nickname=b -", "<a>"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        struct nicknames list = {0};
        char text[2 * NICKNAME_SIZE] = "";

        nicknames_read_options(&list, rows[i][0]);
        for (size_t k = 0; k < list.count; k++)
            snprintf(text + strlen(text), sizeof(text) - strlen(text), "<%s>", list.names[k]);
        assert_string_equal(text, rows[i][1]);
    }
}
