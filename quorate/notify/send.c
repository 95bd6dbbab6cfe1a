/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/notify/send.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <curl/curl.h>

#include "common/base/array.h"
#include "common/base/printable.h"
#include "common/control/json.h"
#include "common/os/capture.h"
#include "common/os/clock.h"

#define HTTP_TIMEOUT_S 15L
#define HTTP_TOO_MANY_REQUESTS 429
#define PROGRAM_TIMEOUT_S 30
#define LATE_MS 60000
#define ANSWER_SIZE 4096
#define REASON_SIZE 200
#define DISCORD_SIZE 2000
#define DISCORD_SILENT 4096 /* Discord's flag SUPPRESS_NOTIFICATIONS */
#define SENDMAIL "/usr/sbin/sendmail"

/* The human-readable text of a message, as valid UTF-8. */
struct letter {
    char subject[FACTS_WHY_SIZE];
    char body[PIPE_BUF - FACTS_TEXT_SIZE];
};

static void write_letter(const struct notice *notice, struct letter *letter)
{
    char time[CLOCK_TEXT_SIZE];

    *letter = (struct letter){0};
    SAY(letter->subject, "[%s] %s", notice->host, notice->title);
    clock_text_s(notice->time_ms / 1000, time);
    if (strcmp(notice->event, NOTICE_EVENT) == 0 && clock_wall_ms() - notice->time_ms > LATE_MS)
        SAY(letter->body, "This message is from %s, and was delayed.\n", time);
    SAY(letter->body, "%s", notice->body);
    words_unmark(letter->body);
    printable_disarm(letter->subject, strlen(letter->subject), false);
    printable_disarm(letter->body, strlen(letter->body), true);
}

/* ---- HTTP ---- */

/* Returns the CA file, or NULL for libcurl's default. The static executable has no default of its own. */
static const char *find_ca_file(void)
{
    const char *file = getenv("SSL_CERT_FILE");
#ifdef Q_STATIC
    static const char *const usual[] = {"/etc/ssl/certs/ca-certificates.crt",
                                        "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
                                        "/etc/ssl/cert.pem"};

    /* If none of the files exists, return the last one, so that libcurl reports the error. */
    for (size_t i = 0; file == NULL; i++) {
        if (access(usual[i], R_OK) == 0 || i + 1 == ARRAY_COUNT(usual))
            file = usual[i];
    }
#endif
    return file;
}

static size_t keep_answer(char *bytes, size_t size, size_t count, void *answer)
{
    words_add(answer, ANSWER_SIZE, "%.*s", (int)(size * count), bytes);
    return size * count;
}

static enum q_err explain_refusal(const struct target *target, long status, char *answer,
                                  struct q_failure *why)
{
    bool is_refusal = status / 100 == 4 && status != HTTP_TOO_MANY_REQUESTS;
    char reason[REASON_SIZE] = "";
    enum q_err err = is_refusal ? Q_ERR_INVALID : Q_ERR_IO;

    target_redact(target, answer);
    for (const char *word; (word = strtok_r(answer, " \t\r\n", &answer)) != NULL;)
        SAY(reason, "%s %s", reason[0] == '\0' ? ":" : "", word);
    printable_disarm(reason, strlen(reason), false);
    return q_fail(why, err, "it answered with HTTP status %ld%s%s", status, reason,
                  target->kind == TARGET_WEBHOOK
                      ? ". If it needs another format, use the Apprise hook in quorate(8)"
                      : "");
}

/*
 * Sends an HTTP POST. `headers` ends with NULL. Redirects are not followed. libcurl's detailed errors may
 * quote the URL, so they are not used.
 */
static enum q_err post(const struct target *target, const char *const *headers, const char *body,
                       struct q_failure *why)
{
    const char *ca_file = find_ca_file();
    CURLcode result = CURLE_OUT_OF_MEMORY;
    struct curl_slist *list = NULL;
    CURL *curl = curl_easy_init();
    char answer[ANSWER_SIZE] = "";
    curl_off_t sent = 0;
    long status = 0;

    for (; *headers != NULL; headers++)
        list = curl_slist_append(list, *headers);
#define SET(option, value) (curl_easy_setopt(curl, CURLOPT_##option, value) == CURLE_OK)
    if (curl != NULL && list != NULL && body != NULL && SET(URL, target->address) && SET(HTTPHEADER, list) &&
        SET(POSTFIELDS, body) && SET(USERAGENT, "quorate/" PACKAGE_VERSION) &&
        SET(WRITEFUNCTION, keep_answer) && SET(WRITEDATA, (void *)answer) && SET(TIMEOUT, HTTP_TIMEOUT_S) &&
        (ca_file == NULL || SET(CAINFO, ca_file))) {
        result = curl_easy_perform(curl);
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
        curl_easy_getinfo(curl, CURLINFO_SIZE_UPLOAD_T, &sent);
    }
    curl_easy_cleanup(curl);
    curl_slist_free_all(list);
    if (result == CURLE_SSL_CACERT_BADFILE)
        return q_fail(why, Q_ERR_AGAIN,
                      "this host has no CA certificates. Install ca-certificates, or set SSL_CERT_FILE");
    if (result == CURLE_PEER_FAILED_VERIFICATION)
        return q_fail(why, Q_ERR_AGAIN,
                      "its certificate is from an unknown CA, is for another name, or has expired");
    /*
     * Once the final HTTP status has arrived, ignore a later error. Otherwise we might repeat a delivered
     * message.
     */
    if (result != CURLE_OK && status / 100 < 2)
        return q_fail(why, sent > 0 ? Q_ERR_IO : Q_ERR_AGAIN, "%s", curl_easy_strerror(result));
    return status / 100 == 2 ? Q_OK : explain_refusal(target, status, answer, why);
}

