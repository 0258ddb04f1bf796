/* SPDX-License-Identifier: Apache-2.0 */
/* MoveStock: units of one SKU change their place or condition in one movement. */
#include "shard/inventory/inventory_private.h"

/* The sound units that nobody was promised: what may leave. */
static wide move_free(const int64_t buckets[STOCK_BUCKET_COUNT])
{
    return (wide)buckets[STOCK_BUCKET_ON_HAND] - buckets[STOCK_BUCKET_DAMAGED] -
           buckets[STOCK_BUCKET_QUALITY_CONTROL] - buckets[STOCK_BUCKET_HELD] -
           buckets[STOCK_BUCKET_COMMITTED];
}

static bool move_set_apart(enum stock_bucket bucket)
{
    return bucket == STOCK_BUCKET_DAMAGED || bucket == STOCK_BUCKET_QUALITY_CONTROL;
}

/* How many units the command may take from here. */
static int64_t move_room(const struct inventory_stock_move *command,
                         const int64_t buckets[STOCK_BUCKET_COUNT])
{
    bool stays = slice_equal(command->location_id, command->to_location_id) &&
                 command->to_bucket != STOCK_BUCKET_INCOMING;
    wide room = buckets[command->bucket];
    if (command->bucket == STOCK_BUCKET_ON_HAND) {
        room = move_free(buckets);
        if (stays) { /* into a bucket of those set apart: also what is promised */
            room += (wide)buckets[STOCK_BUCKET_HELD] + buckets[STOCK_BUCKET_COMMITTED];
        }
    } else if (move_set_apart(command->bucket) && !stays &&
               room > buckets[STOCK_BUCKET_ON_HAND]) {
        room = buckets[STOCK_BUCKET_ON_HAND];
    }
    return level_clip(room > 0 ? room : 0);
}

/* Adds to every bucket that counts units in this condition; false past an int64. */
static bool move_add(int64_t buckets[STOCK_BUCKET_COUNT], enum stock_bucket bucket,
                     int64_t quantity)
{
    wide there = (wide)buckets[bucket] + quantity;
    wide on_hand = (wide)buckets[STOCK_BUCKET_ON_HAND] + quantity;
    if (there > INT64_MAX || (move_set_apart(bucket) && on_hand > INT64_MAX)) {
        return false;
    }
    buckets[bucket] = (int64_t)there;
    if (move_set_apart(bucket)) {
        buckets[STOCK_BUCKET_ON_HAND] = (int64_t)on_hand;
    }
    return true;
}

/* Within one level units set apart stay on hand, so only the two conditions change. */
static bool move_within(int64_t buckets[STOCK_BUCKET_COUNT],
                        const struct inventory_stock_move *command)
{
    bool from_hand = command->bucket != STOCK_BUCKET_INCOMING;
    bool to_hand = command->to_bucket != STOCK_BUCKET_INCOMING;
    wide on_hand = (wide)buckets[STOCK_BUCKET_ON_HAND] +
                   (to_hand ? command->quantity : 0) -
                   (from_hand ? command->quantity : 0);
    if (command->bucket != STOCK_BUCKET_ON_HAND) {
        buckets[command->bucket] -= command->quantity;
    }
    if (command->to_bucket != STOCK_BUCKET_ON_HAND) {
        wide there = (wide)buckets[command->to_bucket] + command->quantity;
        if (there > INT64_MAX) {
            return false;
        }
        buckets[command->to_bucket] = (int64_t)there;
    }
    if (on_hand > INT64_MAX) {
        return false;
    }
    buckets[STOCK_BUCKET_ON_HAND] = (int64_t)on_hand;
    return true;
}

static bool move_find(struct inventory *inventory,
                      const struct inventory_stock_move *command,
                      struct stock_target *from, struct stock_target *to,
                      struct inventory_outcome *out)
{
    if (!stock_find(inventory, command->sku_id, command->location_id, from, out)) {
        return false;
    }
    if (!stock_find(inventory, command->sku_id, command->to_location_id, to, out)) {
        out->field = INVENTORY_FIELD_TO_LOCATION_ID;
        return false;
    }
    return true;
}

/* Units that are not there. */
static void move_refuse_short(const struct inventory_stock_move *command, int64_t room,
                              struct inventory_outcome *out)
{
    outcome_refuse(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_QUANTITY);
    out->shortages[0] =
        (struct inventory_shortage){.requested = command->quantity, .available = room};
    out->shortage_count = 1;
}

/* What both levels become; false when one of them cannot hold so much. */
static bool move_plan(const struct inventory_stock_move *command, bool same,
                      struct level_target *from, struct level_target *to)
{
    if (same) {
        return move_within(from->buckets, command);
    }
    from->buckets[command->bucket] -= command->quantity;
    if (move_set_apart(command->bucket)) {
        from->buckets[STOCK_BUCKET_ON_HAND] -= command->quantity;
    }
    return move_add(to->buckets, command->to_bucket, command->quantity);
}

