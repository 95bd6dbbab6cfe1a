/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/gather/gather.h"

#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "certs/enrol/ask.h"
#include "certs/store/node_store.h"
#include "certs/tools/connect_test.h"
#include "common/base/array.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "common/os/clock.h"
#include "common/os/kept_text.h"
#include "quorate/child.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/words/words.h"

#define CONNECT_TEST_MS 3000
#define GREETING_MS 1500
/* How long to listen on a link that is down. With the default token timeout, this covers several pings. */
#define LISTEN_MS 2000
#define COLLECT_MS 100
#define CERTIFICATE_S 60
#define EXAMINE_MS 60000
#define STALE_MS 120000 /* older results from the background are not used */
/* After a problem, the examination is repeated sooner, so that a repair is noticed quickly. */
#define EXAMINE_AGAIN_MS 10000

/* What one worker process runs. Exactly one of the two functions is set. */
struct task {
    void (*fast)(struct facts *facts);
    slow_gatherer *slow;
};

/* ---- testing the connection to the arbiter ---- */

/*
 * Asks Quorate's arbiter for its time, and for why it refuses our certificate. This runs in a child, so the
 * pointers in the returned struct ask_answer are not valid in the caller.
 */
static enum q_err ask_time_and_refusal(const void *context, struct q_buf *out, struct q_failure *why)
{
    const struct connect_test_params *params = context;
    struct certs_identity identity;
    const struct exchange_side side = {.own = &identity, .any_time = true};
    struct ask_answer answer;
    enum q_err err = certs_node_load(params->place, &identity, why);

    if (err == Q_OK)
        err = ask_arbiter(params->host, params->port, &side, &(struct q_buf){0}, &answer, why);
    if (err == Q_OK)
        q_buf_append(out, &answer, sizeof(answer));
    return err;
}

static void note_time_and_refusal(const struct connect_test_params *params, struct examination_facts *found)
{
    struct ask_answer answer;
    struct q_buf out = {0};

    if (child_call(ask_time_and_refusal, params, &out, NULL) == Q_OK && out.size == sizeof(answer)) {
        int64_t ahead_s;

        memcpy(&answer, q_buf_bytes(&out), sizeof(answer));
        ahead_s = (answer.arbiter_ms - answer.after_ms) / 1000;
        if (llabs(ahead_s) > llabs(found->tested.ahead_s))
            found->tested.ahead_s = ahead_s;
        if (answer.outcome == ASK_REFUSED) {
            found->connect_test.has_passed = false;
            SAY(found->connect_test.why, "%sThe arbiter says: %.512s.",
                found->connect_test.why[0] != '\0' ? " " : "", answer.reason);
        }
    }
    q_buf_fini(&out);
}

static void test_one_host(const struct facts *facts, struct examination_facts *found)
{
    const struct config_file_facts *conf = facts_conf(facts);
    /* Copy the name, because the memory of `facts` is not mapped in a child process. */
    const char *host = kept_text("%s", found->connect_test.host);
    const char *port_text = conf->value[CONF_DEVICE_PORT];
    struct certs_place place;
    struct connect_test_params params = {.place = &place,
                                         .cluster_name = conf->value[CONF_CLUSTER_NAME],
                                         .host = host,
                                         .is_brief = !facts->is_thorough,
                                         .without_tls = facts_tls_is_off(facts)};
    struct connect_test_result result;
    struct q_failure why;
    enum q_err err;
    uint64_t port = ARBITER_PORT_DEFAULT;

    if (facts_explain_blank(host, found->connect_test.why, sizeof(found->connect_test.why))) {
        found->connect_test.obstacle = OBSTACLE_NAME;
        return;
    }
    if (port_text[0] != '\0' && !text_parse_number(port_text, 1, UINT16_MAX, &port)) {
        SAY(found->connect_test.why, "\"%s\" is not a port (1 to 65535).", port_text);
        return;
    }
    params.port = (uint16_t)port;
    snprintf(found->connect_test.why, sizeof(found->connect_test.why),
             "The connection to %s, port %u, timed out. The host may be off, or the cause may be DNS, a "
             "firewall, or a line that is slow or loses large packets.",
             host, (unsigned)params.port);
    found->connect_test.obstacle = OBSTACLE_NETWORK;
    certs_place_choose(false, CERTS_NODE_NSS, CERTS_NODE_PEM, &place);
    err = connect_test_run(&params, &result, &why);
    found->connect_test.has_passed = err == Q_OK;
    found->connect_test.obstacle = result.obstacle;
    found->connect_test.why[0] = '\0';
    if (err != Q_OK)
        SAY(found->connect_test.why, "%s", why.text);
    if (result.arbiter_not_after != 0 &&
        (found->tested.not_after == 0 || result.arbiter_not_after < found->tested.not_after))
        found->tested.not_after = result.arbiter_not_after;
    if (result.step >= CONNECT_TEST_HANDSHAKE && facts->is_thorough)
        note_time_and_refusal(&params, found);
}

