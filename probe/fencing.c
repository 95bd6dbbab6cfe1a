/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks whether Pacemaker can fence its nodes. */
#include "probe/fencing.h"

#include <stdlib.h>
#include <string.h>

#include <libxml/xpathInternals.h>

#include "probe/answer.h"
#include "probe/cib.h"
#include "probe/forecast.h"
#include "probe/resource.h"
#include "probe/state.h"
#include "probe/xml.h"

#define FENCER_TIMEOUT_MS 30000
#define PARAMETERS "instance_attributes/nvpair"
#define HOST_LISTS PARAMETERS "[@name='pcmk_host_list' or @name='pcmk_host_map']"

xmlNodeSet *fencing_list_devices(xmlDoc *cib, xmlDoc *status)
{
    xmlNodeSet *devices = xml_select(cib, FENCE_DEVICES);
    xmlNodeSet *shown =
        xml_select(status, "/*/resources//resource[starts-with(@resource_agent, 'stonith:')]");

    for (int i = 0; i < shown->nodeNr; i++) {
        if (resource_is_disabled(shown->nodeTab[i]))
            xmlXPathNodeSetDel(devices, xml_find(devices, "id", resource_id(shown->nodeTab[i]).text));
    }
    xmlXPathFreeNodeSet(shown);
    return devices;
}

static bool has_device(const struct state *state)
{
    return state->fence_devices->nodeNr > 0;
}

void fencing_correct_device(const struct state *state, json_t *answer)
{
    json_object_set_new(json_object_get(answer, "fencing"), "device",
                        json_boolean(has_device(state) || cib_has_watchdog_fencing(state->options)));
}

static bool needs_device(const struct state *state)
{
    return xml_find(state->summary, "stonith-enabled", "false") == NULL &&
           !cib_has_watchdog_fencing(state->options);
}

bool fencing_has_failed(const struct state *state, const xmlNode *node)
{
    xmlNodeSet *events;
    bool failed;

    if (!xml_has(node, "unclean", "true") || !state_can_act(state))
        return false;
    /* The history has the latest event first. */
    events = xml_select(state->status, "/*//fence_event[@status!='pending' and @action!='on']");
    failed = xml_has(xml_find(events, "target", xml_attribute(node, "name")), "status", "failed");
    xmlXPathFreeNodeSet(events);
    /* Without a fence device, Pacemaker does not even try to fence. That counts as a failure too. */
    return failed || (needs_device(state) && !has_device(state));
}

/*
 * Returns whether a start keeps failing. With start-failure-is-fatal=false, Pacemaker retries it for ever.
 * The history lists the latest operation last.
 */
static bool retries_in_vain(const xmlNode *history)
{
    bool start_has_failed = false;

    for (const xmlNode *operation = history->children; operation != NULL; operation = operation->next) {
        if (xml_has(operation, "task", "start"))
            start_has_failed = !xml_has(operation, "rc", "0");
    }
    return start_has_failed && cib_score(xml_attribute(history, "fail-count")) >= FAILURES_MANY;
}

/*
 * Adds an issue for each fence device that has failed on a node. This applies even if the device now runs on
 * another node, because that other node may be the one that has to be fenced.
 */
static void add_failed_devices(const struct state *state, json_t *issues)
{
    if (xml_find(state->summary, "stonith-enabled", "false") != NULL)
        return;
    for (int i = 0; i < state->failures->nodeNr; i++) {
        const xmlNode *history = state->failures->nodeTab[i];
        struct name id = resource_id(history);

        if (xml_find(state->fence_devices, "id", id.text) != NULL &&
            (history_is_over_threshold(history) || retries_in_vain(history)))
            issue_add(issues, id.text, "fence_device", xml_attribute(history->parent, "name"), false);
    }
}

/* Returns whether the fencer may have to run an agent to learn which nodes a device can fence. */
static bool has_dynamic_device(const struct state *state)
{
    bool found = false;

    for (int i = 0; i < state->fence_devices->nodeNr && !found; i++) {
        xmlNodeSet *dynamic = xml_select_from(state->fence_devices->nodeTab[i],
                                              "self::*[@template or not(" HOST_LISTS ") or " PARAMETERS
                                              "[@name='pcmk_host_check' and @value!='static-list']]");

        found = dynamic->nodeNr > 0;
        xmlXPathFreeNodeSet(dynamic);
    }
    return found;
}

static bool is_in_host_list(const struct state *state, const char *name)
{
    bool found = false;

    for (int i = 0; i < state->fence_devices->nodeNr && !found; i++) {
        xmlNodeSet *lists = xml_select_from(state->fence_devices->nodeTab[i], HOST_LISTS);

        for (int k = 0; k < lists->nodeNr; k++)
            found |= list_has(xml_attribute(lists->nodeTab[k], "value"), name);
        xmlXPathFreeNodeSet(lists);
    }
    return found;
}

/* Returns whether stonith_admin has listed a device that can switch a node off. */
static bool lists_real_device(const struct state *state, xmlDoc *list)
{
    xmlNodeSet *items = xml_select(list, "//item/text()");
    bool found = false;

    for (int i = 0; i < items->nodeNr; i++)
        found |= xml_find(state->fence_devices, "id", (const char *)items->nodeTab[i]->content) != NULL;
    xmlXPathFreeNodeSet(items);
    return found;
}

/*
 * Adds an issue for each node that the fencer cannot fence. Returns false if the fencer does not answer.
 *
 * The local fencer knows only the devices that this node may use. With two nodes, no other device matters. In
 * a larger cluster, a third node may have a suitable device, so we skip the nodes that are in any device's
 * host list.
 */
static bool ask_fencer(const struct state *state, json_t *issues)
{
    bool is_pair = !xml_exists(state->status, "/*/nodes/node[@type='member'][3]");
    const xmlNode *own = state_own_node(state);

    if (own == NULL || getenv("CIB_file") != NULL || !needs_device(state) || !has_device(state))
        return true;
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        const xmlNode *node = state->nodes->nodeTab[i];
        const char *name = xml_attribute(node, "name");
        const char *argv[] = {"stonith_admin", "--output-as=xml", "--list", name, NULL};
        xmlDoc *devices;

        if (node == own || !xml_has(node, "type", "member") || (!is_pair && is_in_host_list(state, name)))
            continue;
        if (xml_run_tool(argv, FENCER_TIMEOUT_MS, &devices) != 0)
            return false;
        if (!lists_real_device(state, devices))
            issue_add(issues, name, "unfenceable", name, false);
        xmlFreeDoc(devices);
    }
    return true;
}

bool fencing_forecast(const struct state *state, json_t *issues)
{
    return forecast_is_for("shutdown") || has_dynamic_device(state) || ask_fencer(state, issues);
}

void fencing_add_issues(const struct state *state, json_t *answer)
{
    json_t *issues = json_object_get(answer, "issues");

    add_failed_devices(state, issues);
    if (!needs_device(state) || !has_device(state))
        return;
    if (has_dynamic_device(state)) {
        if (forecast_is_for("doctor") && !ask_fencer(state, issues))
            answer_set(answer, "forecast_problem", FENCER_SILENT);
        return;
    }
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        const char *name = xml_attribute(state->nodes->nodeTab[i], "name");

        if (xml_has(state->nodes->nodeTab[i], "type", "member") && !is_in_host_list(state, name))
            issue_add(issues, name, "unfenceable", name, false);
    }
}
