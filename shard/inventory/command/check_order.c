/* SPDX-License-Identifier: Apache-2.0 */
/* Stateless validation of order commands, lots and serial numbers. */
#include <stdlib.h>

#include "shard/base/identifier.h"
#include "shard/base/memory.h"
#include "shard/inventory/command/check_private.h"
#include "shard/inventory/prices.h"

static int check_serial_order(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

static bool check_serials(struct slice list, int64_t units, struct check_fault *fault)
{
    struct slice serials[INVENTORY_SERIALS_MAX];
    int64_t count = 0;
    bool terminated = list.data[list.size - 1] == 0;
    while (list.size > 0) {
        struct slice serial = inventory_serial_next(&list);
        if (!terminated || count == INVENTORY_SERIALS_MAX || serial.size == 0 ||
            !check_utf8(serial, INVENTORY_REFERENCE_BYTES_MAX)) {
            return check_refuse(fault, INVENTORY_FIELD_OTHER, "serials",
                                "at most 1,000, each of 1 to 128 bytes");
        }
        serials[count++] = serial;
    }
    if (units != count && units != -count) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "serials",
                            "give one serial number for each unit, or none");
    }
    qsort(serials, (size_t)count, sizeof serials[0], check_serial_order);
    for (int64_t i = 1; i < count; i++) {
        if (slice_equal(serials[i - 1], serials[i])) {
            return check_refuse(fault, INVENTORY_FIELD_OTHER, "serials",
                                "a serial number is given twice");
        }
    }
    return true;
}

bool check_level_2(bool used, const char *path, struct check_fault *fault)
{
    return !used || fault->feature_level >= FEATURE_LEVEL_2 ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, path, "needs feature level 2");
}

bool check_level_4(bool used, const char *path, struct check_fault *fault)
{
    return !used || fault->feature_level >= FEATURE_LEVEL_4 ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, path, "needs feature level 4");
}

bool check_trace(const struct inventory_trace *trace, int64_t units,
                 struct check_fault *fault)
{
    if (!check_level_2(inventory_trace_given(trace),
                       trace->lot.size > 0 ? "lot" : "serials", fault)) {
        return false;
    }
    if (!check_utf8(trace->lot, INVENTORY_REFERENCE_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lot",
                            "not UTF-8, or above 128 bytes");
    }
    return trace->serials.size == 0 || check_serials(trace->serials, units, fault);
}

enum status inventory_trace_check(const struct inventory_trace *trace, int64_t units,
                                  struct problem *problem)
{
    struct check_fault fault = {.feature_level = FEATURE_LEVEL_NEWEST};
    return check_trace(trace, units, &fault)
               ? STATUS_OK
               : problem_set(problem, fault.status, fault.path, "%s: %s", fault.path,
                             fault.message);
}

static bool check_item(const struct inventory_order_item *item, bool between_shards,
                       struct check_fault *fault)
{
    bool internal = item->action == ORDER_CONFIRM || item->action == ORDER_ADOPT ||
                    item->action >= ORDER_RESTORE || item->fact;
    if (item->action < ORDER_SHIP || item->action > ORDER_ACTION_LAST ||
        (internal && !between_shards) || (item->action > ORDER_RESTORE && !item->fact)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines", "unknown action");
    }
    if (item->action > ORDER_ADOPT && !between_shards && !check_level_3("lines", fault)) {
        return false;
    }
    if (!identifier_valid(item->sku_id)) {
        return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
    }
    if ((item->location_id.size != 0 && !identifier_valid(item->location_id)) ||
        (item->to_location_id.size != 0 && !identifier_valid(item->to_location_id))) {
        return check_refuse(fault, INVENTORY_FIELD_LOCATION_ID, "location_id",
                            "not an id");
    }
    if (item->quantity <
        (item->action == ORDER_CONFIRM || item->action == ORDER_SELL ? 0 : 1)) {
        return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "quantity",
                            "must be above 0");
    }
    if (!check_utf8(item->reference, INVENTORY_REFERENCE_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "reference",
                            "not UTF-8, or above 128 bytes");
    }
    return check_level_4(!between_shards && item->line_id != 0, "line_id", fault) &&
           check_level_4(!between_shards && item->reference.size > 0, "reference",
                         fault) &&
           check_trace(&item->trace, item->quantity, fault);
}

static bool check_items(const struct inventory_order_item *items, uint32_t count,
                        bool between_shards, struct check_fault *fault)
{
    for (uint32_t i = 0; i < count; i++) {
        fault->line = i;
        if (!check_item(&items[i], between_shards, fault)) {
            return false;
        }
        uint32_t kit = items[i].kit_role - (uint32_t)KIT_ROLE_PART;
        if (!between_shards && items[i].kit_role != KIT_ROLE_NONE &&
            (items[i].action != ORDER_ADD || fault->feature_level < FEATURE_LEVEL_3 ||
             (items[i].kit_role >= KIT_ROLE_PART &&
              (kit >= i || items[kit].kit_role != KIT_ROLE_KIT)))) {
            return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines",
                                "no part of a kit");
        }
        enum order_action action = items[i].action, first = items[0].action;
        if (!between_shards && action != first &&
            (action >= ORDER_MOVE || first >= ORDER_MOVE)) {
            return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines", "mixed actions");
        }
    }
    fault->line = 0;
    return true;
}

