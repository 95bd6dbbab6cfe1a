# SPDX-License-Identifier: BSD-3-Clause
# The long tests, for GNUmakefile. `make soak NAME=X` runs the rule soak-X, and `make soak` lists the comments after ##.

SOAKS := $(shell sed -n 's/^soak-\([a-z0-9-]*\):.*/\1/p' tests/soaks.mk)
SEEDS ?= 100000
RING_SEEDS ?= 10000
QSIM = build/tests/sim/qsim --keep-going --jobs $(JOBS)
ARCHITECTURE = $(shell dpkg --print-architecture)

.PHONY: $(SOAKS:%=soak-%)
ifneq ($(filter $(SOAKS),$(NAME)),)
soak: soak-$(NAME)
else
soak:
	@echo 'Usage: sudo make soak NAME=..., with one of these names:' >&2
	@awk -F':.*## ' '/^soak-/ { printf "  %-16s %s\n", substr($$1, 6), $$2 }' tests/soaks.mk >&2
	@exit 2
endif

# -- simulators and fuzzers ------------------------------------------------------------------------
soak-sim: test-build ## the whole stack, with 100,000 seeds in each of the simulator's four modes (SEEDS=...): an hour
	@$(QSIM) --seeds $(SEEDS)
	@$(QSIM) --halves --seeds $(SEEDS)
	@$(QSIM) --halves --several --seeds $$(($(SEEDS) / 10))
	@$(QSIM) --stale --cores model --seeds $(SEEDS)
	@$(QSIM) --stale --cores model --several --seeds $$(($(SEEDS) / 10))
	@$(QSIM) --stale --cores real --seeds $$(($(SEEDS) / 50))
	@$(QSIM) --several --seeds $(SEEDS)

soak-ring: test-build ## the ring alone, with 10,000 seeds of each scenario (RING_SEEDS=...), and its synchronisation: 15 minutes
	@echo narrow life deaf hiccup mixed-any race restart mixed start partition link | \
	    xargs -n 1 -P $(JOBS) build/tests/sim/ringsim --seeds $(RING_SEEDS) --scenario
	@build/tests/sim/ringsim --compare --seeds 1000
	@echo "# with the mutation third_upstream, which must fail:"; \
	    build/tests/sim/ringsim --compare --seeds 1000 --mutate third_upstream; test $$? = 1
	@seq 0 500 $$((($(RING_SEEDS) - 1) / 2)) | xargs -I FIRST -P $(JOBS) build/tests/sim/pathsim FIRST 500

soak-model: ## spin searches the models of the extended lease, the election, stale nodes and lms: minutes
	@.ci/packages build model
	@tests/sim/model/check.sh

soak-mutants: test-build ## one-line bugs in the voting rules, which the fast tests must catch (FILES=...): 12 minutes
	@$(SCRIPT_ENV) tests/mutants/run.py --jobs $(JOBS) $(FILES)

soak-fuzz: ## each fuzz target for ten minutes (MINUTES=...): two hours
	@.ci/packages build sanitizers
	+@$(SUB) build-fuzz/Makefile
	+@$(SUB) -C build-fuzz check-build
	@Q_SRC='$(CURDIR)' Q_BUILD='$(CURDIR)/build-fuzz' JOBS=$(JOBS) tests/fuzz/run.sh $(or $(MINUTES),10)

# -- real daemons ----------------------------------------------------------------------------------
soak-mixes: test-build ## every scenario with every mix of our programs and upstream's: 90 minutes
	@.ci/packages test-all
	@$(PYTEST_MANY) --mix all tests/integration/scenarios

soak-sanitizers: sanitized-build ## every scenario under sanitizers: an hour
	@.ci/packages test-all
	@Q_BUILD=build-asan $(PYTEST_MANY) tests/integration/scenarios

soak-threads: namespaces ## the daemons under ThreadSanitizer, while they reload, split and write state: 3 minutes
	@.ci/packages build test sanitizers
	+@.ci/progress 'Building with ThreadSanitizer' sh -c '$(SUB) build-tsan/Makefile && $(SUB) -C build-tsan all'
	@Q_BUILD=build-tsan $(PYTEST_MANY) -m threads --mix all_ours tests/integration/scenarios

