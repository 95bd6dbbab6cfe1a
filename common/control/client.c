/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/control/client.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/printable.h"
#include "common/os/clock.h"

#define READ_SIZE 16384
#define BUSY_PAUSE_MS 20

/* Records the failure, and returns false. */
static bool fail(struct control_answer *answer, enum control_outcome outcome, const char *text)
{
    answer->outcome = outcome;
    snprintf(answer->error_text, sizeof(answer->error_text), "%s", text);
    return false;
}

/* Waits until the socket is ready, or a signal arrives. Returns false if the deadline has passed. */
static bool wait_for(int fd, short events, uint64_t deadline_ms)
{
    return clock_poll_until(fd, events, deadline_ms) || clock_monotonic_ms() < deadline_ms;
}

/*
 * Connects to the socket, and returns the descriptor. On failure it puts the error in `answer`, and returns
 * -1.
 */
static int connect_to(const char *path, uint64_t deadline_ms, struct control_answer *answer)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t length = strlen(path);
    int fd;

    if (length == 0 || length >= sizeof(address.sun_path)) {
        fail(answer, CONTROL_CANNOT_CONNECT, strerror(ENAMETOOLONG));
        return -1;
    }
    memcpy(address.sun_path, path, length);
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        fail(answer, CONTROL_CANNOT_CONNECT, strerror(errno));
        return -1;
    }
    /*
     * If the daemon's backlog is full, connect() fails with EAGAIN. We cannot poll for room, so sleep and
     * retry.
     */
    while (connect(fd, (struct sockaddr *)&address, sizeof(address)) != 0) {
        int error = errno;

        if (error == EINTR)
            continue;
        if (error == EAGAIN && clock_monotonic_ms() + 10 < deadline_ms) {
            usleep(10000);
            continue;
        }
        close(fd);
        answer->is_denied = error == EACCES;
        if (error == EAGAIN)
            fail(answer, CONTROL_TIMED_OUT, "the daemon does not accept the connection");
        else
            fail(answer, CONTROL_CANNOT_CONNECT, strerror(error));
        return -1;
    }
    return fd;
}

static bool send_request(int fd, const char *request, size_t size, uint64_t deadline_ms,
                         struct control_answer *answer)
{
    while (size > 0) {
        ssize_t count = send(fd, request, size, MSG_NOSIGNAL);

        if (count >= 0) {
            request += count;
            size -= (size_t)count;
        } else if (errno == EPIPE || errno == ECONNRESET) {
            answer->is_busy = true;
            return true; /* the daemon may have replied before it closed, so go on to read */
        } else if (errno != EAGAIN && errno != EINTR) {
            return fail(answer, CONTROL_INTERNAL, "The request could not be sent; try again");
        } else if (!wait_for(fd, POLLOUT, deadline_ms)) {
            return fail(answer, CONTROL_TIMED_OUT, "the daemon does not read the request");
        }
    }
    return true;
}

static bool receive_all(int fd, uint64_t deadline_ms, struct control_answer *answer)
{
    for (;;) {
        uint8_t *room = q_buf_reserve(&answer->body, READ_SIZE);
        ssize_t count;

        if (room == NULL)
            return fail(answer, CONTROL_INTERNAL, "Out of memory");
        if (answer->body.size > CONTROL_ANSWER_SIZE_MAX)
            return fail(answer, CONTROL_UNKNOWN_REPLY,
                        "The answer is too large: ask for one cluster at a time");
        count = recv(fd, room, READ_SIZE, 0);
        if (count > 0) {
            q_buf_commit(&answer->body, (size_t)count);
        } else if (count == 0 || errno == ECONNRESET) {
            /* Linux resets the connection if the daemon has closed it with our request unread. */
            answer->is_busy = (answer->is_busy || count < 0) && answer->body.size == 0;
            return true;
        } else if (errno != EAGAIN && errno != EINTR) {
            return fail(answer, CONTROL_NO_REPLY, strerror(errno));
        } else if (!wait_for(fd, POLLIN, deadline_ms)) {
            return fail(answer, CONTROL_TIMED_OUT, "the daemon does not answer");
        }
    }
}

/* Removes the first line from the body and interprets it. */
static void read_status_line(struct control_answer *answer)
{
    const char *bytes = (const char *)q_buf_bytes(&answer->body);
    const char *newline = answer->body.size == 0 ? NULL : memchr(bytes, '\n', answer->body.size);
    size_t length = newline == NULL ? answer->body.size : (size_t)(newline - bytes);
    char line[CONTROL_STATUS_LINE_MAX + 1];
    size_t used = 0;

    if (answer->body.size == 0) {
        fail(answer, CONTROL_NO_REPLY,
             answer->is_busy ? "The daemon is busy with other clients (ipc_max_clients); try again"
                             : "The daemon closed the connection without answering");
        return;
    }
    if (length > CONTROL_STATUS_LINE_MAX) {
        fail(answer, CONTROL_INTERNAL, "The answer begins with an overlong line; check the socket's path");
        return;
    }
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] != '\r')
            line[used++] = bytes[i];
    }
    line[used] = '\0';
    q_buf_consume(&answer->body, newline == NULL ? length : length + 1);
    if (strcasecmp(line, "OK") == 0)
        answer->outcome = CONTROL_OK;
    else if (strcasecmp(line, "Error") == 0)
        answer->outcome = CONTROL_REFUSED;
    else
        fail(answer, CONTROL_UNKNOWN_REPLY,
             "The answer begins with neither OK nor Error; check the socket's path");
    if (answer->body.size > 0)
        printable_disarm(answer->body.data + answer->body.start, answer->body.size, true);
}

static void ask_once(const char *path, const char *request, size_t size, uint64_t deadline_ms,
                     struct control_answer *answer)
{
    int fd;

    *answer = (struct control_answer){.outcome = CONTROL_OK};
    fd = connect_to(path, deadline_ms, answer);
    if (fd < 0)
        return;
    if (size > CONTROL_REQUEST_SIZE_MAX)
        fail(answer, CONTROL_INTERNAL, "The command is too long");
    else if (send_request(fd, request, size, deadline_ms, answer) && receive_all(fd, deadline_ms, answer))
        read_status_line(answer);
    close(fd);
}

void control_ask(const char *path, const char *request, size_t size, uint64_t timeout_ms,
                 struct control_answer *answer)
{
    uint64_t start_ms = clock_monotonic_ms();

    for (;;) {
        ask_once(path, request, size, start_ms + timeout_ms, answer);
        if (!answer->is_busy || clock_monotonic_ms() >= start_ms + timeout_ms / 2)
            return;
        control_answer_fini(answer);
        usleep(BUSY_PAUSE_MS * 1000);
    }
}

void control_answer_fini(struct control_answer *answer)
{
    q_buf_fini(&answer->body);
}
