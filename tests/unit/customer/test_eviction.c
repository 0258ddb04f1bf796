/* SPDX-License-Identifier: Apache-2.0 */
/* Eviction by value, reading evicted histories, and rebuilding. */
#include "shard/base/feature_level.h"
#include "shard/base/rng.h"
#include "shard/customer/impressions.h"
#include "shard/customer/recall.h"
#include "shard/customer/row.h"
#include "shard/storage/key.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/customer/world.h"

enum {
    HOUR_MS = 60 * 60 * 1000,
    PLENTY = 1 << 30,
    ACTORS = 16,
    CRAWLER = 1000, /* the first of its visitors */
};

static struct hash128 actor(uint64_t number)
{
    return (struct hash128){hash_mix(number), number};
}

static void open_at(struct world *world, uint32_t level)
{
    world_open(world);
    customer_set_feature_level(world->shard, level);
}

static void reload(struct world *world)
{
    world_reload(world);
    customer_set_feature_level(world->shard, FEATURE_LEVEL_3);
}

static struct customer_event record(struct world *world, uint64_t number,
                                    enum customer_event_kind kind, unsigned item)
{
    world->log_ms++;
    struct customer_event event =
        event_make(&world->arena, number, kind, item, world->log_ms);
    EXPECT_OK(world_event(world, &event).status);
    return event;
}

static struct customer_command request(const struct world *world,
                                       enum customer_command_kind kind, uint64_t number)
{
    struct customer_command command = {
        .kind = kind,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .request_id = {world->index, hash_mix(world->index)},
                     .request_ms = world->log_ms}};
    if (kind == CUSTOMER_ERASE) {
        command.erase.customer = actor(number);
    } else {
        command.upsert = (struct customer_upsert){
            .customer = actor(number), .profile.customer_id = slice_from_string("ada")};
    }
    return command;
}

static struct customer_allowance allowance_of(uint64_t bytes)
{
    return (struct customer_allowance){.evidence_bytes = bytes,
                                       .rebuild_bytes = bytes,
                                       .request_bytes = UINT64_MAX,
                                       .unanimous = true,
                                       .step_bytes = 2048};
}

/* The leader's next command; false if none is due. */
static bool plan(struct world *world, const struct customer_allowance *allowance,
                 struct customer_command *out)
{
    *out = (struct customer_command){.kind = CUSTOMER_TRIM};
    if (customer_trim_plan(world->shard, allowance, world->log_ms, &out->trim)) {
        customer_eviction_plan(world->shard, allowance, &world->arena, &out->trim);
        return true;
    }
    out->kind = CUSTOMER_RESTORE;
    return customer_rebuild_plan(world->shard, allowance, world->log_ms, &world->arena,
                                 &out->restore);
}

static bool step(struct world *world, const struct customer_allowance *allowance)
{
    struct customer_command command;
    world->log_ms += 5;
    if (!plan(world, allowance, &command)) {
        return false;
    }
    EXPECT_OK(world_apply(world, &command).status);
    return true;
}

/* Returns what has changed meanwhile. */
static struct customer_turnover settle(struct world *world, uint64_t bytes)
{
    const struct customer_allowance allowance = allowance_of(bytes);
    world_flush(world);
    for (int i = 0; step(world, &allowance); i++) {
        EXPECT(i < 2000);
        world_flush(world);
    }
    return customer_take_turnover(world->shard);
}

static void ask_rebuild(struct world *world)
{
    EXPECT_OK(
        world_apply(world, &(struct customer_command){.kind = CUSTOMER_REBUILD}).status);
}

static uint64_t used(const struct world *world)
{
    return customer_usage(world->shard).evidence_bytes;
}

static uint32_t actions_in_memory(struct world *world, uint64_t number)
{
    struct customer_actions actions;
    EXPECT_OK(customer_actions(world->shard, actor(number), &world->arena, &actions));
    return actions.action_count;
}

