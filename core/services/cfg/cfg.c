/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/services/cfg/cfg.h"

#include <assert.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/services/cfg/machine.h"
#include "core/services/ipc_wire.h"

/* Messages between nodes (docs/spec/totem-wire.md section 8.6). */
#define KILL_NODE 16
#define KILL_REASON_LENGTH 24
#define KILL_REASON 32
#define KILL_REASON_SIZE 256
#define KILL_SIZE 288
#define RELOAD_NODE 16
#define RELOAD_COOKIE 24
#define RELOAD_SIZE 32
#define CRYPTO_PHASE 16
#define CRYPTO_SIZE 24
#define CRYPTO_REPEAT_MS 1000
/* After this many repeated announcements, the log names a member that has not loaded the new key. */
#define CRYPTO_LATE_REPEATS 5

/* ---- lifetime ---- */

struct cfg *cfg_new(uint32_t node_id, uint64_t private_id)
{
    struct cfg *cfg = q_calloc(1, sizeof(*cfg));

    cfg->node_id = node_id;
    cfg->next_cookie = private_id;
    return cfg;
}

void cfg_free(struct cfg *cfg)
{
    if (cfg == NULL)
        return;
    free(cfg->trackers);
    free(cfg->ordered.items);
    free(cfg->running.items);
    node_set_fini(&cfg->crypto_loaded);
    free(cfg);
}

void cfg_set_view(struct cfg *cfg, const struct core_config *config, const struct cmap_store *keys,
                  const struct link_status_table *links)
{
    cfg->config = config;
    cfg->keys = keys;
    cfg->links = links;
}

uint8_t *cfg_multicast(struct outbox *out, enum cfg_message message, size_t size)
{
    uint8_t *bytes;

    outbox_add(out, OUTBOX_MULTICAST);
    bytes = outbox_head(out, size);
    service_header_put(bytes, service_message_id(SERVICE_CFG, message), size, TOTEM_ORDER_OURS);
    return bytes;
}

static void send_phase(struct outbox *out, enum cfg_crypto_phase phase)
{
    totem_put_u32(cfg_multicast(out, CFG_MESSAGE_CRYPTO, CRYPTO_SIZE) + CRYPTO_PHASE, phase,
                  TOTEM_ORDER_OURS);
}

static void announce_loaded(struct cfg *cfg, struct outbox *out)
{
    cfg->crypto_first_count++;
    send_phase(out, CFG_CRYPTO_USE);
}

/* ---- reload ---- */

static void reloads_add(struct cfg_reloads *reloads, struct cfg_reload reload)
{
    q_require_memory(ARRAY_HAS_ROOM(reloads->items, reloads->count, reloads->capacity));
    reloads->items[reloads->count++] = reload;
}

static struct cfg_reload reloads_take(struct cfg_reloads *reloads, size_t index)
{
    struct cfg_reload reload = reloads->items[index];

    ARRAY_REMOVE(reloads->items, reloads->count, index);
    return reload;
}

static void reloads_forget(struct cfg_reloads *reloads, uint64_t conn)
{
    for (size_t i = 0; i < reloads->count; i++)
        if (reloads->items[i].conn == conn)
            reloads->items[i].conn = 0;
}

void cfg_order_reload(struct cfg *cfg, uint64_t conn, struct outbox *out)
{
    uint64_t cookie = cfg->next_cookie++;
    uint8_t *bytes = cfg_multicast(out, CFG_MESSAGE_RELOAD, RELOAD_SIZE);

    totem_put_u32(bytes + RELOAD_NODE, cfg->node_id, TOTEM_ORDER_OURS);
    totem_put_u64(bytes + RELOAD_COOKIE, cookie, TOTEM_ORDER_OURS);
    reloads_add(&cfg->ordered, (struct cfg_reload){conn, cookie});
}

static void on_reload(struct cfg *cfg, const struct service_event *event, struct outbox *out)
{
    const uint8_t *bytes = event->u.delivered.bytes;
    struct cfg_reload reload = {0, 0};

    if (event->u.delivered.sender == cfg->node_id && event->u.delivered.size >= RELOAD_SIZE) {
        uint64_t cookie = totem_get_u64(bytes + RELOAD_COOKIE, event->u.delivered.order);

        for (size_t i = 0; i < cfg->ordered.count; i++) {
            if (cfg->ordered.items[i].cookie == cookie) {
                reload = reloads_take(&cfg->ordered, i);
                break;
            }
        }
    }
    /*
     * Forget which nodes have announced a key, because that was before this reload. Nodes that are still
     * waiting will announce their key again.
     */
    if (!cfg->crypto_waits)
        node_set_fini(&cfg->crypto_loaded);
    outbox_note(out, SERVICE_CFG, LOG_NOTICE, "Node %u asks for a reload", event->u.delivered.sender);
    outbox_task(out, OUTBOX_RELOAD, reload.conn != 0, NULL);
    reloads_add(&cfg->running, reload);
}

