# SPDX-License-Identifier: BSD-3-Clause
# The program behind test_cases.py.
check_PROGRAMS += tests/cases/run_case
tests_cases_run_case_SOURCES = quorate/json.c tests/cases/given.c tests/cases/run_case.c
tests_cases_run_case_LDADD = libquorate_logic.a $(CERTS_LIBS)
