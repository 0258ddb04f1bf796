/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the ledger into pages of the journal, and applies such pages to a restored shard. */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/journal.h"
#include "shard/inventory/state/rows.h"

enum {
    BUCKET_UNCHANGED = -1,
    JOURNAL_PAGE_BYTES = 256 << 10, /* a page ends after so many */
};

struct journaled_level {
    struct slice location_id;
    int64_t buckets[STOCK_BUCKET_HELD]; /* after the movement, or BUCKET_UNCHANGED */
    int64_t deltas[STOCK_BUCKET_HELD];
    struct slice history; /* of the level, if this is its last such movement */
};

struct journaled_movement {
    struct slice sku_id;
    struct journaled_level levels[2];
    uint32_t level_count;
    struct level_change change;
};

static void journaled_level_wire(struct wire *wire, struct journaled_level *level)
{
    wire_nonempty(wire, &level->location_id);
    for (unsigned i = 1; i < STOCK_BUCKET_HELD; i++) {
        wire_i64(wire, &level->buckets[i]);
        wire_require(wire, level->buckets[i] >= BUCKET_UNCHANGED);
    }
}

static void journaled_movement_wire(struct wire *wire,
                                    struct journaled_movement *movement)
{
    struct level_change *change = &movement->change;
    wire_nonempty(wire, &movement->sku_id);
    WIRE_ARRAY(wire, movement->levels, movement->level_count, journaled_level_wire);
    WIRE_BYTE(wire, change->reason);
    wire_slice(wire, &change->reference);
    hold_id_wire(wire, &change->hold_id);
    wire_quantity(wire, &change->occurred_ms);
    wire_slice(wire, &change->trace.lot);
    wire_slice(wire, &change->trace.serials);
    wire_quantity(wire, &change->expire_ms);
    for (uint32_t i = 0; i < movement->level_count && wire_has_tail(wire, true); i++) {
        WIRE_EACH(wire, movement->levels[i].deltas, STOCK_BUCKET_HELD, wire_i64);
        wire_slice(wire, &movement->levels[i].history);
    }
    const struct slice serials = change->trace.serials;
    wire_require(wire, movement->level_count > 0 && change->reason <= STOCK_REASON_LAST &&
                           !slice_equal(movement->levels[0].location_id,
                                        movement->levels[1].location_id) &&
                           (serials.size == 0 || serials.data[serials.size - 1] == 0));
}

static void journaled_source_wire(struct wire *wire, struct source_lane *lane)
{
    wire_hash(wire, &lane->id);
    wire_u64(wire, &lane->epoch);
    wire_u64(wire, &lane->last);
    wire_slice(wire, &lane->name);
    wire_slice(wire, &lane->warehouse);
}

/* --- Reading --------------------------------------------------------------------------------- */

/* The history has the level's deficits and the times of its counts, which the ledger lacks. */
static void journaled_add_level(const struct sku_row *sku,
                                struct journaled_movement *movement,
                                struct slice location_id, const int64_t *before,
                                const int64_t *after)
{
    const struct level_row *row =
        sku != NULL && location_id.size > 0 ? state_level_find(sku, location_id) : NULL;
    const enum stock_reason reason = movement->change.reason;
    struct journaled_level level = {.location_id = location_id};
    bool changed = false, current = row != NULL && row->history != NULL;
    for (unsigned i = 1; i < STOCK_BUCKET_HELD; i++) {
        level.buckets[i] = before[i] != after[i] ? after[i] : BUCKET_UNCHANGED;
        level.deltas[i] = after[i] - before[i];
        changed = changed || before[i] != after[i];
        current = current && row->buckets[i] == after[i];
    }
    if (current) {
        level.history = slice_of(row->history->bytes, row->history->size);
    }
    /* These may have changed only a deficit. */
    const bool owes = reason == STOCK_REASON_FULFIL
                          ? after[STOCK_BUCKET_ON_HAND] == 0
                          : reason < STOCK_REASON_HOLD || reason >= STOCK_REASON_MOVE;
    if (changed || (owes && row != NULL)) {
        movement->levels[movement->level_count++] = level;
    }
}

