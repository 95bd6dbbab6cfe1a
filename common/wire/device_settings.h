/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parses the values of the device's settings in corosync.conf (corosync-qdevice(8)). The device and quorate
 * both use these functions, so that a value means the same to both. Pure.
 *
 * Each function takes the value as written, or NULL if the key is not set. It returns false if the value is
 * not valid. For a missing or invalid value, it stores the setting's default.
 */
#ifndef QUORATE_COMMON_WIRE_DEVICE_SETTINGS_H
#define QUORATE_COMMON_WIRE_DEVICE_SETTINGS_H

#include "common/wire/wire.h"

#define WITHOUT_ARBITER_DEFAULT_S 300
#define WITHOUT_ARBITER_MAX_S 86400

/* With DEVICE_TLS_ON, only a node that has no certificate accepts plain text. */
enum device_tls { DEVICE_TLS_OFF, DEVICE_TLS_ON, DEVICE_TLS_REQUIRED };

enum heuristics_mode { HEURISTICS_OFF, HEURISTICS_SYNC, HEURISTICS_ON };

bool device_parse_algorithm(const char *text, enum wire_algorithm *algorithm);
bool device_parse_tie_breaker(const char *text, struct wire_tie_breaker *tie_breaker);
bool device_parse_tls(const char *text, enum device_tls *tls);
bool device_parse_heuristics_mode(const char *text, enum heuristics_mode *mode);

/*
 * Copies the next of the arbiter's hosts, truncated to fit `size`, and advances *list. Returns false after
 * the last. Only commas separate hosts. Blanks around a host are dropped, but blanks inside it are not.
 */
bool device_next_host(const char **list, char *host, size_t size);

/* Parses without_arbiter. "always" becomes WIRE_FOREVER_S. */
bool device_parse_without_arbiter(const char *text, uint32_t *seconds);

/* Parses stale_node, which is "wait" or "vote". */
bool device_parse_stale_node(const char *text, bool *waits);

#endif
