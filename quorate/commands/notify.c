/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/notify.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/hash.h"
#include "common/base/one_line.h"
#include "common/daemon/pid_lock.h"
#include "common/os/arbiter_paths.h"
#include "common/os/file.h"
#include "common/os/kept_text.h"
#include "quorate/commands/commands.h"
#include "quorate/commands/unit.h"
#include "quorate/gather/gather.h"
#include "quorate/notify/sample.h"
#include "quorate/notify/sender.h"
#include "quorate/notify/store.h"

#define UNIT "quorate-notify"
#define START_MS 10000
#define LOOK_MS 50
#define BLANK_LINES_MAX 100
#define NO_TARGETS "Nobody is notified from this host. Run quorate help notify."

static bool sender_has_unit(void)
{
    return arbiter_data_dir() == NULL && unit_exists(UNIT);
}

static bool has_own_settings(void)
{
    for (char **variable = environ; *variable != NULL; variable++) {
        if (strcasestr(*variable, "_proxy=") != NULL)
            return true;
    }
    return getenv("SSL_CERT_FILE") != NULL;
}

/*
 * Sends a test message, through the sender if possible. If the sender was started only for this test and the
 * test fails, it is stopped again, so that the next attempt picks up corrected settings.
 */
static enum q_err send_test(const struct target *target, bool has_targets, struct q_failure *why)
{
    enum q_err err = sample_send_through_sender(target, why);

    if (err == Q_ERR_NOT_FOUND && sender_has_unit()) {
        if (unit_control("start", UNIT, why) != Q_OK)
            return Q_ERR_IO;
        for (int waited_ms = 0; err == Q_ERR_NOT_FOUND && waited_ms < START_MS; waited_ms += LOOK_MS) {
            (void)poll(NULL, 0, LOOK_MS);
            err = sample_send_through_sender(target, why);
        }
        if (err != Q_OK && !has_targets)
            (void)unit_control("stop", UNIT, NULL);
    } else if (err == Q_ERR_NOT_FOUND) {
        puts("No sender is running, so this command sends the test message itself. When one runs,\n"
             "repeat the test with quorate notify --test.");
        err = sample_send_directly(target, why);
    }
    notify_note_failure(target, err == Q_OK ? NULL : why->text);
    if (err == Q_OK)
        printf("Sent a test message to %s.\n", target->label);
    else if (has_own_settings() && sender_has_unit())
        puts("The sender does not share this shell's proxy or SSL_CERT_FILE. Set them in\n"
             "/etc/default/quorate, and run systemctl try-restart quorate quorate-notify.");
    return err;
}

static enum q_err ensure_sender(struct q_failure *why)
{
    bool has_unit = sender_has_unit();
    const char *remedy = "Let your init system run quorate notify --run.";

    if (has_unit && (unit_control("enable", UNIT, why) != Q_OK || unit_control("start", UNIT, why) != Q_OK))
        return Q_ERR_IO;
    for (int waited_ms = 0; waited_ms < START_MS; waited_ms += LOOK_MS) {
        if (pid_lock_is_held(notify_path(NOTIFY_PATH_LOCK)))
            return Q_OK;
        (void)poll(NULL, 0, LOOK_MS);
    }
    if (has_unit)
        remedy = "Run journalctl -u " UNIT " to see why.";
    else if (arbiter_data_dir() != NULL)
        remedy = "Start or restart quorate arbiter.";
    return q_fail(why, Q_ERR_IO, "The settings are saved, but nothing is sending messages. %s", remedy);
}

/* Finds a target by its URL or its name. Returns NULL if there is none. */
static const struct notify_entry *find(const struct notify_list *list, const char *word)
{
    struct target target;
    bool is_url = target_parse(word, &target);

    for (const struct notify_entry *entry = list->entries; entry < list->entries + list->count; entry++) {
        if (is_url && entry->target.kind == target.kind && strcmp(entry->target.address, target.address) == 0)
            return entry;
        if (!is_url && entry->target.kind != TARGET_HOOK && strcmp(entry->name, word) == 0)
            return entry;
    }
    return NULL;
}

static enum q_err save(const char *url, struct q_failure *why)
{
    const char *directory = notify_path(NOTIFY_PATH_TARGETS), *line = kept_text("%s\n", url);
    const char *name = kept_text("%08" PRIx32, hash_bytes_32(url, strlen(url)));
    enum q_err err = Q_OK;
    int fd;

    if (arbiter_data_dir() == NULL)
        (void)file_make_directory(Q_SYSCONFDIR "/quorate", 0755);
    fd = file_make_directory(directory, 0700) ? open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (fd < 0 || !file_replace_durably(fd, name, kept_text(".%s", name), line, strlen(line)))
        err = q_fail(why, Q_ERR_IO, "Cannot save the URL in %s: %s.", directory, strerror(errno));
    if (fd >= 0)
        close(fd);
    return err;
}

static enum q_err add(const struct notify_list *list, const char *url, struct q_failure *why)
{
    struct q_failure cause;
    struct target target;

