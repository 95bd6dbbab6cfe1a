/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/link/credentials.h"

#include <string.h>

#include "certs/store/place.h"
#include "common/log/condition.h"
#include "common/log/log.h"

static void find_source(const struct qdevice_settings *settings, struct tls_credentials_source *source)
{
    *source = (struct tls_credentials_source){.allow_expired = false,
                                              .peer_name = settings->net_nss_qnetd_cn,
                                              .accept_expired_peer = settings->net_accept_expired_cert};
    certs_place_source(TLS_ROLE_CLIENT, &settings->nss, &settings->pem, source);
}

bool credentials_exist(const struct qdevice_settings *settings)
{
    struct certs_place place;

    certs_place_choose(false, settings->nss.dir, CERTS_NODE_PEM, &place);
    return settings->pem.cert_file != NULL || certs_place_exists(&place);
}

bool credentials_are_old(const struct qdevice_settings *settings, struct tls_file_watch *files)
{
    struct tls_credentials_source source;

    find_source(settings, &source);
    return tls_file_watch_changed(files, &source);
}

struct tls_credentials *credentials_open(const struct qdevice_settings *settings,
                                         struct tls_file_watch *files, struct q_failure *why)
{
    struct tls_credentials_source source;
    struct tls_credentials *credentials = NULL;
    const struct tls_facts *facts;
    char warning[EXPIRY_CLOCK_WARNING_SIZE];

    find_source(settings, &source);
    tls_file_watch_reset(files, &source);
    if (tls_credentials_load(&source, TLS_ROLE_CLIENT, &credentials, why) != Q_OK)
        return NULL;
    facts = tls_credentials_facts(credentials);
    log_line(LOG_INFO, "TLS: certificate %s from %s", facts->own.subject, facts->source);
    CONDITION_UPDATE(facts->warning != NULL, CONDITION_CERTIFICATE_STORE, LOG_WARNING, "TLS: %s",
                     facts->warning);
    if (tls_facts_clock_warning(facts, time(NULL), warning))
        log_line(LOG_WARNING, "TLS: %s", warning);
    return credentials;
}

bool credentials_share_ca(const struct tls_credentials *one, const struct tls_credentials *other)
{
    const struct tls_facts *a = tls_credentials_facts(one), *b = tls_credentials_facts(other);

    for (size_t i = 0; i < a->ca_count; i++) {
        for (size_t j = 0; j < b->ca_count; j++) {
            if (memcmp(a->ca[i].fingerprint, b->ca[j].fingerprint, sizeof(a->ca[i].fingerprint)) == 0)
                return true;
        }
    }
    return false;
}
