/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The memory of request ids: chunks of records in the order of the log, forgotten in that
 * order, so that no attempt outlives the one that replaced it. The floor rises to the highest
 * request time that is forgotten. Requests of clocks that are ahead cannot be forgotten yet:
 * they move to the newest chunk. All of it is a function of the log, except how a chunk is cut
 * into rows (parts), which follows the flushes of this node.
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/row_parts.h"
#include "shard/inventory/state/rows.h"

/* Apart from the ids of requests, which have another seed. */
static const uint64_t REQUESTS_TOMBSTONE_SEED = 0x68656c6470617274u;

static bool requests_equal(const struct map_node *node, const void *key)
{
    const struct hash128 *id = key;
    return CONTAINER_OF(node, const struct request_record, node)->id_high == id->high;
}

struct request_record *requests_find(const struct inventory *inventory, struct hash128 id)
{
    struct map_node *node = map_find(&inventory->requests, id.low, requests_equal, &id);
    return node != NULL ? CONTAINER_OF(node, struct request_record, node) : NULL;
}

bool requests_stands(const struct inventory *inventory, struct hash128 id)
{
    const struct request_record *record = requests_find(inventory, id);
    enum status status = STATUS_OK;
    if (record == NULL || record->result_size == 0) {
        return false;
    }
    return !result_status(record->result[0], &status) || !inventory_outcome_again(status);
}

void requests_offer_retry(const struct inventory *inventory, uint32_t attempt,
                          struct inventory_outcome *out)
{
    if (state_level_2(inventory) && inventory_outcome_again(out->status) &&
        attempt != UINT32_MAX) {
        out->next_attempt = attempt + 1;
    }
}

static struct request_chunk *requests_chunk_add(struct inventory *inventory,
                                                uint64_t sequence, int64_t start_ms)
{
    struct request_chunk *chunk = memory_zalloc(sizeof *chunk);
    chunk->sequence = sequence;
    chunk->start_ms = start_ms;
    chunk->due_ms = MUTANT(old_requests_kept) ? start_ms : INT64_MIN;
    list_append(&inventory->chunks, &chunk->chunks);
    return chunk;
}

static void *requests_chunk_alloc(struct inventory *inventory,
                                  struct request_chunk *chunk, size_t size)
{
    struct request_slab *slab = chunk->slabs;
    void *space;
    const size_t alignment = _Alignof(struct request_record);
    size = (size + alignment - 1) / alignment * alignment;
    if (slab == NULL || slab->size - slab->used < size) {
        /* Records of one size tend to come in runs, which then leave nothing unused. */
        size_t slab_size =
            size > REQUEST_SLAB_BYTES ? size : REQUEST_SLAB_BYTES / size * size;
        slab = memory_alloc(sizeof *slab + slab_size);
        *slab = (struct request_slab){.next = chunk->slabs, .size = slab_size};
        chunk->slabs = slab;
        inventory->request_bytes += sizeof *slab + slab_size;
    }
    space = slab->bytes + slab->used;
    slab->used += size;
    return space;
}

static size_t requests_record_bytes(size_t result_size)
{
    return offsetof(struct request_record, result) + result_size;
}

static struct request_record *requests_chunk_append(struct inventory *inventory,
                                                    struct request_chunk *chunk,
                                                    const struct request_record *values,
                                                    uint64_t id_low, struct slice result)
{
    struct hash128 id = {.high = values->id_high, .low = id_low};
    struct request_record *earlier = requests_find(inventory, id);
    struct request_record *record =
        requests_chunk_alloc(inventory, chunk, requests_record_bytes(result.size));
    if (earlier != NULL) {
        earlier->replaced = true;
        map_remove(&inventory->requests, &earlier->node);
    }
    if (values->share != 0) {
        inventory->shares[values->share - 1].bytes += requests_record_bytes(result.size);
    }
    admission_charge(&inventory->admission, chunk, values->account,
                     requests_record_bytes(result.size));
    *record = *values;
    record->result_size = (uint32_t)result.size;
    if (result.size != 0) {
        memcpy(record->result, result.data, result.size);
    }
    map_insert(&inventory->requests, &record->node, id_low);
    if (chunk->last != NULL) {
        chunk->last->next_in_chunk = record;
    } else {
        chunk->first = record;
    }
    chunk->last = record;
    chunk->count++;
    bool ahead = (wide)record->request_ms - chunk->start_ms > REQUEST_CHUNK_SPAN_MS;
    int64_t due_ms = ahead ? chunk->start_ms : record->request_ms;
    chunk->due_ms = due_ms > chunk->due_ms ? due_ms : chunk->due_ms;
    return record;
}

