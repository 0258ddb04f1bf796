/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies a statement at the hold's shard. The difference in stock becomes the items of one step, which are facts:
 * no shard refuses them for lack of units. When the step is decided, the hold's lines become the stated ones.
 */
#include "shard/inventory/inventory_private.h"

enum {
    RECORD_ITEMS_PER_LINE = 8,
};

static const uint64_t RESTORE_MARK = 0x726573746f726564U; /* has the last replay_step */

/* --- The difference -------------------------------------------------------------------------- */

/* How many units to take back at their old time, and how many to move at the new one. */
struct record_delta {
    int64_t undone;
    int64_t done;
};

/* Units whose time is corrected move again, because a count may include them at only one of the two times. */
static struct record_delta record_delta(int64_t before, int64_t after, bool redated)
{
    if (redated) {
        return (struct record_delta){before, after};
    }
    return (struct record_delta){before > after ? before - after : 0,
                                 after > before ? after - before : 0};
}

static int64_t record_restocked(const struct stated_line *line)
{
    return line->units[STATED_RETURNED] - line->units[STATED_LOST] -
           line->units[STATED_DAMAGED];
}

/* Whether units that have shipped already get another lot or other serial numbers. */
static bool record_retraces(const struct stated_line *had, const struct stated_line *line)
{
    struct slice serials = line->trace.serials;
    const struct slice earlier = order_serials_take(&serials, had->units[STATED_SHIPPED]);
    return (earlier.size > 0 && !slice_equal(earlier, had->trace.serials)) ||
           (line->trace.lot.size > 0 && !slice_equal(line->trace.lot, had->trace.lot) &&
            line->units[STATED_SHIPPED] <= had->units[STATED_SHIPPED]);
}

static void record_item(struct order_step *step, struct inventory_order_item item,
                        enum order_action action, int64_t quantity, int64_t occurred_ms)
{
    item.action = action;
    item.quantity = quantity;
    item.occurred_ms = occurred_ms;
    /* A new line is sold even without units, so that its shard checks and places it. */
    if (quantity > 0 || (action == ORDER_SELL && item.line >= step->hold->line_count)) {
        step->items[step->item_count++] = item;
    }
}

static void record_line_items(struct order_step *step, const struct order_plan *plan,
                              uint32_t index, bool undoes)
{
    const struct stated_line *had = &plan->before[index],
                             *line = &plan->after.lines[index];
    const bool is_new = index >= step->hold->line_count;
    const bool ship_redated = had->ship_ms != 0 && had->ship_ms != line->ship_ms &&
                              had->units[STATED_SHIPPED] == line->units[STATED_SHIPPED];
    const bool return_redated =
        had->return_ms != 0 && had->return_ms != line->return_ms &&
        had->units[STATED_RETURNED] == line->units[STATED_RETURNED];
    const struct record_delta sold =
        record_delta(had->units[STATED_QUANTITY] - had->units[STATED_CANCELLED],
                     line->units[STATED_QUANTITY] - line->units[STATED_CANCELLED], false);
    const struct record_delta shipped =
        record_delta(had->units[STATED_SHIPPED], line->units[STATED_SHIPPED],
                     ship_redated || record_retraces(had, line));
    /* The journal has the movements of returns, with their lots and locations. */
    const struct record_delta none = {0};
    const struct record_delta sound =
        plan->after.restored
            ? none
            : record_delta(record_restocked(had), record_restocked(line), return_redated);
    const struct record_delta damaged =
        plan->after.restored ? none
                             : record_delta(had->units[STATED_DAMAGED],
                                            line->units[STATED_DAMAGED], return_redated);
    struct inventory_order_item item = {
        .fact = true,
        .on_hand_stays = plan->after.stock_included,
        .sku_id = line->sku_id,
        .location_id = line->location_id,
        .line = index,
        .origin = is_new ? index : step->hold->lines[index].origin,
        .asked = line->asked};
    if (line->kit_role == KIT_ROLE_KIT ||
        ((!is_new || plan->after.restored) && line->location_id.size == 0)) {
        return; /* it has no stock */
    }
    if (undoes) {
        record_item(step, item, ORDER_UNRETURN, sound.undone, had->return_ms);
        record_item(step, item, ORDER_UNRETURN_DAMAGED, damaged.undone, had->return_ms);
        item.trace = had->trace;
        (void)order_serials_take(&item.trace.serials,
                                 had->units[STATED_SHIPPED] - shipped.undone);
        record_item(step, item, ORDER_REOPEN, shipped.undone, had->ship_ms);
        item.trace = (struct inventory_trace){0};
        record_item(step, item, ORDER_CANCEL, sold.undone, plan->after.order_ms);
        return;
    }
    record_item(step, item, ORDER_SELL, sold.done, plan->after.order_ms);
    item.trace = line->trace;
    (void)order_serials_take(&item.trace.serials,
                             line->units[STATED_SHIPPED] - shipped.done);
    /* Units that only get another trace leave at their old time again. */
    const int64_t again = ship_redated                    ? 0
                          : shipped.undone < shipped.done ? shipped.undone
                                                          : shipped.done;
    struct inventory_order_item earlier = item;
    earlier.trace.serials = order_serials_take(&item.trace.serials, again);
    record_item(step, earlier, ORDER_SHIP, again, had->ship_ms);
    record_item(step, item, ORDER_SHIP, shipped.done - again, line->ship_ms);
    item.trace = (struct inventory_trace){0};
    record_item(step, item, ORDER_RETURN, sound.done, line->return_ms);
    record_item(step, item, ORDER_RETURN_DAMAGED, damaged.done, line->return_ms);
}

