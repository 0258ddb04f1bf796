/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Redemptions in memory, with their indexes and counts, and as stored rows:
 *
 *     key:   ROW_REDEMPTION under the promotion's key; be64 create_ms, anchor, unique
 *     value: u8 version, u8 state, u8 given_back, varint hold version, bytes reference, prices,
 *            [level 3: varint end_ms]
 *
 * What archived redemptions still count for (level 3):
 *
 *     key:   ROW_REDEMPTION_COUNT under the same key; u8 index, be64 value (twice)
 *     value: u8 version, varint archived, u8 striped, [be64 archive, [varint archived_units]]
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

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

static int64_t row_end_ms(const struct redemption_row *row)
{
    return row->end_ms != 0 ? row->end_ms : row->view.id.create_ms;
}

static bool row_ended_earlier(const struct heap_node *a, const struct heap_node *b)
{
    const struct redemption_row *x = CONTAINER_OF(a, const struct redemption_row, ended);
    const struct redemption_row *y = CONTAINER_OF(b, const struct redemption_row, ended);
    return row_end_ms(x) != row_end_ms(y) ? row_end_ms(x) < row_end_ms(y)
                                          : row_older(&x->aging, &y->aging);
}

void redemptions_init(struct redemptions *table)
{
    map_init(&table->rows);
    map_init(&table->codes);
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        map_init(&table->groups[i]);
    }
    heap_init(&table->aging, row_older);
    heap_init(&table->ended, row_ended_earlier);
    list_init(&table->archiving);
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
    return group->key == wanted->key && buyer_equal(group->value, wanted->value);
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

struct hash128 redemption_buyer(const struct redemption *view)
{
    struct price_reader reader;
    prices_open(&reader, view->prices);
    return reader.buyer;
}

bool redemption_claim_of(struct slice prices, struct redemption_claim *out)
{
    struct price_reader reader;
    struct price_item use;
    prices_open(&reader, prices);
    *out = (struct redemption_claim){.buyer = reader.buyer};
    if (!prices_next_of(&reader, PRICE_USE, &out->use)) {
        return false;
    }
    wide units = out->use.counted;
    while (prices_next_of(&reader, PRICE_USE, &use)) {
        units += use.counted;
    }
    out->units = (uint64_t)(units < UINT32_MAX ? units : UINT32_MAX); /* as limits are */
    return true;
}

/* --- Memory -------------------------------------------------------------------------------- */

static size_t row_bytes(const struct redemption *view)
{
    return sizeof(struct redemption_row) + view->reference.size + view->prices.size;
}

static struct redemption_group *group_get(struct inventory *inventory,
                                          enum redemption_index index, uint64_t key,
                                          struct hash128 value)
{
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
    return group;
}

static void group_free(struct inventory *inventory, enum redemption_index index,
                       struct redemption_group *group)
{
    map_remove(&inventory->redemptions.groups[index], &group->node);
    inventory->row_bytes -= sizeof *group + ALLOCATION_BYTES;
    free(group);
}

static bool group_is_stored(const struct redemption_group *group)
{
    return group->archived > 0 || group->striped;
}

static void group_release(struct inventory *inventory, enum redemption_index index,
                          struct redemption_group *group)
{
    if (list_empty(&group->rows) && !group_is_stored(group) && group->pins == 0) {
        group_free(inventory, index, group);
    }
}

static void group_add(struct redemption_group *group, uint64_t uses, uint64_t units,
                      bool undecided)
{
    group->used += uses;
    group->units += units;
    group->undecided += undecided ? uses : 0;
    group->undecided_units += undecided ? units : 0;
}

