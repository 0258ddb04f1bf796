/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/trade/outbox_model.h"

#include <stdio.h>

enum {
    LINES_MOST = 3,
    UNITS_MOST = 4,
    HOUR_S = 3600,
    POSTAGE = 495,
    NOWHERE = TRADE_LOCATIONS,
};

const char *const outbox_skus[OUTBOX_KIT + 1] = {"R0", "R1", "R2", "R3"};

static struct rng model_rng(const struct outbox_order *order, uint64_t stream)
{
    struct rng rng;
    rng_init(&rng, hash_mix(order->seed + stream));
    return rng;
}

static int64_t up_to(struct rng *rng, int64_t most)
{
    return (int64_t)rng_below(rng, (uint64_t)most + 1);
}

unsigned outbox_buyer_of(const struct outbox_order *order, uint64_t version)
{
    return (unsigned)(hash_mix(order->seed + version / 2) % TRADE_OUTBOX_BUYERS);
}

struct model_line {
    unsigned sku, location;
    int64_t quantity, shipped, cancelled, returned, paid, refunded;
};

/* --- One reporter, whose versions may differ in everything ----------------------------------- */

static unsigned counted_lines(const struct outbox_order *order, uint64_t version,
                              struct model_line out[LINES_MOST])
{
    struct rng rng = model_rng(order, version);
    const unsigned count = (unsigned)sim_between(&rng, 1, LINES_MOST);
    const bool ends = sim_percent(&rng, 50);
    for (unsigned i = 0; i < count; i++) {
        struct model_line *line = &out[i];
        line->sku = (unsigned)((order->number / 2 + i + sim_percent(&rng, 20)) %
                               (OUTBOX_KIT + 1));
        line->location = line->sku == OUTBOX_SCARCE && sim_percent(&rng, 50)
                             ? NOWHERE
                             : sim_percent(&rng, 20);
        line->quantity = 1 + up_to(&rng, UNITS_MOST - 1);
        line->shipped = line->sku == OUTBOX_SCARCE ? 0 : up_to(&rng, line->quantity);
        line->cancelled = ends ? line->quantity - line->shipped
                               : up_to(&rng, line->quantity - line->shipped);
        line->returned = up_to(&rng, line->shipped);
        line->paid = up_to(&rng, 10000);
        line->refunded =
            sim_percent(&rng, 20)
                ? up_to(&rng, line->paid)
                : line->paid * (line->cancelled + line->returned) / line->quantity;
    }
    return count;
}

/* --- Three reporters, who each know of some of a line's units -------------------------------- */

struct model_unit {
    unsigned from, to;
    bool damaged;
    int64_t refund;
};

struct model_history {
    struct model_line line;
    struct model_unit units[UNITS_MOST];
};

/* A version states the shipments and returns of the first so many units. */
struct model_knowledge {
    int64_t shipments, returns, shipped, returned;
};

static unsigned history_count(const struct outbox_order *order)
{
    return order->seed % 3 == 0 ? 1 : 2;
}

static struct model_history history_of(const struct outbox_order *order, unsigned index)
{
    struct rng rng = model_rng(order, 1000 + index);
    struct model_history history = {.line.sku =
                                        history_count(order) == 1 ? OUTBOX_KIT : index};
    const int64_t price =
        3 * (100 + up_to(&rng, 1000)); /* the parts of a kit share it evenly */
    history.line.location = sim_percent(&rng, 30);
    history.line.quantity = 1 + up_to(&rng, UNITS_MOST - 1);
    history.line.paid = price * history.line.quantity;
    for (unsigned i = 0; i < UNITS_MOST; i++) {
        history.units[i].from = sim_percent(&rng, 40);
        history.units[i].to = sim_percent(&rng, 50);
        history.units[i].damaged = sim_percent(&rng, 30);
        history.units[i].refund = price - up_to(&rng, 100);
    }
    return history;
}

static struct model_knowledge knowledge_of(const struct outbox_order *order,
                                           unsigned index, enum outbox_reporter reporter,
                                           uint64_t version)
{
    struct rng rng = model_rng(
        order, 2000 + (version * OUTBOX_REPORTERS + reporter) * LINES_MOST + index);
    const int64_t units = version > 0 ? history_of(order, index).line.quantity : 0;
    struct model_knowledge known = {0};
    known.shipments =
        reporter != OUTBOX_TILL && sim_percent(&rng, reporter == OUTBOX_SHOP ? 30 : 100)
            ? up_to(&rng, units)
            : 0;
    known.returns =
        sim_percent(&rng, reporter == OUTBOX_TILL ? 80 : 20) ? up_to(&rng, units) : 0;
    known.shipped = reporter == OUTBOX_SHOP ? up_to(&rng, units) : 0;
    known.returned = known.returns < known.shipped ? known.returns : known.shipped;
    return known;
}

