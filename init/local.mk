# SPDX-License-Identifier: BSD-3-Clause
# Service files: units, sysusers.d, example defaults files, bash completion.

SERVICES = corosync-qnetd
USERS = corosync-qnetd
COMPLETED = corosync-qnetd-tool
if BUILD_DEVICE
SERVICES += corosync-qdevice
COMPLETED += corosync-qdevice-tool
endif
if BUILD_CORE
SERVICES += corosync-core
endif
SERVICES += quorate
USERS += quorate
COMPLETED += quorate

UNITS = $(SERVICES:%=init/%.service) init/quorate-notify.service
noinst_DATA = $(UNITS)
CLEANFILES += $(UNITS)

# Without libsystemd the daemon cannot tell systemd that it is ready or alive.
if HAVE_SYSTEMD
service_type = notify
service_watchdog = WatchdogSec=30
else
service_type = exec
service_watchdog =
endif

init/%.service: $(top_srcdir)/init/%.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(SED) \
	    -e 's|@bindir[@]|$(bindir)|g' -e 's|@sbindir[@]|$(sbindir)|g' -e 's|@sysconfdir[@]|$(sysconfdir)|g' \
	    -e 's|@service_type[@]|$(service_type)|g' -e 's|@service_watchdog[@]|$(service_watchdog)|g' \
	    $< > $@.tmp && mv $@.tmp $@

if INSTALL_UNITS
systemdsystemunit_DATA = $(UNITS)
endif

# A file in sysusers.d is named after the user it creates, without the word sysusers.
if INSTALL_SYSUSERS
install-data-hook:
	$(MKDIR_P) '$(DESTDIR)$(sysusersdir)'
	for name in $(USERS); do $(INSTALL_DATA) $(srcdir)/init/$$name.sysusers '$(DESTDIR)$(sysusersdir)'/$$name.conf || exit; done
uninstall-hook:
	for name in $(USERS); do rm -f '$(DESTDIR)$(sysusersdir)'/$$name.conf; done
endif

# Installed only as an example, so that an administrator's own defaults file is never overwritten.
exampledir = $(docdir)/examples
example_DATA = $(SERVICES:%=init/%.default) docs/monitoring/alerts.yml docs/monitoring/grafana-arbiter.json

# Bash looks for a file with the name of the program.
completiondir = $(datadir)/bash-completion/completions
completion_DATA = $(COMPLETED:%=init/completions/%)
CLEANFILES += $(completion_DATA)
$(completion_DATA): $(top_srcdir)/init/completion.bash
	$(AM_V_GEN)$(MKDIR_P) $(@D) && cp -f $< $@
