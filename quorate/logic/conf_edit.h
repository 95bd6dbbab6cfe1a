/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Adds the quorum device to the text of a corosync.conf, or removes it. Pure. Whole lines are added and
 * removed; all other bytes stay as they are. A text whose meaning is in any doubt is refused.
 */
#ifndef QUORATE_QUORATE_LOGIC_CONF_EDIT_H
#define QUORATE_QUORATE_LOGIC_CONF_EDIT_H

#include "common/base/buf.h"
#include "common/base/err.h"

#define CONF_EDIT_PORT_DEFAULT 5403

struct conf_request {
    const char *host; /* of the arbiter; NULL: remove the device */
    uint16_t port;
    bool replace;       /* change only the address in an existing section */
    bool raise_version; /* totem.config_version, if anything else changes */
};

struct conf_edit {
    struct q_buf text;    /* the result */
    struct q_buf changes; /* for people: lines that begin with "- " or "+ "; empty if nothing changes */
    char algorithm[32];   /* in the result; "": none is named */
    uint32_t node_count;
};

/* Whether this is a host name or an IP address that can be written into the file. */
bool conf_edit_is_host(const char *host);

/*
 * A new device section uses ffsplit for an even number of nodes, and lms otherwise. It replaces two_node and
 * expected_votes, which are kept in it as comments and return when the section is removed. In an existing
 * section, algorithm and votes are changed if they no longer fit the number of nodes.
 *
 * `edit` is initialised, and freed with conf_edit_fini after any result. Q_ERR_INVALID: the text cannot be
 * edited with certainty. Q_ERR_BUSY: it names another arbiter. Q_ERR_NO_MEMORY.
 */
enum q_err conf_edit(const void *text, size_t size, const struct conf_request *request,
                     struct conf_edit *edit, struct q_failure *why);
void conf_edit_fini(struct conf_edit *edit); /* frees the two buffers; the other fields stay valid */

/* Appends the section that conf_edit would add, for somebody who has to paste it into the quorum section. */
void conf_edit_section(const struct conf_request *request, uint32_t node_count, struct q_buf *out);

#endif
