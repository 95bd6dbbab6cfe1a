/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/data/swap.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certs/enrol/invitations.h"
#include "certs/store/form.h"
#include "common/base/array.h"
#include "common/control/json.h"
#include "common/os/file.h"
#include "common/os/kept_text.h"
#include "quorate/child.h"
#include "quorate/data/data.h"
#include "quorate/data/lineage.h"

#define STAGE ".quorate-restore"
#define KEPT_REVOCATIONS "revoked" STAGE /* see swap.h */
#define ANY_FILE "!(.|..)"
#define PUBLIC_DIRECTORY 0755

/*
 * A step that may have to be undone. Usually it is a rename. If only `from` is NULL, the step created the
 * directory `to`. If both are NULL, it synced all areas.
 */
struct swap_step {
    struct swap_step *previous;
    const char *from, *to;
};

/* Joins two parts of a path. The result is never freed. */
static const char *join(const char *directory, const char *name)
{
    return kept_text("%s/%s", directory, name);
}

static const char *stage_of(enum area_id id)
{
    return join(area_get(id)->path, STAGE);
}

static bool gets_files(const struct swap *swap, enum area_id id)
{
    return id == AREA_OPTIONS ? swap->has_options : area_is_used(id, swap->form);
}

bool swap_was_interrupted(void)
{
    return access(stage_of(AREA_PEM), F_OK) == 0 || access(stage_of(AREA_NSS), F_OK) == 0;
}

/* ---- the host's revocations ---- */

static bool has_store(void)
{
    struct certs_place place;

    certs_place_choose(false, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, &place);
    return certs_place_exists(&place);
}

static enum q_err add_revocations(const struct certs_directory *directory, const char *name, void *list,
                                  struct q_failure *why)
{
    struct revocations more = {0};
    struct q_buf text = {0};
    enum q_err err = certs_directory_read(directory, name, &text, why);

    if (err == Q_OK)
        err = revocations_decode(q_buf_bytes(&text), text.size, &more);
    if (err == Q_OK)
        err = revocations_merge(list, &more);
    else if (text.size > 0)
        (void)revocations_salvage(q_buf_bytes(&text), text.size, list);
    revocations_fini(&more);
    q_buf_fini(&text);
    return err;
}

bool swap_read_revocations(enum certs_form form, const struct backup *wanted, struct revocations *list)
{
    static const enum area_id stores[] = {AREA_NSS, AREA_PEM};
    bool is_complete =
        area_visit(area_get(AREA_DURABLE)->path, KEPT_REVOCATIONS, add_revocations, list, NULL) == Q_OK;

    for (size_t i = 0; i < ARRAY_COUNT(stores); i++) {
        /* If both stores are unusable, either may be the one that the arbiter has used. */
        if (stores[i] != area_of_store(form) && has_store())
            continue;
        if (wanted == NULL || lineage_compare(wanted, stores[i]) != LINEAGE_OTHER)
            is_complete &=
                area_visit(area_get(stores[i])->path, CERTS_REVOKED, add_revocations, list, NULL) == Q_OK;
    }
    return is_complete;
}

/* ---- system calls that do not follow a planted symbolic link; a failure sets errno ---- */

static int open_parent(const char *path)
{
    return certs_directory_reach(dirname(kept_text("%s", path)));
}

static const char *leaf(const char *path)
{
    return strrchr(path, '/') + 1;
}

static void release(int fd)
{
    if (fd >= 0)
        close(fd);
}

static bool rename_path(const char *from, const char *to)
{
    int source = open_parent(from);
    int target = source >= 0 ? open_parent(to) : -1;
    bool is_done = target >= 0 && renameat(source, leaf(from), target, leaf(to)) == 0;

    release(source);
    release(target);
    return is_done;
}

static bool remove_directory(const char *path)
{
    int parent = open_parent(path);
    bool is_done = parent >= 0 && unlinkat(parent, leaf(path), AT_REMOVEDIR) == 0;

    release(parent);
    return is_done;
}

