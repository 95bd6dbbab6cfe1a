/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the parts of `quorate serve` that do no I/O: the encoding of snapshots and the routing of HTTP
 * requests.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/http/site.h"
#include "quorate/logic/http/snapshot.h"
#include "tests/unit/support/unit.h"

/* ---- snapshots ---- */

TEST(snapshot_is_decoded_only_when_completely_received)
{
    static const char *const texts[SNAPSHOT_PARTS] = {"{}", "", "all is well\n"};
    struct snapshot sent = {.version = 0x123456789abcdef, .problem = true}, got;
    struct q_buf pipe;
    size_t length;

    q_buf_init(&pipe);
    for (int i = 0; i < SNAPSHOT_PARTS; i++)
        sent.parts[i] = (struct snapshot_text){.bytes = (const uint8_t *)texts[i], .size = strlen(texts[i])};
    snapshot_write(&sent, &pipe);
    for (size_t size = 0; size < pipe.size; size++)
        assert_int_equal(snapshot_read(q_buf_bytes(&pipe), size, &got, &length), Q_ERR_AGAIN);
    length = 0;
    snapshot_write(&sent, &pipe); /* a second snapshot, which must stay unread */
    assert_int_equal(snapshot_read(q_buf_bytes(&pipe), pipe.size, &got, &length), Q_OK);
    assert_int_equal(length, pipe.size / 2);
    assert_true(got.version == sent.version && got.problem);
    for (int i = 0; i < SNAPSHOT_PARTS; i++) {
        assert_int_equal(got.parts[i].size, strlen(texts[i]));
        assert_memory_equal(got.parts[i].bytes, texts[i], strlen(texts[i]));
    }
    memset(pipe.data + pipe.start, 0xff, 25);
    assert_int_equal(snapshot_read(q_buf_bytes(&pipe), pipe.size, &got, &length), Q_ERR_INVALID);
    q_buf_fini(&pipe);
}

/* ---- requests ---- */

static const struct {
    struct site_request request;
    enum site_content content;
} requests[] = {
    {{.method = "GET", .path = "/"}, SITE_PAGE},
    {{.method = "HEAD", .path = "/"}, SITE_PAGE},
    {{.method = "GET", .path = "/status.json"}, SITE_JSON},
    {{.method = "GET", .path = "/status.json", .if_none_match = "W/\"1\", \"7\""}, SITE_UNCHANGED},
    {{.method = "GET", .path = "/status.json", .if_none_match = "\"77\""}, SITE_JSON},
    {{.method = "GET", .path = "/metrics"}, SITE_METRICS},
    {{.method = "GET", .path = "/health"}, SITE_HEALTH},
    {{.method = "GET", .path = "/../etc/passwd"}, SITE_NOT_FOUND},
    {{.method = "GET", .path = "/metrics/"}, SITE_NOT_FOUND},
    {{.method = "GET", .path = ""}, SITE_NOT_FOUND},
    {{.method = "POST", .path = "/"}, SITE_METHOD},
    {{.method = "GET", .path = "/", .host = "localhost"}, SITE_PAGE},
    {{.method = "GET", .path = "/", .host = "LOCALHOST:5480"}, SITE_PAGE},
    {{.method = "GET", .path = "/", .host = "127.0.0.1:5480"}, SITE_PAGE},
    {{.method = "GET", .path = "/", .host = "[::1]:5480"}, SITE_PAGE},
    {{.method = "GET", .path = "/", .host = "example.com:5480"}, SITE_HOST},
    {{.method = "GET", .path = "/", .host = "127.0.0.1.example.com"}, SITE_HOST},
    {{.method = "GET", .path = "/", .host = "localhost.example.com"}, SITE_HOST},
};

TEST(http_requests_are_routed_to_the_expected_content)
{
    struct site_state site = {.is_up_to_date = true, .etag = "\"7\""};

    for (size_t i = 0; i < ARRAY_COUNT(requests); i++) {
        if (site_choose(&requests[i].request, &site) != requests[i].content)
            fail_msg("%s %s (request %zu)", requests[i].request.method, requests[i].request.path, i);
    }
}

TEST(stale_status_is_never_served)
{
    struct site_state site = {.etag = "\"7\""};

    for (size_t i = 0; i < ARRAY_COUNT(requests); i++) {
        enum site_content content = site_choose(&requests[i].request, &site);

        assert_true(content == SITE_STALE || (content == requests[i].content &&
                                              (site_rows[content].text != NULL || content == SITE_PAGE)));
    }
}

TEST(health_endpoint_returns_503_when_there_is_a_problem)
{
    struct site_state site = {.is_up_to_date = true, .problem = true, .any_host = true, .etag = "\"7\""};
    struct site_request request = {.method = "GET", .path = "/health", .host = "n1.example.com"};

    assert_int_equal(site_choose(&request, &site), SITE_HEALTH_PROBLEM);
    assert_int_equal(site_rows[SITE_HEALTH_PROBLEM].status, 503);
}
