/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The contents of page.html, which embed.py turns into page.c at build time. Only the HTTP server uses them.
 */
#ifndef QUORATE_QUORATE_HTTP_PAGE_H
#define QUORATE_QUORATE_HTTP_PAGE_H

extern const char page_html[];
/* The value of the Content-Security-Policy header. It allows only the page's own script and style. */
extern const char page_policy[];

#endif
