/* SPDX-License-Identifier: Apache-2.0 */
/* SKUs. */
#include <stdlib.h>

#include "shard/base/attribute_name.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/sku_lists.h"
#include "shard/inventory/state/rows.h"

/* Takes from `from` the fields that the mask names. */
static void catalog_merge(struct inventory_sku *into, const struct inventory_sku *from,
                          uint32_t mask)
{
    /* List prices are merged by catalog_merge_lists. A tracking is written whenever it is given. */
    mask &= ~(uint32_t)(SKU_FIELD_PRICES | SKU_FIELD_TRACKING);
    mask |= from->tracking != SKU_TRACKING_UNSPECIFIED ? SKU_FIELD_TRACKING : 0;
    if (from->state == SKU_STATE_UNSPECIFIED) {
        mask &= ~(uint32_t)SKU_FIELD_STATE;
    }
    SKU_FIELDS(FIELD_MERGE, FIELD_MERGE_MANY)
}

static bool catalog_merges(const struct inventory_sku_upsert *command, struct slice name)
{
    for (uint32_t i = 0; i < command->merged_count; i++) {
        if (slice_equal(command->merged_names[i], name)) {
            return true;
        }
    }
    return false;
}

/* Gives `out` the stored attributes that the command does not name, then the written ones
 * that it does. False if they are too many. */
static bool catalog_merge_attributes(const struct inventory_sku_upsert *command,
                                     const struct inventory_sku *stored,
                                     struct arena *arena, struct inventory_sku *out)
{
    const struct inventory_sku *written = &command->sku;
    struct inventory_attribute *all = arena_alloc(
        arena, (stored->attribute_count + written->attribute_count + 1) * sizeof *all);
    uint32_t count = 0;
    ASSERT(all != NULL); /* the arena of apply has no limit */
    for (uint32_t i = 0; i < stored->attribute_count; i++) {
        if (!catalog_merges(command, stored->attributes[i].name)) {
            all[count++] = stored->attributes[i];
        }
    }
    for (uint32_t i = 0; i < written->attribute_count; i++) {
        if (catalog_merges(command, written->attributes[i].name)) {
            all[count++] = written->attributes[i];
        }
    }
    out->attributes = all;
    out->attribute_count = count;
    return count <= command->attributes_max && count <= INVENTORY_ATTRIBUTES_MAX;
}

static bool catalog_mask_misspelled(const struct inventory_sku_upsert *command,
                                    const struct inventory_sku *stored)
{
    const struct inventory_sku *skus[] = {stored, &command->sku};
    struct slice names[2 * INVENTORY_ATTRIBUTES_MAX];
    uint32_t count = 0;
    for (unsigned n = 0; n < 2; n++) {
        for (uint32_t i = 0; i < skus[n]->attribute_count && i < INVENTORY_ATTRIBUTES_MAX;
             i++) {
            names[count++] = skus[n]->attributes[i].name;
        }
    }
    return attribute_name_misspelled(command->merged_names, command->merged_count, names,
                                     count);
}

/* What is promised to somebody cannot be a mere draft. */
static bool catalog_state_allowed(struct inventory *inventory,
                                  const struct inventory_sku_upsert *command,
                                  uint32_t mask, struct sku_row *row,
                                  struct inventory_outcome *out)
{
    if (!command->keeps_promises || !(mask & SKU_FIELD_STATE) ||
        command->sku.state != SKU_STATE_DRAFT || row->state == SKU_STATE_DRAFT) {
        return true;
    }
    hold_expire_sku(inventory, row);
    for (uint32_t i = 0; i < row->level_count; i++) {
        if (row->levels[i]->buckets[STOCK_BUCKET_HELD] != 0 ||
            row->levels[i]->buckets[STOCK_BUCKET_COMMITTED] != 0) {
            outcome_refuse(out, STATUS_SKU_IN_USE, INVENTORY_FIELD_SKU_ID);
            return false;
        }
    }
    return true;
}

static bool catalog_level_in_use(const struct level_row *level)
{
    return level->buckets[STOCK_BUCKET_ON_HAND] != 0 ||
           level->buckets[STOCK_BUCKET_HELD] != 0 ||
           level->buckets[STOCK_BUCKET_COMMITTED] != 0 ||
           level->buckets[STOCK_BUCKET_DAMAGED] != 0 ||
           level->buckets[STOCK_BUCKET_QUALITY_CONTROL] != 0 ||
           level->buckets[STOCK_BUCKET_INCOMING] != 0;
}

static bool catalog_in_use(struct inventory *inventory, struct sku_row *row)
{
    bool in_use = false;
    hold_expire_sku(inventory, row);
    for (uint32_t i = 0; i < row->level_count; i++) {
        in_use = in_use || catalog_level_in_use(row->levels[i]);
    }
    return in_use || row->step_pins > 0;
}

