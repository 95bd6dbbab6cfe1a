/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/daemon_options.h"

#include <stdio.h>
#include <string.h>

#include "certs/store/capacity.h"
#include "certs/x509/key.h"
#include "common/base/array.h"
#include "common/base/env_file.h"
#include "common/base/one_line.h"
#include "common/daemon/pid_lock.h"
#include "common/os/file.h"

#define ARBITER_FILE "corosync-qnetd"
#define OPTIONS_SIZE 4096
#define VALUE_SIZE 256

static const char *const directories[] = {Q_SYSCONFDIR "/sysconfig", Q_SYSCONFDIR "/default"};

/* ---- the arbiter's nicknames ---- */

bool daemon_options_nicknames_of(pid_t arbiter, struct nicknames *out)
{
    struct q_buf words = {0};
    char path[64];
    bool is_read;

    *out = (struct nicknames){0};
    snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)arbiter);
    is_read = file_read_path(path, &words) && words.size > 0;
    for (size_t at = 0; is_read && at < words.size;) {
        const char *word = (const char *)q_buf_bytes(&words) + at;

        nicknames_read_word(out, word);
        at += strlen(word) + 1;
    }
    q_buf_fini(&words);
    return is_read;
}

void daemon_options_nicknames(struct nicknames *out)
{
    char options[OPTIONS_SIZE] = "", path[CERTS_PATH_SIZE];

    if (daemon_options_nicknames_of(pid_lock_holder(arbiter_path(ARBITER_PATH_LOCK)), out))
        return;
    /* The files of options belong to the installed arbiter, and not to one in a data directory. */
    for (size_t i = 0; i < ARRAY_COUNT(directories) && arbiter_data_dir() == NULL; i++) {
        struct q_buf text = {0};

        if (file_read_path(certs_path(directories[i], ARBITER_FILE, path), &text))
            env_file_get((const char *)q_buf_bytes(&text), "COROSYNC_QNETD_OPTIONS", options,
                         sizeof(options));
        q_buf_fini(&text);
    }
    nicknames_read_options(out, options);
}

/* ---- the defaults for a new key ---- */

struct key_defaults {
    char values[3][VALUE_SIZE]; /* for -k, -g and -q */
    const char *directory;      /* the last directory whose file sets any, or NULL */
};

/*
 * Reads one default. Unlike the daemon's options, these are not for systemd, and upstream's tools are shell
 * scripts. So "export" and a comment after the value are allowed. Returns whether the text sets the variable.
 */
static bool read_default(const char *text, const char *variable, char value[VALUE_SIZE])
{
    char exported[VALUE_SIZE], found[VALUE_SIZE] = "\n"; /* no value has a line break */

    snprintf(exported, sizeof(exported), "export %s", variable);
    env_file_get(text, exported, found, sizeof(found));
    env_file_get(text, variable, found, sizeof(found));
    if (found[0] == '\n')
        return false;
    found[strcspn(found, "#")] = '\0';
    snprintf(value, VALUE_SIZE, "%s", one_line_trim(found));
    return true;
}

static void read_defaults(const char *file, const char *prefix, struct key_defaults *out)
{
    static const char *const endings[] = {"KEY_TYPE", "KEY_SIZE", "PARAMSET"};

    for (size_t i = 0; i < ARRAY_COUNT(directories); i++) {
        char path[CERTS_PATH_SIZE], variable[64];
        struct q_buf bytes = {0};
        const char *text =
            file_read_path(certs_path(directories[i], file, path), &bytes) ? (char *)q_buf_bytes(&bytes) : "";

        if (strncmp(text, ONE_LINE_BOM, strlen(ONE_LINE_BOM)) == 0)
            text += strlen(ONE_LINE_BOM);
        for (size_t k = 0; k < ARRAY_COUNT(endings); k++) {
            snprintf(variable, sizeof(variable), "%s_%s", prefix, endings[k]);
            if (read_default(text, variable, out->values[k]))
                out->directory = directories[i];
        }
        q_buf_fini(&bytes);
    }
}

static const char *unless_empty(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

static enum q_err choose_key(enum certs_form form, const struct key_words *given,
                             const struct key_words *defaults, struct key_kind *out, struct q_failure *why)
{
    enum q_err err = key_kind_choose(given, defaults, out, why);

    if (err == Q_OK)
        err = certs_form_check_key(form, out->type, why);
    return err == Q_OK ? certs_key_check_kind(out, why) : err;
}

enum q_err daemon_options_key(enum tls_role role, enum certs_form form, const struct key_words *given,
                              struct key_kind *out, struct q_failure *why)
{
    const char *file = role == TLS_ROLE_SERVER ? ARBITER_FILE : "corosync-qdevice";
    const char *prefix =
        role == TLS_ROLE_SERVER ? "COROSYNC_QNETD_CERTUTIL" : "COROSYNC_QDEVICE_NET_CERTUTIL";
    struct key_defaults found = {0};
    struct key_words defaults;
    struct q_failure reason;

    read_defaults(file, prefix, &found);
    defaults = (struct key_words){unless_empty(found.values[0]), unless_empty(found.values[1]),
                                  unless_empty(found.values[2])};
    if (choose_key(form, given, &defaults, out, &reason) == Q_OK)
        return Q_OK;
    /* Blame the defaults only if the options are good without them. */
    if (choose_key(form, given, &(struct key_words){0}, out, why) != Q_OK)
        return Q_ERR_INVALID;
    return q_fail(why, Q_ERR_INVALID, "The variables %s_* in %s/%s ask for a key that cannot be used. %s",
                  prefix, found.directory, file, reason.text);
}
