/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/obstacle.h"

#include <errno.h>

#include "common/base/array.h"
#include "common/base/fields.h"

static const char *const names[] = {
    [OBSTACLE_UNKNOWN] = "unknown",
    [OBSTACLE_NETWORK] = "network",
    [OBSTACLE_NAME] = "name",
    [OBSTACLE_PORT] = "port",
    [OBSTACLE_NO_CERTIFICATE] = "no_certificate",
    [OBSTACLE_TLS_OFF_HERE] = "tls_off_here",
    [OBSTACLE_TLS_OFF_THERE] = "tls_off_there",
    [OBSTACLE_EXPIRED_HERE] = "expired_here",
    [OBSTACLE_EXPIRED_THERE] = "expired_there",
    [OBSTACLE_REFUSED] = "refused",
    [OBSTACLE_DUPLICATE] = "duplicate",
    [OBSTACLE_SETTINGS] = "settings",
};

const char *obstacle_name(enum obstacle obstacle)
{
    return names[obstacle];
}

enum obstacle obstacle_in_fields(const char *line)
{
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (fields_is(line, "obstacle", names[i]))
            return (enum obstacle)i;
    }
    return OBSTACLE_UNKNOWN;
}

enum obstacle obstacle_of_errno(int error)
{
    if (error == ETIMEDOUT || error == EHOSTUNREACH || error == ENETUNREACH || error == EPERM ||
        error == EACCES)
        return OBSTACLE_NETWORK;
    return error == ECONNREFUSED ? OBSTACLE_PORT : OBSTACLE_UNKNOWN;
}
