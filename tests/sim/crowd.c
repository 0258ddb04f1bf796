/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/crowd.h"

#include "shard/replica/replica.h"
#include "tests/sim/budget.h"
#include "tests/sim/world.h"

enum {
    CROWD = 6,
    AIMED_ERASURES = 2,
    AIMED_US = 40 * 1000,
};

static void crowd_check(struct sim_world *world, unsigned person, struct arena *arena)
{
    const struct hash128 actor = people_actor(person);
    struct replica_query query = {
        .kind = REPLICA_QUERY_CONTEXT,
        .customer = {.customer = actor, .actions_max = CUSTOMER_HISTORY_MAX}};
    const struct replica_answer *context =
        people_read(world, REPLICA_CUSTOMER, customer_hash(actor), &query, arena);
    query.kind = REPLICA_QUERY_HISTORY;
    query.customer.count = CUSTOMER_HISTORY_MAX;
    const struct replica_answer *stored =
        people_read(world, REPLICA_CUSTOMER, customer_hash(actor), &query, arena);
    if (context == NULL || context->status != STATUS_OK ||
        (stored->status != STATUS_OK && stored->status != STATUS_NOT_FOUND)) {
        return;
    }
    world->counts.recalled += context->actions.action_count > 0;
    if (context->actions.action_count != stored->history.event_count) {
        world_violation(world, "evidence_is_stored",
                        "person %u has %u events for recommendations and %u stored ones",
                        person, context->actions.action_count,
                        stored->history.event_count);
    }
}

static bool node_has_evicted(const struct sim_node *node)
{
    struct replica_status status;
    bool evicted = false;
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        replica_status(host_replica_at(node->host, i), &status);
        evicted |= status.usage.evicted;
    }
    return evicted;
}

/* The erasures are aimed at the steps of the rebuild. */
static void crowd_rebuild(struct sim_node *node, unsigned person, struct arena *arena)
{
    struct sim_world *world = node->world;
    struct rng *rng = &world->people.rng;
    people_send(node, people_actor(person),
                (struct customer_command){.kind = CUSTOMER_REBUILD}, arena);
    for (unsigned i = 0; i < AIMED_ERASURES; i++) {
        world_plan(world, world->now_us + rng_below(rng, AIMED_US), SIM_EVENT_ERASURE,
                   PEOPLE + (unsigned)rng_below(rng, CROWD), 0, NULL);
    }
}

void crowd_tick(struct sim_world *world)
{
    if (!budget_swings(world)) {
        return;
    }
    struct rng *rng = &world->people.rng;
    struct sim_node *node = &world->nodes[rng_below(rng, world->node_count)];
    const unsigned person = PEOPLE + (unsigned)rng_below(rng, CROWD);
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (unsigned each = PEOPLE; each < PEOPLE + CROWD; each++) {
        crowd_check(world, each, &arena);
    }
    if (world->phase == SIM_PHASE_FAULTS && node->up) {
        people_send_cart(node, person, &arena);
        if (budget_is_wide(world) && node_has_evicted(node)) {
            crowd_rebuild(node, person, &arena);
        }
    }
    arena_close(&arena);
}

void crowd_erase(struct sim_world *world, unsigned person)
{
    struct sim_node *node =
        &world->nodes[rng_below(&world->people.rng, world->node_count)];
    const struct customer_command erase = {.kind = CUSTOMER_ERASE,
                                           .erase = {people_actor(person)}};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    if (node->up) {
        people_send(node, erase.erase.customer, erase, &arena);
    }
    arena_close(&arena);
}