void redemption_pin(struct inventory *inventory, uint64_t key, struct slice prices,
                    int sign)
{
    struct redemption_claim claim;
    (void)redemption_claim_of(prices, &claim);
    const struct hash128 values[REDEMPTION_INDEXES] = {
        [REDEMPTIONS_OF_BUYER] = claim.buyer,
        [REDEMPTIONS_OF_CODE] = {.low = claim.use.code_id}};
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        if (i == REDEMPTIONS_OF_PROMOTION || buyer_known(values[i])) {
            struct redemption_group *group = group_get(inventory, i, key, values[i]);
            group->pins += (uint32_t)sign;
            uint64_t uses = MUTANT(edit_unpinned) ? 0 : (uint64_t)sign;
            group_add(group, uses, uses * claim.units, true);
            group_release(inventory, i, group);
        }
    }
}

/* After `place`, or, without one, where its id belongs. */
static void row_join(struct inventory *inventory, struct redemption_row *row,
                     enum redemption_index index, struct hash128 value,
                     struct list *place)
{
    struct redemption_group *group = group_get(inventory, index, row->view.id.key, value);
    struct list *next = place != NULL ? place->next : group->rows.next;
    while (next != &group->rows &&
           redemption_id_compare(&redemption_of_link(next, index)->view.id,
                                 &row->view.id) < 0) {
        next = next->next;
    }
    list_append(next, &row->links[index]); /* a list is a ring: this is before `next` */
    row->groups[index] = group;
    group_add(group, !row->view.given_back, row->units,
              row->view.state == HOLD_STATE_TENTATIVE);
}

static void row_leave(struct inventory *inventory, struct redemption_row *row)
{
    struct redemptions *table = &inventory->redemptions;
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        struct redemption_group *group = row->groups[i];
        if (group != NULL) {
            list_remove(&row->links[i]);
            group_add(group, -(uint64_t)!row->view.given_back, -row->units,
                      row->view.state == HOLD_STATE_TENTATIVE);
            group_release(inventory, i, group);
        }
    }
    heap_remove(&table->aging, &row->aging);
    heap_remove(&table->ended, &row->ended);
    map_remove(&table->rows, &row->node);
}

void redemption_free(struct inventory *inventory, struct redemption_row *row)
{
    inventory->row_bytes -= row_bytes(&row->view) + ALLOCATION_BYTES;
    free(row);
}

static void row_free(struct inventory *inventory, struct redemption_row *row)
{
    row_leave(inventory, row);
    redemption_free(inventory, row);
}

static bool view_ended(const struct redemption *view)
{
    return view->state == HOLD_STATE_FULFILLED || view->state == HOLD_STATE_CANCELLED;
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

struct redemption_row *redemption_new(struct inventory *inventory,
                                      const struct redemption *view)
{
    struct redemption_row *row = memory_zalloc(row_bytes(view));
    uint8_t *end = (uint8_t *)(row + 1);
    row->view = *view;
    row->view.reference = pack(&end, view->reference);
    row->view.prices = pack(&end, view->prices);
    list_init(&row->links[0]);
    inventory->row_bytes += row_bytes(view) + ALLOCATION_BYTES;
    return row;
}

static struct redemption_row *row_set(struct inventory *inventory,
                                      const struct redemption *view, uint64_t version,
                                      int64_t end_ms)
{
    struct redemptions *table = &inventory->redemptions;
    struct redemption_row *old =
        redemption_find(inventory, view->id.key, view->id.hold_id);
    struct redemption_row *row = redemption_new(inventory, view);
    struct redemption_claim claim;
    (void)redemption_claim_of(row->view.prices, &claim);
    row->version = version;
    row->end_ms = end_ms;
    row->units = view->given_back ? 0 : claim.units;
    const struct hash128 values[REDEMPTION_INDEXES] = {
        [REDEMPTIONS_OF_BUYER] = claim.buyer,
        [REDEMPTIONS_OF_REFERENCE] = hash128(view->reference, 0),
        [REDEMPTIONS_OF_CODE] = {.low = claim.use.code_id}};
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        bool stays = old != NULL && old->groups[i] != NULL &&
                     buyer_equal(old->groups[i]->value, values[i]);
        if (i != REDEMPTIONS_OF_CODE || claim.use.code_id != 0) {
            row_join(inventory, row, i, values[i], stays ? &old->links[i] : NULL);
        }
    }
    bool ended = view_ended(view);
    if (old != NULL) {
        row_free(inventory, old);
    }
    if (ended) {
        heap_push(&table->ended, &row->ended);
    }
    if (ended && (row->view.given_back || price_item_unlimited(&claim.use))) {
        heap_push(&table->aging, &row->aging);
    }
    map_insert(&table->rows, &row->node,
               hash_mix(row->view.id.key ^ row->view.id.hold_id.unique));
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
    imported_codes_close(inventory);
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        for (struct map_node *node = map_next(&table->groups[i], NULL); node != NULL;) {
            struct redemption_group *group =
                CONTAINER_OF(node, struct redemption_group, node);
            node = map_next(&table->groups[i], node);
            group_free(inventory, i, group);
        }
        map_close(&table->groups[i]);
    }
    redemption_archive_flushed(inventory, UINT64_MAX);
    heap_close(&table->aging);
    heap_close(&table->ended);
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

