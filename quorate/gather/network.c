/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the interfaces through which this node reaches the other nodes and its arbiter. */
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "quorate/gather/gather.h"

static uint32_t mtu_of(const char *interface)
{
    struct ifreq request = {0};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool found;

    snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", interface);
    found = fd >= 0 && ioctl(fd, SIOCGIFMTU, &request) == 0;
    if (fd >= 0)
        close(fd);
    return found ? (uint32_t)request.ifr_mtu : 0;
}

/* The interface that has this numeric address; "" if none has. */
static void find_interface(const char *address, char name[IF_NAMESIZE])
{
    struct ifaddrs *all;
    char one[NI_MAXHOST];

    name[0] = '\0';
    if (getifaddrs(&all) != 0)
        return;
    for (const struct ifaddrs *at = all; at != NULL && name[0] == '\0'; at = at->ifa_next) {
        int family = at->ifa_addr != NULL ? at->ifa_addr->sa_family : AF_UNSPEC;
        socklen_t size = family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);

        if ((family == AF_INET || family == AF_INET6) &&
            getnameinfo(at->ifa_addr, size, one, sizeof(one), NULL, 0, NI_NUMERICHOST) == 0 &&
            strcmp(one, address) == 0)
            snprintf(name, IF_NAMESIZE, "%s", at->ifa_name);
    }
    freeifaddrs(all);
}

void gather_interfaces(const char *addresses, struct core_facts *core)
{
    unsigned link;
    char address[64];

    for (const char *at = addresses; (at = strstr(at, "r(")) != NULL; at++) {
        if (sscanf(at, "r(%u) ip(%63[^)])", &link, address) != 2 || link >= FACTS_LINKS_MAX)
            continue;
        find_interface(address, core->interfaces[link].name);
        core->interfaces[link].mtu = mtu_of(core->interfaces[link].name);
    }
}

/* The local address for datagrams to that destination; nothing is sent. */
static bool own_address_towards(const struct addrinfo *to, char address[NI_MAXHOST])
{
    int fd = socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct sockaddr_storage own;
    socklen_t size = sizeof(own);
    bool found =
        fd >= 0 && connect(fd, to->ai_addr, to->ai_addrlen) == 0 &&
        getsockname(fd, (struct sockaddr *)&own, &size) == 0 &&
        getnameinfo((struct sockaddr *)&own, size, address, NI_MAXHOST, NULL, 0, NI_NUMERICHOST) == 0;

    if (fd >= 0)
        close(fd);
    return found;
}

void gather_route(struct facts *facts)
{
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM}, *found;
    char host[FACTS_TEXT_SIZE], address[NI_MAXHOST];

    facts_arbiter_host(facts, host);
    if (host[0] == '\0' || getaddrinfo(host, "5403", &hints, &found) != 0)
        return;
    if (own_address_towards(found, address))
        find_interface(address, facts->arbiter_interface);
    freeaddrinfo(found);
}
