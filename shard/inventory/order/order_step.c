/* SPDX-License-Identifier: Apache-2.0 */
/* The coordinator of a step: the shard of the hold. order.h has the protocol. */
#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"

static bool step_merges(const struct order_step *step)
{
    return order_id_given(step->donor);
}

void order_schedule(struct inventory *inventory, struct hold_row *hold)
{
    bool prepares = hold->step != NULL && hold->step->phase == ORDER_PHASE_PREPARE;
    state_hold_undue(inventory, hold);
    hold->due_ms = prepares ? hold->step->due_ms : hold->expire_ms;
    if (prepares || (hold->state == HOLD_STATE_HELD && !hold_busy(hold))) {
        state_hold_due_begin(inventory, hold);
    }
}

void order_step_send(struct inventory *inventory, struct order_step *step)
{
    heap_remove(&inventory->steps, &step->outbox);
    step->send_us = 0;
    step->sends = 0;
    step->cursor = 0;
    heap_push(&inventory->steps, &step->outbox);
}

/* --- Participants -------------------------------------------------------------------------- */

struct order_peer *order_step_peer(const struct order_step *step, uint64_t key)
{
    for (uint32_t i = 0; i < step->peer_count; i++) {
        if (step->peers[i].key == key) {
            return &step->peers[i];
        }
    }
    return NULL;
}

/* Those of the present phase. One that prepared stays for the decision. */
static void step_choose_peers(const struct inventory *inventory, struct order_step *step,
                              struct arena *arena)
{
    if (!step_merges(step) && step->phase != ORDER_PHASE_PREPARE) {
        for (uint32_t i = 0; i < step->peer_count; i++) {
            step->peers[i].replied = false;
        }
        return;
    }
    step->peers = arena_zalloc(
        arena, (step->item_count + prices_count(step->prices) + 1) * sizeof *step->peers);
    step->peer_count = 0;
    ASSERT(step->peers != NULL);
    if (step_merges(step) && step->phase != ORDER_PHASE_APPLY) {
        step->peers[step->peer_count++].key = step->donor.anchor;
        return;
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        uint64_t key = state_hash(inventory, step->items[i].sku_id);
        if (order_item_stocked(&step->items[i]) && !state_owns(inventory, key) &&
            order_step_peer(step, key) == NULL) {
            step->peers[step->peer_count++].key = key;
        }
    }
    edit_price_add_peers(inventory, step);
}

static void step_message_items(const struct inventory *inventory,
                               const struct order_step *step, struct arena *arena,
                               struct inventory_hold_message *out)
{
    struct inventory_order_item *items =
        arena_alloc(arena, (step->item_count + 1) * sizeof *items);
    ASSERT(items != NULL);
    for (uint32_t i = 0; i < step->item_count; i++) {
        if (order_item_stocked(&step->items[i]) &&
            state_hash(inventory, step->items[i].sku_id) == out->sku_hash) {
            items[out->item_count++] = step->items[i];
        }
    }
    out->items = items;
}

bool order_step_message(const struct inventory *inventory, struct order_step *step,
                        struct arena *arena, struct inventory_hold_message *out)
{
    const struct hold_row *hold = step->hold;
    const struct hold_home *home = hold->home;
    while (step->cursor < step->peer_count && step->peers[step->cursor].replied) {
        step->cursor++;
    }
    /* Participants must have applied the hold's state before they judge a step of it. */
    if (step->cursor == step->peer_count ||
        (step->phase == ORDER_PHASE_PREPARE && !hold_home_acked(hold))) {
        return false;
    }
    *out = (struct inventory_hold_message){
        .hold_id = hold->id,
        .sku_hash = step->peers[step->cursor++].key,
        .step = step->id,
        .phase = step->phase,
        .donor = step->donor,
        .version = home != NULL ? home->version : 1,
        .expire_ms = hold->expire_ms,
        .reference = step->reference,
        .channel = step->channel,
        .allow_backorder = step->allow_backorder,
        .allow_preorder = step->allow_preorder,
        .near = step->near,
        .request_id = step->ask.request_id,
        /* So that the tombstone of a part made now outlives every earlier PREPARE. */
        .request_ms = home != NULL && home->ask.request_ms > step->ask.request_ms
                          ? home->ask.request_ms
                          : step->ask.request_ms,
    };
    if (step->phase == (step_merges(step) ? ORDER_PHASE_APPLY : ORDER_PHASE_PREPARE)) {
        step_message_items(inventory, step, arena, out);
    }
    edit_price_message(inventory, step, arena, out);
    return true;
}

