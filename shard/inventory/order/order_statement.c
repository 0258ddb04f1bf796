/* SPDX-License-Identifier: Apache-2.0 */
/* The logged form of a statement and its checks. */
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
    STATEMENT_MERGES = 256,
    STATEMENT_FLAGS = 511,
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
    const bool stored = statement->restored || statement->reports.size > 0;
    const int64_t units_max = stored ? INT64_MAX : PRICE_QUANTITY_MAX;
    const int64_t paid_max = stored ? INT64_MAX : PRICE_SUBTOTAL_MAX;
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
    if (line->paid < 0 ||
        line->paid > (units[STATED_QUANTITY] > 0 || stated_is_money(line) ||
                              statement->reports.size > 0
                          ? paid_max
                          : 0)) {
        return (struct stated_fault){
            "total",
            "must be from 0 to 10^14 minor units, and 0 for a line without units"};
    }
    /* A line without units can refund an earlier sale, and an export has what returns have refunded. */
    const bool credits =
        stored || (statement->merges && (units[STATED_QUANTITY] == 0 ||
                                         (line->id != 0 && statement->facts.count > 0)));
    if (line->refunded < 0 || line->refunded > (credits ? paid_max : line->paid)) {
        return (struct stated_fault){"refund", "must be from 0 to the line's total"};
    }
    return (struct stated_fault){0};
}

enum status order_line_refuse(const struct stated_line *line, enum status status,
                              const char *name, const char *message,
                              struct problem *problem)
{
    char field[sizeof problem->field];
    snprintf(field, sizeof field, "lines[%u].%s", line->asked, name);
    return problem_set(problem, status, field, "%s: %s (SKU '%.*s')", field, message,
                       (int)line->sku_id.size, (const char *)line->sku_id.data);
}

static struct stated_fault stated_fact_fault(const struct order_fact *fact)
{
    if (fact->quantity <= 0 || fact->quantity > PRICE_QUANTITY_MAX) {
        return (struct stated_fault){"quantity", "must be from 1 to 10^12"};
    }
    if (fact->refund > PRICE_SUBTOTAL_MAX) {
        return (struct stated_fault){"refund", "must be at most 10^14 minor units"};
    }
    if (inventory_trace_check(&fact->trace, fact->quantity, &(struct problem){0}) !=
        STATUS_OK) {
        return (struct stated_fault){
            "serials", "give a different serial number for each unit, or none"};
    }
    if (!identifier_valid(fact->sku_id) || fact->line != FACT_NO_LINE || fact->unsold) {
        return (struct stated_fault){"sku_id", "is malformed"};
    }
    return (struct stated_fault){0};
}

enum status order_fact_refuse(const struct order_fact *fact, enum status status,
                              const char *name, const char *message,
                              struct problem *problem)
{
    char field[sizeof problem->field];
    (void)snprintf(field, sizeof field, "%s[%u].%s",
                   fact_returns(fact) ? "returns" : "shipments", fact->asked, name);
    return problem_set(problem, status, field, "%s: %s (SKU '%.*s')", field, message,
                       (int)fact->sku_id.size, (const char *)fact->sku_id.data);
}

enum status order_statement_check(const struct order_statement *statement,
                                  struct problem *problem)
{
    static const char undated[] = "is required, or the order's update_time, to tell "
                                  "whether a stock count includes these units";
    const bool needs_times = statement->update_ms == 0 && !statement->stock_included;
    FACTS_EACH (fact, statement->facts) {
        const struct stated_fault fault = stated_fact_fault(fact);
        if (fault.field != NULL) {
            return order_fact_refuse(fact, STATUS_INVALID, fault.field, fault.message,
                                     problem);
        }
    }
    for (uint32_t i = 0; i < statement->line_count; i++) {
        const struct stated_line *line = &statement->lines[i];
        struct stated_fault fault = stated_line_fault(statement, line);
        struct problem trace;
        if (fault.field != NULL) {
            return order_line_refuse(line, STATUS_INVALID, fault.field, fault.message,
                                     problem);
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
            return order_line_refuse(line, STATUS_INVALID, fault.field, fault.message,
                                     problem);
        }
    }
    return STATUS_OK;
}

bool order_statement_supported(const struct order_statement *statement,
                               uint32_t feature_level)
{
    bool large = false, reports = statement->merges;
    for (uint32_t i = 0; i < statement->line_count; i++) {
        const struct stated_line *line = &statement->lines[i];
        reports = reports || line->refunded > line->paid ||
                  (stated_is_money(line) && line->paid > 0);
        large = large ||
                statement->lines[i].units[STATED_QUANTITY] > PRICE_QUANTITY_MAX ||
                statement->lines[i].paid > PRICE_SUBTOTAL_MAX;
    }
    return (!reports || rule_applies_at(feature_level, RULE_ORDER_REPORTS)) &&
           (!large || rule_applies_at(feature_level, RULE_RESTORE_LARGE_LINES)) &&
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

static void statement_report_wire(struct wire *wire, struct order_statement *statement)
{
    wire_bool(wire, &statement->speaks_for_all);
    wire_bool(wire, &statement->sells);
    wire_bool(wire, &statement->has_refund);
    wire_quantity(wire, &statement->refund);
    wire_slice(wire, &statement->reporter);
    wire_u64(wire, &statement->digest);
    facts_wire(wire, &statement->facts);
    facts_wire(wire, &statement->stock);
    wire_slice(wire, &statement->reports);
    wire_slice(wire, &statement->copied);
    for (uint32_t i = 0; i < statement->line_count; i++) {
        wire_bool(wire, &statement->lines[i].has_refund);
        wire_bool(wire, &statement->lines[i].inherits_refund);
        wire_quantity(wire, &statement->lines[i].baseline);
    }
}

void order_statement_wire(struct wire *wire, struct order_statement *statement)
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
                       {STATEMENT_MERGES, &statement->merges},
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
    wire_require(wire, (statement->line_count > 0 || statement->merges) &&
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
    if (statement->merges) {
        statement_report_wire(wire, statement);
    }
}

static enum status statement_unpack(struct slice bytes, struct arena *arena,
                                    struct order_statement *out)
{
    WIRE_DECODER_BODY(struct order_statement, order_statement_wire, arena)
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
    order_statement_wire(WIRE_WRITER(&bytes), WIRE_MUTABLE(statement));
    const struct slice packed = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return packed;
}

uint64_t order_statement_digest(const struct order_statement *statement,
                                struct arena *arena)
{
    struct order_statement stated = *statement;
    stated.overwrite = stated.stock_included = false;
    stated.buyer.size = 0;
    return hash64(order_statement_pack(&stated, arena), 0) | 1;
}
