/* SPDX-License-Identifier: Apache-2.0 */
/* A shop, a warehouse and a till call the real RecordOrder handler, on SKUs of their own. They deliver the versions
 * of their orders in any order, at once and repeatedly. Traders set up the stock and make the carts. */
#include <string.h>

#include "server/service/call/handler.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/order_details.h"
#include "tests/sim/node_rpc.h"
#include "tests/sim/trade/outbox_model.h"

enum {
    SKUS = OUTBOX_KIT,
    LEVELS = SKUS * TRADE_LOCATIONS,
    SETUP_CALLS = SKUS + 1 + LEVELS,
    STOCK = 100000,
    ORDERS_MAX = 4096,
    ACTIVE = 4,
    WAIT_MS = 2000,
    DAY_MS = 24 * 60 * 60 * 1000,
    SENDERS = 3,
    TICK_US = 40000,
    CALL_US = 4000000,
};

extern const struct handler handler_RecordOrder;

/* It repeats a call until the outcome is known. */
struct outbox_sender {
    struct outbox_order *order; /* NULL: it is idle */
    enum outbox_reporter reporter;
    Souk__V1__RecordOrderRequest request;
    struct sim_rpc *rpc;
    bool repeats;
    struct arena arena;
};

struct trade_outbox {
    struct inventory_sku skus[SKUS + 1];
    unsigned set_up; /* calls */
    bool setting_up;
    bool
        unknown; /* an order has left the ledger while a new version of it had no outcome */
    struct rng rng;
    struct outbox_sender senders[SENDERS];
    unsigned count;
    struct outbox_order orders[ORDERS_MAX];
};

struct trade_outbox *trade_outbox_new(struct trade *trade)
{
    struct trade_outbox *outbox = arena_zalloc(&trade->arena, sizeof *outbox);
    struct buffer kit = {0};
    for (unsigned sku = 0; sku <= SKUS; sku++) {
        outbox->skus[sku].sku_id = slice_from_string(outbox_skus[sku]);
    }
    kit_append(&kit, (struct kit_part){outbox->skus[0].sku_id, 1});
    kit_append(&kit, (struct kit_part){outbox->skus[1].sku_id, 2});
    outbox->skus[SKUS].kit = arena_slice(&trade->arena, buffer_slice(&kit));
    buffer_close(&kit);
    rng_init(&outbox->rng, hash_mix(trade->world->options.seed));
    for (unsigned i = 0; i < SENDERS; i++) {
        arena_init(&outbox->senders[i].arena, NULL, 0, 0);
    }
    return outbox;
}

void trade_outbox_close(struct trade_outbox *outbox)
{
    for (unsigned i = 0; outbox != NULL && i < SENDERS; i++) {
        sim_rpc_free(outbox->senders[i].rpc);
        arena_close(&outbox->senders[i].arena);
    }
}

/* The first two share a bucket, and the third has the next one, which is mostly on their shard. */
struct hash128 trade_outbox_buyer(unsigned buyer)
{
    static const uint64_t buckets[TRADE_OUTBOX_BUYERS] = {8, 8, 9, 50};
    return (struct hash128){buckets[buyer] << SALE_BUCKET_SHIFT | (buyer + 1),
                            hash_mix(buyer + 1)};
}

/* --- What traders do ----------------------------------------------------------------------- */

static int64_t first_stock(unsigned level)
{
    return level / TRADE_LOCATIONS == SKUS - 1 ? 1 : STOCK;
}

static void choose_setup(struct trade_choice *choice)
{
    const struct trade_outbox *outbox = choice->trade->outbox;
    const unsigned level = outbox->set_up - SKUS - 1;
    if (outbox->set_up <= SKUS) {
        *choice->command = (struct inventory_command){
            .kind = INVENTORY_SKU_UPSERT,
            .sku_upsert = {.sku = outbox->skus[outbox->set_up],
                           .update_mask = SKU_FIELDS_ALL | SKU_FIELD_KIT,
                           .attributes_max = 1}};
    } else {
        *choice->command = (struct inventory_command){
            .kind = INVENTORY_STOCK_ADJUST,
            .stock_adjust = {
                .sku_id = outbox->skus[level / TRADE_LOCATIONS].sku_id,
                .location_id = trade_location_id(choice->trade, level % TRADE_LOCATIONS),
                .bucket = STOCK_BUCKET_ON_HAND,
                .delta = first_stock(level),
                .occurred_ms = SIM_WALL_START_MS - DAY_MS,
                .reason = STOCK_REASON_RECEIPT}};
    }
}

