/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/findings.h"

#include <string.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "quorate/logic/facts/events.h"
#include "quorate/logic/outlook/outlook.h"

#define CAUSES_MAX 4
#define DAY_S 86400

const char *const severity_names[] = {"good", "advice", "warning", "problem"};

static check_function check_no_reserve, check_silenced_names;

/* Causes come before their effects. */
static const struct check {
    const char *name;
    check_function *check;
    /* If one of these earlier checks has found something, this one would only repeat it, and is skipped. */
    const char *follows[CAUSES_MAX];
    enum severity severity;
    /* It means that a vote is missing, which is a problem if this node has none to spare. */
    bool costs_vote;
} checks[] = {
    {"two_node_with_device", check_two_node_with_device, .severity = SEVERITY_PROBLEM},
    {"corosync", check_core, .severity = SEVERITY_PROBLEM},
    {"change_unfinished", check_change_unfinished, .severity = SEVERITY_PROBLEM},
    {"change", check_change, .severity = SEVERITY_WARNING},
    {"loopback_address", check_loopback, .severity = SEVERITY_PROBLEM},
    {"no_quorum", check_quorum, {"loopback_address"}, .severity = SEVERITY_PROBLEM},
    {"different_arbiters", check_other_arbiter, .severity = SEVERITY_PROBLEM},
    {"second_arbiter", check_second_arbiter, {"different_arbiters"}, .severity = SEVERITY_WARNING},
    {"arbiter_on_node", check_arbiter_on_node, .severity = SEVERITY_WARNING, .costs_vote = true},
    {"neighbour_disk", check_neighbour_disk, .severity = SEVERITY_WARNING, .costs_vote = true},
    {"unequal_tokens", check_unequal_tokens, .severity = SEVERITY_WARNING},
    {"unequal_votes", check_unequal_votes, .severity = SEVERITY_PROBLEM},
    {"device",
     check_device,
     {"corosync", "two_node_with_device", "change_unfinished"},
     SEVERITY_WARNING,
     .costs_vote = true},
    {"clock_behind", check_clock_behind, .severity = SEVERITY_WARNING},
    {"certificate_ended", check_certificate_ended, .severity = SEVERITY_WARNING, .costs_vote = true},
    {"arbiter", check_arbiter, {"corosync"}, SEVERITY_WARNING, .costs_vote = true},
    {"arbiter_access", check_arbiter_access, .severity = SEVERITY_WARNING},
    {"arbiter_store", check_arbiter_store, .severity = SEVERITY_WARNING},
    {"arbiter_daemon", check_arbiter_daemon, .severity = SEVERITY_PROBLEM},
    {"arbiter_etcd", check_arbiter_etcd, .severity = SEVERITY_PROBLEM},
    {"clusters_vanished", check_clusters_vanished, .severity = SEVERITY_PROBLEM},
    {"clusters_without_vote", check_clusters_without_vote, .severity = SEVERITY_PROBLEM},
    {"stale_node", check_stale, .severity = SEVERITY_WARNING, .costs_vote = true},
    {"node_missing", check_missing, {"loopback_address"}, SEVERITY_WARNING, .costs_vote = true},
    {"removed_node", check_removed, .severity = SEVERITY_WARNING, .costs_vote = true},
    {"node_lists_differ", check_node_lists, {"no_quorum"}, .severity = SEVERITY_WARNING},
    {"neighbour_device", check_neighbours, {"device", "arbiter"}, .severity = SEVERITY_WARNING},
    {"neighbour_absent",
     check_neighbour_absent,
     {"different_arbiters", "neighbour_device"},
     .severity = SEVERITY_WARNING},
    {"even_without_device", check_even, .severity = SEVERITY_ADVICE},
    {"no_reserve", check_no_reserve, .severity = SEVERITY_PROBLEM},
    {"certificate_ends", check_certificate_ends, .severity = SEVERITY_WARNING},
    {"short_timeout", check_short_timeout, .severity = SEVERITY_WARNING},
    {"corosync_boot", check_core_boot, .severity = SEVERITY_WARNING},
    {"device_boot", check_device_boot, {"corosync"}, .severity = SEVERITY_WARNING},
    {"arbiter_boot", check_arbiter_boot, .severity = SEVERITY_WARNING},
    {"node_store", check_node_store, {"device", "arbiter"}, .severity = SEVERITY_WARNING},
    {"arbiter_expiry", check_arbiter_expiry, .severity = SEVERITY_WARNING},
    {"test_connection",
     check_test_connection,
     {"device", "arbiter", "certificate_ended", "node_store"},
     .severity = SEVERITY_WARNING},
    {"half_deaf", check_half_deaf, .severity = SEVERITY_WARNING},
    {"link_down", check_link_down, .severity = SEVERITY_WARNING},
    {"link_unstable", check_link_unstable, .severity = SEVERITY_WARNING},
    {"packets_lost", check_loss, .severity = SEVERITY_WARNING},
    {"latency", check_latency, .severity = SEVERITY_WARNING},
    {"packet_size", check_packet_size, .severity = SEVERITY_WARNING},
    {"sbd_watchdog", check_sbd, .severity = SEVERITY_WARNING},
    {"sbd_fence_wait", check_sbd_fence_wait, {"sbd_watchdog"}, .severity = SEVERITY_WARNING},
    {"ha_watchdog", check_ha_watchdog, .severity = SEVERITY_WARNING},
    {"services_unknown", check_services_known, {"corosync"}, .severity = SEVERITY_WARNING},
    {"no_fence_device", check_fence_device, .severity = SEVERITY_WARNING},
    {"no_takeover", check_takeover, {"node_missing"}, .severity = SEVERITY_WARNING},
    {"proxmox_file", check_proxmox_file, {"change_unfinished", "change"}, .severity = SEVERITY_WARNING},
    {"proxmox_value", check_proxmox_value, .severity = SEVERITY_WARNING},
    {"proxmox_order", check_proxmox_order, .severity = SEVERITY_WARNING},
    {"proxmox_lock", check_proxmox_lock, .severity = SEVERITY_ADVICE},
    {"clusters_split", check_clusters_split, .severity = SEVERITY_WARNING},
    {"clusters_partly", check_clusters_partly, .severity = SEVERITY_WARNING},
    {"arbiter_group", check_arbiter_group, .severity = SEVERITY_WARNING},
    {"file_not_read",
     check_file,
     {"two_node_with_device", "change_unfinished", "proxmox_file"},
     .severity = SEVERITY_WARNING},
    {"files_differ", check_versions, {"file_not_read"}, .severity = SEVERITY_WARNING},
    {"file_invalid", check_file_invalid, {"two_node_with_device"}, .severity = SEVERITY_WARNING},
    {"key_missing", check_key_missing, .severity = SEVERITY_WARNING},
    {"key_changed", check_key_changed, .severity = SEVERITY_WARNING},
    {"name_changed", check_name_changed, {"loopback_address"}, .severity = SEVERITY_WARNING},
    {"port_changed", check_port_changed, {"file_not_read", "link_down"}, .severity = SEVERITY_WARNING},
    {"disk", check_disk, .severity = SEVERITY_WARNING},
    {"heuristic_missing", check_heuristic_missing, .severity = SEVERITY_WARNING},
    {"program_missing", check_program_missing, .severity = SEVERITY_WARNING},
    {"unit_masked", check_unit_masked, .severity = SEVERITY_WARNING},
    {"options_changed", check_options_changed, .severity = SEVERITY_WARNING},
    {"host_name", check_host_name, .severity = SEVERITY_WARNING},
    {"not_examined", check_examination, .severity = SEVERITY_WARNING},
    {"pauses", check_pauses, .severity = SEVERITY_WARNING},
    {"key_file", check_key_file, .severity = SEVERITY_WARNING},
    {"private_keys", check_private_keys, .severity = SEVERITY_WARNING},
    {"notify_sender", check_notify_sender, .severity = SEVERITY_WARNING},
    {"notify_failing", check_notify_failing, .severity = SEVERITY_WARNING},
    {"notify_ignored", check_notify_ignored, .severity = SEVERITY_WARNING},
    {"silenced_unknown", check_silenced_names, .severity = SEVERITY_WARNING},
    {"reset", check_reset, .severity = SEVERITY_ADVICE},
    {"unproven", check_unproven, .severity = SEVERITY_WARNING},
    {"quorum_losses", check_quorum_losses, .severity = SEVERITY_ADVICE},
    {"vote_losses", check_vote_losses, .severity = SEVERITY_ADVICE},
    {"rollover", check_rollover, .severity = SEVERITY_ADVICE},
    {"other_certificate", check_other_certificate, .severity = SEVERITY_ADVICE},
    {"tls_off", check_tls_off, {"arbiter", "device"}, .severity = SEVERITY_ADVICE},
    {"sbd_disk", check_sbd_disk, {"corosync"}, .severity = SEVERITY_ADVICE},
    {"no_fencing", check_fencing, .severity = SEVERITY_ADVICE},
    {"odd_with_ffsplit", check_odd, {"no_quorum", "loopback_address"}, .severity = SEVERITY_ADVICE},
    {"arbiter_network", check_arbiter_network, .severity = SEVERITY_ADVICE},
    {"one_link", check_one_link, .severity = SEVERITY_ADVICE},
    {"shared_interface", check_shared_interface, .severity = SEVERITY_ADVICE},
    {"not_encrypted", check_encryption, .severity = SEVERITY_ADVICE},
    {"priority", check_priority, .severity = SEVERITY_ADVICE},
    {"memory_not_locked", check_memory, .severity = SEVERITY_ADVICE},
    {"clock_offset", check_clock_offset, .severity = SEVERITY_ADVICE},
    {"clock", check_clock, {"clock_behind"}, .severity = SEVERITY_ADVICE},
};