void cfg_reloaded(struct cfg *cfg, enum cs_error result, struct outbox *out)
{
    struct cfg_reload reload;

    assert(cfg->running.count > 0);
    reload = reloads_take(&cfg->running, 0);
    if (reload.conn != 0)
        cfg_answer_short(out, CFG_RELOAD, reload.conn, result);
}

/* ---- a new key ---- */

void cfg_crypto_changed(struct cfg *cfg, struct outbox *out)
{
    cfg->crypto_waits = true;
    cfg->crypto_announcements = 0;
    cfg->crypto_deadline_ms = 0;
    announce_loaded(cfg, out);
}

void cfg_crypto_cancel(struct cfg *cfg)
{
    cfg->crypto_waits = false;
}

/* Returns a member that has not loaded the new key, or 0 if all have. */
static uint32_t find_late_member(const struct cfg *cfg)
{
    for (size_t i = 0; cfg->config != NULL && i < cfg->config->node_count; i++) {
        uint32_t node_id = cfg->config->nodes[i].id;

        if (cfg_has_joined(cfg, node_id) && !node_set_has(&cfg->crypto_loaded, node_id))
            return node_id;
    }
    return 0;
}

/*
 * Handles an announcement about a new key. If this node used the key too early, the others could not decrypt
 * its messages. Every node, including upstream's, announces when it has loaded the key
 * (docs/spec/totem-protocol.md section 15.5).
 *
 * We switch to the key once all members have announced it and our own latest announcement has come back. We
 * also wait for any reload to finish, because it may replace the key again.
 */
static void on_crypto(struct cfg *cfg, const struct service_event *event, struct outbox *out)
{
    bool is_own = event->u.delivered.sender == cfg->node_id;
    uint32_t phase;

    if (event->u.delivered.size < CRYPTO_SIZE)
        return;
    phase = totem_get_u32(event->u.delivered.bytes + CRYPTO_PHASE, event->u.delivered.order);
    if (phase == CFG_CRYPTO_USE) {
        node_set_add(&cfg->crypto_loaded, event->u.delivered.sender);
        if (is_own && cfg->crypto_first_count > 0)
            cfg->crypto_first_count--;
        if (!cfg->crypto_waits || cfg->crypto_first_count > 0 || cfg->running.count > 0 ||
            find_late_member(cfg) != 0)
            return;
        cfg->crypto_waits = false;
        outbox_task(out, OUTBOX_CRYPTO_USE, 0, NULL);
        cfg->crypto_second_count++;
        send_phase(out, CFG_CRYPTO_FORGET);
    } else if (phase == CFG_CRYPTO_FORGET && is_own && cfg->crypto_second_count > 0 &&
               --cfg->crypto_second_count == 0 && !cfg->crypto_waits) {
        outbox_task(out, OUTBOX_CRYPTO_FORGET, 0, NULL);
    }
}

/*
 * Periodically announces again that this node has loaded the new key. Some nodes may have missed that, and
 * the member that held up the switch may have left.
 */
static void repeat_loaded(struct cfg *cfg, uint64_t now_ms, struct outbox *out)
{
    uint32_t late = find_late_member(cfg);

    if (!cfg->crypto_waits || cfg->crypto_deadline_ms > now_ms)
        return;
    if (cfg->crypto_deadline_ms != 0) {
        announce_loaded(cfg, out);
        if (++cfg->crypto_announcements == CRYPTO_LATE_REPEATS && late != 0)
            outbox_note(out, SERVICE_CFG, LOG_WARNING,
                        "The new key or cipher is not used yet: node %u has not loaded it. Give that node "
                        "the same key and "
                        "corosync.conf as the others, and run corosync-cfgtool -R",
                        late);
    }
    cfg->crypto_deadline_ms = now_ms + CRYPTO_REPEAT_MS;
}

/* ---- killing a node ---- */

/* Copies text up to its terminator, and replaces unprintable bytes with question marks. */
static void printable(char text[KILL_REASON_SIZE + 1], const uint8_t *bytes, size_t size)
{
    size_t count = 0;

    while (count < size && bytes[count] != '\0') {
        text[count] = bytes[count] >= ' ' && bytes[count] <= '~' ? (char)bytes[count] : '?';
        count++;
    }
    text[count] = '\0';
}

