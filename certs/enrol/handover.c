/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/handover.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

union control {
    struct cmsghdr header; /* aligns the buffer */
    char bytes[CMSG_SPACE(sizeof(int))];
};

enum q_err handover_send(int channel, const struct handover *handover, int fd)
{
    struct iovec part = {.iov_base = (void *)(uintptr_t)handover, .iov_len = sizeof(*handover)};
    union control control = {.bytes = {0}};
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof(control.bytes)};

    control.header = (struct cmsghdr){
        .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS, .cmsg_len = CMSG_LEN(sizeof(int))};
    memcpy(CMSG_DATA(&control.header), &fd, sizeof(int));
    if (sendmsg(channel, &message, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
        return Q_OK;
    return errno == EPIPE || errno == ECONNRESET || errno == ENOTCONN ? Q_ERR_CLOSED : Q_ERR_AGAIN;
}

enum q_err handover_receive(int channel, struct handover *handover, int *fd)
{
    struct iovec part = {.iov_base = handover, .iov_len = sizeof(*handover)};
    union control control;
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof(control.bytes)};
    ssize_t count = recvmsg(channel, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);

    if (count < 0 && (errno == EAGAIN || errno == EINTR))
        return Q_ERR_AGAIN;
    if (count != (ssize_t)sizeof(*handover) || CMSG_FIRSTHDR(&message) == NULL)
        return Q_ERR_CLOSED;
    memcpy(fd, CMSG_DATA(&control.header), sizeof(int));
    return Q_OK;
}
