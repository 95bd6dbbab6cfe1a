/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/silence.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/printable.h"
#include "common/os/arbiter_paths.h"
#include "quorate/logic/doctor/findings.h"

static const char *silence_directory(void)
{
    static char path[PATH_MAX / 2];

    snprintf(path, sizeof(path), "%s/silenced",
             arbiter_data_dir() != NULL ? arbiter_data_dir() : Q_SYSCONFDIR "/quorate");
    return path;
}

void silence_read(struct facts *facts)
{
    DIR *directory = opendir(silence_directory());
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

static bool refuse_name(const char *name)
{
    if (name != NULL)
        fprintf(stderr, "quorate: \"%s\" is not a check that can be silenced.\n", name);
    fputs("quorate: Name a warning or a piece of advice. quorate doctor shows the name under each.\n",
          stderr);
    return false;
}

bool silence_add(const char *name)
{
    char path[PATH_MAX];
    int fd;

    if (name == NULL || !findings_can_silence(name))
        return refuse_name(name);
    snprintf(path, sizeof(path), "%s/%s", silence_directory(), name);
    if (arbiter_data_dir() == NULL)
        (void)mkdir(Q_SYSCONFDIR "/quorate", 0755);
    fd = mkdir(silence_directory(), 0755) == 0 || errno == EEXIST
             ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644)
             : -1;
    if (fd < 0) {
        fprintf(stderr, "quorate: Cannot create %s: %s.\n", path, strerror(errno));
        return false;
    }
    close(fd);
    printf("The check %s is silenced on this host. To undo this, run quorate unsilence %s.\n", name, name);
    return true;
}

/* It also removes a name that is not a check's, which somebody may have created by hand. */
bool silence_remove(const char *name)
{
    char path[PATH_MAX];

    if (name == NULL || strchr(name, '/') != NULL)
        return refuse_name(name);
    snprintf(path, sizeof(path), "%s/%s", silence_directory(), name);
    if (unlink(path) != 0) {
        if (errno != ENOENT) {
            fprintf(stderr, "quorate: Cannot remove %s: %s.\n", path, strerror(errno));
            return false;
        }
        if (!findings_can_silence(name))
            return refuse_name(name);
    }
    printf("%s is not silenced on this host.\n", name);
    return true;
}
