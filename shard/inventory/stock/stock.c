/* SPDX-License-Identifier: Apache-2.0 */
/* AdjustStock and SetStock. */
#include "shard/inventory/inventory_private.h"

bool stock_find(struct inventory *inventory, struct slice sku_id,
                struct slice location_id, struct stock_target *target,
                struct inventory_outcome *out)
{
    if (!state_owns(inventory, state_hash(inventory, sku_id))) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_SKU_ID);
        return false;
    }
    target->sku = state_sku_find(inventory, sku_id);
    if (target->sku == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_SKU_ID);
        return false;
    }
    if (target->sku->untracked) {
        outcome_refuse(out, STATUS_SKU_UNTRACKED,
                       target->sku->kit ? INVENTORY_FIELD_KIT : INVENTORY_FIELD_SKU_ID);
        return false;
    }
    target->location = state_location_find(inventory, location_id);
    if (target->location == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_LOCATION_ID);
        return false;
    }
    hold_expire_sku(inventory, target->sku);
    target->level = state_level_find(target->sku, location_id);
    return true;
}

void stock_view(const struct stock_target *target, struct arena *arena,
                struct inventory_level *out)
{
    if (target->level != NULL) {
        view_level(target->level, arena, out);
    } else {
        out->sku_id = arena_slice(arena, target->sku->node.id);
        out->location_id = arena_slice(arena, target->location->node.id);
    }
}

void stock_show(const struct stock_target *target, struct arena *arena,
                struct inventory_outcome *out)
{
    out->has_level = true;
    stock_view(target, arena, &out->level);
    if (target->level != NULL) {
        out->etag = target->level->etag;
    }
}

bool stock_etag_matches(const struct stock_target *target, uint64_t etag)
{
    return etag == 0 || (target->level != NULL && target->level->etag == etag);
}

void stock_level_make(struct inventory *inventory, struct stock_target *target)
{
    if (target->level == NULL) {
        target->level = state_level_add(inventory, target->sku, target->location);
        target->level->etag = state_etag_mint(inventory);
        target->level->update_ms = inventory->log_ms;
        state_changed(&inventory->dirty_levels, &target->level->dirty);
    }
}

static void stock_write(struct inventory *inventory, struct stock_target *target,
                        const int64_t buckets[STOCK_BUCKET_COUNT],
                        struct level_change change)
{
    if (change.reason == STOCK_REASON_UNSPECIFIED) {
        change.reason = STOCK_REASON_CORRECTION;
    }
    stock_level_make(inventory, target);
    level_write(inventory, target->level, buckets, &change);
    lots_expire_sku(inventory, target->sku);
}

/* A later value includes the change, but did not know its lot. */
static void stock_adjust_included(struct inventory *inventory,
                                  struct stock_target *target,
                                  const struct inventory_stock_adjust *command)
{
    struct inventory_outcome check = {.status = STATUS_OK};
    const bool named = inventory_trace_given(&command->trace);
    const bool presumed = command->bucket == STOCK_BUCKET_ON_HAND &&
                          (named || command->reason == STOCK_REASON_SALE) &&
                          lots_reconsider(inventory, target->level, command->trace,
                                          level_clip(-(wide)command->delta));
    int64_t included = lots_included_adjustment(inventory, target->level,
                                                command->occurred_ms, command->delta);
    if (command->bucket == STOCK_BUCKET_ON_HAND && included != 0 && (named || presumed) &&
        lots_check_adjust(inventory, target->sku, command, &check)) {
        stock_write(inventory, target, target->level->buckets,
                    (struct level_change){.reason = command->reason,
                                          .reference = command->reference,
                                          .occurred_ms = command->occurred_ms,
                                          .expire_ms = command->expire_ms,
                                          .trace = command->trace,
                                          .included = {included},
                                          .writes_off = included < 0});
    }
    const struct level_change arrival = {.reason = command->reason};
    if (command->bucket == STOCK_BUCKET_ON_HAND && !named &&
        lots_suspect_baseline(inventory, target->level, &arrival) > 0) {
        lots_quarantine(inventory, target->level, &arrival, 0, command->delta);
    }
}

