/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the configuration of Proxmox VE says about its HA guests. It is read from /etc/pve at each call, into
 * JSON objects.
 */
#ifndef QUORATE_PROBE_GUESTS_H
#define QUORATE_PROBE_GUESTS_H

#include "probe/answer.h"
#include "probe/forecast.h"

/*
 * Adds an issue for each HA guest that is tied to its node. Pass the probe's answer as `state`. It must
 * already have "nodes" and "services".
 */
forecast_function guests_forecast;

/* Returns whether HA's shutdown policy is "migrate". Under any other policy, a shutdown stops the guests. */
bool guests_migrate_at_shutdown(void);

/*
 * Returns the name of the storage that runs on the nodes themselves, or NULL if the files show none. A
 * cluster that only uses the Ceph of other machines has no ceph.conf in /etc/pve.
 */
const char *guests_node_storage(void);

/*
 * Reads a file with sections, such as storage.cfg, into a new object: {ID: {"type": TYPE, KEY: VALUE}}. It is
 * empty if the file is missing.
 */
json_t *guests_read_sections(const char *path);

/*
 * Returns the node to which a job of replication.cfg copies a guest that is on `node`. If the guest has moved
 * to the job's target, the job runs in reverse. Returns NULL if the job is disabled or being removed.
 */
const char *guests_job_target(const json_t *job, const char *node);

/* Returns the string under `key`, or "" if there is none. */
static inline const char *text(const json_t *object, const char *key)
{
    const char *value = json_string_value(json_object_get(object, key));

    return value != NULL ? value : "";
}

static inline bool has(const json_t *object, const char *key, const char *value)
{
    return strcmp(text(object, key), value) == 0;
}

/* Returns the ID in a name: "100" for "vm:100". */
static inline const char *guest_id(const char *name)
{
    return name + strcspn(name, "0123456789");
}

#endif
