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
 * Applies the log settings, which the caller need not keep. Q_ERR_IO: a file cannot be opened, `why` says
 * which and why; the previous settings stay in effect. Q_ERR_NO_MEMORY.
 */
enum q_err logging_configure(const struct core_logging *settings, struct q_failure *why);
/* Reopens the files, after log rotation. Q_ERR_IO: at least one could not be opened and stays as it was. */
enum q_err logging_reopen(void);

#endif