/* ---- processes that cannot be killed ---- */

#define EXIT_MS 200
/* A gatherer is not started again while this many of its processes are stuck. */
#define STUCK_MAX 4

/*
 * The killed processes that still have to be reaped. SIGKILL does not end a process while it waits for a hung
 * disk or FUSE daemon.
 */
static struct {
    pid_t pid; /* 0 if the slot is free */
    struct task task;
} stuck[16 * STUCK_MAX];

static void kill_worker(pid_t pid, struct task task)
{
    uint64_t end_ms = clock_monotonic_ms() + EXIT_MS;

    kill(pid, SIGKILL);
    do {
        if (waitpid(pid, NULL, WNOHANG) != 0)
            return;
        (void)poll(NULL, 0, 1);
    } while (clock_monotonic_ms() < end_ms);
    for (size_t i = 0; i < ARRAY_COUNT(stuck); i++) {
        if (stuck[i].pid == 0) {
            stuck[i].pid = pid;
            stuck[i].task = task;
            return;
        }
    }
}

/* Reaps stuck processes that have exited. Returns true if `task` has too many left to start another. */
static bool is_stuck(struct task task)
{
    unsigned count = 0;

    for (size_t i = 0; i < ARRAY_COUNT(stuck); i++) {
        if (stuck[i].pid != 0 && waitpid(stuck[i].pid, NULL, WNOHANG) != 0)
            stuck[i].pid = 0;
        count += stuck[i].pid != 0 && stuck[i].task.fast == task.fast && stuck[i].task.slow == task.slow;
    }
    return count >= STUCK_MAX;
}

/* ---- running gatherers in parallel ---- */

#define GATHERERS_MAX 4

/*
 * Allocates the facts in shared memory that only the children of fork_sharing() inherit. Other children must
 * not have access, because they may switch to another user (see stores.c).
 */
