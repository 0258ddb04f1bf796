/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/difference.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/core/field.h"
#include "client/cli/import/import_identity.h"
#include "client/cli/import/import_sale.h"
#include "client/lib/call_json.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    DIFFERENCE_BATCH = SOUK_BATCH_MAX,
    DIFFERENCE_EXAMPLES = 20,
    DIFFERENCE_SALE_BYTES = 256,
};

/* A record with its own copies of the texts that change.h reads. */
struct difference_item {
    struct souk_import_row record;
    char texts[3][SOUK_ID_BYTES_MAX + 1];
    const char *mask[3];
    char sale[DIFFERENCE_SALE_BYTES];
};

struct difference_batch {
    uint64_t offered;
    size_t count;
    struct difference_item items[DIFFERENCE_BATCH];
};

struct difference {
    struct cli *cli;
    const struct souk_call_options *options;
    const struct import_lots *lots;
    /* Zeros have a sample of their own, so that a thousand of them are found in a file of any size. */
    struct difference_batch zeros;
    struct difference_batch others;
    size_t per_call; /* records; lowered if a response is too large */
    double weight;   /* how many records each compared one stands for */
    FILE *undo;
    struct difference_counts counts;
    json_t *examples;
    size_t drastic_examples;
};

/* The stored level of a key, or NULL under the key of a missing SKU. */
struct difference_level {
    uint64_t key;
    const struct souk_stock_level *level;
};

struct difference *difference_new(struct cli *cli,
                                  const struct souk_call_options *options,
                                  const struct import_lots *lots)
{
    struct difference *difference = memory_zalloc(sizeof *difference);
    difference->cli = cli;
    difference->lots = lots;
    difference->options = options;
    difference->per_call = DIFFERENCE_BATCH;
    difference->examples = json_array();
    return difference;
}

void difference_free(struct difference *difference)
{
    if (difference != NULL) {
        json_decref(difference->examples);
        free(difference);
    }
}

static void difference_keep_text(const char **text, char copy[SOUK_ID_BYTES_MAX + 1])
{
    if (*text != NULL) {
        size_t size = strnlen(*text, SOUK_ID_BYTES_MAX);
        *text = memmove(copy, *text, size);
        copy[size] = '\0';
    }
}

static void difference_keep(struct difference_item *item, struct souk_import_row record)
{
    if (record.kind == SOUK_IMPORT_STOCK) {
        difference_keep_text(&record.record.stock.sku_id, item->texts[0]);
        difference_keep_text(&record.record.stock.location_id, item->texts[1]);
    } else if (record.kind == SOUK_IMPORT_LIST_PRICE) {
        difference_keep_text(&record.record.list_price.sku_id, item->texts[0]);
        difference_keep_text(&record.record.list_price.price_list, item->texts[1]);
        difference_keep_text(&record.record.list_price.competitor, item->texts[2]);
    } else {
        const char *sale = import_sale_entry(&record);
        const bool state = change_writes_state(&record);
        difference_keep_text(&record.record.sku.sku_id, item->texts[0]);
        record.update_mask_count = change_writes_price(&record);
        record.update_mask = item->mask;
        item->mask[0] = "price";
        if (state) {
            item->mask[record.update_mask_count++] = "state";
        }
        if (sale != NULL) {
            ASSERT(strlen(sale) < sizeof item->sale); /* an amount and two times */
            item->mask[record.update_mask_count++] =
                memmove(item->sale, sale, strlen(sale) + 1);
        }
    }
    item->record = record;
}

static void difference_note(struct difference *difference, struct change change)
{
    struct difference_counts *counts = &difference->counts;
    counts->records += difference->weight;
    counts->verdicts[change.verdict] += difference->weight;
    counts->zeroed += change.zeroed ? difference->weight : 0;
    counts->drastic += change.drastic ? difference->weight : 0;
    if (change.json != NULL && difference->undo != NULL) {
        char *line = json_dumps(change.json, JSON_COMPACT);
        (void)fprintf(difference->undo, "%s\n", line);
        free(line);
    }
    size_t place = change.drastic ? difference->drastic_examples++
                                  : json_array_size(difference->examples);
    if (change.json != NULL && change.verdict != CHANGE_UNKNOWN_SKU &&
        place < DIFFERENCE_EXAMPLES) {
        json_array_insert(difference->examples, place, change.json);
        json_array_remove(difference->examples, DIFFERENCE_EXAMPLES);
    }
    json_decref(change.json);
}