WIRE_INLINE void redemption_wire(struct wire *wire, struct redemption_row *row)
{
    wire_version(wire, ROW_VERSION, 0, ROW_VERSION);
    WIRE_BYTE(wire, row->view.state);
    WIRE_BYTE(wire, row->view.given_back);
    wire_u64(wire, &row->version);
    wire_slice(wire, &row->view.reference);
    wire_slice(wire, &row->view.prices);
    if (wire_has_tail(wire, row->end_ms != 0)) {
        wire_clipped(wire, &row->end_ms);
    }
    wire_require(wire, row->view.state >= HOLD_STATE_HELD &&
                           row->view.state <= HOLD_STATE_ABORTED &&
                           prices_valid(row->view.prices));
}

static void row_encode(struct buffer *out, const struct redemption_row *row)
{
    redemption_wire(WIRE_WRITER(out), WIRE_MUTABLE(row));
}

WIRE_INLINE void redemption_count_wire(struct wire *wire, struct redemption_group *group)
{
    wire_version(wire, ROW_VERSION, 0, ROW_VERSION);
    wire_u64(wire, &group->archived);
    WIRE_BYTE(wire, group->striped);
    if (wire_has_tail(wire, group->archive != 0 || group->archived_units != 0)) {
        wire_be64(wire, &group->archive);
    }
    if (wire_has_tail(wire, group->archived_units != 0)) {
        wire_u64(wire, &group->archived_units);
    }
}

/* Appends the key to `key` and the value to `value`. */
static void count_encode(const struct redemption_group *group,
                         enum redemption_index index, struct buffer *key,
                         struct buffer *value)
{
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_SKU,
                                              .kind = ROW_REDEMPTION_COUNT,
                                              .hash = group->key});
    encode_u8(key, (uint8_t)index);
    encode_be64(key, group->value.high);
    encode_be64(key, group->value.low);
    redemption_count_wire(WIRE_WRITER(value), WIRE_MUTABLE(group));
}

static void count_put(struct inventory *inventory, const struct redemption_group *group,
                      enum redemption_index index)
{
    struct flush_scratch *scratch = &inventory->scratch;
    buffer_clear(&scratch->key);
    count_encode(group, index, &scratch->key, &scratch->value);
    if (group_is_stored(group)) {
        store_batch_put(&inventory->staged, buffer_slice(&scratch->key),
                        buffer_slice(&scratch->value));
    } else {
        store_batch_delete(&inventory->staged, buffer_slice(&scratch->key));
    }
    buffer_clear(&scratch->value);
}

void redemption_mark_striped(struct inventory *inventory, uint64_t key)
{
    struct redemption_group *group =
        group_get(inventory, REDEMPTIONS_OF_PROMOTION, key, (struct hash128){0});
    if (!group->striped) {
        group->striped = true;
        count_put(inventory, group, REDEMPTIONS_OF_PROMOTION);
    }
}