/* What the quantities of a SKU mean cannot change while there are some. Naming the unit of a
 * SKU that had none changes no meaning. */
static bool catalog_meaning_kept(struct inventory *inventory, struct sku_row *row,
                                 const struct inventory_sku *stored,
                                 const struct inventory_sku *written, uint32_t mask,
                                 struct inventory_outcome *out)
{
    bool unit = (mask & SKU_FIELD_UNIT_EXPONENT &&
                 written->unit_exponent != stored->unit_exponent) ||
                (mask & SKU_FIELD_UNIT && stored->unit.size > 0 &&
                 !slice_equal(written->unit, stored->unit));
    bool tracking = written->tracking == SKU_TRACKING_UNTRACKED && !row->untracked;
    bool kit = mask & SKU_FIELD_KIT && written->kit.size > 0 && !row->untracked;
    if ((unit || tracking || kit) && state_level_2(inventory) &&
        catalog_in_use(inventory, row)) {
        outcome_refuse(out, STATUS_SKU_IN_USE,
                       unit  ? INVENTORY_FIELD_UNIT
                       : kit ? INVENTORY_FIELD_KIT
                             : INVENTORY_FIELD_TRACKING);
        return false;
    }
    return !(mask & SKU_FIELD_LOTS) ||
           lots_may_configure(inventory, row, written->lots, out);
}

/* Would the SKU have lots, but no stock of its own? */
static bool catalog_lots_misplaced(const struct inventory_sku *stored,
                                   const struct inventory_sku *written, uint32_t mask)
{
    struct inventory_sku merged = *stored;
    catalog_merge(&merged, written, mask);
    return merged.lots != SKU_LOTS_NONE &&
           (merged.tracking == SKU_TRACKING_UNTRACKED || merged.kit.size > 0);
}

static void catalog_sku_encode(struct inventory *inventory, struct sku_row *row,
                               const struct inventory_sku *sku)
{
    struct buffer document;
    buffer_init(&document);
    rows_sku_encode(&document, sku);
    inventory->row_bytes -= row->document_size;
    free(row->document);
    row->document = memory_copy(document.data, document.size);
    row->document_size = (uint32_t)document.size;
    inventory->row_bytes += row->document_size;
    buffer_close(&document);
}

/* Compares the stored forms, so that a catalogue that is sent again whole is cheap too. */
static bool catalog_only_repriced(const struct sku_row *row,
                                  const struct inventory_sku *before,
                                  struct inventory_sku after)
{
    struct buffer document = {0};
    if (row->document == NULL ||
        (after.release_ms > before->update_ms && after.release_ms <= after.update_ms)) {
        return false; /* new, or released since */
    }
    after.price = before->price;
    after.cost = before->cost;
    after.list_prices = before->list_prices;
    after.price_history = before->price_history;
    after.etag = before->etag;
    after.update_ms = before->update_ms;
    rows_sku_encode(&document, &after);
    const bool same =
        slice_equal(buffer_slice(&document), slice_of(row->document, row->document_size));
    buffer_close(&document);
    return same;
}

/* `before` may not borrow from the row. */
static void catalog_sku_store(struct inventory *inventory, struct sku_row *row,
                              const struct inventory_sku *before,
                              const struct inventory_sku *sku)
{
    const bool only_repriced = catalog_only_repriced(row, before, *sku);
    if (!only_repriced) {
        sku_index_forget(inventory->index, row);
    }
    catalog_sku_encode(inventory, row, sku);
    row->state = sku->state;
    row->kit = sku->kit.size > 0;
    row->untracked = sku->tracking == SKU_TRACKING_UNTRACKED || row->kit;
    row->etag = sku->etag;
    lots_configure(inventory, row, sku->lots);
    lots_set_shelf_life(inventory, row, sku->min_shelf_life_days);
    state_dirty(inventory, &inventory->dirty_skus, &row->dirty, row->document_size);
    if (only_repriced) {
        sku_index_reprice(inventory->index, row, before, sku);
    } else {
        sku_index_put(inventory->index, row, sku);
        state_tell_put(inventory, row, sku);
    }
}

/* The row of the id; refuses a foreign range and an id that shares its hash. */
static bool catalog_sku_place(const struct inventory *inventory, struct slice sku_id,
                              uint64_t hash, struct sku_row **out_row,
                              struct inventory_outcome *out)
{
    struct table_node *node;
    *out_row = NULL;
    if (!state_owns(inventory, hash)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_SKU_ID);
        return false;
    }
    node = table_find_hash(&inventory->skus, hash);
    if (node != NULL && !slice_equal(node->id, sku_id)) {
        outcome_refuse(out, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_SKU_ID);
        return false;
    }
    *out_row = node != NULL ? CONTAINER_OF(node, struct sku_row, node) : NULL;
    return true;
}