/* --- Requests -------------------------------------------------------------------------------- */

#define MESSAGE(arena, Type, INIT) ((Type *)arena_copy(arena, &(Type)INIT, sizeof(Type)))

static char *model_name(struct arena *arena, char letter, uint64_t number)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%c%llu", letter, (unsigned long long)number);
    return arena_string(arena, text);
}

static Souk__V1__Money *model_money(struct arena *arena, int64_t cents)
{
    Souk__V1__Money *money = MESSAGE(arena, Souk__V1__Money, SOUK__V1__MONEY__INIT);
    money->currency = arena_string(arena, "EUR");
    money->units = cents / 100;
    money->nanos = (int32_t)(cents % 100) * CENT_NANOS;
    return money;
}

static Google__Protobuf__Timestamp *model_time(struct arena *arena, int64_t seconds)
{
    Google__Protobuf__Timestamp *time =
        MESSAGE(arena, Google__Protobuf__Timestamp, GOOGLE__PROTOBUF__TIMESTAMP__INIT);
    time->seconds = SIM_WALL_START_MS / 1000 - HOUR_S + seconds;
    return time;
}

static Souk__V1__OrderLine *
model_add_line(Souk__V1__Order *order, const struct model_line *line, struct arena *arena)
{
    Souk__V1__OrderLine *out =
        MESSAGE(arena, Souk__V1__OrderLine, SOUK__V1__ORDER_LINE__INIT);
    out->sku_id = arena_string(arena, line->quantity > 0 ? outbox_skus[line->sku] : "");
    out->location_id = line->location != NOWHERE
                           ? model_name(arena, 'L', TRADE_LOCATION_FIRST + line->location)
                           : out->location_id;
    out->quantity = line->quantity;
    out->shipped = line->shipped;
    out->cancelled = line->cancelled;
    out->returned = line->returned;
    out->total = model_money(arena, line->paid);
    return order->lines[order->n_lines++] = out;
}

static Souk__V1__OrderFact *model_fact(unsigned sku, int64_t unit, unsigned location,
                                       struct arena *arena)
{
    Souk__V1__OrderFact *fact =
        MESSAGE(arena, Souk__V1__OrderFact, SOUK__V1__ORDER_FACT__INIT);
    fact->id = model_name(arena, 'P', (uint64_t)unit);
    fact->sku_id = arena_string(arena, outbox_skus[sku]);
    fact->quantity = 1;
    fact->time = model_time(arena, unit);
    fact->location_id = model_name(arena, 'L', TRADE_LOCATION_FIRST + location);
    return fact;
}

/* Only the till knows what it has refunded, and the shop does not know what is damaged. */
static void model_add_history(Souk__V1__Order *out, struct model_history history,
                              struct model_knowledge known, enum outbox_reporter reporter,
                              struct arena *arena)
{
    history.line.shipped = known.shipped;
    history.line.returned = known.returned;
    if (reporter == OUTBOX_SHOP) {
        (void)model_add_line(out, &history.line, arena);
    }
    for (int64_t i = 0; i < known.shipments; i++) {
        out->shipments[out->n_shipments++] =
            model_fact(history.line.sku, i, history.units[i].from, arena);
    }
    for (int64_t i = 0; i < known.returns; i++) {
        Souk__V1__OrderFact *fact = out->returns[out->n_returns++] =
            model_fact(history.line.sku, i, history.units[i].to, arena);
        fact->refund =
            reporter == OUTBOX_TILL ? model_money(arena, history.units[i].refund) : NULL;
        if (reporter != OUTBOX_SHOP && history.units[i].damaged) {
            fact->condition = SOUK__V1__RETURN_CONDITION__RETURN_CONDITION_DAMAGED;
        }
    }
}

