/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads SBD's settings from its environment file. */
#include "probe/sbd.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/env_file.h"
#include "common/os/file.h"
#include "probe/answer.h"
#include "probe/cib.h"

#define TIMEOUT_DEFAULT_S 5

struct settings {
    const char *path; /* the environment file, or NULL if it does not exist */
    int timeout_s;
    bool has_disk, ignores_pacemaker;
};

/* Returns the first word of the variable, valid until the next call; "" if it is not set. */
static const char *get(const struct q_buf *file, const char *name)
{
    static char value[32];
    const char *word;

    value[0] = '\0';
    env_file_get((const char *)q_buf_bytes(file), name, value, sizeof(value));
    word = strtok(value, " ");
    return word != NULL ? word : "";
}

static struct settings read_settings(const char *path)
{
    struct settings settings = {0};
    struct q_buf file = {0};

    if (file_read_path(path, &file)) {
        settings.path = path;
        settings.timeout_s = abs(atoi(get(&file, "SBD_WATCHDOG_TIMEOUT")));
        settings.has_disk = get(&file, "SBD_DEVICE")[0] != '\0';
        settings.ignores_pacemaker = cib_is_false(get(&file, "SBD_PACEMAKER"));
    }
    q_buf_fini(&file);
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
    /* With a disk, the timeout is in the disk's header, and so is unknown here. */
    if (settings.has_disk)
        settings.timeout_s = 0;
    else if (settings.timeout_s == 0)
        settings.timeout_s = TIMEOUT_DEFAULT_S;
    /*
     * SBD tolerates a loss of quorum while it can read its disk. Without a disk, it resets the node under
     * every no-quorum-policy, even "ignore".
     */
    if (!settings.has_disk && !settings.ignores_pacemaker)
        answer_set(answer, "without_quorum", "reset");
    json_object_set_new(
        answer, "watchdog",
        json_pack("{s:s, s:i, s:s*}", "kind", "sbd", "timeout_s", settings.timeout_s, "file", settings.path));
}
