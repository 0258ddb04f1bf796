/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of rows that a source can stream exactly once, behind the interface of stock_stream.h. */
#ifndef SOUK_CLIENT_CLI_STREAM_KIND_H
#define SOUK_CLIENT_CLI_STREAM_KIND_H

#include "client/cli/import/import_record.h"

struct stream_start {
    struct souk_client *client;
    const struct souk_stock_stream_options *options;
    unsigned flags;             /* enum souk_stream_flag */
    struct import_rules *rules; /* gets the feature level, where rows depend on it */
};

struct stream_kind {
    size_t update_size; /* one that is all 0 is refused by the server */
    size_t mark_at;     /* where in it its mark lies */
    void (*describe)(struct schema *out_schema, struct import_rules *out_rules);
    /* False: the row is bad. */
    bool (*convert)(struct import_rules *rules, struct row *row, void *out_update);
    enum souk_code (*open)(const struct stream_start *start, void **out_stream,
                           uint64_t *out_last, struct souk_error *out_error);
    /* Precedes a send. NULL for the kinds whose records carry their own identity. */
    bool (*set_ids)(void *stream, const struct souk_update_id *update_ids);
    /* `sequences` is NULL if they are consecutive. */
    enum souk_code (*send)(void *stream, const void *updates, const uint64_t *sequences,
                           size_t count, struct souk_error *out_error);
    enum souk_code (*skip)(void *stream, uint64_t through, struct souk_error *out_error);
    enum souk_code (*drain)(void *stream, struct souk_error *out_error);
    enum souk_code (*barrier)(void *stream, uint64_t mark, struct souk_error *out_error);
    uint64_t (*mark)(const void *stream, uint64_t *out_sequence);
    /* NULL for the kinds whose records carry their own identity. */
    uint64_t (*decided)(const void *stream);
    enum souk_code (*status)(void *stream, struct souk_error *out_error);
    void (*close)(void *stream);
};

/* Passes the ids of the next send, if it has any. Warns if the cluster cannot use them. */
void stream_pass_ids(const struct stream_kind *kind, void *stream,
                     const struct souk_update_id *update_ids, size_t count,
                     struct warnings *warnings);

extern const struct stream_kind stream_stock;  /* struct souk_stock_lot_update */
extern const struct stream_kind stream_skus;   /* struct souk_catalog_tracked_update */
extern const struct stream_kind stream_prices; /* struct souk_catalog_price_update */
/* struct souk_import_full_event, which has no mark. It needs both flags of souk_stream_flag and
 * `sequences`, and a `skip` to its last one before each barrier. */
extern const struct stream_kind stream_events;
/* struct joined_order, with the same needs. Its acknowledgements come in any order. */
extern const struct stream_kind stream_orders;

#endif
