/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/bench/phases.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/array.h"
#include "tests/bench/device.h"
#include "tests/bench/priority.h"
#include "tests/bench/samples.h"
#include "tests/bench/verdict.h"

#define NS_PER_S UINT64_C(1000000000)
#define SETTLE_MS 5000
/* How long an echo phase waits for its last answers. */
#define ECHO_GRACE_S 3
/* In a storm, answers are read after every this many reports. */
#define REPORTS_PER_PUMP 32
/* Stepping by this prime visits every index once, in a scattered order. */
#define SHUFFLE_STEP 7919
#define ARGUMENT_MAX 1000000
#define RUSH_SAMPLES_MAX 10000
/* The pause between the reports of a cluster's two nodes, in which the arbiter handles the first. */
#define ARRIVAL_GAP_MS 20

static double seconds(uint64_t ns)
{
    return (double)ns / 1e9;
}

static uint64_t deadline(unsigned in_s)
{
    return bench_now_ns() + in_s * NS_PER_S;
}

/* ---- connect: all devices connect and get their vote ---- */

static void run_connect(struct fleet *fleet, const struct phase_limits *limits, unsigned unused)
{
    uint64_t start_ns = bench_now_ns(), end_ns = deadline(limits->connect_s), stop_ns;
    (void)unused;
    struct process_usage before = fleet_server_usage(fleet), after;

    do {
        fleet_start_more(fleet);
        fleet_pump(fleet, 10);
        stop_ns = bench_now_ns();
    } while (fleet->ready + fleet->failed < fleet->device_count && stop_ns < end_ns);
    fleet_settle(fleet, SETTLE_MS);
    after = fleet_server_usage(fleet);
    printf("{\"phase\": \"connect\", \"clients\": %u, \"ready\": %u, \"failed\": %u, \"wall_s\": %.3f, "
           "\"cpu_s\": %.6f, \"rss_before\": %llu, \"rss_after\": %llu}\n",
           fleet->device_count, fleet->ready, fleet->failed, seconds(stop_ns - start_ns),
           seconds(after.cpu_ns - before.cpu_ns), (unsigned long long)before.resident_bytes,
           (unsigned long long)after.resident_bytes);
}

/* ---- takeover: the nodes of a dead arbiter arrive, as our devices do ---- */

/*
 * A device changes arbiters when its last answered echo is half a lease old. That leaves it the other half of
 * the lease to get its vote from the new arbiter.
 */
#define ECHO_INTERVAL_NS (NS_PER_S / 2)
#define HALF_LEASE_NS (NS_PER_S * 5 / 4)

static void run_takeover(struct fleet *fleet, const struct phase_limits *limits, unsigned split_count)
{
    for (unsigned i = 0; i < fleet->device_count; i++)
        device_prepare_hello(fleet, fleet_device(fleet, i));

    uint64_t start_ns = bench_now_ns(), end_ns = deadline(limits->connect_s);
    uint64_t cpu_ns = fleet_server_usage(fleet).cpu_ns, slowest_ns = 0;
    unsigned kept = 0;

    while (fleet->ready + fleet->failed < fleet->device_count && bench_now_ns() < end_ns) {
        uint64_t due_ns = start_ns + ECHO_INTERVAL_NS * fleet->started / fleet->device_count;
        struct device *device = fleet_device(fleet, fleet->started * SHUFFLE_STEP % fleet->device_count);

        if (fleet->started == fleet->device_count || bench_now_ns() < due_ns) {
            fleet_pump(fleet, 1);
            continue;
        }
        fleet->started++;
        device->cluster->split = device->cluster->index < split_count;
        device->can_wait = !device->cluster->split || cluster_must_refuse(device);
        device->started_ns = due_ns;
        device_start(fleet, device);
    }
    for (unsigned i = 0; i < fleet->device_count; i++) {
        const struct device *device = fleet_device(fleet, i);
        uint64_t took_ns = device->ready_ns - device->started_ns;

        if (device->can_wait || device->state != DEVICE_READY)
            continue;
        kept += took_ns < HALF_LEASE_NS;
        slowest_ns = took_ns > slowest_ns ? took_ns : slowest_ns;
    }
    printf("{\"phase\": \"takeover\", \"ready\": %u, \"kept\": %u, \"slowest_s\": %.3f, \"wrong\": %u, "
           "\"wall_s\": %.3f, \"cpu_s\": %.6f}\n",
           fleet->ready, kept, seconds(slowest_ns), fleet->wrong_verdicts, seconds(bench_now_ns() - start_ns),
           seconds(fleet_server_usage(fleet).cpu_ns - cpu_ns));
}

