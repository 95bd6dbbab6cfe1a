/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds what ties an HA guest of Proxmox VE to its node. Proxmox has no tool to ask, so this evaluates only
 * the simple cases, and reports the others as doubts. A set of nodes is a bit mask, indexed like "nodes" in
 * the probe's answer.
 */
#include "probe/guests.h"

#include <glob.h>
#include <limits.h>

#include "common/base/services_report.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "common/os/file.h"
#include "probe/answer.h"
#include "probe/forecast.h"

/* The type drbd may count as shared only because guests_node_storage() reports it. */
#define SHARED_STORAGE "nfs cifs rbd cephfs glusterfs iscsi iscsidirect zfs drbd"
#define LOCAL_STORAGE "dir lvm lvmthin zfspool btrfs"
#define DISKS "ide sata scsi virtio efidisk tpmstate rootfs mp hookscript"
#define DEVICES "hostpci usb dev parallel serial virtiofs args cicustom lxc.mount.entry"

struct cluster {
    json_t *nodes;
    json_t *resources, *groups, *rules, *storage, *replication;
};

struct guest {
    const char *name, *node;
    /* The nodes to which HA might move the guest. HA ignores storage when it chooses. */
    uint64_t targets;
    uint64_t has_disks; /* the nodes that can reach all of the guest's disks */
    /*
     * If the guest has a setting that we cannot evaluate, and that may tie it to its node, this is the cause
     * to report. Otherwise it is NULL.
     */
    const char *doubt;
};

json_t *guests_read_sections(const char *path)
{
    json_t *sections = json_object(), *section = NULL;
    struct q_buf file = {0};
    char *rest = file_read_path(path, &file) ? (char *)file.data : NULL;

    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        char key[64], id[256];
        int value = 0;

        if (sscanf(line, "%63[a-z0-9_-]: %255s", key, id) == 2) {
            json_object_set_new(sections, id, json_pack("{s:s}", "type", key));
            section = json_object_get(sections, id);
        } else if (sscanf(line, " %63s %n", key, &value) == 1) {
            answer_set(section, key, line + value);
        }
    }
    q_buf_fini(&file);
    return sections;
}

/* Returns whether the flag is on. It may be written without a value. */
static bool has_flag(const json_t *section, const char *key)
{
    return set_has(section, key) && text(section, key)[0] != '0';
}

/* Returns the available nodes in this list, or all of them for NULL. */
static uint64_t nodes_in(const struct cluster *cluster, const char *list)
{
    uint64_t nodes = 0;

    for (size_t i = 0; i < json_array_size(cluster->nodes) && i < SERVICES_NODES_MAX; i++) {
        const json_t *node = json_array_get(cluster->nodes, i);

        if (!set_has(node, "unavailable") && (list == NULL || list_has(list, text(node, "name"))))
            nodes |= UINT64_C(1) << i;
    }
    return nodes;
}

/* ---- groups and rules ---- */

/*
 * Narrows guest->targets to the nodes of an HA group or rule. If none of those nodes is a target and the rule
 * is not strict, HA falls back on the other nodes, so the targets stay as they are.
 */
static void apply_affinity(const struct cluster *cluster, const json_t *rule, struct guest *guest)
{
    uint64_t preferred = guest->targets & nodes_in(cluster, text(rule, "nodes"));

    if (preferred != 0 || has_flag(rule, "strict") || has_flag(rule, "restricted"))
        guest->targets = preferred;
}

static void apply_rules(const struct cluster *cluster, struct guest *guest)
{
    const json_t *resource = json_object_get(cluster->resources, guest_id(guest->name));
    const json_t *affinity = json_object_get(cluster->groups, text(resource, "group"));
    const char *id;
    json_t *rule;

    json_object_foreach(cluster->rules, id, rule)
    {
        if (has_flag(rule, "disable") || !list_has(text(rule, "resources"), guest_id(guest->name)))
            continue;
        if (affinity == NULL && has(rule, "type", "node-affinity") && !has(rule, "affinity", "negative"))
            affinity = rule;
        else
            guest->doubt = "maybe_rule";
    }
    apply_affinity(cluster, affinity, guest);
}

/* ---- disks and devices ---- */

/* Returns whether this node has an OSD or a monitor of cephadm, which leaves no trace in /etc/pve. */
static bool has_cephadm(void)
{
    glob_t found = {0};
    bool is_found = glob("/var/lib/ceph/*-*-*/{osd,mon}.*", GLOB_BRACE, NULL, &found) == 0;

    globfree(&found);
    return is_found;
}

const char *guests_node_storage(void)
{
    json_t *storages = guests_read_sections(PROXMOX "/storage.cfg"), *storage;
    bool has_drbd = false;
    const char *id;

    json_object_foreach(storages, id, storage)
    {
        has_drbd |= has(storage, "type", "drbd");
    }
    json_decref(storages);
    if (file_may_exist(PROXMOX "/ceph.conf") || has_cephadm())
        return has_drbd ? "Ceph and DRBD" : "Ceph";
    return has_drbd ? "DRBD" : NULL;
}

const char *guests_job_target(const json_t *job, const char *node)
{
    if (has_flag(job, "disable") || set_has(job, "remove_job"))
        return NULL;
    return text(job, has(job, "target", node) ? "source" : "target");
}

