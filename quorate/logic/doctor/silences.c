/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/silences.h"

#include <string.h>

#include "quorate/logic/words/services.h"

/* Refuses a check that never applies to this host. A host that has no role yet accepts any check. */
static enum q_err check_host(const struct facts *facts, const char *name, struct q_failure *why)
{
    struct check_scope scope = findings_scope(name);

    if (scope.needs_node && facts_is_arbiter(facts) && !facts_is_node(facts))
        return q_fail(
            why, Q_ERR_INVALID,
            "Only a node reports %s, and this host is an arbiter. Run quorate doctor to see what it reports.",
            name);
    if (scope.needs_arbiter && !facts_is_arbiter(facts) && facts_is_node(facts))
        return q_fail(why, Q_ERR_INVALID, "Only an arbiter reports %s. Silence it on the arbiter's host.",
                      name);
    return Q_OK;
}

static enum q_err check_node(const struct core_facts *core, const char *name, const char *subject,
                             struct q_failure *why)
{
    const struct node_facts *node = facts_find_node(core, subject);

    if (node == NULL || strcmp(node->name, subject) != 0)
        return q_fail(why, Q_ERR_INVALID,
                      "This cluster has no node named \"%s\". Run quorate to list its nodes.", subject);
    if (node->id == core->own_id && findings_check_id(name) == CHECK_NODE_MISSING)
        return q_fail(why, Q_ERR_INVALID,
                      "%s is this node, which never misses itself. Silence it on the other nodes.", subject);
    return Q_OK;
}

/*
 * Refuses a service name that the resource manager does not know. Accepts any name if the list of names is
 * incomplete, as when the manager is stopped.
 */
static enum q_err check_service(const struct facts *facts, const char *subject, struct q_failure *why)
{
    const struct service *service;

    if (!facts->services.has_all_names || services_parent(facts, subject) != NULL)
        return Q_OK;
    /* Also accept a service that only the administrator's custom probe reports. */
    for (uint32_t i = 0; (service = services_get(facts, i)) != NULL; i++) {
        if (strcmp(service->name, subject) == 0)
            return Q_OK;
    }
    if (facts->proxmox.is_here)
        return q_fail(why, Q_ERR_INVALID,
                      "This cluster has no guest \"%s\". Name a guest as in vm:100 or ct:101.", subject);
    return q_fail(why, Q_ERR_INVALID,
                  "This cluster has no service or group named \"%s\". Run crm_mon -1r to list them.",
                  subject);
}

/* Returns whether a cluster that has lost `lost` of its votes would lose quorum if one more node failed. */
static bool leaves_no_reserve(const struct core_facts *core, uint32_t lost)
{
    return core->counts_votes && core->quorum > 1 && facts_all_votes(core) <= core->quorum + lost;
}

static enum q_err check_votes(const struct facts *facts, const char *name, struct words *limit,
                              struct q_failure *why)
{
    const struct core_facts *core = &facts->core;
    bool is_about_vote = findings_check_id(name) == CHECK_ARBITER || findings_check_id(name) == CHECK_DEVICE;
    bool elects = facts_conf_without_arbiter_s(&core->running) == WIRE_FOREVER_S;

    if (is_about_vote && core->device_votes > 0 && !elects && leaves_no_reserve(core, core->device_votes))
        return q_fail(why, Q_ERR_INVALID,
                      "Without the arbiter's vote, this cluster has none to spare. That is a problem, which "
                      "cannot be silenced.");
    if (findings_check_id(name) != CHECK_NODE_MISSING || !leaves_no_reserve(core, 1))
        return Q_OK;
    if (!facts_device_is_configured(facts))
        return q_fail(
            why, Q_ERR_INVALID,
            "Without one node, this cluster has no vote to spare. That can be accepted after a clean "
            "shutdown, but only a cluster with an arbiter can tell that from a crash.");
    SAY(limit->text, "That covers a clean shutdown. A crash is still a problem.");
    return Q_OK;
}

enum q_err silences_check(const struct facts *facts, const struct findings *findings, const char *name,
                          const char *subject, struct words *limit, struct q_failure *why)
{
    const struct finding *present = findings_get(findings, name, subject);
    bool names_node = subject != NULL && findings_scope(name).subject == SUBJECT_NODE;
    bool names_service = subject != NULL && findings_scope(name).subject == SUBJECT_SERVICE;

    *limit = (struct words){0};
    if (findings_can_silence(name, subject, why) != Q_OK || check_host(facts, name, why) != Q_OK)
        return Q_ERR_INVALID;
    if (names_node && facts->core.state == SOURCE_ANSWERS &&
        check_node(&facts->core, name, subject, why) != Q_OK)
        return Q_ERR_INVALID;
    if (names_service && check_service(facts, subject, why) != Q_OK)
        return Q_ERR_INVALID;
    if (findings_check_id(name) == CHECK_SERVICE_PENDING && facts->proxmox.is_here)
        return q_fail(why, Q_ERR_INVALID,
                      "This silence covers only Pacemaker's operations, so it has no effect on Proxmox VE.");
    if (check_votes(facts, name, limit, why) != Q_OK)
        return Q_ERR_INVALID;
    if (present != NULL && present->severity == SEVERITY_PROBLEM &&
        findings_check_id(name) != CHECK_NODE_MISSING)
        return q_fail(why, Q_ERR_INVALID, "%s is a problem on this host, and a problem cannot be silenced.",
                      name);
    if (findings_check_id(name) == CHECK_CLUSTERS_VANISHED)
        SAY(limit->text, "That covers a clean shutdown of all nodes, even one by a UPS. If a node leaves "
                         "without notice, it is still a problem.");
    if (findings_check_id(name) == CHECK_SERVICE_PENDING)
        SAY(limit->text,
            "That holds back the alarm during a start or promotion, also for what waits for it, until "
            "the operation fails or times out. Meanwhile the cluster is not called healthy.");
    if (findings_check_id(name) == CHECK_SERVICE_STOPPED && subject != NULL)
        SAY(limit->text,
            "No alarm will come if %s has no place to run. If it fails, that is still reported, "
            "and so are the services that it needs, or that need it.",
            words_name(subject).text);
    if (facts->silenced_count == FACTS_SILENCED_MAX && !findings_is_silenced(facts, name, subject))
        return q_fail(
            why, Q_ERR_INVALID,
            "No more than %d silences count. Remove some, or silence a whole check instead of its subjects.",
            FACTS_SILENCED_MAX);
    return Q_OK;
}
