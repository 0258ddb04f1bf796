/* SPDX-License-Identifier: Apache-2.0 */
/* Training examples. Each has the candidates of one request, and says which were chosen next. */
#ifndef SOUK_SHARD_RANKER_DATASET_H
#define SOUK_SHARD_RANKER_DATASET_H

#include "shard/ranker/forest.h"

enum {
    DATASET_ROW_BYTES = FEATURES + 24, /* including what boosting needs */
    DATASET_TOP = 10,                  /* the list length that is scored */
};

struct example {
    uint32_t first; /* row */
    uint16_t count;
    uint16_t hits;    /* rows that were chosen */
    uint32_t targets; /* items that were chosen, also those that are no candidates */
};

struct dataset {
    struct feature_rows rows;
    bool *chosen; /* per row */
    struct example *examples;
    uint32_t example_count;
    size_t example_capacity;
};

/* Memory is touched only as rows are added. */
void dataset_init(struct dataset *dataset, uint32_t rows_max);
void dataset_close(struct dataset *dataset);
/* The rows must fit. */
void dataset_add(struct dataset *dataset, const struct feature_rows *rows,
                 const bool *chosen, uint32_t targets);
struct feature_rows dataset_rows(const struct dataset *dataset,
                                 const struct example *example);

/* Of one list, or their mean. */
struct list_quality {
    double ndcg;
    double hit_rate;
};

/* `chosen` has an entry for each of the list's `count` items, best first. */
struct list_quality list_quality_of(const bool *chosen, uint32_t count, uint32_t targets);

struct comparison {
    struct list_quality first;
    struct list_quality second;
    double error; /* the standard error of the difference in NDCG */
};

/* Ranks every example with both forests. */
struct comparison dataset_compare(const struct dataset *dataset,
                                  const struct forest *first,
                                  const struct forest *second);

#endif
