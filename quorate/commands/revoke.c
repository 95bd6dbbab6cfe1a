/* SPDX-License-Identifier: BSD-3-Clause */
/* `quorate revoke`: finds out which certificates are meant, and who still uses them, before it revokes. */
#include "certs/enrol/revoke.h"

#include <stdio.h>
#include <string.h>

#include "certs/enrol/daemon.h"
#include "certs/enrol/invitations.h"
#include "common/tls/peer_names.h"
#include "quorate/commands/arbiter.h"
#include "quorate/logic/words/words.h"

struct plan {
    struct revoke_params params;
    char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1]; /* spelled as in the cluster's certificates */
    /*
     * An object whose keys are the nodes that have a certificate or a code. "" stands for the whole cluster.
     */
    json_t *names;
    /* The arbiter's status, or NULL if it does not answer. */
    json_t *status;
    /* The cluster's nodes as status_roster_json() lists them, or NULL if the arbiter does not answer. */
    json_t *roster;
};

/* ---- selecting the certificates ---- */

static bool is_selected(const char *wanted, const char *identity)
{
    if (wanted == NULL || strcmp(wanted, IDENTITY_ALL) == 0)
        return true;
    return strcmp(wanted, IDENTITY_NONE) == 0 ? identity[0] == '\0' : text_starts_with(identity, wanted);
}

static void note_name(struct plan *plan, const char *cluster, const char *node,
                      const struct cluster_identity *identity)
{
    char text[CLUSTER_IDENTITY_TEXT_SIZE];

    cluster_identity_text(identity, text);
    if (!certs_name_same(cluster, plan->cluster) || !is_selected(plan->params.identity, text))
        return;
    snprintf(plan->cluster, sizeof(plan->cluster), "%s", cluster);
    json_object_set_new(plan->names, node, json_true());
}

static enum q_err read_names(struct plan *plan, struct q_failure *why)
{
    STACK_OF(X509) *issued = NULL;
    struct invitation *all = invitations_readable(plan->cluster);
    struct tls_peer_names *names;
    struct certs_ca *ca;
    enum q_err err = certs_ca_open(plan->params.place, CERTS_READ, &ca, why);

    if (err == Q_OK)
        err = certs_ca_issued_to(ca, plan->cluster, NULL, &issued, why);
    for (const struct invitation *one = all; one != NULL; one = one->next)
        note_name(plan, one->cluster, one->node, &one->identity);
    for (int i = 0; i < sk_X509_num(issued); i++) {
        if (tls_peer_names_new(sk_X509_value(issued, i), &names, NULL) != Q_OK)
            continue;
        if (names->count == 1)
            note_name(plan, names->names[0], names->node, &names->cluster);
        tls_peer_names_free(names);
    }
    invitations_free(all);
    sk_X509_pop_free(issued, X509_free);
    certs_ca_close(ca);
    return err;
}

/* Returns the name in a node's certificate, which may differ from the name that its device reports. */
static const char *certified_name(const struct plan *plan, const char *name)
{
    json_t *node;
    size_t index;

    json_array_foreach(json_object_get(plan->roster, "nodes"), index, node)
    {
        if (certs_name_same(q_json_string(node, "name"), name) && q_json_string(node, "certified")[0] != '\0')
            return q_json_string(node, "certified");
    }
    return name;
}

/* Returns whether a node other than `name` uses the certificate for `certified`, or is named in it. */
static bool is_shared(const struct plan *plan, const char *name, const char *certified)
{
    json_t *node;
    size_t index;

    json_array_foreach(json_object_get(plan->roster, "nodes"), index, node)
    {
        const char *other = q_json_string(node, "name");

        if (certs_name_same(other, name))
            continue;
        if (certs_name_same(q_json_string(node, "certified"), certified) ||
            certs_node_match(other, certified) != CERTS_MATCH_NONE)
            return true;
    }
    return false;
}

/*
 * Returns the name to revoke. That is the name in the certificate that the node uses, unless revoking that
 * certificate would hit another node, and the typed name is on record itself.
 */
static const char *wanted_name(const struct plan *plan, const char *typed)
{
    const char *certified = certified_name(plan, typed), *name;
    json_t *unused;

    if (certs_node_match(certified, typed) != CERTS_MATCH_NONE || !is_shared(plan, typed, certified))
        return certified;
    json_object_foreach(plan->names, name, unused)
    {
        if (certs_node_match(name, typed) != CERTS_MATCH_NONE) {
            printf("%s uses the certificate of %s, which stays valid.\n", typed, certified);
            return typed;
        }
    }
    return certified;
}

static enum q_err choose_node(struct plan *plan, const char *typed, struct q_failure *why)
{
    const char *wanted = wanted_name(plan, typed), *name, *similar = NULL;
    char list[FACTS_WHY_SIZE] = "";
    unsigned similar_count = 0;
    json_t *unused;

