/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/hold/order_newest.h"

#include <stdlib.h>

#include "server/service/call/service_private.h"

enum {
    NEWEST_KEY_NUMBERS = 3,
    NEWEST_PAGE_BYTES = 5 << 18,
    NEWEST_SLICE_ORDERS = 128, /* asked of one shard in one round */
};

struct newest {
    struct edge_list *list;
    struct pager pager;
    struct scatter scatter;
    struct edge_page *shards; /* each one's stamp and place */
    unsigned shard_count;
    uint32_t page_size;
    struct inventory_hold after; /* only the key, from the page token */
    /* Each round copies the orders and the shards' tokens from one arena to the other. */
    struct arena *arenas[2];
    unsigned round;
    struct inventory_hold *orders;
    uint32_t count;
    bool more; /* an order that is older than these was left out */
};

static int newest_compare(const void *left, const void *right)
{
    const struct inventory_hold *a = left, *b = right;
    if (a->create_ms != b->create_ms) {
        return a->create_ms > b->create_ms ? -1 : 1;
    }
    if (a->hold_id.anchor != b->hold_id.anchor) {
        return a->hold_id.anchor > b->hold_id.anchor ? -1 : 1;
    }
    return (a->hold_id.unique < b->hold_id.unique) -
           (a->hold_id.unique > b->hold_id.unique);
}

static bool newest_may_enter(const struct newest *newest,
                             const struct inventory_hold *order)
{
    return (!newest->pager.resumed || newest_compare(order, &newest->after) > 0) &&
           (!newest->more ||
            newest_compare(order, &newest->orders[newest->count - 1]) < 0);
}

/* Keeps a page of the candidates. An order that has ended during the search is among them twice. */
static void newest_keep(struct newest *newest, struct inventory_hold *candidates,
                        size_t count, struct arena *arena)
{
    qsort(candidates, count, sizeof *candidates, newest_compare);
    newest->orders = arena_alloc(arena, newest->page_size * sizeof *candidates);
    newest->count = 0;
    const size_t bytes_before = arena->used_bytes;
    for (size_t i = 0; i < count; i++) {
        struct inventory_hold_event copy;
        if (i > 0 && newest_compare(&candidates[i - 1], &candidates[i]) == 0) {
            continue;
        }
        if (newest->count == newest->page_size ||
            arena->used_bytes - bytes_before > NEWEST_PAGE_BYTES) {
            newest->more = true;
            return;
        }
        hold_event_copy(&(struct inventory_hold_event){.hold = candidates[i]}, arena,
                        &copy);
        newest->orders[newest->count++] = copy.hold;
    }
}

static void newest_amend(const struct edge_list *list, struct reply *reply,
                         void *response)
{
    const struct pager *pager = list->first->decoded;
    reply->failed |= pager->reply.failed;
    if (pager->next_token != NULL) {
        edge_response_set(response, "next_page_token", pager->next_token, 1);
    }
}

/* Hands the page to the list, as if its first shard had returned all of it. */
static void newest_finish(struct newest *newest)
{
    struct edge_list *list = newest->list;
    if (newest->more) {
        const struct inventory_hold *last = &newest->orders[newest->count - 1];
        const uint64_t key[] = {(uint64_t)last->create_ms, last->hold_id.anchor,
                                last->hold_id.unique};
        pager_continue_numbers(&newest->pager, key, NEWEST_KEY_NUMBERS);
    }
    for (unsigned i = 1; i < newest->shard_count; i++) {
        newest->shards[i - 1].next = &newest->shards[i];
    }
    list->first = newest->shards;
    list->first->answer.inventory.holds = newest->orders;
    list->first->count = list->item_count = newest->count;
    list->first->decoded = &newest->pager;
    list->page_count = newest->shard_count;
    list->walk = (struct list_walk){.arena = list->edge.arena, .done = true};
    list->listing.amend = newest_amend;
    (list->listing.finish != NULL ? list->listing.finish : edge_list_reply)(list);
}

static void newest_ask(struct newest *newest);

