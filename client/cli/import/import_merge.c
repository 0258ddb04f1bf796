/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_merge.h"

#include <inttypes.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/import/import_job.h"
#include "client/cli/import/repeats.h"

enum {
    MERGE_NUMBERS = 4,
};

enum merge_fault {
    MERGE_FINE,
    MERGE_REPEATED,
    MERGE_DIFFERENT,
    MERGE_OVERFLOW,
    MERGE_EXPIRIES,
    MERGE_SPOILED,
};

struct merge_group {
    uint64_t key;
    uint64_t first_line; /* only of rows that count no units */
    uint64_t last_line;
    int64_t units[MERGE_NUMBERS];
    int64_t time_ms; /* of an expiry or a delivery */
    uint32_t rows;
    uint8_t fault; /* enum merge_fault */
    uint8_t field; /* that differs; SCHEMA_FIELDS_MAX for an option */
    bool added;    /* the units are those of several rows */
};

struct merge_value {
    uint64_t key;
    uint64_t hash;
};

struct merge_sum {
    uint64_t key;
    int64_t units;
};

/* Where a record keeps what can be added. */
struct merge_numbers {
    int64_t *units[MERGE_NUMBERS];
    int64_t *time_ms;
    bool expires; /* that time must agree; otherwise the latest counts */
};

bool import_repeated_option(struct cli *cli, bool may_sum, enum import_repeated *out)
{
    const char *rule = cli_option(cli, "repeated");
    if (rule == NULL || strcmp(rule, "reject") == 0) {
        *out = IMPORT_REPEATED_REJECT;
    } else if (strcmp(rule, "last") == 0) {
        *out = IMPORT_REPEATED_LAST;
    } else if (may_sum && strcmp(rule, "sum") == 0) {
        *out = IMPORT_REPEATED_SUM;
    } else {
        cli_usage(cli, "--repeated is %s, not '%s'",
                  may_sum ? "reject, last or sum" : "reject or last", rule);
        return false;
    }
    return true;
}

void import_merge_close(struct import_merge *merge)
{
    hash_table_close(&merge->groups);
    hash_table_close(&merge->values);
    hash_table_close(&merge->sums);
    json_decref(merge->kits);
    *merge = (struct import_merge){.repeated = merge->repeated};
}

bool import_merge_full(const struct import_merge *merge)
{
    return merge->groups.count >= REPEATS_MAX || merge->values.count >= 4 * REPEATS_MAX;
}

static struct merge_group *merge_group(struct import_merge *merge, uint64_t key)
{
    return hash_table_add(&merge->groups, sizeof(struct merge_group), key);
}

static const struct merge_group *merge_find(const struct import_merge *merge,
                                            uint64_t key)
{
    return hash_table_find(&merge->groups, sizeof(struct merge_group), key);
}

static void merge_fail(struct merge_group *group, enum merge_fault fault)
{
    group->fault = (uint8_t)(fault > group->fault ? fault : group->fault);
}

static struct merge_numbers merge_lot_numbers(struct souk_import_lot *lot)
{
    return (struct merge_numbers){
        {&lot->on_hand, &lot->damaged, &lot->quality_control, &lot->incoming},
        &lot->expire_time_ms,
        true};
}

static struct merge_numbers merge_numbers(struct souk_import_row *record)
{
    struct souk_import_stock *stock = &record->record.stock;
    struct souk_import_delivery *delivery = &record->record.delivery;
    if (record->kind == SOUK_IMPORT_STOCK) {
        return (struct merge_numbers){.units = {&stock->on_hand, &stock->damaged,
                                                &stock->quality_control,
                                                &stock->incoming}};
    }
    if (record->kind == SOUK_IMPORT_DELIVERY) {
        return (struct merge_numbers){.units = {&delivery->quantity, &delivery->received},
                                      .time_ms = &delivery->expected_time_ms};
    }
    return record->kind == SOUK_IMPORT_LOT && record->record.lot.serial == NULL
               ? merge_lot_numbers(&record->record.lot)
               : (struct merge_numbers){.time_ms = NULL};
}

static uint64_t merge_lot_key(const struct merge_row *item)
{
    return import_key(import_key(item->key, item->lot->lot), item->lot->serial);
}

/* Whether a record of this file can have several rows that are no repeats. Any JSON row may add a column. */
static bool merge_has_parts(const struct row *row)
{
    return row->source->names != NULL || row_has_column(row, "status") ||
           row_has_column(row, "lot") || row_has_column(row, "serial") ||
           import_is_kit_part(row);
}

