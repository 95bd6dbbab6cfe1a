/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/prober.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/log/condition.h"
#include "common/os/clock.h"
#include "common/probe/environment.h"
#include "common/probe/probe.h"
#include "qdevice/helper.h"

#define RESTART_MS 2000
#define SILENCE_MS (SERVICES_PROBE_TIMEOUT_MS + 5000)
#define END_MS 200
#define SPEEDUP_MAX 8

struct result {
    struct wire_weight weight;
    bool is_promoted;
    enum services_data data;
    uint32_t pause_ms;
    char problem[SERVICES_TEXT_SIZE];
};

/* ---- the helper: it ends when the daemon closes the socket, or dies ---- */

/* Returns whether the node runs a promoted instance, or is promoting one, which may already accept writes. */
static bool runs_promoted(const struct services_report *report, uint32_t node_id)
{
    for (uint32_t i = 0; i < report->service_count; i++) {
        const struct service *instance = &report->services[i];

        if ((instance->is_promoted || instance->state == INSTANCE_PROMOTING) &&
            report->nodes[instance->node].id == node_id)
            return true;
    }
    return report->hides_promoted;
}

static bool has_request(int fd, uint32_t timeout_ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)timeout_ms) > 0;
}

/*
 * Reads the requests that the daemon has sent. A request is one byte, which says whether the
 * node has quorum. Returns false if the daemon has closed the socket.
 */
static bool read_requests(int fd, const struct services_report *report, bool *quorate)
{
    while (has_request(fd, 0)) {
        char byte = 0;
        bool is_open = read(fd, &byte, 1) > 0;

        *quorate = byte != 0;
        if (!*quorate)
            services_record(EVENT_LOG_DEVICE, report, false);
        if (!is_open)
            return false;
    }
    return true;
}

/*
 * Runs the probe in a loop. One change is usually followed by others, such as demote, stop and promote. The
 * probe is slowest at such times, which would lengthen the pause just when it should be short. So the pause
 * is shortened after a change, and then doubles until it has its usual length. A request counts as a change,
 * because the resource manager learns of a new ring only after the device. So does the wait for
 * its controller, after which the services start.
 */
static _Noreturn void probe_for_ever(int fd, uint32_t node_id, bool quorate)
{
    static struct services_report report;
    struct result result = {0};
    uint32_t speedup = 1;
    bool is_hurried = false;
    char id[16];

    services_clean_environment();
    snprintf(id, sizeof(id), "%u", node_id);
    setenv("QUORATE_NODE_ID", id, true);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    do {
        uint32_t previous = report.digest;

        while (waitpid(-1, NULL, WNOHANG) > 0)
            continue;
        result.pause_ms = services_probe_run(SERVICES_PROBE_TIMEOUT_MS, fd, &report);
        if (report.digest != previous || is_hurried || (quorate && report.is_outdated))
            speedup = SPEEDUP_MAX;
        else
            speedup = MAX(speedup / 2, 1);
        result.pause_ms = MAX(result.pause_ms / speedup, SERVICES_PAUSE_MS_MIN);
        result.weight = (struct wire_weight){report.has_weight, report.weight};
        result.is_promoted = runs_promoted(&report, node_id);
        result.data = services_data(&report);
        memcpy(result.problem, report.problem, sizeof(result.problem));
        (void)!write(fd, &result, sizeof(result));
        /*
         * Do not log the answer if a request has arrived meanwhile: the node may have lost quorum during the
         * probe.
         */
        if (!has_request(fd, 0))
            services_record(EVENT_LOG_DEVICE, &report, quorate);
        is_hurried = has_request(fd, result.pause_ms);
    } while (read_requests(fd, &report, &quorate));
    event_log_close_services();
    _exit(0);
}

/* ---- the daemon ---- */

static void deliver(struct prober *prober, const struct result *result)
{
    struct agent_event event = {.type = AGENT_EV_WEIGHT,
                                .u.measured = {result->weight, result->is_promoted, result->data}};

    if (result->weight.is_known || result->problem[0] == '\0')
        condition_clear(CONDITION_SERVICES_PROBE);
    else
        condition_set(CONDITION_SERVICES_PROBE, LOG_NOTICE,
                      "%s Until that is fixed, the vote does not follow the services", result->problem);
    prober->on_event(prober->context, &event);
}

static void hang_up(struct prober *prober)
{
    if (prober->fd < 0)
        return;
    qb_loop_poll_del(prober->timer.loop, prober->fd);
    close(prober->fd);
    prober->fd = -1;
}

static int32_t on_readable(int32_t fd, int32_t revents, void *data)
{
    struct prober *prober = data;
    struct result result;
    ssize_t size = read(fd, &result, sizeof(result));

    (void)revents;
    if (size == (ssize_t)sizeof(result)) {
        loop_timer_set(&prober->timer, clock_monotonic_ms() + result.pause_ms + SILENCE_MS);
        deliver(prober, &result);
    } else if (size >= 0 || (errno != EAGAIN && errno != EINTR)) {
        hang_up(prober);
        loop_timer_set(&prober->timer, clock_monotonic_ms() + RESTART_MS);
        deliver(prober, &(struct result){.problem = "The process that runs the services probe has died."});
    }
    return 0;
}

static void start_helper(struct prober *prober)
{
    pid_t pid = helper_fork("qdevice-prober", SOCK_NONBLOCK, &prober->fd);

    if (pid == 0)
        probe_for_ever(prober->fd, prober->node_id, prober->quorate);
    prober->pid = MAX(pid, 0);
    if (pid > 0 &&
        qb_loop_poll_add(prober->timer.loop, QB_LOOP_LOW, prober->fd, POLLIN, prober, on_readable) != 0)
        hang_up(prober);
}

/*
 * Restarts a dead helper. A silent helper is only reported: its probe is stuck, and a new one would be too.
 */
static void on_timer(void *data)
{
    struct prober *prober = data;

    loop_timer_set(&prober->timer, clock_monotonic_ms() + SILENCE_MS);
    if (prober->fd >= 0)
        deliver(prober, &(struct result){.problem = "The services probe hangs."});
    else if (prober->pid == 0 || helper_reap(prober->pid, 0))
        start_helper(prober);
}

void prober_start(struct prober *prober, qb_loop_t *loop, uint32_t node_id,
                  void (*on_event)(void *context, struct agent_event *event), void *context)
{
    *prober = (struct prober){
        .node_id = node_id, .quorate = prober->quorate, .fd = -1, .on_event = on_event, .context = context};
    if (loop_timer_open(&prober->timer, loop, QB_LOOP_LOW, on_timer, prober) == Q_OK)
        on_timer(prober);
    else
        condition_set(CONDITION_SERVICES_PROBE, LOG_NOTICE, "The services probe cannot be started: %s",
                      strerror(errno));
}

void prober_hurry(const struct prober *prober)
{
    if (prober->on_event != NULL && prober->fd >= 0)
        (void)send(prober->fd, &prober->quorate, sizeof(prober->quorate), MSG_NOSIGNAL);
}

void prober_set_quorum(struct prober *prober, bool quorate)
{
    if (prober->quorate == quorate)
        return;
    prober->quorate = quorate;
    prober_hurry(prober);
}

void prober_stop(struct prober *prober)
{
    if (prober->on_event == NULL)
        return;
    hang_up(prober);
    loop_timer_close(&prober->timer);
    if (prober->pid > 0 && !helper_reap(prober->pid, END_MS))
        kill(prober->pid, SIGKILL);
}
