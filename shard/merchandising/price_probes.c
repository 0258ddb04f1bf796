/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/price_probes.h"

#include "shard/merchandising/document.h"
#include "shard/merchandising/promotions.h"

enum {
    PROBE_CONTEXTS_MAX = 128,
    PROBE_COMBINATIONS_MAX = 8192, /* of values, over all promotions */
};

struct probe_context {
    struct slice values[AUDIENCE_FIELDS];
    unsigned examples; /* as bits, the fields whose value stands for others too */
};

struct probe_search {
    struct visit visit;
    struct probe_context found[PROBE_CONTEXTS_MAX]; /* the first is empty */
    uint32_t count;
    size_t combinations;
    bool overflows;
    bool signs_in;
    struct promotion_set exact
        [AUDIENCE_FIELDS]; /* they name the very values, so an example is none of theirs */
};

/* Without the field `dropped`, unless that is AUDIENCE_FIELDS. */
static bool probe_opens(struct visit *visit, const struct filter *when,
                        const struct probe_context *context, unsigned dropped)
{
    for (unsigned i = 0; i < AUDIENCE_FIELDS; i++) {
        visit->facts[audience_facts[i]] =
            filter_fact_text(i != dropped ? context->values[i] : (struct slice){0});
    }
    return condition_match(when, visit, NULL);
}

static bool probe_contexts_equal(const struct probe_context *a,
                                 const struct probe_context *b)
{
    bool equal = a->examples == b->examples;
    for (unsigned i = 0; i < AUDIENCE_FIELDS; i++) {
        equal = equal && slice_equal(a->values[i], b->values[i]);
    }
    return equal;
}

/* Keeps a new context if the condition holds in it, and needs each of its values. */
static void probe_consider(struct probe_search *search, const struct filter *when,
                           const struct probe_context *context)
{
    bool keeps = probe_opens(&search->visit, when, context, AUDIENCE_FIELDS);
    for (unsigned i = 0; keeps && i < AUDIENCE_FIELDS; i++) {
        keeps = context->values[i].size == 0 ||
                !probe_opens(&search->visit, when, context, i);
    }
    for (uint32_t i = 0; keeps && i < search->count; i++) {
        keeps = !probe_contexts_equal(&search->found[i], context);
    }
    search->overflows |= keeps && search->count == PROBE_CONTEXTS_MAX;
    if (keeps && !search->overflows) {
        search->found[search->count++] = *context;
    }
}

/* Each field is absent, has a value of the condition or, if that tests more than equality, one below or above them all. */
static void probe_condition(struct probe_search *search, uint32_t promotion,
                            const struct filter *when)
{
    const struct slice absent = {0},
                       others[] = {slice_from_string("\x01"), slice_from_string("\xff")};
    struct buffer values[AUDIENCE_FIELDS] = {0};
    size_t combinations = 1;
    unsigned examples = 0;
    for (unsigned i = 0; i < AUDIENCE_FIELDS; i++) {
        buffer_append(&values[i], &absent, sizeof absent);
        if (!filter_fact_values(when, audience_facts[i], &values[i])) {
            buffer_append(&values[i], others, sizeof others);
            examples |= 1U << i;
        } else if (values[i].size > sizeof absent) {
            promotion_set_put(&search->exact[i], promotion, true);
        }
        combinations *= values[i].size / sizeof absent;
    }
    search->combinations += combinations;
    search->overflows |= search->combinations > PROBE_COMBINATIONS_MAX;
    for (size_t number = 1; number < combinations && !search->overflows; number++) {
        struct probe_context context = {0};
        for (size_t i = 0, rest = number; i < AUDIENCE_FIELDS; i++) {
            const size_t count = values[i].size / sizeof absent;
            memcpy(&context.values[i], values[i].data + rest % count * sizeof absent,
                   sizeof absent);
            context.examples |= rest % count != 0 ? examples & 1U << i : 0;
            rest /= count;
        }
        probe_consider(search, when, &context);
    }
    for (unsigned i = 0; i < AUDIENCE_FIELDS; i++) {
        buffer_close(&values[i]);
    }
}

static void probe_promotions(struct probe_search *search,
                             const struct promotions *promotions)
{
    for (uint32_t i = 0; promotions != NULL && i < promotions->count; i++) {
        const struct targeting *targeting = &promotions->all[i].targeting;
        if (promotion_set_has(&promotions->restricted, i) ||
            promotion_set_has(&promotions->not_for_one_unit, i) ||
            !schedule_matches(&targeting->schedule, &search->visit)) {
            continue;
        }
        search->signs_in |= promotion_set_has(&promotions->per_customer, i) ||
                            promotion_set_has(&promotions->not_advertised, i);
        if (targeting->when != NULL) {
            probe_condition(search, i, targeting->when);
        }
    }
}

/* False: the series is for another market or channel. */
static bool probe_enter(struct price_probe *probe, const struct probe_context *context,
                        const struct probe_search *search)
{
    struct slice *fields[AUDIENCE_FIELDS] = {
        &probe->context.market, &probe->context.channel, &probe->context.location,
        &probe->context.device};
    unsigned examples = context->examples;
    struct visit visit;
    for (unsigned i = 0; i < AUDIENCE_FIELDS; i++) {
        if (fields[i]->size == 0) {
            *fields[i] = context->values[i];
        } else if (examples >> i & 1) {
            examples &= ~(1U << i);
        } else if (context->values[i].size > 0 &&
                   !slice_equal(*fields[i], context->values[i])) {
            return false;
        }
    }
    visit_init(&visit, search->visit.document, &probe->context, search->visit.now_ms);
    probe->audience = price_lists_audience(&visit);
    probe->audience.conditional = examples != 0;
    for (unsigned i = 0; i < AUDIENCE_FIELDS; i++) {
        if (examples >> i & 1) {
            probe->audience.tags[i] = 0;
            promotion_set_unite(&probe->withheld, &search->exact[i]);
        }
    }
    return true;
}

void price_probes_list(const struct merchandising *document,
                       const struct price_series *series, uint32_t series_count,
                       int64_t now_ms, struct buffer *probes)
{
    struct probe_search search = {.count = 1};
    visit_init(&search.visit, document, &(struct visit_context){0}, now_ms);
    probe_promotions(&search, document->promotions);
    search.overflows |=
        search.count > 1 &&
        series_count * search.count * (1U + search.signs_in) >= PRICE_SAMPLE_ENTRIES_MAX;
    for (uint32_t s = 0; s < series_count; s++) {
        for (uint32_t c = 0; c < (search.overflows ? 1 : search.count); c++) {
            struct price_probe probe = {.kind = c == 0 ? PROBE_SERIES : PROBE_CONTEXT,
                                        .series = &series[s],
                                        .context = series[s].context};
            if (!probe_enter(&probe, &search.found[c], &search)) {
                continue;
            }
            buffer_append(probes, &probe, sizeof probe);
            if (search.overflows || search.signs_in) {
                probe.kind = search.overflows ? PROBE_ANY_CONTEXT : PROBE_SIGNED_IN;
                probe.audience.conditional = true;
                buffer_append(probes, &probe, sizeof probe);
            }
        }
    }
}
