/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Switches that each turn off one rule. A simulator turns off a rule and must then find a violation, which
 * shows that its checks work. The patches in this directory add the switches to copies of the logic, and
 * describe them. apply.py includes this header in every patched file.
 */
#ifndef QUORATE_TESTS_SIM_MUTATIONS_MUTATIONS_H
#define QUORATE_TESTS_SIM_MUTATIONS_MUTATIONS_H

#include <stdint.h>

enum {
    MUTATION_none,

    /* Selects a model of upstream's behaviour instead of turning off a rule. See upstream.patch. */
    MODEL_OF_UPSTREAM,

    /* These mutations are in qsim's models of the daemons' I/O and of etcd. */
    MUTATION_proof,         /* answers leave before a keep-alive has ruled out an eviction */
    MUTATION_overtaking,    /* a NACK overtakes an ACK that waits for a keep-alive */
    MUTATION_compare,       /* a record is written even if it has changed since it was read */
    MUTATION_unanswered,    /* a write without an answer is assumed to have failed */
    MUTATION_bare_forget,   /* a cluster is released by deleting its record unconditionally */
    MUTATION_former_stream, /* the device still reads from its previous connection */

    /* arbiter.patch */
    MUTATION_losers_first,
    MUTATION_lease_wait,
    MUTATION_persist_first,
    MUTATION_stable_view,
    MUTATION_size_beats_incumbent,
    MUTATION_vote_inherited,
    MUTATION_active_not_kept,
    MUTATION_score_ignored,
    MUTATION_quarantine,
    MUTATION_accounted,
    MUTATION_expiring_grants,
    MUTATION_living_owner,
    MUTATION_given_back,

    /* device.patch */
    MUTATION_lease_start,
    MUTATION_lease_end,
    MUTATION_echo_pacing,
    MUTATION_stale_ring,
    MUTATION_told_ring,
    MUTATION_hung_core,
    MUTATION_hung_vote,
    MUTATION_second_winner,
    MUTATION_kept_session,
    MUTATION_unclosed_attempt,
    MUTATION_unclosed_lookup,
    MUTATION_losers_stay,
    MUTATION_removed_address,

    /* ring.patch */
    MUTATION_backoff,
    MUTATION_begin_again,
    MUTATION_cohesion,
    MUTATION_consensus_wait,
    MUTATION_doomed_commit,
    MUTATION_doubt,
    MUTATION_feud,
    MUTATION_gone_silent,
    MUTATION_hostile_commit,
    MUTATION_hurry_members,
    MUTATION_late_accuser,
    MUTATION_late_survey,
    MUTATION_late_wait,
    MUTATION_make_way,
    MUTATION_order_gap,
    MUTATION_other_repeats,
    MUTATION_padded_reports,
    MUTATION_part_in_time,
    MUTATION_parting,
    MUTATION_deaf_timeout,
    MUTATION_quiet_upstream,
    MUTATION_receive_time,
    MUTATION_recovered,
    MUTATION_reminder,
    MUTATION_retreat,
    MUTATION_reunion,
    MUTATION_ring_claims,
    MUTATION_ring_room,
    MUTATION_same_attempt,
    MUTATION_take_turns,
    MUTATION_third_upstream,
    MUTATION_unreachable,
    MUTATION_unreported,
    MUTATION_withdrawal,

    /* quorum.patch */
    MUTATION_device_gone,
    MUTATION_new_nodes,
    MUTATION_odd_device,
    MUTATION_overdue_sync,
    MUTATION_shrink_wait,
    MUTATION_stale_poll,
    MUTATION_sync_barrier,

    /* without_arbiter.patch */
    MUTATION_not_recorded,
    MUTATION_short_grace,
    MUTATION_stale_record,
    MUTATION_agreed_with_one,
    MUTATION_without_agreement,
    MUTATION_reduced_unconfirmed,
    MUTATION_any_confirmation,
    MUTATION_not_renewed,
    MUTATION_not_relayed,
    MUTATION_overlap_waits,
    MUTATION_later_ring_ignored,
    MUTATION_partner_forgotten,
    MUTATION_instant_withdrawal,
    MUTATION_lease_survives_ring,
    MUTATION_lease_on_disk,
    MUTATION_promise_ignored,
    MUTATION_promise_in_memory,
    MUTATION_elected_early,
    MUTATION_keeps_own_election,
    MUTATION_any_promise,
    MUTATION_arbiter_ends_promise,

    /* stale.patch */
    MUTATION_no_growth,
    MUTATION_shrinks_at_once,
    MUTATION_never_shrinks,
    MUTATION_lease_before_record,
    MUTATION_old_ring_counts,
    MUTATION_no_handback,
    MUTATION_wait_needs_lease,
    MUTATION_late_handback,
    MUTATION_primary_hands_back,
    MUTATION_one_hands_back,

    /* record.patch */
    MUTATION_never_pruned,
    MUTATION_pruned_at_departure,
    MUTATION_pruned_before_withdrawal,
    MUTATION_pruned_before_extended_end,
};

/* The mutation that is switched on. Each simulator defines this variable. */
extern int mutation_active;

/* Is true while the rule is to be ignored. */
#define MUTATION(rule) (mutation_active == MUTATION_##rule)

/* For lease_on_disk: the end of the extended lease that the starting device held before. */
extern uint64_t mutation_lease_until_ms;

#define AS_UPSTREAM (mutation_active == MODEL_OF_UPSTREAM)

/* For order_gap: the message after `seq` is missing, but the one after that has arrived. */
#define MAY_SKIP_GAP(m, seq)                                                                                 \
    (MUTATION(order_gap) && (m)->state == TOTEM_OPERATIONAL && !(m)->waiting &&                              \
     store_get((m)->regular, (seq) + 2) != NULL)

#endif
