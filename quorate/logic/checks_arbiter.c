/* SPDX-License-Identifier: BSD-3-Clause */
/* The arbiter on this host, and the clusters that it serves. */
#include <inttypes.h>

#include "quorate/logic/checks.h"

#define NAMED_MAX 5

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
        SAY(f->evidence, "No answer within %" PRIu64 " ms.", facts->patience_ms);
        SAY(f->remedy,
            "Look at the load of this machine with top. If it is low, run systemctl restart corosync-qnetd.");
    } else {
        SAY(f->what, "This host has an arbiter's certificates, but corosync-qnetd is not running: its "
                     "clusters have no third vote.");
        SAY(f->remedy, "Run systemctl enable --now corosync-qnetd. If it does not stay up, journalctl -u "
                       "corosync-qnetd -n 30 shows why.");
    }
    return true;
}

/* "alpha (1 of 2 nodes), beta (0 of 2 nodes) and 7 more" of the clusters in this state; false: there are
 * none. */
static bool name_clusters(const struct arbiter_facts *arbiter, enum cluster_state state, struct finding *f)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < arbiter->cluster_count; i++) {
        const struct cluster_facts *cluster = &arbiter->clusters[i];

        if (facts_cluster_state(cluster) == state && count++ < NAMED_MAX)
            SAY(f->evidence, "%s%s (%" PRIu32 " of %" PRIu32 " nodes connected)", count > 1 ? ", " : "",
                cluster->name, cluster->connected, cluster->configured);
    }
    if (count > NAMED_MAX)
        SAY(f->evidence, " and %" PRIu32 " more", count - NAMED_MAX);
    if (count > 0)
        SAY(f->evidence, ".");
    return count > 0;
}

bool check_clusters_without_vote(const struct facts *facts, struct finding *f)
{
    if (!name_clusters(&facts->arbiter, CLUSTER_WITHOUT_VOTE, f))
        return false;
    SAY(f->what, "In some clusters, no node has this arbiter's vote.");
    SAY(f->remedy, "corosync-qnetd-tool --decisions shows why. Then run quorate doctor on a node of each.");
    return true;
}

bool check_clusters_partly(const struct facts *facts, struct finding *f)
{
    if (!name_clusters(&facts->arbiter, CLUSTER_PARTLY, f))
        return false;
    SAY(f->what, "Some clusters have nodes that are not connected to this arbiter, or do not have its vote.");
    SAY(f->remedy, "corosync-qnetd-tool -l shows which nodes are connected, and -s which ones the arbiter "
                   "refuses and why. Run quorate doctor on those that are missing.");
    return true;
}

bool check_arbiter_etcd(const struct facts *facts, struct finding *f)
{
    if (facts->arbiter.etcd_problem[0] == '\0')
        return false;
    SAY(f->what, "The arbiter on this host cannot use etcd, which it needs for every vote.");
    SAY(f->evidence, "%s.", facts->arbiter.etcd_problem);
    SAY(f->remedy, "Run etcdctl endpoint health --cluster and etcdctl alarm list on this host. If etcd is "
                   "healthy, check the etcd settings in /etc/default/corosync-qnetd.");
    return true;
}

bool check_arbiter_group(const struct facts *facts, struct finding *f)
{
    /* Without etcd, what the arbiter knows about the others is out of date. */
    if (facts->arbiter.group_warning[0] == '\0' || facts->arbiter.etcd_problem[0] != '\0')
        return false;
    SAY(f->what, "If the arbiter on this host fails, its clusters may not be served as before.");
    SAY(f->evidence, "%s.", facts->arbiter.group_warning);
    SAY(f->remedy, "Run corosync-qnetd-tool -s on the host of each arbiter: each must list all of them.");
    return true;
}

bool check_arbiter_warnings(const struct facts *facts, struct finding *f)
{
    if (facts->arbiter.warnings[0] == '\0')
        return false;
    SAY(f->what, "The arbiter on this host reports warnings.");
    SAY(f->evidence, "%s", facts->arbiter.warnings);
    SAY(f->remedy, "corosync-qnetd-certutil --check shows what to do about certificates, corosync-qnetd(8) "
                   "about settings.");
    return true;
}
