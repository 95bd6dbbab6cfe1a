/* SPDX-License-Identifier: BSD-3-Clause */
/* A fixed-capacity collection of durations, from which percentiles are computed. */
#ifndef QUORATE_TESTS_BENCH_SAMPLES_H
#define QUORATE_TESTS_BENCH_SAMPLES_H

#include <stddef.h>
#include <stdint.h>

struct samples {
    uint64_t *ns;
    size_t count;
    size_t capacity;
};

void samples_init(struct samples *samples, size_t capacity); /* exits if out of memory */
void samples_fini(struct samples *samples);
void samples_add(struct samples *samples, uint64_t ns); /* does nothing when full */

/* Returns the nearest-rank percentile (1 to 100) in milliseconds, or 0 without samples. Sorts the samples. */
double samples_percentile_ms(struct samples *samples, unsigned percent);

#endif
