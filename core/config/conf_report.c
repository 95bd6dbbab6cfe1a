/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/config/conf_report.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/one_line.h"

void conf_report_init(struct conf_report *report)
{
    memset(report, 0, sizeof(*report));
}

static void finding_fini(struct conf_finding *finding)
{
    free(finding->file);
    free(finding->text);
    free(finding->advice);
}

void conf_report_fini(struct conf_report *report)
{
    for (size_t i = 0; i < report->count; i++)
        finding_fini(&report->items[i]);
    free(report->items);
    conf_report_init(report);
}

/* Duplicates `from`, unless it is NULL. Returns false if memory runs out. */
static bool copy(char **to, const char *from)
{
    if (from == NULL)
        return true;
    *to = strdup(from);
    return *to != NULL;
}

void conf_report_add(struct conf_report *report, int severity, enum conf_stage stage, struct conf_place place,
                     const char *advice, const char *format, ...)
{
    struct conf_finding finding = {.severity = severity, .stage = stage, .line = place.line};
    char text[CONF_FINDING_TEXT_SIZE];
    struct odd_blank odd;
    va_list arguments;

    report->error_count += severity == LOG_ERR;
    if (report->count == CONF_FINDINGS_MAX) {
        report->left_out++;
        return;
    }
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    /* Otherwise a quoted value would look right. */
    odd = one_line_find_odd_blank(text);
    if (odd.size > 0)
        snprintf(text + strlen(text), sizeof(text) - strlen(text), " (the value contains %s)", odd.name);
    if (!copy(&finding.file, place.file) || !copy(&finding.text, text) || !copy(&finding.advice, advice) ||
        !ARRAY_HAS_ROOM(report->items, report->count, report->capacity)) {
        finding_fini(&finding);
        report->no_memory = true;
        return;
    }
    report->items[report->count++] = finding;
}

const struct conf_finding *conf_report_first_error(const struct conf_report *report)
{
    for (size_t i = 0; i < report->count; i++)
        if (report->items[i].severity == LOG_ERR)
            return &report->items[i];
    return NULL;
}

static int exit_status(enum conf_stage stage)
{
    switch (stage) {
    case CONF_STAGE_LOGGING:
        return 7;
    case CONF_STAGE_STATE:
        return 16;
    case CONF_STAGE_SERVICE:
        return 20;
    case CONF_STAGE_READ:
        break;
    }
    return 8;
}

int conf_report_exit_status(const struct conf_report *report)
{
    const struct conf_finding *error = conf_report_first_error(report);

    if (error != NULL)
        return exit_status(error->stage);
    return report->error_count > 0 || report->no_memory ? 8 : 0;
}

/* Appends formatted text, and truncates what does not fit. */
static void append(char *text, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));

static void append(char *text, size_t size, const char *format, ...)
{
    size_t length = strlen(text);
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text + length, size - length, format, arguments);
    va_end(arguments);
}

void conf_finding_text(const struct conf_finding *finding, char *text, size_t size)
{
    text[0] = '\0';
    if (finding->file != NULL && finding->line > 0)
        append(text, size, "%s:%u: ", finding->file, finding->line);
    else if (finding->file != NULL)
        append(text, size, "%s: ", finding->file);
    append(text, size, "%s", finding->text);
    if (finding->advice != NULL)
        append(text, size, "; %s", finding->advice);
}