/* --- The command ----------------------------------------------------------------------------- */

/* Until its first step is decided, a new order is a released hold without lines, which no caller sees. */
static struct hold_row *record_empty_hold(struct inventory *inventory,
                                          struct inventory_hold_id id,
                                          const struct order_statement *statement)
{
    struct hold_row *hold = state_hold_alloc(0, statement->reference, statement->channel);
    hold->id = id;
    hold->owner = state_owner_get(inventory, statement->owner);
    hold->allow_backorder = statement->allow_backorder;
    hold->allow_preorder = statement->allow_preorder;
    hold->sequence = ++inventory->hold_sequence;
    hold->create_ms = hold->due_ms = hold->expire_ms = inventory->log_ms;
    hold_transition(inventory, hold, HOLD_PHASE_HELD);
    state_hold_link(inventory, hold);
    state_hold_undue(inventory, hold);
    hold_transition(inventory, hold, HOLD_PHASE_RELEASED);
    hold_dirty(inventory, hold);
    return hold;
}

/* NULL: refused in `out`. */
static struct hold_row *record_open(struct inventory *inventory,
                                    const struct inventory_order *command,
                                    const struct order_statement *statement,
                                    struct arena *arena, struct inventory_outcome *out)
{
    struct hold_row *hold = state_hold_find(inventory, command->hold_id);
    if (hold != NULL && hold->line_count == 0) {
        return hold;
    }
    if (hold != NULL) {
        return hold_open(inventory, hold->id, slice_of(NULL, 0), out);
    }
    if (command->copy.size > 0) {
        return order_revive(inventory, command, arena, out);
    }
    if (statement->absent && !order_recorded_recently(inventory, command->hold_id)) {
        return record_empty_hold(inventory, command->hold_id, statement);
    }
    outcome_refuse(out, STATUS_ETAG_MISMATCH,
                   INVENTORY_FIELD_HOLD_ID); /* it has left memory since the read */
    return NULL;
}

static bool record_replayed(const struct inventory *inventory,
                            const struct hold_row *hold,
                            const struct order_statement *statement)
{
    const struct request_record *mark =
        statement->restored
            ? requests_find(inventory, requests_tombstone_id(hold->id, RESTORE_MARK))
            : NULL;
    const struct slice step = order_mark_value(mark);
    return step.size == sizeof(uint64_t) &&
           load_be64(step.data) >= statement->replay_step;
}

static enum status record_verdict(const struct hold_row *hold)
{
    if (hold->home != NULL && hold->home->own_fulfilled) {
        return STATUS_INVALID; /* it shipped at feature level 1, where shards did not count units */
    }
    /* An ended hold frees its units on other shards first. */
    return hold_busy(hold) || (hold->end_ms != 0 && !hold_home_settled(hold))
               ? STATUS_STOCK_CONTENDED
               : STATUS_OK;
}

