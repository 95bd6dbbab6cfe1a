/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads Pacemaker's configuration (the CIB): the XPaths of its parts, the formats of its values, and the
 * cluster's options. None of this needs a running Pacemaker.
 */
#ifndef QUORATE_PROBE_CIB_H
#define QUORATE_PROBE_CIB_H

#include <jansson.h>
#include <stdbool.h>

#include "probe/xml.h"

#define SCORE_INFINITY 1000000

/* XPaths into Pacemaker's configuration (the CIB). */
#define OPTIONS "/cib/configuration/crm_config/*[not(rule)]/nvpair"
#define RESOURCES "/cib/configuration/resources"
#define CONSTRAINTS "/cib/configuration/constraints"
#define PROMOTABLE_BUNDLES RESOURCES "/bundle[*/@promoted-max > 0 or */@masters > 0]"
/*
 * Matches real fence agents. fence_kdump only waits for a dump, and fence_heuristics_* guard other devices.
 */
#define FENCE_AGENT                                                                                          \
    "@class='stonith' and @type!='fence_kdump' and not(starts-with(@type, 'fence_heuristics'))"
/* Selects the configured fence devices. Only Pacemaker knows which are disabled: see state.fence_devices. */
#define FENCE_DEVICES                                                                                        \
    RESOURCES "//primitive[" FENCE_AGENT " or @template=" RESOURCES "/template[" FENCE_AGENT "]/@id]"

/* Returns whether this is one of Pacemaker's words for "false", which SBD shares. */
bool cib_is_false(const char *word);

/* Returns whether an option is set, and not to one of the words for "false". */
bool cib_is_true(const char *word);

/* Parses a score, and limits it to plus or minus SCORE_INFINITY. */
long long cib_score(const char *text);

/* Parses a duration, which is in seconds unless it has a unit. Returns -1 for all negative values. */
int cib_duration_s(const char *text);

/* Returns the value of a cluster option, or "" if it is not set. */
const char *cib_option(const xmlNodeSet *options, const char *name);

/* Returns whether diskless SBD can fence any node. */
bool cib_has_watchdog_fencing(const xmlNodeSet *options);

/*
 * Sets the answer's members "without_quorum", "quorum_ignored", "fencing", "promotable" and "node_storage". A
 * disabled fence device counts as a device, until fencing_correct_device() has been called.
 */
void cib_describe_options(xmlDoc *cib, json_t *answer);

#endif
