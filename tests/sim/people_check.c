/* SPDX-License-Identifier: Apache-2.0 */
/* Compares what customer shards have recorded with the orders and the visitors. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/experiment/attribution.h"
#include "shard/inventory/order_details.h"
#include "shard/inventory/prices.h"
#include "shard/query/customer_types.h"
#include "shard/replica/replica_private.h"
#include "tests/sim/budget.h"
#include "tests/sim/world.h"

enum {
    CHECK_GAP_US = 250000,
    SKUS = SIM_SKUS_MAX,
};

const struct replica_answer *people_read(struct sim_world *world, enum replica_kind kind,
                                         uint64_t hash, const struct replica_query *query,
                                         struct arena *arena)
{
    uint64_t shard_id = world_owner(world->map, (enum shard_map_table)kind, hash);
    const struct sim_shard *shard = &world->shards[world_shard(world, shard_id)];
    const struct sim_node *node =
        &world->nodes[shard->members[world->people.requests % shard->member_count]];
    const struct replica *replica = node->up ? host_replica(node->host, shard_id) : NULL;
    struct replica_answer *answer = arena_zalloc(arena, sizeof *answer);
    if (replica == NULL || replica->machine == NULL ||
        install_freezes(&replica->install)) {
        return NULL;
    }
    replica->machine->ops->read(
        replica->machine,
        &(struct replica_read){.query = query, .answer = answer, .arena = arena}, 0);
    return answer;
}

struct events {
    struct customer_event *all;
    size_t count;
    size_t capacity;
};

struct verdict {
    struct sim_world *world;
    struct arena arena;
    struct events of[PEOPLE];
    struct events sales; /* those that name a hold, by its id */
    struct sim_counts counts;
};

__attribute__((format(printf, 2, 3))) static bool disagree(struct verdict *verdict,
                                                           const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(verdict->world->people.why, PEOPLE_WHY_BYTES, format, arguments);
    va_end(arguments);
    return false;
}

static void events_add(struct events *events, const struct customer_event *event)
{
    memory_reserve((void **)&events->all, &events->capacity, events->count + 1,
                   sizeof *event);
    events->all[events->count++] = *event;
}

static bool events_read(struct verdict *verdict, struct hash128 actor, struct events *out)
{
    struct replica_query query = {
        .kind = REPLICA_QUERY_HISTORY,
        .customer = {.customer = actor, .count = CUSTOMER_HISTORY_MAX}};
    do {
        const struct replica_answer *page =
            people_read(verdict->world, REPLICA_CUSTOMER, customer_hash(actor), &query,
                        &verdict->arena);
        if (page == NULL ||
            (page->status != STATUS_OK && page->status != STATUS_NOT_FOUND)) {
            return disagree(verdict, "a history cannot be read");
        }
        for (uint32_t i = 0; i < page->history.event_count; i++) {
            events_add(out, &page->history.events[i]);
        }
        query.customer.before = page->history.next_before;
    } while (query.customer.before != 0);
    return true;
}

/* --- Orders ------------------------------------------------------------------------------ */

struct units {
    int64_t of[SKUS][3]; /* bought, cancelled, returned */
};

static int by_hold(const void *left, const void *right)
{
    const struct customer_event *a = left, *b = right;
    return (a->hold_id.low > b->hold_id.low) - (a->hold_id.low < b->hold_id.low);
}

static struct units units_of_hold(const struct inventory_hold *hold)
{
    struct units units = {0};
    bool sold = hold->state == HOLD_STATE_COMMITTED ||
                hold->state == HOLD_STATE_FULFILLED ||
                hold->state == HOLD_STATE_CANCELLED;
    for (uint32_t i = 0; sold && i < hold->line_count; i++) {
        if (hold->lines[i].kit_role >= KIT_ROLE_PART) {
            continue; /* the buyer sees the kit */
        }
        int64_t *sums = units.of[world_number(hold->lines[i].sku_id)];
        sums[0] += hold->lines[i].granted;
        sums[1] += inventory_line_cancelled(&hold->lines[i], hold->state);
        sums[2] += hold->lines[i].returned;
    }
    return units;
}

/* With totals, a cancelled kit counts as bought while the buyer has one of its parts. So many may
 * be missing from the buyer's cancellations. */
