/* SPDX-License-Identifier: Apache-2.0 */
/* What a replica that does not run has in store and log: whose it is, and taking it away. */
#include "shard/base/mutant.h"
#include "shard/replica/archive_log.h"
#include "shard/replica/replica_private.h"

enum status replica_stored_id(struct store *store, uint64_t shard_id,
                              uint64_t *out_replica_id)
{
    const struct key_meta parts = {.shard_id = shard_id, .kind = META_DESCRIPTOR};
    struct meta_descriptor found = {0};
    struct buffer key, value;
    buffer_init(&key);
    buffer_init(&value);
    key_append_meta(&key, &parts);
    enum status status = store_get(store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = meta_descriptor_decode(buffer_slice(&value), &found);
    } else if (status == STATUS_NOT_FOUND) {
        status = STATUS_OK;
    }
    buffer_close(&key);
    buffer_close(&value);
    if (status == STATUS_OK) {
        *out_replica_id = found.replica_id;
    }
    return status;
}

enum status replica_stored_index(struct store *store, uint64_t shard_id,
                                 uint64_t *out_index)
{
    struct meta_applied applied = {0};
    struct buffer key = {0}, value = {0};
    key_append_meta(&key, &(struct key_meta){shard_id, META_APPLIED});
    enum status status = store_get(store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = meta_applied_decode(buffer_slice(&value), &applied);
    }
    buffer_close(&key);
    buffer_close(&value);
    *out_index = status == STATUS_OK ? applied.index : 0;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status replica_store_write(struct store *store, struct store_batch *batch)
{
    enum status status = store_write(store, batch);
    for (unsigned i = 0; status == STATUS_OVERLOADED && i < REPLICA_REPLAY_STALLS_MAX;
         i++) {
        status = store_flush(store);
        if (status == STATUS_OK) {
            status = store_write(store, batch);
        }
    }
    return status;
}

void replica_delete_rows(const struct replica_options *options, struct store_batch *batch)
{
    struct buffer start, end;
    buffer_init(&start);
    buffer_init(&end);
    key_bounds_range(replica_table(options->kind), options->range, &start, &end);
    store_batch_delete_range(batch, buffer_slice(&start), buffer_slice(&end));
    key_bounds_order(options->shard_id, 0, 0, &start, &end);
    store_batch_delete_range(batch, buffer_slice(&start), buffer_slice(&end));
    for (int kind = META_DESCRIPTOR; kind <= META_INSTALL; kind++) {
        const struct key_meta key = {.shard_id = options->shard_id,
                                     .kind = (uint8_t)kind};
        buffer_clear(&start);
        key_append_meta(&start, &key);
        store_batch_delete(batch, buffer_slice(&start));
    }
    buffer_close(&start);
    buffer_close(&end);
}

struct stored_discard {
    uint64_t replica_id;
    struct store_batch batch;
};

/* Chunks of a snapshot that it was fetching. */
static bool stored_visit_file(void *context, struct slice name)
{
    struct stored_discard *discard = context;
    struct hash128 checksum;
    if (snapshot_name_read(discard->replica_id, name, &checksum)) {
        store_batch_file_delete(&discard->batch, name);
    }
    return true;
}

enum status replica_discard(const struct replica_options *options)
{
    struct stored_discard discard = {.replica_id = options->replica_id};
    struct log_bounds bounds;
    uint64_t stored = 0;
    enum status status = replica_stored_id(options->store, options->shard_id, &stored);
    /* Rows whose owner cannot be read are left to whoever opens the shard here next. */
    TRY(status == STATUS_CHECKSUM && !MUTANT(damaged_discard_fails) ? STATUS_OK : status);
    store_batch_init(&discard.batch);
    status = store_file_list(options->store, stored_visit_file, &discard);
    if (stored == options->replica_id) {
        struct closed_log closed = {.replica_id = stored, .shard_id = options->shard_id};
        if (replica_stored_index(options->store, closed.shard_id, &closed.committed) ==
            STATUS_OK) {
            (void)archive_log_keep_closed(options->log, &closed, &discard.batch);
        }
        replica_delete_rows(options, &discard.batch);
    }
    discard.batch.flush = true;
    if (status == STATUS_OK && discard.batch.change_count > 0) {
        status = replica_store_write(options->store, &discard.batch);
    }
    store_batch_close(&discard.batch);
    if (status == STATUS_OK && options->kind == REPLICA_SKU) {
        status = replica_sweep_ancestors(options->store);
    }
    if (status == STATUS_OK &&
        log_store_bounds(options->log, options->replica_id, &bounds) == STATUS_OK) {
        log_store_release(options->log, options->replica_id, bounds.last_index);
    }
    return status;
}

enum status replica_row_ranges(const struct replica_options *options,
                               const struct store_snapshot *snapshot,
                               struct replica_row_ranges *out)
{
    struct ancestry ancestry;
    const struct shard_rows rows = {options->shard_id, replica_table(options->kind),
                                    options->range, &ancestry};
    *out = (struct replica_row_ranges){0};
    TRY(ancestry_read(options->store, snapshot, options->shard_id, &ancestry));
    out->count = ancestry.count + SHARD_BOUNDS_OWN;
    for (unsigned i = 0; i < out->count; i++) {
        shard_bounds(&rows, i, &out->bounds[i][0], &out->bounds[i][1]);
    }
    return STATUS_OK;
}

uint64_t replica_disk_bytes(const struct replica *replica)
{
    struct replica_row_ranges ranges;
    uint64_t bytes = 0;
    bool known = replica_row_ranges(&replica->options, NULL, &ranges) == STATUS_OK;
    for (size_t i = 0; known && i < ranges.count; i++) {
        bytes +=
            store_disk_bytes(replica->options.store, buffer_slice(&ranges.bounds[i][0]),
                             buffer_slice(&ranges.bounds[i][1]));
    }
    replica_row_ranges_close(&ranges);
    return bytes;
}

void replica_row_ranges_close(struct replica_row_ranges *ranges)
{
    for (size_t i = 0; i < ranges->count; i++) {
        buffer_close(&ranges->bounds[i][0]);
        buffer_close(&ranges->bounds[i][1]);
    }
}
