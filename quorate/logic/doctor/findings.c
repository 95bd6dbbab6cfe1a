/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/findings.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/services.h"

#define CAUSES_MAX 4
/* An instance has at most this many ancestors: its resource, a group and a clone. */
#define PARENTS_MAX 3

const char *const severity_names[] = {"good", "advice", "warning", "problem"};

static check_function check_no_reserve, check_silenced_unknown;

/* All checks. A cause is listed before its effects. */
static const struct check {
    enum check_id id;
    const char *name;
    /* The check's function. If it is NULL, check_boot() is called with `boot` instead. */
    check_function *check;
    enum severity severity;
    enum subject_kind subject;
    enum boot_problem boot;
    enum cluster_state state; /* the check reports the clusters in this state */
    /* The sources that the check needs (enum need in facts.h). needs_of() adds the defaults. */
    unsigned needs;
    /* If one of these earlier checks has found something, this one would only repeat it, and is skipped. */
    enum check_id follows[CAUSES_MAX];
    /* The finding means that a vote is missing. It becomes a problem if this node has no vote to spare. */
    bool costs_vote;
    /* The remedy first suggests `quorate leave` if the number of nodes makes the arbiter harmful. */
    bool ends_with_leave;
} checks[] = {
    {CHECK_PURGE_INTERRUPTED, "purge_interrupted", check_purge_interrupted, .severity = SEVERITY_WARNING},
    {CHECK_TWO_NODE_WITH_DEVICE, "two_node_with_device", check_two_node_with_device,
     .severity = SEVERITY_PROBLEM},
    {CHECK_TWO_NODE_WITH_MORE_NODES, "two_node_with_more_nodes", check_two_node_with_more_nodes,
     SEVERITY_PROBLEM, .follows = {CHECK_TWO_NODE_WITH_DEVICE}},
    {CHECK_COROSYNC, "corosync", check_corosync, .severity = SEVERITY_PROBLEM},
    {CHECK_CHANGE_UNFINISHED, "change_unfinished", check_change_unfinished, .severity = SEVERITY_PROBLEM},
    {CHECK_CHANGE, "change", check_change, .severity = SEVERITY_WARNING},
    {CHECK_LOOPBACK_ADDRESS, "loopback_address", check_loopback_address, .severity = SEVERITY_PROBLEM},
    {CHECK_NO_QUORUM, "no_quorum", check_no_quorum, SEVERITY_PROBLEM, .follows = {CHECK_LOOPBACK_ADDRESS},
     .needs = NEEDS_QUORUM},
    {CHECK_SERVICE_DOWN, "service_down", check_service_down, SEVERITY_PROBLEM, .subject = SUBJECT_SERVICE},
    {CHECK_SERVICE_PENDING, "service_pending", check_service_pending, SEVERITY_WARNING,
     .subject = SUBJECT_SERVICE},
    {CHECK_MAINTENANCE, "maintenance", check_maintenance, SEVERITY_WARNING,
     .needs = NEEDS_PROBE | NEEDS_QUORUM},
    {CHECK_NODE_UNAVAILABLE, "node_unavailable", check_node_unavailable, SEVERITY_WARNING,
     .subject = SUBJECT_NODE, .follows = {CHECK_MAINTENANCE}, .needs = NEEDS_PROBE | NEEDS_QUORUM},
    {CHECK_CANNOT_FENCE, "cannot_fence", check_cannot_fence, SEVERITY_WARNING, .subject = SUBJECT_NODE,
     .needs = NEEDS_PROBE | NEEDS_QUORUM | NEEDS_FORECAST},
    {CHECK_DIFFERENT_ARBITERS, "different_arbiters", check_different_arbiters, SEVERITY_PROBLEM,
     .subject = SUBJECT_NODE, .needs = NEEDS_CONNECTION},
    {CHECK_SECOND_ARBITER, "second_arbiter", check_second_arbiter, SEVERITY_WARNING,
     .follows = {CHECK_DIFFERENT_ARBITERS}, .needs = NEEDS_CONNECTION | NEEDS_EXAMINATION},
    {CHECK_ARBITER_ON_NODE, "arbiter_on_node", check_arbiter_on_node, SEVERITY_WARNING,
     .subject = SUBJECT_NODE, .costs_vote = true, .needs = NEEDS_CONNECTION | NEEDS_ALL_NODES},
    {CHECK_ARBITER_IN_GUEST, "arbiter_in_guest", check_arbiter_in_guest, SEVERITY_WARNING,
     .needs = NEEDS_PROBE | NEEDS_CONNECTION | NEEDS_EXAMINATION},
    {CHECK_NEIGHBOUR_DISK, "neighbour_disk", check_neighbour_disk, SEVERITY_WARNING, .subject = SUBJECT_NODE,
     .costs_vote = true, .needs = NEEDS_CONNECTION},
    {CHECK_UNEQUAL_TOKENS, "unequal_tokens", check_unequal_tokens, SEVERITY_WARNING, .subject = SUBJECT_NODE,
     .needs = NEEDS_CONNECTION},
    {CHECK_UNEQUAL_VOTES, "unequal_votes", check_unequal_votes, .severity = SEVERITY_PROBLEM},
    {CHECK_DEVICE, "device", check_device, SEVERITY_WARNING,
     .follows = {CHECK_COROSYNC, CHECK_TWO_NODE_WITH_DEVICE, CHECK_CHANGE_UNFINISHED}, .costs_vote = true,
     .ends_with_leave = true, .needs = NEEDS_DEVICE},
    {CHECK_CLOCK_BEHIND, "clock_behind", check_clock_behind, SEVERITY_WARNING, .needs = NEEDS_CERTIFICATE},
    {CHECK_CERTIFICATE_EXPIRED, "certificate_expired", check_certificate_expired, SEVERITY_WARNING,
     .costs_vote = true, .needs = NEEDS_CERTIFICATE},
    {CHECK_ARBITER, "arbiter", check_arbiter, SEVERITY_WARNING, .follows = {CHECK_COROSYNC},
     .costs_vote = true, .ends_with_leave = true, .needs = NEEDS_CONNECTION},
    {CHECK_ARBITER_ACCESS, "arbiter_access", check_arbiter_access, SEVERITY_WARNING,
     .needs = NEEDS_ARBITER | NEEDS_EXAMINATION},
    {CHECK_ARBITER_STORE, "arbiter_store", check_arbiter_store, SEVERITY_WARNING, .subject = SUBJECT_FILE,
     .follows = {CHECK_PURGE_INTERRUPTED}, .needs = NEEDS_ARBITER | NEEDS_EXAMINATION},
    {CHECK_ARBITER_DAEMON, "arbiter_daemon", check_arbiter_daemon, SEVERITY_PROBLEM, .needs = NEEDS_ARBITER},
    {CHECK_ARBITER_ETCD, "arbiter_etcd", check_arbiter_etcd, SEVERITY_PROBLEM, .needs = NEEDS_ARBITER},
    {CHECK_CLUSTERS_VANISHED, "clusters_vanished", check_clusters_vanished, SEVERITY_PROBLEM,
     .subject = SUBJECT_CLUSTER, .state = CLUSTER_VANISHED},
    {CHECK_CLUSTERS_WITHOUT_VOTE, "clusters_without_vote", check_clusters_without_vote, SEVERITY_PROBLEM,
     .subject = SUBJECT_CLUSTER, .state = CLUSTER_WITHOUT_VOTE},
    {CHECK_MAY_BE_STALE, "may_be_stale", check_may_be_stale, SEVERITY_WARNING, .costs_vote = true,
     .needs = NEEDS_CONNECTION | NEEDS_QUORUM},
    {CHECK_NODE_MISSING, "node_missing", check_node_missing, SEVERITY_WARNING, .subject = SUBJECT_NODE,
     .follows = {CHECK_LOOPBACK_ADDRESS}, .costs_vote = true},
    {CHECK_REMOVED_NODE, "removed_node", check_removed_node, SEVERITY_WARNING, .costs_vote = true,
     .needs = NEEDS_CONNECTION | NEEDS_QUORUM},
    {CHECK_LEFTOVER_NODE, "leftover_node", check_leftover_node, SEVERITY_WARNING,
     .needs = NEEDS_CORE | NEEDS_PROBE},
    {CHECK_NODE_LISTS_DIFFER, "node_lists_differ", check_node_lists_differ, SEVERITY_WARNING,
     .follows = {CHECK_NO_QUORUM}, .needs = NEEDS_CONNECTION | NEEDS_ALL_NODES},
    {CHECK_QUORUM_SETTINGS_DIFFER, "quorum_settings_differ", check_quorum_settings_differ, SEVERITY_WARNING,
     .follows = {CHECK_TWO_NODE_WITH_DEVICE}, .needs = NEEDS_CONNECTION | NEEDS_ALL_NODES},
    {CHECK_NEIGHBOUR_DEVICE, "neighbour_device", check_neighbour_device, SEVERITY_WARNING,
     .subject = SUBJECT_NODE, .follows = {CHECK_DEVICE, CHECK_ARBITER}, .ends_with_leave = true},
    {CHECK_NEIGHBOUR_ABSENT, "neighbour_absent", check_neighbour_absent, SEVERITY_WARNING,
     .subject = SUBJECT_NODE, .follows = {CHECK_DIFFERENT_ARBITERS, CHECK_NEIGHBOUR_DEVICE},
     .needs = NEEDS_CONNECTION},
    {CHECK_EVEN_WITHOUT_DEVICE, "even_without_device", check_even_without_device, SEVERITY_ADVICE,
     .follows = {CHECK_TWO_NODE_WITH_DEVICE, CHECK_TWO_NODE_WITH_MORE_NODES}, .needs = NEEDS_ALL_NODES},
    {CHECK_NO_RESERVE, "no_reserve", check_no_reserve, SEVERITY_PROBLEM, .ends_with_leave = true,
     .needs = NEEDS_QUORUM},
    {CHECK_STALE_WAIT_INACTIVE, "stale_wait_inactive", check_stale_wait_inactive, SEVERITY_WARNING,
     .needs = NEEDS_CONNECTION},
    {CHECK_CERTIFICATE_EXPIRY, "certificate_expiry", check_certificate_expiry, SEVERITY_WARNING,
     .needs = NEEDS_CERTIFICATE},
    {CHECK_SHORT_TIMEOUT, "short_timeout", check_short_timeout, .severity = SEVERITY_WARNING},
    {CHECK_COROSYNC_BOOT, "corosync_boot", check_corosync_boot, SEVERITY_WARNING,
     .follows = {CHECK_NO_QUORUM}},
    {CHECK_DEVICE_BOOT, "device_boot", check_device_boot, SEVERITY_WARNING,
     .follows = {CHECK_COROSYNC, CHECK_NO_QUORUM}, .needs = NEEDS_DEVICE},
    {CHECK_ARBITER_BOOT, "arbiter_boot", check_arbiter_boot, SEVERITY_WARNING, .needs = NEEDS_ARBITER},
    {CHECK_NODE_STORE, "node_store", check_node_store, SEVERITY_WARNING, .subject = SUBJECT_FILE,
     .follows = {CHECK_DEVICE, CHECK_ARBITER}, .ends_with_leave = true, .needs = NEEDS_EXAMINATION},
    {CHECK_ARBITER_EXPIRY, "arbiter_expiry", check_arbiter_expiry, SEVERITY_WARNING,
     .needs = NEEDS_EXAMINATION | NEEDS_CONNECTION},
    {CHECK_TEST_CONNECTION, "test_connection", check_test_connection, SEVERITY_WARNING,
     .follows = {CHECK_DEVICE, CHECK_ARBITER, CHECK_CERTIFICATE_EXPIRED, CHECK_NODE_STORE},
     .needs = NEEDS_CONNECTION | NEEDS_EXAMINATION},
    {CHECK_LINK_ONE_WAY, "link_one_way", check_link_one_way, SEVERITY_WARNING, .subject = SUBJECT_NODE},
    {CHECK_LINK_DOWN, "link_down", check_link_down, SEVERITY_WARNING, .subject = SUBJECT_NODE},
    {CHECK_LINK_UNSTABLE, "link_unstable", check_link_unstable, SEVERITY_WARNING, .subject = SUBJECT_NODE},
    {CHECK_PACKETS_LOST, "packets_lost", check_packets_lost, .severity = SEVERITY_WARNING},
    {CHECK_LATENCY, "latency", check_latency, SEVERITY_WARNING, .needs = NEEDS_ALL_NODES},
    {CHECK_PACKET_SIZE, "packet_size", check_packet_size, SEVERITY_WARNING, .subject = SUBJECT_NODE},
    {CHECK_SBD_WATCHDOG, "sbd_watchdog", check_sbd_watchdog, SEVERITY_WARNING, .needs = NEEDS_PROBE},
    {CHECK_SBD_FENCE_WAIT, "sbd_fence_wait", check_sbd_fence_wait, SEVERITY_WARNING,
     .follows = {CHECK_SBD_WATCHDOG}, .needs = NEEDS_PROBE},
    {CHECK_HA_WATCHDOG, "ha_watchdog", check_ha_watchdog, SEVERITY_WARNING, .needs = NEEDS_PROBE},
    {CHECK_QUORUM_IGNORED, "quorum_ignored", check_quorum_ignored, SEVERITY_WARNING, .needs = NEEDS_PROBE},
    {CHECK_SERVICES_UNKNOWN, "services_unknown", check_services_unknown, SEVERITY_WARNING,
     .follows = {CHECK_COROSYNC, CHECK_SERVICE_DOWN, CHECK_SERVICE_PENDING}, .needs = NEEDS_PROBE},
    {CHECK_TAKEOVER_UNKNOWN, "takeover_unknown", check_takeover_unknown, SEVERITY_WARNING,
     .needs = NEEDS_PROBE | NEEDS_QUORUM | NEEDS_FORECAST},
    {CHECK_NO_FENCE_DEVICE, "no_fence_device", check_no_fence_device, SEVERITY_WARNING, .needs = NEEDS_PROBE},
    {CHECK_FENCE_DEVICE_FAILED, "fence_device_failed", check_fence_device_failed, SEVERITY_WARNING,
     .subject = SUBJECT_SERVICE},
    {CHECK_REPLICATION, "replication", check_replication, SEVERITY_WARNING, .subject = SUBJECT_SERVICE,
     .needs = NEEDS_FORECAST},
    {CHECK_NO_TAKEOVER, "no_takeover", check_no_takeover, SEVERITY_WARNING, .subject = SUBJECT_SERVICE,
     .follows = {CHECK_NODE_MISSING, CHECK_NO_FENCE_DEVICE, CHECK_MAINTENANCE, CHECK_NODE_UNAVAILABLE},
     .needs = NEEDS_FORECAST},
    {CHECK_SERVICE_STOPPED, "service_stopped", check_service_stopped, SEVERITY_WARNING,
     .subject = SUBJECT_SERVICE,
     .follows = {CHECK_NODE_MISSING, CHECK_MAINTENANCE, CHECK_NODE_UNAVAILABLE, CHECK_NO_TAKEOVER}},
    {CHECK_SERVICE_FAILING, "service_failing", check_service_failing, SEVERITY_WARNING,
     .subject = SUBJECT_SERVICE, .follows = {CHECK_SERVICE_DOWN}},
    {CHECK_REMOTE_SERVICE, "remote_service", check_remote_service, SEVERITY_WARNING,
     .subject = SUBJECT_SERVICE},
    {CHECK_PACEMAKER_BOOT, "pacemaker_boot", check_pacemaker_boot, SEVERITY_WARNING,
     .follows = {CHECK_COROSYNC, CHECK_NO_QUORUM}, .needs = NEEDS_PROBE},
    {CHECK_PROXMOX_FILE, "proxmox_file", check_proxmox_file, SEVERITY_WARNING,
     .follows = {CHECK_CHANGE_UNFINISHED, CHECK_CHANGE}, .needs = NEEDS_PROBE},
    {CHECK_PROXMOX_VALUE, "proxmox_value", check_proxmox_value, SEVERITY_WARNING, .needs = NEEDS_PROBE},
    {CHECK_PROXMOX_ORDER, "proxmox_order", check_proxmox_order, SEVERITY_WARNING, .needs = NEEDS_PROBE},
    {CHECK_PROXMOX_LOCK, "proxmox_lock", check_proxmox_lock, .severity = SEVERITY_ADVICE},
    {CHECK_CLUSTERS_SPLIT, "clusters_split", check_clusters_split, SEVERITY_WARNING,
     .subject = SUBJECT_CLUSTER, .state = CLUSTER_SPLIT},
    {CHECK_CLUSTERS_DEGRADED, "clusters_degraded", check_clusters_degraded, SEVERITY_WARNING,
     .subject = SUBJECT_CLUSTER, .state = CLUSTER_PARTLY},
    {CHECK_ARBITER_GROUP, "arbiter_group", check_arbiter_group, SEVERITY_WARNING, .needs = NEEDS_ARBITER},
    {CHECK_FILE_NOT_READ, "file_not_read", check_file_not_read, SEVERITY_WARNING,
     .follows = {CHECK_TWO_NODE_WITH_DEVICE, CHECK_CHANGE_UNFINISHED, CHECK_PROXMOX_FILE}},
    {CHECK_FILES_DIFFER, "files_differ", check_files_differ, SEVERITY_WARNING, .subject = SUBJECT_NODE,
     .follows = {CHECK_FILE_NOT_READ}},
    {CHECK_FILE_INVALID, "file_invalid", NULL, SEVERITY_WARNING, .follows = {CHECK_TWO_NODE_WITH_DEVICE},
     .boot = BOOT_FILE_INVALID},
    {CHECK_KEY_MISSING, "key_missing", NULL, SEVERITY_WARNING, .boot = BOOT_KEY_MISSING},
    {CHECK_KEY_CHANGED, "key_changed", NULL, SEVERITY_WARNING, .boot = BOOT_KEY_CHANGED},
    {CHECK_NAME_CHANGED, "name_changed", NULL, SEVERITY_WARNING, .follows = {CHECK_LOOPBACK_ADDRESS},
     .subject = SUBJECT_HOST, .boot = BOOT_NAME, .needs = NEEDS_ALL_NODES | NEEDS_CONNECTION},
    {CHECK_PORT_CHANGED, "port_changed", NULL, SEVERITY_WARNING,
     .follows = {CHECK_FILE_NOT_READ, CHECK_LINK_DOWN}, .boot = BOOT_PORT},
    {CHECK_DISK, "disk", NULL, SEVERITY_WARNING, .subject = SUBJECT_FILE, .boot = BOOT_DIRECTORY},
    {CHECK_HEURISTIC_MISSING, "heuristic_missing", NULL, SEVERITY_WARNING, .subject = SUBJECT_FILE,
     .boot = BOOT_HEURISTIC},
    {CHECK_PROGRAM_MISSING, "program_missing", NULL, SEVERITY_WARNING, .subject = SUBJECT_FILE,
     .boot = BOOT_PROGRAM},
    {CHECK_UNIT_MASKED, "unit_masked", NULL, SEVERITY_WARNING, .subject = SUBJECT_FILE, .boot = BOOT_MASKED},
    {CHECK_OPTIONS_CHANGED, "options_changed", NULL, SEVERITY_WARNING, .subject = SUBJECT_FILE,
     .boot = BOOT_OPTIONS},
    {CHECK_OPTIONS_SKIPPED, "options_skipped", NULL, SEVERITY_WARNING, .subject = SUBJECT_FILE,
     .boot = BOOT_SKIPPED_LINE},
    {CHECK_OLD_VERSION, "old_version", NULL, SEVERITY_WARNING, .subject = SUBJECT_FILE,
     .boot = BOOT_OLD_VERSION},
    {CHECK_HOST_NAME, "host_name", check_host_name, .severity = SEVERITY_WARNING},
    {CHECK_NOT_EXAMINED, "not_examined", check_not_examined, .severity = SEVERITY_WARNING},
    {CHECK_PAUSES, "pauses", check_pauses, .severity = SEVERITY_WARNING},
    {CHECK_KEY_FILE, "key_file", check_key_file, SEVERITY_WARNING, .subject = SUBJECT_FILE},
    {CHECK_PRIVATE_KEYS, "private_keys", check_private_keys, SEVERITY_WARNING, .needs = NEEDS_EXAMINATION},
    {CHECK_NOTIFY_SENDER, "notify_sender", check_notify_sender, .severity = SEVERITY_WARNING},
    {CHECK_NOTIFY_FAILING, "notify_failing", check_notify_failing, .severity = SEVERITY_WARNING},
    {CHECK_NOTIFY_IGNORED, "notify_ignored", check_notify_ignored, .severity = SEVERITY_WARNING},
    {CHECK_SILENCED_UNKNOWN, "silenced_unknown", check_silenced_unknown, .severity = SEVERITY_WARNING},
    {CHECK_RESET, "reset", check_reset, .severity = SEVERITY_ADVICE},
    {CHECK_UNPROVEN, "unproven", check_unproven, SEVERITY_WARNING, .needs = NEEDS_ALL_NODES},
    {CHECK_TAKEOVER_PENDING, "takeover_pending", check_takeover_pending, SEVERITY_WARNING,
     .needs = NEEDS_PROBE | NEEDS_QUORUM},
    {CHECK_QUORUM_LOSSES, "quorum_losses", check_quorum_losses, .severity = SEVERITY_ADVICE},
    {CHECK_VOTE_LOSSES, "vote_losses", check_vote_losses, .severity = SEVERITY_ADVICE},
    {CHECK_ROLLOVER, "rollover", check_rollover, .severity = SEVERITY_ADVICE},
    {CHECK_OTHER_CERTIFICATE, "other_certificate", check_other_certificate, .severity = SEVERITY_ADVICE},
    {CHECK_TLS_OFF, "tls_off", check_tls_off, SEVERITY_ADVICE, .follows = {CHECK_ARBITER, CHECK_DEVICE}},
    {CHECK_SBD_DISK, "sbd_disk", check_sbd_disk, SEVERITY_ADVICE, .follows = {CHECK_COROSYNC}},
    {CHECK_STALE_WAIT_ADVISED, "stale_wait_advised", check_stale_wait_advised, .severity = SEVERITY_ADVICE},
    {CHECK_NO_FENCING, "no_fencing", check_no_fencing, .severity = SEVERITY_ADVICE},
    {CHECK_ODD_WITH_FFSPLIT, "odd_with_ffsplit", check_odd_with_ffsplit, SEVERITY_ADVICE,
     .follows = {CHECK_NO_QUORUM, CHECK_LOOPBACK_ADDRESS}},
    {CHECK_ARBITER_NETWORK, "arbiter_network", check_arbiter_network, .severity = SEVERITY_ADVICE},
    {CHECK_ONE_LINK, "one_link", check_one_link, .severity = SEVERITY_ADVICE},
    {CHECK_SHARED_INTERFACE, "shared_interface", check_shared_interface, .severity = SEVERITY_ADVICE},
    {CHECK_NOT_ENCRYPTED, "not_encrypted", check_not_encrypted, .severity = SEVERITY_ADVICE},
    {CHECK_PRIORITY, "priority", check_priority, .severity = SEVERITY_ADVICE},
    {CHECK_MEMORY_NOT_LOCKED, "memory_not_locked", check_memory_not_locked, .severity = SEVERITY_ADVICE},
    {CHECK_CLOCK_OFFSET, "clock_offset", check_clock_offset, .severity = SEVERITY_ADVICE},
    {CHECK_CLOCK, "clock", check_clock, SEVERITY_ADVICE, .follows = {CHECK_CLOCK_BEHIND}},
};

