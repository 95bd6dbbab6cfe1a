# SPDX-License-Identifier: BSD-3-Clause
# The device. qdevice/logic is pure and goes into libqdevice_logic.a (tests/lint checks it).

noinst_LIBRARIES += libqdevice_logic.a

libqdevice_logic_a_SOURCES = \
	qdevice/logic/act.c \
	qdevice/logic/agent.c \
	qdevice/logic/agent.h \
	qdevice/logic/agent_machine.h \
	qdevice/logic/command_line.c \
	qdevice/logic/command_line.h \
	qdevice/logic/conversation.c \
	qdevice/logic/device_config.c \
	qdevice/logic/device_config.h \
	qdevice/logic/election.c \
	qdevice/logic/keys.c \
	qdevice/logic/keys.h \
	qdevice/logic/link.c \
	qdevice/logic/node_keys.c \
	qdevice/logic/node_keys.h \
	qdevice/logic/store.c \
	qdevice/logic/supervisor.c \
	qdevice/logic/supervisor.h \
	qdevice/logic/timing.c \
	qdevice/logic/timing.h \
	qdevice/logic/vote.c \
	qdevice/logic/voting.c \
	qdevice/logic/voting.h \
	qdevice/logic/without_arbiter.c

# The shell. What ties the device to the node's core needs $(COROSYNC_LIBS).
noinst_LIBRARIES += libqdevice.a
libqdevice_a_SOURCES = \
	qdevice/core/core.c \
	qdevice/core/core.h \
	qdevice/core/group.c \
	qdevice/core/group.h \
	qdevice/core/ring_barrier.c \
	qdevice/core/ring_barrier.h \
	qdevice/device.c \
	qdevice/device.h \
	qdevice/helper.c \
	qdevice/helper.h \
	qdevice/heuristics/heuristics.c \
	qdevice/heuristics/heuristics.h \
	qdevice/heuristics/protocol.h \
	qdevice/heuristics/worker.c \
	qdevice/link/arbiter_link.c \
	qdevice/link/arbiter_link.h \
	qdevice/link/credentials.c \
	qdevice/link/credentials.h \
	qdevice/link/resolver.c \
	qdevice/link/resolver.h \
	qdevice/settings.c \
	qdevice/settings.h \
	qdevice/state_file.c \
	qdevice/state_file.h \
	qdevice/status/json.c \
	qdevice/status/status.h \
	qdevice/status/text.c \
	qdevice/voter/process.c \
	qdevice/voter/process.h \
	qdevice/voter/voter.c \
	qdevice/voter/voter.h \
	qdevice/voter/watch.c \
	qdevice/voter/watch.h

sbin_PROGRAMS += corosync-qdevice
corosync_qdevice_SOURCES = qdevice/main.c
corosync_qdevice_LDADD = libqdevice.a libqdevice_logic.a $(CERTS_LIBS) $(COROSYNC_LIBS)

sbin_PROGRAMS += corosync-qdevice-tool
corosync_qdevice_tool_SOURCES = qdevice/tool/main.c
corosync_qdevice_tool_LDADD = $(SHELL_LIBS)
