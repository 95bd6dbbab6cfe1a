# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of certs/. tests/unit/local.mk says how to add one.

certs_tests = \
	tests/unit/certs/test_bare_ca \
	tests/unit/certs/test_certs_issue \
	tests/unit/certs/test_certs_logic \
	tests/unit/certs/test_certs_roll \
	tests/unit/certs/test_certs_store \
	tests/unit/certs/test_enrollee \
	tests/unit/certs/test_enrol \
	tests/unit/certs/test_key_options \
	tests/unit/certs/test_revocations
UNIT_TESTS += $(certs_tests)
certs_test_libs = libunit.a $(CERTS_LIBS)
$(certs_tests): LDADD = $(certs_test_libs) $(CMOCKA_LIBS)
$(certs_tests): $(filter %.a,$(certs_test_libs))

tests_unit_certs_test_bare_ca_SOURCES = tests/unit/certs/test_bare_ca.c $(TLS_TEST_SOURCES)
tests_unit_certs_test_certs_roll_SOURCES = tests/unit/certs/test_certs_roll.c $(TLS_TEST_SOURCES)
tests_unit_certs_test_certs_store_SOURCES = tests/unit/certs/test_certs_store.c tests/unit/support/certs.c
tests_unit_certs_test_enrol_SOURCES = tests/unit/certs/test_enrol.c tests/unit/support/certs.c
