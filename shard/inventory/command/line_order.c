/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/line_order.h"

#include <stdlib.h>

#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/kit.h"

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
    struct order_details details = {0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    if (create->details.size > 0) {
        (void)order_details_load(create->details, count, &arena, &details);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct inventory_hold_line *line = &create->lines[i];
        ranked[i].key =
            hash64(line->sku_id, hash64(line->location_id, (uint64_t)line->quantity));
        if (i < details.line_count) {
            ranked[i].key = hash64(details.lines[i].reference, ranked[i].key);
        }
        ranked[i].place = i;
    }
    arena_close(&arena);
    qsort(ranked, count, sizeof *ranked, ranked_line_compare);
    return ranked;
}

struct line_order {
    uint16_t places[INVENTORY_HOLD_LINES_MAX]; /* by rank */
    uint32_t count;
};

static void place_wire(struct wire *wire, uint16_t *place)
{
    WIRE_BOUNDED(wire, *place, INVENTORY_HOLD_LINES_MAX);
}

static void line_order_wire(struct wire *wire, struct line_order *order)
{
    const unsigned mark = wire_byte(wire, LINE_ORDER_MARK);
    wire_require(wire, mark == LINE_ORDER_MARK);
    WIRE_ARRAY(wire, order->places, order->count, place_wire);
}

static bool line_order_decode(struct slice bytes, struct line_order *out)
{
    struct wire *wire = WIRE_READER(bytes, NULL);
    out->count = 0;
    line_order_wire(wire, out);
    bool valid = wire_finish(wire) == STATUS_OK && out->count >= 2;
    for (uint32_t i = 0; valid && i < out->count; i++) {
        valid = out->places[i] < out->count;
    }
    return valid;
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
    struct line_order order;
    order.count = count;
    for (uint32_t i = 0; i < count; i++) {
        order.places[i] = (uint16_t)ranked[i].place;
    }
    line_order_wire(WIRE_WRITER(result), &order);
    free(ranked);
}

bool line_order_valid(struct slice order)
{
    struct line_order decoded;
    return line_order_decode(order, &decoded);
}

static struct slice details_reorder(struct slice bytes, const uint32_t *places,
                                    uint32_t count, struct arena *arena)
{
    struct order_details retry, first;
    if (bytes.size == 0 || !order_details_load(bytes, count, arena, &retry)) {
        return bytes;
    }
    first = retry;
    order_details_extend(&first, count, arena);
    for (uint32_t i = 0; i < count; i++) {
        first.lines[i].reference = retry.lines[places[i]].reference;
    }
    return order_details_pack(&first, arena);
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
    struct line_order first;
    if (!line_order_decode(order, &first) || first.count != count) {
        return NULL;
    }
    struct ranked_line *ranked = lines_rank(&retry->hold_create, count);
    struct inventory_hold_line *lines = arena_zalloc(arena, count * sizeof *lines);
    uint32_t *places = arena_zalloc(arena, count * sizeof *places);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t first_place = first.places[i];
        places[first_place] = ranked[i].place;
        lines[first_place] = retry->hold_create.lines[ranked[i].place];
    }
    free(ranked);
    *out = *retry;
    out->hold_create.lines = lines;
    out->hold_create.line_count = count;
    out->hold_create.details =
        details_reorder(retry->hold_create.details, places, count, arena);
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
