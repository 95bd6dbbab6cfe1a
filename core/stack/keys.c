/* SPDX-License-Identifier: BSD-3-Clause */
/* Fills the map of keys at startup, and reacts when a client or a reload changes it. */
#include <string.h>

#include "common/base/alloc.h"
#include "core/config/config_reload.h"
#include "core/config/config_start.h"
#include "core/stack/stack_internal.h"

static const struct {
    const char *name, *full_name;
    uint32_t functions; /* how many types of message the service sends between nodes */
} services[SERVICE_COUNT] = {
    [SERVICE_CMAP] = {"cmap", "corosync_cmap", 1},
    [SERVICE_CFG] = {"cfg", "corosync_cfg", 5},
    [SERVICE_CPG] = {"cpg", "corosync_cpg", 7},
    [SERVICE_QUORUM] = {"quorum", "corosync_quorum", 0},
    [SERVICE_VOTEQUORUM] = {"votequorum", "corosync_votequorum", 4},
};

/* ---- the start ----------------------------------------------------------------------------------------- */

enum q_err keys_start(struct stack *stack, const struct stack_start *start)
{
    struct cmap_writer w = {&stack->keys, NULL,
                            config_reload_apply(&stack->keys, start->map, start->config, NULL)};

    for (uint32_t id = 0; id < SERVICE_COUNT; id++) {
        if (!stack_has_service(stack, (enum service_id)id))
            continue;
        cmap_write(&w, cmap_text(services[id].full_name), "internal_configuration.service.%u.name", id);
        cmap_write(&w, CMAP_INTEGER(CMAP_U32, 0), "internal_configuration.service.%u.ver", id);
        cmap_write(&w, CMAP_INTEGER(CMAP_U16, id), "runtime.services.%s.service_id", services[id].name);
    }
    cmap_write(&w, cmap_text("no"), "runtime.force_gather");
    cmap_write(&w, cmap_text("no"), "runtime.blackbox.dump_flight_data");
    cmap_write(&w, cmap_text("no"), "runtime.blackbox.dump_state");
    cmap_service_set_config(stack->cmap, start->config);
    stack->settings = start->config->totem;
    stack->counters_changed = true;
    cmap_require_memory(w.error);
    return w.error == CS_ERROR_OK ? Q_OK : Q_ERR_INVALID;
}

/* ---- changes ------------------------------------------------------------------------------------------- */

void keys_tell(struct stack *stack)
{
    cmap_service_tell(stack->cmap, &stack->changes, &stack->out->services);
}

/* ---- votequorum ---------------------------------------------------------------------------------------- */

void keys_configure_votequorum(struct stack *stack)
{
    struct votequorum_config_node nodes[CORE_NODES_MAX];
    struct votequorum_config config;

    config_votequorum(stack->config, &stack->keys, &config, nodes);
    config.stored_expected_votes = stack->stored_expected_votes;
    votequorum_configure(stack->votequorum, &config, &stack->out->services);
    keys_tell(stack);
}

/* ---- changes by clients -------------------------------------------------------------------------------- */