/* A hash of all that a recommendation reads of the person. */
static uint64_t recalled(struct world *world, uint64_t number)
{
    const struct customer_context_query query = {
        .customer = actor(number), .now_ms = world->log_ms, .clicks_max = 50};
    const struct customer_impression *impressions;
    struct recall *recall = NULL;
    struct customer_context context;
    struct customer_actions actions;
    uint32_t count;
    if (recall_is_needed(world->shard, query.customer)) {
        recall = recall_new(world->shard, query.customer, &world->arena);
        EXPECT_OK(recall_read(recall));
        (void)recall_enter(world->shard, recall);
    }
    customer_read_context(world->shard, &query, &world->arena, &context);
    EXPECT_OK(customer_actions(world->shard, query.customer, &world->arena, &actions));
    EXPECT_OK(customer_actions_add_older(world->shard, query.customer, &world->arena,
                                         &actions));
    EXPECT_OK(customer_impressions(world->shard, query.customer, 0, &world->arena,
                                   &impressions, &count));
    if (recall != NULL) {
        recall_leave(world->shard);
        recall_free(recall);
    }
    uint64_t hash =
        hash64(slice_of(context.clicks, context.click_count * sizeof hash), count);
    hash =
        hash64(slice_of(context.dismissed, context.dismissed_count * sizeof hash), hash);
    for (uint32_t i = 0; i < actions.action_count; i++) {
        const struct customer_action *action = &actions.actions[i];
        hash = hash_mix(hash ^ action->sku_hash) + (uint64_t)action->at_ms + action->kind;
    }
    return hash;
}

static void expect_same_evidence(const struct world *a, const struct world *b)
{
    EXPECT(evidence_digest(a->evidence) == evidence_digest(b->evidence));
    EXPECT(histories_digest(a->histories) == histories_digest(b->histories));
}

static void add_buyers(struct world *world, uint64_t count)
{
    for (uint64_t number = 1; number <= count; number++) {
        record(world, number, CUSTOMER_EVENT_PURCHASE, (unsigned)number % 7);
    }
}

static void crawl(struct world *world, uint64_t count, uint64_t bytes)
{
    const struct customer_allowance allowance = allowance_of(bytes);
    for (uint64_t number = CRAWLER; number < CRAWLER + count; number++) {
        record(world, number, CUSTOMER_EVENT_VIEW, 1);
        (void)step(world, &allowance);
    }
}

/* --- Eviction ---------------------------------------------------------------------------- */

TEST(eviction, a_crawler_displaces_neither_buyers_nor_shoppers)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    struct customer_event bought = record(&world, 51, CUSTOMER_EVENT_PURCHASE, 1);
    add_buyers(&world, 50);
    record(&world, 60, CUSTOMER_EVENT_CART_ADD, 1);
    const uint64_t bytes = 2 * used(&world);
    crawl(&world, 1000, bytes);
    const struct customer_turnover turnover = settle(&world, bytes);
    EXPECT(turnover.evicted > 900 && turnover.evicted_buyers == 0);
    reload(&world);
    EXPECT(used(&world) <= bytes);
    EXPECT_EQ(actions_in_memory(&world, 1), 1);
    EXPECT_EQ(actions_in_memory(&world, 60), 1);
    EXPECT_EQ(actions_in_memory(&world, CRAWLER), 0);
    EXPECT_EQ(actions_in_memory(&world, CRAWLER + 999), 1);
    EXPECT(world_event(&world, &bought).duplicate);
    EXPECT(customer_usage(world.shard).actors < 152);
    world_close(&world);
}

TEST(eviction, evicted_actors_still_count_as_customers)
{
    enum {
        VISITORS = 3000, /* more rows than one flush counts */
        ALL = 50 + VISITORS
    };
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    add_buyers(&world, 50);
    const uint64_t bytes = 2 * used(&world);
    crawl(&world, VISITORS, bytes);
    EXPECT(customer_usage(world.shard).actors < ALL / 4);
    EXPECT_EQ(customer_counters(world.shard).customers, ALL);
    reload(&world);
    EXPECT_EQ(customer_counters(world.shard).customers, ALL);

    record(&world, CRAWLER, CUSTOMER_EVENT_VIEW, 1);
    struct customer_command erase = request(&world, CUSTOMER_ERASE, CRAWLER + 1);
    EXPECT_OK(world_apply(&world, &erase).status);
    for (unsigned flush = 0; flush < 3; flush++) {
        world_flush(&world);
    }
    EXPECT_EQ(customer_counters(world.shard).customers, ALL - 1);
    settle(&world, PLENTY);
    EXPECT_EQ(customer_usage(world.shard).actors, ALL - 1);
    EXPECT_EQ(customer_counters(world.shard).customers, ALL - 1);
    world_close(&world);
}

