/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies a statement at the hold's shard. The difference in stock becomes the items of one step, which are facts:
 * no shard refuses them for lack of units. When the step is decided, the hold's lines become the stated ones.
 */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/order_reports.h"

static const uint64_t RESTORE_MARK = 0x726573746f726564U; /* has the last replay_step */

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

static bool record_refuses(const struct hold_row *hold, const struct order_plan *plan,
                           struct inventory_outcome *out)
{
    if (record_verdict(hold) != STATUS_OK) {
        outcome_refuse(out, record_verdict(hold), INVENTORY_FIELD_HOLD_ID);
    } else if (plan->fault != INVENTORY_FIELD_NONE) {
        outcome_refuse(out,
                       plan->fault == INVENTORY_FIELD_CURRENCY ? STATUS_INVALID
                                                               : STATUS_QUANTITY_LIMIT,
                       plan->fault);
    } else if (plan->after.line_count > INVENTORY_HOLD_LINES_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LINES);
    }
    return out->status != STATUS_OK;
}

/* A warehouse may report an order before its seller does. Open units keep the allotments that they have. */
static void record_take_channel(struct inventory *inventory, struct hold_row *hold,
                                struct slice channel)
{
    if (hold->channel.size == 0 && channel.size > 0 &&
        hold->state == HOLD_STATE_FULFILLED) {
        hold->channel = slice_of(NULL, 0);
        hold->owns_channel = true;
        state_hold_replace(inventory, &hold->channel, channel);
        hold_dirty(inventory, hold);
    }
}

void order_record_begin(struct inventory *inventory, struct hold_row *hold,
                        const struct order_plan *plan, int64_t prepare_ms,
                        struct arena *arena, struct inventory_outcome *out)
{
    const struct order_statement *statement = &plan->after;
    if (record_refuses(hold, plan, out)) {
        return;
    }
    if (statement->merges) {
        record_take_channel(inventory, hold, statement->channel);
    }
    struct order_step step = order_record_step(inventory, hold, plan, prepare_ms, arena);
    /* The promotions of these prices take part, unless they count the order already. */
    if (statement->restored || hold->prices.size == 0) {
        step.prices = statement->prices;
    } else if (hold->state == HOLD_STATE_EXPIRED || hold->state == HOLD_STATE_RELEASED) {
        step.prices = out->hold.prices;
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
    FACTS_EACH (fact, statement.facts) {
        if (fact->location_id.size > 0 &&
            state_location_find(inventory, fact->location_id) == NULL) {
            outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_FACTS);
            out->line = (uint32_t)(fact - statement.facts.at);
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
        return;
    }
    struct order_plan plan = {.unchanged = true};
    statement.late = order_is_current(&out->hold, &statement);
    if ((!statement.late || statement.merges) &&
        !record_replayed(inventory, hold, &statement)) {
        order_plan_make(&out->hold, &statement, arena, &plan);
    }
    if (!plan.unchanged) {
        order_record_begin(inventory, hold, &plan, command->prepare_ms, arena, out);
    }
    out->superseded = out->status == STATUS_OK && (plan.unchanged || statement.late);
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
                  left = line->paid - out->refunded;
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
        const struct line_details had = details->lines[i];
        details->lines[i] = (struct line_details){
            .id = line->id != 0 ? line->id : id,
            .reference = line->reference,
            .list = line->list,
            .cost = line->cost,
            .priced = line->priced,
            .refunded = units_min(line->refunded, line->paid),
            .credit = line->refunded - units_min(line->refunded, line->paid),
            .exchanged = line->exchanged,
            .trace = line->trace,
            .lost = line->units[STATED_LOST],
            .damaged = line->units[STATED_DAMAGED],
            .ship_ms = line->units[STATED_SHIPPED] > 0 ? line->ship_ms : 0,
            .return_ms = line->units[STATED_RETURNED] > 0 ? line->return_ms : 0};
        record_pieces(&details->lines[i], line, arena);
        /* Units of different prices keep them, if a reporter without totals changes none. */
        const struct value_piece before = line_pieces_sum(&had),
                                 now = line_pieces_sum(&details->lines[i]);
        if (after->merges && !after->sells && before.units == now.units &&
            before.value == now.value && had.piece_count > 0) {
            details->lines[i].pieces = had.pieces;
            details->lines[i].piece_count = had.piece_count;
        }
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
    if (after.merges && !after.sells) {
        hold_details_open(hold, &arena, &details);
    } else {
        (void)order_details_load(hold->details, hold->line_count, &arena, &details);
    }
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
    hold_reports_record(step, &after, &details, &arena);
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
