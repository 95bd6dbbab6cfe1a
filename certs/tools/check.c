/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/tools/check.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

#include <jansson.h>

#include "certs/tools/tool.h"
#include "certs/x509/identity.h"
#include "common/base/printable.h"
#include "common/control/json.h"
#include "common/tls/expiry.h"
#include "common/tls/peer_names.h"

#define CLOCK_GAP_MAX_S 60

static const char *const level_names[] = {
    [CHECK_GOOD] = "good", [CHECK_WARNING] = "warning", [CHECK_PROBLEM] = "problem"};

void check_begin(struct check *check, bool json)
{
    *check = (struct check){.array = json ? json_array() : NULL, .now = time(NULL)};
}

void check_find(struct check *check, enum check_level level, const char *what, const char *format, ...)
{
    char raw[4096], text[4096];
    va_list args;
    int length;

    va_start(args, format);
    length = vsnprintf(raw, sizeof(raw), format, args);
    va_end(args);
    if (length >= (int)sizeof(raw))
        length = sizeof(raw) - 1;
    (void)printable_text(raw, length > 0 ? (size_t)length : 0, text, sizeof(text));
    if (level == CHECK_PROBLEM)
        check->problems++;
    if (check->array != NULL)
        json_array_append_new(check->array, json_pack("{s:s, s:s, s:s}", "level", level_names[level], "what",
                                                      what, "text", text));
    else
        printf("%-8s %-14s %s\n", level_names[level], what, text);
}

int check_end(struct check *check)
{
    if (check->array != NULL)
        (void)q_json_print(check->array, JSON_INDENT(2));
    check->array = NULL;
    return check->problems == 0 && fflush(stdout) == 0 && !ferror(stdout) ? TOOL_OK : TOOL_FAILED;
}

void check_no_store(struct check *check, const char *reason, const struct check_other *other)
{
    struct certs_place place;

    certs_place_choose(false, other->nss_dir, other->pem_dir, &place);
    errno = 0;
    if (certs_place_exists(&place) || errno == EACCES) /* there is something, for root only */
        check_find(check, CHECK_PROBLEM, "files", "this machine looks like %s: check it with %s --check.",
                   other->what, other->tool);
    else
        check_find(check, CHECK_PROBLEM, "files", "%s", reason);
}

void check_permissions(struct check *check, const char *dir, const char *const *secrets)
{
    unsigned found = 0;
    struct stat st;

    if (stat(dir, &st) == 0 && (st.st_mode & S_IWOTH) != 0) {
        check_find(check, CHECK_PROBLEM, "permissions",
                   "%s can be changed by every user of this machine: run chmod o= %s.", dir, dir);
        found++;
    }
    for (; *secrets != NULL; secrets++) {
        char path[4096];

        snprintf(path, sizeof(path), "%s/%s", dir, *secrets);
        if (stat(path, &st) != 0 || (st.st_mode & (S_IROTH | S_IWOTH)) == 0)
            continue;
        found++;
        check_find(check, CHECK_PROBLEM, "permissions",
                   "%s, which holds a private key, can be %s by every user of this machine: run chmod o= %s, "
                   "and replace the key if this machine has other users.",
                   path, (st.st_mode & S_IROTH) != 0 ? "read" : "changed", path);
    }
    if (found == 0)
        check_find(check, CHECK_GOOD, "permissions",
                   "other users cannot read or change the private keys in %s.", dir);
}

void check_clock_offset(struct check *check, int64_t ahead_ms)
{
    static const struct {
        int64_t from_s, unit_s;
        const char *name;
    } units[] = {{36 * 3600, 86400, "days"}, {7200, 3600, "hours"}, {120, 60, "minutes"}, {0, 1, "seconds"}};
    int64_t far_s = (ahead_ms < 0 ? -ahead_ms : ahead_ms) / 1000;
    unsigned i = 0;

    while (far_s < units[i].from_s)
        i++;
    if (far_s <= CLOCK_GAP_MAX_S)
        check_find(check, CHECK_GOOD, "clock", "it differs from the arbiter's by %lld seconds.",
                   (long long)far_s);
    else
        check_find(
            check, CHECK_WARNING, "clock",
            "this node's clock is %lld %s %s the arbiter's, so that certificates become valid and expire at "
            "the wrong time. Correct the wrong clock, preferably with NTP on both hosts.",
            (long long)((far_s + units[i].unit_s / 2) / units[i].unit_s), units[i].name,
            ahead_ms > 0 ? "behind" : "ahead of");
}

void check_dates(struct check *check, const char *what, X509 *cert)
{
    time_t before = tls_time(X509_get0_notBefore(cert)), after = tls_time(X509_get0_notAfter(cert));
    char text[EXPIRY_TEXT_SIZE], subject[256] = "";

    X509_NAME_oneline(X509_get_subject_name(cert), subject, sizeof(subject));
    expiry_text(before, after, (time_t)check->now, text, sizeof(text));
    switch (expiry_check(before, after, (time_t)check->now)) {
    case EXPIRY_VALID:
        check_find(check, CHECK_GOOD, what, "%s %s.", subject, text);
        break;
    case EXPIRY_SOON:
        check_find(check, CHECK_WARNING, what, "%s %s: renew it before.", subject, text);
        break;
    case EXPIRY_EXPIRED:
        check_find(check, CHECK_PROBLEM, what, "%s %s: renew it.", subject, text);
        break;
    case EXPIRY_NOT_YET_VALID:
        check_find(check, CHECK_WARNING, what,
                   "%s is %s: this machine's clock is behind, or the issuer's was ahead. Quorate accepts it, "
                   "but upstream's corosync-qnetd may not. Set the clock, preferably with NTP.",
                   subject, text);
        break;
    }
}
