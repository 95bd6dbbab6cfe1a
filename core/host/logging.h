/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Applies the logging section of corosync.conf (docs/spec/corosync-conf.md section 7.1) to common/log/log.h,
 * at the start and at every reload, and owns the log files. One per process, opened by main.
 */
#ifndef QUORATE_CORE_HOST_LOGGING_H
#define QUORATE_CORE_HOST_LOGGING_H

#include "common/base/err.h"
#include "common/log/log.h"
#include "core/config/core_config.h"

/*
 * Opens the log. Until it is configured, lines of warning and above go to stderr and to syslog. Call it after
 * forking, and before the process gets its priority.
 */
void logging_open(bool foreground);
void logging_close(void);

/*
 * Applies the log settings. The caller need not keep them afterwards. Fails with Q_ERR_IO if a file cannot be
 * opened, or with Q_ERR_NO_MEMORY. `why` then has the details, and the previous settings stay in effect.
 */
enum q_err logging_configure(const struct core_logging *settings, struct q_failure *why);
/*
 * Reopens the files after log rotation. If a file cannot be reopened, logging continues to the old file, and
 * the result is Q_ERR_IO.
 */
enum q_err logging_reopen(void);

#endif
