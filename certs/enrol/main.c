/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-qnetd-enrol, which the arbiter starts when a node wants to enrol. It receives connections over
 * descriptor 3, and serves each in a short-lived process at the lowest priority. That isolates the process
 * that votes from whatever an enrolling client does.
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "certs/enrol/handover.h"
#include "certs/enrol/invitations.h"
#include "certs/enrol/serve.h"
#include "certs/store/daemon_options.h"
#include "common/base/log_budget.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/options.h"

#define PROGRAM "corosync-qnetd-enrol"
#define CHANNEL 3
#define TICK_MS 1000

/*
 * The limits on concurrent child processes, in total and per source address. A flood from a few addresses
 * thus leaves room for others.
 */
#define PLACES 24
#define PLACES_PER_ORIGIN 2
/* A hard limit on the life of each process. */
#define LIFE_S 20
/*
 * A slot stays empty for this long after it has served an unauthenticated client. That keeps anybody from
 * overloading the machine by making us start processes.
 */
#define PENALTY_MS 3000
/*
 * Authenticated clients may make a burst of connections, and then one per second. Beyond that, their slots
 * get PENALTY_MS too. Each connection is logged, so they could otherwise flood the log.
 */
#define MEMBERS_BURST 100
#define MEMBERS_REFILL_MS 1000
/* The program exits after this many ticks without a connection. */
#define IDLE_TICKS 60

struct place {
    pid_t pid; /* 0 if no process runs in this slot */
    uint32_t origin;
    uint64_t until_ms; /* the slot may not be reused before this time */
};

struct enrol_options {
    struct log_config log;
    const char *database, *files;
};

static bool is_socket(int fd)
{
    struct stat st;

    return fstat(fd, &st) == 0 && S_ISSOCK(st.st_mode);
}

static void give_way_to_the_arbiter(void)
{
    /*
     * Lower the priority only a little: this parent process does little work, but must keep up with a flood.
     */
    (void)setpriority(PRIO_PROCESS, 0, 5);
    (void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    (void)prctl(PR_SET_DUMPABLE, 0);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    signal(SIGCHLD, SIG_DFL);
    umask(077);
}

/*
 * Reaps finished child processes. If the client was unauthenticated or over the rate limit, its slot is
 * blocked for PENALTY_MS.
 */
static void collect(struct place places[PLACES])
{
    static struct log_budget members;
    uint64_t now_ms = clock_monotonic_ms(), left_out;
    int status = 0;

    for (struct place *place = places; place < places + PLACES; place++) {
        if (place->pid > 0 && waitpid(place->pid, &status, WNOHANG) != 0) {
            bool is_free = status == EXIT_SUCCESS &&
                           log_budget_take(&members, MEMBERS_BURST, MEMBERS_REFILL_MS, now_ms, &left_out);

            place->pid = 0;
            place->until_ms = is_free ? 0 : now_ms + PENALTY_MS;
        }
    }
}

/* Returns a free slot, or NULL if there is none or this origin already has PLACES_PER_ORIGIN slots. */
static struct place *find_place(struct place places[PLACES], uint32_t origin, uint64_t now_ms)
{
    struct place *found = NULL;
    unsigned taken = 0;

    for (unsigned i = 0; i < PLACES; i++) {
        struct place *place = &places[i];

        if (place->pid == 0 && now_ms >= place->until_ms)
            found = place;
        else
            taken += place->origin == origin;
    }
    return taken < PLACES_PER_ORIGIN ? found : NULL;
}

/*
 * Serves a connection in a child process, and closes `fd` in the parent. Returns false if no slot is free, or
 * the fork fails.
 */
static bool admit(struct place places[PLACES], struct serve_setting *setting, const struct handover *from,
                  int fd)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct place *place = find_place(places, from->origin, now_ms);
    pid_t pid = place == NULL ? -1 : fork();

    if (pid == 0) {
        bool known;

        (void)setpriority(PRIO_PROCESS, 0, 19);
        alarm(LIFE_S);
        close(CHANNEL);
        setting->peer = from->peer;
        known = serve_node(setting, fd);
        log_close();
        _exit(known ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    close(fd);
    if (pid > 0)
        *place = (struct place){.pid = pid, .origin = from->origin};
    return pid > 0;
}

static void run(struct serve_setting *setting)
{
    struct place places[PLACES] = {{.pid = 0}};
    struct pollfd interest = {.fd = CHANNEL, .events = POLLIN};
    unsigned refused = 0;
    uint64_t told_ms = 0;
    struct handover from;
    enum q_err err = Q_OK;
    int fd;

    for (unsigned idle = 0; err != Q_ERR_CLOSED && idle < IDLE_TICKS; idle++) {
        (void)poll(&interest, 1, TICK_MS);
        for (collect(places); (err = handover_receive(CHANNEL, &from, &fd)) == Q_OK; collect(places)) {
            refused += !admit(places, setting, &from, fd);
            idle = 0;
        }
        if (refused > 0 && clock_monotonic_ms() - told_ms >= TICK_MS) {
            log_line(
                LOG_WARNING,
                "Enrolment: %u connections refused: too many at once, or from one address (the last one: %s)",
                refused, from.peer);
            told_ms = clock_monotonic_ms();
            refused = 0;
        }
        log_flush();
    }
}

int main(int argc, char **argv)
{
    struct enrol_options call = {.log = {.ident = PROGRAM}};
    struct serve_setting setting = {.invitations = INVITATIONS_DIR};
    const struct option_row rows[] = {
        {'f', .flag = &call.log.foreground}, {'d', .count = &call.log.debug_count},
        {'n', .text = &call.database},       {'p', .text = &call.files},
        {'s', .text = &setting.socket},      {0},
    };
    struct q_failure why;

    if (options_parse(rows, argc, argv, &why) != Q_OK || optind != argc ||
        (call.database == NULL) == (call.files == NULL) || !is_socket(CHANNEL)) {
        fprintf(stderr, PROGRAM " is started by corosync-qnetd when a node enrols. See corosync-qnetd(8).\n");
        return EXIT_FAILURE;
    }
    give_way_to_the_arbiter();
    setting.place = call.database != NULL ? (struct certs_place){CERTS_NSS, call.database}
                                          : (struct certs_place){CERTS_PEM, call.files};
    if (!daemon_options_nicknames_of(getppid(), &setting.nicknames))
        daemon_options_nicknames(&setting.nicknames);
    log_open(&call.log);
    run(&setting);
    log_close();
    return EXIT_SUCCESS;
}
