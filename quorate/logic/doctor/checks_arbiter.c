/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks of the arbiter on this host, and of the clusters that it serves. Their nodes may have only
 * upstream's packages, so advice for a node names tools that both have.
 */
#include <inttypes.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/stale.h"

bool check_arbiter_daemon(const struct facts *facts, struct finding *f)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;

    if (!arbiter->is_set_up || arbiter->state == SOURCE_ANSWERS ||
        (arbiter->state == SOURCE_DENIED && facts_is_node(facts)))
        return false;
    if (arbiter->state == SOURCE_DENIED) {
        SAY(f->what, "Only root may ask the arbiter, so nothing is known about its clusters.");
        remedy_add(f, facts->proxmox.is_here ? "Run this command as root." : "Run this command with sudo.");
    } else if (arbiter->is_busy) {
        f->severity = SEVERITY_WARNING;
        SAY(f->what, "The arbiter on this host runs, but is busy, so the state of its clusters is unknown.");
        remedy_add(f, ASK_LESS_OFTEN);
    } else if (arbiter->state == SOURCE_SILENT) {
        SAY(f->what, "The arbiter on this host, corosync-qnetd, does not answer: it is hung, or this machine "
                     "is overloaded.");
        SAY(f->evidence, "No answer within %" PRIu64 " ms.", facts->timeout_ms);
        remedy_add(f, "Look at the load of this machine with top.");
        remedy_add(f, arbiter->has_data_dir ? "If it is low, restart quorate arbiter."
                                            : "If it is low, run `systemctl restart corosync-qnetd`.");
    } else {
        f->is_planned = arbiter->was_stopped;
        SAY(f->title, f->is_planned ? "The arbiter was shut down" : "The arbiter is not running");
        SAY(f->what, "corosync-qnetd is not running on this host, so its clusters lack its vote. "
                     "Those whose nodes all see each other keep quorum.");
        SAY(f->short_what, "Clusters whose nodes all see each other keep quorum.");
        if (!arbiter->has_data_dir)
            SAY(f->short_remedy,
                "Unless it is being replaced, run `systemctl enable --now corosync-qnetd` here.");
        remedy_add(f, "If this arbiter is being replaced, leave it off, or two arbiters could vote.");
        if (arbiter->has_data_dir)
            remedy_add(f, "Otherwise start quorate arbiter with this directory. If it does not stay up, its "
                          "output shows why.");
        else
            remedy_add(
                f,
                "Otherwise run `systemctl enable --now corosync-qnetd`. If it does not stay up, `journalctl "
                "-u corosync-qnetd -n 30` shows why.");
        if (facts_is_node(facts) && !arbiter->has_data_dir)
            remedy_add(f, "If this host is meant to be only a node, leave that unit disabled instead, and "
                          "move " Q_CONFDIR "/qnetd aside. Keep that directory, because it contains the CA.");
    }
    return true;
}

bool check_arbiter_boot(const struct facts *facts, struct finding *f)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;

    if (arbiter->state != SOURCE_ANSWERS || !arbiter->unit.known || arbiter->unit.starts_at_boot)
        return false;
    SAY(f->what, "corosync-qnetd runs, but is not started at boot.");
    remedy_add(f, "Run `systemctl enable corosync-qnetd`.");
    return true;
}

/*
 * Fills in the fields that all findings about a cluster share. The checks below need not test the cluster's
 * state, because each is called only for the clusters that it applies to.
 */