static int64_t kits_with_buyer(const struct inventory_hold *hold, unsigned sku)
{
    struct price_item line;
    int64_t parts = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *part = &hold->lines[i];
        if (part->kit_role >= KIT_ROLE_PART &&
            world_number(hold->lines[part->kit_role - KIT_ROLE_PART].sku_id) == sku) {
            parts += inventory_line_shipped(part) - part->returned;
        }
    }
    return prices_find_totals(hold->prices, &line) ? parts : 0;
}

/* What a report counts of the events of this hold or, with 0, of all, in nanos. They are the newest first. */
static int64_t revenue_of(const struct events *events, uint64_t hold)
{
    struct attribution sums;
    struct attribution_input input = {
        .events = memory_alloc((events->count + 1) * sizeof *input.events),
        .placements = memory_alloc((events->count + 1) * sizeof *input.placements)};
    for (size_t i = events->count; i-- > 0;) {
        if (hold == 0 || events->all[i].hold_id.low == hold) {
            input.events[input.count] =
                activity_event_of(&events->all[i], (uint32_t)input.count);
            input.placements[input.count++] = ATTRIBUTION_NONE;
        }
    }
    attribution_sum(&input, &sums);
    free(input.events);
    free(input.placements);
    return (int64_t)sums.total.revenue;
}

/* At level 4 a lost unit is cancelled, and one that is sent again makes no event. So a SKU with such units, and a kit,
 * is compared by the units that are kept. The money is exact. */
static bool details_agree(struct verdict *verdict, const struct inventory_hold *hold,
                          struct units *units, const struct units *got)
{
    struct order_details details;
    bool priced = true;
    int64_t revenue = 0;
    order_details_of(hold, &verdict->arena, &details);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        const unsigned sku = world_number(line->sku_id);
        if (line->kit_role >= KIT_ROLE_PART) {
            continue;
        }
        priced = priced && order_line_money(hold, &details, i).priced;
        if (line->kit_role == KIT_ROLE_KIT || details.lines[i].exchanged > 0 ||
            details.lines[i].lost > 0) {
            memcpy(units->of[sku], got->of[sku], sizeof got->of[sku]);
            units->of[sku][0] = price_units_of(hold, line->sku_id).kept +
                                got->of[sku][1] + got->of[sku][2];
        }
    }
    for (unsigned person = 0; priced && person < PEOPLE; person++) {
        revenue += revenue_of(&verdict->of[person], hold->hold_id.unique);
    }
    const struct line_money money = order_money(&details);
    return !priced || revenue == (money.paid - money.refunded) * details.minor_unit ||
           disagree(verdict,
                    "order %llx is worth %lld cents, and its buyer has spent %lld nanos",
                    (unsigned long long)hold->hold_id.unique,
                    (long long)(money.paid - money.refunded), (long long)revenue);
}

static bool outbox_agrees(struct verdict *verdict, unsigned buyer)
{
    struct events events = {0};
    const bool read = events_read(verdict, trade_outbox_buyer(buyer), &events);
    const long long spent = revenue_of(&events, 0);
    int64_t paid = 0;
    const bool known = trade_outbox_spend(verdict->world->trade, buyer, &paid);
    free(events.all);
    return read && (!known || spent == paid ||
                    disagree(verdict,
                             "buyer %u of the outbox has paid %lld nanos, and spent %lld",
                             buyer, (long long)paid, spent));
}

static bool buyer_is_right(const struct people_order *order, struct hash128 actor)
{
    unsigned at_commit = people_commit_buyer(order->id);
    bool named_first =
        order->buyer != PEOPLE_NOBODY && persona_same(actor, people_actor(order->buyer));
    /* A commit names its buyer before it asks the other shards for their stock. */
    for (unsigned person = 0; person < PEOPLE; person++) {
        named_first |= (order->refused_buyers >> person & 1) != 0 &&
                       persona_same(actor, people_actor(person));
    }
    if (at_commit != PEOPLE_NOBODY && persona_same(actor, people_actor(at_commit))) {
        return true;
    }
    /* A hold that is fulfilled without a commit keeps the first. */
    return (at_commit == PEOPLE_NOBODY || !order->committed) &&
           (named_first || (order->may_have_merged && order->buyer == PEOPLE_NOBODY));
}

