/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/feature_level.h"
#include "shard/base/rng.h"
#include "shard/customer/persona.h"
#include "shard/query/customer_types.h"
#include "shard/replica/work.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/world.h"

#define LISTS      (FACTS_VIEWED | FACTS_WISHLIST | FACTS_CART)
#define EVERYTHING (FACTS_PROFILE | FACTS_ACTIVITY | FACTS_EXPECTED | FACTS_SKUS)

static struct hash128 actor(uint64_t number)
{
    return (struct hash128){hash_mix(number), number};
}

static void record(struct world *world, uint64_t number, enum customer_event_kind kind,
                   unsigned item, int64_t at_ms)
{
    struct customer_event event = event_make(&world->arena, number, kind, item, at_ms);
    event.price = (struct customer_money){"EUR", 2, 500000000};
    EXPECT_OK(world_event(world, &event).status);
}

static void put_profile(struct world *world, uint64_t number, bool withdrawn)
{
    const struct customer_command command = {
        .kind = CUSTOMER_UPSERT,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .request_id = {1, world->index},
                     .request_ms = world->log_ms},
        .upsert = {.customer = actor(number),
                   .profile = {.customer_id = slice_from_string("ann"),
                               .personalization_withdrawn = withdrawn}}};
    EXPECT_OK(world_apply(world, &command).status);
}

static struct slice serve(struct world *world, struct facts_cache *cache,
                          const struct replica_query *request)
{
    struct query_context context = {
        .result = {.arena = &world->arena}, .customers = world->shard, .facts = cache};
    EXPECT_OK(query_serve(&context, &request->message));
    return context.result.response;
}

static struct facts read_facts(struct world *world, struct facts_cache *cache,
                               const struct facts_query *query)
{
    struct facts_reading reading;
    EXPECT_OK(facts_begin(world->shard, cache, query, &world->arena, &reading));
    EXPECT_OK(facts_finish(&reading));
    facts_end(&reading);
    return reading.facts;
}

/* Through the messages, as another node would. */
static struct facts ask(struct world *world, struct facts_cache *cache,
                        const struct facts_query *query)
{
    struct replica_query request;
    struct slice response;
    struct facts facts;
    EXPECT_OK(QUERY_PACK(FACTS, &world->arena, &request,
                         &(struct facts_request){.query = *query}));
    response = serve(world, cache, &request);
    EXPECT_OK(facts_response_unpack(response, &world->arena, &facts));
    return facts;
}

TEST(facts, summarize_the_profile_and_the_events)
{
    struct world world;
    world_open(&world);
    struct facts_query query = {actor(1), world.log_ms, EVERYTHING, false, {0}};
    EXPECT_EQ(ask(&world, NULL, &query).activity.stage, ACTIVITY_INACTIVE);
    put_profile(&world, 1, false);
    record(&world, 1, CUSTOMER_EVENT_PURCHASE, 7, world.log_ms - 9 * ACTIVITY_DAY_MS);
    record(&world, 1, CUSTOMER_EVENT_PURCHASE, 7, world.log_ms - 4 * ACTIVITY_DAY_MS);
    record(&world, 1, CUSTOMER_EVENT_CART_ADD, 8, world.log_ms);
    struct facts facts = ask(&world, NULL, &query);
    EXPECT(slice_equal(facts.profile.customer_id, slice_from_string("ann")));
    EXPECT_EQ(facts.activity.stage, ACTIVITY_CART);
    EXPECT_EQ(facts.activity.purchase_days, 2);
    EXPECT_EQ(facts.activity.recency_days, 4);
    EXPECT(facts.spend_count == 1 && facts.spend[0].units == 5);
    EXPECT(facts.sku_count == 1 && facts.skus[0].purchases == 2);
    EXPECT(slice_equal(facts.skus[0].name, slice_from_string("s7")));
    EXPECT(facts.lifetime_purchase_days > facts.expected_purchase_days);

    query.as_of = true;
    query.now_ms -= 5 * ACTIVITY_DAY_MS;
    facts = ask(&world, NULL, &query);
    EXPECT(facts.activity.stage == ACTIVITY_PURCHASED &&
           facts.activity.purchase_days == 1);

    put_profile(&world, 1, true);
    facts = ask(&world, NULL, &query);
    EXPECT(facts.withdrawn && facts.profile.customer_id.size == 0);
    EXPECT(facts.activity.stage == 0 && facts.spend_count == 0 && facts.sku_count == 0);
    world_close(&world);
}

