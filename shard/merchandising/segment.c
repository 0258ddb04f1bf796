/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/segment.h"

#include <string.h>

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"
#include "shard/merchandising/labels.h"

#define FACT_BIT(name) (UINT64_C(1) << FACT_CUSTOMER_##name)
#define DATE_FACTS     (FACT_BIT(DAYS_UNTIL) | FACT_BIT(DAYS_SINCE) | FACT_BIT(YEARS_SINCE))

enum {
    NANOS_PER_UNIT = 1000000000,
};

_Static_assert((int)CUSTOMER_ATTRIBUTE_TEXT == INVENTORY_ATTRIBUTE_TEXT &&
                   (int)CUSTOMER_ATTRIBUTE_NUMBER == INVENTORY_ATTRIBUTE_NUMBER &&
                   (int)CUSTOMER_ATTRIBUTE_FLAG == INVENTORY_ATTRIBUTE_FLAG,
               "attributes of both have the same kinds");

enum status segments_compile(struct compiler *compiler)
{
    const Souk__V1__MerchandisingSpec *spec = compiler->spec;
    size_t count = spec->n_segments;
    TRY(compiler_section(compiler, "segments", (const void *)spec->segments, count,
                         SEGMENTS_MAX));
    const char **names =
        (const char **)arena_alloc(compiler->arena, (count + 1) * sizeof(char *));
    const struct filter **conditions = (const struct filter **)arena_alloc(
        compiler->arena, (count + 1) * sizeof(void *));
    for (size_t i = 0; i < count; i++) {
        names[i] = spec->segments[i]->name;
        compiler_at(compiler, "segments", i);
        TRY(compiler_condition(compiler, "when", spec->segments[i]->when,
                               CONDITION_SHOPPER, &conditions[i]));
        if (conditions[i] == NULL) {
            return compiler_fail(
                compiler, "when",
                "expected a condition such as customer.purchase_days >= 3");
        }
    }
    compiler->document->segment_names = names;
    compiler->document->segment_conditions = conditions;
    compiler->document->segment_count = (uint32_t)count;
    return STATUS_OK;
}

uint32_t segments_find(const struct merchandising *document, const char *name)
{
    for (uint32_t i = 0; document != NULL && i < document->segment_count; i++) {
        if (strcmp(document->segment_names[i], name) == 0) {
            return i;
        }
    }
    return SEGMENTS_MAX;
}

bool segments_need_labels(uint64_t facts_used)
{
    return (facts_used & (FACT_BIT(BRAND) | FACT_BIT(CATEGORY))) != 0;
}

uint32_t segments_wants_of(uint64_t facts_used)
{
    const uint64_t profile =
        FACT_BIT(ID) | FACT_BIT(ATTRIBUTES) | FACT_BIT(MARKETING) | DATE_FACTS;
    const uint64_t expected =
        FACT_BIT(EXPECTED_DAYS) | FACT_BIT(EXPECTED_SPEND) | FACT_BIT(LIFETIME_VALUE);
    const uint64_t skus = FACT_BIT(PURCHASED) | FACT_BIT(BRAND) | FACT_BIT(CATEGORY);
    facts_used &= condition_facts_of(CONDITION_SHOPPER);
    return (facts_used & profile ? FACTS_PROFILE : 0U) |
           (facts_used & ~profile ? FACTS_ACTIVITY : 0U) |
           (facts_used & expected ? FACTS_EXPECTED : 0U) |
           (facts_used & skus ? FACTS_SKUS : 0U) |
           (facts_used & (FACT_BIT(YEAR_ORDERS) | FACT_BIT(YEAR_SPEND)) ? FACTS_YEAR
                                                                        : 0U) |
           (facts_used & FACT_BIT(VIEWED) ? FACTS_VIEWED : 0U) |
           (facts_used & FACT_BIT(WISHLIST) ? FACTS_WISHLIST : 0U) |
           (facts_used & FACT_BIT(CART) ? FACTS_CART : 0U);
}

uint32_t segments_wants(const struct merchandising *document)
{
    return document != NULL ? segments_wants_of(document->facts_used) |
                                  (document->has_contracts ? FACTS_CONTRACT : 0U)
                            : 0;
}

/* --- From a shard's facts to those of a condition --------------------------------------- */

/* Of a number that is not negative. */
static struct filter_fact fact_of_double(double number)
{
    int64_t nanos =
        number > 0 && number < 1e9 ? (int64_t)(number * NANOS_PER_UNIT + 0.5) : 0;
    return filter_fact_number(nanos / NANOS_PER_UNIT, (int32_t)(nanos % NANOS_PER_UNIT));
}