static struct facts *share_facts(void)
{
    void *memory =
        mmap(NULL, sizeof(struct facts), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    return memory == MAP_FAILED || madvise(memory, sizeof(struct facts), MADV_DONTFORK) != 0 ? NULL : memory;
}

static pid_t fork_sharing(struct facts *facts)
{
    pid_t child = madvise(facts, sizeof(*facts), MADV_DOFORK) == 0 ? fork() : -1;

    (void)madvise(facts, sizeof(*facts), MADV_DONTFORK);
    return child;
}

/* A set of gatherer processes. Each holds the write end of a pipe, so `all_ended` gets EOF when all exit. */
struct workers {
    pid_t children[GATHERERS_MAX];
    struct task tasks[GATHERERS_MAX];
    size_t count, skipped;
    int all_ended;
};

/* Waits until `end_ms`, and kills the remaining workers. Returns false if any was killed or never started. */
static bool finish(struct workers *workers, uint64_t end_ms)
{
    bool has_ended = clock_poll_until(workers->all_ended, POLLIN, MAX(end_ms, clock_monotonic_ms() + 2));

    close(workers->all_ended);
    for (size_t i = 0; i < workers->count; i++)
        kill_worker(workers->children[i], workers->tasks[i]);
    return has_ended && workers->skipped == 0;
}

/*
 * Starts a process for each gatherer that is not stuck. On failure, kills those started, and returns false.
 */
static bool start(struct workers *workers, const struct task tasks[], size_t count, struct facts *facts)
{
    int ends[2];

    *workers = (struct workers){.all_ended = -1};
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    workers->all_ended = ends[0];
    for (size_t i = 0; i < count; i++) {
        pid_t child;

        if (is_stuck(tasks[i])) {
            /* Report a timeout, because an empty report would mean that there is no resource manager. */
            if (tasks[i].fast == gather_recent_services)
                SAY(facts->services.problem, SERVICES_PROBE_LATE);
            workers->skipped++;
            continue;
        }
        child = fork_sharing(facts);
        if (child < 0)
            break;
        if (child == 0) {
            if (tasks[i].fast != NULL)
                tasks[i].fast(facts);
            else
                tasks[i].slow(facts, &facts->examination);
            _exit(0);
        }
        workers->tasks[workers->count] = tasks[i];
        workers->children[workers->count++] = child;
    }
    close(ends[1]);
    if (workers->count + workers->skipped == count)
        return true;
    (void)finish(workers, 0);
    *workers = (struct workers){.all_ended = -1};
    return false;
}

/* Starts slow gatherers as start() does. They fill in facts->examination, which is in shared memory. */
static bool start_slow(struct workers *workers, slow_gatherer *const gatherers[], size_t count,
                       const struct facts *facts)
{
    struct task tasks[GATHERERS_MAX] = {0};

    for (size_t i = 0; i < count; i++)
        tasks[i].slow = gatherers[i];
    return start(workers, tasks, count, (struct facts *)(uintptr_t)facts);
}

/* ---- corosync ---- */

/*
 * The process that queries corosync. It keeps running between calls of gather(), so its connections stay
 * open. It is replaced if it hangs, which happens when corosync hangs.
 */
static struct {
    pid_t pid;
    /* A socket to the process. We send one byte to start a query, and it sends one back when it is done. */
    int channel;
    /* Shared memory, in which the process fills in `core`. */
    struct facts *facts;
} core_caller = {.channel = -1};

static void answer_for_ever(int channel)
{
    uint8_t byte;

    while (read(channel, &byte, 1) == 1) {
        if (gather_wants_node())
            gather_core(core_caller.facts);
        else
            core_caller.facts->core.state = SOURCE_ABSENT;
        if (write(channel, &byte, 1) != 1)
            break;
    }
    _exit(0);
}

static void stop_core_caller(void)
{
    if (core_caller.pid > 0)
        kill_worker(core_caller.pid, (struct task){.fast = gather_core});
    close(core_caller.channel);
    core_caller.channel = -1;
    core_caller.pid = 0;
}

static bool ask_core(void)
{
    int ends[2];

    /*
     * An idle process sends nothing. If the socket is readable, it has died or left an old answer: replace
     * it.
     */
    if (poll(&(struct pollfd){.fd = core_caller.channel, .events = POLLIN}, 1, 0) > 0)
        stop_core_caller();
    if (core_caller.facts == NULL)
        core_caller.facts = share_facts();
    if (core_caller.channel < 0 && core_caller.facts != NULL &&
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0) {
        core_caller.pid = fork_sharing(core_caller.facts);
        if (core_caller.pid == 0) {
            close(ends[0]);
            answer_for_ever(ends[1]);
        }
        close(ends[1]);
        core_caller.channel = ends[0];
    }
    return core_caller.channel >= 0 && core_caller.pid > 0 && write(core_caller.channel, "", 1) == 1;
}

void gather_stop(void)
{
    stop_core_caller();
    if (core_caller.facts != NULL)
        munmap(core_caller.facts, sizeof(*core_caller.facts));
    core_caller.facts = NULL;
}

static void hear_core(struct core_facts *core, uint64_t end_ms)
{
    uint8_t byte;

    if (clock_poll_until(core_caller.channel, POLLIN, end_ms) && read(core_caller.channel, &byte, 1) == 1)
        *core = core_caller.facts->core;
    else
        stop_core_caller();
}

/* Finds links that are down in one direction only, by checking after a pause whether pings still arrive. */
static void listen_again(struct facts *facts)
{
    static struct core_facts later; /* static because it is large */
    bool any_down = false;

    for (uint32_t i = 0; i < facts->core.node_count * FACTS_LINKS_MAX; i++) {
        const struct link_facts *link = &facts->core.nodes[i / FACTS_LINKS_MAX].links[i % FACTS_LINKS_MAX];

        any_down = any_down || (link->known && !link->up);
    }
    if (!any_down)
        return;
    (void)poll(NULL, 0, LISTEN_MS);
    if (!ask_core())
        return;
    hear_core(&later, clock_monotonic_ms() + facts->timeout_ms);
    for (uint32_t i = 0; i < facts->core.node_count && i < later.node_count; i++) {
        for (int k = 0; k < FACTS_LINKS_MAX; k++) {
            struct link_facts *link = &facts->core.nodes[i].links[k];
            const struct link_facts *after = &later.nodes[i].links[k];

            link->is_one_way = !link->up && !after->up && after->pings_heard > link->pings_heard;
        }
    }
}

/* ---- testing each address of the arbiter ---- */

/* Tests each configured arbiter host in its own process, so that a silent host does not hide the others. */
static bool test_each_host(const struct facts *facts, struct examination_facts *found)
{
    const char *hosts = facts_conf(facts)->value[CONF_DEVICE_HOST];
    char host[FACTS_TEXT_SIZE], *failures = found->tested.failures;
    struct connect_test_facts first = {0};
    struct workers workers;

    if ((geteuid() != 0 && !facts->certificate.known) || gather_device_has_own_store())
        return true;
    while (device_next_host(&hosts, host, sizeof(host))) {
        found->connect_test = (struct connect_test_facts){0};
        SAY(found->connect_test.host, "%s", host);
        if (!start_slow(&workers, (slow_gatherer *const[]){test_one_host}, 1, facts))
            return false;
        /* Wait longer if the device is connected, because silence then more likely means a busy machine. */
        finish(&workers,
               clock_monotonic_ms() + CONNECT_TEST_MS + (facts->device.connected ? facts->timeout_ms : 0));
        if (found->connect_test.why[0] != '\0')
            words_add(failures, FACTS_WHY_SIZE, "%s%s: %s", failures[0] != '\0' ? " " : "", host,
                      found->connect_test.why);
        if (first.host[0] == '\0')
            first = found->connect_test;
    }
    found->connect_test = first;
    return true;
}

/* The index in tested.candidates of the address that the next child process contacts. */
static size_t candidate_at;

static void greet_candidate(const struct facts *facts, struct examination_facts *found)
{
    struct candidate_facts *candidate = &found->tested.candidates[candidate_at];
    const struct config_file_facts *conf = facts_conf(facts);
    int port = atoi(conf->value[CONF_DEVICE_PORT]);
    struct connect_test_params params = {.cluster_name = conf->value[CONF_CLUSTER_NAME],
                                         .host = candidate->address,
                                         .port = (uint16_t)(port != 0 ? port : ARBITER_PORT_DEFAULT),
                                         .without_tls = true};
    struct connect_test_result result;
    struct q_failure why;

    (void)connect_test_run(&params, &result, &why);
    snprintf(candidate->arbiter_id, sizeof(candidate->arbiter_id), "%s", result.arbiter_id);
    candidate->has_arbiter = result.has_greeted;
}

/* Lists all addresses of all configured hosts. Returns how many. */
static size_t list_candidates(const struct facts *facts, struct candidate_facts list[FACTS_CANDIDATES_MAX])
{
    int version = atoi(settings_get(&facts->core.settings, "quorum.device.net.force_ip_version"));
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM}, *found;
    const char *hosts = facts_conf(facts)->value[CONF_DEVICE_HOST];
    char host[FACTS_TEXT_SIZE];
    size_t count = 0;