static struct slice served(struct world *world, struct facts_cache *cache,
                           const struct facts_query *query)
{
    struct replica_query request;
    struct slice response;
    EXPECT_OK(QUERY_PACK(FACTS, &world->arena, &request,
                         &(struct facts_request){.query = *query}));
    response = serve(world, cache, &request);
    return response;
}

TEST(facts, are_the_same_with_and_without_the_cache)
{
    struct facts_cache *cache = facts_cache_new();
    struct world world;
    struct rng rng;
    rng_init(&rng, 25);
    world_open(&world);
    customer_set_feature_level(world.shard, FEATURE_LEVEL_2);
    for (int step = 0; step < 1200; step++) {
        uint64_t number = 1 + rng_below(&rng, 6) + (uint64_t)step / 200 * 3;
        uint64_t pause_ms = rng_below(&rng, 12) == 0 ? 12 * ACTIVITY_DAY_MS : 3600000;
        world.log_ms += 1 + (int64_t)rng_below(&rng, pause_ms);
        if (rng_below(&rng, 2) == 0) {
            int64_t ago_ms =
                rng_below(&rng, 8) == 0 ? 30 * ACTIVITY_DAY_MS - 60000 : -1000;
            record(&world, number, (enum customer_event_kind)(1 + rng_below(&rng, 7)),
                   (unsigned)rng_below(&rng, 3), world.log_ms - ago_ms);
        }
        if (rng_below(&rng, 10) == 0) {
            world_flush(&world);
        }
        if (rng_below(&rng, 100) == 0) {
            const struct customer_command evict = {
                .kind = CUSTOMER_TRIM, .trim.evidence_before_ms = world.log_ms};
            EXPECT_OK(world_apply(&world, &evict).status);
        }
        const struct facts_query query = {actor(number),
                                          world.log_ms,
                                          step % 50 == 0     ? EVERYTHING
                                          : step % 300 < 100 ? LISTS
                                                             : FACTS_ACTIVITY,
                                          false,
                                          {0}};
        EXPECT(slice_equal(served(&world, cache, &query), served(&world, NULL, &query)));
    }
    facts_cache_free(cache);
    world_close(&world);
}

TEST(facts, after_a_view_only_that_event_is_read)
{
    struct facts_cache *cache = facts_cache_new();
    struct world world;
    struct facts facts;
    world_open(&world);
    const struct facts_query query = {actor(1), world.log_ms, FACTS_ACTIVITY, false, {0}};
    for (unsigned i = 0; i < 50; i++) {
        record(&world, 1, CUSTOMER_EVENT_PURCHASE, i, world.log_ms - 1000);
    }
    facts = read_facts(&world, cache, &query);
    EXPECT(facts.events_read == 50 && facts.activity.stage == ACTIVITY_PURCHASED);
    record(&world, 1, CUSTOMER_EVENT_VIEW, 1, world.log_ms);
    facts = read_facts(&world, cache, &query);
    EXPECT(facts.events_read == 1 && facts.activity.stage == ACTIVITY_BROWSING);
    facts_cache_forget(cache, actor(1));
    facts = read_facts(&world, cache, &query);
    EXPECT_EQ(facts.events_read, 51);
    facts_cache_free(cache);
    world_close(&world);
}

TEST(facts, pages_list_each_consenting_profile_once)
{
    struct world world;
    struct facts_page page = {0};
    unsigned listed = 0, pages = 0;
    world_open(&world);
    for (uint64_t number = 1; number <= 30; number++) {
        record(&world, number, CUSTOMER_EVENT_VIEW, 1, world.log_ms);
        if (number % 3 != 0) {
            put_profile(&world, number, number % 3 == 2);
        }
    }
    for (; !page.complete; pages++) {
        const struct facts_query query = {
            page.last, world.log_ms, FACTS_PROFILE, false, {0}};
        struct replica_query request;
        struct slice response;
        EXPECT_OK(
            QUERY_PACK(FACTS, &world.arena, &request, &(struct facts_request){query, 4}));
        response = serve(&world, NULL, &request);
        EXPECT_OK(QUERY_UNPACK(FACTS, response, &world.arena, &page));
        listed += page.count;
    }
    EXPECT(listed == 10 && pages == 6);
    world_close(&world);
}

static void deliver(struct world *world, struct persona_command persona)
{
    struct customer_command command = {.kind = customer_persona_kind(persona.op),
                                       .persona = persona};
    if (persona.op <= PERSONA_UNLINK) {
        command.identity = (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                                      .request_id = {2, world->index},
                                                      .request_ms = world->log_ms};
    }
    EXPECT_OK(world_apply(world, &command).status);
}

