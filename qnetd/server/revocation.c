/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/revocation.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "certs/store/place.h"
#include "certs/store/revoked.h"
#include "common/log/condition.h"
#include "common/log/log.h"
#include "qnetd/server/identity.h"

static bool read_list(struct revocation_watch *watch)
{
    struct q_failure why;
    struct revocations fresh;
    char buffer[CERTS_PATH_SIZE];
    const char *dir = identity_place(watch->settings, buffer).dir;
    enum q_err err = revoked_read_existing(dir, &fresh, &why);

    if (err == Q_ERR_NOT_FOUND && watch->list.count > 0) {
        condition_set(
            CONDITION_REVOCATIONS_UNREADABLE, LOG_ERR,
            "TLS: The list of revoked certificates, %s/" CERTS_REVOKED
            ", is missing. The previous list stays in force until there is a new one, or the "
            "arbiter restarts. Restore it from a backup. Without one, wait until all nodes are online, "
            "repeat every quorate revoke, and invite any node that has taken over a revoked name",
            dir);
        return false;
    }
    if (err != Q_OK && err != Q_ERR_NOT_FOUND) {
        if (watch->unknown)
            condition_set(CONDITION_REVOCATIONS_UNREADABLE, LOG_CRIT,
                          "TLS: %s Until then clients with certificates are refused", why.text);
        else
            condition_set(CONDITION_REVOCATIONS_UNREADABLE, LOG_ERR,
                          "TLS: %s Until then the previous list stays in force", why.text);
        return false;
    }
    condition_clear(CONDITION_REVOCATIONS_UNREADABLE);
    watch->unknown = false;
    revocations_fini(&watch->list);
    watch->list = fresh;
    return true;
}

/*
 * Watches the certificate directory. This is repeated at each reload, because the directory may have been
 * replaced. The events cover the rename that quorate revoke does, and an administrator who edits or removes
 * the list by hand.
 */
static void watch_directory(struct revocation_watch *watch)
{
    char buffer[CERTS_PATH_SIZE];
    const char *dir = identity_place(watch->settings, buffer).dir;

    if (inotify_add_watch(watch->fd, dir, IN_MOVED_TO | IN_MOVED_FROM | IN_CLOSE_WRITE | IN_DELETE) < 0)
        condition_set(CONDITION_REVOCATIONS_UNWATCHED, LOG_NOTICE,
                      "TLS: %s cannot be watched (%s): after quorate revoke send SIGHUP", dir,
                      strerror(errno));
    else
        condition_clear(CONDITION_REVOCATIONS_UNWATCHED);
}

void revocation_reload(struct revocation_watch *watch)
{
    if (watch->settings == NULL)
        return;
    if (watch->fd >= 0)
        watch_directory(watch);
    if (!read_list(watch))
        return;
    log_line(LOG_INFO, "TLS: revocations in force: %zu", watch->list.count);
    watch->on_change(watch->data);
}

static int32_t on_readable(int32_t fd, int32_t revents, void *data)
{
    char bytes[4096] __attribute__((aligned(__alignof__(struct inotify_event))));
    bool concerned = false;
    ssize_t count;

    (void)revents;
    while ((count = read(fd, bytes, sizeof(bytes))) > 0) {
        for (char *at = bytes; at < bytes + count;) {
            const struct inotify_event *event = (const struct inotify_event *)at;

            concerned = concerned || (event->len > 0 && strcmp(event->name, CERTS_REVOKED) == 0) ||
                        (event->mask & IN_Q_OVERFLOW) != 0;
            at += sizeof(*event) + event->len;
        }
    }
    if (concerned)
        revocation_reload(data);
    return 0;
}

static void start_watching(struct revocation_watch *watch)
{
    watch->fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (watch->fd >= 0 &&
        qb_loop_poll_add(watch->loop, QB_LOOP_MED, watch->fd, EPOLLIN, watch, on_readable) == 0) {
        watch_directory(watch);
        return;
    }
    condition_set(
        CONDITION_REVOCATIONS_UNWATCHED, LOG_NOTICE,
        "TLS: the list of revoked certificates cannot be watched (%s): after quorate revoke send SIGHUP",
        strerror(errno));
    if (watch->fd >= 0)
        close(watch->fd);
    watch->fd = -1;
}

void revocation_open(struct revocation_watch *watch, qb_loop_t *loop, const struct settings *settings,
                     void (*on_change)(void *data), void *data)
{
    *watch = (struct revocation_watch){
        .loop = loop, .settings = settings, .unknown = true, .fd = -1, .on_change = on_change, .data = data};
    start_watching(watch);
    if (read_list(watch) && watch->list.count > 0)
        log_line(LOG_INFO, "TLS: revocations in force: %zu", watch->list.count);
}

void revocation_close(struct revocation_watch *watch)
{
    if (watch->fd >= 0) {
        qb_loop_poll_del(watch->loop, watch->fd);
        close(watch->fd);
    }
    watch->fd = -1;
    revocations_fini(&watch->list);
}

const char *revocation_reason(const struct revocation_watch *watch, const struct tls_peer_names *peer)
{
    if (peer == NULL)
        return NULL;
    if (watch->unknown)
        return "the list of revoked certificates cannot be read, so its certificate may be one of them";
    return revoked_when(&watch->list, peer) != 0 ? "its certificate has been revoked" : NULL;
}
