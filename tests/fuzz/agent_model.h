/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the device's agent next to an independent model of what it may send and how it may vote
 * (docs/design/safety.md, "Our device", and the table in agent.h).
 *
 * Both get every event. Then each of the agent's actions is checked against the model, and so are its vote,
 * its status and its next deadline. Use a new instance for each input.
 */
#ifndef QUORATE_TESTS_FUZZ_AGENT_MODEL_H
#define QUORATE_TESTS_FUZZ_AGENT_MODEL_H

#include "qdevice/logic/agent/agent.h"
#include "tests/sim/sockets.h"

#define AGENT_MODEL_ECHOES 4096 /* the most echoes in one session */
/* The agent must stop within this time after a shutdown, even if the voter does not answer. */
#define AGENT_MODEL_STOP_MS 2000

enum agent_model_stage { NO_CONNECTION, PLAIN, HANDSHAKE, SECURE };

/* The adopted connection as the network and the arbiter see it. */
struct agent_model_line {
    enum agent_model_stage stage;
    uint64_t conn;
    const char *host;
    uint64_t group;
    bool seq_known;
    /* The sequence number of the agent's latest message, not counting echoes and confirmations. */
    uint32_t seq;
    enum wire_type said; /* the type of the message that has `seq` */
    uint64_t init_sent_ms;
    bool ready;
    bool lists_said;
    bool ours;
    uint32_t lease_ms;
    uint64_t heard_until_ms;
    uint32_t echo_seq;
    uint32_t echo_answered;
    uint64_t echo_sent_ms[AGENT_MODEL_ECHOES];
};

/* The arbiter's latest ACK, and how long it stays valid. */
struct agent_model_grant {
    bool ack;
    struct wire_ring_id ring;
    const char *host;
    uint64_t group;
    bool live;         /* the ACK's session is still open, so echoes renew it */
    uint64_t until_ms; /* when the ACK expires if it is not live */
    /* A fixed expiry, which is set when the arbiter asks the node to wait. Echoes do not extend it. */
    uint64_t undecided_until_ms;
};

/* The vote that the agent has told the voter to cast in votequorum. */
struct agent_model_vote {
    enum agent_cast cast;
    struct wire_ring_id ring;
    uint64_t until_ms;
    uint64_t sequence; /* the number of the latest cast */
    uint64_t polled;   /* the latest cast that asked the voter to poll */
    uint64_t done;     /* the latest cast that the voter has completed */
};

/* The arbiter's newest VOTE_INFO. `due` is set while the agent still has to confirm it. */
struct agent_model_confirmation {
    bool due;
    bool nack;
    uint64_t conn;
    uint32_t seq;
    uint64_t cast_sequence;
};

struct agent_model {
    struct agent *agent;
    struct actions actions;
    const struct agent_config *config; /* from the latest AGENT_EV_CONFIG */
    uint64_t now_ms;                   /* advanced by the fuzz target */
    unsigned steps;
    uint64_t hash;

    bool core_hangs;
    bool core_ended;
    bool has_ring;
    struct wire_ring_id ring;
    uint64_t ring_since_ms;
    uint32_t verdict_timeout_ms; /* in force when the ring was formed */
    struct sockets sockets;
    struct agent_model_line line;
    struct agent_model_grant grant;
    /* The arbiter may have changed since the ACK, so the agent is allowed to drop its vote. */
    bool hosts_changed;
    struct agent_model_vote vote;
    struct agent_model_confirmation confirmation;
    bool run_pending;
    enum agent_run run;
    uint64_t run_sequence;
    bool shutting_down;
    uint64_t shutdown_ms;
    uint64_t withdrawal; /* the number of the NO cast that the shutdown caused */
    bool stopped;
};

void agent_model_init(struct agent_model *model, uint64_t now_ms);
void agent_model_fini(struct agent_model *model);

/*
 * Gives an event to the agent at model->now_ms, and checks the result. The event must be one that agent.h
 * allows. The first must be AGENT_EV_CONFIG, and a configuration must stay valid until the next replaces it.
 * Does nothing once the agent has stopped.
 */
void agent_model_step(struct agent_model *model, struct agent_event *event);

/* Sends AGENT_EV_TIME until the agent's deadline is in the future, and asserts that a few events suffice. */
void agent_model_serve_time(struct agent_model *model);

/* Returns whether the connection is in a state in which messages from the arbiter can arrive. */
bool agent_model_is_open(const struct agent_model *model);

#endif
