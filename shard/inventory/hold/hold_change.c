/* SPDX-License-Identifier: Apache-2.0 */
/* What happens to a hold after it was made: by a caller, or by time. */
#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

/*
 * What each call answers in each state; OK where the state allows it or the call was done
 * before (then nothing happens and the answer is the same again).
 */
enum status hold_verdict(enum inventory_command_kind kind, enum hold_state state)
{
    switch (state) {
    case HOLD_STATE_HELD:
        return kind == INVENTORY_HOLD_FULFIL || kind == INVENTORY_HOLD_CANCEL
                   ? STATUS_HOLD_NOT_COMMITTED
                   : STATUS_OK;
    case HOLD_STATE_COMMITTED:
        return kind == INVENTORY_HOLD_EXTEND || kind == INVENTORY_HOLD_RELEASE
                   ? STATUS_HOLD_ALREADY_COMMITTED
                   : STATUS_OK;
    case HOLD_STATE_FULFILLED:
        return kind == INVENTORY_HOLD_FULFIL ? STATUS_OK : STATUS_HOLD_ALREADY_FULFILLED;
    case HOLD_STATE_RELEASED:
        return kind == INVENTORY_HOLD_RELEASE ? STATUS_OK : STATUS_HOLD_ALREADY_RELEASED;
    case HOLD_STATE_CANCELLED:
        return kind == INVENTORY_HOLD_CANCEL ? STATUS_OK : STATUS_HOLD_ALREADY_CANCELLED;
    case HOLD_STATE_EXPIRED:
        return STATUS_HOLD_EXPIRED;
    case HOLD_STATE_UNSPECIFIED:
    case HOLD_STATE_TENTATIVE:
    case HOLD_STATE_ABORTED:
        break;
    }
    return STATUS_INTERNAL;
}

enum status hold_verdict_held(const struct hold_row *hold)
{
    if (hold->state != HOLD_STATE_HELD) {
        return hold_verdict(INVENTORY_HOLD_EXTEND, state_hold_told(hold));
    }
    return hold_busy(hold) || hold->replacer != NULL ? STATUS_STOCK_CONTENDED : STATUS_OK;
}

/* The state that a call leads to; a hold already there has been there before. */
static enum hold_state hold_target(enum inventory_command_kind kind)
{
    if (kind == INVENTORY_HOLD_COMMIT) {
        return HOLD_STATE_COMMITTED;
    }
    if (kind == INVENTORY_HOLD_RELEASE) {
        return HOLD_STATE_RELEASED;
    }
    if (kind == INVENTORY_HOLD_FULFIL) {
        return HOLD_STATE_FULFILLED;
    }
    return kind == INVENTORY_HOLD_CANCEL ? HOLD_STATE_CANCELLED : HOLD_STATE_HELD;
}

/* Never below 0, whatever an old log or a planted fault has done to the bucket. */
static void hold_take(int64_t *bucket, int64_t quantity)
{
    *bucket = *bucket > quantity ? *bucket - quantity : 0;
}

void hold_move(struct inventory *inventory, const struct hold_moved *moved,
               enum stock_reason reason)
{
    const struct level_change change = {
        .reason = reason,
        .reference = moved->reference,
        .hold_id = moved->id,
        .channel = moved->channel,
        .keeps_allotments = moved->deducted || (moved->occurred_ms > 0 && !moved->fact),
        .occurred_ms = moved->occurred_ms,
        .trace = moved->trace,
    };
    int64_t quantity = moved->quantity;
    int64_t buckets[STOCK_BUCKET_COUNT];
    if (quantity == 0 || moved->level == NULL) {
        return;
    }
    memcpy(buckets, moved->level->buckets, sizeof buckets);
    if (reason == STOCK_REASON_HOLD) {
        buckets[STOCK_BUCKET_HELD] += quantity;
    } else if (reason == STOCK_REASON_COMMIT) {
        hold_take(&buckets[STOCK_BUCKET_HELD], quantity);
        buckets[STOCK_BUCKET_COMMITTED] =
            level_clip((wide)buckets[STOCK_BUCKET_COMMITTED] + quantity - moved->back);
    } else if (reason == STOCK_REASON_FULFIL) {
        hold_take(&buckets[STOCK_BUCKET_COMMITTED], quantity);
        level_ship(inventory, buckets, moved->deducted ? 0 : quantity,
                   moved->occurred_ms);
    } else if (reason == STOCK_REASON_CANCEL) {
        hold_take(&buckets[STOCK_BUCKET_COMMITTED], quantity);
    } else {
        bool twice = MUTANT(hold_freed_twice) && reason == STOCK_REASON_RELEASE;
        hold_take(&buckets[STOCK_BUCKET_HELD], twice ? 2 * quantity : quantity);
    }
    level_write(inventory, moved->level, buckets, &change);
    if (state_level_2(inventory)) {
        backorder_follow(inventory, moved, reason);
    }
}

