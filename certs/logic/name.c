/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/logic/name.h"

#include <string.h>
#include <strings.h>

#include "common/base/one_line.h"
#include "common/base/printable.h"

/* Checks the rules that cluster names and node names share. Returns what is wrong, or NULL. */
static const char *text_problem(const char *name)
{
    size_t length = strlen(name);

    if (length == 0)
        return "is empty";
    if (!printable_is_plain(name, length))
        return "contains control characters, or bytes that are not UTF-8";
    if (strchr(name, '/') != NULL)
        return "contains a slash, and would become part of a file name";
    if (strchr(name, '*') != NULL)
        return "contains an asterisk, which the upstream arbiter treats as a wildcard";
    if (name[0] == ' ' || name[length - 1] == ' ')
        return "begins or ends with a space, which other tools drop";
    return NULL;
}

const char *certs_name_problem(const char *name)
{
    const char *problem = text_problem(name);

    if (problem != NULL)
        return problem;
    if (strlen(name) > CERTS_CLUSTER_NAME_LENGTH_MAX)
        return "is longer than 200 bytes";
    if (certs_name_same(name, CERTS_SERVER_NAME))
        return "is the name of the arbiter itself: a node with such a certificate could pose as the arbiter";
    if (certs_name_same(name, CERTS_CA_NAME))
        return "is the name of the CA itself";
    return NULL;
}

const char *certs_node_name_problem(const char *name)
{
    const char *problem = text_problem(name);

    if (problem != NULL)
        return problem;
    return strlen(name) > CERTS_NODE_NAME_LENGTH_MAX ? "is longer than 64 bytes" : NULL;
}

const char *certs_nickname_problem(const char *name)
{
    const char *problem = certs_node_name_problem(name);

    if (problem == NULL && strchr(name, ':') != NULL)
        return "contains a colon, with which NSS names a token";
    return problem;
}

bool certs_names_one_node(const char *name)
{
    return one_line_find_odd_blank(name).size == 0 && strpbrk(name, ",; |+&=@?[]{}()<>'\"") == NULL;
}

bool certs_name_same(const char *a, const char *b)
{
    return strcasecmp(a, b) == 0;
}

enum certs_match certs_node_match(const char *a, const char *b)
{
    const char *shorter = strlen(a) < strlen(b) ? a : b, *longer = shorter == a ? b : a;
    size_t length = strlen(shorter);
    bool is_address = longer[strspn(longer, "0123456789.")] == '\0';

    if (length == 0 || strncasecmp(shorter, longer, length) != 0)
        return CERTS_MATCH_NONE;
    if (longer[length] == '\0')
        return CERTS_MATCH_FULL;
    return longer[length] == '.' && !is_address ? CERTS_MATCH_SHORT : CERTS_MATCH_NONE;
}
