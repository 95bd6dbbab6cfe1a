/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how a tool reacts to a daemon that answers, hangs up, hangs, or sends garbage. (docs/spec/defects.md,
 * tools 1 and 2.).
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/control/client.h"
#include "common/os/clock.h"
#include "tests/unit/support/unit.h"

#define TIMEOUT_MS 20000
#define SHORT_MS 100

static char directory[] = "/tmp/quorate-test-XXXXXX";
static char path[64];
static int listener = -1;

static int listen_at_path(void **state)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    (void)state;
    assert_non_null(mkdtemp(directory));
    snprintf(path, sizeof(path), "%s/socket", directory);
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, (const struct sockaddr *)&address, sizeof(address)), 0);
    return listen(listener, 4);
}

static int stop_listening(void **state)
{
    (void)state;
    close(listener);
    unlink(path);
    return rmdir(directory);
}

GROUP_FIXTURE(listen_at_path, stop_listening);

/* Sends a request to a fake daemon, which reads it, answers with `reply`, and hangs up. */
static void ask(const char *reply, struct control_answer *answer)
{
    static const char request[] = "status\n";
    int status;
    pid_t daemon = fork();

    assert_true(daemon >= 0);
    if (daemon == 0) {
        char got[sizeof(request) - 1];
        int fd = accept(listener, NULL, NULL);

        if (recv(fd, got, sizeof(got), MSG_WAITALL) != (ssize_t)sizeof(got))
            _exit(1);
        _exit(send(fd, reply, strlen(reply), MSG_NOSIGNAL) == (ssize_t)strlen(reply) ? 0 : 2);
    }
    control_ask(path, request, sizeof(request) - 1, TIMEOUT_MS, answer);
    assert_int_equal(waitpid(daemon, &status, 0), daemon);
    assert_int_equal(status, 0);
}

TEST(replies_are_classified_as_ok_refused_or_unknown)
{
    static const struct {
        const char *reply;
        enum control_outcome outcome;
        const char *body;
    } cases[] = {
        {"OK\nall is well\n", CONTROL_OK, "all is well\n"},
        {"OK\n", CONTROL_OK, ""},
        {"Error\nno such cluster\n", CONTROL_REFUSED, "no such cluster\n"},
        {"Hello\n", CONTROL_UNKNOWN_REPLY, ""},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct control_answer answer;

        ask(cases[i].reply, &answer);
        assert_int_equal(answer.outcome, cases[i].outcome);
        assert_int_equal(answer.body.size, strlen(cases[i].body));
        if (answer.body.size > 0)
            assert_memory_equal(q_buf_bytes(&answer.body), cases[i].body, answer.body.size);
        control_answer_fini(&answer);
    }
}

TEST(control_characters_in_any_reply_are_replaced)
{
    static const char *const replies[] = {"OK\n\033[2J\r\302\233\tn\303\266\n",
                                          "Error\n\033[2J\r\302\233\tn\303\266\n"};
    static const char safe[] = "?[2J???\tn\303\266\n";

    for (size_t i = 0; i < ARRAY_COUNT(replies); i++) {
        struct control_answer answer;

        ask(replies[i], &answer);
        assert_int_equal(answer.body.size, strlen(safe));
        assert_memory_equal(q_buf_bytes(&answer.body), safe, strlen(safe));
        control_answer_fini(&answer);
    }
}

TEST(hangup_by_the_daemon_is_reported_as_no_reply)
{
    struct control_answer answer;

    ask("", &answer);
    assert_int_equal(answer.outcome, CONTROL_NO_REPLY);
    assert_true(answer.error_text[0] != '\0');
    assert_false(answer.is_busy);
    control_answer_fini(&answer);
}

/* Starts a daemon that turns away `count` clients, as one with too many does, and answers the next. */
static pid_t start_busy_daemon(unsigned count)
{
    pid_t daemon = fork();

    assert_true(daemon >= 0);
    while (daemon == 0) {
        int fd = accept(listener, NULL, NULL);
        char request[16];

        /* Hang up now before, now after the request has arrived. */
        if (count % 2 == 0)
            (void)poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, TIMEOUT_MS);
        if (count-- == 0)
            _exit(recv(fd, request, sizeof(request), 0) > 0 && send(fd, "OK\n", 3, 0) == 3 ? 0 : 1);
        close(fd);
    }
    return daemon;
}

TEST(request_that_a_busy_daemon_has_not_read_is_repeated)
{
    pid_t daemon = start_busy_daemon(4);
    struct control_answer answer;

    control_ask(path, "status\n", 7, TIMEOUT_MS, &answer);
    kill(daemon, SIGKILL);
    waitpid(daemon, NULL, 0);
    assert_int_equal(answer.outcome, CONTROL_OK);
    assert_false(answer.is_busy);
    control_answer_fini(&answer);
}

TEST(daemon_that_stays_busy_is_not_called_hung)
{
    pid_t daemon = start_busy_daemon(100000);
    struct control_answer answer;

    control_ask(path, "status\n", 7, 4000, &answer);
    kill(daemon, SIGKILL);
    waitpid(daemon, NULL, 0);
    assert_int_equal(answer.outcome, CONTROL_NO_REPLY);
    assert_true(answer.is_busy);
    control_answer_fini(&answer);
}

TEST(request_to_a_hung_daemon_times_out)
{
    uint64_t start_ms = clock_monotonic_ms();
    struct control_answer answer;
    int abandoned;

    control_ask(path, "status\n", 7, SHORT_MS, &answer); /* nobody accepts */
    assert_int_equal(answer.outcome, CONTROL_TIMED_OUT);
    assert_true(clock_monotonic_ms() - start_ms >= SHORT_MS);
    control_answer_fini(&answer);
    abandoned = accept(listener, NULL, NULL); /* clear the backlog for the next test */
    assert_true(abandoned >= 0);
    close(abandoned);
}
