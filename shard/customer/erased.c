/* SPDX-License-Identifier: Apache-2.0 */
/* The value of ROW_ERASED: version, zigzag erased_ms, orders_ms, then be64 hashes of ids, ascending. */
#include "shard/customer/erased.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/heap.h"
#include "shard/base/uuid.h"
#include "shard/base/wire.h"
#include "shard/customer/customer_private.h"
#include "shard/storage/key.h"
#include "shard/storage/store.h"

enum {
    ID_BYTES = 8,
    IDS_MAX = 65536,
    EXPIRE_PER_ENTRY_MAX = 64,
    OVERHEAD_BYTES = 40, /* of the allocator, the map and the heap */
};

struct marker_value {
    int64_t erased_ms; /* 0 after its week */
    int64_t orders_ms;
    struct slice ids;
};

struct marker {
    struct map_node node;
    struct heap_node aging;
    struct marker_value value;
    uint8_t ids[];
};

struct erased {
    struct map markers;
    struct heap aging;
    struct heap lasting; /* after their week */
    struct store_batch staged;
    uint64_t bytes;
};

/* It stays in the actor's bucket, so that a split keeps the two together. */
static uint64_t marker_hash(struct hash128 actor)
{
    const uint64_t bucket = UINT64_MAX << SALE_BUCKET_SHIFT;
    return (actor.high & bucket) | (hash_mix(actor.low ^ hash_mix(actor.high)) & ~bucket);
}

static bool marker_equal(const struct map_node *node, const void *hash)
{
    return node->hash == *(const uint64_t *)hash;
}

static struct marker *marker_find(const struct erased *erased, uint64_t hash)
{
    struct map_node *node = erased->markers.count > 0
                                ? map_find(&erased->markers, hash, marker_equal, &hash)
                                : NULL;
    return node != NULL ? CONTAINER_OF(node, struct marker, node) : NULL;
}

static bool marker_older(const struct heap_node *left, const struct heap_node *right)
{
    const struct marker *a = CONTAINER_OF(left, const struct marker, aging);
    const struct marker *b = CONTAINER_OF(right, const struct marker, aging);
    const int64_t a_ms =
        a->value.erased_ms != 0 ? a->value.erased_ms : a->value.orders_ms;
    const int64_t b_ms =
        b->value.erased_ms != 0 ? b->value.erased_ms : b->value.orders_ms;
    return a_ms != b_ms ? a_ms < b_ms : a->node.hash < b->node.hash;
}

static struct heap *marker_heap(struct erased *erased, const struct marker *marker)
{
    return marker->value.erased_ms != 0 ? &erased->aging : &erased->lasting;
}

static struct marker *marker_oldest(const struct heap *heap)
{
    return CONTAINER_OF(heap_peek(heap), struct marker, aging);
}

static void marker_add(struct erased *erased, uint64_t hash,
                       const struct marker_value *value)
{
    struct marker *marker = memory_zalloc(sizeof *marker + value->ids.size);
    marker->value = *value;
    marker->value.ids.data = marker->ids;
    if (value->ids.size > 0) {
        memcpy(marker->ids, value->ids.data, value->ids.size);
    }
    map_insert(&erased->markers, &marker->node, hash);
    heap_push(marker_heap(erased, marker), &marker->aging);
    erased->bytes += sizeof *marker + value->ids.size + OVERHEAD_BYTES;
}

static void marker_free(struct erased *erased, struct marker *marker)
{
    map_remove(&erased->markers, &marker->node);
    heap_remove(marker_heap(erased, marker), &marker->aging);
    erased->bytes -= sizeof *marker + marker->value.ids.size + OVERHEAD_BYTES;
    free(marker);
}

struct erased *erased_new(void)
{
    struct erased *erased = memory_zalloc(sizeof *erased);
    map_init(&erased->markers);
    heap_init(&erased->aging, marker_older);
    heap_init(&erased->lasting, marker_older);
    store_batch_init(&erased->staged);
    return erased;
}