static bool begins_with(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

static void apply_ring_settings(struct stack *stack)
{
    ring_step(stack, &(struct totem_event){.type = TOTEM_EV_SETTINGS, .u.settings = &stack->settings});
}

static void on_totem_key(struct stack *stack)
{
    struct conf_report report;
    enum q_err err;

    conf_report_init(&report);
    err = totem_config_update(&stack->settings, &stack->keys, stack->config->token_node_count, &report);
    if (err == Q_OK) {
        cmap_require_memory(totem_config_publish(&stack->settings, &stack->keys, &stack->changes));
        keys_tell(stack);
        apply_ring_settings(stack);
    } else if (err == Q_ERR_INVALID) {
        const struct conf_finding *finding = conf_report_first_error(&report);

        outbox_note(&stack->out->services, SERVICE_TOTEM, LOG_ERR,
                    "the ring keeps its settings, because the new values are not valid: %s",
                    finding != NULL ? finding->text : "they contradict each other");
    }
    conf_report_fini(&report);
    q_require_memory(err != Q_ERR_NO_MEMORY);
}

static void on_force_gather(struct stack *stack)
{
    const char *value = cmap_store_text(&stack->keys, "runtime.force_gather");

    if (value == NULL || strcmp(value, "no") == 0)
        return;
    outbox_note(&stack->out->services, SERVICE_TOTEM, LOG_NOTICE,
                "runtime.force_gather requested a new membership");
    cmap_require_memory(cmap_store_set_text(&stack->keys, "runtime.force_gather", "no", &stack->changes));
    keys_tell(stack);
    ring_step(stack, &(struct totem_event){.type = TOTEM_EV_LINK_UP});
}

/*
 * Handles a client's change of any key quorum.*. All quorum keys are read again, which discards votes that
 * were set at run time. Only then is wait_for_all cancelled, because the previous expected votes might
 * restart it at once.
 */
static void on_quorum_key(struct stack *stack, const char *name)
{
    uint64_t number;

    keys_configure_votequorum(stack);
    if (strcmp(name, "quorum.cancel_wait_for_all") == 0 &&
        cmap_store_number(&stack->keys, "quorum.cancel_wait_for_all", CMAP_U8, &number) && number >= 1) {
        votequorum_cancel_wait(stack->votequorum, &stack->out->services);
        keys_tell(stack);
    }
}

void keys_on_changed(struct stack *stack, const char *name)
{
    if (strcmp(name, "runtime.force_gather") == 0)
        on_force_gather(stack);
    else if (begins_with(name, "totem.") && strcmp(name, "totem.config_version") != 0)
        on_totem_key(stack);
    else if (begins_with(name, "quorum.") && stack->votequorum != NULL)
        on_quorum_key(stack, name);
    else if (strcmp(name, "runtime.blackbox.dump_flight_data") == 0)
        outbox_note(&stack->out->services, SERVICE_MAIN, LOG_WARNING,
                    "There is no black box to write: an fdata file in the state directory comes from another "
                    "daemon. This daemon reports everything in its log.");
}

/* ---- the configuration, read again --------------------------------------------------------------------- */

static enum cs_error take_over(struct stack *stack, const struct stack_event *event)
{
    const struct core_config *next = event->u.reloaded.next;
    /* Compare with the settings in effect, not the old files: a client may have changed the ring's keys. */
    bool ring_differs = !totem_config_equal(&stack->settings, &next->totem);
    enum cs_error error = config_reload_apply(&stack->keys, event->u.reloaded.map, next, &stack->changes);

    keys_tell(stack);
    stack->config = next;
    cmap_service_set_config(stack->cmap, next);
    cfg_set_view(stack->cfg, next, &stack->keys, &stack->links);
    stack->settings = next->totem;
    if (ring_differs)
        apply_ring_settings(stack);
    if (stack->votequorum != NULL)
        keys_configure_votequorum(stack); /* this also discards votes that clients have set */
    return error;
}

void keys_on_reloaded(struct stack *stack, const struct stack_event *event)
{
    enum cs_error result = CS_ERROR_INVALID_PARAM;

    cmap_require_memory(config_reload_begin(&stack->keys, &stack->changes));
    keys_tell(stack);
    if (event->u.reloaded.next != NULL)
        result = take_over(stack, event);
    cmap_require_memory(result);
    cmap_require_memory(config_reload_end(&stack->keys, result, event->u.reloaded.reason, &stack->changes));
    keys_tell(stack);
    cfg_reloaded(stack->cfg, result, &stack->out->services);
    if (event->u.reloaded.has_new_key)
        cfg_crypto_changed(stack->cfg, &stack->out->services);
    else
        cfg_crypto_cancel(stack->cfg);
}

/* ---- counters ------------------------------------------------------------------------------------------ */

void keys_refresh_counters(struct stack *stack)
{
    struct cmap_writer w = {&stack->keys, &stack->changes, CS_ERROR_OK};

    if (!stack->counters_changed)
        return;
    stack->counters_changed = false;
    for (uint32_t service = 0; service < SERVICE_COUNT; service++) {
        if (!stack_has_service(stack, (enum service_id)service))
            continue;
        for (uint32_t function = 0; function < services[service].functions; function++) {
            cmap_write(&w, CMAP_INTEGER(CMAP_U64, stack->counters[service][function].sent),
                       "runtime.services.%s.%u.tx", services[service].name, function);
            cmap_write(&w, CMAP_INTEGER(CMAP_U64, stack->counters[service][function].received),
                       "runtime.services.%s.%u.rx", services[service].name, function);
        }
    }
    cmap_require_memory(w.error);
    keys_tell(stack);
}
