# SPDX-License-Identifier: BSD-3-Clause
# The services probe. It is a program of its own, so that the device and quorate do without libxml2.

libexec_PROGRAMS += probe/quorate-services
probe_quorate_services_SOURCES = \
	probe/cib.c \
	probe/fencing.c \
	probe/forecast.c \
	probe/guests.c \
	probe/instances.c \
	probe/jobs.c \
	probe/main.c \
	probe/outages.c \
	probe/pacemaker.c \
	probe/proxmox.c \
	probe/replicas.c \
	probe/resource.c \
	probe/sbd.c \
	probe/simulate.c \
	probe/state.c \
	probe/xml.c
probe_quorate_services_LDADD = libshell.a $(PURE_LIBS) $(JANSSON_LIBS) $(LIBXML_LIBS)
$(probe_quorate_services_OBJECTS): CPPFLAGS += $(LIBXML_CFLAGS)
