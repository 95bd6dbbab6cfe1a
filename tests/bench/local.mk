# SPDX-License-Identifier: BSD-3-Clause
# Benchmarks. A compiled helper is listed with:  BENCH_BINARIES += tests/bench/X  (and its _SOURCES);
# `make bench` of GNUmakefile builds these and runs tests/bench/run.py.

BENCH_BINARIES = tests/bench/bench-tls-reference

# The scenario hostile_rush uses these, too.
check_PROGRAMS += tests/bench/bench-credentials tests/bench/bench-load

# For ring.py; Debian's libcpg-dev is among the packages for tests.
BENCH_BINARIES += tests/bench/cpg_load
tests_bench_cpg_load_SOURCES = tests/bench/cpg_load.c
tests_bench_cpg_load_LDADD = -lcpg

tests_bench_bench_credentials_SOURCES = tests/bench/credentials.c
tests_bench_bench_credentials_LDADD = $(OPENSSL_LIBS)

tests_bench_bench_tls_reference_SOURCES = tests/bench/tls_reference.c
tests_bench_bench_tls_reference_LDADD = $(OPENSSL_LIBS)

tests_bench_bench_load_SOURCES = \
	tests/bench/device.c \
	tests/bench/fleet.c \
	tests/bench/load.c \
	tests/bench/phases.c \
	tests/bench/priority.c \
	tests/bench/process_usage.c \
	tests/bench/samples.c \
	tests/bench/tls_client.c \
	tests/bench/verdict.c
tests_bench_bench_load_LDADD = $(PURE_LIBS) $(OPENSSL_LIBS)

EXTRA_PROGRAMS = $(BENCH_BINARIES)
bench-build: all-am $(BENCH_BINARIES) tests/bench/bench-credentials tests/bench/bench-load
