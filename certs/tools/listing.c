/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/tools/listing.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include <jansson.h>
#include <openssl/bn.h>
#include <openssl/evp.h>

#include "certs/store/revoked.h"
#include "certs/x509/identity.h"
#include "common/base/expiry.h"
#include "common/control/json.h"
#include "common/tls/peer_names.h"

#define NAME_SIZE 512
#define FINGERPRINT_SIZE (3 * 32)

void listing_begin(struct listing *listing, bool json)
{
    *listing = (struct listing){.array = json ? json_array() : NULL, .now = time(NULL)};
}

static void serial_text(const X509 *cert, char *text, size_t size)
{
    BIGNUM *number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(cert), NULL);
    char *digits = number != NULL ? BN_bn2dec(number) : NULL;

    snprintf(text, size, "%s", digits != NULL ? digits : "?");
    OPENSSL_free(digits);
    BN_free(number);
}

static void fingerprint(const X509 *cert, char text[FINGERPRINT_SIZE])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned length = 0;

    text[0] = '\0';
    if (X509_digest(cert, EVP_sha256(), digest, &length) == 1)
        OPENSSL_buf2hexstr_ex(text, FINGERPRINT_SIZE, NULL, digest, length, ':');
}

/*
 * Gets the fingerprint of the listed CA that signed `cert`, or "" if there is none. The issuer's name would
 * be ambiguous, because several CAs can have the same name.
 */
static void issuer_fingerprint(const struct listing *listing, X509 *cert, char text[FINGERPRINT_SIZE])
{
    text[0] = '\0';
    for (int i = 0; text[0] == '\0' && i < sk_X509_num(listing->ca_certs); i++) {
        X509 *ca = sk_X509_value(listing->ca_certs, i);

        if (X509_NAME_cmp(X509_get_issuer_name(cert), X509_get_subject_name(ca)) == 0 &&
            certs_is_signed_by(cert, ca))
            fingerprint(ca, text);
    }
}

static void iso_time(time_t at, char text[32])
{
    struct tm tm;

    if (gmtime_r(&at, &tm) == NULL || strftime(text, 32, "%Y-%m-%dT%H:%M:%SZ", &tm) == 0)
        text[0] = '\0';
}

/* The holder of a certificate, according to its names. */
struct holder {
    char identity[CLUSTER_IDENTITY_TEXT_SIZE]; /* empty if the certificate has no cluster identity */
    char node[CERTS_NODE_NAME_LENGTH_MAX + 1]; /* empty if the certificate names no node */
    int64_t revoked_s;                         /* 0 if the certificate is not revoked */
};

static void find_holder(const struct listing *listing, X509 *cert, struct holder *holder)
{
    struct tls_peer_names *names;

    *holder = (struct holder){.revoked_s = 0};
    if (tls_peer_names_new(cert, &names, NULL) != Q_OK)
        return;
    cluster_identity_text(&names->cluster, holder->identity);
    snprintf(holder->node, sizeof(holder->node), "%s", names->node);
    if (listing->revoked != NULL)
        holder->revoked_s = revoked_when(listing->revoked, names) / 1000;
    tls_peer_names_free(names);
}

static const char *state_text(const struct listing *listing, const struct holder *holder, time_t after)
{
    if (holder->revoked_s != 0)
        return "revoked";
    return after <= (time_t)listing->now ? "expired" : "valid";
}

static void add_json(struct listing *listing, const char *role, X509 *cert, const char *name,
                     const char *serial, const struct holder *holder)
{
    char revoked[32] = "", digest[FINGERPRINT_SIZE], by[FINGERPRINT_SIZE], issuer[NAME_SIZE], from[32],
         until[32];
    time_t after = tls_time(X509_get0_notAfter(cert));
    json_t *object = json_object();

    fingerprint(cert, digest);
    issuer_fingerprint(listing, cert, by);
    tls_name_field(X509_get_issuer_name(cert), NID_commonName, issuer, sizeof(issuer));
    iso_time(tls_time(X509_get0_notBefore(cert)), from);
    iso_time(after, until);
    if (holder->revoked_s != 0)
        iso_time((time_t)holder->revoked_s, revoked);
    q_json_set_text(&object, "role", role);
    q_json_set_text(&object, "name", name);
    q_json_set_text_or_null(&object, "node", holder->node);
    q_json_set_text(&object, "serial", serial);
    q_json_set_text(&object, "issuer", issuer);
    q_json_set_text(&object, "not_before", from);
    q_json_set_text(&object, "not_after", until);
    q_json_set_integer(&object, "days_left", expiry_days_left(after, (time_t)listing->now));
    q_json_set_text(&object, "sha256", digest);
    q_json_set_text_or_null(&object, "issuer_sha256", by);
    q_json_set_text_or_null(&object, "identity", holder->identity);
    q_json_set_text(&object, "state", state_text(listing, holder, after));
    q_json_set_text_or_null(&object, "revoked", revoked);
    json_array_append_new(listing->array, object);
}