static void change_link(struct world *world, enum persona_op op, uint64_t visitor)
{
    struct persona_command message = {.op = op,
                                      .actor = actor(1),
                                      .other = actor(visitor),
                                      .name = slice_from_string("cookie")};
    customer_set_feature_level(world->shard, FEATURE_LEVEL_2);
    persona_set_leads(world->shard, true);
    do {
        deliver(world, message);
    } while (
        persona_take_message(world->shard, world->index * PERSONA_RESEND_US, &message));
    EXPECT(!persona_unsettled(world->shard, actor(1)));
}

static void merge(struct world *world, struct facts_cache *cache,
                  const struct facts_query *query, struct facts *own)
{
    struct facts linked[2];
    EXPECT(own->digest != NULL && own->digest->link_count == 2);
    for (uint32_t i = 0; i < 2; i++) {
        const struct facts_query next = facts_link_query(own, i);
        linked[i] = ask(world, cache, &next);
    }
    EXPECT_OK(facts_merge(query, (const struct facts *[]){&linked[0], &linked[1]},
                          &world->arena, own));
}

TEST(facts, of_linked_actors_are_those_of_one_actor_with_all_their_events)
{
    static const enum customer_event_kind kinds[] = {
        CUSTOMER_EVENT_VIEW,     CUSTOMER_EVENT_IMPRESSION, CUSTOMER_EVENT_CART_ADD,
        CUSTOMER_EVENT_PURCHASE, CUSTOMER_EVENT_RETURN,     CUSTOMER_EVENT_CART_REMOVE};
    struct facts_cache *cache = facts_cache_new();
    struct world world;
    struct rng rng;
    rng_init(&rng, 7);
    world_open(&world);
    change_link(&world, PERSONA_LINK, 2);
    change_link(&world, PERSONA_LINK, 3);
    for (int step = 1; step < 300; step++) {
        enum customer_event_kind kind = kinds[rng_below(&rng, 6)];
        unsigned item = (unsigned)rng_below(&rng, 3);
        world.log_ms += (rng_below(&rng, 20) == 0 ? 31 : 1) * ACTIVITY_DAY_MS;
        int64_t at_ms =
            world.log_ms + step - (int64_t)rng_below(&rng, 3) * ACTIVITY_DAY_MS;
        record(&world, 1 + rng_below(&rng, 3), kind, item, at_ms);
        record(&world, 4, kind, item, at_ms);
        struct facts_query query = {
            actor(4), world.log_ms, EVERYTHING | FACTS_LINKED, false, {0}};
        const struct facts one = ask(&world, NULL, &query);
        query.customer = actor(1);
        struct facts all = ask(&world, cache, &query);
        merge(&world, step % 5 == 0 ? NULL : cache, &query, &all);
        EXPECT(one.digest == NULL && all.digest == NULL && all.now_ms == one.now_ms);
        EXPECT_EQ(all.activity.stage, one.activity.stage);
        EXPECT_EQ(all.activity.purchase_days, one.activity.purchase_days);
        EXPECT_EQ(all.activity.next_ms, one.activity.next_ms);
        EXPECT(all.spend_count == one.spend_count && all.sku_count == one.sku_count);
        EXPECT(one.spend_count == 0 || all.spend[0].units == one.spend[0].units);
        EXPECT(one.sku_count == 0 || slice_equal(all.skus[0].name, one.skus[0].name));
    }
    facts_cache_free(cache);
    world_close(&world);
}

TEST(facts, a_digest_is_short_and_cached_and_counts_only_while_linked)
{
    struct facts_cache *cache = facts_cache_new();
    struct world world;
    struct facts facts;
    world_open(&world);
    change_link(&world, PERSONA_LINK, 2);
    change_link(&world, PERSONA_LINK, 3);
    const struct facts_query query = {
        actor(1), world.log_ms, FACTS_ACTIVITY | FACTS_LINKED, false, {0}};
    record(&world, 2, CUSTOMER_EVENT_CART_ADD, 1, world.log_ms);
    for (unsigned i = 0; i < 20; i++) {
        record(&world, 1, CUSTOMER_EVENT_VIEW, i, world.log_ms);
        facts = read_facts(&world, cache, &query);
        EXPECT(facts.events_read == 1 && facts.digest->event_count == 1);
    }
    struct facts before = facts;
    merge(&world, cache, &query, &before);
    EXPECT_EQ(before.activity.stage, ACTIVITY_CART);
    change_link(&world, PERSONA_UNLINK, 2); /* between the two rounds */
    merge(&world, cache, &query, &facts);
    EXPECT_EQ(facts.activity.stage, ACTIVITY_BROWSING);
    facts_cache_free(cache);
    world_close(&world);
}