static enum status visit_profile(const struct customer_profile *profile,
                                 struct arena *arena, struct filter_fact *out)
{
    struct inventory_attribute *attributes =
        arena_alloc(arena, (profile->attribute_count + 1) * sizeof *attributes);
    if (attributes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < profile->attribute_count; i++) {
        const struct customer_attribute *one = &profile->attributes[i];
        attributes[i] = (struct inventory_attribute){
            one->name, (enum inventory_attribute_kind)one->kind, one->text, one->number};
    }
    out[FACT_CUSTOMER_ID] = filter_fact_text(profile->customer_id);
    out[FACT_CUSTOMER_MARKETING] =
        (struct filter_fact){.present = true, .flag = profile->marketing_granted};
    out[FACT_CUSTOMER_ATTRIBUTES] = (struct filter_fact){
        .present = true, .count = profile->attribute_count, .attributes = attributes};
    return STATUS_OK;
}

/* Three numbers for each attribute that is a date. */
static enum status visit_dates(const struct customer_profile *profile, int64_t today,
                               struct arena *arena, struct filter_fact *out)
{
    size_t room = profile->attribute_count + 1;
    struct inventory_attribute *until = arena_alloc(arena, 3 * room * sizeof *until);
    if (until == NULL) {
        return STATUS_TOO_LARGE;
    }
    struct inventory_attribute *since = until + room, *years = since + room;
    uint32_t dates = 0, with_year = 0;
    for (uint32_t i = 0; i < profile->attribute_count; i++) {
        const struct customer_attribute *one = &profile->attributes[i];
        const struct inventory_attribute number = {.name = one->name,
                                                   .kind = INVENTORY_ATTRIBUTE_NUMBER};
        struct calendar_date date;
        if (!calendar_date_read(one->text, &date)) {
            continue;
        }
        struct calendar_date next = date;
        next.year = calendar_anniversary_year(date, today - 1) + 1;
        until[dates] = number;
        until[dates++].number = calendar_date_day(next) - today;
        if (date.year != 0) {
            since[with_year] = years[with_year] = number;
            since[with_year].number = today - calendar_date_day(date);
            years[with_year++].number =
                calendar_anniversary_year(date, today) - date.year;
        }
    }
    out[FACT_CUSTOMER_DAYS_UNTIL] =
        (struct filter_fact){.present = true, .count = dates, .attributes = until};
    out[FACT_CUSTOMER_DAYS_SINCE] =
        (struct filter_fact){.present = true, .count = with_year, .attributes = since};
    out[FACT_CUSTOMER_YEARS_SINCE] =
        (struct filter_fact){.present = true, .count = with_year, .attributes = years};
    return STATUS_OK;
}

static void visit_activity(const struct facts *facts, struct slice calendar,
                           struct filter_fact *out)
{
    static const char *const stages[] = {"", "INACTIVE", "BROWSING", "CART", "PURCHASED"};
    const struct activity *activity = &facts->activity;
    int64_t today = calendar_day(calendar, facts->now_ms);
    for (unsigned i = 0; i < FACTS_LISTS; i++) {
        const struct facts_list *list = &facts->lists[i];
        out[FACT_CUSTOMER_VIEWED + i] = (struct filter_fact){
            .present = list->count > 0, .count = list->count, .texts = list->sku_ids};
    }
    out[FACT_CUSTOMER_FUNNEL_STAGE] =
        filter_fact_text(slice_from_string(stages[activity->stage]));
    out[FACT_CUSTOMER_PURCHASE_DAYS] = filter_fact_number(activity->purchase_days, 0);
    out[FACT_CUSTOMER_YEAR_ORDERS] = filter_fact_number(facts->year_orders, 0);
    if (activity->purchase_days > 0) {
        out[FACT_CUSTOMER_RECENCY_DAYS] = filter_fact_number(activity->recency_days, 0);
        out[FACT_CUSTOMER_TENURE_DAYS] =
            filter_fact_number(today - calendar_day(calendar, activity->first_ms), 0);
        out[FACT_CUSTOMER_CHURN_RISK] = fact_of_double(facts->churn_risk);
        out[FACT_CUSTOMER_EXPECTED_DAYS] = fact_of_double(facts->expected_purchase_days);
    }
    if (activity->next_ms != 0) {
        out[FACT_CUSTOMER_OVERDUE_DAYS] =
            filter_fact_number(today - calendar_day(calendar, activity->next_ms), 0);
    }
}

/* The spend, or with `days` what so many purchase days are expected to bring. */
static enum status visit_money(const struct facts *facts, const double *days,
                               struct arena *arena, struct filter_fact *out)
{
    struct inventory_money *amounts =
        arena_alloc(arena, (facts->spend_count + 1) * sizeof *amounts);
    if (amounts == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < facts->spend_count; i++) {
        const struct customer_money money =
            days != NULL && facts->activity.purchase_days > 0
                ? activity_scale(&facts->spend[i], *days / facts->activity.purchase_days)
                : facts->spend[i];
        amounts[i] = (struct inventory_money){.units = money.units, .nanos = money.nanos};
        memcpy(amounts[i].currency, money.currency, sizeof money.currency);
    }
    *out = (struct filter_fact){
        .present = true, .count = facts->spend_count, .amounts = amounts};
    return STATUS_OK;
}

