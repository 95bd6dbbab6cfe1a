/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The quorum section of the configuration, converted from keys into votequorum's settings: defaults,
 * implications and contradictions (docs/spec/votequorum.md section 1, corosync-conf.md section 6). Pure. A
 * struct votequorum_settings owns the list of tie-breaker nodes.
 *
 * At start a contradiction ends the daemon, and a reload that brings one is refused
 * (core/config/config_reload.h). Only a client that writes keys of the map can still cause one while the
 * daemon runs: the last column says what is switched off then, and a message tells the administrator.
 *
 *   contradiction                                          | at start | later
 *   neither a node list with this node nor expected_votes  | refused  | everything stays as it is
 *   two_node and a device                                  | refused  | two_node off
 *   a device and last_man_standing, auto_tie_breaker or    | refused  | no device
 *     allow_downscale
 *   expected_votes and a device without votes              | refused  | no device
 *   a device without votes, nodes with other than one      | refused  | no device
 *   expected_votes less than two above the device's votes  | refused  | no device
 *   auto_tie_breaker, last_man_standing, an odd sum of     | refused  | auto_tie_breaker off
 *     votes, no wait_for_all
 *   auto_tie_breaker, an odd sum of votes, no wait_for_all | auto_tie_breaker off
 *   two_node and auto_tie_breaker                          | two_node off
 *   more than 1000 times the configured votes on disk      | the file is damaged: ignored, and replaced
 *   auto_tie_breaker_node that is not a list of node ids   | auto_tie_breaker off
 */
#ifndef QUORATE_CORE_CONFIG_VOTEQUORUM_CONFIG_H
#define QUORATE_CORE_CONFIG_VOTEQUORUM_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/cmap/store.h"

struct votequorum_config_node {
    uint32_t node_id;
    uint32_t votes; /* nodelist.node.N.quorum_votes, 1 if it is not set */
};

/* The quorum keys as they were read, before any checks. Strings and arrays belong to the caller. */
struct votequorum_config {
    uint32_t node_id; /* this node */
    const struct votequorum_config_node *nodes;
    size_t node_count;
    uint32_t expected_votes; /* 0 if not set */
    /* The votes of this node, if it is not in the node list. */
    uint32_t votes;
    bool two_node;
    bool has_wait_for_all;
    bool wait_for_all;
    bool last_man_standing;
    uint32_t last_man_standing_window_ms;
    bool auto_tie_breaker;
    const char *auto_tie_breaker_node; /* NULL if not set */
    bool allow_downscale;
    bool expected_votes_tracking;
    /* The value that expected_votes_tracking has stored on disk, or 0. */
    uint32_t stored_expected_votes;
    bool has_device; /* quorum.device.model is not empty */
    bool has_device_votes;
    uint32_t device_votes;
    uint32_t device_timeout_ms;
    uint32_t device_sync_timeout_ms;
};

/* Sets the defaults. */
void votequorum_config_default(struct votequorum_config *config);
/*
 * Reads the keys quorum.*. A key of the wrong type counts as missing. The caller fills in the other fields.
 */
void votequorum_config_read(struct votequorum_config *config, const struct cmap_store *keys);

/* The kinds of auto_tie_breaker. The numbers are published in runtime.votequorum.atb_type. */
enum votequorum_tie_breaker {
    VOTEQUORUM_TIE_BREAKER_NONE,
    VOTEQUORUM_TIE_BREAKER_LOWEST,
    VOTEQUORUM_TIE_BREAKER_HIGHEST,
    VOTEQUORUM_TIE_BREAKER_LIST
};

struct votequorum_options {
    bool two_node;
    bool wait_for_all;
    bool last_man_standing;
    bool allow_downscale;
    bool expected_votes_tracking;
    enum votequorum_tie_breaker tie_breaker;
    /* For VOTEQUORUM_TIE_BREAKER_LIST: the nodes in order of preference. */
    const uint32_t *tie_breaker_nodes;
    size_t tie_breaker_node_count;
};

struct votequorum_settings {
    /* The options in effect. options.tie_breaker_nodes points to the array below, which this struct owns. */
    struct votequorum_options options;
    uint32_t *tie_breaker_nodes;
    uint32_t last_man_standing_window_ms;
    /* wait_for_all is not set explicitly, so it is switched on and off together with two_node. */
    bool wait_for_all_is_implied;
    bool has_device;         /* a quorum device is configured */
    bool device_can_operate; /* false if the device conflicts with another setting */
    uint32_t device_votes;
    uint32_t device_timeout_ms;
    uint32_t device_sync_timeout_ms;
    uint32_t own_votes;
    uint32_t own_expected_votes;
    /* A copy of votequorum_config.stored_expected_votes, or 0 if that value is implausibly high. */
    uint32_t stored_expected_votes;
};

/* Messages for the administrator, ended by NULL. The texts are constant. */
#define VOTEQUORUM_COMPLAINTS_MAX 8
struct votequorum_complaints {
    const char *texts[VOTEQUORUM_COMPLAINTS_MAX + 1];
    const char *remedy; /* what to change if the settings were refused; may be NULL */
};

void votequorum_settings_init(struct votequorum_settings *settings);
void votequorum_settings_fini(struct votequorum_settings *settings);

/*
 * Derives the settings at startup. `settings` must be initialised and empty. On Q_ERR_INVALID, the first
 * complaint says why the configuration is refused.
 */
enum q_err votequorum_settings_start(struct votequorum_settings *settings,
                                     const struct votequorum_config *config,
                                     struct votequorum_complaints *complaints);

/*
 * Updates the settings while the daemon runs. The options keep their values from startup, except for two_node
 * and what it implies. On Q_ERR_INVALID, nothing changes, and the first complaint says why.
 */
enum q_err votequorum_settings_update(struct votequorum_settings *settings,
                                      const struct votequorum_config *config,
                                      struct votequorum_complaints *complaints);

#endif
