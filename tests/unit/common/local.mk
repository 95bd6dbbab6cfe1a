# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of common/. tests/unit/local.mk says how to add one.

UNIT_TESTS += tests/unit/common/test_buf
tests_unit_common_test_buf_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_cert_names
tests_unit_common_test_cert_names_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_control_client
tests_unit_common_test_control_client_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_control_request
tests_unit_common_test_control_request_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_control_server
tests_unit_common_test_control_server_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_deadline_heap
tests_unit_common_test_deadline_heap_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_err
tests_unit_common_test_err_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_framer
tests_unit_common_test_framer_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_env_file
tests_unit_common_test_env_file_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_fields
tests_unit_common_test_fields_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_condition
tests_unit_common_test_condition_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_log_budget
tests_unit_common_test_log_budget_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_message_stream
tests_unit_common_test_message_stream_SOURCES = tests/unit/common/test_message_stream.c $(TLS_TEST_SOURCES)
tests_unit_common_test_message_stream_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_node_set
tests_unit_common_test_node_set_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_options
tests_unit_common_test_options_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_printable
tests_unit_common_test_printable_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_qb_listener
tests_unit_common_test_qb_listener_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_syslog_socket
tests_unit_common_test_syslog_socket_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_tcp
tests_unit_common_test_tcp_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_tls_channel
tests_unit_common_test_tls_channel_SOURCES = tests/unit/common/test_tls_channel.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_channel_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_tls_expiry
tests_unit_common_test_tls_expiry_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_tls_file_watch
tests_unit_common_test_tls_file_watch_SOURCES = tests/unit/common/test_tls_file_watch.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_file_watch_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_tls_handshake
tests_unit_common_test_tls_handshake_SOURCES = tests/unit/common/test_tls_handshake.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_handshake_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_tls_nss
tests_unit_common_test_tls_nss_SOURCES = tests/unit/common/test_tls_nss.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_nss_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_tls_peer_names
tests_unit_common_test_tls_peer_names_SOURCES = tests/unit/common/test_tls_peer_names.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_peer_names_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_tls_pem
tests_unit_common_test_tls_pem_SOURCES = tests/unit/common/test_tls_pem.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_pem_LDADD = $(SHELL_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_wire_golden
tests_unit_common_test_wire_golden_SOURCES = tests/unit/common/test_wire_golden.c $(WIRE_TEXT)
tests_unit_common_test_wire_golden_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_wire_required
tests_unit_common_test_wire_required_SOURCES = tests/unit/common/test_wire_required.c $(WIRE_TEXT)
tests_unit_common_test_wire_required_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)

UNIT_TESTS += tests/unit/common/test_wire_rules
tests_unit_common_test_wire_rules_SOURCES = tests/unit/common/test_wire_rules.c $(WIRE_TEXT)
tests_unit_common_test_wire_rules_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)