static void describe_cluster(struct finding *f)
{
    const struct cluster_facts *cluster = f->subject.cluster;
    struct words absent = served_absent(cluster), name = words_name(cluster->name);

    served_describe(cluster, f->evidence, sizeof(f->evidence));
    f->costs_vote = true;
    f->is_outage = cluster->state >= CLUSTER_WITHOUT_VOTE;
    f->is_planned = !cluster->is_split && cluster->voting == cluster->connected;
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        if (!cluster->nodes[i].connected && !cluster->nodes[i].was_stopped)
            f->is_planned = false;
    }
    /*
     * Say no more of other absent nodes than that they are not connected. They may have been shut down too,
     * with upstream's device or while the arbiter was off.
     */
    if (f->is_planned && cluster->connected > 0)
        SAY(f->title, "%s of %s %s shut down", absent.text, name.text, absent.count == 1 ? "was" : "were");
    else if (cluster->state == CLUSTER_PARTLY && absent.count > 0)
        SAY(f->title, "%s of %s %s not connected", absent.text, name.text, absent.count == 1 ? "is" : "are");
    else
        served_title(cluster, 1, f->title, sizeof(f->title));
    served_reason(cluster, f->short_what, sizeof(f->short_what));
}

/*
 * Adds the arbiter's address and port to the remedy if they are unusual, because no node can find them out.
 */
static void say_where_it_listens(const struct arbiter_facts *arbiter, struct finding *f)
{
    if (arbiter->address[0] != '\0')
        remedy_add(f,
                   "This arbiter listens only on %s: if the nodes use another address, remove its option -l.",
                   arbiter->address);
    if (arbiter->port != 0 && arbiter->port != ARBITER_PORT_DEFAULT)
        remedy_add(f, "Check that the nodes use this arbiter's port, %" PRIu32 ".", arbiter->port);
}

/*
 * Returns whether the order of starts may matter, although no node is stale. The cluster has replicated data,
 * and a node can have had quorum without a replica. Also, a node becomes stale only some seconds after it
 * has left.
 */
static bool may_hide_old_copy(const struct cluster_facts *cluster)
{
    return fields_is(cluster->cause.line, "stale_node", "wait") && served_current(cluster).count == 0;
}

static bool order_matters(const struct cluster_facts *cluster)
{
    return served_current(cluster).count > 0 || may_hide_old_copy(cluster);
}

/*
 * The order matters: nodes that start together have quorum without the arbiter's vote, and the resource
 * manager may then promote a stale node. The text does not promise that the first node has the latest data,
 * because the arbiter knows only who had quorum.
 */
static void say_start_order(const struct cluster_facts *cluster, struct finding *f)
{
    struct full_list all = served_all_current(cluster);
    struct words current;

    /* Even after a shutdown, a node may have booted, and systemd may be about to start its cluster. */
    remedy_add(f,
               "If any node is switched on, first run `quorate` there: its cluster may have to be disabled "
               "and stopped.");
    remedy_add(f, "%s had quorum last.", served_current(cluster).text);
    current = remedy_name_nodes(f, &all, "the current nodes");
    remedy_add(f, "%s", stale_order_exceptions(current).text);
    remedy_add(f, "Otherwise start %s first, and the others only once the services have fully started.",
               current.text);
    /* The conditions do not fit into a notification. */
    SAY(f->short_remedy, "Before you start a node, run `quorate` here: the order matters.");
}

bool check_clusters_vanished(const struct facts *facts, struct finding *f)
{
    struct words name = words_name(f->subject.name), current = served_current(f->subject.cluster);
    bool is_shut_down = f->subject.cluster->state == CLUSTER_SHUT_DOWN;

    describe_cluster(f);
    if (is_shut_down) {
        f->severity = SEVERITY_WARNING;
        SAY(f->what, "%s.", f->title);
    } else {
        say_where_it_listens(&facts->arbiter, f);
        SAY(f->what, "No node of cluster %s is connected to this arbiter.", name.text);
    }
    if (current.count > 0) {
        say_start_order(f->subject.cluster, f);
    } else if (may_hide_old_copy(f->subject.cluster)) {
        SAY(f->short_remedy, "Before you start a node, run `quorate` here.");
        remedy_add(f,
                   "If a node may have had no working replica when the cluster stopped, as in standby or "
                   "without Pacemaker, first read %s. Otherwise start the nodes of %s.",
                   words_guide(GUIDE_REPLICATED_DATA).text, name.text);
    } else if (is_shut_down) {
        SAY(f->short_remedy, "Start its nodes when you need it again.");
        remedy_add(f, "Start its nodes.");
    } else {
        SAY(f->short_remedy, "Check that they are switched on, and can reach this host.");
        remedy_add(f, "Check that the nodes of %s are switched on.", name.text);
    }
    if (!is_shut_down)
        remedy_add(f, "If a node is running, look at `journalctl -u corosync-qdevice -n 30` there.");
    if (is_shut_down)
        remedy_add(f, "To keep the cluster off, run `quorate silence %s`.", finding_id(f).text);
    remedy_add(f, "If the cluster no longer uses this arbiter, run `quorate forget %s`.",
               words_shell(f->subject.name).text);
    return true;
}

