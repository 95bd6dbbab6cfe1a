/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the state of Proxmox VE's replication jobs from its files. It reports only the facts, and
 * quorate/logic/doctor/replication.c decides what they mean.
 */
#ifndef QUORATE_PROBE_JOBS_H
#define QUORATE_PROBE_JOBS_H

#include <jansson.h>

/*
 * Adds an issue for each enabled replication job of an HA guest, unless its latest run is known to have
 * succeeded. Stopped guests count too, because HA also moves those away from a dead node.
 *
 * `guests` is the object "ids" of .vmlist, and `managed` the object "service_status" of ha/manager_status.
 */
void jobs_add_issues(const char *own_node, const json_t *guests, const json_t *managed, json_t *issues);

#endif
