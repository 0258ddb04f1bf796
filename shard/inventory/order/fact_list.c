/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_facts.h"

enum {
    FACT_HAS_REFUND = 1,
    FACT_IN_KIT = 2,
    FACT_ANONYMOUS = 4,
    FACT_ADDITIONAL = 8,
    FACT_OVERRULED = 16,
    FACT_UNSOLD = 32,
    FACT_TIME_STATED = 64,
    FACT_FLAGS = 127,
};

void facts_add(struct fact_list *list, struct order_fact fact, struct arena *arena)
{
    if (fact.quantity <= 0) {
        return;
    }
    if (list->count >= list->capacity) {
        list->capacity = 2 * list->count + 1;
        struct order_fact *at = arena_alloc(arena, list->capacity * sizeof *at);
        list->at = list->count > 0 ? memcpy(at, list->at, list->count * sizeof *at) : at;
    }
    list->at[list->count++] = fact;
}

struct fact_list facts_copy(struct fact_list list, struct arena *arena)
{
    struct fact_list copy = {arena_alloc(arena, (list.count + 1) * sizeof *list.at), 0,
                             list.count + 1};
    FACTS_EACH (fact, list) {
        facts_add(&copy, *fact, arena);
    }
    return copy;
}

struct fact_list *facts_by_line(struct fact_list list, uint32_t line_count,
                                struct arena *arena)
{
    struct fact_list *lists = arena_zalloc(arena, (line_count + 1) * sizeof *lists);
    FACTS_EACH (fact, list) {
        if (fact->line < line_count) {
            facts_add(&lists[fact->line], *fact, arena);
        }
    }
    return lists;
}

int64_t facts_units(struct fact_list list, const struct order_fact *like)
{
    wide units = 0;
    FACTS_EACH (fact, list) {
        units += facts_comparable(fact, like) ? fact->quantity : 0;
    }
    return level_clip(units);
}

static bool serials_have(struct slice serials, struct slice serial)
{
    while (serials.size > 0) {
        if (slice_equal(inventory_serial_next(&serials), serial)) {
            return true;
        }
    }
    return false;
}

int64_t serials_in_common(struct slice a, struct slice b)
{
    const bool equal = slice_equal(a, b);
    int64_t count = 0;
    while (a.size > 0 && b.size > 0) {
        const struct slice serial = inventory_serial_next(&a);
        count += equal || serials_have(b, serial);
    }
    return count;
}

static struct slice serials_prefer(struct slice serials, struct slice preferred,
                                   struct arena *arena)
{
    uint8_t *bytes = arena_zalloc(arena, serials.size + 1), *end = bytes;
    for (int pass = 0; pass < 2; pass++) {
        for (struct slice rest = serials; rest.size > 0;) {
            const struct slice serial = inventory_serial_next(&rest);
            if (serials_have(preferred, serial) == (pass == 0)) {
                memcpy(end, serial.data, serial.size);
                end += serial.size + 1;
            }
        }
    }
    return slice_of(bytes, serials.size);
}

struct order_fact fact_take(struct order_fact *fact, int64_t units,
                            struct slice preferred, struct arena *arena)
{
    struct order_fact taken = *fact;
    taken.quantity = units > 0 ? units_min(units, fact->quantity) : 0;
    if (taken.quantity > 0 && taken.quantity < fact->quantity && preferred.size > 0) {
        fact->trace.serials = serials_prefer(fact->trace.serials, preferred, arena);
    }
    taken.trace.serials = order_serials_take(&fact->trace.serials, taken.quantity);
    taken.refund = money_share(fact->refund, taken.quantity, fact->quantity);
    fact->refund -= taken.refund;
    fact->quantity -= taken.quantity;
    return taken;
}

static void order_fact_wire(struct wire *wire, struct order_fact *fact)
{
    const unsigned flags = WIRE_FLAGS(
        wire, VARINT, 0, {FACT_HAS_REFUND, &fact->has_refund},
        {FACT_IN_KIT, &fact->in_kit}, {FACT_ANONYMOUS, &fact->anonymous},
        {FACT_ADDITIONAL, &fact->additional}, {FACT_OVERRULED, &fact->overruled},
        {FACT_UNSOLD, &fact->unsold}, {FACT_TIME_STATED, &fact->time_stated});
    wire_require(wire, flags <= FACT_FLAGS);
    WIRE_BOUNDED(wire, fact->kind, FACT_KINDS - 1);
    wire_slice(wire, &fact->reporter);
    wire_slice(wire, &fact->id);
    wire_slice(wire, &fact->sku_id);
    wire_slice(wire, &fact->reference);
    wire_slice(wire, &fact->location_id);
    wire_slice(wire, &fact->trace.lot);
    wire_slice(wire, &fact->trace.serials);
    wire_quantity(wire, &fact->quantity);
    wire_quantity(wire, &fact->time_ms);
    wire_quantity(wire, &fact->refund);
    wire_u64(wire, &fact->version);
    wire_u64(wire, &fact->after_version);
    wire_u32(wire, &fact->asked);
    const uint32_t line = wire_number(wire, fact->line + 1, INVENTORY_HOLD_LINES_MAX);
    WIRE_SET(wire, fact->line, line - 1);
}

void facts_wire(struct wire *wire, struct fact_list *list)
{
    WIRE_LIST(wire, list->at, list->count, order_fact_wire);
}
