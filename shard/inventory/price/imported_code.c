/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Imported codes in memory and as stored rows:
 *
 *     key:   ROW_IMPORTED_CODE under id.high; be64 id.low
 *     value: u8 version, be64 promotion, varint expire_ms, customer, u8 tied, used
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

struct code_row {
    struct map_node node;
    struct imported_code code;
};

enum {
    CODE_ROW_BYTES =
        sizeof(struct code_row) + 24, /* with the allocator's own, and a map's bucket */
};

static void imported_code_wire(struct wire *wire, struct imported_code *code)
{
    row_version_wire(wire);
    wire_be64(wire, &code->promotion);
    wire_clipped(wire, &code->expire_ms);
    wire_u32(wire, &code->customer);
    wire_bool(wire, &code->tied);
    wire_bool(wire, &code->used);
}

/* Appends the key to `key` and the value to `value`. */
static void code_row_encode(struct imported_code code, struct buffer *key,
                            struct buffer *value)
{
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_SKU,
                                              .kind = ROW_IMPORTED_CODE,
                                              .hash = code.id.high});
    encode_be64(key, code.id.low);
    imported_code_wire(WIRE_WRITER(value), &code);
}

static bool code_row_equal(const struct map_node *node, const void *id)
{
    return memcmp(&CONTAINER_OF(node, const struct code_row, node)->code.id, id,
                  sizeof(struct hash128)) == 0;
}

static struct code_row *code_row_find(const struct inventory *inventory,
                                      struct hash128 id)
{
    struct map_node *node =
        map_find(&inventory->redemptions.codes, id.low, code_row_equal, &id);
    return node != NULL ? CONTAINER_OF(node, struct code_row, node) : NULL;
}

static void code_row_add(struct inventory *inventory, struct imported_code code)
{
    struct code_row *row = memory_zalloc(sizeof *row);
    row->code = code;
    map_insert(&inventory->redemptions.codes, &row->node, code.id.low);
    inventory->row_bytes += CODE_ROW_BYTES;
}

static void code_row_free(struct inventory *inventory, struct code_row *row)
{
    map_remove(&inventory->redemptions.codes, &row->node);
    inventory->row_bytes -= CODE_ROW_BYTES;
    free(row);
}

struct imported_code imported_code_find(const struct inventory *inventory,
                                        struct hash128 id)
{
    const struct code_row *row = code_row_find(inventory, id);
    return row != NULL ? row->code : (struct imported_code){0};
}

void imported_code_apply(struct inventory *inventory, const struct imported_code *command,
                         struct arena *arena, struct inventory_outcome *out)
{
    struct code_row *row = code_row_find(inventory, command->id);
    struct imported_code code = *command;
    struct buffer key = {0}, value = {0};
    (void)arena;
    if (!state_owns(inventory, code.id.high)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_NONE);
        return;
    }
    /* Under another promotion its use would be forgotten. */
    if (row != NULL && row->code.promotion != code.promotion) {
        outcome_refuse(out, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_NONE);
        return;
    }
    code.used = code.used || (row != NULL && row->code.used);
    out->created = row == NULL ? !code.removes
                               : code.removes || row->code.used != code.used ||
                                     row->code.tied != code.tied ||
                                     row->code.customer != code.customer ||
                                     row->code.expire_ms != code.expire_ms;
    if (!out->created) {
        return;
    }
    if (row != NULL) {
        code_row_free(inventory, row);
    }
    code_row_encode(code, &key, &value);
    if (code.removes) {
        store_batch_delete(&inventory->staged, buffer_slice(&key));
    } else {
        code_row_add(inventory, code);
        store_batch_put(&inventory->staged, buffer_slice(&key), buffer_slice(&value));
    }
    buffer_close(&key);
    buffer_close(&value);
}

enum status imported_code_load(struct inventory *inventory, const struct key_state *key,
                               struct slice value)
{
    if (key->id.size != sizeof(uint64_t)) {
        return STATUS_CHECKSUM;
    }
    struct imported_code code = {
        .id = {.high = key->hash, .low = load_be64(key->id.data)}};
    struct wire *wire = WIRE_READER(value, NULL);
    imported_code_wire(wire, &code);
    TRY(wire_finish(wire));
    code_row_add(inventory, code);
    return STATUS_OK;
}

uint64_t imported_codes_digest(const struct inventory *inventory, struct digest_part part)
{
    const struct map *rows = &inventory->redemptions.codes;
    struct buffer bytes = {0};
    uint64_t sum = 0;
    for (const struct map_node *node = digest_part_next(part, rows, NULL); node != NULL;
         node = digest_part_next(part, rows, node)) {
        buffer_clear(&bytes);
        code_row_encode(CONTAINER_OF(node, const struct code_row, node)->code, &bytes,
                        &bytes);
        sum += hash64(buffer_slice(&bytes), ROW_IMPORTED_CODE);
    }
    buffer_close(&bytes);
    return sum;
}

void imported_codes_close(struct inventory *inventory)
{
    struct map *rows = &inventory->redemptions.codes;
    for (struct map_node *node = map_next(rows, NULL); node != NULL;) {
        struct code_row *row = CONTAINER_OF(node, struct code_row, node);
        node = map_next(rows, node);
        code_row_free(inventory, row);
    }
    map_close(rows);
}

void imported_codes_stage_all(struct inventory *inventory)
{
    struct flush_scratch *scratch = &inventory->scratch;
    for (struct map_node *node = NULL;
         (node = map_next(&inventory->redemptions.codes, node)) != NULL;) {
        buffer_clear(&scratch->key);
        code_row_encode(CONTAINER_OF(node, struct code_row, node)->code, &scratch->key,
                        &scratch->value);
        flush_stage_scratch(inventory);
    }
}