/* May it be written so? `row` is NULL for a new SKU. */
static bool catalog_sku_allowed(const struct inventory *inventory,
                                const struct inventory_sku_upsert *command,
                                const struct sku_row *row, struct arena *arena,
                                struct inventory_outcome *out)
{
    const struct alias_row *alias = alias_find(inventory, command->sku.sku_id);
    if (row == NULL && (command->etag != 0 || command->must_exist)) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_SKU_ID);
        return false;
    }
    if (row != NULL && command->etag != 0 && command->etag != row->etag) {
        outcome_refuse(out, STATUS_ETAG_MISMATCH, INVENTORY_FIELD_ETAG);
        return false;
    }
    if (command->taken.size != 0) {
        outcome_refuse(out, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_IDENTIFIER);
        return false;
    }
    if (row == NULL && alias != NULL &&
        !slice_equal(alias->sku_id, command->sku.sku_id)) {
        outcome_refuse(out, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_SKU_ID);
        return false;
    }
    return alias_claimable(inventory, command, arena, out);
}

static bool catalog_same_attributes(const struct inventory_sku *a,
                                    const struct inventory_sku *b)
{
    bool same = a->option_count == b->option_count;
    for (uint32_t i = 0; same && i < a->option_count; i++) {
        const struct inventory_attribute *x = &a->options[i], *y = &b->options[i];
        same = x->kind == y->kind && x->number == y->number &&
               slice_equal(x->name, y->name) && slice_equal(x->text, y->text);
    }
    return same;
}

static void catalog_sku_show(const struct inventory_sku *sku,
                             struct inventory_outcome *out)
{
    out->sku = *sku;
    out->has_sku = true;
    out->etag = sku->etag;
}

static uint32_t catalog_mask(const struct inventory_sku_upsert *command)
{
    return command->update_mask != 0 ? command->update_mask : SKU_FIELDS_ALL;
}

/* Combines the attributes and the list prices of the write with the stored ones. False: refused in `out`. */
static bool catalog_merge_lists(const struct inventory *inventory,
                                const struct inventory_sku_upsert *command,
                                struct inventory_sku *merged,
                                struct inventory_sku *written, struct arena *arena,
                                struct inventory_outcome *out)
{
    uint32_t mask = catalog_mask(command);
    if (catalog_lots_misplaced(merged, written, mask)) {
        outcome_refuse(out, STATUS_SKU_UNTRACKED, INVENTORY_FIELD_LOT_TRACKING);
    } else if (command->merged_count > 0 && state_level_3(inventory) &&
               !(mask & SKU_FIELD_EXACT_NAMES) &&
               catalog_mask_misspelled(command, merged)) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_UPDATE_MASK);
    } else if (command->merged_count > 0 &&
               !catalog_merge_attributes(command, merged, arena, written)) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_OTHER);
    } else if (!sku_lists_merge(merged, mask, arena, written)) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_ATTRIBUTE_LISTS);
    } else if (mask & (SKU_FIELD_PRICES | SKU_FIELD_PRICE_ENTRIES) &&
               !price_book_write(merged, written->list_prices,
                                 mask & SKU_FIELD_PRICES        ? PRICE_WRITE_ALL
                                 : mask & SKU_FIELD_SALE_AMOUNT ? PRICE_WRITE_SALE_AMOUNT
                                 : mask & SKU_FIELD_SALE        ? PRICE_WRITE_SALE
                                                                : PRICE_WRITE_ENTRIES,
                                 inventory->log_ms, arena)) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LIST_PRICES);
    } else {
        return true;
    }
    return false;
}

void catalog_sku_upsert(struct inventory *inventory,
                        const struct inventory_sku_upsert *command, struct arena *arena,
                        struct inventory_outcome *out)
{
    uint64_t hash = state_hash(inventory, command->sku.sku_id);
    uint32_t mask = catalog_mask(command);
    struct inventory_sku merged = {.state = SKU_STATE_ACTIVE};
    struct inventory_sku written = command->sku;
    struct sku_row *row;
    if (!catalog_sku_place(inventory, command->sku.sku_id, hash, &row, out) ||
        !catalog_sku_allowed(inventory, command, row, arena, out)) {
        return;
    }
    if (row != NULL) {
        out->status = view_sku(row, arena, &merged);
        if (out->status != STATUS_OK) {
            return;
        }
        if (command->if_absent &&
            (!slice_equal(merged.product_id, command->sku.product_id) ||
             !catalog_same_attributes(&merged, &command->sku))) {
            outcome_refuse(out, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_SKU_ID);
            return;
        }
        if (mask == SKU_FIELDS_NONE || command->if_absent) {
            catalog_sku_show(&merged, out);
            return;
        }
        if (!catalog_state_allowed(inventory, command, mask, row, out) ||
            !catalog_meaning_kept(inventory, row, &merged, &written, mask, out)) {
            return;
        }
    }
    const struct inventory_sku before = merged;
    if (!catalog_merge_lists(inventory, command, &merged, &written, arena, out)) {
        return;
    }
    if (row == NULL) {
        merged.create_ms = inventory->log_ms;
        row = state_sku_add(inventory, hash, command->sku.sku_id);
        out->created = true;
    }
    catalog_merge(&merged, &written, mask | SKU_FIELD_LISTS);
    if (state_level_3(inventory)) {
        price_book_remember(&merged, &before, inventory->log_ms, arena);
    }
    merged.etag = state_etag_mint(inventory);
    merged.update_ms = inventory->log_ms;
    catalog_sku_store(inventory, row, &before, &merged);
    alias_claim(inventory, command, arena);
    out->status = view_sku(row, arena, &merged);
    if (out->status == STATUS_OK) {
        catalog_sku_show(&merged, out);
    }
    out->etag = row->etag;
}

