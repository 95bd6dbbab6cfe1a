/* SPDX-License-Identifier: BSD-3-Clause */
/* `quorate report`: redacts corosync.conf, and hands it to the script that makes the archive (report.sh). */
#ifndef QUORATE_QUORATE_COMMANDS_REPORT_H
#define QUORATE_QUORATE_COMMANDS_REPORT_H

#include "common/base/err.h"

/* Replaces this process with the script, so it returns only on failure. */
enum q_err report_run(struct q_failure *why);

#endif
