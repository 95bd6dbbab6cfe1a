/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of the services, of fencing, and of the timeouts that a watchdog limits. */
#include <inttypes.h>
#include <stdlib.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/doctor/replication.h"
#include "quorate/logic/doctor/start_order.h"
#include "quorate/logic/doctor/takeover.h"
#include "quorate/logic/doctor/way_out.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"

#define SYNC_TIMEOUT_MS 30000 /* the default of quorum.device.sync_timeout */
#define TOKEN_MS 3000         /* the default of totem.token */
#define TOKEN_COEFFICIENT_MS 650

/* ---- services ---- */

static bool any_node_has_weight(const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (services_weight(facts, facts->core.nodes[i].id).value > 0)
            return true;
    }
    return false;
}

bool check_services_unknown(const struct facts *facts, struct finding *f)
{
    const struct services_report *report = &facts->services;
    const char *problem = report->problem;

    if (problem[0] == '\0' && report->is_stopped && any_node_has_weight(facts))
        problem = "The resource manager runs on other nodes, but has never run on this one.";
    if (problem[0] == '\0')
        return false;
    SAY(f->what, "%s %s", problem,
        report->is_stopped ? "So this node cannot take services."
                           : "So it is unknown where services run, and whether they can fail over.");
    f->is_doubt = true;
    if (report->is_stopped && facts->proxmox.is_here)
        remedy_add(f, "Run `systemctl start pve-cluster`.");
    else if (report->is_stopped)
        start_order_say_start_manager(facts, false, f);
    else
        remedy_add(f, "Check that the resource manager answers, and try the probe by hand: see SERVICES in "
                      "quorate(8).");
    return true;
}

static bool is_known_to_corosync(const struct facts *facts, const struct services_node *listed)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];

        if ((node->is_configured || node->is_member) &&
            (node->id == listed->id || strcmp(node->name, listed->name) == 0))
            return true;
    }
    return false;
}

/*
 * Reports nodes that were removed from corosync.conf, but not from Pacemaker. Nothing shows that until the
 * whole cluster restarts: Pacemaker then wants to fence each node that it has not seen. The probe does not
 * list remote nodes, which are never in corosync.conf.
 */
bool check_leftover_node(const struct facts *facts, struct finding *f)
{
    const struct services_report *report = &facts->services;
    struct word_list names = {0};
    struct words all;

    if (facts->core.state != SOURCE_ANSWERS || facts_count_configured(&facts->core) == 0 ||
        strcmp(report->manager, "Pacemaker") != 0)
        return false;
    for (uint32_t i = 0; i < report->node_count; i++) {
        if (!is_known_to_corosync(facts, &report->nodes[i]))
            words_list_add(&names, report->nodes[i].name);
    }
    if (names.count == 0)
        return false;
    all = words_list(&names, "and");
    SAY(f->what,
        "Pacemaker lists %s, but corosync does not. With fencing, no service may start after the next full "
        "stop of the cluster.",
        all.text);
    for (uint32_t i = 0; i < names.count && i <= WORDS_LISTED_MAX; i++)
        remedy_add(
            f,
            "If %s was removed, run `crm_node --force -R %s` on each remaining node, and repeat that until "
            "`crm_node -l` no longer lists it.",
            names.items[i], shell_word(names.items[i]).text);
    return true;
}

/*
 * Reports a no-quorum-policy under which both partitions can run the services. That includes "freeze" without
 * fencing, because the losing partition keeps its services until it is fenced.
 */
bool check_quorum_ignored(const struct facts *facts, struct finding *f)
{
    const struct services_report *report = &facts->services;
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);
    /* Trust "freeze" only if this node is available. The probe also reports it in maintenance mode. */
    bool is_available = own != NULL && services_why_unavailable(facts, own) == NULL;

    if (report->ignores_quorum)
        SAY(f->what, "Pacemaker ignores quorum (no-quorum-policy=ignore).");
    else if (report->without_quorum == POLICY_FREEZE && report->without_fencing && is_available)
        SAY(f->what,
            "Pacemaker has no fencing, and keeps services running without quorum (no-quorum-policy=freeze).");
    else
        return false;
    SAY(f->title, "Pacemaker does not stop services without quorum");
    if (report->without_quorum == POLICY_RESET)
        SAY(f->what,
            " SBD resets a node that loses quorum, but a node that starts without quorum can run the "
            "services beside the others.");
    else
        SAY(f->what, " So in a network partition, both sides can run the services, whoever has the vote.");
    if (facts_device_is_configured(facts) || facts->core.two_node)
        remedy_add(f, "Run `crm_attribute -n no-quorum-policy -v stop`.");
    else
        remedy_add(f, "Once the cluster keeps quorum without one node, run `crm_attribute -n "
                      "no-quorum-policy -v stop`.");
    return true;
}

