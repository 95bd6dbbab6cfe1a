/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks the services probe for a forecast, which takes minutes on a large cluster. So it is made by a detached
 * process, which goes on if the command exits or is killed. The probe saves the result for later commands. A
 * lock allows only one such process at a time.
 *
 * The forecast for a shutdown is of no use to other commands. It takes no lock, and ends with its caller.
 */
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/doctor/can_stop.h"
#include "quorate/logic/words/words.h"

#define LOCK_FILE SERVICES_DIRECTORY "/forecast.lock"
/* How long the doctor and can-stop wait, unless --timeout is longer. */
#define LONG_WAIT_MS 120000
#define LOOK_MS 20

/* The memory that the detached process shares with the command. */
struct result {
    atomic_bool is_ready;
    struct services_report report;
};

static struct services_report scratch; /* not on the stack, because it is large */
static const char *stopping_node;

/* Puts the probe's answer to a request for a forecast into the facts. */
static void take(struct facts *facts, const struct services_report *answer)
{
    struct services_report *report = &facts->services;

    if (answer->problem[0] != '\0') {
        memcpy(report->forecast_problem, answer->problem, sizeof(answer->problem));
        return;
    }
    *report = *answer;
    if (report->forecast == FORECAST_MISSING && report->forecast_problem[0] == '\0')
        SAY(report->forecast_problem, "The services probe ignores " SERVICES_FORECAST_VARIABLE ".");
}

static void run_in_foreground(struct facts *facts, const char *question, uint64_t wait_ms)
{
    services_probe_forecast(question, wait_ms, &scratch);
    take(facts, &scratch);
}

/* ---- the detached process ---- */

static _Noreturn void work(int lock, const char *question, uint64_t timeout_ms, struct result *result)
{
    /* Keep only the lock. Whoever reads the command's output, or unmounts its directory, must not wait. */
    setsid();
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        dup2(lock, fd);
    closefrom(STDERR_FILENO + 1);
    if (chdir("/") != 0)
        _exit(EXIT_FAILURE);
    services_probe_forecast(question, timeout_ms, &result->report);
    result->is_ready = true;
    /* Run the probe once more, so that its saved answer includes the new forecast. */
    (void)services_probe_run(SERVICES_PROBE_TIMEOUT_MS, -1, &scratch);
    _exit(EXIT_SUCCESS);
}

static void detach(int lock, const char *question, uint64_t timeout_ms, struct result *result)
{
    pid_t child = fork();

    if (child == 0 && fork() == 0)
        work(lock, question, timeout_ms, result);
    if (child == 0)
        _exit(EXIT_SUCCESS);
    if (child > 0)
        waitpid(child, NULL, 0);
}

/* Sleeps for a moment. Returns false at once if the monotonic clock has reached `end_ms`. */
static bool pause_before(uint64_t end_ms)
{
    if (clock_monotonic_ms() >= end_ms)
        return false;
    (void)poll(NULL, 0, LOOK_MS);
    return true;
}

/* Waits for the lock, starts the process, and waits for its result. Returns false if time runs out. */
static bool run_detached(int lock, const char *question, uint64_t wait_ms, struct result *result)
{
    uint64_t end_ms = clock_monotonic_ms() + wait_ms;

    while (flock(lock, LOCK_EX | LOCK_NB) != 0) {
        if (!pause_before(end_ms))
            return false;
    }
    detach(lock, question, MAX(wait_ms, SERVICES_FORECAST_TIMEOUT_MS), result);
    while (!result->is_ready) {
        if (!pause_before(end_ms))
            return false;
    }
    return true;
}

/* Asks for a forecast, and waits up to `wait_ms`, which may be 0. Returns whether the result has come. */
static bool request(struct facts *facts, const char *question, uint64_t wait_ms)
{
    struct result *result =
        mmap(NULL, sizeof(*result), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    int lock = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    bool can_detach = result != MAP_FAILED && lock >= 0, has_result = true;

    if (can_detach && run_detached(lock, question, wait_ms, result))
        take(facts, &result->report);
    else if (!can_detach && wait_ms > 0)
        run_in_foreground(facts, question, wait_ms);
    else
        has_result = false;
    if (lock >= 0)
        close(lock);
    if (result != MAP_FAILED)
        munmap(result, sizeof(*result));
    return has_result;
}

/* ---- what each command needs ---- */

static void export_node_id(const char *variable, uint32_t id)
{
    char text[16] = "";

    SAY(text, "%u", id);
    setenv(variable, text, true);
}

void gather_set_stopping_node(const char *word)
{
    stopping_node = word;
}

static void ask_for_shutdown(struct facts *facts)
{
    const struct node_facts *node = can_stop_find_node(&facts->core, stopping_node);

    /* With a cached answer, can-stop says that the probe is late. */
    if (node == NULL || (!node->is_member && !facts->services.has_promotable) || facts->services.is_cached)
        return;
    export_node_id(SERVICES_FORECAST_NODE_VARIABLE, node->id);
    run_in_foreground(facts, "shutdown", MAX(LONG_WAIT_MS, facts->timeout_ms));
}

static void ask_for_doctor(struct facts *facts)
{
    if (!request(facts, "doctor", MAX(LONG_WAIT_MS, facts->timeout_ms)) &&
        facts->services.forecast_problem[0] == '\0')
        SAY(facts->services.forecast_problem,
            "The simulation of a failover has not finished in time (try a longer --timeout).");
}

static void ask_without_waiting(struct facts *facts)
{
    if (services_forecast_is_needed(facts->services.forecast))
        (void)request(facts, "failure", 0);
}

/* Does not wait for a probe that has just timed out, because it may hang. */
static void ask_late_probe(struct facts *facts)
{
    struct services_report *report = &facts->services;

    ask_without_waiting(facts);
    /* An outdated forecast can be used only if its age is shown, which it is for a slow one. */
    if (report->forecast == FORECAST_DUE && report->forecast_s < FORECAST_SLOW_S &&
        report->forecast_problem[0] == '\0')
        SAY(report->forecast_problem, SERVICES_PROBE_LATE " Try a longer --timeout.");
}

static void ask_for_status(struct facts *facts)
{
    struct services_report *report = &facts->services;
    int64_t wait_s = MAX(FORECAST_SLOW_S, (int64_t)(facts->timeout_ms / 1000));

    if (report->forecast == FORECAST_CURRENT)
        return;
    if (report->forecast_s >= wait_s)
        ask_without_waiting(facts);
    else if (!request(facts, "failure", (uint64_t)wait_s * 1000))
        report->forecast_s = wait_s; /* the forecast has become slow */
}

void gather_forecast(struct facts *facts, enum gather_depth depth, bool may_wait)
{
    if (facts->services.forecast == FORECAST_NONE || depth < GATHER_HOST)
        return;
    if (facts->core.own_id != 0)
        export_node_id("QUORATE_NODE_ID", facts->core.own_id);
    if (depth == GATHER_SHUTDOWN)
        ask_for_shutdown(facts);
    else if (!facts->core.quorate)
        return;
    else if (may_wait && facts->services.is_cached)
        ask_late_probe(facts);
    else if (depth == GATHER_THOROUGH)
        ask_for_doctor(facts);
    else if (may_wait)
        ask_for_status(facts);
    else
        ask_without_waiting(facts);
}
