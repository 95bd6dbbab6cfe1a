/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/daemon.h"

#include <errno.h>
#include <unistd.h>

#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "common/control/request.h"
#include "common/os/arbiter_paths.h"

static enum q_err explain_no_connection(const char *socket, struct q_failure *why)
{
    if (access(socket, W_OK) != 0 && errno == EACCES)
        return q_fail(why, Q_ERR_ACCESS, "Run this command with sudo.");
    if (arbiter_data_dir() != NULL)
        return q_fail(why, Q_ERR_CLOSED,
                      "The arbiter is not running. Start it with quorate arbiter --data %s.",
                      shell_word(arbiter_data_dir()).text);
    if (access(COROSYNC_CONF, F_OK) == 0 && access(arbiter_path(ARBITER_PATH_CERTIFICATES), F_OK) != 0)
        return q_fail(why, Q_ERR_CLOSED, "This host is a node. Run this command on the arbiter's host.");
    return q_fail(why, Q_ERR_CLOSED,
                  "The arbiter is not running on this host. Start it with systemctl enable --now "
                  "corosync-qnetd. If it has a data directory, name that with --data.");
}

enum q_err daemon_ask(const struct daemon_request *request, struct control_answer *answer,
                      struct q_failure *why)
{
    const char *socket = request->socket != NULL ? request->socket : arbiter_path(ARBITER_PATH_SOCKET);
    struct q_buf line = {0};
    size_t size;

    *answer = (struct control_answer){.outcome = CONTROL_INTERNAL};
    text_append(&line, "%s%s", request->words, request->cluster != NULL ? " cluster " : "");
    if (request->cluster != NULL)
        control_request_append_quoted(&line, request->cluster);
    text_append(&line, "\n");
    if (!line.failed)
        control_ask(socket, (const char *)q_buf_bytes(&line), line.size, request->timeout_ms, answer);
    q_buf_fini(&line);
    if (answer->outcome == CONTROL_OK)
        return Q_OK;
    if (answer->outcome == CONTROL_CANNOT_CONNECT)
        return explain_no_connection(socket, why);
    if (answer->is_busy)
        return q_fail(why, Q_ERR_AGAIN, "The arbiter is busy with other commands. Try again.");
    size = answer->body.size;
    if (answer->outcome != CONTROL_REFUSED || size == 0)
        return q_fail(why, Q_ERR_AGAIN, "The arbiter does not answer. Run quorate doctor.");
    size -= q_buf_bytes(&answer->body)[size - 1] == '\n';
    return q_fail(why, Q_ERR_INVALID, "%.*s.", (int)size, (const char *)q_buf_bytes(&answer->body));
}

enum q_err daemon_ask_json(const struct daemon_request *request, json_t **out, struct q_failure *why)
{
    struct control_answer answer;
    size_t budget = CONTROL_JSON_BUDGET;
    enum q_err err = daemon_ask(request, &answer, why);

    *out = err == Q_OK ? control_json(&answer, &budget) : NULL;
    control_answer_fini(&answer);
    if (*out == NULL && (err == Q_OK || err == Q_ERR_INVALID))
        return q_fail(why, Q_ERR_INVALID,
                      "The running arbiter is upstream's, which cannot do this. Install quorate-arbiter.");
    return err;
}
