/* SPDX-License-Identifier: BSD-3-Clause */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/notify.h"
#include "core/client_file.h"
#include "core/logging.h"
#include "core/node_internal.h"

/* ---- the ring ---- */

static void carry_out_ring(struct node *node, const struct totem_action *action)
{
    struct q_failure why;

    switch (action->type) {
    case TOTEM_ACT_SEND:
        transport_send(node->transport, action->node_id, action->bytes, action->size);
        break;
    case TOTEM_ACT_PERSIST:
        /* Send earlier datagrams before waiting for the disk. */
        transport_flush(node->transport);
        if (ring_store_save(&node->store, action->ring_seq, &why) != Q_OK)
            node_die(NODE_EXIT_RING_STORE, why.text);
        break;
    case TOTEM_ACT_DELAY:
        loop_timer_set_in_us(&node->token_delay, action->us);
        break;
    case TOTEM_ACT_DRAIN:
        transport_drain(node->transport);
        break;
    case TOTEM_ACT_NOTE:
        logging_line(LOGGING_TOTEM, action->priority, "%s",
                     actions_text(&node->actions.ring.list, action->text));
        break;
    case TOTEM_ACT_DELIVER:
    case TOTEM_ACT_CHANGE:
        break; /* the stack's */
    }
}

/* ---- tasks ---- */

static void clear_statistics(struct node *node, const char *what)
{
    bool all = strcmp(what, "all") == 0;

    if (all || strcmp(what, "knet") == 0)
        transport_clear_statistics(node->transport);
    if (all || strcmp(what, "ipc") == 0)
        ipc_server_clear_statistics(node->ipc);
}

static void unlink_file(struct node *node, uint64_t conn, const char *path)
{
    uid_t owner;

    if (!ipc_server_peer(node->ipc, conn, &owner))
        return;
    if (client_file_remove(path, owner) == Q_ERR_INVALID)
        logging_line(
            LOGGING_CPG, LOG_WARNING,
            "A client of uid %ld asked to remove a file that is not its own zero-copy buffer: ignored",
            (long)owner);
}

static void store_expected(struct node *node, uint64_t number)
{
    struct q_failure why;

    if (ring_store_save_expected(&node->store, (uint32_t)number, &why) != Q_OK)
        logging_line(LOGGING_VOTEQ, LOG_ERR,
                     "The highest expected votes (%" PRIu64 ") will be forgotten at a restart: %s", number,
                     why.text);
}

static void carry_out_task(struct node *node, const struct outbox_item *item, const char *text)
{
    switch (item->task) {
    case OUTBOX_RELOAD:
        node->reloads_due++; /* node_step does it next */
        break;
    case OUTBOX_REOPEN_LOGS:
        (void)logging_reopen();
        break;
    case OUTBOX_EXIT:
        node->is_left = true;
        qb_loop_stop(node->loop);
        break;
    case OUTBOX_DIE:
        transport_flush(node->transport);
        node_die(NODE_EXIT_TOLD_TO, text);
    case OUTBOX_CRYPTO_USE:
        transport_crypto_use(node->transport);
        break;
    case OUTBOX_CRYPTO_FORGET:
        transport_crypto_forget(node->transport);
        break;
    case OUTBOX_KEY_CHANGED:
        node_on_key_changed(node, text);
        break;
    case OUTBOX_STORE_EXPECTED:
        store_expected(node, item->number);
        break;
    case OUTBOX_CLEAR_STATS:
        clear_statistics(node, text);
        break;
    case OUTBOX_UNLINK_FILE:
        unlink_file(node, item->conn, text);
        break;
    case OUTBOX_READY:
        log_line(LOG_NOTICE, "Completed service synchronization, ready to provide service.");
        notify_ready();
        break;
    case OUTBOX_LEAVE:
        break; /* the stack's */
    }
}

/* ---- the services ---- */

static const enum logging_subsystem subsystems[] = {
    [SERVICE_CMAP] = LOGGING_CMAP,     [SERVICE_CFG] = LOGGING_CFG,          [SERVICE_CPG] = LOGGING_CPG,
    [SERVICE_QUORUM] = LOGGING_QUORUM, [SERVICE_VOTEQUORUM] = LOGGING_VOTEQ, [SERVICE_TOTEM] = LOGGING_TOTEM,
    [SERVICE_SYNC] = LOGGING_SYNC,     [SERVICE_MAIN] = LOGGING_MAIN};

static void carry_out_service(struct node *node, const struct outbox_item *item)
{
    const uint8_t *head = outbox_head_of(&node->actions.services, item);
    const char *text = (const char *)head; /* NOTE, TASK */

    switch (item->type) {
    case OUTBOX_ANSWER:
        ipc_server_send(node->ipc, item->conn, IPC_ANSWER, head, item->head_size, item->body,
                        item->body_size);
        break;
    case OUTBOX_EVENT:
        ipc_server_send(node->ipc, item->conn, IPC_EVENT, head, item->head_size, item->body, item->body_size);
        break;
    case OUTBOX_NOTE:
        logging_line(subsystems[item->service], item->priority, "%s", text);
        break;
    case OUTBOX_TASK:
        carry_out_task(node, item, text);
        break;
    case OUTBOX_MULTICAST:
    case OUTBOX_SYNC_DONE:
        break; /* the stack's */
    }
}

/*
 * Datagrams to other nodes go first, since the ring waits for them; but if the token stays here, it waits for
 * a client, which should get its message first.
 */
void node_carry_out(struct node *node)
{
    bool token_stays = false;

    for (size_t i = 0; i < node->actions.ring.list.count; i++) {
        const struct totem_action *action = actions_at(&node->actions.ring.list, i);

        carry_out_ring(node, action);
        token_stays = token_stays || action->type == TOTEM_ACT_DELAY;
    }
    if (!token_stays)
        transport_flush(node->transport);
    for (size_t i = 0; i < node->actions.services.list.count; i++)
        carry_out_service(node, outbox_at(&node->actions.services, i));
    if (token_stays)
        transport_flush(node->transport);
}
