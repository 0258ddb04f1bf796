/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The outbox of another shop system, on SKUs of its own. Traders deliver its orders' versions in any order, at once
 * and repeatedly. They read any replica first, however stale, where the RPC handler reads the leader.
 */
#include "shard/base/assert.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/order_statement.h"
#include "shard/query/sku_types.h"
#include "tests/sim/trade/trade_private.h"

enum {
    SKUS = 3, /* the kit follows, with one of the first and two of the second */
    LEVELS = SKUS * TRADE_LOCATIONS,
    SETUP_CALLS = SKUS + 1 + LEVELS,
    STOCK = 100000,
    ORDERS_MAX = 4096,
    ACTIVE = 4,
    VERSIONS = 8,
    LINES_MOST = 3,
    WAIT_MS = 2000,
};

static const char *const SKU_IDS[SKUS + 1] = {"R0", "R1", "R2", "R3"};

struct outbox_order {
    uint64_t number;
    struct inventory_hold_id cart; /* of one unit at the first level; {0, 0}: none */
    struct inventory_hold_id id;
    uint64_t newest; /* acknowledged version */
};

struct trade_outbox {
    struct inventory_sku skus[SKUS + 1];
    unsigned set_up; /* calls */
    bool setting_up;
    unsigned count;
    struct outbox_order orders[ORDERS_MAX];
};

struct trade_outbox *trade_outbox_new(struct trade *trade)
{
    struct trade_outbox *outbox = arena_zalloc(&trade->arena, sizeof *outbox);
    struct buffer kit = {0};
    for (unsigned sku = 0; sku <= SKUS; sku++) {
        outbox->skus[sku].sku_id = slice_from_string(SKU_IDS[sku]);
    }
    kit_append(&kit, (struct kit_part){outbox->skus[0].sku_id, 1});
    kit_append(&kit, (struct kit_part){outbox->skus[1].sku_id, 2});
    outbox->skus[SKUS].kit = arena_slice(&trade->arena, buffer_slice(&kit));
    buffer_close(&kit);
    return outbox;
}

static const struct inventory_sku *sku_lookup(void *context, struct slice sku_id)
{
    return &((struct trade_outbox *)context)->skus[world_number(sku_id)];
}

/* The first two share a bucket, and the third has the next one, which is mostly on their shard. */
struct hash128 trade_outbox_buyer(unsigned buyer)
{
    static const uint64_t buckets[TRADE_OUTBOX_BUYERS] = {8, 8, 9, 50};
    return (struct hash128){buckets[buyer] << SALE_BUCKET_SHIFT | (buyer + 1),
                            hash_mix(buyer + 1)};
}

static unsigned buyer_of_version(const struct outbox_order *order, uint64_t version)
{
    return (unsigned)(hash_mix(order->number * VERSIONS + version / 2) %
                      TRADE_OUTBOX_BUYERS);
}

/* The last SKU has one unit, so most of its lines wait. They never ship. */
static struct order_statement
version_of(struct trade *trade, const struct outbox_order *order, uint64_t version)
{
    struct order_statement statement = {
        .source = slice_from_string("shop"),
        .number = slice_of(&order->number, sizeof order->number),
        .version = version,
        .update_ms = SIM_WALL_START_MS,
        .currency = "EUR",
        .minor_unit = CENT_NANOS};
    struct rng rng;
    rng_init(&rng,
             hash_mix(trade->world->options.seed ^ hash_mix(order->number)) + version);
    statement.line_count = (uint32_t)sim_between(&rng, 1, LINES_MOST);
    statement.lines =
        arena_zalloc(&trade->arena, statement.line_count * sizeof *statement.lines);
    const bool ends = sim_percent(&rng, 50);
    for (uint32_t i = 0; i < statement.line_count; i++) {
        const uint64_t sku = (order->number + i + sim_percent(&rng, 20)) % (SKUS + 1),
                       quantity = sim_between(&rng, 1, 4);
        const uint64_t shipped = sku == SKUS - 1 ? 0 : rng_below(&rng, quantity + 1);
        struct stated_line *line = &statement.lines[i];
        *line = (struct stated_line){.sku_id = trade->outbox->skus[sku].sku_id,
                                     .units = {(int64_t)quantity, (int64_t)shipped},
                                     .priced = true,
                                     .has_refund = true,
                                     .asked = i};
        line->location_id = trade_location_id(trade, sim_percent(&rng, 20));
        line->units[STATED_CANCELLED] =
            (int64_t)(ends ? quantity - shipped
                           : rng_below(&rng, quantity - shipped + 1));
        line->units[STATED_RETURNED] = (int64_t)rng_below(&rng, shipped + 1);
        line->paid = (int64_t)rng_below(&rng, 10000);
        line->refunded = line->paid *
                         (line->units[STATED_CANCELLED] + line->units[STATED_RETURNED]) /
                         (int64_t)quantity;
        if (sim_percent(&rng, 20)) { /* goodwill, or a fee */
            line->refunded = (int64_t)rng_below(&rng, (uint64_t)line->paid + 1);
        }
    }
    struct buffer buyer = {0};
    sale_buyer_encode(&buyer,
                      &(struct sale_buyer){
                          .actor = trade_outbox_buyer(buyer_of_version(order, version))});
    statement.buyer = arena_slice(&trade->arena, buffer_slice(&buyer));
    buffer_close(&buyer);
    return statement;
}

