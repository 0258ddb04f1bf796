/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/hold_refusal.h"
#include "shard/inventory/prices.h"

#include <inttypes.h>

#define SHOWN(id) (int)(id).size, (const char *)(id).data

/* A line that the command reserves; its quantity is 0 if it does something else. */
static struct inventory_hold_line reserved_line(const struct inventory_command *command,
                                                uint32_t index)
{
    if (command->kind == INVENTORY_HOLD_CREATE) {
        return command->hold_create.lines[index];
    }
    const struct inventory_order_item *item = &command->order.items[index];
    return (struct inventory_hold_line){
        .sku_id = item->sku_id,
        .quantity = item->action == ORDER_ADD ? item->quantity : 0,
        .kit_role = item->kit_role};
}

static uint32_t line_count(const struct inventory_command *command)
{
    return command->kind == INVENTORY_HOLD_CREATE ? command->hold_create.line_count
                                                  : command->order.item_count;
}

/* The only part of the kit that other lines reserve too; empty if there are several. */
static struct slice shared_part(const struct inventory_command *command, uint32_t kit)
{
    struct slice shared = {0};
    for (uint32_t i = kit; i < line_count(command); i++) {
        const struct inventory_hold_line part = reserved_line(command, i);
        for (uint32_t j = 0;
             part.kit_role == KIT_ROLE_PART + kit && j < line_count(command); j++) {
            const struct inventory_hold_line other = reserved_line(command, j);
            if (j == i || other.quantity == 0 ||
                !slice_equal(other.sku_id, part.sku_id)) {
                continue;
            }
            if (shared.size > 0 && !slice_equal(shared, part.sku_id)) {
                return slice_of(NULL, 0);
            }
            shared = part.sku_id;
        }
    }
    return shared;
}

/* A shard sums a part over all lines, and reports that in units of the first kit. */
static void explain_short_kit(const struct inventory_command *command,
                              const struct inventory_shortage *shortage,
                              const struct problem *bare, struct problem *out)
{
    const struct inventory_hold_line kit = reserved_line(command, shortage->line);
    const struct slice part = shared_part(command, shortage->line);
    if (shortage->requested <= kit.quantity) {
        problem_set(
            out, bare->status, bare->field,
            "lines[%u]: requested %" PRId64 ", available %" PRId64 " of kit '%.*s'",
            shortage->line, shortage->requested, shortage->available, SHOWN(kit.sku_id));
    } else {
        problem_set(out, bare->status, bare->field,
                    "lines[%u]: requested %" PRId64 " of kit '%.*s', but this and other "
                    "lines together need more than is available of %s%.*s%s",
                    shortage->line, kit.quantity, SHOWN(kit.sku_id),
                    part.size > 0 ? "its part '" : "a part", (int)part.size,
                    part.size > 0 ? (const char *)part.data : "",
                    part.size > 0 ? "'" : "");
    }
}

static const char *why_kit_invalid(const struct inventory_command *command, uint32_t line)
{
    if (command->kind == INVENTORY_HOLD_CREATE &&
        command->hold_create.mode == HOLD_MODE_BEST_EFFORT) {
        return "a hold with a kit cannot be best effort; name the kit's parts instead";
    }
    if (command->kind == INVENTORY_ORDER_CHANGE &&
        inventory_trace_given(&command->order.items[line].trace)) {
        return "a kit has no lot or serial numbers; name the part that has them instead";
    }
    return "a kit cannot contain a kit; list the inner kit's parts in the outer one";
}

/* Why open units of the SKU cannot be cancelled; NULL if no kit is the cause. */
static const char *why_not_cancelled(const struct inventory_hold *hold,
                                     struct slice sku_id, int64_t available)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *part = &hold->lines[i];
        if (part->kit_role < KIT_ROLE_PART) {
            continue;
        }
        const struct inventory_hold_line *kit =
            &hold->lines[part->kit_role - KIT_ROLE_PART];
        if (slice_equal(part->sku_id, sku_id) &&
            part->granted - part->shipped - part->cancelled > available) {
            return "a part is only cancelled with its kit until the cluster is at "
                   "feature level 4";
        }
        if (slice_equal(kit->sku_id, sku_id) && part->shipped > 0 &&
            kit->granted - kit->shipped - kit->cancelled > available) {
            return "a part of the kit has shipped";
        }
    }
    return NULL;
}

