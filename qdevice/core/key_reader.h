/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the device's keys from cmap, in a thread.
 *
 * Upstream corosync answers no cmap request while the ring synchronises (docs/spec/corosync-ipc.md section
 * 1.5), and the synchronisation waits for the device's vote. It can begin at any moment, also in the middle
 * of a read. If the main loop were reading, it would stand still until the lease ends, and the vote would be
 * lost.
 */
#ifndef QUORATE_QDEVICE_CORE_KEY_READER_H
#define QUORATE_QDEVICE_CORE_KEY_READER_H

#include <pthread.h>
#include <stdbool.h>

#include <corosync/cmap.h>

#include "qdevice/logic/config/keys.h"

struct key_reader {
    int done_fd;  /* an eventfd that the caller provides; it becomes readable when the read has ended */
    bool is_busy; /* from key_reader_start() to key_reader_finish() */
    bool has_thread;
    pthread_t thread;
    /* There are no locks: while the reader is busy, only its thread uses the fields below. */
    cmap_handle_t cmap;
    struct keys keys;
    bool is_complete;
};

/*
 * Adds the device's keys to `keys`, in the calling thread, which may block. Returns false if the read is
 * incomplete. Its keys are then useless, because the missing ones would silently get their defaults.
 */
bool key_reader_read(cmap_handle_t cmap, struct keys *keys);

/*
 * Starts a read. The reader must not be busy, and the caller must not use `cmap` until key_reader_finish().
 * If no thread can be started, this call does the reading itself.
 */
void key_reader_start(struct key_reader *reader, cmap_handle_t cmap);

/*
 * Waits for a busy reader, and returns whether the read is complete. In either case, it sets `keys`, which
 * the caller must release with keys_fini().
 */
bool key_reader_finish(struct key_reader *reader, struct keys *keys);

#endif