static void journal_tally_movement(const struct inventory_movement *movement,
                                   struct arena *arena, struct journal_change *change)
{
    const int64_t *before = movement->before, *after = movement->after;
    struct journal_tally tally = {.sku_hash = change->id.high};
    if (movement->reason == STOCK_REASON_FULFIL ||
        movement->reason == STOCK_REASON_UNSHIP) {
        tally.shipped = before[STOCK_BUCKET_COMMITTED] - after[STOCK_BUCKET_COMMITTED];
    } else {
        tally.returned = after[STOCK_BUCKET_ON_HAND] - before[STOCK_BUCKET_ON_HAND];
    }
    if (order_id_given(movement->hold_id) &&
        (tally.shipped != 0 || tally.returned != 0)) {
        change->other =
            (struct hash128){movement->hold_id.anchor, movement->hold_id.unique};
        change->number = (uint64_t)movement->log_ms;
        change->tallies = arena_copy(arena, &tally, sizeof tally);
        change->tally_count = 1;
    }
}

/* Returns the bytes that it adds. */
static size_t journal_add_movement(const struct inventory *inventory,
                                   const struct inventory_movement *from,
                                   struct arena *arena, struct journal_page *page)
{
    struct journaled_movement movement = {
        .sku_id = from->sku_id,
        .change = {
            .reason = from->reason,
            .reference = from->reference,
            .hold_id = from->hold_id,
            .occurred_ms = from->occurred_ms > 0 ? from->occurred_ms : from->log_ms,
            .trace = from->trace,
            .expire_ms = lots_expiry_of(inventory, from->sku_id, from->trace.lot)}};
    const struct sku_row *sku = state_sku_find(inventory, from->sku_id);
    journaled_add_level(sku, &movement, from->location_id, from->before, from->after);
    journaled_add_level(sku, &movement, from->to.location_id, from->to.before,
                        from->to.after);
    if (movement.level_count == 0) {
        return 0;
    }
    struct buffer body = {0};
    journaled_movement_wire(WIRE_WRITER(&body), &movement);
    page->sku_ids[page->sku_count++] = from->sku_id;
    struct journal_change *change = &page->changes[page->change_count++];
    *change = (struct journal_change){.kind = JOURNAL_MOVEMENT,
                                      .index = from->position.index,
                                      .sub = from->position.sub,
                                      .id.high = state_hash(inventory, from->sku_id),
                                      .body = arena_slice(arena, buffer_slice(&body))};
    buffer_close(&body);
    journal_tally_movement(from, arena, change);
    return change->body.size;
}

/* With these positions, updates that a warehouse sends again after a restore are duplicates. */
static void journal_add_sources(const struct inventory *inventory, struct arena *arena,
                                struct journal_page *page)
{
    const struct map *lanes = &inventory->sources.lanes;
    for (struct map_node *node = map_next(lanes, NULL); node != NULL;
         node = map_next(lanes, node)) {
        struct source_lane *lane = CONTAINER_OF(node, struct source_lane, node);
        struct buffer body = {0};
        if (lane->last > 0) {
            journaled_source_wire(WIRE_WRITER(&body), lane);
            page->changes[page->change_count++] =
                (struct journal_change){.kind = JOURNAL_SOURCE,
                                        .index = UINT64_MAX,
                                        .id.high = inventory->options.range.start,
                                        .body = arena_slice(arena, buffer_slice(&body))};
        }
        buffer_close(&body);
    }
}

enum status stock_journal_read(const struct inventory *inventory, struct arena *arena,
                               struct journal_page *page)
{
    const struct inventory_query query = {
        .from = {.index = page->next_index != 0 ? page->next_index : INVENTORY_FEED_END,
                 .sub = page->next_sub},
        .page_size = INVENTORY_PAGE_SIZE_MAX};
    struct inventory_answer feed = {0};
    TRY(read_feed(inventory, &query, arena, &feed));
    const size_t most = feed.movement_count + inventory->sources.lanes.count + 1;
    page->last_hash = inventory->options.range.end - 1;
    page->changes = arena_alloc(arena, most * sizeof *page->changes);
    page->sku_ids = arena_alloc(arena, most * sizeof *page->sku_ids);
    for (size_t i = 0, bytes = 0; i < feed.movement_count; i++) {
        if (bytes >= JOURNAL_PAGE_BYTES) {
            feed.next = feed.movements[i].position;
            break;
        }
        bytes += journal_add_movement(inventory, &feed.movements[i], arena, page);
    }
    page->next_index = feed.next.index;
    page->next_sub = feed.next.sub;
    if (feed.next.index == 0) {
        journal_add_sources(inventory, arena, page);
    }
    return STATUS_OK;
}

