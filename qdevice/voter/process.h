/* SPDX-License-Identifier: BSD-3-Clause */
/* The main loop of the voter process (voter.h). voter.c calls it in the child, right after fork(). */
#ifndef QUORATE_QDEVICE_VOTER_PROCESS_H
#define QUORATE_QDEVICE_VOTER_PROCESS_H

#define VOTER_DEVICE_NAME_SIZE 255

/* Runs the voter, and never returns. `fd` is the voter's end of the socket to the agent. */
_Noreturn void voter_process_run(int fd, const char *device_name, const char *lock_file);

#endif
