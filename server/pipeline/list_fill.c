/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/list_fill.h"

#include "shard/recommend/best.h"
#include "shard/recommend/walk_list.h"

enum {
    /* History items that the walks of a round read, about. It bounds the time on a shard's loop and
     * the size of the replies. */
    FILL_READS_MAX = 200000,
};

static bool slot_walks(const struct list_slot *slot)
{
    return list_table(slot->wanted) == SHARD_MAP_CUSTOMER;
}

static bool slot_is_directed(const struct list_slot *slot)
{
    return slot->wanted->key.source == RECOMMEND_SOURCE_WALK_THEN;
}

void list_fill_offer(struct list_fill *fill, struct list_slot *slot,
                     const struct stage_search *search, const struct stage_env *env)
{
    if (!slot_walks(slot)) {
        if (fill->token_count < FILL_TOKEN_SEARCHES_MAX) {
            fill->tokens[fill->token_count++].slot = fill->slots[fill->slot_count++] =
                slot;
        }
        return;
    }
    if (fill->walk_count == FILL_WALKS_MAX || fill->reads >= FILL_READS_MAX) {
        return;
    }
    const int64_t degree = slot->wanted->degree;
    const uint32_t customers = fill->private_sample > 0 && degree > fill->private_sample
                                   ? fill->private_sample
                                   : list_walk_customers(env->plan, degree);
    if (fill->walk_count == 0 || customers == fill->customers) {
        fill->slots[fill->slot_count++] = slot;
        fill->walk_count++;
        fill->customers = customers;
        fill->reads += (double)(degree < customers ? degree : customers) *
                       search->seeds->history_length;
    }
}

/* --- Requests -------------------------------------------------------------------------- */

static enum status fill_walk_query(const struct list_fill *fill,
                                   const struct stage_env *env,
                                   enum recommend_source source, struct walk_query *query)
{
    uint64_t *seeds = NULL;
    TRY(STAGE_NEW(env, seeds, FILL_WALKS_MAX));
    query->seeds = seeds;
    query->seed_count = 0;
    query->customers = fill->customers;
    query->exclude_customer &=
        fill->private_sample > 0; /* a cached list serves everybody */
    for (uint32_t i = 0; i < fill->slot_count; i++) {
        if (fill->slots[i]->wanted->key.source == source) {
            seeds[query->seed_count++] = fill->slots[i]->wanted->key.seed;
        }
    }
    return STATUS_OK;
}

static enum status fill_ask_walks(const struct list_fill *fill,
                                  const struct stage_search *search,
                                  struct stage_env *env)
{
    struct recommend_customer_search query = {.sources = SOURCES_BY_WALKS,
                                              .by_product = env->plan->by_product,
                                              .walk = search->customer.walk,
                                              .walk_then = search->customer.walk_then};
    TRY(fill_walk_query(fill, env, RECOMMEND_SOURCE_WALK, &query.walk));
    TRY(fill_walk_query(fill, env, RECOMMEND_SOURCE_WALK_THEN, &query.walk_then));
    TRY(search_ask_customers(&query, env));
    for (uint32_t i = 0; i < env->round.count; i++) {
        env->round.asks[i].fills_walks = true;
    }
    return STATUS_OK;
}

enum status list_fill_ask(struct list_fill *fill, const struct stage_search *search,
                          struct stage_env *env)
{
    const struct shard_map *map = env->plan->map;
    for (uint32_t i = 0; i < fill->slot_count; i++) {
        struct list_slot *slot = fill->slots[i];
        const unsigned shards = shard_map_count(map, list_table(slot->wanted));
        slot->list = (struct neighbour_list){
            .as_of_us = env->plan->lists.as_of_us,
            .degree = slot->wanted->degree,
            .indexes = arena_zalloc(fill->scratch, shards * sizeof(uint64_t)),
            .shard_count = shards};
        TRY(stage_allocated(slot->list.indexes));
    }
    TRY(stage_round_open(env,
                         shard_map_count(map, SHARD_MAP_CUSTOMER) +
                             fill->token_count * shard_map_count(map, SHARD_MAP_SKU)));
    TRY(fill->walk_count > 0 ? fill_ask_walks(fill, search, env) : STATUS_OK);
    for (uint32_t i = 0; i < fill->token_count; i++) {
        struct token_fill *each = &fill->tokens[i];
        struct recommend_sku_search query = {.sources =
                                                 1U << each->slot->wanted->key.source};
        struct content_query *own =
            query.sources == SOURCE_BIT(WORDS) ? &query.words : &query.content;
        list_token_query(each->slot->wanted, &search->sku, env, own);
        TRY(search_ask_skus(&query, env));
        each->asks_end = env->round.count;
        each->length = own->count;
        each->by_product = own->by_product;
        each->best = arena_alloc(fill->scratch, own->count * sizeof *each->best);
        TRY(stage_allocated(each->best));
    }
    return STATUS_OK;
}

