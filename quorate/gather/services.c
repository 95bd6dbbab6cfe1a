/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the services probe, and looks at the configuration that Proxmox VE shares. */
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/conf_reader.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "common/os/file.h"
#include "common/probe/probe.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/words/words.h"

/* Proxmox copies a changed corosync.conf to the node within this many seconds. */
#define COPY_S 3
#define DEVICE_UNIT_FILES "{/etc,/run,/lib,/usr/lib}/systemd/system/corosync-qdevice.service{,.d/*.conf}"

/* Returns the seconds since the file was modified, or 0 if it does not exist. */
static uint32_t age_s(const char *path, int64_t now)
{
    struct stat st;

    return stat(path, &st) == 0 && st.st_mtime < now ? (uint32_t)(now - st.st_mtime) : 0;
}

static void read_shared(const struct q_buf *text, struct proxmox_facts *proxmox)
{
    struct conf_reader reader;
    enum conf_event event;

    conf_reader_init(&reader, q_buf_bytes(text), text->size);
    while ((event = conf_reader_next(&reader)) != CONF_EVENT_END_OF_TEXT) {
        if (event != CONF_EVENT_KEY)
            continue;
        if (strcmp(reader.name, "config_version") == 0)
            proxmox->shared_version = strtoull(reader.value, NULL, 10);
        if (strpbrk(reader.value, " \t") != NULL && proxmox->spaced_key[0] == '\0')
            SAY(proxmox->spaced_key, "%s", reader.name);
    }
}

static bool device_stops_early(void)
{
    glob_t files = {0};
    bool has_unit = false, is_ordered = false;

    (void)glob(DEVICE_UNIT_FILES, GLOB_BRACE, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc && !is_ordered; i++) {
        struct q_buf text = {0};

        if (file_read_path(files.gl_pathv[i], &text) && text.size > 0) {
            has_unit = true;
            is_ordered = text_has_setting((const char *)q_buf_bytes(&text), "Before", "pve-ha-lrm.service");
        }
        q_buf_fini(&text);
    }
    globfree(&files);
    return has_unit && !is_ordered;
}

static void gather_proxmox(struct facts *facts)
{
    struct proxmox_facts *proxmox = &facts->proxmox;
    struct q_buf shared = {0}, own = {0};

    proxmox->is_here = true; /* in case the next line hangs */
    /*
     * Look only for the directory, which counts as present unless the error is ENOENT. It is empty while
     * pve-cluster is stopped, and gives ENOTCONN after pve-cluster has crashed.
     */
    proxmox->is_here = file_may_exist(PROXMOX);
    if (!proxmox->is_here)
        return;
    proxmox->device_stops_early = device_stops_early();
    proxmox->locked_s = age_s(PROXMOX_LOCK, facts->now);
    if (file_read_path(PROXMOX_FILE, &shared) && file_read_path(COROSYNC_CONF, &own)) {
        read_shared(&shared, proxmox);
        proxmox->files_differ =
            age_s(PROXMOX_FILE, facts->now) >= COPY_S &&
            (shared.size != own.size || memcmp(q_buf_bytes(&shared), q_buf_bytes(&own), own.size) != 0);
    }
    q_buf_fini(&shared);
    q_buf_fini(&own);
}

static void ask(struct facts *facts, bool may_recall)
{
    struct services_report *report = &facts->services;

    if (!gather_wants_node() || access(COROSYNC_CONF, F_OK) != 0)
        return;
    /*
     * Preset the problem, in case this process is killed. The probe gets a shorter timeout than this process,
     * so that none of the probe's processes is left behind.
     */
    SAY(report->problem, SERVICES_PROBE_LATE);
    if (!may_recall || !services_probe_recall(report))
        (void)services_probe_run(facts->timeout_ms * GATHER_PROBE_PERCENT / 100, -1, report);
    gather_proxmox(facts);
}

void gather_services(struct facts *facts)
{
    ask(facts, false);
}

void gather_recent_services(struct facts *facts)
{
    ask(facts, true);
}
