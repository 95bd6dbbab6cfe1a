/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-cfgtool shows links and addresses, and makes corosync reload or stop. It is compatible with
 * upstream's tool (docs/spec/votequorum.md section 9.4).
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/control/json.h"
#include "common/os/clock.h"
#include "core/tools/nodes.h"
#include "core/tools/tool.h"

#define PROGRAM "corosync-cfgtool"
#define RETRY_MS 500
#define RETRIES 10

static const char help[] =
    "usage: " PROGRAM " -s [-b] [-i LINK] | -n [-i LINK] | -a NODE_ID [--format=text|json]\n"
    "       " PROGRAM " -R | -L | -k NODE_ID | -H [--force]\n"
    "\n"
    "Shows the links between the nodes; controls corosync.\n"
    "\n"
    "  -s, --status            links of this node, and the nodes it reaches over each\n"
    "  -n, --nodes             reachable nodes, and the links to each\n"
    "  -a, --addresses=NODE_ID addresses of a node\n"
    "  -R, --reload            reload corosync.conf on all nodes\n"
    "  -L, --reopen-logs       reopen the log files, after log rotation\n"
    "  -k, --kill=NODE_ID      stop corosync on another node, at once\n"
    "  -H, --shutdown          stop corosync on this node, unless a program that uses it objects\n"
    "      --force             with -H: even if a program objects\n"
    "\n"
    "  -b, --brief             with -s: one character per node (n: this node, 1: link enabled,\n"
    "                          2: connected, 3: both)\n"
    "  -i, --interface=LINK    only this link: its number, or this node's address on it\n"
    "      --format=text|json  see " Q_DOCDIR "/reference/json.md\n"
    "  -h, --help              this text\n"
    "      --version           the version of Quorate\n"
    "\n"
    "Exit status: 0 done, 1 failed; -R: the error code.\n";

enum {
    STATUS = 's',
    NODES = 'n',
    ADDRESSES = 'a',
    RELOAD = 'R',
    REOPEN = 'L',
    KILL = 'k',
    SHUTDOWN = 'H',
    FORCE = OPTION_LONG
};

struct cfgtool_options {
    int operation; /* the letter of the last option that selects an operation */
    bool json;
    bool brief;
    bool force;
    const char *interface; /* the argument of -i, or NULL for all links */
    uint64_t node_id;
};

struct cfgtool {
    corosync_cfg_handle_t cfg;
    cmap_handle_t cmap;
    uint32_t own_id;
    char *transport;
};

/* ---- nodes and links ---- */

struct nodes {
    struct corosync_cfg_node_status_v1 *status; /* ascending by id */
    size_t count;
};

static int by_id(const void *a, const void *b)
{
    unsigned x = ((const struct corosync_cfg_node_status_v1 *)a)->nodeid;
    unsigned y = ((const struct corosync_cfg_node_status_v1 *)b)->nodeid;

    return (x > y) - (x < y);
}

/* Reads the status of all configured nodes. */
static bool read_nodes(struct cfgtool *connection, struct nodes *nodes)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    uint32_t id;

    for (;;) {
        struct corosync_cfg_node_status_v1 *grown;
        cs_error_t error;

        snprintf(key, sizeof(key), "nodelist.node.%zu.nodeid", nodes->count);
        if (cmap_get_uint32(connection->cmap, key, &id) != CS_OK)
            break;
        grown = reallocarray(nodes->status, nodes->count + 1, sizeof(*grown));
        if (grown == NULL)
            return core_tool_fail(CS_ERR_NO_MEMORY, "Cannot read the links") == CORE_TOOL_OK;
        nodes->status = grown;
        error = corosync_cfg_node_status_get(connection->cfg, id, CFG_NODE_STATUS_V1, &grown[nodes->count]);
        if (error != CS_OK)
            return core_tool_fail(error, "Cannot read the links of node %u", id) == CORE_TOOL_OK;
        grown[nodes->count++].nodeid = id;
    }
    qsort(nodes->status, nodes->count, sizeof(*nodes->status), by_id);
    return true;
}

/*
 * Returns this node's address on a link, or NULL if there is no such link. With knet, the address is in the
 * status of the other nodes. Without knet, or without other nodes, it is in this node's own status.
 */