static void choose_cart(struct trade_choice *choice)
{
    struct trade *trade = choice->trade;
    const struct inventory_hold_line line = {.sku_id = trade->outbox->skus[0].sku_id,
                                             .location_id = trade_location_id(trade, 0),
                                             .quantity = 1};
    *choice->command = (struct inventory_command){
        .kind = INVENTORY_HOLD_CREATE,
        .hold_create = {.lines = arena_copy(&trade->arena, &line, sizeof line),
                        .line_count = 1,
                        .mode = HOLD_MODE_ALL_OR_NOTHING,
                        .ttl_kind = HOLD_TTL_DURATION,
                        .ttl_ms = (int64_t)sim_between(choice->rng, 1, WAIT_MS),
                        .life_max_ms = WAIT_MS,
                        .lines_max = 1,
                        .nonce = choice->call->request}};
}

bool trade_outbox_choose(struct trade_choice *choice)
{
    struct trade_outbox *outbox = choice->trade->outbox;
    struct outbox_order *order = NULL;
    if (!outbox->setting_up && outbox->set_up < SETUP_CALLS) {
        outbox->setting_up = true;
        order = outbox->orders;
        choose_setup(choice);
    } else if (!outbox->setting_up && outbox->count < ORDERS_MAX &&
               (outbox->count == 0 || sim_percent(choice->rng, 20))) {
        order = &outbox->orders[outbox->count];
        order->number = ++outbox->count;
        order->seed = rng_next(choice->rng);
        order = sim_percent(choice->rng, 50) ? order : NULL;
        if (order != NULL) {
            choose_cart(choice);
        }
        if (outbox->count == 1) {
            trade_outbox_tick(choice->trade);
        }
    }
    choice->call->stated = order;
    choice->operation->kind = SIM_MULTI_ORDER;
    return order != NULL;
}

void trade_outbox_decided(struct trade *trade, const struct trade_call *call,
                          const struct inventory_outcome *outcome)
{
    struct trade_outbox *outbox = trade->outbox;
    if (outbox->setting_up) {
        outbox->setting_up = false;
        outbox->set_up += call->done;
    } else if (call->done) {
        call->stated->cart = outcome->hold.hold_id;
    }
}

/* --- Senders ------------------------------------------------------------------------------- */

/* Only some of the shop's versions name the cart, so it is adopted or comes too late. */
static void sender_choose(struct trade_outbox *outbox, struct outbox_sender *sender)
{
    struct rng *rng = &outbox->rng;
    struct outbox_order *order = sender->order =
        &outbox->orders[outbox->count - 1 -
                        rng_below(rng, outbox->count < ACTIVE || sim_percent(rng, 15)
                                           ? outbox->count
                                           : ACTIVE)];
    sender->reporter =
        order->number % 2 == 0 ? OUTBOX_SHOP : rng_below(rng, OUTBOX_REPORTERS);
    sender->repeats = false;
    const uint64_t next = order->newest[sender->reporter] + 2;
    arena_reset(&sender->arena);
    souk__v1__record_order_request__init(&sender->request);
    sender->request.order = outbox_version(
        order, sender->reporter,
        sim_between(rng, 1, next < OUTBOX_VERSIONS ? next : OUTBOX_VERSIONS),
        &sender->arena);
    if (sender->reporter == OUTBOX_SHOP && order->cart.unique != 0 &&
        sim_percent(rng, 70)) {
        sender->request.order->hold_id =
            arena_alloc(&sender->arena, INVENTORY_ID_BYTES_MAX);
        inventory_hold_id_format(order->cart, sender->request.order->hold_id);
    }
}