/* ---- votes to spare ---- */

/* Reports that this node has no vote to spare. It runs only if no other finding names a missing vote. */
static bool check_no_reserve(const struct facts *facts, struct finding *f)
{
    if (!outlook_is_fragile(facts))
        return false;
    SAY(f->what, "This node has no vote to spare: one more failure can cost it quorum.");
    if (facts_device_is_configured(facts))
        remedy_add(f, "Run `corosync-quorumtool` to see which votes count, and `corosync-qdevice-tool -s -v` "
                      "to see whether this node has the arbiter's vote.");
    else
        remedy_add(f, "Add a node, or an arbiter on another machine: see invite and join in quorate(8).");
    return true;
}

/* ---- silenced checks ---- */

/* Returns the CODE of a name that has the form DAEMON.CODE for this daemon, or else NULL. */
static const char *code_in(const char *name, enum daemon_id daemon)
{
    size_t length = strlen(daemon_names[daemon]);

    if (strncmp(name, daemon_names[daemon], length) != 0 || name[length] != '.')
        return NULL;
    return name + length + 1;
}

/* Returns whether this can be the name of a daemon's condition. The code need not be a known one. */
static bool is_condition(const char *name)
{
    for (enum daemon_id daemon = 0; daemon < DAEMON_COUNT; daemon++) {
        const char *code = code_in(name, daemon);

        if (code != NULL)
            return code[0] != '\0' && code[strspn(code, "abcdefghijklmnopqrstuvwxyz0123456789_")] == '\0';
    }
    return false;
}

