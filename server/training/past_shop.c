/* SPDX-License-Identifier: Apache-2.0 */
#include "server/training/past_shop.h"

#include <stdlib.h>

#include "server/pipeline/flow.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/replica/customer_indexes.h"

enum {
    ADVANCE_EVENTS = 20000,
    REQUEST_BYTES_MAX = 64 << 20,
    SHARD_ID = 1,
};

struct past_shop {
    const struct sample *sample;
    struct shard_map map;
    struct recommend_plan plan;
    struct forest no_trees; /* with which the pipeline computes features */
    struct ranker ranker;

    uint16_t *told; /* events, per actor */
    bool *listed;   /* per slot of the sample's SKUs */
    struct replay replay;
    struct customer_indexes indexes;
    struct content_indexes content;
    struct recommend_tables tables;
    uint64_t version;

    /* One request. */
    struct arena arena;
    struct session_cut cut;
    uint64_t clicks[RECOMMEND_CLICKS_READ_MAX];
    uint64_t targets[CUSTOMER_EVIDENCE_EVENTS_MAX];
    struct customer_action actions[CUSTOMER_EVIDENCE_EVENTS_MAX];
    struct customer_context context;
    struct customer_actions history;
    struct recommend_flow flow;
};

static void shop_plan(struct past_shop *shop, const struct recommend_plan *plan)
{
    struct problem problem;
    shard_map_init(&shop->map, 1, 0);
    shop->map.virtual_buckets = plan->bucket_count;
    for (enum shard_map_table table = SHARD_MAP_SKU; table < SHARD_MAP_TABLES; table++) {
        const struct shard_range all = {.shard_id = table};
        enum status status = shard_map_set(&shop->map, table, &all, 1, &problem);
        ASSERT(status == STATUS_OK);
    }
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        shop->ranker.forests[task] = &shop->no_trees;
    }
    shop->plan = *plan;
    shop->plan.map = &shop->map;
    shop->plan.ranker = &shop->ranker;
    shop->plan.feature_level =
        plan->feature_level > FEATURE_LEVEL_3 ? plan->feature_level : FEATURE_LEVEL_3;
    shop->plan.count = DATASET_TOP;
    shop->plan.has_actor = true;
    shop->plan.soft_us = shop->plan.grace_us = UINT32_MAX; /* no time passes */
}

struct past_shop *past_shop_new(const struct sample *sample,
                                const struct session_rules *rules,
                                const struct settings *settings,
                                const struct recommend_plan *plan)
{
    struct past_shop *shop = memory_zalloc(sizeof *shop);
    shop->sample = sample;
    shop_plan(shop, plan);
    shop->told = memory_zalloc((sample->actor_count + 1) * sizeof *shop->told);
    shop->listed = memory_zalloc((sample->skus.capacity + 1) * sizeof *shop->listed);
    shop->replay.sink = customer_indexes_init(&shop->indexes, settings);
    shop->replay.rules = *rules;
    shop->content.attributes = content_new();
    shop->content.words = content_new_beside(shop->content.attributes);
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        shop->tables.degrees[kind] = degree_table_new();
    }
    shop->tables.trending = trending_new();
    shop->tables.lists =
        list_cache_new((uint64_t)settings->walk_kept_max_bytes, NULL, NULL);
    arena_init(&shop->arena, NULL, 0, REQUEST_BYTES_MAX);
    return shop;
}

void past_shop_free(struct past_shop *shop)
{
    arena_close(&shop->arena);
    session_cut_close(&shop->cut);
    list_cache_free(shop->tables.lists);
    trending_free(shop->tables.trending);
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        degree_table_free(shop->tables.degrees[kind]);
    }
    content_free(shop->content.words);
    content_free(shop->content.attributes);
    customer_indexes_close(&shop->indexes);
    replay_close(&shop->replay);
    shard_map_close(&shop->map);
    free(shop->told);
    free(shop->listed);
    free(shop);
}

/* --- Moving on in time ----------------------------------------------------------------- */

static void shop_count(struct past_shop *shop)
{
    shop->version++;
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        struct degree_delta delta;
        if (kind == RECOMMEND_DEGREES_TOKENS &&
            content_degrees_changed(shop->content.attributes)) {
            content_take_degrees(shop->content.attributes, shop->version, &delta);
        } else if (!customer_indexes_take_degrees(&shop->indexes, kind, shop->version,
                                                  &delta)) {
            continue;
        }
        enum status status =
            degree_table_apply(shop->tables.degrees[kind], SHARD_ID, &delta);
        ASSERT(status == STATUS_OK);
        degree_delta_close(&delta);
    }
}

