/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Streams of warehouse systems: opening, updates, what is through. Exactly once per source
 * and sequence by the shard's lane of the source (source_lane.h); an update itself is an
 * adjustment or a setting as any other.
 */
#include "shard/base/identifier.h"
#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"
#include "shard/inventory/update_id.h"

enum {
    SOURCE_ITEM_BYTES = 1024, /* scratch of one item's outcome */
};

/* --- Opening -------------------------------------------------------------------------- */

/* At the home: the next incarnation, whoever was there before. */
static void source_open_home(struct inventory *inventory,
                             const struct inventory_source_open *command,
                             struct source_lane *lane, struct inventory_outcome *out)
{
    if (!state_owns(inventory, command->home_hash)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_NONE);
        return;
    }
    if (command->source.epoch > lane->epoch) {
        source_lane_restart(lane, command->source.epoch);
    }
    lane->home = true;
    lane->incarnation++;
}

/* A source that was last opened before level 3 has no name and no known owner yet. */
static bool source_is_foreign(const struct source_lane *lane, struct slice warehouse)
{
    return lane != NULL && warehouse.size > 0 && lane->name.size > 0 &&
           !slice_equal(lane->warehouse, warehouse);
}

/* False: refused in `out`. Changes nothing, so a sender that is refused disturbs no other. */
static bool source_may_open(const struct inventory *inventory,
                            const struct inventory_source_open *command,
                            const struct source_lane *lane, struct inventory_outcome *out)
{
    const struct inventory_source *source = &command->source;
    bool deleted = lane != NULL && lane->delete_ms != 0;
    bool resumes = lane != NULL && lane->epoch == source->epoch;
    struct slice warehouse =
        state_level_3(inventory) ? command->warehouse : slice_of(NULL, 0);
    if (source->incarnation == 0 && source_is_foreign(lane, warehouse)) {
        outcome_refuse(out, STATUS_PERMISSION_DENIED, INVENTORY_FIELD_OTHER);
    } else if (deleted && source->epoch <= lane->epoch) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_OTHER);
    } else if ((lane == NULL || deleted) &&
               source_lanes_count(&inventory->sources, warehouse) >=
                   command->sources_max) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_OTHER);
    } else if (lane != NULL &&
               (source->epoch < lane->epoch ||
                (source->incarnation != 0 && source->incarnation < lane->incarnation))) {
        outcome_refuse(out, STATUS_SOURCE_SUPERSEDED, INVENTORY_FIELD_OTHER);
        out->source.incarnation = lane->incarnation;
    } else if (inventory->heritage.restored && source->incarnation == 0 &&
               state_owns(inventory, command->home_hash) &&
               command->acked > (resumes ? source_lane_acknowledged(lane) : 0)) {
        outcome_refuse(out, STATUS_SEQUENCE_GAP, INVENTORY_FIELD_OTHER);
        out->source.through = resumes ? lane->through : 0;
    }
    return out->status == STATUS_OK;
}

void source_open(struct inventory *inventory, const struct inventory_source_open *command,
                 struct inventory_outcome *out)
{
    const struct inventory_source *source = &command->source;
    struct source_lane *lane = source_lanes_find(&inventory->sources, source->id);
    if (!source_may_open(inventory, command, lane, out)) {
        return;
    }
    if (lane == NULL) {
        lane = source_lanes_add(&inventory->sources, source->id);
        lane->epoch = source->epoch;
    }
    if (source->incarnation == 0) {
        source_open_home(inventory, command, lane, out);
    } else {
        if (source->epoch > lane->epoch) {
            source_lane_restart(lane, source->epoch);
        }
        lane->incarnation = source->incarnation;
    }
    if (state_level_3(inventory)) {
        source_lane_describe(
            &inventory->sources, lane, command->name,
            lane->warehouse.size > 0 ? lane->warehouse : command->warehouse, 0);
        lane->open_ms = inventory->log_ms;
    }
    out->source.restored = inventory->heritage.restored;
    out->source.incarnation = lane->incarnation;
    out->source.through = lane->through;
    out->source.mark = lane->mark;
    out->source.marked = lane->marked;
    out->source.last = lane->last;
    source_lane_mark(&inventory->sources, lane);
    inventory->dirty_bytes += SOURCE_LANE_BYTES_ABOUT;
}

/* The lane of the stream's own opening; NULL when another one has taken its place. */
static struct source_lane *source_current(struct inventory *inventory,
                                          const struct inventory_source *source,
                                          struct inventory_outcome *out)
{
    struct source_lane *lane = source_lanes_find(&inventory->sources, source->id);
    if (lane == NULL || lane->delete_ms != 0 || lane->epoch != source->epoch ||
        lane->incarnation != source->incarnation) {
        outcome_refuse(out, STATUS_SOURCE_SUPERSEDED, INVENTORY_FIELD_OTHER);
        out->source.incarnation = lane != NULL ? lane->incarnation : 0;
        return NULL;
    }
    return lane;
}

