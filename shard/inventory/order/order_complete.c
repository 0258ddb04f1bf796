/* SPDX-License-Identifier: Apache-2.0 */
/* What a handler adds to a statement: the parts of kits, and the amounts that the caller has left out. */
#include "shard/base/hash_index.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/order_statement.h"

struct completion {
    struct order_statement *statement;
    const struct inventory_hold *order;
    struct order_details details;
    order_sku_lookup *lookup;
    void *context;
    uint32_t capacity; /* of the statement's lines */
    struct arena *arena;
};

/* What the order has of a stated line: the sums of its lines with that reference, or else with that SKU. */
struct known_line {
    uint32_t first; /* the order's line count if it has none */
    int64_t units;
    int64_t given_up;
    struct line_money money;
};

static struct known_line completion_known(const struct completion *completion,
                                          const struct stated_line *line)
{
    const struct inventory_hold *order = completion->order;
    struct known_line known = {.first = order->line_count, .money.priced = true};
    for (int by_sku = 0; by_sku < 2 && known.units == 0; by_sku++) {
        for (uint32_t i = order->line_count; i-- > 0;) {
            const struct inventory_hold_line *has = &order->lines[i];
            if (has->granted == 0 || !slice_equal(has->sku_id, line->sku_id) ||
                (has->kit_role >= KIT_ROLE_PART) != (line->kit_role >= KIT_ROLE_PART) ||
                !(by_sku ||
                  slice_equal(completion->details.lines[i].reference, line->reference))) {
                continue;
            }
            const struct line_money money =
                order_line_money(order, &completion->details, i);
            known.first = i;
            known.units = level_clip((wide)known.units + has->granted);
            known.given_up =
                level_clip((wide)known.given_up +
                           inventory_line_cancelled(has, order->state) + has->returned);
            known.money = (struct line_money){
                known.money.priced && money.priced, known.money.paid + money.paid,
                known.money.refunded + money.refunded - money.credit, 0};
        }
    }
    return known;
}

static int64_t stated_given_up(const struct stated_line *line)
{
    return line->units[STATED_CANCELLED] + line->units[STATED_RETURNED];
}

static void completion_add_part(struct completion *completion, uint32_t kit,
                                struct kit_part part)
{
    struct order_statement *statement = completion->statement;
    if (statement->line_count == completion->capacity) {
        completion->capacity *= 2;
        statement->lines =
            memcpy(arena_alloc(completion->arena,
                               completion->capacity * sizeof *statement->lines),
                   statement->lines, statement->line_count * sizeof *statement->lines);
    }
    const struct stated_line *whole = &statement->lines[kit];
    struct stated_line line = {.sku_id = part.sku_id,
                               .location_id = whole->location_id,
                               .ship_ms = whole->ship_ms,
                               .return_ms = whole->return_ms,
                               .kit_role = (uint16_t)(KIT_ROLE_PART + kit),
                               .asked = whole->asked};
    for (unsigned count = 0; count < STATED_COUNT_COUNT; count++) {
        line.units[count] = level_clip((wide)whole->units[count] * part.quantity);
    }
    statement->lines[statement->line_count++] = line;
    statement->lines[kit].kit_role = KIT_ROLE_KIT;
}

/* An order keeps the parts that it was sold with, whatever becomes of the kit. */
static void completion_add_known_parts(struct completion *completion, uint32_t kit,
                                       uint32_t known)
{
    const struct inventory_hold *order = completion->order;
    for (uint32_t part = known + 1; part < order->line_count; part++) {
        wide units = 0;
        bool first = order->lines[part].kit_role == KIT_ROLE_PART + known;
        for (uint32_t i = known + 1; first && i < order->line_count; i++) {
            if (order->lines[i].kit_role == KIT_ROLE_PART + known &&
                slice_equal(order->lines[i].sku_id, order->lines[part].sku_id)) {
                first = i >= part;
                units += order->lines[i].granted;
            }
        }
        if (first && units > 0) {
            completion_add_part(
                completion, kit,
                (struct kit_part){order->lines[part].sku_id,
                                  level_clip(units / order->lines[known].granted)});
        }
    }
}