/* --- Carrying it out at the hold ------------------------------------------------------------- */

static void step_append_lines(struct inventory *inventory, const struct order_step *step)
{
    struct hold_row *hold = step->hold;
    uint32_t first = hold->line_count, added = 0;
    for (uint32_t i = 0; i < step->item_count; i++) {
        added += order_item_adds(&step->items[i]);
    }
    if (added == 0) {
        return;
    }
    state_hold_grow(inventory, hold, added);
    for (uint32_t i = 0, at = first; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (order_item_adds(item)) {
            struct hold_line_row *line = &hold->lines[at++];
            state_line_bind(inventory, line, item->sku_id, item->location_id);
            line->sku->hold_refs++;
            line->quantity = line->granted = item->quantity;
            line->kit_role = item->kit_role;
        }
    }
    hold_home_cover(inventory, hold, first, step->ask.request_ms);
    order_schedule(inventory, hold);
}

/* What order_items_apply does not count: returns, lines without a level here, and units that
 * change lines. */
static void step_count(struct hold_line_row *line,
                       const struct inventory_order_item *item)
{
    if (order_returns(item->action)) {
        line->returned +=
            MUTANT(lost_return_uncounted) && item->action == ORDER_RETURN_LOST
                ? 0
                : item->quantity;
    } else if (item->action == ORDER_CONFIRM) {
        line->back = line->granted - item->quantity;
    } else if (!order_item_adds(item) && item->action != ORDER_UNSHIP &&
               (line->remote || line->level == NULL)) {
        *(order_withdraws(item->action) ? &line->cancelled : &line->shipped) +=
            item->quantity;
        if (order_withdraws(item->action)) { /* until its shard reports */
            line->backordered -=
                item->quantity < line->backordered ? item->quantity : line->backordered;
        }
    }
    if (item->action == ORDER_MOVE || item->action == ORDER_UNSHIP) {
        *(item->action == ORDER_MOVE ? &line->cancelled : &line->shipped) -=
            item->quantity;
        line->quantity -= item->quantity;
        line->granted -= item->quantity;
        line->level = line->granted > 0 ? line->level : NULL; /* as it is loaded */
        line->location.size = line->granted > 0 ? line->location.size : 0;
        line->stock.missing =
            line->stock.missing < line->granted ? line->stock.missing : line->granted;
    }
}

static bool step_adds_lines(const struct order_step *step)
{
    for (uint32_t i = 0; i < step->item_count; i++) {
        if (order_item_adds(&step->items[i])) {
            return true;
        }
    }
    return false;
}

/* An undone shipment or an exchange. */
static bool step_reopens(const struct order_step *step)
{
    return step->hold->end_ms != 0 && step_adds_lines(step);
}

void order_reopen(struct inventory *inventory, struct hold_row *hold)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct inventory_hold_line line;
        hold_line_count(hold, &hold->lines[i], &line);
        hold->lines[i].shipped = inventory_line_shipped(&line);
        hold->lines[i].cancelled = hold_state_sold(hold->state)
                                       ? inventory_line_cancelled(&line, hold->state)
                                       : line.granted;
    }
    for (uint32_t i = 0; hold->home != NULL && i < hold->home->share_count; i++) {
        hold->home->shares[i].voted =
            true; /* a late commit that failed may have left it unset */
    }
    hold_transition(inventory, hold, HOLD_PHASE_COMMITTED);
    hold_price_changed(inventory, hold);
}

bool order_end_if_done(struct inventory *inventory, struct hold_row *hold)
{
    bool done = hold->state == HOLD_STATE_COMMITTED, shipped = false;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        done = done && hold_line_open(&hold->lines[i]) <= 0;
        shipped = shipped || hold->lines[i].shipped > 0;
    }
    if (done) {
        hold_turn(inventory, hold, shipped ? HOLD_PHASE_FULFILLED : HOLD_PHASE_CANCELLED,
                  shipped ? STOCK_REASON_FULFIL : STOCK_REASON_CANCEL);
    }
    return done;
}

