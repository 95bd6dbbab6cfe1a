/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens and tunes the TCP connections between a node and its arbiter. The device, the arbiter and the
 * certificate tools share these functions, none of which blocks.
 */
#ifndef QUORATE_COMMON_OS_TCP_H
#define QUORATE_COMMON_OS_TCP_H

#include <netdb.h>
#include <stdbool.h>

/*
 * Starts to connect a new non-blocking socket. Returns 0 and sets *fd, or returns an errno and sets *fd to
 * -1. The socket becomes writable when the attempt has succeeded or failed.
 */
int tcp_connect(const struct addrinfo *to, int *fd);

/* Returns the outcome of tcp_connect(), once its socket is writable: 0, or an errno. */
int tcp_connect_error(int fd);

/*
 * Tunes TCP for small, rare, urgent messages: they are sent at once, and retransmitted about four times a
 * second. By default TCP doubles that interval each time, and its pauses of 1 and 2 s would use up a short
 * lease. Options that the kernel refuses are skipped, which only makes recovery slower.
 *
 * The arbiter calls this on its listening socket, from which accepted connections inherit the options.
 */
void tcp_be_prompt(int fd);

/* Returns whether a connected socket leads to one of this host's own addresses, or to 127.0.0.0/8. */
bool tcp_peer_is_local(int fd);

#endif
