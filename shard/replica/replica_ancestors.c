/* SPDX-License-Identifier: Apache-2.0 */
/* Deletes the ledger of retired SKU shards as far as no descendant on this node needs it. */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/mutant.h"
#include "shard/inventory/split.h"
#include "shard/replica/replica_private.h"
#include "shard/replica/replica_split.h"
#include "shard/storage/ancestry.h"

/* A shard that has log-order rows here. */
struct ledger_owner {
    uint64_t shard_id;
    bool retired;
    struct ancestry ancestry; /* of one that is not, as is the floor */
    uint64_t floor;
};

struct sweep {
    struct store *store;
    struct ledger_owner *owners;
    size_t count;
    size_t capacity;
    struct buffer start;
    struct buffer end;
};

/* The first key in [start, end). NOT_FOUND: there is none. */
static enum status sweep_first(const struct sweep *sweep, struct key_order *out_key)
{
    const struct store_scan scan = {.start = buffer_slice(&sweep->start),
                                    .end = buffer_slice(&sweep->end),
                                    .uncached = true};
    struct store_cursor *cursor = NULL;
    TRY(store_cursor_open(sweep->store, &scan, &cursor));
    enum status status = cursor->status == STATUS_OK ? STATUS_NOT_FOUND : cursor->status;
    if (cursor->valid) {
        status = key_parse_order(cursor->key, out_key) ? STATUS_OK : STATUS_CHECKSUM;
    }
    store_cursor_close(cursor);
    return status;
}

/* A retired shard has no descriptor, and is frozen for good. */
static enum status sweep_describe(struct sweep *sweep, struct ledger_owner *owner)
{
    struct meta_descriptor descriptor;
    struct freeze_row freeze;
    buffer_clear(&sweep->start);
    key_append_meta(&sweep->start, &(struct key_meta){owner->shard_id, META_DESCRIPTOR});
    enum status status =
        store_get(sweep->store, NULL, buffer_slice(&sweep->start), &sweep->end);
    if (status == STATUS_NOT_FOUND) {
        TRY(freeze_row_read(sweep->store, owner->shard_id, &freeze));
        owner->retired = freeze.frozen;
        return STATUS_OK;
    }
    TRY(status);
    TRY(meta_descriptor_decode(buffer_slice(&sweep->end), &descriptor));
    TRY(ancestry_read(sweep->store, NULL, owner->shard_id, &owner->ancestry));
    return owner->ancestry.count > 0
               ? inventory_stored_floor(sweep->store, descriptor.range, &owner->floor)
               : STATUS_OK;
}

static enum status sweep_list(struct sweep *sweep)
{
    const uint8_t table = KEY_TABLE_ORDER;
    for (struct key_order key = {0};; key = (struct key_order){key.shard_id + 1, 0, 0}) {
        key_bounds_prefix(slice_of(&table, 1), &sweep->start, &sweep->end);
        buffer_clear(&sweep->start);
        key_append_order(&sweep->start, &key);
        enum status status = sweep_first(sweep, &key);
        if (status != STATUS_OK || key.shard_id == UINT64_MAX) {
            return status == STATUS_NOT_FOUND ? STATUS_OK : status;
        }
        memory_reserve((void **)&sweep->owners, &sweep->capacity, sweep->count + 1,
                       sizeof *sweep->owners);
        struct ledger_owner *owner = &sweep->owners[sweep->count++];
        *owner = (struct ledger_owner){.shard_id = key.shard_id};
        TRY(sweep_describe(sweep, owner));
    }
}

/* UINT64_MAX: nothing of it is needed. */
static uint64_t sweep_needed_from(const struct sweep *sweep, uint64_t shard_id)
{
    uint64_t from = UINT64_MAX;
    for (size_t i = 0; i < sweep->count; i++) {
        const struct ledger_owner *owner = &sweep->owners[i];
        const struct ancestor *ancestor = ancestry_find(&owner->ancestry, shard_id);
        if (ancestor != NULL && owner->floor < ancestor->end_index &&
            owner->floor < from) {
            from = owner->floor;
        }
    }
    return from;
}

/* Its index goes only with its last block; readers skip what points below their floor. */
static void sweep_retired(struct sweep *sweep, uint64_t shard_id,
                          struct store_batch *batch)
{
    uint64_t from = sweep_needed_from(sweep, shard_id);
    bool all = from == UINT64_MAX;
    struct key_order first;
    if (from <= 1) {
        return;
    }
    key_bounds_order(shard_id, all ? 0 : 1, all ? 0 : from, &sweep->start, &sweep->end);
    enum status found = sweep_first(sweep, &first);
    /* Damaged rows are deleted too. */
    if (found != STATUS_NOT_FOUND &&
        !(MUTANT(damaged_ledger_kept) && found != STATUS_OK)) {
        store_batch_delete_range(batch, buffer_slice(&sweep->start),
                                 buffer_slice(&sweep->end));
    }
}

enum status replica_sweep_ancestors(struct store *store)
{
    struct sweep sweep = {.store = store};
    struct store_batch batch;
    store_batch_init(&batch);
    enum status status = sweep_list(&sweep);
    for (size_t i = 0; status == STATUS_OK && i < sweep.count; i++) {
        if (sweep.owners[i].retired) {
            sweep_retired(&sweep, sweep.owners[i].shard_id, &batch);
        }
    }
    /* What cannot be read may be a descendant's, so nothing is deleted until it is repaired. */
    status = batch.change_count > 0 ? replica_store_write(store, &batch) : STATUS_OK;
    store_batch_close(&batch);
    free(sweep.owners);
    buffer_close(&sweep.start);
    buffer_close(&sweep.end);
    return status;
}