    if (version == 4)
        hints.ai_family = AF_INET;
    else if (version == 6)
        hints.ai_family = AF_INET6;
    while (device_next_host(&hosts, host, sizeof(host))) {
        if (getaddrinfo(host, NULL, &hints, &found) != 0)
            continue;
        for (const struct addrinfo *at = found; at != NULL && count < FACTS_CANDIDATES_MAX; at = at->ai_next)
            count += getnameinfo(at->ai_addr, at->ai_addrlen, list[count].address, sizeof(list->address),
                                 NULL, 0, NI_NUMERICHOST) == 0;
        freeaddrinfo(found);
    }
    return count;
}

/* Contacts every address of the arbiter, to detect two different arbiters. The device may use either. */
static void gather_candidates(const struct facts *facts, struct examination_facts *found)
{
    struct workers workers[FACTS_CANDIDATES_MAX];
    size_t count = facts->device.connected ? list_candidates(facts, found->tested.candidates) : 0;
    uint64_t end_ms = clock_monotonic_ms() + GREETING_MS;

    if (count < 2)
        return;
    for (candidate_at = 0; candidate_at < count; candidate_at++)
        (void)start_slow(&workers[candidate_at], (slow_gatherer *const[]){greet_candidate}, 1, facts);
    for (size_t i = 0; i < count; i++)
        finish(&workers[i], end_ms);
}

