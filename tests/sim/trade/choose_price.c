/* SPDX-License-Identifier: Apache-2.0 */
/* Quotes for traders' holds and edits, and writes of list prices. */
#include <stdio.h>

#include "shard/inventory/price_book.h"
#include "tests/sim/trade/trade_private.h"

enum {
    UNIT_CENTS = 199,
    ATTRIBUTES_MAX = 64,
};

static bool percent(struct trade_choice *choice, unsigned chance)
{
    return sim_percent(choice->rng, chance);
}

static struct slice keep(struct trade *trade, struct buffer *bytes)
{
    const struct slice kept = arena_slice(&trade->arena, buffer_slice(bytes));
    buffer_close(bytes);
    return kept;
}

struct slice trade_promotion(struct trade *trade, unsigned campaign,
                             enum trade_offer offer)
{
    char name[SIM_NAME_BYTES * 2];
    (void)snprintf(name, sizeof name, "P%u", campaign * TRADE_OFFERS + offer);
    return arena_slice(&trade->arena, slice_from_string(name));
}

/* --- Quotes ------------------------------------------------------------------------------ */

struct quoting {
    struct trade_choice *choice;
    struct trade_quote *quote;
    struct buffer bytes;
};

static void quote_piece(struct quoting *quoting, struct trade_piece piece)
{
    struct trade_choice *choice = quoting->choice;
    struct trade_quote *quote = quoting->quote;
    int64_t cents = piece.quantity * UNIT_CENTS;
    if (quote->totals) {
        quote->subtotal += cents;
        prices_append(&quoting->bytes, &(struct price_item){.kind = PRICE_PIECE,
                                                            .quantity = piece.quantity,
                                                            .subtotal = cents});
    }
    for (unsigned offer = 0; offer < TRADE_OFFERS; offer++) {
        if (quote->rushed != 0 ? quote->rushed != 1U << offer
                               : !percent(choice, offer == OFFER_UNITS ? 35 : 15)) {
            continue;
        }
        const struct price_item use = {
            .kind = PRICE_USE,
            .promotion = trade_promotion(choice->trade, quote->campaign, offer),
            .code = slice_from_string(offer == OFFER_CODES ? "CODE" : ""),
            .code_id = offer == OFFER_CODES ? quote->code : 0,
            .counted = piece.quantity,
            .amount = quote->totals ? (int64_t)sim_between(choice->rng, 1, 40) : 0,
            .per_order = offer == OFFER_USES,
            .limit_total = trade_limit(offer, PROMOTION_USES),
            .limit_per_customer = trade_limit(offer, PROMOTION_USES_BY_BUYER),
            .limit_units = trade_limit(offer, PROMOTION_UNITS),
            .limit_units_per_customer = trade_limit(offer, PROMOTION_UNITS_BY_BUYER)};
        prices_append(&quoting->bytes, &use);
        piece.offers |= 1U << offer;
        cents -= use.amount;
    }
    quote->total += quote->totals ? cents : 0;
    quote->pieces[quote->piece_count++] = piece;
}

static void quote_line(struct quoting *quoting, struct slice sku_id, int64_t quantity)
{
    const struct inventory_money price =
        money_of("EUR", (wide_money)UNIT_CENTS * CENT_NANOS);
    bool totals = quoting->quote->totals;
    int64_t first =
        totals && percent(quoting->choice, 40)
            ? (int64_t)sim_between(quoting->choice->rng, 1, (uint64_t)quantity)
            : quantity;
    prices_append(&quoting->bytes,
                  &(struct price_item){.kind = PRICE_LINE,
                                       .sku_id = sku_id,
                                       .quantity = quantity,
                                       .list = price,
                                       .offered = price,
                                       .minor_unit = totals ? CENT_NANOS : 0});
    quote_piece(quoting, (struct trade_piece){trade_sku(sku_id), 0, first, 0});
    if (first < quantity) {
        quote_piece(quoting,
                    (struct trade_piece){trade_sku(sku_id), first, quantity - first, 0});
    }
}

