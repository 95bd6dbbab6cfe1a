/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The commands of the arbiter's control socket (docs/spec/tools.md section 3, docs/reference/json.md). Opened
 * by the daemon.
 */
#ifndef QUORATE_QNETD_STATUS_CONTROL_H
#define QUORATE_QNETD_STATUS_CONTROL_H

#include "common/control/server.h"
#include "qnetd/status/status.h"

/* Opens the control socket. `source` is borrowed; each request updates its now_ms and now_wall_ms. */
enum q_err control_open(qb_loop_t *loop, struct status_source *source, struct control_server **out,
                        struct q_failure *why);

#endif
