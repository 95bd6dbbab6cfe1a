/* SPDX-License-Identifier: BSD-3-Clause */
/* corosync-cpgtool: process groups and their members, as the upstream tool shows them
 * (docs/spec/votequorum.md section 9.4). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <corosync/cpg.h>

#include "common/base/printable.h"
#include "common/os/clock.h"
#include "core/tools/nodes.h"
#include "core/tools/tool.h"

#define PROGRAM "corosync-cpgtool"

static const char help[] =
    "usage: " PROGRAM " [-en] [-d DELIMITER] [--format=text|json]\n"
    "\n"
    "Shows the process groups of the cluster, and the processes in them.\n"
    "\n"
    "  -n, --names             names of groups only\n"
    "  -d, --delimiter=TEXT    one line for each process, with TEXT between its fields\n"
    "  -e, --raw               names as they are, with control characters\n"
    "      --format=text|json  see " Q_DOCDIR "/reference/json.md\n"
    "  -h, --help              this text\n"
    "      --version           the version of Quorate\n"
    "\n"
    "Exit status: 0 done, 1 failed.\n";

struct cpgtool_options {
    bool json;
    bool names_only;
    bool raw;
    const char *delimiter; /* NULL to print a table */
};

/* The connections to the core. For JSON output, `groups` collects the groups found so far. */
struct cpgtool {
    cpg_handle_t cpg;
    corosync_cfg_handle_t cfg;
    json_t *groups;
};

static void print_name(const struct cpgtool_options *options, const struct cpg_name *name)
{
    if (options->raw)
        fwrite(name->value, 1, name->length, stdout);
    else
        core_tool_print_bytes(name->value, name->length);
}

static void print_member(const struct cpgtool *connection, const struct cpgtool_options *options,
                         const struct cpg_iteration_description_t *member)
{
    struct node_addresses addresses;

    if (options->delimiter != NULL) {
        print_name(options, &member->group);
        printf("%s%" PRIu32 "%s%" PRIu32 "\n", options->delimiter, member->pid, options->delimiter,
               member->nodeid);
        return;
    }
    node_addresses_get(connection->cfg, member->nodeid, true, &addresses);
    printf("\t\t%10" PRIu32 "\t" CS_PRI_NODE_ID_PADDED " (%s)\n", member->pid, member->nodeid,
           addresses.count > 0 ? addresses.text[0] : "");
}

static json_t *name_json(const struct cpg_name *name)
{
    char text[4 * CPG_MAX_NAME_LENGTH + 1];

    printable_text(name->value, name->length, text, sizeof(text));
    return json_string(text);
}

/* Adds the member to the last group, or to a new group. */
static void add_json(json_t *groups, const struct cpg_iteration_description_t *member, bool new_group)
{
    if (new_group)
        json_array_append_new(groups, json_pack("{s:o, s:[]}", "name", name_json(&member->group), "members"));
    json_array_append_new(
        json_object_get(json_array_get(groups, json_array_size(groups) - 1), "members"),
        json_pack("{s:I, s:I}", "node_id", (json_int_t)member->nodeid, "pid", (json_int_t)member->pid));
}

/* Prints all groups and their members. The iterator returns the members sorted by group. */
static cs_error_t show_members(const struct cpgtool *connection, const struct cpgtool_options *options,
                               cpg_iteration_handle_t iterator)
{
    struct cpg_iteration_description_t member;
    struct cpg_name last = {.length = UINT32_MAX};
    cs_error_t error;

    while ((error = cpg_iteration_next(iterator, &member)) == CS_OK) {
        bool new_group =
            member.group.length != last.length || memcmp(member.group.value, last.value, last.length) != 0;

        last = member.group;
        if (options->json) {
            add_json(connection->groups, &member, new_group);
            continue;
        }
        if (options->names_only || (new_group && options->delimiter == NULL)) {
            print_name(options, &member.group);
            printf("%s", options->delimiter != NULL ? options->delimiter : "\n");
        }
        if (!options->names_only)
            print_member(connection, options, &member);
    }
    if (options->names_only && options->delimiter != NULL && !options->json)
        printf("\n");
    return error == CS_ERR_NO_SECTIONS ? CS_OK : error;
}

static int show(const struct cpgtool *connection, const struct cpgtool_options *options)
{
    cpg_iteration_type_t what =
        options->names_only && !options->json ? CPG_ITERATION_NAME_ONLY : CPG_ITERATION_ALL;
    cpg_iteration_handle_t iterator;
    char now[CLOCK_TEXT_SIZE];
    cs_error_t error = cpg_iteration_initialize(connection->cpg, what, NULL, &iterator);

    if (error != CS_OK)
        return core_tool_fail(error, "Cannot read the groups");
    if (!options->json && !options->names_only) {
        const char *d = options->delimiter;

        if (d != NULL)
            printf("GRP_NAME%sPID%sNODEID\n", d, d);
        else
            printf("Group Name\t%10s\t%10s\n", "PID", "Node ID");
    }
    error = show_members(connection, options, iterator);
    cpg_iteration_finalize(iterator);
    if (error != CS_OK)
        return core_tool_fail(error, "Cannot read the groups");
    if (!options->json)
        return CORE_TOOL_OK;
    clock_text(clock_wall_ms(), now);
    return core_tool_print_json(
        json_pack("{s:i, s:s, s:o}", "schema", 1, "time", now, "groups", connection->groups), JSON_INDENT(2));
}

int main(int argc, char **argv)
{
    static const struct option_program program = {PROGRAM, help, .usage_status = CORE_TOOL_FAILED};
    struct cpgtool_options options = {.delimiter = NULL};
    static struct cpgtool connection;
    cs_error_t error;
    const struct option_row rows[] = {
        {'n', "names", .flag = &options.names_only},
        {'d', "delimiter", .text = &options.delimiter},
        {'e', "raw", .flag = &options.raw},
        {0, "format", .json = &options.json},
        {0},
    };

    options_read(&program, rows, argc, argv);
    if ((error = core_tool_connected("cpg", cpg_initialize(&connection.cpg, NULL))) != CS_OK)
        return core_tool_fail(error, "Cannot connect to corosync");
    if ((error = core_tool_connected("cfg", corosync_cfg_initialize(&connection.cfg, NULL))) != CS_OK)
        return core_tool_fail(error, "Cannot connect to corosync");
    connection.groups = json_array();
    return show(&connection, &options);
}
