# SPDX-License-Identifier: BSD-3-Clause
# The arbiter. qnetd/logic is pure and goes into libqnetd_logic.a (tests/lint checks it); the rest is
# shell and belongs to the programs. A program is listed with its sources like this:
#   bin_PROGRAMS += corosync-qnetd
#   corosync_qnetd_SOURCES = qnetd/main.c qnetd/server/server.c
#   corosync_qnetd_LDADD = libqnetd_logic.a $(SHELL_LIBS)

noinst_LIBRARIES += libqnetd_logic.a

libqnetd_logic_a_SOURCES = \
	qnetd/logic/algorithms/ffsplit.c \
	qnetd/logic/algorithms/lms.c \
	qnetd/logic/algorithms/ranking.c \
	qnetd/logic/algorithms/reason.c \
	qnetd/logic/algorithms/verdict.c \
	qnetd/logic/arbiter.c \
	qnetd/logic/bookkeeping/applicants.c \
	qnetd/logic/bookkeeping/emit.c \
	qnetd/logic/bookkeeping/registry.c \
	qnetd/logic/bookkeeping/session.c \
	qnetd/logic/cluster.c \
	qnetd/logic/decision/delivery.c \
	qnetd/logic/decision/explanation.c \
	qnetd/logic/decision/presence.c \
	qnetd/logic/decision/services.c \
	qnetd/logic/grant_record.c \
	qnetd/logic/lease.c \
	qnetd/logic/owner.c \
	qnetd/logic/protocol/confirm_off.c \
	qnetd/logic/protocol/copies.c \
	qnetd/logic/protocol/departure.c \
	qnetd/logic/protocol/dispatch.c \
	qnetd/logic/protocol/init.c \
	qnetd/logic/protocol/report.c \
	qnetd/logic/rules/agreement.c \
	qnetd/logic/rules/arrival.c \
	qnetd/logic/rules/durable.c \
	qnetd/logic/rules/extended.c \
	qnetd/logic/rules/grace.c \
	qnetd/logic/rules/incumbent.c \
	qnetd/logic/rules/record.c \
	qnetd/logic/rules/stale.c \
	qnetd/logic/rules/view.c

# Everything of the daemon but main, so that tests can link parts of it.
noinst_LIBRARIES += libqnetd.a

libqnetd_a_SOURCES = \
	qnetd/etcd/group.c \
	qnetd/etcd/txn.c \
	qnetd/etcd/view.c \
	qnetd/server/actions.c \
	qnetd/server/connection.c \
	qnetd/server/decision_file.c \
	qnetd/server/decisions.c \
	qnetd/server/enrolment.c \
	qnetd/server/history.c \
	qnetd/server/identity.c \
	qnetd/server/listener.c \
	qnetd/server/note_log.c \
	qnetd/server/refusals.c \
	qnetd/server/revocation.c \
	qnetd/server/server.c \
	qnetd/settings.c \
	qnetd/state/deferred_files.c \
	qnetd/state/durable_dir.c \
	qnetd/state/roster.c \
	qnetd/state/state_dir.c \
	qnetd/state/state_marker.c \
	qnetd/status/conditions.c \
	qnetd/status/control.c \
	qnetd/status/json.c \
	qnetd/status/status.c \
	qnetd/status/text.c
if WITH_ETCD
libqnetd_a_SOURCES += qnetd/etcd/client.c
else
libqnetd_a_SOURCES += qnetd/etcd/no_client.c
endif

bin_PROGRAMS += corosync-qnetd
corosync_qnetd_SOURCES = qnetd/main.c
corosync_qnetd_LDADD = libqnetd.a libqnetd_logic.a $(CERTS_LIBS)

bin_PROGRAMS += corosync-qnetd-tool
corosync_qnetd_tool_SOURCES = \
	qnetd/tool/json.c \
	qnetd/tool/tool.c
corosync_qnetd_tool_LDADD = $(SHELL_LIBS)
