/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The main program of the device, corosync-qdevice: command line, startup and exit status
 * (docs/spec/qdevice-daemon.md section 2).
 */
#include <stdio.h>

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
    else if (control_request_is(request, 1, "json") || control_request_is(request, 2, "json"))
        status_json(device, &reply->body);
    else
        status_text(device, control_request_is(request, 1, "verbose"), &reply->body);
}

/*
 * Answers the request "confirm-off-result". A confirmation may have to wait for the arbiter and the disk, so
 * the caller repeats this request while the answer is "pending".
 */
static void on_confirm_off_result(void *context, const struct control_request *request,
                                  struct control_reply *reply)
{
    const struct device *device = context;
    struct agent_status status;
    bool is_erasing;

    (void)request;
    if (!device->configured) {
        reply->error = NO_CORE;
        return;
    }
    device_get_status(device, &status);
    is_erasing = !status.promised && status.stored.promise != 0;
    if (status.off_outcome == AGENT_OFF_RUNNING)
        reply->error =
            "That node is not off: the arbiter is in contact with it, or with a member of its ring";
    else if (status.off_outcome == AGENT_OFF_UNANSWERED)
        reply->error = "The arbiter did not answer, or the members have changed. Try again";
    else if (is_erasing && status.store_failed)
        reply->error =
            "The promise has ended, but that cannot be written to disk, so it returns if the device "
            "restarts. The device's log says why";
    else
        text_append(&reply->body, "%s\n",
                    is_erasing || status.off_outcome == AGENT_OFF_PENDING ? "pending" : "done");
}

/* Handles the request "confirm-off [force] ID...". */
static void on_confirm_off(void *context, const struct control_request *request, struct control_reply *reply)
{
    struct agent_confirm_off off = {.force = control_request_is(request, 1, "force")};
    struct device *device = context;
    bool ok = request->word_count < CONTROL_WORDS_MAX; /* otherwise the parser may have dropped IDs */

    for (size_t i = off.force ? 2 : 1; i < request->word_count && ok; i++)
        ok = text_parse_number(request->words[i], 1, UINT32_MAX, &off.nodes.values[off.nodes.count++]);
    if (!ok || off.nodes.count == 0)
        reply->error = "Between 1 and 29 node IDs are required";
    else
        reply->error = device->configured ? device_confirm_off(device, &off) : NO_CORE;
    if (reply->error == NULL)
        on_confirm_off_result(context, request, reply);
}

static void on_leaving(void *context, const struct control_request *request, struct control_reply *reply)
{
    struct device *device = context;

    (void)request;
    (void)reply;
    device->is_leaving = true;
}

static int run(void)
{
    static const struct control_command commands[] = {
        {"status", on_status, "Can't get QDevice status"},
        {"confirm-off", on_confirm_off, "Cannot confirm that"},
        {"confirm-off-result", on_confirm_off_result, "Can't get QDevice status"},
        {"leaving", on_leaving, "Cannot note that"},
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
