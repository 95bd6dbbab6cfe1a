/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

#include "common/log/syslog_socket.h"
#include "tests/unit/support/unit.h"

static char top[64], path[80];
static struct syslog_socket log_socket;

static int open_daemon(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);

    assert_true(fd >= 0);
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    unlink(path);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    return fd;
}

/* Receives the next syslog line, and returns its text without the header. Returns NULL if there is none. */
static const char *next_line(int fd, int priority)
{
    static char line[4096];
    char *text;
    ssize_t count = recv(fd, line, sizeof(line) - 1, 0);
    int got = -1;

    if (count < 0)
        return NULL;
    line[count] = '\0';
    assert_int_equal(sscanf(line, "<%d>", &got), 1);
    assert_int_equal(got, LOG_DAEMON | priority);
    text = strstr(line, "]: ");
    assert_non_null(text);
    return text + 3;
}

static int set_up(void **state)
{
    (void)state;
    snprintf(top, sizeof(top), "/tmp/test_syslog.XXXXXX");
    assert_non_null(mkdtemp(top));
    snprintf(path, sizeof(path), "%s/log", top);
    syslog_socket_init(&log_socket, path, "name");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    syslog_socket_fini(&log_socket);
    unlink(path);
    return rmdir(top);
}

FIXTURE(set_up, tear_down);

TEST(written_lines_reach_the_log_daemon)
{
    int fd = open_daemon();

    syslog_socket_write(&log_socket, LOG_ERR, "one");
    syslog_socket_write(&log_socket, LOG_ERR, "two");
    assert_string_equal(next_line(fd, LOG_ERR), "one");
    assert_string_equal(next_line(fd, LOG_ERR), "two");
    close(fd);
}

TEST(lines_are_queued_in_order_while_the_log_daemon_is_stuck)
{
    enum { COUNT = 3000 }; /* more lines than a socket can queue */
    int fd = open_daemon();
    char text[256];

    for (int i = 0; i < COUNT; i++) {
        snprintf(text, sizeof(text), "%-200d", i); /* some kernels limit only the bytes */
        syslog_socket_write(&log_socket, LOG_INFO, text);
    }
    assert_true(log_socket.queue.size > 0);
    for (int i = 0; i < COUNT; i++) {
        const char *line = next_line(fd, LOG_INFO);

        if (line == NULL) {
            syslog_socket_flush(&log_socket);
            line = next_line(fd, LOG_INFO);
        }
        assert_non_null(line);
        assert_int_equal(atoi(line), i);
    }
    assert_null(next_line(fd, LOG_INFO));
    assert_false(syslog_socket_flush(&log_socket));
    close(fd);
}

TEST(lines_lost_to_queue_overflow_are_counted_and_reported)
{
    static char text[1024];
    int fd = open_daemon();
    uint64_t lost_count;
    const char *line;

    memset(text, 'x', sizeof(text) - 1);
    while (log_socket.lost_count < 5)
        syslog_socket_write(&log_socket, LOG_WARNING, text);
    lost_count = log_socket.lost_count;
    assert_true(log_socket.queue.size <= SYSLOG_SOCKET_QUEUE_MAX);
    while (syslog_socket_flush(&log_socket)) {
        while (next_line(fd, LOG_WARNING) != NULL)
            ;
    }
    while (next_line(fd, LOG_WARNING) != NULL)
        ;
    syslog_socket_write(&log_socket, LOG_WARNING, "after");
    line = next_line(fd, LOG_WARNING);
    assert_non_null(line);
    assert_int_equal(atoi(line), (int)lost_count);
    assert_string_equal(next_line(fd, LOG_WARNING), "after");
    close(fd);
}

TEST(lines_are_dropped_when_there_is_no_log_daemon)
{
    for (int i = 0; i < 100; i++)
        syslog_socket_write(&log_socket, LOG_INFO, "nobody hears");
    assert_int_equal(log_socket.queue.size, 0);
    assert_int_equal(log_socket.lost_count, 100);
}

TEST(socket_reconnects_after_the_log_daemon_restarts)
{
    int fd = open_daemon();

    syslog_socket_write(&log_socket, LOG_INFO, "one");
    close(fd);
    fd = open_daemon();
    syslog_socket_write(&log_socket, LOG_INFO, "two");
    assert_string_equal(next_line(fd, LOG_INFO), "two");
    close(fd);
}
