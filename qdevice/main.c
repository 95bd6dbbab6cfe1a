/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-qdevice: the device. Command line, start into the background, exit status
 * (docs/spec/qdevice-daemon.md section 2).
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/base/array.h"
#include "qdevice/device.h"
#include "qdevice/settings.h"
#include "qdevice/status/status.h"

static struct qdevice_settings command_line;

static void on_status(void *context, const struct control_request *request, struct control_reply *reply)
{
    const struct device *device = context;

    if (!device->configured)
        reply->error = "The core is not running, so nothing is known yet";
    else if (control_request_is(request, 1, "json"))
        status_json(device, &reply->body);
    else
        status_text(device, control_request_is(request, 1, "verbose"), &reply->body);
}

static int run(void)
{
    static const struct control_command commands[] = {
        {"status", on_status, "Can't get QDevice status"},
        {"shutdown", control_on_shutdown, "Can't shut down"},
    };

    return device_run(&command_line, commands, ARRAY_COUNT(commands));
}

static void show_version(void)
{
    printf("Corosync Qdevice Daemon, version '%s'\n", PACKAGE_VERSION);
}

int main(int argc, char **argv)
{
    static const char usage[] = "usage: corosync-qdevice [-dfhv] [-S option=value[,option2=value2,...]]\n"
                                "       corosync-qdevice --help | --version\n";
    const struct daemon_program program = {"corosync-qdevice", usage, show_version, run};
    struct q_failure why;
    enum q_err parsed = qdevice_settings_parse(&command_line, argc, argv, &why);

    return daemon_main(&program, &command_line.daemon, parsed, why.text);
}
