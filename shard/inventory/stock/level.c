/* SPDX-License-Identifier: Apache-2.0 */
/* The arithmetic of a level, and the only place where its buckets change. */
#include "shard/inventory/inventory_private.h"

int64_t level_clip(wide value)
{
    if (value > INT64_MAX) {
        return INT64_MAX;
    }
    return value < INT64_MIN ? INT64_MIN : (int64_t)value;
}

/* Positive if the level is nearer than the best so far, and negative if farther. A location without
 * coordinates is farther than all others. */
static int level_compare_distance(const struct level_source *source,
                                  const struct level_row *level)
{
    const struct location_row *here = level->location, *best = source->level->location;
    const bool here_known = geo_known(location_point(here)),
               best_known = geo_known(location_point(best));
    return here_known && best_known
               ? geo_compare(&source->near_vector, &best->vector, &here->vector)
               : here_known - best_known;
}

/* The earlier the level's location is in the list, the higher; 0 if it is not. */
static size_t level_preference(struct slice preferred, const struct level_row *level)
{
    while (preferred.size > 0) {
        if (slice_equal(inventory_serial_next(&preferred), level->location->node.id)) {
            return preferred.size + 1;
        }
    }
    return 0;
}

static int64_t level_piece_promise(const struct level_source *source,
                                   const struct level_row *level, wide room)
{
    const wide units = room < source->requested ? room : source->requested;
    return delivery_promise(level, source->channel, level->claim + units,
                            source->preorder_ms);
}

/* Positive if the routing ranks the level above the best so far, and negative if below. */
static int level_compare_routing(const struct level_source *source,
                                 const struct level_row *level, wide room)
{
    const int32_t priority = level->location->view->routing.priority;
    const int32_t best = source->level->location->view->routing.priority;
    if (priority != best) {
        return priority > best ? 1 : -1;
    }
    if (source->preorder_ms != 0) {
        const int64_t promise_ms = level_piece_promise(source, level, room);
        const int64_t best_ms = level_piece_promise(source, source->level, source->room);
        if (promise_ms != best_ms) {
            return delivery_sooner(promise_ms, best_ms) ? 1 : -1;
        }
    }
    return geo_known(source->near) ? level_compare_distance(source, level) : 0;
}

/* The same among levels that may supply only a part of the line. 0 leaves it to level_better. */
static int level_compare_partial(const struct level_source *source,
                                 const struct level_row *level, wide room)
{
    if (source->level == NULL || room <= 0 ||
        !state_level_4(level->location->inventory)) {
        return 0;
    }
    const int preferred =
        source->by_preference
            ? (level_preference(source->preferred, level) > 0) -
                  (level_preference(source->preferred, source->level) > 0)
            : 0;
    const bool tied = room == source->room && room < source->requested;
    return preferred == 0 && (source->by_routing || tied)
               ? level_compare_routing(source, level, room)
               : preferred;
}

static bool level_better(const struct level_source *source, const struct level_row *level,
                         wide room, wide stock)
{
    int rank = (room >= source->requested) + (stock >= source->requested);
    int had = (source->room >= source->requested) + (source->stock >= source->requested);
    if (source->level == NULL || rank == 0 || had == 0) {
        return room > source->room;
    }
    if (rank != had) {
        return rank > had;
    }
    size_t liked = rank == 2 ? level_preference(source->preferred, level) : 0;
    size_t liked_before =
        rank == 2 ? level_preference(source->preferred, source->level) : 0;
    if (liked != liked_before) {
        return liked > liked_before;
    }
    int32_t priority = level->location->view->routing.priority;
    int32_t priority_before = source->level->location->view->routing.priority;
    if (priority != priority_before) {
        return priority > priority_before;
    }
    if (rank == 1 && source->preorder_ms != 0) {
        int64_t promise_ms = delivery_promise(level, source->channel, source->requested,
                                              source->preorder_ms);
        int64_t before_ms = delivery_promise(source->level, source->channel,
                                             source->requested, source->preorder_ms);
        if (promise_ms != before_ms) {
            return delivery_sooner(promise_ms, before_ms);
        }
    }
    if (geo_known(source->near) && (rank == 2 || stock == source->stock)) {
        return level_compare_distance(source, level) > 0;
    }
    return stock != source->stock || rank == 2 ? stock > source->stock
                                               : room > source->room;
}