bool check_takeover_unknown(const struct facts *facts, struct finding *f)
{
    if (!facts->core.quorate || facts->services.forecast_problem[0] == '\0' ||
        takeover_has_known_cause(facts))
        return false;
    SAY(f->what, "%s So it is unknown whether the services can fail over.", facts->services.forecast_problem);
    remedy_add(f, "Run `%s` to check the resource manager.",
               facts->proxmox.is_here ? "ha-manager status" : "crm_simulate -LS");
    return true;
}

bool check_takeover_pending(const struct facts *facts, struct finding *f)
{
    if (!facts->core.quorate || facts->services.forecast != FORECAST_MISSING ||
        facts->services.forecast_problem[0] != '\0')
        return false;
    SAY(f->what,
        "It is unknown whether the services can fail over, because the simulation has not finished yet.");
    remedy_add(f, "Ask again in a moment.");
    f->is_quiet = true;
    return true;
}

bool check_may_be_stale(const struct facts *facts, struct finding *f)
{
    const struct full_list all = stale_newer_nodes(facts);
    struct words newer = words_list(&all.brief, "and");

    if (!facts->core.quorate || newer.count == 0)
        return false;
    SAY(f->what, "This node may be stale: %s may have newer data.", newer.text);
    if (stale_may_have_promotable(facts) && !facts->proxmox.is_here) {
        way_out_say_rest(facts, f);
        return true;
    }
    if (facts->proxmox.is_here)
        remedy_add(f,
                   "When the nodes meet, one copy of " PROXMOX " replaces the other, and this node's can win "
                   "even if you change nothing. So first save /var/lib/pve-cluster/config.db on %s, with its "
                   "network unplugged.",
                   newer.text);
    else
        remedy_add(
            f, "First save the replicated data and the configuration on %s, which this node's may replace.",
            newer.text);
    remedy_add(f, "Then bring %s back soon.", newer.text);
    return true;
}

static void say_what_stale_rule_needs(struct finding *f)
{
    remedy_add(f, "The rule needs Quorate's arbiter, its device on every node, TLS, and writable "
                  "disks. All nodes must be connected to the arbiter together once.");
}

bool check_stale_wait_inactive(const struct facts *facts, struct finding *f)
{
    if (!facts_conf_stale_waits(&facts->core.running) || stale_rule_blocker(facts) == NULL)
        return false;
    SAY(f->title, "stale_node: wait is not in force");
    SAY(f->what, "stale_node: wait is not in force, because %s.", stale_rule_blocker(facts));
    say_what_stale_rule_needs(f);
    remedy_add(f, "Give all nodes the same setting.");
    return true;
}

/* Without the key, the rule follows the data by itself. So this is about what keeps it from doing so. */
bool check_stale_wait_advised(const struct facts *facts, struct finding *f)
{
    if (facts_conf_stale_waits(&facts->core.running) || stale_rule_blocker(facts) == NULL)
        return false;
    SAY(f->what, "A node that has missed writes can get the vote, which loses those writes.");
    SAY(f->evidence, "The rule for stale nodes is not in force, because %s.", stale_rule_blocker(facts));
    say_what_stale_rule_needs(f);
    if (facts->device.is_ours && facts->device.arbiter_is_ours && !facts_tls_is_off(facts))
        remedy_add(
            f, "If another node's services probe fails, run `quorate set stale_node wait` on every node.");
    return true;
}

/* ---- fencing ---- */

static const char *option_prefix(const struct facts *facts)
{
    return facts->services.has_fencing_names ? "fencing" : "stonith";
}

