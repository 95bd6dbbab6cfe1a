/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/setup/restore_plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "certs/logic/nicknames.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/words.h"

#define WARNING "Warning: "

__attribute__((format(printf, 3, 4))) static void say(struct q_buf *out, const char *label,
                                                      const char *format, ...)
{
    char text[3 * RESTORE_OPTIONS_SIZE];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    words_wrap(out, label, text);
}

bool restore_changes_ca(enum restore_ca ca)
{
    return ca == RESTORE_CA_REPLACED || ca == RESTORE_CA_OTHER;
}

bool restore_keeps_revocations(enum restore_ca ca)
{
    return ca != RESTORE_CA_OTHER;
}

static bool has_newer_revocation(const struct restore_plan *plan)
{
    for (size_t i = 0; i < plan->revoked_now->count; i++) {
        if (!revocations_include(plan->revoked_then, &plan->revoked_now->items[i]))
            return true;
    }
    return false;
}

/*
 * A damaged list is no warning, because the arbiter refuses all certificates until a restore replaces it. Nor
 * may the note advise to repeat every revocation: that would also revoke a replaced node's successor.
 */
static void put_revocations(const struct restore_plan *plan, struct q_buf *out)
{
    if (plan->has_unread_revocations)
        say(out, "",
            "This host's list of revocations is damaged. The entries that can be read stay in force, but a "
            "node whose entry is lost may connect again.");
    else if (has_newer_revocation(plan))
        say(out, "",
            "Revocations that are newer than the backup stay in force. If a node was revoked by mistake, "
            "invite it again.");
}

/* These are no warnings, because a store with several keys must not stand in the way of a restore. */
static void put_missing_keys(const struct restore_plan *plan, struct q_buf *out)
{
    struct nicknames named = {0};

    nicknames_read_options(&named, plan->options_then);
    if (plan->left_out != NULL && plan->left_out[0] != '\0')
        say(out, "",
            "A backup holds one CA's key and one server certificate. This host also has %s, which will be "
            "moved "
            "aside with the replaced files.",
            plan->left_out);
    if (named.count > 1)
        say(out, "",
            "The backup's options name several server certificates, but it holds only one. Nodes that trust "
            "only the CA of another will get no vote.");
}

static void put_notes(const struct restore_plan *plan, struct q_buf *out)
{
    if (plan->has_data_dir && plan->options_then[0] != '\0')
        say(out, "",
            "A data directory does not set options. To keep those of the backup, end the command "
            "quorate arbiter with: -- %s",
            plan->options_then);
    else if (!plan->has_data_dir && strcmp(plan->options_now, plan->options_then) != 0)
        say(out, "", "The arbiter's options change from \"%s\" to \"%s\".", plan->options_now,
            plan->options_then);
    if (plan->ca == RESTORE_CA_SAME && plan->has_newer_records)
        say(out, "",
            "Certificates that are newer than the backup stay valid, but will not be listed. Newer "
            "codes will not work.");
    put_missing_keys(plan, out);
    if (restore_keeps_revocations(plan->ca))
        put_revocations(plan, out);
    if (plan->has_unit)
        say(out, "", "corosync-qnetd will be %s, and will start at boot.",
            plan->arbiter->state == SOURCE_ABSENT ? "started" : "restarted");
    say(out, "",
        "If the backup is from another machine, the arbiter there must stay off: two arbiters can "
        "cause split brain.");
}

static void warn_of_cluster(const struct restore_plan *plan, const struct cluster_facts *cluster,
                            struct q_buf *out)
{
    char state[FACTS_WHY_SIZE] = "";

    if (cluster->connected == 0)
        return;
    if (restore_changes_ca(plan->ca))
        say(out, WARNING, "Cluster %s is connected, and will be cut off.", words_name(cluster->name).text);
    else if (plan->ca != RESTORE_CA_SAME)
        say(out, WARNING,
            "Cluster %s is connected, and will be cut off unless its certificates are from the "
            "backup's CA.",
            words_name(cluster->name).text);
    else if (strcmp(plan->options_now, plan->options_then) != 0)
        say(out, WARNING, "Cluster %s is connected, and the change of options may cut it off.",
            words_name(cluster->name).text);
    if (cluster->voting == 0 || cluster->state == CLUSTER_WHOLE)
        return;
    served_describe(cluster, state, sizeof(state));
    say(out, WARNING,
        "%s If the cluster depends on that vote, it can lose quorum, because a restored arbiter "
        "first waits for all leases to expire.",
        state);
}

static bool leaves_group(const struct restore_plan *plan)
{
    if (strstr(plan->options_then, "etcd=") != NULL)
        return plan->has_data_dir;
    return strstr(plan->options_now, "etcd=") != NULL;
}

bool restore_plan_put(const struct restore_plan *plan, struct q_buf *out)
{
    size_t notes_size;

    put_notes(plan, out);
    notes_size = out->size;
    if (restore_changes_ca(plan->ca) && (plan->has_newer_records || plan->arbiter->cluster_count > 0))
        say(out, WARNING,
            "The backup has another CA. Nodes with a certificate from the present CA must join again.");
    if (plan->ca == RESTORE_CA_ROLLOVER)
        say(out, WARNING,
            "The backup is from another step of a CA rollover. Some nodes may have to join again.");
    if (plan->arbiter->state == SOURCE_SILENT || plan->arbiter->state == SOURCE_DENIED)
        say(out, WARNING, "The running arbiter does not say which clusters depend on its vote.");
    for (uint32_t i = 0; i < plan->arbiter->cluster_count; i++)
        warn_of_cluster(plan, &plan->arbiter->clusters[i], out);
    if (plan->has_expired)
        say(out, WARNING,
            "The backup's certificate or CA has expired, so nodes will refuse the arbiter. Check the "
            "clock, or renew it afterwards with corosync-qnetd-certutil.");
    if (leaves_group(plan))
        say(out, WARNING,
            "Without its etcd option, the arbiter decides alone. That can cause split brain unless the "
            "other arbiters of its group stay off.");
    return out->size > notes_size || out->failed;
}