soak-accidents: test-build ## random accidents, beside upstream (MINUTES=, SEED=, ROUNDS="7 42", DISK=1): an hour
	@$(SCRIPT_ENV) tests/integration/soak_accidents.py $(if $(MINUTES),--minutes $(MINUTES)) $(if $(SEED),--seed $(SEED)) \
	    $(if $(ROUNDS),--rounds $(ROUNDS)) $(if $(DISK),--disk)

soak-careless: test-build ## a careless administrator tests "healthy" (MINUTES=, SEED=, ROUNDS=): two hours
	@.ci/packages pacemaker
	@$(SCRIPT_ENV) tests/integration/soak_careless.py $(if $(MINUTES),--minutes $(MINUTES)) $(if $(SEED),--seed $(SEED)) \
	    $(if $(ROUNDS),--rounds $(ROUNDS))

soak-truth: test-build ## random days under Pacemaker, judged by a client (DAYS=100, SEED=, ROUNDS=day7): 45 minutes
	@.ci/packages pacemaker
	@$(SCRIPT_ENV) tests/integration/soak_careless.py --days $(or $(DAYS),100) --jobs $$((8 * $(JOBS))) \
	    $(if $(SEED),--seed $(SEED)) $(if $(ROUNDS),--rounds $(ROUNDS))

soak-walks: test-build ## three to six nodes walk through ordinary events (WALKS=60, SEED=, ROUNDS="7 42"): 15 minutes
	@$(SCRIPT_ENV) tests/integration/soak_walks.py --walks $(or $(WALKS),60) --jobs $$((8 * $(JOBS))) \
	    $(if $(SEED),--seed $(SEED)) $(if $(ROUNDS),--rounds $(ROUNDS))

soak-without-arbiter: test-build ## two nodes through long outages of their arbiter: 8 minutes
	@$(PYTEST) -n 24 --dist loadgroup -m soak --mix all -k device_outage_soak

soak-recovery: test-build ## a service under Pacemaker through power losses and partitions, beside upstream: 12 minutes
	@.ci/packages daemons
	@$(SCRIPT_ENV) tests/bench/recovery.py

soak-database: test-build ## the rows that PostgreSQL and Redis lose in 31 cases, beside upstream (ROWS=...): an hour
	@.ci/packages database
	@$(SCRIPT_ENV) tests/bench/database.py $(if $(ROWS),--only $(ROWS))

soak-way-out: test-build ## an administrator obeys every host while stale nodes wait, with PostgreSQL and Redis (ONLY=...): 45 minutes
	@.ci/packages database
	@$(PYTEST) -n $$((2 * $(JOBS) + 1)) -m soak tests/integration/way_out $(if $(ONLY),-k '$(ONLY)')

soak-etcd: test-build ## random faults of several arbiters and of etcd: an hour
	@.ci/packages daemons
	@Q_CHAOS_S=$${Q_CHAOS_S:-3600} Q_CHAOS_SEED=$${Q_CHAOS_SEED:-$$RANDOM} $(PYTEST) -rP --time-limit=0 -k several_chaos

soak-starved: test-build ## a device that competes with fifty busy processes: 10 minutes
	@Q_STARVED_S=600 $(PYTEST) --time-limit=0 -k device_starved

soak-rush: test-build ## 18,000 clients that return at once, while other clusters vote: 15 minutes
	@Q_CLIENTS=18000 $(PYTEST) -rP --time-limit=0 -k hostile_rush

soak-crash: test-build ## join, leave, restore and the certificate tools, interrupted at every step: 45 minutes
	@$(PYTEST) -n 4 -m soak tests/integration/scenarios/quorate/setup_faults.py
	@$(PYTEST) -n $(JOBS) -m soak tests/integration/test_certs_crash.py tests/integration/test_backup.py

# -- whole systems ---------------------------------------------------------------------------------
# For another release, the packages are built from HEAD in a fresh tree of that release.
# test_units.py installs this machine's build, so it always boots this machine's release.
soak-packages: test-build $(if $(Q_RELEASE),,packages) ## the units, the README, pcs, crm and upgrades under systemd (Q_RELEASE=trixie): 35 minutes
ifneq ($(Q_RELEASE),)
	@Q_TAKE=build/packages-$(Q_RELEASE) .ci/debian $(Q_RELEASE) sh -c 'make packages && mv build/packages build/packages-$(Q_RELEASE)'
