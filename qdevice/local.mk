# SPDX-License-Identifier: BSD-3-Clause
# The device. qdevice/logic is pure and goes into libqdevice_logic.a (tests/lint checks it).

noinst_LIBRARIES += libqdevice_logic.a

libqdevice_logic_a_SOURCES = \
	qdevice/logic/act.c \
	qdevice/logic/agent.c \
	qdevice/logic/cause.c \
	qdevice/logic/command_line.c \
	qdevice/logic/confirm_off.c \
	qdevice/logic/conversation.c \
	qdevice/logic/device_config.c \
	qdevice/logic/election.c \
	qdevice/logic/keys.c \
	qdevice/logic/link.c \
	qdevice/logic/node_keys.c \
	qdevice/logic/presence.c \
	qdevice/logic/problem.c \
	qdevice/logic/rounds.c \
	qdevice/logic/store.c \
	qdevice/logic/supervisor.c \
	qdevice/logic/timing.c \
	qdevice/logic/vote.c \
	qdevice/logic/voting.c \
	qdevice/logic/weight.c \
	qdevice/logic/without_arbiter.c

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