static void record_begin(struct inventory *inventory, struct hold_row *hold,
                         const struct inventory_order *command,
                         const struct order_statement *statement, struct arena *arena,
                         struct inventory_outcome *out)
{
    struct order_plan plan;
    order_plan_make(&out->hold, statement, arena, &plan);
    if (plan.after.line_count > INVENTORY_HOLD_LINES_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LINES);
        return;
    }
    struct order_step step =
        order_step_of(inventory, hold, command->prepare_ms,
                      (size_t)RECORD_ITEMS_PER_LINE * plan.after.line_count, arena);
    step.statement = order_statement_pack(&plan.after, arena);
    /* The promotions of these prices take part, unless they count the order already. */
    if (statement->restored || hold->prices.size == 0) {
        step.prices = statement->prices;
    } else if (hold->state == HOLD_STATE_EXPIRED || hold->state == HOLD_STATE_RELEASED) {
        step.prices = out->hold.prices;
    }
    /* Units are freed first, so that another line of the order can have them. */
    for (uint32_t turn = 0; turn < 2 * plan.after.line_count; turn++) {
        record_line_items(&step, &plan, turn % plan.after.line_count,
                          turn < plan.after.line_count);
    }
    if (hold->state ==
        HOLD_STATE_HELD) { /* it is paid, so it must not expire while the step waits */
        hold_commit_sold(inventory, hold);
    }
    order_step_begin(inventory, &step, arena, out);
    view_hold(hold, arena, &out->hold);
}

void order_record(struct inventory *inventory, const struct inventory_order *command,
                  struct arena *arena, struct inventory_outcome *out)
{
    struct order_statement statement;
    enum status status = order_statement_decode(command->statement, arena, &statement);
    ASSERT(status == STATUS_OK); /* check_record has decoded it */
    for (uint32_t i = 0; i < statement.line_count; i++) {
        const struct slice location_id = statement.lines[i].location_id;
        if (location_id.size > 0 && state_location_find(inventory, location_id) == NULL) {
            outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_LOCATION_ID);
            out->line = statement.lines[i].asked;
            return;
        }
    }
    struct hold_row *hold = record_open(inventory, command, &statement, arena, out);
    if (hold == NULL) {
        return;
    }
    view_hold(hold, arena, &out->hold);
    out->has_hold = true;
    if (order_is_other(&out->hold, &statement)) {
        outcome_refuse(out, STATUS_ETAG_MISMATCH, INVENTORY_FIELD_HOLD_ID);
    } else if (order_is_current(&out->hold, &statement) ||
               record_replayed(inventory, hold, &statement)) {
        out->superseded = true;
    } else if (record_verdict(hold) != STATUS_OK) {
        outcome_refuse(out, record_verdict(hold), INVENTORY_FIELD_HOLD_ID);
    } else {
        record_begin(inventory, hold, command, &statement, arena, out);
    }
}

/* --- The decision ---------------------------------------------------------------------------- */

/* Binds the lines that get open units to the rows that have their names now. */
static void record_bind_lines(struct inventory *inventory, const struct order_step *step,
                              const struct order_statement *after)
{
    struct hold_row *hold = step->hold;
    const uint32_t old_count = hold->line_count;
    if (after->line_count > old_count) {
        state_hold_grow(inventory, hold, after->line_count - old_count);
    }
    for (uint32_t i = old_count; i < hold->line_count; i++) {
        state_line_bind(inventory, &hold->lines[i], after->lines[i].sku_id,
                        slice_of(NULL, 0));
        hold->lines[i].sku->hold_refs++;
        hold->lines[i].kit_role = after->lines[i].kit_role;
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        struct hold_line_row *line = &hold->lines[item->line];
        struct sku_row *before = line->sku;
        if (order_item_opens(item) && hold_line_open(line) == 0) {
            (void)order_fact_level(inventory, item);
            state_line_bind(inventory, line, item->sku_id, item->location_id);
            line->backordered = line->stock.missing = 0;
            line->sku->hold_refs++;
            state_sku_unref(inventory, before);
        }
    }
}

static void record_count_line(struct hold_line_row *line,
                              const struct stated_line *stated)
{
    line->quantity = line->granted = stated->units[STATED_QUANTITY];
    line->shipped = stated->units[STATED_SHIPPED];
    line->cancelled = stated->units[STATED_CANCELLED];
    line->returned = stated->units[STATED_RETURNED];
    line->level = line->granted > 0 ? line->level : NULL; /* as it is loaded */
    line->location.size = line->granted > 0 ? line->location.size : 0;
    line->stock.missing = hold_line_open(line) > 0 ? line->stock.missing : 0;
}

/* What was withheld of a refund is a piece without units, which no later return takes. */
static void record_pieces(struct line_details *out, const struct stated_line *line,
                          struct arena *arena)
{
    const int64_t paid_units = line->units[STATED_QUANTITY] - line->exchanged,
                  left = line->paid - line->refunded;
    const int64_t kept = line->units[STATED_QUANTITY] - line->units[STATED_CANCELLED] -
                         line->units[STATED_RETURNED];
    const int64_t share =
        line->paid - money_share(line->paid, paid_units - kept, paid_units);
    const int64_t withheld = kept > 0 && left > share ? left - share : 0;
    const struct value_piece pieces[] = {{0, withheld}, {kept, left - withheld}};
    out->pieces =
        (struct value_piece *)arena_copy(arena, pieces, sizeof pieces) + (withheld == 0);
    out->piece_count = line->kit_role == KIT_ROLE_KIT ? 0 : withheld == 0 ? 1 : 2;
}

