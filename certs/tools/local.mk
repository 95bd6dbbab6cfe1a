# SPDX-License-Identifier: BSD-3-Clause
# corosync-qnetd-certutil and corosync-qdevice-net-certutil. Their files belong to the programs, not to the library.

# What the two share.
certs_tool = \
	certs/tools/listing.c \
	certs/tools/tool.c \
	certs/tools/transfer.c

bin_PROGRAMS += corosync-qnetd-certutil
corosync_qnetd_certutil_SOURCES = certs/tools/qnetd_main.c certs/tools/roll_tool.c $(certs_tool)
corosync_qnetd_certutil_LDADD = $(CERTS_LIBS)

if BUILD_DEVICE
sbin_PROGRAMS += corosync-qdevice-net-certutil
corosync_qdevice_net_certutil_SOURCES = \
	certs/tools/device_main.c \
	certs/tools/connect_test.c \
	$(certs_tool)
nodist_corosync_qdevice_net_certutil_SOURCES = certs/tools/quick_start_script.c
CLEANFILES += certs/tools/quick_start_script.c
certs/tools/quick_start_script.c: certs/tools/quick-start.sh
	$(AM_V_GEN)$(MKDIR_P) $(@D) && { echo 'extern const char quick_start_script[];'; echo 'const char quick_start_script[] ='; \
	sed -e '/^ *#/d' -e 's/[\\"]/\\&/g' -e 's/.*/"&\\n"/' $<; echo ';'; } > $@
corosync_qdevice_net_certutil_LDADD = $(CERTS_LIBS)
endif
