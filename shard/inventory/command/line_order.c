/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/line_order.h"

#include <stdlib.h>

#include "shard/base/encode.h"
#include "shard/inventory/inventory_private.h"

enum {
    LINE_ORDER_MARK =
        0xa5, /* followed by varints: the number of lines, and their places by rank */
};

struct ranked_line {
    uint64_t key;
    uint32_t place;
};

static int ranked_line_compare(const void *left, const void *right)
{
    const struct ranked_line *a = left, *b = right;
    if (a->key != b->key) {
        return a->key < b->key ? -1 : 1;
    }
    return (a->place > b->place) - (a->place < b->place);
}

/* Stored orders depend on this key. The caller frees the result. */
static struct ranked_line *lines_rank(const struct inventory_hold_create *create,
                                      uint32_t count)
{
    struct ranked_line *ranked = memory_alloc(count * sizeof *ranked);
    for (uint32_t i = 0; i < count; i++) {
        const struct inventory_hold_line *line = &create->lines[i];
        ranked[i].key =
            hash64(line->sku_id, hash64(line->location_id, (uint64_t)line->quantity));
        ranked[i].place = i;
    }
    qsort(ranked, count, sizeof *ranked, ranked_line_compare);
    return ranked;
}

void line_order_append(const struct inventory *inventory,
                       const struct inventory_command *command, struct buffer *result)
{
    uint32_t count =
        command->kind == INVENTORY_HOLD_CREATE ? kit_asked_count(command) : 0;
    if (count < 2 || !state_level_4(inventory)) {
        return;
    }
    struct ranked_line *ranked = lines_rank(&command->hold_create, count);
    encode_u8(result, LINE_ORDER_MARK);
    encode_varint(result, count);
    for (uint32_t i = 0; i < count; i++) {
        encode_varint(result, ranked[i].place);
    }
    free(ranked);
}

/* Returns the number of lines, or 0 if there is no order. */
static uint64_t line_order_open(struct reader *reader, struct slice order)
{
    reader_init(reader, order);
    return read_u8(reader) == LINE_ORDER_MARK ? read_varint(reader) : 0;
}

bool line_order_valid(struct slice order)
{
    struct reader reader;
    uint64_t count = line_order_open(&reader, order);
    bool valid = count >= 2 && count <= order.size;
    for (uint64_t i = 0; valid && i < count; i++) {
        valid = read_varint(&reader) < count;
    }
    return valid && reader_finish(&reader) == STATUS_OK;
}

/* Rebuilds the remembered request from a reordered retry. Returns the retry's place for each of its
 * lines, or NULL if the command is no such retry. */
static const uint32_t *line_order_restore(const struct request_record *record,
                                          const struct inventory_command *retry,
                                          struct arena *arena,
                                          struct inventory_command *out)
{
    if (retry->kind != INVENTORY_HOLD_CREATE ||
        retry->identity.fingerprint == record->fingerprint) {
        return NULL;
    }
    const struct slice order =
        result_line_order(slice_of(record->result, record->result_size));
    const uint32_t count = kit_asked_count(retry);
    struct reader reader;
    if (!line_order_valid(order) || line_order_open(&reader, order) != count) {
        return NULL;
    }
    struct ranked_line *ranked = lines_rank(&retry->hold_create, count);
    struct inventory_hold_line *lines = arena_zalloc(arena, count * sizeof *lines);
    uint32_t *places = arena_zalloc(arena, count * sizeof *places);
    for (uint32_t i = 0; i < count; i++) {
        uint64_t first_place = read_varint(&reader);
        places[first_place] = ranked[i].place;
        lines[first_place] = retry->hold_create.lines[ranked[i].place];
    }
    free(ranked);
    *out = *retry;
    out->hold_create.lines = lines;
    out->hold_create.line_count = count;
    return inventory_command_fingerprint(out) == record->fingerprint ? places : NULL;
}

bool line_order_matches(const struct request_record *record,
                        const struct inventory_command *command)
{
    struct inventory_command first;
    struct arena scratch;
    arena_init(&scratch, NULL, 0, 0);
    bool matches = line_order_restore(record, command, &scratch, &first) != NULL;
    arena_close(&scratch);
    return matches;
}

enum status line_order_replay(const struct inventory *inventory,
                              const struct request_record *record,
                              const struct inventory_command *command,
                              struct arena *arena, struct inventory_outcome *out)
{
    struct inventory_command first;
    struct arena scratch;
    arena_init(&scratch, NULL, 0, 0);
    const uint32_t *places = line_order_restore(record, command, &scratch, &first);
    enum status status =
        result_decode(inventory, slice_of(record->result, record->result_size),
                      places != NULL ? &first : command, arena, out);
    if (status == STATUS_OK && places != NULL && out->status != STATUS_OK) {
        const uint32_t count = first.hold_create.line_count;
        if (out->field != INVENTORY_FIELD_REPLACES && out->line < count) {
            out->line = places[out->line];
        }
        for (uint32_t i = 0; i < out->shortage_count; i++) {
            uint32_t line = out->shortages[i].line;
            out->shortages[i].line = line < count ? places[line] : line;
        }
    }
    arena_close(&scratch);
    return status;
}

bool line_order_refuses_prepare(const struct inventory *inventory,
                                const struct inventory_hold_message *message,
                                struct inventory_outcome *out)
{
    if (!state_level_4(inventory) || message->version != HOLD_VERSION_FIRST) {
        return false;
    }
    const struct request_record *record = requests_find(inventory, message->request_id);
    if (record == NULL || record->anchor != message->sku_hash) {
        return false;
    }
    const struct slice result = slice_of(record->result, record->result_size);
    struct inventory_hold_id other;
    if (!result_hold_id(result, &other) || other.anchor == message->hold_id.anchor) {
        return false;
    }
    if (result_pending(result)) {
        /* The other hold may yet be refused, perhaps because of this one. */
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_QUANTITY);
    } else {
        outcome_refuse(out, STATUS_REQUEST_ID_REUSED, INVENTORY_FIELD_REQUEST_ID);
    }
    return true;
}

bool line_order_refuses_bypass(const struct inventory *inventory,
                               const struct inventory_hold_create *command,
                               struct inventory_outcome *out)
{
    for (uint32_t i = 0; command->unavailable.size > 0 && state_level_4(inventory) &&
                         i < command->line_count;
         i++) {
        if (state_part_of_request(inventory, inventory->apply.request_id,
                                  state_hash(inventory, command->lines[i].sku_id)) !=
            NULL) {
            outcome_refuse(out, STATUS_QUORUM_LOST, INVENTORY_FIELD_NONE);
            return true;
        }
    }
    return false;
}
