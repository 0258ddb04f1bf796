/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/regulars.h"

#include <stdio.h>

#include "shard/base/feature_level.h"
#include "shard/recommend/blend.h"
#include "shard/replica/replica.h"
#include "tests/sim/budget.h"
#include "tests/sim/world.h"

enum {
    REGULARS = 36, /* so many that one guest does not make a list outgrow its degree */
    REGULAR_ITEMS = 16,
    REGULARS_PER_TICK = 4,
    FIRST_REGULAR = 100, /* among the people */
    FIRST_GUEST = 200,
    GUEST_ITEMS = 3,
    GUEST_STAY_US = 2500 * 1000,
    REGULARS_LIST_AGE_US = 2000 * 1000,
    /* SKUs that are in no catalogue. */
    ITEM_BEST_SELLER = 100,
    ITEM_RARE = 101,
    ITEM_OF_GUEST = 200,
};

int64_t regulars_list_age_us(const struct sim_world *world)
{
    const bool evicts = budget_deletes_events(world) || budget_swings(world);
    return world->options.seed % 11 >= 9 && !evicts ? REGULARS_LIST_AGE_US : 0;
}

static struct slice item_id(const struct sim_world *world, unsigned item,
                            char text[static SIM_NAME_BYTES])
{
    (void)snprintf(text, SIM_NAME_BYTES, "item%u", item);
    return item < world->sku_count ? world_sku_id(world, item) : slice_from_string(text);
}

static uint64_t item_hash(const struct sim_world *world, unsigned item)
{
    char text[SIM_NAME_BYTES];
    return hash64(item_id(world, item, text), SIM_HASH_SEED);
}

static bool guest_is_erased(unsigned guest)
{
    return guest % 2 == 0;
}

/* --- Writes ---------------------------------------------------------------------------- */

/* The events always have the same ids, so they can be sent until they have committed. */
static void regulars_buy(struct sim_node *node, unsigned person, const unsigned *items,
                         uint32_t count, struct arena *arena)
{
    struct customer_event events[REGULAR_ITEMS];
    char texts[REGULAR_ITEMS][SIM_NAME_BYTES];
    for (uint32_t i = 0; i < count; i++) {
        const struct slice id = item_id(node->world, items[i], texts[i]);
        events[i] = (struct customer_event){.event_id = id,
                                            .customer = people_actor(person),
                                            .kind = CUSTOMER_EVENT_PURCHASE,
                                            .sku_hash = item_hash(node->world, items[i]),
                                            .sku_id = id,
                                            .occurred_ms = SIM_WALL_START_MS};
    }
    people_send(
        node, people_actor(person),
        (struct customer_command){.kind = CUSTOMER_RECORD,
                                  .record = {.events = events, .event_count = count}},
        arena);
}

/* Counts the person's purchases on some replica. Returns its applied index, or 0 if it is down. */
static uint64_t regulars_read(struct sim_world *world, unsigned person,
                              struct arena *arena, uint32_t *out_purchases)
{
    const struct hash128 actor = people_actor(person);
    const struct recommend_customer_search check = {.sources = LIST_CHECK_BIT};
    struct replica_query query = {
        .kind = REPLICA_QUERY_CONTEXT,
        .customer = {.customer = actor, .actions_max = REGULAR_ITEMS}};
    const struct replica_answer *answer =
        people_read(world, REPLICA_CUSTOMER, customer_hash(actor), &query, arena);
    *out_purchases = 0;
    if (answer == NULL || answer->status != STATUS_OK) {
        return 0;
    }
    *out_purchases =
        answer->context.personalization_withdrawn ? 0 : answer->actions.action_count;
    query =
        (struct replica_query){.kind = REPLICA_QUERY_SEARCH, .customer_search = &check};
    answer = people_read(world, REPLICA_CUSTOMER, customer_hash(actor), &query, arena);
    return answer != NULL ? answer->customer_found->reports.shards->applied_index : 0;
}

static void regulars_settle(struct sim_node *node, struct arena *arena)
{
    struct sim_regulars *self = &node->world->regulars;
    unsigned items[REGULAR_ITEMS] = {ITEM_BEST_SELLER};
    uint32_t purchases;
    for (unsigned i = 1; i < REGULAR_ITEMS; i++) {
        items[i] = i - 1;
    }
    while (self->settled < REGULARS &&
           regulars_read(node->world, FIRST_REGULAR + self->settled, arena, &purchases) !=
               0 &&
           purchases == REGULAR_ITEMS) {
        self->settled++;
    }
    for (unsigned i = self->settled;
         i < REGULARS && i < self->settled + REGULARS_PER_TICK; i++) {
        regulars_buy(node, FIRST_REGULAR + i, items, REGULAR_ITEMS, arena);
    }
}

static void guest_leave(struct sim_node *node, unsigned guest, struct arena *arena)
{
    const struct hash128 actor = people_actor(FIRST_GUEST + guest);
    const struct customer_command erase = {.kind = CUSTOMER_ERASE, .erase = {actor}};
    const struct customer_command withdraw = {
        .kind = CUSTOMER_UPSERT,
        .upsert =
            customer_withdrawal(actor, slice_from_string("guest"), PERSONA_NO_CONSENT)};
    people_send(node, actor, guest_is_erased(guest) ? erase : withdraw, arena);
}

