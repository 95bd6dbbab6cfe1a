/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Converts nodes' addresses to and from socket addresses, and finds the interface that has a given address.
 * Used by the transports; keeps no state.
 */
#ifndef QUORATE_CORE_TRANSPORT_IP_ADDRESS_H
#define QUORATE_CORE_TRANSPORT_IP_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/base/err.h"
#include "core/config/conf_facts.h"

/* The size of "address:port", with brackets around IPv6. */
#define IP_ENDPOINT_TEXT_SIZE (CONF_ADDRESS_TEXT_SIZE + 10)

/* Builds a socket address, and returns its size. `interface_index` is used only for link-local IPv6. */
socklen_t ip_address_to_sockaddr(const struct conf_address *address, uint16_t port, uint32_t interface_index,
                                 struct sockaddr_storage *storage);
const char *ip_endpoint_text(const struct conf_address *address, uint16_t port,
                             char text[IP_ENDPOINT_TEXT_SIZE]);
/* Copies the family and bytes of a socket address, but sets no text. Fails unless it is IPv4 or IPv6. */
bool ip_address_from_sockaddr(const void *sockaddr, struct conf_address *address);
/* Fills in address->text from the family and the bytes. */
void ip_address_format(struct conf_address *address);

/*
 * Finds the interface that has the address; *index is 0 if none has. A loopback interface has every address
 * in its network. Fails with Q_ERR_IO if the interfaces cannot be listed.
 */
enum q_err ip_address_find_interface(const struct conf_address *address, uint32_t *index, bool *is_up);

#endif
