/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's shell. It connects the agent (logic/agent/agent.h) to corosync, the arbiter, the voter, the
 * heuristics worker, the control socket and one timer. main() creates it, and it lives until the loop ends.
 */
#ifndef QUORATE_QDEVICE_DEVICE_H
#define QUORATE_QDEVICE_DEVICE_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/control/server.h"
#include "common/daemon/pid_lock.h"
#include "common/os/loop_timer.h"
#include "common/tls/credentials.h"
#include "common/tls/file_watch.h"
#include "qdevice/core/core.h"
#include "qdevice/core/group.h"
#include "qdevice/heuristics/heuristics.h"
#include "qdevice/link/arbiter_link.h"
#include "qdevice/logic/agent/agent.h"
#include "qdevice/logic/config/device_config.h"
#include "qdevice/prober.h"
#include "qdevice/settings.h"
#include "qdevice/state_file.h"
#include "qdevice/voter/watch.h"

#define DEVICE_FOLLOW_UPS_MAX 8

/* An action's immediate failure. The agent is told once all actions of the step have been carried out. */
struct device_follow_up {
    enum agent_event_type type;
    uint64_t conn;
    enum obstacle obstacle;
    char text[AGENT_TEXT_SIZE];
};

struct device {
    const struct qdevice_settings *settings;
    qb_loop_t *loop;
    struct pid_lock lock;
    const struct control_command *commands;
    size_t command_count;
    struct control_server *control;
    struct core *core;
    struct group group;
    struct arbiter_link link;
    struct voter_watch voter;
    struct heuristics *heuristics;
    struct prober prober;
    struct state_file state;
    struct tls_credentials *credentials;
    struct tls_file_watch files; /* detects changes to the credentials' files */

    struct agent *agent;
    struct actions actions;
    bool stepping;
    struct device_follow_up follow_ups[DEVICE_FOLLOW_UPS_MAX];
    size_t follow_up_count;
    struct loop_timer timer;

    struct device_config config; /* the configuration in force */
    bool configured;
    bool hosts_arbiter;        /* the latest connection to the arbiter led to this machine */
    uint32_t highest_expected; /* the highest expected_votes of any member */
    uint32_t quorum_digest;    /* of corosync's settings, even if the device has rejected them */
    uint64_t keys_read_ms;     /* when the configuration was last read from cmap */
    bool has_reloaded;
    uint64_t instance;
    /* What the event log was last told about the vote. */
    enum logged_vote {
        LOGGED_NOTHING,
        LOGGED_YES,
        LOGGED_FORCED,
        LOGGED_NO,
        LOGGED_WHY_NOT,
        LOGGED_STALE /* why not, and the reason is that other nodes may have newer data */
    } logged_vote;
    bool stopping;
    bool is_leaving; /* at shutdown, tell the arbiter that the cluster no longer uses it */
    bool failed;     /* exit with status 1 */
};

/*
 * Returns the vote that votequorum has accepted, for the status. The result is AGENT_CAST_NOTHING while
 * votequorum is waiting for a vote.
 */
enum agent_cast device_carried_out(const struct device *device, const struct agent_status *status);

/* Gets the agent's status. If votequorum does not count the agent's YES, `why` is corrected to say so. */
void device_get_status(const struct device *device, struct agent_status *status);

/* Passes an administrator's confirm-off to the agent. Returns why it was refused, or NULL. */
const char *device_confirm_off(struct device *device, const struct agent_confirm_off *request);

/*
 * Runs the device until it is stopped or fails. Returns the exit status. `commands` are those of the control
 * socket; their context is the struct device.
 */
int device_run(const struct qdevice_settings *settings, const struct control_command *commands,
               size_t command_count);

#endif
