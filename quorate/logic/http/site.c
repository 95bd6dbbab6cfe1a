/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/http/site.h"

#include <string.h>
#include <strings.h>

#include "common/base/array.h"

#define TEXT "text/plain; charset=utf-8"

const struct site_row site_rows[SITE_CONTENTS] = {
    [SITE_PAGE] = {200, "text/html; charset=utf-8", NULL},
    [SITE_JSON] = {200, "application/json", NULL},
    [SITE_METRICS] = {200, "text/plain; version=0.0.4; charset=utf-8", NULL},
    [SITE_HEALTH] = {200, TEXT, NULL},
    [SITE_HEALTH_PROBLEM] = {503, TEXT, NULL},
    [SITE_UNCHANGED] = {304, "application/json", ""},
    [SITE_NOT_FOUND] = {404, TEXT, "Not found. Try /, /health, /metrics and /status.json.\n"},
    [SITE_METHOD] = {405, TEXT, "Only GET and HEAD are allowed.\n"},
    [SITE_HOST] = {421, TEXT,
                   "Use localhost or an IP address as the name of this host. To allow other names, as behind "
                   "a proxy, start quorate serve with --public.\n"},
    [SITE_STALE] = {503, TEXT, "quorate serve has not heard from its collector for too long.\n"},
};

static const struct {
    const char *path;
    enum site_content content;
} paths[] = {
    {"/", SITE_PAGE},
    {"/health", SITE_HEALTH},
    {"/metrics", SITE_METRICS},
    {"/status.json", SITE_JSON},
};

/*
 * Returns whether a Host header is an IP address or localhost. This prevents DNS rebinding, where a foreign
 * site points its own name at 127.0.0.1 to read our pages through a visitor's browser.
 */
static bool is_local(const char *host)
{
    size_t length = strcspn(host, ":");

    return host[0] == '[' || strspn(host, "0123456789.") == length ||
           (length == strlen("localhost") && strncasecmp(host, "localhost", length) == 0);
}

enum site_content site_choose(const struct site_request *request, const struct site_state *state)
{
    enum site_content content = SITE_NOT_FOUND;

    if (!state->any_host && request->host != NULL && !is_local(request->host))
        return SITE_HOST;
    if (strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0)
        return SITE_METHOD;
    for (size_t i = 0; i < ARRAY_COUNT(paths); i++) {
        if (strcmp(request->path, paths[i].path) == 0)
            content = paths[i].content;
    }
    if (content == SITE_PAGE || content == SITE_NOT_FOUND)
        return content;
    if (!state->is_up_to_date)
        return SITE_STALE;
    if (content == SITE_HEALTH && state->problem)
        return SITE_HEALTH_PROBLEM;
    if (content == SITE_JSON && request->if_none_match != NULL &&
        strstr(request->if_none_match, state->etag) != NULL)
        return SITE_UNCHANGED;
    return content;
}
