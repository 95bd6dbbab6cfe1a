/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of this node's quorum device and its connection to the arbiter, if corosync.conf has a device. */
#include <string.h>

#include "common/base/expiry.h"
#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/doctor/start_order.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/events.h"
#include "quorate/logic/words/vote.h"

/* Two arbiters could vote for different partitions. */
#define LEAVE_OLD_ARBITER_OFF "If you are replacing the arbiter, leave the old one off."

/* Adds the consequences for quorum to a finding about why the device is not connected. */
static void say_what_follows(const struct facts *facts, struct finding *f)
{
    f->is_outage = outlook_countdown_s(facts) > 0;
    if (f->is_outage)
        SAY(f->title, ", and quorum is about to end");
    if (f->is_outage && words_missing(&facts->core).count > 0) {
        f->short_remedy[0] = '\0';
        if (start_order_holds_any_back(facts))
            SAY(f->short_remedy, "Bring the arbiter back, and do not reboot this node.");
        else
            SAY(f->short_remedy, "Bring the arbiter or %s back, and do not reboot this node.",
                words_missing(&facts->core).text);
        remedy_add(f, "As a last resort, you can force quorum.");
        say_way_out(facts, f);
    }
    if (!facts->device.connected && (facts->device.elected || facts->device.extended_left_s > 0))
        remedy_add(f, DO_NOT_RESTART);
}

/* ---- certificate ---- */

static bool uses_certificate(const struct facts *facts)
{
    return facts_device_is_configured(facts) && facts->certificate.known;
}

static bool has_expired(const struct facts *facts)
{
    return uses_certificate(facts) && facts->now >= facts->certificate.not_after;
}

void say_how_to_enrol(const struct facts *facts, struct finding *f)
{
    bool is_unsuitable = facts->examination.node_store.contents.is_unsuitable;
    char host[FACTS_TEXT_SIZE];

    if (facts->examination.node_store.contents.is_repairable) {
        say_how_to_repair_store(&facts->examination.node_store.contents, f);
        return;
    }
    facts_arbiter_host(facts, host);
    if (is_unsuitable)
        remedy_add(f, "If the arbiter is Quorate's, first run `quorate doctor` on its host, in case the CA "
                      "has to be replaced.");
    remedy_add(f,
               "Run `quorate invite %s` on the arbiter's host, then run `quorate enrol %s%s` on this node. "
               "With upstream's arbiter, follow corosync-qdevice-net-certutil(8).",
               words_shell(facts_conf(facts)->value[CONF_CLUSTER_NAME]).text,
               is_unsuitable ? "--replace " : "", words_shell(host).text);
}

/*
 * Reports that this node's certificate has expired. The finding shows today's date, because the real cause
 * may be a clock that is ahead.
 */
bool check_certificate_expired(const struct facts *facts, struct finding *f)
{
    if (!has_expired(facts))
        return false;
    SAY(f->title, "This node's certificate has expired");
    SAY(f->what,
        "By this machine's clock, which says that today is %s, this node's certificate for the arbiter %s.",
        facts->today, words_expiry(facts->certificate.not_after - facts->now).text);
    SAY(f->evidence, facts->device.connected
                         ? "The node is still connected to the arbiter, but cannot connect again."
                         : "The node is not connected to the arbiter.");
    remedy_add(f, "If that date is wrong, set the clock; the certificate is not the problem. Otherwise run "
                  "`corosync-qdevice-net-certutil --renew`. If the arbiter refuses that, enrol again.");
    say_how_to_enrol(facts, f);
    say_what_follows(facts, f);
    return true;
}

bool check_certificate_expiry(const struct facts *facts, struct finding *f)
{
    int64_t left_s = facts->certificate.not_after - facts->now;

    if (!uses_certificate(facts) || has_expired(facts) || !expiry_needs_warning(left_s))
        return false;
    SAY(f->what, "This node's certificate for the arbiter %s.", words_expiry(left_s).text);
    SAY(f->evidence, "By this machine's clock, today is %s.", facts->today);
    remedy_add(f, "Run `corosync-qdevice-net-certutil --renew`, or the node will lose the arbiter's vote.");
    return true;
}

/* ---- why the device is not connected ---- */

static void say_how_to_resolve(const struct facts *facts, struct finding *f)
{
    char host[FACTS_TEXT_SIZE], blank[FACTS_WHY_SIZE] = "";

    facts_arbiter_host(facts, host);
    if (!facts_explain_blank(host, blank, sizeof(blank))) {
        remedy_add(f, "Check the name in corosync.conf, and this node's DNS or /etc/hosts.");
        return;
    }
    words_continue(f->what, sizeof(f->what), blank);
    remedy_add(f, "Correct host in quorum.device.net.");
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
}

