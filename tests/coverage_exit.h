/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * gcc saves the coverage counters in exit(), but many of our processes leave through _exit(). With
 * --enable-coverage, the linker redirects those calls to the function below. It is weak and is included in
 * every file, so that no program needs an extra object.
 */
#ifndef QUORATE_TESTS_COVERAGE_EXIT_H
#define QUORATE_TESTS_COVERAGE_EXIT_H

#include <unistd.h>

void __gcov_dump(void);
_Noreturn void __real__exit(int status);
_Noreturn void __wrap__exit(int status);

__attribute__((weak, no_profile_instrument_function)) void __wrap__exit(int status)
{
    /* A process in an empty chroot cannot reach the files, and would print an error for each of them. */
    if (access("/dev/null", F_OK) == 0)
        __gcov_dump();
    __real__exit(status);
}

#endif
