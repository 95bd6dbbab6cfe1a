# SPDX-License-Identifier: BSD-3-Clause
# The services probe. It is a program of its own, so that the device and quorate do without libxml2.

libexec_PROGRAMS += services/quorate-services
services_quorate_services_SOURCES = \
	services/main.c \
	services/pacemaker.c \
	services/proxmox.c \
	services/sbd.c
services_quorate_services_LDADD = libshell.a $(PURE_LIBS) $(JANSSON_LIBS) $(LIBXML_LIBS)
services/pacemaker.o: CPPFLAGS += $(LIBXML_CFLAGS)
