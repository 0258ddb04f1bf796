/* SPDX-License-Identifier: Apache-2.0 */
/* A run's prices as a hold stores them, and as messages. */
#include "server/service/convert/reply_price.h"
#include "server/service/price/price_run.h"
#include "shard/price/code.h"

bool price_line_is_personal(const struct price_line *line)
{
    return line->item.sku != NULL &&
           ((line->item.sku->price_personal && !line->item.sku->price_contract) ||
            line->offer.personal);
}

/* It borrows from the SKU and the document. */
static struct price_item line_item(const struct price_line *line)
{
    const struct inventory_sku *sku = line->item.sku;
    const struct promotion *promotion = line->offer.promotion;
    return (struct price_item){
        .kind = PRICE_LINE,
        .sku_id = sku->sku_id,
        .quantity = line->quantity,
        .list = sku->price,
        .offered = offer_price(&line->offer, sku),
        .promotion = slice_from_string(promotion != NULL ? promotion->name : ""),
        .personalized = price_line_is_personal(line),
        .price_list = sku->price_list,
        .terms = line->terms};
}

/* A code that is tied to a customer can be made again from their id, and a hold outlasts an erasure. So it
 * keeps only the prefix, which an imported one lacks. */
static struct slice code_to_store(const struct price_code *code)
{
    struct single_use_code parsed;
    return !code->tied ? code->text
           : code_parse(code->text, &parsed)
               ? slice_of(code->text.data, strlen(parsed.prefix))
               : slice_from_string("*");
}

static void item_set_use(const struct price_run *run, uint32_t index,
                         struct price_item *item)
{
    const struct promotion *promotion = &run->document->promotions->all[index];
    const struct price_code *code = price_run_code(run, index);
    item->promotion = slice_from_string(promotion->name);
    item->per_order = promotion_is_per_order(promotion);
    item->whole_cart = cart_terms_need_whole_cart(&promotion->terms);
    item->code = code != NULL ? code_to_store(code) : slice_of(NULL, 0);
    item->code_id = code != NULL ? code->id : 0;
    price_run_sign_limits(run, index, item);
}

/* Version 1 is for everything that release 0.2 could quote. */
static bool run_needs_version_2(const struct price_run *run)
{
    for (uint32_t i = 0; i < run->line_count; i++) {
        const struct price_line *line = &run->lines[i];
        if (line->item.sku->price_list.size > 0 || line->terms.tier_units != 0 ||
            line->terms.expire_by_ms != 0) {
            return true;
        }
    }
    return run->cart_lines != NULL || run->code_count > 0;
}

static bool share_is_personal(const struct price_run *run, const struct cart_share *share)
{
    return run->document->promotions->all[share->id].targeting.personal;
}

/* Returns the first piece of the next line. */
static const struct cart_piece *encode_totals(const struct price_run *run,
                                              const struct cart_piece *first,
                                              uint32_t cart_end, struct price_item item,
                                              struct buffer *out)
{
    const struct cart_piece *end = first;
    for (; end < run->cart.pieces + run->cart.piece_count && end->line < cart_end;
         end++) {
        for (uint32_t i = 0; i < end->share_count; i++) {
            item.personalized |= share_is_personal(run, &end->shares[i]);
        }
    }
    item.minor_unit = run->cart.minor_unit;
    prices_append(out, &item);
    for (const struct cart_piece *piece = first; piece < end; piece++) {
        item.kind = PRICE_PIECE;
        item.quantity = piece->quantity;
        item.subtotal = piece->subtotal;
        prices_append(out, &item);
        for (uint32_t i = 0; i < piece->share_count; i++) {
            item_set_use(run, piece->shares[i].id, &item);
            item.kind = PRICE_USE;
            item.personalized = share_is_personal(run, &piece->shares[i]);
            item.amount = piece->shares[i].amount;
            item.counted = piece->shares[i].counted;
            prices_append(out, &item);
        }
    }
    return end;
}

void price_run_encode(const struct price_run *run, struct buffer *out)
{
    const struct cart_piece *piece = run->cart.pieces;
    (run_needs_version_2(run) ? prices_begin_version_2 : prices_begin)(
        out, price_run_has_uses(run) ? run->buyer.own : (struct hash128){0});
    for (uint32_t i = 0; i < run->line_count; i++) {
        const struct promotion *promotion = run->lines[i].offer.promotion;
        struct price_item item = line_item(&run->lines[i]);
        if (run->cart_lines != NULL) {
            piece = encode_totals(run, piece, run->lines[i].cart_end, item, out);
            continue;
        }
        if (promotion != NULL) {
            item.kind |= PRICE_USE;
            item.counted = item.quantity;
            item_set_use(run, (uint32_t)(promotion - run->document->promotions->all),
                         &item);
        }
        prices_append(out, &item);
    }
}

/* --- Messages ------------------------------------------------------------------------------ */

static void line_explain(struct reply *reply, const struct price_line *line,
                         Souk__V1__ItemPrice *message)
{
    const struct promotion *promotion = line->offer.promotion;
    if (message != NULL) {
        message->lowest_price = reply_money(reply, &line->lowest);
        message->prior_price = reply_money(reply, &line->prior);
    }
    if (message != NULL && promotion != NULL) {
        message->description = reply_string(reply, promotion->description);
        message->why = reply_string(reply, promotion->why);
        message->floored = line->offer.discounted.floored;
    }
}

Souk__V1__ItemPrice *price_line_reply(struct reply *reply, const struct price_line *line)
{
    const struct price_item item = line_item(line);
    Souk__V1__ItemPrice *message = reply_price(reply, &item);
    line_explain(reply, line, message);
    return message;
}

static void share_explain(const struct price_run *run, struct reply *reply,
                          const struct cart_share *share, const Souk__V1__Totals *totals)
{
    const struct promotion *promotion = &run->document->promotions->all[share->id];
    const struct price_code *code = price_run_code(run, share->id);
    for (size_t i = 0; i < totals->n_discounts; i++) {
        Souk__V1__Discount *discount = totals->discounts[i];
        if (strcmp(discount->promotion, promotion->name) == 0) {
            discount->description = reply_string(reply, promotion->description);
            discount->why = reply_string(reply, promotion->why);
            discount->code =
                code != NULL ? reply_text(reply, code->text) : discount->code;
            discount->floored |= share->floored;
        }
    }
}

void price_run_explain(const struct price_run *run, struct reply *reply,
                       Souk__V1__ItemPrice **lines)
{
    for (uint32_t i = 0; i < run->line_count && !reply->failed; i++) {
        line_explain(reply, &run->lines[i], lines[i]);
    }
    for (uint32_t i = 0, line = 0; i < run->cart.piece_count && !reply->failed; i++) {
        const struct cart_piece *piece = &run->cart.pieces[i];
        line += piece->line == run->lines[line].cart_end;
        for (uint32_t k = 0; k < piece->share_count; k++) {
            share_explain(run, reply, &piece->shares[k], lines[line]->totals);
        }
    }
}
