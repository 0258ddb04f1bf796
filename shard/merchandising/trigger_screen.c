/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/persona.h"
#include "shard/merchandising/promotions.h"
#include "shard/merchandising/rules.h"
#include "shard/merchandising/segment.h"
#include "shard/merchandising/triggers.h"

#define HOLDOUT_SALT UINT64_C(0x686f6c646f757421)

struct screen {
    const struct merchandising *document;
    struct visit visit;
    struct rule_set exclusions;
    uint64_t offers; /* of promotions */
    struct persona persona;
    const struct filter *preferences[PERSONA_PREFERENCES_MAX];
    const struct trigger_item *dismissed;
    uint32_t dismissed_count;
};

uint32_t triggers_facts_wanted(const struct merchandising *document)
{
    return document->personal || document->triggers->audience.personal
               ? segments_wants(document)
               : 0;
}

/* A trigger has no placement, so it obeys the rules that name none. */
static void screen_select_exclusions(struct screen *screen)
{
    const struct rules *rules = screen->document->rules;
    for (uint32_t i = 0;
         rules != NULL &&
         (i = rule_set_next(rules, &rules->of_all_placements, i)) < rules->count;
         i++) {
        if (rules->entries[i].action == RULE_EXCLUDE &&
            targeting_matches(&rules->entries[i].targeting, &screen->visit)) {
            rule_set_add(&screen->exclusions, i);
        }
    }
}

static bool screen_excludes(const struct screen *screen, const struct inventory_sku *sku)
{
    const struct rules *rules = screen->document->rules;
    uint16_t matched[RULES_MAX];
    for (uint32_t i = 0; i < screen->persona.preference_count; i++) {
        if (filter_match(screen->preferences[i], sku) !=
            (screen->persona.preferences[i].effect == PERSONA_ONLY)) {
            return true;
        }
    }
    for (uint32_t i = 0; i < screen->dismissed_count && sku->product_id.size > 0; i++) {
        const struct inventory_sku *other = screen->dismissed[i].sku;
        if (other != NULL && slice_equal(other->product_id, sku->product_id)) {
            return true;
        }
    }
    return rules != NULL &&
           rules_match(rules, &screen->exclusions, &screen->visit, sku, matched) > 0;
}

static struct trigger_stock screen_item(struct screen *screen,
                                        const struct trigger_item *item)
{
    struct trigger_stock stock = {
        .known = item->known, .in_stock = item->sellable, .held = item->held};
    if (item->sku == NULL) {
        return stock;
    }
    visit_set_item(&screen->visit, item->sku, item->available);
    stock.excluded = screen_excludes(screen, item->sku);
    const struct offer offer = promotions_best(screen->document->promotions,
                                               screen->offers, &screen->visit, item->sku);
    const struct inventory_money *price =
        offer.promotion != NULL ? &offer.discounted.price : &item->sku->price;
    memcpy(stock.price.currency, price->currency, sizeof stock.price.currency);
    stock.price.units = price->units;
    stock.price.nanos = price->nanos;
    return stock;
}

/* A wish is fulfilled if another variant of its product was bought since. */
static void screen_wish(const struct trigger_subject *subject, const struct trigger *wish,
                        const struct inventory_sku *sku,
                        const struct trigger_item *bought, struct trigger_stock *stock)
{
    if (sku == NULL || sku->product_id.size == 0) {
        return;
    }
    for (uint32_t i = 0; i < subject->bought_count; i++) {
        if (subject->bought_ms[i] > wish->cause_ms) {
            stock->known &= bought[i].known;
            stock->fulfilled |= bought[i].sku != NULL &&
                                slice_equal(bought[i].sku->product_id, sku->product_id);
        }
    }
}

static enum status screen_read_preferences(struct screen *screen, struct slice row,
                                           struct arena *arena)
{
    struct problem problem;
    TRY(persona_decode(row, &screen->persona));
    for (uint32_t i = 0; i < screen->persona.preference_count; i++) {
        TRY(filter_parse(screen->persona.preferences[i].filter, arena,
                         &screen->preferences[i], &problem));
    }
    return STATUS_OK;
}

enum status triggers_screen(const struct merchandising *document,
                            struct trigger_subject *subject,
                            const struct trigger_item *items, int64_t now_ms,
                            struct arena *arena, struct trigger_stock *out_stock)
{
    const struct triggers *triggers = document->triggers;
    const struct promotions *promotions = document->promotions;
    struct screen screen = {.document = document,
                            .dismissed_count = subject->dismissed_count};
    uint32_t count = trigger_state_sku_count(&subject->candidates);
    screen.dismissed = items + count;
    visit_init(&screen.visit, document, &(const struct visit_context){0}, now_ms);
    if (triggers->offers && promotions != NULL) {
        /* While the shopper is unknown, only public promotions are open. */
        screen.offers =
            promotions_open(promotions, &screen.visit, false) & ~promotions->limited;
    }
    TRY(triggers_facts_wanted(document) != 0
            ? segments_visit(document, &subject->facts, arena, &screen.visit)
            : STATUS_OK);
    TRY(screen_read_preferences(&screen, subject->restrictions, arena));
    screen_select_exclusions(&screen);
    subject->waits = !targeting_matches(&triggers->audience, &screen.visit) ||
                     schedule_matches(&triggers->quiet_hours, &screen.visit);
    subject->holdout =
        hash_mix(subject->customer.low ^ HOLDOUT_SALT) % 100 < triggers->holdout_percent;
    bool dismissed_known = true;
    for (uint32_t i = 0; i < screen.dismissed_count; i++) {
        dismissed_known &= screen.dismissed[i].known;
    }
    for (uint32_t i = 0; i < count; i++) {
        out_stock[i] = screen_item(&screen, &items[i]);
        out_stock[i].known &= dismissed_known;
    }
    for (uint32_t c = 0, i = 0; c < subject->candidates.trigger_count; c++) {
        const struct trigger *candidate = &subject->candidates.triggers[c];
        if (candidate->kind == TRIGGER_BACK_IN_STOCK) {
            screen_wish(subject, candidate, items[i].sku,
                        screen.dismissed + screen.dismissed_count, &out_stock[i]);
        }
        i += candidate->sku_count;
    }
    return STATUS_OK;
}
