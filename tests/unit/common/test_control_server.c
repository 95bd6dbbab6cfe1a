/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the limits on the control socket's clients: their number, and deadlines that share one timer. */
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/control/server.h"
#include "common/os/clock.h"
#include "common/os/loop_timer.h"
#include "tests/unit/support/unit.h"

#define TIMEOUT_MS 200
#define CLIENTS 3

static struct sockaddr_un address = {.sun_family = AF_UNIX};
static struct loop_timer timer;
static uint64_t connected_ms[CLIENTS];
static unsigned connected, dropped;
static qb_loop_t *loop;

static int32_t on_dropped(int32_t fd, int32_t revents, void *data)
{
    (void)revents;
    assert_true(clock_monotonic_ms() >= *(const uint64_t *)data + TIMEOUT_MS);
    qb_loop_poll_del(loop, fd);
    close(fd);
    if (++dropped == CLIENTS)
        qb_loop_stop(loop);
    return 0;
}

static void connect_next(void *data)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);

    (void)data;
    assert_true(connected < CLIENTS); /* a further call is the test's timeout */
    connected_ms[connected] = clock_monotonic_ms();
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(qb_loop_poll_add(loop, QB_LOOP_MED, fd, POLLIN, &connected_ms[connected], on_dropped),
                     0);
    loop_timer_set_in_ms(&timer, ++connected < CLIENTS ? TIMEOUT_MS / 3 : 60000);
}

TEST(each_silent_client_is_disconnected_after_its_own_timeout)
{
    struct daemon_options options = {.local_socket_file = address.sun_path,
                                     .local_socket_backlog = CLIENTS,
                                     .local_socket_umask = -1,
                                     .local_socket_gid = -1,
                                     .ipc_timeout = TIMEOUT_MS};
    struct control_server *server;

    snprintf(address.sun_path, sizeof(address.sun_path), "test_control_server.%d", (int)getpid());
    loop = qb_loop_create();
    assert_int_equal(
        control_server_new(&(struct control_server_config){.loop = loop, .options = &options}, &server, NULL),
        Q_OK);
    assert_int_equal(loop_timer_open(&timer, loop, QB_LOOP_MED, connect_next, NULL), Q_OK);
    connect_next(NULL);
    qb_loop_run(loop);
    loop_timer_close(&timer);
    control_server_free(server);
    qb_loop_destroy(loop);
}

#define CROWD 30

static unsigned answered;

static int32_t on_answered(int32_t fd, int32_t revents, void *data)
{
    char answer[64];

    (void)revents;
    answered += recv(fd, answer, sizeof(answer), 0) > 0;
    qb_loop_poll_del(loop, fd);
    close(fd);
    if (--*(unsigned *)data == 0)
        qb_loop_stop(loop);
    return 0;
}

TEST(clients_beyond_the_limit_wait_for_their_turn)
{
    struct daemon_options options = {.local_socket_file = address.sun_path,
                                     .local_socket_backlog = CROWD,
                                     .local_socket_umask = -1,
                                     .local_socket_gid = -1,
                                     .ipc_max_clients = CLIENTS,
                                     .ipc_max_receive_size = 1024,
                                     .ipc_timeout = 60000};
    struct control_server *server;
    unsigned waiting = CROWD;

    snprintf(address.sun_path, sizeof(address.sun_path), "test_control_server.%d", (int)getpid());
    loop = qb_loop_create();
    assert_int_equal(
        control_server_new(&(struct control_server_config){.loop = loop, .options = &options}, &server, NULL),
        Q_OK);
    for (unsigned i = 0; i < CROWD; i++) {
        int fd = socket(AF_UNIX, SOCK_STREAM, 0);

        assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
        assert_int_equal(send(fd, "status\n", 7, 0), 7);
        assert_int_equal(qb_loop_poll_add(loop, QB_LOOP_MED, fd, POLLIN, &waiting, on_answered), 0);
    }
    qb_loop_run(loop);
    control_server_free(server);
    qb_loop_destroy(loop);
    assert_int_equal(answered, CROWD);
}
