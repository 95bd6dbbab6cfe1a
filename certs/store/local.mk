# SPDX-License-Identifier: BSD-3-Clause
# The arbiter's and the nodes' certificate stores, as NSS databases or PEM files.

libcerts_a_SOURCES += \
	certs/store/ca.c \
	certs/store/ca_create.c \
	certs/store/ca_open.c \
	certs/store/ca_transfer.c \
	certs/store/capacity.c \
	certs/store/daemon_options.c \
	certs/store/directory.c \
	certs/store/entries.c \
	certs/store/form.c \
	certs/store/form_pem.c \
	certs/store/issued.c \
	certs/store/node_store.c \
	certs/store/place.c \
	certs/store/revoked.c \
	certs/store/roll_over.c
if STATIC
libcerts_a_SOURCES += certs/store/no_nss.c
else
libcerts_a_SOURCES += \
	certs/store/form_nss.c \
	certs/store/nss_db.c
endif
