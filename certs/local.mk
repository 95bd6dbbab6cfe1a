# SPDX-License-Identifier: BSD-3-Clause
# Certificates. certs/logic is pure and goes into libcerts_logic.a (tests/lint checks it); libcerts.a makes, reads (x509) and
# stores (store) certificates, for the two tools (tools) and for enrolment (enrol).

noinst_LIBRARIES += libcerts_logic.a libcerts.a

libcerts_logic_a_SOURCES = \
	certs/logic/conf_value.c \
	certs/logic/key_kind.c \
	certs/logic/name.c \
	certs/logic/nicknames.c \
	certs/logic/profile.c \
	certs/logic/serial.c

libcerts_a_SOURCES = \
	certs/enrol/reach.c \
	certs/failure.c

# What to link a program of certificates with.
CERTS_LIBS = libcerts.a libcerts_logic.a $(SHELL_LIBS)