/* Lists one of the items' texts without repeats, and returns how many there are. */
static size_t difference_ids(const struct difference_item *items, size_t count,
                             size_t text, const char *out[DIFFERENCE_BATCH])
{
    struct hash_table seen = {0};
    size_t found = 0;
    for (size_t i = 0; i < count; i++) {
        hash_table_add(&seen, sizeof(uint64_t), import_key(0, items[i].texts[text]));
        if (seen.count > found) {
            out[found++] = items[i].texts[text];
        }
    }
    hash_table_close(&seen);
    return found;
}

static struct change difference_of_level(struct difference *difference,
                                         struct souk_import_row record,
                                         const struct souk_stock_level *level)
{
    const struct lot_plan *plan = import_lots_find(difference->lots, &record);
    const struct souk_import_stock given = record.record.stock;
    if (level != NULL && given.on_hand > 0 &&
        (plan == NULL || plan->stock.damaged > 0 || plan->stock.quality_control > 0 ||
         !plan->by_lot) &&
        ((!given.set_damaged && level->damaged > 0) ||
         (!given.set_quality_control && level->quality_control > 0))) {
        difference->counts.still_blocked += difference->weight;
    }
    record.record.stock = plan != NULL ? plan->stock : given;
    struct change change = change_of_level(&record, level);
    if (plan != NULL) {
        lot_plan_describe(plan, &record, level, &change);
        difference->counts.irreversible +=
            field_flag(change.json, "irreversible") ? difference->weight : 0;
    }
    return change;
}

static bool difference_compare_levels(struct difference *difference,
                                      const struct difference_item *items, size_t count)
{
    const char *skus[DIFFERENCE_BATCH];
    const char *locations[DIFFERENCE_BATCH];
    struct souk_stock_batch_get_request request = {
        .sku_ids = skus,
        .sku_id_count = difference_ids(items, count, 0, skus),
        .location_ids = locations,
        .location_id_count = difference_ids(items, count, 1, locations)};
    struct souk_stock_batch_get_reply *reply = NULL;
    struct cli *cli = difference->cli;
    if (souk_stock_batch_get(cli->client, &request, difference->options, &reply,
                             &cli->error) != SOUK_OK) {
        return false;
    }
    struct hash_table levels = {0};
    struct difference_level *entry;
    for (size_t i = 0; i < reply->level_count; i++) {
        const struct souk_stock_level *level = &reply->levels[i];
        entry =
            hash_table_add(&levels, sizeof *entry,
                           import_key(import_key(0, level->sku_id), level->location_id));
        entry->level = level;
    }
    for (size_t i = 0; i < reply->missing_count; i++) {
        hash_table_add(&levels, sizeof *entry, import_key(0, reply->missing_sku_ids[i]));
    }
    for (size_t i = 0; i < count; i++) {
        const struct souk_import_stock *stock = &items[i].record.record.stock;
        uint64_t sku = import_key(0, stock->sku_id);
        entry =
            hash_table_find(&levels, sizeof *entry, import_key(sku, stock->location_id));
        struct change change = difference_of_level(difference, items[i].record,
                                                   entry != NULL ? entry->level : NULL);
        if (hash_table_find(&levels, sizeof *entry, sku) != NULL) {
            change.verdict = CHANGE_UNKNOWN_SKU;
        }
        difference_note(difference, change);
    }
    hash_table_close(&levels);
    souk_reply_free(reply);
    return true;
}

/* Keeps only the prices and the state of a SKU, under its id. */
static json_t *difference_take_sku(void *skus, json_t *sku)
{
    json_t *prices = json_object();
    field_copy(prices, sku, "price");
    field_copy(prices, sku, "list_prices");
    field_copy(prices, sku, "state");
    json_object_set_new(skus, field_text(sku, "sku_id"), prices);
    return json_null();
}

