/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/lot_plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/output.h"
#include "client/cli/reader/row.h"

enum {
    LOT_PLAN_CHANGES_MAX = 16, /* fit into a line of an undo file */
};

static int64_t lot_least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

void lot_units_add(int64_t units[LOT_STATES], const struct souk_import_lot *lot)
{
    int64_t damaged = lot_least(lot->damaged, lot->on_hand);
    int64_t blocked = lot_least(lot->quality_control, lot->on_hand - damaged);
    units[LOT_SELLABLE] += lot->on_hand - damaged - blocked;
    units[LOT_DAMAGED] += damaged;
    units[LOT_BLOCKED] += blocked;
    units[LOT_INCOMING] += lot->incoming;
}

int64_t lot_units_on_hand(const int64_t units[LOT_STATES])
{
    return units[LOT_SELLABLE] + units[LOT_DAMAGED] + units[LOT_BLOCKED];
}

void lot_plan_refuse(struct lot_plan *plan, struct arena *arena, const char *format, ...)
{
    if (plan->refusal == NULL) {
        char text[ROW_MESSAGE_BYTES];
        va_list arguments;
        va_start(arguments, format);
        (void)vsnprintf(text, sizeof text, format, arguments);
        va_end(arguments);
        plan->refusal = arena_string(arena, text);
    }
}

static void lot_set_aside(struct lot_entry *entry, enum lot_state state, int64_t most)
{
    int64_t units = lot_least(most, entry->wanted[LOT_SELLABLE]);
    entry->wanted[LOT_SELLABLE] -= units;
    entry->wanted[state] += units;
}

/* A bucket that the file does not write keeps its units, and expired units are damaged. */
static void lot_complete(struct lot_entry *entry, const struct souk_import_stock *stock,
                         int64_t now_ms)
{
    lot_set_aside(entry, LOT_BLOCKED,
                  stock->set_quality_control ? 0 : entry->stored[LOT_BLOCKED]);
    lot_set_aside(entry, LOT_DAMAGED,
                  stock->set_damaged ? 0 : entry->stored[LOT_DAMAGED]);
    if (entry->expire_ms != 0 && entry->expire_ms <= now_ms) {
        lot_set_aside(entry, LOT_DAMAGED, INT64_MAX);
    }
    lot_set_aside(entry, LOT_BLOCKED, entry->blocked ? INT64_MAX : 0);
    if (!stock->set_incoming) {
        entry->wanted[LOT_INCOMING] = entry->stored[LOT_INCOMING];
    }
}

static bool lot_differs(const struct lot_entry *entry)
{
    return memcmp(entry->stored, entry->wanted, sizeof entry->stored) != 0;
}

static int64_t lot_gain(const struct lot_entry *entry, size_t state)
{
    return entry->wanted[state] - entry->stored[state];
}

static bool lot_ships_before(const struct lot_entry *a, const struct lot_entry *b)
{
    if (a->expire_ms == b->expire_ms) {
        return strcmp(a->lot, b->lot) < 0;
    }
    return b->expire_ms == 0 || (a->expire_ms != 0 && a->expire_ms < b->expire_ms);
}

/* Without lots in the file, the server takes whole expired lots and then the units that expire first. It adds unnamed
 * ones, unless it restores recent guesses, which no client can see. */
static void lot_plan_predict(struct lot_plan *plan, int64_t now_ms)
{
    int64_t surplus = -plan->stock.on_hand;
    for (struct lot_entry *entry = &plan->unnamed; entry != NULL; entry = entry->next) {
        memcpy(entry->wanted, entry->stored, sizeof entry->wanted);
        surplus += lot_units_on_hand(entry->stored);
    }
    for (struct lot_entry *entry = plan->unnamed.next;
         entry != NULL && !plan->stock.set_damaged && !plan->stock.set_quality_control;
         entry = entry->next) {
        if (entry->expire_ms != 0 && entry->expire_ms <= now_ms &&
            entry->wanted[LOT_DAMAGED] <= surplus) {
            surplus -= entry->wanted[LOT_DAMAGED];
            entry->wanted[LOT_DAMAGED] = 0;
        }
    }
    while (surplus > 0) {
        struct lot_entry *first = NULL;
        for (struct lot_entry *entry = &plan->unnamed; entry != NULL;
             entry = entry->next) {
            if (entry->wanted[LOT_SELLABLE] > 0 &&
                (first == NULL || lot_ships_before(entry, first))) {
                first = entry;
            }
        }
        if (first == NULL) {
            break;
        }
        int64_t units = lot_least(surplus, first->wanted[LOT_SELLABLE]);
        first->wanted[LOT_SELLABLE] -= units;
        surplus -= units;
    }
    plan->unnamed.wanted[surplus > 0 ? LOT_DAMAGED : LOT_SELLABLE] -= surplus;
}

