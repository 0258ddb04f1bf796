/* SPDX-License-Identifier: Apache-2.0 */
/* Promotion limits and refunds, from what traders have asked and were told. */
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/inventory/order_details.h"
#include "shard/query/sku_types.h"
#include "tests/sim/trade/trade_private.h"

static int64_t cents_of(struct inventory_money money)
{
    return money.units * (MONEY_NANOS / CENT_NANOS) + money.nanos / CENT_NANOS;
}

/* --- Outcomes ---------------------------------------------------------------------------- */

static bool call_begins_with(const struct trade_call *call, enum order_action action)
{
    const struct inventory_order *command = &call->command.order;
    return call->command.kind == INVENTORY_ORDER_CHANGE && command->item_count > 0 &&
           (action == ORDER_RETURN ? trade_action_returns(command->items[0].action)
                                   : command->items[0].action == action);
}

/* The order that the call may take units from, or NULL. */
static struct trade_order *call_shrinks(const struct trade *trade,
                                        const struct trade_call *call)
{
    const struct inventory_command *command = &call->command;
    if (command->kind == INVENTORY_HOLD_CREATE) {
        return command->hold_create.replace_count > 0
                   ? trade_order_find(trade, command->hold_create.replaces[0])
                   : NULL;
    }
    if (command->kind == INVENTORY_HOLD_MERGE) {
        return trade_order_find(trade, command->order.donor);
    }
    return command->kind == INVENTORY_HOLD_RELEASE ||
                   command->kind == INVENTORY_HOLD_CANCEL ||
                   (command->kind == INVENTORY_HOLD_COMMIT &&
                    command->hold_change.line_count > 0) ||
                   call_begins_with(call, ORDER_CANCEL)
               ? call->order
               : NULL;
}

static bool order_has_totals(const struct trade_order *order)
{
    return order->quote != NULL && order->quote->totals;
}

void prices_decided(struct trade *trade, struct trade_call *call,
                    const struct inventory_outcome *outcome)
{
    struct trade_totals *totals = &trade->world->counts.trade;
    struct trade_order *order = call->order, *shrunk = call_shrinks(trade, call);
    enum inventory_command_kind kind = call->command.kind;
    totals->limit_refusals += outcome->status == STATUS_PROMOTION_EXHAUSTED;
    if (!call->done) {
        return;
    }
    if (shrunk != NULL) {
        call->shrunk_before = shrunk->shrunk;
        shrunk->shrunk = call;
    }
    for (uint32_t i = 0; kind == INVENTORY_HOLD_CREATE && i < outcome->hold.line_count;
         i++) {
        const struct inventory_hold_line *line = &outcome->hold.lines[i];
        call->granted[trade_sku(line->sku_id)] +=
            line->kit_role < KIT_ROLE_PART ? line->granted : 0;
    }
    if (kind == INVENTORY_HOLD_MERGE && shrunk != NULL) {
        order->merged +=
            shrunk->merged + (shrunk->quote != NULL ? shrunk->quote->subtotal : 0);
    }
    order->committed |= kind == INVENTORY_HOLD_COMMIT;
    order->retaken_us = outcome->retaken ? call->completed_us : order->retaken_us;
    order->paid += call->quote != NULL ? call->quote->total : 0;
    order->refunded += cents_of(outcome->refund);
    call->refund = outcome->refund;
    bool returns = call_begins_with(call, ORDER_RETURN);
    totals->refunds += cents_of(call->refund) > 0;
    totals->quoted_edits += call->quote != NULL && kind == INVENTORY_ORDER_CHANGE;
    totals->exchanges += call->quote != NULL && returns;
    /* Repeating CancelHold under another request id refunds nothing. */
    bool must_refund = returns || call_begins_with(call, ORDER_CANCEL);
    bool may_refund = must_refund || kind == INVENTORY_HOLD_CANCEL;
    order->refund_unknown |=
        (may_refund && order->inherits && !money_given(&call->refund)) ||
        (shrunk == order && !may_refund);
    /* The units that a merge has brought have a price only if their cart had one. */
    if (money_given(&call->refund)
            ? !may_refund || (!order_has_totals(order) && order->merged == 0)
            : must_refund && order_has_totals(order) && !order->inherits) {
        world_violation(trade->world, "refunds",
                        "request %llu lacks its refund, or has one without totals",
                        (unsigned long long)call->request);
    }
}

