/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/revoked.h"

#include <stdlib.h>

#include "certs/logic/serial.h"
#include "certs/store/directory.h"
#include "certs/store/place.h"

enum q_err revoked_read_existing(const char *dir, struct revocations *out, struct q_failure *why)
{
    struct certs_directory directory;
    char path[CERTS_PATH_SIZE];
    struct q_buf bytes = {0};
    enum q_err err = certs_directory_open(&directory, dir, CERTS_READ, NULL, why);

    *out = (struct revocations){0};
    if (err == Q_OK)
        err = certs_directory_read(&directory, CERTS_REVOKED, &bytes, why);
    certs_directory_close(&directory);
    if (err == Q_OK) {
        err = revocations_decode(q_buf_bytes(&bytes), bytes.size, out);
        if (err != Q_OK)
            q_fail(
                why, err,
                "The list of revoked certificates, %s, cannot be read: %s. Restore it from a backup. "
                "Without one, remove it, repeat every quorate revoke, and then restart the arbiter. A node "
                "that has taken over a revoked name then needs a new invitation.",
                certs_path(dir, CERTS_REVOKED, path), q_err_text(err));
    }
    q_buf_fini(&bytes);
    return err;
}

enum q_err revoked_read(const char *dir, struct revocations *out, struct q_failure *why)
{
    enum q_err err = revoked_read_existing(dir, out, why);

    return err == Q_ERR_NOT_FOUND ? Q_OK : err;
}

bool revoked_covers(const struct revocation *revocation, const struct tls_peer_names *peer)
{
    struct revocation_subject subject = {
        .node = peer->node, .identity = peer->cluster, .made_ms = certs_serial_made_ms(peer->serial)};

    /*
     * A certificate with serial 0 is never covered. That value stands for an oversized serial number from an
     * external CA, which contains no time of issue.
     */
    for (size_t i = 0; peer->serial != 0 && i < peer->count; i++) {
        subject.cluster = peer->names[i];
        if (revocation_covers(revocation, &subject))
            return true;
    }
    return false;
}

int64_t revoked_when(const struct revocations *list, const struct tls_peer_names *peer)
{
    for (size_t i = 0; i < list->count; i++) {
        if (revoked_covers(&list->items[i], peer))
            return list->items[i].until_ms;
    }
    return 0;
}
