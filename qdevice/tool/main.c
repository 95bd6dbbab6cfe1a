/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-qdevice-tool, which queries and controls the running device (docs/spec/tools.md sections 1, 2.1).
 */
#include <stdbool.h>
#include <stdio.h>

#include "common/control/tool.h"

#define PROGRAM "corosync-qdevice-tool"
#define USAGE "usage: " PROGRAM " [-Hhsv] [-p qdevice_ipc_socket_path]\n"

static const char help[] =
    USAGE "\n"
          "Shows and controls the running device, corosync-qdevice.\n"
          "\n"
          "  -s, --status            status of the device\n"
          "  -H, --shutdown          shut the device down\n"
          "\n"
          "  -v, --verbose           more detail, and why the node does or does not have the vote\n"
          "  -p, --socket=PATH       control socket (default: " Q_RUNDIR
          "/corosync-qdevice/corosync-qdevice.sock)\n"
          "      --format=text|json  see " Q_DOCDIR "/reference/json.md\n"
          "      --timeout=SECONDS   how long to wait for the device's answer (default: 10)\n"
          "  -h                      usage\n"
          "      --help              this text\n"
          "      --version           the version\n"
          "\n"
          "Exit status: 0 done, 1 wrong usage, 2 internal error, 3 the device cannot be reached or does not\n"
          "answer, 4 the device refused.\n";

/* ---- operations ---- */

/* Returns whether the answer is JSON. Upstream's device answers in text, even when asked for JSON. */
static bool is_json(const struct control_answer *answer)
{
    return answer->body.size > 0 && q_buf_bytes(&answer->body)[0] == '{';
}

static enum tool_exit run(const struct control_tool *options)
{
    const char *word = options->operation == TOOL_SHUTDOWN ? "shutdown" : "status";
    struct control_answer answer;
    enum tool_exit status;
    char words[32];

    snprintf(words, sizeof(words), "%s%s", word, options->json ? " json" : "");
    control_tool_ask(options, words, options->verbose && !options->json, &answer);
    status = control_tool_explain(options, &answer);
    if (status == TOOL_EXIT_OK && options->operation == TOOL_STATUS && options->json && !is_json(&answer)) {
        fprintf(stderr, PROGRAM ": This device cannot answer in JSON (the upstream corosync-qdevice cannot); "
                                "use --format=text\n");
        status = TOOL_EXIT_REFUSED;
    } else if (status == TOOL_EXIT_OK) {
        fwrite(q_buf_bytes(&answer.body), 1, answer.body.size, stdout);
    }
    control_answer_fini(&answer);
    return status;
}

/* ---- command line ---- */

int main(int argc, char **argv)
{
    struct control_tool options = {.program = {PROGRAM, help, USAGE, .usage_status = TOOL_EXIT_USAGE},
                                   .cannot_connect = "Cannot reach corosync-qdevice (check that it runs)",
                                   .socket_path = Q_RUNDIR "/corosync-qdevice/corosync-qdevice.sock"};

    control_tool_init(&options, NULL, argc, argv);
    return control_tool_finish(&options, run(&options));
}
