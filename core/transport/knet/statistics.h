/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Publishes libknet's counters as the keys stats.knet.*, with the same names and types as upstream's daemon.
 */
#ifndef QUORATE_CORE_TRANSPORT_KNET_STATISTICS_H
#define QUORATE_CORE_TRANSPORT_KNET_STATISTICS_H

#include "core/cmap/store.h"
#include "core/transport/knet/links.h"

/* Sets stats.knet.handle.* and stats.knet.node<N>.link<L>.*; deletes the keys of links that are gone. */
void knet_statistics_refresh(struct cmap_store *statistics, const struct knet_links *links);

#endif
