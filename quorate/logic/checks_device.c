/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The quorum device of this node and its connection to the arbiter. Nothing is found where corosync.conf has
 * no device.
 */
#include <string.h>

#include "quorate/logic/checks.h"

#define DAY_S 86400
#define WARN_DAYS 30

/* ---- certificate ---- */

static bool uses_certificate(const struct facts *facts)
{
    return facts_device_is_configured(facts) && facts->certificate.known;
}

bool check_certificate_ended(const struct facts *facts, struct finding *f)
{
    long long days = (facts->now - facts->certificate.not_after) / DAY_S;

    if (!uses_certificate(facts) || facts->now < facts->certificate.not_after)
        return false;
    SAY(f->what,
        "This node's certificate for the arbiter expired %lld day%s ago: the arbiter refuses the node, or "
        "will at the next connection.",
        days, words_plural((uint64_t)days));
    SAY(f->remedy, "Run corosync-qdevice-net-certutil --renew. If the arbiter refuses that too, have it make "
                   "a new code with corosync-qnetd-certutil "
                   "--invite, and run corosync-qdevice-net-certutil --join here.");
    return true;
}

bool check_certificate_ends(const struct facts *facts, struct finding *f)
{
    long long days = (facts->certificate.not_after - facts->now) / DAY_S;

    if (!uses_certificate(facts) || facts->certificate.not_after <= facts->now || days > WARN_DAYS)
        return false;
    SAY(f->what,
        "This node's certificate for the arbiter expires in %lld day%s. Then the arbiter's vote is lost.",
        days, words_plural((uint64_t)days));
    SAY(f->remedy, "Run corosync-qdevice-net-certutil --renew.");
    return true;
}

/* ---- the daemon ---- */

bool check_device(const struct facts *facts, struct finding *f)
{
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);

    if (!facts_device_is_configured(facts) || facts->device.state == SOURCE_ANSWERS ||
        facts->device.state == SOURCE_DENIED)
        return false;
    if (facts->device.state == SOURCE_SILENT && own != NULL && own->has_device_vote) {
        SAY(f->what,
            "corosync-qdevice does not answer, but corosync still counts the arbiter's vote on this node.");
        SAY(f->remedy, "If this persists, run systemctl restart corosync-qdevice while all nodes are online: "
                       "it takes the vote away for a moment.");
        return true;
    }
    if (facts->device.state == SOURCE_SILENT) {
        SAY(f->what, "corosync-qdevice runs on this node but does not answer: it hangs, and the arbiter's "
                     "vote is lost here.");
        SAY(f->remedy, "Run systemctl restart corosync-qdevice.");
        return true;
    }
    SAY(f->what, "corosync-qdevice is not running on this node, so the node lacks the arbiter's vote%s.",
        facts->device_unit.known && !facts->device_unit.starts_at_boot ? ". Nor is it started at boot" : "");
    SAY(f->remedy, "Run systemctl enable --now corosync-qdevice. If it does not stay up, journalctl -u "
                   "corosync-qdevice -n 30 shows why.");
    return true;
}

bool check_device_boot(const struct facts *facts, struct finding *f)
{
    if (!facts_device_is_configured(facts) || facts->device.state != SOURCE_ANSWERS ||
        !facts->device_unit.known || facts->device_unit.starts_at_boot)
        return false;
    SAY(f->what, "corosync-qdevice runs, but is not started at boot: after a reboot this node lacks the "
                 "arbiter's vote.");
    SAY(f->remedy, "Run systemctl enable corosync-qdevice.");
    return true;
}

/* ---- the arbiter ---- */

static const char *vote_without_arbiter(const struct device_facts *device)
{
    if (!device->votes_yes)
        return "and has lost";
    return device->elected || device->extended_left_s > 0 ? "but still has" : "and is about to lose";
}

bool check_arbiter(const struct facts *facts, struct finding *f)
{
    if (facts->device.state != SOURCE_ANSWERS || facts->device.connected)
        return false;
    SAY(f->what, "This node %s its arbiter, %s, %s its vote.",
        facts_is_refused(facts) ? "is denied access to" : "cannot reach", facts->device.arbiter,
        vote_without_arbiter(&facts->device));
    if (facts->device.elected || facts->device.promised || facts->device.extended_left_s > 0)
        SAY(f->what, " %s", facts->device.without_arbiter);
    if (facts->probe.why[0] != '\0')
        SAY(f->evidence, "%s", facts->probe.why);
    else if (facts->device.why[0] != '\0')
        SAY(f->evidence, "Does this node have its vote? %s.", facts->device.why);
    if (facts_is_refused(facts))
        SAY(f->remedy,
            "Give this node a new certificate: run corosync-qnetd-certutil --invite %s on the arbiter's "
            "host, then run the command that it prints on this node. With the upstream programs: "
            "corosync-qdevice-net-certutil(8).",
            facts->core.running.value[CONF_CLUSTER_NAME]);
    else
        SAY(f->remedy, "Make sure that the arbiter's host is up, that corosync-qnetd runs there, and that "
                       "its port is open to this node.");
    return true;
}

static bool lacks_device(const struct node_facts *node)
{
    return node->is_member && !node->has_device;
}

/* This node's own device is the subject of check_device. */
bool check_neighbours(const struct facts *facts, struct finding *f)
{
    char names[512];

    if (facts->core.state != SOURCE_ANSWERS || !facts_device_is_configured(facts) ||
        facts->device.state != SOURCE_ANSWERS ||
        words_nodes(&facts->core, lacks_device, names, sizeof(names)) == 0)
        return false;
    SAY(f->what,
        "corosync-qdevice is not running on %s: when the other nodes fail, the arbiter cannot keep it "
        "quorate.",
        names);
    SAY(f->remedy, "Run there: systemctl enable --now corosync-qdevice. Make sure that its corosync.conf "
                   "matches this node's and does not set two_node.");
    return true;
}