_Static_assert(ARRAY_COUNT(checks) <= FINDINGS_MAX, "there is room for every finding");

/* ---- votes to spare ---- */

/* Reported only if no other finding says which vote is missing. */
static bool check_no_reserve(const struct facts *facts, struct finding *f)
{
    if (!outlook_is_fragile(facts))
        return false;
    SAY(f->what, "This node has no vote to spare: one more failure can cost it quorum.");
    if (facts_device_is_configured(facts))
        SAY(f->remedy, "Run corosync-quorumtool to see which votes count, and corosync-qdevice-tool -s -v to "
                       "see whether this node has the arbiter's vote.");
    else
        SAY(f->remedy, "Add a node, or an arbiter on another machine: see invite and join in quorate(8).");
    return true;
}

/* ---- silenced checks ---- */

/* We need not know its code. */
static bool is_condition(const char *name)
{
    char daemon[16], rest;
    int end = 0;

    return sscanf(name, "%15[a-z].%*[a-z0-9_]%n%c", daemon, &end, &rest) == 1 && end > 0 &&
           (strcmp(daemon, "corosync") == 0 || strcmp(daemon, "qdevice") == 0 ||
            strcmp(daemon, "qnetd") == 0);
}

/* A problem cannot be silenced: a status of "all is well" must never hide it. */
bool findings_can_silence(const char *name)
{
    for (size_t i = 0; i < ARRAY_COUNT(checks); i++) {
        if (strcmp(checks[i].name, name) == 0)
            return checks[i].severity != SEVERITY_PROBLEM;
    }
    return is_condition(name);
}