/* The newest, while it is neither full nor old: a function of the state alone. */
static struct request_chunk *requests_chunk_open(const struct inventory *inventory)
{
    struct request_chunk *chunk;
    if (list_empty(&inventory->chunks)) {
        return NULL;
    }
    chunk = LIST_ENTRY(inventory->chunks.previous, struct request_chunk, chunks);
    return chunk->count < REQUEST_CHUNK_RECORDS_MAX &&
                   inventory->log_ms - chunk->start_ms < REQUEST_CHUNK_SPAN_MS
               ? chunk
               : NULL;
}

static void requests_add(struct inventory *inventory, const struct request_record *values,
                         uint64_t id_low, struct slice result)
{
    struct request_chunk *chunk = requests_chunk_open(inventory);
    struct request_record *record;
    if (chunk == NULL) {
        chunk = requests_chunk_add(inventory, inventory->chunk_next++, inventory->log_ms);
    }
    record = requests_chunk_append(inventory, chunk, values, id_low, result);
    if (chunk->unwritten == NULL) {
        chunk->unwritten = record;
    }
    inventory->dirty_bytes += sizeof *record + result.size;
}

void requests_remember(struct inventory *inventory, const struct inventory_identity *id,
                       struct slice result)
{
    const struct request_record values = {
        .id_high = id->request_id.high,
        .anchor = id->anchor,
        .fingerprint = id->fingerprint,
        .request_ms = id->request_ms,
        .attempt = id->attempt,
        .share = requests_share(inventory, id->scope),
        .account =
            (uint8_t)admission_account(inventory_command_priority(inventory->apply.kind)),
    };
    requests_add(inventory, &values, id->request_id.low, result);
}

static void requests_chunk_free(struct inventory *inventory, struct request_chunk *chunk)
{
    for (struct request_record *record = chunk->first; record != NULL;
         record = record->next_in_chunk) {
        if (!record->replaced) {
            map_remove(&inventory->requests, &record->node);
        }
        if (record->share != 0) {
            inventory->shares[record->share - 1].bytes -=
                requests_record_bytes(record->result_size);
        }
    }
    while (chunk->slabs != NULL) {
        struct request_slab *slab = chunk->slabs;
        chunk->slabs = slab->next;
        inventory->request_bytes -= sizeof *slab + slab->size;
        free(slab);
    }
    admission_refund(&inventory->admission, chunk);
    list_remove(&chunk->chunks);
    free(chunk);
}

void requests_free(struct inventory *inventory)
{
    while (!list_empty(&inventory->chunks)) {
        requests_chunk_free(
            inventory, LIST_ENTRY(inventory->chunks.next, struct request_chunk, chunks));
    }
}

/* The oldest chunk if its time has come with this floor; else NULL. */
static struct request_chunk *requests_chunk_due(const struct inventory *inventory,
                                                int64_t floor_ms)
{
    if (list_empty(&inventory->chunks)) {
        return NULL;
    }
    struct request_chunk *chunk =
        LIST_ENTRY(inventory->chunks.next, struct request_chunk, chunks);
    return chunk->due_ms <= floor_ms ? chunk : NULL;
}

static void requests_chunk_forget(struct inventory *inventory,
                                  struct request_chunk *chunk, int64_t floor_ms)
{
    list_remove(&chunk->chunks); /* nothing moves into it */
    for (const struct request_record *record = chunk->first; record != NULL;
         record = record->next_in_chunk) {
        if (record->request_ms <= floor_ms) {
            if (record->request_ms > inventory->floor_ms) {
                inventory->floor_ms = record->request_ms;
            }
        } else if (!record->replaced) {
            struct request_record values = *record;
            values.next_in_chunk = NULL;
            requests_add(inventory, &values, record->node.hash,
                         slice_of(record->result, record->result_size));
        }
    }
    inventory->dirty_shard = true;
    flush_delete_chunk(inventory, chunk);
    requests_chunk_free(inventory, chunk);
}

void requests_drop(struct inventory *inventory, int64_t floor_ms)
{
    int64_t least = inventory->log_ms - INVENTORY_REQUEST_KEEP_LEAST_MS;
    struct request_chunk *chunk;
    floor_ms = floor_ms < least ? floor_ms : least;
    while ((chunk = requests_chunk_due(inventory, floor_ms)) != NULL) {
        requests_chunk_forget(inventory, chunk, floor_ms);
    }
}

