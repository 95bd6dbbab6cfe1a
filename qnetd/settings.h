/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's command line, including the advanced settings of -S. See corosync-qnetd(8), and for
 * upstream's options docs/spec/tools.md sections 6 and 7. main() fills them in once.
 */
#ifndef QUORATE_QNETD_SETTINGS_H
#define QUORATE_QNETD_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/daemon/daemon.h"
#include "common/tls/credentials.h"
#include "qnetd/logic/arbiter.h"

#define SETTINGS_NICKNAMES_MAX 16
#define SETTINGS_ETCD_MEMBERS_MAX 9
#define SETTINGS_ETCD_URL_SIZE 256

enum settings_family { SETTINGS_FAMILY_ANY = 0, SETTINGS_FAMILY_IPV4 = '4', SETTINGS_FAMILY_IPV6 = '6' };

struct settings {
    struct daemon_options daemon;  /* the options shared with the device */
    struct arbiter_settings logic; /* the options that affect decisions */
    struct tls_source_nss nss;     /* with the preferred nickname */
    /* The different values of cert_nickname, in their order. There are none by default. */
    const char *nicknames[SETTINGS_NICKNAMES_MAX];
    size_t nickname_count;
    struct tls_source_pem pem; /* if its paths are NULL, `nss` is used */

    /* Options with their own letters. */
    int family;                 /* enum settings_family */
    const char *listen_address; /* option -l; NULL for all addresses */
    uint64_t listen_port;       /* option -p */
    uint64_t clients_max;       /* option -m */

    /* Advanced settings (-S) that upstream has too. */
    uint64_t listen_backlog;
    uint64_t max_client_send_buffers;

    /* Advanced settings (-S) that only our arbiter has. */
    const char *state_dir;
    bool state_dir_is_default;
    const char *durable_dir;   /* for the records that survive a reboot */
    uint64_t max_handshakes;   /* TLS handshakes under way at once */
    bool enrolment;            /* nodes may enrol with a code */
    const char *enrol_program; /* the path of corosync-qnetd-enrol */

    /* Advanced settings (-S) for a group of arbiters. Texts are NULL unless they were given. */
    const char *etcd; /* URLs joined by '+'; NULL: a single arbiter */
    char etcd_members[SETTINGS_ETCD_MEMBERS_MAX][SETTINGS_ETCD_URL_SIZE]; /* the URLs in `etcd`, split up */
    size_t etcd_member_count;
    const char *etcd_prefix; /* has a default if etcd is given */
    const char *etcd_ca_file;
    const char *etcd_cert_file;
    const char *etcd_key_file;
    const char *etcd_user;
    const char *etcd_password_file;
};

/* Sets the defaults, then applies the command line. Errors, warnings and lifetime: see options_parse. */
enum q_err settings_parse(struct settings *settings, int argc, char **argv, struct q_failure *why);

#endif