/* Returns the check with this name, or NULL if there is none. Daemons' conditions are not in the table. */
static const struct check *find_row(const char *name)
{
    for (size_t i = 0; i < ARRAY_COUNT(checks); i++) {
        if (strcmp(checks[i].name, name) == 0)
            return &checks[i];
    }
    return NULL;
}

enum check_id findings_check_id(const char *name)
{
    const struct check *row = find_row(name);

    return row != NULL ? row->id : CHECK_NONE;
}

const char *findings_check_name(enum check_id check)
{
    for (size_t i = 0; i < ARRAY_COUNT(checks); i++) {
        if (checks[i].id == check)
            return checks[i].name;
    }
    return "";
}

/* Refuses to silence a problem, because the status must never claim that all is well while there is one. */
enum q_err findings_can_silence(const char *name, const char *subject, struct q_failure *why)
{
    const struct check *check = find_row(name);

    if (check == NULL && !is_condition(name))
        return q_fail(why, Q_ERR_INVALID,
                      "\"%s\" is not a check that can be silenced. Name a warning or a piece of advice, as "
                      "quorate doctor shows it under each.",
                      name);
    /*
     * This check is an exception, because it gives only a warning for a cluster that was shut down cleanly.
     */
    if (check != NULL && check->check == check_clusters_vanished) {
        if (subject != NULL)
            return Q_OK;
        return q_fail(why, Q_ERR_INVALID, "%s can be silenced only for one cluster. Add its name.", name);
    }
    if (check != NULL && check->severity == SEVERITY_PROBLEM)
        return q_fail(why, Q_ERR_INVALID, "%s is always a problem, and a problem cannot be silenced.", name);
    if (subject != NULL && (check == NULL || check->subject == SUBJECT_NONE))
        return q_fail(why, Q_ERR_INVALID, "The check %s has no subjects. Name only the check.", name);
    return Q_OK;
}

