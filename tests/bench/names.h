/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Cluster names, shared by bench-credentials and bench-load. The number of clusters is limited because each
 * client's loopback address contains its cluster's number in 16 bits.
 */
#ifndef QUORATE_TESTS_BENCH_NAMES_H
#define QUORATE_TESTS_BENCH_NAMES_H

#include <stdio.h>

#define BENCH_CLUSTERS_MAX 65536u
#define BENCH_NAME_SIZE 24

static inline void bench_cluster_name(unsigned index, char name[BENCH_NAME_SIZE])
{
    snprintf(name, BENCH_NAME_SIZE, "bench-%05u", index);
}

#endif
