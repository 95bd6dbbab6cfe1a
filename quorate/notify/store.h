/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The files of notifications. Each target is a file in notify.d that holds its URL, and each hook is a
 * program in hooks.d. Both directories are in /etc/quorate, or in the arbiter's data directory. All
 * functions block.
 */
#ifndef QUORATE_QUORATE_NOTIFY_STORE_H
#define QUORATE_QUORATE_NOTIFY_STORE_H

#include <limits.h>

#include "quorate/logic/facts/facts.h"
#include "quorate/logic/notify/target.h"

#define NOTIFY_TARGETS_MAX 32

enum notify_path {
    NOTIFY_PATH_TARGETS,
    NOTIFY_PATH_HOOKS,
    NOTIFY_PATH_LOCK,    /* held by the one process that sends */
    NOTIFY_PATH_FAILURE, /* the prefix of the files that say why a target fails */
    NOTIFY_PATH_SOCKET,  /* the socket for test messages (sample.h) */
    NOTIFY_PATH_TOLD,    /* the alerts that are firing */
    NOTIFY_PATH_OUTBOX,  /* the undelivered messages (queue.h) */
    NOTIFY_PATH_COUNT
};

const char *notify_path(enum notify_path which);

struct notify_list {
    unsigned count;
    struct notify_entry {
        char name[NAME_MAX + 1]; /* the name of the target's file */
        struct target target;
    } entries[NOTIFY_TARGETS_MAX];
    char ignored[FACTS_WHY_SIZE]; /* sentences about the files, or lines, that were ignored */
};

/* Reads the targets, and then the hooks. The result is valid until the next call. */
const struct notify_list *notify_list(void);

/* Records for the doctor why the target keeps failing. A `sentence` of NULL clears the record. */
void notify_note_failure(const struct target *target, const char *sentence);

/*
 * Reads all facts except `sender_is_manual`. The sender must call this in a child process, because testing
 * the lock would release it.
 */
void notify_read_facts(struct notify_facts *facts);

#endif
