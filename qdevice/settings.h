/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's command line, including the advanced settings of -S. Everything else is in corosync.conf. See
 * corosync-qdevice(8), and for upstream's options docs/spec/qdevice-daemon.md sections 2 and 17. main() fills
 * them in once.
 */
#ifndef QUORATE_QDEVICE_SETTINGS_H
#define QUORATE_QDEVICE_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/daemon/daemon.h"
#include "common/tls/credentials.h"
#include "qdevice/logic/config/device_config.h"

struct qdevice_settings {
    struct daemon_options daemon; /* the options shared with the arbiter */

    struct device_limits limits; /* the configuration is checked against these */
    struct tls_source_nss nss;
    struct tls_source_pem pem; /* if its paths are NULL, `nss` is used */
    const char *durable_dir;   /* the directory of the state file */
    uint32_t election_delay_ms;
    const char *votequorum_device_name;
    bool master_wins;
    bool heuristics_use_execvp;
    uint64_t heuristics_max_processes;
    uint64_t net_min_msg_send_size, net_max_msg_receive_size;
    uint64_t net_max_send_buffers;
    const char *net_nss_qnetd_cn;
    bool net_accept_expired_cert; /* accept an arbiter's expired certificate, as upstream's device does */
};

/*
 * Sets the defaults, then applies the command line. See options_parse() for errors, and for how long the
 * strings stay valid.
 */
enum q_err qdevice_settings_parse(struct qdevice_settings *settings, int argc, char **argv,
                                  struct q_failure *why);

#endif
