/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/metric.h"

#include <stdatomic.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/exposition.h"

static const uint64_t metric_buckets_us[METRIC_BUCKETS] = {
    50,      100,     250,      500,      1000,     2500,   5000,
    10000,   25000,   50000,    100000,   250000,   500000, 1000000,
    2500000, 5000000, 10000000, 30000000, 60000000,
};

struct metric_row {
    enum metric_kind kind;
    const char *name;
    const char *help;
};

static const struct metric_row metric_rows[METRIC_COUNT] = {
#define METRIC_ROW(identifier, kind, name, help)                                         \
    [METRIC_##identifier] = {METRIC_KIND_##kind, name, help},
    METRIC_TABLE(METRIC_ROW)
#undef METRIC_ROW
};

static struct {
    _Atomic int64_t value; /* counter or gauge; a histogram's count */
    _Atomic uint64_t sum;
    _Atomic uint64_t buckets[METRIC_BUCKETS];
} metric_cells[METRIC_COUNT];

void metric_add(enum metric metric, uint64_t amount)
{
    ASSERT(metric_rows[metric].kind == METRIC_KIND_COUNTER);
    atomic_fetch_add_explicit(&metric_cells[metric].value, (int64_t)amount,
                              memory_order_relaxed);
}

void metric_gauge_add(enum metric metric, int64_t change)
{
    ASSERT(metric_rows[metric].kind == METRIC_KIND_GAUGE);
    atomic_fetch_add_explicit(&metric_cells[metric].value, change, memory_order_relaxed);
}

void metric_gauge_set(enum metric metric, int64_t value)
{
    ASSERT(metric_rows[metric].kind == METRIC_KIND_GAUGE);
    atomic_store_explicit(&metric_cells[metric].value, value, memory_order_relaxed);
}

unsigned metric_bucket(uint64_t microseconds)
{
    unsigned bucket = 0;
    while (bucket < METRIC_BUCKETS && microseconds > metric_buckets_us[bucket]) {
        bucket++;
    }
    return bucket;
}

uint64_t metric_bucket_max_us(unsigned bucket)
{
    ASSERT(bucket < METRIC_BUCKETS);
    return metric_buckets_us[bucket];
}

void metric_observe_us(enum metric metric, uint64_t microseconds)
{
    ASSERT(metric_rows[metric].kind == METRIC_KIND_HISTOGRAM);
    atomic_fetch_add_explicit(&metric_cells[metric].value, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&metric_cells[metric].sum, microseconds,
                              memory_order_relaxed);
    unsigned bucket = metric_bucket(microseconds);
    if (bucket < METRIC_BUCKETS) {
        atomic_fetch_add_explicit(&metric_cells[metric].buckets[bucket], 1,
                                  memory_order_relaxed);
    }
}

int64_t metric_value(enum metric metric)
{
    return atomic_load_explicit(&metric_cells[metric].value, memory_order_relaxed);
}

const char *metric_name(enum metric metric)
{
    return metric_rows[metric].name;
}

uint64_t metric_sum_us(enum metric metric)
{
    return atomic_load_explicit(&metric_cells[metric].sum, memory_order_relaxed);
}

static void metric_render_histogram(struct buffer *out, enum metric metric,
                                    enum exposition_unit unit)
{
    const struct metric_row *row = &metric_rows[metric];
    uint64_t buckets[METRIC_BUCKETS];
    const struct exposition_histogram histogram = {.count =
                                                       (uint64_t)metric_value(metric),
                                                   .sum_us = metric_sum_us(metric),
                                                   .buckets = buckets};
    for (unsigned i = 0; i < METRIC_BUCKETS; i++) {
        buckets[i] =
            atomic_load_explicit(&metric_cells[metric].buckets[i], memory_order_relaxed);
    }
    exposition_histogram_family(out, row->name, unit, row->help);
    exposition_histogram(out, row->name, unit, "", &histogram);
}

void metric_render(struct buffer *out, bool legacy_names)
{
    for (unsigned i = 0; i < METRIC_COUNT; i++) {
        const struct metric_row *row = &metric_rows[i];
        if (row->kind == METRIC_KIND_GAUGE &&
            strcmp(strrchr(row->name, '_'), "_us") == 0) {
            exposition_duration_gauge(out, row->name, row->help,
                                      (uint64_t)metric_value((enum metric)i));
            continue;
        }
        if (row->kind != METRIC_KIND_HISTOGRAM) {
            exposition_family(out, row->name, row->kind, row->help);
            exposition_sample(out, row->name, "", metric_value((enum metric)i));
            continue;
        }
        metric_render_histogram(out, (enum metric)i, EXPOSITION_SECONDS);
        if (legacy_names) {
            metric_render_histogram(out, (enum metric)i, EXPOSITION_MICROSECONDS);
        }
    }
}
