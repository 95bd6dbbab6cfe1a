/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/gather/evidence.h"

#include <stdlib.h>
#include <string.h>

#include "common/os/file.h"
#include "quorate/logic/words/words.h"

const char *const option_directories[] = {"/etc/sysconfig", "/etc/default"};

void evidence_add(struct boot_finding *list, const char *subject, const char *evidence)
{
    struct boot_finding *at = list;

    while (at < list + BOOT_SUBJECTS_MAX - 1 && at->evidence[0] != '\0' && strcmp(at->subject, subject) != 0)
        at++;
    *at = (struct boot_finding){0};
    SAY(at->subject, "%s", subject);
    SAY(at->evidence, "%s", evidence);
}

char *evidence_read(const char *path, size_t *size)
{
    static struct q_buf bytes;

    q_buf_reset(&bytes);
    if (!file_read_path(path, &bytes))
        return NULL;
    if (size != NULL)
        *size = bytes.size;
    return (char *)bytes.data + bytes.start;
}

const char *evidence_in_proc(const char *pid_file, const char *name)
{
    const char *pid = evidence_read(pid_file, NULL);

    return kept_text("/proc/%d/%s", pid != NULL ? atoi(pid) : 0, name);
}
