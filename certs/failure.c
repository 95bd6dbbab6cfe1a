/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/failure.h"

#include <errno.h>
#include <string.h>

#include <openssl/err.h>

bool certs_dropped_root;

static const char *remedy(int reason)
{
    switch (reason) {
    case EACCES:
    case EPERM:
        if (certs_dropped_root)
            return " Another user can change the certificate database, so this tool runs as that user. Give "
                   "that user access, or let only root change the database.";
        return " Run this as root, or as the owner of that directory.";
    case ELOOP:
        return " Root follows no link that another user could have made. Remove it, or use a bind mount.";
    case EROFS:
        return " The file system is mounted read-only.";
    case ENOSPC:
    case EDQUOT:
        return " Free some space and repeat the command; it continues where it stopped.";
    default:
        return "";
    }
}

enum q_err certs_fail_errno(struct q_failure *why, const char *what, const char *path)
{
    int reason = errno;
    enum q_err err = Q_ERR_IO;

    if (reason == ENOENT || reason == ENOTDIR)
        err = Q_ERR_NOT_FOUND;
    else if (reason == EACCES || reason == EPERM)
        err = Q_ERR_ACCESS;
    else if (reason == ENOMEM)
        err = Q_ERR_NO_MEMORY;
    return q_fail(why, err, "%s %s: %s.%s", what, path, strerror(reason), remedy(reason));
}

enum q_err certs_fail_openssl(struct q_failure *why, const char *what)
{
    unsigned long code = ERR_get_error();
    const char *reason = code == 0 ? NULL : ERR_reason_error_string(code);

    ERR_clear_error();
    return q_fail(why, Q_ERR_INVALID, "%s: %s.", what, reason != NULL ? reason : "unknown reason");
}

enum q_err certs_fail_memory(struct q_failure *why)
{
    return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory.");
}
