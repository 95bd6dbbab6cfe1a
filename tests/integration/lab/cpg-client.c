/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A member of a process group that sends to its group and logs what it receives, in the order in which it
 * receives it, so that the order can be compared between nodes (cpg.py). The lab starts one or more per node
 * and reads their logs. It reconnects when the core goes away, so that one log covers a node's whole life.
 *
 *   cpg-client GROUP SIZE_MAX INTERVAL_US [SEED [PACE]]
 *
 * SIGUSR1: send, one message per interval, of sizes between 24 bytes and SIZE_MAX: equally many of each power
 * of two up to 16 KiB, few beyond, and some at the edges of what libcpg sends in one piece.
 * It also sends whenever it has received something, which keeps the ring as busy as it can be. With PACE it
 * sends only that many messages per interval instead.
 * SIGHUP: send a burst of 64 KiB messages until the core refuses them for half a second.
 * SIGUSR2: stop sending and print "quiet". SIGTERM: leave the group cleanly and exit.
 *
 * Lines:
 *   ready                                        the signal handlers are installed
 *   up <node>:<pid>                              connected, and the join has been asked for
 *   change <group's members> left <..> joined <..>    with reasons, as 1:10/3; "-" for none
 *   ring <node>.<seq> <members>
 *   message <node>:<pid> <number> <size>          or "damaged" instead of the size
 *   sent <number> <size>
 *   burst <count>                                the number of messages accepted
 *   quiet                                        nothing is sent any more
 *   error <call> <cs_error>                      except "try again" and a lost connection
 *   down                                         the core has exited
 *   left                                         left the group cleanly; follows the last change
 */
#define _GNU_SOURCE /* ppoll */

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <corosync/corotypes.h>
#include <corosync/cpg.h>

#define RETRY_INTERVAL_MS 20
#define BURST_SIZE 65536
#define BURST_REFUSALS 25
/*
 * The longest burst, which is more than a core can queue. Without a limit, a burst on a healthy ring would
 * never end.
 */
#define BURST_COUNT_MAX 96

struct message {
    uint32_t node;
    uint32_t pid;
    uint32_t number;
    uint32_t size;
    uint64_t seed;
};

static volatile sig_atomic_t talking;
static volatile sig_atomic_t hushed; /* "quiet" has yet to be printed */
static volatile sig_atomic_t ending;
static volatile sig_atomic_t burst_wanted;
static uint32_t pace;
static struct cpg_name group;
static uint32_t own_node;
static bool is_member;
static uint32_t size_max;
static uint32_t next_number;
static uint64_t random_state;
static uint8_t *buffer;

static void say(const char *format, ...) __attribute__((format(printf, 1, 2)));

static void say(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    printf("\n");
    if (fflush(stdout) != 0)
        exit(1);
}

static void pause_ms(long duration_ms)
{
    const struct timespec pause = {.tv_nsec = duration_ms * 1000000L};

    nanosleep(&pause, NULL);
}

static uint64_t next_random(uint64_t *state)
{
    *state ^= *state << 13;
    *state ^= *state >> 7;
    *state ^= *state << 17;
    return *state;
}

/* Fills `bytes` with the payload that follows the header of a message with this seed. */
static void fill(uint8_t *bytes, size_t size, uint64_t seed)
{
    size_t at = 0;

    seed |= 1;
    for (; at + 8 <= size; at += 8) {
        uint64_t word = next_random(&seed);

        memcpy(bytes + at, &word, 8);
    }
    memset(bytes + at, 0x5A, size - at);
}

static bool is_whole(const uint8_t *bytes, size_t size, uint64_t seed)
{
    seed |= 1;
    while (size >= 8) {
        uint64_t word = next_random(&seed);

        if (memcmp(bytes, &word, 8) != 0)
            return false;
        bytes += 8;
        size -= 8;
    }
    for (; size > 0; size--)
        if (*bytes++ != 0x5A)
            return false;
    return true;
}

/* ---- what we receive ----------------------------------------------------------------------------------- */

static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t node, uint32_t pid,
                       void *bytes, size_t size)
{
    struct message head;

    (void)handle;
    memset(&head, 0, sizeof(head));
    if (size >= sizeof(head))
        memcpy(&head, bytes, sizeof(head));
    if (size < sizeof(head) || head.size != size || head.node != node || head.pid != pid ||
        name->length != group.length || memcmp(name->value, group.value, group.length) != 0 ||
        !is_whole((uint8_t *)bytes + sizeof(head), size - sizeof(head), head.seed))
        say("message %" PRIu32 ":%" PRIu32 " %" PRIu32 " damaged", node, pid, head.number);
    else
        say("message %" PRIu32 ":%" PRIu32 " %" PRIu32 " %zu", node, pid, head.number, size);
}

static void say_list(const char *what, const struct cpg_address *list, size_t count, bool with_reason)
{
    printf("%s", what);
    if (count == 0)
        printf(" -");
    for (size_t i = 0; i < count; i++) {
        printf("%s%" PRIu32 ":%" PRIu32, i == 0 ? " " : ",", list[i].nodeid, list[i].pid);
        if (with_reason)
            printf("/%" PRIu32, list[i].reason);
    }
}