/* ---- echo: a steady rate, evenly over all devices ---- */

static struct samples echo_samples;

static void on_echo(struct fleet *fleet)
{
    samples_add(&echo_samples, fleet->echo_latency_ns);
}

/* Sends the echoes that are due. Returns how many were skipped, because a device was not ready for one. */
static unsigned send_due_echoes(struct fleet *fleet, unsigned *sent, unsigned due)
{
    unsigned overdue = 0;

    for (; *sent < due; (*sent)++) {
        struct device *device = fleet_device(fleet, *sent % fleet->device_count);
        if (device->state == DEVICE_READY && !device->echo_pending)
            device_send_echo(fleet, device);
        else
            overdue++;
    }
    return overdue;
}

static void run_echo(struct fleet *fleet, const struct phase_limits *limits, unsigned rate)
{
    unsigned sent = 0, overdue = 0, total = rate * limits->echo_s;

    fleet_settle(fleet, SETTLE_MS);
    samples_init(&echo_samples, total);
    fleet->echoes_answered = 0;
    fleet->on_echo = on_echo;
    uint64_t start_ns = bench_now_ns(), end_ns = deadline(limits->echo_s + ECHO_GRACE_S);
    struct process_usage before = fleet_server_usage(fleet);
    while (sent < total) {
        uint64_t due = (bench_now_ns() - start_ns) * rate / NS_PER_S;
        overdue += send_due_echoes(fleet, &sent, due < total ? (unsigned)due : total);
        fleet_pump(fleet, 1);
    }
    uint64_t stop_ns = bench_now_ns();
    struct process_usage after = fleet_server_usage(fleet);
    while (fleet->echoes_answered + overdue < sent && bench_now_ns() < end_ns) {
        fleet_pump(fleet, 10);
        after = fleet_server_usage(fleet);
        stop_ns = bench_now_ns();
    }
    fleet->on_echo = NULL;
    printf(
        "{\"phase\": \"echo\", \"clients\": %u, \"ready\": %u, \"rate\": %u, \"sent\": %u, \"answered\": %u, "
        "\"wall_s\": %.3f, \"cpu_s\": %.6f, \"p50_ms\": %.3f, \"p99_ms\": %.3f}\n",
        fleet->device_count, fleet->ready, rate, sent - overdue, fleet->echoes_answered,
        seconds(stop_ns - start_ns), seconds(after.cpu_ns - before.cpu_ns),
        samples_percentile_ms(&echo_samples, 50), samples_percentile_ms(&echo_samples, 99));
    samples_fini(&echo_samples);
}

/* ---- split: one cluster at a time ---- */

static bool is_ready(const struct cluster *cluster)
{
    for (unsigned i = 0; i < FLEET_NODES; i++)
        if (cluster->nodes[i].state != DEVICE_READY)
            return false;
    return true;
}

static void pump_for(struct fleet *fleet, unsigned ms)
{
    uint64_t end_ns = bench_now_ns() + ms * NS_PER_S / 1000;

    while (bench_now_ns() < end_ns)
        fleet_pump(fleet, 1);
}

/* Samples of elapsed time, and of the server's CPU time, which other load on the machine does not distort. */
struct effort {
    struct samples time;
    struct samples cpu;
};

static void effort_init(struct effort *effort, size_t capacity)
{
    samples_init(&effort->time, capacity);
    samples_init(&effort->cpu, capacity);
}

