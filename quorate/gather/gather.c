/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/gather/gather.h"

#include <errno.h>
#include <fcntl.h>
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

#include "certs/enrol/reach.h"
#include "certs/tools/probe.h"
#include "common/base/text.h"
#include "common/control/client.h"
#include "common/os/clock.h"
#include "quorate/logic/words.h"

#define DEVICE_SOCKET Q_RUNDIR "/corosync-qdevice/corosync-qdevice.sock"
#define PROBE_MS 3000
#define LISTEN_MS 2000 /* some pings, with the default token timeout */
#define COLLECT_MS 100
#define PORT_DEFAULT 5403
#define CERTIFICATE_S 60

typedef void gatherer(struct facts *facts);

/* ---- the device ---- */

static void gather_device(struct facts *facts)
{
    static const char request[] = "status verbose \n";
    struct control_answer answer;

    if (!gather_wants_node()) {
        facts->device.state = SOURCE_ABSENT;
        return;
    }
    control_ask(DEVICE_SOCKET, request, sizeof(request) - 1, 2 * facts->timeout_ms, &answer);
    q_buf_append_u8(&answer.body, '\0');
    if (answer.outcome == CONTROL_OK && !answer.body.failed) {
        facts_read_device((const char *)q_buf_bytes(&answer.body), &facts->device);
        facts->device.state = SOURCE_ANSWERS;
    } else if (answer.outcome == CONTROL_CANNOT_CONNECT) {
        facts->device.state =
            strcmp(answer.error_text, strerror(EACCES)) == 0 ? SOURCE_DENIED : SOURCE_ABSENT;
    } else if (answer.outcome == CONTROL_REFUSED) {
        facts->device.state = SOURCE_ANSWERS; /* it waits for its configuration */
    }
    control_answer_fini(&answer);
}

/* ---- the way to the arbiter ---- */

static void gather_probe(struct facts *facts)
{
    const struct config_file_facts *conf = &facts->core.running;
    char host[FACTS_TEXT_SIZE];
    struct certs_place place;
    struct probe_params params = {
        .place = &place, .cluster_name = conf->value[CONF_CLUSTER_NAME], .host = host, .port = PORT_DEFAULT};
    struct probe_result result;
    struct q_failure why;
    enum q_err err;
    unsigned port;
    bool uses_tls;

    facts_arbiter_host(facts, host);
    params.without_tls = text_parse_bool(conf->value[CONF_DEVICE_TLS], &uses_tls) && !uses_tls;
    if (sscanf(conf->value[CONF_DEVICE_PORT], "%u", &port) == 1)
        params.port = (uint16_t)port;
    snprintf(facts->probe.why, sizeof(facts->probe.why),
             "%s, port %u, does not answer at all: a firewall or the network drops what is sent there.", host,
             (unsigned)params.port);
    certs_place_choose(false, CERTS_NODE_NSS, CERTS_NODE_PEM, &place);
    err = probe_arbiter(&params, &result, &why);
    if (err == Q_OK)
        why.text[0] = '\0';
    facts->probe.has_passed = err == Q_OK;
    /* Without an answer, Q_ERR_AGAIN, it hangs. */
    facts->probe.is_refused = (result.step > PROBE_CONNECT && err == Q_ERR_ACCESS) ||
                              (result.step == PROBE_HANDSHAKE && err != Q_OK && err != Q_ERR_AGAIN);
    facts->probe.why[0] = '\0';
    words_add(facts->probe.why, sizeof(facts->probe.why), "%s", why.text);
}

static bool is_worth_a_probe(const struct facts *facts)
{
    return facts->core.running.value[CONF_DEVICE_HOST][0] != '\0' && !facts->device.connected &&
           (facts->device.state == SOURCE_ANSWERS || facts->device.state == SOURCE_ABSENT);
}

/* ---- all at once ---- */

#define GATHERERS_MAX 3

/* In memory that only the children of fork_sharing share: others may run as another user (files.c). */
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

/* Running processes; each keeps the other end of the pipe open until it ends. */
struct workers {
    pid_t children[GATHERERS_MAX];
    size_t count;
    int all_ended;
};