static const char *or_dash(const char *text)
{
    return text[0] != '\0' ? text : "-";
}

void listing_add(struct listing *listing, const char *role, X509 *cert)
{
    char name[NAME_SIZE], serial[160], validity[EXPIRY_TEXT_SIZE + 64] = "revoked ";
    struct holder holder;

    if (cert == NULL)
        return;
    tls_name_field(X509_get_subject_name(cert), NID_commonName, name, sizeof(name));
    serial_text(cert, serial, sizeof(serial));
    find_holder(listing, cert, &holder);
    if (listing->array != NULL) {
        add_json(listing, role, cert, name, serial, &holder);
        return;
    }
    if (!listing->any)
        printf("%-19s %-10s %-24s %-8s %-16s %s\n", "Serial", "For", "Name", "Identity", "Node", "Valid");
    listing->any = true;
    if (holder.revoked_s != 0)
        iso_time((time_t)holder.revoked_s, validity + strlen(validity));
    else
        expiry_text(tls_time(X509_get0_notBefore(cert)), tls_time(X509_get0_notAfter(cert)),
                    (time_t)listing->now, validity, sizeof(validity));
    printf("%-19s %-10s %-24s %-8.8s %-16s %s\n", serial, role, name, or_dash(holder.identity),
           or_dash(holder.node), validity);
}

/* ---- invitations --------------------------------------------------------------------------------------- */

static const char *invitation_text(const struct invitation *invitation, int64_t now)
{
    if (invitation->used_s != 0)
        return "used";
    return now >= invitation->expires_s ? "expired" : "open";
}

static void add_invitation_json(struct listing *listing, const struct invitation *invitation,
                                const char *identity)
{
    char created[32], expires[32], used[32] = "";
    json_t *object = json_object();

    iso_time((time_t)(invitation->created_ms / 1000), created);
    iso_time((time_t)invitation->expires_s, expires);
    if (invitation->used_s != 0)
        iso_time((time_t)invitation->used_s, used);
    q_json_set_text(&object, "role", "invitation");
    q_json_set_text(&object, "name", invitation->cluster);
    q_json_set_text_or_null(&object, "node", invitation->node);
    q_json_set_text(&object, "state", invitation_text(invitation, listing->now));
    q_json_set_text(&object, "created", created);
    q_json_set_text(&object, "expires", expires);
    q_json_set_text_or_null(&object, "identity", identity);
    q_json_set_text_or_null(&object, "used", used);
    q_json_set_text_or_null(&object, "used_from", invitation->used_from);
    json_array_append_new(listing->array, object);
}

void listing_add_invitation(struct listing *listing, const struct invitation *invitation)
{
    char identity[CLUSTER_IDENTITY_TEXT_SIZE], at[32];
    bool used = invitation->used_s != 0;

    cluster_identity_text(&invitation->identity, identity);
    if (listing->array != NULL) {
        add_invitation_json(listing, invitation, identity);
        return;
    }
    if (!listing->any_invitation)
        printf("\nCodes\n%-24s %-8s %-16s %-8s %s\n", "Name", "Identity", "Node", "State", "When");
    listing->any_invitation = true;
    iso_time((time_t)(used ? invitation->used_s : invitation->expires_s), at);
    printf("%-24s %-8.8s %-16s %-8s %s%s%s\n", invitation->cluster, or_dash(identity),
           or_dash(invitation->node), invitation_text(invitation, listing->now), at, used ? " from " : "",
           invitation->used_from);
}

bool listing_end(struct listing *listing)
{
    bool is_complete = listing->array == NULL || q_json_print(listing->array, JSON_INDENT(2));

    listing->array = NULL;
    return is_complete && fflush(stdout) == 0 && !ferror(stdout);
}
