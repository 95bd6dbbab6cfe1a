/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/ip_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

socklen_t ip_address_to_sockaddr(const struct conf_address *address, uint16_t port, uint32_t interface_index,
                                 struct sockaddr_storage *storage)
{
    memset(storage, 0, sizeof(*storage));
    if (address->family == 4) {
        struct sockaddr_in *in = (struct sockaddr_in *)(void *)storage;
        in->sin_family = AF_INET;
        in->sin_port = htons(port);
        memcpy(&in->sin_addr, address->bytes, 4);
        return sizeof(*in);
    }
    struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)(void *)storage;
    in6->sin6_family = AF_INET6;
    in6->sin6_port = htons(port);
    memcpy(&in6->sin6_addr, address->bytes, 16);
    if (IN6_IS_ADDR_LINKLOCAL(&in6->sin6_addr) || IN6_IS_ADDR_MC_LINKLOCAL(&in6->sin6_addr))
        in6->sin6_scope_id = interface_index;
    return sizeof(*in6);
}

const char *ip_endpoint_text(const struct conf_address *address, uint16_t port,
                             char text[IP_ENDPOINT_TEXT_SIZE])
{
    snprintf(text, IP_ENDPOINT_TEXT_SIZE, address->family == 6 ? "[%s]:%u" : "%s:%u", address->text, port);
    return text;
}

/* ---- interfaces ---- */

static const void *bytes_of(const struct sockaddr *sockaddr)
{
    if (sockaddr->sa_family == AF_INET)
        return &((const struct sockaddr_in *)(const void *)sockaddr)->sin_addr;
    return &((const struct sockaddr_in6 *)(const void *)sockaddr)->sin6_addr;
}

static bool is_in_network(const uint8_t *address, const uint8_t *network, const uint8_t *mask, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if ((address[i] & mask[i]) != (network[i] & mask[i]))
            return false;
    return true;
}

static bool carries(const struct ifaddrs *interface, const struct conf_address *address)
{
    const size_t size = address->family == 4 ? 4 : 16;

    if (interface->ifa_addr == NULL ||
        interface->ifa_addr->sa_family != (address->family == 4 ? AF_INET : AF_INET6))
        return false;
    if (memcmp(bytes_of(interface->ifa_addr), address->bytes, size) == 0)
        return true;
    return (interface->ifa_flags & IFF_LOOPBACK) != 0 && interface->ifa_netmask != NULL &&
           is_in_network(address->bytes, bytes_of(interface->ifa_addr), bytes_of(interface->ifa_netmask),
                         size);
}

enum q_err ip_address_find_interface(const struct conf_address *address, uint32_t *index, bool *is_up)
{
    struct ifaddrs *list;

    *index = 0;
    *is_up = false;
    if (getifaddrs(&list) != 0)
        return Q_ERR_IO;
    for (const struct ifaddrs *i = list; i != NULL && *index == 0; i = i->ifa_next) {
        if (carries(i, address)) {
            *index = if_nametoindex(i->ifa_name);
            *is_up = *index != 0 && (i->ifa_flags & IFF_UP) != 0;
        }
    }
    freeifaddrs(list);
    return Q_OK;
}

bool ip_address_from_sockaddr(const void *sockaddr, struct conf_address *address)
{
    int family = ((const struct sockaddr *)sockaddr)->sa_family;

    *address = (struct conf_address){0};
    if (family != AF_INET && family != AF_INET6)
        return false;
    address->family = family == AF_INET ? 4 : 6;
    memcpy(address->bytes, bytes_of(sockaddr), family == AF_INET ? 4 : 16);
    return true;
}

void ip_address_format(struct conf_address *address)
{
    inet_ntop(address->family == 4 ? AF_INET : AF_INET6, address->bytes, address->text,
              sizeof(address->text));
}