/* Most of it is stored, in several blocks. */
static void record_long_history(struct world *world, uint64_t number)
{
    for (unsigned i = 0; i < 3 * HISTORY_SHORT_COST; i++) {
        record(world, number, CUSTOMER_EVENT_PURCHASE, i % 300, world->log_ms - 5000 + i);
        if (i % 500 == 0) {
            world_flush(world);
        }
    }
}

static struct read_job *defer(struct world *world, struct facts_cache *cache,
                              const struct replica_query *request)
{
    struct query_context context = {.result = {.arena = &world->arena, .may_defer = true},
                                    .customers = world->shard,
                                    .facts = cache};
    EXPECT_OK(query_serve(&context, &request->message));
    return context.result.job;
}

static struct slice finish(struct world *world, struct read_job *job)
{
    struct slice response;
    EXPECT(job != NULL);
    EXPECT_OK(job->run(job, &world->arena, &response));
    read_job_free(job);
    return response;
}

TEST(facts, a_long_history_is_left_to_a_job_and_then_cached)
{
    struct facts_cache *cache = facts_cache_new();
    struct replica_query request;
    struct world world;
    world_open(&world);
    record_long_history(&world, 1);
    const struct facts_query query = {actor(1), world.log_ms, EVERYTHING, false, {0}};
    EXPECT_OK(QUERY_PACK(FACTS, &world.arena, &request,
                         &(struct facts_request){.query = query}));
    const struct slice wanted = serve(&world, NULL, &request);
    EXPECT_SLICE(finish(&world, defer(&world, cache, &request)), wanted);
    EXPECT(defer(&world, cache, &request) == NULL);
    EXPECT_SLICE(serve(&world, cache, &request), wanted);
    facts_cache_free(cache);
    world_close(&world);
}

TEST(facts, a_job_reads_the_history_as_it_was_and_caches_nothing_after_an_erasure)
{
    struct facts_cache *cache = facts_cache_new();
    struct replica_query request;
    struct world world;
    world_open(&world);
    record_long_history(&world, 1);
    const struct facts_query query = {actor(1), world.log_ms, EVERYTHING, false, {0}};
    EXPECT_OK(QUERY_PACK(FACTS, &world.arena, &request,
                         &(struct facts_request){.query = query}));
    const struct slice wanted = serve(&world, NULL, &request);
    struct read_job *first = defer(&world, cache, &request);
    struct read_job *second = defer(&world, cache, &request);
    record(&world, 1, CUSTOMER_EVENT_RETURN, 1, world.log_ms);
    world_reload(&world);
    facts_cache_forget(cache, actor(1));
    EXPECT_SLICE(finish(&world, first), wanted);
    EXPECT_EQ(read_facts(&world, cache, &query).events_read, 3 * HISTORY_SHORT_COST + 1);
    facts_cache_free(cache);
    EXPECT_SLICE(finish(&world, second), wanted);
    world_close(&world);
}

TEST(facts, a_page_ends_with_a_long_history)
{
    struct facts_page page = {0};
    unsigned listed = 0, jobs = 0;
    struct world world;
    world_open(&world);
    record_long_history(&world, 3);
    for (uint64_t number = 1; number <= 9; number++) {
        put_profile(&world, number, false);
    }
    while (!page.complete) {
        const struct facts_query query = {
            page.last, world.log_ms, EVERYTHING, false, {0}};
        struct replica_query request;
        EXPECT_OK(QUERY_PACK(FACTS, &world.arena, &request,
                             &(struct facts_request){query, 100}));
        const struct slice response = serve(&world, NULL, &request);
        struct read_job *job = defer(&world, NULL, &request);
        EXPECT_OK(QUERY_UNPACK(FACTS, response, &world.arena, &page));
        if (job != NULL) {
            jobs++;
            EXPECT_SLICE(finish(&world, job), response);
            EXPECT_EQ(page.facts[page.count - 1].sku_count, FACTS_SKUS_MAX);
        }
        listed += page.count;
    }
    EXPECT(listed == 9 && jobs == 1);
    world_close(&world);
}

