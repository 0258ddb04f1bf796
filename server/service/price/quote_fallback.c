/* SPDX-License-Identifier: Apache-2.0 */
/* Quotes while the shard of the shopper, or of a limited promotion, has no quorum. */
#include <inttypes.h>

#include "server/service/price/quote.h"
#include "shard/merchandising/experiments.h"
#include "shard/merchandising/price_lists.h"
#include "shard/merchandising/promotion_codes.h"

void quote_note_outage(struct quote *quote)
{
    const struct scatter *scatter = &quote->run.scatter;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        if (part->status == STATUS_QUORUM_LOST &&
            part->query.kind != REPLICA_QUERY_INVENTORY) {
            quote->shopper_shard_down = part->call.shard_id;
            quote->shopper = (struct facts){.withdrawn = true};
            quote->run.buyer = (struct buyer_keys){0};
            quote->run.is_customer = false;
        }
    }
}

/* The current promotions that depend on who asks. */
static struct promotion_set personal_promotions(const struct quote *quote)
{
    const struct merchandising *document = quote->run.document;
    const struct promotions *promotions = document->promotions;
    struct promotion_set personal = {0};
    if (promotions == NULL) {
        return personal;
    }
    if (quote->request->actor_case == SOUK__V1__QUOTE_PRICES_REQUEST__ACTOR_CUSTOMER_ID) {
        personal = promotions->per_customer;
    }
    for (uint32_t i = 0; i < document->experiments->count; i++) {
        if (experiment_runs(&document->experiments->entries[i], quote->visit.now_ms)) {
            promotion_set_unite(&personal, &document->experiments->entries[i].promotions);
        }
    }
    for (uint32_t i = 0; i < promotions->count; i++) {
        const struct targeting *targeting = &promotions->all[i].targeting;
        bool coded = promotion_set_has(&promotions->with_code, i);
        bool entered = false;
        for (size_t k = 0; coded && k < quote->request->n_codes; k++) {
            entered = entered || promotion_set_has(&quote->entered[k].promotions, i);
        }
        /* A single-use code can be bound to a customer. */
        bool bound = coded && quote->request->n_codes > 0 && !entered &&
                     (promotion_codes_prefix_of(document->codes, i) != NULL ||
                      promotion_set_has(&promotions->importing, i));
        bool depends = (targeting->personal || promotion_set_has(&personal, i)) &&
                       (!coded || entered);
        promotion_set_put(&personal, i,
                          (bound || depends) &&
                              schedule_matches(&targeting->schedule, &quote->visit));
    }
    if (!quote->totals) {
        promotion_set_subtract(&personal, &promotions->of_cart);
    }
    return personal;
}

static bool has_personal_list_price(const struct quote *quote,
                                    const struct inventory_sku *sku)
{
    const struct price_lists *lists = quote->run.document->price_lists;
    struct slice entries = sku->list_prices;
    struct price_entry entry;
    while (lists != NULL && price_entry_next(&entries, &entry)) {
        for (uint32_t i = 0; entry.kind == PRICE_KIND_LIST && i < lists->count; i++) {
            if (lists->all[i].list.personal &&
                slice_equal(lists->all[i].list.name, entry.name) &&
                price_entry_in_effect(&entry, quote->visit.now_ms)) {
                return true;
            }
        }
    }
    return false;
}

static bool has_personal_offer(struct quote *quote, const struct promotion_set *personal,
                               const struct priced_item *item)
{
    const struct promotions *promotions = quote->run.document->promotions;
    const struct promotion_set possible =
        promotions_for_sku(promotions, personal, item->sku);
    const struct unit_price unit = promotions_visit(&quote->visit, item);
    for (uint32_t i = 0; (i = promotion_set_next(&possible, i)) < PROMOTIONS_MAX; i++) {
        const struct promotion *promotion = &promotions->all[i];
        if ((filter_measure(promotion->items).facts &
             condition_facts_of(CONDITION_SHOPPER)) != 0 ||
            promotion_mark(promotion, &quote->visit, item->sku, &unit) != 0) {
            return true;
        }
    }
    return false;
}

enum status quote_check_fallback(struct quote *quote, struct problem *problem)
{
    if (quote->shopper_shard_down == 0) {
        return STATUS_OK;
    }
    const struct promotion_set personal = personal_promotions(quote);
    for (uint32_t i = 0; !quote->public_fallback && i < quote->run.line_count; i++) {
        quote->public_fallback =
            has_personal_list_price(quote, quote->stored[i]) ||
            has_personal_offer(quote, &personal, &quote->run.lines[i].item);
    }
    if (quote->public_fallback && !quote->request->allow_public_fallback) {
        return problem_set(problem, STATUS_QUORUM_LOST, "",
                           "a price could be personal, and the shopper's shard %" PRIu64
                           " has no quorum; retry, or set allow_public_fallback to get "
                           "the public prices",
                           quote->shopper_shard_down);
    }
    return STATUS_OK;
}

enum status quote_check_limits_read(struct quote *quote, struct problem *problem)
{
    const struct price_run *run = &quote->run;
    if (run->status == STATUS_QUORUM_LOST && quote->request->allow_public_fallback) {
        quote->public_fallback = true;
        return STATUS_OK;
    }
    for (uint32_t i = 0; run->status == STATUS_QUORUM_LOST && i < run->use_count; i++) {
        if (run->uses[i].unread) {
            return problem_set(
                problem, run->status, "",
                "the shard that counts the promotion '%.64s' has no quorum; retry, or "
                "set allow_public_fallback to quote without it",
                run->document->promotions->all[run->uses[i].promotion].name);
        }
    }
    return run->status == STATUS_OK ? STATUS_OK : check_failed(problem, "", run->status);
}