static void sender_acknowledged(struct sim_world *world, struct outbox_sender *sender,
                                const Souk__V1__RecordOrderResponse *response)
{
    struct outbox_order *order = sender->order;
    uint64_t *newest = &order->newest[sender->reporter];
    const bool ignored =
        response->outcome == SOUK__V1__RECORD_OUTCOME__RECORD_OUTCOME_IGNORED;
    struct inventory_hold_id id = {0};
    if (response->order == NULL ||
        inventory_hold_id_parse(slice_from_string(response->order->hold_id), &id) !=
            STATUS_OK ||
        (order->id.unique != 0 && order->id.unique != id.unique) ||
        response->n_differences > 0) {
        world_violation(world, "recorded",
                        "order %llu has two holds, or differs from itself",
                        (unsigned long long)order->number);
    }
    order->id = id;
    *newest = sender->request.order->version > *newest ? sender->request.order->version
                                                       : *newest;
    world->counts.trade.recorded_versions += !ignored;
    world->counts.trade.reported_versions += !ignored && sender->reporter != OUTBOX_SHOP;
    world->counts.trade.ignored_versions += ignored;
    sender->order = NULL;
}

static void sender_poll(struct trade *trade, struct outbox_sender *sender)
{
    const ProtobufCMessage *response = NULL;
    const struct problem *result = sim_rpc_result(sender->rpc, &response);
    if (result == NULL) {
        return;
    }
    if (result->status == STATUS_OK) {
        sender_acknowledged(trade->world, sender,
                            (const Souk__V1__RecordOrderResponse *)response);
    } else if (result->status == STATUS_ALREADY_EXISTS) {
        trade->outbox->unknown |=
            sender->repeats &&
            sender->request.order->version > sender->order->newest[sender->reporter];
        sender->order = NULL;
    } else if (result->status == STATUS_INVALID || result->status == STATUS_NOT_FOUND ||
               result->status == STATUS_INTERNAL) {
        world_violation(trade->world, "recorded", "order %llu is refused: %s",
                        (unsigned long long)sender->order->number, result->message);
    }
    sender->repeats = true;
    sim_rpc_free(sender->rpc);
    sender->rpc = NULL;
}

void trade_outbox_tick(struct trade *trade)
{
    struct trade_outbox *outbox = trade->outbox;
    struct sim_world *world = trade->world;
    for (struct outbox_sender *sender = outbox->senders;
         sender < outbox->senders + SENDERS; sender++) {
        struct sim_node *node = &world->nodes[rng_below(&outbox->rng, world->node_count)];
        if (sender->rpc != NULL) {
            sender_poll(trade, sender);
        } else if (sender->order == NULL && world->phase == SIM_PHASE_FAULTS &&
                   !world_lulls(world) && sim_percent(&outbox->rng, 15)) {
            sender_choose(outbox, sender);
        }
        if (sender->order != NULL && sender->rpc == NULL && node->up &&
            node->node_id != 0 && node->paused_until_us <= world->now_us) {
            sender->rpc = sim_rpc_start(node, &handler_RecordOrder, &sender->request.base,
                                        sim_percent(&outbox->rng, 10)
                                            ? sim_between(&outbox->rng, 1, TICK_US)
                                            : CALL_US);
        }
    }
    world_plan(world, world->now_us + TICK_US, SIM_EVENT_OUTBOX, 0, 0, NULL);
}

bool trade_outbox_rests(const struct trade_outbox *outbox)
{
    for (unsigned i = 0; outbox != NULL && i < SENDERS; i++) {
        if (outbox->senders[i].order != NULL) {
            return false;
        }
    }
    return true;
}

/* --- The books ----------------------------------------------------------------------------- */

bool trade_outbox_spend(struct trade *trade, unsigned buyer, int64_t *out_nanos)
{
    const struct trade_outbox *outbox = trade != NULL ? trade->outbox : NULL;
    struct outbox_books books = {0};
    for (unsigned i = 0; outbox != NULL && i < outbox->count; i++) {
        const struct outbox_order *order = &outbox->orders[i];
        if (order->newest[OUTBOX_SHOP] > 0 &&
            outbox_buyer_of(order, order->newest[OUTBOX_SHOP]) == buyer) {
            outbox_expect(order, &books);
        }
    }
    *out_nanos = (books.paid - books.refunded) * CENT_NANOS;
    return outbox == NULL || !outbox->unknown;
}

