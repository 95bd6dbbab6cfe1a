/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sets and clears those conditions (lasting problems) that follow from the arbiter's state. A condition that
 * results from a failed call is set at that call instead.
 */
#include <string.h>
#include <time.h>

#include "common/base/expiry.h"
#include "common/log/condition.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/status/status.h"

#define RETRY_MS 20000 /* a refused device retries within this time */
#define STALLED_MS 60000

static void review_settings(const struct settings *settings)
{
    const struct arbiter_settings *logic = &settings->logic;

    CONDITION_UPDATE(logic->tls == WIRE_TLS_UNSUPPORTED, CONDITION_TLS_OFF, LOG_WARNING,
                     "TLS is off (-s off): anyone who can reach the port can vote for any cluster");
    CONDITION_UPDATE(logic->tls == WIRE_TLS_SUPPORTED, CONDITION_TLS_OPTIONAL, LOG_WARNING,
                     "TLS is not required (-s on): plain-text clients are not authenticated");
    CONDITION_UPDATE(logic->tls != WIRE_TLS_UNSUPPORTED && !logic->client_cert_required,
                     CONDITION_CERTIFICATES_OPTIONAL, LOG_WARNING,
                     "Client certificates are not required (-c off): clients are not authenticated");
    CONDITION_UPDATE(
        !logic->strict, CONDITION_UPSTREAM_LEASE, LOG_WARNING,
        "vote_lease=upstream: split brain is possible for several seconds; use it only with fencing");
    CONDITION_UPDATE(settings->etcd != NULL && strstr(settings->etcd, "http://") != NULL,
                     CONDITION_ETCD_WITHOUT_TLS, LOG_WARNING,
                     "etcd is used without TLS: anybody who can reach it can change the records of votes");
}

static bool expires(const struct tls_cert_facts *certificate, char text[EXPIRY_TEXT_SIZE])
{
    time_t now = time(NULL);
    enum expiry_state state = expiry_check(certificate->not_before, certificate->not_after, now);

    expiry_text(certificate->not_before, certificate->not_after, now, text, EXPIRY_TEXT_SIZE);
    return state != EXPIRY_VALID && state != EXPIRY_NOT_YET_VALID;
}

static void review_certificates(const struct tls_facts *facts)
{
    char expiry[EXPIRY_TEXT_SIZE], clock[EXPIRY_CLOCK_WARNING_SIZE];
    size_t ca = 0;

    CONDITION_UPDATE(facts->warning != NULL, CONDITION_CERTIFICATE_STORE, LOG_WARNING, "TLS: %s",
                     facts->warning);
    CONDITION_UPDATE(tls_facts_clock_warning(facts, time(NULL), clock), CONDITION_CLOCK_BEHIND, LOG_WARNING,
                     "TLS: %s", clock);
    CONDITION_UPDATE(expires(&facts->own, expiry), CONDITION_CERTIFICATE_EXPIRY, LOG_WARNING,
                     "TLS: certificate %s %s; run corosync-qnetd-certutil --renew",
                     tls_cert_label(&facts->own).text, expiry);
    while (ca < facts->ca_count && !expires(&facts->ca[ca], expiry))
        ca++;
    CONDITION_UPDATE(ca < facts->ca_count, CONDITION_CA_EXPIRY, LOG_WARNING,
                     "TLS: CA %s %s; see --roll-over in corosync-qnetd-certutil(8)", facts->ca[ca].subject,
                     expiry);
}

/*
 * Warns of a write that does not finish. The write must not count as failed, because the arbiter would then
 * forget at once which nodes are stale.
 */
static void review_disk(const struct durable_dir *dir)
{
    CONDITION_UPDATE(
        file_writer_waiting_ms(dir->writer) >= STALLED_MS, CONDITION_DISK_STALLED, LOG_WARNING,
        "A write to %s has been waiting for over a minute, as it may during a backup. If the arbiter "
        "restarts now, it may forget which nodes are stale. Check that disk",
        dir->path);
}

