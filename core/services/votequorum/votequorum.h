/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The service votequorum: the votes of the cluster as this node knows them, whether the node is quorate, its
 * quorum device, and the requests of libvotequorum's clients (docs/spec/votequorum.md, corosync-ipc.md
 * section 8). Pure. One per daemon, stepped by the stack under the contract of service.h. The rules are in
 * rules.h, the meaning of the configuration in votequorum_config.h.
 *
 *  - votequorum_configure comes before everything else; OUTBOX_DIE from it ends the daemon.
 *  - SYNC_PROCESS is answered at once or, if the device is waited for, in a later step.
 *  - Messages marked `for_this_ring` that are still waiting for the token when the ring changes should be
 *    dropped: the synchronisation sends the same information again.
 *
 *   synchronising | event    | quorate or not may change  | and is told
 *   no            | any      | at once                    | at once, if it changed
 *   yes           | any      | unseen                     | no
 *   yes           | ACTIVATE | at once; -> no             | always
 *
 * Only the node itself decides its own vote. The upstream daemon takes its own flags, even that of a vote
 * cast by the device, from its own broadcasts as they come back. If a broadcast was waiting for the token
 * when the ring split, it comes back in the next ring, and turns a withdrawn vote on again
 * (docs/spec/observed.md, "relapse"). Here, only local events change this node's flags: a poll, a timeout, or
 * the device unregistering. The return of our own broadcast only triggers a recount. If that broadcast is out
 * of date, a new one follows, so that peers do not keep the old state either. A withdrawn vote stops counting
 * at once, not when the ring has delivered the message: there may no longer be a ring. The expected votes are
 * the one exception. If our own broadcast has a higher number than another node has announced meanwhile, we
 * adopt the higher number, because the peers do. A reload would not repair a mismatch, since it announces
 * only changes.
 */
#ifndef QUORATE_CORE_SERVICES_VOTEQUORUM_VOTEQUORUM_H
#define QUORATE_CORE_SERVICES_VOTEQUORUM_VOTEQUORUM_H

#include <stdbool.h>
#include <stdint.h>
#include <syslog.h>

#include "common/base/err.h"
#include "core/cmap/store.h"
#include "core/config/votequorum_config.h"
#include "core/services/outbox.h"
#include "core/services/quorum.h"
#include "core/services/service.h"

/* A node's state, numbered as in libvotequorum. */
enum votequorum_node_state { VOTEQUORUM_MEMBER = 1, VOTEQUORUM_DEAD = 2, VOTEQUORUM_LEAVING = 3 };

/* The requests of libvotequorum. The values are their IDs on the wire. */
enum votequorum_request_type {
    VOTEQUORUM_GET_INFO,
    VOTEQUORUM_SET_EXPECTED,
    VOTEQUORUM_SET_VOTES,
    VOTEQUORUM_TRACK_START,
    VOTEQUORUM_TRACK_STOP,
    VOTEQUORUM_REGISTER,
    VOTEQUORUM_UNREGISTER,
    VOTEQUORUM_RENAME,
    VOTEQUORUM_POLL,
    VOTEQUORUM_MASTER_WINS
};

enum votequorum_track {
    VOTEQUORUM_TRACK_CURRENT = 1,
    VOTEQUORUM_TRACK_CHANGES = 2,
    VOTEQUORUM_TRACK_CHANGES_ONLY = 4
};

/* The flags in an answer to GET_INFO. */
enum votequorum_info_flag {
    VOTEQUORUM_INFO_TWO_NODE = 1,
    VOTEQUORUM_INFO_IS_QUORATE = 2,
    VOTEQUORUM_INFO_WAITS_FOR_ALL = 4,
    VOTEQUORUM_INFO_LMS = 8,
    VOTEQUORUM_INFO_ATB = 16,
    VOTEQUORUM_INFO_DOWNSCALE = 32,
    VOTEQUORUM_INFO_DEVICE_REGISTERED = 64,
    VOTEQUORUM_INFO_DEVICE_ALIVE = 128,
    VOTEQUORUM_INFO_DEVICE_CAST_VOTE = 256,
    VOTEQUORUM_INFO_DEVICE_MASTER_WINS = 512
};