/* A SKU joins the catalogue with its first event. Otherwise a SKU without evidence would be one that
 * is sure to be chosen later. */
static void shop_list(struct past_shop *shop, const struct session_event *event)
{
    bool *listed = &shop->listed[sample_sku(shop->sample, event->sku_hash) -
                                 (const struct sample_sku *)shop->sample->skus.slots];
    struct recommend_tokens attributes, words;
    if (*listed) {
        return;
    }
    *listed = true;
    recommend_tokens_split(sample_sku(shop->sample, event->sku_hash)->tokens, &attributes,
                           &words);
    content_put(shop->content.attributes, event->sku_hash, attributes.tokens,
                attributes.token_count);
    if (words.token_count > 0) {
        content_put(shop->content.words, event->sku_hash, words.tokens,
                    words.token_count);
        content_date(shop->content.words, event->sku_hash, event->occurred_ms);
    }
}

bool past_shop_advance(struct past_shop *shop, int64_t before_ms, size_t *actor)
{
    content_set_index(shop->content.attributes, shop->version + 1);
    for (uint32_t work = 0; *actor < shop->sample->actor_count && work < ADVANCE_EVENTS;
         ++*actor) {
        const struct replay_actor *one = &shop->sample->actors[*actor];
        uint16_t told = shop->told[*actor], count = told;
        for (; count < one->event_count && one->events[count].occurred_ms < before_ms;
             count++) {
            shop_list(shop, &one->events[count]);
        }
        if (count > told) {
            replay_advance(&shop->replay, one, told, count);
            shop->told[*actor] = count;
            work += count;
        }
    }
    shop_count(shop);
    return *actor == shop->sample->actor_count;
}

/* --- One request ----------------------------------------------------------------------- */

/* Lists what the actor chose: the next click, or the rest of the session. */
static struct hash_list request_targets(struct past_shop *shop,
                                        const struct occasion *occasion,
                                        const struct replay_actor *actor)
{
    struct session_cut *cut = &shop->cut;
    uint32_t at = 0, count = 0;
    session_cut_make(cut, actor->id, actor->events, actor->event_count,
                     &shop->replay.rules);
    while (cut->clicks[at].event != occasion->event) {
        at++;
    }
    const struct session_part *session = &cut->sessions[cut->clicks[at].session];
    uint32_t end = occasion->task == RANKER_SESSION
                       ? at + 1
                       : session->click_first + session->click_count;
    for (; at < end; at++) {
        shop->targets[count++] = actor->events[cut->clicks[at].event].sku_hash;
    }
    shop->context =
        (struct customer_context){.known = true, .session_hash = session->session_hash};
    return hash_list_sort(shop->targets, count);
}

/* What the actor's shard would have replied. */
static void request_context(struct past_shop *shop, const struct occasion *occasion,
                            const struct replay_actor *actor)
{
    struct session_cut *cut = &shop->cut;
    uint32_t known = occasion->event;
    while (known > 0 && actor->events[known - 1].occurred_ms == occasion->at_ms) {
        known--;
    }
    session_cut_make(cut, actor->id, actor->events, known, &shop->replay.rules);
    shop->history = (struct customer_actions){
        .actions = shop->actions,
        .action_count = session_cut_actions(cut, actor->events, known, shop->actions)};
    shop->context.clicks = shop->clicks;
    for (uint32_t s = 0; s < cut->session_count; s++) {
        const struct session_part *session = &cut->sessions[s];
        uint32_t end = session->click_first + session->click_count;
        if (session->session_hash != shop->context.session_hash) {
            continue;
        }
        for (uint32_t i =
                 end - stage_min(session->click_count, RECOMMEND_CLICKS_READ_MAX);
             i < end; i++) {
            shop->clicks[shop->context.click_count++] =
                actor->events[cut->clicks[i].event].sku_hash;
        }
    }
}

static enum status reply_tokens(struct past_shop *shop, const struct recommend_ask *ask,
                                struct recommend_reply *reply)
{
    struct recommend_tokens *tokens;
    TRY(STAGE_NEW(&shop->flow.env, tokens, ask->sku_hash_count));
    for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
        tokens[i] = sample_sku(shop->sample, ask->sku_hashes[i])->tokens;
    }
    reply->tokens = tokens;
    reply->tokens_count = ask->sku_hash_count;
    return STATUS_OK;
}