TEST(eviction, the_newest_visitors_keep_a_tenth_where_buyers_fill_the_memory)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    add_buyers(&world, 200);
    const uint64_t bytes = used(&world);
    crawl(&world, 500, bytes);
    const struct customer_turnover turnover = settle(&world, bytes);
    EXPECT(turnover.evicted_buyers >= 15 && turnover.evicted_buyers <= 25);
    EXPECT_EQ(actions_in_memory(&world, 15), 0);
    EXPECT_EQ(actions_in_memory(&world, 26), 1);
    EXPECT_EQ(actions_in_memory(&world, CRAWLER + 485), 1);
    world_close(&world);
}

TEST(eviction, an_actor_with_a_newer_event_stays)
{
    const struct customer_allowance none = allowance_of(0);
    struct customer_command command;
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    add_buyers(&world, 2);
    EXPECT(plan(&world, &none, &command));
    record(&world, 1, CUSTOMER_EVENT_VIEW, 3);
    EXPECT_OK(world_apply(&world, &command).status);
    EXPECT_EQ(actions_in_memory(&world, 1), 2);
    EXPECT_EQ(actions_in_memory(&world, 2), 0);
    world_close(&world);
}

static unsigned stored_marks(const struct world *world)
{
    struct store_cursor *cursor;
    struct key_state key;
    unsigned count = 0;
    EXPECT_OK(store_cursor_open(world->store, &(struct store_scan){0}, &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        count += key_parse_state(cursor->key, &key) && key.kind == ROW_MARK;
    }
    store_cursor_close(cursor);
    return count;
}

TEST(eviction, lists_and_the_proof_of_an_erasure_count_evicted_events)
{
    struct customer_profiles page;
    struct arena arena;
    struct world world;
    arena_init(&arena, NULL, 0, 0);
    open_at(&world, FEATURE_LEVEL_3);
    record(&world, 1, CUSTOMER_EVENT_PURCHASE, 1);
    record(&world, 1, CUSTOMER_EVENT_VIEW, 2);
    (void)settle(&world, 0);
    record(&world, 1, CUSTOMER_EVENT_VIEW, 3);
    const struct customer_command upsert = request(&world, CUSTOMER_UPSERT, 1);
    EXPECT(world_apply(&world, &upsert).may_have_evicted);
    EXPECT_OK(customer_profiles(world.shard, (struct hash128){0}, 10, &arena, &page));
    EXPECT_EQ(page.count, 1);
    EXPECT_EQ(page.profiles[0].event_count, 3);
    struct customer_command erase = request(&world, CUSTOMER_ERASE, 1);
    for (int attempt = 0; attempt < 2; attempt++) {
        EXPECT_OK(
            customer_evicted_count(world.shard, actor(1), &erase.erase.evicted_events));
        EXPECT_EQ(world_apply(&world, &erase).erased.events, 3);
    }
    arena_close(&arena);
    world_close(&world);
}

TEST(eviction, erasure_and_retention_leave_nothing_to_restore)
{
    struct customer_allowance retaining = allowance_of(PLENTY);
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    add_buyers(&world, 3);
    (void)settle(&world, 0);
    EXPECT_EQ(stored_marks(&world), 3);
    const struct customer_command erase = request(&world, CUSTOMER_ERASE, 1);
    EXPECT_OK(world_apply(&world, &erase).status);
    world_flush(&world);
    EXPECT_EQ(stored_marks(&world), 2);
    world.log_ms += (int64_t)2 * HOUR_MS;
    retaining.retention_ms = HOUR_MS;
    EXPECT(step(&world, &retaining));
    EXPECT(recalled(&world, 2) == recalled(&world, 99)); /* before the store is purged */
    EXPECT_EQ(settle(&world, PLENTY).restored, 0);
    reload(&world);
    EXPECT_EQ(stored_marks(&world), 0);
    EXPECT_EQ(customer_counters(world.shard).events, 0);
    world_close(&world);
}

/* --- Rebuilding -------------------------------------------------------------------------- */

TEST(rebuild, buyers_that_level_2_evicted_come_back_and_displace_visitors)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_2);
    add_buyers(&world, 50);
    const uint64_t bytes = 2 * used(&world);
    crawl(&world, 300, bytes);
    EXPECT_EQ(settle(&world, bytes).evicted_buyers, 50);
    EXPECT_STATUS(
        world_apply(&world, &(struct customer_command){.kind = CUSTOMER_REBUILD}).status,
        STATUS_UPGRADE_PENDING);
    reload(&world);
    const struct customer_turnover turnover = settle(&world, bytes);
    EXPECT(turnover.restored == 50 && turnover.evicted_buyers == 0);
    reload(&world);
    for (uint64_t number = 1; number <= 50; number++) {
        EXPECT_EQ(actions_in_memory(&world, number), 1);
    }
    EXPECT_EQ(customer_rebuild_status(world.shard).evicted_stage,
              1 + CUSTOMER_VALUE_VISITOR);
    world_close(&world);
}

