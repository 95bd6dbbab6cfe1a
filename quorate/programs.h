/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The other programs that quorate runs. Their paths are compiled in, because root may run quorate from a
 * directory that another user can write to. The static executable contains the programs, and selects one by
 * argv[0].
 */
#ifndef QUORATE_QUORATE_PROGRAMS_H
#define QUORATE_QUORATE_PROGRAMS_H

#include "common/os/arbiter_paths.h"
#include "common/os/capture.h"

#ifdef Q_STATIC
#define PROGRAM_ARBITER "/proc/self/exe"
#define PROGRAM_ENROL "/proc/self/exe"
#define PROGRAM_HTTP "/proc/self/exe"
#define PROGRAMS_ARBITER_HINT "The arbiter needs /proc to be mounted."
#else
#define PROGRAM_ARBITER Q_BINDIR "/corosync-qnetd"
#define PROGRAM_ENROL Q_LIBEXECDIR "/corosync-qnetd-enrol"
#define PROGRAM_HTTP Q_LIBEXECDIR "/quorate-http"
#define PROGRAMS_ARBITER_HINT                                                                                \
    "This command needs the package quorate-arbiter, or make install. " ARBITER_DATA_ADVICE
#endif
#define PROGRAM_REPORT Q_BINDIR "/quorate-report" /* the static executable has no such command */

/* Appends the system's directories to $PATH, which lacks /usr/sbin after a plain `su`, and under cron. */
void programs_extend_path(void);

/*
 * Calls capture_run without a time limit, for any mode but CAPTURE_OUTPUT. Returns the exit status, or -1 if
 * the program could not be started or was killed.
 */
int programs_run(const char *const *argv, enum capture_mode mode);

#endif