/* --- Replaying ------------------------------------------------------------------------------- */

struct slice stock_journal_sku(const struct journal_change *change)
{
    struct journaled_movement movement = {0};
    if (change->kind != JOURNAL_SOURCE) {
        journaled_movement_wire(WIRE_READER(change->body, NULL), &movement);
    }
    return movement.sku_id;
}

struct replayed_change {
    bool valid;
    struct journaled_movement movement;
    struct stock_target targets[2];
    struct source_lane source;
};

/* A movement proves how its SKU was tracked at the time, whatever the restored catalogue says. */
static void replay_track(struct inventory *inventory,
                         const struct journaled_movement *movement, struct arena *arena)
{
    const struct sku_row *sku = state_sku_find(inventory, movement->sku_id);
    const struct inventory_trace *trace = &movement->change.trace;
    const enum sku_lots lots = trace->serials.size > 0 ? SKU_LOTS_SERIALS
                               : trace->lot.size > 0   ? SKU_LOTS_LOTS
                                                       : SKU_LOTS_NONE;
    if (sku != NULL && (sku->untracked || sku->lots < lots)) {
        const struct inventory_sku_upsert upsert = {
            .sku = {.sku_id = movement->sku_id,
                    .tracking = SKU_TRACKING_TRACKED,
                    .lots = lots},
            .update_mask = SKU_FIELD_TRACKING | SKU_FIELD_KIT | SKU_FIELD_LOTS};
        struct inventory_outcome outcome = {.status = STATUS_OK};
        catalog_sku_upsert(inventory, &upsert, arena, &outcome);
    }
}

/* False: refused in `out`. */
static bool replay_prepare(struct inventory *inventory,
                           const struct journal_change *change,
                           struct replayed_change *replayed, struct arena *arena,
                           struct inventory_outcome *out)
{
    struct journaled_movement *movement = &replayed->movement;
    struct wire *wire = WIRE_READER(change->body, NULL);
    if (change->kind == JOURNAL_SOURCE) {
        journaled_source_wire(wire, &replayed->source);
    } else {
        journaled_movement_wire(wire, movement);
    }
    replayed->valid = wire_finish(wire) == STATUS_OK;
    if (!replayed->valid) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_OTHER);
    } else if (change->kind != JOURNAL_SOURCE) {
        replay_track(inventory, movement, arena);
    }
    for (uint32_t i = 0; replayed->valid && i < movement->level_count; i++) {
        replayed->valid =
            stock_find(inventory, movement->sku_id, movement->levels[i].location_id,
                       &replayed->targets[i], out);
    }
    return replayed->valid;
}

static void replay_source(struct inventory *inventory, const struct source_lane *source)
{
    struct source_lanes *lanes = &inventory->sources;
    struct source_lane *lane = source_lanes_find(lanes, source->id);
    lane = lane != NULL ? lane : source_lanes_add(lanes, source->id);
    if (lane->epoch < source->epoch) {
        source_lane_restart(lane, source->epoch);
        source_lane_describe(lanes, lane, source->name, source->warehouse, 0);
        lane->open_ms = inventory->log_ms;
    }
    if (lane->epoch == source->epoch && lane->delete_ms == 0 &&
        lane->last < source->last) {
        lane->last = source->last;
    }
    source_lane_mark(lanes, lane);
    inventory->dirty_bytes += SOURCE_LANE_BYTES_ABOUT;
}