static bool is_own(const struct cpg_address *list, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (list[i].nodeid == own_node && list[i].pid == (uint32_t)getpid())
            return true;
    return false;
}

static void on_change(cpg_handle_t handle, const struct cpg_name *name, const struct cpg_address *members,
                      size_t member_count, const struct cpg_address *left, size_t left_count,
                      const struct cpg_address *joined, size_t joined_count)
{
    (void)handle;
    (void)name;
    say_list("change", members, member_count, false);
    say_list(" left", left, left_count, true);
    say_list(" joined", joined, joined_count, true);
    say("%s", "");
    is_member = is_own(members, member_count);
}

static void on_ring(cpg_handle_t handle, struct cpg_ring_id ring, uint32_t count, const uint32_t *members)
{
    (void)handle;
    printf("ring %" PRIu32 ".%" PRIu64, ring.nodeid, ring.seq);
    for (uint32_t i = 0; i < count; i++)
        printf("%s%" PRIu32, i == 0 ? " " : ",", members[i]);
    say("%s", "");
}

/* ---- what we do ---------------------------------------------------------------------------------------- */

static bool has_gone(cs_error_t error)
{
    return error == CS_ERR_LIBRARY || error == CS_ERR_BAD_HANDLE;
}

static void tell_error(const char *call, cs_error_t error)
{
    if (error != CS_OK && error != CS_ERR_TRY_AGAIN)
        say("error %s %d", call, (int)error);
}

static bool is_alive(const char *call, cs_error_t error)
{
    if (has_gone(error))
        return false;
    tell_error(call, error);
    return true;
}

/* The largest message that libcpg sends without fragmenting it. */
#define ONE_PIECE_MAX 1047552

/* Most message sizes fit in this many bits. */
#define MOST_BITS 14

static uint32_t choose_size(void)
{
    static const uint32_t edges[] = {ONE_PIECE_MAX, ONE_PIECE_MAX + 1, UINT32_MAX, sizeof(struct message)};
    uint64_t chance = next_random(&random_state);
    unsigned bits_max = 32 - (unsigned)__builtin_clz(size_max);
    uint64_t size;

    if ((chance >> 32) % 32 != 0 && bits_max > MOST_BITS)
        bits_max = MOST_BITS;
    size = next_random(&random_state) & ((UINT64_C(1) << (5 + chance % (bits_max - 4))) - 1);
    if ((chance >> 40) % 64 == 0)
        size = edges[(chance >> 48) % 4];
    if (size > size_max)
        size = size_max;
    return size < sizeof(struct message) ? sizeof(struct message) : (uint32_t)size;
}

/*
 * The error from sending a fragmented message, held back until the next send shows that the core is still
 * alive. If the core exits in the middle of such a message, libcpg 3.1.7 returns an uninitialized value.
 */
static cs_error_t doubtful = CS_OK;

static bool talk(cpg_handle_t handle, uint32_t size)
{
    struct message head = {own_node, (uint32_t)getpid(), next_number, size, next_random(&random_state)};
    struct iovec parts[2] = {{.iov_base = &head, .iov_len = sizeof(head)}, {.iov_base = buffer}};
    cs_error_t error, before = doubtful;

    parts[1].iov_len = head.size - sizeof(head);
    fill(buffer, parts[1].iov_len, head.seed);
    error = cpg_mcast_joined(handle, CPG_TYPE_AGREED, parts, 2);
    doubtful = CS_OK;
    if (has_gone(error))
        return false;
    tell_error("mcast", before);
    if (error == CS_OK) {
        say("sent %" PRIu32 " %" PRIu32, head.number, head.size);
        next_number++;
    } else if (head.size <= ONE_PIECE_MAX) {
        tell_error("mcast", error);
    } else if (error != CS_ERR_INTERRUPT) { /* expected if the group changes in mid-message */
        doubtful = error;
    }
    return true;
}

/*
 * Sends at multiples of the interval on the clock, so that all clients of the machine send together and the
 * token can rest in between. A token that never rests costs half a processor per ring.
 */
