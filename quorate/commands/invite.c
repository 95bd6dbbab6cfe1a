/* SPDX-License-Identifier: BSD-3-Clause */
#include <arpa/inet.h>
#include <linux/in6.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "certs/enrol/invite.h"
#include "certs/enrol/reach.h"
#include "common/base/one_line.h"
#include "common/base/well_known.h"
#include "common/os/kept_text.h"
#include "common/control/json.h"
#include "quorate/commands/arbiter.h"
#include "quorate/logic/setup/conf_edit.h"

#define HOST_SIZE 256
#define INVITE_EXAMPLE "Separate the names with spaces: quorate invite mycluster n1 n2"

struct line {
    const char *host;
    char buffer[2 * HOST_SIZE], port[32];
};

/*
 * Finds this host's address on the route to `target`, a numeric address. To do so, we connect a UDP socket,
 * which sends nothing. Returns false if there is no route, or only a link-local IPv6 address.
 */
static bool find_source_address(const char *target, char host[HOST_SIZE])
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_DGRAM};
    const int preference = IPV6_PREFER_SRC_PUBLIC;
    struct sockaddr_storage source;
    socklen_t size = sizeof(source);
    struct addrinfo *found;
    bool has_address;
    int fd;

    if (getaddrinfo(target, "9", &hints, &found) != 0)
        return false;
    fd = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    /* Avoid a temporary address (RFC 8981), which would be gone within days. */
    if (found->ai_family == AF_INET6)
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &preference, sizeof(preference));
    has_address =
        connect(fd, found->ai_addr, found->ai_addrlen) == 0 &&
        getsockname(fd, (struct sockaddr *)&source, &size) == 0 &&
        getnameinfo((struct sockaddr *)&source, size, host, HOST_SIZE, NULL, 0, NI_NUMERICHOST) == 0;
    close(fd);
    freeaddrinfo(found);
    return has_address && strncmp(host, "fe80:", 5) != 0;
}

/*
 * Guesses how nodes can reach this host. Prefers the address of the default route's interface, IPv4 first,
 * because an address needs no DNS on the nodes. Without a default route, returns the host's name.
 */
static const char *guess_host(char host[HOST_SIZE])
{
    if (find_source_address("198.51.100.1", host) || find_source_address("2001:db8::1", host))
        return host;
    return gethostname(host, HOST_SIZE - 1) == 0 ? host : "";
}

static void print_line(void *context, const struct invitation *invitation)
{
    const struct line *line = context;

    printf("%s:  sudo quorate join %s%s    code %s\n",
           invitation->node[0] != '\0' ? invitation->node : "any node", line->host, line->port,
           invitation->code);
}

enum scope { SCOPE_ANY, SCOPE_ONE, SCOPE_LOOPBACK };

/*
 * Classifies the arbiter's listen address (-l). A name is resolved first, because Debian maps a host's own
 * name to a loopback address.
 */
static enum scope scope_of(const char *address)
{
    char text[NI_MAXHOST] = "";
    struct addrinfo *found;

    if (address[0] != '\0' && getaddrinfo(address, NULL, NULL, &found) == 0) {
        (void)getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST);
        freeaddrinfo(found);
    }
    if (address[0] == '\0' || strcmp(text, "0.0.0.0") == 0 || strcmp(text, "::") == 0)
        return SCOPE_ANY;
    return strncmp(text, "127.", 4) == 0 || strcmp(text, "::1") == 0 ? SCOPE_LOOPBACK : SCOPE_ONE;
}

/*
 * Chooses the host and port for the printed join command. --host and --port take precedence, because a router
 * or a container may forward the connections.
 */
static enum q_err choose_address(const struct setup_options *options, const json_t *status, struct line *line,
                                 struct q_failure *why)
{
    const char *address = q_json_string(status, "address");
    unsigned own_port = (unsigned)json_integer_value(json_object_get(status, "port"));
    unsigned port = options->port != 0 ? options->port : own_port;
    enum scope scope = scope_of(address);

