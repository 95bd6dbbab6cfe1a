/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles a file that does not say whether the ring is encrypted. Pure.
 *
 * Without secauth, crypto_cipher and crypto_hash, corosync 3.1 sends plain text over knet, but the usual
 * builds of 3.2 encrypt. Those need a ring key, so without a key the file can only mean plain text. With a
 * key, it is ambiguous, and a wrong guess would keep this node out of the ring.
 *
 * debian/scripts/preinst applies the same rule, with the same words, before this program is unpacked.
 */
#ifndef QUORATE_CORE_CONFIG_CONFIG_ENCRYPTION_H
#define QUORATE_CORE_CONFIG_CONFIG_ENCRYPTION_H

#include "common/base/err.h"
#include "core/config/conf_facts.h"
#include "core/config/conf_map.h"
#include "core/config/conf_report.h"

/*
 * Reports an ambiguous file. Call it before core_config_read(). At startup, `live` is NULL, and the finding
 * is an error. At a reload, `live` has the daemon's current keys, which show what the ring uses. They are
 * then copied into `map`, and the finding is a warning. Fails only with Q_ERR_NO_MEMORY.
 */
enum q_err config_encryption_settle(struct conf_map *map, const struct cmap_store *live,
                                    struct conf_facts *facts, struct conf_report *report);

#endif