void status_review(const struct status_source *source)
{
    const struct group_view *group = source->group;
    char text[STATUS_WARNING_SIZE];

    review_settings(source->settings);
    if (source->durable != NULL)
        review_disk(source->durable);
    if (source->identity != NULL && source->identity->credentials != NULL)
        review_certificates(tls_credentials_facts(source->identity->credentials));
    if (source->state != NULL && (group != NULL || state_dir_status(source->state) == STATE_DIR_WORKING))
        condition_clear(CONDITION_STATE_DIR);
    if (group != NULL && group->problem[0] == '\0')
        condition_clear(CONDITION_ETCD);
    CONDITION_UPDATE(status_refusals(source, text) != NULL, CONDITION_CLIENTS_REFUSED, LOG_WARNING, "%s",
                     text);
    CONDITION_UPDATE(arbiter_last_grace_period_end_ms(source->arbiter) > source->now_ms,
                     CONDITION_GRACE_PERIOD, LOG_WARNING,
                     "Votes granted before this start are not known: a partition that needs the vote may "
                     "have to wait until they have expired");
}

/* Returns a connected node that the winners do not have in their node list; NULL if there is none. */
static const struct member *find_removed(const struct cluster *cluster)
{
    const struct member *winner =
        cluster->config_disputed ? cluster_find_member(cluster, node_set_lowest(&cluster->winner)) : NULL;

    if (winner == NULL || !winner->reported.has_config)
        return NULL;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->conn != 0 && !node_set_has(&winner->reported.config, m->node_id))
            return m;
    return NULL;
}

/* If several clusters have the same problem, the condition names one at a time. */
void status_review_clusters(const struct status_source *source)
{
    const struct cluster *copied = NULL, *namesake = NULL, *shrunk = NULL, *late = NULL, *divided = NULL;
    const struct member *removed = NULL;
    const struct cluster *forgotten = NULL, *unprotected = NULL;

    for (const struct cluster *c = arbiter_first_cluster(source->arbiter); c != NULL;
         c = arbiter_next_cluster(c)) {
        if (c->duplicate.node_id != 0 && source->now_ms < c->duplicate.seen_ms + RETRY_MS)
            copied = c;
        if (c->namesake_ms != 0 && source->now_ms < c->namesake_ms + RETRY_MS)
            namesake = c;
        if (c->dissenter.node_id != 0 && source->now_ms < c->dissenter.seen_ms + RETRY_MS)
            divided = c;
        if (removed == NULL && (removed = find_removed(c)) != NULL)
            shrunk = c;
        if (c->warning[0] != '\0')
            late = c;
        if (c->lacked_record)
            forgotten = c;
        if (status_lacks_stale_rule(c))
            unprotected = c;
    }
    CONDITION_UPDATE(
        copied != NULL, CONDITION_DUPLICATE_NODE, LOG_CRIT,
        "Two machines claim to be node %u of cluster \"%s\": %s %s connected, and %s is being refused. "
        "Either may be the real node. Switch off the one that is a copy",
        copied->duplicate.node_id, copied->label, copied->duplicate.connected_host,
        copied->duplicate.has_left ? "was" : "is", copied->duplicate.refused_host);
    CONDITION_UPDATE(
        namesake != NULL, CONDITION_NAME_TAKEN, LOG_WARNING,
        "A second cluster named %s is being refused. Rename one of them, and enrol its nodes again",
        namesake->label);
    CONDITION_UPDATE(
        divided != NULL, CONDITION_SETTINGS_DIFFER, LOG_WARNING,
        "Node %u of cluster \"%s\" is being refused: its %s. Give all nodes the same corosync.conf, "
        "and run corosync-cfgtool -R",
        divided->dissenter.node_id, divided->label, wire_error_text(divided->dissenter.error));
    CONDITION_UPDATE(
        shrunk != NULL, CONDITION_REMOVED_NODE, LOG_WARNING,
        "Node %u of cluster \"%s\" is connected from %s, but is not in the others' node list. If it "
        "was removed, disable corosync and corosync-qdevice there",
        removed->node_id, shrunk->label, removed->peer);
    CONDITION_UPDATE(unprotected != NULL, CONDITION_STALE_RULE, LOG_NOTICE,
                     "In cluster \"%s\", stale_node: wait is not in force. Run quorate doctor on a node that "
                     "has Quorate's device",
                     unprotected->label);
    CONDITION_UPDATE(late != NULL, CONDITION_VOTE_TOO_LATE, LOG_NOTICE, "In cluster \"%s\", %s", late->label,
                     late->warning);
    CONDITION_UPDATE(
        forgotten != NULL, CONDITION_RECORDS_LOST, LOG_NOTICE,
        "This arbiter had no record of cluster \"%s\". Unless it is new, it has lost its records: "
        "%s must survive reboots, and needs a volume in a container",
        forgotten->label,
        source->settings->etcd != NULL ? "the data of etcd" : source->settings->durable_dir);
}
