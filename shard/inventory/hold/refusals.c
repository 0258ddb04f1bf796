/* SPDX-License-Identifier: Apache-2.0 */
/*
 *     key:   ROW_REFUSAL under the SKU's hash; sku_id, NUL, be64 day
 *     value: u8 version, varint holds, varint units
 */
#include <stdlib.h>

#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
    ID_SUFFIX_BYTES = 9,
    ID_BYTES_MAX = INVENTORY_ID_BYTES_MAX + ID_SUFFIX_BYTES,
    ALLOCATION_BYTES = 32, /* the allocator's own, a bucket and a place in the heap */
    EXPIRE_PER_ROW_MAX = 4,
};
static const uint64_t REFUSAL_MARK = 0x7265667573616c73u;

struct refusal_row {
    struct table_node node; /* its id follows the struct */
    struct heap_node aging;
    int64_t day;
    struct refusal_sum sum;
};

static bool row_older(const struct heap_node *left, const struct heap_node *right)
{
    const struct refusal_row *a = CONTAINER_OF(left, const struct refusal_row, aging);
    const struct refusal_row *b = CONTAINER_OF(right, const struct refusal_row, aging);
    return a->day != b->day               ? a->day < b->day
           : a->node.hash != b->node.hash ? a->node.hash < b->node.hash
                                          : slice_compare(a->node.id, b->node.id) < 0;
}

static struct slice row_id(uint8_t bytes[ID_BYTES_MAX], struct slice sku_id, int64_t day)
{
    ASSERT(sku_id.size > 0 && sku_id.size <= INVENTORY_ID_BYTES_MAX);
    memcpy(bytes, sku_id.data, sku_id.size);
    bytes[sku_id.size] = 0;
    store_be64(bytes + sku_id.size + 1, (uint64_t)day);
    return slice_of(bytes, sku_id.size + ID_SUFFIX_BYTES);
}

static struct refusal_row *row_of_sku(struct table_node *node, struct slice sku_id)
{
    return node != NULL && node->id.size == sku_id.size + ID_SUFFIX_BYTES &&
                   memcmp(node->id.data, sku_id.data, sku_id.size) == 0
               ? CONTAINER_OF(node, struct refusal_row, node)
               : NULL;
}

/* The SKU's row of this day, or else its next; NULL if there is none. */
static struct refusal_row *row_seek(const struct inventory *inventory,
                                    struct slice sku_id, int64_t day)
{
    uint8_t bytes[ID_BYTES_MAX];
    struct slice id = row_id(bytes, sku_id, day);
    return row_of_sku(
        table_seek(&inventory->refusals.rows, state_hash(inventory, sku_id), id), sku_id);
}

static struct refusal_row *row_add(struct inventory *inventory, uint64_t hash,
                                   struct slice id)
{
    struct refusal_row *row = memory_zalloc(sizeof *row + id.size);
    memcpy(row + 1, id.data, id.size);
    row->node = (struct table_node){.hash = hash, .id = slice_of(row + 1, id.size)};
    row->day = (int64_t)load_be64(id.data + id.size - 8);
    table_insert(&inventory->refusals.rows, &row->node);
    heap_push(&inventory->refusals.aging, &row->aging);
    inventory->row_bytes += sizeof *row + id.size + ALLOCATION_BYTES;
    return row;
}

static void row_free(struct inventory *inventory, struct refusal_row *row)
{
    table_remove(&inventory->refusals.rows, &row->node);
    heap_remove(&inventory->refusals.aging, &row->aging);
    inventory->row_bytes -= sizeof *row + row->node.id.size + ALLOCATION_BYTES;
    free(row);
}

static struct refusal_row *row_oldest(const struct inventory *inventory)
{
    struct heap_node *node = heap_peek(&inventory->refusals.aging);
    return node != NULL ? CONTAINER_OF(node, struct refusal_row, aging) : NULL;
}

void refusals_init(struct inventory *inventory)
{
    const struct key_range range = inventory->options.range;
    table_init(&inventory->refusals.rows, range.start, range.end - range.start);
    heap_init(&inventory->refusals.aging, row_older);
}

void refusals_close(struct inventory *inventory)
{
    for (struct refusal_row *row; (row = row_oldest(inventory)) != NULL;) {
        row_free(inventory, row);
    }
    table_close(&inventory->refusals.rows);
    heap_close(&inventory->refusals.aging);
}

static void sum_add(struct refusal_sum *sum, struct refusal_sum more)
{
    sum->holds = level_clip((wide)sum->holds + more.holds);
    sum->units = level_clip((wide)sum->units + more.units);
}

struct refusal_sum refusals_since(const struct inventory *inventory, struct slice sku_id,
                                  int64_t first_day)
{
    struct refusal_sum sum = {0};
    for (const struct refusal_row *row = row_seek(inventory, sku_id, first_day);
         row != NULL;
         row = row_of_sku(table_next(&inventory->refusals.rows, &row->node), sku_id)) {
        sum_add(&sum, row->sum);
    }
    return sum;
}

/* --- The store ----------------------------------------------------------------------------- */

static struct slice row_key(struct buffer *key, const struct refusal_row *row)
{
    buffer_clear(key);
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_SKU,
                                              .kind = ROW_REFUSAL,
                                              .hash = row->node.hash,
                                              .id = row->node.id});
    return buffer_slice(key);
}