static bool check_silenced_names(const struct facts *facts, struct finding *f)
{
    for (uint32_t i = 0; i < facts->silenced_count; i++) {
        if (findings_can_silence(facts->silenced[i]))
            continue;
        SAY(f->what, "\"%s\" is listed as silenced, but it is not a check that can be silenced.",
            facts->silenced[i]);
        SAY(f->remedy, "Run quorate unsilence %s.", facts->silenced[i]);
        return true;
    }
    return false;
}

static bool is_silenced(const struct facts *facts, const struct finding *finding)
{
    for (uint32_t i = 0; i < facts->silenced_count; i++) {
        if (strcmp(facts->silenced[i], finding->name) == 0)
            return finding->severity != SEVERITY_PROBLEM;
    }
    return false;
}

/* ---- all checks ---- */

/* A silenced cause hides nothing: its effects would then be reported nowhere. */
static bool is_explained(const struct check *check, const struct findings *findings)
{
    for (unsigned i = 0; i < findings->count; i++) {
        for (int k = 0; k < CAUSES_MAX && check->follows[k] != NULL; k++) {
            if (!findings->list[i].silenced && strcmp(findings->list[i].name, check->follows[k]) == 0)
                return true;
        }
    }
    return false;
}

static enum severity rank(const struct finding *finding)
{
    return finding->silenced ? SEVERITY_GOOD : finding->severity;
}

