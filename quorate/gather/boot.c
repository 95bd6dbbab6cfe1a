/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks whether this machine would work after a reboot, by examining the files that the running daemons read
 * when they start. stores.c checks the certificates, and logic/facts/settings.c compares corosync.conf.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certs/logic/conf_value.h"
#include "common/base/array.h"
#include "common/base/conf_reader.h"
#include "common/base/env_file.h"
#include "common/base/hash.h"
#include "common/base/well_known.h"
#include "common/os/file.h"
#include "common/os/kept_text.h"
#include "common/os/script.h"
#include "quorate/gather/evidence.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/words/words.h"
#include "quorate/programs.h"

#define NOTES Q_RUNDIR "/quorate"
#define UNITS "/etc/systemd/system/"
#define OWN_UNITS UNITS "%s.service{,.d/*.conf}"
#define WORDS_SIZE 4096
#define KEY_SIZE_MIN 128
#define TOTEM_PORT_DEFAULT 5405

/* A note under /run about files that were found to be good. It is all zero if no note exists. */
struct note {
    uint64_t digest;
    int64_t loaded_ms; /* when the daemon read the files */
};

static struct note recall(const char *name)
{
    char *text = evidence_read(kept_text(NOTES "/%s", name), NULL);
    struct note note = {0};

    if (text != NULL) {
        note.digest = strtoull(text, &text, 16);
        note.loaded_ms = strtoll(text, NULL, 10);
    }
    return note;
}

static void remember(const char *name, struct note note)
{
    const char *text = kept_text("%llx %lld\n", (unsigned long long)note.digest, (long long)note.loaded_ms),
               *path = kept_text(NOTES "/%s", name);
    struct note former = recall(name);

    (void)mkdir(NOTES, 0755);
    if (former.digest != note.digest || former.loaded_ms != note.loaded_ms)
        (void)file_replace(AT_FDCWD, path, kept_text("%s.%d", path, (int)getpid()), text, strlen(text));
}

/*
 * Converts a time to milliseconds. Seconds are too coarse, because a script can restart a daemon and change
 * its files within one second.
 */
