/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Converts nodes' addresses for the kernel and back, and finds the interface that has one. Used by the
 * transports; keeps no state.
 */
#ifndef QUORATE_CORE_TRANSPORT_IP_ADDRESS_H
#define QUORATE_CORE_TRANSPORT_IP_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/base/err.h"
#include "core/config/conf_facts.h"

/* "address:port", with brackets around IPv6. */
#define IP_ENDPOINT_TEXT_SIZE (CONF_ADDRESS_TEXT_SIZE + 10)

/* interface_index: for link-local addresses of IPv6, otherwise unused. Returns the size of what is in
 * storage. */
socklen_t ip_address_to_sockaddr(const struct conf_address *address, uint16_t port, uint32_t interface_index,
                                 struct sockaddr_storage *storage);
const char *ip_endpoint_text(const struct conf_address *address, uint16_t port,
                             char text[IP_ENDPOINT_TEXT_SIZE]);
/* Family and bytes of a socket address, without the text. False, family 0: neither IPv4 nor IPv6. */
bool ip_address_from_sockaddr(const void *sockaddr, struct conf_address *address);
/* Fills in the text. */
void ip_address_format(struct conf_address *address);

/*
 * The interface that has the address: its index, and whether it is up. 0: none has. An address within the
 * network of a loopback interface is its own. Q_ERR_IO: the interfaces cannot be listed.
 */
enum q_err ip_address_find_interface(const struct conf_address *address, uint32_t *index, bool *is_up);

#endif
