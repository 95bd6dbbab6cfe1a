/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads which checks the administrator has silenced. quorate/commands/silence.c writes these files. */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/base/printable.h"
#include "quorate/gather/gather.h"

const char *gather_silenced_directory(void)
{
    static char path[PATH_MAX / 2];

    snprintf(path, sizeof(path), "%s/silenced",
             arbiter_data_dir() != NULL ? arbiter_data_dir() : Q_SYSCONFDIR "/quorate");
    return path;
}

void gather_silenced(struct facts *facts)
{
    DIR *directory = opendir(gather_silenced_directory());
    const struct dirent *entry;

    if (directory == NULL)
        return;
    while (facts->silenced_count < FACTS_SILENCED_MAX && (entry = readdir(directory)) != NULL) {
        char *name = facts->silenced[facts->silenced_count];

        if (entry->d_name[0] == '.')
            continue;
        snprintf(name, FACTS_TEXT_SIZE, "%s", entry->d_name);
        printable_disarm(name, strlen(name), false);
        facts->silenced_count++;
    }
    closedir(directory);
}
