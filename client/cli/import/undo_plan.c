/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/undo_plan.h"

#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/import/change.h"

enum {
    UNDO_UNIT_BUCKETS = 4, /* the others are settings */
    UNDO_BUCKETS = 6,
};

static const char *const undo_buckets[UNDO_BUCKETS] = {
    "on_hand",  "damaged",      "quality_control",
    "incoming", "safety_stock", "backorder_limit"};

/* One write of a level. It has a movement for each lot that it touches. */
struct undo_write {
    const json_t *movement;
    const json_t *before;
    const json_t *after;
    bool lots;
};

static bool undo_has_reason(const json_t *movement, const char *reason)
{
    return field_is(movement, "reason", reason);
}

bool undo_plan_needs(const json_t *movement)
{
    return undo_has_reason(movement, "STOCK_REASON_IMPORT") ||
           undo_has_reason(movement, "STOCK_REASON_COUNT") ||
           (field_text(movement, "hold_id")[0] == '\0' &&
            field_text(movement, "to_location_id")[0] == '\0' &&
            (undo_has_reason(movement, "STOCK_REASON_CORRECTION") ||
             undo_has_reason(movement, "STOCK_REASON_UNSPECIFIED")));
}

static bool undo_same_write(const json_t *a, const json_t *b)
{
    return field_unsigned(a, "log_index") == field_unsigned(b, "log_index") &&
           field_unsigned(a, "shard_id") == field_unsigned(b, "shard_id") &&
           undo_has_reason(a, field_text(b, "reason")) &&
           field_is(a, "reference", field_text(b, "reference"));
}

/* Takes the oldest write among the first `*left` movements. */
static struct undo_write undo_next_write(const json_t *movements, size_t *left)
{
    const json_t *first = json_array_get(movements, *left - 1);
    struct undo_write write = {.movement = first,
                               .before = json_object_get(first, "before")};
    while (*left > 0 && undo_same_write(first, json_array_get(movements, *left - 1))) {
        const json_t *movement = json_array_get(movements, --*left);
        write.after = json_object_get(movement, "after");
        write.lots |= field_text(movement, "lot")[0] != '\0' ||
                      !field_is_empty(json_object_get(movement, "serials"));
    }
    return write;
}

static int64_t undo_delta(const struct undo_write *write, const char *bucket)
{
    return field_number(write->after, bucket) - field_number(write->before, bucket);
}

/* Whether a level has the given values. */
static bool undo_level_has(const json_t *level, const json_t *values)
{
    for (size_t i = 0; i < UNDO_BUCKETS; i++) {
        if (json_object_get(values, undo_buckets[i]) != NULL &&
            field_number(values, undo_buckets[i]) !=
                field_number(level, undo_buckets[i])) {
            return false;
        }
    }
    return true;
}

/* The ledger does not tell a new value from an adjustment. Without a telling reason, a write may have repaired
 * the import if it adds any units that the import took, or takes half of those that it added. */
static bool undo_may_repair(const struct undo_write *later,
                            const struct undo_write *import)
{
    for (size_t i = 0; i < UNDO_UNIT_BUCKETS; i++) {
        int64_t mistake = undo_delta(import, undo_buckets[i]);
        int64_t delta = undo_delta(later, undo_buckets[i]);
        if (mistake < 0 ? delta > 0 : mistake > 0 && -delta >= mistake - mistake / 2) {
            return true;
        }
    }
    return undo_has_reason(later->movement, "STOCK_REASON_COUNT");
}

/* A new value of on_hand would erase its deficit and hide the sales that are reported later, so it is adjusted.
 * With `resumes`, an interrupted run has set the other buckets. */