void level_source_offer(struct level_source *source, struct level_row *level, wide room,
                        wide stock)
{
    const int order = level_compare_partial(source, level, room);
    if (order != 0 ? order > 0 : level_better(source, level, room, stock)) {
        if (source->level == NULL && geo_known(source->near)) {
            source->near_vector = geo_vector_of(source->near);
        }
        source->level = level;
        source->room = room;
        source->stock = stock;
    }
}

wide level_sound(const int64_t buckets[STOCK_BUCKET_COUNT])
{
    return (wide)buckets[STOCK_BUCKET_ON_HAND] - buckets[STOCK_BUCKET_DAMAGED] -
           buckets[STOCK_BUCKET_QUALITY_CONTROL];
}

wide level_available(const int64_t buckets[STOCK_BUCKET_COUNT])
{
    return (wide)buckets[STOCK_BUCKET_ON_HAND] - buckets[STOCK_BUCKET_HELD] -
           buckets[STOCK_BUCKET_COMMITTED] - buckets[STOCK_BUCKET_DAMAGED] -
           buckets[STOCK_BUCKET_QUALITY_CONTROL] - buckets[STOCK_BUCKET_SAFETY_STOCK];
}

static wide level_backorder_supply(const struct level_row *level, struct slice channel,
                                   wide limit)
{
    wide stock = allot_available(level, channel);
    if (level->allotments == NULL || !level_rules_3(level)) {
        return stock + limit;
    }
    /* Units that are kept for another channel do not make room for more backorders. */
    wide free = level_free(level);
    wide more = limit - level_waiting(level) + (free < 0 ? free : 0);
    return stock > 0 ? stock + (more > 0 ? more : 0) : more;
}

wide level_supply(const struct level_row *level, struct slice channel,
                  bool allow_backorder)
{
    return allow_backorder
               ? level_backorder_supply(level, channel,
                                        level->buckets[STOCK_BUCKET_BACKORDER_LIMIT])
               : allot_available(level, channel);
}

wide level_preorder_supply(const struct level_row *level, struct slice channel,
                           int64_t now_ms)
{
    return level_backorder_supply(level, channel,
                                  level->buckets[STOCK_BUCKET_BACKORDER_LIMIT] +
                                      delivery_preorder_limit(level, channel, now_ms));
}

/*
 * A grant within this room cannot raise shortfall: held + committed + granted stays at or
 * below on_hand - damaged - quality_control - safety_stock (+ backorder_limit).
 */
wide level_room(const struct level_row *level, struct slice channel, bool allow_backorder)
{
    wide room = level_supply(level, channel, allow_backorder) - level->claim;
    return room > 0 ? room : 0;
}

/* The movement of a change of this level, but for what the level becomes. */
static struct inventory_movement level_movement(const struct inventory *inventory,
                                                const struct level_row *level,
                                                const struct level_change *change)
{
    const struct apply_context *apply = &inventory->apply;
    const struct sku_row *sku = level->sku;
    return (struct inventory_movement){
        .sku_id = sku->node.id,
        .location_id = level->location->node.id,
        .reason = change->reason,
        .reference = change->reference,
        .hold_id = change->hold_id,
        .request_high = apply->request_id.high,
        .request_low = apply->request_id.low,
        .log_ms = inventory->log_ms,
        .previous = sku->movement,
        .position = {inventory->options.shard_id, apply->position.index,
                     apply->movement_sub},
        .sequence = sku->movement_sequence + 1,
        .occurred_ms =
            state_level_2(inventory) && change->occurred_ms > 0 ? change->occurred_ms : 0,
        .trace = change->trace,
    };
}

void level_note(struct inventory *inventory, struct sku_row *sku,
                const struct inventory_movement *movement)
{
    ledger_append(inventory, movement);
    if (inventory->movement_count == 0 && state_level_4(inventory)) {
        /* This tells order searches that the ledger is indexed from its start. */
        ledger_index_add(inventory, order_index_term(inventory, NULL));
    }
    inventory->apply.movement_sub++;
    inventory->movement_count++;
    sku->movement = movement->position;
    sku->movement_sequence = movement->sequence;
}

static void level_record_lots(struct inventory *inventory, struct level_row *level,
                              struct level_row *to, struct inventory_movement *movement,
                              const struct level_change *change)
{
    if (level->sku->lots != SKU_LOTS_NONE) {
        lots_follow(inventory, level, to, movement, change);
    } else {
        level_note(inventory, level->sku, movement);
    }
}

