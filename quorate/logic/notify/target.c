/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/notify/target.h"

#include <curl/curl.h>
#include <string.h>

#include "quorate/logic/doctor/checks.h"

#define SECRET_LENGTH_MIN 9

static bool skip(const char **text, const char *start)
{
    if (!text_starts_with(*text, start))
        return false;
    *text += strlen(start);
    return true;
}

/*
 * Appends the host to the target's label. It shows only the last two parts of a name, because some services
 * put the secret in a subdomain.
 */
static void label_host(const char *host, struct target *target)
{
    bool is_name = host[0] != '[' && host[strspn(host, "0123456789.")] != '\0';
    size_t start = 0, last_dot = 0;

    for (size_t i = 0; is_name && host[i + 1] != '\0'; i++) {
        if (host[i] == '.') {
            start = last_dot;
            last_dot = i;
        }
    }
    SAY(target->label, "%s%s", start > 0 ? "*" : "", host + start);
}

/*
 * Recognises a webhook's service by the URL's path. The host name would not do: Gotify can run on any host,
 * and Discord and Slack use several.
 */
static enum target_kind kind_of_webhook(const char *url, const char *path)
{
    if (strstr(url, "/message?token=") != NULL)
        return TARGET_GOTIFY;
    if (text_starts_with(path, "/services/T") && strstr(path, "/B") != NULL)
        return TARGET_SLACK;
    if (skip(&path, "/api/") && strstr(path, "webhooks/") != NULL)
        return TARGET_DISCORD;
    return TARGET_WEBHOOK;
}

static bool parse_http(const char *url, struct target *target)
{
    static const char *const names[] = {[TARGET_NTFY] = "ntfy",
                                        [TARGET_WEBHOOK] = "the webhook",
                                        [TARGET_DISCORD] = "Discord",
                                        [TARGET_GOTIFY] = "Gotify",
                                        [TARGET_SLACK] = "Slack"};
    bool is_ntfy = skip(&url, "ntfy+");
    const char *after_scheme = url;
    CURLU *parts = curl_url();
    char *host = NULL, *path = NULL;
    /* With a third slash, as from an empty variable, libcurl would take the secret path for the host. */
    bool is_valid = (skip(&after_scheme, "https://") || skip(&after_scheme, "http://")) &&
                    *after_scheme != '/' && curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
                    curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
                    curl_url_get(parts, CURLUPART_PATH, &path, 0) == CURLUE_OK;

    if (is_valid) {
        is_ntfy = is_ntfy || text_starts_with(host, "ntfy.");
        is_valid = !is_ntfy || strcmp(path, "/") != 0;
        target->kind = is_ntfy ? TARGET_NTFY : kind_of_webhook(url, path);
        SAY(target->address, "%s", url);
        SAY(target->label, "%s at ", names[target->kind]);
        label_host(host, target);
    }
    curl_free(path);
    curl_free(host);
    curl_url_cleanup(parts);
    return is_valid;
}

bool target_parse(const char *url, struct target *target)
{
    *target = (struct target){.kind = TARGET_MAIL};
    for (size_t i = 0; url[i] != '\0'; i++) {
        if ((unsigned char)url[i] <= ' ' || i + 1 == TARGET_URL_SIZE)
            return false;
    }
    if (!skip(&url, "mailto:"))
        return parse_http(url, target);
    SAY(target->address, "%s", url);
    SAY(target->label, "%s by mail", url);
    return url[0] != '\0' && url[0] != '-' && url[strcspn(url, "/?")] == '\0';
}

/*
 * Before version 8, Discord's API gives the pause in milliseconds, and the usual URL names no version. Our
 * own pauses, which grow from a second, suit either unit.
 */
bool target_trusts_retry_after(const struct target *target)
{
    return target->kind != TARGET_DISCORD;
}

/*
 * Short parts of the URL, such as "token", may also be ordinary words. They are therefore hidden only after
 * one of the characters "/=:".
 */
void target_redact(const struct target *target, char *answer)
{
    char url[TARGET_URL_SIZE] = "", *rest = url;

    SAY(url, "%s", target->address);
    for (const char *part; (part = strtok_r(rest, "/?&=:@#.", &rest)) != NULL;) {
        for (char *at = answer; (at = strstr(at, part)) != NULL; at++) {
            if (strlen(part) >= SECRET_LENGTH_MIN || (at > answer && strchr("/=:", at[-1]) != NULL))
                memset(at, '*', strlen(part));
        }
    }
}