static const char *link_address(const struct cfgtool *connection, const struct nodes *nodes, size_t link)
{
    for (size_t i = 0; i < nodes->count; i++) {
        const struct corosync_cfg_node_status_v1 *node = &nodes->status[i];
        const struct corosync_knet_link_status_v1 *status = &node->link_status[link];

        if (status->enabled &&
            (node->nodeid == connection->own_id ? link == 0 : status->dst_ipaddr[0] != '\0'))
            return status->src_ipaddr;
    }
    return NULL;
}

static bool is_wanted(const struct cfgtool_options *options, size_t link, const char *address)
{
    char number[8];

    snprintf(number, sizeof(number), "%zu", link);
    return options->interface == NULL || strcmp(options->interface, number) == 0 ||
           (address != NULL && strcmp(options->interface, address) == 0);
}

/* Writes a link's protocol: "udp" or "sctp"; "" without knet. */
static void link_transport(struct cfgtool *connection, size_t link, char text[16])
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    char *value;

    snprintf(key, sizeof(key), "totem.interface.%zu.knet_transport", link);
    snprintf(text, 16, "%s", strcmp(connection->transport, "knet") == 0 ? "udp" : "");
    if (text[0] != '\0' && cmap_get_string(connection->cmap, key, &value) == CS_OK) {
        snprintf(text, 16, "%s", value);
        free(value);
    }
}

static void print_link(const struct cfgtool *connection, const struct nodes *nodes, size_t link, bool brief)
{
    printf(brief ? "\tstatus\t= " : "\tstatus:\n");
    for (size_t i = 0; i < nodes->count; i++) {
        const struct corosync_cfg_node_status_v1 *node = &nodes->status[i];
        const struct corosync_knet_link_status_v1 *status = &node->link_status[link];
        bool local = node->nodeid == connection->own_id;
        const char *state = status->connected ? "connected" : "disconnected";

        if (!brief)
            printf("\t\tnodeid: %10u:\t%s\n", node->nodeid, local ? "localhost" : state);
        else if (local)
            printf("n");
        else
            printf("%d", (status->enabled ? 1 : 0) + (status->connected ? 2 : 0));
    }
    if (brief)
        printf("\n");
}

static int show_links(struct cfgtool *connection, const struct cfgtool_options *options,
                      const struct nodes *nodes)
{
    bool any = false;

    for (size_t link = 0; link < CFG_MAX_LINKS; link++) {
        const char *address = link_address(connection, nodes, link);
        char transport[16];

        if (address == NULL || !is_wanted(options, link, address))
            continue;
        link_transport(connection, link, transport);
        printf("LINK ID %zu %s\n\taddr\t= %s\n", link, transport, address);
        print_link(connection, nodes, link, options->brief);
        any = true;
    }
    if (!any)
        fprintf(stderr, "This node has no such link\n");
    return any ? CORE_TOOL_OK : CORE_TOOL_FAILED;
}

static int show_nodes(struct cfgtool *connection, const struct cfgtool_options *options,
                      const struct nodes *nodes)
{
    for (size_t i = 0; i < nodes->count; i++) {
        const struct corosync_cfg_node_status_v1 *node = &nodes->status[i];

        if (node->nodeid == connection->own_id || !node->reachable)
            continue;
        printf("nodeid: %u reachable", node->nodeid);
        if (node->onwire_max != 0)
            printf("   onwire (min/max/cur): %u, %u, %u", node->onwire_min, node->onwire_max,
                   node->onwire_ver);
        printf("\n");
        for (size_t link = 0; link < CFG_MAX_LINKS; link++) {
            const struct corosync_knet_link_status_v1 *status = &node->link_status[link];
            char transport[16];

            if (!status->enabled || !is_wanted(options, link, status->src_ipaddr))
                continue;
            link_transport(connection, link, transport);
            printf("   LINK: %zu %s (%s%s%s) enabled %s%smtu: %u\n", link, transport, status->src_ipaddr,
                   status->dst_ipaddr[0] != '\0' ? "->" : "", status->dst_ipaddr,
                   status->connected ? "connected " : "", status->dynconnected ? "dynconnected " : "",
                   status->mtu);
        }
        printf("\n");
    }
    return CORE_TOOL_OK;
}

static json_t *links_json(struct cfgtool *connection, const struct corosync_cfg_node_status_v1 *node)
{
    json_t *links = json_array();

    for (size_t link = 0; link < CFG_MAX_LINKS; link++) {
        const struct corosync_knet_link_status_v1 *status = &node->link_status[link];
        char transport[16];
        json_t *object;

        if (!status->enabled)
            continue;
        link_transport(connection, link, transport);
        object = json_object();
        q_json_set_integer(&object, "link", link);
        q_json_set_text(&object, "transport", transport);
        q_json_set_text(&object, "source", status->src_ipaddr);
        q_json_set_text(&object, "destination", status->dst_ipaddr);
        q_json_set_bool(&object, "connected", status->connected);
        q_json_set_integer(&object, "mtu", status->mtu);
        q_json_append(&links, object);
    }
    return links;
}

