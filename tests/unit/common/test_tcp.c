/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/tcp.h"
#include "tests/unit/support/unit.h"

static int option(int fd, int name)
{
    socklen_t size = sizeof(int);
    int value = -1;

    assert_int_equal(getsockopt(fd, IPPROTO_TCP, name, &value, &size), 0);
    return value;
}

static void check_prompt(int fd)
{
    char congestion_control[16] = "";
    socklen_t size = sizeof(congestion_control);

    assert_int_equal(option(fd, TCP_NODELAY), 1);
    assert_int_equal(option(fd, TCP_THIN_LINEAR_TIMEOUTS), 1);
    assert_int_equal(getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, congestion_control, &size), 0);
    assert_string_equal(congestion_control, "reno");
}

static bool has_option(int name)
{
    socklen_t size = sizeof(int);
    int value, fd = socket(AF_INET, SOCK_STREAM, 0);
    bool is_unknown = getsockopt(fd, IPPROTO_TCP, name, &value, &size) != 0 && errno == ENOPROTOOPT;

    close(fd);
    return !is_unknown;
}

/* The device sets the options on its connection. The arbiter's connections inherit them from the listener. */
TEST(low_latency_options_apply_to_both_ends_of_a_connection)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    int listener, device, accepted;

    if (!has_option(TCP_THIN_LINEAR_TIMEOUTS))
        skip_for_lack_of("the socket option TCP_THIN_LINEAR_TIMEOUTS");
    listener = socket(AF_INET, SOCK_STREAM, 0);
    device = socket(AF_INET, SOCK_STREAM, 0);
    assert_true(listener >= 0 && device >= 0);
    tcp_be_prompt(listener);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    assert_int_equal(connect(device, (struct sockaddr *)&address, size), 0);
    tcp_be_prompt(device);
    accepted = accept(listener, NULL, NULL);
    assert_true(accepted >= 0);
    check_prompt(device);
    check_prompt(accepted);
    close(accepted);
    close(device);
    close(listener);
}

TEST(setting_tcp_options_on_a_unix_socket_is_harmless)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);

    assert_true(fd >= 0);
    tcp_be_prompt(fd);
    close(fd);
}
