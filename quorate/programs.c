/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/programs.h"

#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

int programs_run(const char *const *argv, enum program_output output)
{
    int last_closed = output == PROGRAM_SILENT ? STDERR_FILENO : STDOUT_FILENO, error = 0, status;
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    pid_t pid;

    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID); /* Ctrl-C must not interrupt a step */
    posix_spawn_file_actions_init(&actions);
    for (int fd = STDIN_FILENO; fd <= last_closed && error == 0; fd++)
        error = posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
    if (error == 0)
        error = posix_spawnp(&pid, argv[0], &actions, &attributes, (char *const *)(uintptr_t)argv, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0 && output == PROGRAM_SHOW_ERRORS)
        fprintf(stderr, "Cannot run %s: %s.\n", argv[0], strerror(error));
    return error == 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}