static struct undo_plan undo_reverse(const struct undo_write *import, const json_t *level,
                                     const char *reference, bool resumes)
{
    const int64_t on_hand = field_number(level, "on_hand"),
                  added = undo_delta(import, "on_hand");
    const int64_t taken = added < on_hand ? added : on_hand;
    struct undo_plan plan = {.request = json_array(), .oversold = added > on_hand};
    json_t *adjustment = json_pack("{s:s,s:s}", "reason", "STOCK_REASON_CORRECTION",
                                   "reference", reference);
    field_copy(adjustment, level, "sku_id");
    field_copy(adjustment, level, "location_id");
    json_t *set = json_copy(adjustment);
    for (size_t i = 1; !resumes && i < UNDO_BUCKETS; i++) {
        int64_t units = field_number(level, undo_buckets[i]);
        const int64_t delta = undo_delta(import, undo_buckets[i]);
        if (delta != 0 &&
            (i < UNDO_UNIT_BUCKETS ||
             units == field_number(import->after, undo_buckets[i])) &&
            (units > 0 || delta < 0)) {
            units = __builtin_sub_overflow(units, delta, &units) ? INT64_MAX : units;
            output_number(set, undo_buckets[i], units > 0 ? units : 0);
        }
    }
    /* Some write must mark the level as undone. */
    if (taken == 0 || !json_equal(set, adjustment)) {
        json_object_set_new(set, "keep_on_hand", json_true());
        if (json_object_size(set) == json_object_size(adjustment) + 1) {
            output_number(set, "safety_stock", field_number(level, "safety_stock"));
        }
        json_array_append(plan.request, set);
    }
    if (taken != 0) {
        output_number(adjustment, "quantity", -taken);
        json_array_append_new(plan.request, json_pack("{s:O}", "adjustment", adjustment));
    }
    json_decref(adjustment);
    json_decref(set);
    return plan;
}

/* Whether this write of an undo has set other buckets, and had yet to adjust on_hand. */
static bool undo_is_first_half(const struct undo_write *write,
                               const struct undo_write *import)
{
    const int64_t added = undo_delta(import, "on_hand");
    bool sets = false;
    for (size_t i = 1; i < UNDO_BUCKETS; i++) {
        sets = sets || undo_delta(write, undo_buckets[i]) != 0;
    }
    return sets && undo_delta(write, "on_hand") == 0 &&
           (added < 0 || (added > 0 && field_number(write->after, "on_hand") > 0));
}

struct undo_plan undo_plan_level(const json_t *change, const json_t *level,
                                 const json_t *movements, const char *reference)
{
    const json_t *after = json_object_get(change, "after");
    struct undo_write import = {.movement = NULL};
    int later_imports = 0; /* that are not undone themselves */
    bool repaired = false, resumes = false;
    const char *last_undo = "";
    for (size_t left = json_array_size(movements); left > 0;) {
        const struct undo_write write = undo_next_write(movements, &left);
        bool imported = undo_has_reason(write.movement, "STOCK_REASON_IMPORT");
        if (field_is(write.movement, "reference", reference)) {
            if (!undo_is_first_half(&write, &import)) {
                return (struct undo_plan){.request = NULL};
            }
            resumes = true;
        } else if (import.movement == NULL) {
            import = imported && undo_level_has(write.after, after) ? write : import;
        } else if (strncmp(field_text(write.movement, "reference"), UNDO_REFERENCE,
                           strlen(UNDO_REFERENCE)) == 0) {
            later_imports -= !field_is(write.movement, "reference", last_undo);
            last_undo = field_text(write.movement, "reference");
        } else if (imported) {
            later_imports += !undo_level_has(write.after, write.before);
            import.lots |= write.lots;
        } else {
            repaired |= undo_may_repair(&write, &import);
        }
    }
    if (import.movement == NULL) {
        return (struct undo_plan){
            .conflict =
                undo_level_has(level, after)
                    ? "it has the imported value, but the ledger no longer has the import"
                    : NULL};
    }
    if (later_imports != 0 || repaired) {
        return (struct undo_plan){.conflict =
                                      "it was imported, counted or corrected since"};
    }
    if (import.lots) {
        return (struct undo_plan){.conflict =
                                      "the import changed its lots, which the ledger "
                                      "lists; import their right quantities"};
    }
    return undo_reverse(&import, level, reference, resumes);
}

/* Returns the lot or movement of that name, with that reference unless it is NULL. */
static const json_t *undo_find_lot(const json_t *list, const char *name,
                                   const char *reference)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        if (field_is(item, "lot", name) &&
            (reference == NULL || field_is(item, "reference", reference))) {
            return item;
        }
    }
    return NULL;
}

/* Whether the ledger has more than this undo and the import's one write of the level. */
static bool undo_lots_touched(const json_t *movements, const json_t *import,
                              const char *reference)
{
    for (size_t i = 0; i < json_array_size(movements); i++) {
        const json_t *movement = json_array_get(movements, i);
        if (!field_is(movement, "reference", reference) &&
            !undo_same_write(movement, import)) {
            return true;
        }
    }
    return false;
}