void erased_free(struct erased *erased)
{
    while (erased->markers.count > 0) {
        marker_free(erased, marker_oldest(erased->aging.count > 0 ? &erased->aging
                                                                  : &erased->lasting));
    }
    map_close(&erased->markers);
    heap_close(&erased->aging);
    heap_close(&erased->lasting);
    store_batch_close(&erased->staged);
    free(erased);
}

/* --- The store ----------------------------------------------------------------------------- */

WIRE_INLINE void marker_wire(struct wire *wire, struct marker_value *value)
{
    wire_version(wire, ROW_VERSION, 0, ROW_VERSION);
    wire_i64(wire, &value->erased_ms);
    wire_i64(wire, &value->orders_ms);
    wire_slice(wire, &value->ids);
    wire_require(wire, value->ids.size % ID_BYTES == 0);
}
static void marker_encode(struct buffer *out, const struct marker_value *record);
static enum status marker_decode(struct slice bytes, struct marker_value *out);
WIRE_RECORD(struct marker_value, marker_wire, marker_encode, marker_decode)

/* `value` NULL deletes the row. */
static void marker_stage(struct erased *erased, uint64_t hash,
                         const struct marker_value *value)
{
    struct buffer key = {0}, bytes = {0};
    key_append_state(&key, &(struct key_state){.table = KEY_TABLE_CUSTOMER,
                                               .kind = ROW_ERASED,
                                               .hash = hash});
    if (value != NULL) {
        marker_encode(&bytes, value);
        store_batch_put(&erased->staged, buffer_slice(&key), buffer_slice(&bytes));
    } else {
        store_batch_delete(&erased->staged, buffer_slice(&key));
    }
    buffer_close(&key);
    buffer_close(&bytes);
}

void erased_collect(struct erased *erased, struct store_batch *batch)
{
    store_batch_append(batch, &erased->staged);
    store_batch_clear(&erased->staged);
}

enum status erased_load(struct erased *erased, uint64_t hash, struct slice value)
{
    struct marker_value stored;
    TRY(marker_decode(value, &stored));
    marker_add(erased, hash, &stored);
    return STATUS_OK;
}

enum status erased_rewind(struct slice value, int64_t now_ms, struct buffer *out)
{
    struct marker_value stored;
    TRY(marker_decode(value, &stored));
    stored.erased_ms = stored.erased_ms < now_ms ? stored.erased_ms : now_ms;
    stored.orders_ms = stored.orders_ms < now_ms ? stored.orders_ms : now_ms;
    marker_encode(out, &stored);
    return STATUS_OK;
}

uint64_t erased_bytes(const struct erased *erased)
{
    return erased->bytes;
}

uint64_t erased_dirty_bytes(const struct erased *erased)
{
    return erased->staged.change_count > 0 ? store_batch_bytes(&erased->staged) : 0;
}

uint64_t erased_digest(const struct erased *erased)
{
    uint64_t sum = 0;
    for (const struct map_node *node = map_next(&erased->markers, NULL); node != NULL;
         node = map_next(&erased->markers, node)) {
        const struct marker_value *value =
            &CONTAINER_OF(node, const struct marker, node)->value;
        sum += hash64(value->ids, node->hash ^ hash_mix((uint64_t)value->erased_ms) ^
                                      (uint64_t)value->orders_ms);
    }
    return sum;
}

/* --- Deciding ------------------------------------------------------------------------------ */

static int id_compare(const void *left, const void *right)
{
    return memcmp(left, right, ID_BYTES);
}

int64_t erased_time(const struct customer_shard *shard)
{
    return shard->erased_ms > 0 ? shard->erased_ms : shard->log_ms;
}

int64_t erased_orders_time(const struct customer_shard *shard, struct hash128 actor)
{
    const struct marker *marker = marker_find(shard->markers, marker_hash(actor));
    return marker != NULL ? marker->value.orders_ms : 0;
}