WIRE_INLINE void refusal_wire(struct wire *wire, struct refusal_sum *sum)
{
    wire_version(wire, ROW_VERSION, 0, ROW_VERSION);
    wire_clipped(wire, &sum->holds);
    wire_clipped(wire, &sum->units);
}

static struct slice row_encode(struct buffer *out, const struct refusal_row *row)
{
    refusal_wire(WIRE_WRITER(out), WIRE_MUTABLE(&row->sum));
    return buffer_slice(out);
}

static void row_delete(struct inventory *inventory, struct refusal_row *row)
{
    store_batch_delete(&inventory->staged, row_key(&inventory->scratch.key, row));
    row_free(inventory, row);
}

enum status refusal_load(struct inventory *inventory, const struct key_state *key,
                         struct slice value)
{
    struct wire *wire = WIRE_READER(value, NULL);
    struct refusal_sum sum = {0};
    refusal_wire(wire, &sum);
    TRY(wire_finish(wire));
    if (key->id.size <= ID_SUFFIX_BYTES || key->id.size > ID_BYTES_MAX ||
        load_be64(key->id.data + key->id.size - 8) > INT64_MAX / DAY_MS) {
        return STATUS_CHECKSUM;
    }
    row_add(inventory, key->hash, key->id)->sum = sum;
    return STATUS_OK;
}

uint64_t refusals_digest(const struct inventory *inventory, struct digest_part part)
{
    const struct table *rows = &inventory->refusals.rows;
    struct buffer bytes = {0};
    uint64_t sum = 0;
    for (const struct table_node *node = table_part_next(part, rows, NULL); node != NULL;
         node = table_part_next(part, rows, node)) {
        const struct refusal_row *row =
            CONTAINER_OF(node, const struct refusal_row, node);
        (void)row_key(&bytes, row);
        sum += hash64(row_encode(&bytes, row), ROW_REFUSAL);
    }
    buffer_close(&bytes);
    return sum;
}

/* --- Counting ------------------------------------------------------------------------------ */

static void refusals_make_room(struct inventory *inventory, int64_t today)
{
    for (int i = 0; i < EXPIRE_PER_ROW_MAX; i++) {
        struct refusal_row *oldest = row_oldest(inventory);
        if (oldest == NULL || (oldest->day >= today - REFUSAL_DAYS_MAX &&
                               inventory->refusals.rows.count < REFUSAL_ROWS_MAX)) {
            return;
        }
        row_delete(inventory, oldest);
    }
}

static void refusals_add(struct inventory *inventory, struct slice sku_id,
                         struct refusal_sum more)
{
    struct flush_scratch *scratch = &inventory->scratch;
    int64_t today = inventory->log_ms / DAY_MS;
    struct refusal_row *row = row_seek(inventory, sku_id, today);
    if (row == NULL || row->day != today) {
        uint8_t bytes[ID_BYTES_MAX];
        refusals_make_room(inventory, today);
        row = row_add(inventory, state_hash(inventory, sku_id),
                      row_id(bytes, sku_id, today));
    }
    sum_add(&row->sum, more);
    store_batch_put(&inventory->staged, row_key(&scratch->key, row),
                    row_encode(&scratch->value, row));
    buffer_clear(&scratch->value);
}

void refusals_count_hold(struct inventory *inventory,
                         const struct inventory_hold_create *command,
                         const struct inventory_outcome *outcome)
{
    const struct inventory_shortage *shortages = outcome->shortages;
    if (outcome->status != STATUS_INSUFFICIENT_STOCK || !state_level_3(inventory)) {
        return;
    }
    for (uint32_t i = 0; i < outcome->shortage_count; i++) {
        struct slice sku_id = command->lines[shortages[i].line].sku_id;
        bool again = false; /* at another location */
        for (uint32_t k = 0; k < i; k++) {
            again =
                again || slice_equal(sku_id, command->lines[shortages[k].line].sku_id);
        }
        refusals_add(inventory, sku_id,
                     (struct refusal_sum){!again, shortages[i].requested});
    }
}

void refusals_count_part(struct inventory *inventory,
                         const struct inventory_hold_message *message,
                         const struct inventory_outcome *outcome)
{
    const struct inventory_identity mark = {
        .anchor = message->sku_hash,
        .request_id = {message->request_id.high ^ REFUSAL_MARK,
                       message->request_id.low ^ hash_mix(message->sku_hash)},
        .fingerprint = REFUSAL_MARK,
        .request_ms = message->request_ms};
    struct refusal_sum sum = {.holds = 1};
    if (!state_level_3(inventory) || requests_find(inventory, mark.request_id) != NULL) {
        return;
    }
    requests_remember(inventory, &mark, slice_of(NULL, 0));
    for (uint32_t i = 0; i < outcome->shortage_count; i++) {
        sum_add(&sum, (struct refusal_sum){.units = outcome->shortages[i].requested});
    }
    refusals_add(inventory, message->sku_id, sum);
}

void refusals_forget_sku(struct inventory *inventory, struct slice sku_id)
{
    for (struct refusal_row *row; (row = row_seek(inventory, sku_id, 0)) != NULL;) {
        row_delete(inventory, row);
    }
}

void refusals_stage_all(struct inventory *inventory)
{
    for (struct table_node *node = NULL;
         (node = table_next(&inventory->refusals.rows, node)) != NULL;) {
        const struct refusal_row *row = CONTAINER_OF(node, struct refusal_row, node);
        (void)row_key(&inventory->scratch.key, row);
        (void)row_encode(&inventory->scratch.value, row);
        flush_stage_scratch(inventory);
    }
}
