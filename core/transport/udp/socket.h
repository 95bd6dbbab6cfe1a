/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens the sockets of udpu and udp (docs/spec/totem-wire.md sections 11.1 and 11.2). The caller must close
 * the returned descriptors.
 */
#ifndef QUORATE_CORE_TRANSPORT_UDP_SOCKET_H
#define QUORATE_CORE_TRANSPORT_UDP_SOCKET_H

#include <stdint.h>

#include "core/config/conf_facts.h"

/* Where a socket is bound to. */
struct udp_place {
    struct conf_address address;
    uint16_t port;
    uint32_t interface_index; /* for link-local addresses and multicast groups */
    uint8_t dscp;             /* 0 selects the system's default */
};

/*
 * Opens a bound, non-blocking socket with large buffers and interactive priority. Returns -1 and sets errno
 * on failure.
 */
int udp_socket_open(const struct udp_place *place);

/*
 * Prepares a socket for sending multicasts (interface, TTL, no loopback) or broadcasts. Returns -1 and sets
 * errno on failure.
 */
int udp_socket_send_to_group(int fd, const struct udp_place *place, const struct conf_address *group,
                             uint8_t ttl);
/*
 * Opens a socket that is bound to the multicast or broadcast address, and joins the group on the interface of
 * `place`. Returns -1 and sets errno on failure.
 */
int udp_socket_open_group(const struct udp_place *place, const struct conf_address *group);
/* Leaves the group and joins it again. */
void udp_socket_join_again(int fd, const struct udp_place *place, const struct conf_address *group);

#endif