/* Tells the rows of one record apart. */
static uint64_t merge_part_key(const struct merge_row *item)
{
    uint64_t key = ~(item->lot != NULL ? merge_lot_key(item) : item->key);
    return import_key(
        key, row_value(item->row, item->row->condition != ROW_USUAL ? "status" : "part"));
}

void import_merge_spoil(struct import_merge *merge, const struct merge_row *item)
{
    if (merge->repeated == IMPORT_REPEATED_SUM || merge_has_parts(item->row)) {
        merge_fail(merge_group(merge, item->key), MERGE_SPOILED);
    }
}

/* --- Counting --------------------------------------------------------------------------- */

/* Adds a row to a group, in place of the rows of `replaced`. */
static void merge_add(struct merge_group *group, const struct merge_numbers *numbers,
                      const struct merge_group *replaced, uint64_t line)
{
    bool others = group->rows > replaced->rows;
    for (size_t i = 0; i < MERGE_NUMBERS && numbers->units[i] != NULL; i++) {
        if (__builtin_add_overflow(group->units[i],
                                   *numbers->units[i] - replaced->units[i],
                                   &group->units[i])) {
            merge_fail(group, MERGE_OVERFLOW);
        }
    }
    int64_t time_ms = numbers->time_ms != NULL ? *numbers->time_ms : 0;
    if (others && numbers->expires && time_ms != 0 && group->time_ms != 0 &&
        time_ms != group->time_ms) {
        merge_fail(group, MERGE_EXPIRIES);
    }
    group->time_ms = others && group->time_ms > time_ms ? group->time_ms : time_ms;
    group->added = others;
    group->last_line = line;
    group->rows++;
}

/* Returns the first number of the row's part so far. */
static int64_t merge_count_units(struct import_merge *merge, const struct merge_row *item,
                                 const struct merge_numbers *numbers)
{
    uint64_t line = item->record->line;
    bool parts = merge_has_parts(item->row);
    struct merge_group *group =
        merge_group(merge, parts ? merge_part_key(item) : item->key);
    const struct merge_group replaced = merge->repeated == IMPORT_REPEATED_LAST
                                            ? *group
                                            : (struct merge_group){.rows = 0};
    enum merge_fault fault = group->rows > 0 && merge->repeated == IMPORT_REPEATED_REJECT
                                 ? MERGE_REPEATED
                                 : MERGE_FINE;
    merge_add(group, numbers, &replaced, line);
    int64_t units = group->units[0];
    if (item->lot != NULL) {
        const struct merge_numbers of_lot = merge_lot_numbers(item->lot);
        group = merge_group(merge, merge_lot_key(item));
        merge_add(group, &of_lot, &replaced, line);
        fault = group->fault != MERGE_FINE ? (enum merge_fault)group->fault : fault;
    }
    if (parts) {
        group = merge_group(merge, item->key);
        merge_add(group, numbers, &replaced, line);
    }
    merge_fail(group, fault);
    return units;
}

static void merge_count_kit(struct import_merge *merge, const struct merge_row *item)
{
    const struct souk_import_kit *kit = &item->record->record.kit;
    int64_t quantity = kit->parts[0].quantity;
    quantity =
        merge_count_units(merge, item, &(struct merge_numbers){.units = {&quantity}});
    merge->kits = merge->kits != NULL ? merge->kits : json_object();
    if (json_object_get(merge->kits, kit->sku_id) == NULL) {
        json_object_set_new(merge->kits, kit->sku_id, json_object());
    }
    output_number(json_object_get(merge->kits, kit->sku_id), kit->parts[0].sku_id,
                  quantity);
}

static void merge_compare(struct import_merge *merge, struct merge_group *group,
                          size_t field, struct row_pair value)
{
    struct merge_value *known = hash_table_add(
        &merge->values, sizeof *known, import_key(group->key + field, value.name));
    uint64_t hash = import_key(0, value.text);
    if (known->hash != 0 && known->hash != hash && group->fault == MERGE_FINE) {
        group->fault = MERGE_DIFFERENT;
        group->field = (uint8_t)field;
    }
    known->hash = hash;
}

/* Returns one spelling for equal prices, such as "2.5" in "eur" and "2.50" in "EUR". */
static const char *merge_value_of(const struct merge_row *item, const char *field,
                                  char amount[TEXT_MONEY_BYTES])
{
    const char *text = row_value(item->row, field);
    if (text == NULL || !schema_listed("price|currency", field)) {
        return text;
    }
    const struct souk_money *price = item->record->kind == SOUK_IMPORT_LIST_PRICE
                                         ? &item->record->record.list_price.price
                                         : &item->record->record.sku.price;
    if (strcmp(field, "currency") == 0) {
        return price->currency[0] != '\0' ? price->currency : text;
    }
    text_money_format(price, amount);
    return row_value(item->row, "currency") != NULL ? amount : text;
}

