/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns cmap keys into the device's configuration, with the defaults and ranges of
 * docs/spec/qdevice-daemon.md section 5. Pure.
 *
 * A configuration is accepted or refused as a whole. The error names the key, its value and what is allowed,
 * and the daemon then keeps the previous configuration (docs/spec/defects.md, device 2).
 */
#ifndef QUORATE_QDEVICE_LOGIC_CONFIG_DEVICE_CONFIG_H
#define QUORATE_QDEVICE_LOGIC_CONFIG_DEVICE_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"
#include "qdevice/logic/agent/contract.h"
#include "qdevice/logic/config/keys.h"

#define DEVICE_CONFIG_ERR_SIZE 512
#define HEURISTICS_EXECS_MAX 32 /* default of the setting heuristics_max_execs */

struct heuristics_exec {
    char *name;    /* the NAME in the key exec_NAME */
    char *command; /* as configured, newlines turned into blanks */
};

struct heuristics_config {
    enum heuristics_mode mode;
    uint32_t timeout_ms;
    uint32_t sync_timeout_ms;
    uint32_t interval_ms;
    struct heuristics_exec *execs;
    uint32_t exec_count;
};

enum device_debug { DEVICE_DEBUG_OFF, DEVICE_DEBUG_ON, DEVICE_DEBUG_TRACE };

struct device_config {
    struct agent_config agent; /* points into the fields below; the daemon sets `instance` */
    uint16_t port;
    int force_ip_version; /* 0, 4 or 6 */
    struct heuristics_config heuristics;
    enum device_debug debug;
    uint32_t sync_timeout_ms;
    char *cluster_name;
    char *host_list[AGENT_HOSTS_MAX];
    struct wire_node_info *node_list;
    char warning[DEVICE_CONFIG_ERR_SIZE]; /* empty if there is nothing to warn about */
    char mistake[DEVICE_CONFIG_ERR_SIZE]; /* describes a setting that has no effect, or is empty */
    /*
     * The ID of a node whose quorum_votes is not 1 although the algorithm requires that, or 0. A reload
     * accepts such a node, but the next start of the device will fail.
     */
    uint32_t unequal_node;
};

/* Limits set by -S, against which the configuration is checked. */
struct device_limits {
    uint32_t heartbeat_ms_min, heartbeat_ms_max;             /* net_heartbeat_interval_min/max */
    uint32_t connect_timeout_ms_min, connect_timeout_ms_max; /* net_min/max_connect_timeout */
    uint32_t heuristics_timeout_ms_min, heuristics_timeout_ms_max;
    uint32_t heuristics_interval_ms_min, heuristics_interval_ms_max;
    uint32_t heuristics_execs_max;
    bool test_algorithm_enabled;
    /* True for a reload, when an earlier configuration is in force. This field does not come from -S. */
    bool is_running;
};

/* What differs by algorithm on the device's side. */
struct device_algorithm {
    bool single_vote; /* the device and each node must have one vote */
    bool is_unsafe;   /* allowed only with -S net_test_algorithm_enabled=on */
    /* What the status shows for keep_active_partition_tie_breaker, or NULL to show the configured value. */
    const char *keep_active_fixed;
};

/* The algorithms, indexed by enum wire_algorithm. */
extern const struct device_algorithm device_algorithm_table[WIRE_ALGORITHM_COUNT];

void device_limits_default(struct device_limits *limits);

/*
 * Reads and validates the device's configuration. After Q_OK, call device_config_fini(). After Q_ERR_INVALID,
 * `why` explains the problem. May also fail with Q_ERR_NO_MEMORY.
 */
enum q_err device_config_parse(const struct keys *keys, const struct device_limits *limits,
                               struct device_config *config, struct q_failure *why);
void device_config_fini(struct device_config *config);

/*
 * Returns a digest of the quorum settings that must be the same on all nodes. It is never 0, and the
 * configuration need not be valid. The arbiter compares the digests of different devices, so later versions
 * must compute the same value.
 */
uint32_t device_config_quorum_digest(const struct keys *keys);

#endif
