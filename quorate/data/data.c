/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * In a data directory, the records of ordinary grants are kept in run/. Unlike /run, that directory survives
 * a reboot. This is safe, because the arbiter discards the records of an earlier boot, and then waits for any
 * leases that may exist (qnetd/state/state_dir.h).
 */
#include "common/base/shell_word.h"
#include "quorate/data/data.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certs/store/ca.h"
#include "common/daemon/pid_lock.h"
#include "common/os/arbiter_paths.h"
#include "common/os/data_dir.h"
#include "common/os/file.h"
#include "common/os/kept_text.h"
#include "quorate/data/areas.h"
#include "quorate/logic/setup/restore_plan.h"
#include "quorate/programs.h"

#define NO_GROUP 65534

enum q_err data_select(const char *directory, bool may_be_new, struct q_failure *why)
{
    char current[PATH_MAX];

    if (directory[0] != '/' && getcwd(current, sizeof(current)) != NULL)
        directory = kept_text("%s/%s", current, directory);
    if (setenv(ARBITER_DATA_VARIABLE, directory, 1) != 0)
        return certs_fail_memory(why);
    return data_dir_check(may_be_new, why);
}

enum q_err data_check_stopped(struct q_failure *why)
{
    if (pid_lock_is_held(arbiter_path(ARBITER_PATH_LOCK)))
        return q_fail(why, Q_ERR_BUSY, "The arbiter is running. Stop it, then run this command again.");
    return Q_OK;
}

static gid_t group_of(const struct stat *st)
{
    return st->st_gid != 0 ? st->st_gid : NO_GROUP;
}

enum q_err data_become_owner(struct q_failure *why)
{
    struct stat st;

    if (geteuid() != 0 || arbiter_data_dir() == NULL || access(arbiter_data_dir(), F_OK) != 0)
        return Q_OK;
    if (stat(arbiter_data_dir(), &st) == 0 &&
        (st.st_uid == 0 || (setgroups(0, NULL) == 0 && setgid(group_of(&st)) == 0 && setuid(st.st_uid) == 0)))
        return Q_OK;
    return q_fail(why, Q_ERR_ACCESS, "Cannot become the owner of %s: %s.", arbiter_data_dir(),
                  strerror(errno));
}

static enum q_err make_subdirectory(enum arbiter_path which, struct q_failure *why)
{
    if (mkdir(arbiter_path(which), 0700) == 0 || errno == EEXIST)
        return Q_OK;
    if (errno == EACCES)
        return q_fail(why, Q_ERR_ACCESS,
                      "Cannot write to %s. Give the directory to user %u, or run this command as its owner.",
                      arbiter_data_dir(), (unsigned)geteuid());
    return q_fail(why, Q_ERR_IO, "Cannot create %s: %s.", arbiter_path(which), strerror(errno));
}

static enum q_err make_subdirectories(struct q_failure *why)
{
    enum q_err err = make_subdirectory(ARBITER_PATH_DURABLE, why);

    if (err == Q_OK)
        err = make_subdirectory(ARBITER_PATH_CERTIFICATES, why);
    return err == Q_OK ? make_subdirectory(ARBITER_PATH_RUN, why) : err;
}

/*
 * Creates the CA if the directory is new, but never replaces a lost CA, which would lock out every node. The
 * durable directory is created after the CA, so its presence shows that a CA has existed.
 */
static enum q_err ensure_ca(struct q_failure *why)
{
    const struct certs_place place = {CERTS_PEM, CERTS_ARBITER_PEM};
    enum q_err err;

    errno = 0;
    if (certs_place_exists(&place))
        return Q_OK;
    if (errno != ENOENT)
        return q_fail(why, Q_ERR_ACCESS, "Cannot read %s: %s. The directory must belong to user %u.",
                      place.dir, strerror(errno), (unsigned)geteuid());
    if (access(arbiter_path(ARBITER_PATH_DURABLE), F_OK) == 0)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "The certificates in %s are missing. Restore a backup with quorate restore. To start "
                      "over, use an empty directory; every node must then join again.",
                      place.dir);
    err = make_subdirectory(ARBITER_PATH_CERTIFICATES, why);
    if (err == Q_OK)
        err = certs_ca_create(&place, &(struct certs_ca_params){0}, why);
    if (err == Q_OK)
        fprintf(stderr, "Created a new CA in %s.\n", place.dir);
    return err;
}

/* Saves the arbiter's options for later backups. Nothing else reads the file, so a failure is not fatal. */
static void note_options(uint32_t port, const char *const *options)
{
    const char *directory = area_get(AREA_OPTIONS)->path;
    const char *path = kept_text("%s/" AREA_OPTIONS_FILE, directory);
    const char *text = port != 0 ? kept_text("-p %u", (unsigned)port) : "";

    for (; *options != NULL; options++)
        text = kept_text("%s%s%s", text, text[0] != '\0' ? " " : "", *options);
    text = kept_text(RESTORE_OPTIONS_VARIABLE "=\"%s\"\n", text);
    (void)mkdir(directory, 0700);
    if (!file_replace(AT_FDCWD, path, kept_text("%s.new", path), text, strlen(text)))
        fprintf(stderr, "Cannot write %s: %s. Backups will not have the present options.\n", path,
                strerror(errno));
}

static void print_how_to_invite(uint32_t port)
{
    fprintf(stderr,
            "To add a cluster, run this on this host (in Docker, after \"docker exec CONTAINER\"):\n"
            "    %s --data %s invite CLUSTER NODE... --host=THIS_HOST%s\n",
            shell_word(program_invocation_name).text, shell_word(arbiter_data_dir()).text,
            port != 0 ? kept_text(" --port=%u", (unsigned)port) : "");
}

static enum q_err execute(uint32_t port, const char *const *options, struct q_failure *why)
{
    const char **argv;
    size_t count = 0, option_count = 0;

    while (options[option_count] != NULL)
        option_count++;
    argv = calloc(option_count + 4, sizeof(*argv));
    if (argv == NULL)
        return certs_fail_memory(why);
    argv[count++] = "corosync-qnetd";
    argv[count++] = "-f";
    if (port != 0)
        argv[count++] = kept_text("-p%u", (unsigned)port);
    memcpy(argv + count, options, option_count * sizeof(*argv));
    execv(PROGRAM_ARBITER, (char *const *)(uintptr_t)argv);
    (void)q_fail(why, Q_ERR_IO, "Cannot run %s: %s.", PROGRAM_ARBITER, strerror(errno));
    free(argv);
    return Q_ERR_IO;
}

enum q_err data_run_arbiter(uint32_t port, const char *const *options, struct q_failure *why)
{
    enum q_err err;

    /*
     * Check that the installed arbiter is Quorate's, by looking for its enrolment helper. Upstream's
     * corosync-qnetd would ignore the data directory.
     */
    if (access(PROGRAM_ENROL, X_OK) != 0)
        return q_fail(why, Q_ERR_NOT_FOUND, "Cannot run %s: %s. " PROGRAMS_ARBITER_HINT, PROGRAM_ENROL,
                      strerror(errno));
    umask(077);
    err = data_dir_create(why);
    if (err == Q_OK)
        err = ensure_ca(why);
    if (err == Q_OK)
        err = make_subdirectories(why);
    if (err != Q_OK)
        return err;
    if (data_check_stopped(NULL) == Q_OK)
        note_options(port, options);
    print_how_to_invite(port);
    return execute(port, options, why);
}
