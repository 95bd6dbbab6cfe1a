/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Invitation codes (docs/design/enrolment.md): 19 random characters and a check character, in four groups.
 * The code is the pre-shared key of the TLS handshake, and its hash tells the arbiter which invitation is
 * meant. Used by both certificate tools and by the enrolment program.
 */
#ifndef QUORATE_CERTS_ENROL_CODE_H
#define QUORATE_CERTS_ENROL_CODE_H

#include <stdbool.h>

#include "certs/failure.h"

#define CODE_SIZE 24    /* "7Q3KD-9MX4T-0VN8R-3HCWE", terminated */
#define CODE_ID_SIZE 17 /* 16 hexadecimal digits, terminated */

/* Generates a random code. Returns false if the random number generator fails. */
bool code_new(char code[CODE_SIZE]);

/*
 * Parses a code as the user typed it. Case, hyphens and blanks are ignored, O is read as 0, and I and L as 1.
 * Returns Q_ERR_INVALID if the code is mistyped. Only the arbiter can tell whether the code exists.
 */
enum q_err code_read(const char *typed, char code[CODE_SIZE], struct q_failure *why);

/* Derives the ID of the code's invitation. The ID is no secret. */
void code_id(const char *code, char id[CODE_ID_SIZE]);

#endif