static int print_json(struct cfgtool *connection, const struct nodes *nodes)
{
    json_t *array = json_array();
    char now[CLOCK_TEXT_SIZE];
    json_t *root = json_object();

    for (size_t i = 0; i < nodes->count; i++) {
        const struct corosync_cfg_node_status_v1 *node = &nodes->status[i];
        json_t *object = json_object();

        q_json_set_integer(&object, "node_id", node->nodeid);
        q_json_set_bool(&object, "local", node->nodeid == connection->own_id);
        q_json_set_bool(&object, "reachable", node->reachable);
        q_json_set(&object, "links", links_json(connection, node));
        q_json_append(&array, object);
    }
    clock_text(clock_wall_ms(), now);
    q_json_set_integer(&root, "schema", 1);
    q_json_set_text(&root, "time", now);
    q_json_set_integer(&root, "node_id", connection->own_id);
    q_json_set_text(&root, "transport", connection->transport);
    q_json_set(&root, "nodes", array);
    return core_tool_print_json(root, JSON_INDENT(2));
}

static int show(struct cfgtool *connection, const struct cfgtool_options *options)
{
    static struct nodes nodes;
    cs_error_t error = corosync_cfg_local_get(connection->cfg, &connection->own_id);

    if (error == CS_OK)
        error = core_tool_connected("cmap", cmap_initialize(&connection->cmap));
    if (error != CS_OK)
        return core_tool_fail(error, "Cannot read the links");
    if (cmap_get_string(connection->cmap, "totem.transport", &connection->transport) != CS_OK)
        connection->transport = strdup("knet");
    if (connection->transport == NULL || !read_nodes(connection, &nodes))
        return CORE_TOOL_FAILED;
    if (options->json)
        return print_json(connection, &nodes);
    printf("Local node ID " CS_PRI_NODE_ID ", transport %s\n", connection->own_id, connection->transport);
    return (options->operation == STATUS ? show_links : show_nodes)(connection, options, &nodes);
}

static int show_addresses(struct cfgtool *connection, const struct cfgtool_options *options)
{
    struct node_addresses addresses;
    cs_error_t error = node_addresses_get(connection->cfg, (uint32_t)options->node_id, true, &addresses);
    json_t *array;
    json_t *root;

    if (error != CS_OK)
        return core_tool_fail(error, "Cannot read the addresses of node %" PRIu64, options->node_id);
    if (!options->json) {
        for (size_t i = 0; i < addresses.count; i++)
            printf("%s%s", i == 0 ? "" : " ", addresses.text[i]);
        printf("\n");
        return CORE_TOOL_OK;
    }
    array = json_array();
    for (size_t i = 0; i < addresses.count; i++)
        q_json_append(&array, json_string(addresses.text[i]));
    root = json_object();
    q_json_set_integer(&root, "schema", 1);
    q_json_set_integer(&root, "node_id", options->node_id);
    q_json_set(&root, "addresses", array);
    return core_tool_print_json(root, JSON_INDENT(2));
}

/* ---- control ---- */

/* Warns of nodes that will miss a reload. The request travels through the ring, so only members get it. */
static void warn_of_absent_nodes(cmap_handle_t cmap)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    uint32_t id;

    for (size_t i = 0;; i++) {
        char *status = NULL;

        snprintf(key, sizeof(key), "nodelist.node.%zu.nodeid", i);
        if (cmap_get_uint32(cmap, key, &id) != CS_OK)
            return;
        snprintf(key, sizeof(key), "runtime.members.%" PRIu32 ".status", id);
        if (cmap_get_string(cmap, key, &status) != CS_OK || strcmp(status, "joined") != 0)
            fprintf(stderr,
                    "Warning: node %" PRIu32 " is not in the ring and will not reload. "
                    "If it is running, reload there too\n",
                    id);
        free(status);
    }
}

