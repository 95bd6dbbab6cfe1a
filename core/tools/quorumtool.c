/* SPDX-License-Identifier: BSD-3-Clause */
/* corosync-quorumtool: command line and operations, as the packaged tool has them (docs/spec/votequorum.md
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
    "  -f, --unregister        unregister the quorum device of this node, which then has no vote; its "
    "daemon is not told\n"
    "\n"
    "  -n, --node=NODE_ID      with -v: the node (default: this one)\n"
    "  -o, --order=a|n|i       list members unsorted, by name or by node id\n"
    "  -i, --addresses         addresses instead of names\n"
    "  -a, --all               the names or addresses of all links\n"
    "  -H, --hexadecimal       node ids in hexadecimal\n"
    "  -p, --parsable          always show the Qdevice column\n"
    "      --format=text|json  json: see docs/json.md\n"
    "  -V                      the version of Corosync\n"
    "      --version           the version of Quorate\n"
    "  -h, --help              this text\n"
    "\n"
    "Exit status: 0 done, for -s: with quorum; 1 failed; 2 for -s: without quorum.\n";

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
    struct core_tool_options common;
    struct quorum_view view;
    uint64_t expected;
    uint64_t votes;
    uint64_t node_id; /* 0: this node */
};

#define AT(field) offsetof(struct quorumtool_options, field)
#define NUMBER(field, minimum)                                                                               \
    OPTION_DEF(OPTION_NUMBER, NULL, struct quorumtool_options, field, minimum, INT32_MAX)

static const struct option_def expected = NUMBER(expected, 1), votes = NUMBER(votes, 0),
                               node_id = NUMBER(node_id, 1);

static const char *const orders[] = {"a", "n", "i", NULL}; /* as in enum quorum_order */
static const struct option_def order = {.kind = OPTION_CHOICE, .offset = AT(view.order), .choices = orders};

static const struct program_option own[] = {
    {STATUS, "status", .is_operation = true},
    {LIST, "list", .is_operation = true},
    {MONITOR, "monitor", .is_operation = true},
    {EXPECTED, "expected", .has_argument = true, .is_operation = true, .value = &expected,
     .expected = "is not a number of votes, 1 or more"},
    {VOTES, "votes", .has_argument = true, .is_operation = true, .value = &votes,
     .expected = "is not a number of votes"},
    {UNREGISTER, "unregister", .is_operation = true},
    {'n', "node", .has_argument = true, .value = &node_id, .expected = "is not a node id"},
    {'o', "order", .has_argument = true, .value = &order, .expected = "is not an order: a, n or i"},
    {'i', "addresses", .flag = AT(view.numeric)},
    {'a', "all", .flag = AT(view.all_links)},
    {'H', "hexadecimal", .flag = AT(view.hexadecimal)},
    {'p', "parsable", .flag = AT(view.device)},
    {VERSION, .is_operation = true},
    {CORE_TOOL_FORMAT, "format", .has_argument = true, .value = &core_tool_format,
     .expected = TOOL_FORMAT_EXPECTED},
};

static int show(struct quorum_connection *connection, const struct quorumtool_options *options,
                struct quorum_status *status)
{
    int operation = options->common.operation;

    if (!quorum_status_read(connection, &options->view, status))
        return CORE_TOOL_FAILED;
    if (options->common.json &&
        core_tool_print_json(quorum_status_json(connection, status),
                             operation == MONITOR ? JSON_COMPACT : JSON_INDENT(2)) != CORE_TOOL_OK)
        return CORE_TOOL_FAILED;
    if (!options->common.json && operation == LIST)
        quorum_members_print(connection, &options->view, status);
    else if (!options->common.json)
        quorum_status_print(connection, &options->view, status);
    return operation == LIST || status->quorate ? CORE_TOOL_OK : EXIT_NOT_QUORATE;
}

static int monitor(struct quorum_connection *connection, const struct quorumtool_options *options,
                   struct quorum_status *status)
{
    while (show(connection, options, status) != CORE_TOOL_FAILED) {
        if (!options->common.json)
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

    switch (options->common.operation) {
    case EXPECTED:
        error = votequorum_setexpected(connection->votes, (unsigned)options->expected);
        return error == CS_OK ? CORE_TOOL_OK
                              : core_tool_fail(error, "Unable to set expected votes: %s", cs_strerror(error));
    case VOTES:
        error = votequorum_setvotes(connection->votes, node, (unsigned)options->votes);
        return error == CS_OK ? CORE_TOOL_OK
                              : core_tool_fail(error, "Unable to set votes %" PRIu64 " for nodeid: %u: %s",
                                               options->votes, node, cs_strerror(error));
    case UNREGISTER:
        error = votequorum_getinfo(connection->votes, connection->own_id, &status.own);
        if (error == CS_OK && (status.own.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0)
            error = votequorum_qdevice_unregister(connection->votes, status.own.qdevice_name);
        return error == CS_OK
                   ? CORE_TOOL_OK
                   : core_tool_fail(error, "Unable to unregister quorum device: %s", cs_strerror(error));
    default:
        error = quorum_trackstart(connection->quorum, options->common.operation == MONITOR
                                                          ? CS_TRACK_CURRENT | CS_TRACK_CHANGES
                                                          : CS_TRACK_CURRENT);
        if (error != CS_OK)
            return core_tool_fail(error, "Unable to start quorum status tracking: %s", cs_strerror(error));
        return (options->common.operation == MONITOR ? monitor : show)(connection, options, &status);
    }
}

int main(int argc, char **argv)
{
    static const struct core_tool tool = {PROGRAM, help, own, sizeof(own) / sizeof(own[0])};
    struct quorumtool_options options = {.common.operation = STATUS};
    static struct quorum_connection connection;
    int status;

    if (!core_tool_read(&tool, &options.common, argc, argv, &status))
        return status;
    if (options.common.operation == VERSION) {
        printf(PROGRAM " version: " COROSYNC_VERSION "\n");
        return CORE_TOOL_OK;
    }
    return quorum_connect(&connection) ? run(&connection, &options) : CORE_TOOL_FAILED;
}