/*
 * Adds the command that ends a wait for absent nodes. Only our device makes a promise, or remembers an
 * agreement that the arbiter has lost, and the arbiter names current nodes only if all nodes have our device.
 * In those cases, the nodes have `quorate`.
 */
static void say_how_to_end_wait(const struct cluster_facts *cluster, struct finding *f)
{
    const struct cause *cause = &cluster->cause;

    if (cause->rule == RULE_PROMISED || cause->wait == WAIT_NO_RECORD || served_current(cluster).count > 0)
        remedy_add(f, "Only if you have seen for yourself that the missing nodes are off, run `quorate "
                      "confirm-off NODE` on a node that is connected.");
    else
        remedy_add(f,
                   "Only if you have seen for yourself that the missing nodes are off, run "
                   "`corosync-qnetd-tool --confirm-off %" PRIu32 " -c %s` here.",
                   fields_number(cause->line, "peers"), shell_word(cluster->name).text);
}

bool check_clusters_without_vote(const struct facts *facts, struct finding *f)
{
    const struct cluster_facts *cluster = f->subject.cluster;
    struct words name = words_name(f->subject.name);
    char reason[sizeof(f->evidence)] = "";

    (void)facts;
    describe_cluster(f);
    SAY(f->what, "In cluster %s, no connected node has this arbiter's vote.", name.text);
    served_reason(cluster, reason, sizeof(reason));
    words_continue(f->evidence, sizeof(f->evidence), reason);
    if (order_matters(cluster) && cluster->cause.rule != RULE_DISPUTED) {
        SAY(f->short_remedy, "Run `quorate` on a running node before you start another.");
        remedy_add(f, "Before you start another node, run `quorate` on one that is connected. It says how to "
                      "go on without losing data.");
    } else if (served_waits_for_absent(cluster)) {
        remedy_add(f, "Switch the missing nodes of %s on.", name.text);
    } else {
        remedy_add(f,
                   "Check that all nodes of %s are switched on, and reach each other. For the arbiter's "
                   "decisions, run `quorate log %s` here.",
                   name.text, words_shell(f->subject.name).text);
    }
    if (f->short_remedy[0] == '\0')
        SAY(f->short_remedy, "Run `quorate doctor` here.");
    if (served_waits_for_absent(cluster) && cluster->cause.wait != WAIT_STALE)
        say_how_to_end_wait(cluster, f);
    return true;
}

bool check_clusters_split(const struct facts *facts, struct finding *f)
{
    const struct cluster_facts *cluster = f->subject.cluster;
    struct words name = words_name(f->subject.name), newer = served_outvoted(cluster);

    (void)facts;
    describe_cluster(f);
    SAY(f->what, "Cluster %s is split: some of its nodes reach this arbiter, but not each other.", name.text);
    if (newer.count > 0) {
        stale_add_outvoted(served_winners(cluster), newer, f->evidence, sizeof(f->evidence));
        SAY(f->short_remedy, "Run `quorate doctor` here before you fix the network.");
        say_how_to_move_vote(served_winners(cluster), newer, served_current(cluster).count > 0, f);
        remedy_add(
            f, "In any case, save the data of both sides. Only then repair the network between the nodes.");
    } else if (order_matters(cluster)) {
        SAY(f->short_remedy, "Before you repair the network, run `quorate` on %s.",
            served_voting(cluster).text);
        remedy_add(f, "%s It says when that is safe.", f->short_remedy);
    } else {
        SAY(f->short_remedy, "Check the network between the nodes.");
        remedy_add(f, "Repair the network between the nodes of %s.", name.text);
    }
    remedy_add(f, "To see which link is down, run `corosync-cfgtool -s` on one of them.");
    return true;
}

