/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate-services, the services probe: prints what the resource manager does on this node, as JSON. */
#include <stdio.h>
#include <stdlib.h>

#include "probe/answer.h"
#include "probe/pacemaker.h"
#include "probe/proxmox.h"
#include "probe/sbd.h"

static void describe_this_host(json_t *answer)
{
    /* Set our own $PATH, because the $PATH of a cron job does not include Pacemaker's tools. */
    setenv("PATH", "/usr/sbin:/usr/local/sbin:/usr/bin:/usr/local/bin", true);
    /* Pacemaker evaluates its rules in the host's time zone, so its tools must not use the caller's. */
    unsetenv("TZ");
    if (!proxmox_describe(answer))
        (void)pacemaker_describe(answer);
    else if (pacemaker_may_run())
        answer_set(answer, "forecast_problem",
                   "Pacemaker seems to run beside Proxmox VE, but only the guests are checked.");
    sbd_describe(answer);
}

int main(int argc, char **argv)
{
    json_t *answer;
    bool printed;

    if (argc > 1) {
        fprintf(stderr, "%s takes no arguments. See SERVICES in quorate(8).\n", argv[0]);
        return EXIT_FAILURE;
    }
    answer = json_object();
    /* CIB_file names a saved Pacemaker state. The answer must then not depend on what this host runs. */
    if (getenv("CIB_file") != NULL)
        (void)pacemaker_describe(answer);
    else
        describe_this_host(answer);
    printed = json_dumpf(answer, stdout, JSON_INDENT(2)) == 0 && puts("") >= 0 && fflush(stdout) == 0;
    json_decref(answer);
    return printed ? EXIT_SUCCESS : EXIT_FAILURE;
}
