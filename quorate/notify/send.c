/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/notify/send.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#include <curl/curl.h>

#include "common/base/array.h"
#include "common/base/printable.h"
#include "common/control/json.h"
#include "common/os/capture.h"
#include "common/os/clock.h"
#include "common/os/script.h"
#include "quorate/logic/notify/escape.h"

#define HTTP_TIMEOUT_S 15L
#define HTTP_REQUEST_TIMEOUT 408
#define HTTP_TOO_MANY_REQUESTS 429
#define HTTP_UNAVAILABLE 503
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

#define HEADER_SIZE (5 * FACTS_WHY_SIZE) /* for a subject in encoded words */

/* What an attempt has to say about its failure. */
struct setback {
    struct q_failure why;
    uint64_t retry_after_s;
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

/* Returns whether the server says that it has not accepted the message now, but will later. */
static bool is_deferral(long status, curl_off_t retry_after_s)
{
    return status == HTTP_TOO_MANY_REQUESTS || status == HTTP_REQUEST_TIMEOUT ||
           (status == HTTP_UNAVAILABLE && retry_after_s > 0);
}

static enum q_err explain_refusal(const struct target *target, long status, curl_off_t retry_after_s,
                                  char *answer, struct setback *setback)
{
    enum q_err err = status / 100 == 4 ? Q_ERR_INVALID : Q_ERR_IO;
    char reason[REASON_SIZE] = "";

    if (is_deferral(status, retry_after_s)) {
        err = Q_ERR_AGAIN;
        if (retry_after_s > 0 && target_trusts_retry_after(target))
            setback->retry_after_s = (uint64_t)retry_after_s;
    }
    target_redact(target, answer);
    for (const char *word; (word = strtok_r(answer, " \t\r\n", &answer)) != NULL;)
        SAY(reason, "%s %s", reason[0] == '\0' ? ":" : "", word);
    printable_disarm(reason, strlen(reason), false);
    return q_fail(&setback->why, err, "it answered with HTTP status %ld%s%s", status, reason,
                  target->kind == TARGET_WEBHOOK && err != Q_ERR_AGAIN
                      ? ". If it needs another format, use the Apprise hook in quorate(8)"
                      : "");
}

/*
 * Returns the URL to post to. Without wait=true, Discord reports success even if it then drops the message.
 */
static const char *url_of(const struct target *target, char *url, size_t size)
{
    words_add(url, size, "%.*s", (int)strcspn(target->address, "#"), target->address);
    if (target->kind == TARGET_DISCORD && strstr(url, "?wait=") == NULL && strstr(url, "&wait=") == NULL)
        words_add(url, size, "%cwait=true", strchr(url, '?') != NULL ? '&' : '?');
    return url;
}

/*
 * Sends an HTTP POST. `headers` ends with NULL. Redirects are not followed. libcurl's detailed errors may
 * quote the URL, so they are not used.
 */
static enum q_err post(const struct target *target, const char *const *headers, const char *body,
                       struct setback *setback)
{
    char url[TARGET_URL_SIZE + sizeof("&wait=true")] = "";
    struct q_failure *why = &setback->why;
    const char *ca_file = find_ca_file();
    CURLcode result = CURLE_OUT_OF_MEMORY;
    struct curl_slist *list = NULL;
    CURL *curl = curl_easy_init();
    char answer[ANSWER_SIZE] = "";
    curl_off_t sent = 0, retry_after_s = 0;
    long status = 0;