/* Mostly the terms of the earlier quote. All quotes of an order have one buyer. */
static struct trade_quote choose_terms(struct trade_choice *choice,
                                       const struct trade_order *order, bool edits)
{
    struct trade_quote quote = {.campaign = choice->trade->campaign};
    const struct trade_quote *earlier = order != NULL ? order->quote : NULL;
    quote.code = (unsigned)sim_between(choice->rng, 1, TRADE_CODES);
    quote.buyer = earlier != NULL ? earlier->buyer
                  : edits         ? 1 + (unsigned)(order->id.unique % TRADE_BUYERS)
                                  : (unsigned)sim_between(choice->rng, 1, TRADE_BUYERS);
    quote.totals = edits ? earlier != NULL && earlier->totals : percent(choice, 75);
    if (earlier != NULL && percent(choice, 50)) {
        quote.campaign = earlier->campaign;
        quote.code = percent(choice, 80) ? earlier->code : quote.code;
    }
    return quote;
}

/* A race for the first units or the code of a new campaign: limits are hardest while holds are undecided. */
static void choose_rush(struct trade_choice *choice, struct trade_quote *quote,
                        bool edits)
{
    struct trade *trade = choice->trade;
    if (trade_rushes(trade)) {
        quote->campaign = trade->rush->quote->campaign;
        quote->code = trade->rush->quote->code;
        quote->rushed = trade->rush->quote->rushed;
    } else if (percent(choice, edits ? 50 : 30)) {
        quote->campaign = ++trade->campaign;
        quote->rushed = 1U << (edits && percent(choice, 80) ? OFFER_CODES : OFFER_UNITS);
        trade->rush = choice->call;
    }
}

void choose_trade_quote(struct trade_choice *choice, const struct trade_order *order)
{
    struct inventory_hold_create *create = &choice->command->hold_create;
    struct inventory_order *edit = &choice->command->order;
    bool edits = choice->command->kind == INVENTORY_ORDER_CHANGE;
    const struct trade_quote terms = choose_terms(choice, order, edits);
    if (!trade_rushes(choice->trade) &&
        !percent(choice, edits && terms.totals ? 95 : 55)) {
        return;
    }
    struct quoting quoting = {.choice = choice};
    choice->call->quote = quoting.quote =
        arena_copy(&choice->trade->arena, &terms, sizeof terms);
    choose_rush(choice, quoting.quote, edits);
    prices_begin_version_2(&quoting.bytes, (struct hash128){terms.buyer, terms.buyer});
    if (edits) {
        const struct inventory_order_item *added = &edit->items[edit->item_count - 1];
        quote_line(&quoting, added->sku_id, added->quantity);
        edit->prices = keep(choice->trade, &quoting.bytes);
        edit->quote_expire_ms = PEOPLE_QUOTE_EXPIRE_MS;
        return;
    }
    for (uint32_t i = 0; i < create->line_count; i++) {
        quote_line(&quoting, create->lines[i].sku_id, create->lines[i].quantity);
    }
    create->prices = keep(choice->trade, &quoting.bytes);
    create->quote_expire_ms = PEOPLE_QUOTE_EXPIRE_MS;
}

/* --- List prices ------------------------------------------------------------------------- */

void choose_trade_prices(struct trade_choice *choice)
{
    static const char *const names[] = {"", "outlet", "trade"};
    struct inventory_command *command = choice->command;
    const struct slice sku_id = trade_sku_id(choice->trade, choice->call->sku);
    bool samples = percent(choice, 50), merges = !samples && percent(choice, 70);
    struct buffer bytes = {0};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct price_entry entry = {.kind = samples ? PRICE_KIND_OFFER : PRICE_KIND_LIST,
                                    .removes = merges && percent(choice, 20),
                                    .name = slice_from_string(names[i]),
                                    .price.currency = "EUR",
                                    .quantity = 1};
        entry.price.units = (int64_t)sim_between(choice->rng, 1, 3);
        if (percent(choice, 60)) {
            price_entry_append(&bytes, &entry);
        }
    }
    const struct slice entries = keep(choice->trade, &bytes);
    choice->operation->kind = SIM_SKU;
    command->kind = samples ? INVENTORY_PRICE_SAMPLE : INVENTORY_SKU_UPSERT;
    if (samples) {
        command->price_sample = (struct inventory_price_sample){sku_id, entries};
    } else {
        command->sku_upsert = (struct inventory_sku_upsert){
            .sku = {.sku_id = sku_id, .list_prices = entries},
            .update_mask = merges ? SKU_FIELD_PRICE_ENTRIES : SKU_FIELD_PRICES,
            .attributes_max = ATTRIBUTES_MAX};
    }
}
