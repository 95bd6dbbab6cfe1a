/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdlib.h>
#include <string.h>

#include "core/config/config_reload.h"
#include "core/logging.h"
#include "core/node_internal.h"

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

/* Applies the new configuration to log and transport; on failure both stay as before. */
static enum q_err apply(struct node *node, const struct core_config *next, bool *crypto_differs,
                        struct q_failure *why)
{
    struct q_failure undo_why;
    enum q_err err = logging_configure(&next->logging, why);

    if (err != Q_OK)
        return err;
    *crypto_differs = transport_crypto_differs(node->transport, next);
    err = transport_reconfigure(node->transport, next, why);
    if (err != Q_OK && logging_configure(&node->config->config.logging, &undo_why) != Q_OK)
        log_line(LOG_ERR, "Logging cannot continue as before: %s", undo_why.text);
    return err;
}

/* Q_ERR_INVALID, Q_ERR_IO: refused, `why` is for the administrator and has been logged. */
static enum q_err prepare(struct node *node, struct config_loaded *next, bool *crypto_differs,
                          struct q_failure *why)
{
    enum q_err err = config_load(next, node->config_file, node_plugins(), stack_keys(node->stack));
    const struct conf_finding *finding;

    if (err == Q_OK)
        err = config_reload_check(&node->config->config, &next->config, &next->map, &next->report);
    node_log_findings(&next->report);
    finding = conf_report_first_error(&next->report);
    if (finding != NULL)
        conf_finding_text(finding, why->text, sizeof(why->text));
    if (err != Q_OK)
        return err;
    err = apply(node, &next->config, crypto_differs, why);
    if (err != Q_OK)
        log_line(LOG_ERR, "%s", why->text);
    return err;
}

static void reload_one(struct node *node)
{
    struct config_loaded *next = malloc(sizeof(*next));
    struct stack_event event = {.type = STACK_EV_RELOADED, .u.reloaded = {.next = NULL}};
    struct q_failure why = {""};
    enum q_err err;

    if (next == NULL)
        node_die(NODE_EXIT_FATAL, "Out of memory");
    err = prepare(node, next, &event.u.reloaded.crypto_differs, &why);
    if (err == Q_ERR_NO_MEMORY)
        node_die(NODE_EXIT_FATAL, "Out of memory");
    if (err == Q_OK) {
        event.u.reloaded.map = &next->map;
        event.u.reloaded.next = &next->config;
        node_step(node, &event);
        config_loaded_fini(node->config);
        free(node->config);
        node->config = next;
        log_line(LOG_NOTICE, "The configuration has been reloaded");
        return;
    }
    event.u.reloaded.reason = why.text;
    node_step(node, &event);
    config_loaded_fini(next);
    free(next);
    log_line(LOG_ERR, "The new configuration was refused: the previous one stays in effect");
}

void node_reload(struct node *node)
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
        logging_line(LOGGING_TOTEM, LOG_ERR, "%s", why.text);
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

void node_on_key_changed(struct node *node, const char *name)
{
    if (strncmp(name, "logging.", 8) == 0)
        apply_to_logging(node);
    if (strncmp(name, "logging.", 8) == 0 || strncmp(name, "totem.knet_", 11) == 0 ||
        strcmp(name, "totem.block_unlisted_ips") == 0)
        apply_to_transport(node);
}
