# SPDX-License-Identifier: BSD-3-Clause
# For a fresh clone on Debian 12 or 13; see `make help`. The demo, the tests and the packaging targets install the tools
# that they need (.ci/packages), but no cluster daemons. A plain `make` installs nothing.
# This runs autogen.sh and configure with upstream's paths, and builds outside the source tree, one directory per kind of build:
#   build/           the programs as they are installed (gcc)
#   build-asan/      AddressSanitizer and UndefinedBehaviorSanitizer (clang)
#   build-tsan/      ThreadSanitizer (clang)
#   build-fuzz/      the fuzz targets with libFuzzer (clang)
#   build-coverage/  with line counters (gcc)

# A source that is dated after the clock stays newer than all that is made from it, so configure would run again and again.
# That happens if the clock is slow, or if a zip file comes from another time zone.
FIND_FUTURE_SOURCES := find . -path ./.git -prune -o -path './build*' -prune -o -newermt now
ifneq ($(shell $(FIND_FUTURE_SOURCES) -print -quit 2>/dev/null),)
$(info Some sources are dated after this machine's clock. Setting their dates to now.)
ifneq ($(shell $(FIND_FUTURE_SOURCES) -exec touch -h {} + || echo failed),)
$(error Cannot set the dates. Correct the clock, or build in a copy of the sources)
endif
endif

# After `./configure` in this directory, autoconf allows no build in another one. Then automake's Makefile takes over,
# except for the targets that need no build of their own.
CONFIGURED_IN_PLACE := $(wildcard Makefile)
ALWAYS_HERE := help deps format demo packages packages-arm64 site
ifneq ($(and $(CONFIGURED_IN_PLACE),$(filter-out $(ALWAYS_HERE),$(or $(MAKECMDGOALS),all))),)
include Makefile
else
SHELL := /bin/bash

# What is built by `sudo make` in somebody's clone belongs to that somebody in the end, as if it had been built without sudo.
OWNER := $(shell stat -c %u .)
ifneq ($(and $(filter 0,$(shell id -u)),$(filter-out 0,$(SUDO_UID)),$(filter $(SUDO_UID),$(OWNER)),$(if $(Q_INNER),,yes)),)
MADE := build build-asan build-tsan build-fuzz build-coverage build-aux autom4te.cache m4 aclocal.m4 configure config.h.in \
    Makefile.in compile_commands.json
GOALS := $(or $(MAKECMDGOALS),all)
.PHONY: $(GOALS) hand-over
$(GOALS): hand-over
	@:
hand-over:
	+@$(MAKE) --no-print-directory Q_INNER=1 $(MAKECMDGOALS); status=$$?; \
	for made in $(MADE); do [[ ! -e $$made ]] || chown -hR --from=0 $(SUDO_UID):$(SUDO_GID) $$made; done; exit $$status
else

JOBS ?= $(shell nproc)
# Scenarios mostly wait, so many run at a time.
WORKERS ?= 14
ARCHS ?= amd64 arm64 armv7
RELEASES ?= bookworm trixie
PREFIX ?= /usr
CONFIGURE_FLAGS ?= --prefix=$(PREFIX) --sysconfdir=/etc --localstatedir=/var --runstatedir=/run $(if $(CI),--enable-werror)
CC_MAIN ?= gcc
CC_ASAN ?= clang
# -g1 is enough for backtraces, and builds faster. To see variables in a debugger: make clean; make CFLAGS='-O0 -g'
CFLAGS ?= -O2 -g1
SUB := $(MAKE) --no-print-directory -j$(JOBS)
# The system's Python comes first, because that is the one for which the distribution installs pytest.
PYTHON := $(or $(wildcard /usr/bin/python3),python3) -B
PYTEST := $(PYTHON) -m pytest -q
PYTEST_MANY := $(PYTEST) -n $(WORKERS) --dist loadgroup
# Outside CI, `make quick` and `make check` run what this machine allows.
SKIPS := $(if $(CI),,--allow-skips)
SCRIPT_ENV = Q_SRC='$(CURDIR)' Q_BUILD='$(CURDIR)$(if $(CONFIGURED_IN_PLACE),,/build)'

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.PHONY: all help deps format tidy cases demo quick check check-ci check-sanitized check-packages check-all soak coverage bench \
    packages packages-arm64 static image site release clean distclean namespaces test-build sanitized-build FORCE

all: build/Makefile
	+@$(SUB) -C build all

define HELP
sudo make deps          install the Debian packages that the build needs
make                    build the programs into build/
sudo make install       install them (DESTDIR=...)
sudo make packages      build Debian packages into build/packages/
sudo make image         build the static arbiter and its container images (ARCHS=...)
sudo make site          render the documents and the manuals into build/site/
sudo make release       build everything that is published into build/release/ (KEY=...)

sudo make demo          a real cluster loses its link, a node and its arbiter
                        (TIMELINE=ours or upstream: what those daemons do meanwhile)
make demo               without root, the arbiter alone
make format             format the C and Python files
sudo make tidy          run clang-tidy on the programs' code (FILES=...)
make compile_commands.json
                        tell editors how the C files are compiled
make cases              write what quorate says now into tests/cases
make quick              formatting, lint, unit tests, cases, traces, fuzz corpora
sudo make check         also the simulator and real clusters
sudo make check-all     all scenarios, and the sanitizers
sudo make soak NAME=... one of the long tests; without NAME, list them
sudo make release-check the release gate, which resumes if it is interrupted
sudo make coverage      the lines that the tests reach, by directory
sudo make bench         compare our programs with upstream's
make clean              remove all builds

To run one test: sudo pytest -k NAME. See tests/README.md.
endef
help:
	@:$(info $(HELP))

# -- packages and releases -------------------------------------------------------------------------
# Packages for machines with this release of Debian.
packages:
	@.ci/packages build debian
	@CC='$(CC_MAIN)' debian/build build/packages
	@ls build/packages/*/*.deb

# The arbiter, its tools and quorate as one static executable, and that as a container image (docs/howto/nas.md).
static:
	@.ci/packages static $(ARCHS:%=static-%)
	+@$(SUB) --silent configure
	@for architecture in $(ARCHS); do JOBS=$(JOBS) packaging/static/build $$architecture || exit; done

image: static
	@for architecture in $(ARCHS); do packaging/static/image $$architecture || exit; done

site:
	@.ci/packages site || (($$? == 3)) # without dpkg, the user has to install them
	@packaging/site/build build/site
	@echo 'To read it, with search: python3 -m http.server --bind 127.0.0.1 --directory build/site'

# All that is published, in build/release. The packages have the plain version number if HEAD has the tag vVERSION.
release:
	@test -z "$$(git -c safe.directory='*' --no-optional-locks status --porcelain 2>/dev/null)" || \
	    { echo 'The tree has changes. Commit them first, or --version would name the wrong commit.' >&2; exit 1; }
	@.ci/packages repository site
	@test -n '$(KEY)' && gpg --list-secret-keys '$(KEY)' >/dev/null || \
	    { echo 'Name the GnuPG key that signs the apt repository: make release KEY=... See CONTRIBUTING.md.' >&2; exit 1; }
	@rm -rf build/release build/debs build/quorate-*.tar.xz
	+@$(MAKE) --no-print-directory deps image dist
	@packaging/site/build build/release/apt build/quorate-*.tar.xz
	@for release in $(RELEASES); do \
	    for architecture in $(filter amd64 arm64,$(ARCHS)); do \
	        purpose=$$architecture; [[ $$architecture != "$(ARCHITECTURE)" ]] || purpose=build; \
	        Q_TAKE=build/debs/$$release/$$architecture .ci/debian $$release \
	            sh -c ".ci/packages debian $$purpose && debian/build build/debs/$$release/$$architecture $$architecture" || exit; \
	    done; \
	    debian/repository build/release/apt '$(KEY)' $$release build/debs/$$release/*/*/*.deb || exit; \
	done
	@cp build/quorate-*.tar.xz $(ARCHS:%=build/static/quorate-%) $(ARCHS:%=build/static/quorate-arbiter-%.tar) \
	    build/static/NOTICES build/release
	@tar -C build/static/libraries/sources --sort=name --owner=0 --group=0 --transform 's/^packages/quorate-static-sources/' \
	    -cf build/release/quorate-static-sources.tar packages
	@install -D -m 644 -t build/release/debug build/debs/*/*/debug/* $(ARCHS:%=build/static/quorate-%.debug)
	@cd build/release && sha256sum NOTICES quorate* >SHA256SUMS
	@ls -d build/release/*

# For a Raspberry Pi and the like, made on any machine: in a tree of Debian that has the libraries of that architecture.
packages-arm64:
	@Q_TAKE=build/packages-arm64 .ci/debian "$$(. /etc/os-release && echo "$$VERSION_CODENAME")" \
	    sh -c '.ci/packages debian arm64 && debian/build build/packages-arm64 arm64'
	@ls build/packages-arm64/*/*.deb

# -- configure -------------------------------------------------------------------------------------
deps:
	@.ci/packages build || .ci/requirements

configure: configure.ac Makefile.am autogen.sh $(wildcard */local.mk */*/local.mk */*/*/local.mk)
	@./autogen.sh
	@touch $@

build/Makefile: configure
	@(mkdir -p build && cd build && ../configure -q CC='$(CC_MAIN)' CFLAGS='$(CFLAGS)' $(CONFIGURE_FLAGS)) || \
	    .ci/requirements

build-asan/Makefile: configure
	@mkdir -p build-asan && cd build-asan && \
	    ../configure -q CC='$(CC_ASAN)' CFLAGS='-O1 -g1' $(CONFIGURE_FLAGS) --enable-sanitizers

# The interceptors of ThreadSanitizer do not know the fortified variants.
build-tsan/Makefile: configure
	@mkdir -p build-tsan && cd build-tsan && \
	    ../configure -q CC=clang CFLAGS='-O1 -g1 -fsanitize=thread -U_FORTIFY_SOURCE' $(CONFIGURE_FLAGS)

build-fuzz/Makefile: configure
	@mkdir -p build-fuzz && cd build-fuzz && \
	    ../configure -q CC=clang CFLAGS='-O1 -g' $(CONFIGURE_FLAGS) --enable-sanitizers --enable-fuzzing

# With -Og, gcc knows less about the ranges of values, and warns of truncations that cannot happen.
build-coverage/Makefile: configure
	@mkdir -p build-coverage && cd build-coverage && \
	    ../configure -q CC=gcc $(CONFIGURE_FLAGS) --enable-coverage --disable-werror

# tests/lint/test_format.py names the versions of the formatters that agree on this tree.
format:
	@.ci/packages format || (($$? == 3)) # without dpkg, the user has to install them
	@git ls-files '*.c' '*.h' | xargs clang-format -i
	@git ls-files '*.py' | xargs black --quiet

compile_commands.json: build/Makefile FORCE
	+@$(SUB) -C build $@
	@ln -sf build/$@ $@

# FILES=... checks only those files.
tidy:
	@.ci/packages build tidy || (($$? == 3)) # without dpkg, the user has to install them
	+@$(MAKE) --no-print-directory compile_commands.json
	@set -o pipefail; $(if $(FILES),echo $(FILES),$(PYTHON) tests/lint/tree.py | grep '\.c$$' | grep -v '^tests/') | \
	    xargs -n 1 -P $(JOBS) clang-tidy --quiet -p build 2>&1 | sed '/^[0-9]* warnings\? generated\.$$/d'

# -- tests -----------------------------------------------------------------------------------------
# This comes first, so that nothing is installed or built in vain.
namespaces:
	@lacking=$$(.ci/namespaces) || { echo "make $(MAKECMDGOALS) needs $$lacking." >&2; exit 1; }

test-build:
	@.ci/packages build test || (($$? == 3)) # without dpkg, the user has to install them
	@$(PYTHON) -c 'import pytest, xdist' 2>/dev/null || .ci/requirements
	+@.ci/progress 'Building Quorate and its tests' $(SUB) check-build
	@$(PYTEST) --collect-only >/dev/null || $(PYTEST) --collect-only # compiles the tests once, not in every worker

sanitized-build:
	@.ci/packages build test sanitizers
	+@.ci/progress 'Building with sanitizers' sh -c '$(SUB) build-asan/Makefile && $(SUB) -C build-asan check-build'
	@Q_BUILD=build-asan $(PYTEST) --collect-only >/dev/null

cases: build/Makefile
	+@$(SUB) -C build tests/cases/run_case
	@PYTHONPATH=tests $(PYTHON) tests/cases/test_cases.py

# Only here and in CI is a warning an error. So objects that another target has compiled since the last run are compiled again.
quick:
	@.ci/packages build test format || (($$? == 3)) # without dpkg, the user has to install them
	@[[ ! -d build ]] || find build -path build/static -prune -o -name '*.o' \
	    $(if $(wildcard build/werror.stamp),-newer build/werror.stamp) -exec rm {} +
	+@$(MAKE) --no-print-directory test-build WERROR=-Werror
	@touch build/werror.stamp
	@$(PYTEST) -n $$(($(JOBS) + 1)) $(SKIPS) -m 'quick or formatting'

check: test-build
	@$(PYTEST_MANY) $(SKIPS) -m 'quick or check'

check-all: namespaces test-build
	@.ci/packages test-all lint
	+@$(SUB) --silent -C build compile_commands.json
	@$(PYTEST_MANY)
	+@$(MAKE) --no-print-directory check-sanitized

# With `make check`, the next two are the stages of .ci/run.
check-ci: test-build
	@.ci/packages daemons lint site
	+@$(SUB) --silent -C build compile_commands.json
	@$(PYTEST_MANY) -m 'ci or formatting'

PROGRAMS_AND_SCENARIOS := tests/test_programs.py tests/integration/scenarios
check-sanitized: sanitized-build
	@Q_BUILD=build-asan $(PYTEST_MANY) -m 'quick or sanitized' $(PROGRAMS_AND_SCENARIOS)

# This changes what is installed, so it runs only in a tree of .ci/debian.
check-packages: packages
	@.ci/packages debian-test
	@$(PYTEST) tests/packages/test_host_untouched.py tests/packages/test_debs.py

include tests/soaks.mk

.PHONY: release-check
release-check: namespaces
	@.ci/release-check

coverage: namespaces
	@.ci/packages build test daemons coverage
	+@$(SUB) build-coverage/Makefile
	+@$(SUB) -C build-coverage check-build
	@tests/coverage --reset build-coverage
	@Q_BUILD=build-coverage $(PYTEST_MANY) -m 'quick or check or ci or sanitized' $(PROGRAMS_AND_SCENARIOS) \
	    tests/cases tests/probe; \
	    status=$$?; tests/coverage build-coverage && exit $$status

bench: namespaces test-build
	+@$(SUB) -C build bench-build
	@$(SCRIPT_ENV) tests/bench/run.py

# Packages that cannot be had are no reason to stop: the build may do without them, and demo.py shows what can run here.
demo:
	@{ .ci/namespaces >/dev/null && .ci/packages build test pacemaker; } || (($$? == 3)) || .ci/packages build || true
	@command -v openssl >/dev/null && $(PYTHON) -c 'import ssl' || .ci/requirements
	+@.ci/progress 'Building Quorate' $(SUB) all
	@$(SCRIPT_ENV) $(PYTHON) tests/integration/demo.py $(if $(TIMELINE),--timeline $(TIMELINE))

# -- everything else is automake's -------------------------------------------------------------------
clean:
	rm -rf build build-asan build-tsan build-fuzz build-coverage compile_commands.json

distclean: clean
	rm -rf configure aclocal.m4 autom4te.cache build-aux config.h.in config.h.in~ Makefile.in

GNUmakefile configure.ac Makefile.am autogen.sh tests/soaks.mk: ;
%/local.mk: ;
%: build/Makefile FORCE
	+@$(SUB) -C build $@
FORCE: ;

endif
endif
