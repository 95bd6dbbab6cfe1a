/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/tools/check_host.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#define SHOWN_SIZE 512

static bool says(const char *shown, const char *line)
{
    const char *at = strstr(shown, line);

    return at != NULL && (at == shown || at[-1] == '\n') &&
           (at[strlen(line)] == '\n' || at[strlen(line)] == '\0');
}

void check_unit_state(struct check *check, const char *unit, const char *shown)
{
    bool runs = says(shown, "ActiveState=active") || says(shown, "ActiveState=reloading");
    bool off = says(shown, "UnitFileState=disabled") || says(shown, "UnitFileState=masked");

    if (!says(shown, "LoadState=loaded") && !says(shown, "LoadState=masked"))
        return;
    if (!runs)
        check_find(check, CHECK_PROBLEM, "service",
                   "%s is not running%s: run systemctl enable --now %s. If it does not stay up, journalctl "
                   "-u %s shows why.",
                   unit, off ? ", and is not started at boot" : "", unit, unit);
    else if (off)
        check_find(check, CHECK_PROBLEM, "service",
                   "%s runs, but will not after a reboot: run systemctl enable %s.", unit, unit);
    else
        check_find(check, CHECK_GOOD, "service", "%s runs, and is started at boot.", unit);
}

int check_output(const char *command, char *text, size_t size)
{
    FILE *pipe = popen(command, "re");
    int status;

    text[0] = '\0';
    if (pipe == NULL)
        return -1;
    text[fread(text, 1, size - 1, pipe)] = '\0';
    status = pclose(pipe);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

void check_unit(struct check *check, const char *unit)
{
    char command[256], shown[SHOWN_SIZE];

    snprintf(command, sizeof(command),
             "systemctl show -p LoadState -p ActiveState -p UnitFileState %s.service 2>/dev/null", unit);
    if (check_output(command, shown, sizeof(shown)) == 0)
        check_unit_state(check, unit, shown);
}
