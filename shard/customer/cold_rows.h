/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An index of the rows of one kind that are only in the store, at 12 bytes a row. It shows without a
 * disk read that a row does not exist, and otherwise where to read it.
 *
 * Which rows are cold is each replica's own choice, and changes no result. A row is either in memory
 * or in the index, and enters the index only once the store has its newest value.
 */
#ifndef SOUK_SHARD_CUSTOMER_COLD_ROWS_H
#define SOUK_SHARD_CUSTOMER_COLD_ROWS_H

#include "shard/storage/key.h"
#include "shard/storage/store.h"

struct cold_row {
    uint32_t tag;     /* 32 bits of the id that the row is looked up by */
    uint32_t prefix;  /* cold_prefix of its key's hash */
    uint32_t seconds; /* Unix time of its last change, if it expires */
};

/* Zeroed but for the first two fields, it is empty. */
struct cold_rows {
    struct store *store;
    uint8_t kind; /* enum customer_row_kind */
    /* Of the first read that failed. No read is tried until the owner clears it. */
    enum status failure;
    struct cold_page *pages;
    uint64_t count;
    uint64_t bytes;
};

static inline uint32_t cold_prefix(uint64_t hash)
{
    return (uint32_t)(hash >> 32);
}

void cold_rows_close(struct cold_rows *cold);
void cold_rows_add(struct cold_rows *cold, struct cold_row row);
bool cold_rows_has(const struct cold_rows *cold, struct cold_row row);
/* The row must be there. */
void cold_rows_remove(struct cold_rows *cold, struct cold_row row);

/* The position of a row in the order of the index: by tag, then by prefix. */
static inline uint64_t cold_position(struct cold_row row)
{
    return (uint64_t)row.tag << 32 | row.prefix;
}
/* The first row at or after the position. */
bool cold_rows_seek(const struct cold_rows *cold, uint64_t position,
                    struct cold_row *out);
/* Up to `count` rows with the least `seconds`, ascending. `out` has room for twice as many. */
size_t cold_rows_oldest(const struct cold_rows *cold, size_t count, struct cold_row *out);

/* Returns OK to continue, NOT_FOUND to stop, or a failure. It may change the index. */
typedef enum status cold_visit(void *context, const struct key_state *key,
                               struct slice value);
/* Visits the stored rows of this kind under the prefix, cold or not. */
void cold_rows_scan(struct cold_rows *cold, uint32_t prefix, cold_visit *visit,
                    void *context);

#endif
