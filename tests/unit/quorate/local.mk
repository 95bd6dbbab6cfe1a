# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of quorate/. tests/unit/local.mk says how to add one.

quorate_tests = \
	tests/unit/quorate/test_backlog \
	tests/unit/quorate/test_conf_edit \
	tests/unit/quorate/test_events \
	tests/unit/quorate/test_findings \
	tests/unit/quorate/test_outlook \
	tests/unit/quorate/test_queue \
	tests/unit/quorate/test_quorate \
	tests/unit/quorate/test_quorate_samples \
	tests/unit/quorate/test_redact \
	tests/unit/quorate/test_rollout \
	tests/unit/quorate/test_sbd \
	tests/unit/quorate/test_serve \
	tests/unit/quorate/test_services \
	tests/unit/quorate/test_target
if BUILD_NODE
quorate_tests += tests/unit/quorate/test_votes
endif
UNIT_TESTS += $(quorate_tests)
quorate_test_libs = libunit.a libquorate_logic.a $(SHELL_LIBS) $(CURL_LIBS)
$(quorate_tests): LDADD = $(quorate_test_libs) $(CMOCKA_LIBS)
$(quorate_tests): $(filter %.a,$(quorate_test_libs))

tests_unit_quorate_test_sbd_CPPFLAGS = $(AM_CPPFLAGS) -DSOURCE_DIR='"$(abs_top_srcdir)"'
tests_unit_quorate_test_outlook_CPPFLAGS = $(tests_unit_quorate_test_sbd_CPPFLAGS)
tests_unit_quorate_test_queue_SOURCES = tests/unit/quorate/test_queue.c quorate/notify/notice_file.c \
	quorate/notify/queue.c
tests_unit_quorate_test_queue_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=fsync
tests_unit_quorate_test_quorate_samples_SOURCES = tests/unit/quorate/test_quorate_samples.c \
	quorate/notify/notice_file.c
tests_unit_quorate_test_quorate_samples_CPPFLAGS = $(SAMPLES_FLAGS)
tests_unit_quorate_test_votes_SOURCES = tests/unit/quorate/test_votes.c quorate/gather/votes.c