TEST(rebuild, the_most_recent_come_back_and_then_nothing_moves)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    add_buyers(&world, 2000);
    const uint64_t bytes = used(&world) / 2;
    (void)settle(&world, 0);
    const struct customer_turnover turnover = settle(&world, bytes);
    EXPECT(turnover.restored > 700 && turnover.evicted == 0);
    uint32_t oldest = 0;
    for (uint64_t number = 1; number <= 500; number++) {
        oldest += actions_in_memory(&world, number);
        EXPECT_EQ(actions_in_memory(&world, 2001 - number), 1);
    }
    EXPECT(oldest < 25);
    world.log_ms += (int64_t)48 * HOUR_MS;
    const struct customer_allowance allowance = allowance_of(bytes);
    EXPECT(!step(&world, &allowance));
    EXPECT(!customer_rebuild_status(world.shard).running);
    world_close(&world);
}

TEST(rebuild, an_allowance_that_swings_starts_ever_fewer)
{
    struct world world;
    uint64_t rebuilds = 0;
    open_at(&world, FEATURE_LEVEL_3);
    add_buyers(&world, 1);
    for (int minute = 0; minute < 60; minute++) {
        world.log_ms += HOUR_MS / 60;
        (void)settle(&world, 0);
        rebuilds += settle(&world, PLENTY).restored;
    }
    EXPECT_EQ(rebuilds, 5);
    ask_rebuild(&world);
    EXPECT_EQ(settle(&world, PLENTY).restored, 1);
    world_close(&world);
}

TEST(rebuild, it_begins_by_itself_only_when_all_voters_can_afford_it)
{
    struct customer_allowance allowance = allowance_of(PLENTY);
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    add_buyers(&world, 1);
    (void)settle(&world, 0);
    allowance.unanimous = false;
    EXPECT(!step(&world, &allowance));
    ask_rebuild(&world);
    EXPECT(step(&world, &allowance));
    world_close(&world);
}

/* Returns the step that would restore actor 1. */
static struct customer_command plan_restore(struct world *world)
{
    const struct customer_allowance allowance = allowance_of(PLENTY);
    struct customer_command command;
    open_at(world, FEATURE_LEVEL_3);
    add_buyers(world, 1);
    (void)settle(world, 0);
    EXPECT(step(world, &allowance));
    world->log_ms += 5;
    EXPECT(plan(world, &allowance, &command));
    EXPECT_EQ(command.restore.piece_count, 1);
    return command;
}

TEST(rebuild, a_step_that_an_erasure_overtakes_is_void)
{
    struct world world;
    const struct customer_command restore = plan_restore(&world);
    const struct customer_command erase = request(&world, CUSTOMER_ERASE, 1);
    EXPECT_OK(world_apply(&world, &erase).status);
    EXPECT_STATUS(world_apply(&world, &restore).status, STATUS_ETAG_MISMATCH);
    EXPECT_EQ(customer_usage(world.shard).actors, 0);
    EXPECT_EQ(settle(&world, PLENTY).restored, 0);
    world_close(&world);
}

TEST(rebuild, a_step_follows_newer_events_and_consent_and_applies_once)
{
    struct world world;
    const struct customer_command restore = plan_restore(&world);
    struct customer_command upsert = request(&world, CUSTOMER_UPSERT, 1);
    upsert.upsert.profile.evidence_withdrawn = true;
    EXPECT_OK(world_apply(&world, &upsert).status);
    record(&world, 1, CUSTOMER_EVENT_VIEW, 5);
    EXPECT_OK(world_apply(&world, &restore).status);
    EXPECT_STATUS(world_apply(&world, &restore).status, STATUS_ETAG_MISMATCH);
    reload(&world);
    EXPECT_EQ(actions_in_memory(&world, 1), 2);
    EXPECT_EQ(evidence_counters(world.evidence).sessions, 0);
    world_close(&world);
}

