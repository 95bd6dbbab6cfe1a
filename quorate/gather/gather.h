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
#include "common/probe/probe.h"
#include "quorate/logic/facts/facts.h"

#define CORE_PID_FILE Q_RUNDIR "/corosync.pid" /* remains after a crash */
#define DEVICE_PID_FILE Q_RUNDIR "/corosync-qdevice/corosync-qdevice.pid"
#define DEVICE_SOCKET Q_RUNDIR "/corosync-qdevice/corosync-qdevice.sock"

/* The probe gets this percentage of the timeout of gather(). */
#define GATHER_PROBE_PERCENT 75
/* With this timeout for gather(), the probe gets as much time as the device gives it. */
#define GATHER_FULL_PROBE_MS (SERVICES_PROBE_TIMEOUT_MS * 100 / GATHER_PROBE_PERCENT + 1)

enum gather_depth {
    /* Queries corosync, the device, the files and the services, but not the arbiter on this host. */
    GATHER_NODE,
    /* Queries the arbiter on this host as well. */
    GATHER_DAEMONS,
    /* Also checks the certificate stores, a test connection, and the files that a reboot would read. */
    GATHER_HOST,
    /* Like GATHER_HOST, but the forecast for the services is about the shutdown of one node. */
    GATHER_SHUTDOWN,
    /* Also finds out why a link or the connection to the arbiter is down, which takes some seconds more. */
    GATHER_THOROUGH
};

/*
 * Gathers the facts. Free them with gather_free(). Returns NULL and sets errno if it cannot allocate memory
 * or start a process. On repeated calls, expensive sources are read only once a minute, in the background.
 */
const struct facts *gather(uint64_t timeout_ms, enum gather_depth depth);
void gather_free(const struct facts *facts); /* NULL is allowed */

/*
 * Stops the helper process that gather() keeps between calls. Call it before forking a child that will call
 * gather().
 */
void gather_stop(void);

/*
 * Makes gather() record events too, for commands that keep running. facts->history then says which are new
 * since the previous call.
 */
void gather_follow_events(void);

/* Makes gather() read the service log into facts->service_history. */
void gather_follow_service_log(void);

/* Makes gather() keep the events that no longer fit in facts->history, in facts->history->evicted. */
void gather_keep_all_events(void);

/* Makes gather() read the log of the arbiter on this host into facts->arbiter_history. */
void gather_follow_arbiter_log(void);

/* Sets the node that GATHER_SHUTDOWN is about, as for can_stop_answer(). `word` is not copied. */
void gather_set_stopping_node(const char *word);

/* Returns whether to gather facts about a node. With a data directory, quorate looks only at that arbiter. */
static inline bool gather_wants_node(void)
{
    return arbiter_data_dir() == NULL;
}

/*
 * Each of the following functions queries one source, and fills in its part of the facts. A source's `state`
 * field is set last, because the process may be killed at any time.
 */
void gather_core(struct facts *facts);
void gather_device(struct facts *facts);
void gather_files(struct facts *facts);
void gather_certificate(struct facts *facts);
void gather_services(struct facts *facts);
void gather_recent_services(struct facts *facts); /* reuses a recent answer of the probe */
void gather_silenced(struct facts *facts);
/* Reads the event log. Call it in the main process, once the facts of corosync are known. */
void gather_history(struct facts *facts);
/* Queries the local arbiter. Call it in the main process, because it allocates the clusters on the heap. */
void gather_arbiter(struct facts *facts);
/* Reads the local arbiter's decision log. Call it in the main process, after gather_arbiter(). */
void gather_arbiter_history(struct facts *facts);

/*
 * A gatherer that can take seconds. It runs after those above, and may read their facts. It can write only to
 * `found`, because it may run in the background on a copy of the facts, of which nothing else is kept.
 */
typedef void slow_gatherer(const struct facts *facts, struct examination_facts *found);
slow_gatherer gather_stores, gather_boot, gather_route;
/* Finds upgrades and options that have not taken effect. gather_boot() calls it, to save a process. */
void gather_unapplied(const struct facts *facts, struct boot_facts *boot);

/*
 * Renews the probe's forecast of which services could fail over. It does nothing below GATHER_HOST. At that
 * depth it waits for the result only if `may_wait` is set and the forecast is not slow; at greater depths it
 * always waits. Except for a shutdown, a forecast that outlasts the wait finishes in the background.
 */
void gather_forecast(struct facts *facts, enum gather_depth depth, bool may_wait);

/* On Proxmox VE, sets *guest if the arbiter `host` has the MAC address of one of the guests. */
void gather_arbiter_guest(const char *host, const struct facts *facts, struct guest_facts *guest);

/* Returns the directory that has a file for each silenced check, in a static buffer. */
const char *gather_silenced_directory(void);

/*
 * Starts the process that records events, unless it is running. Waits up to `timeout_ms` until it is ready.
 */
void gather_keep_recording(uint64_t timeout_ms);

/*
 * Returns whether the ring's key file has changed since corosync read it. After a reload, only our device
 * knows when that was, so without our device the result is then false.
 */
bool gather_key_has_changed(const struct facts *facts);

/*
 * Asks corosync's program whether it encrypts if corosync.conf does not say. That is the running program,
 * which only root may run, or else the installed one.
 */
enum encryption gather_default_encryption(void);

/* Returns whether the running device's options name certificates other than the usual ones. */
bool gather_device_has_own_store(void);

/* Returns whether a file for this unit in /etc/systemd/system has a line that begins with `key`. */
bool gather_unit_overrides(const char *unit, const char *key);

/* Appends to `conditions` the entries of the array "conditions" in a daemon's JSON status. */
void gather_conditions(const json_t *status, struct conditions_facts *conditions);

/* Reads the values from the text of a corosync.conf into `file`, which starts out zeroed. */
void gather_conf_values(const void *text, size_t size, struct config_file_facts *file);

/* Finds the interfaces for the addresses in a cmap text such as "r(0) ip(10.1.0.1) r(1) ip(10.2.0.1) ". */
void gather_interfaces(const char *addresses, struct core_facts *core);

#endif
