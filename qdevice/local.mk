# SPDX-License-Identifier: BSD-3-Clause
# The device. qdevice/logic is pure and goes into libqdevice_logic.a (tests/lint checks it).

noinst_LIBRARIES += libqdevice_logic.a

libqdevice_logic_a_SOURCES = \
	qdevice/logic/agent/agent.c \
	qdevice/logic/agent/base/act.c \
	qdevice/logic/agent/base/cast.c \
	qdevice/logic/agent/base/nodes.c \
	qdevice/logic/agent/base/store.c \
	qdevice/logic/agent/check.c \
	qdevice/logic/agent/connection/endpoint.c \
	qdevice/logic/agent/connection/link.c \
	qdevice/logic/agent/connection/problem.c \
	qdevice/logic/agent/connection/rounds.c \
	qdevice/logic/agent/connection/session.c \
	qdevice/logic/agent/decision/conversation.c \
	qdevice/logic/agent/decision/shutdown.c \
	qdevice/logic/agent/decision/vote.c \
	qdevice/logic/agent/reports/claim.c \
	qdevice/logic/agent/reports/heuristics.c \
	qdevice/logic/agent/reports/presence.c \
	qdevice/logic/agent/reports/replicas.c \
	qdevice/logic/agent/reports/request.c \
	qdevice/logic/agent/reports/weight.c \
	qdevice/logic/agent/rights/confirm_off.c \
	qdevice/logic/agent/rights/election.c \
	qdevice/logic/agent/rights/extended.c \
	qdevice/logic/agent/rights/verdict.c \
	qdevice/logic/agent/rights/without_arbiter.c \
	qdevice/logic/agent/status/cause.c \
	qdevice/logic/agent/status/explain.c \
	qdevice/logic/agent/status/status.c \
	qdevice/logic/config/command_line.c \
	qdevice/logic/config/device_config.c \
	qdevice/logic/config/keys.c \
	qdevice/logic/config/node_keys.c \
	qdevice/logic/timing.c \
	qdevice/logic/voter/supervisor.c \
	qdevice/logic/voter/voting.c

# The shell. What ties the device to the node's core needs $(COROSYNC_LIBS).
noinst_LIBRARIES += libqdevice.a
libqdevice_a_SOURCES = \
	qdevice/core/core.c \
	qdevice/core/group.c \
	qdevice/core/key_reader.c \
	qdevice/core/ring_barrier.c \
	qdevice/core/ring_dir.c \
	qdevice/device.c \
	qdevice/helper.c \
	qdevice/heuristics/heuristics.c \
	qdevice/heuristics/worker.c \
	qdevice/link/arbiter_link.c \
	qdevice/link/credentials.c \
	qdevice/link/resolver.c \
	qdevice/prober.c \
	qdevice/settings.c \
	qdevice/state_file.c \
	qdevice/status/json.c \
	qdevice/status/text.c \
	qdevice/voter/process.c \
	qdevice/voter/voter.c \
	qdevice/voter/watch.c

sbin_PROGRAMS += corosync-qdevice
corosync_qdevice_SOURCES = qdevice/main.c
corosync_qdevice_LDADD = libqdevice.a libqdevice_logic.a $(CERTS_LIBS) $(COROSYNC_LIBS)

sbin_PROGRAMS += corosync-qdevice-tool
corosync_qdevice_tool_SOURCES = qdevice/tool/main.c
corosync_qdevice_tool_LDADD = $(SHELL_LIBS)
