/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reports stalls of the whole machine, or of its programs of ordinary priority. The lab starts one witness
 * per scenario, and stalls.py evaluates the output.
 *
 * Two threads sleep briefly in a loop and report each sleep that took too long. One has ordinary priority,
 * like most programs under test. The other uses SCHED_DEADLINE, which outranks every real-time priority, so
 * it is late only if the whole machine was stopped. Real-time priority would not do: the cores under test
 * have the highest one, and a spinning core would look like a paused machine. Without permission to use
 * SCHED_DEADLINE, stalls of the machine are not reported.
 *
 * Each line is "<ns> <machine|programs> <ms>", where <ns> is the monotonic time at the end of the stall.
 */
#include <inttypes.h>
#include <pthread.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SLEEP_NS 20000000L
#define TOO_LONG_NS 60000000U
/*
 * The CPU time reserved for the deadline thread in each period. It is far more than the thread needs, yet
 * small enough for many witnesses to run at once.
 */
#define RUN_NS 400000U

/*
 * The value of SCHED_DEADLINE for sched_setattr(2), for which Debian 12 has neither a wrapper nor a usable
 * header.
 */
#define POLICY_DEADLINE 6

struct sched_attributes {
    uint32_t size;
    uint32_t policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime_ns;
    uint64_t deadline_ns;
    uint64_t period_ns;
};

static uint64_t now_ns(void)
{
    struct timespec ts;

    clock_gettime(CLOCK_MONOTONIC, &ts);
    return (uint64_t)ts.tv_sec * 1000000000U + (uint64_t)ts.tv_nsec;
}

/* Sleeps briefly in an endless loop, and reports each sleep that took too long. */
static void watch(const char *who)
{
    const struct timespec pause = {.tv_nsec = SLEEP_NS};

    for (;;) {
        uint64_t start_ns = now_ns(), end_ns;

        nanosleep(&pause, NULL);
        end_ns = now_ns();
        if (end_ns - start_ns > TOO_LONG_NS) {
            printf("%" PRIu64 " %s %" PRIu64 "\n", end_ns, who, (end_ns - start_ns) / 1000000U);
            if (fflush(stdout) != 0) {
                exit(1);
            }
        }
    }
}

static void *witness_of_machine(void *context)
{
    struct sched_attributes deadline = {.size = sizeof(deadline),
                                        .policy = POLICY_DEADLINE,
                                        .runtime_ns = RUN_NS,
                                        .deadline_ns = SLEEP_NS,
                                        .period_ns = SLEEP_NS};

    (void)context;
    if (syscall(SYS_sched_setattr, 0, &deadline, 0) != 0) {
        return NULL;
    }
    watch("machine");
    return NULL;
}

int main(void)
{
    pthread_t thread;

    if (pthread_create(&thread, NULL, witness_of_machine, NULL) != 0) {
        return 1;
    }
    watch("programs");
}