struct votequorum;

/*
 * The outside state that votequorum changes. The caller owns all of it, and tells cmap's trackers about
 * `changes` after each call.
 */
struct votequorum_surroundings {
    struct quorum *quorum;   /* the quorum service, which publishes each result */
    struct cmap_store *keys; /* for runtime.votequorum.* (docs/spec/votequorum.md section 7.1) */
    struct cmap_changes *changes;
};

/* Creates the service. `order` is this host's byte order. */
struct votequorum *votequorum_new(enum totem_order order, const struct votequorum_surroundings *surroundings);
/* Frees the service. Accepts NULL. */
void votequorum_free(struct votequorum *vq);

/*
 * Applies the configuration. Call it at the start, and whenever quorum.* or nodelist.* may have changed.
 * `config->node_id` stays the same.
 */
void votequorum_configure(struct votequorum *vq, const struct votequorum_config *config, struct outbox *out);

/* Applies one event, and appends what must be done to `out`. */
void votequorum_step(struct votequorum *vq, const struct service_event *event, struct outbox *out);
/* Returns when the next SERVICE_EV_TIME is due, or SERVICE_NEVER. */
uint64_t votequorum_deadline_ms(const struct votequorum *vq);

/* Tells all members to end wait_for_all, after a client has set quorum.cancel_wait_for_all. */
void votequorum_cancel_wait(struct votequorum *vq, struct outbox *out);
/*
 * Reports that the process has not run since `since_ms`. If that is the device's timeout or longer, a poll
 * may have waited all that time, and a rival may hold the vote by now. So polls for the present ring count as
 * NO until the device itself says NO, or for two timeouts. Returns whether the pause was that long.
 */
bool votequorum_was_paused(struct votequorum *vq, uint64_t since_ms, uint64_t now_ms);
/*
 * Suspends quorum: clients see "not quorate" until votequorum_resume(). The count and the messages to other
 * nodes do not change, so wait_for_all does not start again. Returns whether clients saw "quorate" until now.
 */
bool votequorum_suspend(struct votequorum *vq, struct outbox *out);
/*
 * Reports that the ring has broken. Until the next ring forms, last_man_standing does not lower the expected
 * votes. If this node is not quorate, it is also suspended, so that late messages from the old ring cannot
 * make it quorate.
 */
void votequorum_on_ring_gone(struct votequorum *vq);
/* Ends a suspension. Call it before SERVICE_EV_SYNC_ACTIVATE, which tells the clients. */
void votequorum_resume(struct votequorum *vq);
/*
 * Returns whether the newest ring already has enough votes for quorum. It counts the members whose votes are
 * known, and this node's device if it has voted for this ring.
 */
bool votequorum_ring_has_votes(const struct votequorum *vq);
/*
 * Returns whether the newest ring lacks quorum even with the device's vote. The answer is false while the
 * votes of a member are unknown, and under master_wins, which can make any ring quorate.
 */
bool votequorum_ring_is_too_small(struct votequorum *vq);
/*
 * Returns whether these members would be quorate as a partition of their own, with or without the device's
 * vote.
 */
bool votequorum_partition_has_quorum(struct votequorum *vq, const struct node_set *partition,
                                     bool with_device);
/*
 * Returns whether the nodes in `present` depend on others for quorum. That is so if the last synchronised
 * ring had further members, and `present` has no quorum by itself, not counting the device.
 */
bool votequorum_needs_others(struct votequorum *vq, const struct node_set *present);
/*
 * Returns quorum.device.sync_timeout if the device casts its vote, even for an earlier ring. Otherwise
 * returns 0.
 */
uint32_t votequorum_device_wait_ms(const struct votequorum *vq);
/* Notes that a member has announced a clean shutdown. */
void votequorum_peer_ends(struct votequorum *vq, uint32_t node_id);
/* Prepares a clean shutdown. The caller must send the resulting messages before it leaves the ring. */
void votequorum_shutdown(struct votequorum *vq, struct outbox *out);

/* Asserts the invariants. It is meant for tests, the simulator and fuzzers. */
void votequorum_check(const struct votequorum *vq);
bool votequorum_is_quorate(const struct votequorum *vq);

#endif
