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
    const char *const *crypto_models;      /* NULL-terminated, of the installed libknet */
    const char *const *compression_models; /* likewise */
};

struct config_loaded {
    struct conf_map map;
    struct core_config config;
    struct conf_report report; /* also says which file cannot be read */
};

/*
 * `live`: the keys of the running daemon, whose fixed ones keep their value (core/config/config_reload.h);
 * `running`: its configuration (host_facts.h). Both are NULL at start.
 * Q_ERR_INVALID: the report has errors; Q_ERR_NO_MEMORY.
 */
enum q_err config_load(struct config_loaded *loaded, const char *path, const struct config_plugins *plugins,
                       const struct cmap_store *live, const struct core_config *running);
void config_loaded_fini(struct config_loaded *loaded);

#endif
