/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Collects the errors and warnings about a configuration, for the log or for `-t`. Pure.
 *
 * Each names the key and its value, and says what to do. They are listed in the order in which upstream's
 * daemon finds them, so that both daemons report the same first error and exit with the same status.
 */
#ifndef QUORATE_CORE_CONFIG_CONF_REPORT_H
#define QUORATE_CORE_CONFIG_CONF_REPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <syslog.h>

#define CONF_FINDINGS_MAX 100 /* further findings are only counted */
#define CONF_FINDING_TEXT_SIZE 2048

/*
 * The stage of startup at which an error occurs. It decides the exit status (docs/spec/corosync-conf.md
 * section 1).
 */
enum conf_stage {
    CONF_STAGE_LOGGING, /* the logging settings: status 7 */
    CONF_STAGE_READ,    /* the syntax, and most settings: status 8 */
    CONF_STAGE_STATE,   /* the state directory: status 16 */
    CONF_STAGE_SERVICE  /* the quorum settings: status 20 */
};

/* A position in the configuration. */
struct conf_place {
    const char *file; /* NULL if no particular file is meant */
    uint32_t line;    /* 0 if no particular line is meant */
};

struct conf_finding {
    int severity; /* LOG_ERR or LOG_WARNING */
    enum conf_stage stage;
    uint32_t line;
    char *file; /* may be NULL */
    char *text;
    char *advice; /* may be NULL */
};

struct conf_report {
    struct conf_finding *items;
    size_t count, capacity;
    size_t error_count, left_out;
    /* How many errors arose because the name service did not answer. They may vanish at the next attempt. */
    size_t transient_count;
    bool no_memory; /* a finding was lost; the configuration must not be used */
};

void conf_report_init(struct conf_report *report);
void conf_report_fini(struct conf_report *report);

/*
 * Adds a finding. Its text should name the key. Unless `advice` is NULL, it is shown after the text and a
 * semicolon.
 */
void conf_report_add(struct conf_report *report, int severity, enum conf_stage stage, struct conf_place place,
                     const char *advice, const char *format, ...) __attribute__((format(printf, 6, 7)));

/* Returns the first error, or NULL if there is none. */
const struct conf_finding *conf_report_first_error(const struct conf_report *report);
/* Returns the exit status for the first error, or 0 if there is none. */
int conf_report_exit_status(const struct conf_report *report);

/*
 * Writes the finding as "FILE:LINE: TEXT; ADVICE", leaving out any missing part. The result is always
 * NUL-terminated. It may contain arbitrary bytes from the file, so the caller must make it printable.
 */
void conf_finding_text(const struct conf_finding *finding, char *text, size_t size);

#endif
