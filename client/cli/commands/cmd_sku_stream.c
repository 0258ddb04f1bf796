/* SPDX-License-Identifier: Apache-2.0 */
/* souk sku stream: the columns of souk import catalog, and one that says what is deleted. */
#include <string.h>

#include "client/cli/import/import_job.h"
#include "client/cli/import/import_record.h"
#include "client/cli/import/stream_job.h"
#include "shard/base/feature_level.h"

static bool sku_convert(void *rules, struct row *row, void *out_update)
{
    struct souk_catalog_update *out = out_update;
    struct souk_import_row record;
    bool deleted = false;
    memset(out, 0, sizeof *out);
    if (!row_flag(row, "deleted", &deleted)) {
        return false;
    }
    if (deleted) {
        return row_id(row, "sku_id", true, &out->delete_sku_id);
    }
    if (!import_record_convert(rules, row, &record)) {
        return false;
    }
    out->sku = record.record.sku;
    out->update_mask = record.update_mask;
    out->update_mask_count = record.update_mask_count;
    return true;
}

static enum souk_code sku_open(void *context, struct souk_client *client,
                               const struct souk_stock_stream_options *options,
                               void **out_stream, uint64_t *out_last,
                               struct souk_error *out_error)
{
    struct souk_catalog_stream *stream = NULL;
    struct import_rules *rules = context;
    enum souk_code code;
    if (!import_feature_level(client, options->outage_max_ms, &rules->feature_level,
                              out_error)) {
        return out_error->code;
    }
    code = souk_catalog_stream_open(client, options, &stream, out_last, out_error);
    *out_stream = stream;
    return code;
}

static enum souk_code sku_send(void *stream, const void *updates, size_t count,
                               struct souk_error *out_error)
{
    return souk_catalog_stream_send(stream, updates, count, out_error);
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

static enum souk_code sku_status(void *stream, struct souk_error *out_error)
{
    return souk_catalog_stream_status(stream, out_error);
}

static void sku_close(void *stream)
{
    souk_catalog_stream_close(stream);
}

enum command_exit cli_sku_stream(struct cli *cli)
{
    static const struct stream_kind kind = {
        .update_size = sizeof(struct souk_catalog_update),
        .mark_at = offsetof(struct souk_catalog_update, mark),
        .convert = sku_convert,
        .open = sku_open,
        .send = sku_send,
        .barrier = sku_barrier,
        .mark = sku_mark,
        .status = sku_status,
        .close = sku_close,
    };
    struct import_rules rules = {
        .kind = IMPORT_CATALOG, .changes = true, .feature_level = FEATURE_LEVEL_NEWEST};
    struct schema schema = *import_schema(IMPORT_CATALOG);
    size_t count = 0;
    while (schema.fields[count].name != NULL) {
        count++;
    }
    schema.fields[count] = (struct schema_field){"deleted", SCHEMA_OPTIONAL, NULL};
    return stream_job(cli, &schema, &kind, &rules);
}