static struct undo_plan undo_reverse_lots(const json_t *change, const json_t *stored,
                                          const json_t *movements, const char *reference)
{
    const json_t *lots = json_object_get(change, "lots");
    json_t *requests = NULL;
    for (size_t i = 0; i < json_array_size(lots); i++) {
        const json_t *lot = json_array_get(lots, i);
        const json_t *now = undo_find_lot(stored, field_text(lot, "lot"), NULL);
        int64_t units = 0;
        if (undo_find_lot(movements, field_text(lot, "lot"), reference) != NULL) {
            continue;
        }
        if (__builtin_sub_overflow(field_number(lot, "before"),
                                   field_number(lot, "after"), &units) ||
            units < field_number(now, "damaged") + field_number(now, "quality_control") -
                        field_number(now, "on_hand")) {
            json_decref(requests);
            return (struct undo_plan){
                .conflict = "a lot no longer has the units that the import added"};
        }
        json_t *adjustment =
            json_pack("{s:I,s:s,s:s}", "quantity", (json_int_t)units, "reason",
                      "STOCK_REASON_CORRECTION", "reference", reference);
        field_copy(adjustment, change, "sku_id");
        field_copy(adjustment, change, "location_id");
        field_copy(adjustment, lot, "lot");
        field_copy(adjustment, units > 0 ? lot : NULL, "expire_time");
        /* Increases go first, so that no order loses its units in between. */
        requests = requests != NULL ? requests : json_array();
        json_array_insert_new(requests, units > 0 ? 0 : json_array_size(requests),
                              json_pack("{s:o}", "adjustment", adjustment));
    }
    return (struct undo_plan){.request = requests};
}

struct undo_plan undo_plan_lots(const json_t *change, const json_t *level,
                                const json_t *stored, const json_t *movements,
                                const char *reference)
{
    const json_t *import = NULL;
    for (size_t i = 0; i < json_array_size(movements); i++) {
        const json_t *movement = json_array_get(movements, i);
        if (undo_has_reason(movement, "STOCK_REASON_IMPORT") &&
            undo_level_has(json_object_get(movement, "after"),
                           json_object_get(change, "after"))) {
            import = movement;
        }
    }
    if (import == NULL || json_array_size(json_object_get(change, "lots")) == 0) {
        return undo_plan_level(change, level, movements, reference);
    }
    if (field_flag(change, "irreversible")) {
        return (struct undo_plan){.conflict = "this change of its lots cannot be undone; "
                                              "import their right quantities"};
    }
    struct undo_plan plan = undo_reverse_lots(change, stored, movements, reference);
    if (plan.request != NULL && undo_lots_touched(movements, import, reference)) {
        json_decref(plan.request);
        return (struct undo_plan){.conflict =
                                      "it was imported, counted or corrected since"};
    }
    return plan;
}

static bool undo_same_price(const json_t *a, const json_t *b)
{
    return a == b || json_equal(a, b);
}

struct undo_plan undo_plan_price(const json_t *change, const json_t *sku, bool listed)
{
    const json_t *before = json_object_get(change, "before");
    const json_t *after = json_object_get(change, "after");
    const json_t *either = before != NULL ? before : after;
    json_t *stored = change_stored_price(sku, listed ? either : NULL);
    json_t *sale = json_object_get(before, "sale");
    if (sale != NULL) {
        json_t *own = stored;
        stored = change_with_sale(own, json_object_get(sku, "list_prices"));
        json_decref(own);
    }
    const bool stated = json_object_get(before, "state") != NULL;
    if (stated) {
        stored = stored != NULL ? stored : json_object();
        field_copy(stored, sku, "state");
    }
    bool undone = undo_same_price(stored, before);
    bool imported = undo_same_price(stored, after);
    json_decref(stored);
    if (undone || !imported) {
        return (struct undo_plan){.conflict =
                                      undone ? NULL : "its price was changed since"};
    }
    json_t *written = json_object();
    field_copy(written, sku, "sku_id");
    field_copy(written, sku, "etag");
    if (listed) {
        json_t *entry = json_deep_copy(either);
        json_object_set_new(entry, "remove", json_boolean(before == NULL));
        json_object_set_new(written, "list_prices", json_pack("[o]", entry));
    } else {
        field_copy(written, before, "price");
        json_object_set(written, "list_prices", sale);
        field_copy(written, before, "state");
    }
    return (struct undo_plan){.request =
                                  json_pack("{s:o,s:s+}", "sku", written, "update_mask",
                                            listed         ? "listPrices.entries"
                                            : sale != NULL ? "price,listPrices.sale"
                                                           : "price",
                                            stated ? ",state" : "")};
}
