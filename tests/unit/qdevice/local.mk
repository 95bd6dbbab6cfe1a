# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of qdevice/. tests/unit/local.mk says how to add one.

qdevice_tests = \
	tests/unit/qdevice/test_agent_extended \
	tests/unit/qdevice/test_agent_hostile \
	tests/unit/qdevice/test_agent_link \
	tests/unit/qdevice/test_agent_refused \
	tests/unit/qdevice/test_agent_reload \
	tests/unit/qdevice/test_agent_reports \
	tests/unit/qdevice/test_agent_rounds \
	tests/unit/qdevice/test_agent_state \
	tests/unit/qdevice/test_agent_status \
	tests/unit/qdevice/test_agent_vote \
	tests/unit/qdevice/test_agent_weight \
	tests/unit/qdevice/test_arbiter_link \
	tests/unit/qdevice/test_command_line \
	tests/unit/qdevice/test_confirm_off \
	tests/unit/qdevice/test_device_config \
	tests/unit/qdevice/test_election \
	tests/unit/qdevice/test_heuristics \
	tests/unit/qdevice/test_state_file \
	tests/unit/qdevice/test_supervisor \
	tests/unit/qdevice/test_voter \
	tests/unit/qdevice/test_voter_watch \
	tests/unit/qdevice/test_voting
UNIT_TESTS += $(qdevice_tests)
qdevice_test_libs = libunit.a libqdevice.a libqdevice_logic.a $(SHELL_LIBS) $(COROSYNC_LIBS)
$(qdevice_tests): LDADD = $(qdevice_test_libs) $(CMOCKA_LIBS)
$(qdevice_tests): $(filter %.a,$(qdevice_test_libs))

tests_unit_qdevice_test_agent_hostile_SOURCES = tests/unit/qdevice/test_agent_hostile.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_link_SOURCES = tests/unit/qdevice/test_agent_link.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_refused_SOURCES = tests/unit/qdevice/test_agent_refused.c \
	tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_reload_SOURCES = tests/unit/qdevice/test_agent_reload.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_reports_SOURCES = tests/unit/qdevice/test_agent_reports.c \
	tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_rounds_SOURCES = tests/unit/qdevice/test_agent_rounds.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_extended_SOURCES = tests/unit/qdevice/test_agent_extended.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_state_SOURCES = tests/unit/qdevice/test_agent_state.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_weight_SOURCES = tests/unit/qdevice/test_agent_weight.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_status_SOURCES = tests/unit/qdevice/test_agent_status.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_agent_vote_SOURCES = tests/unit/qdevice/test_agent_vote.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_confirm_off_SOURCES = tests/unit/qdevice/test_confirm_off.c tests/unit/qdevice/agent_driver.c
tests_unit_qdevice_test_election_SOURCES = tests/unit/qdevice/test_election.c tests/unit/qdevice/agent_driver.c \
	tests/unit/qdevice/agent_pair.c
tests_unit_qdevice_test_state_file_CPPFLAGS = $(SAMPLES_FLAGS)
