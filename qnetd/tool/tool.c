/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The command line of corosync-qnetd-tool, and the commands that it shares with upstream's tool
 * (docs/spec/tools.md section 2).
 */
#include "common/base/one_line.h"
#include "qnetd/tool/tool.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <strings.h>

#include "common/os/arbiter_paths.h"
#include "common/os/terminal.h"

#define USAGE "usage: " TOOL_PROGRAM " [-Hhlsv] [-c cluster_name] [-p qnetd_ipc_socket_path]\n"

static const char help[] = USAGE
    "       " TOOL_PROGRAM " --history\n"
    "       " TOOL_PROGRAM " -c cluster_name --confirm-off NODE_ID [--yes]\n"
    "\n"
    "Shows and controls the running arbiter, corosync-qnetd.\n"
    "\n"
    "  -s, --status            status of the arbiter\n"
    "  -l, --list              clusters and their nodes\n"
    "  -H, --shutdown          shut the arbiter down\n"
    "      --history           what the nodes reported recently, as a trace for debugging\n"
    "      --confirm-off=ID    this node is switched off: stop waiting for its vote to expire\n"
    "\n"
    "  -v, --verbose           more detail\n"
    "  -c, --cluster=NAME      only this cluster\n"
    "  -p, --socket=PATH       control socket (default: " Q_RUNDIR "/corosync-qnetd/corosync-qnetd.sock,\n"
    "                          or the one below $QUORATE_DATA)\n"
    "      --yes               do not ask for confirmation\n"
    "      --format=text|json  see " Q_DOCDIR "/reference/json.md\n"
    "      --timeout=SECONDS   how long to wait for the arbiter's answer (default: 10)\n"
    "  -h                      usage\n"
    "      --help              this text\n"
    "      --version           the version\n"
    "\n"
    "Exit status: 0 done, 1 wrong usage, 2 internal error, 3 the arbiter cannot be reached or does not\n"
    "answer, 4 the arbiter refused.\n";

/* ---- text ---------------------------------------------------------------------------------------------- */

static enum tool_exit run_text(const struct control_tool *options, const char *words, bool verbose)
{
    struct control_answer answer;
    enum tool_exit status;

    control_tool_ask(options, words, verbose, &answer);
    status = control_tool_explain(options, &answer);
    if (answer.outcome == CONTROL_OK) {
        fwrite(q_buf_bytes(&answer.body), 1, answer.body.size, stdout);
        if (options->operation == TOOL_LIST && options->cluster != NULL && options->cluster[0] != '\0' &&
            answer.body.size == 0)
            terminal_hint("no node of cluster \"%s\" is connected", options->cluster);
    }
    control_answer_fini(&answer);
    return status;
}

static bool user_agrees(uint32_t node_id)
{
    char line[16];

    if (!isatty(STDIN_FILENO)) {
        fprintf(stderr, "%s: --confirm-off asks for confirmation. Run it in a terminal, or add --yes\n",
                TOOL_PROGRAM);
        return false;
    }
    fprintf(stderr,
            "If node %u is still running, this causes split brain and can destroy data.\n"
            "Is node %u switched off or fenced? Type yes to continue: ",
            node_id, node_id);
    if (fgets(line, sizeof(line), stdin) != NULL && strcmp(one_line_trim(line), "yes") == 0)
        return true;
    fprintf(stderr, "Nothing was changed.\n");
    return false;
}

static enum tool_exit run_confirm_off(const struct control_tool *tool, uint32_t node_id, bool yes)
{
    char words[64];

    if (!yes && !user_agrees(node_id))
        return TOOL_EXIT_USAGE;
    snprintf(words, sizeof(words), "confirm-off node %u", node_id);
    return run_text(tool, words, false);
}

/* ---- command line -------------------------------------------------------------------------------------- */

static enum tool_exit run(const struct control_tool *options, uint32_t off_node_id, bool yes)
{
    switch (options->operation) {
    case TOOL_CONFIRM_OFF:
        if (options->cluster != NULL)
            return run_confirm_off(options, off_node_id, yes);
        fprintf(stderr, TOOL_PROGRAM ": --confirm-off needs the cluster's name: add -c NAME\n");
        return TOOL_EXIT_USAGE;
    case TOOL_SHUTDOWN:
        return run_text(options, "shutdown", options->verbose);
    case TOOL_HISTORY:
        return run_text(options, "history", options->verbose);
    default: /* TOOL_STATUS or TOOL_LIST */
        if (options->json)
            return tool_run_json(options);
        return run_text(options, options->operation == TOOL_LIST ? "list" : "status", options->verbose);
    }
}

int main(int argc, char **argv)
{
    struct control_tool options = {.program = {TOOL_PROGRAM, help, USAGE, .usage_status = TOOL_EXIT_USAGE},
                                   .cannot_connect = "Can't connect to qnetd socket (is QNetd running?)",
                                   .socket_path = arbiter_path(ARBITER_PATH_SOCKET)};
    uint32_t off_node_id = 0;
    bool yes = false;
    const struct option_row rows[] = {
        {TOOL_CONFIRM_OFF, "confirm-off", .select = &options.operation, .number32 = &off_node_id, .min = 1,
         .expected = "is not a node ID"},
        {0, "yes", .flag = &yes},
        {TOOL_LIST, "list", .select = &options.operation},
        {TOOL_HISTORY, "history", .select = &options.operation},
        {'c', "cluster", .text = &options.cluster},
        {0},
    };

    control_tool_init(&options, rows, argc, argv);
    return control_tool_finish(&options, run(&options, off_node_id, yes));
}