void requests_advance(struct inventory *inventory)
{
    requests_drop(inventory, inventory->log_ms - INVENTORY_REQUEST_KEEP_AIM_MS);
}

bool requests_droppable(const struct inventory *inventory, int64_t log_ms,
                        int64_t *out_floor_ms)
{
    const struct request_chunk *chunk =
        requests_chunk_due(inventory, log_ms - INVENTORY_REQUEST_KEEP_LEAST_MS);
    if (chunk != NULL) {
        *out_floor_ms = chunk->due_ms;
    }
    return chunk != NULL;
}

struct hash128 requests_tombstone_id(struct inventory_hold_id id, uint64_t sku_hash)
{
    uint8_t bytes[24];
    store_be64(bytes, id.anchor);
    store_be64(bytes + 8, id.unique);
    store_be64(bytes + 16, sku_hash);
    return hash128(slice_of(bytes, sizeof bytes), REQUESTS_TOMBSTONE_SEED);
}

/* --- Rows ------------------------------------------------------------------------------------ */

WIRE_INLINE void request_wire(struct wire *wire, struct stored_request *record)
{
    wire_hash_be(wire, &record->id);
    wire_be64(wire, &record->anchor);
    wire_be64(wire, &record->fingerprint);
    wire_i64(wire, &record->request_ms);
    wire_u32(wire, &record->attempt);
    wire_slice(wire, &record->result);
}
WIRE_ENCODER(struct stored_request, request_wire, requests_encode_stored)

enum status requests_decode(struct reader *reader, struct stored_request *out)
{
    struct wire *wire = WIRE_RESUME(reader, NULL);
    request_wire(wire, out);
    return wire_result(wire);
}

void requests_encode(struct buffer *out, const struct request_record *record)
{
    requests_encode_stored(out,
                           &(struct stored_request){
                               .id = {.high = record->id_high, .low = record->node.hash},
                               .anchor = record->anchor,
                               .fingerprint = record->fingerprint,
                               .request_ms = record->request_ms,
                               .attempt = record->attempt,
                               .result = slice_of(record->result, record->result_size)});
}

bool requests_part_take(struct request_chunk *chunk, struct buffer *out)
{
    struct request_record *record = chunk->unwritten;
    if (record == NULL) {
        return false;
    }
    row_head_wire(WIRE_WRITER(out), &chunk->start_ms);
    for (; record != NULL; record = record->next_in_chunk) {
        /* Replaced ones too: count and highest time of the chunk must survive. */
        requests_encode(out, record);
    }
    chunk->unwritten = NULL;
    return true;
}

/* A stored record lacks its command. Feeds get the doubtful ones, so checkout never loses room. */
static uint8_t requests_stored_account(struct slice result)
{
    struct inventory_hold_id hold_id;
    return result.size == 0 || result_hold_id(result, &hold_id) ? REQUEST_ACCOUNT_CHECKOUT
                                                                : REQUEST_ACCOUNT_FEED;
}

enum status requests_part_load(struct inventory *inventory, uint64_t sequence,
                               uint32_t part, struct slice value)
{
    struct request_chunk *chunk = NULL;
    struct wire *wire = WIRE_READER(value, NULL);
    int64_t start_ms;
    if (MUTANT(requests_unloaded)) {
        return STATUS_OK;
    }
    row_head_wire(wire, &start_ms);
    TRY(wire_result(wire));
    if (!list_empty(&inventory->chunks)) {
        chunk = LIST_ENTRY(inventory->chunks.previous, struct request_chunk, chunks);
    }
    if (chunk == NULL || chunk->sequence != sequence) {
        chunk = requests_chunk_add(inventory, sequence, start_ms);
    }
    if (part != chunk->part_next || start_ms != chunk->start_ms || start_ms < 0) {
        return STATUS_CHECKSUM; /* a part is missing */
    }
    chunk->part_next++;
    while (wire_unread(wire).size > 0) {
        struct stored_request stored;
        TRY(requests_decode(wire->in, &stored));
        const struct request_record values = {.id_high = stored.id.high,
                                              .anchor = stored.anchor,
                                              .fingerprint = stored.fingerprint,
                                              .request_ms = stored.request_ms,
                                              .attempt = stored.attempt,
                                              .account =
                                                  requests_stored_account(stored.result)};
        /* The lower half of a split keeps its parent's rows. */
        if (inventory->ancestry.count == 0 || state_owns(inventory, stored.anchor)) {
            (void)requests_chunk_append(inventory, chunk, &values, stored.id.low,
                                        stored.result);
        }
    }
    return STATUS_OK;
}
