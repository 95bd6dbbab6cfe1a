# SPDX-License-Identifier: BSD-3-Clause
# What the programs share, in three libraries. Add a file by adding it and its header to a list:
#   libwire.a    common/wire: pure, the bytes on the wire
#   libcommon.a  pure: no clock, randomness, descriptors, logging or exit (tests/lint checks it)
#   libshell.a   what does I/O: event loop, logging, options, TLS, credentials, control socket

noinst_LIBRARIES += libwire.a libcommon.a libshell.a

libwire_a_SOURCES = \
	common/wire/decode.c \
	common/wire/encode.c \
	common/wire/framer.c \
	common/wire/framer.h \
	common/wire/names.c \
	common/wire/protocol_text.c \
	common/wire/protocol_text.h \
	common/wire/tables.c \
	common/wire/tables.h \
	common/wire/wire.h

libcommon_a_SOURCES = \
	common/base/actions.c \
	common/base/actions.h \
	common/base/array.c \
	common/base/array.h \
	common/base/buf.c \
	common/base/buf.h \
	common/base/cert_names.c \
	common/base/cert_names.h \
	common/base/cluster_identity.c \
	common/base/cluster_identity.h \
	common/base/conf_reader.c \
	common/base/conf_reader.h \
	common/base/deadline_heap.c \
	common/base/deadline_heap.h \
	common/base/err.c \
	common/base/err.h \
	common/base/hash.h \
	common/base/log_budget.c \
	common/base/log_budget.h \
	common/base/mutation.h \
	common/base/node_set.c \
	common/base/node_set.h \
	common/base/printable.c \
	common/base/printable.h \
	common/base/rate_limit.h \
	common/base/text.c \
	common/base/text.h

libshell_a_SOURCES = \
	common/control/answer.c \
	common/control/client.c \
	common/control/client.h \
	common/control/json.c \
	common/control/json.h \
	common/control/request.c \
	common/control/request.h \
	common/control/server.c \
	common/control/server.h \
	common/control/tool.c \
	common/control/tool.h \
	common/daemon/daemon.c \
	common/daemon/daemon.h \
	common/daemon/daemonize.c \
	common/daemon/daemonize.h \
	common/daemon/notify.c \
	common/daemon/notify.h \
	common/daemon/pid_lock.c \
	common/daemon/pid_lock.h \
	common/daemon/real_time.c \
	common/daemon/real_time.h \
	common/log/log.c \
	common/log/log.h \
	common/log/syslog_socket.c \
	common/log/syslog_socket.h \
	common/log/writer.c \
	common/log/writer.h \
	common/os/arbiter_paths.c \
	common/os/arbiter_paths.h \
	common/os/clock.c \
	common/os/clock.h \
	common/os/event_log.c \
	common/os/event_log.h \
	common/os/file.c \
	common/os/file.h \
	common/os/file_writer.c \
	common/os/file_writer.h \
	common/os/loop_timer.c \
	common/os/loop_timer.h \
	common/os/options.c \
	common/os/options.h \
	common/os/qb_listener.c \
	common/os/qb_listener.h \
	common/os/tcp.c \
	common/os/tcp.h \
	common/os/terminal.c \
	common/os/terminal.h \
	common/os/thread.c \
	common/os/thread.h \
	common/os/version.c \
	common/os/version.h \
	common/tls/channel.c \
	common/tls/channel.h \
	common/tls/channel_bio.c \
	common/tls/channel_internal.h \
	common/tls/credentials.c \
	common/tls/credentials.h \
	common/tls/credentials_internal.h \
	common/tls/credentials_pem.c \
	common/tls/expiry.c \
	common/tls/expiry.h \
	common/tls/file_watch.c \
	common/tls/file_watch.h \
	common/tls/material.c \
	common/tls/message_stream.c \
	common/tls/message_stream.h \
	common/tls/peer_names.c \
	common/tls/peer_names.h \
	common/tls/verify.c \
	common/tls/vetting.c \
	common/tls/vetting.h
if STATIC
libshell_a_SOURCES += common/tls/no_nss.c
else
libshell_a_SOURCES += \
	common/tls/credentials_nss.c \
	common/tls/nss_objects.c \
	common/tls/nss_objects.h
endif

# The stamp changes only when the commit does, and only version.o is compiled again.
version_object = common/os/version.o
$(version_object): CPPFLAGS += -DQ_COMMIT=\"$$(cat commit.stamp)\"
$(version_object): commit.stamp
commit.stamp: check-commit
	@commit=$$($(top_srcdir)/.ci/commit); test "$$commit" = "$$(cat $@ 2>/dev/null)" || echo "$$commit" >$@
.PHONY: check-commit
CLEANFILES += commit.stamp