struct check_scope findings_scope(const char *name)
{
    const struct check *check = find_row(name);

    if (check == NULL) {
        bool is_arbiters = code_in(name, DAEMON_ARBITER) != NULL;

        return (struct check_scope){.needs_node = !is_arbiters, .needs_arbiter = is_arbiters};
    }
    return (struct check_scope){.subject = check->subject,
                                .needs_node = check->costs_vote || check->subject == SUBJECT_NODE ||
                                              check->subject == SUBJECT_SERVICE,
                                .needs_arbiter =
                                    (check->needs & NEEDS_ARBITER) != 0 || check->subject == SUBJECT_CLUSTER};
}

struct words findings_silence_key(const char *name, const char *subject)
{
    struct words plain = {0}, key = {0};

    SAY(plain.text, "%s", name);
    if (subject != NULL)
        SAY(plain.text, ":%s", subject);
    for (const char *at = plain.text; *at != '\0'; at++)
        SAY(key.text, *at == '/' ? "%%%X" : "%c", *at);
    return key;
}

static bool check_silenced_unknown(const struct facts *facts, struct finding *f)
{
    for (uint32_t i = 0; i < facts->silenced_count; i++) {
        const char *key = facts->silenced[i];
        char name[FACTS_TEXT_SIZE] = "";

        SAY(name, "%.*s", (int)strcspn(key, ":"), key);
        if (findings_can_silence(name, strchr(key, ':'), NULL) == Q_OK)
            continue;
        SAY(f->what, "\"%s\" is listed as silenced, but it is not a check that can be silenced.", key);
        remedy_add(f, "Run `quorate unsilence %s`.", words_shell(key).text);
        return true;
    }
    return false;
}