static void step_announce(struct inventory *inventory, struct hold_row *hold,
                          enum order_action action)
{
    static const enum inventory_hold_event_kind events[] = {
        [ORDER_SHIP] = HOLD_EVENT_PARTLY_FULFILLED,
        [ORDER_CLOSE] = HOLD_EVENT_PARTLY_FULFILLED,
        [ORDER_CANCEL] = HOLD_EVENT_EDITED,
        [ORDER_ADD] = HOLD_EVENT_EDITED,
        [ORDER_RETURN] = HOLD_EVENT_RETURNED,
        [ORDER_RETURN_DAMAGED] = HOLD_EVENT_RETURNED,
        [ORDER_ADOPT] = HOLD_EVENT_MERGED,
        [ORDER_RETURN_INSPECTED] = HOLD_EVENT_RETURNED,
        [ORDER_RETURN_LOST] = HOLD_EVENT_RETURNED,
        [ORDER_MOVE] = HOLD_EVENT_MOVED,
        [ORDER_UNSHIP] = HOLD_EVENT_SHIPMENT_UNDONE,
        [ORDER_RESTORE] = HOLD_EVENT_SHIPMENT_UNDONE,
    };
    if (action == ORDER_CONFIRM) {
        hold_commit_sold(inventory, hold);
    } else if (!order_end_if_done(inventory, hold)) {
        hold_tell(inventory, hold, events[action]);
    }
}

static bool step_changes_details(const struct inventory *inventory,
                                 const struct order_step *step)
{
    bool changes = false;
    for (uint32_t i = 0; state_level_4(inventory) && i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        changes = changes || (item->reference.size > 0 && order_item_adds(item)) ||
                  (item->action != ORDER_SHIP && item->action != ORDER_CLOSE &&
                   hold_state_sold(step->hold->state));
    }
    return changes;
}

static void step_apply(struct inventory *inventory, const struct order_step *step,
                       struct inventory_outcome *out)
{
    if (step->statement.size > 0) {
        order_record_apply(inventory, step);
        return;
    }
    struct hold_row *hold = step->hold;
    const bool detailed = step_changes_details(inventory, step);
    const struct inventory_money value =
        detailed ? (struct inventory_money){0} : edit_price_value(step);
    const uint32_t line_count = hold->line_count;
    struct order_details details;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    const struct slice reports = hold_reports_follow(inventory, step, &arena);
    if (detailed &&
        step_merges(step)) { /* a cart's lines get their money when they are sold */
        (void)order_details_load(hold->details, line_count, &arena, &details);
    } else if (detailed) {
        hold_details_open(hold, &arena, &details);
    }
    if (step_reopens(step)) {
        order_reopen(inventory, hold);
        details.end_ms = 0;
    }
    step_append_lines(inventory, step);
    order_items_apply(inventory, step);
    for (uint32_t i = 0; i < step->item_count; i++) {
        step_count(&hold->lines[step->items[i].line], &step->items[i]);
    }
    kit_follow(hold, state_level_4(inventory));
    edit_price_apply(inventory, step, line_count, &value, out);
    if (detailed) {
        const struct order_change change = {
            step->items, step->item_count,
            step_merges(step) ? slice_of(NULL, 0) : step->prices, step->even_exchange};
        out->refund = hold_details_follow(inventory, hold, &details, &change, &arena);
        hold_details_note_prices(inventory, hold, line_count);
    }
    if (reports.size > 0) {
        (void)order_details_load(hold->details, hold->line_count, &arena, &details);
        details.edited |= detailed && details.recorded;
        details.reports = reports;
        hold_details_store(inventory, hold, &details, &arena);
    }
    arena_close(&arena);
    enum order_action action = step->item_count > 0 ? step->items[0].action : ORDER_SHIP;
    if (action == ORDER_UNSHIP) { /* watchers hear first that the order is open again */
        step_announce(inventory, hold, action);
        backorder_fill(inventory);
    } else {
        backorder_fill(inventory);
        step_announce(inventory, hold, action);
    }
    hold_dirty(inventory, hold);
}

/* An ended hold that changes is kept as if it had ended now. While a step is pending it is off
 * the list of ended holds; hold_home_settle puts it back. */
static void step_keep(struct inventory *inventory, struct hold_row *hold, bool pending)
{
    if (hold->end_ms != 0) {
        hold->kept_ms = inventory->log_ms;
    }
    if (hold->end_sequence == 0) {
        return;
    }
    list_remove(&hold->ended);
    inventory->ended_count--;
    if (pending) {
        hold->end_sequence = 0;
    } else {
        hold->end_sequence = ++inventory->end_sequence;
        retention_hold_ended(inventory, hold);
    }
}

