/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libknet's counters as keys stats.knet.*, with the names and types of the upstream daemon. Called by the
 * transport.
 */
#ifndef QUORATE_CORE_TRANSPORT_KNET_STATISTICS_H
#define QUORATE_CORE_TRANSPORT_KNET_STATISTICS_H

#include "core/cmap/store.h"
#include "core/transport/knet/links.h"

/* Sets stats.knet.handle.* and stats.knet.node<N>.link<L>.*; deletes the keys of links that are gone. */
void knet_statistics_refresh(struct cmap_store *statistics, const struct knet_links *links);

#endif
