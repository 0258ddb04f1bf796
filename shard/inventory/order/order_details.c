/* SPDX-License-Identifier: Apache-2.0 */
/* The stored form of an order's details, and what a shard adds to them. */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/state/rows.h"

enum {
    DETAILS_RECORDED = 1,
    DETAILS_VALUED = 2,
    DETAILS_CONTEXT = 4,
    DETAILS_ONE_PURCHASE = 8,
    DETAILS_END = 16,
    DETAILS_REPORTS = 32,
    DETAILS_EDITED = 64,
    DETAILS_PER_KIT = 128,
    DETAILS_FLAGS = 255,
    LINE_NAMED = 1,
    LINE_COST = 2,
    LINE_PRICED = 4,
    LINE_ADDED = 8,
    LINE_QUOTED = 16,
    LINE_DATED = 32,
    LINE_CORRECTED = 64,
    LINE_REPLACES_RETURN = 128,
    LINE_TRACED = 256,
    LINE_CREDIT = 512,
    LINE_FLAGS = 1023,
    DETAILS_BLOCK_BYTES = 4096, /* enough for those of most orders */
};

static void details_head_wire(struct wire *wire, struct order_details *details)
{
    unsigned flags = WIRE_FLAGS(
        wire, VARINT,
        wire_bit(details->context.size > 0, DETAILS_CONTEXT) |
            wire_bit(details->reports.size > 0, DETAILS_REPORTS) |
            wire_bit(details->end_ms != 0, DETAILS_END),
        {DETAILS_EDITED, &details->edited}, {DETAILS_PER_KIT, &details->per_kit},
        {DETAILS_RECORDED, &details->recorded}, {DETAILS_VALUED, &details->valued},
        {DETAILS_ONE_PURCHASE, &details->one_purchase});
    wire_require(wire, flags <= DETAILS_FLAGS);
    if (details->recorded) {
        wire_slice(wire, &details->source);
        wire_slice(wire, &details->number);
        wire_u64(wire, &details->version);
    }
    if (details->valued) {
        wire_string(wire, details->currency, sizeof details->currency);
        WIRE_BOUNDED(wire, details->minor_unit, MONEY_NANOS);
    }
    if (flags & DETAILS_END) {
        wire_quantity(wire, &details->end_ms);
    }
    if (flags & DETAILS_CONTEXT) {
        wire_slice(wire, &details->context);
    }
    if (flags & DETAILS_REPORTS) {
        wire_slice(wire, &details->reports);
    }
}

static void value_piece_wire(struct wire *wire, struct value_piece *piece)
{
    wire_quantity(wire, &piece->units);
    wire_quantity(wire, &piece->value);
}

WIRE_INLINE void line_details_wire(struct wire *wire, struct line_details *line,
                                   uint32_t index)
{
    unsigned flags =
        wire_bit(line->id != index + 1 || line->reference.size > 0, LINE_NAMED) |
        wire_bit(money_given(&line->cost), LINE_COST) |
        wire_bit(inventory_trace_given(&line->trace), LINE_TRACED) |
        wire_bit(line->quoted_as != 0, LINE_QUOTED) |
        wire_bit(line->credit != 0, LINE_CREDIT) |
        wire_bit((line->ship_ms | line->return_ms) != 0, LINE_DATED) |
        wire_bit((line->exchanged | line->lost | line->damaged) != 0, LINE_CORRECTED);
    flags = WIRE_FLAGS(wire, VARINT, flags, {LINE_PRICED, &line->priced},
                       {LINE_ADDED, &line->added},
                       {LINE_REPLACES_RETURN, &line->replaces_return});
    wire_require(wire, flags <= LINE_FLAGS);
    money_wire(wire, &line->list);
    if (flags & LINE_NAMED) {
        WIRE_BOUNDED(wire, line->id, INVENTORY_HOLD_LINES_MAX);
        wire_slice(wire, &line->reference);
    }
    if (flags & LINE_COST) {
        money_wire(wire, &line->cost);
    }
    if (line->priced) {
        wire_quantity(wire, &line->refunded);
        WIRE_LIST(wire, line->pieces, line->piece_count, value_piece_wire);
    }
    if (flags & LINE_QUOTED) {
        WIRE_BOUNDED(wire, line->quoted_as, index + 1);
        wire_quantity(wire, &line->quoted_unit);
    }
    if (flags & LINE_DATED) {
        wire_quantity(wire, &line->ship_ms);
        wire_quantity(wire, &line->return_ms);
    }
    if (flags & LINE_TRACED) {
        wire_slice(wire, &line->trace.lot);
        wire_slice(wire, &line->trace.serials);
    }
    if (flags & LINE_CORRECTED) {
        wire_quantity(wire, &line->exchanged);
        wire_quantity(wire, &line->lost);
        wire_quantity(wire, &line->damaged);
    }
    if (flags & LINE_CREDIT) {
        wire_quantity(wire, &line->credit);
    }
}