void order_step_begin(struct inventory *inventory, struct order_step *step,
                      struct arena *arena, struct inventory_outcome *out)
{
    struct hold_row *hold = step->hold;
    if (!order_items_check(inventory, step, arena, out)) {
        kit_blame(out);
        return;
    }
    step->phase = ORDER_PHASE_PREPARE;
    step->ask = hold_home_asker(inventory, inventory->apply.kind);
    step_choose_peers(inventory, step, arena);
    /* Only the state CANCELLED frees the units on other shards. A step with participants waits for that. */
    if (step->peer_count == 0 && step_reopens(step) &&
        hold->state == HOLD_STATE_CANCELLED && !hold_home_acked(hold)) {
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_HOLD_ID);
        return;
    }
    if (step->peer_count == 0 && !kit_step_open(step, out)) {
        return;
    }
    step_keep(inventory, hold, step->peer_count > 0);
    order_items_hold(inventory, step, STOCK_REASON_HOLD);
    if (step->peer_count == 0) {
        step_apply(inventory, step, out);
        return;
    }
    /* Its uses may have been archived. Their shards recall them before they acknowledge, and so before they vote. */
    if (step->prices.size > 0 && step_reopens(step)) {
        hold_price_changed(inventory, hold);
    }
    step->id = state_etag_mint(inventory);
    hold_set_step(hold, order_step_copy(step));
    order_items_pin(inventory, hold->step, 1);
    order_schedule(inventory, hold);
    order_step_send(inventory, hold->step);
    hold_dirty(inventory, hold);
    out->pending = true;
}

/* --- Phases -------------------------------------------------------------------------------- */

static void step_enter(struct inventory *inventory, struct order_step *step,
                       enum order_phase phase)
{
    step->phase = phase;
    step_choose_peers(inventory, step, &step->arena);
    if (step->peer_count == 0) { /* a merge whose lines were all on this shard */
        step->phase = ORDER_PHASE_RELEASE;
        step_choose_peers(inventory, step, &step->arena);
    }
    order_schedule(inventory, step->hold);
    order_step_send(inventory, step);
    hold_dirty(inventory, step->hold);
}

/* APPLY if the outcome is OK, else ABORT. */
static void step_decide(struct inventory *inventory, struct order_step *step,
                        struct inventory_outcome *outcome)
{
    const struct hash128 request_id = inventory->apply.request_id;
    struct arena arena;
    inventory->apply.request_id = step->ask.request_id;
    order_items_expire_lots(inventory, step);
    order_items_pin(inventory, step, -1);
    if (outcome->status == STATUS_OK) {
        step_enter(inventory, step, ORDER_PHASE_APPLY);
        step_apply(inventory, step, outcome);
    } else {
        step_enter(inventory, step, ORDER_PHASE_ABORT);
        order_items_hold(inventory, step, STOCK_REASON_RELEASE);
    }
    inventory->apply.request_id = request_id;
    arena_init(&arena, NULL, 0, 0);
    view_hold(step->hold, &arena, &outcome->hold);
    outcome->has_hold = true;
    hold_home_remember(inventory, step->hold, &step->ask, outcome);
    arena_close(&arena);
}

void order_step_overdue(struct inventory *inventory, struct hold_row *hold)
{
    struct inventory_outcome why = {.status = STATUS_QUORUM_LOST};
    step_decide(inventory, hold->step, &why);
}

static void step_finish(struct inventory *inventory, struct hold_row *hold)
{
    struct order_step *step = hold->step;
    /* Parts end with their last open unit, so these need not be told that the hold has. */
    for (uint32_t i = 0;
         hold->end_ms != 0 && step->phase == ORDER_PHASE_APPLY && i < step->peer_count;
         i++) {
        struct hold_share *share = hold_home_share(hold, step->peers[i].key);
        if (share != NULL) {
            share->acked = hold->home->version;
        }
    }
    edit_price_finish(inventory, step);
    heap_remove(&inventory->steps, &step->outbox);
    order_step_free(step);
    hold_set_step(hold, NULL);
    order_schedule(inventory, hold);
    hold_dirty(inventory, hold);
    if (!hold_home_acked(hold)) {
        hold_outbox_put(inventory, hold);
    } else {
        hold_home_settle(inventory, hold);
    }
}

