/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where the arbiter's files are. Normally they are spread over /etc, /var/lib and /run, like upstream's. If
 * the environment variable QUORATE_DATA names a directory, they are all below it; `quorate --data` sets that
 * variable. The daemon and its tools all ask here, so they cannot disagree.
 *
 * The variable is read at the first call. The results are absolute paths, and live as long as the process.
 */
#ifndef QUORATE_COMMON_OS_ARBITER_PATHS_H
#define QUORATE_COMMON_OS_ARBITER_PATHS_H

#define ARBITER_DATA_VARIABLE "QUORATE_DATA"

/* Appended to the errors that users get when they run the arbiter without root, or from the build tree. */
#define ARBITER_DATA_ADVICE                                                                                  \
    "To run an arbiter as any user, without installing it, export " ARBITER_DATA_VARIABLE                    \
    "=DIR, and run corosync-qnetd -f. For a new DIR, run corosync-qnetd-certutil -i first."

enum arbiter_path {
    ARBITER_PATH_CERTIFICATES, /* the parent of the NSS and PEM directories */
    ARBITER_PATH_NSS,
    ARBITER_PATH_PEM,
    ARBITER_PATH_DURABLE, /* state that survives a reboot, other than certificates */
    ARBITER_PATH_INVITATIONS,
    ARBITER_PATH_RUN, /* state that is valid only until the next reboot */
    ARBITER_PATH_LOCK,
    ARBITER_PATH_SOCKET,
    ARBITER_PATH_MARKER, /* the file that marks a data directory (data_dir.h), or NULL */
    ARBITER_PATH_COUNT
};

const char *arbiter_path(enum arbiter_path which);

/* Returns the data directory, or NULL if the arbiter uses the system's directories. */
const char *arbiter_data_dir(void);

#endif
