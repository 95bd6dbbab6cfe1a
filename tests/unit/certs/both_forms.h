/* SPDX-License-Identifier: BSD-3-Clause */
/* For tests that apply to both forms of a certificate store: an NSS database and PEM files. */
#ifndef QUORATE_TESTS_UNIT_CERTS_BOTH_FORMS_H
#define QUORATE_TESTS_UNIT_CERTS_BOTH_FORMS_H

#include "tests/unit/support/unit.h"

/* Defines a case that runs twice: after the file's set_up_nss(), and then after its set_up_pem(). */
#define TEST_NSS_AND_PEM(name)                                                                               \
    static void name(void **state);                                                                          \
    __attribute__((constructor)) static void register_##name(void)                                           \
    {                                                                                                        \
        unit_register(#name, name, (struct unit_fixture){set_up_nss, tear_down}, __LINE__);                  \
        unit_register(#name, name, (struct unit_fixture){set_up_pem, tear_down}, __LINE__);                  \
    }                                                                                                        \
    static void name(void **state)

#endif
