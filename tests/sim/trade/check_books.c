/* SPDX-License-Identifier: Apache-2.0 */
/* At the end, requests, the ledger, orders, levels and deliveries must all tell the same. */
#include "shard/query/sku_types.h"
#include "tests/sim/trade/trade_private.h"

struct books {
    struct trade *trade;
    struct arena arena;
    /* Sums over the orders. */
    int64_t committed[TRADE_SKUS][TRADE_LOCATIONS];
    int64_t waiting[TRADE_SKUS][TRADE_LOCATIONS][2]; /* without a channel, and with one */
};

/* --- Requests ---------------------------------------------------------------------------- */

/* By how much the items change `committed` of a SKU. False: that depends on the parts of a kit. */
static bool items_commit(const struct inventory_order *command, bool lacks_parts,
                         unsigned sku, int64_t *out_units)
{
    *out_units = 0;
    for (uint32_t i = 0; i < command->item_count; i++) {
        const struct inventory_order_item *item = &command->items[i];
        bool kit = trade_sku(item->sku_id) == TRADE_KIT;
        int64_t units =
            item->quantity * (kit ? trade_per_kit(sku) : trade_sku(item->sku_id) == sku);
        if (item->action == ORDER_SHIP || item->action == ORDER_CLOSE) {
            if (kit && units > 0) {
                return false;
            }
            *out_units -= units;
        } else if (kit && units > 0 && item->action != ORDER_ADD && lacks_parts) {
            return false;
        } else if (item->action == ORDER_CANCEL) {
            *out_units -= units;
        } else if (item->action == ORDER_UNSHIP || (item->action == ORDER_ADD && !kit)) {
            *out_units += units; /* an added kit is followed by its parts */
        }
    }
    return command->item_count > 0 || command->all == ORDER_MOVE;
}

static void books_call(struct books *books, const struct trade_call *call)
{
    const struct inventory_order *command = &call->command.order;
    bool orders = call->done && call->command.kind == INVENTORY_ORDER_CHANGE;
    bool right = call->done || !call->moves_stock;
    for (unsigned sku = 0; orders && sku < TRADE_SKUS; sku++) {
        int64_t units;
        if (items_commit(command, call->order->kit_lacks_parts, sku, &units)) {
            for (unsigned location = 0; location < TRADE_LOCATIONS; location++) {
                units -= call->committed[sku][location];
            }
            right = right && units == 0;
        }
    }
    for (uint32_t i = 0; orders && i < command->item_count; i++) {
        const struct inventory_order_item *item = &command->items[i];
        unsigned sku = trade_sku(item->sku_id);
        if (item->action == ORDER_MOVE && sku != TRADE_KIT && command->item_count == 1) {
            right = right && call->committed[sku][trade_location(item->to_location_id)] ==
                                 item->quantity;
        } else if (trade_action_returns(item->action) && sku != TRADE_KIT) {
            call->order->returned[sku] += item->quantity;
        } else if (trade_action_returns(item->action)) {
            call->order->kit_returned = true;
        }
    }
    if (!right) {
        world_violation(books->trade->world, "books",
                        "the ledger has other units for request %llu than it was told",
                        (unsigned long long)call->request);
    }
}

/* --- Orders ------------------------------------------------------------------------------ */

/* A kit of which some parts are cancelled has shipped, or come back, once the others have. */
static bool kit_is_whole(const struct inventory_hold *hold, uint32_t kit)
{
    const struct inventory_hold_line *own = &hold->lines[kit];
    int64_t shipped = own->granted, returned = own->granted, cancelled = own->granted;
    bool whole = true;
    for (unsigned sku = 0; sku < TRADE_SKUS; sku++) {
        struct inventory_hold_line sum = {0};
        int64_t each = trade_per_kit(sku);
        for (uint32_t i = 0; i < hold->line_count; i++) {
            const struct inventory_hold_line *line = &hold->lines[i];
            if (line->kit_role == KIT_ROLE_PART + kit && trade_sku(line->sku_id) == sku) {
                const int64_t gone = inventory_line_cancelled(line, hold->state);
                sum.granted += line->granted;
                sum.shipped += inventory_line_shipped(line) + gone;
                sum.returned += line->returned + gone;
                sum.cancelled += gone;
            }
        }
        whole = whole && sum.granted == own->granted * each;
        cancelled = each > 0 && sum.cancelled / each < cancelled ? sum.cancelled / each
                                                                 : cancelled;
        shipped = each > 0 && sum.shipped / each < shipped ? sum.shipped / each : shipped;
        returned =
            each > 0 && sum.returned / each < returned ? sum.returned / each : returned;
    }
    return whole && inventory_line_shipped(own) == shipped - cancelled &&
           own->returned == returned - cancelled && own->cancelled == cancelled;
}

void books_kits(struct trade *trade, const struct inventory_hold *hold)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (hold->lines[i].kit_role == KIT_ROLE_KIT && !kit_is_whole(hold, i)) {
            world_violation(trade->world, "books",
                            "order %llx has a kit that is not the sum of its parts",
                            (unsigned long long)hold->hold_id.unique);
        }
    }
}

/* Takes the lines off a copy of the order's accounts, which should leave nothing. */
static const char *books_lines(struct books *books, struct trade_order *rest,
                               const struct inventory_hold *hold)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];

        books->trade->world->counts.trade.kit_orders += line->kit_role == KIT_ROLE_KIT;
        if (line->kit_role == KIT_ROLE_KIT || line->granted == 0) {
            continue;
        }
        unsigned sku = trade_sku(line->sku_id),
                 location = trade_location(line->location_id);
        int64_t shipped = inventory_line_shipped(line);
        int64_t open =
            line->granted - shipped - inventory_line_cancelled(line, hold->state);
        if (open < 0 || line->returned > shipped || line->backordered > open) {
            return "has a line with more units than were ordered";
        }
        rest->accounts[sku][location].committed -= open;
        rest->accounts[sku][location].shipped -= shipped;
        rest->returned[sku] -= line->returned;
        books->committed[sku][location] += open;
        books->waiting[sku][location][hold->channel.size > 0] += line->backordered;
    }
    return NULL;
}