static void lot_plan_totals(struct lot_plan *plan, int64_t now_ms)
{
    struct souk_import_stock *stock = &plan->stock;
    for (struct lot_entry *entry = plan->serials; entry != NULL; entry = entry->next) {
        lot_complete(entry, stock, now_ms);
    }
    /* Unsellable units that only get a name stay unsellable. */
    int64_t unplaced[LOT_STATES] = {
        [LOT_DAMAGED] = stock->set_damaged ? 0 : plan->unnamed.stored[LOT_DAMAGED],
        [LOT_BLOCKED] =
            stock->set_quality_control ? 0 : plan->unnamed.stored[LOT_BLOCKED]};
    stock->damaged = stock->quality_control = 0;
    for (struct lot_entry *entry = &plan->unnamed; entry != NULL; entry = entry->next) {
        lot_complete(entry, stock, now_ms);
        for (enum lot_state state = LOT_DAMAGED; state <= LOT_BLOCKED; state++) {
            const int64_t before = entry == &plan->unnamed ? 0 : entry->wanted[state];
            const int64_t units =
                lot_least(unplaced[state], lot_units_on_hand(entry->wanted) -
                                               lot_units_on_hand(entry->stored));
            lot_set_aside(entry, state, units > 0 && entry != &plan->unnamed ? units : 0);
            unplaced[state] -= entry->wanted[state] - before;
        }
        stock->damaged += entry->wanted[LOT_DAMAGED];
        stock->quality_control += entry->wanted[LOT_BLOCKED];
    }
}

void lot_plan_stock(struct lot_plan *plan, struct arena *arena, int64_t now_ms)
{
    struct souk_import_stock *stock = &plan->stock;
    if (!plan->by_lot) {
        lot_plan_predict(plan, now_ms);
        return;
    }
    lot_units_add(plan->unnamed.wanted,
                  &(struct souk_import_lot){.on_hand = stock->on_hand,
                                            .damaged = stock->damaged,
                                            .quality_control = stock->quality_control,
                                            .incoming = stock->incoming});
    for (const struct lot_entry *entry = plan->unnamed.next; entry != NULL;
         entry = entry->next) {
        for (size_t i = 0; i < LOT_STATES; i++) {
            plan->unnamed.wanted[i] -= entry->wanted[i];
        }
    }
    if (plan->unnamed.wanted[LOT_SELLABLE] < 0) {
        lot_plan_refuse(plan, arena, "on_hand must include damaged and quality_control");
    }
    lot_plan_totals(plan, now_ms);
    stock->set_damaged = stock->set_quality_control = true;
}

/* An undo adjusts the sellable units of a lot, and cannot choose the unnamed ones to take. */
static bool lot_is_reversible(const struct lot_entry *entry)
{
    return lot_gain(entry, LOT_DAMAGED) == 0 && lot_gain(entry, LOT_BLOCKED) == 0 &&
           lot_gain(entry, LOT_INCOMING) == 0 &&
           (lot_gain(entry, LOT_SELLABLE) < 0 ||
            (entry->lot[0] != '\0' &&
             lot_units_on_hand(entry->wanted) == entry->wanted[LOT_SELLABLE]));
}

void lot_plan_describe(const struct lot_plan *plan, const struct souk_import_row *record,
                       const struct souk_stock_level *level, struct change *change)
{
    bool reversible = plan->serials == NULL && plan->stored_serials == 0;
    bool differs = change->json != NULL;
    if (reversible && plan->unnamed.next == NULL) {
        return;
    }
    json_t *lots = json_array();
    for (const struct lot_entry *entry = plan->serials; entry != NULL;
         entry = entry->next) {
        differs |= lot_differs(entry);
    }
    for (const struct lot_entry *entry = &plan->unnamed; entry != NULL;
         entry = entry->next) {
        bool fits = json_array_size(lots) < LOT_PLAN_CHANGES_MAX;
        reversible &= !lot_differs(entry) || (fits && lot_is_reversible(entry));
        if (lot_differs(entry) && fits) {
            json_t *lot = json_pack("{s:s,s:I,s:I}", "lot", entry->lot, "before",
                                    (json_int_t)entry->stored[LOT_SELLABLE], "after",
                                    (json_int_t)entry->wanted[LOT_SELLABLE]);
            output_time(lot, "expire_time", entry->expire_ms);
            json_array_append_new(lots, lot);
            differs = true;
        }
    }
    if (differs) {
        change_within_level(change, record, level);
        const json_t *after = json_object_get(change->json, "after");
        json_object_set(change->json, "lots", lots);
        json_object_set_new(change->json, "irreversible",
                            json_boolean(!reversible || json_object_size(after) > 1 ||
                                         json_object_get(after, "on_hand") == NULL));
    }
    json_decref(lots);
}
