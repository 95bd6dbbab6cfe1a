/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/enrol.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certs/enrol/join.h"
#include "certs/enrol/reach.h"
#include "certs/tools/connect_test.h"
#include "common/base/one_line.h"
#include "common/base/well_known.h"
#include "quorate/commands/describe.h"
#include "quorate/gather/gather.h"

#define TYPED_SIZE 256

static enum q_err test_connection(const struct join_params *params, struct connect_test_result *result,
                                  struct q_failure *why)
{
    const struct connect_test_params test = {
        .place = params->place, .cluster_name = params->cluster, .host = params->host, .port = params->port};

    return connect_test_run(&test, result, why);
}

/*
 * Exchanges an enrolment code for a certificate. The code is read from standard input, because every user can
 * see a program's arguments. `is_accepted` says that the arbiter accepts the node's present certificate.
 */
static enum q_err redeem_code(const struct facts *facts, struct join_params params, bool is_accepted,
                              char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1], struct q_failure *why)
{
    char code[TYPED_SIZE], name[FACTS_TEXT_SIZE];
    struct enrollee enrollee;
    enum q_err err;

    describe_node(facts, params.host, params.port, &enrollee, name);
    /* A cluster that is being renamed uses the arbiter under its old name, and not yet under the new one. */
    if (strcmp(params.cluster, facts_conf(facts)->value[CONF_CLUSTER_NAME]) != 0)
        enrollee.has_device = enrollee.is_served = false;
    enrollee.is_served |= is_accepted;
    if (params.node == NULL && certs_node_name_problem(name) == NULL)
        params.node = name;
    if (isatty(STDIN_FILENO))
        fputs("Code: ", stderr);
    if (fgets(code, sizeof(code), stdin) == NULL)
        return q_fail(why, Q_ERR_INVALID, "This node needs a code from quorate invite, on standard input.");
    params.code = code;
    params.enrollee = &enrollee;
    err = join_cluster(&params, cluster, why);
    explicit_bzero(code, sizeof(code));
    return err;
}

enum q_err enrol_node(const struct facts *facts, const struct enrol_request *request, bool *is_new,
                      struct q_failure *why)
{
    char certified[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];
    struct certs_place place;
    const struct join_params params = {.place = &place,
                                       .host = request->host,
                                       .port = request->port,
                                       .cluster = facts->core.running.value[CONF_CLUSTER_NAME],
                                       .replace = request->replace || request->staging != NULL};
    struct connect_test_result result = {.step = CONNECT_TEST_HANDSHAKE};
    enum q_err err;

    certs_place_choose(false, CERTS_NODE_NSS, CERTS_NODE_PEM, &place);
    *is_new = !facts->certificate.known || test_connection(&params, &result, why) != Q_OK;
    if (!*is_new)
        return Q_OK;
    if (request->staging != NULL) {
        place = *request->staging;
        if (certs_place_exists(&place) && test_connection(&params, &result, why) == Q_OK)
            return Q_OK;
    }
    /* If the test has failed before TLS, or has timed out, a new certificate would not help. */
    if (result.step < CONNECT_TEST_HANDSHAKE || result.obstacle == OBSTACLE_NETWORK)
        return Q_ERR_IO;
    err = redeem_code(facts, params, false, certified, why);
    return err == Q_OK ? test_connection(&params, &result, why) : err;
}

/*
 * Asks the user before installing a certificate that the present arbiter may reject. That is risky, because
 * the running device loads a new certificate at once.
 */
static enum q_err confirm_replacement(const struct setup_options *options, const struct facts *facts,
                                      const struct join_params *params, struct q_failure *why)
{
    bool moves = params->replace && describe_arbiter_port(facts, params->host) != params->port;
    bool renames = strcmp(params->cluster, facts_conf(facts)->value[CONF_CLUSTER_NAME]) != 0;

    if (!facts->device.connected || (!moves && !renames))
        return Q_OK;
    printf("Warning: this node uses the arbiter at %s. With a certificate for another arbiter or\n"
           "cluster, it loses that vote when it next connects. To change arbiters, use quorate join "
           "--replace.\n",
           facts->device.arbiter);
    return setup_confirm(options, true, why);
}

/* Runs `quorate enrol`. It always asks for a code, and needs neither corosync nor corosync.conf. */
enum q_err run_enrol(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    const struct enrol_options *enrol = &call->enrol;
    char host[TYPED_SIZE];
    char certified[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];
    struct certs_place place;
    struct join_params params = {
        .place = &place, .host = host, .node = enrol->node, .replace = options->replace};
    struct connect_test_result result;
    const struct facts *facts;
    enum q_err err;

    snprintf(host, sizeof(host), "%s", call->words[1]);
    if (certs_check_host(one_line_trim(host), why) != Q_OK)
        return Q_ERR_INVALID;
    if (enrol->cluster != NULL && certs_name_problem(enrol->cluster) != NULL)
        return q_fail(why, Q_ERR_INVALID, "The cluster name %s.", certs_name_problem(enrol->cluster));
    if (enrol->node != NULL && certs_node_name_problem(enrol->node) != NULL)
        return q_fail(why, Q_ERR_INVALID, "The node name %s.", certs_node_name_problem(enrol->node));
    if (enrol->node != NULL && !certs_names_one_node(enrol->node))
        return q_fail(why, Q_ERR_INVALID, "--node takes the name or address of one node.");
    if (access(CERTS_NODE_PARENT, W_OK) != 0 && errno == EACCES)
        return q_fail(why, Q_ERR_ACCESS, "Run this command with sudo.");
    facts = gather(options->timeout_ms, GATHER_NODE);
    if (facts == NULL)
        return q_fail(why, Q_ERR_IO, "Cannot start the processes that ask corosync.");
    setvbuf(stdout, NULL, _IOLBF, 0);
    umask(077);
    certs_place_choose(enrol->pem, CERTS_NODE_NSS, CERTS_NODE_PEM, &place);
    params.cluster = enrol->cluster != NULL ? enrol->cluster : facts_conf(facts)->value[CONF_CLUSTER_NAME];
    params.port = options->port != 0 ? (uint16_t)options->port : describe_arbiter_port(facts, host);
    if (params.port == 0)
        params.port = ARBITER_PORT_DEFAULT;
    err = confirm_replacement(options, facts, &params, why);
    if (err == Q_OK) {
        bool is_accepted = facts->certificate.known && params.cluster[0] != '\0' &&
                           test_connection(&params, &result, why) == Q_OK;

        err = redeem_code(facts, params, is_accepted, certified, why);
    }
    if (err == Q_OK)
        printf("This node has its certificate for cluster \"%s\", in %s.\n", certified, place.dir);
    gather_free(facts);
    return err;
}
