/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/host/config_loader.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/file.h"
#include "core/config/config_encryption.h"
#include "core/config/config_reload.h"
#include "core/host/host_facts.h"

#define UIDGID_DIR "uidgid.d"

static void cannot_read(struct conf_report *report, const char *path, const char *reason)
{
    conf_report_add(report, LOG_ERR, CONF_STAGE_READ, (struct conf_place){.file = NULL},
                    "check its path and permissions", "%s cannot be read: %s", path, reason);
}

static enum q_err read_into_map(struct config_loaded *loaded, const char *path, bool is_uidgid_file,
                                struct conf_facts *facts)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    enum q_err err = Q_ERR_INVALID; /* the report says why */
    struct q_buf text;

    q_buf_init(&text);
    if (fd >= 0 && file_read(fd, CONFIG_FILE_SIZE_MAX, &text))
        err = conf_map_read(&loaded->map, path, q_buf_bytes(&text), text.size, is_uidgid_file, facts,
                            &loaded->report);
    else if (errno == ENOMEM)
        err = Q_ERR_NO_MEMORY;
    else
        cannot_read(&loaded->report, path, errno == EFBIG ? "the file is too large" : strerror(errno));
    q_buf_fini(&text);
    return err;
}

/* Reads uidgid.d's regular files in the order of their names; the directory need not exist. */
static enum q_err read_uidgid_dir(struct config_loaded *loaded, const char *config_path,
                                  struct conf_facts *facts)
{
    const char *slash = strrchr(config_path, '/');
    int length = slash == NULL ? 0 : (int)(slash - config_path) + 1;
    struct dirent **entries;
    enum q_err result = Q_OK;
    char *directory;
    int count;

    if (asprintf(&directory, "%.*s" UIDGID_DIR, length, config_path) < 0)
        return Q_ERR_NO_MEMORY;
    count = scandir(directory, &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        struct stat st;
        char *path;
        enum q_err err = Q_OK;
        if (asprintf(&path, "%s/%s", directory, entries[i]->d_name) < 0) {
            err = Q_ERR_NO_MEMORY;
        } else {
            if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
                err = read_into_map(loaded, path, true, facts);
            free(path);
        }
        if (result == Q_OK || err == Q_ERR_NO_MEMORY)
            result = err;
        free(entries[i]);
    }
    if (count >= 0)
        free(entries);
    free(directory);
    return result;
}

static void begin(struct config_loaded *loaded)
{
    conf_map_init(&loaded->map);
    core_config_init(&loaded->config);
    conf_report_init(&loaded->report);
}

/*
 * Makes one attempt to load the configuration. `live` is NULL at startup. Returns Q_ERR_AGAIN if facts about
 * the host must be looked up first.
 */
static enum q_err load_once(struct config_loaded *loaded, const char *path, const struct cmap_store *live,
                            struct conf_facts *facts)
{
    enum q_err err, uidgid_err;

    begin(loaded);
    err = read_into_map(loaded, path, false, facts);
    if (err == Q_ERR_INVALID || err == Q_ERR_NO_MEMORY)
        return err;
    uidgid_err = read_uidgid_dir(loaded, path, facts);
    if (uidgid_err != Q_OK)
        return uidgid_err;
    if (err == Q_OK && live != NULL)
        err = config_reload_keep_fixed(&loaded->map, live, &loaded->report);
    if (err == Q_OK)
        err = config_encryption_settle(&loaded->map, live, facts, &loaded->report);
    if (err != Q_OK)
        return err;
    return core_config_read(&loaded->config, &loaded->map, facts, &loaded->report);
}

enum q_err config_load(struct config_loaded *loaded, const char *path, const struct config_plugins *plugins,
                       const struct cmap_store *live, const struct core_config *running)
{
    struct conf_facts facts;
    enum q_err err;

    begin(loaded);
    conf_facts_init(&facts);
    facts.crypto_models = plugins->crypto_models;
    facts.compression_models = plugins->compression_models;
    err = host_facts_begin(&facts, running);
    if (err == Q_ERR_IO) {
        conf_report_add(&loaded->report, LOG_ERR, CONF_STAGE_READ, (struct conf_place){.file = NULL}, NULL,
                        "Cannot determine this host's name and addresses: %s", strerror(errno));
        err = Q_ERR_INVALID;
    }
    while (err == Q_OK || err == Q_ERR_AGAIN) {
        config_loaded_fini(loaded);
        err = load_once(loaded, path, live, &facts);
        if (err != Q_ERR_AGAIN)
            break;
        conf_facts_resolve(&facts, host_facts_look_up);
    }
    conf_facts_fini(&facts);
    return err;
}

void config_loaded_fini(struct config_loaded *loaded)
{
    conf_map_fini(&loaded->map);
    core_config_fini(&loaded->config);
    conf_report_fini(&loaded->report);
}
