/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The timers and limits of the ring and its transport, named as in corosync.conf with the unit appended
 * (docs/spec/corosync-conf.md section 4, totem-protocol.md section 4). This is plain data;
 * core/config/totem_config.h has the defaults and minimums.
 */
#ifndef QUORATE_CORE_TOTEM_SETTINGS_H
#define QUORATE_CORE_TOTEM_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"

#define TOTEM_NETMTU_MAX 65536
/*
 * The default netmtu with knet. Upstream's default is TOTEM_NETMTU_MAX, but libknet 1.25 is safer with fewer
 * fragments per datagram.
 */
#define TOTEM_NETMTU_KNET 4096
#define TOTEM_NETMTU_UDP 1500
/*
 * The smallest netmtu that we accept; upstream has no such limit. Below it, headers and group lists would
 * leave no room for data.
 */
#define TOTEM_NETMTU_MIN 512

#define TOTEM_COMPRESSION_MODEL_SIZE 64

struct totem_settings {
    uint32_t token_ms;              /* includes token_coefficient for each node beyond two */
    uint32_t token_warning_percent; /* a percentage of token_ms; 0 disables the warnings */
    uint32_t token_retransmit_ms;
    uint32_t token_retransmits_before_loss_const;
    uint32_t hold_ms;
    uint32_t join_ms;
    uint32_t send_join_ms; /* the longest random delay before a JOIN */
    uint32_t consensus_ms;
    uint32_t merge_ms;
    uint32_t downcheck_ms;
    uint32_t max_network_delay_ms;
    uint32_t fail_recv_const;            /* in visits of the token */
    uint32_t seqno_unchanged_const;      /* in visits of the token */
    uint32_t miss_count_const;           /* in visits of the token */
    uint32_t window_size;                /* messages per rotation */
    uint32_t max_messages;               /* messages per visit */
    uint32_t heartbeat_failures_allowed; /* 0 disables the heartbeat */
    bool cancel_token_hold_on_retransmit;
    uint32_t netmtu; /* largest datagram; fixed while the daemon runs */

    /* Only the transport uses the remaining settings. */
    bool block_unlisted_ips;
    uint32_t knet_pmtud_interval_s;
    uint32_t knet_mtu;                   /* 0 means automatic discovery */
    uint32_t knet_compression_threshold; /* in bytes; 0 selects knet's default */
    int32_t knet_compression_level;
    char knet_compression_model[TOTEM_COMPRESSION_MODEL_SIZE]; /* "none" or a plugin's name */
};

/*
 * Returns the heartbeat's timeout in milliseconds; 0 if it is off or would not be shorter than the token's.
 */
static inline uint32_t totem_settings_heartbeat_ms(const struct totem_settings *settings)
{
    uint64_t timeout_ms = (uint64_t)settings->heartbeat_failures_allowed * settings->token_retransmit_ms +
                          settings->max_network_delay_ms;

    return settings->heartbeat_failures_allowed > 0 && timeout_ms < settings->token_ms ? (uint32_t)timeout_ms
                                                                                       : 0;
}

#endif
