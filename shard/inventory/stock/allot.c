/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What of a level is kept for sales channels. Of each channel with an allotment:
 *
 *     allotted  = the units, or the share, rounded down, of all there was to sell since it
 *                 was set: what is available, and what holds have taken since
 *     left      = allotted - what holds through the channel have taken since, not below 0
 *     common    = available - what is left of all allotments, not below 0
 *     available(channel) = min(available, left + common)
 *
 * Every other channel, and a hold that names none, finds the common units. So a sale through
 * a channel takes from its allotment first, then from the common units, and nobody takes what
 * is left of another's. Release, expiry and cancelling give back what the hold took, to the
 * allotment first; commit and fulfil change nothing. What arrives is common, but for the
 * shares of it; what is lost is missing from the common units first. Setting an allotment
 * again starts it anew. One of a channel that the location does not serve keeps nothing.
 *
 * Allotments move no units, so they are not in the ledger. A backorder limit comes on top. From
 * feature level 3 on, a backorder takes nothing of another channel's allotment, and waits instead.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

static int64_t allot_add(int64_t sum, wide units)
{
    return sum + units > 0 ? level_clip(sum + units) : 0;
}

/* Below 0 if holds through the channel have taken common units too. */
static wide allot_rest(const struct level_row *level, const struct level_allotment *item,
                       wide available)
{
    wide allotted = item->units;
    if (!read_channel_served(level->location->view, item->channel)) {
        allotted = 0;
    } else if (item->share > 0) {
        wide whole = available + item->sold;
        allotted = whole > 0 ? whole * item->share / INVENTORY_SHARE_WHOLE : 0;
    }
    return allotted - item->taken;
}

static wide allot_left(const struct level_row *level, const struct level_allotment *item,
                       wide available)
{
    wide rest = allot_rest(level, item, available);
    return rest > 0 ? rest : 0;
}

static wide allot_least(wide a, wide b)
{
    return a < b ? a : b;
}

wide allot_available(const struct level_row *level, struct slice channel)
{
    const struct level_allotments *allotments = level->allotments;
    wide available = level_available(level->buckets), kept = 0, own = 0;
    for (uint32_t i = 0; allotments != NULL && i < allotments->count; i++) {
        wide left = allot_left(level, &allotments->items[i], available);
        kept += left;
        if (slice_equal(allotments->items[i].channel, channel)) {
            own = left;
        }
    }
    if (available > kept) {
        own += available - kept;
    } else if (own > 0 && level_waiting(level) > 0 && level_free(level) > 0 &&
               level_rules_3(level)) {
        return allot_least(own, level_free(level));
    }
    return kept > 0 && own < available ? own : available;
}

/* The units in stock that the allotment keeps: its backorders have not had theirs yet. */
static wide allot_claim(const struct level_row *level, const struct level_allotment *item)
{
    return allot_rest(level, item, level_available(level->buckets)) +
           allot_least(item->waiting, item->taken);
}

static wide allot_common(const struct level_row *level)
{
    wide common = level_free(level);
    for (uint32_t i = 0; level->allotments != NULL && i < level->allotments->count; i++) {
        wide claim = allot_claim(level, &level->allotments->items[i]);
        common -= claim > 0 ? claim : 0;
    }
    return common;
}

static struct level_allotment *allot_find(const struct level_row *level,
                                          struct slice channel)
{
    for (uint32_t i = 0; level->allotments != NULL && i < level->allotments->count; i++) {
        if (slice_equal(level->allotments->items[i].channel, channel)) {
            return &level->allotments->items[i];
        }
    }
    return NULL;
}

wide allot_balance_after(const struct level_row *level, struct slice channel,
                         wide arrived)
{
    const struct level_allotment *item = allot_find(level, channel);
    wide common = allot_common(level) + arrived;
    if (item == NULL) {
        return common;
    }
    wide own = allot_claim(level, item);
    wide balance = common > 0     ? common + (own > 0 ? own : 0)
                   : own > common ? own
                                  : common;
    return allot_least(balance, level_free(level) + arrived);
}

wide allot_balance(const struct level_row *level, struct slice channel)
{
    return allot_balance_after(level, channel, 0);
}

bool allot_any_spare(const struct level_row *level)
{
    bool any = allot_common(level) > 0;
    for (uint32_t i = 0;
         !any && level->allotments != NULL && i < level->allotments->count; i++) {
        const struct level_allotment *item = &level->allotments->items[i];
        any = item->waiting > 0 && allot_balance(level, item->channel) > 0;
    }
    return any;
}

void allot_wait(struct level_row *level, struct slice channel, wide units)
{
    struct level_allotment *item = allot_find(level, channel);
    if (item != NULL) {
        item->waiting = allot_add(item->waiting, units);
    }
}

bool allot_charge_waiting(struct level_row *level)
{
    bool changed = false;
    for (uint32_t i = 0; level->allotments != NULL && i < level->allotments->count; i++) {
        struct level_allotment *item = &level->allotments->items[i];
        if (item->waiting > item->taken) {
            item->sold = allot_add(item->sold, item->waiting - item->taken);
            item->taken = item->waiting;
            changed = true;
        }
    }
    return changed;
}

