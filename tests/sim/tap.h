/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The simulator's tests for CI, reported in TAP: fixed seeds, canonical scenarios, determinism and mutations.
 */
#ifndef QUORATE_TESTS_SIM_TAP_H
#define QUORATE_TESTS_SIM_TAP_H

/* Runs the tests, and returns the exit status. */
int tap_run(void);

#endif
