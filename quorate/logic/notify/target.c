/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/notify/target.h"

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
 * put the secret in a subdomain. It omits the port, because a password with an unescaped slash would be
 * mistaken for one.
 */
static void label_host(const char *host, struct target *target)
{
    size_t end = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":/?#");
    bool is_name = host[0] != '[' && strspn(host, "0123456789.") < end;
    size_t start = 0, last_dot = 0;

    for (size_t i = 0; is_name && i + 1 < end; i++) {
        if (host[i] == '.') {
            start = last_dot;
            last_dot = i;
        }
    }
    SAY(target->label, "%s%.*s", start > 0 ? "*" : "", (int)(end - start), host + start);
}

/*
 * Recognises a webhook's service by the URL's path. The host name would not do: Gotify can run on any host,
 * and Discord uses several.
 */
static enum target_kind kind_of_webhook(const char *path)
{
    if (strstr(path, "/message?token=") != NULL)
        return TARGET_GOTIFY;
    if (skip(&path, "/api/") && strstr(path, "webhooks/") != NULL)
        return TARGET_DISCORD;
    return TARGET_WEBHOOK;
}

static bool parse_http(const char *url, struct target *target)
{
    static const char *const names[] = {[TARGET_NTFY] = "ntfy",
                                        [TARGET_WEBHOOK] = "the webhook",
                                        [TARGET_DISCORD] = "Discord",
                                        [TARGET_GOTIFY] = "Gotify"};
    bool is_ntfy = skip(&url, "ntfy+");
    const char *host = url, *path, *at;

    if (!skip(&host, "https://") && !skip(&host, "http://"))
        return false;
    path = host + strcspn(host, "/?#");
    while ((at = memchr(host, '@', (size_t)(path - host))) != NULL)
        host = at + 1;
    is_ntfy = is_ntfy || text_starts_with(host, "ntfy.");
    target->kind = is_ntfy ? TARGET_NTFY : kind_of_webhook(path);
    SAY(target->address, "%s", url);
    SAY(target->label, "%s at ", names[target->kind]);
    label_host(host, target);
    return path > host && (!is_ntfy || (path[0] == '/' && strcspn(path, "?#") > 1));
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
