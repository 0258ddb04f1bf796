/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/catalogue.h"

/* SKUs that are examined at feature level 1, the same on any number of shards. */
enum {
    CATALOGUE_EMPTY_ANSWER_MAX = 200000,
    CATALOGUE_SHORT_ANSWER_MAX = 10000,
    CATALOGUE_PAGE_MAX = 2000, /* some 300 us of a loop */
};

static void catalogue_next_shard(struct stage_catalogue *self)
{
    self->cursor = (struct catalogue_cursor){.shard = self->cursor.shard + 1};
}

bool catalogue_advance(struct stage_catalogue *catalogue, const struct stage_env *env)
{
    unsigned shards = shard_map_count(env->plan->map, SHARD_MAP_SKU);
    while (catalogue->cursor.shard < shards &&
           stage_shard_failed(env, SHARD_MAP_SKU, catalogue->cursor.shard)) {
        catalogue_next_shard(catalogue);
    }
    catalogue->unfinished = catalogue->cursor.shard < shards;
    return catalogue->unfinished && (catalogue->examined_max == 0 ||
                                     catalogue->examined < catalogue->examined_max);
}

static enum status catalogue_start(void *stage, struct stage_env *env)
{
    struct stage_catalogue *self = stage;
    self->page.count = 0;
    TRY(stage_round_open(env, 1));
    struct recommend_ask *ask =
        stage_ask(env, RECOMMEND_CATALOGUE, SHARD_MAP_SKU, self->cursor.shard);
    if (stage_pushes_down(env->plan)) {
        const struct eligibility_query slice = {.from = self->cursor.from,
                                                .limit = RECOMMEND_CATALOGUE_PAGE};
        ask->scans = self->cursor.scans;
        return pushdown_ask(self->pushdown, env, ask, slice);
    }
    if (self->examined_max == 0) {
        self->examined_max = self->selection->list.count > 0 ? CATALOGUE_SHORT_ANSWER_MAX
                                                             : CATALOGUE_EMPTY_ANSWER_MAX;
    }
    ask->page_token = self->cursor.token;
    ask->look_max = stage_min(self->examined_max - self->examined, CATALOGUE_PAGE_MAX);
    return STATUS_OK;
}

static enum status catalogue_reply(void *stage, struct stage_env *env,
                                   const struct recommend_ask *ask,
                                   const struct recommend_reply *reply,
                                   struct coverage_range *effect)
{
    struct stage_catalogue *self = stage;
    const struct eligibility_slice *slice = reply->eligible;
    (void)ask;
    (void)effect;
    if (reply->status != STATUS_OK) {
        catalogue_next_shard(self);
        return STATUS_OK;
    }
    uint32_t count = slice != NULL ? slice->count : reply->sku_count;
    uint64_t *hashes = arena_alloc(env->arena, count * sizeof *hashes);
    TRY(stage_allocated(hashes));
    self->page.hashes = hashes;
    for (uint32_t i = 0; i < count; i++) {
        if (slice != NULL) {
            hashes[self->page.count++] = slice->hashes[i];
        } else if (reply->skus[i].state == SKU_STATE_ACTIVE) {
            hashes[self->page.count++] =
                hash64(reply->skus[i].sku_id, env->plan->map->hash_seed);
        }
    }
    self->examined += reply->looked;
    self->cursor.token = reply->next_page_token;
    self->cursor.from = slice != NULL ? slice->next : 0;
    self->cursor.scans = count < RECOMMEND_CATALOGUE_PAGE;
    if (slice != NULL ? !slice->more : reply->next_page_token.size == 0) {
        catalogue_next_shard(self);
    }
    return STATUS_OK;
}

const struct stage_ops stage_catalogue_ops = {.start = catalogue_start,
                                              .reply = catalogue_reply};
