# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of qnetd/. tests/unit/local.mk says how to add one.

qnetd_tests = \
	tests/unit/qnetd/test_arbiter_samples \
	tests/unit/qnetd/test_connection_table \
	tests/unit/qnetd/test_decision_file \
	tests/unit/qnetd/test_defects \
	tests/unit/qnetd/test_delivery \
	tests/unit/qnetd/test_enrolment \
	tests/unit/qnetd/test_etcd_txn \
	tests/unit/qnetd/test_extended \
	tests/unit/qnetd/test_ffsplit \
	tests/unit/qnetd/test_grant_record \
	tests/unit/qnetd/test_identity \
	tests/unit/qnetd/test_init \
	tests/unit/qnetd/test_lease \
	tests/unit/qnetd/test_lms \
	tests/unit/qnetd/test_out_of_memory \
	tests/unit/qnetd/test_owner \
	tests/unit/qnetd/test_ranking \
	tests/unit/qnetd/test_refusals \
	tests/unit/qnetd/test_report \
	tests/unit/qnetd/test_restore \
	tests/unit/qnetd/test_revocation_watch \
	tests/unit/qnetd/test_roster \
	tests/unit/qnetd/test_session \
	tests/unit/qnetd/test_settings \
	tests/unit/qnetd/test_state_dir \
	tests/unit/qnetd/test_state_marker \
	tests/unit/qnetd/test_status_text \
	tests/unit/qnetd/test_work
UNIT_TESTS += $(qnetd_tests)
qnetd_test_libs = libunit.a libqnetd.a libqnetd_logic.a $(CERTS_LIBS)
$(qnetd_tests): LDADD = $(qnetd_test_libs) $(CMOCKA_LIBS)
$(qnetd_tests): $(filter %.a,$(qnetd_test_libs))

SPLIT = tests/unit/qnetd/split.c
ARBITER_DRIVER = tests/unit/qnetd/arbiter_driver.c
tests_unit_qnetd_test_arbiter_samples_CPPFLAGS = $(SAMPLES_FLAGS)
tests_unit_qnetd_test_defects_SOURCES = tests/unit/qnetd/test_defects.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_decision_file_SOURCES = tests/unit/qnetd/test_decision_file.c tests/unit/support/certs.c
tests_unit_qnetd_test_delivery_SOURCES = tests/unit/qnetd/test_delivery.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_extended_SOURCES = tests/unit/qnetd/test_extended.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_ffsplit_SOURCES = tests/unit/qnetd/test_ffsplit.c $(SPLIT)
tests_unit_qnetd_test_identity_SOURCES = tests/unit/qnetd/test_identity.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_init_SOURCES = tests/unit/qnetd/test_init.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_lms_SOURCES = tests/unit/qnetd/test_lms.c $(SPLIT)
tests_unit_qnetd_test_out_of_memory_SOURCES = tests/unit/qnetd/test_out_of_memory.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_out_of_memory_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
tests_unit_qnetd_test_owner_SOURCES = tests/unit/qnetd/test_owner.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_ranking_SOURCES = tests/unit/qnetd/test_ranking.c $(SPLIT)
tests_unit_qnetd_test_report_SOURCES = tests/unit/qnetd/test_report.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_restore_SOURCES = tests/unit/qnetd/test_restore.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_roster_SOURCES = tests/unit/qnetd/test_roster.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_session_SOURCES = tests/unit/qnetd/test_session.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_status_text_SOURCES = tests/unit/qnetd/test_status_text.c $(ARBITER_DRIVER)

check_LIBRARIES += libcounted.a
libcounted_a_SOURCES = $(libqnetd_logic_a_SOURCES) common/base/deadline_heap.c common/base/node_set.c
libcounted_a_CFLAGS = $(AM_CFLAGS) -fsanitize-coverage=trace-pc
$(filter qnetd/%,$(libcounted_a_OBJECTS)): CFLAGS += -O0 -U_FORTIFY_SOURCE
tests_unit_qnetd_test_work_SOURCES = tests/unit/qnetd/test_work.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_work_LDADD = libunit.a libcounted.a $(PURE_LIBS) $(CMOCKA_LIBS)
