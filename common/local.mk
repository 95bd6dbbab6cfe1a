# SPDX-License-Identifier: BSD-3-Clause
# What the programs share, in three libraries. Add each C file to one of these lists:
#   libwire.a    common/wire: pure, the bytes on the wire
#   libcommon.a  pure: no clock, randomness, descriptors, logging or exit (tests/lint checks it)
#   libshell.a   what does I/O: event loop, logging, options, TLS, credentials, control socket

noinst_LIBRARIES += libwire.a libcommon.a libshell.a

libwire_a_SOURCES = \
	common/wire/decode.c \
	common/wire/device_settings.c \
	common/wire/encode.c \
	common/wire/framer.c \
	common/wire/names.c \
	common/wire/protocol_text.c \
	common/wire/tables.c

libcommon_a_SOURCES = \
	common/base/actions.c \
	common/base/alloc.c \
	common/base/array.c \
	common/base/buf.c \
	common/base/cause.c \
	common/base/cert_names.c \
	common/base/cluster_identity.c \
	common/base/condition_code.c \
	common/base/conf_reader.c \
	common/base/deadline_heap.c \
	common/base/env_file.c \
	common/base/err.c \
	common/base/expiry.c \
	common/base/fields.c \
	common/base/log_budget.c \
	common/base/node_set.c \
	common/base/obstacle.c \
	common/base/one_line.c \
	common/base/printable.c \
	common/base/services_report.c \
	common/base/shell_word.c \
	common/base/text.c

libshell_a_SOURCES = \
	common/control/answer.c \
	common/control/client.c \
	common/control/json.c \
	common/control/json_conditions.c \
	common/control/request.c \
	common/control/server.c \
	common/control/tool.c \
	common/daemon/daemon.c \
	common/daemon/daemonize.c \
	common/daemon/pid_lock.c \
	common/daemon/real_time.c \
	common/daemon/systemd.c \
	common/log/condition.c \
	common/log/log.c \
	common/log/syslog_socket.c \
	common/log/writer.c \
	common/os/arbiter_paths.c \
	common/os/capture.c \
	common/os/clock.c \
	common/os/data_dir.c \
	common/os/event_log.c \
	common/os/file.c \
	common/os/file_writer.c \
	common/os/kept_text.c \
	common/os/loop_timer.c \
	common/os/options.c \
	common/os/qb_listener.c \
	common/os/saved_log.c \
	common/os/script.c \
	common/os/tcp.c \
	common/os/terminal.c \
	common/os/thread.c \
	common/os/version.c \
	common/probe/decode.c \
	common/probe/environment.c \
	common/probe/probe.c \
	common/probe/service_log.c \
	common/probe/tracker.c \
	common/probe/tracker_record.c \
	common/tls/bare_ca.c \
	common/tls/channel.c \
	common/tls/channel_bio.c \
	common/tls/credentials.c \
	common/tls/credentials_pem.c \
	common/tls/file_watch.c \
	common/tls/flaw.c \
	common/tls/material.c \
	common/tls/message_stream.c \
	common/tls/peer_names.c \
	common/tls/pem_text.c \
	common/tls/preference.c \
	common/tls/verify.c \
	common/tls/vetting.c
if STATIC
libshell_a_SOURCES += common/tls/no_nss.c
else
libshell_a_SOURCES += \
	common/tls/credentials_nss.c \
	common/tls/nss_objects.c
endif

# The stamp changes only when the commit does, and only version.o is compiled again.
version_object = common/os/version.o
$(version_object): CPPFLAGS += -DQ_COMMIT=\"$$(cat commit.stamp)\"
$(version_object): commit.stamp
commit.stamp: check-commit
	@commit=$$($(top_srcdir)/.ci/commit); test "$$commit" = "$$(cat $@ 2>/dev/null)" || echo "$$commit" >$@
.PHONY: check-commit
CLEANFILES += commit.stamp
