/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/config/conf_facts.h"

#include <stdlib.h>
#include <string.h>

struct fact_entry {
    struct name_node node; /* must be first, because nodes are cast to entries */
    bool known;
    struct conf_fact fact; /* owns its text and addresses */
    char name[];           /* the kind's letter, followed by the text to look up */
};

bool conf_address_equal(const struct conf_address *a, const struct conf_address *b)
{
    return a->family == b->family && memcmp(a->bytes, b->bytes, a->family == 4 ? 4 : 16) == 0;
}

void conf_facts_init(struct conf_facts *facts)
{
    memset(facts, 0, sizeof(*facts));
}

void conf_facts_fini(struct conf_facts *facts)
{
    while (facts->tree.root != NULL) {
        struct fact_entry *entry = (struct fact_entry *)facts->tree.root;

        name_tree_remove(&facts->tree, &entry->node);
        free(entry->fact.text);
        free(entry->fact.addresses);
        free(entry);
    }
    free(facts->local);
    conf_facts_init(facts);
}

enum q_err conf_facts_add_local(struct conf_facts *facts, const struct conf_address *address)
{
    struct conf_address *larger = reallocarray(facts->local, facts->local_count + 1, sizeof(*larger));

    if (larger == NULL)
        return Q_ERR_NO_MEMORY;
    facts->local = larger;
    larger[facts->local_count++] = *address;
    return Q_OK;
}

const struct conf_fact *conf_facts_ask(struct conf_facts *facts, enum conf_fact_kind kind, const char *text)
{
    struct fact_entry *entry = calloc(1, sizeof(*entry) + strlen(text) + 2);
    const struct fact_entry *present;

    if (entry == NULL) {
        facts->no_memory = true;
        return NULL;
    }
    entry->name[0] = (char)kind;
    strcpy(&entry->name[1], text);
    entry->node.name = entry->name;
    present = (const struct fact_entry *)name_tree_find(&facts->tree, entry->name);
    if (present != NULL) {
        free(entry);
        return present->known ? &present->fact : NULL;
    }
    name_tree_add(&facts->tree, &entry->node);
    facts->wanted_count++;
    return NULL;
}

void conf_facts_resolve(struct conf_facts *facts, conf_lookup_fn *look_up)
{
    for (struct name_node *node = name_tree_from(&facts->tree, ""); node != NULL && !facts->no_memory;
         node = name_tree_after(&facts->tree, node->name)) {
        struct fact_entry *entry = (struct fact_entry *)node;
        struct conf_address addresses[CONF_FACT_ADDRESSES_MAX];
        char text[CONF_FACT_TEXT_SIZE] = "";
        struct conf_fact fact = {.text = text, .addresses = addresses};

        if (entry->known)
            continue;
        look_up((enum conf_fact_kind)entry->name[0], &entry->name[1], &fact);
        fact.text = strdup(text);
        fact.addresses = calloc(fact.address_count + 1, sizeof(addresses[0]));
        entry->fact = fact;
        entry->known = fact.text != NULL && fact.addresses != NULL;
        if (entry->known)
            memcpy(fact.addresses, addresses, fact.address_count * sizeof(addresses[0]));
        facts->no_memory |= !entry->known;
        facts->no_answer |= fact.no_answer;
        facts->wanted_count--;
    }
}
