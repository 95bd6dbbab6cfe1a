/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/host/host_facts.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/clock.h"
#include "common/os/thread.h"
#include "core/config/core_config.h"
#include "core/transport/ip_address.h"
#include "core/transport/key_file.h"

/* During a reload, the configuration in effect. NULL at startup. */
static const struct core_config *running;
/* When a reload stops waiting for the name service, on the monotonic clock. */
static uint64_t deadline_ms;

/*
 * The state of the lookup thread, which owns it until the thread is joined. It is static, because a lookup
 * cannot be interrupted and so may outlive its caller.
 */
static struct {
    bool is_started;
    pthread_t thread;
    enum conf_fact_kind kind;
    char name[NI_MAXHOST];
    struct conf_fact fact;
    struct conf_address addresses[CONF_FACT_ADDRESSES_MAX];
    char text[CONF_FACT_TEXT_SIZE];
} lookup;

/* Converts a socket address, and fills in its text. Returns false unless it is IPv4 or IPv6. */
static bool from_sockaddr(const struct sockaddr *sockaddr, struct conf_address *address)
{
    if (!ip_address_from_sockaddr(sockaddr, address))
        return false;
    ip_address_format(address);
    return true;
}

enum q_err host_facts_begin(struct conf_facts *facts, const struct core_config *running_config)
{
    struct utsname names;
    struct ifaddrs *list;
    enum q_err err = Q_OK;

    if (uname(&names) != 0 || getifaddrs(&list) != 0)
        return Q_ERR_IO;
    running = running_config;
    if (running != NULL)
        deadline_ms = clock_monotonic_ms() + running->totem.token_ms / 4;
    facts->state_dir = getenv("STATE_DIRECTORY"); /* systemd.exec(5) */
    snprintf(facts->node_name, sizeof(facts->node_name), "%s", names.nodename);
    for (const struct ifaddrs *i = list; i != NULL && err == Q_OK; i = i->ifa_next) {
        struct conf_address address;
        if (i->ifa_addr != NULL && from_sockaddr(i->ifa_addr, &address))
            err = conf_facts_add_local(facts, &address);
    }
    freeifaddrs(list);
    return err;
}

static void find_host(enum conf_fact_kind kind, const char *name, struct conf_fact *fact)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM,
                                   .ai_protocol = IPPROTO_UDP,
                                   .ai_flags = kind == CONF_FACT_HOST_NAME ? AI_NUMERICHOST : 0};
    struct addrinfo *list = NULL;
    int error = name[0] == '\0' ? EAI_NONAME : getaddrinfo(name, NULL, &hints, &list);

    for (struct addrinfo *i = list; i != NULL && fact->address_count < CONF_FACT_ADDRESSES_MAX;
         i = i->ai_next)
        fact->address_count += from_sockaddr(i->ai_addr, &fact->addresses[fact->address_count]);
    if (error == 0 && list != NULL && kind == CONF_FACT_HOST_NAME)
        error = getnameinfo(list->ai_addr, list->ai_addrlen, fact->text, CONF_FACT_TEXT_SIZE, NULL, 0,
                            NI_NAMEREQD);
    fact->found = error == 0 && fact->address_count > 0;
    fact->no_answer = error == EAI_AGAIN || error == EAI_SYSTEM; /* "no such name" is an answer */
    if (fact->no_answer)
        snprintf(fact->text, CONF_FACT_TEXT_SIZE, "%s",
                 error == EAI_SYSTEM ? strerror(errno) : gai_strerror(error));
    if (list != NULL)
        freeaddrinfo(list);
}

static void *run_lookup(void *unused)
{
    find_host(lookup.kind, lookup.name, &lookup.fact);
    return unused;
}

/*
 * Like find_host(), but gives up at the reload's deadline. It then returns false, and leaves `fact`
 * unchanged.
 */
static bool find_host_in_time(enum conf_fact_kind kind, const char *name, struct conf_fact *fact)
{
    const struct timespec until = {.tv_sec = (time_t)(deadline_ms / 1000),
                                   .tv_nsec = (long)(deadline_ms % 1000) * 1000000};

    /* Give up at once if an earlier lookup still hangs, so that several reloads in a row wait only once. */
    if (clock_monotonic_ms() >= deadline_ms ||
        (lookup.is_started && pthread_tryjoin_np(lookup.thread, NULL) != 0))
        return false;
    lookup.kind = kind;
    snprintf(lookup.name, sizeof(lookup.name), "%s", name);
    lookup.text[0] = '\0';
    lookup.fact = (struct conf_fact){.addresses = lookup.addresses, .text = lookup.text};
    lookup.is_started = thread_start(&lookup.thread, run_lookup, NULL);
    if (!lookup.is_started || pthread_clockjoin_np(lookup.thread, NULL, CLOCK_MONOTONIC, &until) != 0)
        return false;
    lookup.is_started = false;
    lookup.fact.addresses = memcpy(fact->addresses, lookup.addresses, sizeof(lookup.addresses));
    lookup.fact.text = memcpy(fact->text, lookup.text, sizeof(lookup.text));
    *fact = lookup.fact;
    return true;
}