/* --- Refunds ----------------------------------------------------------------------------- */

/* NULL: it has left memory. */
static const struct inventory_hold *
order_read(struct trade *trade, const struct trade_order *order, struct arena *arena)
{
    const struct inventory_answer *answer = trade_read(
        trade, order->id.anchor,
        (struct inventory_query){.kind = INVENTORY_QUERY_HOLD, .hold_id = order->id},
        arena);
    return answer->hold_count > 0 ? answer->holds : NULL;
}

static void refunds_add_up(struct trade *trade, const struct trade_order *order,
                           struct arena *arena)
{
    const struct inventory_hold *hold = order_read(trade, order, arena);
    struct order_details details = {0};
    if (hold != NULL) {
        order_details_of(hold, arena, &details);
    }
    const struct line_money money = order_money(&details);
    int64_t kept = money.paid - money.refunded;
    bool exact = hold != NULL && !order->refund_unknown &&
                 order->created->mode == HOLD_MODE_ALL_OR_NOTHING;
    int64_t rest = order->paid - order->refunded - kept;
    if (rest < -order->merged ||
        (exact && (rest > 0 || money.refunded != order->refunded))) {
        world_violation(trade->world, "refunds",
                        "order %llx has paid %lld, got %lld back and keeps %lld",
                        (unsigned long long)order->id.unique, (long long)order->paid,
                        (long long)order->refunded, (long long)kept);
    }
}

static void refund_is_remembered(struct trade *trade, const struct trade_call *call,
                                 struct arena *arena)
{
    struct inventory_command asked = call->command;
    asked.identity =
        (struct inventory_identity){.kind = INVENTORY_IDENTITY_REQUEST,
                                    .anchor = call->order->id.anchor,
                                    .request_id = world_request_id(call->request),
                                    .fingerprint = inventory_command_fingerprint(&asked)};
    const struct inventory_answer *answer = trade_read(
        trade, asked.identity.anchor,
        (struct inventory_query){.kind = INVENTORY_QUERY_OUTCOME, .asked = &asked},
        arena);
    if (answer->outcome == NULL ||
        !money_equal(&answer->outcome->refund, &call->refund)) {
        world_violation(trade->world, "refunds",
                        "a retry of request %llu would get another refund",
                        (unsigned long long)call->request);
    }
}

/* --- Limits ------------------------------------------------------------------------------ */

/* The units of one promotion that a call was granted. The order surely has them during [from, until). */
struct grant {
    const struct trade_order *order;
    const struct trade_quote *quote;
    enum trade_offer offer;
    uint64_t request;
    int64_t units;
    uint64_t from_us, until_us;
};

/* The grants of one promotion, by order. */
struct grants {
    struct trade *trade;
    const struct grant *all;
    size_t count;
    struct arena *arena;
};

static uint64_t grant_promotion(const struct grant *grant)
{
    return (uint64_t)grant->quote->campaign * TRADE_OFFERS + grant->offer;
}

static int grant_compare(const void *left, const void *right)
{
    const struct grant *a = left, *b = right;
    const uint64_t x[] = {grant_promotion(a), a->order->id.unique, a->request};
    const uint64_t y[] = {grant_promotion(b), b->order->id.unique, b->request};
    size_t at = x[0] != y[0] ? 0 : x[1] != y[1] ? 1 : 2;
    return (x[at] > y[at]) - (x[at] < y[at]);
}

static struct grant grant_of(const struct trade_call *call, enum trade_offer offer)
{
    const struct trade_order *order = call->order;
    struct grant grant = {
        order,
        call->quote,
        offer,
        call->request,
        .from_us = call->completed_us > order->retaken_us ? call->completed_us
                                                          : order->retaken_us,
        .until_us = order->committed ? UINT64_MAX : 0}; /* else it may have expired */
    for (unsigned i = 0; i < call->quote->piece_count; i++) {
        const struct trade_piece *piece = &call->quote->pieces[i];
        int64_t units = call->command.kind == INVENTORY_HOLD_CREATE
                            ? call->granted[piece->sku] - piece->first_unit
                            : piece->quantity;
        if ((piece->offers >> offer & 1) != 0 && units > 0) {
            grant.units += units < piece->quantity ? units : piece->quantity;
        }
    }
    for (const struct trade_call *other = order->shrunk; other != NULL;
         other = other->shrunk_before) {
        if (other != call && other->completed_us >= call->invoked_us &&
            other->invoked_us < grant.until_us) {
            grant.until_us = other->invoked_us;
        }
    }
    return grant;
}

