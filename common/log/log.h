/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The log of every daemon. Opened once by main, closed at the end of the program; called from shell code
 * only. A line has a subsystem and a priority of syslog(3). The subsystem's route decides where the line
 * goes:
 *
 *   stderr   Nov 22 14:53:48 notice  [TOTEM ] text
 *   file     Nov 22 14:53:48 [9] n1 corosync notice  [TOTEM ] text
 *   syslog   corosync[9]:   [TOTEM ] text
 *
 * Only the core shows the subsystem and sets routes. The log never waits for syslog (syslog_socket.h), and
 * neither the core's log nor the arbiter's waits for a disk or a pipe (writer.h). If peers or clients can
 * trigger a line at will, limit its rate with log_budget.h. libqb's own lines end up here too.
 *
 * A daemon that forks into the background also writes warnings and errors to stderr until
 * log_start_completed(), so that the administrator sees why a start fails. Texts are one line, without a
 * newline.
 */
#ifndef QUORATE_COMMON_LOG_LOG_H
#define QUORATE_COMMON_LOG_LOG_H

#include <stdbool.h>
#include <syslog.h>

#define LOG_PRIORITY_TRACE (LOG_DEBUG + 1)

/*
 * The subsystems have the same names as in upstream's corosync, because logger_subsys in corosync.conf uses
 * them.
 */
enum log_subsystem {
    LOGGING_MAIN,
    LOGGING_SERV,
    LOGGING_CMAP,
    LOGGING_CFG,
    LOGGING_CPG,
    LOGGING_QUORUM,
    LOGGING_VOTEQ,
    LOGGING_TOTEM,
    LOGGING_KNET,
    LOGGING_SYNC,
    LOGGING_QB,
    LOGGING_SUBSYSTEM_COUNT
};
extern const char *const log_subsystem_names[LOGGING_SUBSYSTEM_COUNT];

struct log_route {
    /* For each destination, the least urgent priority that is written there, or -1 for nothing. */
    int stderr_priority, syslog_priority, file_priority;
    int facility; /* such as LOG_DAEMON */
    int fd;       /* the log file; borrowed */
};

struct log_routes {
    struct log_route of[LOGGING_SUBSYSTEM_COUNT];
    bool with_time, with_milliseconds; /* timestamps on stderr and in files */
};

struct log_config {
    /* The program's name in syslog. It must outlive the log. */
    const char *ident;
    /* Log to stderr too, unless stderr is the journal, which already gets the line through syslog. */
    bool foreground;
    /* 0 logs info and above, 1 adds debug lines, and 2 also sends debug lines to syslog as info. */
    int debug_count;
    /*
     * Set by the core. The log then shows subsystems, starts with warnings and errors only, and replaces
     * unprintable bytes. It also writes from a thread, so the process must not fork.
     */
    bool is_core;
};

void log_open(const struct log_config *config);
void log_close(void);

/* Sends the lines that the log daemon did not accept when they were written. Call it about once a second. */
void log_flush(void);

/* Ends the startup phase. From now on, a daemon in the background no longer writes to stderr. */
void log_start_completed(void);

/* Switches debug lines on or off at run time. If -d was given, they stay on. */
void log_set_debug(bool on);

/* Replaces all routes with a copy of these. */
void log_set_routes(const struct log_routes *routes);

/* Returns whether a line of this priority would go anywhere; lets hot paths skip the formatting. */
bool log_enabled_for(enum log_subsystem subsystem, int priority);
void log_line_for(enum log_subsystem subsystem, int priority, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#define log_enabled(priority) log_enabled_for(LOGGING_MAIN, priority)
#define log_line(...) log_line_for(LOGGING_MAIN, __VA_ARGS__)

/* Warns that a client was refused. Only a few such lines are written, with a count of those left out. */
void log_refusal(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
