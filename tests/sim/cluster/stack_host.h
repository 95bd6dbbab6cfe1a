/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The internals of core_stack.h: a machine with the real core, shared only by the files that implement it:
 * core_stack.c (machines, steps, datagrams), stack_votes.c (clients of votequorum), stack_groups.c (the
 * client of process groups). A host is created when its node first boots, and lives until the end of the run;
 * it also keeps what is on disk.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_STACK_HOST_H
#define QUORATE_TESTS_SIM_CLUSTER_STACK_HOST_H

#include "core/cmap/cs_error.h"
#include "core/stack/stack.h"
#include "tests/sim/cluster/cpg_client.h"
#include "tests/sim/cluster/lan.h"
#include "tests/sim/cluster/stack_config.h"
#include "tests/unit/core/support/client_id.h"

enum attachment { ATTACH_NONE, ATTACH_ASKED, ATTACH_DONE };

struct stack_host {
    struct node *node;
    struct stack *stack; /* NULL while the core is not running */
    struct config_host_loaded *loaded;
    struct stack_actions actions;
    struct timer timer;
    struct timer token_delay; /* ends the delay that TOTEM_ACT_DELAY asks for */
    struct lan_socket socket; /* the datagrams that arrived during a pause */
    uint64_t persisted_seq;
    uint32_t stored_expected_votes;
    bool ready;
    bool leaving;
    bool catching_up; /* the machine is handling what became due during a pause */
    bool gone;        /* the core has left its ring after a clean shutdown */
    bool off;         /* the power-off after `gone` has been scheduled */
    uint64_t last_conn;
    uint32_t steps;
    uint32_t next_info;
    struct totem_ring_id ring; /* the ring of the newest regular change */
    /* For each node index: the number of the ring since which that node has been with this core. */
    uint64_t together_from[SIM_NODES_MAX];

    uint64_t keeper;
    uint64_t device;
    enum attachment attachment;
    enum cs_error answer; /* the newest request's result; CS_ERROR_TRY_AGAIN if unanswered */
    bool wants_info;
    uint64_t admin;   /* the connection that requests reloads */
    unsigned reloads; /* reloads that were requested, but have not begun */
    bool owes_reload; /* the file has changed while the core ran, and no reload has followed */

    /*
     * Votequorum has accepted a poll since the device registered. The next three fields describe the last
     * poll.
     */
    bool polled;
    bool polled_yes;
    struct wire_ring_id polled_ring;
    uint64_t polled_ms;

    struct cpg_client client;
    uint32_t last_pid;
};

/* ---- core_stack.c -------------------------------------------------------------------------------------- */

bool stack_host_runs(const struct node *node);
/* Handles an event and all its consequences. */
void stack_host_step(struct stack_host *host, struct stack_event *event);
/* Handles an event, but leaves its consequences, such as reloads, to a later stack_host_step(). */
void stack_host_step_once(struct stack_host *host, struct stack_event *event);
/* Like stack_host_step_once(), for a client's request. The result is in host->answer. */
void stack_host_request(struct stack_host *host, uint64_t conn, const uint8_t *bytes, size_t size);
uint64_t stack_host_connect(struct stack_host *host, enum service_id service, uint32_t pid);
/* Sets the timer for the stack's deadline. Needed after stack_host_step_once(). */
void stack_host_arm(struct stack_host *host);
node_mask stack_host_mask(const struct sim_cluster *cluster, const uint32_t *ids, uint32_t count);

/* ---- stack_votes.c ------------------------------------------------------------------------------------- */

/* Connects the "keeper" (core_stack.h) to votequorum, once the first synchronisation has ended. */
void stack_votes_begin(struct stack_host *host);
/* Handles votequorum's answer or event for the keeper. */
void stack_votes_on_keeper(struct stack_host *host, bool is_event, const uint8_t *bytes);

/* Handles votequorum's answer or event for the device. */
void stack_votes_on_device(struct stack_host *host, bool is_event, const uint8_t *bytes);
void stack_votes_ask_info(struct stack_host *host);
/* Checks the rules POLL and TOLD (README.md). */
void stack_votes_check(struct stack_host *host);

/* These implement the operations of the same names in struct core_ops. */
bool stack_votes_has_told_ring(const struct node *node);
bool stack_votes_attach(struct node *node);
void stack_votes_track(struct node *node);
void stack_votes_detach(struct node *node);
void stack_votes_unregister(struct node *node);
bool stack_votes_poll(struct node *node, bool cast, struct wire_ring_id ring);

/* ---- stack_groups.c ------------------------------------------------------------------------------------ */

/* Schedules the start of the node's CPG client, if it has one. */
void stack_groups_begin(struct stack_host *host);
/* Marks the CPG client as dead. */
void stack_groups_end(struct stack_host *host);
/* Passes the outbox item with this index to the CPG client. */
void stack_groups_on_item(struct stack_host *host, size_t index);

#endif
