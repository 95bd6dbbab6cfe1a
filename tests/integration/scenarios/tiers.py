# SPDX-License-Identifier: BSD-3-Clause
"""Which scenarios run before `make check-all`.

NAME stands for a scenario with its first mix, and NAME[MIX] for another mix that it is meant for. Every file of
scenarios has at least one entry here; tests/test_harness.py checks that, and that all names exist.
"""

_CHECK = """
    setup_two_nodes backup_and_restore doctor_two_nodes certs_join_from_nothing
    two_ffsplit_lowest two_lms_highest[all_ours] four_ffsplit_lowest arbiter_killed_in_split_ffsplit
    swapped_in_split[our_arbiter] device_isolated_ours_ffsplit device_core_hung_ffsplit_2 core_life_opp_udpu
    hostile_truncated_messages readme_starts_an_arbiter_without_root errors_without_root_say_what_to_do
"""
"""The README's commands, and the main accidents. `make check` has to build and run these in four minutes."""

_CI = """
    chaos_ffsplit_2_1 heuristics_two_ffsplit favourite_killed_ffsplit favourite_isolated_lms[upstream_device]
    holder_loses_arbiter_in_split upstream_timing_on_request hung_core_of_holder killed_before_call_05
    two_ffsplit_highest[our_device] two_2nodelms_lowest four_lms_2 four_ffsplit_three_way keep_active_partition
    device_frozen_in_split restart_serves_the_old_holder_at_once frozen_arbiter relapse_repaired several_failover
    tools_crossed json_and_decisions tls_req_device_required both_families certificates_reloaded

    certs_check_of_a_new_node certs_clock_of_node_nss certs_command_lines certs_ours_for_upstream_daemons
    certs_pcs_calls certs_identity_upstream certs_pvecm certs_roll_over certs_bare_ca

    core_long_pause core_port_taken core_half_deaf_ooo_knet core_groups_opo_udpu core_process_name
    core_keys_take_effect core_log_phrases_ours core_options_two_node core_options_device_ffsplit core_pacemaker
    core_rolling_replacement core_reload_running_member core_life_opp_knet core_reload_token core_shutdown_votes
    core_signals_ours core_socket_ipc core_tool_errors core_tools_end_nodes_ours core_twins_knet
    core_watchdog_follows_token core_links_oop core_key_opo

    device_arbiter_restarted device_second_host_silent device_restarted_in_ring_change_ffsplit
    device_election_partition_ours device_extended_disk_kept_ffsplit device_extended_confirm_off
    device_heuristics_hang device_rides_out_stalls device_node_killed_ours device_mixed_upstream
    device_outage_reboot device_outage_failover device_outage_rejoin_split confirm_off_without_arbiter
    device_holder_loses_ours device_core_restarted_ours device_outage_winners_part device_outage_hand_over
    device_late_no_wakes_the_ring device_killed_upstream device_reload_tie_breaker device_first_ours device_voter_stopped device_tool_json device_wan_ours
    device_beside_every_write

    hostile_silent_crowd hostile_socket_memory hostile_init_overtakes_hangup hostile_no_descriptors_for_new_connections
    hostile_fairness_queue hostile_fairness_new_connections hostile_costly_hellos hostile_costly_certificates
    hostile_line hostile_key_updates hostile_arbiter_beside_quorate hostile_helpers_beside_quorate

    services_win_ffsplit_2 services_pacemaker proxmox_ha_guest_wins outage_without_primary
    proxmox_bound_guests stale_standby_is_not_promoted

    remedy_confirm_off data_dir_arbiter doctor_shared_networks events_brief_losses metrics_and_alerts
    report_without_secrets predict_quick_start remedy_tls_off serve_node setup_refusals quorate_in_a_terminal
    notify_test_message notify_both_nodes_die events_survive_fencing setup_read_only setup_leave_after_removal_proxmox
    setup_pending_edits setup_pending_key
    unhealthy_arbiter_moved_old_one_on unhealthy_without_arbiter_misspelt unhealthy_ca_deleted
    arbiter_misses_cluster enrol_second_cluster_of_one_name revoke_forget_and_log_take_names
"""

_SANITIZED = """
    hostile_plain_text_where_tls_is_required hostile_second_introduction hostile_duplicate_node_ids
    hostile_truncated_messages hostile_shortened_bodies hostile_corrupted_bytes hostile_lengths_and_unknown_types
    hostile_malformed_tlvs hostile_node_lists hostile_incomplete_sessions
    hostile_certificates hostile_bytes_behind_starttls hostile_not_a_handshake hostile_damaged_records
    hostile_other_cluster hostile_cluster_names hostile_half_closed_and_reset hostile_control_socket
    hostile_arbiter_answers_too_much hostile_arbiter_steers_no_terminal hostile_http
    certs_requests_refused certs_join_refused core_garbage_during_changes core_unreadable

    two_ffsplit_lowest[all_ours] arbiter_killed_in_split_ffsplit device_reload_heuristics core_life_opp_crypto
    setup_two_nodes
"""
"""Whatever feeds our programs bad input, and one ordinary run of each program."""

TIERS = {"check": _CHECK.split(), "ci": _CI.split(), "sanitized": _SANITIZED.split()}
"""By pytest mark."""

BUSY = """
    certs_* hostile_* core_group_* core_groups_?[op][op]_* core_options_* core_tools_* page_* setup_killed_* setup_failing_*
    device_starved device_reload_under_load* doctor_lossy_network services_probe_cost
""".split()
"""Patterns for the scenarios that keep a processor busy. Only a few of them run at a time (tests/conftest.py)."""