static void level_record(struct inventory *inventory, struct level_row *level,
                         struct level_row *to, struct inventory_movement *movement,
                         const struct level_change *change, int64_t repaid)
{
    int64_t fall =
        level->buckets[STOCK_BUCKET_INCOMING] - movement->after[STOCK_BUCKET_INCOMING];
    bool unlisted = fall > 0 && change->packing_list.size == 0;
    if (!unlisted && repaid <= 0) {
        level_record_lots(inventory, level, to, movement, change);
        return;
    }
    struct level_change whole = *change;
    struct buffer taken = {0};
    whole.repaid = repaid > 0 ? repaid : 0;
    if (unlisted) {
        delivery_follow(inventory, level, fall, change, &taken);
        whole.packing_list = buffer_slice(&taken);
    }
    level_record_lots(inventory, level, to, movement, &whole);
    buffer_close(&taken);
}

/* Tells the level's backorders of a change that is about to happen. */
static void level_remember(struct inventory *inventory, struct level_row *level,
                           const int64_t buckets[STOCK_BUCKET_COUNT],
                           const struct level_change *change)
{
    wide lost = level_sound(level->buckets) - level_sound(buckets);
    if (lost > 0 && buckets[STOCK_BUCKET_COMMITTED] > 0 &&
        level_sound(buckets) < buckets[STOCK_BUCKET_COMMITTED] &&
        (change->reason == STOCK_REASON_SALE ||
         (change->reason == STOCK_REASON_FULFIL &&
          inventory->apply.cover != COVER_DATED)) &&
        rule_applies(inventory, RULE_SOLD_UNITS_BACKORDER)) {
        level_orders_get(level)->sold += lost;
        state_changed(&inventory->refills, &level->orders->refill);
    }
    if (level->orders == NULL || !state_level_2(inventory)) {
        return;
    }
    if (change->reason == STOCK_REASON_UNSHIP) { /* a later value may include the units */
        lost += buckets[STOCK_BUCKET_COMMITTED] - level->buckets[STOCK_BUCKET_COMMITTED];
    }
    backorder_level_changed(inventory, level,
                            change->reason == STOCK_REASON_FULFIL ? 0 : lost);
}

static void level_become(struct inventory *inventory, struct level_row *level,
                         const int64_t buckets[STOCK_BUCKET_COUNT],
                         const struct inventory_movement *movement)
{
    if (level->location->count != NULL &&
        buckets[STOCK_BUCKET_ON_HAND] != level->buckets[STOCK_BUCKET_ON_HAND]) {
        count_capture(inventory, level);
    }
    inventory->units_on_hand +=
        (wide)buckets[STOCK_BUCKET_ON_HAND] - level->buckets[STOCK_BUCKET_ON_HAND];
    memcpy(level->buckets, buckets, sizeof level->buckets);
    sku_index_level(inventory->index, level);
    level->movement = movement->position;
    level->movement_sequence = movement->sequence;
    level->etag = state_etag_mint(inventory);
    level->update_ms = inventory->log_ms;
    state_changed(&inventory->dirty_levels, &level->dirty);
}

static bool level_change_by_hold(const struct level_change *change)
{
    return order_id_given(change->hold_id) && !change->keeps_allotments;
}

void level_write(struct inventory *inventory, struct level_row *level,
                 const int64_t buckets[STOCK_BUCKET_COUNT],
                 const struct level_change *change)
{
    struct inventory_movement movement;
    ASSERT(inventory->apply.open);
    int64_t after[STOCK_BUCKET_COUNT];
    if (change->included[0] > 0 && !change->on_hand_stays) {
        buckets = memcpy(after, buckets, sizeof after);
        lots_unrestore(inventory, level, after, change->included[0]);
    }
    movement = level_movement(inventory, level, change);
    memcpy(movement.before, level->buckets, sizeof movement.before);
    memcpy(movement.after, buckets, sizeof movement.after);
    bool has_lots = level->sku->lots != SKU_LOTS_NONE;
    int64_t deficit = has_lots ? lots_deficit(level) : 0;
    const int64_t unnamed =
        has_lots ? lots_suspect_baseline(inventory, level, change) : -1;
    if (has_lots) {
        lots_widen(inventory, level, movement.after, change);
    }
    struct level_change renumbering;
    int64_t offset;
    /* A change of only the deficit is in the ledger too, with its reference and its lot. */
    if (!level_date_changes(inventory, level, movement.after, change, &offset) &&
        !change->always && change->included[0] == 0 &&
        memcmp(level->buckets, movement.after, sizeof level->buckets) == 0) {
        return;
    }
    if (has_lots && offset > 0) {
        renumbering = *change;
        renumbering.included[0] = lots_renumbered(inventory, level, change, offset);
        change = &renumbering;
    }
    level_record(inventory, level, NULL, &movement, change,
                 has_lots ? deficit - lots_deficit(level) : 0);
    if (level->allotments != NULL && level_change_by_hold(change)) {
        allot_follow(level, movement.after, change->channel);
    }
    level_remember(inventory, level, movement.after, change);
    level_become(inventory, level, movement.after, &movement);
    if (has_lots) {
        lots_follow_deficit(inventory, level, level, change, deficit);
    }
    if (unnamed >= 0) {
        lots_quarantine(inventory, level, change, unnamed,
                        movement.after[STOCK_BUCKET_ON_HAND] -
                            movement.before[STOCK_BUCKET_ON_HAND]);
    }
}