/* What one order has of a promotion. */
struct holding {
    int64_t units;
    unsigned codes; /* 1 << each */
};

static void holding_add(struct holding *holding, int64_t units, uint64_t code)
{
    holding->units += units;
    holding->codes |= units > 0 ? 1U << code : 0;
}

/* Adds it to the counts that concern the user. */
static void holding_count(struct holding holding, const struct grant *of,
                          const struct grant *user, uint64_t *counts)
{
    bool own = of->quote->buyer == user->quote->buyer, uses = holding.units > 0;
    counts[PROMOTION_USES] += uses;
    counts[PROMOTION_USES_BY_BUYER] += own && uses;
    counts[PROMOTION_USES_BY_CODE] +=
        of->offer == OFFER_CODES && (holding.codes >> user->quote->code & 1) != 0;
    counts[PROMOTION_UNITS] += (uint64_t)holding.units;
    counts[PROMOTION_UNITS_BY_BUYER] += own ? (uint64_t)holding.units : 0;
}

/* Of the order whose grants begin at `*at`, which moves past them. At time 0: all that it ever had. */
static struct holding holding_at(const struct grants *grants, size_t *at,
                                 uint64_t time_us)
{
    const struct trade_order *order = grants->all[*at].order;
    struct holding holding = {0};
    for (; *at < grants->count && grants->all[*at].order == order; ++*at) {
        const struct grant *grant = &grants->all[*at];
        if (time_us == 0 || (grant->from_us <= time_us && time_us < grant->until_us)) {
            holding_add(&holding, grant->units, grant->quote->code);
        }
    }
    return holding;
}

static void limits_fail(const struct grants *grants, const struct grant *user,
                        const char *what, unsigned count, uint64_t value)
{
    static const char *const names[PROMOTION_COUNTS] = {
        "uses", "uses by the buyer", "uses of the code", "units", "units of the buyer"};
    world_violation(
        grants->trade->world, "limits", "promotion P%llu of request %llu has %llu %s, %s",
        (unsigned long long)grant_promotion(user), (unsigned long long)user->request,
        (unsigned long long)value, names[count], what);
}

static void limits_hold(const struct grants *grants, const struct grant *user)
{
    uint64_t counts[PROMOTION_COUNTS] = {0};
    for (size_t at = 0; at < grants->count;) {
        const struct grant *of = &grants->all[at];
        holding_count(holding_at(grants, &at, user->from_us), of, user, counts);
    }
    for (unsigned count = 0; count < PROMOTION_COUNTS; count++) {
        uint64_t limit = trade_limit(user->offer, count);
        if (limit != 0 && counts[count] > limit) {
            limits_fail(grants, user, "above its limit", count, counts[count]);
        }
    }
}

/* With totals, each line knows its quote. Without, the units that were added last are cancelled first. */
static int64_t use_units(const struct inventory_hold *hold, const struct price_item *use,
                         struct arena *arena)
{
    struct order_details details;
    int64_t units = -use->first_unit;
    if (use->minor_unit == 0) {
        return price_item_units(use, price_units_of(hold, use->sku_id)).ordered;
    }
    order_details_of(hold, arena, &details);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (order_line_quoted_by(hold, &details, i, use)) {
            units += hold->lines[i].granted -
                     inventory_line_cancelled(&hold->lines[i], hold->state);
        }
    }
    return units < 0 ? 0 : units < use->quantity ? units : use->quantity;
}

static struct holding holding_of(const struct inventory_hold *hold,
                                 struct slice promotion, struct arena *arena)
{
    struct holding holding = {0};
    struct price_reader reader;
    struct price_item use;
    for (prices_open(&reader, hold->prices); prices_next_of(&reader, PRICE_USE, &use);) {
        if (slice_equal(use.promotion, promotion)) {
            holding_add(&holding, use_units(hold, &use, arena), use.code_id);
        }
    }
    return holding;
}