    if (!target_parse(url, &target))
        return q_fail(why, Q_ERR_INVALID, "That is not one of the URLs that quorate help notify lists.");
    if (find(list, url) != NULL) {
        printf("This host already notifies %s. For a test message, run quorate notify --test.\n",
               target.label);
        return ensure_sender(why);
    }
    if (list->count == NOTIFY_TARGETS_MAX)
        return q_fail(why, Q_ERR_INVALID, "There can be only %d targets and hooks.", NOTIFY_TARGETS_MAX);
    if (send_test(&target, list->count > 0, &cause) != Q_OK)
        return q_fail(why, Q_ERR_IO, "%s The URL was not saved.", cause.text);
    if (save(url, why) != Q_OK || ensure_sender(why) != Q_OK)
        return Q_ERR_IO;
    puts("This host now reports each problem, and its end. A dead host cannot, so run this\n"
         "command on every node and on the arbiter.");
    return Q_OK;
}

static enum q_err remove_target(const struct notify_entry *entry, struct q_failure *why)
{
    if (entry == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "Give the URL or the name of a target. Run quorate notify to list them.");
    if (unlink(kept_text("%s/%s", notify_path(NOTIFY_PATH_TARGETS), entry->name)) != 0)
        return q_fail(why, Q_ERR_IO, "Cannot remove %s: %s.", entry->name, strerror(errno));
    printf("This host no longer notifies %s.\n", entry->target.label);
    return Q_OK;
}

static enum q_err test_all(const struct notify_list *list, struct q_failure *why)
{
    unsigned failed = 0;

    for (unsigned i = 0; i < list->count; i++) {
        if (send_test(&list->entries[i].target, true, why) == Q_OK)
            continue;
        fprintf(stderr, "%s\n", why->text);
        failed++;
    }
    if (list->ignored[0] != '\0')
        return q_fail(why, Q_ERR_INVALID, "%s", list->ignored);
    if (failed > 0)
        return q_fail(why, Q_ERR_IO, "%u of %u test messages failed.", failed, list->count);
    return list->count > 0 ? ensure_sender(why) : q_fail(why, Q_ERR_NOT_FOUND, NO_TARGETS);
}

/* Polls the host's state and sends alerts. Never returns. */
static _Noreturn void run_sender(uint64_t timeout_ms)
{
    static struct findings findings;

    signal(SIGPIPE, SIG_IGN);
    signal(SIGUSR2, SIG_IGN);
    gather_follow_events();
    for (;;) {
        if (sender_tick(false)) {
            const struct facts *facts = gather(timeout_ms, GATHER_HOST);

            sender_look(facts, &findings);
            gather_free(facts);
        }
        (void)poll(NULL, 0, SENDER_TICK_MS);
    }
}

void notify_start_sender(uint64_t timeout_ms)
{
    pid_t parent = getpid(), child = fork();

    if (child < 0)
        fprintf(stderr, "Cannot start the sender of notifications: %s.\n", strerror(errno));
    if (child != 0)
        return;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(0);
    signal(SIGHUP, SIG_IGN); /* SIGHUP is meant for the arbiter, which is the parent */
    closefrom(STDERR_FILENO + 1);
    run_sender(timeout_ms);
}

/*
 * Reads the URL from standard input, and fails if more text has come with it. It does not wait for the end of
 * the input, because someone may be typing. Blank lines are skipped, but only so many, since a device such
 * as /dev/zero never ends.
 */
static enum q_err read_url(char *line, int size, struct q_failure *why)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char more[TARGET_URL_SIZE];

    setbuf(stdin, NULL); /* poll() would not see what is in the buffer */
    if (fgets(line, size, stdin) == NULL)
        return q_fail(why, Q_ERR_INVALID, "There is no URL on standard input.");
    for (int count = 0; poll(&input, 1, 0) > 0 && fgets(more, sizeof(more), stdin) != NULL; count++) {
        if (count == BLANK_LINES_MAX)
            return q_fail(why, Q_ERR_INVALID, "Standard input is too long. Pass one line with the URL.");
        if (one_line_trim(more)[0] != '\0')
            return q_fail(why, Q_ERR_INVALID,
                          "Standard input has more than one line. Run this command once for each URL.");
    }
    return Q_OK;
}

enum q_err run_notify(struct call *call, struct q_failure *why)
{
    const struct notify_options *options = &call->notify;
    const char *word = call->words[1];
    const struct notify_list *list;
    char line[2 * TARGET_URL_SIZE]; /* so that an overlong URL is still overlong after trimming */

    if (options->run + options->test + (options->remove || word != NULL) > 1)
        return q_fail(why, Q_ERR_INVALID, "--test and --run take no URL and no other action.");
    if (options->run)
        run_sender(call->timeout_ms);
    list = notify_list();
    if (geteuid() != 0 && arbiter_data_dir() == NULL)
        return q_fail(why, Q_ERR_ACCESS, "Run this command with sudo.");
    if (word != NULL && strcmp(word, "-") == 0) {
        if (read_url(line, sizeof(line), why) != Q_OK)
            return Q_ERR_INVALID;
    } else if (word != NULL) {
        snprintf(line, sizeof(line), "%s", word);
    }
    if (word != NULL)
        word = one_line_trim(line);
    if (options->remove)
        return remove_target(word != NULL ? find(list, word) : NULL, why);
    if (options->test)
        return test_all(list, why);
    if (word != NULL)
        return add(list, word, why);
    for (unsigned i = 0; i < list->count; i++)
        printf("%-8s  %s\n", list->entries[i].name, list->entries[i].target.label);
    if (list->count == 0)
        puts(NO_TARGETS);
    if (list->ignored[0] != '\0')
        fprintf(stderr, "%s\n", list->ignored);
    return Q_OK;
}
