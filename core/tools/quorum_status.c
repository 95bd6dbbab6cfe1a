/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/tools/quorum_status.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/array.h"
#include "common/control/json.h"
#include "common/os/clock.h"
#include "common/os/terminal.h"
#include "core/tools/nodes.h"
#include "core/tools/tool.h"

/* ---- reading ---- */

static void on_quorum(quorum_handle_t handle, uint32_t quorate, struct quorum_ring_id ring_id, uint32_t count,
                      const uint32_t *members)
{
    const void *context;
    struct quorum_status *status;

    if (quorum_context_get(handle, &context) != CS_OK)
        return;
    status = (struct quorum_status *)context;
    free(status->members);
    status->members = calloc(count, sizeof(*status->members));
    status->member_count = status->members == NULL ? 0 : count;
    status->quorate = quorate != 0;
    status->ring_id = ring_id;
    status->known = true;
    for (size_t i = 0; i < status->member_count; i++)
        status->members[i].node_id = members[i];
}

bool quorum_connect(struct quorum_connection *connection)
{
    quorum_model_v1_data_t model = {.model = QUORUM_MODEL_V1, .quorum_notify_fn = on_quorum};
    uint32_t type;
    cs_error_t error;

    error = core_tool_connected("cmap", cmap_initialize(&connection->cmap));
    if (error != CS_OK) {
        /*
         * Keep this wording. pcs concludes that the node is stopped only if this sentence is the whole
         * output.
         */
        fputs("Cannot initialize CMAP service\n", stderr);
        terminal_hint("%s", core_tool_meaning(error));
        return false;
    }
    if ((error = core_tool_connected("cfg", corosync_cfg_initialize(&connection->cfg, NULL))) != CS_OK ||
        (error = corosync_cfg_local_get(connection->cfg, &connection->own_id)) != CS_OK)
        core_tool_fail(error, "Cannot connect to corosync's cfg service");
    else if ((error = core_tool_connected(
                  "quorum", quorum_model_initialize(&connection->quorum, QUORUM_MODEL_V1,
                                                    (quorum_model_data_t *)&model, &type, NULL))) != CS_OK)
        core_tool_fail(error, "Cannot connect to corosync's quorum service");
    else if (cmap_get_string(connection->cmap, "quorum.provider", &connection->provider) != CS_OK)
        fprintf(stderr, "This cluster counts no votes: the configuration has no quorum.provider\n");
    else if ((error = core_tool_connected("votequorum", votequorum_initialize(&connection->votes, NULL))) !=
             CS_OK)
        core_tool_fail(error, "Cannot connect to corosync's votequorum service");
    else
        return true;
    return false;
}

/*
 * Sets a member's name: its configured name, or else the name of its first address. With view->all_links,
 * appends its other links.
 */
static void read_name(struct quorum_connection *connection, const struct quorum_view *view,
                      struct quorum_member *member)
{
    struct node_addresses addresses = {.count = 0};
    size_t length = 0;
    bool named = !view->numeric &&
                 node_name_get(connection->cmap, member->node_id, member->name, sizeof(member->name));

    if (named && !view->all_links)
        return;
    node_addresses_get(connection->cfg, member->node_id, view->numeric, &addresses);
    if (named)
        length = strlen(member->name);
    for (size_t i = named;
         i < addresses.count && (i == 0 || view->all_links) && length < sizeof(member->name); i++)
        length += (size_t)snprintf(member->name + length, sizeof(member->name) - length, "%s%s",
                                   i == 0 ? "" : ", ", addresses.text[i]);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct quorum_member *)a)->name, ((const struct quorum_member *)b)->name);
}

static int by_id(const void *a, const void *b)
{
    uint32_t x = ((const struct quorum_member *)a)->node_id, y = ((const struct quorum_member *)b)->node_id;

    return (x > y) - (x < y);
}

bool quorum_status_read(struct quorum_connection *connection, const struct quorum_view *view,
                        struct quorum_status *status)
{
    cs_error_t error = quorum_context_set(connection->quorum, status);

