/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The fixture for the tests of the cmap service: one service with its key store, and two clients. It is
 * global, and is set up and torn down for each test.
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_CMAP_DRIVER_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_CMAP_DRIVER_H

#include "core/services/cmap/service.h"
#include "tests/unit/core/support/service_driver.h"

#define ME 2
/* A and B are the connection IDs of the two clients. */
#define A 11
#define B 12

enum { SET, DELETE, GET, ADJUST, ITERATE, NEXT, ITERATE_END, TRACK, TRACK_END, SET_MAP };

extern struct cmap_store keys;
extern struct cmap_service *service;
extern struct service_driver driver;

int set_up_cmap(void **state);
int tear_down_cmap(void **state);

void send_track(uint64_t conn, const char *name, uint32_t bits, uint64_t cookie);

#endif
