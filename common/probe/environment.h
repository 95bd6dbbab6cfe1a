/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The environment of the services probe. The probe and Pacemaker's tools inherit it from whoever has started
 * quorate or the device, but must always describe the running cluster and this node.
 */
#ifndef QUORATE_COMMON_PROBE_ENVIRONMENT_H
#define QUORATE_COMMON_PROBE_ENVIRONMENT_H

/*
 * Removes from this process the variables that would make the probe describe something else. Call it once,
 * before setting any variable for the probe, and before starting any thread.
 */
void services_clean_environment(void);

#endif