static bool order_agrees(struct verdict *verdict, const struct people_order *order)
{
    const struct customer_event wanted = {
        .hold_id = {order->id.anchor, order->id.unique}};
    const struct customer_event *first = verdict->sales.all,
                                *end = first + verdict->sales.count;
    const struct customer_event *event =
        first != NULL
            ? bsearch(&wanted, first, verdict->sales.count, sizeof wanted, by_hold)
            : NULL;
    unsigned long long id = order->id.unique;
    bool recorded = event != NULL, priced = false, bought = false;
    struct units got = {0};
    for (; recorded && event > first && by_hold(event - 1, &wanted) == 0; event--) {
    }
    for (const struct customer_event *one = event;
         recorded && event < end && by_hold(event, &wanted) == 0; event++) {
        unsigned sku = world_number(event->sku_id);
        bool purchase = event->kind == CUSTOMER_EVENT_PURCHASE;
        got.of[sku][purchase                               ? 0
                    : event->kind == CUSTOMER_EVENT_CANCEL ? 1
                                                           : 2] +=
            event->kind != CUSTOMER_EVENT_ADJUSTMENT ? event->quantity : 0;
        bought |= purchase && sku == order->sku;
        priced |=
            purchase && sku == order->sku && event->price.units == people_price(sku);
        if (!persona_same(event->customer, one->customer) ||
            !buyer_is_right(order, event->customer)) {
            return disagree(verdict, "order %llx is recorded for somebody else", id);
        }
    }
    if (bought && order->priced && !priced) {
        return disagree(verdict, "order %llx is recorded without its price", id);
    }
    bool named = order->buyer != PEOPLE_NOBODY ||
                 (order->committed && people_commit_buyer(order->id) != PEOPLE_NOBODY);
    const struct replica_query query = {
        .kind = REPLICA_QUERY_INVENTORY,
        .inventory = {.kind = INVENTORY_QUERY_HOLD, .hold_id = order->id}};
    const struct replica_answer *answer = people_read(
        verdict->world, REPLICA_SKU, order->id.anchor, &query, &verdict->arena);
    verdict->counts.orders += recorded;
    if (answer == NULL ||
        answer->inventory.hold_count == 0) { /* it has left memory and the ledger */
        return recorded || !named || !order->committed ||
               disagree(verdict, "order %llx is no purchase", id);
    }
    struct units units = units_of_hold(&answer->inventory.holds[0]);
    if (recorded && answer->inventory.holds->details.size > 0 &&
        !details_agree(verdict, answer->inventory.holds, &units, &got)) {
        return false;
    }
    for (unsigned i = 0; (recorded || named) && i < SKUS * 3; i++) {
        int64_t missing = units.of[i / 3][i % 3] - got.of[i / 3][i % 3];
        if (missing < 0 ||
            missing >
                (i % 3 == 1 ? kits_with_buyer(&answer->inventory.holds[0], i / 3) : 0)) {
            static const char *const verbs[] = {"bought", "cancelled", "returned"};
            return disagree(verdict,
                            "order %llx has %s %lld of SKU %u, and its buyer %lld", id,
                            verbs[i % 3], (long long)units.of[i / 3][i % 3], i / 3,
                            (long long)got.of[i / 3][i % 3]);
        }
    }
    return true;
}

/* --- Links and triggers -------------------------------------------------------------------- */

static bool persona_read(struct verdict *verdict, unsigned person, struct persona *out)
{
    struct persona_view view;
    struct replica_query query;
    const struct persona_query asked = {.actor = people_actor(person)};
    const struct replica_answer *answer =
        QUERY_PACK(PERSONA, &verdict->arena, &query, &asked) == STATUS_OK
            ? people_read(verdict->world, REPLICA_CUSTOMER, customer_hash(asked.actor),
                          &query, &verdict->arena)
            : NULL;
    if (answer == NULL ||
        QUERY_UNPACK(PERSONA, answer->response, &verdict->arena, &view) != STATUS_OK) {
        return disagree(verdict, "a persona cannot be read");
    }
    *out = view.persona;
    return true;
}