/* Rows may repeat a value, or give different fields. They may also differ in what only describes the record, as in a
 * catalogue with a row for each bin or supplier. */
static void merge_count_values(struct import_merge *merge, const struct merge_row *item)
{
    struct row *row = item->row;
    struct merge_group *group = merge_group(merge, item->key);
    group->first_line = group->rows++ == 0 ? item->record->line : group->first_line;
    group->last_line = item->record->line;
    /* Removing a price contradicts no other row; they apply in order. */
    if (merge->repeated == IMPORT_REPEATED_LAST ||
        (item->record->kind == SOUK_IMPORT_LIST_PRICE &&
         item->record->record.list_price.remove)) {
        return;
    }
    for (size_t i = 0; row->schema->fields[i].name != NULL; i++) {
        const char *field = row->schema->fields[i].name;
        if (row->values[i] == NULL ||
            schema_listed("attributes|brand|category|cost|cost_currency|gtins|aliases|"
                          "embedding|address|souk_persona|additional_categories|"
                          "attribute_lists|catalog_sale_price|catalog_sale_start|"
                          "catalog_sale_end",
                          field)) {
            continue;
        }
        char amount[TEXT_MONEY_BYTES];
        const char *text = merge_value_of(item, field, amount);
        /* A blank cell clears most fields. */
        if (text != NULL ||
            !schema_mentions(field, "name|state|type|_tracking|_consent|min_quantity")) {
            merge_compare(merge, group, i,
                          (struct row_pair){.name = field, .text = text});
        }
    }
    for (size_t i = 0; i < row->option_count; i++) {
        merge_compare(merge, group, SCHEMA_FIELDS_MAX, row->options[i]);
    }
}

/* Makes a stock row count as what it adds to the sum of its lot and status, since only that sum stops at 0. */
static void merge_net(struct import_merge *merge, const struct merge_row *item)
{
    struct souk_import_stock *stock = &item->record->record.stock;
    enum row_condition condition = item->row->condition;
    int64_t *units = condition == ROW_IN_TRANSIT ? &stock->incoming : &stock->on_hand;
    struct merge_sum *sum =
        hash_table_add(&merge->sums, sizeof *sum, merge_part_key(item));
    int64_t before = sum->units > 0 ? sum->units : 0;
    if (__builtin_add_overflow(sum->units, *units + item->below_zero, &sum->units)) {
        merge_fail(merge_group(merge, item->key), MERGE_OVERFLOW);
        return;
    }
    int64_t correction = (sum->units > 0 ? sum->units : 0) - before - *units;
    *units += correction;
    stock->damaged += condition == ROW_DAMAGED ? correction : 0;
    stock->quality_control += condition == ROW_QUARANTINED ? correction : 0;
    if (item->lot != NULL) {
        item->lot->on_hand = stock->on_hand;
        item->lot->damaged = stock->damaged;
        item->lot->quality_control = stock->quality_control;
        item->lot->incoming = stock->incoming;
    }
}

void import_merge_count(struct import_merge *merge, const struct merge_row *item)
{
    const struct merge_numbers numbers = merge_numbers(item->record);
    if (merge->repeated == IMPORT_REPEATED_SUM &&
        item->record->kind == SOUK_IMPORT_STOCK) {
        merge_net(merge, item);
    }
    if (numbers.units[0] != NULL) {
        (void)merge_count_units(merge, item, &numbers);
    } else if (import_is_kit_part(item->row)) {
        merge_count_kit(merge, item);
    } else {
        merge_count_values(merge, item);
    }
}

/* --- Settling --------------------------------------------------------------------------- */