/* The donor's lines become the items of the merge. False: the hold would have too many. */
static bool step_take_donor(struct order_step *step,
                            const struct inventory_hold_message *message)
{
    if (step->hold->line_count + message->item_count > step->lines_max) {
        return false;
    }
    step->items =
        arena_alloc(&step->arena, (message->item_count + 1) * sizeof *step->items);
    step->item_count = message->item_count;
    for (uint32_t i = 0; i < message->item_count; i++) {
        const struct inventory_order_item *from = &message->items[i];
        step->items[i] = (struct inventory_order_item){
            .action = ORDER_ADOPT,
            .sku_id = arena_slice(&step->arena, from->sku_id),
            .location_id = arena_slice(&step->arena, from->location_id),
            .quantity = from->quantity,
            .line = step->hold->line_count + i,
            .origin = from->origin,
            .reference = arena_slice(&step->arena, from->reference),
            .kit_role = (uint16_t)(from->kit_role + (from->kit_role >= KIT_ROLE_PART
                                                         ? step->hold->line_count
                                                         : 0))};
    }
    return true;
}

/* A recovery may have lost the donor's units on this shard. A line without them would later free another hold's. */
static bool step_donor_lost(const struct inventory *inventory,
                            const struct order_step *step)
{
    for (uint32_t i = 0; state_level_4(inventory) && i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (order_item_stocked(item) &&
            state_owns(inventory, state_hash(inventory, item->sku_id)) &&
            !order_item_adoptable(inventory, step, item)) {
            return true;
        }
    }
    return false;
}

static void step_take_locations(struct order_step *step,
                                const struct inventory_hold_message *message)
{
    for (uint32_t i = 0; i < message->item_count; i++) {
        for (uint32_t k = 0; k < step->item_count; k++) {
            struct inventory_order_item *item = &step->items[k];
            if ((item->action == ORDER_ADD || item->fact) &&
                item->line == message->items[i].line) {
                item->location_id =
                    arena_slice(&step->arena, message->items[i].location_id);
            }
        }
    }
}

static void step_vote(struct inventory *inventory, struct order_step *step,
                      const struct inventory_hold_message *message, bool last)
{
    struct inventory_outcome outcome;
    hold_home_refusal(inventory, message, &outcome);
    kit_blame(&outcome);
    if (outcome.status == STATUS_OK && !step_merges(step)) {
        step_take_locations(step, message);
        kit_step_hear(inventory, step, message);
        if (last) {
            (void)kit_step_open(step, &outcome);
        }
    } else if (outcome.status == STATUS_OK && !step_take_donor(step, message)) {
        outcome_refuse(&outcome, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LINES);
    } else if (outcome.status == STATUS_OK && step_donor_lost(inventory, step)) {
        outcome_refuse(&outcome, STATUS_HOLD_EXPIRED, INVENTORY_FIELD_DONOR);
    } else if (outcome.status == STATUS_OK) {
        sale_inherit(inventory, step->hold, message);
        step->prices =
            rule_applies(inventory, RULE_MERGE_KEEPS_PRICES)
                ? merge_prices(step->hold->prices, message->prices, &step->arena)
                : step->prices;
    }
    if (last || outcome.status != STATUS_OK) {
        step_decide(inventory, step, &outcome);
    }
}

void order_step_take(struct inventory *inventory,
                     const struct inventory_hold_message *message, struct arena *arena,
                     struct inventory_outcome *out)
{
    sale_hear(inventory, message);
    struct hold_row *hold = state_hold_find(inventory, message->hold_id);
    struct order_step *step = hold != NULL ? hold->step : NULL;
    struct order_peer *peer =
        step != NULL ? order_step_peer(step, message->sku_hash) : NULL;
    bool last = true;
    (void)arena;
    if (peer == NULL || peer->replied || step->id != message->step ||
        step->phase != message->phase) {
        out->status = STATUS_NOT_FOUND; /* late, or a duplicate */
        return;
    }
    peer->replied = true;
    hold_dirty(inventory, hold);
    backorder_hear(inventory, hold, message);
    if (step->phase == ORDER_PHASE_APPLY && step_adds_lines(step)) {
        hold_details_hear(inventory, hold, message);
    }
    for (uint32_t i = 0; i < step->peer_count; i++) {
        last = last && step->peers[i].replied;
    }
    if (step->phase == ORDER_PHASE_PREPARE) {
        step_vote(inventory, step, message, last);
    } else if (last && step_merges(step) && step->phase == ORDER_PHASE_APPLY) {
        step_enter(inventory, step, ORDER_PHASE_RELEASE);
    } else if (last) {
        step_finish(inventory, hold);
    }
}
