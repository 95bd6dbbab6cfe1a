/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/log/log.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <qb/qblog.h>

#include "common/base/log_budget.h"
#include "common/base/printable.h"
#include "common/log/syslog_socket.h"
#include "common/log/writer.h"
#include "common/os/clock.h"

#define TEXT_SIZE 2000
#define DRAIN_MS 1000 /* how long to wait for the log daemon at exit */
#define LIMITED_BURST 20
#define LIMITED_REFILL_MS 5000

const char *const log_subsystem_names[] = {"MAIN",  "SERV",  "CMAP", "CFG",  "CPG", "QUORUM",
                                           "VOTEQ", "TOTEM", "KNET", "SYNC", "QB"};

static struct {
    struct log_config config;
    bool open, stderr_is_journal;
    bool starting; /* log_start_completed() has not been called yet */
    struct log_routes routes;
    struct syslog_socket syslog;
    char host_name[256];
    int32_t qb_target;
} state = {.config.ident = "quorate", .routes.of[LOGGING_MAIN].syslog_priority = LOG_INFO, .qb_target = -1};

/* ---- lines ---- */

/* Returns whether stderr is the journal. If it is, JOURNAL_STREAM holds its device and inode numbers. */
static bool stderr_is_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    uintmax_t device, inode;
    struct stat status;

    if (stream == NULL || sscanf(stream, "%ju:%ju", &device, &inode) != 2)
        return false;
    return fstat(2, &status) == 0 && status.st_dev == device && status.st_ino == inode;
}

static bool goes_to_stderr(const struct log_route *route, int priority)
{
    if (!state.config.foreground)
        return state.starting && priority <= LOG_WARNING;
    /* If stderr is the journal, skip any line that also goes to syslog, or it would appear twice. */
    return priority <= route->stderr_priority &&
           !(state.stderr_is_journal && priority <= route->syslog_priority);
}

bool log_enabled_for(enum log_subsystem subsystem, int priority)
{
    const struct log_route *route = &state.routes.of[subsystem];

    return priority <= route->syslog_priority || priority <= route->file_priority ||
           goes_to_stderr(route, priority);
}

/* Writes a line to stderr or a log file. `origin` goes between the time and the priority. */
static void write_to(int fd, const char *origin, int priority, const char *text)
{
    static const char *const words[] = {"emerg",  "alert", "crit",  "error", "warning",
                                        "notice", "info",  "debug", "trace"};
    char line[TEXT_SIZE + 512];
    int64_t now_ms = clock_wall_ms();
    time_t now = (time_t)(now_ms / 1000);
    struct tm local;
    size_t at = 0;

    if (state.routes.with_time && localtime_r(&now, &local) != NULL) {
        at = strftime(line, 64, "%b %d %T", &local);
        if (state.routes.with_milliseconds)
            at += (size_t)snprintf(line + at, 8, ".%03d", (int)(now_ms % 1000));
        line[at++] = ' ';
    }
    if (snprintf(line + at, sizeof(line) - at, "%s%-7s %s\n", origin, words[priority], text) > 0)
        log_writer_add(fd, line, strlen(line));
}

void log_line_for(enum log_subsystem subsystem, int priority, const char *format, ...)
{
    const struct log_route *route = &state.routes.of[subsystem];
    const struct log_config *config = &state.config;
    int syslog_max = config->debug_count > 1 ? LOG_INFO : LOG_DEBUG;
    char text[TEXT_SIZE + 16], origin[320];
    const char *unindented = config->is_core ? text + 2 : text;
    int at = 0;
    va_list args;

    if (priority < 0 || !log_enabled_for(subsystem, priority))
        return;
    if (config->is_core)
        at = snprintf(text, 16, "  [%-6s] ", log_subsystem_names[subsystem]);
    va_start(args, format);
    vsnprintf(text + at, TEXT_SIZE, format, args);
    va_end(args);
    /* Replace control characters, so that text from a peer cannot forge a line or control a terminal. */
    if (config->is_core)
        printable_disarm(text, strlen(text), false);

    if (!state.open || (goes_to_stderr(route, priority) && !config->foreground && !config->is_core))
        fprintf(stderr, "%s: %s\n", config->ident, unindented);
    else if (goes_to_stderr(route, priority))
        write_to(STDERR_FILENO, "", priority, unindented);
    if (state.open && priority <= route->syslog_priority)
        syslog_socket_write(&state.syslog, route->facility | (priority < syslog_max ? priority : syslog_max),
                            text);
    if (state.open && priority <= route->file_priority) {
        snprintf(origin, sizeof(origin), "[%ld] %s %s ", (long)getpid(), state.host_name, config->ident);
        write_to(route->fd, origin, priority, unindented);
    }
}