static bool difference_compare_prices(struct difference *difference,
                                      const struct difference_item *items, size_t count)
{
    const char *ids[DIFFERENCE_BATCH];
    json_t *request = json_pack("{s:[]}", "sku_ids");
    for (size_t i = difference_ids(items, count, 0, ids); i-- > 0;) {
        json_array_append_new(json_object_get(request, "sku_ids"), json_string(ids[i]));
    }
    char *text = json_dumps(request, JSON_COMPACT);
    json_t *skus = json_object();
    const struct souk_json_request call = {.method = "CatalogService/BatchGetSkus",
                                           .json = text,
                                           .format =
                                               SOUK_JSON_PROTO_NAMES | SOUK_JSON_NUMBERS};
    struct call_json_tree reply = {
        .rows = &(struct message_json_rows){"skus", difference_take_sku, skus}};
    bool answered = call_json_tree(difference->cli->client, &call, difference->options,
                                   &reply, &difference->cli->error) == SOUK_OK;
    for (size_t i = 0; answered && i < count; i++) {
        difference_note(
            difference,
            change_of_price(&items[i].record,
                            json_object_get(skus, change_sku_id(&items[i].record)),
                            (int64_t)time(NULL) * 1000));
    }
    json_decref(reply.response);
    json_decref(skus);
    json_decref(request);
    free(text);
    return answered;
}

/* Compares the batch and empties it. */
static bool difference_compare(struct difference *difference,
                               struct difference_batch *batch)
{
    struct souk_error *error = &difference->cli->error;
    for (size_t done = 0; done < batch->count;) {
        const struct difference_item *items = &batch->items[done];
        size_t count = batch->count - done < difference->per_call ? batch->count - done
                                                                  : difference->per_call;
        if (items->record.kind == SOUK_IMPORT_STOCK
                ? difference_compare_levels(difference, items, count)
                : difference_compare_prices(difference, items, count)) {
            done += count;
        } else if (count > 1 && (error->code == SOUK_RESOURCE_EXHAUSTED ||
                                 error->code == SOUK_INVALID_ARGUMENT)) {
            difference->per_call = count / 2;
            souk_error_clear(error);
        } else {
            return false;
        }
    }
    batch->count = 0;
    return true;
}

/* Reservoir sampling, with a hash in place of random numbers so that a file always gets the same sample. */
void difference_sample(struct difference *difference,
                       const struct souk_import_row *record)
{
    struct difference_batch *batch =
        change_writes_zero(record) ? &difference->zeros : &difference->others;
    batch->offered++;
    uint64_t place = batch->count < DIFFERENCE_BATCH
                         ? batch->count++
                         : hash_mix(batch->offered) % batch->offered;
    if (place < DIFFERENCE_BATCH) {
        difference_keep(&batch->items[place], *record);
    }
}

static bool difference_estimate_batch(struct difference *difference,
                                      struct difference_batch *batch,
                                      const struct import_merge *merge)
{
    size_t drawn = batch->count;
    difference->weight = drawn > 0 ? (double)batch->offered / (double)drawn : 0;
    difference->counts.estimated |= batch->offered > drawn;
    batch->count = 0;
    for (size_t i = 0; i < drawn; i++) {
        struct souk_import_row *record = &batch->items[i].record;
        if (import_merge_final(merge, import_identity_key(record), record)) {
            difference_keep(&batch->items[batch->count++], *record);
        }
    }
    return difference_compare(difference, batch);
}

bool difference_estimate(struct difference *difference, const struct import_merge *merge)
{
    return difference_estimate_batch(difference, &difference->zeros, merge) &&
           difference_estimate_batch(difference, &difference->others, merge);
}

void difference_begin(struct difference *difference, FILE *undo)
{
    difference->others.count = 0;
    difference->weight = 1;
    difference->undo = undo;
}

bool difference_add(struct difference *difference, const struct souk_import_row *record)
{
    struct difference_batch *batch = &difference->others;
    difference_keep(&batch->items[batch->count++], *record);
    return batch->count < DIFFERENCE_BATCH || difference_compare(difference, batch);
}

bool difference_end(struct difference *difference)
{
    return difference_compare(difference, &difference->others);
}

/* --- Reports ---------------------------------------------------------------------------- */

const struct difference_counts *difference_counts(const struct difference *difference)
{
    return &difference->counts;
}

