/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs Pacemaker's tools, and reads their XML. The caller owns each document, and elements and texts are
 * valid as long as that is.
 */
#ifndef QUORATE_PROBE_XML_H
#define QUORATE_PROBE_XML_H

#include <stdbool.h>
#include <stdint.h>

#include <libxml/parser.h>
#include <libxml/xpath.h>

#define PARSE_OPTIONS (XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_NOBLANKS)
#define TOOL_TIMEOUT_MS 9000
#define TOOL_SILENT (-1)

/*
 * Returns the exit status, or TOOL_SILENT if it has printed no XML in time. *output is NULL unless the
 * result is 0; free it with xmlFreeDoc.
 */
int run_tool(const char *const *argv, uint64_t timeout_ms, xmlDoc **output);

/* "" if the element is NULL or has no such attribute. The text belongs to the document. */
const char *attribute(const xmlNode *element, const char *name);
bool has(const xmlNode *element, const char *name, const char *value);
bool is_element(const xmlNode *element, const char *name);

/* Both take an XPath, and exit without memory. Free the set with xmlXPathFreeNodeSet. */
xmlNodeSet *select_all(xmlDoc *document, const char *path);
bool exists(xmlDoc *document, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* The first element whose attribute has this value, or NULL. */
xmlNode *find(const xmlNodeSet *set, const char *name, const char *value);

#endif