static void write_limited(struct log_budget *budget, enum log_subsystem subsystem, int priority,
                          const char *text)
{
    uint64_t left_out;

    if (!log_budget_take(budget, LIMITED_BURST, LIMITED_REFILL_MS, clock_monotonic_ms(), &left_out))
        return;
    if (left_out == 0)
        log_line_for(subsystem, priority, "%s", text);
    else
        log_line_for(subsystem, priority, "%s (%" PRIu64 " similar lines were suppressed)", text, left_out);
}

void log_refusal(const char *format, ...)
{
    static struct log_budget budget;
    char text[TEXT_SIZE];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    write_limited(&budget, LOGGING_MAIN, LOG_WARNING, text);
}

static void on_qb_line(int32_t target, struct qb_log_callsite *callsite, struct timespec *timestamp,
                       const char *text)
{
    static struct log_budget budget;

    (void)target;
    (void)timestamp;
    /* The log has no locks, so drop what libqb says in any thread but the main one. */
    if (gettid() != getpid())
        return;
    if (callsite->priority < LOG_DEBUG)
        write_limited(&budget, LOGGING_QB, callsite->priority, text);
    else
        log_line_for(LOGGING_QB, callsite->priority, "%s", text);
}

/* ---- routes, start and end ---- */

void log_set_routes(const struct log_routes *routes)
{
    uint8_t qb_priority = LOG_INFO; /* libqb formats only the lines that pass its filter */

    state.routes = *routes;
    while (qb_priority < LOG_PRIORITY_TRACE && log_enabled_for(LOGGING_QB, qb_priority + 1))
        qb_priority++;
    if (state.qb_target >= 0) {
        qb_log_filter_ctl(state.qb_target, QB_LOG_FILTER_CLEAR_ALL, QB_LOG_FILTER_FILE, "*", LOG_DEBUG);
        qb_log_filter_ctl(state.qb_target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*", qb_priority);
    }
}

void log_set_debug(bool on)
{
    struct log_route *route = &state.routes.of[LOGGING_MAIN];

    route->stderr_priority = on || state.config.debug_count > 0 ? LOG_DEBUG : LOG_INFO;
    route->syslog_priority = route->stderr_priority;
}

static int first_priority(const struct log_config *config)
{
    if (config->is_core)
        return LOG_WARNING;
    return config->debug_count > 0 ? LOG_DEBUG : LOG_INFO;
}

void log_open(const struct log_config *config)
{
    int priority = first_priority(config);
    struct log_routes routes = {.with_time = true, .with_milliseconds = config->is_core};

    state.config = *config;
    state.open = state.starting = true;
    state.stderr_is_journal = stderr_is_journal();
    if (gethostname(state.host_name, sizeof(state.host_name)) != 0)
        snprintf(state.host_name, sizeof(state.host_name), "localhost");
    state.host_name[strcspn(state.host_name, ".")] = '\0';
    syslog_socket_init(&state.syslog, SYSLOG_SOCKET_PATH, config->ident);
    if (config->is_core)
        log_writer_start();
    qb_log_init(config->ident, LOG_DAEMON, LOG_EMERG);
    /* Switch off libqb's syslog target, which would block while the log daemon is busy. */
    qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
    state.qb_target = qb_log_custom_open(on_qb_line, NULL, NULL, NULL);
    if (state.qb_target >= 0)
        qb_log_ctl(state.qb_target, QB_LOG_CONF_ENABLED, QB_TRUE);
    for (size_t i = 0; i < LOGGING_SUBSYSTEM_COUNT; i++)
        routes.of[i] = (struct log_route){priority, priority, -1, LOG_DAEMON, -1};
    log_set_routes(&routes);
}

void log_close(void)
{
    if (!state.open)
        return;
    state.open = false;
    qb_log_fini();
    syslog_socket_drain(&state.syslog, DRAIN_MS);
    syslog_socket_fini(&state.syslog);
    log_writer_stop();
}

void log_flush(void)
{
    if (state.open)
        syslog_socket_flush(&state.syslog);
}

void log_start_completed(void)
{
    state.starting = false;
    log_writer_drain();
}