static void record_details(struct order_details *details,
                           const struct order_statement *after, struct arena *arena)
{
    const uint32_t old_count = details->line_count;
    order_details_extend(details, after->line_count, arena);
    details->recorded = details->valued = true;
    details->version = after->version;
    details->source = after->number.size > 0 ? after->source : details->source;
    details->number = after->number.size > 0 ? after->number : details->number;
    memcpy(details->currency, after->currency, sizeof details->currency);
    details->minor_unit = after->minor_unit;
    for (uint32_t i = 0; i < after->line_count; i++) {
        const struct stated_line *line = &after->lines[i];
        uint32_t id = details->lines[i].id;
        for (uint32_t k = 0; i >= old_count && line->reference.size > 0 && k < i; k++) {
            if (slice_equal(after->lines[k].reference, line->reference) &&
                slice_equal(after->lines[k].sku_id, line->sku_id)) {
                id = details->lines[k].id;
            }
        }
        details->lines[i] = (struct line_details){
            .id = line->id != 0 ? line->id : id,
            .reference = line->reference,
            .list = line->list,
            .cost = line->cost,
            .priced = line->priced,
            .refunded = line->refunded,
            .exchanged = line->exchanged,
            .trace = line->trace,
            .lost = line->units[STATED_LOST],
            .damaged = line->units[STATED_DAMAGED],
            .ship_ms = line->units[STATED_SHIPPED] > 0 ? line->ship_ms : 0,
            .return_ms = line->units[STATED_RETURNED] > 0 ? line->return_ms : 0};
        record_pieces(&details->lines[i], line, arena);
    }
}

/* An order from the journal gets back what stated lines do not say. */
static void record_restore_details(struct order_details *details,
                                   const struct order_statement *after,
                                   struct arena *arena)
{
    struct order_details original;
    if (!after->restored ||
        !order_details_load(after->details, after->line_count, arena, &original)) {
        return;
    }
    details->context = original.context;
    for (uint32_t i = 0; i < after->line_count; i++) {
        const struct stated_line *line = &after->lines[i];
        if (line->units[STATED_QUANTITY] == 0 || line->asked >= original.line_count) {
            continue;
        }
        const struct line_details *had = &original.lines[line->asked];
        struct line_details *has = &details->lines[i];
        wide units = 0;
        for (uint32_t k = 0; k < had->piece_count; k++) {
            units += had->pieces[k].units;
        }
        has->id = had->id;
        has->added = had->added;
        if (units == has->pieces[has->piece_count > 1]
                         .units) { /* else the line was dealt out to several */
            has->pieces = had->pieces;
            has->piece_count = had->piece_count;
            has->exchanged = had->exchanged;
            has->replaces_return = had->replaces_return;
        }
    }
}

/* A journal below feature level 5 has only the time of the end. A kit with fewer parts than kits stays open by its
 * parts, so its stated counts show which call ended the order. */
static enum hold_state record_end_state(const struct inventory *inventory,
                                        const struct hold_row *hold,
                                        const struct order_statement *after)
{
    enum hold_state state = HOLD_STATE_UNSPECIFIED;
    if (after->end_state != HOLD_STATE_UNSPECIFIED || !after->restored ||
        after->end_ms == 0 || !rule_applies(inventory, RULE_STATED_END)) {
        return after->end_state;
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        const int64_t *units = after->lines[i].units;
        if (units[STATED_SHIPPED] + units[STATED_CANCELLED] < units[STATED_QUANTITY]) {
            return HOLD_STATE_UNSPECIFIED;
        }
        if (hold_line_open(line) > 0) {
            state = units[STATED_CANCELLED] > line->cancelled ? HOLD_STATE_CANCELLED
                                                              : HOLD_STATE_FULFILLED;
        }
    }
    return state;
}

static void record_end(struct inventory *inventory, struct hold_row *hold,
                       enum hold_state state)
{
    if (state == HOLD_STATE_UNSPECIFIED || hold->state != HOLD_STATE_COMMITTED) {
        (void)order_end_if_done(inventory, hold);
    } else if (state == HOLD_STATE_CANCELLED) {
        hold_turn(inventory, hold, HOLD_PHASE_CANCELLED, STOCK_REASON_CANCEL);
    } else {
        hold_turn(inventory, hold, HOLD_PHASE_FULFILLED, STOCK_REASON_FULFIL);
    }
}