TEST(facts, count_local_days_also_from_the_cache)
{
    const int64_t hour_ms = ACTIVITY_DAY_MS / 24;
    struct facts_cache *cache = facts_cache_new();
    struct buffer west = {0};
    struct world world;
    calendar_append(&west, 0, -8 * 60);
    world_open(&world);
    int64_t midnight_ms =
        world.log_ms / ACTIVITY_DAY_MS * ACTIVITY_DAY_MS - ACTIVITY_DAY_MS;
    record(&world, 1, CUSTOMER_EVENT_PURCHASE, 7, midnight_ms - hour_ms);
    record(&world, 1, CUSTOMER_EVENT_PURCHASE, 7, midnight_ms + hour_ms);
    struct facts_query query = {.customer = actor(1),
                                .now_ms = midnight_ms + 8 * hour_ms - 1,
                                .wants = FACTS_ACTIVITY};
    EXPECT_EQ(ask(&world, cache, &query).activity.purchase_days, 2);
    query.calendar = buffer_slice(&west);
    EXPECT_EQ(ask(&world, cache, &query).activity.purchase_days, 1);
    EXPECT_EQ(ask(&world, cache, &query).activity.recency_days, 0);
    query.now_ms++;
    EXPECT_EQ(ask(&world, cache, &query).activity.recency_days, 1);
    buffer_close(&west);
    facts_cache_free(cache);
    world_close(&world);
}

static void delete_mia(struct world *world)
{
    const struct customer_command command = {
        .kind = CUSTOMER_PERSONA,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .request_id = {2, world->index},
                     .request_ms = world->log_ms},
        .persona = {.op = PERSONA_PROFILE_DELETE,
                    .actor = actor(1),
                    .profile_id = slice_from_string("mia")}};
    EXPECT_OK(world_apply(world, &command).status);
}

/* Order i has the item i + 1, and is placed `age` days ago. Some are for a sub-profile that is deleted midway. */
static void shop_for_a_year(struct world *world, struct rng *rng)
{
    enum {
        ORDERS = 12
    };
    struct facts_cache *cache = facts_cache_new();
    int64_t age[ORDERS], kept[ORDERS];
    for (unsigned step = 0; step < 3 * ORDERS; step++) {
        const unsigned i = step % ORDERS;
        const bool buys = step < ORDERS;
        if (step == 2 * ORDERS) {
            delete_mia(world);
        }
        age[i] = buys ? 360 + (int64_t)rng_below(rng, 8) : age[i];
        struct customer_event event =
            event_make(&world->arena, 1,
                       buys    ? CUSTOMER_EVENT_PURCHASE
                       : i % 2 ? CUSTOMER_EVENT_RETURN
                               : CUSTOMER_EVENT_CANCEL,
                       i + 1, world->log_ms - (buys ? age[i] * ACTIVITY_DAY_MS : 0));
        event.quantity = buys ? 2 + (int64_t)rng_below(rng, 3) : 1;
        event.price = (struct customer_money){"EUR", 10, 0};
        event.session_id = event.sku_id;
        event.hold_id.low = i % 4 == 0 ? i + 1 : 0;
        event.profile_id =
            slice_from_string(i % 3 == 0 && step < 2 * ORDERS ? "mia" : "");
        kept[i] = buys ? event.quantity : kept[i] - 1;
        for (uint64_t times = 1 + rng_below(rng, 2); times > 0; times--) {
            EXPECT_OK(world_event(world, &event).status);
        }
        if (rng_below(rng, 8) == 0) {
            world_reload(world);
            customer_set_feature_level(world->shard, FEATURE_LEVEL_4);
            facts_cache_forget(cache, actor(1));
        }
    }
    for (int64_t half_days = 0; half_days < 12; half_days++) {
        const struct facts facts =
            ask(world, cache,
                &(struct facts_query){.customer = actor(1),
                                      .now_ms =
                                          world->log_ms + half_days / 2 * ACTIVITY_DAY_MS,
                                      .wants = FACTS_ACTIVITY | FACTS_YEAR});
        int64_t orders = 0, spend = 0;
        for (unsigned i = 0; i < ORDERS; i++) {
            orders += age[i] + half_days / 2 < 365 && kept[i] > 0;
            spend += age[i] + half_days / 2 < 365 ? 10 * kept[i] : 0;
        }
        EXPECT_EQ(facts.year_orders, orders);
        EXPECT_EQ(facts.year_spend_count > 0 ? facts.year_spend[0].units : 0, spend);
    }
    facts_cache_free(cache);
}

