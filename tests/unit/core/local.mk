# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of core/. tests/unit/local.mk says how to add one.

core_tests = \
	tests/unit/core/test_cfg \
	tests/unit/core/test_cfg_key \
	tests/unit/core/test_cmap_members \
	tests/unit/core/test_cmap_service \
	tests/unit/core/test_cmap_store \
	tests/unit/core/test_config_reload \
	tests/unit/core/test_core_config \
	tests/unit/core/test_core_logging \
	tests/unit/core/test_core_settings \
	tests/unit/core/test_cpg \
	tests/unit/core/test_cpg_sync \
	tests/unit/core/test_name_tree \
	tests/unit/core/test_quorum \
	tests/unit/core/test_quorum_ipc \
	tests/unit/core/test_real_time \
	tests/unit/core/test_ring_store \
	tests/unit/core/test_scheduling \
	tests/unit/core/test_stack \
	tests/unit/core/test_stack_flow \
	tests/unit/core/test_stack_overdue \
	tests/unit/core/test_sync \
	tests/unit/core/test_totem_delay \
	tests/unit/core/test_totem_packing \
	tests/unit/core/test_totem_recovery \
	tests/unit/core/test_totem_ring \
	tests/unit/core/test_totem_settings \
	tests/unit/core/test_totem_wire \
	tests/unit/core/test_transport_knet \
	tests/unit/core/test_transport_udpu \
	tests/unit/core/test_votequorum \
	tests/unit/core/test_votequorum_config \
	tests/unit/core/test_votequorum_device \
	tests/unit/core/test_votequorum_matrix \
	tests/unit/core/test_votequorum_rules \
	tests/unit/core/test_votequorum_wire
UNIT_TESTS += $(core_tests)
core_test_libs = libunit.a $(CORE_LIBS)
$(core_tests): LDADD = $(core_test_libs) $(CMOCKA_LIBS)
$(core_tests): $(filter %.a,$(core_test_libs))

SERVICE_DRIVER = tests/unit/core/support/service_driver.c
CMAP_DRIVER = tests/unit/core/support/cmap_driver.c $(SERVICE_DRIVER)
TOTEM_DRIVER = tests/unit/core/support/totem_driver.c
VQ_CLUSTER = tests/unit/core/support/votequorum_cluster.c
CPG_CLUSTER = tests/unit/core/support/cpg_cluster.c
TRANSPORT_LAB = tests/unit/core/support/transport_lab.c $(KNET_QUIRKS)
STACK_CLUSTER = tests/unit/core/support/stack_cluster.c
tests_unit_core_test_cfg_SOURCES = tests/unit/core/test_cfg.c $(SERVICE_DRIVER)
tests_unit_core_test_cfg_key_SOURCES = tests/unit/core/test_cfg_key.c $(SERVICE_DRIVER)
tests_unit_core_test_cmap_members_SOURCES = tests/unit/core/test_cmap_members.c $(CMAP_DRIVER)
tests_unit_core_test_cmap_service_SOURCES = tests/unit/core/test_cmap_service.c $(CMAP_DRIVER)
tests_unit_core_test_cpg_SOURCES = tests/unit/core/test_cpg.c $(CPG_CLUSTER)
tests_unit_core_test_cpg_sync_SOURCES = tests/unit/core/test_cpg_sync.c $(CPG_CLUSTER)
tests_unit_core_test_quorum_SOURCES = tests/unit/core/test_quorum.c $(SERVICE_DRIVER)
tests_unit_core_test_quorum_ipc_SOURCES = tests/unit/core/test_quorum_ipc.c $(SERVICE_DRIVER)
tests_unit_core_test_stack_SOURCES = tests/unit/core/test_stack.c $(STACK_CLUSTER)
tests_unit_core_test_stack_flow_SOURCES = tests/unit/core/test_stack_flow.c $(STACK_CLUSTER)
tests_unit_core_test_stack_overdue_SOURCES = tests/unit/core/test_stack_overdue.c $(STACK_CLUSTER)
tests_unit_core_test_totem_delay_SOURCES = tests/unit/core/test_totem_delay.c $(TOTEM_DRIVER)
tests_unit_core_test_totem_recovery_SOURCES = tests/unit/core/test_totem_recovery.c $(TOTEM_DRIVER)
tests_unit_core_test_totem_ring_SOURCES = tests/unit/core/test_totem_ring.c $(TOTEM_DRIVER)
tests_unit_core_test_transport_knet_SOURCES = tests/unit/core/test_transport_knet.c $(TRANSPORT_LAB)
tests_unit_core_test_transport_udpu_SOURCES = tests/unit/core/test_transport_udpu.c $(TRANSPORT_LAB)
tests_unit_core_test_votequorum_SOURCES = tests/unit/core/test_votequorum.c $(VQ_CLUSTER)
tests_unit_core_test_votequorum_device_SOURCES = tests/unit/core/test_votequorum_device.c $(VQ_CLUSTER)
tests_unit_core_test_votequorum_matrix_SOURCES = tests/unit/core/test_votequorum_matrix.c $(VQ_CLUSTER)
