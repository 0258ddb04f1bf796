/* SPDX-License-Identifier: Apache-2.0 */
/* The logged form of a statement, its checks, and what a handler adds to it. */
#include "shard/inventory/order_statement.h"

#include <stdio.h>

#include "shard/base/identifier.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/order_restate.h"
#include "shard/inventory/state/rows.h"

enum {
    STATEMENT_OVERWRITE = 1,
    STATEMENT_STOCK_INCLUDED = 2,
    STATEMENT_ABSENT = 4,
    STATEMENT_RESTORED = 8,
    STATEMENT_END = 16,
    STATEMENT_LINE_IDS = 32,
    STATEMENT_BUYER_CURRENT = 64,
    STATEMENT_END_STATE = 128,
    STATEMENT_FLAGS = 255,
};

struct stated_fault {
    const char *field; /* NULL: there is no fault */
    const char *message;
};

/* A hold can exceed the limits of RecordOrder, so a restored line has none. */
static struct stated_fault stated_line_fault(const struct order_statement *statement,
                                             const struct stated_line *line)
{
#define STATED_COUNT_NAME(name, field) #field,
    static const char *const names[] = {STATED_COUNTS(STATED_COUNT_NAME)};
#undef STATED_COUNT_NAME
    const int64_t *units = line->units;
    const int64_t units_max = statement->restored ? INT64_MAX : PRICE_QUANTITY_MAX;
    const int64_t paid_max = statement->restored ? INT64_MAX : PRICE_SUBTOTAL_MAX;
    for (unsigned count = 0; count < STATED_COUNT_COUNT; count++) {
        if (units[count] < 0 || units[count] > units_max) {
            return (struct stated_fault){names[count], "must be from 0 to 10^12"};
        }
    }
    const wide closed = (wide)units[STATED_SHIPPED] + units[STATED_CANCELLED];
    if (closed > units[STATED_QUANTITY]) {
        return (struct stated_fault){
            "quantity", "is less than shipped plus cancelled; it must include both"};
    }
    if (statement->end_state != HOLD_STATE_UNSPECIFIED &&
        closed < units[STATED_QUANTITY]) {
        return (struct stated_fault){
            "quantity", "has open units, although the order has an end_state"};
    }
    if (units[STATED_RETURNED] > units[STATED_SHIPPED]) {
        return (struct stated_fault){
            "returned", "is more than shipped, which must include the returned units"};
    }
    if ((wide)units[STATED_LOST] + units[STATED_DAMAGED] > units[STATED_RETURNED]) {
        return (struct stated_fault){
            "returned", "is less than lost plus damaged; it must include both"};
    }
    if (line->exchanged < 0 ||
        line->exchanged > units[STATED_CANCELLED] + units[STATED_RETURNED]) {
        return (struct stated_fault){"exchanged",
                                     "must be from 0 to cancelled plus returned"};
    }
    if (line->paid < 0 || line->paid > (units[STATED_QUANTITY] > 0 ? paid_max : 0)) {
        return (struct stated_fault){
            "total",
            "must be from 0 to 10^14 minor units, and 0 for a line without units"};
    }
    if (line->refunded < 0 || line->refunded > line->paid) {
        return (struct stated_fault){"refund", "must be from 0 to the line's total"};
    }
    return (struct stated_fault){0};
}

static enum status stated_refuse(const struct stated_line *line, enum status status,
                                 struct stated_fault fault, struct problem *problem)
{
    char field[sizeof problem->field];
    snprintf(field, sizeof field, "lines[%u].%s", line->asked, fault.field);
    return problem_set(problem, status, field, "%s: %s (SKU '%.*s')", field,
                       fault.message, (int)line->sku_id.size,
                       (const char *)line->sku_id.data);
}