static bool talk_at_pace(cpg_handle_t handle, long interval_ns, struct timespec *until_next)
{
    static int64_t last_turn;
    struct timespec now;
    int64_t now_ns;
    bool alive = true;

    clock_gettime(CLOCK_MONOTONIC, &now);
    now_ns = (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
    for (uint32_t i = 0; alive && i < pace && now_ns / interval_ns != last_turn; i++)
        alive = talk(handle, choose_size());
    last_turn = now_ns / interval_ns;
    until_next->tv_nsec = (long)(interval_ns - now_ns % interval_ns);
    return alive;
}

/*
 * Sends large messages until the core refuses BURST_REFUSALS in a row or has accepted BURST_COUNT_MAX. A
 * single refusal does not prove a full queue, since we may just be sending faster than the core reads.
 * Returns false if the core has gone.
 */
static bool burst(cpg_handle_t handle)
{
    uint32_t first = next_number;
    unsigned refusals = 0;
    bool alive = true;

    burst_wanted = 0;
    while (alive && refusals < BURST_REFUSALS && next_number - first < BURST_COUNT_MAX) {
        uint32_t before = next_number;

        alive = talk(handle, BURST_SIZE) && is_alive("dispatch", cpg_dispatch(handle, CS_DISPATCH_ALL));
        refusals = next_number == before ? refusals + 1 : 0;
        if (refusals > 0)
            pause_ms(RETRY_INTERVAL_MS);
    }
    say("burst %" PRIu32, next_number - first);
    return alive;
}

static bool join(cpg_handle_t handle)
{
    cs_error_t error;

    if (cpg_local_get(handle, &own_node) != CS_OK)
        return false;
    while ((error = cpg_join(handle, &group)) == CS_ERR_TRY_AGAIN)
        pause_ms(RETRY_INTERVAL_MS);
    if (error != CS_OK)
        return is_alive("join", error) && false;
    say("up %" PRIu32 ":%ld", own_node, (long)getpid());
    return true;
}

static void leave(cpg_handle_t handle, int fd)
{
    struct pollfd pfd = {.fd = fd, .events = POLLIN};
    cs_error_t error;

    while ((error = cpg_leave(handle, &group)) == CS_ERR_TRY_AGAIN)
        pause_ms(RETRY_INTERVAL_MS);
    if (!is_alive("leave", error))
        return;
    while (is_member && poll(&pfd, 1, 10000) > 0 &&
           is_alive("dispatch", cpg_dispatch(handle, CS_DISPATCH_ALL)))
        ;
    if (!is_member)
        say("left");
}

static void say_if_hushed(void)
{
    if (hushed)
        say("quiet");
    hushed = 0;
}

static void follow(cpg_handle_t handle, const struct timespec *interval, const sigset_t *waiting_mask)
{
    struct pollfd pfd = {.events = POLLIN};
    struct timespec timeout = *interval;
    bool alive = cpg_fd_get(handle, &pfd.fd) == CS_OK && join(handle);

    is_member = false;
    doubtful = CS_OK;
    while (alive && !ending) {
        bool talks = talking && is_member;
        int ready = ppoll(&pfd, 1, talks ? &timeout : NULL, waiting_mask);

        if (ready > 0)
            alive = is_alive("dispatch", cpg_dispatch(handle, CS_DISPATCH_ALL));
        if (alive && talks && ready >= 0)
            alive =
                pace > 0 ? talk_at_pace(handle, interval->tv_nsec, &timeout) : talk(handle, choose_size());
        if (alive && is_member && burst_wanted)
            alive = burst(handle);
        say_if_hushed();
    }
    if (alive && is_member)
        leave(handle, pfd.fd);
    if (!ending)
        say("down");
}

static void on_signal(int number)
{
    if (number == SIGTERM)
        ending = 1;
    else if (number == SIGHUP)
        burst_wanted = 1;
    else
        talking = number == SIGUSR1;
    hushed = number == SIGUSR2;
}

int main(int argc, char **argv)
{
    cpg_model_v1_data_t model = {.model = CPG_MODEL_V1,
                                 .cpg_deliver_fn = on_message,
                                 .cpg_confchg_fn = on_change,
                                 .cpg_totem_confchg_fn = on_ring,
                                 .flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF};
    struct sigaction action = {.sa_handler = on_signal};
    struct timespec interval;
    sigset_t signals;
    sigset_t waiting_mask;

    if (argc < 4 || strlen(argv[1]) > CPG_MAX_NAME_LENGTH)
        return 2;
    group.length = (uint32_t)strlen(argv[1]);
    memcpy(group.value, argv[1], group.length);
    size_max = (uint32_t)strtoul(argv[2], NULL, 10);
    interval.tv_sec = 0;
    interval.tv_nsec = 1000 * strtol(argv[3], NULL, 10);
    random_state = (argc > 4 ? strtoull(argv[4], NULL, 10) : (uint64_t)getpid()) * 2654435761u | 1;
    pace = argc > 5 ? (uint32_t)strtoul(argv[5], NULL, 10) : 0;
    buffer = malloc(size_max > BURST_SIZE ? size_max : BURST_SIZE);
    if (buffer == NULL || size_max < 2 * sizeof(struct message))
        return 2;
    /* Block the signals, so that they are delivered only inside ppoll(). */
    sigemptyset(&signals);
    sigaddset(&signals, SIGUSR1);
    sigaddset(&signals, SIGUSR2);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, &waiting_mask);
    sigaction(SIGUSR1, &action, NULL);
    sigaction(SIGUSR2, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    say("ready");
    while (!ending) {
        cpg_handle_t handle;

        if (cpg_model_initialize(&handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, NULL) == CS_OK) {
            follow(handle, &interval, &waiting_mask);
            cpg_finalize(handle);
        } else {
            const struct timespec pause = {.tv_nsec = RETRY_INTERVAL_MS * 1000000L};

            ppoll(NULL, 0, &pause, &waiting_mask);
            say_if_hushed();
        }
    }
    return 0;
}