static bool examine_thoroughly(struct facts *facts)
{
    uint64_t end_ms = clock_monotonic_ms() + MAX(CONNECT_TEST_MS, facts->timeout_ms);
    struct workers workers;
    bool started;

    if (!start_slow(&workers,
                    (slow_gatherer *const[]){gather_route, gather_stores, gather_boot, gather_candidates}, 4,
                    facts))
        return false;
    started = test_each_host(facts, &facts->examination);
    listen_again(facts);
    facts->examination.timed_out = !finish(&workers, end_ms);
    return started;
}

/* ---- the examination ---- */

/*
 * The examination consists of the slow checks of GATHER_HOST, which may take seconds. gather() waits for it
 * only if there are no recent results. Otherwise it is repeated in the background, on a copy of the facts,
 * and each call gets the latest results.
 */
static struct {
    struct facts *running;
    struct examination_facts latest;
    struct workers workers;
    /* The start and the deadline of the running examination, or else of the latest one. */
    uint64_t began_ms, end_ms;
    uint64_t due_ms, stale_ms;
} examination;

/* Tests a new connection while the device is connected. A disconnected device reports the reason itself. */
static void test_connection(const struct facts *facts, struct examination_facts *found)
{
    if (!facts->device.connected)
        return;
    (void)test_each_host(facts, found);
    gather_route(facts, found);
}

/*
 * Copies the facts into zeroed memory, without the lists of services. Those fill megabytes, and no
 * examination reads them.
 */
static void copy_without_services(struct facts *copy, const struct facts *facts)
{
    size_t lists = offsetof(struct facts, services.node_count);
    size_t rest = offsetof(struct facts, services) + sizeof(facts->services);

    memcpy(copy, facts, lists);
    memcpy((char *)copy + rest, (const char *)facts + rest, sizeof(*facts) - rest);
}

static bool begin_examination(const struct facts *facts)
{
    examination.running = share_facts();
    if (examination.running == NULL)
        return false;
    copy_without_services(examination.running, facts);
    examination.began_ms = clock_monotonic_ms();
    examination.end_ms = examination.began_ms + 2 * CONNECT_TEST_MS + facts->timeout_ms;
    return start_slow(
        &examination.workers,
        (slow_gatherer *const[]){gather_stores, gather_boot, test_connection, gather_candidates}, 4,
        examination.running);
}

static void end_examination(void)
{
    static const struct boot_facts none;
    struct examination_facts *found = &examination.running->examination;
    bool has_problem;

    found->timed_out = !finish(&examination.workers, examination.end_ms);
    found->lacked = facts_lacking(examination.running);
    has_problem =
        found->timed_out || memcmp(&found->boot, &none, sizeof(none)) != 0 ||
        found->tested.failures[0] != '\0' || facts_rival_arbiter(examination.running, NULL) != NULL ||
        found->node_store.contents.problem[0] != '\0' || found->arbiter_store.contents.problem[0] != '\0';
    examination.stale_ms = examination.began_ms + STALE_MS;
    examination.due_ms = examination.began_ms + (has_problem ? EXAMINE_AGAIN_MS : EXAMINE_MS);
    examination.latest = *found;
    munmap(examination.running, sizeof(*examination.running));
    examination.running = NULL;
}

