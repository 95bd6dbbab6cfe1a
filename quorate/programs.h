/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the other programs that quorate runs. They are where `make install` has put them, or in the build
 * directory if quorate is run from there. The static executable is all of them, and chooses by argv[0].
 */
#ifndef QUORATE_QUORATE_PROGRAMS_H
#define QUORATE_QUORATE_PROGRAMS_H

enum program { PROGRAM_ARBITER, PROGRAM_ENROL, PROGRAM_HTTP };

#ifdef Q_STATIC
#define PROGRAMS_ARBITER_HINT "The arbiter needs /proc to be mounted."
#else
#define PROGRAMS_ARBITER_HINT "Install the package quorate-arbiter."
#endif

/* The path to execute, which may not exist. It lives as long as the process. */
const char *programs_find(enum program which);

enum program_output { PROGRAM_SILENT, PROGRAM_SHOW_ERRORS };

/*
 * Runs a command from $PATH, without standard input or output, and waits for it. `argv` ends with NULL.
 * Returns its exit status, or -1 if it could not be started or was killed.
 */
int programs_run(const char *const *argv, enum program_output output);

#endif