TEST(rebuild, a_malformed_step_changes_nothing)
{
    struct world world;
    struct customer_command restore = plan_restore(&world);
    const struct customer_piece good = restore.restore.pieces[0];
    struct customer_piece pieces[] = {good, good};
    const uint64_t digest = customer_digest(world.shard);
    world.log_ms = customer_log_ms(world.shard);
    restore.restore.pieces = pieces;
    restore.restore.piece_count = 2;
    EXPECT_STATUS(world_apply(&world, &restore).status, STATUS_INVALID);
    restore.restore.piece_count = 1;
    pieces[0].block.size--;
    EXPECT_STATUS(world_apply(&world, &restore).status, STATUS_INVALID);
    pieces[0] = good;
    pieces[0].ordinal = UINT64_MAX;
    EXPECT_STATUS(world_apply(&world, &restore).status, STATUS_INVALID);
    EXPECT(customer_digest(world.shard) == digest);
    world_close(&world);
}

TEST(rebuild, a_history_beyond_the_kept_events_comes_back_in_steps)
{
    struct world world;
    open_at(&world, FEATURE_LEVEL_3);
    record(&world, 1, CUSTOMER_EVENT_PURCHASE, 100);
    record(&world, 1, CUSTOMER_EVENT_DISMISS, 101);
    record(&world, 1, CUSTOMER_EVENT_DISMISS, 102);
    for (unsigned i = 0; i < CUSTOMER_EVIDENCE_EVENTS_MAX + 200; i++) {
        record(&world, 1, CUSTOMER_EVENT_VIEW, i == 100 ? 102 : i % 50);
    }
    const uint64_t before = recalled(&world, 1),
                   histories = histories_digest(world.histories);
    (void)settle(&world, 0);
    EXPECT(recalled(&world, 1) == before);
    EXPECT_EQ(settle(&world, PLENTY).restored, 1);
    EXPECT(!recall_is_needed(world.shard, actor(1)));
    EXPECT(recalled(&world, 1) == before);
    EXPECT(histories_digest(world.histories) == histories);
    reload(&world);
    world_close(&world);
}

TEST(rebuild, both_halves_of_a_split_finish_it)
{
    const struct customer_allowance allowance = allowance_of(PLENTY);
    for (int steps = 2; steps < 12; steps += 3) {
        uint64_t actors = 0;
        for (uint64_t half = 0; half < 2; half++) {
            struct buffer key = {0}, value = {0};
            struct store_batch batch;
            struct world world;
            open_at(&world, FEATURE_LEVEL_3);
            add_buyers(&world, 400);
            (void)settle(&world, 0);
            for (int i = 0; i < steps; i++) {
                EXPECT(step(&world, &allowance));
            }
            world_flush(&world);
            world.options.range =
                (struct customer_range){half << 63, half << 63 | INT64_MAX};
            row_key_shard(&key, 0);
            EXPECT_OK(store_get(world.store, NULL, buffer_slice(&key), &value));
            buffer_clear(&key);
            row_key_shard(&key, world.options.range.first);
            store_batch_init(&batch);
            store_batch_put(&batch, buffer_slice(&key), buffer_slice(&value));
            EXPECT_OK(store_write(world.store, &batch));
            world_restart(&world);
            customer_set_feature_level(world.shard, FEATURE_LEVEL_3);
            (void)settle(&world, PLENTY);
            actors += customer_usage(world.shard).actors;
            store_batch_close(&batch);
            buffer_close(&key);
            buffer_close(&value);
            world_close(&world);
        }
        EXPECT_EQ(actors, 400);
    }
}

TEST(rebuild, the_rows_are_the_golden_ones)
{
    const struct row_shard shard = {
        10, 1, 2, .trimmed = {3, 4, 3, 300},
        .cache = {7, 5, 9, {true, 3, 2, {11, 12}, 13, 14, 15}}};
    struct buffer bytes = {0}, again = {0};
    struct row_shard back;
    struct row_mark mark;
    row_shard_encode(&bytes, &shard);
    golden_expect("golden/customer/shard_cache.bin", buffer_slice(&bytes));
    EXPECT_OK(row_shard_decode(buffer_slice(&bytes), &back));
    row_shard_encode(&again, &back);
    EXPECT(slice_equal(buffer_slice(&bytes), buffer_slice(&again)));
    EXPECT_STATUS(row_shard_decode(slice_of(bytes.data, 20), &back), STATUS_CHECKSUM);
    buffer_clear(&bytes);
    row_mark_encode(&bytes, &(const struct row_mark){5, 300, WORLD_START_MS});
    golden_expect("golden/customer/mark.bin", buffer_slice(&bytes));
    EXPECT_OK(row_mark_decode(buffer_slice(&bytes), &mark));
    EXPECT(mark.from_ordinal == 5 && mark.new_ordinal == 300 &&
           mark.last_ms == WORLD_START_MS);
    buffer_close(&bytes);
    buffer_close(&again);
}

