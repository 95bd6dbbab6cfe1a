# SPDX-License-Identifier: BSD-3-Clause
# Manual pages. Add one with:  man_MANS += docs/man/NAME.8
# They are distributed with the whole docs directory and checked by `mandoc -T lint` in tests/lint.
man_MANS += docs/man/corosync-qnetd.8 docs/man/corosync-qnetd-tool.8 docs/man/corosync-qnetd-certutil.8
if BUILD_DEVICE
man_MANS += docs/man/corosync-qdevice.8 docs/man/corosync-qdevice-tool.8 docs/man/corosync-qdevice-net-certutil.8
endif
if BUILD_CORE
man_MANS += docs/man/corosync-core.8
endif
man_MANS += docs/man/quorate.8

# The guides, because messages and manual pages refer to them. A message names one as Q_DOCDIR "/howto/NAME.md".
DOCUMENTS = $(patsubst $(srcdir)/docs/%,%,$(wildcard $(addprefix $(srcdir)/docs/,*.md *.png *.svg */*.md)))
.PHONY: install-documents uninstall-documents
install-data-local: install-documents
uninstall-local: uninstall-documents
install-documents:
	$(MKDIR_P) $(foreach directory,$(sort $(dir $(DOCUMENTS))),'$(DESTDIR)$(docdir)/$(directory)')
	@for name in $(DOCUMENTS); do $(INSTALL_DATA) $(srcdir)/docs/$$name '$(DESTDIR)$(docdir)'/$$name || exit; done
uninstall-documents:
	@for name in $(DOCUMENTS); do rm -f '$(DESTDIR)$(docdir)'/$$name; done
