/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-qdevice: the device. Command line, start into the background, exit status
 * (docs/spec/qdevice-daemon.md section 2).
 */
#include <stdio.h>
#include <stdlib.h>

#include "qdevice/device.h"
#include "qdevice/settings.h"

static struct qdevice_settings command_line;

static int run(void)
{
    return device_run(&command_line);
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
