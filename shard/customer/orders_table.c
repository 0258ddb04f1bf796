/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The orders of a shard, in memory and in the store.
 *
 *     ROW_ORDER   actor's hash; id = be64(low) be64(anchor) be64(unique)
 *     value       version, zigzag changed_ms, placed_ms, varint version, u8 flags, bytes sealed_id,
 *                 and with FLAG_NOTES bytes notes
 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/base/wire.h"
#include "shard/customer/orders_private.h"
#include "shard/customer/persona.h"
#include "shard/customer/row.h"
#include "shard/storage/key.h"

enum {
    OVERHEAD_BYTES = 40, /* of the allocator, the map and the heap */
    FLAG_BY_EVENTS = 1,
    FLAG_DETACHED = 2,
    FLAG_NOTES = 4,
};

int order_place_compare(const struct order_place *a, const struct order_place *b)
{
    if (a->placed_ms != b->placed_ms) {
        return a->placed_ms > b->placed_ms ? -1 : 1;
    }
    if (a->hold_id.high != b->hold_id.high) {
        return a->hold_id.high > b->hold_id.high ? -1 : 1;
    }
    return (a->hold_id.low < b->hold_id.low) - (a->hold_id.low > b->hold_id.low);
}

static bool order_older(const struct heap_node *left, const struct heap_node *right)
{
    const struct order_row *a = CONTAINER_OF(left, const struct order_row, aging);
    const struct order_row *b = CONTAINER_OF(right, const struct order_row, aging);
    return a->changed_ms != b->changed_ms ? a->changed_ms < b->changed_ms
                                          : order_place_compare(&a->place, &b->place) > 0;
}

struct orders *orders_new(struct store *store)
{
    struct orders *orders = memory_zalloc(sizeof *orders);
    map_init(&orders->rows);
    map_init(&orders->actors);
    list_init(&orders->recent);
    orders->cold = (struct cold_rows){.store = store, .kind = ROW_ORDER};
    heap_init(&orders->aging, order_older);
    store_batch_init(&orders->staged);
    return orders;
}

static bool order_equal(const struct map_node *node, const void *id)
{
    return persona_same(CONTAINER_OF(node, const struct order_row, node)->place.hold_id,
                        *(const struct hash128 *)id);
}

struct order_row *order_in_memory(const struct orders *orders, struct hash128 id)
{
    struct map_node *node = map_find(&orders->rows, order_hash(id), order_equal, &id);
    return node != NULL ? CONTAINER_OF(node, struct order_row, node) : NULL;
}

static bool actor_equal(const struct map_node *node, const void *id)
{
    return persona_same(CONTAINER_OF(node, const struct order_actor, node)->id,
                        *(const struct hash128 *)id);
}

struct order_actor *order_actor_find(const struct orders *orders, struct hash128 id)
{
    struct map_node *node = map_find(&orders->actors, id.low, actor_equal, &id);
    return node != NULL ? CONTAINER_OF(node, struct order_actor, node) : NULL;
}

static struct order_actor *order_actor_get(struct orders *orders, struct hash128 id)
{
    struct order_actor *actor = order_actor_find(orders, id);
    if (actor == NULL) {
        actor = memory_zalloc(sizeof *actor);
        actor->id = id;
        list_init(&actor->orders);
        map_insert(&orders->actors, &actor->node, id.low);
        orders->bytes += sizeof *actor + OVERHEAD_BYTES;
    }
    return actor;
}

struct order_row *order_add(struct orders *orders, struct order_place place,
                            struct hash128 actor)
{
    struct order_row *row = memory_zalloc(sizeof *row);
    row->place = place;
    row->actor = order_actor_get(orders, actor);
    list_append(&row->actor->orders, &row->of_actor);
    map_insert(&orders->rows, &row->node, order_hash(place.hold_id));
    list_append(&orders->recent, &row->recent);
    orders->bytes += sizeof *row + OVERHEAD_BYTES;
    return row;
}

void order_name(struct orders *orders, struct order_row *row, struct slice sealed_id)
{
    struct order_actor *actor = row->actor;
    row->named = sealed_id.size > 0;
    if (row->named && actor->sealed_id.size == 0) {
        actor->sealed_id =
            slice_of(memory_copy(sealed_id.data, sealed_id.size), sealed_id.size);
        orders->bytes += sealed_id.size;
    }
}

void order_add_notes(struct orders *orders, struct order_row *row, struct slice notes)
{
    if (notes.size > 0) {
        uint8_t *all = memory_realloc((void *)(uintptr_t)row->notes.data,
                                      row->notes.size + notes.size);
        memcpy(all + row->notes.size, notes.data, notes.size);
        row->notes = slice_of(all, row->notes.size + notes.size);
        orders->bytes += notes.size;
    }
}

void order_free(struct orders *orders, struct order_row *row)
{
    struct order_actor *actor = row->actor;
    map_remove(&orders->rows, &row->node);
    heap_remove(&orders->aging, &row->aging);
    list_remove(&row->of_actor);
    list_remove(&row->recent);
    orders->bytes -= sizeof *row + OVERHEAD_BYTES + row->notes.size;
    free((void *)(uintptr_t)row->notes.data);
    free(row);
    if (list_empty(&actor->orders)) {
        map_remove(&orders->actors, &actor->node);
        orders->bytes -= sizeof *actor + OVERHEAD_BYTES + actor->sealed_id.size;
        free((void *)(uintptr_t)actor->sealed_id.data);
        free(actor);
    }
}

