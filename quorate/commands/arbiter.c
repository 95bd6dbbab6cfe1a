/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/arbiter.h"

#include <stdio.h>
#include <string.h>

#include "certs/enrol/daemon.h"
#include "certs/enrol/revoke.h"
#include "certs/logic/name.h"
#include "quorate/commands/notify.h"
#include "quorate/data/backup.h"
#include "quorate/data/data.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/words/served.h"

enum q_err setup_check_names(const struct enrol_options *enrol, const char *const *names,
                             struct q_failure *why)
{
    if (certs_name_problem(names[0]) != NULL)
        return q_fail(why, Q_ERR_INVALID, "The cluster name %s.", certs_name_problem(names[0]));
    for (size_t i = 1; names[i] != NULL; i++)
        if (certs_node_name_problem(names[i]) != NULL)
            return q_fail(why, Q_ERR_INVALID, "The node name %s.", certs_node_name_problem(names[i]));
    return enrol->identity != NULL ? revoke_check_identity(enrol->identity, why) : Q_OK;
}

enum q_err setup_find_arbiter(const struct setup_options *options, json_t **status, struct certs_place *place,
                              struct q_failure *why)
{
    const struct daemon_request request = {.words = "status json", .timeout_ms = options->timeout_ms};
    enum q_err err = daemon_ask_json(&request, status, why);
    bool uses_pem = strcmp(q_json_string(*status, "certificate_directory"), CERTS_ARBITER_PEM) == 0;

    certs_place_choose(uses_pem, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, place);
    return err;
}

/*
 * Runs `quorate forget`. It cannot cost a node its vote, because the arbiter refuses the request while a node
 * is connected, and keeps the cluster's grants in any case.
 */
enum q_err run_forget(struct call *call, struct q_failure *why)
{
    const char *cluster = call->words[1];
    const struct daemon_request request = {NULL, "forget", cluster, call->timeout_ms};
    struct control_answer answer;
    enum q_err err = daemon_ask(&request, &answer, why);

    if (err == Q_OK && answer.body.size > 0) {
        fwrite(q_buf_bytes(&answer.body), 1, answer.body.size, stdout);
        printf("Its certificates stay valid, and keep its name reserved, unless you run quorate revoke %s.\n",
               words_shell(cluster).text);
    }
    control_answer_fini(&answer);
    return err;
}

enum q_err run_arbiter(struct call *call, struct q_failure *why)
{
    if (arbiter_data_dir() == NULL)
        return q_fail(why, Q_ERR_INVALID, "Name a directory for the arbiter's files with --data.");
    if (call->words[1] != NULL && call->words[1][0] != '-')
        return q_fail(why, Q_ERR_INVALID,
                      "Unexpected argument \"%s\". Run quorate help arbiter for the usage.", call->words[1]);
    notify_start_sender(call->timeout_ms);
    return data_run_arbiter(call->setup.port, call->words + 1, why);
}

enum q_err run_backup(struct call *call, struct q_failure *why)
{
    return backup_run(call->words[1], why);
}
