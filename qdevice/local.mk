# SPDX-License-Identifier: BSD-3-Clause
# The device. qdevice/logic is pure and goes into libqdevice_logic.a (tests/lint checks it).

noinst_LIBRARIES += libqdevice_logic.a

libqdevice_logic_a_SOURCES = \
	qdevice/logic/agent/act.c \
	qdevice/logic/agent/agent.c \
	qdevice/logic/agent/cast.c \
	qdevice/logic/agent/cause.c \
	qdevice/logic/agent/claim.c \
	qdevice/logic/agent/confirm_off.c \
	qdevice/logic/agent/conversation.c \
	qdevice/logic/agent/election.c \
	qdevice/logic/agent/endpoint.c \
	qdevice/logic/agent/explain.c \
	qdevice/logic/agent/extended.c \
	qdevice/logic/agent/heuristics.c \
	qdevice/logic/agent/link.c \
	qdevice/logic/agent/nodes.c \
	qdevice/logic/agent/presence.c \
	qdevice/logic/agent/problem.c \
	qdevice/logic/agent/request.c \
	qdevice/logic/agent/rounds.c \
	qdevice/logic/agent/session.c \
	qdevice/logic/agent/shutdown.c \
	qdevice/logic/agent/status.c \
	qdevice/logic/agent/store.c \
	qdevice/logic/agent/verdict.c \
	qdevice/logic/agent/vote.c \
	qdevice/logic/agent/weight.c \
	qdevice/logic/agent/without_arbiter.c \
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