bool check_no_fencing(const struct facts *facts, struct finding *f)
{
    if (!facts->services.without_fencing)
        return false;
    SAY(f->what, "Fencing is disabled in Pacemaker. If a service's node loses a split, the service runs on "
                 "two nodes for as long as it takes to stop, or as long as that node hangs. That can damage "
                 "its data.");
    remedy_add(f,
               "Set up a fence device (pcs stonith create, crm configure primitive), then the property "
               "%s-enabled=true.",
               option_prefix(facts));
    return true;
}

bool check_no_fence_device(const struct facts *facts, struct finding *f)
{
    if (!facts->services.lacks_fence_device)
        return false;
    SAY(f->what, "Fencing is enabled in Pacemaker, but no fence device can switch a node off, so services "
                 "cannot fail over.");
    remedy_add(f,
               "Set up a fence device (pcs stonith create, crm configure primitive), or SBD with the "
               "property %s-watchdog-timeout.",
               option_prefix(facts));
    return true;
}

/* ---- SBD ---- */

/*
 * These rules are the source of the tables in corosync-qnetd(8) and docs/howto/sbd.md. test_sbd.c compares
 * the tables with them, and `make soak NAME=kernels` tries every row against a watchdog.
 */

/* sbd goes on feeding the watchdog until Pacemaker's last healthy report is this old. */
#define SBD_NOTICE_S 4
#define SBD_MARGIN_S 3

/*
 * The result exceeds sync_timeout, because sbd does not trust a quorum device whose sync_timeout is longer
 * than the watchdog timeout.
 */
uint32_t sbd_watchdog_s(uint32_t sync_timeout_ms)
{
    return sync_timeout_ms / 1000 + 1;
}

/*
 * Adds up the worst case. If the losing node's device hangs, that node shows its old quorum for up to
 * sync_timeout. Then sbd has to notice the loss, and the watchdog has to fire. The result is at least twice
 * the watchdog timeout, which is Pacemaker's own rule.
 */
uint32_t sbd_fence_wait_s(uint32_t sync_timeout_ms, uint32_t watchdog_s)
{
    uint32_t reset_s = sync_timeout_ms / 1000 + (sync_timeout_ms % 1000 != 0) + SBD_NOTICE_S + watchdog_s;

    return reset_s + SBD_MARGIN_S > 2 * watchdog_s ? reset_s + SBD_MARGIN_S : 2 * watchdog_s;
}

static uint32_t sync_timeout_ms(const struct facts *facts)
{
    const char *set = facts->core.running.value[CONF_DEVICE_SYNC_TIMEOUT];

    return set[0] != '\0' ? (uint32_t)strtoul(set, NULL, 10) : SYNC_TIMEOUT_MS;
}

/*
 * Returns whether SBD runs without a disk; only then does the probe report a timeout. With a disk, a node
 * without quorum is not reset, so Pacemaker must never be told to wait for that.
 */
static bool has_diskless_sbd(const struct facts *facts)
{
    return facts->services.watchdog == WATCHDOG_SBD && facts->services.watchdog_s > 0;
}

static bool uses_sbd(const struct facts *facts)
{
    return has_diskless_sbd(facts) && facts_device_is_configured(facts);
}

/*
 * Returns how long Pacemaker must wait for SBD's reset. An idle ring holds the token for a fifth of its
 * timeout, so the loser may notice a partition that much later than the winner. SBD_MARGIN_S covers this
 * delay for the default token timeout, so we add only the excess.
 */
static uint32_t needed_wait_s(const struct facts *facts, uint32_t watchdog_s, uint32_t token_ms)
{
    uint32_t late_s = token_ms > TOKEN_MS ? (token_ms - TOKEN_MS) / 5000 : 0;

    return sbd_fence_wait_s(sync_timeout_ms(facts) + late_s * 1000, watchdog_s);
}

static struct words advise_sbd_timeouts(const struct facts *facts, uint32_t watchdog_s, uint32_t token_ms)
{
    const char *file = facts->services.watchdog_file;
    struct words advice = {0};

