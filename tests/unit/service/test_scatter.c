/* SPDX-License-Identifier: Apache-2.0 */
/* Shard requests and scatters against a runtime that the test plays itself. */
#include "server/service/call/scatter.h"

#include "server/service/service_state.h"
#include "shard/base/rng.h"
#include "tests/lib/test.h"

enum {
    CALLS_MAX = 256,
    KEYS = 200,
};

static struct shard_map map;
static struct service service = {.map = &map};
static struct arena arena;
static const struct edge edge = {.service = &service, .arena = &arena, .deadline_us = 77};
static struct shard_call *waiting[CALLS_MAX];
static unsigned waiting_count, finished;
static uint64_t next_shard_id, timer_due_us;
static enum status refusal;
static struct runtime_timer *timer;

enum status runtime_submit(struct runtime *runtime, struct shard_call *call)
{
    (void)runtime;
    if (refusal == STATUS_OK) {
        waiting[waiting_count++] = call;
    }
    return refusal;
}

void runtime_post(struct runtime *runtime, unsigned loop, struct runtime_task *task)
{
    (void)runtime;
    (void)loop;
    task->run(task, (struct moment){.monotonic_us = 1000});
}

void runtime_timer_set(struct runtime *runtime, unsigned loop, struct runtime_timer *set,
                       uint64_t due_us)
{
    (void)runtime;
    (void)loop;
    timer = set;
    timer_due_us = due_us;
}

static void open_world(void)
{
    const struct shard_range halves[] = {{.shard_id = 1, .end = UINT64_C(1) << 63},
                                         {.shard_id = 2, .start = UINT64_C(1) << 63}};
    struct problem problem;
    shard_map_init(&map, 1, 0);
    EXPECT_OK(shard_map_set(&map, SHARD_MAP_SKU, halves, 2, &problem));
    EXPECT_OK(shard_map_set(&map, SHARD_MAP_CUSTOMER,
                            &(struct shard_range){.shard_id = 3}, 1, &problem));
    arena_init(&arena, NULL, 0, 0);
    next_shard_id = 4;
    waiting_count = finished = 0;
    refusal = STATUS_OK;
}

static void close_world(void)
{
    arena_close(&arena);
    shard_map_close(&map);
}

static void split_owner(uint64_t key)
{
    const struct shard_range *range =
        shard_map_owner(shard_map_newest(&map), SHARD_MAP_SKU, key);
    (void)shard_map_split(&map, SHARD_MAP_SKU,
                          range->start + (range->end - range->start) / 2, next_shard_id,
                          next_shard_id + 1);
    next_shard_id += 2;
}

/* Ends one waiting call as its shard would, and returns whether the shard served it. */
static bool serve(unsigned which, void (*served)(struct shard_call *call))
{
    struct shard_call *call = waiting[which];
    bool exists = shard_map_names(shard_map_newest(&map), call->shard_id);
    waiting[which] = waiting[--waiting_count];
    call->status = exists ? STATUS_OK : STATUS_EPOCH_CHANGED;
    if (exists && served != NULL) {
        served(call);
    }
    call->done(call);
    return exists;
}

static void request_done(struct shard_request *request)
{
    (void)request;
    finished++;
}

static void scatter_done(struct scatter *scatter)
{
    (void)scatter;
    finished++;
}

TEST(shard_request, follows_its_key_through_a_split_but_not_its_shard_id)
{
    struct shard_request by_key, by_id;
    open_world();
    shard_request_init(&by_key, &edge, to_key(SHARD_MAP_SKU, UINT64_MAX));
    shard_request_init(&by_id, &edge, to_shard(2));
    shard_request_send(&by_key, request_done);
    shard_request_send(&by_id, request_done);
    split_owner(UINT64_MAX);
    while (waiting_count > 0) {
        (void)serve(0, NULL);
    }
    EXPECT_EQ(finished, 2);
    EXPECT_OK(by_key.status);
    EXPECT_EQ(by_key.call.shard_id, 5);
    EXPECT_EQ(by_key.call.deadline_us, edge.deadline_us);
    EXPECT_EQ(by_id.status, STATUS_EPOCH_CHANGED);
    close_world();
}

TEST(shard_request, ends_once_when_it_cannot_be_built_or_submitted)
{
    struct shard_request request;
    open_world();
    shard_request_init(&request, &edge, to_shard(1));
    request.status = STATUS_TOO_LARGE;
    shard_request_send(&request, request_done);
    EXPECT_EQ(request.call.status, STATUS_TOO_LARGE);
    /* Without a newer map, a retry would never end. */
    refusal = STATUS_EPOCH_CHANGED;
    shard_request_init(&request, &edge, to_key(SHARD_MAP_SKU, 0));
    shard_request_send(&request, request_done);
    EXPECT_EQ(request.status, STATUS_EPOCH_CHANGED);
    EXPECT_EQ(finished, 2);
    EXPECT_EQ(waiting_count, 0);
    close_world();
}

