# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of core/. tests/unit/local.mk says how to add one.

SERVICE_DRIVER = tests/unit/core/support/service_driver.c
CMAP_DRIVER = tests/unit/core/support/cmap_driver.c $(SERVICE_DRIVER)
TOTEM_DRIVER = tests/unit/core/support/totem_driver.c
VQ_CLUSTER = tests/unit/core/support/votequorum_cluster.c
CPG_CLUSTER = tests/unit/core/support/cpg_cluster.c
TRANSPORT_LAB = tests/unit/core/support/transport_lab.c $(KNET_QUIRKS)
STACK_CLUSTER = tests/unit/core/support/stack_cluster.c

UNIT_TESTS += tests/unit/core/test_cfg
tests_unit_core_test_cfg_SOURCES = tests/unit/core/test_cfg.c $(SERVICE_DRIVER)
tests_unit_core_test_cfg_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_cfg_key
tests_unit_core_test_cfg_key_SOURCES = tests/unit/core/test_cfg_key.c $(SERVICE_DRIVER)
tests_unit_core_test_cfg_key_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_cmap_members
tests_unit_core_test_cmap_members_SOURCES = tests/unit/core/test_cmap_members.c $(CMAP_DRIVER)
tests_unit_core_test_cmap_members_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_cmap_service
tests_unit_core_test_cmap_service_SOURCES = tests/unit/core/test_cmap_service.c $(CMAP_DRIVER)
tests_unit_core_test_cmap_service_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_cmap_store
tests_unit_core_test_cmap_store_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_config_reload
tests_unit_core_test_config_reload_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_core_config
tests_unit_core_test_core_config_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_core_logging
tests_unit_core_test_core_logging_LDADD = $(CORE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_core_settings
tests_unit_core_test_core_settings_LDADD = libcore.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_cpg
tests_unit_core_test_cpg_SOURCES = tests/unit/core/test_cpg.c $(CPG_CLUSTER)
tests_unit_core_test_cpg_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_cpg_sync
tests_unit_core_test_cpg_sync_SOURCES = tests/unit/core/test_cpg_sync.c $(CPG_CLUSTER)
tests_unit_core_test_cpg_sync_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_name_tree
tests_unit_core_test_name_tree_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_quorum
tests_unit_core_test_quorum_SOURCES = tests/unit/core/test_quorum.c $(SERVICE_DRIVER)
tests_unit_core_test_quorum_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_quorum_ipc
tests_unit_core_test_quorum_ipc_SOURCES = tests/unit/core/test_quorum_ipc.c $(SERVICE_DRIVER)
tests_unit_core_test_quorum_ipc_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_real_time
tests_unit_core_test_real_time_LDADD = $(CORE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_ring_store
tests_unit_core_test_ring_store_LDADD = libcore.a $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_scheduling
tests_unit_core_test_scheduling_LDADD = $(CORE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_stack
tests_unit_core_test_stack_SOURCES = tests/unit/core/test_stack.c $(STACK_CLUSTER)
tests_unit_core_test_stack_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_stack_flow
tests_unit_core_test_stack_flow_SOURCES = tests/unit/core/test_stack_flow.c $(STACK_CLUSTER)
tests_unit_core_test_stack_flow_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_stack_overdue
tests_unit_core_test_stack_overdue_SOURCES = tests/unit/core/test_stack_overdue.c $(STACK_CLUSTER)
tests_unit_core_test_stack_overdue_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_sync
tests_unit_core_test_sync_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_totem_delay
tests_unit_core_test_totem_delay_SOURCES = tests/unit/core/test_totem_delay.c $(TOTEM_DRIVER)
tests_unit_core_test_totem_delay_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_totem_packing
tests_unit_core_test_totem_packing_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_totem_recovery
tests_unit_core_test_totem_recovery_SOURCES = tests/unit/core/test_totem_recovery.c $(TOTEM_DRIVER)
tests_unit_core_test_totem_recovery_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_totem_ring
tests_unit_core_test_totem_ring_SOURCES = tests/unit/core/test_totem_ring.c $(TOTEM_DRIVER)
tests_unit_core_test_totem_ring_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_totem_settings
tests_unit_core_test_totem_settings_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_totem_wire
tests_unit_core_test_totem_wire_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_transport_knet
tests_unit_core_test_transport_knet_SOURCES = tests/unit/core/test_transport_knet.c $(TRANSPORT_LAB)
tests_unit_core_test_transport_knet_LDADD = $(CORE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_transport_udpu
tests_unit_core_test_transport_udpu_SOURCES = tests/unit/core/test_transport_udpu.c $(TRANSPORT_LAB)
tests_unit_core_test_transport_udpu_LDADD = $(CORE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_votequorum
tests_unit_core_test_votequorum_SOURCES = tests/unit/core/test_votequorum.c $(VQ_CLUSTER)
tests_unit_core_test_votequorum_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_votequorum_config
tests_unit_core_test_votequorum_config_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_votequorum_device
tests_unit_core_test_votequorum_device_SOURCES = tests/unit/core/test_votequorum_device.c $(VQ_CLUSTER)
tests_unit_core_test_votequorum_device_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_votequorum_matrix
tests_unit_core_test_votequorum_matrix_SOURCES = tests/unit/core/test_votequorum_matrix.c $(VQ_CLUSTER)
tests_unit_core_test_votequorum_matrix_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_votequorum_rules
tests_unit_core_test_votequorum_rules_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/core/test_votequorum_wire
tests_unit_core_test_votequorum_wire_LDADD = libcore_logic.a $(PURE_LIBS) $(CMOCKA_LIBS)
