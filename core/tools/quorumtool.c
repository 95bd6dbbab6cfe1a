/* SPDX-License-Identifier: BSD-3-Clause */
/* corosync-quorumtool: command line and operations, as the upstream tool has them (docs/spec/votequorum.md
 * section 9). */
#include <inttypes.h>
#include <stdio.h>

#include "core/settings.h"
#include "core/tools/quorum_status.h"
#include "core/tools/tool.h"

#define PROGRAM "corosync-quorumtool"
#define EXIT_NOT_QUORATE 2

static const char help[] =
    "usage: " PROGRAM " [-s | -l | -m] [-aHip] [-o a|n|i] [--format=text|json]\n"
    "       " PROGRAM " -e VOTES | -v VOTES [-n NODE_ID] | -f\n"
    "\n"
    "Shows whether this node has quorum, and why; changes votes.\n"
    "\n"
    "  -s, --status            quorum, votes and members (default)\n"
    "  -l, --list              members only\n"
    "  -m, --monitor           the status, and again after each change, until interrupted\n"
    "  -e, --expected=VOTES    change the votes that the cluster expects\n"
    "  -v, --votes=VOTES       change the votes of a node\n"
    "  -f, --unregister        unregister this node's quorum device, without stopping its daemon\n"
    "\n"
    "  -n, --node=NODE_ID      with -v: the node (default: this one)\n"
    "  -o, --order=a|n|i       list members unsorted, by name or by node id\n"
    "  -i, --addresses         addresses instead of names\n"
    "  -a, --all               the names or addresses of all links\n"
    "  -H, --hexadecimal       node ids in hexadecimal\n"
    "  -p, --parsable          always show the Qdevice column\n"
    "      --format=text|json  see " Q_DOCDIR "/reference/json.md\n"
    "  -V                      the version of Corosync\n"
    "      --version           the version of Quorate\n"
    "  -h, --help              this text\n"
    "\n"
    "Exit status: 0 success, 1 failure, 2 (with -s) this node has no quorum.\n";

enum {
    STATUS = 's',
    LIST = 'l',
    MONITOR = 'm',
    EXPECTED = 'e',
    VOTES = 'v',
    UNREGISTER = 'f',
    VERSION = 'V'
};

struct quorumtool_options {
    int operation; /* the letter of the last option that selects an operation */
    bool json;
    struct quorum_view view;
    uint64_t expected;
    uint64_t votes;
    uint64_t node_id; /* 0: this node */
};

static int show(struct quorum_connection *connection, const struct quorumtool_options *options,
                struct quorum_status *status)
{
    int operation = options->operation;

    if (!quorum_status_read(connection, &options->view, status))
        return CORE_TOOL_FAILED;
    if (options->json &&
        core_tool_print_json(quorum_status_json(connection, status),
                             operation == MONITOR ? JSON_COMPACT : JSON_INDENT(2)) != CORE_TOOL_OK)
        return CORE_TOOL_FAILED;
    if (!options->json && operation == LIST)
        quorum_members_print(connection, &options->view, status);
    else if (!options->json)
        quorum_status_print(connection, &options->view, status);
    return operation == LIST || status->quorate ? CORE_TOOL_OK : EXIT_NOT_QUORATE;
}

static int monitor(struct quorum_connection *connection, const struct quorumtool_options *options,
                   struct quorum_status *status)
{
    while (show(connection, options, status) != CORE_TOOL_FAILED) {
        if (!options->json)
            printf("\n");
        if (fflush(stdout) != 0)
            break;
    }
    return CORE_TOOL_FAILED;
}

static int run(struct quorum_connection *connection, const struct quorumtool_options *options)
{
    static struct quorum_status status;
    unsigned node = options->node_id != 0 ? (unsigned)options->node_id : connection->own_id;
    cs_error_t error;

    switch (options->operation) {
    case EXPECTED:
        error = votequorum_setexpected(connection->votes, (unsigned)options->expected);
        return error == CS_OK
                   ? CORE_TOOL_OK
                   : core_tool_fail(error, "Cannot change the expected votes to %" PRIu64, options->expected);
    case VOTES:
        error = votequorum_setvotes(connection->votes, node, (unsigned)options->votes);
        return error == CS_OK ? CORE_TOOL_OK
                              : core_tool_fail(error, "Cannot change the votes of node %u to %" PRIu64, node,
                                               options->votes);
    case UNREGISTER:
        error = votequorum_getinfo(connection->votes, connection->own_id, &status.own);
        if (error == CS_OK && (status.own.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0)
            error = votequorum_qdevice_unregister(connection->votes, status.own.qdevice_name);
        return error == CS_OK ? CORE_TOOL_OK : core_tool_fail(error, "Cannot unregister the device");
    default:
        error = quorum_trackstart(connection->quorum, options->operation == MONITOR
                                                          ? CS_TRACK_CURRENT | CS_TRACK_CHANGES
                                                          : CS_TRACK_CURRENT);
        if (error != CS_OK)
            return core_tool_fail(error, "Cannot read the state of quorum");
        return (options->operation == MONITOR ? monitor : show)(connection, options, &status);
    }
}

int main(int argc, char **argv)
{
    static const char *const orders[] = {"a", "n", "i", NULL}; /* as in enum quorum_order */
    static const struct option_program program = {PROGRAM, help, .usage_status = CORE_TOOL_FAILED};
    struct quorumtool_options options = {.operation = STATUS};
    static struct quorum_connection connection;
    const struct option_row rows[] = {
        {STATUS, "status", .select = &options.operation},
        {LIST, "list", .select = &options.operation},
        {MONITOR, "monitor", .select = &options.operation},
        {EXPECTED, "expected", .select = &options.operation, .number = &options.expected, .min = 1,
         .max = INT32_MAX, .expected = "is not a number of votes, 1 or more"},
        {VOTES, "votes", .select = &options.operation, .number = &options.votes, .max = INT32_MAX,
         .expected = "is not a number of votes"},
        {UNREGISTER, "unregister", .select = &options.operation},
        {'n', "node", .number = &options.node_id, .min = 1, .max = INT32_MAX, .expected = "is not a node id"},
        {'o', "order", .choice = &options.view.order, .choices = orders,
         .expected = "is not an order: a, n or i"},
        {'i', "addresses", .flag = &options.view.numeric},
        {'a', "all", .flag = &options.view.all_links},
        {'H', "hexadecimal", .flag = &options.view.hexadecimal},
        {'p', "parsable", .flag = &options.view.device},
        {VERSION, .select = &options.operation},
        {0, "format", .json = &options.json},
        {0},
    };

    options_read(&program, rows, argc, argv);
    if (options.operation == VERSION) {
        printf(PROGRAM " version: " COROSYNC_VERSION "\n");
        return CORE_TOOL_OK;
    }
    return quorum_connect(&connection) ? run(&connection, &options) : CORE_TOOL_FAILED;
}
