/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Explains why a script that the administrator has written does not start. The callers are those that run
 * probes, hooks and heuristics. It blocks on the disk, keeps no state, and returns constant texts.
 */
#ifndef QUORATE_COMMON_OS_SCRIPT_H
#define QUORATE_COMMON_OS_SCRIPT_H

/*
 * Looks at the first line of a program that has failed. If an editor has spoilt its "#!" line, returns a
 * clause that says how: "its first line ends with ...". Otherwise returns NULL, also if the file cannot be
 * read. The clause needs no escaping in JSON.
 *
 * Ask after any failure, not only after status 127: with "#!/bin/sh -e", it is the shell that rejects the CR.
 */
const char *script_flaw(const char *path);

#endif
