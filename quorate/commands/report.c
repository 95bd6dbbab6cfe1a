/* SPDX-License-Identifier: BSD-3-Clause */
/* `quorate report`: redacts corosync.conf, and hands it to the script that makes the archive (report.sh). */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "certs/failure.h"
#include "certs/logic/conf_value.h"
#include "common/base/well_known.h"
#include "common/os/file.h"
#include "quorate/commands/commands.h"
#include "quorate/logic/facts/redact.h"
#include "quorate/programs.h"

static enum q_err run_script(const char *conf, const char *log_file, struct q_failure *why)
{
    execl(PROGRAM_REPORT, PROGRAM_REPORT, conf, log_file, NULL);
    return q_fail(why, Q_ERR_IO,
                  "Cannot run " PROGRAM_REPORT
                  ": %s. It comes with the package quorate, or with make install.",
                  strerror(errno));
}

/* Replaces this process with the script, so it returns only on failure. */
enum q_err run_report(struct call *call, struct q_failure *why)
{
    char log_file[CONF_VALUE_SIZE] = "";
    struct q_buf text = {0}, conf = {0};
    enum q_err err;

    (void)call;
    if (file_read_path(COROSYNC_CONF, &text)) {
        redact_conf((const char *)q_buf_bytes(&text), text.size, &conf);
        (void)conf_value(q_buf_bytes(&text), text.size, "logging.logfile", log_file);
    }
    q_buf_fini(&text);
    q_buf_append_u8(&conf, 0);
    err = conf.failed ? certs_fail_memory(why) : run_script((const char *)q_buf_bytes(&conf), log_file, why);
    q_buf_fini(&conf);
    return err;
}
