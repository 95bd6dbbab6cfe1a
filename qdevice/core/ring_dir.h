/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Watches corosync's state directory. Corosync writes the ID of each new ring there, and exits if it cannot.
 * So a disk that has turned read-only goes unnoticed until another node fails, and then takes this node down
 * too. The check runs in a thread, because a disk may hang.
 */
#ifndef QUORATE_QDEVICE_CORE_RING_DIR_H
#define QUORATE_QDEVICE_CORE_RING_DIR_H

/* Watches `directory` until the process exits. NULL selects corosync's default. Later calls do nothing. */
void ring_dir_watch(const char *directory);

const char *ring_dir_path(void);

/*
 * Returns an errno value that says why the directory cannot be written, or 0 if it can. This is the result of
 * the thread's latest check, which runs every two seconds.
 */
int ring_dir_error(void);

#endif
