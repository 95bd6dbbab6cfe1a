# SPDX-License-Identifier: BSD-3-Clause
# The simulators (README.md here). They link a variant of the logic in which single rules can be switched off at run
# time. The switches come from tests/sim/mutations/*.patch, in copies under .patched/ in the build directory.

LOGIC_FILES = $(libcore_logic_a_SOURCES) $(libqdevice_logic_a_SOURCES) $(libqnetd_logic_a_SOURCES)
MUTATION_PATCHES = $(wildcard $(srcdir)/tests/sim/mutations/*.patch)
PATCHED_FILES = $(sort $(shell sed -n 's/^--- //p' $(MUTATION_PATCHES)))
PATCHED_COPIES = $(addprefix .patched/,$(PATCHED_FILES))
EXTRA_LIBRARIES = libmutable_logic.a
libmutable_logic_a_SOURCES =
libmutable_logic_a_LIBADD = $(patsubst %.c,%.mutable.o,$(PATCHED_COPIES)) \
	$(patsubst %.c,%.o,$(filter-out $(PATCHED_FILES),$(LOGIC_FILES)))
libmutable_logic_a_DEPENDENCIES = $(libmutable_logic_a_LIBADD)
%.mutable.o: %.c
	$(AM_V_CC)$(MKDIR_P) $(@D) && $(COMPILE) -c -o $@ $<
$(PATCHED_COPIES): .patched/%: % tests/sim/mutations/apply.py $(MUTATION_PATCHES)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(PYTHON3) $(srcdir)/tests/sim/mutations/apply.py $(srcdir) $* > $@.tmp && mv $@.tmp $@
CLEANFILES += libmutable_logic.a $(PATCHED_COPIES) $(PATCHED_COPIES:.c=.mutable.o)

SIM_TESTS += tests/sim/qsim

tests_sim_qsim_SOURCES = \
	tests/sim/cluster/admin.c \
	tests/sim/cluster/arbiter_host.c \
	tests/sim/cluster/attempts.c \
	tests/sim/cluster/campaign.c \
	tests/sim/cluster/canon.c \
	tests/sim/cluster/check.c \
	tests/sim/cluster/check_data.c \
	tests/sim/cluster/check_recovery.c \
	tests/sim/cluster/check_restart.c \
	tests/sim/cluster/check_rights.c \
	tests/sim/cluster/check_steady.c \
	tests/sim/cluster/check_waits.c \
	tests/sim/cluster/core_model.c \
	tests/sim/cluster/core_stack.c \
	tests/sim/cluster/cpg_client.c \
	tests/sim/cluster/device.c \
	tests/sim/cluster/device_agent.c \
	tests/sim/cluster/device_upstream.c \
	tests/sim/cluster/disk.c \
	tests/sim/cluster/group.c \
	tests/sim/cluster/lan.c \
	tests/sim/cluster/model_totem.c \
	tests/sim/cluster/model_votequorum.c \
	tests/sim/cluster/network.c \
	tests/sim/cluster/node.c \
	tests/sim/cluster/owner_host.c \
	tests/sim/cluster/qsim.c \
	tests/sim/cluster/ride.c \
	tests/sim/cluster/scenario.c \
	tests/sim/cluster/scenario_halves.c \
	tests/sim/cluster/scenario_real.c \
	tests/sim/cluster/scenario_several.c \
	tests/sim/cluster/schedule.c \
	tests/sim/cluster/scripted.c \
	tests/sim/cluster/site.c \
	tests/sim/cluster/stack_config.c \
	tests/sim/cluster/stack_groups.c \
	tests/sim/cluster/stack_votes.c \
	tests/sim/cluster/store.c \
	tests/sim/cluster/synchrony.c \
	tests/sim/cluster/voter.c \
	tests/sim/cluster/world.c \
	tests/sim/sockets.c \
	tests/sim/tap.c
tests_sim_qsim_LDADD = libmutable_logic.a $(PURE_LIBS)

# The ring alone: core/totem under an adversarial network (ring/ringsim.c says how to use it).
SIM_TESTS += tests/sim/ringsim
tests_sim_ringsim_SOURCES = \
	tests/sim/ring/check.c \
	tests/sim/ring/repair.c \
	tests/sim/ring/ringsim.c \
	tests/sim/ring/world.c
tests_sim_ringsim_LDADD = libmutable_logic.a $(PURE_LIBS)

# Clusters that shrink or grow, partitioned at every step.
SIM_TESTS += tests/sim/shrinksim
tests_sim_shrinksim_SOURCES = \
	tests/sim/shrink/shrinksim.c \
	tests/unit/core/support/votequorum_cluster.c
tests_sim_shrinksim_LDADD = libunit.a libmutable_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

# Whole cores on a network that fails while a ring forms.
SIM_TESTS += tests/sim/pathsim
tests_sim_pathsim_SOURCES = tests/sim/path/pathsim.c $(STACK_CLUSTER)
tests_sim_pathsim_LDADD = libmutable_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)