    SAY(advice.text,
        "Set SBD_WATCHDOG_TIMEOUT=%" PRIu32
        " in %s on all nodes, and Pacemaker's %s-watchdog-timeout to %" PRIu32
        ". That takes effect when the cluster is next started.",
        watchdog_s, file[0] != '\0' ? file : "/etc/default/sbd", option_prefix(facts),
        needed_wait_s(facts, watchdog_s, token_ms));
    return advice;
}

bool check_sbd_watchdog(const struct facts *facts, struct finding *f)
{
    uint32_t sync_ms = sync_timeout_ms(facts), watchdog_s = sbd_watchdog_s(sync_ms);

    if (!uses_sbd(facts) || facts->services.watchdog_s >= watchdog_s)
        return false;
    SAY(f->what,
        "SBD's watchdog may reset this node while corosync still waits for the arbiter: that takes up to "
        "%" PRIu32 " ms, and the watchdog fires after %" PRIu32 " s.",
        sync_ms, facts->services.watchdog_s);
    remedy_add(f, "%s", advise_sbd_timeouts(facts, watchdog_s, facts->core.ring.token_ms).text);
    remedy_add(f, "corosync-qnetd(8), section SBD, has shorter times that fit together.");
    return true;
}

bool check_sbd_fence_wait(const struct facts *facts, struct finding *f)
{
    uint32_t needed_s = needed_wait_s(facts, facts->services.watchdog_s, facts->core.ring.token_ms);
    /* A negative value tells Pacemaker to take twice the watchdog timeout. */
    uint32_t set_s = facts->services.fence_wait_s < 0 ? 2 * facts->services.watchdog_s
                                                      : (uint32_t)facts->services.fence_wait_s;

    if (!uses_sbd(facts) || set_s == 0 || set_s >= needed_s)
        return false;
    SAY(f->what,
        "After a network partition, Pacemaker may start services before SBD has reset the other node.");
    SAY(f->evidence, "It waits %" PRIu32 " s for that reset, and should wait %" PRIu32 " s.", set_s,
        needed_s);
    remedy_add(f, "Run `crm_attribute -n %s-watchdog-timeout -v %" PRIu32 "`.", option_prefix(facts),
               needed_s);
    return true;
}

/*
 * Advises a shorter sync_timeout if SBD uses a disk. We do not know the watchdog timeout on that disk, but it
 * is rarely longer than the default sync_timeout.
 */
bool check_sbd_disk(const struct facts *facts, struct finding *f)
{
    if (facts->services.watchdog != WATCHDOG_SBD || has_diskless_sbd(facts) ||
        !facts_device_is_configured(facts) || facts->core.running.value[CONF_DEVICE_SYNC_TIMEOUT][0] != '\0')
        return false;
    SAY(f->what,
        "SBD does not trust the quorum if the watchdog timeout on its disk is less than the device's "
        "sync_timeout of %d s. It then resets this node when the disk fails.",
        SYNC_TIMEOUT_MS / 1000);
    remedy_add(f, "Set a shorter sync_timeout in quorum.device in corosync.conf. corosync-qnetd(8), section "
                  "SBD, has the values.");
    remedy_act(facts, REMEDY_EDIT, f);
    return true;
}

/* ---- Proxmox VE ---- */

/*
 * How long the cluster may take to regain quorum before HA's 60 s watchdog becomes a danger. HA feeds the
 * watchdog only while it can write to /etc/pve, and writes block while a ring forms and waits for the
 * arbiter. HA may have last fed the watchdog 10 s before the failure, and needs a moment to resume.
 */
#define PROXMOX_USABLE_MS 45000
/*
 * The time to allow for the vote. It is long enough for a dead node's vote to expire with upstream's device.
 */
#define PROXMOX_VOTE_MS 15000
/*
 * The longest token timeout that we advise. With the default consensus timeout, it leaves PROXMOX_VOTE_MS for
 * the vote.
 */
#define PROXMOX_TOKEN_MS_MAX 13000

