# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of quorate/. tests/unit/local.mk says how to add one.

UNIT_TESTS += tests/unit/quorate/test_quorate
tests_unit_quorate_test_quorate_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_serve
tests_unit_quorate_test_serve_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_redact
tests_unit_quorate_test_redact_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_events
tests_unit_quorate_test_events_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_findings
tests_unit_quorate_test_findings_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_outlook
tests_unit_quorate_test_outlook_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_conf_edit
tests_unit_quorate_test_conf_edit_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_rollout
tests_unit_quorate_test_rollout_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_sbd
tests_unit_quorate_test_sbd_CPPFLAGS = $(AM_CPPFLAGS) -DSOURCE_DIR='"$(abs_top_srcdir)"'
tests_unit_quorate_test_sbd_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_target
tests_unit_quorate_test_target_LDADD = libquorate_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/quorate/test_services
tests_unit_quorate_test_services_LDADD = libquorate_logic.a $(SHELL_LIBS) $(CMOCKA_LIBS)