static bool moves_to_named(const struct inventory_order *order, uint32_t line)
{
    return order->all == ORDER_MOVE
               ? order->to_location_id.size > 0
               : line < order->item_count && order->items[line].action == ORDER_MOVE &&
                     order->items[line].to_location_id.size > 0;
}

static bool unships(const struct inventory_order *order)
{
    return order->all == ORDER_UNSHIP ||
           (order->item_count > 0 && order->items[0].action == ORDER_UNSHIP);
}

void hold_refusal_explain(const struct inventory_command *command,
                          const struct inventory_outcome *outcome,
                          struct problem *problem)
{
    const struct inventory_shortage *shortage = &outcome->shortages[0];
    const struct problem bare = *problem;
    bool order = command->kind == INVENTORY_ORDER_CHANGE;
    bool is_short =
        outcome->status == STATUS_INSUFFICIENT_STOCK && outcome->shortage_count > 0;
    if (!order && command->kind != INVENTORY_HOLD_CREATE) {
        return;
    }
    if (is_short && order && shortage->available == 0 &&
        moves_to_named(&command->order, outcome->line)) {
        problem_set(problem, bare.status, bare.field,
                    "%s; a location has none available if it is disabled or does not "
                    "serve the order's channel",
                    bare.message);
    } else if (is_short && shortage->line < line_count(command) &&
               reserved_line(command, shortage->line).kit_role == KIT_ROLE_KIT) {
        explain_short_kit(command, shortage, &bare, problem);
    } else if (order && outcome->status == STATUS_NOT_FOUND &&
               outcome->field == INVENTORY_FIELD_SKU_ID && unships(&command->order)) {
        problem_set(problem, bare.status, bare.field,
                    "the shipment cannot be undone, because a SKU of it has since been "
                    "deleted; list the other lines");
    } else if (outcome->line >= line_count(command)) {
        return;
    } else if (outcome->status == STATUS_INVALID &&
               outcome->field == INVENTORY_FIELD_KIT) {
        problem_set(problem, bare.status, bare.field, "lines[%u]: %s", outcome->line,
                    why_kit_invalid(command, outcome->line));
    } else if (order && outcome->status == STATUS_EXCEEDS_ORDER && outcome->has_hold &&
               command->order.items[outcome->line].action == ORDER_CANCEL) {
        const char *why =
            why_not_cancelled(&outcome->hold, command->order.items[outcome->line].sku_id,
                              shortage->available);
        if (why != NULL) {
            problem_set(problem, bare.status, bare.field,
                        "%s: requested %" PRId64 ", but %" PRId64 " can be cancelled, "
                        "because %s; CancelHold without lines cancels all open units",
                        bare.field, shortage->requested, shortage->available, why);
        }
    }
}

struct slice hold_refusal_name_promotion(const struct inventory_command *command,
                                         const struct inventory_outcome *outcome,
                                         uint64_t hash_seed, struct problem *problem)
{
    struct price_reader reader;
    struct price_item use;
    prices_open(&reader,
                command->kind == INVENTORY_HOLD_CREATE    ? command->hold_create.prices
                : command->kind == INVENTORY_ORDER_CHANGE ? command->order.prices
                                                          : outcome->hold.prices);
    while (outcome->status == STATUS_PROMOTION_EXHAUSTED &&
           prices_next_of(&reader, PRICE_USE, &use)) {
        if (promotion_key(use.promotion, hash_seed) == outcome->etag) {
            const struct problem bare = *problem;
            problem_set(problem, bare.status, bare.field,
                        outcome->field == INVENTORY_FIELD_QUOTE
                            ? "quote_token: the order cannot use the promotion '%.*s' "
                              "again%s; quote with order_id"
                            : "the promotion '%.*s' has reached its limit, in total or "
                              "for this customer%s; get a new quote",
                        (int)use.promotion.size, use.promotion.data,
                        use.code_id != 0 ? ", or its code was used" : "");
            return use.promotion;
        }
    }
    return slice_of(NULL, 0);
}