/* A dated move leaves alone each bucket that was counted after it. Does the level change? */
static bool move_spare_counted(const struct inventory *inventory, int64_t occurred_ms,
                               const struct level_row *level,
                               int64_t buckets[STOCK_BUCKET_COUNT])
{
    for (unsigned i = 1; level != NULL && i < STOCK_BUCKET_HELD; i++) {
        if (level_history_covers(inventory, level, (enum stock_bucket)i, occurred_ms)) {
            buckets[i] = level->buckets[i];
        }
        if (buckets[i] < 0 && !state_takes_as_fact(inventory, occurred_ms)) {
            buckets[i] = 0;
        }
    }
    return level == NULL || memcmp(level->buckets, buckets, sizeof level->buckets) != 0;
}

static int64_t move_included(const struct inventory *inventory,
                             const struct inventory_stock_move *command,
                             const struct level_row *level,
                             const int64_t buckets[STOCK_BUCKET_COUNT])
{
    return level == NULL ? 0
                         : lots_included(inventory, level, command->occurred_ms,
                                         buckets[STOCK_BUCKET_ON_HAND] -
                                             level->buckets[STOCK_BUCKET_ON_HAND]);
}

/* What is turned back or sent on under a delivery's reference is that delivery's. False: refused in `out`. */
static bool move_fits_delivery(const struct inventory *inventory,
                               const struct inventory_stock_move *command,
                               const struct level_row *level,
                               struct inventory_outcome *out)
{
    if (command->bucket != STOCK_BUCKET_INCOMING ||
        slice_equal(command->location_id, command->to_location_id) ||
        state_takes_as_fact(inventory, command->occurred_ms)) {
        return true;
    }
    const struct delivery_row *row = delivery_find(inventory, level, command->reference);
    if (row == NULL || command->quantity <= delivery_open(row)) {
        return true;
    }
    outcome_refuse(out, STATUS_EXCEEDS_ORDER, INVENTORY_FIELD_DELIVERY_QUANTITY);
    out->shortages[out->shortage_count++] = (struct inventory_shortage){
        .requested = command->quantity, .available = delivery_open(row)};
    return false;
}

static void move_reconsider(struct inventory *inventory,
                            const struct inventory_stock_move *command,
                            struct level_row *level)
{
    if (!slice_equal(command->location_id, command->to_location_id) &&
        command->bucket != STOCK_BUCKET_INCOMING &&
        level_history_covers(inventory, level, STOCK_BUCKET_ON_HAND,
                             command->occurred_ms)) {
        (void)lots_reconsider(inventory, level, command->trace, command->quantity);
    }
}

void stock_move(struct inventory *inventory, const struct inventory_stock_move *command,
                struct arena *arena, struct inventory_outcome *out)
{
    struct stock_target source, target;
    struct level_target from = {.level = NULL}, to = {.level = NULL};
    struct level_change change = {.reason = command->reason,
                                  .reference = command->reference,
                                  .trace = command->trace,
                                  .expire_ms = command->expire_ms,
                                  .occurred_ms = command->occurred_ms,
                                  .to_bucket = command->to_bucket,
                                  .transfer = true};
    bool same = slice_equal(command->location_id, command->to_location_id);
    int64_t room;
    if (!move_find(inventory, command, &source, &target, out) ||
        !move_fits_delivery(inventory, command, source.level, out) ||
        !lots_check_move(inventory, source.sku, command, out)) {
        return;
    }
    move_reconsider(inventory, command, source.level);
    if (source.level != NULL) {
        memcpy(from.buckets, source.level->buckets, sizeof from.buckets);
    }
    if (target.level != NULL) {
        memcpy(to.buckets, target.level->buckets, sizeof to.buckets);
    }
    room = move_room(command, from.buckets);
    if (command->quantity > room &&
        !state_takes_as_fact(inventory, command->occurred_ms) &&
        !level_history_covers(inventory, source.level, command->bucket,
                              command->occurred_ms)) {
        move_refuse_short(command, room, out);
        return;
    }
    if (!move_plan(command, same, &from, &to)) {
        outcome_refuse(out, STATUS_QUANTITY_OVERFLOW, INVENTORY_FIELD_QUANTITY);
        return;
    }
    if (change.reason == STOCK_REASON_UNSPECIFIED) {
        change.reason = STOCK_REASON_MOVE;
    }
    change.included[0] = move_included(inventory, command, source.level, from.buckets);
    change.included[1] =
        same ? 0 : move_included(inventory, command, target.level, to.buckets);
    bool leaves =
        move_spare_counted(inventory, command->occurred_ms, source.level, from.buckets);
    bool arrives = !same && move_spare_counted(inventory, command->occurred_ms,
                                               target.level, to.buckets);
    out->superseded = !leaves && !arrives;
    stock_level_make(inventory, &source);
    from.level = source.level;
    if (same) {
        level_write(inventory, from.level, from.buckets, &change);
        lots_expire_sku(inventory, source.sku);
    } else {
        stock_level_make(inventory, &target);
        to.level = target.level;
        if (!out->superseded || change.included[0] != 0) {
            level_write_pair(inventory, &from, &to, &change);
            lots_expire_sku(inventory, source.sku);
        }
        out->has_level_to = true;
        stock_view(&target, arena, &out->level_to);
    }
    out->has_level = true;
    stock_view(&source, arena, &out->level);
    out->etag = source.level->etag;
}