    status->known = false;
    while (error == CS_OK && !status->known)
        error = quorum_dispatch(connection->quorum, CS_DISPATCH_ONE);
    if (error == CS_OK)
        error = votequorum_getinfo(connection->votes, connection->own_id, &status->own);
    if (error != CS_OK) {
        core_tool_fail(error, "Cannot read the state of quorum");
        return false;
    }
    for (size_t i = 0; i < status->member_count; i++) {
        struct quorum_member *member = &status->members[i];

        /* The query can fail for a node that has just left. Show that node with no votes. */
        if (votequorum_getinfo(connection->votes, member->node_id, &member->info) != CS_OK)
            member->info = (struct votequorum_info){.node_id = member->node_id};
        read_name(connection, view, member);
    }
    if (view->order != QUORUM_AS_THEY_COME)
        qsort(status->members, status->member_count, sizeof(*status->members),
              view->order == QUORUM_BY_NAME ? by_name : by_id);
    return true;
}

/* ---- what it means ---- */

static const struct {
    unsigned flag;
    const char *word;
} flags[] = {{VOTEQUORUM_INFO_TWONODE, "2Node"},
             {VOTEQUORUM_INFO_QUORATE, "Quorate"},
             {VOTEQUORUM_INFO_WAIT_FOR_ALL, "WaitForAll"},
             {VOTEQUORUM_INFO_LAST_MAN_STANDING, "LastManStanding"},
             {VOTEQUORUM_INFO_AUTO_TIE_BREAKER, "AutoTieBreaker"},
             {VOTEQUORUM_INFO_ALLOW_DOWNSCALE, "AllowDownscale"},
             {VOTEQUORUM_INFO_QDEVICE_REGISTERED, "Qdevice"}};
#define FLAG_COUNT (ARRAY_COUNT(flags))

static bool has(const struct votequorum_info *info, unsigned flag)
{
    return (info->flags & flag) != 0;
}

static bool any_device(const struct quorum_status *status)
{
    for (size_t i = 0; i < status->member_count; i++) {
        if (has(&status->members[i].info, VOTEQUORUM_INFO_QDEVICE_REGISTERED))
            return true;
    }
    return false;
}

/* ---- text ---- */

static void node_id_text(const struct quorum_view *view, uint32_t node_id, char text[16])
{
    snprintf(text, 16, view->hexadecimal ? "0x%08" PRIx32 : "%" PRIu32, node_id);
}

static void print_member(const struct quorum_view *view, const struct quorum_member *member, bool with_device,
                         bool local)
{
    const struct votequorum_info *info = &member->info;
    char text[16];

    node_id_text(view, member->node_id, text);
    printf("%10s %10u ", text, info->node_votes);
    if (with_device && has(info, VOTEQUORUM_INFO_QDEVICE_REGISTERED)) {
        snprintf(text, sizeof(text), "%s,%s,%s", has(info, VOTEQUORUM_INFO_QDEVICE_ALIVE) ? "A" : "NA",
                 has(info, VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) ? "V" : "NV",
                 has(info, VOTEQUORUM_INFO_QDEVICE_MASTER_WINS) ? "MW" : "NMW");
        printf("%10s ", text);
    } else if (with_device) {
        printf("%10s ", "NR");
    }
    printf("%s%s\n", member->name, local ? " (local)" : "");
}

void quorum_members_print(const struct quorum_connection *connection, const struct quorum_view *view,
                          const struct quorum_status *status)
{
    bool device = any_device(status);
    bool column = device || view->device;
    char text[16];

    printf("\nMembership information\n----------------------\n    Nodeid      Votes %sName\n",
           column ? "   Qdevice " : "");
    for (size_t i = 0; i < status->member_count; i++)
        print_member(view, &status->members[i], column, status->members[i].node_id == connection->own_id);
    if (!device)
        return;
    node_id_text(view, VOTEQUORUM_QDEVICE_NODEID, text);
    if (has(&status->own, VOTEQUORUM_INFO_QDEVICE_CAST_VOTE))
        printf("%10s %10u %10s %s\n", text, status->own.qdevice_votes, "", status->own.qdevice_name);
    else
        printf("%10s %10u %10s %s (votes %u)\n", text, 0, "", status->own.qdevice_name,
               status->own.qdevice_votes);
}