void level_write_pair(struct inventory *inventory, const struct level_target *from,
                      const struct level_target *to, const struct level_change *change)
{
    int64_t arrived[STOCK_BUCKET_COUNT];
    memcpy(arrived, to->buckets, sizeof arrived);
    if (change->included[1] > 0) {
        lots_unrestore(inventory, to->level, arrived, change->included[1]);
    }
    struct inventory_movement movement = level_movement(inventory, from->level, change);
    ASSERT(inventory->apply.open);
    ASSERT(from->level->sku == to->level->sku && from->level != to->level);
    memcpy(movement.before, from->level->buckets, sizeof movement.before);
    memcpy(movement.after, from->buckets, sizeof movement.after);
    movement.to.location_id = to->level->location->node.id;
    memcpy(movement.to.before, to->level->buckets, sizeof movement.to.before);
    memcpy(movement.to.after, arrived, sizeof movement.to.after);
    const int64_t deficits[] = {lots_deficit(from->level), lots_deficit(to->level)};
    int64_t offset;
    (void)level_date_changes(inventory, from->level, movement.after, change, &offset);
    (void)level_date_changes(inventory, to->level, movement.to.after, change, &offset);
    level_record(inventory, from->level, to->level, &movement, change,
                 deficits[1] - lots_deficit(to->level));
    level_remember(inventory, from->level, movement.after, change);
    level_remember(inventory, to->level, movement.to.after, change);
    level_become(inventory, from->level, movement.after, &movement);
    level_become(inventory, to->level, movement.to.after, &movement);
    lots_follow_deficit(inventory, from->level, to->level, change, deficits[0]);
    lots_follow_deficit(inventory, to->level, to->level, change, deficits[1]);
}

int64_t level_occurred_ms(const struct level_row *level, uint64_t source)
{
    for (uint32_t i = 0; level->stamps != NULL && i < level->stamps->count; i++) {
        if (level->stamps->stamps[i].source == source) {
            return level->stamps->stamps[i].occurred_ms;
        }
    }
    return 0;
}

/* The stamp of the source, or the place of a new one: when all are taken, of the oldest. */
static struct level_stamp *level_stamp_place(struct level_stamps *stamps, uint64_t source)
{
    struct level_stamp *oldest = &stamps->stamps[0];
    for (uint32_t i = 0; i < stamps->count; i++) {
        struct level_stamp *stamp = &stamps->stamps[i];
        if (stamp->source == source) {
            return stamp;
        }
        if (stamp->occurred_ms < oldest->occurred_ms) {
            oldest = stamp;
        }
    }
    return stamps->count < LEVEL_STAMPS_MAX ? &stamps->stamps[stamps->count++] : oldest;
}

void level_occurred(struct inventory *inventory, struct level_row *level, uint64_t source,
                    int64_t occurred_ms)
{
    struct level_stamp *stamp;
    if (level->stamps == NULL) {
        level->stamps = memory_zalloc(sizeof *level->stamps);
    }
    stamp = level_stamp_place(level->stamps, source);
    if (stamp->source != source) {
        *stamp = (struct level_stamp){.source = source};
    }
    if (occurred_ms > stamp->occurred_ms) {
        stamp->occurred_ms = occurred_ms;
        state_changed(&inventory->dirty_levels, &level->dirty);
    }
}
