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
	-DQ_DOCDIR='"$(docdir)"' \
	-DQ_BINDIR='"$(bindir)"' \
	-DQ_LIBEXECDIR='"$(libexecdir)"'
AM_CFLAGS = $(Q_CFLAGS) $(WERROR) $(LIBQB_CFLAGS) $(OPENSSL_CFLAGS) $(NSS_CFLAGS) $(JANSSON_CFLAGS) $(COROSYNC_CFLAGS) \
	$(SYSTEMD_CFLAGS) $(KNET_CFLAGS) $(MICROHTTPD_CFLAGS) $(CURL_CFLAGS) $(CMOCKA_CFLAGS)
AM_LDFLAGS = $(Q_LDFLAGS)

# The compiler writes down which headers an object was made from. (Automake's own way starts three processes for each object at configure.)
AM_CPPFLAGS += -MMD -MP
# Look only beside our own objects: other builds, such as distcheck's, may be below this one.
DEPENDENCY_FILES = $(wildcard $(addsuffix *.d,$(sort $(dir $(SOURCES) $(PATCHED_COPIES)))))
-include $(DEPENDENCY_FILES)
clean-local:
	rm -f $(DEPENDENCY_FILES)
	rm -rf pycache

# Optimising the tests' own code takes far longer than running it.
tests/unit/%.o tests/trace/%.o tests/cases/%.o tests/fuzz/%.o: CFLAGS += -O0 -U_FORTIFY_SOURCE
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

# Test programs by suite, filled by the fragments.
UNIT_TESTS =
TRACE_TESTS =
FUZZERS =
SIM_TESTS =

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
include quorate/local.mk
if BUILD_NODE
include probe/local.mk
endif
if STATIC
include packaging/static/local.mk
endif
include init/local.mk
include docs/local.mk
include tests/unit/local.mk
include tests/trace/local.mk
include tests/cases/local.mk
include tests/fuzz/local.mk
# These run whole clusters.
if BUILD_EVERYTHING
include tests/sim/local.mk
include tests/integration/local.mk
include tests/bench/local.mk
endif

# -- installing -----------------------------------------------------------------------------------
# Most of our files have the names of upstream's, so check first that no package owns them. automake has no hook that
# runs before an installation. Each of its steps therefore depends on the check, which also holds under `make -j`.
INSTALL_STEPS = binPROGRAMS sbinPROGRAMS libexecPROGRAMS binSCRIPTS man8 completionDATA exampleDATA systemdsystemunitDATA \
	documents
CHECKED_TARGETS = install uninstall install-core-tools uninstall-core-tools
$(addprefix install-,$(INSTALL_STEPS)): before-install
$(addprefix uninstall-,$(INSTALL_STEPS)): before-uninstall
.PHONY: $(addprefix before-,$(CHECKED_TARGETS))
$(addprefix before-,$(CHECKED_TARGETS)): all-am
	@test -n '$(DESTDIR)' || $(srcdir)/.ci/check-install $(subst before-,,$@)

# -- running the tests ----------------------------------------------------------------------------
# tests.list tells tests/test_programs.py which programs there are, as lines of suite and path.
tests.list: Makefile
	$(AM_V_GEN)printf '%s %s\n' $(UNIT_TESTS:%=unit %) $(TRACE_TESTS:%=trace %) $(FUZZERS:%=fuzz %) $(SIM_TESTS:%=sim %) >$@
CLEANFILES += tests.list

if HAVE_CMOCKA
check_PROGRAMS += $(UNIT_TESTS) $(TRACE_TESTS) $(FUZZERS) $(SIM_TESTS)
check_DATA = tests.list
endif
check-build: all-am $(check_PROGRAMS) $(check_DATA)

# For packagers: lint and the tests in C. Those that need root or a missing tool may be skipped.
check-local: check-build
	@$(PYTHON3) -c 'import pytest' 2>/dev/null || { echo 'The tests need pytest (on Debian, python3-pytest).' >&2; exit 1; }
	cd $(top_srcdir) && Q_BUILD='$(abs_builddir)' $(PYTHON3) -B -m pytest -q -m '(quick or sanitized) and not scenario' --allow-skips

# For the build of a package: the protocol and the voting rules. They take seconds, and need neither root nor pytest.
VOTING_TESTS = $(filter $(addprefix tests/unit/,common/test_wire_% qnetd/test_delivery qnetd/test_extended \
	qnetd/test_grant_record qnetd/test_lease qnetd/test_lms qdevice/test_agent_% qdevice/test_voting),$(UNIT_TESTS))
check-voting: $(VOTING_TESTS)
	for test in $(VOTING_TESTS); do ./$$test || exit; done
.PHONY: bench-build check-build check-voting install-core-tools uninstall-core-tools

# For editors and clang-tidy. Nothing is compiled: every file gets the common options, and those that a few files add.
.PHONY: compile_commands.json
compile_commands.json: config.h
	$(AM_V_GEN)Q_SRC='$(abs_srcdir)' $(PYTHON3) -B $(srcdir)/tests/lint/tree.py | \
	    $(PYTHON3) $(srcdir)/.ci/compile-commands $(COMPILE) $(LIBXML_CFLAGS) -DQ_COMMIT='""' -DSOURCE_DIR='""' >$@
CLEANFILES += compile_commands.json

# These targets belong to GNUmakefile, which runs configure itself.
WRAPPER_TARGETS = help deps format demo packages packages-arm64 static image site release cases quick namespaces test-build \
	sanitized-build check-all check-ci check-sanitized check-packages soak coverage bench tidy release-check
.PHONY: $(WRAPPER_TARGETS)
$(WRAPPER_TARGETS):
	@if test '$(srcdir)' = .; then \
	    echo 'make $@ configures its own build. Run `make distclean` first, which undoes ./configure.'; \
	else \
	    echo 'Run `make $@` in the source directory, $(srcdir).'; \
	fi >&2; exit 1

# -- distribution ---------------------------------------------------------------------------------
# The tarball has every source file, whichever parts are enabled, and nothing that was built.
dist-hook:
	Q_SRC='$(abs_srcdir)' $(PYTHON3) -B $(srcdir)/tests/lint/tree.py >$(distdir).list
	tar -C $(srcdir) -cf - -T - <$(distdir).list | tar -C $(distdir) -xf -
	rm $(distdir).list
	$(srcdir)/.ci/commit --stamp >$(distdir)/.commit
AM_DISTCHECK_CONFIGURE_FLAGS = \
	--with-systemdsystemunitdir='$${prefix}/lib/systemd/system' \
	--with-sysusersdir='$${prefix}/lib/sysusers.d'
