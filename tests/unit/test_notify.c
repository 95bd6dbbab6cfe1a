/* SPDX-License-Identifier: BSD-3-Clause */
/* Notifications to a service manager that does not read them for a while. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/notify.h"

#define PINGS 900 /* more than a socket holds, and fewer than the queue */

static void a_full_socket_does_not_stop_the_daemon(void **state)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int manager = socket(AF_UNIX, SOCK_DGRAM, 0);
    int length = snprintf(address.sun_path, sizeof(address.sun_path), "@qr-notify-%d", (int)getpid());
    char text[64];

    (void)state;
#ifndef HAVE_SYSTEMD
    skip();
#endif
    setenv("NOTIFY_SOCKET", address.sun_path, 1);
    address.sun_path[0] = '\0';
    assert_int_equal(bind(manager, (const struct sockaddr *)&address,
                          (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)length)),
                     0);
    alarm(60);
    for (int i = 0; i < PINGS; i++)
        notify_watchdog();
    notify_ready();
    for (int i = 0; i <= PINGS; i++) {
        memset(text, 0, sizeof(text));
        assert_true(recv(manager, text, sizeof(text) - 1, 0) > 0);
        assert_string_equal(text, i < PINGS ? "WATCHDOG=1" : "READY=1");
    }
    close(manager);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_full_socket_does_not_stop_the_daemon)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
