# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of certs/. tests/unit/local.mk says how to add one.

UNIT_TESTS += tests/unit/certs/test_certs_issue
tests_unit_certs_test_certs_issue_LDADD = $(CERTS_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/certs/test_certs_logic
tests_unit_certs_test_certs_logic_LDADD = libcerts_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/certs/test_certs_roll
tests_unit_certs_test_certs_roll_SOURCES = tests/unit/certs/test_certs_roll.c $(TLS_TEST_SOURCES)
tests_unit_certs_test_certs_roll_LDADD = $(CERTS_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/certs/test_certs_store
tests_unit_certs_test_certs_store_SOURCES = tests/unit/certs/test_certs_store.c tests/unit/support/certs.c
tests_unit_certs_test_certs_store_LDADD = $(CERTS_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/certs/test_enrol
tests_unit_certs_test_enrol_SOURCES = tests/unit/certs/test_enrol.c tests/unit/support/certs.c
tests_unit_certs_test_enrol_LDADD = $(CERTS_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/certs/test_revocations
tests_unit_certs_test_revocations_LDADD = libcerts_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/certs/test_claim
tests_unit_certs_test_claim_SOURCES = tests/unit/certs/test_claim.c
tests_unit_certs_test_claim_LDADD = libcerts_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)