Souk__V1__Order *outbox_version(const struct outbox_order *order,
                                enum outbox_reporter reporter, uint64_t version,
                                struct arena *arena)
{
    static const char *const names[OUTBOX_REPORTERS] = {"shop", "warehouse", "till"};
    Souk__V1__Order *out = MESSAGE(arena, Souk__V1__Order, SOUK__V1__ORDER__INIT);
    struct model_line lines[LINES_MOST];
    out->source = arena_string(arena, names[OUTBOX_SHOP]);
    out->order_number = model_name(arena, 'N', order->number);
    out->version = version;
    out->update_time = model_time(arena, (int64_t)version);
    out->lines = (Souk__V1__OrderLine **)arena_alloc(arena, LINES_MOST * sizeof(void *));
    out->shipments = (Souk__V1__OrderFact **)arena_alloc(
        arena, sizeof(void *) * LINES_MOST * UNITS_MOST);
    out->returns = (Souk__V1__OrderFact **)arena_alloc(
        arena, sizeof(void *) * LINES_MOST * UNITS_MOST);
    if (reporter == OUTBOX_SHOP) {
        out->buyer = MESSAGE(arena, Souk__V1__Buyer, SOUK__V1__BUYER__INIT);
        out->buyer->actor_case = SOUK__V1__BUYER__ACTOR_CUSTOMER_ID;
        out->buyer->customer_id = model_name(arena, 'B', outbox_buyer_of(order, version));
    }
    if (order->number % 2 == 0) {
        for (unsigned i = 0, count = counted_lines(order, version, lines); i < count;
             i++) {
            model_add_line(out, &lines[i], arena)->refund =
                model_money(arena, lines[i].refunded);
        }
        return out;
    }
    out->reporter = arena_string(arena, names[reporter]);
    for (unsigned i = 0; i < history_count(order); i++) {
        model_add_history(out, history_of(order, i),
                          knowledge_of(order, i, reporter, version), reporter, arena);
    }
    if (reporter == OUTBOX_SHOP && version % 3 != 0) {
        (void)model_add_line(
            out, &(struct model_line){.location = NOWHERE, .paid = POSTAGE}, arena);
    }
    return out;
}

/* --- The books ------------------------------------------------------------------------------- */

static void books_move(struct outbox_books *books, unsigned sku, unsigned location,
                       struct outbox_level change)
{
    for (unsigned part = 0; part < OUTBOX_KIT; part++) {
        const int64_t each = sku == OUTBOX_KIT ? (part + 1) % OUTBOX_KIT : sku == part;
        struct outbox_level *level = &books->levels[part][location % TRADE_LOCATIONS];
        level->gone += each * change.gone;
        level->committed += each * change.committed;
        level->damaged += each * change.damaged;
    }
}

/* What anybody has reported of a unit has happened, once. */
static void books_add_history(const struct outbox_order *order, unsigned index,
                              struct outbox_books *books)
{
    const struct model_history history = history_of(order, index);
    const struct model_line *line = &history.line;
    const struct model_knowledge shop = knowledge_of(order, index, OUTBOX_SHOP,
                                                     order->newest[OUTBOX_SHOP]),
                                 warehouse =
                                     knowledge_of(order, index, OUTBOX_WAREHOUSE,
                                                  order->newest[OUTBOX_WAREHOUSE]),
                                 till = knowledge_of(order, index, OUTBOX_TILL,
                                                     order->newest[OUTBOX_TILL]);
    const bool sold = order->newest[OUTBOX_SHOP] > 0;
    const int64_t price = sold ? line->paid / line->quantity : 0;
    for (int64_t i = 0; i < line->quantity; i++) {
        const struct model_unit *unit = &history.units[i];
        const bool inspected = i < till.returns || i < warehouse.returns,
                   returned = inspected || i < shop.returns;
        const bool counted = i < shop.shipped || returned;
        books->paid += price;
        if (i < shop.shipments || i < warehouse.shipments) {
            books_move(books, line->sku, unit->from, (struct outbox_level){.gone = 1});
        } else if (sold) {
            books_move(books, line->sku, line->location,
                       (struct outbox_level){.gone = counted, .committed = !counted});
        }
        if (returned) {
            books_move(
                books, line->sku, unit->to,
                (struct outbox_level){.gone = -1, .damaged = inspected && unit->damaged});
            books->refunded += i < till.returns ? unit->refund : price;
        }
    }
}

void outbox_expect(const struct outbox_order *order, struct outbox_books *books)
{
    const uint64_t version = order->newest[OUTBOX_SHOP];
    struct model_line lines[LINES_MOST];
    if (order->number % 2 != 0) {
        for (unsigned i = 0; i < history_count(order); i++) {
            books_add_history(order, i, books);
        }
        books->paid += version % 3 != 0 ? POSTAGE : 0;
        return;
    }
    for (unsigned i = 0, count = version > 0 ? counted_lines(order, version, lines) : 0;
         i < count; i++) {
        const struct model_line *line = &lines[i];
        books_move(books, line->sku, line->location,
                   (struct outbox_level){.gone = line->shipped - line->returned,
                                         .committed = line->quantity - line->shipped -
                                                      line->cancelled});
        books->paid += line->paid;
        books->refunded += line->refunded;
    }
}