/* Nothing that is indexed changes. */
void catalog_price_sample(struct inventory *inventory,
                          const struct inventory_price_sample *command,
                          struct arena *arena, struct inventory_outcome *out)
{
    struct sku_row *row;
    struct inventory_sku sku;
    if (!catalog_sku_place(inventory, command->sku_id,
                           state_hash(inventory, command->sku_id), &row, out)) {
        return;
    }
    out->status = row != NULL ? view_sku(row, arena, &sku) : STATUS_NOT_FOUND;
    if (out->status == STATUS_OK && price_sample_differs(&sku, command->entries)) {
        price_sample_take(&sku, command->entries, inventory->log_ms, arena);
        catalog_sku_encode(inventory, row, &sku);
        state_dirty(inventory, &inventory->dirty_skus, &row->dirty, row->document_size);
    }
}

void catalog_price_strike(struct inventory *inventory,
                          const struct inventory_price_strike *command,
                          struct arena *arena, struct inventory_outcome *out)
{
    struct sku_row *row;
    struct inventory_sku sku;
    if (!catalog_sku_place(inventory, command->sku_id,
                           state_hash(inventory, command->sku_id), &row, out)) {
        return;
    }
    if (row == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_SKU_ID);
        return;
    }
    out->status = view_sku(row, arena, &sku);
    if (out->status != STATUS_OK) {
        return;
    }
    const struct inventory_sku before = sku;
    if (!price_book_strike(&sku, &command->price, command->at_ms, inventory->log_ms,
                           arena)) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_LIST_PRICES);
        return;
    }
    sku.etag = state_etag_mint(inventory);
    sku.update_ms = inventory->log_ms;
    catalog_sku_store(inventory, row, &before, &sku);
}

void catalog_sku_delete(struct inventory *inventory,
                        const struct inventory_sku_delete *command,
                        struct inventory_outcome *out)
{
    const struct level_change change = {.reason = STOCK_REASON_DELETE};
    const int64_t nothing[STOCK_BUCKET_COUNT] = {0};
    uint64_t hash = state_hash(inventory, command->sku_id);
    struct sku_row *row;
    if (!state_owns(inventory, hash)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_SKU_ID);
        return;
    }
    row = state_sku_find(inventory, command->sku_id);
    if (row == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_SKU_ID);
        return;
    }
    if (command->etag != 0 && command->etag != row->etag) {
        outcome_refuse(out, STATUS_ETAG_MISMATCH, INVENTORY_FIELD_ETAG);
        return;
    }
    if (catalog_in_use(inventory, row)) {
        outcome_refuse(out, STATUS_SKU_IN_USE, INVENTORY_FIELD_SKU_ID);
        return;
    }
    if (lots_have_blocks(inventory, row)) {
        outcome_refuse(out, STATUS_SKU_IN_USE, INVENTORY_FIELD_LOT_BLOCK);
        return;
    }
    lots_configure(inventory, row, SKU_LOTS_NONE);
    for (uint32_t i = 0; i < row->level_count; i++) {
        level_write(inventory, row->levels[i], nothing, &change);
        list_remove(&row->levels[i]->dirty);
        inventory->row_bytes -= sizeof *row->levels[i];
        inventory->level_count--;
    }
    flush_delete_sku(inventory, row);
    refusals_forget_sku(inventory, row->node.id);
    sku_index_remove(inventory->index, row);
    state_tell_remove(inventory, row);
    list_remove(&row->dirty);
    table_remove(&inventory->skus, &row->node);
    inventory->row_bytes -= sizeof *row + row->node.id.size + row->document_size;
    row->deleted = true;
    if (row->hold_refs == 0) {
        state_sku_free(inventory, row);
    }
}