void source_through(struct inventory *inventory,
                    const struct inventory_source_through *command,
                    struct inventory_outcome *out)
{
    struct source_lane *lane;
    if (!state_owns(inventory, command->home_hash)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_NONE);
        return;
    }
    lane = source_current(inventory, &command->source, out);
    if (lane == NULL) {
        return;
    }
    if (command->through > lane->through ||
        (command->mark != 0 && command->through == lane->through)) {
        lane->through = command->through;
        source_lane_know(lane, command->mark, command->through);
        source_lane_forget(lane, lane->through);
        source_lane_mark(&inventory->sources, lane);
        inventory->dirty_bytes += SOURCE_LANE_BYTES_ABOUT;
    }
    if (inventory->heritage.restored && command->confirmed > lane->confirmed) {
        lane->confirmed = command->confirmed;
        source_lane_mark(&inventory->sources, lane);
        inventory->dirty_bytes += SOURCE_LANE_BYTES_ABOUT;
    }
    out->source.through = lane->through;
    out->source.last = lane->last;
}

void source_delete(struct inventory *inventory,
                   const struct inventory_source_delete *command, struct arena *arena,
                   struct inventory_outcome *out)
{
    struct source_lanes *lanes = &inventory->sources;
    struct source_lane *lane = source_lanes_find(lanes, command->id);
    (void)arena;
    if (lane == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_OTHER);
        return;
    }
    if (lane->delete_ms != 0) {
        return;
    }
    if (lanes->tombstone_count >= SOURCE_TOMBSTONES_MAX) {
        struct source_lane *oldest = source_lanes_oldest_tombstone(lanes);
        flush_delete_source(inventory, oldest);
        source_lanes_remove(lanes, oldest);
    }
    source_lane_restart(lane, lane->epoch);
    source_lane_describe(lanes, lane, slice_of(NULL, 0), slice_of(NULL, 0),
                         inventory->log_ms != 0 ? inventory->log_ms : 1);
    source_lane_mark(lanes, lane);
    inventory->dirty_bytes += SOURCE_LANE_BYTES_ABOUT;
}

const struct source_lanes *inventory_sources(const struct inventory *inventory)
{
    return &inventory->sources;
}

/* --- One item ------------------------------------------------------------------------- */

/* As an adjustment or a setting: what these refuse without looking at any state. */
static void source_command(const struct inventory_source_item *item,
                           struct inventory_command *out)
{
    if (!item->absolute) {
        *out =
            (struct inventory_command){.kind = INVENTORY_STOCK_ADJUST,
                                       .stock_adjust = {.sku_id = item->sku_id,
                                                        .location_id = item->location_id,
                                                        .bucket = item->bucket,
                                                        .delta = item->quantity,
                                                        .occurred_ms = item->occurred_ms,
                                                        .trace = item->trace,
                                                        .expire_ms = item->expire_ms,
                                                        .reason = item->reason,
                                                        .reference = item->reference}};
        return;
    }
    *out = (struct inventory_command){.kind = INVENTORY_STOCK_SET,
                                      .stock_set = {.sku_id = item->sku_id,
                                                    .occurred_ms = item->occurred_ms,
                                                    .location_id = item->location_id,
                                                    .reason = item->reason,
                                                    .reference = item->reference}};
    if (item->bucket > 0 && item->bucket < STOCK_BUCKET_COUNT) {
        out->stock_set.mask = 1u << item->bucket;
        out->stock_set.buckets[item->bucket] = item->quantity;
    }
}

static void source_make_sku(struct inventory *inventory,
                            const struct inventory_source_update *update,
                            const struct inventory_source_item *item, struct arena *arena,
                            struct inventory_outcome *out)
{
    const struct inventory_sku_upsert upsert = {
        .sku = {.sku_id = item->sku_id, .state = SKU_STATE_DRAFT},
        .update_mask = SKU_FIELD_STATE,
        .attributes_max = update->attributes_max,
    };
    *out = (struct inventory_outcome){.status = STATUS_OK};
    catalog_sku_upsert(inventory, &upsert, arena, out);
}

static void source_decide(struct inventory *inventory,
                          const struct inventory_command *command, struct arena *arena,
                          struct inventory_outcome *out)
{
    struct check_fault fault;
    *out = (struct inventory_outcome){.status = STATUS_OK};
    if (!check_command(command, inventory->apply.position.feature_level, &fault)) {
        outcome_refuse(out, fault.status, fault.field);
    } else if (command->kind == INVENTORY_STOCK_ADJUST) {
        stock_adjust(inventory, &command->stock_adjust, arena, out);
    } else {
        stock_set(inventory, &command->stock_set, arena, out);
    }
}

