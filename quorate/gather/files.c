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
#include "certs/store/directory.h"
#include "quorate/gather/gather.h"
#include "quorate/silence.h"

#define LINE_SIZE 1024
#define WANTED "/etc/systemd/system/*.wants/"

_Static_assert(CONF_VALUE_SIZE >= FACTS_TEXT_SIZE, "a value is cut off, if at all");

static void gather_configuration(struct config_file_facts *file)
{
    char value[CONF_VALUE_SIZE], *text = NULL;
    struct q_failure why;
    size_t size;

    if (certs_file_read(Q_CONFDIR "/corosync.conf", &text, &size, &why) != Q_OK)
        return;
    for (int key = 0; key < CONF_KEY_COUNT; key++) {
        if (conf_value(text, size, conf_key_names[key], value))
            snprintf(file->value[key], FACTS_TEXT_SIZE, "%.*s", FACTS_TEXT_SIZE - 1, value);
    }
    free(text);
    file->known = true;
}

/*
 * The first line that contains these words and is not a comment, starting after them; false: there is none.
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

/* How corosync runs: its priority, whether its memory is locked, and since when. */
static void gather_process(struct facts *facts)
{
    char line[LINE_SIZE], status[64];
    struct stat st;
    int pid, policy;

    if (!find_line(Q_RUNDIR "/corosync.pid", "", line) || sscanf(line, "%d", &pid) != 1 || pid <= 0)
        return;
    policy = sched_getscheduler(pid);
    facts->without_real_time = policy >= 0 && (policy & ~SCHED_RESET_ON_FORK) == SCHED_OTHER;
    snprintf(status, sizeof(status), "/proc/%d/status", pid);
    facts->without_locked_memory = find_line(status, "VmLck:", line) && strtol(line, NULL, 10) == 0;
    if (stat(Q_RUNDIR "/corosync.pid", &st) == 0)
        facts->corosync_started = st.st_mtime;
}

/* A device may run although its control socket is gone, or somewhere else. */
static bool device_has_process(void)
{
    char line[LINE_SIZE], status[64];
    int pid;

    if (!find_line(Q_RUNDIR "/corosync-qdevice/corosync-qdevice.pid", "", line) ||
        sscanf(line, "%d", &pid) != 1)
        return false;
    snprintf(status, sizeof(status), "/proc/%d/status", pid);
    /* A zombie has no memory. */
    return find_line(status, "Name:\tcorosync-qdevic", line) && find_line(status, "VmSize:", line);
}

/* From the attributes of Pacemaker's nvpair. Its value is in seconds, unless it has a unit. */
static int32_t read_duration_s(const char *attributes)
{
    const char *value = strstr(attributes, "value=\"");
    char unit[8] = "";
    int number;

    if (value == NULL || sscanf(value, "value=\"%7d%7[a-z]", &number, unit) < 1)
        return 0;
    if (number < 0)
        return -1;
    if (strncmp(unit, "ms", 2) == 0)
        return number / 1000;
    return unit[0] == 'm' ? number * 60 : unit[0] == 's' || unit[0] == '\0' ? number : 0;
}

/* As for systemd and the shell, the last assignment counts. 0: there is none. */
static uint32_t read_sbd_watchdog_s(void)
{
    FILE *file = fopen("/etc/default/sbd", "re");
    uint32_t seconds = 0;
    char line[LINE_SIZE], value[16];

    if (file == NULL)
        file = fopen("/etc/sysconfig/sbd", "re");
    if (file == NULL)
        return 0;
    while (fgets(line, sizeof(line), file) != NULL) {
        if (sscanf(line, " SBD_WATCHDOG_TIMEOUT = %15s", value) == 1)
            seconds = (uint32_t)strtoul(value + strspn(value, "\"'"), NULL, 10);
    }
    fclose(file);
    return seconds;
}

/* What relies on the cluster, and what everything relies on. */
static void gather_neighbours(struct facts *facts)
{
    struct timex clock = {0};
    char line[LINE_SIZE];

    facts->without_fencing =
        find_line(Q_STATEDIR "/pacemaker/cib/cib.xml", "name=\"stonith-enabled\"", line) &&
        strstr(line, "value=\"false\"") != NULL;
    if (find_line(Q_STATEDIR "/pacemaker/cib/cib.xml", "name=\"stonith-watchdog-timeout\"", line))
        facts->fence_wait_s = read_duration_s(line);
    if (access(Q_RUNDIR "/sbd.pid", F_OK) == 0)
        facts->sbd_watchdog_s = read_sbd_watchdog_s();
    facts->clock_is_free = access("/run/systemd/system", F_OK) == 0 && adjtimex(&clock) == TIME_ERROR &&
                           (clock.status & STA_UNSYNC) != 0;
}

/* Without systemd nothing is known. */
static void gather_unit(const char *links, struct unit_facts *unit)
{
    glob_t found = {0};

    unit->known = access("/run/systemd/system", F_OK) == 0;
    unit->starts_at_boot = glob(links, 0, NULL, &found) == 0;
    globfree(&found);
}

void gather_files(struct facts *facts)
{
    const char *key_file = facts->file.value[CONF_KEYFILE];
    struct stat st;

    silence_read(facts);
    if (!gather_wants_node())
        return;
    gather_configuration(&facts->file);
    facts->key_is_public =
        stat(key_file[0] != '\0' ? key_file : Q_CONFDIR "/authkey", &st) == 0 && (st.st_mode & S_IROTH) != 0;
    gather_unit(WANTED "corosync-qdevice.service", &facts->device_unit);
    gather_unit(WANTED "corosync-qnetd.service", &facts->arbiter.unit);
    gather_process(facts);
    facts->device_has_process = device_has_process();
    gather_neighbours(facts);
}
