/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/enrolment.h"

#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "certs/enrol/handover.h"
#include "common/log/condition.h"
#include "common/os/clock.h"
#include "common/wire/wire.h"
#include "qnetd/server/identity.h"

#define RECORD_TYPE_HANDSHAKE 0x16
#define PROGRAM_CHANNEL 3
/*
 * The size of the send buffer of the socket to the enrolment program, enough for about 170 connections. When
 * the buffer is full, even real nodes are refused. So it must hold all connections that arrive while the
 * program waits for the CPU on a busy machine.
 */
#define BUFFER_SIZE 65536

void enrolment_init(struct enrolment *enrolment, const struct settings *settings)
{
    *enrolment = (struct enrolment){.settings = settings, .channel = -1};
    signal(SIGCHLD, SIG_IGN);
}

static void close_channel(struct enrolment *enrolment)
{
    if (enrolment->channel >= 0)
        close(enrolment->channel);
    enrolment->channel = -1;
}

void enrolment_end(struct enrolment *enrolment)
{
    close_channel(enrolment);
    enrolment->started_ms = 0;
}

bool enrolment_offered(const struct enrolment *enrolment)
{
    return enrolment->settings->enrolment && enrolment->settings->logic.tls != WIRE_TLS_UNSUPPORTED;
}

bool enrolment_is_wanted(int fd)
{
    uint8_t first;

    return recv(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT) == 1 && first == RECORD_TYPE_HANDSHAKE;
}

/*
 * Starts the enrolment program. Returns 0 or an errno. Unlike fork(), posix_spawn() stays fast in a large
 * process.
 */
static int spawn(const struct settings *settings, int channel)
{
    char buffer[CERTS_PATH_SIZE];
    const struct certs_place place = identity_place(settings, buffer);
    /* JOURNAL_STREAM tells the program that stderr is the journal, so that it does not log lines twice. */
    char journal[64], data[sizeof(ARBITER_DATA_VARIABLE) + CERTS_PATH_SIZE];
    const char *stream = getenv("JOURNAL_STREAM"), *argv[8];
    char *const environment[] = {data, stream == NULL ? NULL : journal, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    unsigned count = 0;
    sigset_t none;
    pid_t pid;
    int error;

    argv[count++] = "corosync-qnetd-enrol";
    if (settings->daemon.foreground)
        argv[count++] = "-f";
    if (settings->daemon.debug_count > 0)
        argv[count++] = "-d";
    argv[count++] = place.form == CERTS_PEM ? "-p" : "-n";
    argv[count++] = place.dir;
    argv[count++] = "-s";
    argv[count++] = settings->daemon.local_socket_file;
    argv[count] = NULL;
    snprintf(journal, sizeof(journal), "JOURNAL_STREAM=%s", stream == NULL ? "" : stream);
    snprintf(data, sizeof(data), ARBITER_DATA_VARIABLE "=%s",
             arbiter_data_dir() != NULL ? arbiter_data_dir() : "");
    sigemptyset(&none);
    posix_spawn_file_actions_init(&actions);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    error = posix_spawn_file_actions_adddup2(&actions, channel, PROGRAM_CHANNEL);
    if (error == 0)
        error = posix_spawn_file_actions_addclosefrom_np(&actions, PROGRAM_CHANNEL + 1);
    if (error == 0)
        error = posix_spawn(&pid, settings->enrol_program, &actions, &attributes,
                            (char *const *)(uintptr_t)argv, environment);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

static enum q_err start(struct enrolment *enrolment)
{
    uint64_t now_ms = clock_monotonic_ms();
    int fds[2], error, size = BUFFER_SIZE;

    if (enrolment->started_ms != 0 && now_ms - enrolment->started_ms < ENROLMENT_RESTART_MS)
        return Q_ERR_AGAIN;
    enrolment->started_ms = now_ms;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0)
        return Q_ERR_IO;
    (void)setsockopt(fds[0], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
    error = spawn(enrolment->settings, fds[1]);
    close(fds[1]);
    enrolment->channel = fds[0];
    if (error != 0) {
        condition_set(CONDITION_ENROLMENT, LOG_ERR,
                      "Nodes cannot enrol: %s cannot be started: %s (to disable enrolment: -S enrolment=off)",
                      enrolment->settings->enrol_program, strerror(error));
        close_channel(enrolment);
        return Q_ERR_IO;
    }
    condition_clear(CONDITION_ENROLMENT);
    return Q_OK;
}

enum q_err enrolment_pass_on(struct enrolment *enrolment, int fd, const char *peer, uint32_t origin)
{
    struct handover handover;
    enum q_err err = Q_ERR_CLOSED;

    memset(&handover, 0, sizeof(handover)); /* send no uninitialised bytes to the other process */
    snprintf(handover.peer, sizeof(handover.peer), "%s", peer);
    handover.origin = origin;
    if (enrolment->channel >= 0)
        err = handover_send(enrolment->channel, &handover, fd);
    if (err != Q_ERR_CLOSED)
        return err;
    close_channel(enrolment); /* the program exits when it is idle, so start it again */
    err = start(enrolment);
    return err == Q_OK ? handover_send(enrolment->channel, &handover, fd) : err;
}