static bool repeat_twice(const struct shard_request *request)
{
    return ++*(unsigned *)request->user <= 2;
}

TEST(shard_request, repeats_after_its_delay)
{
    struct shard_request request;
    unsigned answers = 0;
    open_world();
    shard_request_init(&request, &edge, to_shard(1));
    request.delay_us = 500;
    request.repeat = repeat_twice;
    request.user = &answers;
    shard_request_send(&request, request_done);
    while (finished == 0) {
        EXPECT_EQ(waiting_count, 0);
        EXPECT_EQ(timer_due_us, 1500);
        timer->fire(timer, (struct moment){0});
        EXPECT(serve(0, NULL));
    }
    EXPECT_EQ(answers, 3);
    close_world();
}

static uint64_t keys[KEYS];
static unsigned applied[KEYS];

static enum status fill_commands(struct shard_request *part, void *user)
{
    struct slice *commands = shard_request_commands(part, part->item_count);
    (void)user;
    for (uint32_t i = 0; i < part->item_count; i++) {
        commands[i] = slice_of(&keys[part->items[i]], sizeof keys[0]);
    }
    return STATUS_OK;
}

static void apply_commands(struct shard_call *call)
{
    for (size_t i = 0; i < call->command_count; i++) {
        const uint64_t *key = (const void *)call->commands[i].data;
        EXPECT_EQ(shard_map_owner(shard_map_newest(&map), SHARD_MAP_SKU, *key)->shard_id,
                  call->shard_id);
        EXPECT(i == 0 || call->commands[i].data > call->commands[i - 1].data);
        applied[key - keys]++;
        call->outcomes[i].status = STATUS_OK;
    }
}

/* Serves the calls in random order, with up to five splits between them. */
static void serve_with_splits(struct rng *rng, void (*served)(struct shard_call *call))
{
    for (unsigned splits = 0; waiting_count > 0;) {
        EXPECT_EQ(finished, 0);
        if (splits < 5 && rng_below(rng, 2) == 0) {
            split_owner(rng_next(rng));
            splits++;
        } else {
            (void)serve((unsigned)rng_below(rng, waiting_count), served);
        }
    }
    EXPECT_EQ(finished, 1);
}

TEST(scatter, each_key_reaches_its_owner_once_whatever_is_split)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct scatter scatter;
        struct rng rng;
        unsigned reported = 0;
        rng_init(&rng, seed);
        open_world();
        for (unsigned i = 0; i < KEYS; i++) {
            keys[i] = rng_next(&rng);
            applied[i] = 0;
        }
        scatter_init(&scatter, &edge);
        EXPECT_OK(
            scatter_group(&scatter, SHARD_MAP_SKU, keys, KEYS, fill_commands, NULL));
        scatter_run(&scatter, scatter_done);
        serve_with_splits(&rng, apply_commands);
        EXPECT_OK(scatter_status(&scatter));
        for (unsigned p = 0; p < scatter.part_count; p++) {
            reported += scatter.parts[p]->item_count;
        }
        EXPECT_EQ(reported, KEYS);
        for (unsigned i = 0; i < KEYS; i++) {
            EXPECT_EQ(applied[i], 1);
        }
        close_world();
    }
}

static enum status fill_nothing(struct shard_request *part, void *user)
{
    (void)part;
    (void)user;
    return STATUS_OK;
}

TEST(scatter, the_parts_of_all_shards_tile_the_key_space_whatever_is_split)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct scatter scatter;
        struct rng rng;
        uint64_t start = 0;
        rng_init(&rng, seed);
        open_world();
        scatter_init(&scatter, &edge);
        EXPECT_OK(scatter_all(&scatter, SHARD_MAP_SKU, fill_nothing, NULL));
        scatter_run(&scatter, scatter_done);
        serve_with_splits(&rng, NULL);
        EXPECT_OK(scatter_status(&scatter));
        for (unsigned p = 0; p < scatter.part_count; p++) {
            EXPECT_EQ(scatter.parts[p]->range->start, start);
            start = scatter.parts[p]->range->end;
            EXPECT((start == 0) == (p + 1 == scatter.part_count));
        }
        close_world();
    }
}

TEST(scatter, an_empty_round_finishes_and_forgets_the_one_before)
{
    struct scatter scatter;
    open_world();
    scatter_init(&scatter, &edge);
    refusal = STATUS_OVERLOADED;
    (void)scatter_add(&scatter, to_shard(1));
    scatter_run(&scatter, scatter_done);
    EXPECT_EQ(scatter_status(&scatter), STATUS_OVERLOADED);
    scatter_run(&scatter, scatter_done);
    EXPECT_OK(scatter_status(&scatter));
    EXPECT_EQ(finished, 2);
    close_world();
}