static void effort_fini(struct effort *effort)
{
    samples_fini(&effort->time);
    samples_fini(&effort->cpu);
}

/*
 * Splits or merges one cluster. The second node reports after a pause, and the time from that report to the
 * ACK is measured.
 */
static void change_alone(struct fleet *fleet, struct cluster *cluster, bool split, unsigned first,
                         uint64_t end_ns, struct effort *effort)
{
    uint64_t cpu_ns;

    cluster_change(cluster, split);
    cluster_report(fleet, cluster, first);
    pump_for(fleet, ARRIVAL_GAP_MS);
    cpu_ns = fleet_server_usage(fleet).cpu_ns;
    cluster_report(fleet, cluster, !first);
    while (cluster->decided_ns == 0 && bench_now_ns() < end_ns)
        fleet_pump(fleet, 10);
    if (cluster->decided_ns == 0)
        return;
    samples_add(&effort->time, cluster->decided_ns - cluster->last_report_ns);
    samples_add(&effort->cpu, fleet_server_usage(fleet).cpu_ns - cpu_ns);
}

static void run_split(struct fleet *fleet, const struct phase_limits *limits, unsigned count)
{
    uint64_t end_ns = deadline(limits->split_s);
    struct effort splits, merges;
    struct process_usage before, after;
    unsigned tried = 0;

    fleet_settle(fleet, SETTLE_MS);
    effort_init(&splits, count);
    effort_init(&merges, count);
    fleet->wrong_verdicts = fleet->early_verdicts = 0;
    priority_raise(fleet->options.server_pid);
    before = fleet_server_usage(fleet);
    while (tried < count && bench_now_ns() < end_ns) {
        struct cluster *cluster =
            &fleet->clusters[(uint64_t)tried * SHUFFLE_STEP % fleet->options.cluster_count];
        unsigned first = tried++ / 2 % FLEET_NODES;
        if (!is_ready(cluster))
            continue;
        change_alone(fleet, cluster, true, first, end_ns, &splits);
        change_alone(fleet, cluster, false, first, end_ns, &merges);
    }
    after = fleet_server_usage(fleet);
    priority_restore(fleet->options.server_pid);
    printf("{\"phase\": \"split\", \"clusters\": %u, \"tried\": %u, \"decided\": %zu, \"wrong\": %u, "
           "\"early\": %u, "
           "\"cpu_s\": %.6f, \"p50_ms\": %.3f, \"p99_ms\": %.3f, \"max_ms\": %.3f}\n",
           fleet->options.cluster_count, tried, splits.time.count, fleet->wrong_verdicts,
           fleet->early_verdicts, seconds(after.cpu_ns - before.cpu_ns),
           samples_percentile_ms(&splits.time, 50), samples_percentile_ms(&splits.time, 99),
           samples_percentile_ms(&splits.time, 100));
    effort_fini(&splits);
    effort_fini(&merges);
}

/* ---- storm: all clusters at once ---- */

/* Makes one node of every cluster report. Rounds 0 and 1 cover both nodes, in an order that varies. */
static void report_all(struct fleet *fleet, unsigned round)
{
    for (unsigned i = 0; i < fleet->options.cluster_count; i++) {
        cluster_report(fleet, &fleet->clusters[i], (i / 2 + round) % FLEET_NODES);
        if (i % REPORTS_PER_PUMP == 0)
            fleet_pump(fleet, 0);
    }
}

