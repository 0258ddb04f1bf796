/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Redemptions in memory, with their indexes and counts, and as stored rows:
 *
 *     key:   ROW_REDEMPTION under the promotion's key; be64 create_ms, anchor, unique
 *     value: u8 version, u8 state, u8 given_back, varint hold version, bytes reference, prices
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

enum {
    FORGET_PER_ENTRY_MAX = 1000,
    ALLOCATION_BYTES = 24, /* the allocator's own per block, and a map's bucket */
};

static int descending(uint64_t a, uint64_t b)
{
    return (a < b) - (a > b);
}

int redemption_id_compare(const struct redemption_id *a, const struct redemption_id *b)
{
    int order = descending((uint64_t)a->create_ms, (uint64_t)b->create_ms);
    order = order != 0 ? order : descending(a->hold_id.anchor, b->hold_id.anchor);
    order = order != 0 ? order : descending(a->hold_id.unique, b->hold_id.unique);
    return order != 0 ? order : descending(a->key, b->key);
}

static bool row_older(const struct heap_node *a, const struct heap_node *b)
{
    return redemption_id_compare(
               &CONTAINER_OF(a, const struct redemption_row, aging)->view.id,
               &CONTAINER_OF(b, const struct redemption_row, aging)->view.id) > 0;
}

void redemptions_init(struct redemptions *table)
{
    map_init(&table->rows);
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        map_init(&table->groups[i]);
    }
    heap_init(&table->aging, row_older);
}

/* --- Finding ------------------------------------------------------------------------------- */

static bool row_equal(const struct map_node *node, const void *context)
{
    const struct redemption_id *wanted = context;
    const struct redemption_id *id =
        &CONTAINER_OF(node, const struct redemption_row, node)->view.id;
    return id->key == wanted->key && order_id_equal(id->hold_id, wanted->hold_id);
}

struct redemption_row *redemption_find(const struct inventory *inventory, uint64_t key,
                                       struct inventory_hold_id hold_id)
{
    const struct redemption_id wanted = {.hold_id = hold_id, .key = key};
    struct map_node *node = map_find(&inventory->redemptions.rows,
                                     hash_mix(key ^ hold_id.unique), row_equal, &wanted);
    return node != NULL ? CONTAINER_OF(node, struct redemption_row, node) : NULL;
}

static bool group_equal(const struct map_node *node, const void *context)
{
    const struct redemption_group *wanted = context;
    const struct redemption_group *group =
        CONTAINER_OF(node, const struct redemption_group, node);
    return group->key == wanted->key && group->value.high == wanted->value.high &&
           group->value.low == wanted->value.low;
}

struct redemption_group *redemption_group_find(const struct inventory *inventory,
                                               enum redemption_index index, uint64_t key,
                                               struct hash128 value)
{
    const struct redemption_group wanted = {.key = key, .value = value};
    struct map_node *node = map_find(&inventory->redemptions.groups[index],
                                     hash_mix(key ^ value.low), group_equal, &wanted);
    return node != NULL ? CONTAINER_OF(node, struct redemption_group, node) : NULL;
}

struct redemption_row *redemption_of_link(const struct list *link,
                                          enum redemption_index index)
{
    struct list *links = (struct list *)(uintptr_t)(link - index);
    return CONTAINER_OF(links, struct redemption_row, links);
}

/* --- Memory -------------------------------------------------------------------------------- */

static size_t row_bytes(const struct redemption *view)
{
    return sizeof(struct redemption_row) + view->reference.size + view->prices.size;
}