static void say_settings(const struct facts *facts, const char *arbiter, struct finding *f)
{
    uint32_t max_nodes = fields_number(facts->device.cause.line, "max_nodes");

    if (max_nodes != 0) {
        SAY(f->what, "The arbiter, %s, allows at most %u nodes in a cluster.", arbiter, (unsigned)max_nodes);
        remedy_add(f, "Raise that with -S max_nodes_per_cluster=NUMBER in /etc/default/corosync-qnetd on the "
                      "arbiter's host, and restart the arbiter.");
        return;
    }
    SAY(f->what, "This node can reach its arbiter, %s, but corosync-qdevice is not connected to it.",
        arbiter);
    remedy_add(f, "If this persists, `journalctl -u corosync-qdevice -n 30` shows why. All nodes need "
                  "the same algorithm and tie_breaker in quorum.device.net.");
}

/* Describes what keeps the device from its arbiter, and adds the matching remedy. */
static void say_obstacle(const struct facts *facts, enum obstacle obstacle, struct finding *f)
{
    const char *arbiter = facts->device.arbiter[0] != '\0' ? facts->device.arbiter
                                                           : facts->core.running.value[CONF_DEVICE_HOST];

    switch (obstacle) {
    case OBSTACLE_NETWORK:
        SAY(f->what, "This node cannot reach its arbiter, %s.", arbiter);
        SAY(f->short_remedy, "Unless you are replacing it, check that its host is up and connected.");
        remedy_add(
            f, LEAVE_OLD_ARBITER_OFF
            " Otherwise make sure that the arbiter's host is up, and that no firewall drops this node's "
            "packets to that port.");
        break;
    case OBSTACLE_NAME:
        SAY(f->what, "This node cannot resolve the name of its arbiter, %s.", arbiter);
        say_how_to_resolve(facts, f);
        break;
    case OBSTACLE_DUPLICATE:
        SAY(f->what, "The arbiter, %s, has another machine with this node's ID.", arbiter);
        remedy_add(f, "After a crash, the old connection times out within seconds. Otherwise this machine or "
                      "the other is a copy. For the addresses, see the arbiter's log, and "
                      "`corosync-qnetd-tool -l` on its host.");
        break;
    case OBSTACLE_PORT:
        SAY(f->what, "This node finds no arbiter at %s.", arbiter);
        remedy_add(f, LEAVE_OLD_ARBITER_OFF);
        remedy_add(f, "Otherwise, if host and port are right, run `systemctl enable --now corosync-qnetd` on "
                      "that host. "
                      "If it is running already, `corosync-qnetd-tool -s` there shows on which address and "
                      "port it listens: see its options -l and -p.");
        SAY(f->short_remedy, "Unless you are replacing it, check that corosync-qnetd runs on its host.");
        break;
    case OBSTACLE_NO_CERTIFICATE:
        SAY(f->what, "This node has no usable certificate, so it cannot connect to its arbiter, %s.",
            arbiter);
        say_how_to_enrol(facts, f);
        break;
    case OBSTACLE_TLS_OFF_HERE:
        SAY(f->what, "TLS is off on this node, but its arbiter, %s, requires it.", arbiter);
        remedy_add(f, "Set tls: on in quorum.device.net in corosync.conf.");
        remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
        if (facts->device.state == SOURCE_ANSWERS && !facts->device.is_ours)
            remedy_add(f, "Then run `systemctl restart corosync-qdevice`.");
        break;
    case OBSTACLE_TLS_OFF_THERE:
        SAY(f->what, "TLS is off on the arbiter, %s, but this node does not connect without it.", arbiter);
        remedy_add(f, "Remove -s off from /etc/default/corosync-qnetd on the arbiter's host, and run "
                      "`systemctl restart corosync-qnetd` there.");
        break;
    case OBSTACLE_EXPIRED_HERE:
        SAY(f->what,
            "By this machine's clock, which says that today is %s, the certificate of the arbiter or of its "
            "CA has expired.",
            facts->today);
        remedy_add(f, "If that date is wrong, set the clock. Otherwise renew it on the arbiter's host. If "
                      "the arbiter is Quorate's, `quorate doctor` there says how.");
        break;
    case OBSTACLE_EXPIRED_THERE:
        SAY(f->what,
            "The arbiter, %s, considers this node's certificate expired, although it is valid by this "
            "machine's clock. One of the two clocks is wrong.",
            arbiter);
        remedy_add(
            f,
            "On this node, today is %s. If that is right, set the clock of the arbiter's host. If not, set "
            "this machine's clock.",
            facts->today);
        break;
    case OBSTACLE_REFUSED:
        SAY(f->what, "This node and its arbiter, %s, do not accept each other's certificates.", arbiter);
        if (!facts->examination.node_store.contents.is_unsuitable &&
            !facts->examination.node_store.contents.is_repairable)
            remedy_add(f, "If the clocks of both are right, this node needs a new certificate.");
        say_how_to_enrol(facts, f);
        break;
    case OBSTACLE_SETTINGS:
        say_settings(facts, arbiter, f);
        break;
    case OBSTACLE_UNKNOWN:
        SAY(f->what, "This node is not connected to its arbiter, %s.", arbiter);
        if (facts->examination.connect_test.why[0] == '\0')
            remedy_add(f, "Run `quorate doctor`, which tests each step of the connection.");
        else
            remedy_add(f, "Run `journalctl -u corosync-qdevice -n 30` to see why.");
        break;
    }
}

