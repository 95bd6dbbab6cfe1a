/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/change.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <corosync/votequorum.h>

#include "certs/store/node_store.h"
#include "common/base/well_known.h"
#include "common/control/client.h"
#include "common/os/qb_listener.h"
#include "quorate/commands/describe.h"
#include "quorate/commands/enrol.h"
#include "quorate/commands/unit.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/setup/pending.h"
#include "quorate/logic/setup/plan.h"
#include "quorate/logic/words/vote.h"
#include "quorate/programs.h"

#define UNIT "corosync-qdevice"
#define STAGED CERTS_NODE_PARENT "/staged"
#define ANNOUNCE_MS 2000
/* The pause before another attempt to reload. Corosync refuses a reload while the ring changes. */
#define RELOAD_AGAIN_MS 3000

/* ---- the certificate ---- */

static struct certs_place own_store(void)
{
    struct certs_place place;

    certs_place_choose(false, CERTS_NODE_NSS, CERTS_NODE_PEM, &place);
    return place;
}

enum q_err change_stage_certificate(struct change *change, const struct facts *facts, struct q_failure *why)
{
    const struct certs_place own = own_store(), staged = {CERTS_PEM, STAGED};
    const struct enrol_request request = {.host = change->request.host,
                                          .port = change->request.port,
                                          .replace = change->request.replace,
                                          .staging = &staged};
    bool is_new = false;
    enum q_err err = enrol_node(facts, &request, &is_new, why);

    if (err != Q_OK || !is_new)
        return err;
    /*
     * Upstream's device reads its certificate only when it starts. So restart the device, unless quorum
     * depends on its vote.
     */
    change->stops_device = change->stops_device || !plan_needs_vote(&facts->core);
    (void)certs_node_load(&own, &change->old_identity, why);
    err = certs_node_load(&staged, &change->new_identity, why);
    if (err == Q_OK && !request.replace && facts_device_is_configured(facts) &&
        change->old_identity.cert != NULL &&
        certs_count_on_list(change->old_identity.ca_certs, change->new_identity.ca_certs) == 0)
        return q_fail(why, Q_ERR_BUSY,
                      "This is not the arbiter that certified this node. To move to it, add --replace; no "
                      "new code is needed.");
    return err;
}

static enum q_err install(const struct certs_identity *identity, struct q_failure *why)
{
    const struct certs_place own = own_store();

    if (identity->cert == NULL || identity->key == NULL)
        return Q_OK;
    return certs_node_install(&own, identity, CERTS_REPLACE_CA_CERTS, why);
}

void change_clean_up(const struct change *change)
{
    if (change->request.action != CONF_JOIN)
        return;
    (void)unlink(STAGED "/" CERTS_PEM_CA);
    (void)unlink(STAGED "/" CERTS_PEM_NODE);
    (void)rmdir(STAGED);
}

void change_fini(struct change *change)
{
    certs_identity_fini(&change->old_identity);
    certs_identity_fini(&change->new_identity);
    conf_file_fini(&change->file);
}

/* ---- the device ---- */

/*
 * Turns votequorum's "master wins" mode on or off. A reload that removes the device takes its votes away at
 * once, but lowers the quorum only one message later (docs/spec/votequorum.md section 4.7). A node that
 * depends on the vote would report a loss of quorum in between, and Pacemaker would act on it. With "master
 * wins", a node is quorate while its device votes yes, whatever the count. That bridges the gap, and gives
 * quorum to no partition that the arbiter has not chosen.
 */
static enum q_err set_master_wins(struct change *change, bool is_on, struct q_failure *why)
{
    struct votequorum_info info;
    votequorum_handle_t votequorum;
    cs_error_t error = CS_ERR_LIBRARY;

    if (is_on == change->has_set_master_wins)
        return Q_OK;
    if (qb_listener_check("votequorum", NULL) == Q_OK && votequorum_initialize(&votequorum, NULL) == CS_OK) {
        error = votequorum_getinfo(votequorum, 0, &info);
        if (error == CS_OK)
            error = votequorum_qdevice_master_wins(votequorum, info.qdevice_name, is_on);
        votequorum_finalize(votequorum);
    }
    if (error != CS_OK)
        return q_fail(why, Q_ERR_IO, "Cannot prepare corosync for the change: %s.", cs_strerror(error));
    change->has_set_master_wins = is_on;
    return Q_OK;
}

/*
 * Tells the device that the cluster is leaving its arbiter. The device passes this on when it stops, so that
 * the arbiter does not report the cluster as vanished.
 */
