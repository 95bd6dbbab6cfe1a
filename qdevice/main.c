/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The main program of the device, corosync-qdevice: command line, startup and exit status
 * (docs/spec/qdevice-daemon.md section 2).
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "qdevice/device.h"
#include "qdevice/settings.h"
#include "qdevice/status/status.h"

#define NO_CORE "Corosync is not running, so nothing is known yet"

static struct qdevice_settings command_line;

static void on_status(void *context, const struct control_request *request, struct control_reply *reply)
{
    const struct device *device = context;

    if (!device->configured)
        reply->error = NO_CORE;
    else if (control_request_is(request, 1, "json"))
        status_json(device, &reply->body);
    else
        status_text(device, control_request_is(request, 1, "verbose"), &reply->body);
}

/* "confirm-off node ID" */
static void on_confirm_off(void *context, const struct control_request *request, struct control_reply *reply)
{
    struct device *device = context;
    struct agent_status status;
    uint64_t node_id;

    if (request->word_count < 3 || !control_request_is(request, 1, "node") ||
        !text_parse_number(request->words[2], 1, UINT32_MAX, &node_id)) {
        reply->error = "A node ID is required";
        return;
    }
    reply->error = device->configured ? device_confirm_off(device, (uint32_t)node_id) : NO_CORE;
    if (reply->error != NULL)
        return;
    device_get_status(device, &status);
    text_append(&reply->body, "The promise to node %u has ended.\n", (uint32_t)node_id);
    if (status.link != AGENT_READY)
        text_append(&reply->body,
                    "This node still needs the arbiter's vote, and cannot reach the arbiter.\n");
}

/* The disk is written in the background, so the tool asks this until the answer is no longer "pending". */
static void on_promise_erased(void *context, const struct control_request *request,
                              struct control_reply *reply)
{
    const struct device *device = context;
    struct agent_status status;

    (void)request;
    if (!device->configured) {
        reply->error = NO_CORE;
        return;
    }
    device_get_status(device, &status);
    if (status.store_failed)
        reply->error = "The change cannot be written to disk, so the promise returns if the device restarts. "
                       "The device's log says why";
    else
        text_append(&reply->body, "%s\n", status.stored.promise == 0 ? "yes" : "pending");
}

static int run(void)
{
    static const struct control_command commands[] = {
        {"status", on_status, "Can't get QDevice status"},
        {"confirm-off", on_confirm_off, "Cannot end the promise"},
        {"promise-erased", on_promise_erased, "Can't get QDevice status"},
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
                                "\n"
                                "Casts the arbiter's vote on this node. It is configured in corosync.conf.\n"
                                "\n"
                                "  -f               stay in the foreground, and log to standard error too\n"
                                "  -d               log debug messages\n"
                                "  -S OPTION=VALUE  advanced settings; see corosync-qdevice(8)\n"
                                "  -h, --help       print this text\n"
                                "  -v, --version    print the version\n";
    const struct daemon_program program = {"corosync-qdevice", usage, show_version, run};
    struct q_failure why;
    enum q_err parsed = qdevice_settings_parse(&command_line, argc, argv, &why);

    return daemon_main(&program, &command_line.daemon, parsed, why.text);
}
