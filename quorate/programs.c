/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/programs.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/os/kept_text.h"

#define SYSTEM_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

void programs_extend_path(void)
{
    const char *path = getenv("PATH");

    /* An empty entry would stand for the current directory. */
    if (path == NULL || path[0] == '\0')
        setenv("PATH", SYSTEM_PATH, true);
    else
        setenv("PATH", kept_text("%s:" SYSTEM_PATH, path), true);
}

int programs_run(const char *const *argv, enum capture_mode mode)
{
    struct capture run = {.argv = argv, .mode = mode, .timeout_ms = UINT32_MAX, .cancel_fd = -1};

    if (capture_run(&run) == Q_OK && run.status < CAPTURE_CANNOT_RUN)
        return run.status;
    if (mode != CAPTURE_SHOW_NOTHING)
        fprintf(stderr, "%s could not be started, or was killed.\n", argv[0]);
    return -1;
}