static bool start(struct workers *workers, gatherer *const gatherers[], size_t count, struct facts *facts)
{
    int ends[2];

    workers->count = 0;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    workers->all_ended = ends[0];
    for (pid_t child; workers->count < count; workers->children[workers->count++] = child) {
        child = fork_sharing(facts);
        if (child < 0)
            break;
        if (child == 0) {
            gatherers[workers->count](facts);
            _exit(0);
        }
    }
    close(ends[1]);
    return workers->count == count;
}

/* Kills the processes that have not finished by then; their facts stay unknown. */
static void finish(struct workers *workers, uint64_t end_ms)
{
    (void)certs_wait(workers->all_ended, POLLIN, end_ms);
    close(workers->all_ended);
    for (size_t i = 0; i < workers->count; i++) {
        kill(workers->children[i], SIGKILL);
        waitpid(workers->children[i], NULL, 0);
    }
}

/* ---- corosync ---- */

/*
 * The process that asks corosync stays for the next round, and so do its connections. If it hangs, because
 * corosync does, it is replaced.
 */
static struct {
    pid_t pid;
    int channel;         /* one byte there: ask; one byte back: done */
    struct facts *facts; /* shared; of these it fills in `core` */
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

static bool ask_core(void)
{
    int ends[2];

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

static void stop_core_caller(void)
{
    kill(core_caller.pid, SIGKILL);
    waitpid(core_caller.pid, NULL, 0);
    close(core_caller.channel);
    core_caller.channel = -1;
}

void gather_stop(void)
{
    if (core_caller.channel >= 0 && core_caller.pid > 0)
        stop_core_caller();
    if (core_caller.facts != NULL)
        munmap(core_caller.facts, sizeof(*core_caller.facts));
    core_caller.facts = NULL;
}

static void hear_core(struct core_facts *core, uint64_t end_ms)
{
    uint8_t byte;

    if (certs_wait(core_caller.channel, POLLIN, end_ms) && read(core_caller.channel, &byte, 1) == 1)
        *core = core_caller.facts->core;
    else
        stop_core_caller();
}

/* Whether the other end of a link that is down can be heard: looks a second time, a while later. */
static void listen_again(struct facts *facts)
{
    static struct core_facts later; /* large */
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

            link->is_half_deaf = !link->up && !after->up && after->pings_heard > link->pings_heard;
        }
    }
}

/* ---- all ---- */

const struct facts *gather(uint64_t timeout_ms, enum gather_depth depth)
{
    static gatherer *const gatherers[] = {gather_device, gather_files, gather_certificate};
    /* Reading it takes longer than everything else. */
    static struct certificate_facts certificate, arbiter_certificate;
    static int64_t certificate_read;

    uint64_t end_ms = clock_monotonic_ms() + timeout_ms;
    size_t count = sizeof(gatherers) / sizeof(gatherers[0]);
    struct facts *facts = share_facts();
    struct workers workers;
    bool started;

    if (facts == NULL)
        return NULL;
    facts->now = time(NULL);
    strftime(facts->today, sizeof(facts->today), "%Y-%m-%d", localtime(&(time_t){facts->now}));
    facts->timeout_ms = timeout_ms;
    (void)gethostname(facts->host, sizeof(facts->host) - 1);
    facts->certificate = certificate;
    facts->arbiter_certificate = arbiter_certificate;
    if ((certificate.known || arbiter_certificate.known) && facts->now - certificate_read < CERTIFICATE_S)
        count--;
    else
        certificate_read = facts->now;
    started = ask_core() && start(&workers, gatherers, count, facts);
    if (started) {
        if (depth > GATHER_NODE)
            gather_arbiter(facts);
        /* A slow arbiter may have used up the time. The answers that have arrived meanwhile still count. */
        end_ms = MAX(end_ms, clock_monotonic_ms() + COLLECT_MS);
        finish(&workers, end_ms);
        hear_core(&facts->core, end_ms);
        gather_history(facts);
        certificate = facts->certificate;
        arbiter_certificate = facts->arbiter_certificate;
    }
    if (started && depth == GATHER_THOROUGH) {
        started = start(&workers, (gatherer *const[]){gather_route, gather_probe},
                        is_worth_a_probe(facts) ? 2 : 1, facts);
        listen_again(facts);
        finish(&workers, clock_monotonic_ms() + PROBE_MS);
    }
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
