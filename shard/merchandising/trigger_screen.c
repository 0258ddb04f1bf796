/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/persona.h"
#include "shard/merchandising/price_lists.h"
#include "shard/merchandising/promotions.h"
#include "shard/merchandising/rules.h"
#include "shard/merchandising/segment.h"
#include "shard/merchandising/triggers.h"

#define HOLDOUT_SALT UINT64_C(0x686f6c646f757421)

struct screen {
    const struct merchandising *document;
    struct visit visit;
    struct rule_set exclusions;
    struct price_scope scope;
    struct promotion_set offers;
    struct persona persona;
    const struct filter *preferences[PERSONA_PREFERENCES_MAX];
    const struct trigger_item *dismissed;
    uint32_t dismissed_count;
};

uint32_t triggers_facts_wanted(const struct merchandising *document)
{
    bool personal = document->personal || document->triggers->audience.personal;
    bool priced = document->triggers->rules.back_in_stock ||
                  document->triggers->rules.price_drop_percent != 0 ||
                  document->triggers->rules.replenishment_purchases != 0;
    return (personal ? segments_wants(document) : 0) |
           (priced || document->price_lists != NULL ? FACTS_PROFILE : 0U);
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
    return rules != NULL &&
           rules_match(rules, &screen->exclusions, &screen->visit, sku, matched) > 0;
}

/* Whether one of `others` is the item, its product, or another variant of that. */
static bool screen_product_among(const struct trigger_item *item,
                                 const struct trigger_item *others, uint32_t count)
{
    for (uint32_t i = 0; item->sku != NULL && i < count; i++) {
        const struct inventory_sku *other = others[i].sku;
        if ((item->product_hash != 0 && item->product_hash == others[i].hash) ||
            (other != NULL && (item->sku->product_id.size > 0
                                   ? slice_equal(other->product_id, item->sku->product_id)
                                   : slice_equal(other->sku_id, item->sku->sku_id)))) {
            return true;
        }
    }
    return false;
}

static struct trigger_stock screen_item(struct screen *screen,
                                        const struct trigger_item *item)
{
    struct trigger_stock stock = {
        .known = item->known, .in_stock = item->sellable, .held = item->held};
    if (item->sku == NULL) {
        return stock;
    }
    struct inventory_sku sku = *item->sku;
    const struct priced_item priced = {
        .sku = &sku, .available = item->available, .expire_ms = item->expire_ms};
    price_scope_apply(&screen->scope, 1, &sku);
    const struct offer offer = promotions_best(screen->document->promotions,
                                               &screen->offers, &screen->visit, &priced);
    const struct inventory_money price = offer_price(&offer, &sku);
    stock.excluded =
        screen_excludes(screen, &sku) ||
        screen_product_among(item, screen->dismissed, screen->dismissed_count);
    memcpy(stock.price.currency, price.currency, sizeof stock.price.currency);
    stock.price.units = price.units;
    stock.price.nanos = price.nanos;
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

/* Whether the trigger must wait, because paying the person's open holds may remove its cause. */
static bool screen_awaits_payment(const struct trigger_subject *subject,
                                  enum trigger_kind kind, const struct trigger_item *item,
                                  const struct trigger_item *paying)
{
    bool waits = subject->paying_unknown;
    for (uint32_t i = 0; i < subject->paying_count; i++) {
        waits |=
            kind == TRIGGER_ABANDONED_CART || kind == TRIGGER_LAPSING || !paying[i].known;
    }
    return kind != TRIGGER_POST_PURCHASE &&
           (waits || screen_product_among(item, paying, subject->paying_count));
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

/* A trigger has no request, so the customer's attributes stand in for its context. */
static struct visit_context subject_context(const struct trigger_subject *subject)
{
    const struct customer_profile *profile = &subject->facts.profile;
    struct visit_context context = {0};
    for (uint32_t i = 0; i < profile->attribute_count; i++) {
        const struct customer_attribute *attribute = &profile->attributes[i];
        if (slice_equal(attribute->name, slice_from_string("market"))) {
            context.market = attribute->text;
        } else if (slice_equal(attribute->name, slice_from_string("currency")) &&
                   attribute->text.size == 3) {
            memcpy(context.currency, attribute->text.data, 3);
        }
    }
    return context;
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
    const struct visit_context context = subject_context(subject);
    visit_init(&screen.visit, document, &context, now_ms);
    if (triggers->offers && promotions != NULL) {
        /* While the shopper is unknown, only public promotions are open. */
        screen.offers = promotions_open(promotions, &screen.visit, false);
        promotion_set_subtract(&screen.offers, &promotions->limited);
        promotion_set_subtract(&screen.offers, &promotions->not_advertised);
        promotion_set_subtract(&screen.offers, &promotions->with_code);
    }
    TRY(triggers_facts_wanted(document) != 0
            ? segments_visit(document, &subject->facts, arena, &screen.visit)
            : STATUS_OK);
    TRY(price_lists_scope(&screen.visit, arena, &screen.scope));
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
        for (uint32_t n = 0; n < candidate->sku_count; n++, i++) {
            out_stock[i].known &= !screen_awaits_payment(
                subject, candidate->kind, &items[i],
                screen.dismissed + screen.dismissed_count + subject->bought_count);
        }
    }
    return STATUS_OK;
}
