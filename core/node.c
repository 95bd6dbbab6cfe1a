/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/node.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/clock.h"
#include "core/config/votequorum_config.h"
#include "core/logging.h"
#include "core/node_internal.h"

#define TIMER_REST_MS 20 /* the least interval between postponements of the timer */

void node_die(int status, const char *why)
{
    log_line(LOG_CRIT, "%s", why);
    logging_close();
    _exit(status);
}

/* ---- the timer ---- */

/*
 * The deadline moves with every token, mostly to a later time. In a busy ring it is cheaper to let the timer
 * fire early and set it again than to set it with every token; an idle ring should not be woken in vain.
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

static void on_timer(void *data)
{
    struct node *node = data;
    struct stack_event event = {.type = STACK_EV_TIME};

    if (stack_wants_statistics(node->stack, 0)) {
        ipc_server_statistics(node->ipc, stack_statistics(node->stack));
        transport_statistics(node->transport, stack_statistics(node->stack));
    }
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
    return err == Q_OK ? Q_OK : q_fail(why, err, "Cannot make a timer: %s", strerror(errno));
}

/* ---- steps ---- */

/* xorshift64: it only has to differ from node to node. */
static uint32_t next_random(struct node *node)
{
    node->random ^= node->random << 13;
    node->random ^= node->random >> 7;
    node->random ^= node->random << 17;
    return (uint32_t)(node->random >> 16);
}

static void update_flow(struct node *node)
{
    for (int service = 0; service < SERVICE_COUNT; service++)
        ipc_server_set_flow(node->ipc, (enum service_id)service,
                            stack_flow(node->stack, (enum service_id)service));
}

void node_step(struct node *node, struct stack_event *event)
{
    assert(!node->stepping);
    if (node->is_left)
        return;
    node->stepping = true;
    event->now_ms = clock_monotonic_ms();
    event->wall_ms = (uint64_t)clock_wall_ms();
    event->random = next_random(node);
    if (stack_step(node->stack, event, &node->actions) != Q_OK)
        node_die(NODE_EXIT_FATAL, "Out of memory: this node can no longer follow the others");
    node_carry_out(node);
    stack_actions_reset(&node->actions);
    node->stepping = false;
    if (node->is_left)
        return;
    update_flow(node);
    set_timer(node, event->now_ms);
    /*
     * Done before anything else: when the token has gone round after a reload, all nodes are assumed to have
     * loaded the new key (docs/spec/totem-protocol.md section 15.5).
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

static bool on_admits_user(void *context, uid_t uid, gid_t gid)
{
    const struct node *node = context;

    return stack_admits_user(node->stack, (uint32_t)uid, (uint32_t)gid);
}

static enum stack_admission on_admit(void *context, enum service_id service, uid_t uid, gid_t gid)
{
    const struct node *node = context;

    return stack_admits(node->stack, service, (uint32_t)uid, (uint32_t)gid);
}

static struct stack_event client_event(const struct node *node, enum stack_event_type type, uint64_t conn,
                                       enum service_id service)
{
    uid_t uid;
    bool is_root = ipc_server_peer(node->ipc, conn, &uid) && uid == 0;

    return (struct stack_event){.type = type,
                                .u.client = {.conn = conn, .service = service, .is_guest = !is_root}};
}

static void on_connect(void *context, uint64_t conn, enum service_id service, uint32_t pid)
{
    struct stack_event event = client_event(context, STACK_EV_CONNECT, conn, service);

    event.u.client.pid = pid;
    node_step(context, &event);
}

static void on_request(void *context, uint64_t conn, enum service_id service, const uint8_t *bytes,
                       size_t size)
{
    struct node *node = context;
    struct stack_event event = client_event(node, STACK_EV_REQUEST, conn, service);

    event.u.client.bytes = bytes;
    event.u.client.size = size;
    if (service == SERVICE_CFG) {
        struct stack_event links = {.type = STACK_EV_LINKS};

        links.u.links = *transport_links(node->transport);
        node_step(node, &links);
    } else if (service == SERVICE_CMAP && stack_wants_statistics(node->stack, conn)) {
        ipc_server_statistics(node->ipc, stack_statistics(node->stack));
        transport_statistics(node->transport, stack_statistics(node->stack));
    }
    node_step(node, &event);
}

static void on_gone(void *context, uint64_t conn, enum service_id service)
{
    struct stack_event event = client_event(context, STACK_EV_GONE, conn, service);

    node_step(context, &event);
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
            logging_line(LOGGING_VOTEQ, LOG_ERR, "%s", why->text);
    }
    node->exit_status = 20;
    err = stack_new(&node->stack, &start);
    if (err == Q_ERR_INVALID)
        return q_fail(why, err, "The configuration has too many keys");
    return err == Q_ERR_NO_MEMORY ? q_fail(why, err, "Out of memory") : err;
}

static enum q_err start_clients(struct node *node, struct q_failure *why)
{
    const struct ipc_handlers handlers = {.context = node,
                                          .admits_user = on_admits_user,
                                          .admit = on_admit,
                                          .on_connect = on_connect,
                                          .on_request = on_request,
                                          .on_gone = on_gone};

    node->exit_status = 13;
    node->ipc = ipc_server_new(node->loop, &handlers);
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

    *node = (struct node){.loop = loop, .config_file = config_file, .config = config};
    node->timer.fd = node->token_delay.fd = -1;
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
        logging_line(LOGGING_TOTEM, LOG_ERR, "%s", why.text);
    node_step(node, &event);
}

void node_stop(struct node *node)
{
    ipc_server_free(node->ipc);
    stack_free(node->stack);
    if (node->transport != NULL)
        transport_free(node->transport);
    loop_timer_close(&node->timer);
    loop_timer_close(&node->token_delay);
    ring_store_close(&node->store);
    stack_actions_fini(&node->actions);
    config_loaded_fini(node->config);
    free(node->config);
}
