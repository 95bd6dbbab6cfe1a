/* SPDX-License-Identifier: BSD-3-Clause */
/* An obstacle is the reason why a device, or a test connection, cannot connect to the arbiter. Pure. */
#ifndef QUORATE_COMMON_BASE_OBSTACLE_H
#define QUORATE_COMMON_BASE_OBSTACLE_H

enum obstacle {
    OBSTACLE_UNKNOWN,
    OBSTACLE_NETWORK,        /* nothing comes back from the arbiter's host */
    OBSTACLE_NAME,           /* the arbiter's name does not resolve */
    OBSTACLE_PORT,           /* no arbiter answers on the configured port */
    OBSTACLE_NO_CERTIFICATE, /* this node has no usable certificate */
    OBSTACLE_TLS_OFF_HERE,   /* TLS is off on this node, but the arbiter requires it */
    OBSTACLE_TLS_OFF_THERE,  /* TLS is off on the arbiter, but this node wants it */
    OBSTACLE_EXPIRED_HERE,   /* by this node's clock, a certificate has expired */
    OBSTACLE_EXPIRED_THERE,  /* by the arbiter's clock, this node's certificate has expired */
    OBSTACLE_REFUSED,        /* the arbiter does not accept this node, or this node does not trust it */
    OBSTACLE_DUPLICATE,      /* another connection uses this node's ID */
    OBSTACLE_SETTINGS        /* network and certificates are fine, but the settings do not fit */
};

/* Returns the value of the field "obstacle" (fields.h), such as "network". */
const char *obstacle_name(enum obstacle obstacle);
enum obstacle obstacle_in_fields(const char *line);

/* Returns the obstacle that the errno of a failed connect(2) indicates. */
enum obstacle obstacle_of_errno(int error);

#endif
