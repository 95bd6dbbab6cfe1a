/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An asprintf whose result the caller does not free. The texts pile up, so this is for settings and for
 * short-lived processes, never for a daemon's loop. Not thread-safe.
 */
#ifndef QUORATE_COMMON_OS_KEPT_TEXT_H
#define QUORATE_COMMON_OS_KEPT_TEXT_H

/* Formats a text that stays valid until kept_text_free_all(). Exits if memory runs out. */
char *kept_text(const char *format, ...) __attribute__((format(printf, 1, 2), returns_nonnull));

/* Frees all kept texts. Only the parser of options calls this, when it starts on a new command line. */
void kept_text_free_all(void);

#endif