    json_object_foreach(plan->names, name, unused)
    {
        if (name[0] != '\0')
            SAY(list, "%s%s", list[0] != '\0' ? ", " : "", name);
        if (certs_node_match(name, wanted) == CERTS_MATCH_FULL) {
            plan->params.node = name;
        } else if (certs_node_match(name, typed) != CERTS_MATCH_NONE) {
            similar = name;
            similar_count++;
        }
    }
    if (plan->params.node != NULL && similar != NULL)
        printf("This does not cover the name %s. If that is the same node, revoke it too.\n", similar);
    if (plan->params.node == NULL && similar_count == 1)
        plan->params.node = similar;
    if (plan->params.node != NULL)
        return Q_OK;
    if (list[0] != '\0')
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "Cluster %s has no certificate or code for a node \"%s\", only for %s.", plan->cluster,
                      typed, list);
    return q_fail(why, Q_ERR_NOT_FOUND,
                  "No node of cluster %s has a certificate of its own; with upstream's procedure, all share "
                  "one. Revoke the whole cluster, and invite the remaining nodes.",
                  plan->cluster);
}

static bool is_known(const struct plan *plan)
{
    return json_object_size(plan->names) > 0 || json_array_size(json_object_get(plan->roster, "nodes")) > 0;
}

static enum q_err make_plan(const struct setup_options *options, struct plan *plan, const char *node,
                            struct q_failure *why)
{
    const struct daemon_request request = {NULL, "roster", plan->cluster, options->timeout_ms};
    const char *directory = q_json_string(plan->status, "certificate_directory");
    enum q_err err;

    if (plan->status != NULL && strcmp(directory, plan->params.place->dir) != 0)
        return q_fail(
            why, Q_ERR_INVALID,
            "The arbiter's options name the certificates in %s. This command can revoke only those in %s.",
            directory, plan->params.place->dir);
    err = read_names(plan, why);
    if (err != Q_OK)
        return err;
    if (plan->status != NULL)
        (void)daemon_ask_json(&request, &plan->roster, NULL);
    /*
     * --identity skips this check, because after a restore there may be certificates that are not on record.
     */
    if (!is_known(plan) && plan->params.identity == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "The arbiter knows no cluster \"%s\". corosync-qnetd-certutil --list shows them all. "
                      "To revoke certificates that it has no record of, add --identity=all.",
                      plan->cluster);
    return node != NULL ? choose_node(plan, node, why) : Q_OK;
}

/* ---- warning about the consequences ---- */

/* Prints what will happen to the cluster's nodes. Returns true if a running node may lose the vote. */
static bool warn(const struct plan *plan)
{
    const char *only = plan->params.node;
    json_t *nodes = json_object_get(plan->roster, "nodes"), *node;
    bool is_served = false, is_risky = false;
    size_t index;

    if (!is_known(plan)) {
        puts("Warning: no such certificate is on record. Check the name and the identity.");
        return true;
    }
    json_array_foreach(nodes, index, node)
    {
        const char *name = q_json_string(node, "name"), *certified = q_json_string(node, "certified");
        bool is_connected = json_is_true(json_object_get(node, "connected"));

        is_served |= is_connected;
        if (!is_selected(plan->params.identity, q_json_string(node, "identity")) ||
            (only != NULL && !certs_name_same(only, certified) &&
             (is_connected || !certs_name_same(only, name))))
            continue;
        if (is_connected)
            printf("Warning: %s is connected, and loses the arbiter's vote at once.\n", name);
        else
            printf("%s is not connected. If it returns, it gets no vote until it enrols again.\n", name);
        is_risky |= is_connected;
    }
    if (is_risky)
        puts("A node that depends on that vote loses quorum. To avoid that, first remove the node from\n"
             "its cluster, or remove the arbiter from that cluster.");
    if (plan->roster != NULL && (is_served || json_object_get(plan->status, "group") == NULL))
        return is_risky;
    printf("Warning: %s, so running nodes may still need these certificates.\n",
           plan->roster == NULL ? "the arbiter does not answer" : "another arbiter may serve this cluster");
    return true;
}

static enum q_err carry_out(const struct setup_options *options, const struct plan *plan,
                            struct q_failure *why)
{
    size_t count = 0;
    enum q_err err;
    bool is_risky;

    printf("This revokes the certificates and unused codes of %s in cluster %s.\n",
           plan->params.node != NULL ? plan->params.node : "all nodes", plan->cluster);
    is_risky = warn(plan);
    if (options->dry_run)
        return Q_OK;
    err = setup_confirm(options, is_risky, why);
    if (err == Q_OK)
        err = revoke_certificates(&plan->params, &count, why);
    if (err == Q_OK)
        printf("Revoked, with %zu certificate%s on record. Make a new backup.\n", count, words_plural(count));
    return err;
}

enum q_err run_revoke(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    const struct enrol_options *enrol = &call->enrol;
    const char *const *names = call->words + 1;
    struct certs_place place;
    struct plan plan = {.params = {.place = &place, .cluster = plan.cluster, .identity = enrol->identity},
                        .names = json_object()};
    enum q_err err = setup_check_names(enrol, names, why);

    snprintf(plan.cluster, sizeof(plan.cluster), "%s", names[0]);
    if (err == Q_OK)
        err = setup_find_arbiter(options, &plan.status, &place, why);
    if (err == Q_OK || err == Q_ERR_CLOSED || err == Q_ERR_AGAIN)
        err = make_plan(options, &plan, names[1], why);
    if (err == Q_OK)
        err = carry_out(options, &plan, why);
    json_decref(plan.names);
    json_decref(plan.status);
    json_decref(plan.roster);
    return err;
}