/* --- Replies --------------------------------------------------------------------------- */

static enum status fill_copy_votes(struct list_fill *fill,
                                   const struct recommend_customer_found *found)
{
    const struct walk_votes *next[] = {found->walk.seeds, found->walk_then.seeds};
    struct walk_partial *copy = arena_alloc(fill->scratch, sizeof *copy);
    TRY(stage_allocated(copy));
    *copy = (struct walk_partial){.buckets = found->walk.buckets,
                                  .seed_count = fill->slot_count};
    for (uint32_t i = 0; i < fill->slot_count; i++) {
        if (slot_walks(fill->slots[i])) {
            const struct walk_votes *votes = next[slot_is_directed(fill->slots[i])]++;
            copy->seeds[i] =
                (struct walk_votes){arena_copy(fill->scratch, votes->votes,
                                               votes->count * sizeof *votes->votes),
                                    votes->count};
            TRY(stage_allocated(copy->seeds[i].votes));
        }
    }
    fill->buckets |= copy->buckets;
    fill->partials[fill->partial_count++] = copy;
    return STATUS_OK;
}

static enum status fill_take_walks(struct list_fill *fill,
                                   const struct recommend_ask *ask,
                                   const struct recommend_reply *reply)
{
    const struct recommend_customer_found *found = reply->customer;
    if (found == NULL ||
        search_customer_usable(found, ask->customer_search) != SOURCES_BY_WALKS ||
        (ask->customer_search->walk.buckets & ~found->walk.buckets) != 0) {
        return STATUS_INVALID;
    }
    for (uint32_t i = 0; i < fill->slot_count; i++) {
        if (slot_walks(fill->slots[i])) {
            fill->slots[i]->list.indexes[ask->shard] = reply->applied_index;
        }
    }
    fill->walk_replies++;
    /* A sum comes once for each of its shards. */
    return (found->walk.buckets & fill->buckets) == 0 ? fill_copy_votes(fill, found)
                                                      : STATUS_OK;
}

enum status list_fill_reply(struct list_fill *fill, const struct recommend_ask *ask,
                            const struct recommend_reply *reply)
{
    if (ask->fills_walks) {
        return fill_take_walks(fill, ask, reply);
    }
    if (reply->sku == NULL || search_sku_usable(reply->sku, ask->sku_search) == 0) {
        return STATUS_INVALID;
    }
    const struct recommend_partial *found = ask->sku_search->sources == SOURCE_BIT(WORDS)
                                                ? &reply->sku->words
                                                : &reply->sku->content;
    struct token_fill *each = fill->tokens;
    while (ask->slot >= each->asks_end) {
        each++;
    }
    for (uint32_t i = 0; reply->sku != each->last && i < found->item_count; i++) {
        const struct best_item item = {(double)found->parts[i], found->items[i],
                                       found->evidence[i]};
        if (found->parts[i] < 0 || found->parts[i] > UINT32_MAX) {
            return STATUS_INVALID;
        }
        each->best_count =
            (each->by_product && each->replies > 0 ? best_add_distinct : best_add)(
                each->best, each->best_count, each->length, &item);
    }
    each->last = reply->sku;
    each->slot->list.indexes[ask->shard] = reply->applied_index;
    each->replies++;
    return STATUS_OK;
}

static enum status fill_finish_tokens(struct token_fill *each, struct arena *arena)
{
    struct neighbour_list *list = &each->slot->list;
    struct walk_vote *votes = arena_alloc(arena, each->best_count * sizeof *votes);
    TRY(stage_allocated(votes));
    best_sort(each->best, each->best_count);
    for (uint32_t i = 0; i < each->best_count; i++) {
        const struct best_item *item = &each->best[i];
        votes[i] = (struct walk_vote){item->sku_hash, (int64_t)item->score, item->row};
    }
    list->votes = (struct walk_votes){votes, each->best_count};
    list->truncated = each->best_count == each->length;
    each->slot->complete = each->replies == list->shard_count;
    return STATUS_OK;
}

enum status list_fill_finish(struct list_fill *fill, const struct stage_env *env)
{
    struct walk_partial sum;
    TRY(walk_merge(fill->partials, fill->partial_count, fill->scratch, &sum));
    for (uint32_t i = 0; i < fill->slot_count; i++) {
        struct list_slot *slot = fill->slots[i];
        if (slot_walks(slot)) {
            TRY(walk_list_cut(&sum.seeds[i],
                              env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS],
                              env->plan->walk.power_hundredths, slot_is_directed(slot),
                              fill->scratch, &slot->list.votes));
            slot->list.truncated = slot->list.votes.count < sum.seeds[i].count;
            slot->complete = fill->walk_replies == slot->list.shard_count;
        }
    }
    for (uint32_t i = 0; i < fill->token_count; i++) {
        TRY(fill_finish_tokens(&fill->tokens[i], fill->scratch));
    }
    return STATUS_OK;
}
