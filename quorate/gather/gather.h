/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gathers the facts about this host. All sources are queried in parallel, each by its own process and with a
 * time limit. A daemon or disk that hangs is therefore reported, and blocks nothing else. It changes no
 * configuration, but writes the event log, the notes of boot.c, and the services probe's latest answer.
 */
#ifndef QUORATE_QUORATE_GATHER_GATHER_H
#define QUORATE_QUORATE_GATHER_GATHER_H

#include <jansson.h>

#include "common/os/arbiter_paths.h"
#include "quorate/logic/facts/facts.h"

#define CORE_PID_FILE Q_RUNDIR "/corosync.pid" /* a crash leaves it behind */
#define DEVICE_PID_FILE Q_RUNDIR "/corosync-qdevice/corosync-qdevice.pid"
#define DEVICE_SOCKET Q_RUNDIR "/corosync-qdevice/corosync-qdevice.sock"

enum gather_depth {
    GATHER_NODE,    /* not the clusters of the arbiter on this host */
    GATHER_DAEMONS, /* those too */
    GATHER_HOST, /* what "healthy" needs: also the certificates, a test connection, and what a reboot reads */
    GATHER_SHUTDOWN, /* the same, but the forecast for the services is of a shutdown, not of a failure */
    GATHER_THOROUGH  /* also why a link or the connection is down: some seconds more */
};

/*
 * Gathers the facts, which gather_free frees. Returns NULL, with errno, without memory or processes. On
 * repeated calls, expensive sources are read only once a minute, in the background.
 */
const struct facts *gather(uint64_t timeout_ms, enum gather_depth depth);
void gather_free(const struct facts *facts); /* NULL is allowed */

/* Ends the process that gather() keeps for its next call. Call it before a fork whose child gathers. */
void gather_stop(void);

/*
 * Makes gather() record events too, for commands that keep running. facts->history then says which are new
 * since the previous call.
 */
void gather_follow_events(void);

/* Makes gather() read the service log into facts->service_history. */
void gather_follow_service_log(void);

/* Makes gather() keep the events that are too old for facts->history in its member `evicted`. */
void gather_keep_all_events(void);

/* Makes gather() read the log of the arbiter on this host into facts->arbiter_history. */
void gather_follow_arbiter_log(void);

/* Returns false with a data directory: quorate is then about that arbiter only, even on a node. */
static inline bool gather_wants_node(void)
{
    return arbiter_data_dir() == NULL;
}

/* Queries one source each, and fills in its facts, the state last. */
void gather_core(struct facts *facts);
void gather_device(struct facts *facts);
void gather_files(struct facts *facts);
void gather_certificate(struct facts *facts);
void gather_stores(struct facts *facts); /* after the core, the files and the arbiter */
void gather_services(struct facts *facts);
void gather_recent_services(struct facts *facts); /* runs the probe only if nobody else has lately */
void gather_boot(struct facts *facts);            /* after the daemons and the files */
void gather_route(struct facts *facts);
void gather_silenced(struct facts *facts);
void gather_history(struct facts *facts); /* in the process itself, after the core */
void gather_arbiter(struct facts *facts); /* in the process itself, since its clusters are on the heap */
void gather_arbiter_history(struct facts *facts); /* in the process itself, after the arbiter */

/* Renews the probe's forecast as far as `depth` needs it: now if `may_wait`, or else for a later call. */
void gather_forecast(struct facts *facts, enum gather_depth depth, bool may_wait);

/* Sets facts->tested.guest on Proxmox VE, if this arbiter is on our subnet with a guest's MAC address. */
void gather_arbiter_guest(const char *host, struct facts *facts);

/* Returns the directory that has a file for each silenced check, in a static buffer. */
const char *gather_silenced_directory(void);

/* Starts the process that records events, unless it is running. Waits so long for it to be ready. */
void gather_keep_recording(uint64_t timeout_ms);

/*
 * Returns whether the ring's key file has changed since corosync read it. Once corosync has reloaded, this is
 * known only while our device runs; otherwise it is false.
 */
bool gather_key_has_changed(const struct facts *facts);

/* Returns whether the running device's options name certificates other than the usual ones. */
bool gather_device_has_own_store(void);

/* Returns whether the administrator's own files for the unit have a line that begins with `key`. */
bool gather_unit_overrides(const char *unit, const char *key);

/* Adds the member "conditions" of a daemon's status. */
void gather_conditions(const json_t *status, struct conditions_facts *conditions);

/* Reads the values from the text of a corosync.conf into `file`, which starts out zeroed. */
void gather_conf_values(const void *text, size_t size, struct config_file_facts *file);

/* Finds the interfaces that have these addresses: "r(0) ip(10.1.0.1) r(1) ip(10.2.0.1) ". */
void gather_interfaces(const char *addresses, struct core_facts *core);

#endif
