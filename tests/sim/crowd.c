/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/crowd.h"

#include "shard/replica/replica.h"
#include "tests/sim/budget.h"
#include "tests/sim/world.h"

enum {
    CROWD = 6,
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

void crowd_tick(struct sim_world *world)
{
    if (!budget_swings(world)) {
        return;
    }
    struct rng *rng = &world->people.rng;
    struct sim_node *node = &world->nodes[rng_below(rng, world->node_count)];
    const unsigned person = PEOPLE + (unsigned)rng_below(rng, CROWD);
    const struct hash128 actor = people_actor(person);
    const uint64_t pick = rng_below(rng, 10);
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (unsigned each = PEOPLE; each < PEOPLE + CROWD; each++) {
        crowd_check(world, each, &arena);
    }
    if (world->phase == SIM_PHASE_FAULTS && node->up) {
        people_send_cart(node, person, &arena);
        const struct customer_command erase = {.kind = CUSTOMER_ERASE, .erase = {actor}};
        if (pick < 6) {
            people_send(node, actor,
                        pick < 3 ? erase
                                 : (struct customer_command){.kind = CUSTOMER_REBUILD},
                        &arena);
        }
    }
    arena_close(&arena);
}