/* Returns whether there is a silence for exactly this subject, or for the whole check if that is NULL. */
static bool has_silence(const struct facts *facts, const char *name, const char *subject)
{
    struct words key = findings_silence_key(name, subject);

    for (uint32_t i = 0; i < facts->silenced_count; i++) {
        if (strcmp(facts->silenced[i], key.text) == 0)
            return true;
    }
    return false;
}

bool findings_is_silenced_by_name(const struct facts *facts, const char *name, const char *subject)
{
    if (has_silence(facts, name, subject))
        return true;
    if (facts->silenced_count == 0 || findings_scope(name).subject != SUBJECT_SERVICE)
        return false;
    for (int level = 0; level < PARENTS_MAX; level++) {
        subject = services_parent(facts, subject);
        if (subject == NULL || subject[0] == '\0')
            return false;
        if (has_silence(facts, name, subject))
            return true;
    }
    return false;
}

bool findings_is_silenced(const struct facts *facts, const char *name, const char *subject)
{
    if (has_silence(facts, name, NULL) && findings_can_silence(name, NULL, NULL) == Q_OK)
        return true;
    return subject != NULL && findings_is_silenced_by_name(facts, name, subject);
}

static bool is_silenced(const struct facts *facts, const struct finding *f)
{
    /*
     * Silencing a pending service only delays its alarm. The finding still counts, so that the cluster is not
     * called healthy.
     */
    if (f->subject.kind == SUBJECT_SERVICE && f->is_quiet)
        return false;
    return (f->severity != SEVERITY_PROBLEM || f->is_acceptable) &&
           findings_is_silenced(facts, f->name, f->subject.name);
}