/*
 * Adds the evidence for why the device is not connected. For an unsuitable certificate, it uses the store's
 * message, which names the flaw. A test connection may only have received a TLS alert.
 */
static void say_why_not_connected(const struct facts *facts, struct finding *f)
{
    enum obstacle obstacle = facts_obstacle(facts);
    const struct store_contents *store = &facts->examination.node_store.contents;
    bool is_about_certificates = obstacle == OBSTACLE_NO_CERTIFICATE || obstacle == OBSTACLE_REFUSED;

    if (obstacle == OBSTACLE_NAME && strstr(f->what, facts->examination.connect_test.why) != NULL)
        return; /* say_how_to_resolve() has said it */
    SAY(f->evidence, "%s",
        is_about_certificates && store->is_unsuitable ? store->problem : facts->examination.connect_test.why);
}

/* Returns whether upstream's device exits on this obstacle, so that starting it again would not help. */
static bool is_fatal(const struct facts *facts, enum obstacle obstacle)
{
    return obstacle == OBSTACLE_NO_CERTIFICATE || obstacle == OBSTACLE_TLS_OFF_HERE ||
           (obstacle == OBSTACLE_TLS_OFF_THERE &&
            facts_conf_tls(&facts->core.running) == DEVICE_TLS_REQUIRED);
}

/* ---- the daemon ---- */

bool check_device(const struct facts *facts, struct finding *f)
{
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);

    if (!facts_device_is_configured(facts) || facts->device.state == SOURCE_ANSWERS ||
        facts->device.state == SOURCE_DENIED)
        return false;
    if (facts->device.is_busy) {
        SAY(f->what, "corosync-qdevice runs on this node, but is busy, so its state is unknown.");
        remedy_add(f, ASK_LESS_OFTEN);
        return true;
    }
    if (own != NULL && own->has_device_vote) {
        SAY(f->what,
            "corosync-qdevice does not answer, but corosync still counts the arbiter's vote on this node.");
        if (facts->device.state == SOURCE_ABSENT)
            SAY(f->evidence, "Nothing listens on its usual control socket.");
        remedy_add(f, "If this persists, run `systemctl restart corosync-qdevice`, but only while all nodes "
                      "are online: it takes the vote away for a moment, and ends an extended lease.");
        return true;
    }
    if (facts->device.state == SOURCE_SILENT || facts->device_has_process) {
        SAY(f->what,
            "corosync-qdevice runs on this node but does not answer, and the node lacks the arbiter's vote.");
        remedy_add(f, "Run `systemctl restart corosync-qdevice`.");
        return true;
    }
    if (is_fatal(facts, facts_obstacle(facts))) {
        say_obstacle(facts, facts_obstacle(facts), f);
        SAY(f->what, " corosync-qdevice is not running.");
        say_why_not_connected(facts, f);
        remedy_add(f, "Then run `systemctl enable --now corosync-qdevice` here.");
        return true;
    }
    f->is_planned = facts->history != NULL && facts->history->device_was_stopped;
    SAY(f->title, f->is_planned ? "corosync-qdevice was stopped on this node"
                                : "corosync-qdevice is not running on this node");
    SAY(f->short_what, "So this node lacks the arbiter's vote.");
    SAY(f->what, "corosync-qdevice is not running on this node, so the node lacks the arbiter's vote.");
    if (start_order_keeps_out(facts)) {
        remedy_add(f, "Start it only where the steps for regaining quorum say so.");
        return true;
    }
    SAY(f->short_remedy, "Run `systemctl enable --now corosync-qdevice` here.");
    if (facts->device_unit.known && !facts->device_unit.starts_at_boot)
        SAY(f->evidence, "It is not started at boot either.");
    remedy_add(f, "Run `systemctl enable --now corosync-qdevice`. If it does not stay up, run `quorate "
                  "doctor`, and see `journalctl -u corosync-qdevice -n 30`.");
    return true;
}

