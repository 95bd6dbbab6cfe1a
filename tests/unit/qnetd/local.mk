# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of qnetd/. tests/unit/local.mk says how to add one.

SPLIT = tests/unit/qnetd/split.c
ARBITER_DRIVER = tests/unit/qnetd/arbiter_driver.c

UNIT_TESTS += tests/unit/qnetd/test_connection_table
tests_unit_qnetd_test_connection_table_LDADD = libqnetd.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_defects
tests_unit_qnetd_test_defects_SOURCES = tests/unit/qnetd/test_defects.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_defects_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_delivery
tests_unit_qnetd_test_delivery_SOURCES = tests/unit/qnetd/test_delivery.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_delivery_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_enrolment
tests_unit_qnetd_test_enrolment_LDADD = libqnetd.a libqnetd_logic.a $(CERTS_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_etcd_txn
tests_unit_qnetd_test_etcd_txn_LDADD = libqnetd.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_extended
tests_unit_qnetd_test_extended_SOURCES = tests/unit/qnetd/test_extended.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_extended_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_ffsplit
tests_unit_qnetd_test_ffsplit_SOURCES = tests/unit/qnetd/test_ffsplit.c $(SPLIT)
tests_unit_qnetd_test_ffsplit_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_grant_record
tests_unit_qnetd_test_grant_record_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_identity
tests_unit_qnetd_test_identity_SOURCES = tests/unit/qnetd/test_identity.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_identity_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_init
tests_unit_qnetd_test_init_SOURCES = tests/unit/qnetd/test_init.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_init_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_lease
tests_unit_qnetd_test_lease_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_lms
tests_unit_qnetd_test_lms_SOURCES = tests/unit/qnetd/test_lms.c $(SPLIT)
tests_unit_qnetd_test_lms_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_owner
tests_unit_qnetd_test_owner_SOURCES = tests/unit/qnetd/test_owner.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_owner_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_ranking
tests_unit_qnetd_test_ranking_SOURCES = tests/unit/qnetd/test_ranking.c $(SPLIT)
tests_unit_qnetd_test_ranking_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_refusals
tests_unit_qnetd_test_refusals_LDADD = libqnetd.a $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_report
tests_unit_qnetd_test_report_SOURCES = tests/unit/qnetd/test_report.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_report_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_restore
tests_unit_qnetd_test_restore_SOURCES = tests/unit/qnetd/test_restore.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_restore_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_revocation_watch
tests_unit_qnetd_test_revocation_watch_LDADD = libqnetd.a libqnetd_logic.a $(CERTS_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_roster
tests_unit_qnetd_test_roster_SOURCES = tests/unit/qnetd/test_roster.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_roster_LDADD = libqnetd.a libqnetd_logic.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_session
tests_unit_qnetd_test_session_SOURCES = tests/unit/qnetd/test_session.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_session_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_settings
tests_unit_qnetd_test_settings_LDADD = libqnetd.a libqnetd_logic.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_state_dir
tests_unit_qnetd_test_state_dir_LDADD = libqnetd.a libqnetd_logic.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_state_marker
tests_unit_qnetd_test_state_marker_LDADD = libqnetd.a libqnetd_logic.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/qnetd/test_status_text
tests_unit_qnetd_test_status_text_SOURCES = tests/unit/qnetd/test_status_text.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_status_text_LDADD = libqnetd.a libqnetd_logic.a $(CERTS_LIBS) $(CMOCKA_LIBS)

check_LIBRARIES = libcounted.a
libcounted_a_SOURCES = $(libqnetd_logic_a_SOURCES) common/base/deadline_heap.c common/base/node_set.c
libcounted_a_CFLAGS = $(AM_CFLAGS) -fsanitize-coverage=trace-pc
qnetd/logic/libcounted_a-%.o: CFLAGS += -O0 -U_FORTIFY_SOURCE
UNIT_TESTS += tests/unit/qnetd/test_work
tests_unit_qnetd_test_work_SOURCES = tests/unit/qnetd/test_work.c $(ARBITER_DRIVER)
tests_unit_qnetd_test_work_LDADD = libcounted.a $(PURE_LIBS) $(CMOCKA_LIBS)
