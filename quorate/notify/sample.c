/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/notify/sample.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/control/client.h"
#include "common/os/clock.h"
#include "quorate/notify/send.h"
#include "quorate/notify/store.h"

/* The time allowed for an answer. It covers one poll of the host, and one attempt at delivery. */
#define ANSWER_S 45

enum q_err sample_send_directly(const struct target *target, struct q_failure *why)
{
    struct notice notice = {.time_ms = clock_wall_ms(),
                            .priority = PRIORITY_DEFAULT,
                            .is_good_news = true,
                            .event = "test",
                            .title = "Test message from Quorate",
                            .body = "You will get a message when a problem begins or ends."};
    uint64_t retry_after_s;

    (void)gethostname(notice.host, sizeof(notice.host) - 1);
    return notify_send(target, &notice, &retry_after_s, why);
}

enum q_err sample_send_through_sender(const struct target *target, struct q_failure *why)
{
    struct control_answer answer;
    enum q_err err = Q_OK;

    control_ask(notify_path(NOTIFY_PATH_SOCKET), (const char *)target, sizeof(*target), ANSWER_S * 1000,
                &answer);
    if (answer.outcome == CONTROL_CANNOT_CONNECT)
        err = q_fail(why, Q_ERR_NOT_FOUND, "The sender is not running.");
    else if (answer.outcome == CONTROL_REFUSED)
        err = q_fail(why, Q_ERR_IO, "%.*s", (int)answer.body.size, (const char *)q_buf_bytes(&answer.body));
    else if (answer.outcome != CONTROL_OK)
        err = q_fail(why, Q_ERR_IO, "The sender does not answer. Restart it.");
    control_answer_fini(&answer);
    return err;
}

int sample_listen(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *path = notify_path(NOTIFY_PATH_SOCKET);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    SAY(address.sun_path, "%s", path);
    (void)unlink(path);
    if (strlen(path) < sizeof(address.sun_path) &&
        bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 && chmod(path, 0600) == 0 &&
        listen(fd, SOMAXCONN) == 0)
        return fd;
    close(fd);
    return -1;
}

static _Noreturn void answer(int client)
{
    struct q_failure why;
    struct target target;

    alarm(ANSWER_S);
    if (recv(client, &target, sizeof(target), MSG_WAITALL) != (ssize_t)sizeof(target))
        _exit(1);
    if (sample_send_directly(&target, &why) == Q_OK)
        dprintf(client, "OK\n");
    else
        dprintf(client, "Error\n%s", why.text);
    _exit(0);
}

void sample_answer(int listener)
{
    static pid_t child;
    int client;

    if (child > 0 && waitpid(child, NULL, WNOHANG) == 0)
        return;
    client = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    child = client >= 0 ? fork() : -1;
    if (child == 0)
        answer(client);
    close(client);
}
