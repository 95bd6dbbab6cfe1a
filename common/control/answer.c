/* SPDX-License-Identifier: BSD-3-Clause */
/* Dispatches a request and formats its reply. The socket is handled in server.c. */
#include <string.h>
#include <strings.h>

#include "common/base/text.h"
#include "common/control/server.h"

static void put_error(struct q_buf *out, const char *text)
{
    text_append(out, "Error\n%s\n", text);
}

static const struct control_command *find(const struct control_server_config *config, const char *name)
{
    for (size_t i = 0; i < config->command_count; i++) {
        if (strcasecmp(config->commands[i].name, name) == 0)
            return &config->commands[i];
    }
    return NULL;
}

static void run(const struct control_server_config *config, const struct control_command *command,
                const struct control_request *request, struct q_buf *out, bool *stop)
{
    struct control_reply reply = {0};

    command->run(config->context, request, &reply);
    if (reply.error != NULL) {
        put_error(out, reply.error);
    } else if (reply.body.failed || reply.body.size > config->options->ipc_max_send_size) {
        put_error(out, command->too_large);
    } else if (reply.body.size + strlen("OK\n") > config->options->ipc_max_send_size) {
        put_error(out, "Internal IPC buffer too small");
    } else {
        text_append(out, "OK\n");
        q_buf_append(out, q_buf_bytes(&reply.body), reply.body.size);
        *stop = reply.stop_daemon;
    }
    q_buf_fini(&reply.body);
}

void control_server_answer(const struct control_server_config *config, const char *bytes, size_t size,
                           struct q_buf *out, bool *stop)
{
    struct control_request request;
    const struct control_command *command;

    *stop = false;
    if (control_request_parse(&request, bytes, size, config->quoting) != Q_OK) {
        put_error(out, "Command too long");
        return;
    }
    if (request.word_count == 0)
        put_error(out, "No command specified");
    else if ((command = find(config, request.words[0])) != NULL)
        run(config, command, &request, out, stop);
    else
        text_append(out, "Error\nUnknown command '%s'\n", request.words[0]);
    control_request_fini(&request);
}