/* ---- steps that can be undone ---- */

/* Syncs a directory if it exists. EINVAL is ignored, because some file systems cannot sync directories. */
static enum q_err sync_directory(const char *path, struct q_failure *why)
{
    int fd = certs_directory_reach(path);
    bool is_synced = fd >= 0 ? fsync(fd) == 0 || errno == EINVAL : errno == ENOENT;
    enum q_err err = is_synced ? Q_OK : certs_fail_errno(why, "Cannot write", path);

    release(fd);
    return err;
}

static enum q_err sync_areas(struct q_failure *why)
{
    enum q_err err = sync_directory(arbiter_path(ARBITER_PATH_CERTIFICATES), why);

    for (enum area_id id = 0; id < AREA_COUNT && err == Q_OK; id++)
        err = sync_directory(area_get(id)->path, why);
    return err;
}

/* Adds a step to the undo list. Call it before taking the step, so that no step can go unrecorded. */
static enum q_err record(struct swap *swap, const char *from, const char *to, struct q_failure *why)
{
    struct swap_step *step = malloc(sizeof(*step));

    if (step == NULL)
        return certs_fail_memory(why);
    *step = (struct swap_step){swap->last, from, to};
    swap->last = step;
    return Q_OK;
}

static void forget_last(struct swap *swap)
{
    struct swap_step *step = swap->last;

    swap->last = step->previous;
    free(step);
}

/* Syncs all areas, so that earlier steps reach the disk before later ones, even if the power fails. */
static enum q_err barrier(struct swap *swap, struct q_failure *why)
{
    enum q_err err = record(swap, NULL, NULL, why);

    return err == Q_OK ? sync_areas(why) : err;
}

struct move {
    struct swap *swap;
    const char *target;
};

static enum q_err move_file(const struct certs_directory *directory, const char *name, void *context,
                            struct q_failure *why)
{
    const struct move *move = context;
    const char *from = join(directory->path, name), *to = join(move->target, name);
    enum q_err err = record(move->swap, from, to, why);

    if (err != Q_OK || rename_path(from, to))
        return err;
    err = certs_fail_errno(why, "Cannot move", from);
    forget_last(move->swap);
    return err;
}

/*
 * Chooses the owner, group and mode of a new file. As in the certificate tools, root gives a private file the
 * owner of its directory, and a group through which the daemon can read it.
 */
static bool choose_access(int parent, mode_t mode, struct stat *like)
{
    const struct group *group = NULL;

    if (fstat(parent, like) != 0)
        return false;
    like->st_mode = mode;
    if (geteuid() != 0 || arbiter_data_dir() != NULL || (mode & S_IROTH) != 0) {
        like->st_uid = (uid_t)-1;
        like->st_gid = (gid_t)-1;
    }
    if (like->st_gid == 0 && (mode & S_IWGRP) == 0)
        group = getgrnam(INVITATIONS_USER);
    if (group != NULL)
        like->st_gid = group->gr_gid;
    return true;
}

/*
 * Creates a directory, and sets its owner and mode. First removes an empty directory of this name, which an
 * interrupted run may have left.
 */
