/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Watches corosync's state directory. Corosync writes the ID of each new ring there, and exits if it cannot.
 * So a disk that has turned read-only goes unnoticed until another node fails, and then takes this node down
 * too. A thread does the looking, because a disk may hang.
 */
#ifndef QUORATE_QDEVICE_CORE_RING_DIR_H
#define QUORATE_QDEVICE_CORE_RING_DIR_H

/* Starts to watch `directory`, or the default if that is NULL, for good. Only the first call counts. */
void ring_dir_watch(const char *directory);

const char *ring_dir_path(void);

/* Returns why the directory cannot be written, as an errno at most a few seconds old, or 0. */
int ring_dir_error(void);

#endif
