/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Adds the quorum device to the text of a corosync.conf, changes it, or removes it. Pure. Whole lines are
 * added and removed; all other bytes stay as they are. A text whose meaning is in any doubt is refused.
 */
#ifndef QUORATE_QUORATE_LOGIC_CONF_EDIT_H
#define QUORATE_QUORATE_LOGIC_CONF_EDIT_H

#include "common/base/buf.h"
#include "common/base/err.h"

enum conf_action {
    CONF_LEAVE,
    CONF_JOIN,
    CONF_SET,
    /* Undoes an edit: takes the original text, and raises its config_version above that of the edit. */
    CONF_REVERT
};

struct conf_request {
    enum conf_action action;
    const char *host; /* join: the arbiter */
    uint16_t port;
    bool replace;           /* join: an existing arbiter's address may be replaced */
    const char *stale_node; /* join: the value for a new section, or NULL to omit the key */
    bool two_node;          /* leave: set two_node in place of the device */
    const char *key;        /* set: "algorithm", "tie_breaker", "stale_node" or "without_arbiter" */
    const char *value;      /* set: the new value, which the caller has validated */
    bool raise_version;     /* raise totem.config_version if anything else changes */
};

struct conf_edit {
    struct q_buf text; /* the result */
    /* The changes for display, as lines that begin with "- " or "+ ". It is empty if nothing changes. */
    struct q_buf changes;
};

/* Returns whether this is a host name or an IP address that can be written into the file. */
bool conf_edit_is_host(const char *host);

/*
 * Edits the text of a corosync.conf for join, leave or set. A new device uses ffsplit for an even number of
 * nodes, and lms otherwise. Adding it removes two_node and expected_votes. Joining keeps every setting that
 * the device section already has, except the address.
 *
 * Initialises `edit`; call conf_edit_fini() even after a failure. The errors are:
 *  - Q_ERR_INVALID: the text cannot be edited safely.
 *  - Q_ERR_BUSY: the text names another arbiter.
 *  - Q_ERR_NOT_FOUND: the request does not fit this cluster.
 *  - Q_ERR_NO_MEMORY.
 */
enum q_err conf_edit(const void *text, size_t size, const struct conf_request *request,
                     struct conf_edit *edit, struct q_failure *why);
void conf_edit_fini(struct conf_edit *edit);

/* Appends the section that conf_edit would add, for somebody who has to paste it into the quorum section. */
void conf_edit_section(const struct conf_request *request, uint32_t node_count, struct q_buf *out);

#endif
