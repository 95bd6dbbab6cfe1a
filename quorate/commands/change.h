/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries out the stages of a rollout (quorate/logic/setup/rollout.h) on this node. They change the device's
 * systemd unit, the certificate and corosync.conf, and make corosync reload. All functions block.
 */
#ifndef QUORATE_QUORATE_COMMANDS_CHANGE_H
#define QUORATE_QUORATE_COMMANDS_CHANGE_H

#include "certs/logic/enrollee.h"
#include "certs/x509/identity.h"
#include "quorate/commands/conf_file.h"
#include "quorate/logic/setup/rollout.h"

struct device_state {
    bool is_enabled, is_active, is_connected;
};

struct change {
    /* The caller fills in the fields from here to key_has_changed. */
    struct conf_request request;
    struct conf_file file;
    bool stops_device;
    /* The result of describe_key() when the change was first checked. */
    char key[ENROLLEE_KEY_SIZE];
    /* The result of gather_key_has_changed() when the change was first checked. */
    bool key_has_changed;

    /* The node's certificates before and after the change. Both are empty if it gets no new certificate. */
    struct certs_identity old_identity, new_identity;
    struct device_state old_device, new_device;
    struct config_file_facts old_running;
    /* Quorum depends on the device's vote, so the device keeps running until corosync has reloaded. */
    bool needs_vote;
    bool has_set_master_wins, has_installed_identity, has_started_device;
    unsigned reloads;
};

/* Enrols if the arbiter rejects the present certificate. The new certificate is staged until the commit. */
enum q_err change_stage_certificate(struct change *change, const struct facts *facts, struct q_failure *why);

/*
 * Repeats the check for pending edits, if the rollout will reload. Another node may need a reload although
 * this one does not, and the files may change while the command waits. Fails as pending_check() does.
 */
enum q_err change_check_pending(const struct change *change, const struct rollout *rollout,
                                const struct facts *facts, struct q_failure *why);

/* Performs the action that takes this node from rollout->own.stage to the next stage. */
enum q_err change_act(struct change *change, const struct rollout *rollout, const struct facts *facts,
                      struct q_failure *why);

/*
 * Checks whether the next stage has been reached. Call it after change_act() until it returns Q_OK.
 * Q_ERR_AGAIN means not yet, and `why` says what is missing. Any other result is a failure. The call may set
 * rollout->own.cannot_undo.
 */
enum q_err change_follow_up(struct change *change, struct rollout *rollout, const struct facts *facts,
                            struct q_failure *why);

/* Goes back from ROLLOUT_STOPPED to ROLLOUT_STAGED, by restoring the previous state of the device. */
enum q_err change_step_back(struct change *change, struct q_failure *why);

/* Deletes the staged certificate. Until then, the command can be repeated without a new enrolment code. */
void change_clean_up(const struct change *change);

void change_fini(struct change *change);

#endif
