/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/replication.h"

#include "quorate/logic/words/services.h"

/* ---- what is not checked ---- */

struct words replication_list_promotable(const struct facts *facts, const struct node_facts *node)
{
    const struct services_report *report = &facts->services;
    bool is_listed[SERVICES_MAX] = {false};
    struct word_list names = {0};

    for (uint32_t i = 0; i < report->service_count; i++) {
        const struct service *instance = &report->services[i];
        const struct service_summary *service = &report->summaries[instance->summary];

        if (!service->is_promotable || is_listed[instance->summary])
            continue;
        if (node != NULL && services_find_node(facts, node) != &report->nodes[instance->node])
            continue;
        is_listed[instance->summary] = true;
        words_list_add(&names, words_name(service->name).text);
    }
    return words_list(&names, "and");
}

struct words replication_describe_unchecked(const struct facts *facts)
{
    struct words promotable = replication_list_promotable(facts, NULL), line = {0};

    if (promotable.count > 0)
        SAY(line.text, "The replication of %s is not checked.", promotable.text);
    return line;
}
