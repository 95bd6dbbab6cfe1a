/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The order in which `quorate join` and `quorate leave` change a running cluster. Pure.
 *
 * A reload makes every node read its own corosync.conf, and a node with two_node must never run beside one
 * with a device. So the nodes pass two barriers together. At the first, each has been told to make the same
 * change; nothing is edited before that. At the second, each has edited its file; only then is there a
 * reload. The next step follows from what can be observed, so a run that was interrupted can be repeated.
 *
 * A node whose corosync restarts after the edit has the change before the others. It cannot see their
 * configuration, so each run confirms when its own corosync has the change, and no run ends while another
 * has yet to confirm. Devices are stopped before the edit and started after the confirmations, because an
 * arbiter refuses a cluster whose nodes use different algorithms, and two arbiters must not vote at once.
 */
#ifndef QUORATE_QUORATE_LOGIC_ROLLOUT_H
#define QUORATE_QUORATE_LOGIC_ROLLOUT_H

#include <stdbool.h>

struct rollout_state {
    bool is_shared;     /* Proxmox: one node edits a file that is then copied to all */
    bool is_lowest;     /* this node has the lowest ID, so it edits the shared file */
    bool all_ready;     /* every configured node is at the first barrier, */
    bool all_prepared;  /* and at the second */
    bool is_prepared;   /* this run has done ROLLOUT_PREPARE */
    bool is_edited;     /* this node's own file has the change */
    bool is_running;    /* so has the running corosync */
    bool has_confirmed; /* this run has done ROLLOUT_CONFIRM */
    bool all_confirmed; /* so has every run on another node */
    bool has_finished;  /* this run has done ROLLOUT_FINISH */
    bool all_finished;  /* the devices of all nodes vote, or none runs, whichever is wanted */
};

enum rollout_step {
    ROLLOUT_WAIT_READY,
    ROLLOUT_PREPARE, /* stop the device, edit the file of this node, go to the second barrier */
    ROLLOUT_WAIT_PREPARED,
    ROLLOUT_EDIT_SHARED,
    ROLLOUT_WAIT_SHARED, /* for the shared file to be copied here */
    ROLLOUT_RELOAD,
    ROLLOUT_CONFIRM, /* tell the other runs that corosync has the change here */
    ROLLOUT_WAIT_CONFIRMED,
    ROLLOUT_FINISH, /* start the device, if one is wanted */
    ROLLOUT_WAIT_FINISHED,
    ROLLOUT_DONE
};

enum rollout_step rollout_next(const struct rollout_state *state);

#endif
