/* SPDX-License-Identifier: BSD-3-Clause */
#include "probe/xml.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/xpathInternals.h>

#include "common/os/capture.h"

int xml_run_tool(const char *const *argv, uint64_t timeout_ms, xmlDoc **output)
{
    struct capture run = {.argv = argv, .timeout_ms = timeout_ms, .cancel_fd = -1};
    int status = capture_run(&run) == Q_OK ? run.status : TOOL_SILENT;

    *output = NULL;
    if (status == 0)
        *output = xmlReadMemory((const char *)q_buf_bytes(&run.output), (int)run.output.size, NULL, NULL,
                                PARSE_OPTIONS);
    q_buf_fini(&run.output);
    return status == 0 && *output == NULL ? TOOL_SILENT : status;
}

bool xml_is_element(const xmlNode *element, const char *name)
{
    return xmlStrEqual(element->name, (const xmlChar *)name);
}

const char *xml_attribute(const xmlNode *element, const char *name)
{
    const xmlAttr *found = xmlHasProp(element, (const xmlChar *)name);

    if (found == NULL || found->children == NULL || found->children->content == NULL)
        return "";
    return (const char *)found->children->content;
}

bool xml_has(const xmlNode *element, const char *name, const char *value)
{
    return strcmp(xml_attribute(element, name), value) == 0;
}

xmlNodeSet *xml_select_from(xmlNode *element, const char *path)
{
    xmlXPathContext *context = xmlXPathNewContext(element->doc);
    xmlXPathObject *result = xmlXPathNodeEval(element, (const xmlChar *)path, context);
    xmlNodeSet *set =
        result != NULL ? xmlXPathNodeSetMerge(xmlXPathNodeSetCreate(NULL), result->nodesetval) : NULL;

    if (set == NULL)
        exit(EXIT_FAILURE);
    xmlXPathFreeObject(result);
    xmlXPathFreeContext(context);
    return set;
}

xmlNodeSet *xml_select(xmlDoc *document, const char *path)
{
    return xml_select_from(xmlDocGetRootElement(document), path);
}

xmlNode *xml_find(const xmlNodeSet *set, const char *name, const char *value)
{
    for (int i = 0; i < set->nodeNr; i++) {
        if (xml_has(set->nodeTab[i], name, value))
            return set->nodeTab[i];
    }
    return NULL;
}

xmlNode *xml_first(xmlDoc *document, const char *format, ...)
{
    va_list arguments;
    xmlNodeSet *set;
    char *path;
    xmlNode *found;

    va_start(arguments, format);
    if (vasprintf(&path, format, arguments) < 0)
        exit(EXIT_FAILURE);
    va_end(arguments);
    set = xml_select(document, path);
    found = set->nodeNr > 0 ? set->nodeTab[0] : NULL;
    xmlXPathFreeNodeSet(set);
    free(path);
    return found;
}

xmlHashTable *xml_index_new(void)
{
    xmlHashTable *index = xmlHashCreate(0);

    if (index == NULL)
        exit(EXIT_FAILURE);
    return index;
}

void xml_index_add(xmlHashTable *index, const char *key, const char *second_key, xmlNode *element)
{
    if (xml_index_get(index, key, second_key) != NULL)
        return;
    if (xmlHashAddEntry2(index, (const xmlChar *)key, (const xmlChar *)second_key, element) != 0)
        exit(EXIT_FAILURE);
}

xmlNode *xml_index_get(xmlHashTable *index, const char *key, const char *second_key)
{
    return xmlHashLookup2(index, (const xmlChar *)key, (const xmlChar *)second_key);
}