static bool check_edit_quote(const struct inventory_order *command,
                             struct check_fault *fault)
{
    if (command->prices.size == 0) {
        return true;
    }
    struct inventory_hold_line *added =
        memory_zalloc((command->item_count + 1) * sizeof *added);
    uint32_t count = 0;
    for (uint32_t i = 0; i < command->item_count; i++) {
        const struct inventory_order_item *item = &command->items[i];
        if (item->action == ORDER_ADD) {
            added[count++] = (struct inventory_hold_line){.sku_id = item->sku_id,
                                                          .quantity = item->quantity,
                                                          .kit_role = item->kit_role};
        }
    }
    bool covers = count > 0 && prices_valid(command->prices) &&
                  prices_cover(command->prices, added, count);
    free(added);
    return check_level_3("quote_token", fault) &&
           (covers || check_refuse(fault, INVENTORY_FIELD_OTHER, "quote_token",
                                   "the quote is for other SKUs or quantities; quote "
                                   "exactly the units that are added"));
}

static bool check_even_exchange(const struct inventory_order *command,
                                struct check_fault *fault)
{
    uint32_t added = 0, given_up = 0;
    for (uint32_t i = 0; i < command->item_count; i++) {
        added += command->items[i].action == ORDER_ADD;
        given_up += command->items[i].action == ORDER_CANCEL ||
                    order_returns(command->items[i].action);
    }
    return check_level_4(true, "even_exchange", fault) &&
           ((added > 0 && given_up > 0 && command->prices.size == 0) ||
            check_refuse(fault, INVENTORY_FIELD_OTHER, "even_exchange",
                         "needs units to give up, units to add, and no quote_token"));
}

bool check_order(const struct inventory_order *command, struct check_fault *fault)
{
    if ((command->item_count > 0) + command->close_all + (command->all != 0) != 1 ||
        command->item_count > INVENTORY_HOLD_LINES_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines",
                            "none, or more than a hold may have");
    }
    if (!geo_on_globe(command->near)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "near", "off the globe");
    }
    if ((command->all != 0 && command->all != ORDER_MOVE && command->all != ORDER_SHIP &&
         command->all != ORDER_UNSHIP) ||
        (command->to_location_id.size > 0 &&
         !identifier_valid(command->to_location_id))) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "to_location_id", "not an id");
    }
    if (command->fact_id.size > 0 &&
        !(rule_applies_at(fault->feature_level, RULE_ORDER_REPORTS) &&
          check_utf8(command->fact_id, INVENTORY_REFERENCE_BYTES_MAX))) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "fact_id",
                            "needs feature level 5, and at most 128 bytes");
    }
    return check_level_2(true, "lines", fault) &&
           (command->occurred_ms == 0 || check_level_3("occurred_time", fault)) &&
           (command->all == 0 || check_level_3("lines", fault)) &&
           (!command->on_hand_stays || check_level_3("already_on_hand", fault)) &&
           check_items(command->items, command->item_count, false, fault) &&
           (!command->even_exchange || check_even_exchange(command, fault)) &&
           check_edit_quote(command, fault);
}

bool check_details(const struct inventory_hold_create *command, struct check_fault *fault)
{
    struct order_details details;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    bool valid =
        order_details_load(command->details, command->line_count, &arena, &details) &&
        !details.recorded && !details.valued;
    arena_close(&arena);
    return check_level_4(true, "lines.reference", fault) &&
           (valid || check_refuse(fault, INVENTORY_FIELD_OTHER, "lines", "malformed"));
}

bool check_record(const struct inventory_order *command, struct check_fault *fault)
{
    struct order_statement statement;
    struct sale_buyer buyer;
    struct problem problem;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    bool valid =
        order_id_given(command->hold_id) &&
        order_statement_decode(command->statement, &arena, &statement) == STATUS_OK &&
        order_statement_check(&statement, &problem) == STATUS_OK &&
        order_statement_supported(&statement, fault->feature_level) &&
        statement.reports.size == 0 &&
        check_utf8(statement.reference, INVENTORY_REFERENCE_BYTES_MAX) &&
        check_utf8(statement.channel, INVENTORY_ID_BYTES_MAX) &&
        (statement.buyer.size == 0 || sale_buyer_decode(statement.buyer, &buyer));
    arena_close(&arena);
    return check_level_4(true, "order", fault) &&
           (valid || check_refuse(fault, INVENTORY_FIELD_OTHER, "order", "malformed"));
}

bool check_bind(const struct inventory_order_bind *command, struct check_fault *fault)
{
    return check_level_4(true, "order", fault) &&
           (order_id_given(command->hold_id) ||
            check_refuse(fault, INVENTORY_FIELD_OTHER, "order", "malformed"));
}

bool check_stock_replay(const struct inventory_stock_replay *command,
                        struct check_fault *fault)
{
    return check_level_4(true, "page", fault) &&
           (command->page.size > 0 ||
            check_refuse(fault, INVENTORY_FIELD_OTHER, "page", "is required"));
}

bool check_merge(const struct inventory_order *command, struct check_fault *fault)
{
    if (!order_id_given(command->donor) ||
        order_id_equal(command->donor, command->hold_id)) {
        return check_refuse(fault, INVENTORY_FIELD_DONOR, "from_hold_id",
                            "must name another hold than hold_id");
    }
    return check_level_2(true, "from_hold_id", fault);
}

bool check_step(const struct inventory_hold_message *message, struct check_fault *fault)
{
    if (message->phase < ORDER_PHASE_PREPARE || message->phase > ORDER_PHASE_RELEASE ||
        !check_utf8(message->reference, INVENTORY_REFERENCE_BYTES_MAX) ||
        !check_utf8(message->channel, INVENTORY_ID_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "step", "malformed");
    }
    if (message->prices.size > 0 &&
        !(check_level_3("prices", fault) &&
          (prices_valid(message->prices) ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, "prices", "malformed")))) {
        return false;
    }
    /* Its sender is at level 2, which this shard may be about to reach. */
    fault->feature_level = FEATURE_LEVEL_2;
    return check_message(INVENTORY_ORDER_REPLY, message, fault) &&
           check_items(message->items, message->item_count, true, fault);
}