/* Whether "healthy" is ruled out already, or the administrator has accepted a lack of votes. */
static bool has_weakness(const struct findings *findings)
{
    for (unsigned i = 0; i < findings->count; i++) {
        if (findings->list[i].silenced && (strcmp(findings->list[i].name, "even_without_device") == 0 ||
                                           strcmp(findings->list[i].name, "node_missing") == 0))
            return true;
    }
    return findings->problems > 0;
}

/* Behind all findings that are at least as bad. */
static void insert(struct findings *findings, const struct finding *finding)
{
    unsigned at = findings->count++;

    for (; at > 0 && rank(&findings->list[at - 1]) < rank(finding); at--)
        findings->list[at] = findings->list[at - 1];
    findings->list[at] = *finding;
    findings->problems += rank(finding) >= SEVERITY_WARNING;
}

/* Conditions for which a check has better words. */
static const struct {
    const char *condition, *check;
} explained[] = {
    {"qdevice.services_probe", "services_unknown"},
    {"qdevice.arbiter_connection", "arbiter"},
    {"qdevice.arbiter_connection", "certificate_ended"},
    {"qdevice.certificates_unusable", "node_store"},
    {"qdevice.certificate_store", "private_keys"},
    {"qdevice.corosync_connection", "corosync"},
    {"qdevice.heuristics", "heuristic_missing"},
    {"qdevice.corosync_hung", "corosync"},
    {"qdevice.config_rejected", "unequal_votes"},
    {"qdevice.unequal_votes", "unequal_votes"},
    {"qnetd.certificates_unusable", "arbiter_store"},
    {"qnetd.certificates_unusable", "arbiter_access"},
    {"qnetd.certificate_store", "private_keys"},
    {"qnetd.certificate_expiry", "arbiter_expiry"},
    {"qnetd.ca_expiry", "arbiter_expiry"},
    {"qnetd.etcd", "arbiter_etcd"},
    {"qnetd.group", "arbiter_etcd"},
    {"qnetd.group", "arbiter_group"},
    {"corosync.link_left_out", "link_down"},
    {"corosync.config_rejected", "file_not_read"},
};

/* The finding that already reports this condition, or NULL. */
static struct finding *find_explanation(const char *condition, struct findings *findings)
{
    for (size_t k = 0; k < ARRAY_COUNT(explained); k++) {
        for (unsigned i = 0; strcmp(explained[k].condition, condition) == 0 && i < findings->count; i++) {
            if (!findings->list[i].silenced && strcmp(findings->list[i].name, explained[k].check) == 0)
                return &findings->list[i];
        }
    }
    return NULL;
}

/* Each of a daemon's conditions becomes a finding named DAEMON.CODE, or the evidence for another one. */
static void add_conditions(const struct facts *facts, const char *daemon,
                           const struct conditions_facts *conditions, struct findings *findings)
{
    for (uint32_t i = 0; i < conditions->count && findings->count < FINDINGS_MAX; i++) {
        struct finding finding = {0}, *explanation;

        if (!check_condition(facts, daemon, &conditions->list[i], &finding))
            continue;
        finding.silenced = is_silenced(facts, &finding);
        explanation = find_explanation(finding.name, findings);
        if (explanation == NULL)
            insert(findings, &finding);
        else
            SAY(explanation->evidence, "%s%s", explanation->evidence[0] != '\0' ? " " : "", finding.what);
    }
}

