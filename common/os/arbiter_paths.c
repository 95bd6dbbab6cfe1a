/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/arbiter_paths.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

static const struct {
    const char *system, *in_data_dir;
} paths[ARBITER_PATH_COUNT] = {
    [ARBITER_PATH_CERTIFICATES] = {Q_CONFDIR "/qnetd", "certificates"},
    [ARBITER_PATH_NSS] = {Q_CONFDIR "/qnetd/nssdb", "certificates/nssdb"},
    [ARBITER_PATH_PEM] = {Q_CONFDIR "/qnetd/pem", "certificates/pem"},
    [ARBITER_PATH_DURABLE] = {Q_STATEDIR "/corosync-qnetd", "lib"},
    [ARBITER_PATH_INVITATIONS] = {Q_STATEDIR "/corosync-qnetd/invitations", "lib/invitations"},
    [ARBITER_PATH_RUN] = {Q_RUNDIR "/corosync-qnetd", "run"},
    [ARBITER_PATH_LOCK] = {Q_RUNDIR "/corosync-qnetd/corosync-qnetd.pid", "run/corosync-qnetd.pid"},
    [ARBITER_PATH_SOCKET] = {Q_RUNDIR "/corosync-qnetd/corosync-qnetd.sock", "run/corosync-qnetd.sock"},
    [ARBITER_PATH_MARKER] = {NULL, "quorate-data"},
};

const char *arbiter_data_dir(void)
{
    static char directory[PATH_MAX];
    static bool is_read;

    if (!is_read) {
        const char *value = getenv(ARBITER_DATA_VARIABLE);

        /* If the directory does not exist, keep its name as it was given, for the error messages. */
        if (value != NULL && realpath(value, directory) == NULL)
            snprintf(directory, sizeof(directory), "%s", value);
        is_read = true;
    }
    return directory[0] != '\0' ? directory : NULL;
}

const char *arbiter_path(enum arbiter_path which)
{
    static char joined[ARBITER_PATH_COUNT][PATH_MAX + 32];
    const char *directory = arbiter_data_dir();

    if (directory == NULL)
        return paths[which].system;
    if (joined[which][0] == '\0')
        snprintf(joined[which], sizeof(joined[which]), "%s/%s", directory, paths[which].in_data_dir);
    return joined[which];
}
