/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks that the administrator has silenced: one file for each in /etc/quorate/silenced (with --data, in
 * DIR/silenced), named by findings_silence_key(). What a file contains does not matter, so it can say why.
 */
#ifndef QUORATE_QUORATE_COMMANDS_SILENCE_H
#define QUORATE_QUORATE_COMMANDS_SILENCE_H

#include "common/base/err.h"
#include "quorate/logic/facts/facts.h"

/*
 * quorate silence and quorate unsilence. `subject` may be NULL. Both print their success. Q_ERR_INVALID: see
 * silences_check(). Q_ERR_IO.
 */
enum q_err silence_add(const struct facts *facts, const char *name, const char *subject,
                       struct q_failure *why);
enum q_err silence_remove(const char *name, const char *subject, struct q_failure *why);

#endif
