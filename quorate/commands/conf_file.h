/* SPDX-License-Identifier: BSD-3-Clause */
/* Changes corosync.conf on disk, for `quorate join`, `leave` and `set`. All functions block. */
#ifndef QUORATE_QUORATE_COMMANDS_CONF_FILE_H
#define QUORATE_QUORATE_COMMANDS_CONF_FILE_H

#include "common/base/well_known.h"
#include "quorate/logic/facts/facts.h"
#include "quorate/logic/setup/conf_edit.h"

/* One change to the file. */
struct conf_file {
    const char *path;
    bool is_shared; /* Proxmox copies `path` to COROSYNC_CONF on every node */
    struct q_buf old;
    struct conf_edit edit;
    struct config_file_facts old_values, new_values;
    /* The path of the old file's copy. It is "" until conf_file_commit() has changed the file. */
    char backup[sizeof(COROSYNC_CONF) + 32];
};

bool conf_file_is_proxmox(void);

/*
 * Reads the file and works out the new text. Returns the errors of conf_edit, and Q_ERR_IO. Call
 * conf_file_fini after any result.
 */
enum q_err conf_file_plan(struct conf_file *file, const struct conf_request *request, struct q_failure *why);
void conf_file_fini(struct conf_file *file);

/* Checks the present file with `corosync -t`, and tests that the new text can be written. Changes nothing. */
enum q_err conf_file_stage(const struct conf_file *file, struct q_failure *why);

/* Fails with Q_ERR_BUSY if the file was edited since conf_file_plan(). Commit and undo also check this. */
enum q_err conf_file_check(const struct conf_file *file, struct q_failure *why);

/*
 * Writes the new text, unless it equals the old. The old text is first saved beside COROSYNC_CONF, in a file
 * whose name has a timestamp. After a crash the file has one text or the other.
 */
enum q_err conf_file_commit(struct conf_file *file, struct q_failure *why);

/* Brings the old text back, if conf_file_commit has replaced it. */
enum q_err conf_file_undo(struct conf_file *file, struct q_failure *why);

#endif
