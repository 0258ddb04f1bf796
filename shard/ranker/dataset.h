/* SPDX-License-Identifier: Apache-2.0 */
/* Training examples. Each has the candidates of one request, and says which were chosen next. */
#ifndef SOUK_SHARD_RANKER_DATASET_H
#define SOUK_SHARD_RANKER_DATASET_H

#include "shard/base/hash_table.h"
#include "shard/ranker/forest.h"

enum {
    DATASET_ROW_BYTES = FEATURES + 24, /* including what boosting or evaluating needs */
    DATASET_TOP = 10,                  /* the list length that is scored */
    DATASET_MOST_SHOWN = 20,
};

struct example {
    uint32_t first; /* row */
    uint16_t count;
    uint16_t hits;    /* rows that were chosen */
    uint32_t targets; /* items that were chosen, also those that are no candidates */
};

struct dataset {
    struct feature_rows rows;
    bool *chosen;       /* per row */
    uint64_t *items;    /* per row, if the examples are evaluated */
    uint32_t catalogue; /* items that a list could have; the caller sets it */
    struct example *examples;
    uint32_t example_count;
    size_t example_capacity;
};

/* Memory is touched only as rows are added. */
void dataset_init(struct dataset *dataset, uint32_t rows_max);
void dataset_close(struct dataset *dataset);
/* The rows must fit. `items` may be NULL. */
void dataset_add(struct dataset *dataset, const struct feature_rows *rows,
                 const uint64_t *items, const bool *chosen, uint32_t targets);
struct feature_rows dataset_rows(const struct dataset *dataset,
                                 const struct example *example);

/* Of one list, or their mean. */
struct list_quality {
    double ndcg;
    double hit_rate;
    /* Of all lists together. */
    double coverage; /* the share of the catalogue that is shown */
    double
        concentration; /* the share of the positions that the DATASET_MOST_SHOWN take */
};

/* How often each item is shown. Zeroed is empty. */
struct shown_counts {
    struct hash_table items;
    uint64_t positions;
};

void shown_counts_add(struct shown_counts *exposure, uint64_t item);
/* Sets the coverage and the concentration, and frees the counts. */
void shown_counts_finish(struct shown_counts *exposure, uint32_t catalogue,
                         struct list_quality *quality);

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