bool check_device_boot(const struct facts *facts, struct finding *f)
{
    if (!facts_device_is_configured(facts) || facts->device.state != SOURCE_ANSWERS ||
        !facts->device_unit.known || facts->device_unit.starts_at_boot || facts->core_is_manual)
        return false;
    SAY(f->what, "corosync-qdevice runs, but is not started at boot: after a reboot this node lacks the "
                 "arbiter's vote.");
    remedy_add(f, "Run `systemctl enable corosync-qdevice`.");
    return true;
}

/* ---- the arbiter ---- */

bool check_arbiter(const struct facts *facts, struct finding *f)
{
    const struct device_facts *device = &facts->device;
    enum obstacle obstacle = facts_obstacle(facts);
    bool may_be_certificate = obstacle == OBSTACLE_UNKNOWN || obstacle >= OBSTACLE_EXPIRED_HERE;
    char vote[FACTS_WHY_SIZE];

    if (device->state != SOURCE_ANSWERS || device->connected)
        return false;
    /*
     * Report nothing if another check names the cause: check_certificate_expired() for an expired
     * certificate, or check_clock_behind() if upstream's device finds it not yet valid.
     */
    if (may_be_certificate && (has_expired(facts) || (!facts->device.is_ours && uses_certificate(facts) &&
                                                      facts->now < facts->certificate.not_before)))
        return false;
    f->is_planned = facts_arbiter_was_shut_down(facts);
    if (f->is_planned) {
        SAY(f->title, "The arbiter was shut down");
        SAY(f->what, "The arbiter, %s, was shut down.", device->arbiter);
        SAY(f->short_remedy, "Unless you are replacing it, start it again.");
        remedy_add(f, LEAVE_OLD_ARBITER_OFF);
        remedy_add(f,
                   "Otherwise start its host, or run `systemctl enable --now corosync-qnetd` there. If it is "
                   "running already, look at `journalctl -u corosync-qnetd -n 30` there.");
    } else {
        SAY(f->title, "%s has lost the arbiter", facts->host);
        say_obstacle(facts, obstacle, f);
    }
    SAY(f->short_what, "%s", f->what);
    vote_sentence(&facts->core, &device->cause, vote, sizeof(vote));
    if (!device->votes_yes)
        SAY(f->what, " This node lacks the arbiter's vote.");
    else if (!device->elected && device->extended_left_s == 0)
        SAY(f->what, " This node is about to lose the arbiter's vote.");
    if (device->elected || device->promised ||
        (device->extended_left_s > 0 && outlook_countdown_s(facts) == 0))
        SAY(f->what, " %s", vote);
    say_what_follows(facts, f);
    say_why_not_connected(facts, f);
    return true;
}

/* ---- the other nodes' devices ---- */

/* Checks another node's device. check_device() and check_arbiter() cover this node's device. */
bool check_neighbour_device(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node, *own = facts_node(&facts->core, facts->core.own_id);

    if (!node->is_member || own == NULL || !own->has_device || !facts_device_is_configured(facts) ||
        facts->device.state != SOURCE_ANSWERS)
        return false;
    if (!node->has_device && !node->has_registered_device) {
        SAY(f->what, "corosync-qdevice is not running on %s, so the arbiter's vote does not count there.",
            node->name);
        SAY(f->short_remedy, "Check corosync-qdevice on %s.", node->name);
        remedy_add(f,
                   "If %s has a certificate and its corosync.conf does not set two_node, run `systemctl "
                   "enable --now corosync-qdevice` there. If it does not stay up, `journalctl -u "
                   "corosync-qdevice -n 30` shows why.",
                   node->name);
        return true;
    }
    if (!node->has_device)
        SAY(f->what,
            "corosync-qdevice casts no vote on %s. It has stopped or hangs, or has not reached the arbiter.",
            node->name);
    else if (own->has_device_vote && !facts->device.elected && !node->has_device_vote)
        SAY(f->what, "The arbiter's vote does not count on %s, although corosync-qdevice runs there.",
            node->name);
    else
        return false;
    remedy_add(f, "Run `corosync-qdevice-tool -s` and `journalctl -u corosync-qdevice -n 30` on %s.",
               node->name);
    return true;
}