void redemption_put(struct inventory *inventory, const struct redemption *view,
                    uint64_t version)
{
    struct flush_scratch *scratch = &inventory->scratch;
    const struct redemption_row *row =
        row_set(inventory, view, version,
                view_ended(view) && state_level_3(inventory) ? inventory->log_ms : 0);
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

/* Whether the row's group keeps a count of it in the archive. Apply checks limits under the promotion's
 * own key, so only there does each buyer keep one. */
static bool row_counts(const struct inventory *inventory,
                       const struct redemption_row *row, enum redemption_index index)
{
    struct redemption_claim claim;
    if (row->view.given_back || row->groups[index] == NULL ||
        index == REDEMPTIONS_OF_REFERENCE) {
        return false;
    }
    (void)redemption_claim_of(row->view.prices, &claim);
    return index != REDEMPTIONS_OF_BUYER ||
           (buyer_known(claim.buyer) &&
            promotion_key(claim.use.promotion, inventory->options.hash_seed) ==
                row->view.id.key);
}

void redemption_unarchive(struct inventory *inventory, const struct redemption *view)
{
    redemption_put(inventory, view, 0);
    const struct redemption_row *row =
        redemption_find(inventory, view->id.key, view->id.hold_id);
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        struct redemption_group *group = row->groups[i];
        if (row_counts(inventory, row, i) && group->archived > 0) {
            uint64_t units = row->units < group->archived_units && group->archived > 1
                                 ? row->units
                                 : group->archived_units;
            group_add(group, -(uint64_t)1, -units, false);
            group->archived_units -= units;
            group->archive = --group->archived > 0 ? group->archive : 0;
            count_put(inventory, group, i);
        }
    }
}

static void row_archive(struct inventory *inventory, struct redemption_row *row)
{
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        struct redemption_group *group = row->groups[i];
        if (!row_counts(inventory, row, i)) {
            continue;
        }
        if (group->archived++ == 0 && i == REDEMPTIONS_OF_PROMOTION) {
            group->archive = inventory->options.range.start;
        }
        group->archived_units += row->units;
        group_add(group, 1, row->units, false); /* the row takes its own along */
        count_put(inventory, group, i);
    }
    row_key(&inventory->scratch.key, &row->view.id);
    store_batch_delete(&inventory->staged, buffer_slice(&inventory->scratch.key));
    row_leave(inventory, row);
    redemption_archive(inventory, row);
}

static bool archive_oldest(struct inventory *inventory)
{
    struct heap_node *node = heap_peek(&inventory->redemptions.ended);
    struct redemption_row *row =
        node != NULL ? CONTAINER_OF(node, struct redemption_row, ended) : NULL;
    if (row == NULL || inventory->log_ms - row_end_ms(row) < REDEMPTION_FINAL_MS) {
        return false;
    }
    row_archive(inventory, row);
    return true;
}

static bool delete_oldest(struct inventory *inventory)
{
    struct heap_node *node = heap_peek(&inventory->redemptions.aging);
    struct redemption_row *row =
        node != NULL ? CONTAINER_OF(node, struct redemption_row, aging) : NULL;
    if (row == NULL || inventory->log_ms - row->view.id.create_ms < REDEMPTION_KEEP_MS) {
        return false;
    }
    redemption_delete(inventory, row);
    return true;
}

void redemptions_forget_old(struct inventory *inventory)
{
    bool more = true;
    for (unsigned i = 0; more && i < FORGET_PER_ENTRY_MAX; i++) {
        more = state_level_3(inventory) ? archive_oldest(inventory)
                                        : delete_oldest(inventory);
    }
}

