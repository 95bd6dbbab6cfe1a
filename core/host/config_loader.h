/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads corosync.conf and the uidgid.d next to it, and looks up the facts about the host that core/config
 * asks for. It blocks on files and on the resolver, as upstream's daemon does, so it is used only at startup,
 * for -t and for reloads. The caller embeds the result, and must release it even after a failure.
 */
#ifndef QUORATE_CORE_HOST_CONFIG_LOADER_H
#define QUORATE_CORE_HOST_CONFIG_LOADER_H

#include "common/base/err.h"
#include "core/config/core_config.h"

#define CONFIG_FILE_SIZE_MAX (4u << 20)

struct config_plugins {
    /* The plug-ins of the installed libknet. Both lists are NULL-terminated. */
    const char *const *crypto_models;
    const char *const *compression_models;
};

struct config_loaded {
    struct conf_map map;
    struct core_config config;
    struct conf_report report; /* also says which file cannot be read */
};

/*
 * Reads and validates the configuration. At a reload, `live` and `running` are the daemon's current keys and
 * configuration; at startup both are NULL. Keys that a reload cannot change keep their values from `live`.
 * Fails with Q_ERR_INVALID if the report has errors, or with Q_ERR_NO_MEMORY.
 */
enum q_err config_load(struct config_loaded *loaded, const char *path, const struct config_plugins *plugins,
                       const struct cmap_store *live, const struct core_config *running);
void config_loaded_fini(struct config_loaded *loaded);

#endif
