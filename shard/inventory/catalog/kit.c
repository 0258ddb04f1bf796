/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/kit.h"

#include "shard/base/identifier.h"
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/price_book.h"

WIRE_INLINE void kit_part_wire(struct wire *wire, struct kit_part *part)
{
    wire_slice(wire, &part->sku_id);
    WIRE_BOUNDED(wire, part->quantity, KIT_QUANTITY_MAX);
    wire_require(wire, part->quantity > 0);
}

void kit_append(struct buffer *kit, struct kit_part part)
{
    kit_part_wire(WIRE_WRITER(kit), &part);
}

WIRE_ITERATOR(struct kit_part, kit_part_wire, kit_next)

bool kit_valid(struct slice kit, struct slice sku_id)
{
    struct kit_part part, other;
    uint32_t count = 0;
    for (; count < KIT_PARTS_MAX && kit_next(&kit, &part); count++) {
        bool valid = identifier_valid(part.sku_id) && !slice_equal(part.sku_id, sku_id);
        for (struct slice rest = kit; valid && kit_next(&rest, &other);) {
            valid = !slice_equal(part.sku_id, other.sku_id);
        }
        if (!valid) {
            return false;
        }
    }
    return count > 0 && kit.size == 0;
}

/* --- Expanding ----------------------------------------------------------------------------- */

uint32_t kit_asked_count(const struct inventory_command *command)
{
    bool creates = command->kind == INVENTORY_HOLD_CREATE;
    uint32_t count =
        creates ? command->hold_create.line_count : command->order.item_count;
    while (count > 0 &&
           (creates ? command->hold_create.lines[count - 1].kit_role
                    : command->order.items[count - 1].kit_role) >= KIT_ROLE_PART) {
        count--;
    }
    return count;
}

struct slice *kit_asked(const struct inventory_command *command, struct arena *arena,
                        uint32_t *out_count)
{
    *out_count = kit_asked_count(command);
    struct slice *ids = arena_zalloc(arena, (*out_count + 1) * sizeof *ids);
    for (uint32_t i = 0; ids != NULL && i < *out_count; i++) {
        if (command->kind == INVENTORY_HOLD_CREATE) {
            ids[i] = command->hold_create.lines[i].sku_id;
        } else if (command->order.items[i].action == ORDER_ADD) {
            ids[i] = command->order.items[i].sku_id;
        }
    }
    return ids;
}

/* Lines and items have these members in common. */
#define KIT_EXPAND(to, from, asked, kits)                                                \
    for (uint32_t i = 0, at = (asked); i < (asked); i++) {                               \
        struct kit_part part;                                                            \
        (to)[i] = (from)[i];                                                             \
        (to)[i].kit_role = (kits)[i].size > 0 ? KIT_ROLE_KIT : KIT_ROLE_NONE;            \
        for (struct slice rest = (kits)[i]; kit_next(&rest, &part); at++) {              \
            (to)[at] = (from)[i];                                                        \
            (to)[at].sku_id = part.sku_id;                                               \
            (to)[at].quantity = level_clip((wide)(from)[i].quantity * part.quantity);    \
            (to)[at].kit_role = (uint16_t)(KIT_ROLE_PART + i);                           \
        }                                                                                \
    }

enum status kit_expand(struct inventory_command *command, const struct slice *kits,
                       struct arena *arena)
{
    uint32_t asked = kit_asked_count(command), count = asked;
    for (uint32_t i = 0; i < asked; i++) {
        struct kit_part part;
        for (struct slice rest = kits[i]; kit_next(&rest, &part);) {
            count++;
        }
    }
    bool creates = command->kind == INVENTORY_HOLD_CREATE;
    struct inventory_hold_line *lines =
        creates ? arena_alloc(arena, count * sizeof *lines) : NULL;
    struct inventory_order_item *items =
        creates ? NULL : arena_alloc(arena, count * sizeof *items);
    if (count > INVENTORY_HOLD_LINES_MAX || (lines == NULL && items == NULL)) {
        return STATUS_TOO_LARGE;
    }
    if (lines != NULL) {
        KIT_EXPAND(lines, command->hold_create.lines, asked, kits)
        command->hold_create.lines = lines;
        command->hold_create.line_count = count;
    } else {
        KIT_EXPAND(items, command->order.items, asked, kits)
        command->order.items = items;
        command->order.item_count = count;
    }
    return STATUS_OK;
}

/* --- Availability -------------------------------------------------------------------------- */

/* The result is below INT64_MAX even if every part is untracked. */
static int64_t kit_least(int64_t kits, int64_t units, int64_t per_kit)
{
    int64_t most = units == INT64_MAX ? INT64_MAX - 1 : units / per_kit;
    return most < kits ? most : kits;
}

void kit_limit(struct inventory_availability *kit,
               const struct inventory_availability *part, int64_t per_kit, int64_t wanted)
{
    bool usable = part != NULL && part->found && part->sku->state == SKU_STATE_ACTIVE &&
                  part->sku->kit.size == 0;
    kit->available = usable ? kit_least(kit->available, part->available, per_kit) : 0;
    kit->best_available =
        usable ? kit_least(kit->best_available, part->best_available, per_kit) : 0;
    kit->sellable = kit->sellable && kit->best_available >= (wanted > 0 ? wanted : 1);
}

void kit_fill_cost(struct inventory_sku *kit,
                   const struct inventory_availability *const *parts, int64_t now_ms)
{
    struct slice rest = kit->kit;
    wide_money sum = 0;
    if (parts == NULL || rest.size == 0 || !money_given(&kit->price) ||
        currency_equal(kit->cost.currency, kit->price.currency)) {
        return;
    }
    for (struct kit_part part; kit_next(&rest, &part); parts++) {
        const struct inventory_sku *sku = *parts != NULL ? (*parts)->sku : NULL;
        const struct inventory_money cost =
            sku != NULL
                ? price_cost_at(&sku->cost, sku->list_prices, kit->price.currency, now_ms)
                : (struct inventory_money){0};
        sum += money_nanos(&cost) * part.quantity;
        if (!money_given(&cost) || sum > (wide_money)INT64_MAX * MONEY_NANOS) {
            return;
        }
    }
    kit->cost = money_of(kit->price.currency, sum);
}
