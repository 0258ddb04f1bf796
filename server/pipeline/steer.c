/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/steer.h"

#include "shard/recommend/blend.h"

#define MARKED_SURPLUS 0.25 /* an item nearer to neutral gets no reason for its move */

struct steer_entry {
    struct checked_item item;
    uint32_t rank; /* among the eligible, before steering */
    uint32_t run;  /* of candidates from one tier */
    double relevance;
    double surplus;
    double weight;
};

static uint32_t candidate_tier(struct candidate candidate)
{
    return candidate.fallback && candidate.item->tier == 0 ? BLEND_TIERS
                                                           : candidate.item->tier;
}

static bool item_is_steered(const struct checked_item *item)
{
    return item->cause == DROP_NONE && !item->read->fetched;
}

/* Among items without any relevance, the weight alone decides. */
static bool entry_before(const struct steer_entry *a, const struct steer_entry *b)
{
    double left = a->relevance * a->weight, right = b->relevance * b->weight;
    return a->run == b->run && (left > right || (left >= right && a->weight > b->weight));
}

/* Insertion sort: it is stable, and items move a short way. Returns how many there are. */
static uint32_t steer_sort(const struct checked_item *items, uint32_t count,
                           const struct stage_targeting *targeting,
                           struct steer_entry *out)
{
    struct visit visit = targeting->visit;
    uint32_t sorted = 0, run = 0, tier = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct stock_item *read = items[i].read;
        if (!item_is_steered(&items[i])) {
            continue;
        }
        visit_set_item(&visit, read->sku, read->stock->available);
        run += candidate_tier(read->candidate) != tier;
        tier = candidate_tier(read->candidate);
        double surplus =
            steering_surplus(targeting->steering, visit.facts[FACT_STOCK_COVER]);
        const struct steer_entry entry = {
            items[i], sorted,
            run,      blend_relevance(read->candidate.item),
            surplus,  steering_weight(targeting->steering, surplus)};
        uint32_t at = sorted++;
        for (; at > 0 && entry_before(&entry, &out[at - 1]); at--) {
            out[at] = out[at - 1];
        }
        out[at] = entry;
    }
    return sorted;
}

enum status steer_batch(struct checked_item *items, uint32_t count, uint32_t wanted,
                        const struct stage_targeting *targeting,
                        const struct stage_env *env, struct steered *sums)
{
    struct steer_entry *entries = NULL;
    TRY(STAGE_NEW(env, entries, count));
    uint32_t sorted = steer_sort(items, count, targeting, entries);
    for (uint32_t i = 0, rank = 0; rank < sorted; i++) {
        if (!item_is_steered(&items[i])) {
            continue;
        }
        const struct steer_entry *entry = &entries[rank];
        bool up =
            rank < entry->rank && entry->surplus > STEERING_NEUTRAL + MARKED_SURPLUS;
        bool down =
            rank > entry->rank && entry->surplus < STEERING_NEUTRAL - MARKED_SURPLUS;
        items[i] = entry->item;
        items[i].verdict.steered = (int8_t)(up - down);
        sums->before += entry->rank < wanted ? entry->relevance : 0;
        sums->after += rank++ < wanted ? entry->relevance : 0;
    }
    return STATUS_OK;
}