static struct level_row *source_level(const struct inventory *inventory,
                                      const struct inventory_source_item *item)
{
    const struct sku_row *sku = state_sku_find(inventory, item->sku_id);
    return sku != NULL ? state_level_find(sku, item->location_id) : NULL;
}

/* Whose times of a level an item is compared with: the source's, of this bucket. Those of on_hand
 * are found under the source alone, as all were once. */
static uint64_t source_clock(const struct inventory_source_update *update,
                             const struct inventory_source_item *item)
{
    uint64_t source = update->source.id.high;
    return update->by_bucket && item->bucket != STOCK_BUCKET_ON_HAND
               ? hash_mix(source ^ (uint64_t)item->bucket)
               : source;
}

/* Something that happened later is in the level: an absolute value from before is void. Only
 * feature level 1 writes these stamps; later changes are in the level's history. */
static bool source_late(const struct inventory *inventory, uint64_t source,
                        const struct inventory_source_item *item)
{
    const struct level_row *level;
    if (!item->absolute || item->occurred_ms == 0 || MUTANT(source_late_taken)) {
        return false;
    }
    level = source_level(inventory, item);
    return level != NULL && item->occurred_ms < level_occurred_ms(level, source);
}

/* May the SKU that an item names be made for it? Only where the item can then stand: what is
 * refused leaves nothing behind, and an undated decrease has nothing to take units from. */
static bool source_may_make(const struct inventory *inventory,
                            const struct inventory_source_update *update,
                            const struct inventory_source_item *item)
{
    return update->on_missing == INVENTORY_MISSING_CREATE &&
           (item->absolute || item->quantity >= 0 ||
            state_takes_as_fact(inventory, item->occurred_ms)) &&
           !(update->makes_no_gtin && inventory_id_is_short_gtin(item->sku_id)) &&
           state_location_find(inventory, item->location_id) != NULL;
}

static void source_item(struct inventory *inventory,
                        const struct inventory_source_update *update,
                        const struct inventory_source_item *item, struct arena *arena,
                        struct inventory_outcome *out)
{
    struct inventory_command command;
    uint64_t source = source_clock(update, item);
    source_command(item, &command);
    if (source_late(inventory, source, item)) {
        *out = (struct inventory_outcome){.status = STATUS_OK, .superseded = true};
        return;
    }
    source_decide(inventory, &command, arena, out);
    if (out->status == STATUS_NOT_FOUND && out->field == INVENTORY_FIELD_SKU_ID &&
        source_may_make(inventory, update, item)) {
        source_make_sku(inventory, update, item, arena, out);
        if (out->status == STATUS_OK) {
            source_decide(inventory, &command, arena, out);
        }
    }
    if (out->status == STATUS_OK && item->occurred_ms > 0 && !state_level_2(inventory)) {
        level_occurred(inventory, source_level(inventory, item), source,
                       item->occurred_ms);
    }
}

/* --- A batch -------------------------------------------------------------------------- */

struct source_apply {
    struct inventory *inventory;
    const struct inventory_source_update *update;
    struct source_lane *lane;
    struct inventory_source_failure *failures; /* room for one per item */
    struct inventory_outcome *out;
    struct arena scratch;
};

static void source_fail(struct source_apply *apply,
                        const struct inventory_source_failure *failure)
{
    apply->failures[apply->out->source.failure_count++] = *failure;
}

static void source_repeat(struct source_apply *apply, uint64_t sequence)
{
    const struct source_failure *before = source_lane_failure(apply->lane, sequence);
    apply->out->source.duplicates++;
    if (before != NULL) {
        source_fail(apply, &(struct inventory_source_failure){
                               .sequence = sequence,
                               .status = before->status,
                               .field = (enum inventory_field)before->field,
                               .repeated = true});
    }
}

/* False: nothing behind it is decided. */
static bool source_refused(struct source_apply *apply,
                           const struct inventory_source_item *item,
                           const struct inventory_outcome *outcome)
{
    struct inventory_source_failure failure = {
        .sequence = item->sequence,
        .status = outcome->status,
        .field = outcome->field,
        .requested = outcome->shortages[0].requested,
        .available = outcome->shortages[0].available};
    const struct source_failure kept = {.sequence = item->sequence,
                                        .status = outcome->status,
                                        .field = (uint8_t)outcome->field};
    if (outcome->status == STATUS_EPOCH_CHANGED) {
        outcome_refuse(apply->out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_SKU_ID);
        return false;
    }
    if (apply->update->stop) {
        source_fail(apply, &failure);
        apply->out->source.stopped = true;
        return false;
    }
    if (!source_lane_settle(apply->lane, item->sequence, &kept)) {
        outcome_refuse(apply->out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_OTHER);
        return false;
    }
    source_fail(apply, &failure);
    return true;
}