endif
	@.ci/packages machine repository ansible
	@Q_RELEASE= $(PYTEST) tests/vm/test_units.py
	@$(PYTEST) -n $$(($(JOBS) + 1)) tests/vm --ignore tests/vm/test_units.py -k 'not test_release'

soak-kernels: test-build ## GFS2, SBD and DRBD on two emulated machines (ONLY=...): 90 minutes
	@.ci/packages kernels
	@.ci/packages --guest build/guest
	@$(PYTEST) -rP tests/kernels $(if $(ONLY),-k '$(ONLY)')

STATIC_TEST = tests/integration/scenarios/quorate/data_dir.py::test_static_executable__serves_a_cluster_from_an_empty_root
soak-static: static test-build ## the static files, ARM under emulation (ARCHS=...): 3 minutes each
	@.ci/packages $(if $(filter-out $(ARCHITECTURE),$(ARCHS)),emulator)
	@$(PYTEST) -m soak \
	    $(ARCHS:%='$(STATIC_TEST)[%-quick_start]') \
	    $(if $(filter $(ARCHITECTURE),$(ARCHS)),tests/integration/test_old_kernel.py)

soak-image: ## the container image under Docker, in a fresh Debian 13: 10 minutes
	@.ci/debian trixie sh -c 'make packages image ARCHS=$(ARCHITECTURE) && .ci/packages debian-test && \
	    $(PYTEST) tests/packages/test_image.py'

soak-debian: ## the README's commands in a fresh Debian 12 and 13 (RELEASES=...), and on other people's machines: 45 minutes
	@for release in $(RELEASES); do .ci/debian $$release make check check-packages || exit; done
	@.ci/debian $(lastword $(RELEASES)) sh -c '.ci/packages arbiter && $(PYTEST) tests/packages/test_machines.py'
	@.ci/debian sid sh -ec 'sed "s/ sid / experimental /" /etc/apt/sources.list >/etc/apt/sources.list.d/openssl-4.list; \
	    make deps; apt-get -qq install -t experimental libssl-dev >/dev/null; pkg-config --atleast-version=4 openssl; make demo'

soak-unstable: ## make check, Pacemaker and FIPS mode, in a fresh Debian unstable: 20 minutes
	@.ci/debian sid sh -c 'make check && .ci/packages pacemaker fips && \
	    $(PYTEST) -n 4 -k "pacemaker and not page_" tests/integration/scenarios && $(PYTEST) -m soak -k certs_fips'

# Debian's rpm does not know what is installed, hence --nodeps.
soak-rpm: ## the spec file, with Debian's rpmbuild and rpmlint: 3 minutes
	@.ci/packages build rpm
	@rm -rf build/rpm build/quorate-*.tar.xz
	+@.ci/progress 'Packing the sources' $(SUB) dist
	@.ci/progress 'Building the RPMs' rpmbuild --nodeps --define '_topdir $(CURDIR)/build/rpm' -ta build/quorate-*.tar.xz
	@rpmlint -r packaging/quorate.rpmlintrc build/rpm/SRPMS/*.rpm build/rpm/RPMS/*/*.rpm

soak-arbiter-only: ## the arbiter alone, without the headers of Corosync: 3 minutes
	@.ci/debian trixie sh -ec '.ci/packages arbiter; \
	    if pkg-config --list-all | grep -E "^(libknet|libcorosync_common) "; then exit 1; fi; \
	    ./autogen.sh; ./configure -q --enable-werror --disable-core --disable-device --without-etcd; make -j$(JOBS) check'

soak-arm: ## the unit tests on 64- and 32-bit ARM under emulation, and the arm64 packages: 30 minutes
	@.ci/debian trixie sh -c '.ci/packages debian arm64 && debian/build build/packages-arm64 arm64 && \
	    $(PYTEST) -m soak -k arm64 tests/packages/test_arm.py'
	@.ci/debian trixie sh -c '.ci/packages armhf && $(PYTEST) -m soak -k armhf tests/packages/test_arm.py'