    for (; *headers != NULL; headers++)
        list = curl_slist_append(list, *headers);
#define SET(option, value) (curl_easy_setopt(curl, CURLOPT_##option, value) == CURLE_OK)
    if (curl != NULL && list != NULL && body != NULL && SET(URL, url_of(target, url, sizeof(url))) &&
        SET(HTTPHEADER, list) && SET(POSTFIELDS, body) && SET(USERAGENT, "quorate/" PACKAGE_VERSION) &&
        SET(WRITEFUNCTION, keep_answer) && SET(WRITEDATA, (void *)answer) && SET(TIMEOUT, HTTP_TIMEOUT_S) &&
        (ca_file == NULL || SET(CAINFO, ca_file))) {
        result = curl_easy_perform(curl);
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
        curl_easy_getinfo(curl, CURLINFO_SIZE_UPLOAD_T, &sent);
        curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &retry_after_s);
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
    return status / 100 == 2 ? Q_OK : explain_refusal(target, status, retry_after_s, answer, setback);
}

static enum q_err send_ntfy(const struct target *target, const struct notice *notice,
                            const struct letter *letter, struct setback *setback)
{
    static const char *const tags[] = {"", "information_source", "warning", "warning", "rotating_light"};
    char title[HEADER_SIZE] = "Title: ", priority[32] = "", tag[32] = "";

    escape_for_header(target, letter->subject, title, sizeof(title));
    SAY(priority, "Priority: %u", notice->priority + 1);
    SAY(tag, "Tags: %s", notice->is_good_news ? "white_check_mark" : tags[notice->priority]);
    return post(target, (const char *[]){"Content-Type: text/plain", title, priority, tag, NULL},
                letter->body, setback);
}

/*
 * Adds the members that Discord needs. It disables mentions, because names come from other hosts and might
 * contain "@everyone".
 */
static void add_discord_members(json_t **json, const struct target *target, const struct notice *notice,
                                const struct letter *letter)
{
    char content[DISCORD_SIZE] = "**";

    escape_for_chat(target, letter->subject, content, sizeof(content));
    SAY(content, "**\n");
    escape_for_chat(target, letter->body, content, sizeof(content));
    printable_disarm(content, strlen(content), true);
    q_json_set_text(json, "content", content);
    q_json_set(json, "allowed_mentions", json_pack("{s:[]}", "parse"));
    q_json_set_integer(json, "flags", notice->priority == PRIORITY_LOW ? DISCORD_SILENT : 0);
}

/* Adds the member that Slack, Telegram and many other chats show. */
static void add_text_member(json_t **json, const struct target *target, const struct letter *letter)
{
    char text[sizeof("&amp;") * sizeof(*letter)] = "";

    escape_for_chat(target, letter->subject, text, sizeof(text));
    SAY(text, "\n");
    escape_for_chat(target, letter->body, text, sizeof(text));
    q_json_set_text(json, "text", text);
    if (target->kind == TARGET_SLACK)
        q_json_set_bool(json, "mrkdwn", false);
}

static enum q_err send_json(const struct target *target, const struct notice *notice,
                            const struct letter *letter, struct setback *setback)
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
    add_text_member(&json, target, letter);
    if (target->kind == TARGET_DISCORD)
        add_discord_members(&json, target, notice, letter);
    if (target->kind == TARGET_GOTIFY)
        q_json_set_integer(&json, "priority", gotify_priorities[notice->priority]);
    body = q_json_dumps(json, JSON_COMPACT);
    err = post(target, (const char *[]){"Content-Type: application/json", NULL}, body, setback);
    free(body);
    json_decref(json);
    return err;
}

/* ---- programs ---- */

/*
 * Returns whether sendmail's status says that it has sent nothing. msmtp has no queue, so it ends with one of
 * these whenever its server, or the name service, cannot be reached.
 */
static bool is_mail_deferred(int status)
{
    return status == EX_TEMPFAIL || status == EX_NOHOST;
}

static enum q_err run(const struct target *target, const char *const *argv, const char *input,
                      struct q_failure *why)
{
    const char *name = target->kind == TARGET_MAIL ? argv[0] : "it", *flaw;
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
    if (program.status == 0)
        return Q_OK;
    flaw = script_flaw(argv[0]);
    if (flaw != NULL)
        return q_fail(why, Q_ERR_IO, "%s failed, and %s", name, flaw);
    /*
     * Report that nothing was sent only if the program itself cannot be run. A script may have delivered the
     * message before it reached a missing command.
     */
    if (program.status == CAPTURE_CANNOT_RUN)
        return q_fail(why, access(argv[0], X_OK) == 0 ? Q_ERR_IO : Q_ERR_AGAIN,
                      "%s, or a program that it needs, is not installed", name);
    err = target->kind == TARGET_MAIL && is_mail_deferred(program.status) ? Q_ERR_AGAIN : Q_ERR_INVALID;
    return q_fail(why, err, "%s exited with status %d", name, program.status);
}

static enum q_err send_mail(const struct target *target, const struct letter *letter, struct q_failure *why)
{
    char mail[2 * PIPE_BUF] = "", subject[HEADER_SIZE] = "";

    escape_for_header(target, letter->subject, subject, sizeof(subject));
    SAY(mail,
        "To: %s\nSubject: %s\nAuto-Submitted: auto-generated\nMIME-Version: 1.0\n"
        "Content-Type: text/plain; charset=UTF-8\nContent-Transfer-Encoding: 8bit\n\n%s\n",
        target->address, subject, letter->body);
    return run(target, (const char *[]){SENDMAIL, "-i", "-t", NULL}, mail, why);
}

enum q_err notify_send(const struct target *target, const struct notice *notice, uint64_t *retry_after_s,
                       struct q_failure *why)
{
    struct setback setback = {.retry_after_s = 0};
    struct letter letter;
    enum q_err err;

    write_letter(notice, &letter);
    if (target->kind == TARGET_NTFY)
        err = send_ntfy(target, notice, &letter, &setback);
    else if (target->kind == TARGET_MAIL)
        err = send_mail(target, &letter, &setback.why);
    else if (target->kind != TARGET_HOOK)
        err = send_json(target, notice, &letter, &setback);
    else
        err = run(
            target,
            (const char *[]){target->address, notice->event, notice->host, notice->title, letter.body, NULL},
            "", &setback.why);
    *retry_after_s = setback.retry_after_s;
    return err == Q_OK ? Q_OK : q_fail(why, err, "Cannot notify %s: %s.", target->label, setback.why.text);
}
