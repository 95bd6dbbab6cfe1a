/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/script.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/base/text.h"

/* Linux reads this much of a file to find its interpreter. */
#define FIRST_LINE_MAX 256

const char *script_flaw(const char *path)
{
    char start[FIRST_LINE_MAX + 1] = "";
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ssize_t size;

    if (fd < 0)
        return NULL;
    size = read(fd, start, FIRST_LINE_MAX);
    close(fd);
    if (size <= 0)
        return NULL;
    if (text_starts_with(start, "\xef\xbb\xbf#!"))
        return "its first line begins with a byte order mark; save it as UTF-8 without a BOM";
    if (text_starts_with(start, "#!") && start[strcspn(start, "\r\n")] == '\r')
        return "its first line ends with a carriage return; save it with Unix line endings (LF, not CRLF)";
    return NULL;
}