/* A line without a total costs what the order's units of it do. */
static void completion_keep_price(struct stated_line *line,
                                  const struct known_line *known)
{
    line->priced = true;
    line->paid =
        level_clip((wide)known->money.paid * line->units[STATED_QUANTITY] / known->units);
    if (line->units[STATED_QUANTITY] == known->units &&
        stated_given_up(line) == known->given_up) {
        line->has_refund = line->inherits_refund = true;
        line->refunded = known->money.refunded;
    }
}

static enum status completion_line(struct completion *completion, uint32_t index,
                                   struct problem *problem)
{
    struct stated_line *line = &completion->statement->lines[index];
    if (completion->statement->merges && stated_is_money(line)) {
        return STATUS_OK;
    }
    const struct known_line known = completion_known(completion, line);
    const struct inventory_sku *sku =
        completion->lookup != NULL ? completion->lookup(completion->context, line->sku_id)
                                   : NULL;
    const bool expands = line->kit_role == KIT_ROLE_NONE && line->refunded <= line->paid;
    struct sku_prices prices = {0};
    if (sku != NULL) {
        const struct order_statement *statement = completion->statement;
        prices.list = sku->price;
        prices.cost = sku_cost_in(
            sku,
            statement->currency[0] != '\0' ? statement->currency : sku->price.currency,
            statement->order_ms != 0 ? statement->order_ms : statement->read_ms);
    }
    if (known.units == 0 && sku == NULL) {
        return order_line_refuse(line, STATUS_NOT_FOUND, "sku_id",
                                 "no such SKU; create it, and send the order again",
                                 problem);
    }
    if (known.units > 0) {
        const struct line_details *has = &completion->details.lines[known.first];
        prices.list = money_given(&has->list) ? has->list : prices.list;
        prices.cost = money_given(&has->cost) ? has->cost : prices.cost;
        if (!line->priced && line->kit_role < KIT_ROLE_PART && known.money.priced &&
            currency_equal(completion->statement->currency,
                           completion->details.currency)) {
            completion_keep_price(line, &known);
        }
    }
    line->list = money_given(&line->list) ? line->list : prices.list;
    line->cost = money_given(&line->cost) ? line->cost : prices.cost;
    if (expands && known.units > 0) {
        completion_add_known_parts(completion, index, known.first);
    } else if (expands) {
        struct kit_part part;
        for (struct slice parts = sku->kit; kit_next(&parts, &part);) {
            completion_add_part(completion, index, part);
        }
    }
    return completion->statement->line_count <= INVENTORY_HOLD_LINES_MAX
               ? STATUS_OK
               : problem_set(
                     problem, STATUS_QUANTITY_LIMIT, "lines",
                     "lines: more than %d with the parts of kits; split the order",
                     INVENTORY_HOLD_LINES_MAX);
}

/* The parts without a total share what the others leave of the kit's. */
static enum status completion_share_kit(struct order_statement *statement, uint32_t kit,
                                        bool per_kit, struct problem *problem)
{
    struct stated_line *whole = &statement->lines[kit],
                       *end = statement->lines + statement->line_count;
    struct money_split paid = {.amount = whole->paid};
    int64_t refunded = whole->refunded;
    const char *currency = NULL;
    wide weights[2] = {0}; /* by units, and by list prices */
    bool listed = true;
    for (const struct stated_line *part = whole; part < end; part++) {
        if (part->kit_role == KIT_ROLE_PART + kit && part->priced) {
            paid.amount -= part->paid;
            refunded -= part->refunded;
        } else if (part->kit_role == KIT_ROLE_PART + kit) {
            currency = currency != NULL ? currency : part->list.currency;
            listed = listed && money_given(&part->list) &&
                     currency_equal(currency, part->list.currency);
            weights[0] += part->units[STATED_QUANTITY];
            weights[1] += money_part_weight(part->units[STATED_QUANTITY], &part->list);
        }
    }
    paid.weight = weights[listed];
    struct money_split refund = {whole->has_refund ? refunded : 0, paid.amount};
    if (refund.amount < 0 || refund.amount > paid.amount ||
        (paid.weight == 0 && refund.amount != paid.amount)) {
        return order_line_refuse(
            whole, STATUS_INVALID, "total",
            "a kit's total and refund must be the sums of its parts'", problem);
    }
    for (struct stated_line *part = whole; part < end; part++) {
        if (part->kit_role == KIT_ROLE_PART + kit && !part->priced) {
            part->priced = true;
            part->paid =
                money_split_take_part(&paid,
                                      money_part_weight(part->units[STATED_QUANTITY],
                                                        listed ? &part->list : NULL),
                                      per_kit ? whole->units[STATED_QUANTITY] : 1);
            part->has_refund = whole->has_refund;
            part->inherits_refund = whole->inherits_refund;
            part->refunded = money_split_take(&refund, part->paid);
        }
    }
    whole->paid = whole->refunded =
        paid.amount; /* refunded before the parts had shares */
    whole->has_refund = true;
    return STATUS_OK;
}

