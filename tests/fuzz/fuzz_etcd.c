/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the input as etcd's response to a keep-alive, and as its response to a batch of writes. */
#include <assert.h>
#include <string.h>

#include "qnetd/etcd/txn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct owner_event *event, const uint8_t *data, size_t size)
{
    assert(event->answer != OWNER_DONE || (event->revision > 0 && memmem(data, size, "true", 4) != NULL));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    json_t *answer = json_loadb((const char *)data, size, 0, NULL);
    struct owner_peer peers[ETCD_TXN_ARBITERS_MAX];
    struct owner_event event = etcd_txn_keepalive_done(answer, peers);
    struct q_buf value = {0};

    check(&event, data, size);
    (void)etcd_txn_group(answer, 1);
    for (size_t i = 0; i < event.peer_count; i++) {
        assert(peers[i].revision > 0);
        assert(!etcd_txn_peer_value(answer, i, &value) || value.size < size);
    }
    for (size_t i = 0; i < ETCD_TXN_BATCH_MAX; i++) {
        event = etcd_txn_written(answer, i, &value);
        check(&event, data, size);
        assert(event.record.size == 0 ||
               event.record.data + event.record.size == q_buf_bytes(&value) + value.size);
    }
    q_buf_fini(&value);
    json_decref(answer);
    return 0;
}
