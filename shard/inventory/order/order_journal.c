/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the hold feed into the statements that restore its orders. */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/journal.h"
#include "shard/inventory/order_reports.h"

enum {
    JOURNAL_EVENTS_MAX = 400, /* of one page */
};

/* Whether another shard may still lack this event's movements, or its purchase. Only the buyer's shard
 * knows whether the buyer was erased, so the RPC handler asks there. */
static bool journal_event_waits(const struct inventory *inventory,
                                const struct inventory_hold_event *event)
{
    const struct hold_row *hold = state_hold_find(inventory, event->hold.hold_id);
    const struct sale_row *sale = sale_find(inventory, event->hold.hold_id);
    return hold_state_sold(event->hold.state) &&
           ((sale != NULL && sale->lines.size > 0) ||
            (hold != NULL && (hold->step != NULL || !hold_home_acked(hold))));
}

static bool journal_event_outdated(const struct inventory_hold_event *event,
                                   const struct inventory_hold_event *end)
{
    for (const struct inventory_hold_event *later = event + 1; later < end; later++) {
        if (order_id_equal(later->hold.hold_id, event->hold.hold_id)) {
            return true;
        }
    }
    return false;
}

/* Participants report their lines' list prices and costs after the event, when they acknowledge it. Without those,
 * a replay would lose the margin and divide a kit's total differently among its parts. */
static struct inventory_hold journal_with_late_prices(const struct inventory *inventory,
                                                      struct inventory_hold hold,
                                                      struct arena *arena)
{
    const struct hold_row *row = state_hold_find(inventory, hold.hold_id);
    struct order_details details, current;
    if (row == NULL || row->line_count < hold.line_count ||
        slice_equal(row->details, hold.details) ||
        !order_details_load(hold.details, hold.line_count, arena, &details) ||
        !order_details_load(row->details, row->line_count, arena, &current)) {
        return hold;
    }
    for (uint32_t i = 0; i < hold.line_count; i++) {
        struct line_details *line = &details.lines[i];
        line->list = money_given(&line->list) ? line->list : current.lines[i].list;
        line->cost = money_given(&line->cost) ? line->cost : current.lines[i].cost;
    }
    hold.details = order_details_pack(&details, arena);
    return hold;
}

struct slice order_journal_encode(const struct inventory *inventory,
                                  const struct inventory_hold *hold, int64_t update_ms,
                                  struct arena *arena)
{
    const struct inventory_hold priced =
        journal_with_late_prices(inventory, *hold, arena);
    struct order_statement statement = order_statement_of(&priced, arena);
    statement.update_ms = update_ms;
    struct order_details details;
    if (order_details_head(hold->details).reports.size > 0 &&
        order_details_load(statement.details, hold->line_count, arena, &details)) {
        struct order_reports
            reports; /* a replay cannot tell the time of a shipment that is not noted */
        order_reports_of(hold, arena, &reports);
        details.reports = order_reports_pack(&reports, arena);
        statement.details = order_details_pack(&details, arena);
    }
    if (rule_applies(inventory, RULE_STATED_END) && order_state_ended(hold->state)) {
        statement.end_state = hold->state;
    }
    return order_statement_pack(&statement, arena);
}

/* 0 unless units are backordered. An order with a partly served line is at the head of that queue. */
static uint64_t journal_rank(const struct inventory_hold *hold)
{
    bool waits = false, served = false;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        const int64_t open = line->granted - inventory_line_shipped(line) -
                             inventory_line_cancelled(line, hold->state);
        waits = waits || line->backordered > 0;
        served = served || (line->backordered > 0 && line->backordered < open);
    }
    return waits ? (served ? 0 : UINT64_MAX / 2) + (uint64_t)hold->create_ms : 0;
}

static void journal_tally_order(const struct inventory *inventory,
                                const struct inventory_hold *hold, struct arena *arena,
                                struct journal_change *change)
{
    struct order_reports reports = {0};
    if (order_details_head(hold->details).reports.size > 0) {
        order_reports_of(hold, arena, &reports);
    }
    change->tallies = arena_alloc(arena, (hold->line_count + reports.applied.count + 1) *
                                             sizeof *change->tallies);
    FACTS_EACH (fact, reports.applied) {
        if (fact->unsold) {
            change->tallies[change->tally_count++] = (struct journal_tally){
                state_hash(inventory, fact->sku_id), 0, fact->quantity};
        }
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        if (inventory_line_shipped(line) > 0) {
            change->tallies[change->tally_count++] =
                (struct journal_tally){state_hash(inventory, line->sku_id),
                                       inventory_line_shipped(line), line->returned};
        }
    }
}

enum status order_journal_read(const struct inventory *inventory, struct arena *arena,
                               struct journal_page *page)
{
    const struct inventory_query query = {
        .from = {.index = page->next_index != 0 ? page->next_index : INVENTORY_FEED_END,
                 .sub = page->next_sub},
        .page_size = JOURNAL_EVENTS_MAX};
    struct inventory_answer feed = {0};
    TRY(read_hold_feed(inventory, &query, arena, &feed));
    const struct inventory_hold_event *end = feed.hold_events;
    size_t line_count = 0;
    for (; end < feed.hold_events + feed.hold_event_count; end++) {
        if (journal_event_waits(inventory, end)) {
            feed.next = end->position;
            page->waiting_ms = end->log_ms;
            break;
        }
        line_count += end->hold.line_count;
    }
    page->next_index = feed.next.index;
    page->next_sub = feed.next.sub;
    page->last_hash = inventory->options.range.end - 1;
    page->changes =
        arena_alloc(arena, (feed.hold_event_count + 1) * sizeof *page->changes);
    page->sku_ids = arena_alloc(arena, (line_count + 1) * sizeof *page->sku_ids);
    for (const struct inventory_hold_event *event = feed.hold_events; event < end;
         event++) {
        const struct inventory_hold *hold = &event->hold;
        const bool sold = hold_state_sold(hold->state);
        if ((!sold && hold->state != HOLD_STATE_RELEASED) ||
            journal_event_outdated(event, end)) {
            continue;
        }
        page->changes[page->change_count++] = (struct journal_change){
            .kind = sold ? JOURNAL_ORDER : JOURNAL_RELEASE,
            .index = event->position.index,
            .sub = event->position.sub,
            .id = {hold->hold_id.anchor, hold->hold_id.unique},
            .number = sold ? journal_rank(hold) : (uint64_t)hold->create_ms,
            .body = sold ? order_journal_encode(inventory, hold, event->log_ms, arena)
                         : slice_of(NULL, 0)};
        journal_tally_order(inventory, hold, arena,
                            &page->changes[page->change_count - 1]);
        for (uint32_t i = hold->line_count;
             sold && i-- > 0;) { /* parts before their kit */
            page->sku_ids[page->sku_count] = hold->lines[i].sku_id;
            page->sku_count +=
                !order_line_is_money(hold->lines[i].sku_id, hold->lines[i].granted);
        }
    }
    return STATUS_OK;
}