/* ---- all checks ---- */

const struct finding *findings_of_check(const struct findings *findings, enum check_id check,
                                        const char *subject)
{
    return findings_get(findings, findings_check_name(check), subject);
}

const struct finding *findings_get(const struct findings *findings, const char *name, const char *subject)
{
    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *f = &findings->list[i];

        if (strcmp(f->name, name) == 0 && (subject == NULL || strcmp(f->subject.name, subject) == 0))
            return f;
    }
    return NULL;
}

/*
 * Returns whether a check in `follows` has already reported the cause of this finding. A silenced problem
 * counts as a cause. A silenced warning does not, because its effects would then be reported nowhere. If both
 * checks have the same kind of subject, the cause must concern the same subject.
 */
static bool is_explained(const struct check *check, const struct subject *subject,
                         const struct findings *findings)
{
    for (int k = 0; k < CAUSES_MAX && check->follows[k] != CHECK_NONE; k++) {
        const struct finding *cause = findings_of_check(findings, check->follows[k], NULL);

        if (cause != NULL && check->subject != SUBJECT_NONE && cause->subject.kind == check->subject)
            cause = findings_of_check(findings, check->follows[k], subject->name);
        if (cause != NULL && (!cause->silenced || cause->severity == SEVERITY_PROBLEM))
            return true;
    }
    return false;
}

/* Returns whether "healthy" is ruled out already, or the administrator has accepted a lack of votes. */
static bool has_weakness(const struct findings *findings)
{
    const struct finding *even = findings_of_check(findings, CHECK_EVEN_WITHOUT_DEVICE, NULL);

    return findings->problems > 0 || findings_of_check(findings, CHECK_NODE_MISSING, NULL) != NULL ||
           (even != NULL && even->silenced);
}

/* Inserts a finding after all findings that are at least as severe. */
static void insert(struct findings *findings, const struct finding *finding)
{
    unsigned at = findings->count;

    if (!ARRAY_HAS_ROOM(findings->list, findings->count, findings->capacity)) {
        findings->has_failed = true;
        return;
    }
    findings->count++;
    for (; at > 0 && finding_rank(&findings->list[at - 1]) < finding_rank(finding); at--)
        findings->list[at] = findings->list[at - 1];
    findings->list[at] = *finding;
    findings->problems += finding_rank(finding) >= SEVERITY_WARNING;
}

/*
 * If a daemon reports one of these conditions and the matching check has a finding, the condition is added to
 * that finding as evidence.
 */
static const struct {
    enum daemon_id daemon;
    enum condition_code code;
    enum check_id check;
} explained[] = {
    {DAEMON_DEVICE, CONDITION_SERVICES_PROBE, CHECK_SERVICES_UNKNOWN},
    {DAEMON_DEVICE, CONDITION_ARBITER_CONNECTION, CHECK_ARBITER},
    {DAEMON_DEVICE, CONDITION_ARBITER_CONNECTION, CHECK_CERTIFICATE_EXPIRED},
    {DAEMON_DEVICE, CONDITION_CERTIFICATES_UNUSABLE, CHECK_NODE_STORE},
    {DAEMON_DEVICE, CONDITION_CERTIFICATE_STORE, CHECK_PRIVATE_KEYS},
    {DAEMON_DEVICE, CONDITION_COROSYNC_CONNECTION, CHECK_COROSYNC},
    {DAEMON_DEVICE, CONDITION_HEURISTICS, CHECK_HEURISTIC_MISSING},
    {DAEMON_DEVICE, CONDITION_COROSYNC_HUNG, CHECK_COROSYNC},
    {DAEMON_DEVICE, CONDITION_CONFIG_REJECTED, CHECK_UNEQUAL_VOTES},
    {DAEMON_DEVICE, CONDITION_UNEQUAL_VOTES, CHECK_UNEQUAL_VOTES},
    {DAEMON_ARBITER, CONDITION_CERTIFICATES_UNUSABLE, CHECK_ARBITER_STORE},
    {DAEMON_ARBITER, CONDITION_CERTIFICATES_UNUSABLE, CHECK_ARBITER_ACCESS},
    {DAEMON_ARBITER, CONDITION_CERTIFICATE_STORE, CHECK_PRIVATE_KEYS},
    {DAEMON_ARBITER, CONDITION_CERTIFICATE_EXPIRY, CHECK_ARBITER_EXPIRY},
    {DAEMON_ARBITER, CONDITION_CA_EXPIRY, CHECK_ARBITER_EXPIRY},
    {DAEMON_ARBITER, CONDITION_ETCD, CHECK_ARBITER_ETCD},
    {DAEMON_ARBITER, CONDITION_GROUP, CHECK_ARBITER_ETCD},
    {DAEMON_ARBITER, CONDITION_GROUP, CHECK_ARBITER_GROUP},
    {DAEMON_CORE, CONDITION_LINK_LEFT_OUT, CHECK_LINK_DOWN},
    {DAEMON_CORE, CONDITION_CONFIG_REJECTED, CHECK_FILE_NOT_READ},
};

