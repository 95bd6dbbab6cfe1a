/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Probes Proxmox VE. Its tools take a second to start, so this only reads files. The local guests are found
 * without /etc/pve, because they keep running while that file system is down.
 */
#include "probe/proxmox.h"

#include <glob.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/base/well_known.h"
#include "common/os/file.h"
#include "probe/answer.h"
#include "probe/forecast.h"
#include "probe/guests.h"
#include "probe/jobs.h"

/*
 * These files show running guests, and only root can create them. Proxmox itself looks for an abstract
 * socket, which any user could create.
 */
#define VM_FILES "/run/qemu-server/[0-9]*.pid"
#define CONTAINER_FILES "/sys/fs/cgroup/lxc/[0-9]*/cgroup.events"
#define HYBRID_CONTAINER_FILES "/sys/fs/cgroup/unified/lxc/[0-9]*/cgroup.events"

#define WATCHDOG_ARMED "/run/watchdog-mux.active"
#define WATCHDOG_S 60
/* The HA master counts as dead after this long. Normally, another node takes over after two minutes. */
#define MASTER_SILENT_S 180
/* pve-ha-lrm counts as dead after this long. With quorum, it writes its status every 5 to 10 s. */
#define LRM_SILENT_S 60

struct state {
    /* The parsed files .members, .vmlist and ha/manager_status. Each is NULL if its file is missing. */
    json_t *members, *guests, *ha;
    json_t *running_here, *reported_running; /* objects whose keys are guest IDs */
};

static struct unavailability why_unavailable(const struct state *state, const char *name);

/* ---- which guests run ---- */

#define ID_SIZE 16
#define ID "%15[0-9]"

/*
 * Returns a new object that says for each guest in .rrd whether it runs. In that file, pvestatd publishes
 * "pve-vm-9.0/ID:UPTIME:...", or "pve2.3-vm/..." before version 9.
 */
static json_t *find_reported_running(void)
{
    FILE *file = fopen(PROXMOX "/.rrd", "re");
    json_t *ids = json_object();
    char line[1024], kind[32], id[ID_SIZE], digit[2];

    if (file == NULL)
        return ids;
    while (fgets(line, sizeof(line), file) != NULL) {
        int count = sscanf(line, "%31[^/]/" ID ":%1[1-9]", kind, id, digit);

        if (count >= 2 && strstr(kind, "-vm") != NULL)
            json_object_set_new(ids, id, json_boolean(count == 3));
    }
    fclose(file);
    return ids;
}

/*
 * Returns whether a VM's PID file or a container's cgroup.events shows a live process. It is not enough that
 * the file exists, because it remains after a crash.
 */
static bool shows_process(const char *path)
{
    FILE *file = fopen(path, "re");
    bool is_alive;
    int number;

    if (file == NULL)
        return false;
    if (fscanf(file, "populated %1d", &number) == 1)
        is_alive = number == 1;
    else
        is_alive = fscanf(file, "%9d", &number) == 1 && number > 0 && kill(number, 0) == 0;
    fclose(file);
    return is_alive;
}

static json_t *find_running_here(void)
{
    json_t *ids = json_object();
    glob_t files = {0};
    char id[ID_SIZE];

    (void)glob(VM_FILES, 0, NULL, &files);
    (void)glob(CONTAINER_FILES, GLOB_APPEND, NULL, &files);
    (void)glob(HYBRID_CONTAINER_FILES, GLOB_APPEND, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        if (sscanf(files.gl_pathv[i], "%*[^0-9]" ID, id) == 1 && shows_process(files.gl_pathv[i]))
            json_object_set_new(ids, id, json_true());
    }
    globfree(&files);
    return ids;
}

/* Drops the guests that another node owns. During a live migration, a guest has a process on both nodes. */
static void drop_incoming(struct state *state)
{
    const char *id;
    json_t *guest;

    json_object_foreach(json_object_get(state->guests, "ids"), id, guest)
    {
        if (state->members != NULL && !has(state->members, "nodename", text(guest, "node")))
            json_object_del(state->running_here, id);
    }
}

static bool is_online(const struct state *state, const char *name)
{
    const json_t *node = json_object_get(json_object_get(state->members, "nodelist"), name);

    return json_integer_value(json_object_get(node, "online")) != 0;
}

/*
 * Returns whether the guest is seen to run. The HA state "started" is only the goal. The HA flag "running"
 * comes from a real check by the node's pve-ha-lrm, and is used if pvestatd has no data on the guest.
 */
static bool is_running(const struct state *state, const char *id, const json_t *ha)
{
    const char *node = text(json_object_get(json_object_get(state->guests, "ids"), id), "node");

    if (has(state->members, "nodename", node))
        return set_has(state->running_here, id);
    if (!is_online(state, node))
        return false;
    if (set_has(state->reported_running, id))
        return json_is_true(json_object_get(state->reported_running, id));
    return has(ha, "state", "started") && set_has(ha, "running") && why_unavailable(state, node).text == NULL;
}