TEST(facts, the_year_follows_returns_and_outlasts_a_sub_profile)
{
    for (uint64_t seed = 1; seed <= test_rounds(20); seed++) {
        struct world world;
        struct rng rng;
        rng_init(&rng, seed);
        world_open(&world);
        customer_set_feature_level(world.shard, FEATURE_LEVEL_4);
        shop_for_a_year(&world, &rng);
        world_close(&world);
    }
}

TEST(facts, the_latest_rating_or_purchase_decides_for_recommendations_and_triggers)
{
    static const struct {
        const char *detail;
        enum customer_event_kind kind;
        int hides; /* -1: it decides nothing */
    } choices[] = {
        {"1", CUSTOMER_EVENT_RATING, 1},      {" 1.5 stars", CUSTOMER_EVENT_RATING, 1},
        {"4 / 10", CUSTOMER_EVENT_RATING, 1}, {"2,5", CUSTOMER_EVENT_RATING, 0},
        {"10", CUSTOMER_EVENT_RATING, 0},     {"1/1", CUSTOMER_EVENT_RATING, 0},
        {"nice", CUSTOMER_EVENT_RATING, -1},  {"1/0", CUSTOMER_EVENT_RATING, -1},
        {"1", CUSTOMER_EVENT_VIEW, -1},       {"", CUSTOMER_EVENT_PURCHASE, 0}};
    struct world world;
    struct rng rng;
    rng_init(&rng, 61);
    world_open(&world);
    for (uint64_t customer = 1; customer <= 100; customer++) {
        struct activity_event events[5];
        const struct activity_event *found[5];
        struct customer_context context;
        int64_t newest_ms = 0;
        int hidden = 0;
        for (uint32_t i = 0; i < 5; i++) {
            const uint64_t pick = rng_below(&rng, sizeof choices / sizeof *choices);
            struct customer_event event =
                event_make(&world.arena, customer, choices[pick].kind, 1,
                           world.log_ms - (int64_t)rng_below(&rng, 6));
            event.detail = slice_from_string(choices[pick].detail);
            EXPECT_OK(world_event(&world, &event).status);
            events[i] = activity_event_of(&event, i);
            if (choices[pick].hides >= 0 && event.occurred_ms >= newest_ms) {
                newest_ms = event.occurred_ms;
                hidden = choices[pick].hides;
            }
        }
        activity_settle(events, 5);
        EXPECT_EQ(interest_find(INTEREST_DISMISSED, events, 5, world.log_ms, found, 5),
                  hidden);
        if (customer % 10 == 0) {
            world_reload(&world);
        }
        customer_read_context(
            world.shard,
            &(struct customer_context_query){
                .customer = actor(customer), .now_ms = world.log_ms, .clicks_max = 5},
            &world.arena, &context);
        EXPECT_EQ(context.dismissed_count, hidden);
    }
    world_close(&world);
}

/* Replicas flush and purge at their own pace. Returns the digest. */
static uint64_t delete_evicted(bool expired, bool flushed)
{
    struct world world;
    world_open(&world);
    customer_set_feature_level(world.shard, FEATURE_LEVEL_4);
    struct customer_event event =
        event_make(&world.arena, 1, CUSTOMER_EVENT_PURCHASE, 1, world.log_ms);
    event.event_id = event.profile_id = slice_from_string("mia");
    EXPECT_OK(world_event(&world, &event).status);
    world.log_ms += 30 * ACTIVITY_DAY_MS;
    const struct customer_command trim = {
        .kind = CUSTOMER_TRIM,
        .trim = {.evidence_before_ms = world.log_ms - 1,
                 .purge_before_ms = expired ? world.log_ms - 1 : 0}};
    EXPECT_OK(world_apply(&world, &trim).status);
    for (int i = 0; flushed && i < 2; i++) {
        world_flush(&world);
    }
    delete_mia(&world);
    const struct facts_query query = {.customer = actor(1),
                                      .now_ms = world.log_ms,
                                      .wants = FACTS_ACTIVITY | FACTS_YEAR};
    EXPECT_EQ(ask(&world, NULL, &query).year_orders, expired ? 0 : 1);
    const uint64_t digest = customer_digest(world.shard);
    world_close(&world);
    return digest;
}

TEST(facts, a_deleted_sub_profile_leaves_its_evicted_purchases_but_no_expired_ones)
{
    EXPECT(delete_evicted(false, false) == delete_evicted(false, true));
    EXPECT(delete_evicted(true, false) == delete_evicted(true, true));
}