void allot_follow(struct level_row *level, const int64_t after[STOCK_BUCKET_COUNT],
                  struct slice channel)
{
    wide taken = level_available(level->buckets) - level_available(after);
    for (uint32_t i = 0; i < level->allotments->count; i++) {
        struct level_allotment *item = &level->allotments->items[i];
        item->sold = allot_add(item->sold, taken);
        if (slice_equal(item->channel, channel)) {
            item->taken = allot_add(item->taken, taken);
        }
    }
}

void allot_view(const struct level_row *level, struct arena *arena,
                struct inventory_level *out)
{
    const struct level_allotments *allotments = level->allotments;
    wide available = level_available(level->buckets);
    struct inventory_allotment *views;
    if (allotments == NULL) {
        return;
    }
    views = arena_zalloc(arena, allotments->count * sizeof *views);
    for (uint32_t i = 0; views != NULL && i < allotments->count; i++) {
        const struct level_allotment *item = &allotments->items[i];
        views[i] = (struct inventory_allotment){
            .channel = arena_slice(arena, item->channel),
            .units = item->units,
            .share = item->share,
            .taken = item->taken,
            .sold = item->sold,
            .left = level_clip(allot_left(level, item, available)),
            .available = level_clip(allot_available(level, item->channel)),
        };
    }
    out->allotments = views;
    out->allotment_count = views != NULL ? allotments->count : 0;
    out->common = level_clip(allot_available(level, slice_of(NULL, 0)));
}

/* --- Stored form: varint count; of each the channel, varint units, share, taken, sold ----- */

struct level_allotments *allot_new(const struct level_allotment *items, uint32_t count)
{
    struct level_allotments *out;
    size_t size = sizeof *out + count * sizeof *items;
    char *end;
    for (uint32_t i = 0; i < count; i++) {
        size += items[i].channel.size;
    }
    out = memory_zalloc(size);
    out->count = count;
    end = (char *)&out->items[count];
    for (uint32_t i = 0; i < count; i++) {
        out->items[i] = items[i];
        out->items[i].waiting = 0;
        out->items[i].channel = slice_of(end, items[i].channel.size);
        memcpy(end, items[i].channel.data, items[i].channel.size);
        end += items[i].channel.size;
    }
    return out;
}

/* --- The command -------------------------------------------------------------------------- */

struct allot_plan {
    struct level_allotment items[2 * INVENTORY_ALLOTMENTS_MAX];
    uint32_t count;
};

static void allot_plan_drop(struct allot_plan *plan, struct slice channel)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        if (!slice_equal(plan->items[i].channel, channel)) {
            plan->items[kept++] = plan->items[i];
        }
    }
    plan->count = kept;
}

static void allot_plan_add(struct allot_plan *plan,
                           const struct inventory_allotment *asked)
{
    uint32_t place = plan->count++;
    while (place > 0 &&
           slice_compare(plan->items[place - 1].channel, asked->channel) > 0) {
        plan->items[place] = plan->items[place - 1];
        place--;
    }
    plan->items[place] = (struct level_allotment){.channel = asked->channel,
                                                  .units = asked->units,
                                                  .share = asked->share,
                                                  .taken = asked->taken,
                                                  .sold = asked->sold};
}

/* False: refused. Channels that are not named keep theirs as it stands. */
static bool allot_plan_make(const struct inventory_stock_allot *command,
                            const struct stock_target *target, struct allot_plan *plan,
                            struct inventory_outcome *out)
{
    const struct level_allotments *before =
        target->level != NULL ? target->level->allotments : NULL;
    uint32_t shares = 0;
    plan->count = before != NULL ? before->count : 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        plan->items[i] = before->items[i];
    }
    for (uint32_t i = 0; i < command->allotment_count; i++) {
        const struct inventory_allotment *asked = &command->allotments[i];
        allot_plan_drop(plan, asked->channel);
        if (asked->units == 0 && asked->share == 0) {
            continue;
        }
        if (!read_channel_served(target->location->view, asked->channel)) {
            outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_CHANNEL);
            out->line = i;
            return false;
        }
        allot_plan_add(plan, asked);
    }
    for (uint32_t i = 0; i < plan->count; i++) {
        shares += plan->items[i].share;
    }
    if (shares > INVENTORY_SHARE_WHOLE || plan->count > INVENTORY_ALLOTMENTS_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_CHANNEL);
        return false;
    }
    return true;
}

void stock_allot(struct inventory *inventory, const struct inventory_stock_allot *command,
                 struct arena *arena, struct inventory_outcome *out)
{
    struct stock_target target;
    struct allot_plan plan;
    struct level_allotments *after;
    if (!stock_find(inventory, command->sku_id, command->location_id, &target, out)) {
        return;
    }
    if (!stock_etag_matches(&target, command->etag)) {
        outcome_refuse(out, STATUS_ETAG_MISMATCH, INVENTORY_FIELD_ETAG);
        stock_show(&target, arena, out);
        return;
    }
    if (!allot_plan_make(command, &target, &plan, out)) {
        return;
    }
    stock_level_make(inventory, &target);
    after = plan.count > 0 ? allot_new(plan.items, plan.count) : NULL;
    free(target.level->allotments); /* its channels were borrowed until here */
    target.level->allotments = after;
    backorder_allotments_changed(inventory, target.level);
    sku_index_level(inventory->index, target.level);
    target.level->etag = state_etag_mint(inventory);
    target.level->update_ms = inventory->log_ms;
    state_changed(&inventory->dirty_levels, &target.level->dirty);
    stock_show(&target, arena, out);
}