static bool examine(struct facts *facts)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct examination_facts *latest = &examination.latest;

    if (examination.running != NULL &&
        (now_ms >= examination.end_ms ||
         poll(&(struct pollfd){examination.workers.all_ended, POLLIN, 0}, 1, 0) > 0))
        end_examination();
    if (examination.running == NULL && now_ms >= examination.due_ms && !begin_examination(facts))
        return false;
    if (examination.running != NULL && now_ms >= examination.stale_ms)
        end_examination();
    /* Once the device is disconnected, its own report replaces the older result of the connection test. */
    if (!facts->device.connected) {
        latest->tested.failures[0] = '\0';
        latest->connect_test = (struct connect_test_facts){0};
    }
    facts->examination = *latest;
    return true;
}

const struct facts *gather(uint64_t timeout_ms, enum gather_depth depth)
{
    static uint64_t stale_ms;
    bool is_repeated = clock_monotonic_ms() < stale_ms;
    const struct task tasks[] = {{.fast = gather_device},
                                 {.fast = gather_files},
                                 {.fast = is_repeated ? gather_recent_services : gather_services},
                                 {.fast = gather_certificate}};
    /*
     * The certificates are cached for CERTIFICATE_S, because reading them takes longer than everything else.
     */
    static struct certificate_facts certificate, arbiter_certificate;
    static int64_t certificate_read;

    uint64_t end_ms = clock_monotonic_ms() + timeout_ms;
    size_t count = ARRAY_COUNT(tasks);
    struct facts *facts = share_facts();
    struct workers workers;
    bool started;

    if (facts == NULL)
        return NULL;
    facts->now = time(NULL);
    strftime(facts->today, sizeof(facts->today), "%Y-%m-%d", localtime(&(time_t){facts->now}));
    facts->timeout_ms = timeout_ms;
    facts->files_timed_out = true;
    (void)gethostname(facts->host, sizeof(facts->host) - 1);
    facts->certificate = certificate;
    facts->arbiter_certificate = arbiter_certificate;
    if ((certificate.known || arbiter_certificate.known) && facts->now - certificate_read < CERTIFICATE_S)
        count--;
    else
        certificate_read = facts->now;
    started = ask_core() && start(&workers, tasks, count, facts);
    if (started) {
        if (depth > GATHER_NODE)
            gather_arbiter(facts);
        /* A slow arbiter may have used up the time. The answers that have arrived meanwhile still count. */
        end_ms = MAX(end_ms, clock_monotonic_ms() + COLLECT_MS);
        /* Read corosync's answer before calling finish(), which blocks if a worker hangs. */
        hear_core(&facts->core, end_ms);
        finish(&workers, end_ms);
        /*
         * If the arbiter's unit is enabled, treat this host as an arbiter even if its certificates were
         * deleted. Otherwise it would look like a node without corosync.
         */
        if (depth > GATHER_NODE && facts->arbiter.unit.starts_at_boot &&
            facts->arbiter.state == SOURCE_ABSENT && !facts_is_node(facts))
            facts->arbiter.is_set_up = true;
        gather_history(facts);
        certificate = facts->certificate;
        arbiter_certificate = facts->arbiter_certificate;
    }
    facts->is_thorough = depth == GATHER_THOROUGH;
    if (started)
        gather_forecast(facts, depth, !is_repeated);
    stale_ms = clock_monotonic_ms() + STALE_MS;
    if (started && (depth == GATHER_HOST || depth == GATHER_SHUTDOWN))
        started = examine(facts);
    if (started && depth == GATHER_THOROUGH)
        started = examine_thoroughly(facts);
    if (!started) {
        gather_free(facts);
        return NULL;
    }
    return facts;
}

void gather_free(const struct facts *facts)
{
    if (facts == NULL)
        return;
    for (uint32_t i = 0; i < facts->arbiter.cluster_count; i++)
        free(facts->arbiter.clusters[i].nodes);
    free(facts->arbiter.clusters);
    munmap((void *)(uintptr_t)facts, sizeof(*facts));
}
