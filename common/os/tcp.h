/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sets the TCP options for both ends of a device's connection. Call it once per socket. The arbiter calls it
 * on its listening socket, from which accepted connections inherit the options.
 */
#ifndef QUORATE_COMMON_OS_TCP_H
#define QUORATE_COMMON_OS_TCP_H

#include <stdbool.h>

/*
 * Makes TCP send small, rare, urgent messages at once, and repeat them at an even pace until they are
 * acknowledged: about four times a second, where TCP would double the interval each time and be silent for 1,
 * then 2 seconds of a lease of 2.5. Settings that the kernel refuses are skipped:
 * that only costs time.
 */
void tcp_be_prompt(int fd);

/* Returns whether a connected socket leads to one of this host's own addresses, or to 127.0.0.0/8. */
bool tcp_peer_is_local(int fd);

#endif