static enum q_err send_ntfy(const struct target *target, const struct notice *notice,
                            const struct letter *letter, struct q_failure *why)
{
    static const char *const tags[] = {"", "information_source", "warning", "warning", "rotating_light"};
    char title[sizeof(letter->subject) + 8] = "", priority[32] = "", tag[32] = "";

    SAY(title, "Title: %s", letter->subject);
    SAY(priority, "Priority: %u", notice->priority + 1);
    SAY(tag, "Tags: %s", notice->is_good_news ? "white_check_mark" : tags[notice->priority]);
    return post(target, (const char *[]){"Content-Type: text/plain", title, priority, tag, NULL},
                letter->body, why);
}

/*
 * Adds the members that Discord needs. It disables mentions, because names come from other hosts and might
 * contain "@everyone".
 */
static void add_discord_members(json_t **json, const struct notice *notice, const struct letter *letter)
{
    char content[DISCORD_SIZE] = "";

    SAY(content, "**%s**\n%s", letter->subject, letter->body);
    printable_disarm(content, strlen(content), true);
    q_json_set_text(json, "content", content);
    q_json_set(json, "allowed_mentions", json_pack("{s:[]}", "parse"));
    q_json_set_integer(json, "flags", notice->priority == PRIORITY_LOW ? DISCORD_SILENT : 0);
}

static enum q_err send_json(const struct target *target, const struct notice *notice,
                            const struct letter *letter, struct q_failure *why)
{
    static const char *const states[] = {"ok", "warning", "warning", "degraded", "down"};
    static const int gotify_priorities[] = {0, 2, 5, 8, 10}; /* Gotify's app makes a sound from 4 on */
    json_t *json = json_object();
    json_t *host = json_string(notice->host); /* NULL if the name is not UTF-8 */
    enum q_err err;
    char *body;

    q_json_set_integer(&json, "schema", 1);
    q_json_set_text(&json, "event", notice->event);
    q_json_set(&json, "time", q_json_time(notice->time_ms));
    q_json_set(&json, "host", host != NULL ? host : json_null());
    q_json_set_text(&json, "state", states[notice->worst]);
    q_json_set_text(&json, "urgency", notice_priority_names[notice->priority]);
    q_json_set_text(&json, "title", letter->subject);
    q_json_set_text(&json, "message", letter->body);
    q_json_set(&json, "text", json_sprintf("%s\n%s", letter->subject, letter->body));
    if (target->kind == TARGET_DISCORD)
        add_discord_members(&json, notice, letter);
    if (target->kind == TARGET_GOTIFY)
        q_json_set_integer(&json, "priority", gotify_priorities[notice->priority]);
    body = q_json_dumps(json, JSON_COMPACT);
    err = post(target, (const char *[]){"Content-Type: application/json", NULL}, body, why);
    free(body);
    json_decref(json);
    return err;
}

/* ---- programs ---- */

static enum q_err run(const char *const *argv, const char *input, const char *name, struct q_failure *why)
{
    struct capture program = {.argv = argv,
                              .input = input,
                              .mode = CAPTURE_SHOW_ALL,
                              .timeout_ms = PROGRAM_TIMEOUT_S * 1000,
                              .cancel_fd = -1};
    enum q_err err = capture_run(&program);

    if (err == Q_ERR_AGAIN)
        return q_fail(why, Q_ERR_IO, "%s did not end within %d s", name, PROGRAM_TIMEOUT_S);
    if (err != Q_OK)
        return q_fail(why, err == Q_ERR_IO ? Q_ERR_AGAIN : Q_ERR_IO, "%s", strerror(errno));
    /*
     * Report that nothing was sent only if the program itself cannot be run. A script may have delivered the
     * message before it reached a missing command.
     */
    if (program.status == CAPTURE_CANNOT_RUN)
        return q_fail(why, access(argv[0], X_OK) == 0 ? Q_ERR_IO : Q_ERR_AGAIN,
                      "%s, or a program that it needs, is not installed", name);
    if (program.status != 0)
        return q_fail(why, Q_ERR_INVALID, "%s exited with status %d", name, program.status);
    return Q_OK;
}

static enum q_err send_mail(const char *address, const struct letter *letter, struct q_failure *why)
{
    char mail[2 * PIPE_BUF] = "";

    SAY(mail,
        "To: %s\nSubject: %s\nAuto-Submitted: auto-generated\nMIME-Version: 1.0\n"
        "Content-Type: text/plain; charset=UTF-8\nContent-Transfer-Encoding: 8bit\n\n%s\n",
        address, letter->subject, letter->body);
    return run((const char *[]){SENDMAIL, "-i", "-t", NULL}, mail, SENDMAIL, why);
}

enum q_err notify_send(const struct target *target, const struct notice *notice, struct q_failure *why)
{
    struct q_failure cause;
    struct letter letter;
    enum q_err err;

    write_letter(notice, &letter);
    if (target->kind == TARGET_NTFY)
        err = send_ntfy(target, notice, &letter, &cause);
    else if (target->kind == TARGET_MAIL)
        err = send_mail(target->address, &letter, &cause);
    else if (target->kind != TARGET_HOOK)
        err = send_json(target, notice, &letter, &cause);
    else
        err = run(
            (const char *[]){target->address, notice->event, notice->host, notice->title, letter.body, NULL},
            "", "it", &cause);
    return err == Q_OK ? Q_OK : q_fail(why, err, "Cannot notify %s: %s.", target->label, cause.text);
}