static void guest_advance(struct sim_node *node, struct arena *arena)
{
    struct sim_world *world = node->world;
    struct sim_regulars *self = &world->regulars;
    const unsigned items[GUEST_ITEMS] = {ITEM_BEST_SELLER, ITEM_RARE,
                                         ITEM_OF_GUEST + self->guest};
    uint32_t purchases;
    const uint64_t index =
        regulars_read(world, FIRST_GUEST + self->guest, arena, &purchases);
    if (self->state == GUEST_BUYING && purchases < GUEST_ITEMS) {
        regulars_buy(node, FIRST_GUEST + self->guest, items, GUEST_ITEMS, arena);
    } else if (self->state == GUEST_BUYING) {
        self->state = GUEST_PRESENT;
        self->present_index = index;
        self->leaves_us = world->now_us + GUEST_STAY_US;
    } else if (self->state == GUEST_LEAVING && purchases == 0 &&
               index > self->present_index) {
        self->state = GUEST_BUYING;
        self->guest++;
    } else if (world->now_us >= self->leaves_us) {
        self->state = GUEST_LEAVING;
        guest_leave(node, self->guest, arena);
    }
}

void regulars_tick(struct sim_world *world)
{
    if (regulars_list_age_us(world) == 0 || world->phase != SIM_PHASE_FAULTS) {
        return;
    }
    struct sim_node *node =
        &world->nodes[rng_below(&world->people.rng, world->node_count)];
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    if (node->up && world->regulars.settled < REGULARS) {
        regulars_settle(node, &arena);
    } else if (node->up) {
        guest_advance(node, &arena);
        node_flow_start(node, NULL);
    }
    arena_close(&arena);
}

/* --- Probes ---------------------------------------------------------------------------- */

void regulars_plan(struct sim_world *world, struct regulars_probe *probe,
                   struct recommend_plan *plan)
{
    const uint64_t draw = rng_below(&world->people.rng, 4);
    const unsigned guest = world->regulars.guest;
    *probe = (struct regulars_probe){
        .before = world->regulars,
        .asker = guest - (draw == 0 && guest > 0),
        .seeds = {item_hash(world, ITEM_BEST_SELLER), item_hash(world, ITEM_RARE)}};
    plan->feature_level = FEATURE_LEVEL_4;
    plan->has_actor = draw < 2;
    plan->actor = people_actor(FIRST_GUEST + probe->asker);
    plan->placement =
        placement_at(plan->has_actor ? PLACEMENT_FOR_YOU : PLACEMENT_ALSO_BOUGHT);
    plan->seeds = probe->seeds;
    plan->seed_count = 2;
}

/* Whether a walk from the seed has made a candidate of the SKU that only this guest has bought. */
static bool probe_found(const struct sim_world *world, const struct recommend_flow *flow,
                        uint64_t seed, unsigned guest)
{
    uint32_t at;
    if (!hash_index_find(&flow->candidates.index, item_hash(world, ITEM_OF_GUEST + guest),
                         &at)) {
        return false;
    }
    struct recommend_ranked_item item = *flow->candidates.queue[at].item;
    blend_explain(&item);
    for (uint32_t i = 0; i < item.reason_count; i++) {
        if (item.reasons[i].related_sku_hash == seed &&
            item.reasons[i].kind != RECOMMEND_REASON_NEIGHBOURS) {
            return true;
        }
    }
    return false;
}

void regulars_check(struct sim_world *world, const struct regulars_probe *probe,
                    const struct recommend_flow *flow)
{
    const unsigned guest = probe->before.guest;
    const bool present = probe->before.state == GUEST_PRESENT &&
                         world->regulars.state == GUEST_PRESENT &&
                         world->regulars.guest == guest;
    const bool complete =
        flow->status == STATUS_OK && coverage_fraction(&flow->coverage) >= 1;
    const bool has_history =
        hash_list_has((struct hash_list){flow->seeds.hashes, flow->seeds.count},
                      item_hash(world, ITEM_OF_GUEST + probe->asker));
    for (unsigned gone = 0; gone < guest; gone++) {
        if (probe_found(world, flow, probe->seeds[0], gone) ||
            probe_found(world, flow, probe->seeds[1], gone) ||
            (probe->asker == gone && has_history)) {
            world_violation(world, "evidence_withdrawn",
                            "a recommendation uses the purchases of guest %u, who %s",
                            gone,
                            guest_is_erased(gone) ? "was erased" : "withdrew consent");
        }
    }
    if (!present || !complete || probe->asker != guest) {
        return;
    }
    world->counts.list_probes += flow->lists.hits > 0;
    if (flow->plan.has_actor ? !has_history
                             : !probe_found(world, flow, probe->seeds[1], guest)) {
        world_violation(world, "evidence_immediate",
                        "the purchases of guest %u are missing from %s", guest,
                        flow->plan.has_actor ? "their own history"
                                             : "the walk from a rare SKU");
    }
}
