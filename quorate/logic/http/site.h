/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Maps each HTTP request of `quorate serve` to its response. Pure. No files are served: a path is one of a
 * few fixed names, or gets 404.
 */
#ifndef QUORATE_QUORATE_SITE_H
#define QUORATE_QUORATE_SITE_H

#include <stdbool.h>

enum site_content {
    SITE_PAGE,
    SITE_JSON,
    SITE_METRICS,
    SITE_HEALTH,
    SITE_HEALTH_PROBLEM,
    SITE_UNCHANGED, /* the JSON that the client already has */
    SITE_NOT_FOUND,
    SITE_METHOD,
    SITE_HOST,
    SITE_STALE,
    SITE_CONTENTS
};

struct site_row {
    unsigned status;  /* the HTTP status code */
    const char *type; /* "Content-Type" */
    const char *text; /* the whole body, or NULL if it comes from the page or a snapshot */
};
extern const struct site_row site_rows[SITE_CONTENTS];

/* The parts of a request, as the client sent them. A missing header is NULL. */
struct site_request {
    const char *method;
    const char *path; /* without the query string */
    const char *host;
    const char *if_none_match;
};

struct site_state {
    bool is_up_to_date; /* there is a snapshot, and it is fresh */
    bool problem;
    bool any_host;    /* accept any Host header */
    const char *etag; /* the ETag of the current JSON */
};

enum site_content site_choose(const struct site_request *request, const struct site_state *state);

#endif
