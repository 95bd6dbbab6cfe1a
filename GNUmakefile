# SPDX-License-Identifier: BSD-3-Clause
# For a fresh clone on Debian 12 or 13: `sudo make demo`, `sudo make check`, `make`. The demo, the tests and the packaging
# targets install the Debian packages that they need (as root; otherwise they say which); a plain `make` never does.
# This runs autogen.sh and configure with upstream's paths, and builds outside the source tree, one directory per kind of build:
#   build/       the programs as they are installed (gcc)
#   build-asan/  AddressSanitizer and UndefinedBehaviorSanitizer (clang)
#   build-fuzz/  the fuzz targets with libFuzzer (clang)
# A tree that was configured in place, the usual way of a tarball, has a Makefile: then that one is used.

ifneq ($(wildcard Makefile),)
include Makefile
else
SHELL := /bin/bash

# What is built by `sudo make` in somebody's clone belongs to that somebody in the end, as if it had been built without sudo.
OWNER := $(shell stat -c %u .)
ifneq ($(and $(filter 0,$(shell id -u)),$(filter-out 0,$(SUDO_UID)),$(filter $(SUDO_UID),$(OWNER)),$(if $(Q_INNER),,yes)),)
MADE := build build-asan build-fuzz build-aux autom4te.cache m4 aclocal.m4 configure config.h.in Makefile.in
GOALS := $(or $(MAKECMDGOALS),all)
.PHONY: $(GOALS) hand-over
$(GOALS): hand-over
	@:
hand-over:
	+@$(MAKE) --no-print-directory Q_INNER=1 $(MAKECMDGOALS); status=$$?; \
	for made in $(MADE); do [[ ! -e $$made ]] || chown -hR --from=0 $(SUDO_UID):$(SUDO_GID) $$made; done; exit $$status
else

JOBS ?= $(shell nproc)
SEEDS ?= 100000
RING_SEEDS ?= 10000
DEVICE ?= ours
ARBITER ?= ours
CORE ?= ours
ARCHS ?= amd64 arm64 armv7
PREFIX ?= /usr
CONFIGURE_FLAGS ?= --prefix=$(PREFIX) --sysconfdir=/etc --localstatedir=/var --runstatedir=/run --enable-werror
CC_MAIN ?= gcc
CC_ASAN ?= clang
SUB := $(MAKE) --no-print-directory -j$(JOBS)
SCRIPT_ENV = Q_SRC='$(CURDIR)' Q_BUILD='$(CURDIR)/build'

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.PHONY: all packages image packages-arm64 packages-cross help deps packages-debian packages-test packages-test-all quick check check-all check-packages check-arbiter-only check-image check-arm64 check-armhf soak-sim soak-pairs soak-model soak-ring soak-path soak-several soak-etcd soak-mixes soak-accidents soak-fuzz soak-crash soak-systemd soak-packages soak-starved soak-rush bench demo \
    release static check-static soak-kernels soak-without-arbiter bench-without-arbiter asan format clean distclean FORCE

all: build/Makefile
	+@$(SUB) -C build all

