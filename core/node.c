/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/node.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/base/alloc.h"
#include "common/daemon/systemd.h"
#include "common/log/condition.h"
#include "common/os/clock.h"
#include "core/config/config_reload.h"
#include "core/config/votequorum_config.h"
#include "core/host/logging.h"
#include "core/host/watchdog.h"

#define TIMER_REST_MS 20 /* the timer is postponed at most once in this interval */

/* Sets the event's time, passes the event to the stack, and carries out the actions. Steps must not nest. */
static void node_step(struct node *node, struct stack_event *event);

/* Ends the process without leaving the ring: the other nodes must see it as failed. */
static _Noreturn void node_die(int status, const char *why)
{
    log_line(LOG_CRIT, "%s", why);
    watchdog_disconnect_clients();
    logging_close();
    _exit(status);
}

/* Exits with upstream's status for a lack of memory, instead of letting the allocator abort. */
static void on_out_of_memory(void)
{
    node_die(NODE_EXIT_FATAL, "Out of memory: this node can no longer follow the others");
}

/* ---- the timer ---- */

/*
 * Sets the timer for the stack's deadline, which moves with every token, mostly to a later time. We postpone
 * the timer at most once per TIMER_REST_MS. In a busy ring, that saves setting it for every token. In an idle
 * ring, it still avoids needless wake-ups.
 */
static void set_timer(struct node *node, uint64_t now_ms)
{
    uint64_t at_ms = stack_deadline_ms(node->stack);

    if (at_ms == node->timer.at_ms ||
        (at_ms > node->timer.at_ms && now_ms < node->timer_set_ms + TIMER_REST_MS))
        return;
    node->timer_set_ms = now_ms;
    loop_timer_set(&node->timer, at_ms);
}

static bool is_condition_key(const void *context, const char *name)
{
    (void)context;
    for (size_t i = 0; condition_at(i) != NULL; i++) {
        if (strcmp(name + strlen(CONDITION_KEYS), condition_code_name(condition_at(i)->code)) == 0)
            return true;
    }
    return false;
}

static void publish_conditions(struct cmap_store *statistics)
{
    const struct condition *condition;

    (void)cmap_store_prune(statistics, CONDITION_KEYS, is_condition_key, NULL, NULL);
    for (size_t i = 0; (condition = condition_at(i)) != NULL; i++) {
        char key[CMAP_NAME_MAX + 1], value[CONDITION_TEXT_SIZE + 64];

        snprintf(key, sizeof(key), CONDITION_KEYS "%s", condition_code_name(condition->code));
        snprintf(value, sizeof(value), "%s %" PRId64 " %s", condition->severity, condition->since_ms / 1000,
                 condition->text);
        (void)cmap_store_set_text(statistics, key, value, NULL);
    }
}

static void refresh_statistics(struct node *node, uint64_t conn)
{
    if (!stack_wants_statistics(node->stack, conn))
        return;
    publish_conditions(stack_statistics(node->stack));
    ipc_server_statistics(node->ipc, stack_statistics(node->stack));
    transport_statistics(node->transport, stack_statistics(node->stack));
}

static void on_timer(void *data)
{
    struct node *node = data;
    struct stack_event event = {.type = STACK_EV_TIME};

    refresh_statistics(node, 0);
    node_step(node, &event);
}

static void on_delay_ended(void *data)
{
    struct stack_event event = {.type = STACK_EV_DELAY_ENDED};

    node_step(data, &event);
}

static enum q_err open_timers(struct node *node, struct q_failure *why)
{
    enum q_err err = loop_timer_open(&node->timer, node->loop, QB_LOOP_HIGH, on_timer, node);

    node->exit_status = NODE_EXIT_FATAL;
    if (err == Q_OK)
        err = loop_timer_open(&node->token_delay, node->loop, QB_LOOP_HIGH, on_delay_ended, node);
    return err == Q_OK ? Q_OK : q_fail(why, err, "Cannot create a timer: %s", strerror(errno));
}

void node_log_findings(const struct conf_report *report)
{
    for (size_t i = 0; i < report->count; i++) {
        char text[CONF_FINDING_TEXT_SIZE];

        conf_finding_text(&report->items[i], text, sizeof(text));
        log_line(report->items[i].severity, "%s", text);
    }
    if (report->left_out > 0)
        log_line(LOG_WARNING, "%zu more problems in the configuration are not shown", report->left_out);
}

/* ---- reload ---- */

/*
 * Applies the new configuration to the log and the transport. On failure, it restores the old log settings.
 */
