# SPDX-License-Identifier: BSD-3-Clause
# The membership core. core/totem, core/services, core/config and core/stack are pure and go into libcore_logic.a (tests/lint
# checks it); every directory has its own list here.

noinst_LIBRARIES += libcore_logic.a
libcore_logic_a_SOURCES =

# What services share.
libcore_logic_a_SOURCES += \
	core/services/ipc_wire.h \
	core/services/link_status.h \
	core/services/message_queue.c \
	core/services/message_queue.h \
	core/services/outbox.c \
	core/services/outbox.h \
	core/services/service.h

# The synchronisation after a change of the membership.
libcore_logic_a_SOURCES += \
	core/services/sync.c \
	core/services/sync.h \
	core/services/sync_wire.c \
	core/services/sync_wire.h

# Votes and quorum.
libcore_logic_a_SOURCES += \
	core/services/quorum.c \
	core/services/quorum.h \
	core/services/votequorum/client.c \
	core/services/votequorum/count.c \
	core/services/votequorum/delivered.c \
	core/services/votequorum/device.c \
	core/services/votequorum/grow.c \
	core/services/votequorum/machine.h \
	core/services/votequorum/output.c \
	core/services/votequorum/rules.c \
	core/services/votequorum/rules.h \
	core/services/votequorum/shrink.c \
	core/services/votequorum/votequorum.c \
	core/services/votequorum/votequorum.h \
	core/services/votequorum/wire.c \
	core/services/votequorum/wire.h

# Process groups.
libcore_logic_a_SOURCES += \
	core/services/cpg/check.c \
	core/services/cpg/client.c \
	core/services/cpg/cpg.c \
	core/services/cpg/cpg.h \
	core/services/cpg/delivered.c \
	core/services/cpg/event.c \
	core/services/cpg/group.c \
	core/services/cpg/iteration.c \
	core/services/cpg/machine.h \
	core/services/cpg/sync.c \
	core/services/cpg/wire.c \
	core/services/cpg/wire.h

# Keys and values.
libcore_logic_a_SOURCES += \
	core/cmap/changes.c \
	core/cmap/cs_error.h \
	core/cmap/handles.c \
	core/cmap/name_tree.c \
	core/cmap/name_tree.h \
	core/cmap/store.c \
	core/cmap/store.h \
	core/cmap/store_internal.h \
	core/cmap/value.c \
	core/cmap/value.h

# The services of keys and of configuration.
libcore_logic_a_SOURCES += \
	core/services/cfg/cfg.c \
	core/services/cfg/cfg.h \
	core/services/cfg/machine.h \
	core/services/cfg/requests.c \
	core/services/cfg/shutdown.c \
	core/services/cfg/status.c \
	core/services/cmap/machine.h \
	core/services/cmap/requests.c \
	core/services/cmap/samples.c \
	core/services/cmap/service.c \
	core/services/cmap/service.h \
	core/services/cmap/wire.c \
	core/services/cmap/wire.h

# Configuration.
libcore_logic_a_SOURCES += \
	core/config/conf_facts.c \
	core/config/conf_facts.h \
	core/config/conf_map.c \
	core/config/conf_map.h \
	core/config/conf_report.c \
	core/config/conf_report.h \
	core/config/conf_values.c \
	core/config/conf_values.h \
	core/config/config_check.c \
	core/config/config_internal.h \
	core/config/config_links.c \
	core/config/config_logging.c \
	core/config/config_nodes.c \
	core/config/config_publish.c \
	core/config/config_reload.c \
	core/config/config_reload.h \
	core/config/config_start.c \
	core/config/config_start.h \
	core/config/core_config.c \
	core/config/core_config.h \
	core/config/totem_config.c \
	core/config/totem_config.h \
	core/config/votequorum_config.c \
	core/config/votequorum_config.h

# The ring.
libcore_logic_a_SOURCES += \
	core/totem/actions.c \
	core/totem/assembly.c \
	core/totem/assembly.h \
	core/totem/backoff.c \
	core/totem/blame.c \
	core/totem/commit.c \
	core/totem/datagram.c \
	core/totem/datagram.h \
	core/totem/delivery.c \
	core/totem/flow.c \
	core/totem/frame.c \
	core/totem/frame.h \
	core/totem/machine.h \
	core/totem/membership.c \
	core/totem/nodes.c \
	core/totem/nodes.h \
	core/totem/notes.c \
	core/totem/octets.h \
	core/totem/ordering.c \
	core/totem/packing.c \
	core/totem/packing.h \
	core/totem/parting.c \
	core/totem/recovery.c \
	core/totem/settings.h \
	core/totem/store.c \
	core/totem/store.h \
	core/totem/survey.c \
	core/totem/survey.h \
	core/totem/token.c \
	core/totem/token_delay.c \
	core/totem/totem.c \
	core/totem/totem.h \
	core/totem/wire.h \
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
	core/stack/stack.h \
	core/stack/stack_internal.h \
	core/stack/stall.c \
	core/stack/statistics.c \
	core/stack/sync_driver.c

# The shell.
noinst_LIBRARIES += libcore.a
libcore_a_SOURCES = \
	core/daemon.c \
	core/daemon.h \
	core/host/config_loader.c \
	core/host/config_loader.h \
	core/host/host_facts.c \
	core/host/host_facts.h \
	core/host/logging.c \
	core/host/logging.h \
	core/host/ring_store.c \
	core/host/ring_store.h \
	core/host/scheduling.c \
	core/host/scheduling.h \
	core/host/watchdog.c \
	core/host/watchdog.h \
	core/ipc/server.c \
	core/ipc/server.h \
	core/ipc/watch.c \
	core/ipc/watch.h \
	core/node.c \
	core/node.h \
	core/settings.c \
	core/settings.h

# How nodes reach each other.
libcore_a_SOURCES += \
	core/transport/ip_address.c \
	core/transport/ip_address.h \
	core/transport/key_file.c \
	core/transport/key_file.h \
	core/transport/knet/crypto.c \
	core/transport/knet/crypto.h \
	core/transport/knet/knet.c \
	core/transport/knet/links.c \
	core/transport/knet/links.h \
	core/transport/knet/log.c \
	core/transport/knet/log.h \
	core/transport/knet/statistics.c \
	core/transport/knet/statistics.h \
	core/transport/receive_batch.c \
	core/transport/receive_batch.h \
	core/transport/send_batch.c \
	core/transport/send_batch.h \
	core/transport/transport.c \
	core/transport/transport.h \
	core/transport/transport_internal.h \
	core/transport/udp/interface_watch.c \
	core/transport/udp/interface_watch.h \
	core/transport/udp/socket.c \
	core/transport/udp/socket.h \
	core/transport/udp/udp.c

# This file replaces functions of libc, so it is not in a library that other programs link.
KNET_QUIRKS = core/transport/knet/quirks.c core/transport/knet/quirks.h

sbin_PROGRAMS += corosync-core
corosync_core_SOURCES = core/main.c $(KNET_QUIRKS)
corosync_core_LDADD = $(CORE_LIBS)
