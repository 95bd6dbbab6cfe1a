/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests how `quorate notify` interprets URLs, and that it never reveals the secrets in them. */
#include "common/base/array.h"
#include "quorate/logic/notify/target.h"
#include "tests/unit/support/unit.h"

TEST(url_secrets_are_masked_in_server_responses)
{
    char answer[] = "Cannot POST /hook/abc?token=xy: the token 0123456789 is not valid";
    struct target target;

    assert_true(target_parse("https://me:0123456789@example.org/hook/abc?token=xy", &target));
    target_redact(&target, answer);
    assert_string_equal(answer, "Cannot POST /****/***?token=**: the token ********** is not valid");
}

TEST(target_label_omits_the_secret_parts_of_the_url)
{
    static const char *const good[][2] = {
        {"https://ntfy.sh/secret", "ntfy at ntfy.sh"},
        {"ntfy+http://me:se%40cret@[::1]:80/secret", "ntfy at [::1]"},
        {"https://example.org?secret@secret", "the webhook at example.org"},
        {"https://secret.m.example.net", "the webhook at *.example.net"},
        {"http://192.0.2.1:80/secret", "the webhook at 192.0.2.1"},
        {"https://discord.com/api/webhooks/1/secret", "Discord at discord.com"},
        {"https://example.org/gotify/message?token=secret", "Gotify at example.org"},
        {"mailto:root", "root by mail"}};
    static const char *const bad[] = {"",
                                      "ntfy.sh/x",
                                      "https://ntfy.sh/",
                                      "https:///x",
                                      "file:///x",
                                      "mailto:",
                                      "mailto:a\nBcc:b",
                                      "mailto://a:b@c",
                                      "https://me:sec/ret@example.org/",
                                      "https://ntfy.sh?secret"};
    struct target target;

    for (size_t i = 0; i < ARRAY_COUNT(good); i++) {
        assert_true(target_parse(good[i][0], &target));
        assert_string_equal(target.label, good[i][1]);
    }
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++)
        assert_false(target_parse(bad[i], &target));
}
