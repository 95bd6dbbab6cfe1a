# SPDX-License-Identifier: BSD-3-Clause
# The unit tests of common/. tests/unit/local.mk says how to add one.

common_tests = \
	tests/unit/common/test_buf \
	tests/unit/common/test_cert_names \
	tests/unit/common/test_condition \
	tests/unit/common/test_control_client \
	tests/unit/common/test_control_request \
	tests/unit/common/test_control_server \
	tests/unit/common/test_deadline_heap \
	tests/unit/common/test_env_file \
	tests/unit/common/test_err \
	tests/unit/common/test_fields \
	tests/unit/common/test_framer \
	tests/unit/common/test_log_budget \
	tests/unit/common/test_message_stream \
	tests/unit/common/test_node_set \
	tests/unit/common/test_one_line \
	tests/unit/common/test_options \
	tests/unit/common/test_tracker \
	tests/unit/common/test_printable \
	tests/unit/common/test_probe_environment \
	tests/unit/common/test_qb_listener \
	tests/unit/common/test_script \
	tests/unit/common/test_shell_word \
	tests/unit/common/test_syslog_socket \
	tests/unit/common/test_tcp \
	tests/unit/common/test_text \
	tests/unit/common/test_tls_channel \
	tests/unit/common/test_tls_expiry \
	tests/unit/common/test_tls_file_watch \
	tests/unit/common/test_tls_handshake \
	tests/unit/common/test_tls_nss \
	tests/unit/common/test_tls_peer_names \
	tests/unit/common/test_tls_pem \
	tests/unit/common/test_wire_golden \
	tests/unit/common/test_wire_required \
	tests/unit/common/test_wire_rules
UNIT_TESTS += $(common_tests)
common_test_libs = libunit.a $(SHELL_LIBS)
$(common_tests): LDADD = $(common_test_libs) $(CMOCKA_LIBS)
$(common_tests): $(filter %.a,$(common_test_libs))

tests_unit_common_test_message_stream_SOURCES = tests/unit/common/test_message_stream.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_channel_SOURCES = tests/unit/common/test_tls_channel.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_file_watch_SOURCES = tests/unit/common/test_tls_file_watch.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_handshake_SOURCES = tests/unit/common/test_tls_handshake.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_nss_SOURCES = tests/unit/common/test_tls_nss.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_peer_names_SOURCES = tests/unit/common/test_tls_peer_names.c $(TLS_TEST_SOURCES)
tests_unit_common_test_tls_pem_SOURCES = tests/unit/common/test_tls_pem.c $(TLS_TEST_SOURCES)
tests_unit_common_test_wire_golden_SOURCES = tests/unit/common/test_wire_golden.c $(WIRE_TEXT)
tests_unit_common_test_wire_required_SOURCES = tests/unit/common/test_wire_required.c $(WIRE_TEXT)
tests_unit_common_test_wire_rules_SOURCES = tests/unit/common/test_wire_rules.c $(WIRE_TEXT)
