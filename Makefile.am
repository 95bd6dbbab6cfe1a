# SPDX-License-Identifier: BSD-3-Clause
# One non-recursive makefile. Each directory lists its own files in a local.mk that is included below;
# how to add a source or a test is said at the top of each of those.

ACLOCAL_AMFLAGS = -I m4

# config.h comes first in every file without anybody having to remember it.
AM_CPPFLAGS = -include config.h -I$(top_srcdir) $(Q_CPPFLAGS) \
	-DQ_SYSCONFDIR='"$(sysconfdir)"' \
	-DQ_CONFDIR='"$(sysconfdir)/corosync"' \
	-DQ_RUNDIR='"$(runstatedir)"' \
	-DQ_STATEDIR='"$(localstatedir)/lib"' \
	-DQ_BINDIR='"$(bindir)"' \
	-DQ_LIBEXECDIR='"$(libexecdir)"'
AM_CFLAGS = $(Q_CFLAGS) $(LIBQB_CFLAGS) $(OPENSSL_CFLAGS) $(NSS_CFLAGS) $(JANSSON_CFLAGS) $(COROSYNC_CFLAGS) \
	$(SYSTEMD_CFLAGS) $(KNET_CFLAGS) $(MICROHTTPD_CFLAGS) $(CURL_CFLAGS) $(CMOCKA_CFLAGS)
AM_LDFLAGS = $(Q_LDFLAGS)

# The compiler writes down which headers an object was made from. (Automake's own way starts three processes for each object at configure.)
AM_CPPFLAGS += -MMD -MP
# `make static` has builds of its own below static/, and upstream/ and guest/ hold unpacked packages.
-include $(shell find . \( -path './static/*' -o -path ./upstream -o -path ./guest \) -type d -prune -o -name '*.d' -type f -print)
clean-local:
	find . -name '*.d' -type f ! -path './upstream/*' ! -path './guest/*' -delete

# Optimising the tests' own code takes far longer than running it.
tests/unit/%.o tests/trace/%.o tests/fuzz/%.o: CFLAGS += -O0 -U_FORTIFY_SOURCE
# Exhaustive tests call this millions of times.
tests/unit/qnetd/split.o: CFLAGS += -O1
# UBSan is for our programs' code; in the simulators' own it doubles the time to compile and to run.
tests/sim/%.o: CFLAGS += -fno-sanitize=undefined

# What the fragments append to.
bin_PROGRAMS =
sbin_PROGRAMS =
bin_SCRIPTS =
noinst_LIBRARIES =
noinst_PROGRAMS =
check_PROGRAMS =
CLEANFILES =
man_MANS =

# What to link: the libraries from the top of the dependency order to its bottom.
PURE_LIBS = libwire.a libcommon.a
SHELL_LIBS = libshell.a $(PURE_LIBS) \
	$(LIBQB_LIBS) $(OPENSSL_LIBS) $(NSS_LIBS) $(JANSSON_LIBS) $(SYSTEMD_LIBS)
CORE_LIBS = libcore.a libcore_logic.a $(SHELL_LIBS) $(KNET_LIBS)

# Test programs and scripts by suite, filled by the fragments; tests/run.py runs them.
UNIT_TESTS =
TRACE_TESTS =
SIM_TESTS =
FUZZERS =
PROGRAM_TESTS =
INTEGRATION_TESTS =
LINT_TESTS =
SIM_BINARIES =

include common/local.mk
include qnetd/local.mk
if BUILD_DEVICE
include qdevice/local.mk
endif
if BUILD_CORE
include core/local.mk
include core/tools/local.mk
endif
include certs/local.mk
include certs/x509/local.mk
include certs/store/local.mk
include certs/tools/local.mk
include certs/enrol/local.mk
if BUILD_QUORATE
include quorate/local.mk
endif
if STATIC
include static/local.mk
endif
include init/local.mk
include docs/local.mk
include tests/unit/local.mk
include tests/trace/local.mk
include tests/fuzz/local.mk
include tests/lint/local.mk
# These run whole clusters.
if BUILD_EVERYTHING
include tests/sim/local.mk
include tests/integration/local.mk
include tests/bench/local.mk
else
CLUSTER_SKIP = the simulators and the scenarios need core, device and etcd support
endif

# -- running the tests ----------------------------------------------------------------------------
# tests.list is what tests/run.py reads: lines of suite, path (in the build or
# the source tree) and, if it cannot be run, why.
# `make check` runs the same tests as in GNUmakefile, and skips those that need root or upstream's daemons if it lacks them.
# SUITES="unit sim" chooses.
tests.list: Makefile
	$(AM_V_GEN){ \
	for t in $(UNIT_TESTS); do echo "unit $$t $(CMOCKA_SKIP)"; done; \
	for t in $(TRACE_TESTS); do echo "trace $$t $(CMOCKA_SKIP)"; done; \
	for t in $(SIM_TESTS); do echo "sim $$t"; done; \
	for t in $(FUZZERS); do echo "fuzz $$t"; done; \
	for t in $(PROGRAM_TESTS); do echo "program $$t"; done; \
	for t in $(INTEGRATION_TESTS); do echo "integration $$t"; done; \
	for t in $(LINT_TESTS); do echo "lint $$t"; done; \
	test -z "$(CLUSTER_SKIP)" || echo "integration tests/integration/run.py $(CLUSTER_SKIP)"; \
	} > $@.tmp && mv $@.tmp $@
CLEANFILES += tests.list

if HAVE_CMOCKA
CMOCKA_SKIP =
check_PROGRAMS += $(UNIT_TESTS) $(TRACE_BINARIES)
else
CMOCKA_SKIP = cmocka was not found by configure
endif
check_PROGRAMS += $(SIM_BINARIES) $(FUZZERS)

check-build: all-am $(check_PROGRAMS) tests.list
check-local: check-build
	$(PYTHON3) $(top_srcdir)/tests/run.py --set check $(if $(SUITES),--suites "$(SUITES)") .
.PHONY: bench-build check-build install-core-tools uninstall-core-tools

# -- distribution ---------------------------------------------------------------------------------
# The tarball has every source file, whichever parts are enabled, and nothing that was built.
dist-hook:
	Q_SRC='$(abs_srcdir)' $(PYTHON3) -B $(srcdir)/tests/lint/tree.py >$(distdir).list
	tar -C $(srcdir) -cf - -T - <$(distdir).list | tar -C $(distdir) -xf -
	rm $(distdir).list
	$(srcdir)/.ci/commit >$(distdir)/.commit
AM_DISTCHECK_CONFIGURE_FLAGS = \
	--with-systemdsystemunitdir='$${prefix}/lib/systemd/system' \
	--with-sysusersdir='$${prefix}/lib/sysusers.d'