/* Returns whether a guest that is not seen to run is known to be stopped, rather than in an unknown state. */
static bool is_seen_stopped(const struct state *state, const char *id, const char *node)
{
    return has(state->members, "nodename", node) ||
           (is_online(state, node) && set_has(state->reported_running, id));
}

/*
 * Adds the members "services", "disabled", "unseen" and "configured". A stopped guest is listed as disabled
 * even if HA should be running it. Such a guest also gets an issue from list_issues(), and the issue takes
 * precedence.
 */
static void describe_guests(const struct state *state, json_t *answer)
{
    json_t *services = json_array(), *configured = json_object(), *guest;
    json_t *disabled = json_array(), *unseen = json_array();
    const char *id;

    json_object_foreach(json_object_get(state->guests, "ids"), id, guest)
    {
        const char *node = text(guest, "node");
        const json_t *ha;
        char name[32];

        snprintf(name, sizeof(name), "%s:%s", has(guest, "type", "qemu") ? "vm" : "ct", id);
        answer_set(configured, name, "");
        ha = json_object_get(json_object_get(state->ha, "service_status"), name);
        if (is_running(state, id, ha) && set_has(json_object_get(state->members, "nodelist"), node))
            json_array_append_new(
                services, json_pack("{s:s, s:s, s:b}", "name", name, "node", node, "unmanaged", ha == NULL));
        else
            json_array_append_new(is_seen_stopped(state, id, node) ? disabled : unseen, json_string(name));
    }
    json_object_set_new(answer, "disabled", disabled);
    json_object_set_new(answer, "unseen", unseen);
    json_object_set_new(answer, "services", services);
    json_object_set_new(answer, "configured", configured);
}

/* ---- HA guests that do not work ---- */

/* Returns why an HA guest does not work, or NULL. A guest stays in "recovery" only if no node can take it. */
static const char *why_not_working(const struct state *state, const char *id, const json_t *ha)
{
    if (has(ha, "state", "recovery"))
        return "unplaced";
    /*
     * A running guest is unmanaged if it is missing from HA's state, or is in error there. All guests are
     * missing if the HA daemons have never run.
     */
    if (is_running(state, id, ha))
        return ha == NULL || has(ha, "state", "error") ? "unmanaged" : NULL;
    if (has(ha, "state", "error"))
        return "failed";
    if (has(ha, "state", "freeze") || set_has(state->ha, "disarm"))
        return "maybe_intended";
    return "starting";
}

/*
 * Lists the HA guests that do not work. The guests come from the configuration, because a guest appears in
 * HA's state only after a master has processed it.
 */
static json_t *list_issues(const struct state *state)
{
    json_t *issues = json_array(), *resources = guests_read_sections(PROXMOX "/ha/resources.cfg"), *wanted;
    const char *id;

    json_object_foreach(resources, id, wanted)
    {
        const char *cause;
        const json_t *ha;
        char name[32];

        if (has(wanted, "state", "stopped") || has(wanted, "state", "disabled") ||
            has(wanted, "state", "ignored"))
            continue;
        snprintf(name, sizeof(name), "%s:%s", text(wanted, "type"), id);
        ha = json_object_get(json_object_get(state->ha, "service_status"), name);
        cause = why_not_working(state, id, ha);
        if (cause != NULL)
            issue_add(issues, name, cause, text(ha, "node"), false);
    }
    json_decref(resources);
    return issues;
}

/* ---- nodes ---- */

static bool uses_ha(const struct state *state)
{
    return json_object_size(json_object_get(state->ha, "service_status")) > 0;
}

static json_t *read_lrm_status(const char *name)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), PROXMOX "/nodes/%s/lrm_status", name);
    return q_json_parse_file(path);
}

/* Returns whether an active HA guest names this node under `key`, which is "node" (its owner) or "target". */
static bool has_ha_guest(const struct state *state, const char *key)
{
    const char *name;
    json_t *guest;

    json_object_foreach(json_object_get(state->ha, "service_status"), name, guest)
    {
        bool is_left_alone =
            has(guest, "state", "stopped") || has(guest, "state", "freeze") || has(guest, "state", "error");

        if (has(guest, key, text(state->members, "nodename")) && !is_left_alone)
            return true;
    }
    return false;
}

/*
 * Returns whether the watchdog would reset this node on a loss of quorum. Both the HA master and an active
 * pve-ha-lrm arm the watchdog, but the master disarms it when it loses quorum. So only pve-ha-lrm matters.
 */
static bool would_be_reset(const struct state *state)
{
    json_t *lrm = read_lrm_status(text(state->members, "nodename"));
    bool is_idle = has(lrm, "state", "wait_for_agent_lock");

    if (has(lrm, "state", "maintenance"))
        is_idle = !has_ha_guest(state, "node") && !has_ha_guest(state, "target");
    json_decref(lrm);
    return !is_idle && access(WATCHDOG_ARMED, F_OK) == 0;
}

/* Says why the node cannot take guests. */
static struct unavailability why_unavailable(const struct state *state, const char *name)
{
    struct unavailability why = {0};
    json_t *lrm;