/* Requests a reload. Our core puts the reason for a failure in a key; Debian 12's corosync only logs it. */
static int reload(struct cfgtool *connection)
{
    bool has_cmap = core_tool_connected("cmap", cmap_initialize(&connection->cmap)) == CS_OK;
    char *why = NULL;
    cs_error_t error;

    fflush(stdout);
    if (has_cmap)
        warn_of_absent_nodes(connection->cmap);
    error = corosync_cfg_reload_config(connection->cfg);
    if (error == CS_OK) {
        printf("Done\n");
        return CORE_TOOL_OK;
    }
    /*
     * After TRY_AGAIN, do not show the error key. The core has not read the file, so the key is from an
     * earlier reload.
     */
    if (error == CS_ERR_TRY_AGAIN) {
        fprintf(stderr, "The reload failed (Error %s): %s\n", cs_strerror(error),
                "corosync is busy or a new membership is forming; nothing has changed, so try again");
        return (int)error;
    }
    if (has_cmap && cmap_get_string(connection->cmap, "config.reload_error_message", &why) != CS_OK)
        why = NULL;
    fprintf(stderr, "The reload failed (Error %s): %s\n", cs_strerror(error),
            why != NULL ? why : "see the corosync log; nothing has changed");
    free(why);
    return (int)error;
}

/* Requests a shutdown. Retries, because the core answers TRY_AGAIN while a ring forms. */
static int shut_down(struct cfgtool *connection, bool force)
{
    corosync_cfg_shutdown_flags_t how =
        force ? COROSYNC_CFG_SHUTDOWN_FLAG_REGARDLESS : COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST;
    struct pollfd nothing = {.fd = -1};
    cs_error_t error;

    printf("Shutting down corosync\n");
    error = corosync_cfg_try_shutdown(connection->cfg, how);
    for (int i = 0; i < RETRIES && error == CS_ERR_TRY_AGAIN; i++) {
        poll(&nothing, 1, RETRY_MS);
        error = corosync_cfg_try_shutdown(connection->cfg, how);
    }
    return error == CS_OK ? CORE_TOOL_OK : core_tool_fail(error, "Cannot stop corosync");
}

static int run(struct cfgtool *connection, const struct cfgtool_options *options)
{
    cs_error_t error;

    switch (options->operation) {
    case ADDRESSES:
        return show_addresses(connection, options);
    case RELOAD:
        return reload(connection);
    case REOPEN:
        error = corosync_cfg_reopen_log_files(connection->cfg);
        return error == CS_OK ? CORE_TOOL_OK : core_tool_fail(error, "Cannot reopen the log files");
    case KILL:
        error =
            corosync_cfg_kill_node(connection->cfg, (unsigned)options->node_id, "Killed by corosync-cfgtool");
        return error == CS_OK ? CORE_TOOL_OK
                              : core_tool_fail(error, "Cannot kill node %" PRIu64, options->node_id);
    case SHUTDOWN:
        return shut_down(connection, options->force);
    default:
        return show(connection, options);
    }
}

int main(int argc, char **argv)
{
    static const struct option_program program = {PROGRAM, help, .usage_status = CORE_TOOL_FAILED};
    struct cfgtool_options options = {.operation = 0};
    static struct cfgtool connection;
    cs_error_t error;
    const struct option_row rows[] = {
        {STATUS, "status", .select = &options.operation},
        {NODES, "nodes", .select = &options.operation},
        {ADDRESSES, "addresses", .select = &options.operation, .number = &options.node_id, .min = 1,
         .expected = "is not a node id"},
        {RELOAD, "reload", .select = &options.operation},
        {REOPEN, "reopen-logs", .select = &options.operation},
        {KILL, "kill", .select = &options.operation, .number = &options.node_id, .min = 1,
         .expected = "is not a node id"},
        {SHUTDOWN, "shutdown", .select = &options.operation},
        {FORCE, "force", .flag = &options.force},
        {'b', "brief", .flag = &options.brief},
        {'i', "interface", .text = &options.interface},
        {0, "format", .json = &options.json},
        {0},
    };

    options_read(&program, rows, argc, argv);
    if (options.operation == 0) {
        fputs(help, stdout);
        return CORE_TOOL_OK;
    }
    if (options.operation == RELOAD)
        printf("Reloading corosync.conf...\n");
    if (options.operation == KILL)
        printf("Killing node %" PRIu64 "\n", options.node_id);
    error = core_tool_connected("cfg", corosync_cfg_initialize(&connection.cfg, NULL));
    if (error != CS_OK)
        return core_tool_fail(error, "Cannot connect to corosync");
    return run(&connection, &options);
}