/* The journal has the values that resulted, so neither a deficit nor a dated count applies to them again. */
static void replay_movement(struct inventory *inventory, struct replayed_change *replayed)
{
    const struct journaled_movement *movement = &replayed->movement;
    struct level_change change = movement->change;
    struct level_target writes[2] = {0};
    if ((change.reason == STOCK_REASON_BLOCK || change.reason == STOCK_REASON_UNBLOCK) &&
        change.trace.lot.size > 0 && replayed->targets[0].sku->lots != SKU_LOTS_NONE) {
        lots_set_block(inventory, replayed->targets[0].sku, change.trace.lot,
                       change.reference);
        return;
    }
    change.keeps_allotments = change.replayed = true;
    change.shipped_from = movement->levels[0].location_id;
    for (uint32_t side = 0; side < movement->level_count; side++) {
        struct stock_target *target = &replayed->targets[side];
        target->level = state_level_find(target->sku, movement->levels[side].location_id);
        stock_level_make(inventory, target);
        writes[side].level = target->level;
        memcpy(writes[side].buckets, target->level->buckets, sizeof writes[side].buckets);
        for (enum stock_bucket i = 1; i < STOCK_BUCKET_HELD; i++) {
            if (movement->levels[side].buckets[i] == BUCKET_UNCHANGED) {
                continue;
            }
            writes[side].buckets[i] = level_settle(inventory, target->level, i,
                                                   movement->levels[side].buckets[i]);
            if (level_history_covers(inventory, target->level, i, change.occurred_ms)) {
                change.occurred_ms = 0;
            }
        }
    }
    if (movement->level_count == 2) {
        level_write_pair(inventory, &writes[0], &writes[1], &change);
    } else {
        level_write(inventory, writes[0].level, writes[0].buckets, &change);
    }
    for (uint32_t side = 0; side < movement->level_count; side++) {
        level_history_replace(inventory, writes[side].level,
                              movement->levels[side].history);
    }
}

/* It is dated as the movement was, so a later count stays as it is. */
static void replay_reversal(struct inventory *inventory, struct replayed_change *replayed)
{
    const struct journaled_level *moved = replayed->movement.levels;
    struct level_change change = replayed->movement.change;
    struct level_row *level = replayed->targets[0].level;
    int64_t buckets[STOCK_BUCKET_COUNT];
    if (level == NULL) {
        return;
    }
    change.reason = change.reason == STOCK_REASON_FULFIL ? STOCK_REASON_UNSHIP
                                                         : STOCK_REASON_CORRECTION;
    change.keeps_allotments = true;
    change.shipped_from = moved->location_id;
    memcpy(buckets, level->buckets, sizeof buckets);
    for (unsigned i = 1; i < STOCK_BUCKET_HELD; i++) {
        buckets[i] = level_clip((wide)buckets[i] - moved->deltas[i]);
    }
    inventory->apply.cover = COVER_ANY_VALUE;
    level_write(inventory, level, buckets, &change);
    inventory->apply.cover = COVER_DATED;
}

void stock_replay(struct inventory *inventory,
                  const struct inventory_stock_replay *command, struct arena *arena,
                  struct inventory_outcome *out)
{
    struct journal_page page;
    if (journal_page_decode(command->page, arena, &page) != STATUS_OK) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_OTHER);
        return;
    }
    struct replayed_change *changes =
        arena_zalloc(arena, (page.change_count + 1) * sizeof *changes);
    for (uint32_t i = 0; i < page.change_count; i++) {
        struct inventory_outcome why = {.status = STATUS_OK};
        if (!replay_prepare(inventory, &page.changes[i], &changes[i], arena, &why) &&
            (!command->skips_failures || why.status == STATUS_EPOCH_CHANGED)) {
            outcome_refuse(out, why.status, why.field);
            out->line = i;
            return;
        }
    }
    for (uint32_t i = 0; i < page.change_count; i++) {
        if (changes[i].valid && page.changes[i].kind == JOURNAL_SOURCE) {
            replay_source(inventory, &changes[i].source);
        } else if (changes[i].valid && page.changes[i].kind == JOURNAL_REVERSAL) {
            replay_reversal(inventory, &changes[i]);
        } else if (changes[i].valid) {
            replay_movement(inventory, &changes[i]);
        }
    }
}
