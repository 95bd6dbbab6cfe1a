/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/condition_code.h"

#include <string.h>

static const char *const names[CONDITION_CODE_COUNT] = {
    [CONDITION_NONE] = "",
    [CONDITION_ARBITER_CONNECTION] = "arbiter_connection",
    [CONDITION_CA_EXPIRY] = "ca_expiry",
    [CONDITION_CERTIFICATE_EXPIRY] = "certificate_expiry",
    [CONDITION_CERTIFICATE_STORE] = "certificate_store",
    [CONDITION_CERTIFICATES_OPTIONAL] = "certificates_optional",
    [CONDITION_CERTIFICATES_UNUSABLE] = "certificates_unusable",
    [CONDITION_CLIENTS_REFUSED] = "clients_refused",
    [CONDITION_CLOCK_BEHIND] = "clock_behind",
    [CONDITION_CONFIG_ADVICE] = "config_advice",
    [CONDITION_CONFIG_IGNORED] = "config_ignored",
    [CONDITION_CONFIG_REJECTED] = "config_rejected",
    [CONDITION_COROSYNC_CONNECTION] = "corosync_connection",
    [CONDITION_COROSYNC_HUNG] = "corosync_hung",
    [CONDITION_COROSYNC_STATE_DIR] = "corosync_state_dir",
    [CONDITION_DISK_STALLED] = "disk_stalled",
    [CONDITION_DISK_UNWRITABLE] = "disk_unwritable",
    [CONDITION_DSCP_IGNORED] = "dscp_ignored",
    [CONDITION_DUPLICATE_NODE] = "duplicate_node",
    [CONDITION_ENROLMENT] = "enrolment",
    [CONDITION_ETCD] = "etcd",
    [CONDITION_ETCD_WITHOUT_TLS] = "etcd_without_tls",
    [CONDITION_EXPECTED_VOTES_NOT_STORED] = "expected_votes_not_stored",
    [CONDITION_GRACE_PERIOD] = "grace_period",
    [CONDITION_GROUP] = "group",
    [CONDITION_GROUP_PROCESS] = "group_process",
    [CONDITION_HEURISTICS] = "heuristics",
    [CONDITION_INTERFACE] = "interface",
    [CONDITION_LEASE_TOO_LONG] = "lease_too_long",
    [CONDITION_LINK_LEFT_OUT] = "link_left_out",
    [CONDITION_LOG_FILE] = "log_file",
    [CONDITION_NAME_TAKEN] = "name_taken",
    [CONDITION_NOT_REGISTERED] = "not_registered",
    [CONDITION_OPTIONS_IGNORED] = "options_ignored",
    [CONDITION_OUT_OF_RESOURCES] = "out_of_resources",
    [CONDITION_RECORDS_LOST] = "records_lost",
    [CONDITION_REMOVED_NODE] = "removed_node",
    [CONDITION_REVOCATIONS_UNREADABLE] = "revocations_unreadable",
    [CONDITION_REVOCATIONS_UNWATCHED] = "revocations_unwatched",
    [CONDITION_SERVICES_PROBE] = "services_probe",
    [CONDITION_SETTINGS_DIFFER] = "settings_differ",
    [CONDITION_STALE_RULE] = "stale_rule",
    [CONDITION_STATE_DIR] = "state_dir",
    [CONDITION_STATE_FILE] = "state_file",
    [CONDITION_TLS_OFF] = "tls_off",
    [CONDITION_TLS_OPTIONAL] = "tls_optional",
    [CONDITION_UNEQUAL_VOTES] = "unequal_votes",
    [CONDITION_UPSTREAM_LEASE] = "upstream_lease",
    [CONDITION_VOTE_FORCED] = "vote_forced",
    [CONDITION_VOTE_TOO_LATE] = "vote_too_late",
    [CONDITION_VOTER] = "voter",
};

const char *condition_code_name(enum condition_code code)
{
    return names[code];
}

enum condition_code condition_code_parse(const char *name)
{
    for (enum condition_code code = 0; code < CONDITION_CODE_COUNT; code++) {
        if (strcmp(names[code], name) == 0)
            return code;
    }
    return CONDITION_NONE;
}