void hold_dirty(struct inventory *inventory, struct hold_row *hold)
{
    list_remove(&hold->dirty); /* it may be deferred */
    state_changed(&inventory->dirty_holds, &hold->dirty);
    if (hold->sale != NULL) {
        state_changed(&inventory->sales.changed, &hold->sale->changed);
    }
}

static void hold_move_lines(struct inventory *inventory, struct hold_row *hold,
                            enum stock_reason reason)
{
    if (hold->home != NULL && hold->home->own_fulfilled) {
        return; /* they have left */
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        if (line->level != NULL && line->granted > 0 && !line->remote) {
            const struct hold_moved moved =
                hold_line_moved(hold, i, hold_line_taken(hold, i));
            hold_move(inventory, &moved,
                      line->back == line->granted ? STOCK_REASON_RELEASE : reason);
        }
    }
}

/* Of the states that a hold turns to. */
static enum inventory_hold_event_kind hold_event_of(enum hold_state state)
{
    static const enum inventory_hold_event_kind kinds[] = {
        [HOLD_STATE_HELD] = HOLD_EVENT_CREATED,
        [HOLD_STATE_COMMITTED] = HOLD_EVENT_COMMITTED,
        [HOLD_STATE_FULFILLED] = HOLD_EVENT_FULFILLED,
        [HOLD_STATE_RELEASED] = HOLD_EVENT_RELEASED,
        [HOLD_STATE_EXPIRED] = HOLD_EVENT_EXPIRED,
        [HOLD_STATE_CANCELLED] = HOLD_EVENT_CANCELLED,
    };
    return kinds[state];
}

void hold_turn(struct inventory *inventory, struct hold_row *hold, enum hold_phase to,
               enum stock_reason reason)
{
    const enum hold_state before = hold->state;
    hold_replace_refuse(inventory, hold);
    if (before == HOLD_STATE_HELD || before == HOLD_STATE_TENTATIVE) {
        state_hold_undue(inventory, hold);
    }
    hold_transition(inventory, hold, to);
    hold_move_lines(inventory, hold, reason);
    if (to == HOLD_PHASE_COMMITTED) {
        hold_details_note_prices(inventory, hold, 0);
    } else if (hold->state == HOLD_STATE_CANCELLED && state_level_4(inventory)) {
        kit_follow(hold, true); /* a kit of which a part has shipped stays sold */
    }
    /* Watchers hear of an undecided hold only if it succeeds. */
    if (before == HOLD_STATE_TENTATIVE ? to == HOLD_PHASE_COMMITTED
                                       : hold->state != before) {
        hold_tell(inventory, hold, hold_event_of(hold->state));
    }
    if (hold->home != NULL) {
        hold_home_changed(inventory, hold);
    }
    hold_dirty(inventory, hold);
}

/* --- Time ------------------------------------------------------------------------------------ */

static bool hold_due(const struct inventory *inventory, const struct hold_row *hold)
{
    return hold->due.place != 0 && hold->due_ms <= inventory->log_ms &&
           !MUTANT(no_expiry);
}