/* Returns whether a node that is not connected is in this list of the cluster's cause, or is not in it. */
static bool has_absent(const struct cluster_facts *cluster, const char *key, bool is_listed)
{
    for (uint32_t i = 0; i < cluster->node_count && fields_find(cluster->cause.line, key) != NULL; i++) {
        const struct served_node *node = &cluster->nodes[i];

        if (!node->connected && fields_has_id(cluster->cause.line, key, node->id) == is_listed)
            return true;
    }
    return false;
}

/*
 * Says whom to ask before the absent nodes start, if their data may differ from that of the others. Returns
 * whether it may. The arbiter knows neither which copy is newer, nor whether the services have started.
 */
static bool say_when_to_start(const struct cluster_facts *cluster, struct finding *f)
{
    struct words absent = served_absent(cluster), voting = served_voting(cluster);

    if (has_absent(cluster, "newer", true))
        SAY(f->short_remedy, "The data on %s may be newer. ", absent.text);
    else if (!has_absent(cluster, "current", false) && !(may_hide_old_copy(cluster) && absent.count > 0))
        return false;
    SAY(f->short_remedy, "Before you start %s, run `quorate` on %s.", absent.text, voting.text);
    remedy_add(f, "%s It says when that is safe.", f->short_remedy);
    return true;
}

bool check_clusters_degraded(const struct facts *facts, struct finding *f)
{
    struct words name = words_name(f->subject.name), absent = served_absent(f->subject.cluster);
    bool has_order;

    describe_cluster(f);
    has_order = say_when_to_start(f->subject.cluster, f);
    if (f->is_planned) {
        SAY(f->what, "%s.", f->title);
        if (!has_order) {
            SAY(f->short_remedy, "Start %s.", absent.text);
            remedy_add(f, "Unless you are removing %s from the cluster, start %s.", absent.text,
                       absent.count == 1 ? "it" : "them");
        }
        remedy_add(f, "To accept that %s lacks nodes, run `quorate silence %s`.", name.text,
                   finding_id(f).text);
        return true;
    }
    if (!has_order && absent.count > 0)
        SAY(f->short_remedy, "Check that %s %s switched on and connected.", absent.text,
            absent.count == 1 ? "is" : "are");
    say_where_it_listens(&facts->arbiter, f);
    SAY(f->what, "In cluster %s, a node is not connected to this arbiter, or does not have its vote.",
        name.text);
    if (has_order)
        remedy_add(f,
                   "If a node runs without the vote, look at `journalctl -u corosync-qdevice -n 30` there.");
    else
        remedy_add(
            f,
            "Check that all nodes of %s are switched on, and look at `journalctl -u corosync-qdevice -n "
            "30` on one that lacks the vote.",
            name.text);
    return true;
}

bool check_arbiter_etcd(const struct facts *facts, struct finding *f)
{
    if (facts->arbiter.etcd_problem[0] == '\0')
        return false;
    SAY(f->what, "The arbiter on this host cannot use etcd, which it needs for every vote.");
    remedy_add(f, "Run `etcdctl endpoint health --cluster` and `etcdctl alarm list` on this host. If etcd is "
                  "healthy, check the etcd settings in /etc/default/corosync-qnetd.");
    return true;
}

bool check_arbiter_group(const struct facts *facts, struct finding *f)
{
    /*
     * Skip the check while etcd is unusable, because the arbiter's view of the other arbiters is then out of
     * date.
     */
    if (facts->arbiter.group_warning[0] == '\0' || facts->arbiter.etcd_problem[0] != '\0')
        return false;
    SAY(f->what, "If the arbiter on this host fails, another one may not be able to take over.");
    remedy_add(f, "Run `corosync-qnetd-tool -s` on the host of each arbiter: each must list all of them.");
    return true;
}