static const struct inventory_answer *
order_read(struct trade *trade, struct inventory_hold_id id, struct arena *arena)
{
    return trade_read(
        trade, id.anchor,
        (struct inventory_query){.kind = INVENTORY_QUERY_ORDER, .hold_id = id}, arena);
}

/* An ended order may have left the ledger. */
static void books_add_order(struct trade *trade, const struct outbox_order *order,
                            struct outbox_books *books)
{
    const struct inventory_answer *found = order_read(trade, order->id, &trade->arena);
    struct order_details details;
    books->paid = books->refunded = 0;
    outbox_expect(order, books);
    if (found->hold_count == 0) {
        if (order->id.unique != 0 && trade->world->variant.ledger_retention_ms == 0) {
            world_violation(trade->world, "recorded", "order %llu is missing",
                            (unsigned long long)order->number);
        }
        return;
    }
    order_details_of(found->holds, &trade->arena, &details);
    for (uint32_t i = 0; i < details.line_count; i++) {
        const struct inventory_hold_line *line = &found->holds->lines[i];
        if (line->backordered > 0 && line->kit_role != KIT_ROLE_KIT) {
            books->levels[world_number(line->sku_id)][trade_location(line->location_id)]
                .waiting += line->backordered;
        }
    }
    const struct line_money money = order_money(&details);
    if (details.version != order->newest[OUTBOX_SHOP] || money.paid != books->paid ||
        money.refunded != books->refunded) {
        world_violation(trade->world, "recorded",
                        "order %llu has %lld paid and %lld refunded; its newest versions "
                        "give %lld and %lld",
                        (unsigned long long)order->number, (long long)money.paid,
                        (long long)money.refunded, (long long)books->paid,
                        (long long)books->refunded);
    }
}

void trade_outbox_finish(struct trade *trade)
{
    const struct trade_outbox *outbox = trade->outbox;
    struct outbox_books books = {0};
    if (outbox->count == 0 || outbox->unknown) {
        return;
    }
    for (unsigned i = 0; i < outbox->count; i++) {
        books_add_order(trade, &outbox->orders[i], &books);
    }
    for (unsigned i = 0; i < LEVELS; i++) {
        const struct slice sku_id = outbox->skus[i / TRADE_LOCATIONS].sku_id,
                           location_id = trade_location_id(trade, i % TRADE_LOCATIONS);
        const int64_t *buckets =
            trade_read(trade, key_hash(sku_id, SIM_HASH_SEED),
                       (struct inventory_query){.kind = INVENTORY_QUERY_LEVEL,
                                                .sku_ids = &sku_id,
                                                .sku_count = 1,
                                                .location_ids = &location_id,
                                                .location_count = 1},
                       &trade->arena)
                ->levels->buckets;
        struct outbox_level *level =
            &books.levels[i / TRADE_LOCATIONS][i % TRADE_LOCATIONS];
        if (i ==
            OUTBOX_SCARCE *
                TRADE_LOCATIONS) { /* Souk chooses where its lines wait, so only their sum is known */
            level[1].committed += level->committed - buckets[STOCK_BUCKET_COMMITTED];
            level->committed = buckets[STOCK_BUCKET_COMMITTED];
        }
        const int64_t on_hand = first_stock(i) - level->gone,
                      lacking = level->committed - on_hand;
        if (buckets[STOCK_BUCKET_ON_HAND] != on_hand ||
            buckets[STOCK_BUCKET_COMMITTED] != level->committed ||
            buckets[STOCK_BUCKET_DAMAGED] != level->damaged ||
            level->waiting != (lacking > 0 ? lacking : 0)) {
            world_violation(trade->world, "recorded",
                            "level %u has %lld on hand, %lld committed, %lld damaged and "
                            "%lld waiting; its orders give %lld, %lld and %lld",
                            i, (long long)buckets[STOCK_BUCKET_ON_HAND],
                            (long long)buckets[STOCK_BUCKET_COMMITTED],
                            (long long)buckets[STOCK_BUCKET_DAMAGED],
                            (long long)level->waiting, (long long)on_hand,
                            (long long)level->committed, (long long)level->damaged);
        }
    }
}