static void hold_expire(struct inventory *inventory, struct hold_row *hold)
{
    struct hash128 request_id = inventory->apply.request_id;
    inventory->apply.request_id = (struct hash128){0, 0}; /* the shard's own doing */
    if (hold->step != NULL) {
        order_step_overdue(inventory, hold);
    } else if (hold->state == HOLD_STATE_TENTATIVE) {
        hold_home_overdue(inventory, hold);
    } else {
        hold_turn(inventory, hold, HOLD_PHASE_EXPIRED, STOCK_REASON_EXPIRE);
        inventory->holds_expired++;
    }
    backorder_fill(inventory); /* before the present command can take the units */
    inventory->apply.request_id = request_id;
}

/* The shard's own first hold lies near, that of the SKU seldom does. */
static bool hold_any_due(const struct inventory *inventory)
{
    const struct heap_node *first = heap_peek(&inventory->due);
    return first != NULL &&
           CONTAINER_OF(first, const struct hold_row, due)->due_ms <= inventory->log_ms;
}

void hold_expire_sku(struct inventory *inventory, struct sku_row *sku)
{
    if (sku->lots != SKU_LOTS_NONE) {
        lots_expire_sku(inventory, sku);
    }
    while (sku->due != NULL && hold_any_due(inventory)) {
        struct hold_row *hold =
            CONTAINER_OF(heap_peek(&sku->due->lines), struct hold_line_row, due)->hold;
        if (!hold_due(inventory, hold)) {
            return;
        }
        hold_expire(inventory, hold);
    }
}

void hold_expire_due(struct inventory *inventory, uint32_t count_max)
{
    struct heap_node *node;
    while (count_max-- > 0 && (node = heap_peek(&inventory->due)) != NULL) {
        struct hold_row *hold = CONTAINER_OF(node, struct hold_row, due);
        if (!hold_due(inventory, hold)) {
            return;
        }
        hold_expire(inventory, hold);
    }
}

void hold_expire_named(struct inventory *inventory, struct inventory_hold_id id)
{
    struct hold_row *hold = state_hold_find(inventory, id);
    if (hold != NULL && hold_due(inventory, hold)) {
        hold_expire(inventory, hold);
    }
}

/* --- Partial commits --------------------------------------------------------------------------- */

/* Deals what is sold of a SKU out to its lines, in order. False: it is no part of the hold,
 * or there is less of it. */
bool hold_sell(const struct inventory *inventory, struct hold_row *hold,
               const struct inventory_hold_line *sold, uint32_t place,
               struct inventory_outcome *out)
{
    uint64_t hash = state_hash(inventory, sold->sku_id);
    int64_t left = sold->quantity;
    bool known = false;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        int64_t taken;
        if (line->sku->node.hash != hash || line->kit_role >= KIT_ROLE_PART ||
            (sold->location_id.size != 0 && line->kit_role == KIT_ROLE_NONE &&
             !slice_equal(sold->location_id, hold_line_location(line)))) {
            continue;
        }
        taken = left < line->back ? left : line->back;
        line->back -= taken;
        left -= taken;
        known = true;
        if (line->kit_role == KIT_ROLE_KIT) {
            kit_sell(hold, i, taken);
        }
    }
    if (!known) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_SKU_ID);
    } else if (left > 0) {
        outcome_refuse(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_QUANTITY);
        out->shortages[0] =
            (struct inventory_shortage){.line = place,
                                        .requested = sold->quantity,
                                        .available = sold->quantity - left};
        out->shortage_count = 1;
    }
    out->line = out->status != STATUS_OK ? place : 0;
    return out->status == STATUS_OK;
}

void hold_commit_sold(struct inventory *inventory, struct hold_row *hold)
{
    hold_turn(inventory, hold, HOLD_PHASE_COMMITTED, STOCK_REASON_COMMIT);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        hold->partly = hold->partly || line->back > 0;
        line->granted -= line->back;
        line->level = line->granted > 0 ? line->level : NULL; /* as it is loaded */
        line->back = 0;
    }
}