/* Returns the finding that already reports this condition, or NULL. */
static struct finding *find_explanation(const char *condition, const struct findings *findings)
{
    for (size_t k = 0; k < ARRAY_COUNT(explained); k++) {
        const char *code = code_in(condition, explained[k].daemon);

        if (code == NULL || condition_code_parse(code) != explained[k].code)
            continue;
        for (unsigned i = 0; i < findings->count; i++) {
            if (!findings->list[i].silenced && findings->list[i].check == explained[k].check)
                return &findings->list[i];
        }
    }
    return NULL;
}

/*
 * Adds a finding named DAEMON.CODE for each of a daemon's conditions. If another finding already explains the
 * condition, adds it to that finding's evidence instead.
 */
static void add_conditions(const struct facts *facts, enum daemon_id daemon,
                           const struct conditions_facts *conditions, struct findings *findings)
{
    for (uint32_t i = 0; i < conditions->count; i++) {
        struct finding finding = {0}, *explanation;

        if (!check_condition(facts, daemon, &conditions->list[i], &finding))
            continue;
        finding.silenced = is_silenced(facts, &finding);
        explanation = find_explanation(finding.name, findings);
        if (explanation == NULL)
            insert(findings, &finding);
        else
            words_continue(explanation->evidence, sizeof(explanation->evidence), finding.what);
    }
}

/* Fills in subject number `index` of the kind subject->kind. Returns false if there are no more. */
static bool get_subject(const struct facts *facts, uint32_t index, struct subject *subject)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;

    if (subject->kind == SUBJECT_NODE && index < facts->core.node_count) {
        subject->node = &facts->core.nodes[index];
        SAY(subject->name, "%s", subject->node->name);
    } else if (subject->kind == SUBJECT_SERVICE && services_get(facts, index) != NULL) {
        subject->service = services_get(facts, index);
        SAY(subject->name, "%s", subject->service->name);
    } else if (subject->kind == SUBJECT_CLUSTER &&
               index < arbiter->cluster_count - arbiter->in_state[CLUSTER_WHOLE]) {
        subject->cluster = &arbiter->clusters[index];
        SAY(subject->name, "%s", subject->cluster->name);
    } else {
        return index == 0 && (subject->kind == SUBJECT_NONE || subject->kind == SUBJECT_FILE);
    }
    return true;
}

/* Returns whether the check reports clusters in this state. */
static bool reports_state(const struct check *check, enum cluster_state state)
{
    return check->state == (state == CLUSTER_SHUT_DOWN ? CLUSTER_VANISHED : state);
}

static bool fails(const struct facts *facts, const struct check *check, uint32_t index, struct finding *f)
{
    if (f->subject.cluster != NULL && !reports_state(check, f->subject.cluster->state))
        return false;
    return check->check != NULL ? check->check(facts, f) : check_boot(facts, check->boot, index, f);
}

/* Runs one check on each of its subjects. Returns whether it has found anything. */
static bool run_check(const struct facts *facts, const struct check *check, enum severity severity,
                      struct findings *findings)
{
    struct finding blank = {.check = check->id,
                            .severity = severity,
                            .subject.kind = check->subject,
                            .costs_vote = check->costs_vote},
                   f;
    unsigned before = findings->count;

    SAY(blank.name, "%s", check->name);
    if (check->ends_with_leave)
        say_to_leave(facts, &blank);
    for (uint32_t i = 0;; i++) {
        f = blank;
        if (check->check == NULL && i == BOOT_SUBJECTS_MAX)
            break;
        if (check->check != NULL && !get_subject(facts, i, &f.subject))
            break;
        /* Report each service only once, even if it is a clone with several instances. */
        if (is_explained(check, &f.subject, findings) || !fails(facts, check, i, &f) ||
            (f.subject.kind == SUBJECT_SERVICE && findings_get(findings, f.name, f.subject.name) != NULL))
            continue;
        f.silenced = is_silenced(facts, &f);
        insert(findings, &f);
    }
    return findings->count > before;
}

void findings_find(const struct facts *facts, struct findings *findings)
{
    bool needs_every_vote = outlook_is_fragile(facts) || (facts->core.counts_votes && !facts->core.quorate);
    bool vote_is_missing = false;

    if (findings->has_failed)
        *findings = (struct findings){0};
    findings->count = findings->problems = 0;
    for (const struct check *check = checks; check < checks + ARRAY_COUNT(checks); check++) {
        enum severity severity = check->costs_vote && needs_every_vote ? SEVERITY_PROBLEM : check->severity;

        if (check->check == check_no_reserve && vote_is_missing)
            continue;
        if (check->check == check_unproven && has_weakness(findings))
            continue;
        if (run_check(facts, check, severity, findings) && check->costs_vote)
            vote_is_missing = true;
    }
    guard_takeovers(facts, findings->list, findings->count);
    add_conditions(facts, DAEMON_CORE, &facts->core.conditions, findings);
    add_conditions(facts, DAEMON_DEVICE, &facts->device.conditions, findings);
    add_conditions(facts, DAEMON_ARBITER, &facts->arbiter.conditions, findings);
    if (findings->has_failed)
        findings_fail(findings);
}

