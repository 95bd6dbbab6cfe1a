# SPDX-License-Identifier: BSD-3-Clause
# The membership core. core/totem, core/services, core/config and core/stack are pure and go into libcore_logic.a (tests/lint
# checks it); every directory has its own list here.

noinst_LIBRARIES += libcore_logic.a
libcore_logic_a_SOURCES =

# What services share.
libcore_logic_a_SOURCES += \
	core/services/message_queue.c \
	core/services/outbox.c

# The synchronisation after a change of the membership.
libcore_logic_a_SOURCES += \
	core/services/sync.c \
	core/services/sync_wire.c

# Votes and quorum.
libcore_logic_a_SOURCES += \
	core/services/quorum.c \
	core/services/votequorum/client.c \
	core/services/votequorum/count.c \
	core/services/votequorum/delivered.c \
	core/services/votequorum/device.c \
	core/services/votequorum/grow.c \
	core/services/votequorum/output.c \
	core/services/votequorum/rules.c \
	core/services/votequorum/shrink.c \
	core/services/votequorum/votequorum.c \
	core/services/votequorum/wire.c

# Process groups.
libcore_logic_a_SOURCES += \
	core/services/cpg/check.c \
	core/services/cpg/client.c \
	core/services/cpg/cpg.c \
	core/services/cpg/delivered.c \
	core/services/cpg/event.c \
	core/services/cpg/group.c \
	core/services/cpg/iteration.c \
	core/services/cpg/sync.c \
	core/services/cpg/wire.c

# Keys and values.
libcore_logic_a_SOURCES += \
	core/cmap/changes.c \
	core/cmap/handles.c \
	core/cmap/name_tree.c \
	core/cmap/store.c \
	core/cmap/value.c

# The services of keys and of configuration.
libcore_logic_a_SOURCES += \
	core/services/cfg/cfg.c \
	core/services/cfg/requests.c \
	core/services/cfg/shutdown.c \
	core/services/cfg/status.c \
	core/services/cmap/requests.c \
	core/services/cmap/samples.c \
	core/services/cmap/service.c \
	core/services/cmap/wire.c

# Configuration.
libcore_logic_a_SOURCES += \
	core/config/conf_facts.c \
	core/config/conf_map.c \
	core/config/conf_report.c \
	core/config/conf_values.c \
	core/config/config_check.c \
	core/config/config_encryption.c \
	core/config/config_links.c \
	core/config/config_logging.c \
	core/config/config_nodes.c \
	core/config/config_publish.c \
	core/config/config_reload.c \
	core/config/config_start.c \
	core/config/core_config.c \
	core/config/totem_config.c \
	core/config/votequorum_config.c

# The ring.
libcore_logic_a_SOURCES += \
	core/totem/actions.c \
	core/totem/assembly.c \
	core/totem/backoff.c \
	core/totem/blame.c \
	core/totem/commit.c \
	core/totem/datagram.c \
	core/totem/delivery.c \
	core/totem/flow.c \
	core/totem/frame.c \
	core/totem/membership.c \
	core/totem/nodes.c \
	core/totem/notes.c \
	core/totem/ordering.c \
	core/totem/packing.c \
	core/totem/parting.c \
	core/totem/recovery.c \
	core/totem/store.c \
	core/totem/survey.c \
	core/totem/token.c \
	core/totem/token_delay.c \
	core/totem/totem.c \
	core/totem/wire_decode.c \
	core/totem/wire_encode.c

# The whole node.
libcore_logic_a_SOURCES += \
	core/stack/keys.c \
	core/stack/overdue.c \
	core/stack/reload.c \
	core/stack/requests.c \
	core/stack/ring.c \
	core/stack/stack.c \
	core/stack/stall.c \
	core/stack/statistics.c \
	core/stack/sync_driver.c

# The shell.
noinst_LIBRARIES += libcore.a
libcore_a_SOURCES = \
	core/daemon.c \
	core/host/config_loader.c \
	core/host/host_facts.c \
	core/host/logging.c \
	core/host/ring_store.c \
	core/host/scheduling.c \
	core/host/watchdog.c \
	core/ipc/server.c \
	core/ipc/watch.c \
	core/node.c \
	core/settings.c

# How nodes reach each other.
libcore_a_SOURCES += \
	core/transport/ip_address.c \
	core/transport/key_file.c \
	core/transport/knet/crypto.c \
	core/transport/knet/knet.c \
	core/transport/knet/links.c \
	core/transport/knet/log.c \
	core/transport/knet/statistics.c \
	core/transport/receive_batch.c \
	core/transport/send_batch.c \
	core/transport/transport.c \
	core/transport/udp/interface_watch.c \
	core/transport/udp/socket.c \
	core/transport/udp/udp.c

# This file replaces functions of libc, so it is not in a library that other programs link.
KNET_QUIRKS = core/transport/knet/quirks.c

sbin_PROGRAMS += corosync-core
corosync_core_SOURCES = core/main.c $(KNET_QUIRKS)
corosync_core_LDADD = $(CORE_LIBS)