# Packages for machines with this release of Debian.
packages: packages-debian
	@CC='$(CC_MAIN)' debian/build build/packages
	@ls build/packages/*.deb

# The arbiter, its tools and quorate as one static executable, and that as a container image (docs/howto/nas.md).
static:
	@.ci/packages static $(ARCHS:%=static-%)
	+@$(SUB) --silent configure
	@for architecture in $(ARCHS); do JOBS=$(JOBS) static/build $$architecture || exit; done

image: static
	@for architecture in $(ARCHS); do static/image $$architecture || exit; done

# All that is published, in build/release. The packages have the plain version number if HEAD has the tag vVERSION.
release:
	@test -z "$$(git -c safe.directory='*' --no-optional-locks status --porcelain 2>/dev/null)" || \
	    { echo 'The tree has changes. Commit them first, or --version would name the wrong commit.' >&2; exit 1; }
	@rm -rf build/release build/quorate-*.tar.xz
	+@$(MAKE) --no-print-directory packages image dist
	@mkdir build/release
	@cp build/quorate-*.tar.xz build/packages/*.deb $(ARCHS:%=build/static/quorate-%) $(ARCHS:%=build/static/quorate-arbiter-%.tar) \
	    build/static/NOTICES build/release
	@tar -C build/static/libraries/sources --sort=name --owner=0 --group=0 --transform 's/^packages/quorate-static-sources/' \
	    -cf build/release/quorate-static-sources.tar packages
	@cd build/release && sha256sum -- * >SHA256SUMS
	@ls build/release/*

# For a Raspberry Pi and the like, made on any machine: in a tree of Debian that has the libraries of that architecture.
packages-arm64:
	@Q_TAKE=build/packages-arm64 .ci/debian "$$(. /etc/os-release && echo "$$VERSION_CODENAME")" make packages-cross
	@ls build/packages-arm64/*

packages-cross:
	@.ci/packages debian arm64
	@debian/build build/packages-arm64 arm64

help:
	@echo 'sudo make deps            install the Debian packages that the build needs'
	@echo 'make                      build the programs into build/'
	@echo 'make packages             build Debian packages into build/packages/'
	@echo 'sudo make packages-arm64  the same for arm64, on any machine'
	@echo 'make static               build the arbiter as one static file into build/static/'
	@echo '                          (ARCHS="amd64 arm64 armv7" chooses)'
	@echo 'make image                these, and container images for docker load (docs/howto/nas.md)'
	@echo 'make release              tarball, packages, static files, images and SHA256SUMS in build/release/'
	@echo 'make install              install them, DESTDIR=... is respected'
	@echo 'sudo make demo            a real cluster loses its links, on a timeline (DEVICE=upstream,'
	@echo '                          ARBITER=upstream, CORE=upstream show Debian'\''s in the same play)'
	@echo 'make format               bring the C files into the form of .clang-format'
	@echo 'make quick                after an edit: lint, unit tests, traces, fuzz corpora'
	@echo 'sudo make check           these, the simulator, and clusters of real daemons: a few minutes'
	@echo 'sudo make check-all       every test, under sanitizers too (SUITES="unit sim" chooses)'
	@echo 'sudo make check-static    the static files, ARM under emulation (ARCHS=...)'
	@echo 'make soak-sim             100,000 seeds of the whole stack (SEEDS=...)'
	@echo 'make soak-pairs           as many of two nodes that lose their arbiter for minutes'
	@echo 'make soak-model           spin searches the model of the extended lease and the election'
	@echo 'make soak-ring            10,000 seeds of each of the 11 plots of the ring alone (RING_SEEDS=...)'
	@echo 'make soak-several         as many with several arbiters that share a store'
	@echo 'make soak-path            5,000 seeds of partitions and losses during synchronisation'
	@echo 'make soak-fuzz            each fuzz target for ten minutes (MINUTES=...)'
	@echo 'sudo make soak-mixes      every scenario with every mix of our programs and Debian'\''s'
	@echo 'sudo make soak-accidents  an hour of random accidents, with upstream'\''s daemons beside ours (MINUTES=...,'
	@echo '                          SEED=... for the first round, or ROUNDS="7 42" for just these seeds)'
	@echo 'sudo make soak-etcd       an hour of random faults of several arbiters and of etcd'
	@echo 'sudo make soak-crash      the certificate tools, killed at every writing system call'
	@echo 'sudo make soak-systemd    the units, on machines with a booted systemd'
	@echo 'sudo make soak-packages   the packages in running clusters, in place of Debian'\''s and back'
	@echo 'sudo make soak-kernels    GFS2 and SBD on two emulated machines (ONLY=... chooses cases)'
	@echo 'sudo make soak-starved    ten minutes with a device that fifty busy processes leave no time'
	@echo 'sudo make soak-rush       18,000 clients that return at once, while other clusters vote'
	@echo 'sudo make soak-without-arbiter'
	@echo '                          two nodes through long outages of their arbiter'
	@echo 'sudo make bench           the figures of docs/design/performance.md'
	@echo 'sudo make bench-without-arbiter'
	@echo '                          what those outages cost, with upstream'\''s daemons and ours'
	@echo 'tests/README.md           what each of these runs, and how to run one test'
	@echo 'make dist, distcheck, ... what automake offers, run in build/'

# -- packages, configure ---------------------------------------------------------------------------
deps:
	@.ci/packages build
packages-debian:
	@.ci/packages build debian
packages-test:
	@.ci/packages build test
packages-test-all:
	@.ci/packages build test test-all

DEPS_HINT = { echo 'On Debian, `sudo make deps` installs what the build needs.' >&2; exit 1; }

configure: configure.ac Makefile.am autogen.sh $(wildcard */local.mk */*/local.mk */*/*/local.mk)
	@./autogen.sh || $(DEPS_HINT)
	@touch $@

build/Makefile: configure
	@(mkdir -p build && cd build && ../configure -q CC='$(CC_MAIN)' $(CONFIGURE_FLAGS)) || $(DEPS_HINT)

build-asan/Makefile: configure
	@mkdir -p build-asan && cd build-asan && \
	    ../configure -q CC='$(CC_ASAN)' CFLAGS='-O1 -g1' $(CONFIGURE_FLAGS) --enable-sanitizers

build-fuzz/Makefile: configure
	@mkdir -p build-fuzz && cd build-fuzz && \
	    ../configure -q CC=clang CFLAGS='-O1 -g' $(CONFIGURE_FLAGS) --enable-sanitizers --enable-fuzzing

# The tree is formatted with Debian 12's clang-format 14 and black 23. Later versions differ in details.
format:
	@git ls-files '*.c' '*.h' | xargs clang-format -i
	@git ls-files '*.py' | xargs black --quiet

# -- tests -----------------------------------------------------------------------------------------
asan: packages-test-all
	+@$(SUB) build-asan/Makefile
	+@$(SUB) -C build-asan all

RUN_TESTS = tests/run.py --jobs $(JOBS) $(if $(SUITES),--suites "$(SUITES)")
quick check: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build check-build
	@$(RUN_TESTS) --set $@ build

check-all: packages-test-all
	+@$(SUB) build/Makefile build-asan/Makefile
	+@$(SUB) -C build check-build
	+@$(SUB) -C build-asan check-build
	@$(RUN_TESTS) build build-asan

soak-sim: build/Makefile
	+@$(SUB) -C build tests/sim/qsim
	@build/tests/sim/qsim --keep-going --seeds $(SEEDS) --jobs $(JOBS)

soak-pairs: build/Makefile
	+@$(SUB) -C build tests/sim/qsim
	@build/tests/sim/qsim --keep-going --pairs --seeds $(SEEDS) --jobs $(JOBS)
	@build/tests/sim/qsim --keep-going --pairs --several --seeds $$(($(SEEDS) / 10)) --jobs $(JOBS)

soak-model: packages-test-all
	@tests/sim/model/check.sh

soak-ring: build/Makefile
	+@$(SUB) -C build tests/sim/ringsim
	@echo narrow life deaf hiccup mixed-any race restart mixed start partition link | \
	    xargs -n 1 -P $(JOBS) build/tests/sim/ringsim --seeds $(RING_SEEDS) --plot
	@build/tests/sim/ringsim --compare --seeds 1000
	@echo "# with the mutation third_upstream, which must fail:"; \
	    build/tests/sim/ringsim --compare --seeds 1000 --mutate third_upstream; test $$? = 1

soak-path: build/Makefile
	+@$(SUB) -C build tests/sim/pathsim
	@seq 0 500 4500 | xargs -I FIRST -P $(JOBS) build/tests/sim/pathsim FIRST 500

soak-several: build/Makefile
	+@$(SUB) -C build tests/sim/qsim
	@build/tests/sim/qsim --keep-going --several --seeds $(SEEDS) --jobs $(JOBS)

soak-mixes: packages-test-all
	+@$(SUB) build/Makefile
	+@$(SUB) -C build check-build
	@$(SCRIPT_ENV) tests/integration/run.py --mix all

soak-accidents: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@$(SCRIPT_ENV) tests/integration/soak_accidents.py $(if $(MINUTES),--minutes $(MINUTES)) $(if $(SEED),--seed $(SEED)) \
	    $(if $(ROUNDS),--rounds $(ROUNDS))

soak-etcd: packages-test-all
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@$(SCRIPT_ENV) Q_CHAOS_S=$${Q_CHAOS_S:-3600} Q_CHAOS_SEED=$${Q_CHAOS_SEED:-$$RANDOM} tests/integration/run.py --only several_chaos --timeline

soak-crash: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@$(SCRIPT_ENV) Q_CRASH=all PYTHONPATH=tests tests/integration/certs_crash.py

soak-systemd: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@.ci/packages machine
	@tests/vm/run.py --only fresh --only beside

check-static: static packages-test
	@.ci/packages $(if $(filter-out $(shell dpkg --print-architecture),$(ARCHS)),emulator)
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@$(SCRIPT_ENV) tests/integration/run.py --soak --timeline $(ARCHS:%=--only static_%) | awk '{ print } \
	    /^ok / && !/# SKIP/ { passed++ } END { print passed + 0 " passed, " $(words $(ARCHS)) - passed " failed"; exit passed != $(words $(ARCHS)) }'

soak-kernels: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@.ci/packages kernels
	@test -d build/guest || .ci/packages --guest build/guest
	@$(SCRIPT_ENV) tests/kernels/run.py $(addprefix --only ,$(ONLY))

# These change what is installed here: for a tree that .ci/debian makes.
check-packages check-image: ARCHS = $(shell dpkg --print-architecture)
check-packages: packages image
	@.ci/packages debian-test
	@tests/packages/run.sh install image

# The arbiter alone, from nothing but the packages that it needs.
check-arbiter-only:
	@.ci/packages arbiter
	@! pkg-config --list-all | grep -E '^(libknet|libcorosync_common|libcurl|libmicrohttpd) '
	@./autogen.sh
	@./configure -q --enable-werror --disable-core --disable-device --without-etcd
	+@$(SUB) check

check-image: packages image
	@tests/packages/run.sh image

check-arm64: packages-cross
check-arm64 check-armhf:
	@Q_ARCH=$(@:check-%=%) tests/packages/run.sh arm

# For another release, the packages are built from HEAD in a fresh tree of that release.
soak-packages: $(if $(Q_RELEASE),,packages)
ifneq ($(Q_RELEASE),)
	@Q_TAKE=build/packages-$(Q_RELEASE) .ci/debian $(Q_RELEASE) sh -c 'make packages && mv build/packages build/packages-$(Q_RELEASE)'
endif
	@.ci/packages machine
	@tests/vm/run.py --only readme --only packages --only pcs --only crm --only pvecm --only howto --only several

soak-fuzz: packages-test-all
	+@$(SUB) build-fuzz/Makefile
	+@$(SUB) -C build-fuzz check-build
	@Q_SRC='$(CURDIR)' Q_BUILD='$(CURDIR)/build-fuzz' tests/fuzz/run.sh $(or $(MINUTES),10)

soak-starved: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@$(SCRIPT_ENV) Q_STARVED_S=600 tests/integration/run.py --mix all --core ours --only device_starved

soak-rush: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build check-build
	@$(SCRIPT_ENV) Q_CLIENTS=18000 tests/integration/run.py --only hostile_rush --timeline

soak-without-arbiter: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@$(SCRIPT_ENV) tests/integration/run.py --soak --mix all --only device_outage_soak --jobs 24

bench-without-arbiter: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@$(SCRIPT_ENV) tests/bench/without_arbiter.py

bench: packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build bench-build
	@$(SCRIPT_ENV) tests/bench/run.py

demo:
	@if [ "$$(id -u)" != 0 ]; then \
	    echo 'The demo makes network namespaces, starts daemons in them, and installs the Debian packages it'; \
	    echo 'lacks: run `sudo make demo`.'; exit 1; fi
	+@$(SUB) packages-test
	+@$(SUB) build/Makefile
	+@$(SUB) -C build all
	@$(SCRIPT_ENV) tests/integration/demo.py --device $(DEVICE) --arbiter $(ARBITER) --core $(CORE)

# -- everything else is automake's -------------------------------------------------------------------
clean:
	rm -rf build build-asan build-fuzz

distclean: clean
	rm -rf configure aclocal.m4 autom4te.cache build-aux config.h.in config.h.in~ Makefile.in

GNUmakefile configure.ac Makefile.am autogen.sh: ;
%/local.mk: ;
%: build/Makefile FORCE
	+@$(SUB) -C build $@
FORCE: ;

endif
endif
