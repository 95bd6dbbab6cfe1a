# SPDX-License-Identifier: BSD-3-Clause
# Golden traces. The programs report in TAP. Add one with:
#   TRACE_TESTS += tests/trace/trace_X
#   tests_trace_trace_X_SOURCES = tests/trace/trace_X.c
#   tests_trace_trace_X_LDADD = libqnetd_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

TRACE_TESTS += tests/trace/run_trace
tests_trace_run_trace_SOURCES = \
	qnetd/server/history.c \
	tests/trace/commands.c \
	tests/trace/devices.c \
	tests/trace/disks.c \
	tests/trace/run_trace.c \
	tests/trace/script.c \
	tests/trace/words.c \
	tests/trace/world.c
tests_trace_run_trace_LDADD = libqnetd_logic.a $(SHELL_LIBS)