static void merge_reject(const struct merge_group *group, struct row *row)
{
    const char *field = row->schema->fields[0].name;
    const char *location =
        strcmp(field, "location_id") != 0 ? row_value(row, "location_id") : NULL;
    char key[ROW_MESSAGE_BYTES / 2];
    (void)snprintf(key, sizeof key, "'%.64s%s%.64s'", row_value(row, field),
                   location != NULL ? "' at '" : "", location != NULL ? location : "");
    switch ((enum merge_fault)group->fault) {
    case MERGE_REPEATED:
        (void)row_bad(row, field,
                      "%s is in the file %" PRIu32
                      " times; keep one row%s, or pass --repeated sum or --repeated last",
                      key, group->rows, import_is_kit_part(row) ? " for each part" : "");
        break;
    case MERGE_DIFFERENT:
        (void)row_bad(row, field,
                      "%s is on %" PRIu32 " rows that differ in %s; keep one, give each "
                      "its own code, or pass --repeated last",
                      key, group->rows,
                      group->field < SCHEMA_FIELDS_MAX
                          ? row->schema->fields[group->field].name
                          : "options");
        break;
    case MERGE_OVERFLOW:
        (void)row_bad(row, field, "the rows of %s add up to more than 2^63 - 1", key);
        break;
    case MERGE_EXPIRIES:
        (void)row_bad(row, field, "%s has one lot with different expiries; correct them",
                      key);
        break;
    case MERGE_SPOILED:
        (void)row_bad(
            row, field,
            "another row of %s is rejected; correct it, and import them together", key);
        break;
    case MERGE_FINE:
        break;
    }
}

static void merge_take(const struct merge_group *group, struct merge_numbers numbers)
{
    for (size_t i = 0; i < MERGE_NUMBERS && numbers.units[i] != NULL; i++) {
        *numbers.units[i] = group->units[i];
    }
    if (numbers.time_ms != NULL) {
        *numbers.time_ms = group->time_ms;
    }
}

static void merge_take_parts(const struct import_merge *merge, struct arena *arena,
                             struct souk_import_kit *kit)
{
    json_t *all = json_object_get(merge->kits, kit->sku_id);
    struct souk_kit_part *parts =
        arena_alloc(arena, json_object_size(all) * sizeof *parts);
    kit->parts = parts;
    kit->part_count = 0;
    for (void *at = json_object_iter(all); at != NULL;
         at = json_object_iter_next(all, at)) {
        parts[kit->part_count++] = (struct souk_kit_part){
            json_object_iter_key(at), json_integer_value(json_object_iter_value(at))};
    }
}

bool import_merge_final(const struct import_merge *merge, uint64_t key,
                        struct souk_import_row *record)
{
    const struct merge_group *group = merge_find(merge, key);
    if (group == NULL || group->fault != MERGE_FINE || group->last_line != record->line) {
        return group == NULL;
    }
    merge_take(group, merge_numbers(record));
    if (record->kind == SOUK_IMPORT_STOCK) {
        struct souk_import_stock *stock = &record->record.stock;
        stock->set_damaged |= stock->damaged != 0;
        stock->set_quality_control |= stock->quality_control != 0;
        stock->set_incoming |= stock->incoming != 0;
    }
    return true;
}

bool import_merge_continues(const struct import_merge *merge,
                            const struct merge_row *item)
{
    const struct merge_group *group = merge_find(merge, item->key);
    return group != NULL && group->first_line != item->record->line &&
           merge->repeated != IMPORT_REPEATED_LAST;
}

bool import_merge_settle(const struct import_merge *merge, const struct merge_row *item)
{
    const struct merge_group *group = merge_find(merge, item->key);
    struct row *row = item->row;
    if (group == NULL) {
        return false;
    }
    merge_reject(group, row);
    if (row->bad || group->rows < 2) {
        return false;
    }
    const struct merge_group *lot =
        item->lot != NULL ? merge_find(merge, merge_lot_key(item)) : NULL;
    if (lot != NULL) {
        merge_take(lot, merge_lot_numbers(item->lot));
        item->lot->sku_id =
            lot->last_line == item->record->line ? item->lot->sku_id : NULL;
    }
    bool last = import_merge_final(merge, item->key, item->record);
    bool whole = merge_numbers(item->record).units[0] != NULL ||
                 import_is_kit_part(row) || item->record->kind == SOUK_IMPORT_LIST_PRICE;
    /* Other records write only some fields, so all of their rows are sent. */
    if (!last && whole) {
        row->skip = group->added ? IMPORT_SKIP_ADDED : "replaced by a later row";
    } else if (import_is_kit_part(row)) {
        merge_take_parts(merge, row->arena, &item->record->record.kit);
    } else if (group->added && item->record->kind == SOUK_IMPORT_DELIVERY) {
        row_warn(row, "the rows of a delivery are added, and all units are expected at "
                      "the latest of their times");
    }
    return group->added;
}

uint64_t import_merge_sent_line(const struct import_merge *merge, uint64_t key)
{
    const struct merge_group *group = merge_find(merge, key);
    return group != NULL && group->added ? group->last_line : 0;
}
