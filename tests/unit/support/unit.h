/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The preamble of every unit test: cmocka, after the standard headers that cmocka.h needs but does not
 * include itself.
 */
#ifndef QUORATE_TESTS_UNIT_SUPPORT_UNIT_H
#define QUORATE_TESTS_UNIT_SUPPORT_UNIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

/* cmocka 2 deprecates assert_in_range(), but Debian 12 lacks its successors. */
#define CMOCKA_DISABLE_DEPRECATION_WARNINGS
#include <cmocka.h>

#endif
