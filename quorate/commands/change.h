/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What each stage of a rollout (quorate/logic/setup/rollout.h) does on this node: to the device's unit, to
 * the certificate, to corosync.conf and to corosync. All functions block.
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
    /* The caller fills these in. */
    struct conf_request request;
    struct conf_file file;
    bool stops_device;
    char key[ENROLLEE_KEY_SIZE]; /* describe_key() at the time of the check */
    bool key_has_changed;        /* gather_key_has_changed() at that time */

    struct certs_identity old_identity, new_identity; /* without a new certificate, both are empty */
    struct device_state old_device, new_device;
    struct config_file_facts old_running;
    bool needs_vote; /* for quorum; then the device keeps running until corosync has reloaded */
    bool has_set_master_wins, has_installed_identity, has_started_device;
    unsigned reloads;
};

/* Gets a certificate if the arbiter does not accept the present one. It is kept aside until the commit. */
enum q_err change_stage_certificate(struct change *change, const struct facts *facts, struct q_failure *why);

/*
 * Repeats the check for pending edits, if the rollout will reload. Another node may need a reload although
 * this one does not, and the files may change while the command waits. Q_ERR_BUSY: see pending_check.
 */
enum q_err change_check_pending(const struct change *change, const struct rollout *rollout,
                                const struct facts *facts, struct q_failure *why);

/* Does what leads to the stage after rollout->own.stage. */
enum q_err change_act(struct change *change, const struct rollout *rollout, const struct facts *facts,
                      struct q_failure *why);

/*
 * Checks whether the stage is reached. Call it after change_act until it returns Q_OK. Q_ERR_AGAIN: not yet,
 * and `why` says what is missing. Anything else is a failure. It may set rollout->own.cannot_undo.
 */
enum q_err change_follow_up(struct change *change, struct rollout *rollout, const struct facts *facts,
                            struct q_failure *why);

/* Reverts the step from STAGED to STOPPED. */
enum q_err change_step_back(struct change *change, struct q_failure *why);

/* Deletes the staged certificate. Until then, a repeated command needs no new code. */
void change_clean_up(const struct change *change);

void change_fini(struct change *change);

#endif
