/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replaces the arbiter's files with those of a backup, so that the change can be undone.
 *
 * The new files are first written to a subdirectory of the directory that they are meant for. The commit
 * then only renames: the old files into another subdirectory, and the new ones into place. Undoing it needs
 * no disk space, and brings back owners and modes too.
 *
 * A store exists only while its list of CAs does (certs_place_exists), and the arbiter does not start without
 * a store. The commit removes the old list first, and installs the new list last. So whenever the process is
 * killed, the arbiter finds all of the old state, or all of the new state, or does not start until the
 * restore is repeated.
 *
 * The repeated restore has to keep the same revocations as the first one. But while no store exists, the old
 * list may have been moved away, and nothing shows whether it belongs to the backup's CA. So for just that
 * time, the revocations to keep have a file of their own in the durable directory. A killed swap can leave
 * that file behind while the arbiter goes on revoking, so it is read in addition to the store's list.
 *
 * Root works here in directories that the arbiter's user owns, and that user may put a link in the place of
 * any name at any time. So each change is made relative to a descriptor from certs_directory_reach().
 */
#ifndef QUORATE_QUORATE_DATA_SWAP_H
#define QUORATE_QUORATE_DATA_SWAP_H

#include "quorate/data/backup.h"

struct swap_step;

/* The caller sets the fields up to old_name, and zeroes the rest. */
struct swap {
    const struct backup *backup;
    /* The host's revocations that the caller has added to the backup. */
    const struct revocations *kept;
    enum certs_form form; /* whether the new store is NSS or PEM */
    bool has_options;     /* the options file is replaced too */
    /* The nicknames by which the restored arbiter will look for its certificate. */
    struct nicknames nicknames;
    /* The name of the subdirectories that receive the old files. It must not be in use yet. */
    char old_name[64];

    /* The latest step that has been taken. The steps form a list for swap_undo(). */
    struct swap_step *last;
};

/* Returns whether an earlier swap was neither finished nor undone. */
bool swap_was_interrupted(void);

/*
 * Adds this host's revocations to `list`, even if its store is damaged or a swap was interrupted. `form` is
 * that of the store in use. Returns false if a list is damaged or unreadable, so that entries may be missing.
 *
 * If the host's CA cannot be read, pass the backup as `wanted`, and otherwise NULL. A store's list is then
 * skipped if the store's other files show that it is unrelated to that backup.
 */
bool swap_read_revocations(enum certs_form form, const struct backup *wanted, struct revocations *list);

/* Writes the new files beside the old ones. That does not disturb a running arbiter. */
enum q_err swap_stage(struct swap *swap, struct q_failure *why);

/*
 * Puts the new files in place, and irreversibly deletes the records of ordinary grants. Fails with Q_ERR_BUSY
 * if an arbiter is running.
 */
enum q_err swap_commit(struct swap *swap, struct q_failure *why);

/* Puts the old files back, even after a failed step. Every swap ends with swap_undo() or swap_finish(). */
enum q_err swap_undo(struct swap *swap, struct q_failure *why);

/*
 * Deletes the old files that are contained in the backup `saved`, which may be NULL. Prints where the other
 * old files are kept. It never deletes a certificate store, which may hold keys that a backup omits.
 */
void swap_finish(struct swap *swap, const struct backup *saved);

#endif