/* --- Against a shard that never evicts --------------------------------------------------- */

struct triplets {
    struct world leader;
    struct world follower; /* flushes and restarts at other times */
    struct world unlimited;
    struct customer_command
        planned; /* by the leader, and overtaken by others; kind 0: none */
    uint64_t restored;
};

static void triplets_write(struct triplets *all, struct rng *rng)
{
    struct world *leader = &all->leader;
    uint64_t number = 1 + rng_below(rng, ACTORS), what = rng_below(rng, 30);
    struct customer_event event = event_make(
        &leader->arena, number, (enum customer_event_kind)(1 + rng_below(rng, 11)),
        (unsigned)rng_below(rng, 9), leader->log_ms);
    struct customer_command command = {.kind = CUSTOMER_RECORD,
                                       .record = {.events = &event, .event_count = 1}};
    if (event.kind == CUSTOMER_EVENT_SEARCH) {
        return;
    }
    if (what == 0) {
        command = request(leader, CUSTOMER_ERASE, number);
    } else if (what == 1) {
        command = request(leader, CUSTOMER_UPSERT, number);
        command.upsert.profile.evidence_withdrawn = rng_below(rng, 2) == 0;
    } else if (what == 2) {
        command = (struct customer_command){.kind = CUSTOMER_REBUILD};
    }
    EXPECT_OK(world_apply(leader, &command).status);
    EXPECT_OK(world_apply(&all->follower, &command).status);
    all->unlimited.index = leader->index - 1;
    EXPECT_OK(world_apply(&all->unlimited, &command).status);
}

static void triplets_step(struct triplets *all, struct rng *rng, uint64_t bytes)
{
    const struct customer_allowance allowance = allowance_of(bytes);
    uint64_t what = rng_below(rng, 20), number = 1 + rng_below(rng, ACTORS);
    all->unlimited.log_ms = all->follower.log_ms = all->leader.log_ms += 3;
    if (what < 9) {
        triplets_write(all, rng);
    } else if (what < 13) {
        struct world *world = what < 12 ? &all->leader : &all->follower;
        all->restored += customer_take_turnover(all->leader.shard).restored;
        (rng_below(rng, 8) == 0 ? reload : world_flush)(world);
    } else if (all->planned.kind != 0) {
        enum status status = world_apply(&all->leader, &all->planned).status;
        EXPECT(status == STATUS_OK || status == STATUS_ETAG_MISMATCH);
        EXPECT_STATUS(world_apply(&all->follower, &all->planned).status, status);
        all->planned.kind = 0;
    } else if (!plan(&all->leader, &allowance, &all->planned)) {
        all->planned.kind = 0;
    }
    EXPECT(customer_digest(all->leader.shard) == customer_digest(all->follower.shard));
    EXPECT(recalled(&all->leader, number) == recalled(&all->unlimited, number));
    EXPECT(recalled(&all->follower, number) == recalled(&all->unlimited, number));
}

TEST(rebuild, replicas_stay_equal_and_end_like_one_that_never_evicted)
{
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct triplets all = {0};
        struct rng rng;
        rng_init(&rng, seed);
        open_at(&all.leader, FEATURE_LEVEL_3);
        open_at(&all.follower, FEATURE_LEVEL_3);
        open_at(&all.unlimited, FEATURE_LEVEL_3);
        for (uint64_t i = 0, bytes = 0; i < 1200; i++) {
            bytes = i % 100 != 0 ? bytes : rng_below(&rng, i % 200 == 0 ? 8000 : 80000);
            triplets_step(&all, &rng, bytes);
        }
        EXPECT(all.restored > 0);
        expect_same_evidence(&all.leader, &all.follower);
        ask_rebuild(&all.follower);
        (void)settle(&all.follower, PLENTY);
        ask_rebuild(
            &all.follower); /* for what was evicted behind a pass that was under way */
        (void)settle(&all.follower, PLENTY);
        expect_same_evidence(&all.follower, &all.unlimited);
        EXPECT(!customer_usage(all.follower.shard).evicted);
        reload(&all.follower);
        world_close(&all.leader);
        world_close(&all.follower);
        world_close(&all.unlimited);
    }
}