static bool needs_name_service(enum conf_fact_kind kind, const char *name)
{
    struct addrinfo *list;

    if (kind == CONF_FACT_HOST_NAME ||
        getaddrinfo(name, NULL, &(struct addrinfo){.ai_flags = AI_NUMERICHOST}, &list) != 0)
        return true;
    freeaddrinfo(list);
    return false;
}

/*
 * Looks up a host during a reload. If the name service does not answer, a node's name keeps its current
 * address, which a reload could not change anyway.
 */
static void find_host_at_reload(enum conf_fact_kind kind, const char *name, struct conf_fact *fact)
{
    if (!find_host_in_time(kind, name, fact)) {
        fact->no_answer = true;
        snprintf(
            fact->text, CONF_FACT_TEXT_SIZE,
            "a reload waits only %u ms. Repair the name service or use /etc/hosts, and try again in a minute",
            running->totem.token_ms / 4);
    }
    for (size_t i = 0; kind == CONF_FACT_ADDRESSES && i < running->node_count; i++) {
        const struct core_node *node = &running->nodes[i];

        for (size_t link = 0; link < CORE_LINKS_MAX && fact->no_answer; link++) {
            if (node->address_texts[link] == NULL || strcmp(node->address_texts[link], name) != 0)
                continue;
            fact->addresses[0] = node->addresses[link];
            fact->address_count = 1;
            fact->text[0] = '\0';
            fact->found = true;
            fact->no_answer = false;
        }
    }
}

static bool find_account(enum conf_fact_kind kind, const char *name, uint64_t *id)
{
    const struct passwd *user = NULL;
    const struct group *group = NULL;

    /*
     * Accept any numeric ID, even without an account. UINT32_MAX is excluded, because it means "no user" to
     * the kernel.
     */
    if (text_parse_number(name, 0, UINT32_MAX - 1, id))
        return true;
    if (kind == CONF_FACT_USER && (user = getpwnam(name)) != NULL)
        *id = user->pw_uid;
    if (kind == CONF_FACT_GROUP && (group = getgrnam(name)) != NULL)
        *id = group->gr_gid;
    return user != NULL || group != NULL;
}

static void find_key_file(const char *path, struct conf_fact *fact)
{
    uint8_t key[CORE_KEY_SIZE_MAX];
    struct q_failure why;
    size_t size;

    fact->found = key_file_read(path, key, &size, &why) != Q_ERR_IO;
    fact->number = size; /* core/config decides whether that is enough */
    if (!fact->found)
        snprintf(fact->text, CONF_FACT_TEXT_SIZE, "%s", why.text);
    explicit_bzero(key, sizeof(key));
}

/* Tries to open a log file for appending. Returns 0 or an error number. */
static int try_log_file(const char *path)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);

    return fd >= 0 && close(fd) == 0 ? 0 : errno;
}

/* Checks that a directory can be entered. Returns 0 or an error number. */
static int try_directory(const char *path)
{
    struct stat st;

    if (stat(path, &st) == 0 && !S_ISDIR(st.st_mode))
        return ENOTDIR;
    return access(path, X_OK) == 0 ? 0 : errno;
}

void host_facts_look_up(enum conf_fact_kind kind, const char *name, struct conf_fact *fact)
{
    switch (kind) {
    case CONF_FACT_ADDRESSES:
    case CONF_FACT_HOST_NAME:
        if (running != NULL && needs_name_service(kind, name))
            find_host_at_reload(kind, name, fact);
        else
            find_host(kind, name, fact);
        break;
    case CONF_FACT_USER:
    case CONF_FACT_GROUP:
        fact->found = find_account(kind, name, &fact->number);
        break;
    case CONF_FACT_KEY_FILE:
        find_key_file(name, fact);
        break;
    case CONF_FACT_FILE: {
        struct stat st;

        fact->found = stat(name, &st) == 0 && st.st_size > 0;
        break;
    }
    case CONF_FACT_LOG_FILE:
    case CONF_FACT_DIRECTORY: {
        int error = kind == CONF_FACT_LOG_FILE ? try_log_file(name) : try_directory(name);

        fact->found = error == 0;
        if (!fact->found)
            snprintf(fact->text, CONF_FACT_TEXT_SIZE, "%s", strerror(error));
        break;
    }
    }
}
