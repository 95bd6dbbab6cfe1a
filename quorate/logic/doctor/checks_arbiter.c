/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of the arbiter on this host, and of the clusters that it serves. */
#include <inttypes.h>
#include <string.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/facts/served.h"

bool check_arbiter_daemon(const struct facts *facts, struct finding *f)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;

    if (!arbiter->is_set_up || arbiter->state == SOURCE_ANSWERS ||
        (arbiter->state == SOURCE_DENIED && facts_is_node(facts)))
        return false;
    if (arbiter->state == SOURCE_DENIED) {
        SAY(f->what, "Only root may ask the arbiter, so nothing is known about its clusters.");
        SAY(f->remedy, "Run this command with sudo.");
    } else if (arbiter->state == SOURCE_SILENT) {
        SAY(f->what, "The arbiter on this host, corosync-qnetd, does not answer: it is hung, or this machine "
                     "is overloaded.");
        SAY(f->evidence, "No answer within %" PRIu64 " ms.", facts->timeout_ms);
        SAY(f->remedy, "Look at the load of this machine with top. If it is low, %s.",
            arbiter->has_data_dir ? "restart quorate arbiter" : "run systemctl restart corosync-qnetd");
    } else {
        SAY(f->what, "corosync-qnetd is not running on this host, so its clusters have no third vote. "
                     "Services keep running in those whose nodes all see each other.");
        if (arbiter->has_data_dir)
            SAY(f->remedy,
                "Start quorate arbiter with this directory. If it does not stay up, its output shows why.");
        else
            SAY(f->remedy, "Run systemctl enable --now corosync-qnetd. If it does not stay up, journalctl -u "
                           "corosync-qnetd -n 30 shows why.");
    }
    return true;
}

bool check_arbiter_boot(const struct facts *facts, struct finding *f)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;

    if (arbiter->state != SOURCE_ANSWERS || !arbiter->unit.known || arbiter->unit.starts_at_boot)
        return false;
    SAY(f->what, "corosync-qnetd runs, but is not started at boot.");
    SAY(f->remedy, "Run systemctl enable corosync-qnetd.");
    return true;
}

/* Describes the clusters in this state as the evidence, and returns how many there are. */
static uint32_t find_clusters(const struct facts *facts, enum cluster_state state, struct finding *f)
{
    served_describe_all(&facts->arbiter, state, f->evidence, sizeof(f->evidence));
    return facts->arbiter.in_state[state];
}

/* Whether a shell takes the name as one word, as it is. */
static bool is_plain_word(const char *name)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";

    return name[0] != '\0' && name[strspn(name, plain)] == '\0';
}

bool check_clusters_vanished(const struct facts *facts, struct finding *f)
{
    uint32_t count = find_clusters(facts, CLUSTER_VANISHED, f);
    const char *name;

    if (count == 0)
        return false;
    name = facts->arbiter.clusters[0].name;
    if (count == 1)
        SAY(f->what, "Cluster %s has vanished: none of its nodes is connected to this arbiter.", name);
    else
        SAY(f->what, "%" PRIu32 " clusters have vanished: none of their nodes is connected to this arbiter.",
            count);
    SAY(f->remedy,
        "Check that the nodes are switched on, and run quorate doctor on one of them. If a cluster no longer "
        "uses this arbiter, run quorate forget %s.",
        count == 1 && is_plain_word(name) ? name : "NAME");
    return true;
}

bool check_clusters_without_vote(const struct facts *facts, struct finding *f)
{
    uint32_t count = find_clusters(facts, CLUSTER_WITHOUT_VOTE, f);

    if (count == 0)
        return false;
    SAY(f->what, "In %" PRIu32 " cluster%s, no connected node has this arbiter's vote.", count,
        words_plural(count));
    if (count == 1 &&
        served_waits_for_absent(&facts->arbiter.clusters[facts->arbiter.in_state[CLUSTER_VANISHED]]))
        SAY(f->remedy, "Switch the missing nodes on. Only if you have seen for yourself that they are off, "
                       "run quorate confirm-off NODE on a node that is connected.");
    else
        SAY(f->remedy,
            "Run quorate doctor on a node that is connected. For the arbiter's decisions, run quorate log.");
    return true;
}

bool check_clusters_split(const struct facts *facts, struct finding *f)
{
    uint32_t count = find_clusters(facts, CLUSTER_SPLIT, f);

    if (count == 0)
        return false;
    if (count == 1)
        SAY(f->what, "A cluster is split: its nodes reach this arbiter, but not each other.");
    else
        SAY(f->what, "%" PRIu32 " clusters are split: their nodes reach this arbiter, but not each other.",
            count);
    SAY(f->remedy, "Repair the network between the nodes. To see which link is down, run quorate doctor on "
                   "one of them.");
    return true;
}

bool check_clusters_partly(const struct facts *facts, struct finding *f)
{
    uint32_t count = find_clusters(facts, CLUSTER_PARTLY, f);

    if (count == 0)
        return false;
    SAY(f->what,
        "In %" PRIu32 " cluster%s, a node is not connected to this arbiter, or does not have its vote.",
        count, words_plural(count));
    SAY(f->remedy, "Check that the node is switched on, and run quorate doctor there. corosync-qnetd-tool -s "
                   "shows whether the arbiter refuses its certificate.");
    return true;
}

bool check_arbiter_etcd(const struct facts *facts, struct finding *f)
{
    if (facts->arbiter.etcd_problem[0] == '\0')
        return false;
    SAY(f->what, "The arbiter on this host cannot use etcd, which it needs for every vote.");
    SAY(f->remedy, "Run etcdctl endpoint health --cluster and etcdctl alarm list on this host. If etcd is "
                   "healthy, check the etcd settings in /etc/default/corosync-qnetd.");
    return true;
}

bool check_arbiter_group(const struct facts *facts, struct finding *f)
{
    /* Without etcd, what the arbiter knows about the others is out of date. */
    if (facts->arbiter.group_warning[0] == '\0' || facts->arbiter.etcd_problem[0] != '\0')
        return false;
    SAY(f->what, "If the arbiter on this host fails, another one may not be able to take over.");
    SAY(f->remedy, "Run corosync-qnetd-tool -s on the host of each arbiter: each must list all of them.");
    return true;
}
