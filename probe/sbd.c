/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads SBD's settings from its environment file. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "probe/managers.h"

#define TIMEOUT_DEFAULT_S 5

struct settings {
    const char *path; /* NULL: there is no such file */
    int timeout_s;
    bool has_disk, ignores_pacemaker;
};

/* As for systemd and the shell, the last assignment counts. */
static struct settings read_settings(const char *path)
{
    FILE *file = fopen(path, "re");
    struct settings settings = {0};
    char line[1024], name[32];

    if (file == NULL)
        return settings;
    settings.path = path;
    while (fgets(line, sizeof(line), file) != NULL) {
        char *value = strchr(line, '=');

        if (value == NULL || sscanf(line, " SBD_%31[A-Z_]", name) != 1)
            continue;
        value += strspn(value, "= \t\"'");
        value[strcspn(value, " \t\"'\n")] = '\0';
        if (strcmp(name, "WATCHDOG_TIMEOUT") == 0)
            settings.timeout_s = abs(atoi(value));
        else if (strcmp(name, "DEVICE") == 0)
            settings.has_disk = value[0] != '\0';
        else if (strcmp(name, "PACEMAKER") == 0)
            settings.ignores_pacemaker = pacemaker_is_false(value);
    }
    fclose(file);
    return settings;
}

void sbd_describe(json_t *answer)
{
    struct settings settings, other;

    if (access(Q_RUNDIR "/sbd.pid", F_OK) != 0)
        return;
    settings = read_settings("/etc/default/sbd");
    other = read_settings("/etc/sysconfig/sbd");
    if (other.path != NULL && settings.timeout_s == 0)
        settings = other;
    /* The disk's header overrides the timeout. SBD tolerates a loss of quorum while it can read the disk. */
    if (settings.has_disk)
        settings.timeout_s = 0;
    else if (settings.timeout_s == 0)
        settings.timeout_s = TIMEOUT_DEFAULT_S;
    if (!settings.has_disk && !settings.ignores_pacemaker)
        answer_set(answer, "without_quorum", "reset");
    json_object_set_new(
        answer, "watchdog",
        json_pack("{s:s, s:i, s:s*}", "kind", "sbd", "timeout_s", settings.timeout_s, "file", settings.path));
}
