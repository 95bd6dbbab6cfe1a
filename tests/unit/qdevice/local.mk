# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of qdevice/. tests/unit/local.mk says how to add one.

UNIT_TESTS += tests/unit/qdevice/test_agent_hostile
tests_unit_qdevice_test_agent_hostile_SOURCES = tests/unit/qdevice/test_agent_hostile.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_hostile_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_agent_link
tests_unit_qdevice_test_agent_link_SOURCES = tests/unit/qdevice/test_agent_link.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_link_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_agent_extended
tests_unit_qdevice_test_agent_extended_SOURCES = tests/unit/qdevice/test_agent_extended.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_extended_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_agent_state
tests_unit_qdevice_test_agent_state_SOURCES = tests/unit/qdevice/test_agent_state.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_state_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_agent_weight
tests_unit_qdevice_test_agent_weight_SOURCES = tests/unit/qdevice/test_agent_weight.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_weight_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_agent_status
tests_unit_qdevice_test_agent_status_SOURCES = tests/unit/qdevice/test_agent_status.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_status_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_agent_vote
tests_unit_qdevice_test_agent_vote_SOURCES = tests/unit/qdevice/test_agent_vote.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_vote_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_arbiter_link
tests_unit_qdevice_test_arbiter_link_LDADD = libqdevice.a libqdevice_logic.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_command_line
tests_unit_qdevice_test_command_line_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_confirm_off
tests_unit_qdevice_test_confirm_off_SOURCES = tests/unit/qdevice/test_confirm_off.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_confirm_off_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_device_config
tests_unit_qdevice_test_device_config_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_election
tests_unit_qdevice_test_election_SOURCES = tests/unit/qdevice/test_election.c tests/unit/qdevice/agent_driver.c \
	tests/unit/qdevice/agent_pair.c
tests_unit_qdevice_test_election_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_heuristics
tests_unit_qdevice_test_heuristics_LDADD = libqdevice.a libqdevice_logic.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_state_file
tests_unit_qdevice_test_state_file_LDADD = libqdevice.a libqdevice_logic.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_supervisor
tests_unit_qdevice_test_supervisor_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_voter
tests_unit_qdevice_test_voter_LDADD = libqdevice.a libqdevice_logic.a $(SHELL_LIBS) $(COROSYNC_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_voter_watch
tests_unit_qdevice_test_voter_watch_LDADD = libqdevice.a libqdevice_logic.a $(SHELL_LIBS) $(COROSYNC_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qdevice/test_voting
tests_unit_qdevice_test_voting_LDADD = libqdevice_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)