void stock_adjust(struct inventory *inventory,
                  const struct inventory_stock_adjust *command, struct arena *arena,
                  struct inventory_outcome *out)
{
    int64_t buckets[STOCK_BUCKET_COUNT] = {0};
    struct stock_target target;
    wide after;
    if (!stock_find(inventory, command->sku_id, command->location_id, &target, out)) {
        return;
    }
    if (!stock_etag_matches(&target, command->etag)) {
        outcome_refuse(out, STATUS_ETAG_MISMATCH, INVENTORY_FIELD_ETAG);
        stock_show(&target, arena, out);
        return;
    }
    if (level_history_covers(inventory, target.level, command->bucket,
                             command->occurred_ms)) {
        out->superseded = true;
        stock_adjust_included(inventory, &target, command);
        stock_show(&target, arena, out);
        return;
    }
    if (!lots_check_adjust(inventory, target.sku, command, out)) {
        return;
    }
    if (target.level != NULL) {
        memcpy(buckets, target.level->buckets, sizeof buckets);
    }
    after = (wide)buckets[command->bucket] + command->delta;
    if (after < 0 && !state_takes_as_fact(inventory, command->occurred_ms)) {
        outcome_refuse(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_QUANTITY);
        out->shortages[0] = (struct inventory_shortage){
            .requested = level_clip(-(wide)command->delta),
            .available = buckets[command->bucket],
        };
        out->shortage_count = 1;
        return;
    }
    if (after > INT64_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_OVERFLOW, INVENTORY_FIELD_QUANTITY);
        return;
    }
    buckets[command->bucket] = (int64_t)after;
    stock_write(inventory, &target, buckets,
                (struct level_change){.reason = command->reason,
                                      .reference = command->reference,
                                      .occurred_ms = command->occurred_ms,
                                      .expire_ms = command->expire_ms,
                                      .trace = command->trace});
    stock_show(&target, arena, out);
}

/* Puts the command's values into `buckets`. False: all of them are superseded. A condition
 * shows that the caller has seen the present level, so its values count as of now. */
static bool stock_values(struct inventory *inventory, struct level_row *level,
                         const struct inventory_stock_set *command,
                         int64_t buckets[STOCK_BUCKET_COUNT])
{
    bool conditional = command->has_expected_on_hand || command->etag != 0;
    bool any = false;
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        int64_t value = command->buckets[i];
        if (command->mask & 1u << i &&
            (!state_level_2(inventory) ||
             level_date_value(inventory, level, (enum stock_bucket)i,
                              conditional ? 0 : command->occurred_ms, &value))) {
            buckets[i] = value;
            any = true;
        }
    }
    return any;
}

void stock_set(struct inventory *inventory, const struct inventory_stock_set *command,
               struct arena *arena, struct inventory_outcome *out)
{
    int64_t buckets[STOCK_BUCKET_COUNT] = {0};
    struct stock_target target;
    if (!stock_find(inventory, command->sku_id, command->location_id, &target, out)) {
        return;
    }
    if (target.level != NULL) {
        memcpy(buckets, target.level->buckets, sizeof buckets);
    }
    if (!stock_etag_matches(&target, command->etag)) {
        outcome_refuse(out, STATUS_ETAG_MISMATCH, INVENTORY_FIELD_ETAG);
        stock_show(&target, arena, out);
        return;
    }
    if (command->has_expected_on_hand &&
        command->expected_on_hand != buckets[STOCK_BUCKET_ON_HAND]) {
        outcome_refuse(out, STATUS_STOCK_COMPARE_FAILED, INVENTORY_FIELD_QUANTITY);
        stock_show(&target, arena, out);
        return;
    }
    struct lots_value value = {.lots = command->lots, .mask = command->mask};
    memcpy(value.buckets, command->buckets, sizeof value.buckets);
    if (value.lots.size > 0 && !lots_check_value(inventory, &target, &value, out)) {
        out->alias.identifier = arena_slice(arena, out->alias.identifier);
        return;
    }
    const struct level_change change = {
        .reason = command->reason != STOCK_REASON_UNSPECIFIED ? command->reason
                                                              : STOCK_REASON_CORRECTION,
        .reference = command->reference,
        .occurred_ms = command->occurred_ms,
        .values = command->mask};
    stock_level_make(inventory, &target);
    out->superseded = !stock_values(inventory, target.level, command, buckets);
    if (value.lots.size > 0) {
        lots_write_value(inventory, &target, &value, buckets, change);
    } else {
        lots_presume(inventory, target.level, buckets, &change);
        stock_write(inventory, &target, buckets, change);
    }
    stock_show(&target, arena, out);
}
