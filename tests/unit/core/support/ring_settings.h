/* SPDX-License-Identifier: BSD-3-Clause */
/* Returns the ring's settings on udpu with this token timeout, and defaults for the rest. */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_RING_SETTINGS_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_RING_SETTINGS_H

#include "core/config/totem_config.h"

static inline struct totem_settings ring_settings(uint32_t token_ms)
{
    struct totem_settings settings = {.netmtu = TOTEM_NETMTU_UDP};
    struct cmap_store keys;

    cmap_store_init(&keys);
    (void)cmap_store_set_number(&keys, "totem.token", CMAP_U32, token_ms, NULL);
    totem_config_read(&settings, &keys, 2);
    cmap_store_fini(&keys);
    return settings;
}

#endif
