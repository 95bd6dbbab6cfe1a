/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include "certs/logic/conf_value.h"
#include "certs/tools/check_host.h"

#define SHOWN_SIZE 16384
#define SHELL_NOT_FOUND 127

/* A value as corosync-cmapctl shows it, "KEY (TYPE) = VALUE"; "": it is not set. */
static void running_value(const char *shown, const char *key, char value[CONF_VALUE_SIZE])
{
    size_t length = strlen(key);

    value[0] = '\0';
    for (const char *line = shown; *line != '\0'; line += strcspn(line, "\n"), line += *line == '\n') {
        const char *equals = strstr(line, " = ");

        if (equals != NULL && strncmp(line, key, length) == 0 && line[length] == ' ')
            snprintf(value, CONF_VALUE_SIZE, "%.*s", (int)strcspn(equals + 3, "\n"), equals + 3);
    }
}

/* Between quotes, or that there is none. */
static const char *quoted(const char *value, char text[CONF_VALUE_SIZE + 2])
{
    snprintf(text, CONF_VALUE_SIZE + 2, "\"%s\"", value);
    return value[0] == '\0' ? "not set" : text;
}

static void compare_with_running(struct check *check, const char *conf_path, const char *text, size_t size,
                                 const char *shown)
{
    static const char *const keys[] = {"quorum.device.model", "quorum.device.net.host", "quorum.two_node"};

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        char running[CONF_VALUE_SIZE], written[CONF_VALUE_SIZE] = "", there[CONF_VALUE_SIZE + 2],
                                       here[CONF_VALUE_SIZE + 2];

        running_value(shown, keys[i], running);
        (void)conf_value(text, size, keys[i], written);
        if (strcmp(strcmp(running, "0") == 0 ? "" : running, strcmp(written, "0") == 0 ? "" : written) == 0)
            continue;
        check_find(
            check, CHECK_PROBLEM, "corosync",
            "the running corosync has not read %s: %s is %s there and %s in the file. Run corosync-cfgtool "
            "-R, then systemctl restart corosync-qdevice.",
            conf_path, keys[i], quoted(running, there), quoted(written, here));
        return; /* the others have the same cause */
    }
}

void check_device_section(struct check *check, const char *conf_path, const char *text, size_t size)
{
    char value[CONF_VALUE_SIZE], shown[SHOWN_SIZE];
    int status = check_output("corosync-cmapctl quorum. 2>/dev/null", shown, sizeof(shown));
    bool runs = status == 0 || status == SHELL_NOT_FOUND;

    if (!runs)
        check_find(check, CHECK_PROBLEM, "corosync",
                   "it is not running: run systemctl start corosync. If it does not stay up, journalctl -u "
                   "corosync shows why.");
    if (conf_value(text, size, "quorum.two_node", value) && strcmp(value, "0") != 0)
        check_find(check, CHECK_PROBLEM, "configuration",
                   "%s has two_node: %s and a quorum device: corosync does not start with both. Remove that "
                   "line on all nodes, then run %s.",
                   conf_path, value, runs ? "corosync-cfgtool -R" : "systemctl start corosync");
    else if (status == 0)
        compare_with_running(check, conf_path, text, size, shown);
}
