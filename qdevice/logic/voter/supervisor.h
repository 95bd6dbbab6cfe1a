/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides when the voter is replaced, and when the core counts as hung. Pure; qdevice/voter/watch.c is its
 * shell.
 *
 * A vote ends with its lease only if a working voter is there to end it. So the supervisor sends the voter
 * several commands a second, and expects an answer to each. A silent voter is thus noticed before a NO is
 * needed.
 *
 * A dead voter is replaced at once. For a silent voter, a successor is started, and the old voter is killed
 * only when the successor has connected to votequorum. The core may merely be slow, and may accept no new
 * clients, so killing the voter earlier could leave nobody to cast NO. The new voter can poll at once,
 * because votequorum knows a device by its name and not by its connection. If neither the voter nor a
 * successor answers for 3.1 s, the core counts as hung.
 *
 * Silence is usually a stall of the machine or of the core, which a successor cannot shorten. So the voter
 * may normally be silent for 1.5 s. While it has a NO to cast, the limit is 100 ms, because the arbiter
 * expects that NO within hold_ms. Silence from before the NO counts towards that limit.
 *
 * If a successor cannot be forked, the old voter may still recover, so the fork is retried. But if a NO is
 * due by then, or the voter has died, nobody may be left to end the vote. The device then has to unregister.
 *
 * While votequorum refuses the voter's polls, the device is registered again, at most once a second.
 */
#ifndef QUORATE_QDEVICE_LOGIC_VOTER_SUPERVISOR_H
#define QUORATE_QDEVICE_LOGIC_VOTER_SUPERVISOR_H

#include <stdbool.h>
#include <stdint.h>

#include "qdevice/logic/voter/voting.h"

enum supervisor_event_type {
    SUPERVISOR_EV_COMMAND, /* the agent has a new `command`; the supervisor numbers it */
    SUPERVISOR_EV_REPORT,  /* the voter has sent `report` */
    SUPERVISOR_EV_VOTER_DIED,
    SUPERVISOR_EV_SUCCESSOR_ATTACHED, /* the successor has connected to votequorum */
    SUPERVISOR_EV_SUCCESSOR_FAILED,   /* the successor cannot connect, or has died */
    SUPERVISOR_EV_FORK_FAILED,        /* start_successor has failed */
    SUPERVISOR_EV_TIME
};

struct supervisor_event {
    enum supervisor_event_type type;
    uint64_t now_ms; /* monotonic, above 0 */
    const struct voting_command *command;
    const struct voting_report *report;
};

/* What the shell must do after a step, in this order. */
struct supervisor_actions {
    bool give_up;       /* unregister from votequorum, and exit */
    uint32_t silent_ms; /* if not 0, log that the voter has been silent for this long */
    bool shut_out;      /* log that the core refuses the voter's connection */
    bool end_successor;
    bool start_successor; /* fork a successor, and send it supervisor_attach_command() */
    bool hand_over;       /* kill the voter; the successor takes its place */
    bool send;            /* send supervisor.command to the voter */
    bool register_again;  /* votequorum has lost the device's registration */
    bool tell_hung;       /* tell the agent the new value of `core_hung` */
    bool tell_done;       /* tell the agent that the commands up to `report.sequence` are carried out */
};

struct supervisor {
    struct voting_command command; /* the newest command for the voter */
    struct voting_report report;   /* the voter's newest report */
    bool has_successor;
    bool fork_has_failed; /* the voter is silent, and its latest successor could not be forked */
    bool core_hung;
    uint32_t waited_ms;         /* the sum of the timeouts that have expired since the voter last answered */
    uint64_t withdrawal;        /* the sequence number of the newest command to poll NO */
    uint64_t answered_ms;       /* when the voter last answered the newest command */
    uint64_t owes_since_ms;     /* since when the voter owes an answer, or 0 */
    uint64_t shut_out_since_ms; /* since when the voter has been unable to connect to votequorum, or 0 */
    uint64_t register_at_ms;    /* the earliest time for the next registration */
};

void supervisor_init(struct supervisor *supervisor);
struct supervisor_actions supervisor_step(struct supervisor *supervisor,
                                          const struct supervisor_event *event);
/* Returns when SUPERVISOR_EV_TIME is due; VOTING_NEVER: no timer needed. */
uint64_t supervisor_deadline_ms(const struct supervisor *supervisor);

/*
 * Returns the command that makes a successor connect to votequorum without polling. It includes the
 * intervals, which the successor needs if the agent dies before the next command.
 */
struct voting_command supervisor_attach_command(const struct supervisor *supervisor);

#endif
