/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/notify/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/hash.h"
#include "common/base/one_line.h"
#include "common/base/printable.h"
#include "common/daemon/pid_lock.h"
#include "common/os/arbiter_paths.h"
#include "common/os/file.h"
#include "common/os/kept_text.h"
#include "quorate/logic/doctor/checks.h"

/* Files to skip: the leftovers of editors and package managers, and the usual names for a disabled file. */
#define LEFTOVERS "@(.*|*~|#*#|README*|*.@(dpkg-*|rpm*|bak|old|orig|disabled))"

const char *notify_path(enum notify_path which)
{
    static struct {
        const char *system, *in_data, *made;
    } paths[NOTIFY_PATH_COUNT] = {
        [NOTIFY_PATH_TARGETS] = {Q_SYSCONFDIR "/quorate/notify.d", "notify.d", NULL},
        [NOTIFY_PATH_HOOKS] = {Q_SYSCONFDIR "/quorate/hooks.d", "hooks.d", NULL},
        [NOTIFY_PATH_LOCK] = {Q_RUNDIR "/quorate/notify/pid", "run/notify/pid", NULL},
        [NOTIFY_PATH_FAILURE] = {Q_RUNDIR "/quorate/notify/failed-", "run/notify/failed-", NULL},
        [NOTIFY_PATH_SOCKET] = {Q_RUNDIR "/quorate/notify/socket", "run/notify/socket", NULL},
        [NOTIFY_PATH_OUTBOX] = {Q_STATEDIR "/quorate/outbox", "outbox", NULL},
        [NOTIFY_PATH_TOLD] = {Q_STATEDIR "/quorate/notified", "notified", NULL},
    };

    if (arbiter_data_dir() == NULL)
        return paths[which].system;
    if (paths[which].made == NULL)
        paths[which].made = kept_text("%s/%s", arbiter_data_dir(), paths[which].in_data);
    return paths[which].made;
}

/* ---- targets and hooks ---- */

/*
 * Reads one file into `target`, and returns whether that can be used. Sets *problem if the file, or a part of
 * it, is ignored.
 */
typedef bool reader(const char *path, struct target *target, const char **problem);

/* Takes the next line that is neither blank nor a comment, and trims it. Returns NULL at the end. */
static const char *next_line(char **rest)
{
    for (char *line; (line = strsep(rest, "\r\n")) != NULL;) {
        if (one_line_trim(line)[0] != '\0' && line[0] != '#')
            return line;
    }
    return NULL;
}

/* The first URL stays in use if more follow, so that a mistake in the file cannot end its alerts. */
static bool read_target(const char *path, struct target *target, const char **problem)
{
    struct q_buf text = {0};
    bool is_read = file_read_path(path, &text);
    char *rest = is_read ? (char *)text.data : NULL;
    const char *url = next_line(&rest);
    bool is_valid = url != NULL && target_parse(url, target);

    if (!is_valid)
        *problem = is_read ? "has no valid URL" : "cannot be read";
    else if (next_line(&rest) != NULL)
        *problem = "has more than one line, and only the first is used. Give each URL a file of its own";
    q_buf_fini(&text);
    return is_valid;
}

static bool read_hook(const char *path, struct target *target, const char **problem)
{
    struct stat st;

    if (fnmatch("+([a-zA-Z0-9_-])", strrchr(path, '/') + 1, FNM_EXTMATCH) != 0)
        *problem = "may have only letters, digits, _ and - in its name";
    else if (stat(path, &st) != 0 || !S_ISREG(st.st_mode) || (st.st_mode & S_IXUSR) == 0)
        *problem = "is not an executable file";
    *target = (struct target){.kind = TARGET_HOOK};
    SAY(target->address, "%s", path);
    SAY(target->label, "the hook %s", path);
    return *problem == NULL;
}

static int is_meant(const struct dirent *entry)
{
    return fnmatch(LEFTOVERS, entry->d_name, FNM_EXTMATCH) != 0;
}

static void ignore(struct notify_list *list, const char *path, const char *problem)
{
    SAY(list->ignored, "%s%s %s.", list->ignored[0] != '\0' ? " " : "", path, problem);
    printable_disarm(list->ignored, strlen(list->ignored), false);
}

static void read_directory(enum notify_path which, reader *read_one, struct notify_list *list)
{
    struct dirent **names = NULL;
    int count = scandir(notify_path(which), &names, is_meant, alphasort);

    if (count < 0 && errno != ENOENT)
        ignore(list, notify_path(which), "cannot be read");
    for (int i = 0; i < count; i++) {
        const char *problem = NULL;
        char path[PATH_MAX] = "";

        SAY(path, "%s/%s", notify_path(which), names[i]->d_name);
        if (list->count == NOTIFY_TARGETS_MAX)
            problem = "is one too many";
        else if (read_one(path, &list->entries[list->count].target, &problem))
            snprintf(list->entries[list->count++].name, NAME_MAX + 1, "%s", names[i]->d_name);
        if (problem != NULL)
            ignore(list, path, problem);
        free(names[i]);
    }
    free(names);
}

const struct notify_list *notify_list(void)
{
    static struct notify_list list;

    list.count = 0;
    list.ignored[0] = '\0';
    read_directory(NOTIFY_PATH_TARGETS, read_target, &list);
    read_directory(NOTIFY_PATH_HOOKS, read_hook, &list);
    return &list;
}

/* ---- failures ---- */

static void failure_path(const struct target *target, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s%08" PRIx32, notify_path(NOTIFY_PATH_FAILURE),
             hash_bytes_32(target->address, strlen(target->address)));
}

void notify_note_failure(const struct target *target, const char *sentence)
{
    char path[PATH_MAX], new_path[PATH_MAX] = "";

    failure_path(target, path);
    SAY(new_path, "%s.new", path);
    if (sentence == NULL)
        (void)unlink(path);
    else
        (void)file_replace(AT_FDCWD, path, new_path, sentence, strlen(sentence));
}

void notify_read_facts(struct notify_facts *facts)
{
    const struct notify_list *list;

    if (geteuid() != 0 && arbiter_data_dir() == NULL)
        return;
    list = notify_list();
    facts->has_sender = pid_lock_is_held(notify_path(NOTIFY_PATH_LOCK));
    facts->count = list->count;
    SAY(facts->ignored, "%s", list->ignored);
    for (unsigned i = 0; i < list->count; i++) {
        struct q_buf sentence = {0};
        char path[PATH_MAX];

        failure_path(&list->entries[i].target, path);
        if (file_read_path(path, &sentence))
            words_continue(facts->failing, sizeof(facts->failing), (const char *)q_buf_bytes(&sentence));
        q_buf_fini(&sentence);
    }
}
