/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/host/logging.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/log/condition.h"
#include "common/log/writer.h"

struct log_setup {
    struct log_routes routes;
    /*
     * The paths of the open log files. Only the first subsystem that uses a file has its path, and owns it.
     */
    char *paths[LOGGING_SUBSYSTEM_COUNT];
};

static struct log_setup current;

static int open_file(const char *path)
{
    return open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY, 0644);
}

static void close_files(struct log_setup *setup)
{
    for (size_t i = 0; i < LOGGING_SUBSYSTEM_COUNT; i++) {
        if (setup->paths[i] != NULL && setup->routes.of[i].fd >= 0)
            log_writer_close(setup->routes.of[i].fd);
        free(setup->paths[i]);
        setup->paths[i] = NULL;
    }
}

void logging_open(bool foreground)
{
    /* Programs that read a node's log look for this name. */
    log_open(&(struct log_config){.ident = "corosync", .foreground = foreground, .is_core = true});
}

void logging_close(void)
{
    close_files(&current);
    log_close();
}

/*
 * Returns the descriptor of a log file, which it opens unless an earlier subsystem has done so. Returns -1
 * and sets errno on failure.
 */
static int file_for(struct log_setup *setup, size_t subsystem, const char *path)
{
    for (size_t i = 0; i < subsystem; i++)
        if (setup->paths[i] != NULL && strcmp(setup->paths[i], path) == 0)
            return setup->routes.of[i].fd;
    setup->paths[subsystem] = strdup(path);
    return setup->paths[subsystem] != NULL ? open_file(path) : -1;
}

static int threshold(bool is_on, int priority, enum core_debug debug)
{
    if (!is_on)
        return -1;
    if (debug == CORE_DEBUG_TRACE)
        return LOG_PRIORITY_TRACE;
    return debug == CORE_DEBUG_ON ? LOG_DEBUG : priority;
}

static const struct core_log_target *target_of(const struct core_logging *settings, const char *subsystem)
{
    for (size_t i = 1; i < settings->target_count; i++)
        if (strcasecmp(settings->targets[i].subsystem, subsystem) == 0)
            return &settings->targets[i];
    return &settings->targets[0];
}

enum q_err logging_configure(const struct core_logging *settings, struct q_failure *why)
{
    struct log_setup next = {.routes = {.with_time = settings->timestamp != CORE_TIMESTAMP_OFF,
                                        .with_milliseconds = settings->timestamp == CORE_TIMESTAMP_HIRES}};

    for (size_t i = 0; i < LOGGING_SUBSYSTEM_COUNT; i++) {
        const struct core_log_target *target = target_of(settings, log_subsystem_names[i]);
        bool to_file = target->to_logfile && target->logfile != NULL;
        struct log_route *route = &next.routes.of[i];

        route->stderr_priority = threshold(target->to_stderr, target->logfile_priority, target->debug);
        route->syslog_priority = threshold(target->to_syslog, target->syslog_priority, target->debug);
        route->file_priority = threshold(to_file, target->logfile_priority, target->debug);
        route->facility = target->syslog_facility << 3;
        route->fd = to_file ? file_for(&next, i, target->logfile) : -1;
        if (to_file && route->fd < 0) {
            int error = errno;

            close_files(&next);
            return q_fail(why, error == ENOMEM ? Q_ERR_NO_MEMORY : Q_ERR_IO,
                          "The log file %s cannot be opened: %s; set logfile to a writable path",
                          target->logfile, strerror(error));
        }
    }
    log_set_routes(&next.routes);
    close_files(&current);
    current = next;
    return Q_OK;
}

enum q_err logging_reopen(void)
{
    enum q_err err = Q_OK;

    for (size_t i = 0; i < LOGGING_SUBSYSTEM_COUNT; i++) {
        int fd, old_fd = current.routes.of[i].fd;

        if (current.paths[i] == NULL)
            continue;
        fd = open_file(current.paths[i]);
        if (fd < 0) {
            condition_set(CONDITION_LOG_FILE, LOG_ERR, "The log file %s cannot be reopened: %s",
                          current.paths[i], strerror(errno));
            err = Q_ERR_IO;
            continue;
        }
        for (size_t k = i; k < LOGGING_SUBSYSTEM_COUNT; k++)
            if (current.routes.of[k].fd == old_fd)
                current.routes.of[k].fd = fd;
        log_set_routes(&current.routes);
        log_writer_close(old_fd);
    }
    if (err == Q_OK)
        condition_clear(CONDITION_LOG_FILE);
    return err;
}
