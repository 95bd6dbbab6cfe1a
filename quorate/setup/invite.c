/* SPDX-License-Identifier: BSD-3-Clause */
#include <arpa/inet.h>
#include <stdio.h>
#include <unistd.h>

#include "certs/enrol/invite.h"
#include "certs/logic/name.h"
#include "quorate/logic/conf_edit.h"
#include "quorate/setup/setup.h"

#define HOST_SIZE 256

struct line {
    const char *host;
    char port[32];
};

/*
 * The address of the default route's interface; unlike a name, it needs no DNS on the nodes. Connecting a UDP
 * socket sends nothing. Without such a route, the host's name is the best guess.
 */
static const char *guess_host(char host[HOST_SIZE])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(9)};
    socklen_t size = sizeof(address);
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool has_route = inet_pton(AF_INET, "198.51.100.1", &address.sin_addr) == 1 &&
                     connect(fd, (struct sockaddr *)&address, size) == 0 &&
                     getsockname(fd, (struct sockaddr *)&address, &size) == 0;

    close(fd);
    if (has_route)
        return inet_ntop(AF_INET, &address.sin_addr, host, HOST_SIZE);
    return gethostname(host, HOST_SIZE - 1) == 0 ? host : "";
}

static void print_line(void *context, const struct invitation *invitation)
{
    const struct line *line = context;

    printf("%s:  sudo quorate join %s%s    code %s\n", invitation->node, line->host, line->port,
           invitation->code);
}

enum q_err setup_invite(const struct setup_options *options, const char *cluster, const char *const *nodes,
                        size_t node_count, struct q_failure *why)
{
    char guessed[HOST_SIZE] = "";
    struct line line = {.host = options->host != NULL ? options->host : guess_host(guessed)};
    struct certs_place place;
    const struct invite_params params = {.place = &place,
                                         .cluster = cluster,
                                         .nodes = nodes,
                                         .node_count = node_count,
                                         .valid_s = INVITE_VALID_DEFAULT_S,
                                         .show = print_line,
                                         .context = &line};
    enum q_err err;

    if (certs_name_problem(cluster) != NULL)
        return q_fail(why, Q_ERR_INVALID, "The cluster name %s.", certs_name_problem(cluster));
    for (size_t i = 0; i < node_count; i++)
        if (certs_node_name_problem(nodes[i]) != NULL)
            return q_fail(why, Q_ERR_INVALID, "The node name %s.", certs_node_name_problem(nodes[i]));
    if (!conf_edit_is_host(line.host))
        return q_fail(why, Q_ERR_INVALID, "Use --host to give the name or address of this arbiter.");
    if (options->port != 0 && options->port != CONF_EDIT_PORT_DEFAULT)
        snprintf(line.port, sizeof(line.port), " --port=%u", (unsigned)options->port);
    certs_place_choose(false, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, &place);
    err = invite_nodes(&params, why);
    if (err == Q_OK)
        fprintf(stderr, "\nRun each command on its node within an hour, and enter the code when asked.\n");
    if (err == Q_OK && options->host == NULL)
        fprintf(stderr,
                "If the nodes reach this arbiter by another name or address, use that on all of them.\n");
    return err;
}
