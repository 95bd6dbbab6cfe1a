/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The collector of `quorate serve`. When the HTTP process (http/main.c) asks, it queries the daemons on this
 * host, and sends finished responses. It runs as root, so it reads nothing from the network, and a request is
 * a single byte, whose value it ignores.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <jansson.h>

#include "common/base/text.h"
#include "common/os/arbiter_paths.h"
#include "common/os/clock.h"
#include "quorate/commands/commands.h"
#include "quorate/gather/gather.h"
#include "quorate/json.h"
#include "quorate/logic/http/snapshot.h"
#include "quorate/logic/status/metrics.h"
#include "quorate/logic/status/headline.h"
#include "quorate/notify/sender.h"
#include "quorate/programs.h"

#define CHANNEL_TIMEOUT_MS 5000 /* an HTTP process that reads nothing for this long is hung */

struct collector {
    const struct facts *facts; /* from the latest poll; NULL if that has failed */
    json_t *json;              /* the facts as JSON, without the member "time" */
    uint64_t version;
};

/* ---- one snapshot ---- */

/* Appends the facts as JSON, and updates collector->version if anything but the time has changed. */
static void put_json(struct collector *collector, const struct findings *findings, struct q_buf *out)
{
    json_t *json = json_from(collector->facts, findings);

    q_json_write(json_incref(json), JSON_COMPACT, out);
    json_object_del(json, "time");
    if (!json_equal(json, collector->json))
        collector->version = (uint64_t)clock_wall_ms();
    json_decref(collector->json);
    collector->json = json;
}

/* Encodes the present answers for the HTTP process. Returns false without memory. */
static bool put_snapshot(struct collector *collector, const struct findings *findings, struct q_buf *out)
{
    const struct facts *now = collector->facts;
    struct q_buf parts[SNAPSHOT_PARTS] = {0};
    struct snapshot snapshot;

    put_json(collector, findings, &parts[SNAPSHOT_JSON]);
    metrics_put(now, findings, false, &parts[SNAPSHOT_METRICS]);
    headline_put(now, findings, &parts[SNAPSHOT_SUMMARY]);

    snapshot.version = collector->version;
    snapshot.problem = findings_worst(findings) == SEVERITY_PROBLEM;
    q_buf_reset(out);
    for (int i = 0; i < SNAPSHOT_PARTS; i++) {
        snapshot.parts[i] = (struct snapshot_text){.bytes = q_buf_bytes(&parts[i]), .size = parts[i].size};
        out->failed = out->failed || parts[i].failed;
    }
    snapshot_write(&snapshot, out);
    for (int i = 0; i < SNAPSHOT_PARTS; i++)
        q_buf_fini(&parts[i]);
    return !out->failed;
}

/* ---- the HTTP process ---- */

/* Writes the buffer to the HTTP process. Returns false if the process has exited or is hung. */
static bool pass_on(int channel, struct q_buf *out)
{
    struct pollfd wait = {.fd = channel, .events = POLLOUT};

    while (out->size > 0) {
        ssize_t written = write(channel, q_buf_bytes(out), out->size);

        if (written > 0)
            q_buf_consume(out, (size_t)written);
        else if (errno != EAGAIN || poll(&wait, 1, CHANNEL_TIMEOUT_MS) <= 0)
            return false;
    }
    return true;
}

/* Starts the HTTP process. Returns a socket to it, or -1 with errno set. */
static int start_http(const struct serve_options *options, pid_t *http)
{
    /*
     * With a data directory, the command may run without root. The HTTP process cannot switch users then, so
     * pass it no user name.
     */
    const char *user = arbiter_data_dir() != NULL && geteuid() != 0 ? "" : options->user;
    const char *const argv[] = {"quorate-http", options->listen, user, options->is_public ? "public" : NULL,
                                NULL};
    char *const environment[] = {NULL};
    posix_spawn_file_actions_t actions;
    int ends[2], error;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return -1;
    posix_spawn_file_actions_init(&actions);
    error = posix_spawn_file_actions_adddup2(&actions, ends[0], STDIN_FILENO);
    if (error == 0)
        error = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    if (error == 0)
        error = posix_spawn(http, PROGRAM_HTTP, &actions, NULL, (char *const *)(uintptr_t)argv, environment);
    posix_spawn_file_actions_destroy(&actions);
    close(ends[0]);
    if (error != 0) {
        errno = error;
        return -1;
    }
    return fcntl(ends[1], F_SETFL, O_NONBLOCK) != 0 ? -1 : ends[1];
}

/*
 * Kills the HTTP process, and prints a message if it had crashed or hung. If it has exited by itself, it has
 * printed its own error.
 */
static int end_http(pid_t http)
{
    int status;

    kill(http, SIGKILL);
    if (waitpid(http, &status, 0) != http || !WIFEXITED(status))
        fprintf(stderr, "quorate: The HTTP process has crashed, or hung.\n");
    return EXIT_NOT_DONE;
}

/* Runs until the HTTP process ends. */
enum q_err run_serve(struct call *call, struct q_failure *why)
{
    static struct collector collector;
    static struct findings findings;
    bool is_asked = false;
    struct q_buf out = {0};
    pid_t http;
    int channel;

    /* Ignore the same signals as our daemons do. The HTTP process inherits this. */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGUSR2, SIG_IGN);
    channel = start_http(&call->serve, &http);
    if (channel < 0)
        return q_fail(why, Q_ERR_IO,
                      "Cannot start %s: %s. It comes with the package quorate, or with make install.",
                      PROGRAM_HTTP, strerror(errno));
    gather_follow_events();
    gather_follow_arbiter_log();
    gather_follow_service_log();
    for (;;) {
        if (poll(&(struct pollfd){.fd = channel, .events = POLLIN}, 1, SENDER_TICK_MS) > 0) {
            if (read(channel, &(char){0}, 1) != 1)
                break;
            is_asked = true;
        }
        if (sender_tick(true) || is_asked) {
            gather_free(collector.facts);
            collector.facts = gather(call->timeout_ms, GATHER_HOST);
            sender_look(collector.facts, &findings);
        } else if (collector.facts != NULL && facts_is_node(collector.facts)) {
            gather_keep_recording(call->timeout_ms);
        }
        if (!is_asked || collector.facts == NULL || !put_snapshot(&collector, &findings, &out))
            continue;
        is_asked = false;
        if (!pass_on(channel, &out))
            break;
    }
    gather_free(collector.facts);
    q_buf_fini(&out);
    call->exit_status = end_http(http);
    return Q_OK;
}