enum status order_statement_complete(struct order_statement *statement,
                                     const struct inventory_hold *order,
                                     order_sku_lookup *lookup, void *context,
                                     struct arena *arena, struct problem *problem)
{
    static const struct inventory_hold none = {0};
    struct completion completion = {.statement = statement,
                                    .order = order != NULL ? order : &none,
                                    .lookup = lookup,
                                    .context = context,
                                    .capacity = statement->line_count,
                                    .arena = arena};
    statement->lines = arena_copy(arena, statement->lines,
                                  statement->line_count * sizeof *statement->lines);
    statement->absent = order == NULL;
    order_details_of(completion.order, arena, &completion.details);
    if (statement->currency[0] == '\0') {
        memcpy(statement->currency, completion.details.currency,
               sizeof statement->currency);
        statement->minor_unit = completion.details.minor_unit;
    }
    for (uint32_t i = 0; i < statement->line_count; i++) {
        if (statement->lines[i].kit_role >= KIT_ROLE_PART) {
            statement->lines[statement->lines[i].kit_role - KIT_ROLE_PART].kit_role =
                KIT_ROLE_KIT;
        }
    }
    for (uint32_t i = 0; i < statement->line_count; i++) {
        TRY(completion_line(&completion, i, problem));
    }
    TRY(order_statement_check(statement, problem));
    /* A repeat of an order from before feature level 5 must give the shares that it has. */
    const bool per_kit = statement->merges && (!completion.details.recorded ||
                                               completion.details.reports.size > 0);
    for (uint32_t i = 0; i < statement->line_count; i++) {
        struct stated_line *line = &statement->lines[i];
        if (line->kit_role == KIT_ROLE_KIT) {
            line->location_id = slice_of(NULL, 0);
            TRY(line->priced ? completion_share_kit(statement, i, per_kit, problem)
                             : STATUS_OK);
        } else if (!line->has_refund) {
            const int64_t units = line->units[STATED_QUANTITY];
            line->refunded =
                line->paid - money_share(line->paid, units - stated_given_up(line),
                                         units - line->exchanged);
        }
    }
    return STATUS_OK;
}

/* The role of the first line with the SKU, or -1. */
static int completion_role(const struct inventory_hold *order, struct slice sku_id)
{
    for (uint32_t i = 0; order != NULL && i < order->line_count; i++) {
        if (slice_equal(order->lines[i].sku_id, sku_id)) {
            return order->lines[i].kit_role;
        }
    }
    return -1;
}

/* A kit's fact is completed as a line would be, so its refund is shared as a total is. */
enum status order_facts_complete(struct order_statement *statement,
                                 const struct inventory_hold *order,
                                 order_sku_lookup *lookup, void *context,
                                 struct arena *arena, struct problem *problem)
{
    const struct fact_list stated = statement->facts;
    statement->facts = (struct fact_list){0};
    FACTS_EACH (fact, stated) {
        const struct inventory_sku *sku =
            lookup != NULL ? lookup(context, fact->sku_id) : NULL;
        const int role = completion_role(order, fact->sku_id);
        if (sku == NULL && role < 0) {
            return order_fact_refuse(fact, STATUS_NOT_FOUND, "sku_id",
                                     "no such SKU; create it, and send the order again",
                                     problem);
        }
        if (role >= 0 ? role != KIT_ROLE_KIT : sku->kit.size == 0) {
            facts_add(&statement->facts, *fact, arena);
            continue;
        }
        if (inventory_trace_given(&fact->trace)) {
            return order_fact_refuse(fact, STATUS_INVALID, "lot",
                                     "a kit has no lot or serial numbers; name its parts",
                                     problem);
        }
        struct stated_line whole = {.sku_id = fact->sku_id,
                                    .reference = fact->reference,
                                    .units = {fact->quantity},
                                    .priced = true,
                                    .paid = fact->refund};
        struct order_statement kit = {.lines = &whole, .line_count = 1};
        TRY(order_statement_complete(&kit, order, lookup, context, arena, problem));
        for (uint32_t i = 1; i < kit.line_count; i++) {
            struct order_fact part = *fact;
            part.sku_id = kit.lines[i].sku_id;
            part.quantity = kit.lines[i].units[STATED_QUANTITY];
            part.refund = kit.lines[i].paid;
            part.in_kit = true;
            facts_add(&statement->facts, part, arena);
        }
    }
    return STATUS_OK;
}

