/* SPDX-License-Identifier: Apache-2.0 */
/* A random search must find exactly the orders that match. */
#include "tests/model/mixed_model.h"

struct wanted {
    int sku, location, reference;
    unsigned states;
    bool ready;
};

static int draw_filter(struct mixed *mixed, int bound)
{
    return mixed_one_in(mixed, 2) ? MIXED_ANY : mixed_pick(mixed, bound);
}

static bool matches(const struct wanted *wanted, const struct mixed_hold *hold)
{
    if (!(wanted->states >> hold->state & 1) ||
        (wanted->reference != MIXED_ANY && wanted->reference != hold->reference)) {
        return false;
    }
    const struct mixed_units there = mixed_sum(hold, MIXED_ANY, wanted->location);
    return mixed_sum(hold, wanted->sku, wanted->location).granted > 0 &&
           (!wanted->ready || (there.open > 0 && there.waiting == 0));
}

/* Sums the ids, so that an order that is missing or listed twice shows. */
static uint64_t search(struct world *world, struct inventory_query query)
{
    uint64_t sum = 0;
    do {
        const struct inventory_answer *page = world_read(world, query);
        EXPECT_OK(page->status);
        for (uint32_t i = 0; i < page->hold_count; i++) {
            sum += hash_mix(page->holds[i].hold_id.unique);
        }
        query.page_token = page->next_page_token;
    } while (query.page_token.size > 0);
    return sum;
}

void mixed_check_search(struct mixed *mixed)
{
    struct wanted wanted = {.states = 1U << HOLD_STATE_COMMITTED};
    wanted.sku = draw_filter(mixed, SHOP_SKUS);
    wanted.location =
        wanted.sku == MIXED_KIT ? MIXED_ANY : draw_filter(mixed, MIXED_LOCATIONS);
    wanted.reference = draw_filter(mixed, MIXED_REFERENCES);
    wanted.ready = mixed_one_in(mixed, 3);
    wanted.states |= mixed_one_in(mixed, 3) ? 1U << HOLD_STATE_FULFILLED : 0;
    wanted.states |= mixed_one_in(mixed, 3) ? 1U << HOLD_STATE_CANCELLED : 0;
    const struct slice sku_id =
        S(mixed->shop->skus[wanted.sku == MIXED_ANY ? 0 : wanted.sku]);
    const struct slice location_id = mixed_location_id(wanted.location);
    const struct inventory_query query = {
        .kind = INVENTORY_QUERY_ORDER_SEARCH,
        .sku_ids = &sku_id,
        .sku_count = wanted.sku != MIXED_ANY,
        .location_ids = &location_id,
        .location_count = wanted.location != MIXED_ANY,
        .ready = wanted.ready,
        .page_size = (uint32_t)(1 + mixed_pick(mixed, 8)),
        .order_states = (uint8_t)wanted.states,
        .wanted.reference =
            wanted.reference == MIXED_ANY ? S("") : mixed_reference_id(wanted.reference)};
    uint64_t found = 0, matching = 0;
    for (unsigned i = 0; i < mixed->shop->shards.count; i++) {
        found += search(&mixed->shop->shards.worlds[i], query);
    }
    for (int i = 0; i < MIXED_SLOTS + mixed->retired_count; i++) {
        const struct mixed_hold *hold =
            i < MIXED_SLOTS ? &mixed->after.holds[i] : &mixed->retired[i - MIXED_SLOTS];
        matching += matches(&wanted, hold) ? hash_mix(hold->id.unique) : 0;
    }
    RULE(found == matching, "a search finds exactly the orders that match");
    SEEN(order_found, found != 0);
    SEEN(ready_found, found != 0 && wanted.ready);
}
