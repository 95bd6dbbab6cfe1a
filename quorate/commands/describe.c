/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/describe.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include <openssl/sha.h>

#include "certs/enrol/join.h"
#include "certs/logic/conf_value.h"
#include "certs/x509/encode.h"
#include "common/base/conf_reader.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "common/os/file.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/facts/settings.h"

/* ---- addresses ---- */

/* Adds an address to the list. Skips loopback addresses, because they are the same on all hosts. */
static void add_address(char list[ENROLLEE_LIST_SIZE], const struct sockaddr *address)
{
    socklen_t size = address->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    char text[NI_MAXHOST];

    if (getnameinfo(address, size, text, sizeof(text), NULL, 0, NI_NUMERICHOST) == 0 &&
        strncmp(text, "127.", 4) != 0 && strcmp(text, "::1") != 0)
        enrollee_list_add(list, text);
}

static void add_resolved(char list[ENROLLEE_LIST_SIZE], const char *host)
{
    struct addrinfo *found;

    if (host[0] == '\0' ||
        getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_DGRAM}, &found) != 0)
        return;
    for (const struct addrinfo *one = found; one != NULL; one = one->ai_next)
        add_address(list, one->ai_addr);
    freeaddrinfo(found);
}

static bool is_local(const char *host)
{
    char addresses[ENROLLEE_LIST_SIZE] = "";
    struct ifaddrs *all;
    bool found = false;

    if (getifaddrs(&all) != 0)
        return false;
    add_resolved(addresses, host);
    for (const struct ifaddrs *one = all; one != NULL && !found; one = one->ifa_next) {
        char own[ENROLLEE_LIST_SIZE] = "";

        if (one->ifa_addr != NULL)
            add_address(own, one->ifa_addr);
        found = enrollee_lists_overlap(own, addresses);
    }
    freeifaddrs(all);
    return found;
}

/* ---- the nodes ---- */

static void add_node(const struct node_facts *node, bool is_own, struct enrollee *enrollee)
{
    char *names = is_own ? enrollee->names : enrollee->other_names;

    enrollee_list_add(names, node->name);
    for (int link = 0; link < FACTS_LINKS_MAX; link++) {
        enrollee_list_add(names, node->links[link].address);
        add_resolved(enrollee->ring.addresses, node->links[link].address);
    }
}

/* Adds the nodes of corosync.conf. The local node is found by its address, or else by the host's name. */
static void add_nodes_of_file(const struct q_buf *text, struct enrollee *enrollee, char name[FACTS_TEXT_SIZE])
{
    struct conf_reader reader;
    struct node_facts node;
    int own = -1, best = CERTS_MATCH_NONE;

    conf_reader_init(&reader, q_buf_bytes(text), text->size);
    for (int i = 0; settings_read_node(&reader, &node); i++) {
        const char *address = node.links[0].address;
        int score = (int)certs_node_match(node.name, name) + (is_local(address) ? CERTS_MATCH_FULL + 1 : 0);

        if (score > best) {
            best = score;
            own = i;
        }
    }
    conf_reader_init(&reader, q_buf_bytes(text), text->size);
    for (int i = 0; settings_read_node(&reader, &node); i++) {
        add_node(&node, i == own, enrollee);
        if (i == own)
            memcpy(name, node.name, FACTS_TEXT_SIZE);
    }
}

static void add_running_nodes(const struct core_facts *core, struct enrollee *enrollee,
                              char name[FACTS_TEXT_SIZE])
{
    for (const struct node_facts *node = core->nodes; node < core->nodes + core->node_count; node++) {
        add_node(node, node->id == core->own_id, enrollee);
        if (node->id == core->own_id)
            memcpy(name, node->name, FACTS_TEXT_SIZE);
        enrollee->is_served |= enrollee->has_device && node->has_device_vote;
    }
}

/* ---- the ring's key ---- */

static void digest(const void *key, size_t size, char text[ENROLLEE_KEY_SIZE])
{
    unsigned char bytes[SHA256_DIGEST_LENGTH] = {0};

    SHA256(key, size, bytes);
    for (size_t i = 0; i < ENROLLEE_KEY_SIZE / 2; i++)
        snprintf(text + 2 * i, 3, "%02x", bytes[i]);
}

/* Ignores the key if the ring does not use crypto, because an unused key may differ between the nodes. */
void describe_key(const struct config_file_facts *file, const struct q_buf *text, char out[ENROLLEE_KEY_SIZE])
{
    const char *path = file->value[CONF_KEYFILE];
    char value[CONF_VALUE_SIZE];
    struct q_buf key = {0};
    enum encryption by_default =
        file->known && facts_leaves_encryption_open(file) ? gather_default_encryption() : ENCRYPTION_OFF;
    const char *key_file = path[0] != '\0' ? path : Q_CONFDIR "/authkey";

    out[0] = '\0';
    if (facts_encryption(file, by_default) != ENCRYPTION_ON)
        return;
    if (path[0] == '\0' && conf_value(q_buf_bytes(text), text->size, "totem.key", value))
        digest(value, strlen(value), out);
    else if (file_read_path(key_file, &key))
        digest(q_buf_bytes(&key), key.size, out);
    certs_buf_clean(&key);
}

/* ---- entry points ---- */

uint16_t describe_arbiter_port(const struct facts *facts, const char *host)
{
    const struct config_file_facts *config = facts_conf(facts);
    char hosts[FACTS_TEXT_SIZE], *rest = hosts, configured[ENROLLEE_LIST_SIZE] = "",
                                 given[ENROLLEE_LIST_SIZE] = "";
    uint64_t port = ARBITER_PORT_DEFAULT;

    memcpy(hosts, config->value[CONF_DEVICE_HOST], sizeof(hosts));
    for (const char *one; (one = strsep(&rest, ", \t")) != NULL;) {
        enrollee_list_add(configured, one);
        add_resolved(configured, one);
    }
    enrollee_list_add(given, host);
    add_resolved(given, host);
    (void)text_parse_number(config->value[CONF_DEVICE_PORT], 1, UINT16_MAX, &port);
    return facts_device_is_configured(facts) && enrollee_lists_overlap(configured, given) ? (uint16_t)port
                                                                                          : 0;
}

void describe_node(const struct facts *facts, const char *host, uint16_t port, struct enrollee *enrollee,
                   char name[FACTS_TEXT_SIZE])
{
    struct q_buf text = {0};

    *enrollee = (struct enrollee){.has_device = describe_arbiter_port(facts, host) == port};
    memcpy(name, facts->host, FACTS_TEXT_SIZE);
    enrollee_list_add(enrollee->host_name, facts->host);
    (void)file_read_path(COROSYNC_CONF, &text);
    if (facts->core.state == SOURCE_ANSWERS)
        add_running_nodes(&facts->core, enrollee, name);
    else
        add_nodes_of_file(&text, enrollee, name);
    describe_key(&facts->file, &text, enrollee->ring.key);
    q_buf_fini(&text);
}
