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
	common/actions.c \
	common/actions.h \
	common/array.c \
	common/array.h \
	common/buf.c \
	common/buf.h \
	common/cluster_identity.c \
	common/cluster_identity.h \
	common/conf_reader.c \
	common/conf_reader.h \
	common/deadline_heap.c \
	common/deadline_heap.h \
	common/err.c \
	common/err.h \
	common/cert_names.c \
	common/cert_names.h \
	common/hash.h \
	common/log_budget.c \
	common/log_budget.h \
	common/rate_limit.h \
	common/mutation.h \
	common/node_set.c \
	common/node_set.h \
	common/printable.c \
	common/printable.h \
	common/text.c \
	common/text.h

libshell_a_SOURCES = \
	common/clock.c \
	common/clock.h \
	common/control/answer.c \
	common/control/client.c \
	common/control/client.h \
	common/control/tool.c \
	common/control/tool.h \
	common/control/json.c \
	common/control/json.h \
	common/control/request.c \
	common/control/request.h \
	common/control/server.c \
	common/control/server.h \
	common/daemon.c \
	common/daemon.h \
	common/daemonize.c \
	common/daemonize.h \
	common/file.c \
	common/file.h \
	common/log.c \
	common/log.h \
	common/log_writer.c \
	common/log_writer.h \
	common/loop_timer.c \
	common/loop_timer.h \
	common/notify.c \
	common/notify.h \
	common/options.c \
	common/options.h \
	common/pid_lock.c \
	common/pid_lock.h \
	common/real_time.c \
	common/real_time.h \
	common/syslog_socket.c \
	common/syslog_socket.h \
	common/qb_listener.c \
	common/qb_listener.h \
	common/thread.c \
	common/thread.h \
	common/tcp.c \
	common/terminal.c \
	common/terminal.h \
	common/tcp.h \
	common/tls/channel.c \
	common/tls/channel.h \
	common/tls/channel_bio.c \
	common/tls/channel_internal.h \
	common/tls/credentials.c \
	common/tls/credentials.h \
	common/tls/credentials_internal.h \
	common/tls/credentials_nss.c \
	common/tls/credentials_pem.c \
	common/tls/expiry.c \
	common/tls/expiry.h \
	common/tls/material.c \
	common/tls/message_stream.c \
	common/tls/message_stream.h \
	common/tls/nss_objects.c \
	common/tls/nss_objects.h \
	common/tls/peer_names.c \
	common/tls/peer_names.h \
	common/tls/file_watch.c \
	common/tls/file_watch.h \
	common/tls/verify.c \
	common/tls/vetting.c \
	common/tls/vetting.h
