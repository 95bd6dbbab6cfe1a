/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests which parts of corosync.conf `quorate report` keeps and which it redacts. */
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/facts/redact.h"
#include "tests/unit/support/unit.h"

#define LONG "SesameSesameSesameSesameSesameSesameSesameSesameSesameSesameSesame"

/* Returns the redacted form of `text`, which is valid until the next call. */
static const char *redacted(const char *text)
{
    static struct q_buf out;

    q_buf_consume(&out, out.size);
    redact_conf(text, strlen(text), &out);
    q_buf_append_u8(&out, 0);
    return (const char *)q_buf_bytes(&out);
}

TEST(secrets_are_redacted_however_the_config_is_formatted)
{
    static const char *const texts[] = {
        "totem {\nkey: Sesame\n}\n",
        "totem.key: /Sesame\n",
        "totem: {\r\n\tKey : Sesame\r\n}\r\n",
        "totem {\n}\nkey: Sesame\n",
        "totem.kye: " LONG LONG "\n",
        "totem.key:\nSesame\n",
        "totem.key: Sesame{\n}\n",
        "totem { key: Sesame }\n",
        "totem.key {\na {\n}\nb: Sesame\n}\n",
        "totem.version: 2 # was Sesame\n",
        "totem.version:2\rtotem.key:Sesame\r",
        "  # key: Sesame\n",
        "quorum.device {\nheuristics.exec_a: /bin/a Sesame\n}\n",
        "quorum.device.heuristics.exec_a.b: /bin/a\tSesame\n",
        "quorum.device.heuristics.exec_a: PASSWORD=Sesame /bin/a\n",
        "quorum.device.heuristics.exe_a: /bin/a Sesame\n",
        "quorum.device.heuristics.exec_a /bin/a Sesame:Sesame\n",
        "quorum.device.heuristics.exec_a: /bin/a \\\n -u me:Sesame\n",
        "fence.password: Sesame\n",
    };

    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        if (strstr(redacted(texts[i]), "Sesame") != NULL)
            fail_msg("The secret is still in: %s", redacted(texts[i]));
    }
}

TEST(settings_without_secrets_are_kept)
{
    const char *plain = "key {\n}\ntotem {\n    keyfile: /etc/a\n    token: 3000\n}\na.ring0_addr: fd00::1\n";

    assert_string_equal(redacted(plain), plain);
    assert_string_equal(redacted("a.exec_b: /bin/c d\n"), "a.exec_b: /bin/c (arguments left out)\n");
}

TEST(config_with_a_syntax_error_is_omitted_entirely)
{
    assert_string_equal(redacted("a: b\n}\nc: d\n"),
                        "# Left out, because of an error in line 2: this '}' closes no section\n");
}