void orders_free(struct orders *orders)
{
    for (struct map_node *node = map_next(&orders->rows, NULL); node != NULL;) {
        struct order_row *row = CONTAINER_OF(node, struct order_row, node);
        node = map_next(&orders->rows, node);
        order_free(orders, row);
    }
    map_close(&orders->rows);
    map_close(&orders->actors);
    cold_rows_close(&orders->cold);
    heap_close(&orders->aging);
    store_batch_close(&orders->staged);
    free(orders->acks);
    free(orders);
}

uint64_t orders_bytes(const struct orders *orders)
{
    return orders->bytes + orders->cold.bytes;
}

/* --- The store ----------------------------------------------------------------------------- */

static void order_key(struct buffer *key, const struct order_row *row)
{
    row_key_customer(key, ROW_ORDER, row->actor->id);
    encode_be64(key, row->place.hold_id.high);
    encode_be64(key, row->place.hold_id.low);
}

WIRE_INLINE void order_wire(struct wire *wire, struct order_row *row,
                            struct slice *sealed_id)
{
    wire_version(wire, ROW_VERSION, 0, ROW_VERSION);
    wire_i64(wire, &row->changed_ms);
    wire_i64(wire, &row->place.placed_ms);
    wire_u64(wire, &row->version);
    unsigned flags =
        WIRE_FLAGS(wire, BYTE, wire_bit(row->notes.size > 0, FLAG_NOTES),
                   {FLAG_BY_EVENTS, &row->by_events}, {FLAG_DETACHED, &row->detached});
    wire_slice(wire, sealed_id);
    if (flags & FLAG_NOTES) {
        wire_slice(wire, &row->notes);
    }
}

static void order_encode(struct buffer *out, const struct order_row *row,
                         struct slice sealed_id)
{
    order_wire(WIRE_WRITER(out), WIRE_MUTABLE(row), &sealed_id);
}

static enum status order_decode(struct slice value, struct order_row *out,
                                struct slice *out_sealed_id)
{
    struct wire *wire = WIRE_READER(value, NULL);
    out->notes = slice_of(NULL, 0);
    order_wire(wire, out, out_sealed_id);
    return wire_finish(wire);
}

static void order_age(struct orders *orders, struct order_row *row, int64_t changed_ms)
{
    heap_remove(&orders->aging, &row->aging);
    row->changed_ms = changed_ms;
    heap_push(&orders->aging, &row->aging);
}

static uint64_t order_digest(const struct order_row *row)
{
    struct buffer bytes = {0};
    order_key(&bytes, row);
    order_encode(&bytes, row, order_sealed_id(row));
    uint64_t digest = hash64(buffer_slice(&bytes), ROW_ORDER);
    buffer_close(&bytes);
    return digest;
}

void order_put(struct orders *orders, struct order_row *row, int64_t changed_ms)
{
    struct buffer key = {0}, value = {0};
    order_age(orders, row, changed_ms);
    orders->digest -= row->digest;
    row->digest = order_digest(row);
    orders->digest += row->digest;
    row->changed_index = orders->index;
    list_remove(&row->recent);
    list_append(&orders->recent, &row->recent);
    order_key(&key, row);
    order_encode(&value, row, order_sealed_id(row));
    store_batch_put(&orders->staged, buffer_slice(&key), buffer_slice(&value));
    buffer_close(&key);
    buffer_close(&value);
}

void order_delete(struct orders *orders, struct order_row *row)
{
    struct buffer key = {0};
    order_key(&key, row);
    store_batch_delete(&orders->staged, buffer_slice(&key));
    buffer_close(&key);
    orders->digest -= row->digest;
    order_free(orders, row);
}

void orders_collect(struct orders *orders, struct store_batch *batch)
{
    store_batch_append(batch, &orders->staged);
    store_batch_clear(&orders->staged);
}

uint64_t orders_dirty_bytes(const struct orders *orders)
{
    return orders->staged.change_count > 0 ? store_batch_bytes(&orders->staged) : 0;
}

enum status order_parse(const struct key_state *key, struct slice value,
                        struct stored_order *out)
{
    TRY(key->id.size == 3 * sizeof(uint64_t)
            ? order_decode(value, &out->row, &out->sealed_id)
            : STATUS_CHECKSUM);
    out->actor = (struct hash128){key->hash, load_be64(key->id.data)};
    out->row.place.hold_id =
        (struct hash128){load_be64(key->id.data + 8), load_be64(key->id.data + 16)};
    return STATUS_OK;
}

struct order_row *order_restore(struct orders *orders, const struct stored_order *stored)
{
    struct order_row *row = order_add(orders, stored->row.place, stored->actor);
    row->version = stored->row.version;
    row->by_events = stored->row.by_events;
    row->detached = stored->row.detached;
    order_add_notes(orders, row, stored->row.notes);
    order_name(orders, row, stored->sealed_id);
    order_age(orders, row, stored->row.changed_ms);
    row->digest = order_digest(row);
    return row;
}

enum status orders_load(struct orders *orders, const struct key_state *key,
                        struct slice value)
{
    struct stored_order stored;
    TRY(order_parse(key, value, &stored));
    orders->digest += order_restore(orders, &stored)->digest;
    return STATUS_OK;
}

enum status orders_rewind(struct slice value, int64_t now_ms, struct buffer *out)
{
    struct order_row row = {0};
    struct slice sealed_id;
    TRY(order_decode(value, &row, &sealed_id));
    row.changed_ms = row.changed_ms < now_ms ? row.changed_ms : now_ms;
    row.place.placed_ms = row.place.placed_ms < now_ms ? row.place.placed_ms : now_ms;
    order_encode(out, &row, sealed_id);
    return STATUS_OK;
}

uint64_t orders_digest(const struct orders *orders)
{
    return orders->digest;
}

enum status orders_take_failure(struct orders *orders)
{
    const enum status status = orders->cold.failure;
    orders->cold.failure = STATUS_OK;
    return status;
}