static enum status count_load(struct inventory *inventory, const struct key_state *key,
                              struct slice value)
{
    struct reader reader;
    reader_init(&reader, key->id);
    uint8_t index = read_u8(&reader);
    struct hash128 buyer = {.high = read_be64(&reader)};
    buyer.low = read_be64(&reader);
    TRY(reader_finish(&reader));
    struct wire *wire = WIRE_READER(value, NULL);
    if (index >= REDEMPTION_INDEXES || index == REDEMPTIONS_OF_REFERENCE) {
        return value.size > 0 && value.data[0] > ROW_VERSION ? STATUS_VERSION
                                                             : STATUS_CHECKSUM;
    }
    struct redemption_group *group = group_get(inventory, index, key->hash, buyer);
    redemption_count_wire(wire, group);
    group_add(group, group->archived, group->archived_units, false);
    return wire_finish(wire);
}

enum status redemption_load(struct inventory *inventory, const struct key_state *key,
                            struct slice value)
{
    struct redemption_row row = {.view.id.key = key->hash};
    struct price_reader prices;
    struct price_item item;
    struct reader reader;
    if (key->kind == ROW_REDEMPTION_COUNT) {
        return count_load(inventory, key, value);
    }
    reader_init(&reader, key->id);
    row.view.id.create_ms = level_clip(read_be64(&reader));
    row.view.id.hold_id.anchor = read_be64(&reader);
    row.view.id.hold_id.unique = read_be64(&reader);
    TRY(reader_finish(&reader));
    struct wire *wire = WIRE_READER(value, NULL);
    redemption_wire(wire, &row);
    TRY(wire_finish(wire));
    prices_open(&prices, row.view.prices);
    if (!prices_next(&prices, &item) ||
        redemption_find(inventory, key->hash, row.view.id.hold_id) != NULL) {
        return STATUS_CHECKSUM;
    }
    (void)row_set(inventory, &row.view, row.version, row.end_ms);
    return STATUS_OK;
}

uint64_t redemptions_digest(const struct inventory *inventory, struct digest_part part)
{
    const struct map *rows = &inventory->redemptions.rows;
    struct buffer bytes = {0};
    uint64_t sum = imported_codes_digest(inventory, part);
    for (const struct map_node *node = digest_part_next(part, rows, NULL); node != NULL;
         node = digest_part_next(part, rows, node)) {
        const struct redemption_row *row =
            CONTAINER_OF(node, const struct redemption_row, node);
        row_key(&bytes, &row->view.id);
        row_encode(&bytes, row);
        sum += hash64(buffer_slice(&bytes), ROW_REDEMPTION);
    }
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        const struct map *groups = &inventory->redemptions.groups[i];
        for (const struct map_node *node = digest_part_next(part, groups, NULL);
             node != NULL; node = digest_part_next(part, groups, node)) {
            const struct redemption_group *group =
                CONTAINER_OF(node, const struct redemption_group, node);
            buffer_clear(&bytes);
            count_encode(group, i, &bytes, &bytes);
            sum += group_is_stored(group)
                       ? hash64(buffer_slice(&bytes), ROW_REDEMPTION_COUNT)
                       : 0;
        }
    }
    buffer_close(&bytes);
    return sum;
}

void redemptions_stage_all(struct inventory *inventory)
{
    for (struct map_node *node = NULL;
         (node = map_next(&inventory->redemptions.rows, node)) != NULL;) {
        const struct redemption_row *row =
            CONTAINER_OF(node, struct redemption_row, node);
        row_key(&inventory->scratch.key, &row->view.id);
        row_encode(&inventory->scratch.value, row);
        flush_stage_scratch(inventory);
    }
    for (unsigned i = 0; i < REDEMPTION_INDEXES; i++) {
        for (struct map_node *node = NULL;
             (node = map_next(&inventory->redemptions.groups[i], node)) != NULL;) {
            const struct redemption_group *group =
                CONTAINER_OF(node, struct redemption_group, node);
            if (group_is_stored(group)) {
                count_put(inventory, group, i);
            }
        }
    }
}
