/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/etcd/view.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include <openssl/sha.h>

#include "common/base/array.h"
#include "common/base/printable.h"
#include "common/base/text.h"
#include "common/control/json.h"
#include "common/log/condition.h"
#include "common/log/log.h"

/* Returns a short hash of `text`, and frees `text`. Four bytes suffice to notice a misconfiguration. */
static json_t *digest(struct q_buf *text)
{
    unsigned char sum[SHA256_DIGEST_LENGTH] = {0};

    SHA256(q_buf_bytes(text), text->size, sum);
    q_buf_fini(text);
    return json_sprintf("%02x%02x%02x%02x", sum[0], sum[1], sum[2], sum[3]);
}

char *group_view_describe(const struct arbiter *arbiter, const struct tls_facts *facts,
                          const struct revocations *revoked)
{
    const struct arbiter_settings *s = arbiter_settings(arbiter);
    struct q_buf ca = {0}, revocations = {0}, settings = {0};
    char host[HOST_NAME_MAX + 1] = "", *text;
    json_t *value = json_object();

    gethostname(host, sizeof(host));
    printable_disarm(host, strlen(host), false);
    for (size_t i = 0; i < facts->ca_count; i++)
        q_buf_append(&ca, facts->ca[i].fingerprint, sizeof(facts->ca[i].fingerprint));
    revocations_encode(revoked, &revocations);
    text_append(&settings, "%u %u %d %u %d %u %u", s->heartbeat_ms_min, s->heartbeat_ms_max, s->dpd_enabled,
                s->dpd_coefficient_permille, s->keep_active_partition, s->lease_margin_ms,
                s->nodes_per_cluster_max);
    q_json_set_text(&value, "host", host);
    q_json_set_integer(&value, "clusters", arbiter_cluster_count(arbiter));
    q_json_set_integer(&value, "clients", arbiter_client_count(arbiter));
    q_json_set(&value, "ca", digest(&ca));
    q_json_set(&value, "revocations", digest(&revocations));
    q_json_set(&value, "settings", digest(&settings));
    text = q_json_dumps(value, JSON_COMPACT);
    json_decref(value);
    return text;
}

static void read_arbiter(struct group_arbiter *arbiter, const struct q_buf *text, const json_t *own,
                         char warning[GROUP_VIEW_TEXT_SIZE])
{
    static const char *const shared[][2] = {
        {"settings", "has different voting settings: give all arbiters the same options"},
        {"revocations", "has a different revocation list: copy the newest list to all arbiters"},
        {"ca", "trusts other CAs: copy the same certificates to all arbiters"},
    };
    json_t *value = json_loadb((const char *)q_buf_bytes(text), text->size, 0, NULL);
    const char *host = json_string_value(json_object_get(value, "host"));

    if (host != NULL)
        printable_text(host, strlen(host), arbiter->host, sizeof(arbiter->host));
    arbiter->clusters = (uint32_t)json_integer_value(json_object_get(value, "clusters"));
    arbiter->clients = (uint32_t)json_integer_value(json_object_get(value, "clients"));
    for (size_t i = 0; i < ARRAY_COUNT(shared); i++) {
        if (json_equal(json_object_get(value, shared[i][0]), json_object_get(own, shared[i][0])))
            continue;
        arbiter->differs = shared[i][0];
        snprintf(warning, GROUP_VIEW_TEXT_SIZE, "The arbiter on %s %s", arbiter->host, shared[i][1]);
    }
    json_decref(value);
}

void group_view_update(struct group_view *view, const char *own, const json_t *answer,
                       const struct owner_event *keepalive_done)
{
    json_t *own_value = json_loads(own, 0, NULL);
    char warning[GROUP_VIEW_TEXT_SIZE] = "";
    struct q_buf text = {0};

    view->arbiter_count = 0;
    for (size_t i = 0; i < keepalive_done->peer_count; i++) {
        if (keepalive_done->peers[i].id == 0 || !etcd_txn_peer_value(answer, i, &text))
            continue;
        view->arbiters[view->arbiter_count] =
            (struct group_arbiter){.id = keepalive_done->peers[i].id, .host = "?"};
        read_arbiter(&view->arbiters[view->arbiter_count++], &text, own_value, warning);
    }
    if (view->arbiter_count == 1)
        snprintf(warning, sizeof(warning),
                 "No other arbiter is registered in etcd, so none can take over. If another one is running, "
                 "check at once that it uses the same etcd cluster and etcd_prefix");
    CONDITION_UPDATE(warning[0] != '\0', CONDITION_GROUP, LOG_WARNING, "%s", warning);
    if (warning[0] == '\0' && view->warning[0] != '\0')
        log_line(LOG_NOTICE, "%zu arbiters are registered in etcd, and they agree", view->arbiter_count);
    memcpy(view->warning, warning, sizeof(warning));
    q_buf_fini(&text);
    json_decref(own_value);
}
