# SPDX-License-Identifier: BSD-3-Clause
# Enrolment without ssh (docs/design/enrolment.md): corosync-qnetd-enrol, and the code that it shares with the tools.

libcerts_logic_a_SOURCES += \
	certs/logic/enrollee.c \
	certs/logic/revocations.c

libcerts_a_SOURCES += \
	certs/enrol/ask.c \
	certs/enrol/identities.c \
	certs/enrol/code.c \
	certs/enrol/daemon.c \
	certs/enrol/exchange.c \
	certs/enrol/handover.c \
	certs/enrol/holders.c \
	certs/enrol/invitations.c \
	certs/enrol/invite.c \
	certs/enrol/join.c \
	certs/enrol/revoke.c \
	certs/enrol/serve.c

# Started by the arbiter for each node that enrols.
libexec_PROGRAMS = corosync-qnetd-enrol
corosync_qnetd_enrol_SOURCES = certs/enrol/main.c
corosync_qnetd_enrol_LDADD = $(CERTS_LIBS)
