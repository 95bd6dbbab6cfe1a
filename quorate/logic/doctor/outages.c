/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/outages.h"

#include <sys/param.h>

#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"

/*
 * Returns whether the service's node is unavailable, and the administrator has silenced no_takeover for the
 * service.
 */
static bool waits_for_its_node(const struct facts *facts, const struct service *issue)
{
    const struct services_report *report = &facts->services;

    if ((issue->cause != CAUSE_UNPLACED && issue->cause != CAUSE_STARTING) ||
        !findings_is_silenced(facts, findings_check_name(CHECK_NO_TAKEOVER), issue->name))
        return false;
    for (const struct node_facts *node = facts->core.nodes; node < facts->core.nodes + facts->core.node_count;
         node++) {
        /* If we do not know where the service ran, as after a boot, any node may be its node. */
        bool may_be_its_node = issue->node == report->node_count ||
                               services_find_node(facts, node) == report->nodes + issue->node;

        if (may_be_its_node && services_why_unavailable(facts, node) != NULL)
            return true;
    }
    return false;
}

int64_t outages_pending_s(const struct facts *facts, const struct service *issue)
{
    return MIN(issue->pending_s, facts->now - services_quorum_since(facts));
}

/*
 * Returns for how long the service has waited for starts and promotions that the administrator has accepted
 * as slow, by silencing service_pending.
 */
static uint32_t accepted_s(const struct facts *facts, const struct service_summary *service)
{
    uint32_t sum_s = 0;

    for (int i = 0; i < SERVICES_WAITS_MAX; i++) {
        const char *awaited = facts->services.summaries[service->waits[i].summary].name;

        if (service->waits[i].seconds > 0 &&
            findings_is_silenced(facts, findings_check_name(CHECK_SERVICE_PENDING), awaited))
            sum_s += service->waits[i].seconds;
    }
    return sum_s;
}

enum service_state outages_state(const struct facts *facts, const struct service_summary *service)
{
    const struct service *issue = service_issue(&facts->services, service);
    struct service_context context = {.is_proxmox = facts->proxmox.is_here};

    if (!facts->core.quorate)
        return SERVICE_UNKNOWN;
    if (issue == NULL) {
        /*
         * If all of the service's nodes have left the ring, the probe's answer is out of date. The resource
         * manager notices the loss of a node later than corosync does.
         */
        if (service_nodes(service) != 0 && services_present_nodes(facts, service) == 0)
            return SERVICE_UNKNOWN;
        return service_state(&facts->services, service, context);
    }
    if (service_has_no_place(&facts->services, service) &&
        findings_is_silenced_by_name(facts, findings_check_name(CHECK_SERVICE_STOPPED), service->name))
        return SERVICE_DISABLED;
    /* The service waits for its own node only if no other member has an instance, not even a starting one. */
    if (services_present_nodes(facts, service) == 0 && waits_for_its_node(facts, issue))
        return SERVICE_STOPPED;
    context.quorate_s = facts->now - services_quorum_since(facts);
    context.accepted_s = accepted_s(facts, service);
    return service_state(&facts->services, service, context);
}

enum service_state outages_issue_state(const struct facts *facts, const struct service *issue)
{
    if (!service_does_not_work(issue))
        return SERVICE_UNKNOWN;
    return outages_state(facts, &facts->services.summaries[issue->summary]);
}

struct words outages_list(const struct facts *facts, unsigned states)
{
    struct word_list names = {0};

    for (uint32_t i = 0; i < facts->services.summary_count; i++) {
        const struct service_summary *service = &facts->services.summaries[i];

        if ((STATES(outages_state(facts, service)) & states) != 0)
            words_list_add(&names, words_name(service->name).text);
    }
    return words_list(&names, "and");
}

bool outages_are_settled(const struct facts *facts)
{
    const struct services_report *report = &facts->services;

    if (!facts->core.quorate || report->problem[0] != '\0' || report->is_outdated)
        return false;
    for (uint32_t i = 0; i < report->summary_count; i++) {
        const struct service_summary *service = &report->summaries[i];
        enum service_state state = outages_state(facts, service);
        bool has_lost_its_node = state == SERVICE_UNKNOWN && service->nodes[INSTANCE_RUNNING] != 0;

        if ((STATES(state) & STATES_UNSETTLED) != 0 || has_lost_its_node)
            return false;
    }
    return true;
}

/*
 * It is not enough that a service answers: a crashed database does so while it is being recovered, and is
 * stopped again afterwards. A service without roles is awaited only while it is pending, because it may need
 * the very node that is held back. But DRBD 9 promotes itself, so with it, any service may be the primary.
 * The same goes for copies that the probe cannot see. Only a service that is known to need its own node is
 * then not awaited.
 */
static bool have_primary(const struct facts *facts, bool trusts_last_look)
{
    const struct services_report *report = &facts->services;
    bool has_primary = false;

    if (!outages_are_settled(facts))
        return false;
    for (uint32_t i = 0; i < report->summary_count; i++) {
        const struct service_summary *service = &report->summaries[i];
        const struct service *issue = service_issue(report, service);
        enum service_state state = outages_state(facts, service);
        bool needs_its_node = issue != NULL && state == SERVICE_STOPPED && waits_for_its_node(facts, issue);
        bool lacks_instance = service->is_promotable && issue != NULL;
        bool may_be_primary =
            service->needs_promotion || lacks_instance || (stale_roles_are_hidden(facts) && !needs_its_node);
        bool is_unmonitored = state == SERVICE_UNKNOWN && services_present_nodes(facts, service) != 0;

        if (!may_be_primary || state == SERVICE_DISABLED)
            continue;
        if (state != SERVICE_RUNNING && !(is_unmonitored && trusts_last_look))
            return false;
        has_primary = true;
    }
    return has_primary;
}

bool outages_have_primary(const struct facts *facts)
{
    return have_primary(facts, false);
}

bool outages_lack_primary(const struct facts *facts)
{
    return stale_may_have_promotable(facts) && !have_primary(facts, true);
}
