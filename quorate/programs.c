/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/programs.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "common/os/options.h"

#ifdef Q_STATIC
const char *programs_find(enum program which)
{
    (void)which;
    return "/proc/self/exe";
}
#else
const char *programs_find(enum program which)
{
    static const struct {
        const char *installed, *built;
    } paths[] = {
        [PROGRAM_ARBITER] = {Q_BINDIR "/corosync-qnetd", "corosync-qnetd"},
        [PROGRAM_ENROL] = {Q_LIBEXECDIR "/corosync-qnetd-enrol", "corosync-qnetd-enrol"},
        [PROGRAM_HTTP] = {Q_LIBEXECDIR "/quorate-http", "quorate/quorate-http"},
    };
    static const char own_built[] = "/quorate/quorate";
    char own[PATH_MAX] = "";
    ssize_t top_length = readlink("/proc/self/exe", own, sizeof(own) - 1) - (ssize_t)strlen(own_built);

    if (top_length >= 0 && strcmp(own + top_length, own_built) == 0) {
        const char *built = options_keep("%.*s/%s", (int)top_length, own, paths[which].built);

        if (access(built, F_OK) == 0)
            return built;
    }
    return paths[which].installed;
}
#endif
