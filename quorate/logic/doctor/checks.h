/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The doctor's checks. Each one returns true if it has found something, and then fills in the texts of the
 * finding, which start empty. The name and severity come from the table in findings.c, though a check may
 * change the severity. A check of nodes, services or clusters is called once for each, with f->subject set.
 * A check of a file names its subject itself.
 */
#ifndef QUORATE_QUORATE_CHECKS_H
#define QUORATE_QUORATE_CHECKS_H

#include <stdio.h>

#include "common/base/condition_code.h"
#include "quorate/logic/doctor/finding.h"

/* The remedy for all findings about a node that keeps the vote while the arbiter is unreachable. */
#define DO_NOT_RESTART                                                                                       \
    "While the arbiter is away, do not reboot this node, or restart corosync or corosync-qdevice on it: it " \
    "would lose the vote."

/* The remedy for a daemon that works, but has too many callers to answer this one. */
#define ASK_LESS_OFTEN                                                                                       \
    "Try again, perhaps with a longer --timeout. If this persists, run fewer status commands at once."

typedef bool check_function(const struct facts *facts, struct finding *f);

/* The reason why a check no longer reports a finding. */
enum absence {
    ABSENCE_UNKNOWN, /* the check lacks its input, or another finding hides this one */
    ABSENCE_FIXED,
    ABSENCE_REMOVED /* the subject is gone, or the finding is silenced */
};

/* Says why a finding about this service has gone. It is fixed only if the service is known to work. */
enum absence absence_of_service(const struct facts *facts, enum check_id check, const char *name);

/* Turns a daemon's condition into a finding, with its name and severity. */
bool check_condition(const struct facts *facts, enum daemon_id daemon,
                     const struct condition_facts *condition, struct finding *f);
check_function check_arbiter_on_node, check_different_arbiters, check_second_arbiter, check_neighbour_absent,
    check_neighbour_disk, check_unequal_tokens, check_node_lists_differ, check_quorum_settings_differ,
    check_short_timeout, check_unproven, check_corosync_boot, check_pacemaker_boot, check_host_name,
    check_purge_interrupted, check_not_examined;
bool check_boot(const struct facts *facts, enum boot_problem problem, uint32_t index, struct finding *f);
/* checks_quorum.c */
check_function check_two_node_with_device, check_two_node_with_more_nodes, check_corosync, check_no_quorum,
    check_removed_node, check_even_without_device, check_odd_with_ffsplit, check_unequal_votes;
/* Adds to the remedy the advice to run `quorate confirm-off`, and says when that is safe. */
void say_way_out(const struct facts *facts, struct finding *f);
/* Adds how to move the vote from stale `winners` to `newer`. `waits` says whether stale nodes wait. */
void say_how_to_move_vote(struct words winners, struct words newer, bool waits, struct finding *f);
/*
 * Begins the remedy with the advice to run `quorate leave`, if all nodes are present and the cluster is
 * better off without its arbiter.
 */
void say_to_leave(const struct facts *facts, struct finding *f);
/* missing.c */
check_function check_node_missing;
/* checks_device.c */
check_function check_certificate_expired, check_certificate_expiry, check_device, check_device_boot,
    check_arbiter, check_neighbour_device;
void say_how_to_enrol(const struct facts *facts, struct finding *f);
/* checks_certificates.c */
check_function check_node_store, check_arbiter_store, check_arbiter_access, check_private_keys,
    check_arbiter_expiry, check_rollover, check_other_certificate, check_tls_off, check_test_connection,
    check_clock_offset;
/* Adds a repairable store's own advice to the remedy. */
void say_how_to_repair_store(const struct store_contents *contents, struct finding *f);
/* checks_arbiter.c */
check_function check_arbiter_boot, check_arbiter_daemon, check_clusters_vanished, check_clusters_without_vote,
    check_clusters_split, check_clusters_degraded, check_arbiter_etcd, check_arbiter_group;
/* checks_network.c */
check_function check_link_one_way, check_link_unstable, check_packets_lost, check_latency, check_packet_size,
    check_shared_interface, check_arbiter_network;
/* checks_notify.c */
check_function check_notify_sender, check_notify_failing, check_notify_ignored;
/* checks_history.c */
check_function check_quorum_losses, check_vote_losses, check_reset;
/* checks_host.c */
check_function check_pauses, check_clock_behind, check_clock;
/* checks_proxmox.c */
check_function check_proxmox_file, check_proxmox_value, check_proxmox_lock, check_proxmox_order,
    check_arbiter_in_guest;
/* checks_services.c */
check_function check_services_unknown, check_may_be_stale, check_stale_wait_inactive,
    check_stale_wait_advised, check_takeover_unknown, check_takeover_pending, check_no_fencing,
    check_no_fence_device, check_sbd_watchdog, check_sbd_fence_wait, check_sbd_disk, check_ha_watchdog;
check_function check_quorum_ignored, check_leftover_node;
/*
 * Adds advice on how to set this token timeout. If the watchdog does not allow that timeout, says so instead.
 */
void say_longer_token(const struct facts *facts, uint32_t token_ms, struct finding *f);
/* Returns the lowest SBD_WATCHDOG_TIMEOUT that fits quorum.device.sync_timeout. */
uint32_t sbd_watchdog_s(uint32_t sync_timeout_ms);
/* Returns the lowest safe stonith-watchdog-timeout for Pacemaker with diskless SBD and a quorum device. */
uint32_t sbd_fence_wait_s(uint32_t sync_timeout_ms, uint32_t watchdog_s);
/* checks_node.c */
check_function check_change_unfinished, check_change, check_loopback_address, check_link_down, check_one_link,
    check_file_not_read, check_files_differ, check_not_encrypted, check_key_file, check_priority,
    check_memory_not_locked;
/* checks_outages.c */
check_function check_service_down, check_service_pending, check_service_stopped, check_service_failing,
    check_node_unavailable, check_maintenance, check_cannot_fence, check_fence_device_failed;
/* Returns whether the manager has failed to fence the node, so that the doctor advises switching it off. */
bool node_is_unfenced(const struct facts *facts, const struct node_facts *node);
/* Adds advice on how to tell Pacemaker that `node` is off, with a warning about the danger of doing so. */
void say_how_to_fence(const char *node, struct finding *f);
/* replication.c */
check_function check_replication;
/* takeover.c */
check_function check_no_takeover, check_remote_service;

/* ---- after all checks (guard.h) ---- */

/*
 * Adds the condition, if there is one, to the marked findings and to their notifications. The list must be
 * sorted, because only the first marked finding gets the reasons, and the status may show no other.
 */
void guard_takeovers(const struct facts *facts, struct finding *list, unsigned count);

#endif