/* 0 if units are open. `had_ms` is what the order says so far. */
static int64_t record_end_time(const struct hold_row *hold,
                               const struct order_statement *after, int64_t had_ms)
{
    int64_t shipped_ms = 0;
    for (uint32_t i = 0; i < after->line_count; i++) {
        const struct stated_line *line = &after->lines[i];
        if (hold_line_open(&hold->lines[i]) > 0 &&
            after->end_state == HOLD_STATE_UNSPECIFIED) {
            return 0;
        }
        if (line->units[STATED_SHIPPED] > 0 && line->ship_ms > shipped_ms) {
            shipped_ms = line->ship_ms;
        }
    }
    if (after->end_ms != 0 || shipped_ms != 0) {
        return after->end_ms != 0 ? after->end_ms : shipped_ms;
    }
    return hold->end_ms != 0       ? had_ms
           : after->update_ms != 0 ? after->update_ms
                                   : after->order_ms;
}

/* An ended order stays as it ended if only its returns or its money change. */
static bool record_reopens(const struct order_step *step,
                           const struct order_statement *after)
{
    const struct hold_row *hold = step->hold;
    bool reopens =
        !hold_state_sold(hold->state) || after->line_count > hold->line_count ||
        (after->end_state != HOLD_STATE_UNSPECIFIED && after->end_state != hold->state);
    for (uint32_t i = 0; !reopens && i < hold->line_count; i++) {
        struct inventory_hold_line line;
        const int64_t *units = after->lines[i].units;
        hold_line_count(hold, &hold->lines[i], &line);
        reopens = units[STATED_QUANTITY] != line.granted ||
                  units[STATED_SHIPPED] != inventory_line_shipped(&line) ||
                  units[STATED_CANCELLED] != inventory_line_cancelled(&line, hold->state);
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        reopens = reopens || order_item_opens(&step->items[i]);
    }
    return reopens && hold->end_ms != 0;
}

void order_record_apply(struct inventory *inventory, const struct order_step *step)
{
    struct hold_row *hold = step->hold;
    const bool was_order = hold_state_sold(hold->state);
    struct order_statement after;
    struct order_details details;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = order_statement_decode(step->statement, &arena, &after);
    ASSERT(status == STATUS_OK); /* order_record_fits has checked a loaded one */
    (void)order_details_load(hold->details, hold->line_count, &arena, &details);
    details.one_purchase = details.one_purchase || !was_order;
    if (!details.recorded) {
        order_bind_recorded(inventory, hold->id);
    }
    if (after.restored) {
        uint8_t replay_step[sizeof after.replay_step];
        store_be64(replay_step, after.replay_step);
        order_mark(inventory, hold->id, RESTORE_MARK,
                   slice_of(replay_step, sizeof replay_step));
    }
    if (record_reopens(step, &after)) {
        order_reopen(inventory, hold);
    } else if (step->item_count > 0 && hold->end_ms == 0) {
        hold_price_changed(inventory, hold);
    }
    record_bind_lines(inventory, step, &after);
    order_items_apply(inventory, step);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        record_count_line(&hold->lines[i], &after.lines[i]);
    }
    kit_follow(hold, true);
    hold_home_cover(inventory, hold, 0, step->ask.request_ms);
    edit_price_restate(inventory, step);
    record_details(&details, &after, &arena);
    record_restore_details(&details, &after, &arena);
    after.end_state = record_end_state(inventory, hold, &after);
    details.end_ms = record_end_time(hold, &after, details.end_ms);
    hold_details_store(inventory, hold, &details, &arena);
    if (after.order_ms != 0 &&
        after.order_ms <= (hold->end_ms != 0 ? hold->end_ms : inventory->log_ms)) {
        hold->create_ms = after.order_ms;
    }
    sale_name_stated(inventory, hold, &after);
    hold_tell(inventory, hold, was_order ? HOLD_EVENT_RECORDED : HOLD_EVENT_COMMITTED);
    backorder_fill(inventory);
    record_end(inventory, hold, after.end_state);
    arena_close(&arena);
}

bool order_record_fits(struct order_step *step, const struct hold_row *hold)
{
    struct order_statement after;
    bool fits =
        order_statement_decode(step->statement, &step->arena, &after) == STATUS_OK &&
        after.line_count >= hold->line_count;
    for (uint32_t i = 0; fits && i < step->item_count; i++) {
        fits = step->items[i].fact && step->items[i].line < after.line_count;
    }
    return fits;
}
