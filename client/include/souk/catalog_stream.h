/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The catalogue of another system, kept up with: StreamCatalog of souk.v1.CatalogService. Each
 * change is taken exactly once, in order; options, acks, threads and being opened again are
 * those of stock_stream.h. Sources of stock and of the catalogue are apart, whatever they are
 * called.
 */
#ifndef SOUK_CATALOG_STREAM_H
#define SOUK_CATALOG_STREAM_H

#include <souk/catalog.h>
#include <souk/import.h>
#include <souk/stock_stream.h>

#ifdef __cplusplus
extern "C" {
#endif

struct souk_catalog_update {
    const char *delete_sku_id; /* the SKU is deleted; NULL: it is written */
    struct souk_sku sku;
    const char *const *update_mask; /* what of it to write; empty: all */
    size_t update_mask_count;
    uint64_t mark; /* as in souk_stock_update */
};

struct souk_catalog_tracked_update {
    struct souk_catalog_update update;
    /* SOUK_IMPORT_SKU or 0, or one of the kinds that give a SKU its tracking and lot_tracking. */
    enum souk_import_kind kind;
};

struct souk_catalog_price_update {
    struct souk_import_list_price price;
    uint64_t mark; /* as in souk_stock_update */
};

struct souk_catalog_stream;

/* Waits for the server's Opened. `*out_last_sequence`: go on behind it. on_missing is of
 * deletions: SOUK_ON_MISSING_SKIP takes one of a SKU that is not there for done. */
SOUK_API enum souk_code
souk_catalog_stream_open(struct souk_client *client,
                         const struct souk_stock_stream_options *options,
                         struct souk_catalog_stream **out_stream,
                         uint64_t *out_last_sequence, struct souk_error *out_error);
SOUK_API enum souk_code
souk_catalog_stream_open_flags(struct souk_client *client,
                               const struct souk_stock_stream_options *options,
                               unsigned flags, struct souk_catalog_stream **out_stream,
                               uint64_t *out_last_sequence, struct souk_error *out_error);
/* The source's next updates, up to SOUK_BATCH_MAX; waits while the credit is used up. */
SOUK_API enum souk_code
souk_catalog_stream_send(struct souk_catalog_stream *stream,
                         const struct souk_catalog_update *updates, size_t update_count,
                         struct souk_error *out_error);
/* The same, with tracking. `sequences` may be NULL; else it needs SOUK_STREAM_ALLOW_GAPS. */
SOUK_API enum souk_code souk_catalog_stream_send_numbered(
    struct souk_catalog_stream *stream, const struct souk_catalog_tracked_update *updates,
    const uint64_t *sequences, size_t update_count, struct souk_error *out_error);
/* The same, for updates that each write one list price; feature level 3. */
SOUK_API enum souk_code souk_catalog_stream_send_prices(
    struct souk_catalog_stream *stream, const struct souk_catalog_price_update *updates,
    const uint64_t *sequences, size_t update_count, struct souk_error *out_error);
SOUK_API enum souk_code souk_catalog_stream_skip(struct souk_catalog_stream *stream,
                                                 uint64_t through_sequence,
                                                 struct souk_error *out_error);
/* As souk_stock_stream_set_ids. */
SOUK_API bool souk_catalog_stream_set_ids(struct souk_catalog_stream *stream,
                                          const struct souk_update_id *update_ids);
/* Waits until all that was sent is acknowledged. */
SOUK_API enum souk_code souk_catalog_stream_drain(struct souk_catalog_stream *stream,
                                                  struct souk_error *out_error);
/* The same, and until the server has noted it down, with a mark. */
SOUK_API enum souk_code souk_catalog_stream_barrier(struct souk_catalog_stream *stream,
                                                    uint64_t mark,
                                                    struct souk_error *out_error);
SOUK_API uint64_t souk_catalog_stream_mark(const struct souk_catalog_stream *stream,
                                           uint64_t *out_sequence);
SOUK_API uint64_t souk_catalog_stream_decided(const struct souk_catalog_stream *stream);
/* The error that has ended the stream, or SOUK_OK; does not wait. After the reason SEQUENCE_GAP,
 * a restore has lost updates: open a new stream with acked_sequence 0 and resend. */
SOUK_API enum souk_code souk_catalog_stream_status(struct souk_catalog_stream *stream,
                                                   struct souk_error *out_error);
/* Abandons what is not acknowledged. NULL is fine. */
SOUK_API void souk_catalog_stream_close(struct souk_catalog_stream *stream);

#ifdef __cplusplus
}
#endif

#endif
