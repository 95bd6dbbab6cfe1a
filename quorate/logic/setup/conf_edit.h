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
    bool replace;           /* join: the address in an existing section may change */
    const char *stale_node; /* join: for a new section; NULL: leave the key out */
    bool two_node;          /* leave: set two_node in place of the device */
    const char *key;        /* set: "algorithm", "tie_breaker", "stale_node" or "without_arbiter" */
    const char *value;      /* set: as it is to be written; the caller has validated it */
    bool raise_version;     /* raise totem.config_version if anything else changes */
};

struct conf_edit {
    struct q_buf text;    /* the result */
    struct q_buf changes; /* for people: lines that begin with "- " or "+ "; empty if nothing changes */
};

/* Returns whether this is a host name or an IP address that can be written into the file. */
bool conf_edit_is_host(const char *host);

/*
 * Edits the text of a corosync.conf for join, leave or set. A new device uses ffsplit for an even number of
 * nodes, and lms otherwise. It replaces two_node and expected_votes. Joining keeps every setting that the
 * device section already has, except the address.
 *
 * `edit` is initialised, and freed with conf_edit_fini after any result. Q_ERR_INVALID: the text cannot be
 * edited with certainty. Q_ERR_BUSY: it names another arbiter. Q_ERR_NOT_FOUND: the request does not fit this
 * cluster. Q_ERR_NO_MEMORY.
 */
enum q_err conf_edit(const void *text, size_t size, const struct conf_request *request,
                     struct conf_edit *edit, struct q_failure *why);
void conf_edit_fini(struct conf_edit *edit);

/* Appends the section that conf_edit would add, for somebody who has to paste it into the quorum section. */
void conf_edit_section(const struct conf_request *request, uint32_t node_count, struct q_buf *out);

#endif
