/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/notify/sender.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/daemon/pid_lock.h"
#include "common/os/arbiter_paths.h"
#include "common/os/clock.h"
#include "common/os/data_dir.h"
#include "common/os/event_log.h"
#include "common/os/file.h"
#include "common/probe/probe.h"
#include "quorate/logic/words/events.h"
#include "quorate/notify/queue.h"
#include "quorate/notify/sample.h"

/* The polling interval, for changes that the event log does not show: services, links and connections. */
#define IDLE_MS 5000
/* The interval grows by 1 ms for this many clusters, so that polling does not keep a large arbiter busy. */
#define CLUSTERS_PER_MS 5

static struct alerts alerts;
static struct q_buf saved;
static const struct notify_list *list;
static bool is_sending;
static uint64_t next_look_ms;

/* Returns a monotonic time that equals the wall clock at the first call. */
static uint64_t now_ms(void)
{
    static uint64_t offset_ms;

    if (offset_ms == 0)
        offset_ms = (uint64_t)clock_wall_ms() - clock_monotonic_ms();
    return offset_ms + clock_monotonic_ms();
}

static void load(void)
{
    q_buf_reset(&saved);
    alerts_fini(&alerts);
    alerts_init(&alerts,
                file_read_path(notify_path(NOTIFY_PATH_TOLD), &saved) ? (const char *)q_buf_bytes(&saved)
                                                                      : NULL,
                now_ms());
}

/* Saves the state of the alerts if it has changed. After a failure, the next poll tries again. */
static void save(void)
{
    const char *path = notify_path(NOTIFY_PATH_TOLD);
    struct q_buf text = {0};

    alerts_save(&alerts, &text);
    if (!text.failed &&
        (text.size != saved.size || memcmp(q_buf_bytes(&text), q_buf_bytes(&saved), text.size) != 0) &&
        file_replace_path_durably(path, q_buf_bytes(&text), text.size)) {
        q_buf_reset(&saved);
        q_buf_append(&saved, q_buf_bytes(&text), text.size);
    }
    q_buf_fini(&text);
}

/*
 * Tries to take the sender's lock, and returns whether this process should send. A full disk must not
 * suppress alerts, so a sender goes ahead even if it cannot write the lock file. `quorate serve` (`is_page`)
 * does not, because it may have a read-only view of another sender's files.
 */
static bool become_sender(bool is_page)
{
    static struct pid_lock lock = {.fd = -1};
    static int listener;

    if (lock.fd < 0) {
        enum q_err err;

        if ((is_page && list->count == 0) || pid_lock_is_held(notify_path(NOTIFY_PATH_LOCK)))
            return false;
        /* A new data directory must stay empty until the arbiter has marked it as its own. */
        if (data_dir_check(false, NULL) != Q_OK)
            return false;
        if (arbiter_data_dir() == NULL) {
            (void)mkdir(EVENT_LOG_DIRECTORY, 0755);
            (void)file_make_directory(EVENT_LOG_SAVED_DIRECTORY, 0755);
        }
        err = pid_lock_take(&lock, notify_path(NOTIFY_PATH_LOCK), NULL);
        if (err != Q_OK)
            return err != Q_ERR_BUSY && !is_page;
        listener = sample_listen();
    }
    sample_answer(listener);
    return true;
}

static bool has_new_events(void)
{
    static off_t size;
    struct stat st;

    if (stat(EVENT_LOG, &st) != 0 || st.st_size == size)
        return false;
    size = st.st_size;
    return true;
}

bool sender_tick(bool is_page)
{
    bool was_sending = is_sending;

    list = notify_list();
    is_sending = become_sender(is_page) && list->count > 0;
    if (is_sending || was_sending)
        queue_update(list);
    if (is_sending && !was_sending)
        load();
    return is_sending && (has_new_events() || now_ms() >= next_look_ms);
}

static void tell_hooks(const struct event *event)
{
    struct notice notice = {.time_ms = event->time_ms};

    SAY(notice.event, "%s", event_names[event->kind]);
    SAY(notice.host, "%s", event->node);
    SAY(notice.title, "%s", event->text);
    SAY(notice.body, "%s", event->cause);
    for (unsigned i = 0; i < list->count; i++) {
        if (list->entries[i].target.kind == TARGET_HOOK)
            queue_add_event(&list->entries[i].target, &notice);
    }
}

static bool has_hooks(void)
{
    /* Hooks come last in the list. */
    return list->count > 0 && list->entries[list->count - 1].target.kind == TARGET_HOOK;
}

static void tell_new_events(const struct history *history)
{
    uint64_t dropped = 0;

    for (uint64_t i = history->first_new; i < history->count; i++) {
        if (events_get(history, i) != NULL)
            tell_hooks(events_get(history, i));
        else
            dropped++;
    }
    if (dropped > 0)
        fprintf(stderr,
                "More than %d events happened at once. Dropped at least %" PRIu64
                " of them for the hooks. No message is lost.\n",
                EVENTS_MAX, dropped);
}

static void update_alerts(const struct facts *facts, const struct findings *findings)
{
    const struct alert *leader = alerts_step(&alerts, facts, findings, now_ms());
    struct notice notice;

    if (leader != NULL) {
        notice_write(&alerts, leader, facts, &notice);
        for (unsigned i = 0; i < list->count; i++)
            queue_add(&list->entries[i].target, &notice);
    }
    /* Save after queueing, so that a crash in between repeats the message instead of losing it. */
    save();
    next_look_ms =
        now_ms() + (alerts.is_changing ? 0 : IDLE_MS) + facts->arbiter.cluster_count / CLUSTERS_PER_MS;
}

void sender_look(const struct facts *facts, struct findings *findings)
{
    static struct facts unknown;

    if (facts != NULL) {
        findings_find(facts, findings);
        if (is_sending && facts_is_node(facts))
            services_record(EVENT_LOG_RECORDER, &facts->services, facts->core.quorate);
        if (is_sending && has_hooks())
            tell_new_events(facts->history);
    } else {
        if (!findings->has_failed)
            fprintf(stderr, "quorate: Cannot ask the daemons: %s. Trying again.\n", strerror(errno));
        findings_fail(findings);
        unknown.now = clock_wall_ms() / 1000;
        (void)gethostname(unknown.host, sizeof(unknown.host) - 1);
    }
    if (is_sending)
        update_alerts(facts != NULL ? facts : &unknown, findings);
}