static void change_all(struct fleet *fleet, const struct phase_limits *limits, bool split)
{
    unsigned count = fleet->options.cluster_count;
    struct samples times;

    fleet_settle(fleet, SETTLE_MS);
    samples_init(&times, count);
    fleet->wrong_verdicts = fleet->early_verdicts = fleet->decided = 0;
    for (unsigned i = 0; i < count; i++)
        cluster_change(&fleet->clusters[i], split);
    priority_raise(fleet->options.server_pid);
    uint64_t start_ns = bench_now_ns(), end_ns = deadline(limits->split_s), stop_ns;
    struct process_usage before = fleet_server_usage(fleet), after;
    report_all(fleet, 0);
    report_all(fleet, 1);
    uint64_t reported_ns = bench_now_ns();
    do {
        fleet_pump(fleet, 10);
        stop_ns = bench_now_ns();
    } while (fleet->decided < count && stop_ns < end_ns);
    priority_restore(fleet->options.server_pid);
    fleet_settle(fleet, SETTLE_MS);
    after = fleet_server_usage(fleet);
    for (unsigned i = 0; i < count; i++)
        if (fleet->clusters[i].decided_ns != 0)
            samples_add(&times, fleet->clusters[i].decided_ns - start_ns);
    printf(
        "{\"phase\": \"%s\", \"clusters\": %u, \"ready\": %u, \"decided\": %u, \"wrong\": %u, \"early\": %u, "
        "\"reported_s\": %.3f, \"all_s\": %.3f, \"cpu_s\": %.6f, \"p50_ms\": %.3f}\n",
        split ? "storm" : "merge", count, fleet->ready, fleet->decided, fleet->wrong_verdicts,
        fleet->early_verdicts, seconds(reported_ns - start_ns), seconds(stop_ns - start_ns),
        seconds(after.cpu_ns - before.cpu_ns), samples_percentile_ms(&times, 50));
    samples_fini(&times);
}

static void run_storm(struct fleet *fleet, const struct phase_limits *limits, unsigned unused)
{
    (void)unused;
    change_all(fleet, limits, true);
    change_all(fleet, limits, false);
}

/* ---- rush: all but a few clusters lose their connections and come back at once; the few go on voting
 * ---- */

/*
 * Forks a process that reconnects the crowd (see phases.h). It is a separate process so that the crowd's
 * handshakes do not delay the voters' messages.
 */
static pid_t start_crowd(struct fleet *fleet, const struct phase_limits *limits, unsigned voters,
                         bool one_address)
{
    pid_t crowd;

    priority_preempt(fleet->options.server_pid);
    for (unsigned i = voters * FLEET_NODES; i < fleet->device_count; i++)
        device_leave(fleet_device(fleet, i));
    fleet->ready = voters * FLEET_NODES;
    fflush(stdout);
    crowd = fork();
    if (crowd != 0)
        return crowd;
    fleet->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    for (unsigned i = 0; i < voters * FLEET_NODES; i++)
        device_leave(fleet_device(fleet, i)); /* closes only the child's copies of the sockets */
    fleet->one_address = one_address;
    fleet->started = fleet->ready;
    fleet->failed = 0;
    fleet->options.window = fleet->device_count;
    run_connect(fleet, limits, 0);
    fflush(stdout);
    /* Stop instead of exiting. Closing all connections at once would distort the voters' last measurement. */
    raise(SIGSTOP);
    _exit(0);
}

/* Reconnects one device, and measures the time until it has its vote again. */
static void leave_and_return(struct fleet *fleet, struct device *device, uint64_t end_ns,
                             struct effort *effort)
{
    uint64_t start_ns = bench_now_ns(), cpu_ns = fleet_server_usage(fleet).cpu_ns;

    shutdown(device->fd, SHUT_RDWR); /* the crowd's process may still have a copy of the descriptor */
    device_leave(device);
    fleet->ready--;
    device_start(fleet, device);
    while (device->state != DEVICE_READY && device->state != DEVICE_FAILED && bench_now_ns() < end_ns)
        fleet_pump(fleet, 10);
    if (device->state != DEVICE_READY)
        return;
    samples_add(&effort->time, bench_now_ns() - start_ns);
    samples_add(&effort->cpu, fleet_server_usage(fleet).cpu_ns - cpu_ns);
}

static void print_effort(const char *what, struct effort *effort)
{
    printf("\"%s_p50_ms\": %.3f, \"%s_max_ms\": %.3f, \"%s_cpu_max_ms\": %.3f, ", what,
           samples_percentile_ms(&effort->time, 50), what, samples_percentile_ms(&effort->time, 100), what,
           samples_percentile_ms(&effort->cpu, 100));
}

