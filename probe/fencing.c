/* SPDX-License-Identifier: BSD-3-Clause */
/* Whether Pacemaker can fence its nodes. */
#include "probe/pacemaker.h"

/* The history has the latest event first. Without a fence device, Pacemaker does not even try. */
bool has_fencing_failed(const struct state *state, const xmlNode *node)
{
    xmlNodeSet *events;
    bool failed;

    if (!has(node, "unclean", "true") || !exists(state->status, HAS_QUORUM))
        return false;
    events = select_all(state->status, "/*//fence_event[@status!='pending' and @action!='on']");
    failed = has(find(events, "target", attribute(node, "name")), "status", "failed");
    xmlXPathFreeNodeSet(events);
    return failed ||
           (find(state->summary, "stonith-enabled", "true") != NULL && !exists(state->cib, FENCE_DEVICES) &&
            !is_true(attribute(find(state->options, "name", "have-watchdog"), "value")));
}

/* A device that runs on another node now counts too: that node may be the one to be fenced. */
void add_failed_devices(const struct state *state, json_t *issues)
{
    xmlNodeSet *devices;

    if (find(state->summary, "stonith-enabled", "false") != NULL)
        return;
    devices = select_all(state->cib, FENCE_DEVICES);
    for (int i = 0; i < state->failures->nodeNr; i++) {
        const xmlNode *history = state->failures->nodeTab[i];
        const char *id = attribute(history, "id");

        if (find(devices, "id", id) != NULL && keeps_failing(history))
            issue_add(issues, id, "fence_device", attribute(history->parent, "name"), false);
    }
    xmlXPathFreeNodeSet(devices);
}
