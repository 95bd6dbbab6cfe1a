# SPDX-License-Identifier: BSD-3-Clause
# Enrolment without ssh (docs/design/enrolment.md): corosync-qnetd-enrol, and the code that it shares with the tools.

libcerts_logic_a_SOURCES += \
	certs/logic/revocations.c \
	certs/logic/revocations.h

libcerts_a_SOURCES += \
	certs/enrol/ask.c \
	certs/enrol/ask.h \
	certs/enrol/identities.c \
	certs/enrol/identities.h \
	certs/enrol/code.c \
	certs/enrol/code.h \
	certs/enrol/exchange.c \
	certs/enrol/exchange.h \
	certs/enrol/handover.c \
	certs/enrol/handover.h \
	certs/enrol/invitations.c \
	certs/enrol/invitations.h \
	certs/enrol/invite.c \
	certs/enrol/invite.h \
	certs/enrol/join.c \
	certs/enrol/join.h \
	certs/enrol/revoke.c \
	certs/enrol/revoke.h \
	certs/enrol/serve.c \
	certs/enrol/serve.h

# Started by the arbiter for each node that enrols.
libexec_PROGRAMS = corosync-qnetd-enrol
corosync_qnetd_enrol_SOURCES = certs/enrol/main.c
corosync_qnetd_enrol_LDADD = $(CERTS_LIBS)