static bool source_missing(const struct source_apply *apply,
                           const struct inventory_outcome *outcome)
{
    return outcome->status == STATUS_NOT_FOUND &&
           outcome->field == INVENTORY_FIELD_SKU_ID &&
           apply->update->on_missing == INVENTORY_MISSING_SKIP;
}

/* False: nothing behind it is decided. */
static bool source_next(struct source_apply *apply,
                        const struct inventory_source_item *item)
{
    struct inventory_source_outcome *counts = &apply->out->source;
    struct inventory_outcome outcome;
    const struct update_id id = {
        item->update_id,
        item->update_id != 0 ? state_hash(apply->inventory, item->sku_id) : 0,
        item->location_id, item->group_id, item->group_size};
    if (update_id_known(apply->inventory, id)) {
        counts->duplicates++;
        return source_lane_settle(apply->lane, item->sequence, NULL);
    }
    apply->inventory->apply.request_id =
        inventory_source_request(&apply->update->source, item->sequence);
    source_item(apply->inventory, apply->update, item, &apply->scratch, &outcome);
    arena_reset(&apply->scratch);
    if (outcome.status != STATUS_OK && !source_missing(apply, &outcome)) {
        return source_refused(apply, item, &outcome);
    }
    if (outcome.status == STATUS_OK) {
        update_id_remember(apply->inventory, id);
    }
    counts->superseded += outcome.status == STATUS_OK && outcome.superseded;
    counts->skipped += outcome.status != STATUS_OK;
    counts->applied += outcome.status == STATUS_OK && !outcome.superseded;
    return source_lane_settle(apply->lane, item->sequence, NULL);
}

static void source_expect(const struct source_apply *apply, uint32_t first)
{
    uint64_t hashes[INVENTORY_EXPECT_MAX];
    size_t count = 0;
    for (; count < INVENTORY_EXPECT_MAX && first + count < apply->update->item_count;
         count++) {
        hashes[count] =
            state_hash(apply->inventory, apply->update->items[first + count].sku_id);
    }
    inventory_expect(apply->inventory, hashes, NULL, count);
}

static void source_items(struct source_apply *apply)
{
    const struct inventory_source_update *update = apply->update;
    uint64_t prev = update->prev;
    for (uint32_t i = 0; i < update->item_count; i++) {
        const struct inventory_source_item *item = &update->items[i];
        if (i % INVENTORY_EXPECT_MAX == 0) {
            source_expect(apply, i);
        }
        if (item->sequence <= apply->lane->last) {
            source_repeat(apply, item->sequence);
        } else if (prev > apply->lane->last && !MUTANT(lane_prev_ignored)) {
            outcome_refuse(apply->out, STATUS_SEQUENCE_GAP, INVENTORY_FIELD_OTHER);
            apply->out->expected_line = apply->lane->last;
            return;
        } else if (!source_next(apply, item)) {
            return;
        }
        prev = item->sequence;
    }
}

void source_update(struct inventory *inventory,
                   const struct inventory_source_update *command, struct arena *arena,
                   struct inventory_outcome *out)
{
    uint8_t scratch[SOURCE_ITEM_BYTES];
    struct source_apply apply = {.inventory = inventory, .update = command, .out = out};
    if (!key_range_covers(command->range, inventory->options.range)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_NONE);
        return;
    }
    apply.lane = source_current(inventory, &command->source, out);
    if (apply.lane == NULL) {
        return;
    }
    apply.failures = arena_alloc(arena, command->item_count * sizeof *apply.failures + 1);
    out->source.failures = apply.failures;
    arena_init(&apply.scratch, scratch, sizeof scratch, 0);
    source_items(&apply);
    arena_close(&apply.scratch);
    if (out->status == STATUS_OK && !out->source.stopped && command->item_count > 0) {
        source_lane_know(apply.lane, command->mark,
                         command->items[command->item_count - 1].sequence);
    }
    source_lane_forget(apply.lane, command->through);
    source_lane_mark(&inventory->sources, apply.lane);
    inventory->dirty_bytes += SOURCE_LANE_BYTES_ABOUT;
    out->source.last = apply.lane->last;
}

struct hash128 inventory_source_request(const struct inventory_source *source,
                                        uint64_t sequence)
{
    return (struct hash128){source->id.high ^ hash_mix(source->id.low ^ source->epoch),
                            sequence};
}

struct hash128 inventory_source_import(const struct inventory_source *source)
{
    uint8_t bytes[3 * sizeof(uint64_t)];
    store_le64(bytes, source->id.high);
    store_le64(bytes + 8, source->id.low);
    store_le64(bytes + 16, source->epoch);
    return hash128(slice_of(bytes, sizeof bytes), INVENTORY_CATALOG_SOURCE_SEED);
}