static bool create_directory(const char *path, mode_t mode)
{
    int parent = open_parent(path), fd = -1;
    struct stat like;
    bool is_done;

    (void)remove_directory(path);
    if (parent >= 0 && mkdirat(parent, leaf(path), 0700) == 0)
        fd = openat(parent, leaf(path), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    is_done = fd >= 0 && choose_access(parent, mode, &like) && file_set_access(fd, &like);
    release(fd);
    release(parent);
    return is_done;
}

/*
 * Creates a directory under a temporary name, and renames it once its owner and mode are set. Otherwise an
 * interruption could leave it with the wrong owner for good, because a repeated restore does not change
 * existing directories.
 */
static enum q_err make_directory(struct swap *swap, const char *path, mode_t mode, struct q_failure *why)
{
    const char *early = kept_text("%s" STAGE, path);
    enum q_err err;

    if (access(path, F_OK) == 0)
        return Q_OK;
    err = record(swap, NULL, path, why);
    if (err == Q_OK && (!create_directory(early, mode) || !rename_path(early, path))) {
        err = certs_fail_errno(why, "Cannot create", early);
        (void)remove_directory(early);
    }
    return err;
}

/* ---- deleting ---- */

static enum q_err delete_file(const struct certs_directory *directory, const char *name, void *context,
                              struct q_failure *why)
{
    (void)context;
    if (unlinkat(directory->fd, name, 0) != 0)
        return certs_fail_errno(why, "Cannot remove", join(directory->path, name));
    return Q_OK;
}

/* Deletes a directory with all its files. Use it only on directories that a swap has created. */
static enum q_err delete_directory(const char *path, struct q_failure *why)
{
    enum q_err err = area_visit(path, ANY_FILE, delete_file, NULL, why);

    if (err == Q_OK && access(path, F_OK) == 0 && !remove_directory(path))
        err = certs_fail_errno(why, "Cannot remove", path);
    return err;
}

static enum q_err delete_stages(struct q_failure *why)
{
    enum q_err err = Q_OK;

    for (enum area_id id = 0; id < AREA_COUNT && err == Q_OK; id++) {
        err = delete_directory(join(stage_of(id), CERTS_STAGE), why);
        if (err == Q_OK)
            err = delete_directory(stage_of(id), why);
    }
    return err;
}

/*
 * Deletes the records of ordinary grants, as a reboot would. The marker file is deleted first, because it
 * claims that the records are complete (state_dir.h). The agreements stay (backup.h).
 */
static enum q_err delete_grants(struct q_failure *why)
{
    const char *state = join(arbiter_path(ARBITER_PATH_RUN), "state");
    enum q_err err = area_visit(state, "marker", delete_file, NULL, why);

    if (err == Q_OK)
        err = area_visit(state, "cluster-*.grants", delete_file, NULL, why);
    return err;
}

/* ---- stage ---- */

static enum q_err stage_file(enum area_id id, const char *name, const void *bytes, size_t size,
                             struct q_failure *why)
{
    mode_t mode = id == AREA_OPTIONS ? CERTS_MODE_PUBLIC : CERTS_MODE_SHARED;
    int stage = certs_directory_reach(stage_of(id));
    enum q_err err = Q_OK;
    struct stat like;

    if (stage < 0 || !choose_access(stage, mode, &like) ||
        !file_write_durably(stage, name, bytes, size, &like))
        err = certs_fail_errno(why, "Cannot write", join(stage_of(id), name));
    release(stage);
    return err;
}

static enum q_err stage_area(struct swap *swap, enum area_id id, struct q_failure *why)
{
    const char *name, *options = q_json_string(swap->backup->json, "options");
    enum q_err err =
        make_directory(swap, area_get(id)->path, id == AREA_OPTIONS ? PUBLIC_DIRECTORY : CERTS_MODE_DIR, why);
    struct stat st;
    json_t *file;

    /* The staging directory gets the area's permissions, so that the same users can write to both. */
    if (err == Q_OK)
        err = make_directory(swap, stage_of(id),
                             stat(area_get(id)->path, &st) == 0 ? st.st_mode & 0770 : 0700, why);
    if (err == Q_OK && id == AREA_OPTIONS)
        err = stage_file(id, AREA_OPTIONS_FILE, options, strlen(options), why);
    json_object_foreach(backup_files(swap->backup, id), name, file)
    {
        struct q_buf bytes = {0};

        if (err == Q_OK && !backup_decode_file(file, &bytes))
            err = certs_fail_memory(why);
        if (err == Q_OK)
            err = stage_file(id, name, q_buf_bytes(&bytes), bytes.size, why);
        q_buf_fini(&bytes);
    }
    return err;
}

static enum q_err stage_kept_revocations(const struct swap *swap, struct q_failure *why)
{
    struct q_buf text = {0};
    enum q_err err;

    revocations_encode(swap->kept, &text);
    err = text.failed ? certs_fail_memory(why)
                      : stage_file(AREA_DURABLE, KEPT_REVOCATIONS, q_buf_bytes(&text), text.size, why);
    q_buf_fini(&text);
    return err;
}

static enum q_err stage_keys(const void *context, struct q_buf *out, struct q_failure *why)
{
    const struct swap *swap = context;
    const struct certs_place place = {swap->form, stage_of(area_of_store(swap->form))};

    (void)out;
    /*
     * NSS opens its files by path, and so would follow a planted link. If another user could plant one in the
     * store, switch to that user first.
     */
    if (swap->form == CERTS_NSS && store_form_nss.prepare(CERTS_ARBITER_NSS, CERTS_CREATE, why) != Q_OK)
        return Q_ERR_ACCESS;
    return certs_ca_restore(&place, &swap->nicknames, &swap->backup->server, swap->backup->ca_key, why);
}

/*
 * Creates the parent directories of the areas. The durable directory comes first, because its presence keeps
 * `quorate arbiter` from creating a new CA.
 */
static enum q_err make_parents(struct swap *swap, struct q_failure *why)
{
    enum q_err err = invitations_make_parent(why);

    if (err == Q_OK && arbiter_data_dir() == NULL)
        err = make_directory(swap, Q_CONFDIR, PUBLIC_DIRECTORY, why);
    if (err == Q_OK)
        err = make_directory(swap, arbiter_path(ARBITER_PATH_CERTIFICATES),
                             arbiter_data_dir() == NULL ? PUBLIC_DIRECTORY : 0700, why);
    return err;
}

enum q_err swap_stage(struct swap *swap, struct q_failure *why)
{
    enum q_err err = make_parents(swap, why);
    struct q_buf nothing = {0};

    if (err == Q_OK)
        err = areas_lock(why);
    if (err == Q_OK)
        err = delete_stages(why);
    for (enum area_id id = 0; id < AREA_COUNT && err == Q_OK; id++) {
        if (gets_files(swap, id))
            err = stage_area(swap, id, why);
        if (err == Q_OK && (id != AREA_OPTIONS || swap->has_options) && access(area_get(id)->path, F_OK) == 0)
            err = make_directory(swap, join(area_get(id)->path, swap->old_name), 0700, why);
    }
    if (err == Q_OK)
        err = stage_kept_revocations(swap, why);
    if (err == Q_OK)
        err = child_call(stage_keys, swap, &nothing, why);
    q_buf_fini(&nothing);
    return err;
}

/* ---- commit ---- */

static enum q_err move_out(struct swap *swap, enum area_id id, const char *pattern, struct q_failure *why)
{
    const char *path = area_get(id)->path;

    return area_visit(path, pattern, move_file, &(struct move){swap, join(path, swap->old_name)}, why);
}

static enum q_err move_in(struct swap *swap, enum area_id id, const char *pattern, struct q_failure *why)
{
    return area_visit(stage_of(id), pattern, move_file, &(struct move){swap, area_get(id)->path}, why);
}

/*
 * Makes both stores unusable by moving their CA lists away. The NSS store is disabled last, because the
 * arbiter could otherwise fall back on an unused PEM store.
 *
 * Then checks that no arbiter is running. An arbiter takes its lock before it opens the store, so after this
 * check none can start until the new store exists.
 */
static enum q_err disable_stores(struct swap *swap, struct q_failure *why)
{
    enum q_err err = move_out(swap, AREA_PEM, CERTS_PEM_CA, why);

    if (err == Q_OK)
        err = move_out(swap, AREA_NSS, "cert8.db", why);
    if (err == Q_OK)
        err = move_out(swap, AREA_NSS, "cert9.db", why);
    if (err == Q_OK)
        err = barrier(swap, why);
    return err == Q_OK ? data_check_stopped(why) : err;
}

/* Completes the new store. The kept revocations then go back into the stage, and are deleted with it. */
static enum q_err enable_store(struct swap *swap, struct q_failure *why)
{
    enum q_err err = move_in(swap, area_of_store(swap->form), "@(" CERTS_PEM_CA "|cert9.db)", why);

    if (err == Q_OK)
        err = barrier(swap, why);
    if (err == Q_OK)
        err = area_visit(area_get(AREA_DURABLE)->path, KEPT_REVOCATIONS, move_file,
                         &(struct move){swap, stage_of(AREA_DURABLE)}, why);
    return err;
}

/*
 * Puts the kept revocations in place. If an interrupted swap has left such a file, it may be the only copy of
 * its entries. The new file includes them, so replacing the old one is a step that must not be undone.
 */
static enum q_err keep_revocations(struct swap *swap, struct q_failure *why)
{
    const char *path = join(area_get(AREA_DURABLE)->path, KEPT_REVOCATIONS);

    if (access(path, F_OK) != 0)
        return move_in(swap, AREA_DURABLE, KEPT_REVOCATIONS, why);
    if (!rename_path(join(stage_of(AREA_DURABLE), KEPT_REVOCATIONS), path))
        return certs_fail_errno(why, "Cannot replace", path);
    return Q_OK;
}

enum q_err swap_commit(struct swap *swap, struct q_failure *why)
{
    enum q_err err = keep_revocations(swap, why);

    if (err == Q_OK)
        err = barrier(swap, why);
    if (err == Q_OK)
        err = disable_stores(swap, why);
    /* The old lists go before the certificates that show which CA they belong to (lineage.h). */
    if (err == Q_OK)
        err = move_out(swap, AREA_PEM, CERTS_REVOKED, why);
    if (err == Q_OK)
        err = move_out(swap, AREA_NSS, CERTS_REVOKED, why);
    if (err == Q_OK)
        err = barrier(swap, why);
    for (enum area_id id = 0; id < AREA_COUNT && err == Q_OK; id++) {
        if (id == AREA_OPTIONS && !swap->has_options)
            continue;
        err = move_out(swap, id, kept_text("@(%s|%s)", area_get(id)->copied, area_get(id)->converted), why);
        if (err == Q_OK)
            err = move_in(swap, id, "!(.|..|" CERTS_STAGE "|" CERTS_PEM_CA "|cert9.db)", why);
    }
    if (err == Q_OK)
        err = delete_grants(why);
    if (err == Q_OK)
        err = barrier(swap, why);
    return err == Q_OK ? enable_store(swap, why) : err;
}

/* ---- undo and finish ---- */

/* Reverses the steps. Stops at the first failure, so that a store never reappears without all its files. */
enum q_err swap_undo(struct swap *swap, struct q_failure *why)
{
    enum q_err err = Q_OK;

    for (const struct swap_step *step = swap->last; step != NULL && err == Q_OK; step = step->previous) {
        if (step->to == NULL)
            (void)sync_areas(NULL);
        else if (step->from != NULL && !rename_path(step->to, step->from))
            err = certs_fail_errno(why, "Cannot move", step->to);
    }
    if (err == Q_OK && swap->last != NULL)
        (void)delete_stages(NULL);
    for (; swap->last != NULL; forget_last(swap)) {
        if (err == Q_OK && swap->last->from == NULL && swap->last->to != NULL)
            (void)remove_directory(swap->last->to);
    }
    (void)sync_areas(NULL);
    return err;
}

void swap_finish(struct swap *swap, const struct backup *saved)
{
    for (enum area_id id = 0; id < AREA_COUNT; id++) {
        const char *old = join(area_get(id)->path, swap->old_name);

        if (saved != NULL && area_is_used(id, saved->form) && id != area_of_store(saved->form))
            (void)delete_directory(old, NULL);
        if (access(old, F_OK) == 0 && !remove_directory(old))
            printf("Replaced files are kept in %s.\n", old);
    }
    (void)delete_stages(NULL);
    while (swap->last != NULL)
        forget_last(swap);
}