static bool link_agrees(struct verdict *verdict, unsigned customer, unsigned visitor)
{
    struct persona own, other;
    struct events copy = {0};
    if (!persona_read(verdict, customer, &own) ||
        !persona_read(verdict, visitor, &other) ||
        !events_read(verdict,
                     persona_copy_actor(people_actor(customer), people_actor(visitor)),
                     &copy)) {
        free(copy.all);
        return false;
    }
    bool linked = persona_link_find(&own, people_actor(visitor)) < own.link_count;
    bool same =
        copy.count == (linked ? verdict->of[visitor].count : 0) &&
        (!linked || (other.owned && persona_same(other.owner, people_actor(customer))));
    for (size_t i = 0; same && i < copy.count; i++) {
        same = slice_equal(copy.all[i].event_id, verdict->of[visitor].all[i].event_id);
    }
    verdict->counts.copied += copy.count;
    free(copy.all);
    return same ||
           disagree(verdict,
                    "person %u %s person %u, and has a copy of %zu of their %zu events",
                    customer, linked ? "links" : "does not link", visitor, copy.count,
                    verdict->of[visitor].count);
}

static bool triggers_agree(struct verdict *verdict, unsigned customer)
{
    struct trigger_feed_page page;
    struct replica_query query;
    const struct hash128 actor = people_actor(customer);
    const struct replica_answer *answer =
        QUERY_PACK(TRIGGER_FEED, &verdict->arena, &query,
                   &(struct trigger_feed_query){.customer = actor}) == STATUS_OK
            ? people_read(verdict->world, REPLICA_CUSTOMER, customer_hash(actor), &query,
                          &verdict->arena)
            : NULL;
    if (answer == NULL || QUERY_UNPACK(TRIGGER_FEED, answer->response, &verdict->arena,
                                       &page) != STATUS_OK) {
        return disagree(verdict, "triggers cannot be read");
    }
    for (uint32_t i = 0; i < page.count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (page.triggers[i].cause_ms == page.triggers[k].cause_ms) {
                return disagree(verdict, "one cart of person %u has two triggers",
                                customer);
            }
        }
    }
    verdict->counts.triggers += page.count;
    return page.count <= PEOPLE_TRIGGER_CAP ||
           disagree(verdict, "person %u has %u triggers", customer, page.count);
}

static bool verdict_find(struct verdict *verdict)
{
    const struct sim_people *people = &verdict->world->people;
    bool agree = true;
    for (unsigned person = 0; agree && person < PEOPLE; person++) {
        const struct events *events = &verdict->of[person];
        agree = events_read(verdict, people_actor(person), &verdict->of[person]);
        for (size_t i = 0; i < events->count; i++) {
            if (customer_event_has_hold(&events->all[i])) {
                events_add(&verdict->sales, &events->all[i]);
            }
        }
    }
    if (verdict->sales.count > 0) {
        qsort(verdict->sales.all, verdict->sales.count, sizeof *verdict->sales.all,
              by_hold);
    }
    for (size_t i = 0; agree && i < people->count; i++) {
        agree = order_agrees(verdict, &people->orders[i]);
    }
    for (unsigned buyer = 0; agree && buyer < TRADE_OUTBOX_BUYERS; buyer++) {
        agree = outbox_agrees(verdict, buyer);
    }
    for (unsigned customer = 0; agree && customer < PEOPLE_CUSTOMERS; customer++) {
        agree = triggers_agree(verdict, customer);
        for (unsigned visitor = PEOPLE_CUSTOMERS; agree && visitor < PEOPLE; visitor++) {
            agree = link_agrees(verdict, customer, visitor);
        }
    }
    return agree;
}

bool people_agree(struct sim_world *world)
{
    struct verdict verdict = {.world = world};
    if (budget_deletes_events(world)) {
        return true;
    }
    if (world->now_us < world->people.next_check_us) {
        return false;
    }
    world->people.next_check_us = world->now_us + CHECK_GAP_US;
    arena_init(&verdict.arena, NULL, 0, 0);
    bool agree = verdict_find(&verdict);
    if (agree) {
        world->people.why[0] = '\0';
        world->counts.orders = verdict.counts.orders;
        world->counts.copied = verdict.counts.copied;
        world->counts.triggers = verdict.counts.triggers;
    }
    for (unsigned person = 0; person < PEOPLE; person++) {
        free(verdict.of[person].all);
    }
    free(verdict.sales.all);
    arena_close(&verdict.arena);
    return agree;
}