void findings_find(const struct facts *facts, struct findings *findings)
{
    bool needs_every_vote = outlook_is_fragile(facts) || (facts->core.counts_votes && !facts->core.quorate);
    bool vote_is_missing = false;

    findings->count = findings->problems = 0;
    for (const struct check *check = checks; check < checks + ARRAY_COUNT(checks); check++) {
        struct finding finding = {.severity = check->severity};

        SAY(finding.name, "%s", check->name);
        if (is_explained(check, findings) || (check->check == check_no_reserve && vote_is_missing) ||
            (check->check == check_unproven && has_weakness(findings)) || !check->check(facts, &finding))
            continue;
        vote_is_missing = vote_is_missing || check->costs_vote;
        if (check->costs_vote && needs_every_vote)
            finding.severity = SEVERITY_PROBLEM;
        finding.silenced = is_silenced(facts, &finding);
        insert(findings, &finding);
    }
    add_conditions(facts, "corosync", &facts->core.conditions, findings);
    add_conditions(facts, "qdevice", &facts->device.conditions, findings);
    add_conditions(facts, "qnetd", &facts->arbiter.conditions, findings);
    for (unsigned i = 0; i < findings->count; i++)
        proxmox_adapt(facts, &findings->list[i]);
}

enum severity findings_worst(const struct findings *findings)
{
    return findings->problems == 0 ? SEVERITY_GOOD : findings->list[0].severity;
}

int findings_exit_status(const struct findings *findings)
{
    enum severity worst = findings_worst(findings);

    return worst == SEVERITY_PROBLEM ? 2 : worst == SEVERITY_WARNING ? 1 : 0;
}

void findings_put(const struct finding *finding, bool colour, struct q_buf *out)
{
    static const struct {
        const char *label, *colour;
    } looks[] = {[SEVERITY_GOOD] = {"SILENCED ", "0"},
                 [SEVERITY_ADVICE] = {"ADVICE   ", "1"},
                 [SEVERITY_WARNING] = {"WARNING  ", "1;33"},
                 [SEVERITY_PROBLEM] = {"PROBLEM  ", "1;31"}};

    if (colour)
        text_append(out, "\033[%sm", looks[rank(finding)].colour);
    words_wrap(out, looks[rank(finding)].label, finding->what);
    if (colour)
        text_append(out, "\033[0m");
    if (finding->evidence[0] != '\0')
        words_wrap(out, "  seen   ", finding->evidence);
    words_wrap(out, "  do     ", finding->remedy);
    words_wrap(out, "  check  ", finding->name);
}

/* That no loss is reported means something only for the time in which somebody was watching. */
static void put_recording(const struct facts *facts, struct q_buf *out)
{
    char text[256] = "", time[EVENTS_TIME_SIZE];
    int64_t since_ms;

    if (facts->history == NULL || !facts_is_node(facts) || facts->core.state == SOURCE_DENIED)
        return;
    since_ms = events_known_since_ms(facts->history);
    if (since_ms == 0) {
        SAY(text, "Recent losses of quorum are unknown, because nothing records them on this node. To record "
                  "them, run systemctl enable --now quorate.");
    } else if (since_ms / 1000 > facts->now - DAY_S) {
        facts->history->time_text(since_ms, time);
        SAY(text, "Every loss of quorum since %.8s is recorded. Whether there were others before is unknown.",
            time + strlen("2026-12-31T"));
    } else {
        return;
    }
    text_append(out, "\n");
    words_wrap(out, "", text);
}

void findings_put_all(const struct facts *facts, const struct findings *findings, bool colour,
                      struct q_buf *out)
{
    char silenced[FACTS_WHY_SIZE] = "";

    if (findings->problems == 0)
        text_append(out, "\nNo problems found.\n");
    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->list[i];

        if (finding->silenced) {
            SAY(silenced, "%s%s", silenced[0] != '\0' ? ", " : "", finding->name);
            continue;
        }
        text_append(out, "\n");
        if (i == findings->problems) {
            words_wrap(out, "", "The rest is advice. To accept a point, run quorate silence CHECK.");
            text_append(out, "\n");
        }
        findings_put(finding, colour, out);
    }
    if (silenced[0] != '\0') {
        text_append(out, "\n");
        words_wrap(out, "Silenced: ", silenced);
    }
    put_recording(facts, out);
}
