/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sets the TCP options for both ends of a device's connection. Call it once per socket. The arbiter calls it
 * on its listening socket, from which accepted connections inherit the options.
 */
#ifndef QUORATE_COMMON_OS_TCP_H
#define QUORATE_COMMON_OS_TCP_H

#include <stdbool.h>

/*
 * Tunes TCP for small, rare, urgent messages: they are sent at once, and retransmitted about four times a
 * second. By default TCP doubles that interval each time, and its pauses of 1 and 2 s would use up a short
 * lease. Options that the kernel refuses are skipped, which only makes recovery slower.
 */
void tcp_be_prompt(int fd);

/* Returns whether a connected socket leads to one of this host's own addresses, or to 127.0.0.0/8. */
bool tcp_peer_is_local(int fd);

#endif