static void announce_leaving(const struct change *change)
{
    static const char request[] = "leaving\n";
    struct control_answer answer;

    control_ask(DEVICE_SOCKET, request, strlen(request), ANNOUNCE_MS, &answer);
    if (change->request.action == CONF_LEAVE &&
        (answer.outcome != CONTROL_OK || !change->old_device.is_connected))
        puts("This node cannot tell the arbiter. If that is Quorate's and misses the cluster, run quorate "
             "forget there.");
    control_answer_fini(&answer);
}

static enum q_err stop_device(struct change *change, struct q_failure *why)
{
    enum q_err err = unit_is_enabled(UNIT) ? unit_control("disable", UNIT, why) : Q_OK;

    (void)set_master_wins(change, false, NULL);
    if (err != Q_OK)
        return err;
    if (change->request.action == CONF_LEAVE || change->request.replace)
        announce_leaving(change);
    err = unit_control("stop", UNIT, why);
    /* `quorate leave` must also succeed if the device's unit is no longer installed. */
    return err != Q_OK && !change->new_device.is_active && !unit_is_active(UNIT) ? Q_OK : err;
}

static enum q_err start_device(struct change *change, struct device_state wanted, struct q_failure *why)
{
    enum q_err err = wanted.is_active ? unit_control("start", UNIT, why) : Q_OK;

    (void)set_master_wins(change, false, NULL);
    if (err == Q_OK && wanted.is_enabled != unit_is_enabled(UNIT))
        err = unit_control(wanted.is_enabled ? "enable" : "disable", UNIT, why);
    return err;
}

/*
 * Returns the state that the device's unit should have after the change. An enabled device unit also starts
 * corosync at boot. So we enable the unit only if the cluster already starts at boot.
 */
static struct device_state wanted_device(const struct change *change, bool was_interrupted)
{
    struct device_state wanted = {.is_active = true, .is_connected = true};

    if (change->request.action == CONF_LEAVE)
        return (struct device_state){0};
    if (change->request.action == CONF_SET && !was_interrupted)
        return change->old_device;
    wanted.is_enabled = change->old_device.is_enabled || change->file.is_shared ||
                        unit_is_enabled("corosync") || unit_is_enabled("pacemaker");
    return wanted;
}

/* ---- the stages ---- */

enum q_err change_check_pending(const struct change *change, const struct rollout *rollout,
                                const struct facts *facts, struct q_failure *why)
{
    const struct conf_file *file = &change->file;
    char key[ENROLLEE_KEY_SIZE];

    if (!rollout->own.needs_all)
        return Q_OK;
    describe_key(&file->new_values, &file->edit.text, key);
    return pending_check(facts, &file->edit, change->key_has_changed || strcmp(key, change->key) != 0, why);
}

static enum q_err begin(struct change *change, const struct rollout *rollout, const struct facts *facts,
                        struct q_failure *why)
{
    const struct node_facts *own = facts_node(&facts->core, rollout->own_id);

    change->old_device =
        (struct device_state){unit_is_enabled(UNIT), unit_is_active(UNIT), facts->device.connected};
    change->new_device = wanted_device(change, rollout->own.cannot_undo);
    change->old_running = facts->core.running;
    change->needs_vote = plan_needs_vote(&facts->core);
    if (own == NULL || !facts->core.counts_votes)
        return q_fail(why, Q_ERR_IO, "corosync does not answer.");
    if (change->stops_device && facts->device_has_process && facts->device.connected &&
        !change->old_device.is_active)
        return q_fail(why, Q_ERR_BUSY, UNIT " was not started by systemd, so this command cannot stop it.");
    if (conf_file_check(&change->file, why) != Q_OK)
        return Q_ERR_BUSY;
    if (change->needs_vote)
        return set_master_wins(change, change->request.action == CONF_LEAVE && !own->master_wins, why);
    return change->stops_device ? stop_device(change, why) : Q_OK;
}

static enum q_err write_new(struct change *change, const struct rollout *rollout, struct q_failure *why)
{
    enum q_err err = install(&change->new_identity, why);

    /* Set this even after an error, because some of the files may have been installed. */
    change->has_installed_identity = true;
    if (err != Q_OK || (change->file.is_shared && !rollout_is_leader(rollout)))
        return err;
    return conf_file_commit(&change->file, why);
}

/*
 * Restores the old certificate and corosync.conf. If the old certificate is invalid and cannot be
 * reinstalled, this only prints the error. If the device was using that certificate, the final verification
 * will fail.
 */
