/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests whether the arbiter accepts this node's certificate. It connects, sends PREINIT, starts TLS, and
 * waits briefly for a refusal. It never sends INIT, so it does not disturb a device that is running on the
 * node. Blocks for a few seconds at most.
 */
#ifndef QUORATE_CERTS_CONNECT_TEST_H
#define QUORATE_CERTS_CONNECT_TEST_H

#include <stdint.h>
#include <time.h>

#include "certs/failure.h"
#include "certs/store/place.h"
#include "common/base/obstacle.h"
#include "common/tls/credentials.h"

#define CONNECT_TEST_ID_SIZE 32

/* The steps of the test, in order. */
enum connect_test_step {
    CONNECT_TEST_CONNECT,   /* resolving the name, and opening the TCP connection */
    CONNECT_TEST_GREETING,  /* the arbiter's answer to PREINIT */
    CONNECT_TEST_HANDSHAKE, /* TLS, and the arbiter's certificate */
    CONNECT_TEST_ACCEPTED   /* waiting to see whether the arbiter refuses our certificate */
};

struct connect_test_result {
    /* The last step that was tried. A successful test with TLS ends at CONNECT_TEST_ACCEPTED. */
    enum connect_test_step step;
    enum obstacle obstacle; /* why the test has failed; meaningless after success */
    time_t arbiter_not_after;
    /* An arbiter has answered PREINIT. */
    bool has_greeted;
    /* The FIELDS of the answer to PREINIT (wire.h), which identify the arbiter. Upstream's sends none. */
    char arbiter_id[CONNECT_TEST_ID_SIZE];
};

struct connect_test_params {
    const struct certs_place *place; /* a node's store */
    const char *cluster_name;
    const char *host;
    uint16_t port;
    bool is_brief;    /* wait only briefly for a refusal, at the risk of missing it */
    bool without_tls; /* quorum.device.net.tls is off: the test ends with the greeting */
};

/* Connects as a device would. On failure, `why` says what went wrong in result->step, and what to do. */
enum q_err connect_test_run(const struct connect_test_params *params, struct connect_test_result *result,
                            struct q_failure *why);

/*
 * Loads a node's certificate as its device does, even if it has expired. Release *out with
 * tls_credentials_unref().
 */
enum q_err connect_test_credentials(const struct certs_place *place, struct tls_credentials **out,
                                    struct q_failure *why);

#endif