static enum status visit_names(const struct favourite *items, uint32_t count,
                               struct arena *arena, struct filter_fact *out)
{
    struct slice *names = arena_alloc(arena, (count + 1) * sizeof *names);
    if (names == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        names[i] = items[i].name;
    }
    *out = (struct filter_fact){.present = count > 0, .count = count, .texts = names};
    return STATUS_OK;
}

static enum status visit_favourites(struct label_source *labels,
                                    const struct facts *facts, struct arena *arena,
                                    struct filter_fact *out)
{
    struct favourites found;
    TRY(labels->favourites(labels, facts, arena, &found));
    out[FACT_CUSTOMER_BRAND] = filter_fact_text(found.brand);
    out[FACT_CUSTOMER_CATEGORY] =
        (struct filter_fact){.present = found.category_count > 0,
                             .count = found.category_count,
                             .texts = found.category};
    return STATUS_OK;
}

/* The profile is not left in the visit, where other conditions would read it. */
static enum status visit_contracts(const struct merchandising *document,
                                   const struct customer_profile *profile,
                                   struct arena *arena, struct visit *visit)
{
    struct filter_fact stated[FACT_COUNT] = {0};
    TRY(visit_profile(profile, arena, stated));
    for (uint32_t i = 0; i < document->segment_count; i++) {
        if (segment_set_has(&document->contract_segments, i) &&
            filter_match_facts(document->segment_conditions[i], NULL, stated)) {
            segment_set_add(&visit->contracts, i);
        }
    }
    return STATUS_OK;
}

enum status segments_visit(const struct merchandising *document,
                           const struct facts *facts, struct arena *arena,
                           struct visit *visit)
{
    struct filter_fact *out = visit->facts;
    for (uint64_t left = condition_facts_of(CONDITION_SHOPPER); left != 0;
         left &= left - 1) {
        out[__builtin_ctzll(left)] = (struct filter_fact){0};
    }
    visit->shopper_known = false;
    visit->segments = visit->contracts = (struct segment_set){0};
    if (facts->withdrawn) {
        return document != NULL && facts->profile.customer_id.size > 0
                   ? visit_contracts(document, &facts->profile, arena, visit)
                   : STATUS_OK;
    }
    TRY(visit_profile(&facts->profile, arena, out));
    visit_activity(facts, merchandising_calendar(document), out);
    if (document != NULL && (document->facts_used & DATE_FACTS) != 0) {
        TRY(visit_dates(&facts->profile, calendar_day(document->calendar, facts->now_ms),
                        arena, out));
    }
    TRY(visit_money(facts, NULL, arena, &out[FACT_CUSTOMER_SPEND]));
    const struct facts year = {.spend = facts->year_spend,
                               .spend_count = facts->year_spend_count};
    TRY(visit_money(&year, NULL, arena, &out[FACT_CUSTOMER_YEAR_SPEND]));
    TRY(visit_money(facts, &facts->expected_purchase_days, arena,
                    &out[FACT_CUSTOMER_EXPECTED_SPEND]));
    TRY(visit_money(facts, &facts->lifetime_purchase_days, arena,
                    &out[FACT_CUSTOMER_LIFETIME_VALUE]));
    TRY(visit_names(facts->skus, facts->sku_count, arena, &out[FACT_CUSTOMER_PURCHASED]));
    if (document != NULL && document->labels != NULL &&
        segments_need_labels(document->facts_used)) {
        TRY(visit_favourites(document->labels, facts, arena, out));
    }
    visit->shopper_known = true;
    for (uint32_t i = 0; document != NULL && i < document->segment_count; i++) {
        if (condition_match(document->segment_conditions[i], visit, NULL)) {
            segment_set_add(&visit->segments, i);
        }
    }
    return STATUS_OK;
}

uint64_t segments_work(const struct merchandising *document, const struct facts *facts)
{
    size_t entries = 0, longest = CUSTOMER_ID_BYTES_MAX;
    if (document == NULL) {
        return 0;
    }
    for (uint32_t i = 0; facts != NULL && i < facts->profile.attribute_count; i++) {
        size_t size = facts->profile.attributes[i].text.size;
        longest = size > longest ? size : longest;
        entries++;
    }
    entries += facts != NULL ? facts->sku_count : 0;
    for (unsigned i = 0; facts != NULL && i < FACTS_LISTS; i++) {
        entries += facts->lists[i].count;
    }
    return filter_work(document->shopper_cost, entries, longest);
}