static enum q_err write_old(struct change *change, struct q_failure *why)
{
    if (change->has_installed_identity && install(&change->old_identity, why) != Q_OK)
        fprintf(stderr, "%s\n", why->text);
    return conf_file_undo(&change->file, why);
}

enum q_err change_act(struct change *change, const struct rollout *rollout, const struct facts *facts,
                      struct q_failure *why)
{
    bool is_undoing = rollout->own.is_undoing;

    switch (rollout->own.stage + 1) {
    case ROLLOUT_STOPPED:
        if (is_undoing)
            return change->has_started_device ? stop_device(change, why) : Q_OK;
        return begin(change, rollout, facts, why);
    case ROLLOUT_WRITTEN:
        return is_undoing ? write_old(change, why) : write_new(change, rollout, why);
    case ROLLOUT_LOADED:
        change->reloads = 0;
        return Q_OK;
    default:
        change->has_started_device = change->stops_device && change->new_device.is_active;
        return start_device(change, is_undoing ? change->old_device : change->new_device, why);
    }
}

enum q_err change_step_back(struct change *change, struct q_failure *why)
{
    return start_device(change, change->old_device, why);
}

/*
 * Makes corosync reload. One reload reaches all nodes, so nodes other than the leader wait before they try.
 */
static enum q_err reload(struct change *change, const struct rollout *rollout, const struct core_facts *core,
                         struct q_failure *why)
{
    bool is_due =
        rollout->waited_ms >= (uint64_t)(change->reloads + !rollout_is_leader(rollout)) * RELOAD_AGAIN_MS;
    bool is_refused = is_due && change->reloads > 0 && core->reload_refused;

    if (is_due && !is_refused) {
        change->reloads++;
        (void)programs_run((const char *[]){"corosync-cfgtool", "-R", NULL}, CAPTURE_SHOW_ERRORS);
    }
    return q_fail(why, is_refused ? Q_ERR_INVALID : Q_ERR_AGAIN,
                  "corosync has not accepted " COROSYNC_CONF "; journalctl -u corosync shows why.");
}

static enum q_err verify_device(struct device_state wanted, const struct facts *facts, struct q_failure *why)
{
    char reason[FACTS_WHY_SIZE];

    if (!wanted.is_connected || facts->device.connected)
        return Q_OK;
    vote_sentence(&facts->core, &facts->device.cause, reason, sizeof(reason));
    return q_fail(why, Q_ERR_AGAIN, UNIT " has not connected to the arbiter. %s",
                  facts->device.is_ours ? reason : "journalctl -u " UNIT " shows why.");
}

enum q_err change_follow_up(struct change *change, struct rollout *rollout, const struct facts *facts,
                            struct q_failure *why)
{
    bool is_undoing = rollout->own.is_undoing;
    const struct config_file_facts *wanted = is_undoing ? &change->file.old_values : &change->file.new_values;
    const struct config_file_facts *to_load = is_undoing ? &facts->file : wanted;

    switch (rollout->own.stage + 1) {
    case ROLLOUT_STOPPED:
        return Q_OK;
    case ROLLOUT_WRITTEN:
        if (!change->file.is_shared || plan_same_quorum(&facts->file, wanted))
            return Q_OK;
        return q_fail(why, Q_ERR_AGAIN,
                      "Proxmox has not updated " COROSYNC_CONF "; journalctl -u pve-cluster shows why.");
    case ROLLOUT_LOADED:
        /*
         * When undoing, skip the reload if corosync still runs with the old settings. A reload could activate
         * a pending edit on another node.
         */
        if (is_undoing && plan_is_loaded(&facts->core, &change->old_running))
            return Q_OK;
        if (!plan_is_loaded(&facts->core, to_load))
            return reload(change, rollout, &facts->core, why);
        /* Only a change in which all nodes take part has checked what else a reload would activate. */
        if (!is_undoing && rollout->own.needs_all && plan_device_is_refused(&facts->core, to_load))
            return reload(change, rollout, &facts->core, why);
        if (is_undoing || !change->needs_vote || !change->stops_device)
            return Q_OK;
        /*
         * From here on, the change cannot be undone: with the device stopped, the old configuration would
         * have no quorum.
         */
        rollout->own.cannot_undo = true;
        return stop_device(change, why);
    default:
        if (!is_undoing && change->request.action == CONF_JOIN && !change->stops_device &&
            !plan_same_arbiter(&facts->device, wanted))
            return q_fail(why, Q_ERR_AGAIN, UNIT " has not moved to the new arbiter.");
        return verify_device(is_undoing ? change->old_device : change->new_device, facts, why);
    }
}