static void run_rush(struct fleet *fleet, const struct phase_limits *limits, unsigned voters,
                     bool one_address)
{
    pid_t crowd = start_crowd(fleet, limits, voters, one_address);
    uint64_t end_ns = deadline(limits->connect_s);
    struct effort votes, returns, first_return;
    unsigned tried = 0;
    bool crowd_is_done = false;

    effort_init(&votes, 2 * RUSH_SAMPLES_MAX);
    effort_init(&returns, RUSH_SAMPLES_MAX);
    /* The first reconnect is measured separately, because it queues behind the crowd's first messages. */
    effort_init(&first_return, 1);
    fleet->wrong_verdicts = fleet->early_verdicts = 0;
    while (!crowd_is_done && tried < RUSH_SAMPLES_MAX && fleet->failed == 0) {
        struct cluster *cluster = &fleet->clusters[tried % voters];
        unsigned first = tried++ / voters % FLEET_NODES;

        change_alone(fleet, cluster, true, first, end_ns, &votes);
        change_alone(fleet, cluster, false, first, end_ns, &votes);
        /*
         * Measure a voter's reconnection only if the crowd shares one address. Otherwise the arbiter cannot
         * tell the voter from the crowd.
         */
        if (one_address)
            leave_and_return(fleet, &cluster->nodes[first], end_ns, tried == 1 ? &first_return : &returns);
        crowd_is_done = waitpid(crowd, NULL, WNOHANG | WUNTRACED) != 0;
    }
    if (!crowd_is_done) /* let the crowd print its result first */
        waitpid(crowd, NULL, WUNTRACED);
    kill(crowd, SIGCONT);
    waitpid(crowd, NULL, 0);
    printf(
        "{\"phase\": \"%s\", \"tried\": %u, \"decided\": %zu, \"returned\": %zu, \"wrong\": %u, \"early\": "
        "%u, ",
        one_address ? "flood" : "rush", tried, votes.time.count, first_return.time.count + returns.time.count,
        fleet->wrong_verdicts, fleet->early_verdicts);
    print_effort("vote", &votes);
    print_effort("first_return", &first_return);
    print_effort("return", &returns);
    printf("\"voters\": %u}\n", voters);
    effort_fini(&votes);
    effort_fini(&returns);
    effort_fini(&first_return);
}

static void run_rush_from_everywhere(struct fleet *fleet, const struct phase_limits *limits, unsigned voters)
{
    run_rush(fleet, limits, voters, false);
}

static void run_rush_from_one_address(struct fleet *fleet, const struct phase_limits *limits, unsigned voters)
{
    run_rush(fleet, limits, voters, true);
}

bool phase_run(struct fleet *fleet, const struct phase_limits *limits, const char *phase)
{
    static const struct {
        const char *name; /* with a '=' if a number must follow */
        void (*run)(struct fleet *fleet, const struct phase_limits *limits, unsigned argument);
    } phases[] = {{"connect", run_connect},
                  {"takeover=", run_takeover},
                  {"echo=", run_echo},
                  {"split=", run_split},
                  {"storm", run_storm},
                  {"rush=", run_rush_from_everywhere},
                  {"flood=", run_rush_from_one_address}};

    for (size_t i = 0; i < ARRAY_COUNT(phases); i++) {
        size_t length = strlen(phases[i].name);
        unsigned long argument = 0;
        if (strncmp(phase, phases[i].name, length) != 0)
            continue;
        if (phases[i].name[length - 1] == '=') {
            argument = strtoul(phase + length, NULL, 10);
            if (argument == 0 || argument > ARGUMENT_MAX)
                return false;
        } else if (phase[length] != '\0') {
            return false;
        }
        phases[i].run(fleet, limits, (unsigned)argument);
        fflush(stdout);
        return true;
    }
    return false;
}
