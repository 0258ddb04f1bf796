/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/people.h"

#include <stdio.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/inventory/prices.h"
#include "shard/query/customer_types.h"
#include "shard/replica/command.h"
#include "tests/sim/world.h"

enum {
    PRICED_ONE_IN = 3,
    CART_MS = 300,
    CAP_WINDOW_MS = 24 * 60 * 60 * 1000,
};

struct hash128 people_actor(unsigned person)
{
    return world_customer(SIM_CUSTOMERS_MAX + person);
}

static unsigned buyer_of(uint64_t key)
{
    unsigned draw = (unsigned)(hash_mix(key) % (UINT64_C(2) * PEOPLE));
    return draw < PEOPLE ? draw : PEOPLE_NOBODY;
}

unsigned people_commit_buyer(struct inventory_hold_id id)
{
    return buyer_of(id.unique ^ id.anchor);
}

int64_t people_price(unsigned sku)
{
    return 7 + sku;
}

/* --- Holds ------------------------------------------------------------------------------- */

static bool creates(const struct sim_operation *operation)
{
    return operation->kind == SIM_HOLD_CREATE || operation->kind == SIM_MULTI_CREATE;
}

static bool commits(const struct sim_operation *operation)
{
    return operation->kind == SIM_HOLD_COMMIT || operation->kind == SIM_MULTI_COMMIT;
}

static bool is_priced(const struct sim_world *world,
                      const struct sim_operation *operation)
{
    return hash_mix(operation->request + 1) % PRICED_ONE_IN == 0 &&
           !trade_is_quoted(operation) &&
           (operation->trade != NULL || operation->sku < world->sku_count) &&
           operation->mode == HOLD_MODE_ALL_OR_NOTHING;
}

static struct slice buyer_bytes(unsigned person, struct arena *arena)
{
    struct buffer bytes = {0};
    if (person != PEOPLE_NOBODY) {
        sale_buyer_encode(
            &bytes, &(const struct sale_buyer){.actor = people_actor(person),
                                               .sealed_id = slice_from_string("sealed")});
    }
    struct slice copy = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return copy;
}

static struct slice price_bytes(const struct sim_world *world,
                                const struct sim_operation *operation,
                                struct arena *arena)
{
    struct buffer bytes = {0};
    prices_begin(&bytes, (struct hash128){0});
    for (unsigned i = 0; i < operation->line_count; i++) {
        const struct sim_hold_line *line = &operation->lines[i];
        const struct inventory_money price = {.currency = "EUR",
                                              .units = people_price(line->sku)};
        prices_append(&bytes,
                      &(const struct price_item){.sku_id = world_sku_id(world, line->sku),
                                                 .quantity = line->quantity,
                                                 .list = price,
                                                 .offered = price});
    }
    struct slice copy = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return copy;
}

void people_extend(const struct sim_world *world, const struct sim_operation *operation,
                   struct arena *arena, struct inventory_command *command)
{
    if (commits(operation)) {
        command->hold_change.buyer =
            buyer_bytes(people_commit_buyer(operation->hold), arena);
    } else if (creates(operation)) {
        command->hold_create.buyer = buyer_bytes(buyer_of(operation->request), arena);
    }
    if (creates(operation) && is_priced(world, operation)) {
        command->hold_create.prices = price_bytes(world, operation, arena);
        command->hold_create.quote_expire_ms = PEOPLE_QUOTE_EXPIRE_MS;
    }
}

static struct people_order *order_find(const struct sim_people *people,
                                       struct inventory_hold_id id)
{
    for (size_t i = people->count; i-- > 0;) {
        if (people->orders[i].id.anchor == id.anchor &&
            people->orders[i].id.unique == id.unique) {
            return &people->orders[i];
        }
    }
    return NULL;
}

void people_observe(struct sim_world *world, const struct sim_operation *operation,
                    const struct sim_result *result)
{
    struct sim_people *people = &world->people;
    bool done = result != NULL && result->status == STATUS_OK && result->has_hold;
    if (done && creates(operation) && !operation->repeated) {
        const struct people_order *replaced = order_find(people, operation->hold);
        bool inherits = replaced != NULL && buyer_of(operation->request) == PEOPLE_NOBODY;
        unsigned buyer = inherits ? replaced->buyer : buyer_of(operation->request);
        bool may_have_merged = inherits && replaced->may_have_merged;
        uint32_t refused_buyers = inherits ? replaced->refused_buyers : 0;
        memory_reserve((void **)&people->orders, &people->capacity, people->count + 1,
                       sizeof *people->orders);
        people->orders[people->count++] =
            (struct people_order){.id = result->hold,
                                  .buyer = buyer,
                                  .may_have_merged = may_have_merged,
                                  .refused_buyers = refused_buyers,
                                  .priced = is_priced(world, operation),
                                  .sku = operation->lines[0].sku};
    } else if (commits(operation) && result != NULL &&
               result->status == STATUS_INSUFFICIENT_STOCK) {
        struct people_order *order = order_find(people, operation->hold);
        ASSERT(order != NULL);
        order->refused_buyers |= 1U << people_commit_buyer(operation->hold);
    } else if (operation->kind == SIM_MULTI_MERGE || (done && commits(operation))) {
        struct people_order *order = order_find(people, operation->hold);
        ASSERT(order != NULL);
        order->may_have_merged |= operation->kind == SIM_MULTI_MERGE;
        order->committed |=
            done && commits(operation) && result->hold_state == HOLD_STATE_COMMITTED;
    }
}

