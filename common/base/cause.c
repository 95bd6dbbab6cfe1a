/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/cause.h"

#include <stdio.h>

const char *const cause_vote_names[VOTE_OTHER] = {
    [VOTE_GRANTED] = "granted",
    [VOTE_ON_LEASE] = "on_lease",
    [VOTE_ELECTED] = "elected",
    [VOTE_FORCED] = "forced",
    [VOTE_REFUSED] = "refused",
    [VOTE_WITHHELD] = "withheld",
    [VOTE_UNDECIDED] = "undecided",
    [VOTE_MINORITY] = "minority",
    [VOTE_UNREACHABLE] = "unreachable",
    [VOTE_DENIED] = "denied",
    [VOTE_PROMISED] = "promised",
    [VOTE_PROMISED_TO_MEMBER] = "promised_to_member",
    [VOTE_PROMISED_EARLIER] = "promised_earlier",
    [VOTE_NO_RING] = "no_ring",
    [VOTE_NEW_RING] = "new_ring",
    [VOTE_COROSYNC_HUNG] = "corosync_hung",
    [VOTE_NOT_REGISTERED] = "not_registered",
    [VOTE_NOT_ACCEPTED] = "not_accepted",
    [VOTE_ZERO_VOTES] = "zero_votes",
    [VOTE_STOPPED] = "stopped",
};

const char *const cause_wait_names[WAIT_OTHER] = {
    [WAIT_EXTENDED_LEASE] = "extended_lease",
    [WAIT_NO_RECORD] = "no_record",
    [WAIT_STALE] = "stale",
    [WAIT_OTHER_VOTE] = "other_vote",
    [WAIT_GRACE_PERIOD] = "grace_period",
    [WAIT_ARRIVAL] = "arrival",
    [WAIT_REPORTS] = "reports",
    [WAIT_HEURISTICS] = "heuristics",
    [WAIT_DISK] = "disk",
};

const char *const cause_rule_names[RULE_OTHER] = {
    [RULE_MAJORITY] = "majority",     [RULE_NO_RIVAL] = "no_rival",
    [RULE_RAN_LAST] = "ran_last",     [RULE_HELD_BEFORE] = "held_before",
    [RULE_SCORE] = "score",           [RULE_MORE_CONNECTED] = "more_connected",
    [RULE_SERVICES] = "services",     [RULE_AVAILABLE] = "available",
    [RULE_LOWEST_ID] = "lowest_id",   [RULE_HIGHEST_ID] = "highest_id",
    [RULE_NAMED_NODE] = "named_node", [RULE_DISPUTED] = "disputed",
    [RULE_NO_HALF] = "no_half",       [RULE_PROMISED] = "promised",
    [RULE_INCUMBENT] = "incumbent",   [RULE_SEVERAL] = "several",
};

const char *const cause_decided_names[DECIDED_OTHER] = {
    [DECIDED_LEASE] = "lease",
    [DECIDED_LEASE_ENDED] = "lease_ended",
    [DECIDED_REMOVED] = "removed",
    [DECIDED_CONFIRMED_OFF] = "confirmed_off",
    [DECIDED_NACK_AGAIN] = "nack_again",
    [DECIDED_WAIT_OVER] = "wait_over",
    [DECIDED_CONNECTED] = "connected",
    [DECIDED_STOPPED] = "stopped",
    [DECIDED_DISCONNECTED] = "disconnected",
    [DECIDED_LOST] = "lost",
};

/*
 * Returns the index in `names` of the key's value. Returns 0 if the line lacks the key, and `other` if the
 * value is not in `names`.
 */
static int read_code(const char *line, const char *key, const char *const *names, int other)
{
    if (fields_find(line, key) == NULL)
        return 0;
    for (int code = 1; code < other; code++) {
        if (fields_is(line, key, names[code]))
            return code;
    }
    return other;
}

struct cause cause_read(const char *line)
{
    struct cause cause = {0};

    snprintf(cause.line, sizeof(cause.line), "%s", line);
    cause.vote = read_code(cause.line, "vote", cause_vote_names, VOTE_OTHER);
    cause.wait = read_code(cause.line, "wait", cause_wait_names, WAIT_OTHER);
    cause.rule = read_code(cause.line, "rule", cause_rule_names, RULE_OTHER);
    cause.decided = read_code(cause.line, "decided", cause_decided_names, DECIDED_OTHER);
    return cause;
}
