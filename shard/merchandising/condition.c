/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/condition.h"

#include "shard/merchandising/document.h"

enum {
    MINUTE_MS = 60 * 1000,
    DAY_MINUTES = 24 * 60,
    EPOCH_DAY = 3, /* 1 January 1970 was a Thursday */
};

_Static_assert(FACT_COUNT <= 64, "a set of facts is one word");

const char *const visit_day_names[VISIT_DAYS] = {"mon", "tue", "wed", "thu",
                                                 "fri", "sat", "sun"};

static const struct filter_fact_name fact_names[] = {
#define FACT_NAME(name, field, scope, kind)                                              \
    {field, FILTER_FACT_##kind,                                                          \
     FACT_##name == FACT_CUSTOMER_FUNNEL_STAGE ? "INACTIVE, BROWSING, CART, PURCHASED"   \
     : FACT_##name == FACT_CONTEXT_DAY         ? "mon, tue, wed, thu, fri, sat, sun"     \
                                               : NULL,                                           \
     .is_words = FACT_##name == FACT_CONTEXT_QUERY},
    FACT_TABLE(FACT_NAME)
#undef FACT_NAME
};

uint64_t condition_facts_of(unsigned scopes)
{
    static const unsigned fact_scopes[] = {
#define FACT_SCOPE(name, field, scope, kind) CONDITION_##scope,
        FACT_TABLE(FACT_SCOPE)
#undef FACT_SCOPE
    };
    uint64_t facts = 0;
    for (unsigned i = 0; i < FACT_COUNT; i++) {
        facts |= (uint64_t)((fact_scopes[i] & scopes) != 0) << i;
    }
    return facts;
}

const char *condition_level_3_field(uint64_t facts)
{
    facts &= UINT64_MAX << FACT_CUSTOMER_VIEWED;
    return facts != 0 ? fact_names[__builtin_ctzll(facts)].field : NULL;
}

const char *condition_level_4_field(uint64_t facts)
{
    return condition_level_3_field(facts & UINT64_MAX << FACT_CUSTOMER_YEAR_ORDERS);
}

enum status condition_parse(struct slice text, unsigned scopes, struct arena *arena,
                            const struct filter **out_condition, struct problem *problem)
{
    const struct filter_vocabulary vocabulary = {.sku = (scopes & CONDITION_ITEM) != 0,
                                                 .names = fact_names,
                                                 .facts = condition_facts_of(scopes)};
    return filter_parse_facts(text, &vocabulary, arena, out_condition, problem);
}

void visit_init(struct visit *visit, const struct merchandising *document,
                const struct visit_context *context, int64_t now_ms)
{
    int64_t offset = context->has_offset ? context->offset_minutes
                                         : merchandising_offset_minutes(document, now_ms);
    /* A week is added so that a negative offset leaves the sum positive. */
    int64_t minutes = now_ms / MINUTE_MS + offset + (int64_t)VISIT_DAYS * DAY_MINUTES;
    *visit = (struct visit){
        .document = document,
        .now_ms = now_ms,
        .day = (uint32_t)((minutes / DAY_MINUTES + EPOCH_DAY) % VISIT_DAYS),
        .minute = (uint32_t)(minutes % DAY_MINUTES)};
    visit->facts[FACT_CONTEXT_DEVICE] = filter_fact_text(context->device);
    visit->facts[FACT_CONTEXT_CHANNEL] = filter_fact_text(context->channel);
    visit->facts[FACT_CONTEXT_LOCATION] = filter_fact_text(context->location);
    visit->facts[FACT_CONTEXT_MARKET] = filter_fact_text(context->market);
    visit->facts[FACT_CONTEXT_QUERY] = filter_fact_text(context->query);
    memcpy(visit->currency, context->currency, sizeof visit->currency);
    visit->facts[FACT_CONTEXT_HOUR] = filter_fact_number(visit->minute / 60, 0);
    visit->facts[FACT_CONTEXT_DAY] =
        filter_fact_text(slice_from_string(visit_day_names[visit->day]));
}

void visit_set_item(struct visit *visit, const struct inventory_sku *sku,
                    int64_t available)
{
    uint64_t used = visit->document != NULL ? visit->document->facts_used : 0;
    visit->facts[FACT_STOCK_AVAILABLE] = item_facts_available(available);
    if ((used >> FACT_RULE_AGE & 1) != 0) {
        visit->facts[FACT_RULE_AGE] =
            filter_fact_number(filter_age_days(sku, visit->now_ms), 0);
    }
    if ((used >> FACT_MARGIN & 1) != 0) {
        visit->facts[FACT_MARGIN] = item_facts_margin(sku);
    }
    if ((used >> FACT_MARGIN_PERCENT & 1) != 0) {
        visit->facts[FACT_MARGIN_PERCENT] = item_facts_margin_percent(sku);
    }
    if ((used >> FACT_STOCK_COVER & 1) != 0 && visit->document->demand != NULL) {
        struct demand_source *demand = visit->document->demand;
        visit->facts[FACT_STOCK_COVER] = item_facts_cover(
            available,
            demand->daily(demand, hash64(sku->sku_id, demand->hash_seed), visit->places));
    }
}