/* --- Logins, carts and triggers ------------------------------------------------------------ */

static int64_t wall_ms(const struct sim_world *world)
{
    return SIM_WALL_START_MS + (int64_t)(world->now_us / 1000);
}

void people_send(struct sim_node *node, struct hash128 actor,
                 struct customer_command command, struct arena *arena)
{
    struct sim_world *world = node->world;
    struct host_parcel parcel = {
        {.kind = REPLICA_CUSTOMER, .hash = customer_hash(actor)}};
    if (command.kind != CUSTOMER_RECORD && command.kind != CUSTOMER_TRIGGERS) {
        command.identity =
            (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                       .anchor = customer_hash(actor),
                                       .request_id = {1, ++world->people.requests},
                                       .request_ms = wall_ms(world)};
    }
    enum status status = command_encode_customer(&command, arena, &parcel.parcel.command);
    ASSERT(status == STATUS_OK);
    node_send_parcel(node, &parcel);
}

void people_send_cart(struct sim_node *node, unsigned person, struct arena *arena)
{
    struct sim_world *world = node->world;
    unsigned sku = (unsigned)rng_below(&world->people.rng, world->sku_count);
    char id[32];
    snprintf(id, sizeof id, "cart%llu", (unsigned long long)++world->people.requests);
    const struct customer_event event = {.event_id = slice_from_string(id),
                                         .customer = people_actor(person),
                                         .kind = CUSTOMER_EVENT_CART_ADD,
                                         .sku_hash = world->sku_hashes[sku],
                                         .sku_id = world_sku_id(world, sku),
                                         .occurred_ms = wall_ms(world)};
    people_send(node, event.customer,
                (struct customer_command){.kind = CUSTOMER_RECORD,
                                          .record = {.events = &event, .event_count = 1}},
                arena);
}

/* As the server's scanner does, except that the replica that it reads may be behind. */
static void send_triggers(struct sim_node *node, struct hash128 actor,
                          struct arena *arena)
{
    struct sim_world *world = node->world;
    const struct trigger_rules rules = {.cart_ms = CART_MS,
                                        .cap = {PEOPLE_TRIGGER_CAP, CAP_WINDOW_MS}};
    struct trigger_stock stock[TRIGGER_SCAN_SKUS_MAX];
    struct trigger_scan_page page;
    struct replica_query query;
    enum status status = QUERY_PACK(
        TRIGGER_SCAN, arena, &query,
        &(const struct trigger_scan_request){.now_ms = wall_ms(world), .rules = rules});
    ASSERT(status == STATUS_OK);
    const struct replica_answer *answer =
        people_read(world, REPLICA_CUSTOMER, customer_hash(actor), &query, arena);
    if (answer == NULL || answer->status != STATUS_OK ||
        QUERY_UNPACK(TRIGGER_SCAN, answer->response, arena, &page) != STATUS_OK) {
        return;
    }
    for (unsigned i = 0; i < TRIGGER_SCAN_SKUS_MAX; i++) {
        stock[i] = (struct trigger_stock){.known = true, .in_stock = true};
    }
    for (uint32_t i = 0; i < page.count; i++) {
        const struct trigger_subject *subject = &page.subjects[i];
        struct trigger_state change;
        struct buffer bytes = {0};
        if (decision_make(subject, stock, &rules, wall_ms(world), arena, &change)) {
            trigger_state_encode(&bytes, &change);
            people_send(node, subject->customer,
                        (struct customer_command){
                            .kind = CUSTOMER_TRIGGERS,
                            .triggers = {.customer = subject->customer,
                                         .etag = subject->etag,
                                         .history_end = subject->history_end,
                                         .cap = rules.cap,
                                         .change = buffer_slice(&bytes)}},
                        arena);
        }
        buffer_close(&bytes);
    }
}

void people_tick(struct sim_world *world)
{
    struct rng *rng = &world->people.rng;
    struct sim_node *node = &world->nodes[rng_below(rng, world->node_count)];
    const struct hash128 customer =
        people_actor((unsigned)rng_below(rng, PEOPLE_CUSTOMERS));
    const struct hash128 visitor =
        people_actor((unsigned)sim_between(rng, PEOPLE_CUSTOMERS, PEOPLE - 1));
    uint64_t pick = rng_below(rng, 100);
    struct arena arena;
    if (world->phase != SIM_PHASE_FAULTS || !node->up || pick >= 30) {
        return;
    }
    arena_init(&arena, NULL, 0, 0);
    if (pick < 8) {
        const struct persona_command link = {.op =
                                                 pick < 5 ? PERSONA_LINK : PERSONA_UNLINK,
                                             .actor = customer,
                                             .other = visitor,
                                             .name = slice_from_string("cookie")};
        people_send(node, customer,
                    (struct customer_command){.kind = customer_persona_kind(link.op),
                                              .persona = link},
                    &arena);
    } else if (pick < 11) {
        const struct customer_upsert upsert = {
            .customer = customer,
            .marketing_written = true,
            .profile = {.customer_id = slice_from_string("c"),
                        .marketing_granted = true,
                        .evidence_withdrawn = pick == 8}};
        people_send(node, customer,
                    (struct customer_command){.kind = CUSTOMER_UPSERT, .upsert = upsert},
                    &arena);
    } else if (pick < 16) {
        send_triggers(node, customer, &arena);
    } else {
        people_send_cart(node, (unsigned)rng_below(rng, PEOPLE), &arena);
    }
    arena_close(&arena);
}