static enum q_err apply_config(struct node *node, const struct core_config *next, struct q_failure *why)
{
    struct q_failure undo_why;
    enum q_err err = logging_configure(&next->logging, why);

    if (err != Q_OK)
        return err;
    err = transport_reconfigure(node->transport, next, why);
    if (err != Q_OK && logging_configure(&node->config->config.logging, &undo_why) != Q_OK)
        log_line(LOG_ERR, "The previous logging settings cannot be restored: %s", undo_why.text);
    return err;
}

/*
 * Reads and checks the new configuration, and applies it to the log and the transport. Q_ERR_INVALID or
 * Q_ERR_IO means that it was refused; `why` then has the reason, which has been logged.
 */
static enum q_err load_next(struct node *node, struct config_loaded *next, struct q_failure *why)
{
    enum q_err err =
        config_load(next, node->config_file, node_plugins(), stack_keys(node->stack), &node->config->config);
    const struct conf_finding *finding;

    if (err == Q_OK)
        err = config_reload_check(&node->config->config, &next->config, &next->map, &next->report);
    if (err == Q_OK)
        err = stack_check_reload(node->stack, &next->config, &next->map, &next->report);
    node_log_findings(&next->report);
    finding = conf_report_first_error(&next->report);
    if (finding != NULL)
        conf_finding_text(finding, why->text, sizeof(why->text));
    if (err != Q_OK)
        return err;
    err = apply_config(node, &next->config, why);
    if (err != Q_OK)
        log_line(LOG_ERR, "%s", why->text);
    return err;
}

static void reload_one(struct node *node)
{
    struct config_loaded *next = q_malloc(sizeof(*next));
    struct stack_event event = {.type = STACK_EV_RELOADED, .u.reloaded = {.next = NULL}};
    struct q_failure why = {""};
    enum q_err err = load_next(node, next, &why);

    q_require_memory(err != Q_ERR_NO_MEMORY);
    /* The transport may have a new key even if this reload was refused. */
    event.u.reloaded.has_new_key = transport_has_new_key(node->transport);
    if (err == Q_OK) {
        event.u.reloaded.map = &next->map;
        event.u.reloaded.next = &next->config;
        node_step(node, &event);
        config_loaded_fini(node->config);
        free(node->config);
        node->config = next;
        log_line(LOG_NOTICE, "The configuration has been reloaded");
        condition_clear(CONDITION_CONFIG_REJECTED);
        return;
    }
    event.u.reloaded.reason = why.text;
    node_step(node, &event);
    config_loaded_fini(next);
    free(next);
    condition_set(CONDITION_CONFIG_REJECTED, LOG_ERR,
                  "The new configuration was refused: the previous one stays in effect");
}

/* Carries out all pending reloads, one after the other, each in its own step. */
static void node_reload(struct node *node)
{
    node->reloading = true;
    for (; node->reloads_due > 0 && !node->is_left; node->reloads_due--)
        reload_one(node);
    node->reloading = false;
}

/* ---- keys that clients change ---- */

static void apply_to_transport(struct node *node)
{
    struct q_failure why;

    if (transport_apply(node->transport, stack_ring_settings(node->stack), &why) != Q_OK)
        log_line_for(LOGGING_TOTEM, LOG_ERR, "%s", why.text);
}

static void apply_to_logging(struct node *node)
{
    struct core_config scratch;
    struct conf_report report;
    struct q_failure why;
    enum q_err err;

    core_config_init(&scratch);
    conf_report_init(&report);
    err = core_config_read_logging(&scratch, stack_keys(node->stack), &report);
    node_log_findings(&report);
    if (err == Q_OK && logging_configure(&scratch.logging, &why) != Q_OK)
        log_line(LOG_ERR, "Logging continues unchanged: %s", why.text);
    core_config_fini(&scratch);
    conf_report_fini(&report);
}

static void node_on_key_changed(struct node *node, const char *name)
{
    if (strncmp(name, "logging.", 8) == 0)
        apply_to_logging(node);
    if (strncmp(name, "logging.", 8) == 0 || strncmp(name, "totem.knet_", 11) == 0 ||
        strcmp(name, "totem.block_unlisted_ips") == 0)
        apply_to_transport(node);
}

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
        log_line_for(LOGGING_TOTEM, action->priority, "%s",
                     actions_text(&node->actions.ring.list, action->text));
        break;
    case TOTEM_ACT_DELIVER:
    case TOTEM_ACT_CHANGE:
        break; /* the stack has handled it */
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

