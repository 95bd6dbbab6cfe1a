/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The validated configuration, with all defaults filled in: transport, nodes, links, timers, quorum, logging
 * and process settings (docs/spec/corosync-conf.md sections 4 to 8). Pure.
 *
 * It is built once from the keys of the configuration files, and owns all its strings. A reload builds a new
 * one, and passes both to config_reload.h.
 */
#ifndef QUORATE_CORE_CONFIG_CORE_CONFIG_H
#define QUORATE_CORE_CONFIG_CORE_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/config/conf_facts.h"
#include "core/config/conf_map.h"
#include "core/config/conf_report.h"
#include "core/config/totem_config.h"

#define CORE_LINKS_MAX 8
#define CORE_NODES_MAX 384 /* as many as a ring message has room for */
#define CORE_KEY_SIZE_MIN 128
#define CORE_KEY_SIZE_MAX 4096
#define CORE_KEY_FILE_DEFAULT Q_CONFDIR "/authkey"
#define CORE_KEY_FILE_ADVICE "copy it from another node, or run corosync-keygen for a new cluster"
#define CORE_PORT_DEFAULT 5405

enum core_transport { CORE_TRANSPORT_KNET, CORE_TRANSPORT_UDPU, CORE_TRANSPORT_UDP };
enum core_link_mode { CORE_LINK_PASSIVE, CORE_LINK_ACTIVE, CORE_LINK_RR };
/* Which address families a name may resolve to, in order of preference. */
enum core_ip_version { CORE_IPV4, CORE_IPV6, CORE_IPV4_6, CORE_IPV6_4 };

struct core_node {
    uint32_t position; /* N of nodelist.node.N */
    uint32_t id;
    bool id_is_generated; /* the ID was derived from the address (udp and udpu only) */
    uint32_t key_count;   /* the number of keys in the node's section */
    const char *name;     /* NULL if not set */
    uint32_t votes;
    const char *address_texts[CORE_LINKS_MAX]; /* ringL_addr as written, or NULL */
    struct conf_address addresses[CORE_LINKS_MAX];
};

struct core_link {
    bool exists;
    /* This node's address on the link. Its family is 0 if the node has none. */
    struct conf_address local;
    const char *local_text; /* this node's ringL_addr or the bindnetaddr, or NULL */
    size_t member_count;    /* the nodes that have an address on this link */
    uint16_t port;
    struct conf_address multicast; /* for the udp transport only */
    const char *multicast_text;    /* as published in cmap, or NULL */
    bool is_broadcast;
    uint8_t ttl;
    bool is_sctp;
    uint8_t knet_priority;
    uint32_t knet_ping_interval_ms, knet_ping_timeout_ms, knet_ping_precision, knet_pong_count;
    bool knet_ping_timeout_is_set;
};

enum core_debug { CORE_DEBUG_OFF, CORE_DEBUG_ON, CORE_DEBUG_TRACE };

/* The log settings of the whole daemon or of one subsystem. A subsystem inherits what it does not set. */
struct core_log_target {
    const char *subsystem; /* NULL for the daemon as a whole */
    bool to_stderr, to_syslog, to_logfile;
    const char *logfile; /* NULL if not set */
    /* The facility of syslog(3) as a plain number, not shifted left like LOG_DAEMON. */
    int syslog_facility;
    int syslog_priority, logfile_priority;
    enum core_debug debug;
};

enum core_timestamp { CORE_TIMESTAMP_OFF, CORE_TIMESTAMP_ON, CORE_TIMESTAMP_HIRES };

struct core_logging {
    struct core_log_target *targets; /* targets[0] is for the daemon as a whole */
    size_t target_count;
    enum core_timestamp timestamp;
};

enum core_cgroup { CORE_CGROUP_YES, CORE_CGROUP_NO, CORE_CGROUP_AUTO };

struct core_system {
    bool sched_rr, allow_knet_handle_fallback;
    const char *priority; /* "max", "min" or a number; NULL if not set */
    enum core_cgroup move_to_root_cgroup;
    const char *state_dir;
};

struct core_config {
    enum core_transport transport;
    const char *cluster_name; /* NULL if not set */
    uint64_t config_version;
    enum core_ip_version ip_version;
    const char *crypto_model, *crypto_cipher, *crypto_hash; /* never NULL, but may be "none" */
    /* The file with the secret key. It is read if crypto_hash is not "none" and key_text is NULL. */
    const char *key_file;
    /* The value of totem.key. As in the upstream daemon, the terminator is part of the secret key. */
    const char *key_text;
    enum core_link_mode link_mode;
    uint8_t ip_dscp; /* 0 leaves the choice to the transport */
    struct totem_settings totem;
    /* The number of nodes for token_coefficient, which totem_config_read() needs when keys change later. */
    size_t token_node_count;
    /* The nodes, in the alphabetical order of their keys: positions 0, 1, 10, 11, 2 and so on. */
    struct core_node *nodes;
    size_t node_count;
    /* The index of this host in `nodes`, or SIZE_MAX if it is not listed. */
    size_t local_index;
    struct core_link links[CORE_LINKS_MAX];
    /* The value of quorum.provider, or NULL. votequorum_config.h has the other quorum settings. */
    const char *quorum_provider;
    struct core_logging logging;
    struct core_system system;
    char **texts; /* owns the strings that the other fields point to */
    size_t text_count, text_capacity;
};

void core_config_init(struct core_config *config);
void core_config_fini(struct core_config *config);
/* Returns the node with this ID, or NULL if it is not listed or `config` is NULL. */
const struct core_node *core_config_node(const struct core_config *config, uint32_t node_id);

/*
 * Builds the configuration from the keys in `map`, which must have been read without errors. Call
 * core_config_fini() even after a failure. The errors are:
 *  - Q_ERR_INVALID: the report says what is wrong.
 *  - Q_ERR_AGAIN: facts about the host are missing. Look them up, and start over with an empty `config` and
 *    the report as it was before this call.
 *  - Q_ERR_NO_MEMORY.
 */
enum q_err core_config_read(struct core_config *config, const struct conf_map *map, struct conf_facts *facts,
                            struct conf_report *report);

/*
 * Reads only config->logging, after a client has changed the running daemon's keys. On Q_ERR_INVALID, the
 * report says why, and the caller keeps the settings in effect. May also fail with Q_ERR_NO_MEMORY.
 */
enum q_err core_config_read_logging(struct core_config *config, const struct cmap_store *keys,
                                    struct conf_report *report);

/*
 * Sets the keys that the daemon adds to those of its files: nodelist.local_node_pos, generated node ids,
 * bindnetaddr and the like, and runtime.config.totem.* (docs/spec/corosync-conf.md section 3).
 */
enum cs_error core_config_publish(const struct core_config *config, struct cmap_store *keys,
                                  struct cmap_changes *changes);

#endif