static enum status reply_search(struct past_shop *shop, const struct recommend_ask *ask,
                                struct recommend_reply *reply)
{
    struct recommend_customer_found *customers;
    struct recommend_sku_found *skus;
    struct list_origin origin = {.shard_id = ask->table, .applied_index = shop->version};
    reply->applied_index = shop->version;
    if (ask->table == SHARD_MAP_CUSTOMER) {
        TRY(STAGE_NEW_ZEROED(&shop->flow.env, customers, 1));
        reply->customer = customers;
        origin.histories = shop->indexes.histories;
        customers->sources = LIST_CHECK_BIT;
        TRY(list_check_serve(&origin, &ask->customer_search->check, &shop->arena,
                             &customers->reports));
        return customer_indexes_search(&shop->indexes, ask->customer_search, UINT64_MAX,
                                       shop->version, &shop->arena, customers);
    }
    TRY(STAGE_NEW_ZEROED(&shop->flow.env, skus, 1));
    reply->sku = skus;
    origin.content = shop->content.attributes;
    skus->sources = LIST_CHECK_BIT;
    TRY(list_check_serve(&origin, &ask->sku_search->check, &shop->arena, &skus->reports));
    return recommend_search_tokens(&shop->content,
                                   shop->tables.degrees[RECOMMEND_DEGREES_TOKENS],
                                   ask->sku_search, NULL, &shop->arena, skus);
}

/* Runs the pipeline until it has ranked the first tier. */
static enum status request_run(struct past_shop *shop, const struct occasion *occasion)
{
    const struct moment now = {.wall_ms = occasion->at_ms};
    struct recommend_flow *flow = &shop->flow;
    const struct recommend_ask *ask;
    recommend_flow_start(flow, &shop->plan, &shop->tables, &shop->arena, now);
    while (flow->candidates.sources.pool == NULL && flow->tier.end <= 1 &&
           (ask = recommend_flow_next(flow)) != NULL) {
        struct recommend_reply reply = {.context = &shop->context,
                                        .actions = &shop->history};
        if (ask->kind == RECOMMEND_TOKENS) {
            TRY(reply_tokens(shop, ask, &reply));
        } else if (ask->kind == RECOMMEND_SEARCH) {
            TRY(reply_search(shop, ask, &reply));
        } else if (ask->kind != RECOMMEND_CONTEXT) {
            break;
        }
        recommend_flow_answer(flow, ask, &reply, now);
    }
    return flow->status;
}

static enum status request_popularity(struct past_shop *shop, struct hash_list targets,
                                      struct past_request *out)
{
    const struct hash_list excluded = shop->flow.exclusions.skus;
    const struct trending_query query =
        sources_trending_query(&shop->flow.env, false, true);
    const struct recommend_rank_options options = {.count = DATASET_TOP,
                                                   .excluded = excluded.hashes,
                                                   .excluded_count = excluded.count,
                                                   .excluded_sorted = true};
    struct recommend_ranked popular;
    bool chosen[DATASET_TOP];
    TRY(trending_rank(shop->tables.trending, &query, &options, &shop->arena, &popular));
    for (uint32_t i = 0; i < popular.item_count; i++) {
        chosen[i] = hash_list_has_sorted(targets, popular.items[i].sku_hash);
    }
    out->popular = popular;
    out->popularity = list_quality_of(chosen, popular.item_count, out->targets);
    return STATUS_OK;
}

enum status past_shop_ask(struct past_shop *shop, const struct occasion *occasion,
                          struct past_request *out)
{
    const struct replay_actor *actor = &shop->sample->actors[occasion->actor];
    const struct hash_list targets = request_targets(shop, occasion, actor);
    request_context(shop, occasion, actor);
    shop->plan.actor = actor->id;
    shop->plan.placement = placement_at(
        occasion->task == RANKER_SESSION ? PLACEMENT_SESSION : PLACEMENT_FOR_YOU);
    shop->plan.exclude_purchased = occasion->task == RANKER_DISCOVERY;
    arena_reset(&shop->arena);
    TRY(request_run(shop, occasion));
    const struct rerank_pool *pool = shop->flow.candidates.sources.pool;
    *out = (struct past_request){.items = pool != NULL ? pool->hashes : NULL,
                                 .rows = pool != NULL ? pool->rows
                                                      : (struct feature_rows){0}};
    for (uint32_t i = 0; i < targets.count; i++) {
        out->targets +=
            !hash_list_has_sorted(shop->flow.exclusions.skus, targets.hashes[i]);
    }
    for (uint32_t row = 0; pool != NULL && row < pool->rows.count; row++) {
        out->chosen[row] = hash_list_has_sorted(targets, pool->hashes[row]);
        out->hits += out->chosen[row];
    }
    return occasion->held_out ? request_popularity(shop, targets, out) : STATUS_OK;
}