static bool uses_read(const struct grants *grants, const struct grant *user,
                      struct slice promotion, struct promotion_uses *out)
{
    const uint64_t key = promotion_key(promotion, SIM_HASH_SEED),
                   code = user->quote->code;
    const struct buyer_keys buyer = {.own = {user->quote->buyer, user->quote->buyer}};
    const struct uses_query asked = {.keys = &key,
                                     .key_count = 1,
                                     .buyer = buyer.own,
                                     .merged = buyer.merged,
                                     .merged_count = buyer.merged_count,
                                     .codes = &code,
                                     .code_count = 1};
    struct replica_query query;
    struct uses_list list;
    if (QUERY_PACK(PROMOTION_USES, grants->arena, &query, &asked) != STATUS_OK ||
        QUERY_UNPACK(
            PROMOTION_USES,
            people_read(grants->trade->world, REPLICA_SKU, key, &query, grants->arena)
                ->response,
            grants->arena, &list) != STATUS_OK ||
        list.count != 1) {
        return false;
    }
    *out = list.uses[0];
    return true;
}

/* An open order reports cancelled units at once only if units are limited. */
static void limits_count_orders(const struct grants *grants, const struct grant *user)
{
    const struct slice promotion =
        trade_promotion(grants->trade, user->quote->campaign, user->offer);
    uint64_t least[PROMOTION_COUNTS] = {0}, most[PROMOTION_COUNTS] = {0};
    struct promotion_uses uses;
    for (size_t at = 0; at < grants->count;) {
        const struct grant *of = &grants->all[at];
        size_t again = at;
        const struct holding ever = holding_at(grants, &again, 0);
        const struct holding surely = holding_at(grants, &at, UINT64_MAX - 1);
        if (of->order->committed) {
            const struct inventory_hold *hold =
                order_read(grants->trade, of->order, grants->arena);
            const struct holding now =
                hold != NULL ? holding_of(hold, promotion, grants->arena) : surely;
            bool exact = hold != NULL && (hold->state != HOLD_STATE_COMMITTED ||
                                          user->offer == OFFER_UNITS);
            holding_count(now.units < surely.units ? surely : now, of, user, least);
            holding_count(exact ? now : ever, of, user, most);
        }
    }
    bool read = uses_read(grants, user, promotion, &uses);
    ASSERT(read);
    for (unsigned count = 0; count < PROMOTION_COUNTS; count++) {
        bool elsewhere = user->offer == OFFER_UNLIMITED; /* in stripes */
        if (uses.undecided[count] > 0) {
            limits_fail(grants, user, "still undecided", count, uses.undecided[count]);
        } else if (uses.decided[count] > most[count]) {
            limits_fail(grants, user, "more than its orders", count, uses.decided[count]);
        } else if (uses.decided[count] < least[count] && !elsewhere) {
            limits_fail(grants, user, "fewer than its orders", count,
                        uses.decided[count]);
        }
    }
}

static void limits_finish(struct trade *trade, struct arena *arena)
{
    struct grant *all = NULL;
    size_t count = 0, capacity = 0;
    for (size_t i = 0; i < trade->call_count * TRADE_OFFERS; i++) {
        const struct trade_call *call = trade->calls[i / TRADE_OFFERS];
        if (call->done && call->quote != NULL) {
            memory_reserve((void **)&all, &capacity, count + 1, sizeof *all);
            all[count] = grant_of(call, (enum trade_offer)(i % TRADE_OFFERS));
            count += all[count].units > 0;
        }
    }
    if (count > 0) {
        qsort(all, count, sizeof *all, grant_compare);
    }
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count &&
               grant_promotion(&all[end]) == grant_promotion(&all[first])) {
            end++;
        }
        const struct grants grants = {trade, &all[first], end - first, arena};
        for (size_t i = first; i < end; i++) {
            trade->world->counts.trade.code_uses += all[i].offer == OFFER_CODES;
            limits_hold(&grants, &all[i]);
            limits_count_orders(&grants, &all[i]);
            arena_reset(arena);
        }
    }
    free(all);
}

void prices_finish(struct trade *trade)
{
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    limits_finish(trade, &arena);
    for (size_t i = 0; i < trade->order_count; i++) {
        if (order_has_totals(trade->orders[i]) && trade->orders[i]->committed) {
            refunds_add_up(trade, trade->orders[i], &arena);
        }
    }
    for (size_t i = 0; i < trade->call_count; i++) {
        if (money_given(&trade->calls[i]->refund)) {
            refund_is_remembered(trade, trade->calls[i], &arena);
        }
    }
    arena_close(&arena);
}