enum status order_statement_check(const struct order_statement *statement,
                                  struct problem *problem)
{
    static const char undated[] = "is required, or the order's update_time, to tell "
                                  "whether a stock count includes these units";
    const bool needs_times = statement->update_ms == 0 && !statement->stock_included;
    for (uint32_t i = 0; i < statement->line_count; i++) {
        const struct stated_line *line = &statement->lines[i];
        struct stated_fault fault = stated_line_fault(statement, line);
        struct problem trace;
        if (fault.field != NULL) {
            return stated_refuse(line, STATUS_INVALID, fault, problem);
        }
        if (needs_times && line->units[STATED_SHIPPED] > 0 && line->ship_ms == 0) {
            fault = (struct stated_fault){"ship_time", undated};
        } else if (needs_times &&
                   line->units[STATED_RETURNED] > line->units[STATED_LOST] &&
                   line->return_ms == 0) {
            fault = (struct stated_fault){"return_time", undated};
        } else if (inventory_trace_check(&line->trace, line->units[STATED_SHIPPED],
                                         &trace) != STATUS_OK) {
            fault = (struct stated_fault){
                "serials",
                "give a different serial number for each shipped unit, or none"};
        } else if (line->kit_role == KIT_ROLE_KIT &&
                   inventory_trace_given(&line->trace)) {
            fault = (struct stated_fault){
                "lot",
                "a kit has no lot or serial numbers; list its parts with kit_sku_id"};
        }
        if (fault.field != NULL) {
            return stated_refuse(line, STATUS_INVALID, fault, problem);
        }
    }
    return STATUS_OK;
}

bool order_statement_supported(const struct order_statement *statement,
                               uint32_t feature_level)
{
    bool large = false;
    for (uint32_t i = 0; i < statement->line_count; i++) {
        large = large ||
                statement->lines[i].units[STATED_QUANTITY] > PRICE_QUANTITY_MAX ||
                statement->lines[i].paid > PRICE_SUBTOTAL_MAX;
    }
    return (!large || rule_applies_at(feature_level, RULE_RESTORE_LARGE_LINES)) &&
           (statement->end_state == HOLD_STATE_UNSPECIFIED ||
            rule_applies_at(feature_level, RULE_STATED_END));
}

/* --- In the log ------------------------------------------------------------------------------ */

static void stated_line_wire(struct wire *wire, struct stated_line *line)
{
    wire_slice(wire, &line->reference);
    wire_slice(wire, &line->sku_id);
    wire_slice(wire, &line->location_id);
    WIRE_EACH(wire, line->units, STATED_COUNT_COUNT, wire_quantity);
    wire_quantity(wire, &line->exchanged);
    wire_quantity(wire, &line->ship_ms);
    wire_quantity(wire, &line->return_ms);
    wire_slice(wire, &line->trace.lot);
    wire_slice(wire, &line->trace.serials);
    wire_bool(wire, &line->priced);
    wire_quantity(wire, &line->paid);
    wire_quantity(wire, &line->refunded);
    money_wire(wire, &line->list);
    money_wire(wire, &line->cost);
    WIRE_BOUNDED(wire, line->kit_role, UINT16_MAX);
    WIRE_BOUNDED(wire, line->asked, INVENTORY_HOLD_LINES_MAX);
    wire_require(
        wire, identifier_valid(line->sku_id) &&
                  (line->location_id.size == 0 || identifier_valid(line->location_id)));
}

static void statement_wire(struct wire *wire, struct order_statement *statement)
{
    unsigned flags =
        wire_bit(statement->end_ms != 0, STATEMENT_END) |
        wire_bit(statement->end_state != HOLD_STATE_UNSPECIFIED, STATEMENT_END_STATE);
    for (uint32_t i = 0; i < statement->line_count; i++) {
        flags |= wire_bit(statement->lines[i].id != 0, STATEMENT_LINE_IDS);
    }
    flags = WIRE_FLAGS(wire, VARINT, flags, {STATEMENT_OVERWRITE, &statement->overwrite},
                       {STATEMENT_STOCK_INCLUDED, &statement->stock_included},
                       {STATEMENT_ABSENT, &statement->absent},
                       {STATEMENT_RESTORED, &statement->restored},
                       {STATEMENT_BUYER_CURRENT, &statement->buyer_current});
    wire_require(wire, flags <= STATEMENT_FLAGS);
    wire_slice(wire, &statement->source);
    wire_slice(wire, &statement->number);
    wire_u64(wire, &statement->version);
    wire_slice(wire, &statement->reference);
    wire_slice(wire, &statement->channel);
    wire_quantity(wire, &statement->order_ms);
    wire_quantity(wire, &statement->update_ms);
    if (flags & STATEMENT_END) {
        wire_quantity(wire, &statement->end_ms);
    }
    if (flags & STATEMENT_END_STATE) {
        WIRE_BOUNDED(wire, statement->end_state, HOLD_STATE_CANCELLED);
        wire_require(wire, order_state_ended(statement->end_state));
    }
    wire_string(wire, statement->currency, sizeof statement->currency);
    WIRE_BOUNDED(wire, statement->minor_unit, MONEY_NANOS);
    wire_slice(wire, &statement->buyer);
    wire_slice(wire, &statement->prices);
    wire_require(wire, statement->prices.size == 0 || prices_valid(statement->prices));
    if (statement->restored) {
        wire_bool(wire, &statement->allow_backorder);
        wire_bool(wire, &statement->allow_preorder);
        wire_u64(wire, &statement->replay_step);
        wire_slice(wire, &statement->owner);
        wire_slice(wire, &statement->details);
        wire_require(wire, statement->owner.size <= INVENTORY_ID_BYTES_MAX);
    }
    WIRE_LIST(wire, statement->lines, statement->line_count, stated_line_wire);
    wire_require(wire, statement->line_count > 0 &&
                           statement->line_count <= INVENTORY_HOLD_LINES_MAX);
    for (uint32_t i = 0; i < statement->line_count; i++) {
        const uint32_t role = statement->lines[i].kit_role, kit = role - KIT_ROLE_PART;
        wire_require(wire,
                     role < KIT_ROLE_PART ||
                         (kit < i && statement->lines[kit].kit_role == KIT_ROLE_KIT));
        if (flags & STATEMENT_LINE_IDS) {
            WIRE_BOUNDED(wire, statement->lines[i].id, statement->line_count);
        }
    }
}

