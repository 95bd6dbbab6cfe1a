/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/sender.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/daemon/pid_lock.h"
#include "common/os/clock.h"
#include "common/os/event_log.h"
#include "common/os/file.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/facts/events.h"
#include "quorate/notify/queue.h"

#define INTERVAL_MS 1000
#define CLUSTERS_PER_MS 5 /* so that thousands of them do not keep an arbiter busy */

static struct notice_tracker tracker;
static struct notice_state saved;
static const struct notify_list *list;

/*
 * Queued messages are lost when the sender stops. So the file has the worst state that a target may still
 * believe, and the latest outage that all have heard of. After a restart, that says whether "healthy" is
 * worth a message. The digest is left out on purpose, so a problem that persists is reported again.
 */
static void save(struct notice_state state)
{
    char text[64] = "", new_path[PATH_MAX] = "";

    saved = state;
    SAY(text, "%u %" PRId64 "\n", (unsigned)saved.level, saved.outage_ms);
    SAY(new_path, "%s.new", notify_path(NOTIFY_PATH_TOLD));
    (void)file_replace(AT_FDCWD, notify_path(NOTIFY_PATH_TOLD), new_path, text, strlen(text));
}

static void load_told(void)
{
    FILE *file = fopen(notify_path(NOTIFY_PATH_TOLD), "re");
    unsigned level;

    if (file != NULL && fscanf(file, "%u %" SCNd64, &level, &tracker.told.outage_ms) == 2 &&
        level <= NOTICE_DOWN) {
        tracker.told.level = (enum notice_level)level;
        saved = tracker.told;
    } else {
        /* Outages from before the first start are no news. A damaged file is a sign of a recent one. */
        tracker.told.outage_ms = file == NULL ? clock_wall_ms() : 0;
        save(tracker.told);
    }
    if (file != NULL)
        fclose(file);
}

bool sender_prepare(void)
{
    static struct pid_lock lock;
    static bool has_lock;
    struct q_failure why;

    list = notify_list();
    queue_prune(list);
    if (has_lock || list->count == 0)
        return list->count > 0;
    if (arbiter_data_dir() == NULL) {
        (void)mkdir(EVENT_LOG_DIRECTORY, 0755);
        (void)mkdir(EVENT_LOG_SAVED_DIRECTORY, 0755);
    }
    if (pid_lock_is_held(notify_path(NOTIFY_PATH_LOCK)))
        return false;
    /* A full disk is no reason to be silent. */
    has_lock = pid_lock_take(&lock, notify_path(NOTIFY_PATH_LOCK), &why) != Q_ERR_BUSY;
    if (has_lock)
        load_told();
    return has_lock;
}

static void tell_hooks(const struct event *event)
{
    struct notice notice = {.time_ms = event->time_ms};

    SAY(notice.event, "%s", event->name);
    SAY(notice.host, "%s", event->node);
    SAY(notice.title, "%s", event->text);
    SAY(notice.body, "%s", event->cause);
    for (unsigned i = 0; i < list->count; i++) {
        if (list->entries[i].target.kind == TARGET_HOOK)
            queue_add(&list->entries[i].target, &notice);
    }
}

void sender_look(const struct facts *facts, const struct findings *findings)
{
    const struct history *history = facts->history;
    struct notice notice;

    if ((saved.level != tracker.told.level || saved.outage_ms != tracker.told.outage_ms) && queue_is_done())
        save(tracker.told);
    for (uint64_t i = history->first_new; i < history->count; i++) {
        if (events_get(history, i) != NULL)
            tell_hooks(events_get(history, i));
    }
    if (!notice_is_due(&tracker, notice_state_of(facts, findings), clock_monotonic_ms()))
        return;
    notice_tell(&tracker, facts, findings, &notice);
    for (unsigned i = 0; i < list->count; i++)
        queue_add(&list->entries[i].target, &notice);
    if (tracker.told.level > saved.level)
        save((struct notice_state){.level = tracker.told.level, .outage_ms = saved.outage_ms});
}

void sender_run(uint64_t timeout_ms)
{
    static struct findings findings;

    signal(SIGPIPE, SIG_IGN);
    signal(SIGUSR2, SIG_IGN);
    gather_follow_events();
    for (;;) {
        const struct facts *facts = sender_prepare() ? gather(timeout_ms, GATHER_HOST) : NULL;
        int pause_ms = INTERVAL_MS;

        if (facts != NULL) {
            findings_find(facts, &findings);
            sender_look(facts, &findings);
            pause_ms += (int)facts->arbiter.cluster_count / CLUSTERS_PER_MS;
        }
        gather_free(facts);
        (void)poll(NULL, 0, pause_ms);
    }
}

void sender_start(uint64_t timeout_ms)
{
    pid_t parent = getpid(), child = fork();

    if (child < 0)
        fprintf(stderr, "Cannot start the sender of notifications: %s.\n", strerror(errno));
    if (child != 0)
        return;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(0);
    signal(SIGHUP, SIG_IGN); /* it is meant for the arbiter */
    closefrom(STDERR_FILENO + 1);
    sender_run(timeout_ms);
}
