/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/closer.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/thread.h"

#define WAITING_MAX 32

static pthread_t thread;
static int queue[2];   /* a socket pair: the thread receives descriptors at [0] */
static sem_t released; /* the loop has closed its copy of one */
static atomic_uint waiting;

/* One byte that carries one descriptor. */
struct parcel {
    char byte;
    struct iovec data;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
};

static struct msghdr message_of(struct parcel *parcel)
{
    *parcel = (struct parcel){.data = {&parcel->byte, 1}};
    return (struct msghdr){.msg_iov = &parcel->data,
                           .msg_iovlen = 1,
                           .msg_control = parcel->control,
                           .msg_controllen = sizeof(parcel->control)};
}

static void on_signal(int number)
{
    (void)number;
}

static void close_next(void)
{
    struct parcel parcel;
    struct msghdr message = message_of(&parcel);
    int fd;

    if (recvmsg(queue[0], &message, MSG_CMSG_CLOEXEC) != 1)
        return;
    (void)TEMP_FAILURE_RETRY(sem_wait(&released));
    waiting--;
    if (CMSG_FIRSTHDR(&message) == NULL)
        return;
    memcpy(&fd, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof(fd));
    close(fd);
}

static void *run(void *unused)
{
    sigset_t hurry;

    /* It keeps queue[1] open too, so receiving never fails for good. Before Linux 5.9 it shares the table. */
    if (close_range((unsigned)queue[1] + 1, ~0u, CLOSE_RANGE_UNSHARE) == 0) {
        for (int fd = 0; fd < queue[1]; fd++) {
            if (fd != queue[0])
                close(fd);
        }
    }
    sigemptyset(&hurry);
    sigaddset(&hurry, SIGURG);
    pthread_sigmask(SIG_UNBLOCK, &hurry, NULL);
    (void)pthread_setschedparam(pthread_self(), SCHED_OTHER, &(struct sched_param){0});
    for (;;)
        close_next();
    return unused;
}

bool closer_start(void)
{
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};

    return sigaction(SIGURG, &action, NULL) == 0 && sem_init(&released, 0, 0) == 0 &&
           socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, queue) == 0 && thread_start(&thread, run, NULL);
}

static bool send_descriptor(int fd)
{
    struct parcel parcel;
    struct msghdr message = message_of(&parcel);
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);

    *header =
        (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(fd)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(header), &fd, sizeof(fd));
    return sendmsg(queue[1], &message, MSG_DONTWAIT) == 1;
}

void closer_take(int fd)
{
    int unread;
    bool sent;

    /* Nothing can arrive after this, and descriptors travel only with bytes. A listener has no FIONREAD. */
    shutdown(fd, SHUT_RDWR);
    sent = (ioctl(fd, FIONREAD, &unread) != 0 || unread != 0) && send_descriptor(fd);
    close(fd);
    if (sent) {
        waiting++;
        sem_post(&released);
    }
}

bool closer_is_behind(void)
{
    return waiting >= WAITING_MAX;
}

void closer_hurry(void)
{
    pthread_kill(thread, SIGURG);
}