static enum status statement_unpack(struct slice bytes, struct arena *arena,
                                    struct order_statement *out)
{
    WIRE_DECODER_BODY(struct order_statement, statement_wire, arena)
}

enum status order_statement_decode(struct slice bytes, struct arena *arena,
                                   struct order_statement *out)
{
    struct order_statement statement;
    TRY(statement_unpack(bytes, arena, &statement));
    for (uint32_t i = 0; i < statement.line_count; i++) {
        if (stated_line_fault(&statement, &statement.lines[i]).field != NULL) {
            return STATUS_CHECKSUM;
        }
    }
    *out = statement;
    return STATUS_OK;
}

enum status order_journal_decode(struct slice bytes, struct arena *arena,
                                 struct order_statement *out)
{
    TRY(statement_unpack(bytes, arena, out));
    order_restate(out, arena);
    return STATUS_OK;
}

struct slice order_statement_pack(const struct order_statement *statement,
                                  struct arena *arena)
{
    struct buffer bytes = {0};
    statement_wire(WIRE_WRITER(&bytes), WIRE_MUTABLE(statement));
    const struct slice packed = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return packed;
}

/* --- Completing it --------------------------------------------------------------------------- */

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
            known.money = (struct line_money){known.money.priced && money.priced,
                                              known.money.paid + money.paid,
                                              known.money.refunded + money.refunded};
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
        line->has_refund = true;
        line->refunded = known->money.refunded;
    }
}

static enum status completion_line(struct completion *completion, uint32_t index,
                                   struct problem *problem)
{
    struct stated_line *line = &completion->statement->lines[index];
    const struct known_line known = completion_known(completion, line);
    const struct inventory_sku *sku =
        completion->lookup(completion->context, line->sku_id);
    const bool expands = line->kit_role == KIT_ROLE_NONE;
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
        return stated_refuse(
            line, STATUS_NOT_FOUND,
            (struct stated_fault){"sku_id",
                                  "no such SKU; create it, and send the order again"},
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
                                        struct problem *problem)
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
        return stated_refuse(
            whole, STATUS_INVALID,
            (struct stated_fault){
                "total", "a kit's total and refund must be the sums of its parts'"},
            problem);
    }
    for (struct stated_line *part = whole; part < end; part++) {
        if (part->kit_role == KIT_ROLE_PART + kit && !part->priced) {
            part->priced = true;
            part->paid =
                money_split_take(&paid, money_part_weight(part->units[STATED_QUANTITY],
                                                          listed ? &part->list : NULL));
            part->has_refund = whole->has_refund;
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
    for (uint32_t i = 0; i < statement->line_count; i++) {
        struct stated_line *line = &statement->lines[i];
        if (line->kit_role == KIT_ROLE_KIT) {
            line->location_id = slice_of(NULL, 0);
            TRY(line->priced ? completion_share_kit(statement, i, problem) : STATUS_OK);
        } else if (!line->has_refund) {
            const int64_t units = line->units[STATED_QUANTITY];
            line->refunded =
                line->paid - money_share(line->paid, units - stated_given_up(line),
                                         units - line->exchanged);
        }
    }
    return STATUS_OK;
}