    if (options->host == NULL && scope == SCOPE_LOOPBACK)
        return q_fail(why, Q_ERR_INVALID,
                      "The arbiter listens only on %s, which other hosts cannot reach. Change its option -l, "
                      "or name a host that forwards to it with --host.",
                      address);
    if (options->host != NULL) {
        snprintf(line->buffer, sizeof(line->buffer), "%s", options->host);
        line->host = one_line_trim(line->buffer);
        if (certs_check_host(line->host, why) != Q_OK)
            return Q_ERR_INVALID;
    } else {
        line->host = scope == SCOPE_ONE ? address : guess_host(line->buffer);
    }
    if (!conf_edit_is_host(line->host))
        return q_fail(why, Q_ERR_INVALID, "Use --host to give the name or address of this arbiter.");
    if (port != 0 && port != ARBITER_PORT_DEFAULT)
        snprintf(line->port, sizeof(line->port), " --port=%u", port);
    if (status != NULL && (port != own_port || (scope != SCOPE_ANY && strcmp(line->host, address) != 0)))
        fprintf(stderr,
                "Note: the arbiter listens on %s, port %u. Make sure that %s, port %u, leads there.\n",
                scope == SCOPE_ANY ? "all addresses" : address, own_port, line->host, port);
    return Q_OK;
}

/* Returns why the arbiter cannot enrol nodes, as a clause, or NULL if no reason is known. */
static const char *enrolment_problem(const json_t *status)
{
    const char *program = q_json_string(status, "enrol_program");

    if (strcmp(q_json_string(json_object_get(status, "tls"), "mode"), "off") == 0)
        return "it runs without TLS (-s off)";
    if (program[0] == '\0')
        return "it runs with -S enrolment=off";
    if (access(program, X_OK) != 0)
        return kept_text(
            "its program %s is missing (install it, or name another path with -S enrol_program=PATH)",
            program);
    return NULL;
}

static enum q_err check_arbiter(const struct setup_options *options, json_t **status,
                                struct certs_place *place, struct q_failure *why)
{
    enum q_err err = setup_find_arbiter(options, status, place, why);
    const char *problem = err == Q_OK ? enrolment_problem(*status) : NULL;

    if (problem != NULL)
        err = q_fail(why, Q_ERR_INVALID,
                     "The arbiter cannot enrol nodes, because %s. Change that, and restart it.", problem);
    if (err == Q_OK || !options->force)
        return err;
    fprintf(stderr, "Warning: the codes do not work yet. %s\n", why->text);
    return Q_OK;
}

/* Rejects names such as "n1,n2", whose code would work on no node. `revoke` does not make this check. */
static enum q_err check_single_names(const char *const *names, struct q_failure *why)
{
    if (names[1] == NULL && strchr(names[0], ',') != NULL)
        return q_fail(why, Q_ERR_INVALID, "\"%s\" looks like a list. " INVITE_EXAMPLE, names[0]);
    for (size_t i = 1; names[i] != NULL; i++) {
        if (!certs_names_one_node(names[i]))
            return q_fail(why, Q_ERR_INVALID,
                          "\"%s\" is not the name or address of one node. " INVITE_EXAMPLE, names[i]);
    }
    return Q_OK;
}

enum q_err run_invite(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    const struct enrol_options *enrol = &call->enrol;
    const char *const *names = call->words + 1;
    struct line line = {0};
    struct certs_place place;
    struct invite_params params = {.place = &place,
                                   .cluster = names[0],
                                   .identity = enrol->identity,
                                   .another = enrol->another,
                                   .nodes = names + 1,
                                   .valid_s = INVITE_VALID_DEFAULT_S,
                                   .show = print_line,
                                   .context = &line};
    json_t *status = NULL;
    enum q_err err = setup_check_names(enrol, names, why);

    if (enrol->another && enrol->identity != NULL)
        return q_fail(
            why, Q_ERR_INVALID,
            "--another creates a cluster and --identity selects an existing one: use only one of them.");
    if (enrol->expires != NULL && invite_parse_time(enrol->expires, &params.valid_s) != Q_OK)
        return q_fail(why, Q_ERR_INVALID, "\"%s\" is not a time from 1s to 30d, such as 30m, 2h or 7d.",
                      enrol->expires);
    while (params.nodes[params.node_count] != NULL)
        params.node_count++;
    if (err == Q_OK)
        err = check_single_names(names, why);
    if (err == Q_OK)
        err = check_arbiter(options, &status, &place, why);
    if (err == Q_OK)
        err = choose_address(options, status, &line, why);
    if (err == Q_OK)
        err = invite_nodes(&params, why);
    fflush(stdout);
    if (err == Q_OK)
        fprintf(stderr, "\nRun each command on its node within %s, and enter the code when asked.\n",
                enrol->expires != NULL ? enrol->expires : "an hour");
    if (err == Q_OK && options->host == NULL)
        fprintf(stderr,
                "If the nodes reach this arbiter by another name or address, or have one in corosync.conf,\n"
                "use that on all of them.\n");
    json_decref(status);
    return err;
}