/* --- Calls ------------------------------------------------------------------------------- */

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

static bool binding_read(struct trade *trade, struct inventory_hold_id key,
                         struct arena *arena, struct order_binding *out)
{
    struct replica_query query;
    const struct replica_answer *answer =
        QUERY_PACK(ORDER_KEY, arena, &query, &key) == STATUS_OK
            ? people_read(trade->world, REPLICA_SKU, key.anchor, &query, arena)
            : NULL;
    return answer != NULL && answer->status == STATUS_OK &&
           QUERY_UNPACK(ORDER_KEY, answer->response, arena, out) == STATUS_OK;
}

static const struct inventory_answer *
order_read(struct trade *trade, struct inventory_hold_id id, struct arena *arena)
{
    return trade_read(
        trade, id.anchor,
        (struct inventory_query){.kind = INVENTORY_QUERY_ORDER, .hold_id = id}, arena);
}

static bool choose_delivery(struct trade_choice *choice, const struct outbox_order *order,
                            struct arena *arena)
{
    struct trade *trade = choice->trade;
    const uint64_t version = sim_between(
        choice->rng, 1, order->newest + 2 < VERSIONS ? order->newest + 2 : VERSIONS);
    struct order_statement statement = version_of(trade, order, version);
    const struct inventory_hold_id key =
        order_key(statement.source, statement.number, SIM_HASH_SEED);
    struct order_binding binding, own;
    struct problem problem;
    if (!binding_read(trade, key, arena, &binding)) {
        return false;
    }
    if (binding.hold_id.unique == 0) {
        *choice->command = (struct inventory_command){
            .kind = INVENTORY_ORDER_BIND,
            .order_bind = {key, order->cart.unique != 0 ? order->cart : key,
                           SIM_WALL_START_MS + (int64_t)(trade->world->now_us / 1000)}};
        return true;
    }
    const struct inventory_answer *found = order_read(trade, binding.hold_id, arena);
    if (found == NULL ||
        (found->hold_count == 0 &&
         (found->status != STATUS_NOT_FOUND ||
          !binding_read(trade, binding.hold_id, arena, &own) || own.recorded))) {
        return false;
    }
    enum status status =
        order_statement_complete(&statement, found->hold_count > 0 ? found->holds : NULL,
                                 sku_lookup, trade->outbox, arena, &problem);
    ASSERT(status == STATUS_OK);
    choice->call->version = version;
    *choice->command = (struct inventory_command){
        .kind = INVENTORY_ORDER_RECORD,
        .order = {.hold_id = binding.hold_id,
                  .prepare_ms = WAIT_MS,
                  .copy = arena_slice(&trade->arena, found->order_copy),
                  .statement = order_statement_pack(&statement, &trade->arena)}};
    return true;
}

bool trade_outbox_choose(struct trade_choice *choice)
{
    struct trade_outbox *outbox = choice->trade->outbox;
    struct outbox_order *order = outbox->orders;
    bool chosen = !outbox->setting_up;
    if (chosen && outbox->set_up < SETUP_CALLS) {
        outbox->setting_up = true;
        choose_setup(choice);
    } else if (chosen && (outbox->count == 0 ||
                          (outbox->count < ORDERS_MAX && sim_percent(choice->rng, 10)))) {
        order += outbox->count;
        order->number = ++outbox->count;
        chosen = sim_percent(choice->rng, 50);
        if (chosen) {
            choose_cart(choice);
        }
    } else if (chosen) {
        struct arena arena;
        order +=
            outbox->count - 1 -
            rng_below(choice->rng, outbox->count < ACTIVE || sim_percent(choice->rng, 15)
                                       ? outbox->count
                                       : ACTIVE);
        arena_init(&arena, NULL, 0, 0);
        chosen = choose_delivery(choice, order, &arena);
        arena_close(&arena);
    }
    choice->call->stated = chosen ? order : NULL;
    choice->operation->kind = SIM_MULTI_ORDER;
    return chosen;
}