static void hold_commit(struct inventory *inventory, struct hold_row *hold,
                        const struct inventory_hold_change *command, struct arena *arena,
                        struct inventory_outcome *out)
{
    bool sold = true;
    for (uint32_t i = 0; command->line_count > 0 && i < hold->line_count; i++) {
        hold->lines[i].back = hold->lines[i].granted;
    }
    for (uint32_t i = 0; sold && i < command->line_count; i++) {
        sold = hold_sell(inventory, hold, &command->lines[i], i, out);
    }
    if (!sold || (command->line_count > 0 && !price_terms_check_sold(hold, out))) {
        for (uint32_t i = 0; i < hold->line_count; i++) {
            hold->lines[i].back = 0;
        }
    } else if (command->require_stock) {
        hold_replace_refuse(inventory, hold);
        order_confirm(inventory, hold, command->prepare_ms, arena, out);
        if (out->shortage_count > 0) {
            view_hold(hold, arena, &out->hold);
            hold_retake_renumber(command, out);
        }
    } else {
        hold_commit_sold(inventory, hold);
    }
}

/* --- Callers ---------------------------------------------------------------------------------- */

static void hold_extend(struct inventory *inventory, struct hold_row *hold,
                        const struct inventory_hold_change *command,
                        struct inventory_outcome *out)
{
    wide latest = (wide)hold->create_ms + command->life_max_ms;
    wide expire_ms = command->ttl_kind == HOLD_TTL_TIME
                         ? command->expire_ms
                         : (wide)inventory->log_ms + command->ttl_ms;
    if (expire_ms <= inventory->log_ms) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_TTL);
        return;
    }
    if (expire_ms > latest && hold->expire_ms >= latest) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_TTL);
        return;
    }
    expire_ms = expire_ms < latest ? expire_ms : latest;
    if (expire_ms <= hold->expire_ms || expire_ms > INT64_MAX) {
        return;
    }
    hold->expire_ms = (int64_t)expire_ms;
    state_hold_due_set(inventory, hold, hold->expire_ms);
    hold_tell(inventory, hold, HOLD_EVENT_EXTENDED);
    if (hold->home != NULL) {
        hold_home_changed(inventory, hold);
    }
    hold_dirty(inventory, hold);
}

/* Lines of one level are summed before the check. */
bool hold_may_fulfil(struct hold_row *hold, struct inventory_outcome *out)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct level_row *level = hold->lines[i].level;
        if (level != NULL && !hold->lines[i].remote) {
            level->claim = level_clip((wide)level->claim + hold->lines[i].granted);
        }
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct level_row *level = hold->lines[i].level;
        if (level == NULL || level->claim <= level->buckets[STOCK_BUCKET_ON_HAND]) {
            continue;
        }
        if (out->shortage_count == INVENTORY_SHORTAGES_MAX) {
            out->shortages_omitted++;
        } else {
            out->shortages[out->shortage_count++] = (struct inventory_shortage){
                .line = i,
                .requested = level->claim,
                .available = level->buckets[STOCK_BUCKET_ON_HAND],
            };
        }
        level->claim = 0; /* named once */
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (hold->lines[i].level != NULL) {
            hold->lines[i].level->claim = 0;
        }
    }
    if (out->shortage_count > 0) {
        outcome_refuse(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_QUANTITY);
        out->line = out->shortages[0].line;
    }
    return out->shortage_count == 0;
}

static void hold_carry_out(struct inventory *inventory, enum inventory_command_kind kind,
                           struct hold_row *hold,
                           const struct inventory_hold_change *command,
                           struct arena *arena, struct inventory_outcome *out)
{
    /* A hold that began to ship at feature level 1 finishes that way. */
    bool begun = hold->home != NULL && hold->home->own_fulfilled;
    if (hold_busy(hold)) {
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_HOLD_ID);
    } else if (kind == INVENTORY_HOLD_FULFIL && state_level_2(inventory) && !begun) {
        order_ship_all(inventory, hold, command->prepare_ms, arena, out);
    } else if (kind == INVENTORY_HOLD_EXTEND) {
        hold_extend(inventory, hold, command, out);
    } else if (kind == INVENTORY_HOLD_COMMIT) {
        hold_commit(inventory, hold, command, arena, out);
    } else if (kind == INVENTORY_HOLD_RELEASE) {
        hold_turn(inventory, hold, HOLD_PHASE_RELEASED, STOCK_REASON_RELEASE);
    } else if (kind == INVENTORY_HOLD_CANCEL && !begun) {
        order_refund_open(inventory, hold, arena, out);
        hold_turn(inventory, hold, HOLD_PHASE_CANCELLED, STOCK_REASON_CANCEL);
    } else if (hold->home != NULL) {
        hold_home_carry_out(inventory, kind, hold, out);
    } else if (hold_may_fulfil(hold, out)) {
        hold_turn(inventory, hold, HOLD_PHASE_FULFILLED, STOCK_REASON_FULFIL);
    }
}