void findings_fail(struct findings *findings)
{
    static struct finding failure = {.name = "not_watched",
                                     .severity = SEVERITY_PROBLEM,
                                     .what =
                                         "Quorate cannot watch this host: it is out of memory or processes.",
                                     .remedy.text = "Look for what uses them up."};

    if (findings->capacity > 0)
        free(findings->list);
    *findings = (struct findings){.count = 1, .problems = 1, .list = &failure, .has_failed = true};
}

/* ---- findings that have gone ---- */

static unsigned needs_of(const struct check *check)
{
    if (check->check == NULL)
        return check->needs | NEEDS_EXAMINATION | NEEDS_DEVICE | NEEDS_ARBITER;
    if (check->subject == SUBJECT_CLUSTER)
        return NEEDS_ARBITER;
    if (check->subject == SUBJECT_SERVICE)
        return check->needs | NEEDS_PROBE | NEEDS_QUORUM;
    return check->needs != 0 ? check->needs : NEEDS_CORE;
}

/* Returns the check with this name. For a daemon's condition, makes up a check that needs that daemon. */
static struct check find_check(const char *name)
{
    struct check condition = {.check = check_corosync, .severity = SEVERITY_WARNING};

    if (find_row(name) != NULL)
        return *find_row(name);
    if (code_in(name, DAEMON_DEVICE) != NULL)
        condition.needs = NEEDS_DEVICE;
    if (code_in(name, DAEMON_ARBITER) != NULL)
        condition.needs = NEEDS_ARBITER;
    return condition;
}

static enum absence absence_of_cluster(const struct arbiter_facts *arbiter, const struct check *check,
                                       const char *name)
{
    const struct cluster_facts *cluster = served_find(arbiter, name);

    /*
     * A cluster that was shut down is not fixed. The finding about its shutdown, silenced or not, replaces
     * this finding.
     */
    if (cluster != NULL && cluster->state == CLUSTER_SHUT_DOWN)
        return ABSENCE_REMOVED;
    if (cluster != NULL)
        return cluster->state < check->state ? ABSENCE_FIXED : ABSENCE_UNKNOWN;
    /*
     * An unlisted cluster has been forgotten only if the arbiter would otherwise list it as vanished.
     * Upstream's arbiter never does that, and ours cannot while its etcd is unusable.
     */
    return arbiter->is_ours && arbiter->etcd_problem[0] == '\0' ? ABSENCE_REMOVED : ABSENCE_UNKNOWN;
}

static enum absence find_absence(const struct facts *facts, const struct findings *findings, const char *name,
                                 const char *subject)
{
    const struct check check = find_check(name);
    struct finding f = {.check = check.id, .severity = check.severity};
    unsigned needs = needs_of(&check), lacking = facts_lacking(facts);

    SAY(f.name, "%s", name);
    SAY(f.subject.name, "%s", subject);
    if (check.subject == SUBJECT_NODE)
        f.subject.node = facts_find_node(&facts->core, subject);
    if ((needs & NEEDS_EXAMINATION) != 0)
        lacking |= facts->examination.lacked;
    if (findings->has_failed || (needs & lacking) != 0 || is_explained(&check, &f.subject, findings) ||
        find_explanation(name, findings) != NULL)
        return ABSENCE_UNKNOWN;
    if (check.id == CHECK_COROSYNC && !facts_is_node(facts))
        return ABSENCE_REMOVED;
    if (needs == NEEDS_ARBITER && facts->arbiter.state != SOURCE_ANSWERS)
        return ABSENCE_REMOVED;
    if ((needs == NEEDS_DEVICE || needs == NEEDS_CONNECTION) && !facts_device_is_configured(facts))
        return ABSENCE_REMOVED;
    if (check.subject == SUBJECT_CLUSTER)
        return absence_of_cluster(&facts->arbiter, &check, subject);
    if (check.subject == SUBJECT_SERVICE)
        return absence_of_service(facts, check.id, subject);
    if (check.subject == SUBJECT_NODE && f.subject.node == NULL)
        return ABSENCE_REMOVED;
    if (check.subject == SUBJECT_NODE && !f.subject.node->is_member && check.check != check_cannot_fence)
        return ABSENCE_UNKNOWN;
    /* findings_find() skips these two checks while other findings are more specific, so run them here. */
    if ((check.check == check_no_reserve || check.check == check_unproven) && check.check(facts, &f))
        return ABSENCE_UNKNOWN;
    return ABSENCE_FIXED;
}

enum absence findings_absence(const struct facts *facts, const struct findings *findings, const char *name,
                              const char *subject)
{
    const struct finding *present = findings_get(findings, name, subject);
    enum absence absence = find_absence(facts, findings, name, subject);

    if (present != NULL && present->silenced)
        return ABSENCE_REMOVED;
    if (absence == ABSENCE_UNKNOWN && find_check(name).severity != SEVERITY_PROBLEM &&
        findings_is_silenced(facts, name, subject))
        return ABSENCE_REMOVED;
    return absence;
}

/* ---- output ---- */

bool findings_is_surplus(const struct findings *findings, unsigned index)
{
    return index >= FINDINGS_SHOWN_MAX &&
           strcmp(findings->list[index].name, findings->list[index - FINDINGS_SHOWN_MAX].name) == 0;
}

enum severity findings_worst(const struct findings *findings)
{
    return findings->problems == 0 ? SEVERITY_GOOD : findings->list[0].severity;
}

int findings_exit_status(const struct findings *findings)
{
    static const int statuses[] = {[SEVERITY_WARNING] = 1, [SEVERITY_PROBLEM] = 2};

    return statuses[findings_worst(findings)];
}
