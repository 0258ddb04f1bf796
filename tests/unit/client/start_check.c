/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/client/start_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "tests/lib/test.h"
#include "tests/unit/client/fake_world.h"

enum {
    START_SEEDS = 32,
    START_ADDRESSES = 3, /* writes are routed only among several */
};

#define START_TEXT_PREFIX "text-"

enum start_scenario {
    START_SENT_ONCE, /* the reference: it ends before its input is freed */
    START_RETRIED,
    START_THROTTLED, /* nothing is sent until `_start` has returned */
};

bool start_chosen(struct start_run *run)
{
    return run->seed == 0 || rng_below(&run->rng, 2) == 0;
}

void *start_alloc(struct start_run *run, size_t size)
{
    EXPECT(run->block_count < START_BLOCKS_MAX);
    void *data = memory_zalloc(size);
    run->blocks[run->block_count].data = data;
    run->blocks[run->block_count++].size = size;
    return data;
}

static const char *start_copy(struct start_run *run, const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(start_alloc(run, size), text, size);
}

const char *start_text(struct start_run *run)
{
    char text[32];
    snprintf(text, sizeof text, START_TEXT_PREFIX "%u", run->block_count);
    return start_copy(run, text);
}

const char *const *start_texts(struct start_run *run)
{
    const char **texts = start_alloc(run, START_ITEMS * sizeof *texts);
    for (int i = 0; i < START_ITEMS; i++) {
        texts[i] = start_text(run);
    }
    return texts;
}

void fill_souk_json_request(struct start_run *run, struct souk_json_request *out)
{
    out->method = start_copy(run, "CommitHold");
    out->json =
        start_copy(run, "{\"holdId\": \"17\", \"lines\": [{\"skuId\": \"MUG\"}]}");
    out->request_id = start_chosen(run) ? start_text(run) : NULL;
}

void fill_souk_money(struct start_run *run, struct souk_money *out)
{
    if (start_chosen(run)) {
        *out = (struct souk_money){.currency = "EUR", .units = 9};
    }
}

void start_done(struct start_run *run, const void *reply, const struct souk_error *error)
{
    EXPECT(reply == NULL);
    EXPECT_EQ(error->code, SOUK_NOT_FOUND);
    memcpy(run->request_id, error->request_id, sizeof run->request_id);
    run->done_count++;
}

/* Overwriting makes a late read visible in builds without AddressSanitizer too. */
static void start_free_input(struct start_run *run)
{
    for (unsigned i = 0; i < run->block_count; i++) {
        explicit_bzero(run->blocks[i].data, run->blocks[i].size);
        free(run->blocks[i].data);
    }
}

/* Runs the call to its end, and returns the world with the attempts that it received. */
static struct fake_world *start_play(start_case *call, struct start_run *run,
                                     enum start_scenario scenario)
{
    struct fake_world *world = fake_world_new(START_ADDRESSES);
    if (scenario != START_SENT_ONCE) {
        world->script[world->script_count++] = STATUS_UNREACHABLE;
        world->script[world->script_count++] = STATUS_OUTCOME_UNKNOWN;
    }
    world->script[world->script_count++] = STATUS_NOT_FOUND;
    rng_init(&run->rng, run->seed);
    run->client = fake_client(world, 1);
    run->options = start_alloc(run, sizeof *run->options);
    run->options->attempts_max = FAKE_ATTEMPTS_MAX;
    for (int i = 0; scenario == START_THROTTLED && i < START_ADDRESSES; i++) {
        run->client->balance.addresses[i].limit_until_us = world->now.monotonic_us + 1;
    }
    call(run);
    EXPECT_EQ(world->attempt_count, scenario == START_THROTTLED ? 0 : 1);
    start_free_input(run);
    fake_world_run(world);
    EXPECT_EQ(world->attempt_count, world->script_count);
    EXPECT_EQ(run->done_count, 1);
    souk_client_close(run->client);
    return world;
}

static void start_compare(start_case *call, unsigned seed, enum start_scenario scenario)
{
    struct start_run reference = {.seed = seed};
    struct start_run run = {.seed = seed};
    struct fake_world *once = start_play(call, &reference, START_SENT_ONCE);
    struct fake_world *world = start_play(call, &run, scenario);
    struct slice wanted = once->attempts[0].request;
    /* The first two blocks are the options and the request struct. */
    if (seed == 0 && reference.block_count > 2) {
        EXPECT(memmem(wanted.data, wanted.size, START_TEXT_PREFIX,
                      strlen(START_TEXT_PREFIX)) != NULL);
    }
    for (unsigned i = 0; i < world->attempt_count; i++) {
        if (!slice_equal(world->attempts[i].request, wanted)) {
            test_fail(__FILE__, __LINE__, "seed %u: attempt %u sent different bytes",
                      seed, i + 1);
        }
    }
    EXPECT_STRING(run.request_id, reference.request_id);
    fake_world_free(once);
    fake_world_free(world);
}

void start_check(start_case *call)
{
    for (unsigned seed = 0; seed < START_SEEDS; seed++) {
        start_compare(call, seed, START_RETRIED);
        start_compare(call, seed, START_THROTTLED);
    }
}