struct hold_row *hold_open(struct inventory *inventory, struct inventory_hold_id id,
                           struct slice owner, struct inventory_outcome *out)
{
    struct hold_row *hold = state_hold_find(inventory, id);
    if (!state_owns(inventory, id.anchor)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_HOLD_ID);
        return NULL;
    }
    if (hold != NULL && hold_staged(hold)) { /* it may have been acknowledged */
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_HOLD_ID);
        return NULL;
    }
    if (hold == NULL || state_hold_hidden(hold) ||
        (owner.size != 0 && !slice_equal(owner, hold->owner->id))) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_HOLD_ID);
        return NULL;
    }
    if (hold_due(inventory, hold)) {
        hold_expire(inventory, hold);
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct sku_row *sku = hold->lines[i].remote ? NULL : hold->lines[i].sku;
        if (sku != NULL && sku->deleted && state_level_2(inventory)) {
            sku = state_sku_find(inventory, sku->node.id); /* as after a restart */
        }
        if (sku != NULL) {
            hold_expire_sku(inventory, sku);
        }
    }
    return hold;
}

static bool hold_has_other_buyer(const struct inventory *inventory,
                                 const struct hold_row *hold,
                                 const struct inventory_hold_change *command)
{
    if (!command->compares_buyer || hold->prices.size == 0 || !state_level_4(inventory)) {
        return false;
    }
    struct hold_parties parties = hold_parties_of(inventory, hold->id);
    parties.buyer = command->buyer.size > 0 ? command->buyer : parties.buyer;
    return hold_parties_differ(&parties);
}

void hold_change(struct inventory *inventory, enum inventory_command_kind kind,
                 const struct inventory_hold_change *command, struct arena *arena,
                 struct inventory_outcome *out)
{
    struct hold_row *hold = hold_open(inventory, command->hold_id, command->owner, out);
    if (hold == NULL) {
        return;
    }
    bool has_bought = hold->state == HOLD_STATE_COMMITTED && hold->sale != NULL;
    out->status = hold_verdict(kind, state_hold_told(hold));
    if (hold->state == HOLD_STATE_COMMITTED && command->line_count > 0) {
        out->status = STATUS_HOLD_ALREADY_COMMITTED; /* perhaps of other units */
    } else if (kind == INVENTORY_HOLD_COMMIT && command->whole && hold->partly &&
               hold->state == HOLD_STATE_COMMITTED) {
        out->status = STATUS_HOLD_ALREADY_COMMITTED; /* the rest is no longer held */
    }
    const bool retakes = kind == INVENTORY_HOLD_COMMIT && command->retake &&
                         state_hold_told(hold) == HOLD_STATE_EXPIRED;
    if ((retakes || out->status == STATUS_OK) && !has_bought &&
        hold_has_other_buyer(inventory, hold, command)) {
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_BUYER);
    } else if (retakes) {
        out->status = STATUS_OK;
        hold_retake(inventory, hold, command, arena, out);
    } else if (out->status != STATUS_OK) {
        out->field = INVENTORY_FIELD_HOLD_ID;
    } else if (kind == INVENTORY_HOLD_EXTEND || hold->state != hold_target(kind)) {
        hold_carry_out(inventory, kind, hold, command, arena, out);
    }
    if (kind == INVENTORY_HOLD_COMMIT && out->status == STATUS_OK && !has_bought) {
        sale_name(inventory, hold, command->buyer);
    }
    view_hold(hold, arena, &out->hold);
    out->has_hold = true;
}