/* Returns the available nodes to which the guest is replicated. */
static uint64_t replicas_of(const struct cluster *cluster, const struct guest *guest)
{
    uint64_t nodes = 0;
    const char *id;
    json_t *job;

    json_object_foreach(cluster->replication, id, job)
    {
        if (atol(id) == atol(guest_id(guest->name)) && guests_job_target(job, guest->node) != NULL)
            nodes |= nodes_in(cluster, guests_job_target(job, guest->node));
    }
    return nodes;
}

/*
 * Removes the nodes that cannot reach this disk from guest->has_disks, or sets guest->doubt if that is
 * uncertain. `disk` is "STORAGE:VOLUME", a path or "none", followed by ",OPTION=VALUE,...".
 */
static void apply_disk(const struct cluster *cluster, const char *disk, struct guest *guest)
{
    const json_t *storage;
    const char *type;
    char id[256];

    snprintf(id, sizeof(id), "%.*s", (int)strcspn(disk, ":"), disk);
    storage = json_object_get(cluster->storage, id);
    type = text(storage, "type");
    if (storage == NULL) {
        if (strncmp(disk, "none,", strlen("none,")) != 0 && !list_has(disk, "shared=1"))
            guest->doubt = "maybe_local";
        return;
    }
    if (set_has(storage, "nodes"))
        guest->has_disks &= nodes_in(cluster, text(storage, "nodes"));
    if (has_flag(storage, "disable"))
        guest->has_disks = 0;
    if (has_flag(storage, "shared") || list_has(SHARED_STORAGE, type))
        return;
    if (strcmp(type, "zfspool") == 0 && !list_has(disk, "replicate=0"))
        guest->has_disks &= replicas_of(cluster, guest);
    else if (list_has(LOCAL_STORAGE, type) && !list_has(disk, "media=cdrom") &&
             strstr(disk, ":snippets/") == NULL)
        guest->has_disks = 0;
    else /* other nodes may have a copy of an ISO image or a script */
        guest->doubt = "maybe_local";
}

/*
 * Reads the guest's disks and devices from its configuration. Pending changes count, because a start applies
 * them. Reading stops at the first other section, such as a snapshot.
 */
static void apply_configuration(const struct cluster *cluster, struct guest *guest)
{
    char path[PATH_MAX], *rest = NULL;
    struct q_buf file = {0};

    snprintf(path, sizeof(path), PROXMOX "/nodes/%s/%s/%s.conf", guest->node,
             guest->name[0] == 'v' ? "qemu-server" : "lxc", guest_id(guest->name));
    if (file_read_path(path, &file))
        rest = (char *)file.data;
    else
        guest->doubt = "maybe_local";
    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        char key[32], value[1024];

        if (line[0] == '[' && strcasestr(line, "pending]") == NULL)
            break;
        if (sscanf(line, "%31[a-z.]%*[0-9:] %1023s", key, value) != 2)
            continue;
        if (list_has(DISKS, key))
            apply_disk(cluster, value, guest);
        else if (list_has(DEVICES, key) && !list_has(value, "spice") && !list_has(value, "socket"))
            guest->doubt = "maybe_local";
    }
    q_buf_fini(&file);
}

/* ---- the forecast ---- */

/*
 * Returns the cause that keeps the guest from moving to another node. Returns NULL if the guest can move, or
 * if there is no other node. Pass `is_stopped_first` if HA would stop the guest instead of moving it.
 */
static const char *find_blocker(const struct cluster *cluster, const char *name, const char *node,
                                bool is_stopped_first)
{
    uint64_t others = nodes_in(cluster, NULL) & ~nodes_in(cluster, node);
    struct guest guest = {.name = name, .node = node, .targets = others, .has_disks = others};

    if (others == 0)
        return NULL;
    apply_rules(cluster, &guest);
    apply_configuration(cluster, &guest);
    if (guest.targets == 0)
        return "rule";
    if ((guest.targets & guest.has_disks) == 0)
        return "storage";
    if (is_stopped_first)
        return "policy";
    return (guest.targets & ~guest.has_disks) != 0 ? "maybe_local" : guest.doubt;
}

bool guests_migrate_at_shutdown(void)
{
    struct q_buf file = {0};
    bool migrates = file_read_path(PROXMOX "/datacenter.cfg", &file) &&
                    text_has_setting((const char *)q_buf_bytes(&file), "ha:", "shutdown_policy=migrate");

    q_buf_fini(&file);
    return migrates;
}

const char *guests_forecast(const void *answer, json_t *issues)
{
    const struct cluster cluster = {.nodes = json_object_get(answer, "nodes"),
                                    .resources = guests_read_sections(PROXMOX "/ha/resources.cfg"),
                                    .groups = guests_read_sections(PROXMOX "/ha/groups.cfg"),
                                    .rules = guests_read_sections(PROXMOX "/ha/rules.cfg"),
                                    .storage = guests_read_sections(PROXMOX "/storage.cfg"),
                                    .replication = guests_read_sections(PROXMOX "/replication.cfg")};
    bool is_stopped_first = forecast_is_for("shutdown") && !guests_migrate_at_shutdown();
    json_t *service;
    size_t i;

    json_array_foreach(json_object_get(answer, "services"), i, service)
    {
        const char *name = text(service, "name"), *node = text(service, "node"), *cause;

        if (json_is_true(json_object_get(service, "unmanaged")))
            continue;
        cause = find_blocker(&cluster, name, node, is_stopped_first);
        if (cause != NULL)
            issue_add(issues, name, cause, node, false);
    }
    json_decref(cluster.resources);
    json_decref(cluster.groups);
    json_decref(cluster.rules);
    json_decref(cluster.storage);
    json_decref(cluster.replication);
    return NULL;
}
