/* SPDX-License-Identifier: Apache-2.0 */
/* Rows as updates of StreamCatalog: those of souk import catalog, with a column that says what is deleted,
 * or those of souk import prices. */
#include <string.h>

#include "client/cli/import/import_job.h"
#include "client/cli/import/stream_kind.h"
#include "shard/base/feature_level.h"

static bool sku_convert(struct import_rules *rules, struct row *row, void *out_update)
{
    struct souk_catalog_tracked_update *tracked = out_update;
    struct souk_catalog_update *out = &tracked->update;
    struct souk_import_row record;
    bool deleted = false;
    memset(tracked, 0, sizeof *tracked);
    if (!row_flag(row, "deleted", &deleted)) {
        return false;
    }
    if (deleted) {
        return row_id(row, "sku_id", true, &out->delete_sku_id);
    }
    if (!import_record_convert(rules, row, &record)) {
        return false;
    }
    tracked->kind = record.kind;
    out->sku = record.record.sku;
    if (row->record.change == ROW_DELETED) {
        out->sku.etag = "*"; /* retiring creates no SKU */
    }
    out->update_mask = record.update_mask;
    out->update_mask_count = record.update_mask_count;
    return true;
}

static enum souk_code sku_open(const struct stream_start *start, void **out_stream,
                               uint64_t *out_last, struct souk_error *out_error)
{
    struct souk_catalog_stream *stream = NULL;
    enum souk_code code;
    if (!import_feature_level(start->client, start->options->outage_max_ms,
                              &start->rules->feature_level, out_error)) {
        return out_error->code;
    }
    code = souk_catalog_stream_open_flags(start->client, start->options, start->flags,
                                          &stream, out_last, out_error);
    *out_stream = stream;
    return code;
}

static bool sku_set_ids(void *stream, const struct souk_update_id *update_ids)
{
    return souk_catalog_stream_set_ids(stream, update_ids);
}

static enum souk_code sku_send(void *stream, const void *updates,
                               const uint64_t *sequences, size_t count,
                               struct souk_error *out_error)
{
    return souk_catalog_stream_send_numbered(stream, updates, sequences, count,
                                             out_error);
}

static enum souk_code sku_skip(void *stream, uint64_t through,
                               struct souk_error *out_error)
{
    return souk_catalog_stream_skip(stream, through, out_error);
}

static enum souk_code sku_drain(void *stream, struct souk_error *out_error)
{
    return souk_catalog_stream_drain(stream, out_error);
}

static enum souk_code sku_barrier(void *stream, uint64_t mark,
                                  struct souk_error *out_error)
{
    return souk_catalog_stream_barrier(stream, mark, out_error);
}

static uint64_t sku_mark(const void *stream, uint64_t *out_sequence)
{
    return souk_catalog_stream_mark(stream, out_sequence);
}

static uint64_t sku_decided(const void *stream)
{
    return souk_catalog_stream_decided(stream);
}

static enum souk_code sku_status(void *stream, struct souk_error *out_error)
{
    return souk_catalog_stream_status(stream, out_error);
}

static void sku_close(void *stream)
{
    souk_catalog_stream_close(stream);
}

static void sku_describe(struct schema *out_schema, struct import_rules *out_rules)
{
    *out_rules = (struct import_rules){
        .kind = IMPORT_CATALOG, .changes = true, .feature_level = FEATURE_LEVEL_NEWEST};
    *out_schema = *import_schema(IMPORT_CATALOG);
    schema_add(out_schema, "deleted", NULL);
}

/* SKUs and prices travel on the same kind of stream. */
#define CATALOG_STREAM_CALLS                                                             \
    .open = sku_open, .set_ids = sku_set_ids, .skip = sku_skip, .drain = sku_drain,      \
    .barrier = sku_barrier, .mark = sku_mark, .decided = sku_decided,                    \
    .status = sku_status, .close = sku_close

const struct stream_kind stream_skus = {
    .update_size = sizeof(struct souk_catalog_tracked_update),
    .mark_at = offsetof(struct souk_catalog_tracked_update, update.mark),
    .describe = sku_describe,
    .convert = sku_convert,
    .send = sku_send,
    CATALOG_STREAM_CALLS,
};

static bool price_convert(struct import_rules *rules, struct row *row, void *out_update)
{
    struct souk_catalog_price_update *out = out_update;
    struct souk_import_row record;
    memset(out, 0, sizeof *out);
    if (!import_record_convert(rules, row, &record)) {
        return false;
    }
    out->price = record.record.list_price;
    return true;
}

static enum souk_code price_send(void *stream, const void *updates,
                                 const uint64_t *sequences, size_t count,
                                 struct souk_error *out_error)
{
    return souk_catalog_stream_send_prices(stream, updates, sequences, count, out_error);
}

static void price_describe(struct schema *out_schema, struct import_rules *out_rules)
{
    *out_rules = (struct import_rules){
        .kind = IMPORT_PRICES, .changes = true, .feature_level = FEATURE_LEVEL_NEWEST};
    *out_schema = *import_schema(IMPORT_PRICES);
}

const struct stream_kind stream_prices = {
    .update_size = sizeof(struct souk_catalog_price_update),
    .mark_at = offsetof(struct souk_catalog_price_update, mark),
    .describe = price_describe,
    .convert = price_convert,
    .send = price_send,
    CATALOG_STREAM_CALLS,
};
