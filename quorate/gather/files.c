/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers facts from files: corosync.conf, keys, units, and corosync's scheduling policy. */
#include <glob.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/timex.h>
#include <unistd.h>

#include "certs/logic/conf_value.h"
#include "common/base/well_known.h"
#include "common/daemon/pid_lock.h"
#include "common/os/file.h"
#include "quorate/gather/gather.h"
#include "quorate/job.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/notify/store.h"

#define LINE_SIZE 1024

_Static_assert(CONF_VALUE_SIZE >= FACTS_TEXT_SIZE, "a value is cut off, if at all");

void gather_conf_values(const void *text, size_t size, struct config_file_facts *file)
{
    char value[CONF_VALUE_SIZE];

    for (int key = 0; key < CONF_KEY_COUNT; key++) {
        if (conf_value(text, size, conf_key_names[key], value))
            snprintf(file->value[key], FACTS_TEXT_SIZE, "%.*s", FACTS_TEXT_SIZE - 1, value);
    }
    file->known = true;
}

static void gather_configuration(struct facts *facts)
{
    struct q_buf text = {0};

    if (file_read_path(COROSYNC_CONF, &text)) {
        gather_conf_values(q_buf_bytes(&text), text.size, &facts->file);
        settings_read_file(q_buf_bytes(&text), text.size, &facts->file_settings);
    }
    q_buf_fini(&text);
}

/*
 * Finds the first non-comment line that contains `words`, and copies what follows them. Returns false if
 * there is no such line.
 */
static bool find_line(const char *path, const char *words, char rest[LINE_SIZE])
{
    FILE *file = fopen(path, "re");
    char line[LINE_SIZE];
    const char *at = NULL;

    while (file != NULL && at == NULL && fgets(line, sizeof(line), file) != NULL)
        at = line[0] != '#' ? strstr(line, words) : NULL;
    if (file != NULL)
        fclose(file);
    if (at != NULL)
        snprintf(rest, LINE_SIZE, "%s", at + strlen(words));
    return at != NULL;
}

/* Reads corosync's scheduling policy, whether its memory is locked, and its start time. */
static void gather_process(struct facts *facts)
{
    char line[LINE_SIZE], status[64];
    struct stat st;
    int pid, policy;

    if (!find_line(CORE_PID_FILE, "", line) || sscanf(line, "%d", &pid) != 1 || pid <= 0)
        return;
    policy = sched_getscheduler(pid);
    facts->without_real_time = policy >= 0 && (policy & ~SCHED_RESET_ON_FORK) == SCHED_OTHER;
    snprintf(status, sizeof(status), "/proc/%d/status", pid);
    facts->without_locked_memory = find_line(status, "VmLck:", line) && strtol(line, NULL, 10) == 0;
    if (stat(CORE_PID_FILE, &st) == 0)
        facts->corosync_started = st.st_mtime;
}

static void gather_clock(struct facts *facts)
{
    struct timex clock = {0};
    int state;

    if (access("/run/systemd/system", F_OK) != 0)
        return;
    state = adjtimex(&clock);
    facts->clock_is_unknown = state < 0;
    facts->clock_is_free = state == TIME_ERROR && (clock.status & STA_UNSYNC) != 0;
}

static bool has_unit_in(const char *directories, const char *unit)
{
    glob_t found = {0};
    char pattern[128];
    bool is_there;

    snprintf(pattern, sizeof(pattern), "%s/%s.service", directories, unit);
    is_there = glob(pattern, GLOB_BRACE, NULL, &found) == 0;
    globfree(&found);
    return is_there;
}

static bool starts_at_boot(const char *unit)
{
    return has_unit_in("/etc/systemd/system/*.wants", unit);
}

/* Finds which units start at boot. Without systemd, that stays unknown. */
static void gather_units(struct facts *facts)
{
    facts->device_unit.known = facts->arbiter.unit.known = access("/run/systemd/system", F_OK) == 0;
    facts->device_unit.starts_at_boot = starts_at_boot("corosync-qdevice");
    facts->arbiter.unit.starts_at_boot = starts_at_boot("corosync-qnetd");
    facts->notify.sender_is_manual =
        facts->device_unit.known && !starts_at_boot("quorate-notify") && !starts_at_boot("quorate");
    facts->pacemaker_is_manual = facts->device_unit.known && !starts_at_boot("pacemaker");
    facts->has_pacemaker_unit =
        has_unit_in("{/etc,/lib,/usr/lib,/usr/local/lib}/systemd/system", "pacemaker");
    facts->core_is_manual = !starts_at_boot("corosync") && !starts_at_boot("corosync-core") &&
                            !starts_at_boot("pacemaker") && !starts_at_boot("pve-cluster");
}

/* Returns whether the dpkg for which a copy was made still runs. Its process ID follows the first dot. */
static bool purge_is_running(const char *copy)
{
    char line[LINE_SIZE], path[64];

    snprintf(path, sizeof(path), "/proc/%d/comm", atoi(strchr(copy, '.') + 1));
    return find_line(path, "dpkg", line);
}

/* Finds the copies that debian/scripts/dpkg-hook has left, because dpkg did not get to run it again. */
static void gather_purge_copies(struct facts *facts)
{
    glob_t found = {0};
    size_t count = 0;

    (void)glob("{/var/backups,/run}/corosync*-before-purge.*.tar", GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && count < FACTS_PURGE_COPIES_MAX; i++) {
        if (!purge_is_running(found.gl_pathv[i]))
            snprintf(facts->purge_copies[count++], FACTS_TEXT_SIZE, "%s", found.gl_pathv[i]);
    }
    globfree(&found);
}

static void gather_node_files(struct facts *facts)
{
    const char *key_file = facts->file.value[CONF_KEYFILE];
    struct stat st;

    gather_configuration(facts);
    facts->key_is_public =
        stat(key_file[0] != '\0' ? key_file : Q_CONFDIR "/authkey", &st) == 0 && (st.st_mode & S_IROTH) != 0;
    gather_units(facts);
    gather_purge_copies(facts);
    job_read_record(&facts->change);
    gather_process(facts);
    /* The control socket would not tell, because it may be missing or have another path. */
    facts->device_has_process = pid_lock_is_held(DEVICE_PID_FILE);
    gather_clock(facts);
}

void gather_files(struct facts *facts)
{
    gather_silenced(facts);
    notify_read_facts(&facts->notify);
    if (gather_wants_node())
        gather_node_files(facts);
    facts->files_timed_out = false;
}
