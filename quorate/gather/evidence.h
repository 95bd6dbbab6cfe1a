/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the files of the daemons, and records what is wrong with them, for boot.c and unapplied.c. */
#ifndef QUORATE_QUORATE_GATHER_EVIDENCE_H
#define QUORATE_QUORATE_GATHER_EVIDENCE_H

#include "common/os/kept_text.h"
#include "quorate/logic/facts/facts.h"

/* The directories with the daemons' options. As in the units, the later one overrides the earlier. */
extern const char *const option_directories[2];

/* Records the evidence for a problem. It replaces any earlier evidence about the same subject. */
void evidence_add(struct boot_finding *list, const char *subject, const char *evidence);

#define FOUND(problem, subject, ...) evidence_add(boot->found[problem], subject, kept_text(__VA_ARGS__))

/*
 * Returns a file's NUL-terminated content, valid until the next call, or NULL with errno. `size` may be NULL.
 */
char *evidence_read(const char *path, size_t *size);

/* Returns the path of the file `name` in the daemon's directory under /proc. */
const char *evidence_in_proc(const char *pid_file, const char *name);

#endif