void quorum_status_print(const struct quorum_connection *connection, const struct quorum_view *view,
                         const struct quorum_status *status)
{
    const struct votequorum_info *own = &status->own;
    time_t now = time(NULL);
    char text[32];

    strftime(text, sizeof(text), "%a %b %e %T %Y", localtime(&now));
    printf("Quorum information\n------------------\n");
    printf("Date:             %s\n", text);
    printf("Quorum provider:  %s\n", connection->provider);
    printf("Nodes:            %zu\n", status->member_count);
    node_id_text(view, connection->own_id, text);
    printf("Node ID:          %s\n", text);
    printf("Ring ID:          " CS_PRI_RING_ID "\n", status->ring_id.nodeid, status->ring_id.seq);
    printf("Quorate:          %s\n", status->quorate ? "Yes" : "No");
    printf("\nVotequorum information\n----------------------\n");
    printf("Expected votes:   %u\n", own->node_expected_votes);
    printf("Highest expected: %u\n", own->highest_expected);
    printf("Total votes:      %u\n", own->total_votes);
    printf("Quorum:           %u %s\n", own->quorum,
           has(own, VOTEQUORUM_INFO_QUORATE) ? " " : "Activity blocked");
    printf("Flags:            ");
    for (size_t i = 0; i < FLAG_COUNT; i++) {
        if (has(own, flags[i].flag))
            printf("%s ", flags[i].word);
    }
    printf("\n");
    quorum_members_print(connection, view, status);
}

/* ---- JSON ---- */

static json_t *member_json(const struct quorum_member *member, bool local)
{
    const struct votequorum_info *info = &member->info;
    json_t *device = json_null();
    json_t *object = json_object();

    if (has(info, VOTEQUORUM_INFO_QDEVICE_REGISTERED)) {
        device = json_object();
        q_json_set_bool(&device, "alive", has(info, VOTEQUORUM_INFO_QDEVICE_ALIVE));
        q_json_set_bool(&device, "vote", has(info, VOTEQUORUM_INFO_QDEVICE_CAST_VOTE));
        q_json_set_bool(&device, "master_wins", has(info, VOTEQUORUM_INFO_QDEVICE_MASTER_WINS));
    }
    q_json_set_integer(&object, "node_id", member->node_id);
    q_json_set_text(&object, "name", member->name);
    q_json_set_bool(&object, "local", local);
    q_json_set_integer(&object, "votes", info->node_votes);
    q_json_set(&object, "device", device);
    return object;
}

json_t *quorum_status_json(const struct quorum_connection *connection, const struct quorum_status *status)
{
    const struct votequorum_info *own = &status->own;
    json_t *words = json_array(), *nodes = json_array(), *device = json_null();
    struct wire_ring_id ring = {.node_id = status->ring_id.nodeid, .seq = status->ring_id.seq};
    char now[CLOCK_TEXT_SIZE];
    json_t *object = json_object();

    for (size_t i = 0; i < FLAG_COUNT; i++) {
        if (has(own, flags[i].flag))
            q_json_append(&words, json_string(flags[i].word));
    }
    for (size_t i = 0; i < status->member_count; i++)
        json_array_append_new(
            nodes, member_json(&status->members[i], status->members[i].node_id == connection->own_id));
    if (any_device(status)) {
        device = json_object();
        q_json_set_text(&device, "name", own->qdevice_name);
        q_json_set_integer(&device, "votes", own->qdevice_votes);
        q_json_set_bool(&device, "counted", has(own, VOTEQUORUM_INFO_QDEVICE_CAST_VOTE));
    }
    clock_text(clock_wall_ms(), now);
    q_json_set_integer(&object, "schema", 1);
    q_json_set_text(&object, "time", now);
    q_json_set_text(&object, "provider", connection->provider);
    q_json_set_integer(&object, "node_id", connection->own_id);
    q_json_set(&object, "ring", q_json_ring(ring));
    q_json_set_bool(&object, "quorate", status->quorate);
    q_json_set_integer(&object, "expected_votes", own->node_expected_votes);
    q_json_set_integer(&object, "highest_expected_votes", own->highest_expected);
    q_json_set_integer(&object, "total_votes", own->total_votes);
    q_json_set_integer(&object, "quorum", own->quorum);
    q_json_set(&object, "flags", words);
    q_json_set(&object, "nodes", nodes);
    q_json_set(&object, "device", device);
    return object;
}
