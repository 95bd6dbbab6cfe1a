/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Renders a message as one line of text, for unit tests and fuzz targets: "VOTE_INFO seq=1 vote=ACK
 * ring=1.5". The fields that are present appear in wire order. Whatever a peer sent, the line is printable
 * ASCII: other bytes, quotes and backslashes of names and reasons are escaped as \xHH.
 */
#ifndef QUORATE_TESTS_UNIT_SUPPORT_WIRE_TEXT_H
#define QUORATE_TESTS_UNIT_SUPPORT_WIRE_TEXT_H

#include <stddef.h>

#include "common/wire/wire.h"

/* This fits any message except a very long list, whose text is truncated. */
#define WIRE_TEXT_SIZE 1024

/*
 * Writes a decoded message to `text`, truncated to `size` bytes including the NUL. `size` must be at least 1.
 * Returns the untruncated length, as snprintf() does.
 */
size_t wire_text(char *text, size_t size, const struct wire_message *message);

/* Like wire_text(), but writes a byte string such as a cluster name, escaped and in double quotes. */
size_t wire_text_bytes(char *text, size_t size, struct wire_bytes bytes);

/* Returns a name such as "initial-config" or "membership". */
const char *wire_node_list_type_name(enum wire_node_list_type list_type);
/* Returns "member", "dead", "leaving" or "not-set". */
const char *wire_node_state_name(enum wire_node_state state);

#endif
