/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs Pacemaker's tools, and reads their XML. The caller owns each document, and elements and texts are
 * valid until their document is freed.
 */
#ifndef QUORATE_PROBE_XML_H
#define QUORATE_PROBE_XML_H

#include <stdbool.h>
#include <stdint.h>

#include <libxml/hash.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>

#define PARSE_OPTIONS (XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_NOBLANKS)
#define TOOL_TIMEOUT_MS 9000
#define TOOL_SILENT (-1)

/*
 * Runs a tool, and parses its output. Returns the exit status, or TOOL_SILENT if it has printed no XML in
 * time. *output is NULL unless the result is 0; free it with xmlFreeDoc.
 */
int xml_run_tool(const char *const *argv, uint64_t timeout_ms, xmlDoc **output);

/* Returns an attribute, or "" if the element is NULL or lacks it. The text belongs to the document. */
const char *xml_attribute(const xmlNode *element, const char *name);
bool xml_has(const xmlNode *element, const char *name, const char *value);
bool xml_is_element(const xmlNode *element, const char *name);

/*
 * Returns the nodes that an XPath selects. Exits if memory runs out. Free the set with xmlXPathFreeNodeSet().
 */
xmlNodeSet *xml_select(xmlDoc *document, const char *path);

/* Returns the nodes like xml_select(), for a path that starts at `element`. */
xmlNodeSet *xml_select_from(xmlNode *element, const char *path);

/* Returns the first node that an XPath, given in printf style, selects. Returns NULL if there is none. */
xmlNode *xml_first(xmlDoc *document, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns whether an XPath, given in printf style, selects anything. */
#define xml_exists(...) (xml_first(__VA_ARGS__) != NULL)

/* Returns the first element whose attribute has this value, or NULL. */
xmlNode *xml_find(const xmlNodeSet *set, const char *name, const char *value);

/*
 * Returns an empty index, which finds an element by one or two keys. Use it where a search for each resource
 * would take quadratic time. Exits if memory runs out. Free it with xmlHashFree(index, NULL).
 */
xmlHashTable *xml_index_new(void);

/* Adds an element, unless the index already has one with these keys. `second_key` may be NULL. */
void xml_index_add(xmlHashTable *index, const char *key, const char *second_key, xmlNode *element);

/* Returns the element with these keys, or NULL. */
xmlNode *xml_index_get(xmlHashTable *index, const char *key, const char *second_key);

#endif
