/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/identity.h"

#include <libgen.h>
#include <stdio.h>
#include <time.h>

#include "common/base/expiry.h"
#include "common/base/log_budget.h"
#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/clock.h"

/* The rate limit for warnings about a wrong clock, which would otherwise be logged for every client. */
#define CLOCK_WARNINGS_BURST 3
#define CLOCK_WARNINGS_REFILL_MS 600000

static void identity_source(const struct settings *settings, struct tls_credentials_source *source)
{
    *source = (struct tls_credentials_source){.nicknames = settings->nicknames,
                                              .nickname_count = settings->nickname_count,
                                              .client_cert_required = settings->logic.client_cert_required};
    certs_place_source(TLS_ROLE_SERVER, &settings->nss, &settings->pem, source);
}

struct certs_place identity_place(const struct settings *settings, char buffer[CERTS_PATH_SIZE])
{
    struct tls_credentials_source source;

    identity_source(settings, &source);
    if (source.kind == TLS_SOURCE_NSS)
        return (struct certs_place){CERTS_NSS, source.nss.dir};
    snprintf(buffer, CERTS_PATH_SIZE, "%s", source.pem.cert_file);
    return (struct certs_place){CERTS_PEM, dirname(buffer)};
}

static enum q_err load(const struct settings *settings, bool allow_expired, struct tls_file_watch *files,
                       struct tls_credentials **out, struct q_failure *why)
{
    struct tls_credentials_source source;

    identity_source(settings, &source);
    source.allow_expired = allow_expired;
    tls_file_watch_reset(files, &source);
    return tls_credentials_load(&source, TLS_ROLE_SERVER, out, why);
}

static void log_loaded(const struct identity *identity)
{
    const struct tls_facts *facts = tls_credentials_facts(identity->credentials);

    log_line(LOG_INFO, "TLS: certificate %s from %s", facts->offered[0].subject, facts->source);
    for (size_t i = 1; i < facts->offered_count; i++)
        log_line(LOG_INFO, "TLS: also certificate %s", tls_cert_label(&facts->offered[i]).text);
}

enum q_err identity_open(struct identity *identity, const struct settings *settings, struct q_failure *why)
{
    enum q_err err;

    *identity = (struct identity){0};
    if (settings->logic.tls == WIRE_TLS_UNSUPPORTED)
        return Q_OK;
    /* An expired certificate does not keep the arbiter from starting: upstream devices accept it. */
    err = load(settings, true, &identity->files, &identity->credentials, why);
    if (err != Q_OK && identity->credentials == NULL)
        return err;
    if (err != Q_OK)
        log_line(LOG_WARNING, "TLS: %s", why->text);
    log_loaded(identity);
    return Q_OK;
}

bool identity_is_old(struct identity *identity, const struct settings *settings)
{
    struct tls_credentials_source source;

    if (identity->credentials == NULL)
        return false;
    identity_source(settings, &source);
    return tls_file_watch_changed(&identity->files, &source);
}

void identity_close(struct identity *identity)
{
    tls_credentials_unref(identity->credentials);
    *identity = (struct identity){0};
}

void identity_reload(struct identity *identity, const struct settings *settings)
{
    struct tls_credentials *fresh;
    struct q_failure why;

    if (identity->credentials == NULL) {
        log_line(LOG_INFO, "Reload: TLS is off, there is nothing to load");
        return;
    }
    if (load(settings, false, &identity->files, &fresh, &why) != Q_OK) {
        condition_set(
            CONDITION_CERTIFICATES_UNUSABLE, LOG_ERR,
            "Reload failed, still using the previous credentials: %s Fix this before the arbiter restarts",
            why.text);
        return;
    }
    tls_credentials_unref(identity->credentials);
    identity->credentials = fresh;
    condition_clear(CONDITION_CERTIFICATES_UNUSABLE);
    log_line(LOG_NOTICE, "Reload: new connections use the credentials just loaded");
    log_loaded(identity);
}

void identity_warn_of_peer(const struct tls_peer_names *peer, const char *address)
{
    static struct log_budget budget;
    char warning[EXPIRY_CLOCK_WARNING_SIZE];
    uint64_t left_out;

    if (expiry_clock_warning("the client's certificate", peer->not_before, time(NULL), warning) &&
        log_budget_take(&budget, CLOCK_WARNINGS_BURST, CLOCK_WARNINGS_REFILL_MS, clock_monotonic_ms(),
                        &left_out))
        log_line(LOG_WARNING, "TLS with %s: %s", address, warning);
}