static void store_expected(struct node *node, uint64_t number)
{
    struct q_failure why;

    if (ring_store_save_expected(&node->store, (uint32_t)number, &why) != Q_OK)
        condition_set(CONDITION_EXPECTED_VOTES_NOT_STORED, LOG_ERR,
                      "The highest expected votes (%" PRIu64 ") will be forgotten at a restart: %s", number,
                      why.text);
    else
        condition_clear(CONDITION_EXPECTED_VOTES_NOT_STORED);
}

static void carry_out_task(struct node *node, const struct outbox_item *item, const char *text)
{
    switch (item->task) {
    case OUTBOX_RELOAD:
        node->reloads_due++; /* node_step() reloads after this step */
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
        (void)unlink(text);
        break;
    case OUTBOX_READY:
        systemd_ready();
        break;
    case OUTBOX_LEAVE:
        break; /* the stack has handled it */
    }
}

/* ---- the services ---- */

static const enum log_subsystem subsystems[] = {
    [SERVICE_CMAP] = LOGGING_CMAP,     [SERVICE_CFG] = LOGGING_CFG,          [SERVICE_CPG] = LOGGING_CPG,
    [SERVICE_QUORUM] = LOGGING_QUORUM, [SERVICE_VOTEQUORUM] = LOGGING_VOTEQ, [SERVICE_TOTEM] = LOGGING_TOTEM,
    [SERVICE_SYNC] = LOGGING_SYNC,     [SERVICE_MAIN] = LOGGING_MAIN};

static void carry_out_service(struct node *node, const struct outbox_item *item)
{
    const uint8_t *head = outbox_head_of(&node->actions.services, item);
    const char *text = (const char *)head; /* valid for OUTBOX_NOTE and OUTBOX_TASK */

    switch (item->type) {
    case OUTBOX_ANSWER:
        ipc_server_send(node->ipc, item->conn, IPC_ANSWER, head, item->head_size, item->body,
                        item->body_size);
        break;
    case OUTBOX_EVENT:
        ipc_server_send(node->ipc, item->conn, IPC_EVENT, head, item->head_size, item->body, item->body_size);
        break;
    case OUTBOX_NOTE:
        log_line_for(subsystems[item->service], item->priority, "%s", text);
        break;
    case OUTBOX_TASK:
        carry_out_task(node, item, text);
        break;
    case OUTBOX_MULTICAST:
    case OUTBOX_SYNC_DONE:
        break; /* the stack has handled it */
    }
}

/*
 * Carries out the actions of a step. Datagrams are normally sent first, because the whole ring waits for
 * them. But if this node delays the token for a local client's reply, the clients get their messages first.
 */
static void node_carry_out(struct node *node)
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

/* ---- steps ---- */

/* Returns a pseudo-random number (xorshift64). The values only have to differ from node to node. */
static uint32_t next_random(struct node *node)
{
    node->random ^= node->random << 13;
    node->random ^= node->random >> 7;
    node->random ^= node->random << 17;
    return (uint32_t)(node->random >> 16);
}

static void node_step(struct node *node, struct stack_event *event)
{
    assert(!node->stepping);
    if (node->is_left)
        return;
    node->stepping = true;
    event->now_ms = clock_monotonic_ms();
    event->wall_ms = (uint64_t)clock_wall_ms();
    event->random = next_random(node);
    stack_step(node->stack, event, &node->actions);
    node_carry_out(node);
    stack_actions_reset(&node->actions);
    node->stepping = false;
    if (node->is_left)
        return;
    ipc_server_update_flow(node->ipc);
    set_timer(node, event->now_ms);
    /*
     * Reload before handling any other event: when the token has gone round after a reload, all nodes are
     * assumed to have loaded the new key (docs/spec/totem-protocol.md section 15.5).
     */
    if (node->reloads_due > 0 && !node->reloading)
        node_reload(node);
}

void node_shut_down(struct node *node)
{
    struct stack_event event = {.type = STACK_EV_SHUTDOWN};

    node_step(node, &event);
}

/* ---- the transport ---- */

static void on_datagram(void *context, const uint8_t *bytes, size_t size, const char *source)
{
    struct stack_event event = {.type = STACK_EV_DATAGRAM, .source = source, .u.datagram = {bytes, size}};
    struct node *node = context;

    node_step(node, &event);
}

static void on_link_up(void *context)
{
    struct stack_event event = {.type = STACK_EV_LINK_UP};

    node_step(context, &event);
}

static void on_reachable(void *context)
{
    struct stack_event event = {.type = STACK_EV_REACHABLE};

    node_step(context, &event);
}

