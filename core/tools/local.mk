# SPDX-License-Identifier: BSD-3-Clause
# The core's tools, and the core by the name of corosync. Debian's package corosync has programs of the same names, so
# `make install` leaves these out, and `make install-core-tools` installs them, with corosync.conf(5).
# Add one with its page:
#   CORE_TOOLS += corosync-X
#   CORE_TOOL_MANS += docs/man/corosync-X.8
CORE_TOOLS =
CORE_TOOL_MANS =
CORE_TOOLS += corosync-blackbox corosync-cfgtool corosync-cmapctl corosync-cpgtool corosync-keygen corosync-quorumtool
CORE_TOOL_MANS += docs/man/corosync-blackbox.8 docs/man/corosync-cfgtool.8 docs/man/corosync-cmapctl.8 docs/man/corosync-cpgtool.8 \
	docs/man/corosync-keygen.8 docs/man/corosync-quorumtool.8
CORE_TOOL_MANS += docs/man/corosync.conf.5
noinst_PROGRAMS += $(CORE_TOOLS)

noinst_LIBRARIES += libcoretools.a
libcoretools_a_SOURCES = \
	core/tools/nodes.c \
	core/tools/tool.c
# Never libcore_logic.a: functions of its services have the names of those in the client libraries.
CORE_TOOL_LIBS = libcoretools.a $(SHELL_LIBS) $(COROSYNC_LIBS)

corosync_blackbox_SOURCES = core/tools/blackbox.c
corosync_blackbox_LDADD = $(CORE_TOOL_LIBS)
corosync_cfgtool_SOURCES = core/tools/cfgtool.c
corosync_cfgtool_LDADD = $(CORE_TOOL_LIBS)
corosync_cmapctl_SOURCES = core/tools/cmapctl.c core/cmap/value.c core/config/conf_values.c
corosync_cmapctl_LDADD = $(CORE_TOOL_LIBS)
corosync_cpgtool_SOURCES = core/tools/cpgtool.c
corosync_cpgtool_LDADD = $(CORE_TOOL_LIBS)
corosync_keygen_SOURCES = core/tools/keygen.c
corosync_keygen_LDADD = $(CORE_TOOL_LIBS)
corosync_quorumtool_SOURCES = core/tools/quorum_status.c core/tools/quorumtool.c
corosync_quorumtool_LDADD = $(CORE_TOOL_LIBS)

all-local: corosync
corosync: corosync-core
	$(AM_V_GEN)$(LN_S) -f corosync-core $@
CLEANFILES += corosync

install-core-tools: before-install-core-tools
	$(MKDIR_P) '$(DESTDIR)$(sbindir)' '$(DESTDIR)$(mandir)/man5' '$(DESTDIR)$(man8dir)'
	$(INSTALL_PROGRAM) $(CORE_TOOLS) '$(DESTDIR)$(sbindir)'
	test -e '$(DESTDIR)$(sbindir)/corosync' || $(LN_S) corosync-core '$(DESTDIR)$(sbindir)/corosync'
	$(INSTALL_DATA) $(addprefix $(srcdir)/,$(filter %.8,$(CORE_TOOL_MANS))) '$(DESTDIR)$(man8dir)'
	$(INSTALL_DATA) $(srcdir)/docs/man/corosync.conf.5 '$(DESTDIR)$(mandir)/man5'
uninstall-core-tools: before-uninstall-core-tools
	rm -f '$(DESTDIR)$(mandir)/man5/corosync.conf.5'
	cd '$(DESTDIR)$(sbindir)' && rm -f $(CORE_TOOLS) && { test ! -L corosync || rm -f corosync; }
	cd '$(DESTDIR)$(man8dir)' && rm -f $(notdir $(filter %.8,$(CORE_TOOL_MANS)))