void trade_outbox_decided(struct trade *trade, const struct trade_call *call,
                          const struct inventory_outcome *outcome)
{
    struct trade_outbox *outbox = trade->outbox;
    struct outbox_order *order = call->stated;
    const struct inventory_hold_id id = call->command.order.hold_id;
    if (outbox->setting_up) {
        outbox->setting_up = false;
        outbox->set_up += call->done;
    } else if (call->command.kind == INVENTORY_HOLD_CREATE && call->done) {
        order->cart = outcome->hold.hold_id;
    } else if (call->command.kind == INVENTORY_ORDER_RECORD) {
        if (order->id.unique != 0 && order->id.unique != id.unique) {
            world_violation(trade->world, "recorded", "order %llu has two holds",
                            (unsigned long long)order->number);
        } else if (!call->done && !inventory_outcome_again(outcome->status) &&
                   outcome->status != STATUS_ETAG_MISMATCH) {
            world_violation(trade->world, "recorded", "order %llu is refused with %s",
                            (unsigned long long)order->number,
                            status_name(outcome->status));
        }
        order->id = id;
        order->newest =
            call->done && call->version > order->newest ? call->version : order->newest;
        trade->world->counts.trade.recorded_versions +=
            call->done && !outcome->superseded;
        trade->world->counts.trade.ignored_versions += outcome->superseded;
    }
}

/* --- The books --------------------------------------------------------------------------- */

int64_t trade_outbox_spend(struct trade *trade, unsigned buyer)
{
    int64_t cents = 0;
    for (unsigned i = 0;
         trade != NULL && trade->outbox != NULL && i < trade->outbox->count; i++) {
        const struct outbox_order *order = &trade->outbox->orders[i];
        if (order->newest > 0 && buyer_of_version(order, order->newest) == buyer) {
            const struct order_statement newest = version_of(trade, order, order->newest);
            for (uint32_t k = 0; k < newest.line_count; k++) {
                cents += newest.lines[k].paid - newest.lines[k].refunded;
            }
        }
    }
    return cents * CENT_NANOS;
}

struct outbox_books {
    int64_t gone[LEVELS], committed[LEVELS], waiting[LEVELS];
};

/* Returns false if the order's money or version is wrong. An ended one may have left the ledger. */
static bool books_add_order(struct trade *trade, const struct outbox_order *order,
                            struct outbox_books *books)
{
    const struct inventory_answer *found = order_read(trade, order->id, &trade->arena);
    const struct order_statement newest = version_of(trade, order, order->newest);
    struct order_details details = {0};
    if (order->newest == 0) { /* a version that timed out may have committed its cart */
        books->committed[0] +=
            found->hold_count > 0 && found->holds->state == HOLD_STATE_COMMITTED;
        return true;
    }
    if (found->hold_count > 0) {
        order_details_of(found->holds, &trade->arena, &details);
    }
    for (uint32_t i = 0; i < details.line_count; i++) {
        const struct inventory_hold_line *line = &found->holds->lines[i];
        if (line->backordered > 0 && line->kit_role != KIT_ROLE_KIT) {
            books->waiting[world_number(line->sku_id) * TRADE_LOCATIONS +
                           trade_location(line->location_id)] += line->backordered;
        }
    }
    struct line_money money = order_money(&details);
    for (const struct stated_line *line = newest.lines;
         line < newest.lines + newest.line_count; line++) {
        const int64_t *units = line->units;
        money.paid -= line->paid;
        money.refunded -= line->refunded;
        for (unsigned sku = 0; sku < SKUS; sku++) {
            const int64_t each = world_number(line->sku_id) == SKUS
                                     ? (sku + 1) % SKUS
                                     : world_number(line->sku_id) == sku;
            const unsigned level =
                sku * TRADE_LOCATIONS + trade_location(line->location_id);
            books->gone[level] += each * (units[STATED_SHIPPED] - units[STATED_RETURNED]);
            books->committed[level] +=
                each * (units[STATED_QUANTITY] - units[STATED_SHIPPED] -
                        units[STATED_CANCELLED]);
        }
    }
    return found->hold_count == 0 ||
           (details.version == order->newest && money.paid == 0 && money.refunded == 0);
}

void trade_outbox_finish(struct trade *trade)
{
    const struct trade_outbox *outbox = trade->outbox;
    struct outbox_books books = {0};
    for (unsigned i = 0; i < outbox->count; i++) {
        if (!books_add_order(trade, &outbox->orders[i], &books)) {
            world_violation(trade->world, "recorded",
                            "order %u is not its newest version", i + 1);
        }
    }
    for (unsigned i = 0; outbox->count > 0 && i < LEVELS; i++) {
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
        const int64_t on_hand = first_stock(i) - books.gone[i],
                      lacking = books.committed[i] - on_hand;
        if (buckets[STOCK_BUCKET_ON_HAND] != on_hand ||
            buckets[STOCK_BUCKET_COMMITTED] != books.committed[i] ||
            books.waiting[i] != (lacking > 0 ? lacking : 0)) {
            world_violation(trade->world, "recorded",
                            "level %u has %lld on hand, %lld committed and %lld waiting; "
                            "its orders give %lld and %lld",
                            i, (long long)buckets[STOCK_BUCKET_ON_HAND],
                            (long long)buckets[STOCK_BUCKET_COMMITTED],
                            (long long)books.waiting[i], (long long)on_hand,
                            (long long)books.committed[i]);
        }
    }
}