enum status order_statement_discount(struct order_statement *statement, int64_t discount,
                                     struct problem *problem)
{
    for (int money = 0; money < 2 && discount > 0; money++) {
        struct money_split split = {0};
        for (uint32_t i = 0; i < statement->line_count; i++) {
            const struct stated_line *line = &statement->lines[i];
            if (line->priced == (line->kit_role >= KIT_ROLE_PART)) {
                return order_line_refuse(line, STATUS_INVALID, "total",
                                         "with a discount, every line needs one, and no "
                                         "part of a kit may have one",
                                         problem);
            }
            split.weight += stated_is_money(line) == money ? line->paid : 0;
        }
        split.amount = discount < split.weight ? discount : (int64_t)split.weight;
        discount -= split.amount;
        for (uint32_t i = 0; i < statement->line_count; i++) {
            struct stated_line *line = &statement->lines[i];
            const bool refunded = line->paid > 0 && line->refunded == line->paid;
            line->paid -=
                money_split_take(&split, stated_is_money(line) == money ? line->paid : 0);
            line->refunded =
                refunded && money && stated_is_money(line) ? line->paid : line->refunded;
        }
    }
    return discount == 0 ? STATUS_OK
                         : problem_set(problem, STATUS_INVALID, "discount",
                                       "discount: is more than the totals of the lines");
}

struct inventory_hold_line *
order_statement_unlocated(const struct order_statement *statement,
                          const struct inventory_hold *order, struct arena *arena,
                          uint32_t *out_count)
{
    const size_t most = (size_t)statement->line_count + statement->facts.count;
    struct inventory_hold_line *sums = arena_zalloc(arena, (most + 1) * sizeof *sums);
    struct hash_index index = {0};
    const enum status status = hash_index_reserve(&index, most + 1, arena);
    ASSERT(status == STATUS_OK); /* the arena has no limit */
    for (uint32_t i = 0; i < statement->line_count; i++) {
        const struct stated_line *line = &statement->lines[i];
        struct inventory_hold_line *sum =
            &sums[hash_index_number(&index, hash64(line->sku_id, 0))];
        sum->sku_id = line->sku_id;
        sum->quantity += line->units[STATED_QUANTITY] - line->units[STATED_CANCELLED];
        sum->fulfilled |= line->location_id.size == 0 &&
                          line->units[STATED_SHIPPED] > 0 &&
                          line->kit_role != KIT_ROLE_KIT;
    }
    FACTS_EACH (fact, statement->facts) {
        struct inventory_hold_line *sum =
            &sums[hash_index_number(&index, hash64(fact->sku_id, 0))];
        sum->sku_id = fact->sku_id;
        sum->shipped =
            level_clip((wide)sum->shipped + (fact_returns(fact) ? 0 : fact->quantity));
        sum->quantity = sum->shipped > sum->quantity ? sum->shipped : sum->quantity;
        sum->fulfilled |= fact->location_id.size == 0 && !fact_returns(fact);
    }
    for (uint32_t i = 0, at = 0; order != NULL && i < order->line_count; i++) {
        const struct inventory_hold_line *line = &order->lines[i];
        if (line->granted > 0 && hash_index_find(&index, hash64(line->sku_id, 0), &at)) {
            sums[at].quantity -= units_min(sums[at].quantity, line->granted);
            sums[at].location_id = line->location_id;
        }
    }
    *out_count = 0;
    for (uint32_t i = 0; i < index.count; i++) {
        if (sums[i].fulfilled && sums[i].quantity > (sums[i].location_id.size == 0)) {
            sums[(*out_count)++] =
                (struct inventory_hold_line){.sku_id = sums[i].sku_id,
                                             .location_id = sums[i].location_id,
                                             .quantity = sums[i].quantity};
        }
    }
    return sums;
}
