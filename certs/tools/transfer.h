/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Code shared by both tools for --import and --convert: reading the given files, and choosing the source and
 * target stores. Errors are printed to standard error.
 */
#ifndef QUORATE_CERTS_TRANSFER_H
#define QUORATE_CERTS_TRANSFER_H

#include "certs/tools/tool.h"
#include "certs/x509/identity.h"
#include "certs/store/place.h"

/*
 * Reads the certificate, key and CA files into *out, which the caller frees. Returns TOOL_OK, or prints an
 * error and returns the exit status.
 */
int transfer_read(const struct transfer_files *files, struct certs_identity *out);

/* Chooses the stores to convert from and to, where `to_form` is "pem" or "nss". Returns the exit status. */
int transfer_places(const char *to_form, const char *nss_dir, const char *pem_dir, struct certs_place *from,
                    struct certs_place *to);

/* Prints that a conversion is done, and which of the two stores the named daemon will use. */
void transfer_done(const char *daemon, const struct certs_place *from, const struct certs_place *to);

#endif
