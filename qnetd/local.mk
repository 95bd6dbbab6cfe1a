# SPDX-License-Identifier: BSD-3-Clause
# The arbiter. qnetd/logic is pure and goes into libqnetd_logic.a (tests/lint checks it); the rest is
# shell and belongs to the programs. A program is listed with its sources like this:
#   bin_PROGRAMS += corosync-qnetd
#   corosync_qnetd_SOURCES = qnetd/main.c qnetd/server/server.c qnetd/server/server.h
#   corosync_qnetd_LDADD = libqnetd_logic.a $(SHELL_LIBS)

noinst_LIBRARIES += libqnetd_logic.a

libqnetd_logic_a_SOURCES = \
	qnetd/logic/agreement.c \
	qnetd/logic/arbiter.c \
	qnetd/logic/arbiter.h \
	qnetd/logic/arrival.c \
	qnetd/logic/cluster.h \
	qnetd/logic/clusters.c \
	qnetd/logic/delivery.c \
	qnetd/logic/durable.c \
	qnetd/logic/emit.c \
	qnetd/logic/extended.c \
	qnetd/logic/ffsplit.c \
	qnetd/logic/grace.c \
	qnetd/logic/grant_record.c \
	qnetd/logic/grant_record.h \
	qnetd/logic/init.c \
	qnetd/logic/lease.c \
	qnetd/logic/lease.h \
	qnetd/logic/lms.c \
	qnetd/logic/machine.h \
	qnetd/logic/owner.c \
	qnetd/logic/owner.h \
	qnetd/logic/ranking.c \
	qnetd/logic/ranking.h \
	qnetd/logic/record.c \
	qnetd/logic/report.c \
	qnetd/logic/session.c \
	qnetd/logic/verdict.c \
	qnetd/logic/verdict.h \
	qnetd/logic/view.c

# Everything of the daemon but main, so that tests can link parts of it.
noinst_LIBRARIES += libqnetd.a

libqnetd_a_SOURCES = \
	qnetd/etcd/client.h \
	qnetd/etcd/group.c \
	qnetd/etcd/group.h \
	qnetd/etcd/txn.c \
	qnetd/etcd/txn.h \
	qnetd/etcd/view.c \
	qnetd/etcd/view.h \
	qnetd/server/actions.c \
	qnetd/server/actions.h \
	qnetd/server/connection.c \
	qnetd/server/connection.h \
	qnetd/server/decisions.c \
	qnetd/server/decisions.h \
	qnetd/server/enrolment.c \
	qnetd/server/enrolment.h \
	qnetd/server/history.c \
	qnetd/server/history.h \
	qnetd/server/identity.c \
	qnetd/server/identity.h \
	qnetd/server/listener.c \
	qnetd/server/listener.h \
	qnetd/server/note_log.c \
	qnetd/server/note_log.h \
	qnetd/server/refusals.c \
	qnetd/server/refusals.h \
	qnetd/server/revocation.c \
	qnetd/server/revocation.h \
	qnetd/server/server.c \
	qnetd/server/server.h \
	qnetd/settings.c \
	qnetd/settings.h \
	qnetd/state/durable_dir.c \
	qnetd/state/durable_dir.h \
	qnetd/state/roster.c \
	qnetd/state/roster.h \
	qnetd/state/state_dir.c \
	qnetd/state/state_dir.h \
	qnetd/state/state_marker.c \
	qnetd/state/state_marker.h \
	qnetd/status/control.c \
	qnetd/status/control.h \
	qnetd/status/json.c \
	qnetd/status/status.c \
	qnetd/status/status.h \
	qnetd/status/text.c
if WITH_ETCD
libqnetd_a_SOURCES += qnetd/etcd/client.c
else
libqnetd_a_SOURCES += qnetd/etcd/no_client.c
endif

bin_PROGRAMS += corosync-qnetd
corosync_qnetd_SOURCES = qnetd/main.c
corosync_qnetd_LDADD = libqnetd.a libqnetd_logic.a $(CERTS_LIBS) $(CURL_LIBS)

bin_PROGRAMS += corosync-qnetd-tool
corosync_qnetd_tool_SOURCES = \
	qnetd/tool/json.c \
	qnetd/tool/tool.c \
	qnetd/tool/tool.h \
	qnetd/tool/watch.c \
	qnetd/tool/what_if.c \
	qnetd/tool/what_if.h \
	qnetd/tool/what_if_main.c
corosync_qnetd_tool_LDADD = libqnetd_logic.a $(SHELL_LIBS)