void cfg_send_kill(struct outbox *out, uint32_t node_id, const char *reason, size_t length)
{
    uint8_t *bytes = cfg_multicast(out, CFG_MESSAGE_KILL, KILL_SIZE);

    length = strnlen(reason, length < KILL_REASON_SIZE ? length : KILL_REASON_SIZE - 1);
    ipc_put_u32(bytes, KILL_NODE, node_id);
    ipc_put_u16(bytes, KILL_REASON_LENGTH, (uint16_t)(length + 1)); /* counts the terminator */
    memcpy(bytes + KILL_REASON, reason, length);
}

static void on_kill(const struct cfg *cfg, const struct service_event *event, struct outbox *out)
{
    const uint8_t *bytes = event->u.delivered.bytes;
    enum totem_order order = event->u.delivered.order;
    char reason[KILL_REASON_SIZE + 1], sentence[KILL_REASON_SIZE + 256];
    size_t length;

    if (event->u.delivered.size < KILL_SIZE || totem_get_u32(bytes + KILL_NODE, order) != cfg->node_id)
        return;
    length = totem_get_u16(bytes + KILL_REASON_LENGTH, order);
    printable(reason, bytes + KILL_REASON, length < KILL_REASON_SIZE ? length : KILL_REASON_SIZE);
    outbox_note(out, SERVICE_CFG, LOG_NOTICE, "Node %u tells this node to exit: %s",
                event->u.delivered.sender, reason);
    if (strcmp(reason, "dlm_controld") == 0) /* dlm_controld gives only its name as the reason */
        snprintf(sentence, sizeof(sentence),
                 "Exiting because dlm_controld on node %u asked for it: this node's locks can no longer be "
                 "trusted, for example after a network partition. Fence or reboot this node.",
                 event->u.delivered.sender);
    else
        snprintf(sentence, sizeof(sentence), "Exiting because a program on node %u asked for it: %s",
                 event->u.delivered.sender, reason);
    outbox_task(out, OUTBOX_DIE, 0, sentence);
}

/* ---- steps ---- */

static void on_delivered(struct cfg *cfg, const struct service_event *event, struct outbox *out)
{
    uint32_t id;

    if (event->u.delivered.size < SERVICE_MESSAGE_HEADER_SIZE)
        return;
    id = totem_get_u32(event->u.delivered.bytes, event->u.delivered.order);
    if (id == service_message_id(SERVICE_CFG, CFG_MESSAGE_KILL))
        on_kill(cfg, event, out);
    else if (id == service_message_id(SERVICE_CFG, CFG_MESSAGE_SHUTDOWN))
        cfg_shutdown_delivered(cfg, event->u.delivered.sender, out);
    else if (id == service_message_id(SERVICE_CFG, CFG_MESSAGE_RELOAD))
        on_reload(cfg, event, out);
    else if (id == service_message_id(SERVICE_CFG, CFG_MESSAGE_CRYPTO))
        on_crypto(cfg, event, out);
}

void cfg_step(struct cfg *cfg, const struct service_event *event, struct outbox *out)
{
    switch (event->type) {
    case SERVICE_EV_DELIVERED:
        on_delivered(cfg, event, out);
        return;
    case SERVICE_EV_REQUEST:
        cfg_request(cfg, event, out);
        return;
    case SERVICE_EV_GONE:
        reloads_forget(&cfg->ordered, event->u.client.conn);
        reloads_forget(&cfg->running, event->u.client.conn);
        cfg_shutdown_gone(cfg, event->u.client.conn, out);
        return;
    case SERVICE_EV_TIME:
        cfg_shutdown_time(cfg, event->now_ms, out);
        repeat_loaded(cfg, event->now_ms, out);
        return;
    case SERVICE_EV_SYNC_INIT: /* cfg needs no synchronisation */
    case SERVICE_EV_SYNC_PROCESS:
    case SERVICE_EV_SYNC_ACTIVATE:
    case SERVICE_EV_SYNC_ABORT:
    case SERVICE_EV_CONNECT:
        return;
    }
}

uint64_t cfg_deadline_ms(const struct cfg *cfg)
{
    uint64_t at_ms = cfg_shutdown_deadline_ms(cfg);

    return cfg->crypto_waits && cfg->crypto_deadline_ms < at_ms ? cfg->crypto_deadline_ms : at_ms;
}
