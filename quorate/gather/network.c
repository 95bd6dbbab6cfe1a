/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the interfaces through which this node reaches the other nodes and its arbiter. */
#include <glob.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/capture.h"
#include "common/os/file.h"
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

/* Finds the name of the interface that has this numeric address. The name is "" if there is none. */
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

/* Finds the source address that the kernel would use for the destination `to`. Nothing is sent. */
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

void gather_route(const struct facts *facts, struct examination_facts *found)
{
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM}, *addresses;
    char host[FACTS_TEXT_SIZE], address[NI_MAXHOST];

    facts_arbiter_host(facts, host);
    if (host[0] == '\0' || getaddrinfo(host, "5403", &hints, &addresses) != 0)
        return;
    if (own_address_towards(addresses, address))
        find_interface(address, found->arbiter_interface);
    freeaddrinfo(addresses);
    gather_arbiter_guest(host, facts, &found->tested.guest);
}

/* ---- an arbiter in a guest ---- */

#define MAC_SIZE 18
#define NEIGHBOUR_TRIES 3
#define NEIGHBOUR_MS 100
#define GUEST_FILES PROXMOX "/nodes/*/{qemu-server,lxc}/*.conf"

static bool find_neighbour(const char *address, uint64_t timeout_ms, char mac[MAC_SIZE])
{
    const char *argv[] = {"ip", "neighbour", "show", "to", address, NULL};
    struct capture run = {.argv = argv, .timeout_ms = timeout_ms, .cancel_fd = -1};
    bool found = capture_run(&run) == Q_OK;

    q_buf_append_u8(&run.output, '\0');
    found = found && !run.output.failed &&
            sscanf((const char *)q_buf_bytes(&run.output), "%*s dev %*s lladdr %17s", mac) == 1;
    q_buf_fini(&run.output);
    return found;
}

/*
 * Finds the MAC address of a host on our subnet. Before a join, the host may be missing from the neighbour
 * table. We then send it an empty datagram, which makes the kernel look it up.
 */
static bool find_mac(const struct addrinfo *to, uint64_t timeout_ms, char mac[MAC_SIZE])
{
    char address[NI_MAXHOST];

    if (getnameinfo(to->ai_addr, to->ai_addrlen, address, sizeof(address), NULL, 0, NI_NUMERICHOST) != 0)
        return false;
    for (int i = 1; !find_neighbour(address, timeout_ms, mac); i++) {
        int fd = socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        bool is_sent =
            i < NEIGHBOUR_TRIES && sendto(fd, "", 0, MSG_DONTROUTE, to->ai_addr, to->ai_addrlen) == 0;

        close(fd);
        if (!is_sent)
            return false;
        poll(NULL, 0, NEIGHBOUR_MS);
    }
    return true;
}

/* Returns whether a "net" line of the guest's configuration has this MAC address. Snapshots are ignored. */
static bool guest_has_mac(const char *path, const char *mac)
{
    struct q_buf file = {0};
    char *rest = file_read_path(path, &file) ? (char *)file.data : NULL;
    bool found = false;

    for (const char *line; !found && (line = strsep(&rest, "\n")) != NULL && line[0] != '[';)
        found = strncmp(line, "net", strlen("net")) == 0 && strcasestr(line, mac) != NULL;
    q_buf_fini(&file);
    return found;
}

void gather_arbiter_guest(const char *host, const struct facts *facts, struct guest_facts *guest)
{
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM}, *found;
    glob_t files = {0};
    char mac[MAC_SIZE];

    if (!facts->proxmox.is_here || facts->services.problem[0] != '\0' ||
        getaddrinfo(host, "5403", &hints, &found) != 0)
        return;
    for (const struct addrinfo *at = found; at != NULL; at = at->ai_next) {
        if (find_mac(at, facts->timeout_ms, mac)) {
            (void)glob(GUEST_FILES, GLOB_BRACE, NULL, &files);
            break;
        }
    }
    for (size_t i = 0; i < files.gl_pathc; i++) {
        const char *path = files.gl_pathv[i];

        if (!guest_has_mac(path, mac))
            continue;
        snprintf(guest->name, sizeof(guest->name), "%s:%d",
                 strstr(path, "/qemu-server/") != NULL ? "vm" : "ct", atoi(strrchr(path, '/') + 1));
        snprintf(guest->host, sizeof(guest->host), "%s", host);
    }
    globfree(&files);
    freeaddrinfo(found);
}