/* After `place`, or, without one, where its id belongs. */
static void row_join(struct inventory *inventory, struct redemption_row *row,
                     enum redemption_index index, struct hash128 value,
                     struct list *place)
{
    uint64_t key = row->view.id.key;
    struct redemption_group *group = redemption_group_find(inventory, index, key, value);
    if (group == NULL) {
        group = memory_zalloc(sizeof *group);
        group->key = key;
        group->value = value;
        list_init(&group->rows);
        map_insert(&inventory->redemptions.groups[index], &group->node,
                   hash_mix(key ^ value.low));
        inventory->row_bytes += sizeof *group + ALLOCATION_BYTES;
    }
    struct list *next = place != NULL ? place->next : group->rows.next;
    while (next != &group->rows &&
           redemption_id_compare(&redemption_of_link(next, index)->view.id,
                                 &row->view.id) < 0) {
        next = next->next;
    }
    list_append(next, &row->links[index]); /* a list is a ring: this is before `next` */
    row->groups[index] = group;
    group->used += !row->view.given_back;
    group->undecided += row->view.state == HOLD_STATE_TENTATIVE;
}

static void row_free(struct inventory *inventory, struct redemption_row *row)
{
    struct redemptions *table = &inventory->redemptions;
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        struct redemption_group *group = row->groups[i];
        list_remove(&row->links[i]);
        group->used -= !row->view.given_back;
        group->undecided -= row->view.state == HOLD_STATE_TENTATIVE;
        if (list_empty(&group->rows)) {
            map_remove(&table->groups[i], &group->node);
            inventory->row_bytes -= sizeof *group + ALLOCATION_BYTES;
            free(group);
        }
    }
    heap_remove(&table->aging, &row->aging);
    map_remove(&table->rows, &row->node);
    inventory->row_bytes -= row_bytes(&row->view) + ALLOCATION_BYTES;
    free(row);
}

static struct slice pack(uint8_t **end, struct slice bytes)
{
    struct slice copy = slice_of(*end, bytes.size);
    if (bytes.size > 0) {
        memcpy(*end, bytes.data, bytes.size);
    }
    *end += bytes.size;
    return copy;
}

static struct redemption_row *row_set(struct inventory *inventory,
                                      const struct redemption *view, uint64_t version)
{
    struct redemptions *table = &inventory->redemptions;
    struct redemption_row *old =
        redemption_find(inventory, view->id.key, view->id.hold_id);
    struct redemption_row *row = memory_zalloc(row_bytes(view));
    uint8_t *end = (uint8_t *)(row + 1);
    struct price_reader reader;
    struct price_item item = {0};
    row->version = version;
    row->view = *view;
    row->view.reference = pack(&end, view->reference);
    row->view.prices = pack(&end, view->prices);
    prices_open(&reader, row->view.prices);
    (void)prices_next(&reader, &item);
    const struct hash128 values[REDEMPTION_INDEXES] = {
        [REDEMPTIONS_OF_BUYER] = reader.buyer,
        [REDEMPTIONS_OF_REFERENCE] = hash128(view->reference, 0)};
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        bool stays = old != NULL && old->groups[i]->value.high == values[i].high &&
                     old->groups[i]->value.low == values[i].low;
        row_join(inventory, row, i, values[i], stays ? &old->links[i] : NULL);
    }
    bool ended =
        view->state == HOLD_STATE_FULFILLED || view->state == HOLD_STATE_CANCELLED;
    if (old != NULL) {
        row_free(inventory, old);
    }
    if (ended && (row->view.given_back ||
                  (item.limit_total == 0 && item.limit_per_customer == 0))) {
        heap_push(&table->aging, &row->aging);
    }
    map_insert(&table->rows, &row->node,
               hash_mix(row->view.id.key ^ row->view.id.hold_id.unique));
    inventory->row_bytes += row_bytes(&row->view) + ALLOCATION_BYTES;
    return row;
}

void redemptions_close(struct inventory *inventory)
{
    struct redemptions *table = &inventory->redemptions;
    for (struct map_node *node = map_next(&table->rows, NULL); node != NULL;) {
        struct redemption_row *row = CONTAINER_OF(node, struct redemption_row, node);
        node = map_next(&table->rows, node);
        row_free(inventory, row);
    }
    map_close(&table->rows);
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        map_close(&table->groups[i]);
    }
    heap_close(&table->aging);
}

/* --- The store ----------------------------------------------------------------------------- */