static int64_t in_ms(struct timespec time)
{
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* Computes a digest of the matching files. Returns their latest ctime in milliseconds, or 0 without files. */
static int64_t scan_files(const char *pattern, uint64_t *digest)
{
    glob_t found = {0};
    int64_t changed = 0;
    struct stat st;

    *digest = HASH_START;
    (void)glob(pattern, GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        size_t size;
        const char *text = evidence_read(found.gl_pathv[i], &size);

        if (text == NULL || stat(found.gl_pathv[i], &st) != 0)
            continue;
        *digest = hash_bytes(*digest, text, size);
        changed = MAX(changed, in_ms(st.st_ctim));
    }
    globfree(&found);
    return changed;
}

/*
 * Returns whether the files that a daemon read at `loaded_ms` have changed since. The daemon cannot be asked,
 * so this compares file times, and keeps a digest in a note. The digest rules out a change that was undone or
 * affected only permissions. It also reveals a deleted file, which has no time to compare.
 */
static bool has_changed(const char *name, const char *pattern, int64_t loaded_ms)
{
    struct note note = recall(name);
    uint64_t digest;

    if (scan_files(pattern, &digest) > loaded_ms || note.loaded_ms == loaded_ms)
        return note.digest != digest;
    remember(name, (struct note){digest, loaded_ms});
    return false;
}

/* ---- daemons and their units ---- */

/*
 * Appends each word of `text`, unquoted and after a space. It skips options whose characters are all in
 * `harmless`, such as "-fd", because those affect only logging.
 */
static void add_words(char *text, const char *harmless, char words[WORDS_SIZE])
{
    for (const char *word; (word = strtok_r(text, " \t\r\"'", &text)) != NULL;) {
        if (word[0] != '-' || word[strspn(word, harmless)] != '\0')
            words_add(words, WORDS_SIZE, " %s", word);
    }
}

/*
 * Appends a running daemon's arguments to `words`, and returns its argv[0]. Returns NULL if it does not run.
 */
static const char *read_command_line(const char *pid_file, const char *harmless, char words[WORDS_SIZE])
{
    size_t size = 0;
    char *text = evidence_read(evidence_in_proc(pid_file, "cmdline"), &size);

    if (text == NULL || size == 0)
        return NULL;
    for (size_t at = strlen(text) + 1, length; at < size; at += length + 1) {
        length = strlen(text + at);
        add_words(text + at, harmless, words);
    }
    return kept_text("%s", text);
}

bool gather_device_has_own_store(void)
{
    char words[WORDS_SIZE] = "";

    return read_command_line(DEVICE_PID_FILE, "", words) != NULL &&
           (strstr(words, "net_nss_") != NULL || strstr(words, "net_tls_") != NULL);
}

/* Reads the daemon's configured options. */
static void read_options(const char *unit, const char *variable, const char *harmless, char words[WORDS_SIZE])
{
    char value[WORDS_SIZE] = "";

    for (size_t i = 0; i < ARRAY_COUNT(option_directories); i++) {
        const char *text = evidence_read(kept_text("%s/%s", option_directories[i], unit), NULL);

        if (text != NULL)
            env_file_get(text, variable, value, sizeof(value));
    }
    add_words(value, harmless, words);
}

bool gather_unit_overrides(const char *unit, const char *key)
{
    glob_t found = {0};
    bool does = false;

    (void)glob(kept_text(OWN_UNITS, unit), GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && !does; i++) {
        const char *text = evidence_read(found.gl_pathv[i], NULL);

        does = text != NULL && text_has_setting(text, key, "");
    }
    globfree(&found);
    return does;
}

static void examine_daemon(const struct facts *facts, struct boot_facts *boot, const char *unit,
                           const char *variable, const char *pid_file)
{
    const char *unit_file = kept_text("%s.service", unit);
    const char *own_units = kept_text(OWN_UNITS, unit);
    const char *defaults = kept_text("/etc/{sysconfig,default}/%s", unit);
    char used[WORDS_SIZE] = "", written[WORDS_SIZE] = "";
    const char *harmless = strcmp(unit, "corosync") == 0 ? "-f" : "-fd"; /* corosync has no -d */
    const char *program = read_command_line(pid_file, harmless, used);
    struct stat started, st;
    bool is_overridden;

    if (program == NULL || stat(pid_file, &started) != 0)
        return;
    if (program[0] == '/' && access(program, X_OK) != 0)
        FOUND(BOOT_PROGRAM, program, "%s: %s", program, strerror(errno));
    if (!facts->device_unit.known)
        return;
    read_options(unit, variable, harmless, written);
    is_overridden = gather_unit_overrides(unit, "ExecStart") || gather_unit_overrides(unit, "Environment");
    if (stat(kept_text(UNITS "%s.service", unit), &st) == 0 && st.st_size == 0)
        FOUND(BOOT_MASKED, unit_file, "%s.service is masked", unit);
    else if (has_changed(kept_text("%s.unit", unit), own_units, in_ms(started.st_mtim)))
        FOUND(BOOT_OPTIONS, unit_file, "Its unit has changed; systemctl cat %s shows the files", unit);
    else if ((is_overridden &&
              has_changed(kept_text("%s.options", unit), defaults, in_ms(started.st_mtim))) ||
             (!is_overridden && strcmp(used, written) != 0))
        FOUND(BOOT_OPTIONS, unit_file, "%s does not run with the options in /etc/%s/%s", unit,
              access(kept_text("/etc/sysconfig/%s", unit), F_OK) == 0 ? "sysconfig" : "default", unit);
}

static void examine_directory(struct boot_facts *boot, const char *path, bool is_made_at_start)
{
    if (!file_has_room(path) && errno != EACCES && (errno != ENOENT || !is_made_at_start))
        FOUND(BOOT_DIRECTORY, path, "%s: %s", path, strerror(errno));
}

/* ---- corosync ---- */

/* Reports the first syntax error in corosync.conf with its line, and returns whether there is one. */
static bool report_syntax_error(struct boot_facts *boot)
{
    struct conf_reader reader;
    enum conf_event event;
    size_t size;
    const char *text = evidence_read(COROSYNC_CONF, &size);

    if (text == NULL)
        return false;
    conf_reader_init(&reader, text, size);
    do
        event = conf_reader_next(&reader);
    while (event != CONF_EVENT_END_OF_TEXT && event != CONF_EVENT_ERROR);
    if (event == CONF_EVENT_ERROR)
        FOUND(BOOT_FILE_INVALID, "", COROSYNC_CONF ":%u: %s; %s", reader.line, reader.error, reader.advice);
    return event == CONF_EVENT_ERROR;
}

static const char *key_file(const struct facts *facts)
{
    const char *path = facts->file.value[CONF_KEYFILE];

    return path[0] != '\0' ? path : Q_CONFDIR "/authkey";
}

/*
 * Runs `corosync -t`. Each run logs an alarming exit message, so files that have passed are not retested. If
 * the file does not say whether to encrypt, a new key is enough to keep our core from starting.
 */
static void test_file(const struct facts *facts, struct boot_facts *boot)
{
    const char *key = facts_leaves_encryption_open(&facts->file) ? key_file(facts) : "";
    const char *files =
        kept_text("{" COROSYNC_CONF "," Q_CONFDIR "/uidgid.d/*,/etc/passwd,/etc/group,%s}", key);
    uint64_t digest;
    int status;

    if (scan_files(files, &digest) < facts->corosync_started * 1000 ||
        recall("corosync.tested").digest == digest)
        return;
    status = programs_run((const char *[]){evidence_in_proc(CORE_PID_FILE, "exe"), "-t", NULL},
                          CAPTURE_SHOW_NOTHING);
    if (status > 0 && !report_syntax_error(boot))
        FOUND(BOOT_FILE_INVALID, "", "corosync -t fails");
    else if (status == 0)
        remember("corosync.tested", (struct note){.digest = digest});
}

static void examine_file(const struct facts *facts, struct boot_facts *boot)
{
    char value[CONF_VALUE_SIZE];
    size_t size;
    const char *text = evidence_read(COROSYNC_CONF, &size);

    if (text == NULL) {
        FOUND(BOOT_FILE_INVALID, "", COROSYNC_CONF ": %s", strerror(errno));
        return;
    }
    examine_directory(
        boot, conf_value(text, size, "system.state_dir", value) ? value : Q_STATEDIR "/corosync", false);
    if (conf_value(text, size, "logging.to_logfile", value) && strcmp(value, "yes") == 0 &&
        conf_value(text, size, "logging.logfile", value))
        examine_directory(boot, dirname(value), false);
    test_file(facts, boot);
}

/* Returns the path of the ring's key file, or NULL if it uses none. */
static const char *key_path(const struct facts *facts)
{
    if (facts_encryption(&facts->file, facts->core.default_encryption) != ENCRYPTION_ON ||
        settings_get(&facts->file_settings, "totem.key")[0] != '\0')
        return NULL;
    return key_file(facts);
}

bool gather_key_has_changed(const struct facts *facts)
{
    const char *path = key_path(facts);
    struct stat st;
    int64_t loaded_ms = stat(CORE_PID_FILE, &st) == 0 ? in_ms(st.st_mtim) : 0;
    struct note note = recall("corosync.key");

    if (path == NULL || stat(path, &st) != 0)
        return false;
    /*
     * After a reload, the key was last read at the time of that reload. Only our device knows that time; if
     * the device has restarted since, use our note. Without our device, assume that the key has just been
     * read.
     */
    if (facts->core.has_reloaded && facts->device.configured_ms == 0)
        loaded_ms = (facts->now + 1) * 1000;
    else if (facts->core.has_reloaded)
        loaded_ms = !facts->device.has_reloaded && note.loaded_ms >= loaded_ms ? note.loaded_ms
                                                                               : facts->device.configured_ms;
    return has_changed("corosync.key", path, loaded_ms) &&
           (in_ms(st.st_mtim) > loaded_ms || note.digest != 0);
}

static void examine_key(const struct facts *facts, struct boot_facts *boot)
{
    const char *path = key_path(facts);
    struct stat st;

    if (path == NULL)
        return;
    if (stat(path, &st) != 0 || st.st_size < KEY_SIZE_MIN)
        FOUND(BOOT_KEY_MISSING, "", "%s is missing or too short", path);
    else if (gather_key_has_changed(facts))
        FOUND(BOOT_KEY_CHANGED, "", "The file is %s", path);
}

/*
 * Checks that each link's configured UDP port is open. Upstream's corosync accepts another port in a reload,
 * and shows it, but keeps using the old one.
 */
static void examine_ports(const struct facts *facts, struct boot_facts *boot, const struct node_facts *own)
{
    const struct settings_facts *file = &facts->file_settings;

    for (int link = 0; link < FACTS_LINKS_MAX && facts->core.has_reloaded && file->is_complete; link++) {
        int port = atoi(settings_get(file, kept_text("totem.interface.%d.mcastport", link)));
        bool is_open = false;

        if (own->links[link].address[0] == '\0' ||
            strcmp(settings_get(file, kept_text("totem.interface.%d.knet_transport", link)), "sctp") == 0)
            continue;
        port = port != 0 ? port : TOTEM_PORT_DEFAULT + link;
        for (int i = 0; i < 2 && !is_open; i++) {
            const char *sockets = evidence_read(i == 0 ? "/proc/net/udp" : "/proc/net/udp6", NULL);

            is_open = sockets != NULL && strstr(sockets, kept_text(":%04X ", (unsigned)port)) != NULL;
        }
        if (!is_open)
            FOUND(BOOT_PORT, "", "Link %d should use UDP port %d", link, port);
    }
}

/* ---- names and commands ---- */

/*
 * Checks that `name` still resolves to the address in use. Pass `must_be_first` for corosync, which uses only
 * the first result. The device can use any of them.
 */
static void examine_name(struct boot_facts *boot, const char *name, const char *used, bool must_be_first)
{
    struct addrinfo hints = {.ai_family = strchr(used, ':') != NULL ? AF_INET6 : AF_INET,
                             .ai_socktype = SOCK_DGRAM},
                    *found;
    char address[NI_MAXHOST] = "nothing";

    if (name[0] == '\0' || strchr(name, ':') != NULL)
        return;
    if (getaddrinfo(name, NULL, &hints, &found) == 0) {
        for (const struct addrinfo *at = found; at != NULL && strcmp(address, used) != 0;
             at = must_be_first ? NULL : at->ai_next)
            (void)getnameinfo(at->ai_addr, at->ai_addrlen, address, sizeof(address), NULL, 0, NI_NUMERICHOST);
        freeaddrinfo(found);
    }
    if (strcmp(address, used) != 0)
        FOUND(BOOT_NAME, name, "%s was %s, but now resolves to %s", name, used, address);
}

/* Returns the host in "HOST:PORT" or "[HOST]:PORT". */
static const char *without_port(const char *text)
{
    const char *colon = strrchr(text, ':');
    int bracket = text[0] == '[';

    return colon == NULL ? text : kept_text("%.*s", (int)(colon - text) - 2 * bracket, text + bracket);
}

static void examine_names(const struct facts *facts, struct boot_facts *boot)
{
    const struct core_facts *core = &facts->core;
    char address[64];
    unsigned link;

    for (const struct node_facts *node = core->nodes; node < core->nodes + core->node_count; node++) {
        for (const char *at = node->addresses; node->is_member && (at = strstr(at, "r(")) != NULL; at++) {
            if (sscanf(at, "r(%u) ip(%63[^)])", &link, address) == 2 && link < FACTS_LINKS_MAX)
                examine_name(boot, node->links[link].address, address, true);
        }
    }
    if (facts->device.connected && facts->device.address[0] != '\0')
        examine_name(boot, without_port(facts->device.arbiter), without_port(facts->device.address), false);
}

static void examine_program(struct boot_facts *boot, const char *program)
{
    FILE *file = access(program, X_OK) == 0 ? fopen(program, "re") : NULL;
    char interpreter[FACTS_TEXT_SIZE];
    const char *flaw;

    if (file == NULL) {
        FOUND(BOOT_HEURISTIC, program, "%s: %s", program, strerror(errno));
        return;
    }
    flaw = script_flaw(program);
    if (flaw != NULL)
        FOUND(BOOT_HEURISTIC, program, "%s: %s", program, flaw);
    else if (fscanf(file, "#! %255[^ \t\n]", interpreter) == 1 && access(interpreter, X_OK) != 0)
        FOUND(BOOT_HEURISTIC, program, "The interpreter in the first line of %s: %s", program,
              strerror(errno));
    fclose(file);
}

/*
 * Checks that the heuristics commands exist. The device notices a missing command only when it runs the
 * heuristics. With "mode: sync", that happens during a membership change, which is too late.
 */
static void examine_heuristics(const struct facts *facts, struct boot_facts *boot)
{
    const struct settings_facts *settings = &facts->core.settings;
    char options[WORDS_SIZE] = "";

    if (!facts_device_rules(facts).has_heuristics)
        return;
    (void)read_command_line(DEVICE_PID_FILE, "", options);
    for (const char *key = NULL; (key = settings_next(settings, key)) != NULL;) {
        const char *command, *program;

        if (!text_starts_with(key, "quorum.device.heuristics.exec_"))
            continue;
        command = settings_get(settings, key);
        program = command[0] == '"' ? kept_text("%.*s", (int)strcspn(command + 1, "\""), command + 1)
                                    : kept_text("%.*s", (int)strcspn(command, " \t"), command);
        if (program[0] != '/' && strstr(options, "heuristics_use_execvp") == NULL)
            FOUND(BOOT_HEURISTIC, program, "%s needs a full path", key);
        else if (program[0] == '/' && strpbrk(program, "\\\"") == NULL)
            examine_program(boot, program);
    }
}

void gather_boot(const struct facts *facts, struct examination_facts *found)
{
    struct boot_facts *boot = &found->boot;
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);

    gather_unapplied(facts, boot);
    if (facts->arbiter.state == SOURCE_ANSWERS) {
        examine_directory(boot, arbiter_path(ARBITER_PATH_DURABLE), true);
        if (!facts->arbiter.has_data_dir)
            examine_daemon(facts, boot, "corosync-qnetd", "COROSYNC_QNETD_OPTIONS",
                           arbiter_path(ARBITER_PATH_LOCK));
    }
    if (facts->core.state == SOURCE_ABSENT && facts_is_node(facts))
        (void)report_syntax_error(boot);
    if (facts->core.state != SOURCE_ANSWERS || geteuid() != 0)
        return;
    if (facts->device.state == SOURCE_ANSWERS) {
        examine_daemon(facts, boot, "corosync-qdevice", "COROSYNC_QDEVICE_OPTIONS", DEVICE_PID_FILE);
        examine_directory(boot, Q_STATEDIR "/corosync-qdevice", true);
        examine_heuristics(facts, boot);
    }
    examine_daemon(facts, boot, "corosync", "COROSYNC_OPTIONS", CORE_PID_FILE);
    examine_file(facts, boot);
    examine_key(facts, boot);
    if (own != NULL && facts->core.node_count > 1)
        examine_ports(facts, boot, own);
    examine_names(facts, boot);
}
