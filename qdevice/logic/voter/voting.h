/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The voter's logic: what it polls, and when. Pure. Its shell
 * (qdevice/voter/process.c) owns the handle to votequorum and the socket to the agent, reports commands,
 * rings and results to this machine, and polls as it says. The simulator runs the same machine.
 *
 * Every command expires at `until_ms`, unless a new one replaces it. After that, or when the agent has
 * exited, the voter casts NO by itself, for the newest ring that votequorum has reported, and for each newer
 * one at once, until it is told otherwise. So neither a YES nor votequorum's wait for the device (during
 * which it shows its clients the old answer, perhaps "quorate") outlasts what the arbiter has granted,
 * whatever happens to the agent.
 *
 *   command, in force        | polled
 *   YES, NO                  | at once if asked for, and every poll_ms, for the ring it names
 *   NOTHING                  | nothing: votequorum waits (a NO that was cast for this ring already is
 *   repeated)
 *   void, or agent gone      | NO for the newest ring at once; with an agent also every poll_ms
 *
 * A command is carried out when votequorum has accepted a poll that was made while the command was the
 * newest. CS_ERR_MESSAGE_ERROR does not count: the ring has changed, and votequorum still uses the vote for
 * the previous one.
 *
 * A poll is refused if the device is not registered. The voter reports that and keeps trying; the daemon
 * registers the device again (supervisor.h).
 */
#ifndef QUORATE_QDEVICE_LOGIC_VOTER_VOTING_H
#define QUORATE_QDEVICE_LOGIC_VOTER_VOTING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/wire/wire.h"
#include "qdevice/logic/agent/contract.h"

#define VOTING_NEVER AGENT_NEVER

struct voting_command {
    /* The supervisor numbers every command that it sends, and the voter's reports repeat the number. */
    uint64_t number;
    /* The sequence number of the agent's AGENT_ACT_CAST. */
    uint64_t sequence;
    enum agent_cast cast;
    /*
     * Poll votequorum now. If false, the command only updates the times, or checks that the voter is alive.
     */
    bool poll;
    struct wire_ring_id ring_id;
    /* When the command expires (CLOCK_BOOTTIME), and the voter casts NO by itself. May be VOTING_NEVER. */
    uint64_t until_ms;
    /* An earlier expiry time, which applies once votequorum has reported a newer ring. 0 if there is none. */
    uint64_t next_ring_until_ms;
    uint32_t poll_ms;           /* the interval between polls */
    uint32_t device_timeout_ms; /* how long votequorum considers the device alive after a poll */
    bool end;                   /* the device has left votequorum, so the voter must exit */
};

struct voting_report {
    uint64_t number;   /* the number of the newest command that the voter has received */
    uint64_t sequence; /* all commands up to this sequence number have been carried out */
    int32_t result;    /* cs_error_t of the newest poll; 0 if there was none */
    /* The vote of the newest poll. It is NO, although YES was commanded, if the command had expired. */
    enum agent_cast cast;
    /* The last vote that votequorum accepted from this voter; NOTHING if it has refused a poll since. */
    enum agent_cast accepted;
    bool refused;            /* the newest poll was VOTING_REFUSED */
    bool has_no_votes;       /* votequorum has accepted YES, but gives the device 0 votes */
    bool attached;           /* the voter is connected to votequorum */
    uint64_t polled_wall_ms; /* CLOCK_REALTIME of the newest poll; 0: none yet */
};

enum voting_result {
    VOTING_ACCEPTED,
    VOTING_FORMER_RING, /* votequorum is on another ring, and has reported it or is about to */
    VOTING_TRY_AGAIN,
    VOTING_REFUSED, /* the device is not registered under its name, or votequorum allows no device */
    VOTING_FAILED
};

struct voting {
    struct voting_command command;
    bool told; /* at least one command has arrived */
    bool agent_gone;
    struct wire_ring_id newest_ring; /* the newest ring that votequorum has reported; seq 0 if none */

    struct wire_ring_id polled_ring; /* the ring of the newest poll, whatever its result */
    enum agent_cast polled;
    enum agent_cast accepted;
    struct wire_ring_id accepted_ring;
    bool refused; /* the newest poll was VOTING_REFUSED */
    bool poll_now;
    uint64_t poll_at_ms; /* when to repeat the poll, or VOTING_NEVER */
    uint64_t done;       /* the sequence number of the newest command carried out */
};

struct voting_poll {
    bool yes;
    struct wire_ring_id ring_id;
    /*
     * The shell must make the core send a message once this poll is accepted. This is set if the first vote
     * for a ring is NO. If that repeats the previous vote, votequorum sends nothing, and an idle ring
     * finishes its synchronisation only after totem.hold. Until then, clients would see the old ring's
     * "quorate" (docs/spec/observed.md).
     */
    bool wakes_ring;
};

void voting_init(struct voting *voting);
void voting_on_command(struct voting *voting, const struct voting_command *command, uint64_t now_ms);
void voting_on_ring(struct voting *voting, struct wire_ring_id ring_id);
void voting_on_agent_gone(struct voting *voting);

/*
 * Returns whether votequorum must be polled now, and if so fills in *poll. After polling, call
 * voting_on_polled(), and then this function again.
 */
bool voting_next_poll(const struct voting *voting, uint64_t now_ms, struct voting_poll *poll);
void voting_on_polled(struct voting *voting, const struct voting_poll *poll, enum voting_result result,
                      uint64_t now_ms);

/* Returns when voting_next_poll() must be called again if nothing happens before, or VOTING_NEVER. */
uint64_t voting_deadline_ms(const struct voting *voting, uint64_t now_ms);

/* Returns when the command in force expires, which is after now_ms, or VOTING_NEVER. */
uint64_t voting_expiry_ms(const struct voting *voting, uint64_t now_ms);

/*
 * Returns whether the vote is withdrawn: votequorum has accepted a NO for the newest ring, or it refuses
 * polls. A voter whose agent has died waits for this.
 */
bool voting_is_withdrawn(const struct voting *voting);

#endif