static void row_key(struct buffer *key, const struct redemption_id *id)
{
    buffer_clear(key);
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_SKU,
                                              .kind = ROW_REDEMPTION,
                                              .hash = id->key});
    encode_be64(key, (uint64_t)id->create_ms);
    encode_be64(key, id->hold_id.anchor);
    encode_be64(key, id->hold_id.unique);
}

static void row_encode(struct buffer *out, const struct redemption_row *row)
{
    encode_u8(out, ROW_VERSION);
    encode_u8(out, (uint8_t)row->view.state);
    encode_u8(out, row->view.given_back);
    encode_varint(out, row->version);
    encode_bytes(out, row->view.reference);
    encode_bytes(out, row->view.prices);
}

void redemption_put(struct inventory *inventory, const struct redemption *view,
                    uint64_t version)
{
    struct flush_scratch *scratch = &inventory->scratch;
    const struct redemption_row *row = row_set(inventory, view, version);
    row_key(&scratch->key, &row->view.id);
    row_encode(&scratch->value, row);
    store_batch_put(&inventory->staged, buffer_slice(&scratch->key),
                    buffer_slice(&scratch->value));
    buffer_clear(&scratch->value);
}

void redemption_delete(struct inventory *inventory, struct redemption_row *row)
{
    row_key(&inventory->scratch.key, &row->view.id);
    store_batch_delete(&inventory->staged, buffer_slice(&inventory->scratch.key));
    row_free(inventory, row);
}

void redemptions_forget_old(struct inventory *inventory)
{
    struct heap_node *node;
    for (unsigned i = 0; i < FORGET_PER_ENTRY_MAX &&
                         (node = heap_peek(&inventory->redemptions.aging)) != NULL;
         i++) {
        struct redemption_row *row = CONTAINER_OF(node, struct redemption_row, aging);
        if (inventory->log_ms - row->view.id.create_ms < REDEMPTION_KEEP_MS) {
            return;
        }
        redemption_delete(inventory, row);
    }
}

enum status redemption_load(struct inventory *inventory, const struct key_state *key,
                            struct slice value)
{
    struct redemption view = {.id.key = key->hash};
    struct price_reader prices;
    struct price_item item;
    struct reader reader;
    reader_init(&reader, key->id);
    view.id.create_ms = level_clip(read_be64(&reader));
    view.id.hold_id.anchor = read_be64(&reader);
    view.id.hold_id.unique = read_be64(&reader);
    TRY(reader_finish(&reader));
    reader_init(&reader, value);
    if (read_u8(&reader) > ROW_VERSION) {
        return STATUS_VERSION;
    }
    view.state = (enum hold_state)read_u8(&reader);
    view.given_back = read_u8(&reader) != 0;
    uint64_t version = read_varint(&reader);
    view.reference = read_bytes(&reader);
    view.prices = read_bytes(&reader);
    TRY(reader_finish(&reader));
    prices_open(&prices, view.prices);
    if (view.state < HOLD_STATE_HELD || view.state > HOLD_STATE_ABORTED ||
        !prices_valid(view.prices) || !prices_next(&prices, &item) ||
        redemption_find(inventory, view.id.key, view.id.hold_id) != NULL) {
        return STATUS_CHECKSUM;
    }
    (void)row_set(inventory, &view, version);
    return STATUS_OK;
}

uint64_t redemptions_digest(const struct inventory *inventory)
{
    const struct map *rows = &inventory->redemptions.rows;
    struct buffer bytes = {0};
    uint64_t sum = 0;
    for (const struct map_node *node = map_next(rows, NULL); node != NULL;
         node = map_next(rows, node)) {
        const struct redemption_row *row =
            CONTAINER_OF(node, const struct redemption_row, node);
        row_key(&bytes, &row->view.id);
        row_encode(&bytes, row);
        sum += hash64(buffer_slice(&bytes), ROW_REDEMPTION);
    }
    buffer_close(&bytes);
    return sum;
}