    if (!is_online(state, name))
        return (struct unavailability){"is offline in Proxmox VE", NULL};
    if (!uses_ha(state))
        return why;
    lrm = read_lrm_status(name);
    if (has(lrm, "mode", "maintenance"))
        why = (struct unavailability){"is in maintenance mode", "maintenance"};
    else if (has(lrm, "mode", "disarm"))
        why = (struct unavailability){"has HA disarmed", NULL};
    else if (!has(lrm, "mode", "active") ||
             json_integer_value(json_object_get(lrm, "timestamp")) < time(NULL) - LRM_SILENT_S)
        why = (struct unavailability){"has no working pve-ha-lrm", "stopped"};
    json_decref(lrm);
    return why;
}

static json_t *list_nodes(const struct state *state)
{
    json_t *nodes = json_array(), *node;
    const char *name;

    json_object_foreach(json_object_get(state->members, "nodelist"), name, node)
    {
        struct unavailability why = why_unavailable(state, name);
        json_t *id = json_object_get(node, "id");
        json_t *object = json_object();

        q_json_set_text(&object, "name", name);
        if (id != NULL)
            q_json_set(&object, "id", json_incref(id));
        if (why.text != NULL)
            q_json_set_text(&object, "unavailable", why.text);
        if (why.reason != NULL)
            q_json_set_text(&object, "reason", why.reason);
        q_json_set_bool(&object, "offline", !is_online(state, name));
        if (has(json_object_get(state->ha, "node_status"), name, "fence"))
            q_json_set_bool(&object, "being_fenced", true);
        json_array_append_new(nodes, object);
    }
    return nodes;
}

/*
 * Returns this node's weight. An armed watchdog counts most, because without one the guests survive a loss of
 * quorum. Owning an HA guest counts next, and decides between two armed nodes. (The watchdog is also armed on
 * the target of a migration, and for minutes after the last HA guest has left.)
 */
static long long weigh(const struct state *state, bool is_armed)
{
    bool is_available = why_unavailable(state, text(state->members, "nodename")).text == NULL;
    long long count = (long long)json_object_size(state->running_here);

    if (!is_available && count == 0)
        return 0;
    return is_armed * WEIGHT_PRIORITY + has_ha_guest(state, "node") * WEIGHT_PRIMARY +
           count * WEIGHT_SERVICE + is_available * WEIGHT_AVAILABLE;
}

/* ---- the answer ---- */

static void describe_state(const struct state *state, json_t *answer)
{
    const json_t *written = json_object_get(state->ha, "timestamp");
    bool is_armed = would_be_reset(state);

    answer_set(answer, "manager", "Proxmox VE");
    json_object_set_new(answer, "weight", json_integer(weigh(state, is_armed)));
    answer_set(answer, "without_quorum", is_armed ? "reset" : "freeze");
    /* Report the watchdog even if it is not armed here: corosync's timeouts must suit it on every node. */
    if (is_armed || uses_ha(state))
        json_object_set_new(answer, "watchdog",
                            json_pack("{s:s, s:i}", "kind", "proxmox", "timeout_s", WATCHDOG_S));
    if (state->members == NULL || state->guests == NULL) {
        answer_set(answer, "problem", PROXMOX " cannot be read: pve-cluster is not running on this node.");
        json_object_set_new(answer, "stopped", json_true());
        return;
    }
    answer_set(answer, "node_storage", guests_node_storage());
    json_object_set_new(answer, "maintenance", json_boolean(set_has(state->ha, "disarm")));
    json_object_set_new(answer, "nodes", list_nodes(state));
    describe_guests(state, answer);
    json_object_set_new(answer, "issues", list_issues(state));
    if (!uses_ha(state))
        return;
    jobs_add_issues(text(state->members, "nodename"), json_object_get(state->guests, "ids"),
                    json_object_get(state->ha, "service_status"), json_object_get(answer, "issues"));
    json_object_set_new(answer, "shutdown_waits", json_boolean(guests_migrate_at_shutdown()));
    forecast_describe(answer, 0, guests_forecast, answer);
    if (written != NULL && json_integer_value(written) < time(NULL) - MASTER_SILENT_S)
        answer_set(answer, "forecast_problem", "HA has no working master (pve-ha-crm).");
}

bool proxmox_describe(json_t *answer)
{
    struct state state;

    /*
     * Look only for the directory, which counts as present unless the error is ENOENT. It is empty while
     * pve-cluster is stopped, and gives ENOTCONN after pve-cluster has crashed.
     */
    if (!file_may_exist(PROXMOX))
        return false;
    state = (struct state){.members = q_json_parse_file(PROXMOX "/.members"),
                           .guests = q_json_parse_file(PROXMOX "/.vmlist"),
                           .ha = q_json_parse_file(PROXMOX "/ha/manager_status"),
                           .running_here = find_running_here(),
                           .reported_running = find_reported_running()};
    drop_incoming(&state);
    describe_state(&state, answer);
    json_decref(state.members);
    json_decref(state.guests);
    json_decref(state.ha);
    json_decref(state.running_here);
    json_decref(state.reported_running);
    return true;
}
