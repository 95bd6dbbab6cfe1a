/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/setup/enrol.h"

#include <string.h>

#include "certs/enrol/join.h"
#include "certs/tools/probe.h"

enum q_err enrol_node(const struct facts *facts, const struct enrol_request *request, bool *is_new,
                      struct q_failure *why)
{
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);
    const char *cluster = facts->core.running.value[CONF_CLUSTER_NAME];
    char code[JOIN_TYPED_SIZE], certified[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];
    struct certs_place place;
    const struct probe_params probe = {
        .place = &place, .cluster_name = cluster, .host = request->host, .port = request->port};
    const struct join_params params = {
        .place = &place,
        .code = code,
        .host = request->host,
        .port = request->port,
        .cluster = cluster,
        .node = own != NULL && certs_node_name_problem(own->name) == NULL ? own->name : NULL,
        .replace = request->replace || request->staging != NULL};
    struct probe_result result = {.step = PROBE_HANDSHAKE};
    enum q_err err;

    certs_place_choose(false, CERTS_NODE_NSS, CERTS_NODE_PEM, &place);
    *is_new = !facts->certificate.known || probe_arbiter(&probe, &result, why) != Q_OK;
    if (!*is_new)
        return Q_OK;
    if (request->staging != NULL) {
        place = *request->staging;
        if (certs_place_exists(&place) && probe_arbiter(&probe, &result, why) == Q_OK)
            return Q_OK;
    }
    if (result.step < PROBE_HANDSHAKE) /* a new certificate would not help */
        return Q_ERR_IO;
    if (!join_read_code(code))
        return q_fail(why, Q_ERR_INVALID, "This node needs a code from quorate invite, on standard input.");
    err = join_cluster(&params, certified, why);
    explicit_bzero(code, sizeof(code));
    return err == Q_OK ? probe_arbiter(&probe, &result, why) : err;
}