WIRE_INLINE void details_wire(struct wire *wire, struct order_details *details)
{
    details_head_wire(wire, details);
    for (uint32_t i = 0; i < details->line_count && wire_has_tail(wire, true); i++) {
        line_details_wire(wire, &details->lines[i], i);
    }
}

void order_details_extend(struct order_details *details, uint32_t line_count,
                          struct arena *arena)
{
    struct line_details *lines = arena_alloc(arena, (line_count + 1) * sizeof *lines);
    for (uint32_t i = 0; i < line_count; i++) {
        lines[i] = i < details->line_count ? details->lines[i]
                                           : (struct line_details){.id = i + 1};
    }
    details->lines = lines;
    details->line_count = line_count;
}

bool order_details_load(struct slice bytes, uint32_t line_count, struct arena *arena,
                        struct order_details *out)
{
    struct wire *wire = WIRE_READER(bytes, arena);
    *out = (struct order_details){0};
    order_details_extend(out, line_count, arena);
    if (bytes.size > 0) {
        details_wire(wire, out);
    }
    return wire_finish(wire) == STATUS_OK;
}

struct order_details order_details_head(struct slice bytes)
{
    struct order_details details = {0};
    details_head_wire(WIRE_READER(bytes, NULL), &details);
    return details;
}

struct slice order_details_pack(const struct order_details *details, struct arena *arena)
{
    struct buffer bytes = {0};
    details_wire(WIRE_WRITER(&bytes), WIRE_MUTABLE(details));
    const struct slice packed = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return packed;
}

/* --- At the hold's shard -------------------------------------------------------------------- */

void hold_details_open(const struct hold_row *hold, struct arena *arena,
                       struct order_details *out)
{
    struct inventory_hold view;
    view_hold_row(hold, arena, &view);
    order_details_of(&view, arena, out);
}

void hold_details_store(struct inventory *inventory, struct hold_row *hold,
                        const struct order_details *details, struct arena *arena)
{
    state_hold_replace(inventory, &hold->details, order_details_pack(details, arena));
    hold_dirty(inventory, hold);
}

struct inventory_money hold_details_follow(struct inventory *inventory,
                                           struct hold_row *hold,
                                           struct order_details *details,
                                           const struct order_change *change,
                                           struct arena *arena)
{
    struct inventory_hold after;
    view_hold_row(hold, arena, &after);
    const struct inventory_money refund =
        order_money_follow(details, &after, change, arena);
    details->edited = details->recorded && details->reports.size > 0;
    hold_details_store(inventory, hold, details, arena);
    return refund;
}

struct inventory_money sku_cost_in(const struct inventory_sku *sku, const char *currency,
                                   int64_t at_ms)
{
    const struct inventory_money cost =
        price_cost_at(&sku->cost, sku->list_prices, currency, at_ms);
    return money_given(&cost) ? cost : sku->cost;
}

static struct inventory_money sku_prices_cost(const struct sku_prices *prices,
                                              const char *currency)
{
    struct wire *wire = WIRE_READER(prices->other_costs, NULL);
    while (wire_ok(wire) && wire_unread(wire).size > 0) {
        struct inventory_money cost = {0};
        money_wire(wire, &cost);
        if (wire_ok(wire) && currency_equal(cost.currency, currency)) {
            return cost;
        }
    }
    return prices->cost;
}

/* The SKU's costs in the other currencies of its price lists, one after the other. */
static struct slice sku_other_costs(const struct inventory_sku *sku, int64_t at_ms,
                                    struct arena *arena)
{
    struct buffer costs = {0};
    struct price_entry entry;
    for (struct slice rest = sku->list_prices; price_entry_next(&rest, &entry);) {
        struct inventory_money cost =
            sku_prices_cost(&(struct sku_prices){.other_costs = buffer_slice(&costs)},
                            entry.price.currency);
        if (money_given(&cost) ||
            currency_equal(entry.price.currency, sku->price.currency) ||
            !(money_given(&entry.cost) ||
              currency_equal(entry.price.currency, sku->cost.currency))) {
            continue;
        }
        cost = price_cost_at(&sku->cost, sku->list_prices, entry.price.currency, at_ms);
        if (money_given(&cost)) {
            money_wire(WIRE_WRITER(&costs), &cost);
        }
    }
    const struct slice copy =
        costs.size > 0 ? arena_slice(arena, buffer_slice(&costs)) : slice_of(NULL, 0);
    buffer_close(&costs);
    return copy;
}

