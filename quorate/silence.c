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

enum q_err silence_add(const char *name, const char *subject, struct q_failure *why)
{
    char path[PATH_MAX], id[FACTS_WHY_SIZE] = "";
    int fd = -1;

    if (findings_can_silence(name, subject, why) != Q_OK)
        return Q_ERR_INVALID;
    snprintf(path, sizeof(path), "%s/%s", silence_directory(), findings_silence_key(name, subject).text);
    if (arbiter_data_dir() == NULL)
        (void)mkdir(Q_SYSCONFDIR "/quorate", 0755);
    if (mkdir(silence_directory(), 0755) == 0 || errno == EEXIST)
        fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0)
        return q_fail(why, Q_ERR_IO, "Cannot create %s: %s.", path, strerror(errno));
    close(fd);
    SAY(id, "%s", name);
    if (subject != NULL)
        SAY(id, " %s", words_shell(subject).text);
    printf("The check %s is silenced on this host. To undo this, run quorate unsilence %s.\n", id, id);
    return Q_OK;
}

/* It also removes a name that is not a check's, which somebody may have created by hand. */
enum q_err silence_remove(const char *name, const char *subject, struct q_failure *why)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/%s", silence_directory(), findings_silence_key(name, subject).text);
    if (unlink(path) == 0) {
        printf("Removed %s.\n", path);
        return Q_OK;
    }
    if (errno != ENOENT)
        return q_fail(why, Q_ERR_IO, "Cannot remove %s: %s.", path, strerror(errno));
    if (findings_can_silence(name, subject, why) != Q_OK)
        return Q_ERR_INVALID;
    printf("Nothing was silenced with exactly these arguments. %s lists what is.\n", silence_directory());
    return Q_OK;
}