static void books_order(struct books *books, const struct trade_order *order)
{
    const struct inventory_answer *answer = trade_read(
        books->trade, order->id.anchor,
        (struct inventory_query){.kind = INVENTORY_QUERY_HOLD, .hold_id = order->id},
        &books->arena);
    const struct inventory_hold *hold = answer->hold_count > 0 ? answer->holds : NULL;
    struct trade_order rest = *order;
    const char *fault = NULL;
    if (hold != NULL &&
        (hold->state == HOLD_STATE_COMMITTED || hold->state == HOLD_STATE_FULFILLED ||
         hold->state == HOLD_STATE_CANCELLED)) {
        books_kits(books->trade, hold);
        fault = books_lines(books, &rest, hold);
    }
    for (unsigned i = 0; fault == NULL && i < TRADE_SKUS * TRADE_LOCATIONS; i++) {
        unsigned sku = i / TRADE_LOCATIONS;
        const struct trade_account *account = &rest.accounts[sku][i % TRADE_LOCATIONS];
        if (account->held != 0 || account->committed != 0 ||
            (hold != NULL && account->shipped != 0)) {
            fault = "has other units than its movements";
        } else if (hold != NULL && rest.returned[sku] != 0 &&
                   (!order->kit_returned || trade_per_kit(sku) == 0)) {
            fault = "has other returns than were acknowledged";
        }
    }
    if (fault != NULL) {
        world_violation(books->trade->world, "books", "order %llx %s",
                        (unsigned long long)order->id.unique, fault);
    }
}

/* --- Levels ------------------------------------------------------------------------------ */

/* -1: they cannot be read. */
static int64_t books_expected(struct books *books, const struct inventory_level *level)
{
    const struct delivery_query asked = {.sku_id = level->sku_id,
                                         .location_id = level->location_id};
    struct replica_query query;
    struct delivery_page page;
    int64_t units = 0;
    if (QUERY_PACK(DELIVERIES, &books->arena, &query, &asked) != STATUS_OK ||
        QUERY_UNPACK(DELIVERIES,
                     people_read(books->trade->world, REPLICA_SKU,
                                 key_hash(level->sku_id, SIM_HASH_SEED), &query,
                                 &books->arena)
                         ->response,
                     &books->arena, &page) != STATUS_OK) {
        return -1;
    }
    for (uint32_t i = 0; i < page.count; i++) {
        units += page.found[i].delivery.quantity - page.found[i].delivery.received;
    }
    return units;
}

static const char *books_level(struct books *books, const struct inventory_level *level)
{
    unsigned sku = trade_sku(level->sku_id),
             location = trade_location(level->location_id);
    const int64_t *waiting = books->waiting[sku][location];
    int64_t expected = books_expected(books, level);
    /* Those that wait in a channel may be owed their share of its allotment. */
    int64_t idle = level->available + waiting[0];
    int64_t allotted = 0;
    for (uint32_t i = 0; i < level->allotment_count; i++) {
        allotted += level->allotments[i].left;
    }
    if (memcmp(level->buckets, books->trade->levels[sku][location].buckets,
               sizeof level->buckets) != 0) {
        return "is not the sum of its movements";
    }
    if (level->buckets[STOCK_BUCKET_COMMITTED] != books->committed[sku][location]) {
        return "has other units committed than its orders";
    }
    if (waiting[0] > 0 && idle > allotted) {
        return "has free units while a backorder waits";
    }
    return expected < 0 || expected > level->buckets[STOCK_BUCKET_INCOMING]
               ? "expects more units by deliveries than are incoming"
               : NULL;
}

void books_finish(struct trade *trade)
{
    struct books books = {.trade = trade};
    arena_init(&books.arena, NULL, 0, 0);
    for (size_t i = 0; i < trade->call_count; i++) {
        books_call(&books, trade->calls[i]);
    }
    for (size_t i = 0; i < trade->order_count; i++) {
        books_order(&books, trade->orders[i]);
    }
    for (unsigned i = 0; i < TRADE_SKUS * TRADE_LOCATIONS; i++) {
        const struct slice sku_id = trade_sku_id(trade, i / TRADE_LOCATIONS);
        const struct slice location_id = trade_location_id(trade, i % TRADE_LOCATIONS);
        const struct inventory_answer *answer =
            trade_read(trade, key_hash(sku_id, SIM_HASH_SEED),
                       (struct inventory_query){.kind = INVENTORY_QUERY_LEVEL,
                                                .sku_ids = &sku_id,
                                                .sku_count = 1,
                                                .location_ids = &location_id,
                                                .location_count = 1},
                       &books.arena);
        const char *fault =
            answer->level_count == 1 ? books_level(&books, answer->levels) : "is lost";
        if (fault == NULL && i / TRADE_LOCATIONS >= TRADE_SKU_LOTS) {
            fault = lots_level(trade, answer->levels, &books.arena);
        }
        if (fault != NULL) {
            world_violation(trade->world, "books", "SKU %.*s at %.*s %s",
                            (int)sku_id.size, (const char *)sku_id.data,
                            (int)location_id.size, (const char *)location_id.data, fault);
        }
    }
    arena_close(&books.arena);
}