bool check_ha_watchdog(const struct facts *facts, struct finding *f)
{
    uint64_t ring_ms = (uint64_t)facts->core.ring.token_ms + facts->core.ring.consensus_ms;
    uint32_t vote_ms = facts_device_is_configured(facts) ? sync_timeout_ms(facts) : 0;

    if (facts->services.watchdog != WATCHDOG_PROXMOX || ring_ms + vote_ms <= PROXMOX_USABLE_MS)
        return false;
    SAY(f->what,
        "After one node has failed, HA's watchdog may reset the others too, before they have quorum again.");
    SAY(f->evidence,
        "A new ring takes %" PRIu64 " s, the arbiter's vote up to %" PRIu32 " s, and HA can wait about %d s.",
        ring_ms / 1000, vote_ms / 1000, PROXMOX_USABLE_MS / 1000);
    if (ring_ms + PROXMOX_VOTE_MS > PROXMOX_USABLE_MS)
        remedy_add(f,
                   "Set token: %d or less and token_coefficient: 0 in the totem section of corosync.conf, "
                   "and remove consensus.",
                   PROXMOX_TOKEN_MS_MAX);
    else
        remedy_add(f, "Set sync_timeout: %" PRIu64 " in quorum.device in corosync.conf.",
                   (PROXMOX_USABLE_MS - ring_ms) / 1000 * 1000);
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
    return true;
}

/* ---- advice about the token ---- */

void say_longer_token(const struct facts *facts, uint32_t token_ms, struct finding *f)
{
    const struct services_report *report = &facts->services;
    /* If the probe has failed on Proxmox VE, assume that HA is in use. */
    bool has_ha =
        report->watchdog == WATCHDOG_PROXMOX || (facts->proxmox.is_here && report->problem[0] != '\0');
    uint32_t count = facts_count_configured(&facts->core);
    uint64_t effective_ms = (uint64_t)token_ms + (count > 2 ? count - 2 : 0) * TOKEN_COEFFICIENT_MS;
    uint32_t watchdog_s = token_ms / 1000 + 1;
    struct words edit = {0};

    if (has_ha && effective_ms > PROXMOX_TOKEN_MS_MAX) {
        remedy_add(f,
                   "Do not raise the token timeout above %d ms: after one crash, HA's watchdog could then "
                   "reset the other nodes too.",
                   PROXMOX_TOKEN_MS_MAX);
        return;
    }
    SAY(edit.text, "Set token: %" PRIu32 " in the totem section of corosync.conf.", token_ms);
    if (has_ha && facts_device_is_configured(facts) &&
        effective_ms * 11 / 5 + sync_timeout_ms(facts) > PROXMOX_USABLE_MS)
        SAY(edit.text, " For HA's watchdog, also set sync_timeout: %d in quorum.device.", PROXMOX_VOTE_MS);
    remedy_add(f, "If you cannot, raise the token timeout:");
    if (has_diskless_sbd(facts) && report->watchdog_s < watchdog_s) {
        remedy_step(f, "%s", advise_sbd_timeouts(facts, watchdog_s, token_ms).text);
        remedy_step(f, "Wait until the cluster has been restarted, because SBD must allow the new timeout.");
    }
    remedy_edit_steps(facts, REMEDY_EDIT_AND_RELOAD, edit.text, f);
}

enum absence absence_of_service(const struct facts *facts, enum check_id check, const char *name)
{
    const struct services_report *report = &facts->services;

    if (check == CHECK_NO_TAKEOVER && takeover_has_known_cause(facts))
        return ABSENCE_UNKNOWN;
    for (uint32_t i = 0; i < report->summary_count; i++) {
        enum service_state state;

        if (strcmp(report->summaries[i].name, name) != 0)
            continue;
        state = outages_state(facts, &report->summaries[i]);
        if (state == SERVICE_DISABLED)
            return ABSENCE_REMOVED;
        if (check == CHECK_REPLICATION && state == SERVICE_RUNNING)
            return replication_absence(facts, i);
        /* Failures also expire, are cleaned up, or leave with their node. None of that shows a repair. */
        if (state == SERVICE_RUNNING && check == CHECK_SERVICE_FAILING)
            return ABSENCE_REMOVED;
        return state == SERVICE_RUNNING ? ABSENCE_FIXED : ABSENCE_UNKNOWN;
    }
    return strcmp(report->manager, name) == 0 ? ABSENCE_FIXED : ABSENCE_REMOVED;
}