/* Returns a copy of a change's values with decimal amounts, or null. */
static json_t *difference_values(const json_t *change, const char *key)
{
    json_t *values = json_deep_copy(json_object_get(change, key));
    if (json_object_get(values, "price") != NULL) {
        field_format_money(values, "price");
    }
    if (json_object_get(values, "cost") != NULL) {
        field_format_money(values, "cost");
    }
    json_t *sale = json_array_get(json_object_get(values, "sale"), 0);
    if (sale != NULL) {
        const struct souk_money price = field_money(sale, "price");
        output_money(values, "sale_price", &price);
        output_text(values, "sale_start", field_text(sale, "start_time"));
        output_text(values, "sale_end", field_text(sale, "end_time"));
    }
    json_object_del(values, "sale");
    if (json_object_get(values, "state") != NULL) {
        json_object_set_new(values, "state", field_word(values, "state", "SKU_STATE_"));
    }
    return values != NULL ? values : json_null();
}

json_t *difference_json(const struct difference *difference)
{
    static const char *const keys[CHANGE_VERDICTS] = {"unchanged", "added", "changed",
                                                      "unknown_skus"};
    const struct difference_counts *counts = &difference->counts;
    json_t *json = json_pack("{s:b}", "estimated", counts->estimated);
    json_t *examples = json_array();
    for (size_t i = 0; i < CHANGE_VERDICTS; i++) {
        output_number(json, keys[i], llround(counts->verdicts[i]));
    }
    output_number(json, "drastic", llround(counts->drastic));
    output_number(json, "zeroed", llround(counts->zeroed));
    for (size_t i = 0; i < json_array_size(difference->examples); i++) {
        json_t *change = json_copy(json_array_get(difference->examples, i));
        json_object_set_new(change, "before", difference_values(change, "before"));
        json_object_set_new(change, "after", difference_values(change, "after"));
        json_array_append_new(examples, change);
    }
    json_object_set_new(json, "examples", examples);
    return json;
}

static void difference_print_values(const json_t *change, const char *key, FILE *out)
{
    json_t *values = difference_values(change, key);
    (void)fputs(json_is_null(values) ? " none" : "", out);
    for (void *at = json_object_iter(values); at != NULL;
         at = json_object_iter_next(values, at)) {
        const json_t *value = json_object_iter_value(at);
        if (json_is_string(value)) {
            (void)fprintf(out, " %s=%s", json_object_iter_key(at),
                          json_string_value(value));
        } else {
            (void)fprintf(out, " %s=%lld", json_object_iter_key(at),
                          json_integer_value(value));
        }
    }
    json_decref(values);
}

void difference_print(const struct difference *difference, FILE *out)
{
    const struct difference_counts *counts = &difference->counts;
    (void)fprintf(out,
                  "\ndifference from the store%s: %.0f changed, %.0f added, %.0f "
                  "unchanged, %.0f of unknown SKUs; %.0f drastic, %.0f of them to zero\n",
                  counts->estimated ? ", estimated" : "",
                  counts->verdicts[CHANGE_ALTERED], counts->verdicts[CHANGE_ADDED],
                  counts->verdicts[CHANGE_NONE], counts->verdicts[CHANGE_UNKNOWN_SKU],
                  counts->drastic, counts->zeroed);
    for (size_t i = 0; i < json_array_size(difference->examples); i++) {
        const json_t *change = json_array_get(difference->examples, i);
        const char *location = field_text(change, "location_id");
        (void)fprintf(
            out, "  line %lld: %s%s%s:", (long long)field_number(change, "line"),
            field_text(change, "sku_id"), location[0] != '\0' ? " at " : "", location);
        difference_print_values(change, "before", out);
        (void)fputs(" ->", out);
        difference_print_values(change, "after", out);
        const json_t *lots = json_object_get(change, "lots");
        for (size_t k = 0; k < json_array_size(lots); k++) {
            const json_t *lot = json_array_get(lots, k);
            (void)fprintf(out, "; lot '%s': %lld -> %lld sellable",
                          field_text(lot, "lot"), (long long)field_number(lot, "before"),
                          (long long)field_number(lot, "after"));
        }
        (void)fputc('\n', out);
    }
}
