/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the device's connection to the arbiter, when it changes state between the actions of one step. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/array.h"
#include "qdevice/helper.h"
#include "qdevice/link/arbiter_link.h"
#include "tests/unit/support/unit.h"

static struct arbiter_link arbiter_link;
static qb_loop_t *loop;
static int listener;
static unsigned connected, resolved;
static struct agent_lookup found;

static void on_event(void *context, struct agent_event *event)
{
    (void)context;
    connected += event->type == AGENT_EV_CONNECTED;
    resolved += event->type == AGENT_EV_RESOLVED;
    if (event->type == AGENT_EV_RESOLVED)
        found = *event->u.resolved;
    if (event->type == AGENT_EV_CONNECTED)
        arbiter_link_adopt(&arbiter_link, event->conn);
    qb_loop_stop(loop);
}

static int set_up(void **state)
{
    static const struct message_stream_limits limits = {
        .receive_size = 32768, .queued_messages = 10, .queued_bytes = 65536};

    (void)state;
    loop = qb_loop_create();
    arbiter_link_init(&arbiter_link, loop, &limits, on_event, NULL);
    connected = 0;
    resolved = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    arbiter_link_fini(&arbiter_link);
    qb_loop_destroy(loop);
    return 0;
}

FIXTURE(set_up, tear_down);

/* Listens on the loopback address, and returns the port. */
static uint16_t start_listener(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);

    listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, AGENT_ATTEMPTS_MAX), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

static void connect_to_listener(void)
{
    struct q_failure why;

    assert_int_equal(arbiter_link_connect(&arbiter_link, 1, "127.0.0.1", start_listener(), &why), Q_OK);
    qb_loop_run(loop);
    assert_int_equal(connected, 1);
}

/*
 * If the arbiter resets the connection after PREINIT_REPLY, sending STARTTLS fails, but START_TLS still
 * follows.
 */
TEST(starting_tls_on_a_failed_connection_is_a_no_op)
{
    static const uint8_t starttls[] = {0, 2, 0, 0, 0, 8, 0, 0, 0, 4, 0, 0, 0, 1};
    const struct linger at_once = {.l_onoff = 1};
    struct q_failure why;
    int reset;

    connect_to_listener();
    reset = accept(listener, NULL, NULL);
    assert_int_equal(setsockopt(reset, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once)), 0);
    close(reset);
    close(listener);
    assert_int_not_equal(arbiter_link_send(&arbiter_link, starttls, sizeof(starttls), &why), Q_OK);
    arbiter_link_start_tls(&arbiter_link, (struct tls_credentials *)&why);
    assert_int_equal(arbiter_link.state, ARBITER_LINK_NONE);
    assert_int_equal(arbiter_link_send(&arbiter_link, starttls, sizeof(starttls), &why), Q_OK);
    assert_string_equal(arbiter_link_peer(&arbiter_link), "");
}

/* A lookup process would add a delay, because on a busy machine it has to wait for the CPU. */
TEST(numeric_address_is_resolved_without_a_lookup_process)
{
    static const char *const addresses[] = {"192.0.2.1", "2001:db8::1"};
    struct q_failure why;

    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(arbiter_link_resolve(&arbiter_link, 1, addresses[i], 0, &why), Q_OK);
        assert_int_equal(arbiter_link.resolvers[0].pid, 0);
        assert_int_equal(resolved, i);
        qb_loop_run(loop);
        assert_int_equal(resolved, i + 1);
        assert_int_equal(found.count, 1);
        assert_string_equal(found.addresses[0].text, addresses[i]);
    }
}

TEST(result_of_a_superseded_lookup_is_discarded)
{
    struct q_failure why;

    assert_int_equal(arbiter_link_resolve(&arbiter_link, 1, "192.0.2.1", 0, &why), Q_OK);
    arbiter_link_close(&arbiter_link, 1, false);
    assert_int_equal(arbiter_link_resolve(&arbiter_link, 2, "192.0.2.2", 0, &why), Q_OK);
    qb_loop_run(loop);
    assert_int_equal(resolved, 1);
    assert_string_equal(found.addresses[0].text, "192.0.2.2");
}

/* A process that is still there after the close, if only as a zombie, shows that nobody has waited for it. */
TEST(closed_lookups_are_reaped_later_without_waiting)
{
    pid_t pids[40];
    struct q_failure why;
    siginfo_t info;

    for (size_t i = 0; i < ARRAY_COUNT(pids); i++) {
        assert_int_equal(arbiter_link_resolve(&arbiter_link, i + 1, "localhost", 4, &why), Q_OK);
        pids[i] = arbiter_link.resolvers[0].pid;
        arbiter_link_close(&arbiter_link, i + 1, false);
    }
    for (size_t i = 0; i < ARRAY_COUNT(pids); i++)
        assert_int_equal(waitid(P_PID, (id_t)pids[i], &info, WEXITED | WNOWAIT), 0);
    helper_reap_killed();
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

static int open_descriptors(void)
{
    int count = 0;

    for (int fd = 0; fd < 256; fd++)
        count += fcntl(fd, F_GETFD) >= 0;
    return count;
}

TEST(closed_attempts_leave_no_descriptor_and_no_event)
{
    uint16_t port = start_listener();
    int before = open_descriptors();
    struct q_failure why;

    for (uint64_t conn = 1; conn <= AGENT_ATTEMPTS_MAX; conn++)
        assert_int_equal(arbiter_link_connect(&arbiter_link, conn, "127.0.0.1", port, &why), Q_OK);
    for (uint64_t conn = 1; conn < AGENT_ATTEMPTS_MAX; conn++)
        arbiter_link_close(&arbiter_link, conn, false);
    qb_loop_run(loop);
    assert_int_equal(connected, 1);
    assert_int_equal(arbiter_link.conn, AGENT_ATTEMPTS_MAX);
    assert_int_equal(open_descriptors(), before + 1);
    close(listener);
}
