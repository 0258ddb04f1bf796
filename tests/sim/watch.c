/* SPDX-License-Identifier: Apache-2.0 */
/* A watch of the simulated world: it reads the feed of every SKU shard, wherever led. */
#include "shard/base/assert.h"
#include "tests/sim/judge.h"
#include "tests/sim/streamer.h"
#include "tests/sim/world.h"

/* A shard's feed also has its share of its ancestors' movements. */
static void watch_tell(struct sim_watch *watch, enum history_feed_kind kind,
                       const struct sim_watch_shard *shard,
                       const struct ledger_position *at)
{
    judge_feed(&watch->world->history,
               &(struct history_feed){.kind = kind,
                                      .shard = shard->next.shard_id,
                                      .index = at->index,
                                      .sub = at->sub});
}

void watch_init(struct sim_watch *watch, struct sim_world *world)
{
    memset(watch, 0, sizeof *watch);
    watch->world = world;
    sim_stream_init(&watch->rng, world->options.seed, SIM_STREAM_STREAMER + SIM_SOURCES);
}

static void watch_ask(struct sim_watch *watch, unsigned place)
{
    struct sim_watch_shard *shard = &watch->shards[place];
    const struct sim_request request = {.kind = SIM_REQUEST_READ,
                                        .operation = SIM_FEED,
                                        .token = shard->next.index,
                                        .location = shard->next.sub};
    streamer_send(watch->world, SIM_SOURCES, &watch->world->shards[place], shard->guess,
                  &shard->ask, &request, slice_of(NULL, 0));
}

/* From the first entry on, whatever was there before; in a child, from where it left the parent. */
static void watch_begin(struct sim_watch *watch, unsigned place)
{
    const struct sim_shard *known = &watch->world->shards[place];
    struct sim_watch_shard *shard = &watch->shards[place];
    shard->next = (struct ledger_position){.index = 1};
    if (known->parent_id != 0) {
        struct sim_watch_shard *parent =
            &watch->shards[world_shard(watch->world, known->parent_id)];
        parent->ask.attempt = 0;
        shard->next = parent->next;
    }
    shard->next.shard_id = known->shard_id;
    watch_tell(watch, HISTORY_FEED_FROM, shard, &shard->next);
}

static bool watch_sources_done(const struct sim_world *world)
{
    for (unsigned i = 0; i < SIM_SOURCES; i++) {
        if (world->sources[i].state != SIM_SOURCE_DONE) {
            return false;
        }
    }
    return true;
}

static void watch_read(struct sim_watch *watch, unsigned place,
                       const struct sim_packet *packet)
{
    const struct inventory_answer *answer = &packet->call->answer.inventory;
    struct sim_watch_shard *shard = &watch->shards[place];
    bool more = answer->next.index != 0;
    for (uint32_t i = 0; i < answer->movement_count; i++) {
        watch_tell(watch, HISTORY_FEED_SEEN, shard, &answer->movements[i].position);
        watch->seen++;
    }
    watch->world->counts.operations[SIM_FEED]++;
    shard->next.index = more ? answer->next.index : packet->result.stamp.log_index + 1;
    shard->next.sub = more ? answer->next.sub : 0;
    shard->at_end = !more && watch_sources_done(watch->world);
    if (packet->result.status == STATUS_OK) {
        watch_tell(watch, HISTORY_FEED_UPTO, shard, &shard->next);
    } else if (watch->world->variant.ledger_retention_ms > 0) {
        watch_tell(watch, HISTORY_FEED_FROM, shard, &shard->next);
    } else {
        world_violation(watch->world, "feed",
                        "shard %llu has deleted movements without retention",
                        (unsigned long long)shard->next.shard_id);
    }
    if (more) {
        watch_ask(watch, place);
    }
}

void watch_take(struct sim_watch *watch, const struct sim_packet *packet)
{
    for (unsigned place = 0; place < watch->world->directory; place++) {
        struct sim_watch_shard *shard = &watch->shards[place];
        if (shard->ask.attempt != packet->attempt) {
            continue;
        }
        shard->ask.attempt = 0;
        if (packet->result.decided && packet->call != NULL &&
            packet->result.status != STATUS_NOT_FOUND) {
            watch_read(watch, place, packet);
        } else {
            streamer_guess(&watch->world->shards[place], &shard->guess, &packet->result);
        }
        return;
    }
}

bool watch_done(const struct sim_watch *watch)
{
    for (unsigned place = 0; place < watch->world->directory; place++) {
        const struct sim_shard *known = &watch->world->shards[place];
        if (known->serves && known->kind == REPLICA_SKU && !watch->shards[place].at_end) {
            return false;
        }
    }
    return true;
}

void watch_tick(struct sim_watch *watch)
{
    const struct sim_world *world = watch->world;
    bool busy = world->phase == SIM_PHASE_FAULTS || world->phase == SIM_PHASE_HEALING;
    for (unsigned place = 0; busy && place < world->directory; place++) {
        const struct sim_shard *known = &world->shards[place];
        if (known->kind == REPLICA_SKU && watch->shards[place].next.shard_id == 0) {
            watch_begin(watch, place);
        }
    }
    for (unsigned place = 0; busy && place < world->directory; place++) {
        const struct sim_shard *known = &world->shards[place];
        struct sim_watch_shard *shard = &watch->shards[place];
        if (known->kind != REPLICA_SKU || !known->serves) {
            continue;
        }
        if (shard->ask.attempt != 0 && shard->ask.until_us <= world->now_us) {
            streamer_guess(known, &shard->guess, NULL);
            shard->ask.attempt = 0;
        }
        if (shard->ask.attempt == 0 && !shard->at_end && sim_percent(&watch->rng, 30)) {
            watch_ask(watch, place);
        }
    }
}