static void newest_merge(void *user)
{
    struct newest *newest = user;
    struct arena *arena = newest->arenas[++newest->round % 2];
    struct buffer candidates = {0};
    arena_reset(arena);
    for (uint32_t i = 0; i < newest->count; i++) {
        buffer_append(&candidates, &newest->orders[i], sizeof *newest->orders);
    }
    for (unsigned p = 0; p < newest->scatter.part_count; p++) {
        const struct shard_request *part = newest->scatter.parts[p];
        const struct inventory_answer *answer = &part->answer.inventory;
        struct edge_page *shard = part->user;
        shard->stamp = part->call.stamp;
        shard->next_token = arena_slice(arena, answer->next_page_token);
        for (uint32_t i = 0; i < answer->hold_count; i++) {
            if (newest_may_enter(newest, &answer->holds[i])) {
                buffer_append(&candidates, &answer->holds[i], sizeof *answer->holds);
            }
        }
    }
    if (candidates.size > 0) {
        newest_keep(newest, (void *)candidates.data,
                    candidates.size / sizeof *newest->orders, arena);
    }
    buffer_close(&candidates);
    newest_ask(newest);
}

static void newest_answered(struct scatter *scatter)
{
    struct newest *newest = CONTAINER_OF(scatter, struct newest, scatter);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        if (edge_list_failed(newest->list, scatter->parts[p],
                             scatter->parts[p]->status)) {
            return;
        }
    }
    edge_continue(&newest->list->edge, true, newest_merge, newest);
}

static void newest_ask(struct newest *newest)
{
    const struct shard_map *map = newest->list->edge.service->map;
    struct inventory_query query = newest->list->listing.query;
    query.page_size = newest->round == 0 && newest->page_size < NEWEST_SLICE_ORDERS
                          ? newest->page_size + 1
                          : NEWEST_SLICE_ORDERS;
    if (newest->pager.resumed) {
        query.wanted.end_ms = newest->after.create_ms + 1;
    }
    if (newest->more) {
        query.wanted.start_ms = newest->orders[newest->count - 1].create_ms;
    }
    scatter_reset(&newest->scatter);
    for (unsigned i = 0; i < newest->shard_count; i++) {
        query.page_token = newest->shards[i].next_token;
        if (newest->round == 0 || query.page_token.size > 0) {
            /* By id, so that after a split the call runs again. */
            struct shard_request *part =
                scatter_add(&newest->scatter,
                            to_shard(shard_map_range(map, SHARD_MAP_SKU, i)->shard_id));
            part->query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                                 .inventory = query};
            part->user = &newest->shards[i];
        }
    }
    if (newest->scatter.part_count > 0) {
        scatter_run(&newest->scatter, newest_answered);
    } else {
        newest_finish(newest);
    }
}

enum status order_newest_start(struct edge_list *list, const struct edge_listing *listing,
                               struct problem *problem)
{
    struct edge *edge = &list->edge;
    struct newest *newest = arena_zalloc(edge->arena, sizeof *newest);
    uint64_t key[NEWEST_KEY_NUMBERS] = {0};
    TRY(edge_allocated(newest, problem));
    TRY(service_require_level(edge->service, FEATURE_LEVEL_4, "newest_first", problem));
    TRY(edge_read_options(edge, listing->read, problem));
    TRY(check_page_size(listing->page_size, &newest->page_size, problem));
    TRY(pager_open(&newest->pager, edge, listing->list, ~listing->fingerprint,
                   listing->page_token, problem));
    if (newest->pager.resumed &&
        (!pager_read_numbers(&newest->pager, key, NEWEST_KEY_NUMBERS) ||
         key[0] >= INT64_MAX)) {
        return problem_set(problem, STATUS_BAD_TOKEN, "page_token",
                           "leave page_token empty to start again");
    }
    newest->after = (struct inventory_hold){.create_ms = (int64_t)key[0],
                                            .hold_id = {key[1], key[2]}};
    newest->shard_count = shard_map_count(edge->service->map, SHARD_MAP_SKU);
    newest->shards =
        arena_zalloc(edge->arena, newest->shard_count * sizeof *newest->shards);
    TRY(edge_allocated(newest->shards, problem));
    for (unsigned i = 0; i < 2; i++) {
        newest->arenas[i] = arena_child(edge->arena, 0);
        arena_charge(newest->arenas[i], edge->arena->request);
    }
    newest->list = list;
    list->listing = *listing;
    scatter_init(&newest->scatter, edge);
    newest_ask(newest);
    return STATUS_OK;
}
