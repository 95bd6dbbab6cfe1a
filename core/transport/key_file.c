/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum q_err key_file_read(const char *path, uint8_t key[CORE_KEY_SIZE_MAX], size_t *size,
                         struct q_failure *why)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = 0;
    enum q_err err = Q_OK;

    *size = 0;
    while (fd >= 0 && *size < CORE_KEY_SIZE_MAX) {
        got = read(fd, key + *size, CORE_KEY_SIZE_MAX - *size);
        if (got == 0 || (got < 0 && errno != EINTR))
            break;
        *size += got > 0 ? (size_t)got : 0;
    }
    if (fd < 0 || got < 0) {
        err = q_fail(why, Q_ERR_IO, "totem.keyfile %s cannot be read: %s; " CORE_KEY_FILE_ADVICE, path,
                     strerror(errno));
    } else if (*size < CORE_KEY_SIZE_MIN) {
        err = q_fail(why, Q_ERR_INVALID,
                     "totem.keyfile %s has %zu bytes, but needs at least %d; " CORE_KEY_FILE_ADVICE, path,
                     *size, CORE_KEY_SIZE_MIN);
    }
    if (fd >= 0)
        close(fd);
    return err;
}