void erased_mark(struct customer_shard *shard, struct hash128 actor)
{
    const struct customer_row *row = customer_find(shard, actor);
    uint64_t hash = marker_hash(actor), next = row != NULL ? row->ids_head : 0;
    struct marker *earlier = marker_find(shard->markers, hash);
    struct buffer ids = {0};
    int64_t orders_ms = orders_erase(shard, actor, &ids);
    struct marker_value value = {.erased_ms = erased_time(shard), .orders_ms = orders_ms};
    struct hash128 id;
    if (earlier != NULL) {
        buffer_append_slice(&ids, earlier->value.ids);
        value.orders_ms =
            orders_ms > earlier->value.orders_ms ? orders_ms : earlier->value.orders_ms;
        marker_free(shard->markers, earlier);
    }
    while (event_ids_next(&shard->ids, &next, &id)) {
        encode_be64(&ids, id.low);
    }
    /* Sorted before it is cut, because the order of the chain differs after a load. */
    size_t count = ids.size / ID_BYTES;
    if (count > 0) {
        qsort(ids.data, count, ID_BYTES, id_compare);
    }
    value.ids = slice_of(ids.data, (count < IDS_MAX ? count : IDS_MAX) * ID_BYTES);
    marker_add(shard->markers, hash, &value);
    marker_stage(shard->markers, hash, &value);
    buffer_close(&ids);
}

bool erased_has_actor(const struct erased *erased, struct hash128 actor)
{
    const struct marker *marker = marker_find(erased, marker_hash(actor));
    return marker != NULL && marker->value.erased_ms != 0;
}

bool erased_has_order(const struct erased *erased, struct hash128 actor, int64_t named_ms)
{
    const struct marker *marker = marker_find(erased, marker_hash(actor));
    return marker != NULL && named_ms < marker->value.orders_ms;
}

static bool marker_has_id(const struct marker *marker, uint64_t hash)
{
    uint8_t id[ID_BYTES];
    store_be64(id, hash);
    return bsearch(id, marker->ids, marker->value.ids.size / ID_BYTES, ID_BYTES,
                   id_compare) != NULL;
}

static bool marker_has_event(const struct marker *marker,
                             const struct customer_event *event)
{
    int64_t id_ms;
    if (marker == NULL || marker->value.erased_ms == 0) {
        return false;
    }
    return event->occurred_ms < marker->value.erased_ms ||
           (uuid7_time_ms(event->event_id, &id_ms) && id_ms < marker->value.erased_ms) ||
           marker_has_id(marker,
                         customer_event_identity(event->customer, event->event_id).low) ||
           (customer_event_has_hold(event) &&
            marker_has_id(marker, erased_hold_hash(event->hold_id)));
}

bool erased_has_event(const struct erased *erased, const struct customer_event *event)
{
    return marker_has_event(marker_find(erased, marker_hash(event->customer)), event) ||
           (event->profile_id.size > 0 &&
            marker_has_event(
                marker_find(erased, marker_hash(persona_profile_actor(
                                        event->customer, event->profile_id))),
                event));
}

void erased_expire(struct erased *erased, int64_t log_ms, bool lasting)
{
    for (unsigned i = 0; i < EXPIRE_PER_ENTRY_MAX && erased->aging.count > 0; i++) {
        struct marker *marker = marker_oldest(&erased->aging);
        if (marker->value.erased_ms >= log_ms - ERASED_KEEP_MS) {
            break;
        }
        if (lasting) {
            const struct marker_value value = {.orders_ms = marker->value.orders_ms};
            const uint64_t hash = marker->node.hash;
            marker_free(erased, marker);
            marker_add(erased, hash, &value);
            marker_stage(erased, hash, &value);
            if (erased->lasting.count <= ERASED_LASTING_MAX) {
                continue;
            }
            marker = marker_oldest(&erased->lasting);
        }
        marker_stage(erased, marker->node.hash, NULL);
        marker_free(erased, marker);
    }
}