/* ---- clients ---- */

static void on_client(void *context, struct stack_event *event)
{
    struct node *node = context;

    if (event->type == STACK_EV_REQUEST && event->u.client.service == SERVICE_CFG)
        event->u.client.links = *transport_links(node->transport);
    if (event->type == STACK_EV_REQUEST && event->u.client.service == SERVICE_CMAP)
        refresh_statistics(node, event->u.client.conn);
    node_step(node, event);
}

/* ---- start and stop ---- */

const struct config_plugins *node_plugins(void)
{
    static struct config_plugins plugins;

    plugins.crypto_models = transport_crypto_models();
    plugins.compression_models = transport_compression_models();
    return &plugins;
}

static enum q_err start_transport(struct node *node, struct q_failure *why)
{
    const struct transport_handlers handlers = {
        .context = node, .on_datagram = on_datagram, .on_link_up = on_link_up, .on_reachable = on_reachable};

    node->exit_status = NODE_EXIT_FATAL;
    return transport_new(&node->transport, node->loop, &node->config->config, node->id, &handlers, why);
}

static enum q_err start_stack(struct node *node, struct q_failure *why)
{
    struct stack_start start = {.config = &node->config->config, .map = &node->config->map};
    struct votequorum_config votequorum;
    enum q_err err;

    votequorum_config_read(&votequorum, &start.map->keys);
    if (votequorum.expected_votes_tracking) {
        start.stored_expected_votes = ring_store_load_expected(&node->store, why);
        if (why->text[0] != '\0')
            log_line_for(LOGGING_VOTEQ, LOG_ERR, "%s", why->text);
    }
    node->exit_status = NODE_EXIT_SERVICE;
    err = stack_new(&node->stack, &start);
    if (err != Q_OK)
        return q_fail(why, err, "The configuration has too many keys");
    return Q_OK;
}

static enum q_err start_clients(struct node *node, struct q_failure *why)
{
    node->exit_status = NODE_EXIT_IPC;
    if (!watchdog_start(NODE_EXIT_FATAL))
        return q_fail(why, Q_ERR_NO_MEMORY, "Cannot start a thread: out of memory");
    node->ipc = ipc_server_new(node->loop, node->stack, on_client, node);
    if (node->ipc == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory");
    for (int service = 0; service < SERVICE_COUNT; service++) {
        enum q_err err;

        if (!stack_has_service(node->stack, (enum service_id)service))
            continue;
        err = ipc_server_listen(node->ipc, (enum service_id)service, why);
        if (err != Q_OK)
            return err;
    }
    return Q_OK;
}

enum q_err node_start(struct node *node, qb_loop_t *loop, struct config_loaded *config,
                      const char *config_file, struct q_failure *why)
{
    const struct core_config *core = &config->config;
    enum q_err err;

    q_set_out_of_memory_handler(on_out_of_memory);
    *node = (struct node){.loop = loop, .config_file = config_file, .config = config};
    node->id = core->nodes[core->local_index].id;
    stack_actions_init(&node->actions);
    if (getrandom(&node->random, sizeof(node->random), 0) != (ssize_t)sizeof(node->random))
        node->random = clock_monotonic_ms();
    node->random |= (uint64_t)1 << 32; /* xorshift must not begin with 0 */
    node->exit_status = NODE_EXIT_RING_STORE;
    err = ring_store_open(&node->store, core->system.state_dir, node->id, why);
    if (err == Q_OK)
        err = open_timers(node, why);
    if (err == Q_OK)
        err = start_transport(node, why);
    if (err == Q_OK)
        err = start_stack(node, why);
    if (err == Q_OK)
        err = start_clients(node, why);
    if (err == Q_OK)
        node->exit_status = EXIT_SUCCESS;
    return err;
}

void node_run(struct node *node)
{
    struct stack_event event = {.type = STACK_EV_START};
    struct q_failure why;

    if (ring_store_load(&node->store, &event.u.ring_seq, &why) != Q_OK)
        node_die(NODE_EXIT_RING_STORE, why.text);
    if (why.text[0] != '\0')
        log_line_for(LOGGING_TOTEM, LOG_ERR, "%s", why.text);
    node_step(node, &event);
}

void node_stop(struct node *node)
{
    ipc_server_free(node->ipc);
    stack_free(node->stack);
    transport_free(node->transport);
    loop_timer_close(&node->timer);
    loop_timer_close(&node->token_delay);
    ring_store_close(&node->store);
    stack_actions_fini(&node->actions);
    config_loaded_fini(node->config);
    free(node->config);
}