struct sku_prices sku_prices_of(const struct inventory *inventory, uint64_t sku_hash,
                                struct arena *arena)
{
    const struct table_node *node = table_find_hash(&inventory->skus, sku_hash);
    struct sku_prices prices = {0};
    if (node != NULL) {
        const struct sku_row *row = CONTAINER_OF(node, const struct sku_row, node);
        uint8_t block[DETAILS_BLOCK_BYTES];
        struct inventory_sku sku = {0};
        struct arena scratch;
        arena_init(&scratch, block, sizeof block, 0);
        enum status status =
            rows_sku_decode(slice_of(row->document, row->document_size), &scratch, &sku);
        ASSERT(status == STATUS_OK); /* it was checked when it was loaded */
        prices.list = sku.price;
        if (arena != NULL) {
            prices.cost = sku_cost_in(&sku, sku.price.currency, inventory->log_ms);
            prices.other_costs = sku_other_costs(&sku, inventory->log_ms, arena);
        }
        arena_close(&scratch);
    }
    return prices;
}

static bool money_fill(struct inventory_money *money, const struct inventory_money *from)
{
    const bool fills = !money_given(money) && money_given(from);
    *money = fills ? *from : *money;
    return fills;
}

/* The list price in the newest quote of the line's SKU, or of its kit's. No currency: there is none. */
static struct inventory_money line_quoted_list(const struct hold_row *hold,
                                               const struct hold_line_row *line)
{
    struct inventory_money list = {0};
    struct price_reader reader;
    struct price_item item;
    line = line->kit_role >= KIT_ROLE_PART ? &hold->lines[line->kit_role - KIT_ROLE_PART]
                                           : line;
    for (prices_open(&reader, hold->prices);
         prices_next_of(&reader, PRICE_LINE, &item);) {
        list = slice_equal(item.sku_id, line->sku->node.id) ? item.list : list;
    }
    return list;
}

/* A line's cost is in the currency that it was sold in, if the SKU has one. */
static bool line_note_prices(struct line_details *line, const struct hold_row *hold,
                             const struct hold_line_row *row,
                             const struct sku_prices *prices)
{
    const struct inventory_money quoted =
        hold->prices.size > 0 ? line_quoted_list(hold, row) : prices->list;
    const struct inventory_money cost = sku_prices_cost(prices, quoted.currency);
    const bool listed =
        money_fill(&line->list, money_given(&quoted) && (!line->added || line->priced) &&
                                        row->kit_role < KIT_ROLE_PART
                                    ? &quoted
                                    : &prices->list);
    return money_fill(&line->cost, &cost) || listed;
}

/* Gives the lines from `first` on the prices of a participant's message or, without one, those of this shard. */
static void details_note(struct inventory *inventory, struct hold_row *hold,
                         uint32_t first, const struct inventory_hold_message *message)
{
    uint8_t block[DETAILS_BLOCK_BYTES];
    struct order_details details;
    struct arena arena;
    const bool commits = first == 0 && message == NULL;
    bool changed = commits || hold->details.size ==
                                  0; /* callers see line ids once there are details */
    arena_init(&arena, block, sizeof block, 0);
    (void)order_details_load(hold->details, hold->line_count, &arena, &details);
    details.one_purchase = details.one_purchase || commits;
    for (uint32_t i = first; i < hold->line_count; i++) {
        const struct hold_line_row *row = &hold->lines[i];
        struct line_details *line = &details.lines[i];
        if (message == NULL && row->kit_role == KIT_ROLE_KIT && row->granted > 1 &&
            rule_applies(inventory, RULE_ORDER_REPORTS)) {
            details.per_kit = changed = true;
        }
        if (message != NULL ? row->sku->node.hash == message->sku_hash : !row->remote) {
            const struct sku_prices prices =
                message != NULL ? (struct sku_prices){message->list_price, message->cost,
                                                      message->other_costs}
                                : sku_prices_of(inventory, row->sku->node.hash, &arena);
            changed |= line_note_prices(line, hold, row, &prices);
        }
        if (line->reference.size == 0 && details.lines[row->origin].reference.size > 0) {
            line->reference =
                details.lines[row->origin].reference; /* a piece of a split line */
            changed = true;
        }
    }
    if (changed) {
        hold_details_store(inventory, hold, &details, &arena);
    }
    arena_close(&arena);
}

void hold_details_note_prices(struct inventory *inventory, struct hold_row *hold,
                              uint32_t first)
{
    if (state_level_4(inventory) && first < hold->line_count &&
        hold->state == HOLD_STATE_COMMITTED) {
        details_note(inventory, hold, first, NULL);
    }
}

void hold_details_hear(struct inventory *inventory, struct hold_row *hold,
                       const struct inventory_hold_message *message)
{
    if (state_level_4(inventory) && hold_state_sold(hold->state) &&
        (money_given(&message->list_price) || money_given(&message->cost) ||
         message->other_costs.size > 0)) {
        details_note(inventory, hold, 0, message);
    }
}
