/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/host_multi.h"

#include "server/host/host_reads_private.h"
#include "shard/replica/replica_direct.h"

enum {
    MULTI_WAIT_SHARE = 4, /* a wait takes at most this fraction of the time left */
};

#define NEIGHBOURS (1U << RECOMMEND_SOURCE_NEIGHBOURS)

/* The served parts of a search. Sessions are only pinned on the host's thread, and searched at the
 * end in one pass. The other sources are searched part by part. */
struct multi_search {
    uint32_t count;
    struct multi_part **parts;
    struct replica_search *pinned; /* NULL: no sessions are searched */
    const struct recommend_customer_found **walked;
    const struct recommend_sku_found **found;
    struct recommend_customer_search neighbours;
    struct recommend_customer_search walks;
};

static uint64_t multi_due_us(const struct shard_call *call, struct moment now,
                             uint64_t share, uint64_t most_us)
{
    uint64_t left_us =
        call->deadline_us > now.monotonic_us ? call->deadline_us - now.monotonic_us : 0;
    return now.monotonic_us + (call->deadline_us != 0 && left_us / share < most_us
                                   ? left_us / share
                                   : most_us);
}

/* Calls `settle` for the parts that are still open, and is true when none is, or the time is over.
 * Between the first and the last look it stops at the first open part. */
static bool multi_wait(struct shard_call *call, struct moment now, uint64_t most_us,
                       bool (*settle)(void *context, struct multi_part *part),
                       void *context)
{
    struct multi_read *multi = call->multi;
    bool first = multi->due_us == 0, open = false;
    if (first) {
        multi->due_us = multi_due_us(call, now, MULTI_WAIT_SHARE, most_us);
    }
    bool last = now.monotonic_us >= multi->due_us;
    for (uint32_t i = multi->next; i < multi->part_count && (!open || first || last);
         i++) {
        open = !settle(context, multi->parts[i]) || open;
        multi->next += !open;
    }
    if (open && !last) {
        return false;
    }
    multi->due_us = multi->next = 0;
    return true;
}

struct multi_turn {
    struct shard_host *host;
    struct moment now;
    struct shard_call *call;
    bool applied;
};

static bool multi_route_part(void *context, struct multi_part *part)
{
    const struct multi_turn *turn = context;
    if (part->node_id != 0) {
        return true;
    }
    turn->call->shard_id = part->shard_id;
    bool routed = reads_locate(turn->host, turn->now, turn->call, &part->node_id);
    part->at = turn->call->travel.read_index;
    turn->call->travel.read_index = (struct read_index){0};
    return routed;
}

bool host_multi_route(struct shard_host *host, struct moment now, struct shard_call *call)
{
    struct multi_turn turn = {.host = host, .now = now, .call = call};
    return multi_wait(call, now, READS_PATIENCE_US, multi_route_part, &turn);
}

static bool multi_catch_up_part(void *context, struct multi_part *part)
{
    struct multi_turn *turn = context;
    struct host_shard *shard =
        part->at.index != 0 ? host_find(turn->host, part->shard_id) : NULL;
    uint64_t before = shard != NULL ? replica_readable_index(shard->replica) : 0;
    if (before == 0 || before >= part->at.index ||
        before + READS_LAG_ENTRIES_MAX < part->at.index) {
        return true;
    }
    replica_learn_commit(shard->replica, turn->now, &part->at);
    host_stepped(turn->host, shard, turn->now);
    turn->applied |= replica_applied_index(shard->replica) != before;
    return replica_applied_index(shard->replica) >= part->at.index;
}

bool host_multi_catch_up(struct shard_host *host, struct moment now,
                         struct shard_call *call, bool *applied)
{
    struct multi_turn turn = {.host = host, .now = now, .call = call};
    bool over = multi_wait(call, now, MULTI_CATCH_UP_US, multi_catch_up_part, &turn);
    *applied |= turn.applied;
    return over;
}

/* --- Serving --------------------------------------------------------------------------- */

static struct multi_search *multi_search_new(const struct shard_call *call)
{
    struct multi_search *search = arena_zalloc(call->arena, sizeof *search);
    size_t count = call->multi->part_count;
    if (search == NULL) {
        return NULL;
    }
    search->parts = arena_alloc(call->arena, count * sizeof(void *));
    if (call->query->kind == REPLICA_QUERY_SKU_SEARCH) {
        search->found = arena_alloc(call->arena, count * sizeof(void *));
        return search->parts != NULL && search->found != NULL ? search : NULL;
    }
    search->neighbours = search->walks = *call->query->customer_search;
    search->neighbours.sources &= NEIGHBOURS;
    search->walks.sources &= ~NEIGHBOURS;
    search->walked = arena_alloc(call->arena, count * sizeof(void *));
    if (search->neighbours.sources != 0 &&
        (search->pinned = arena_alloc(call->arena, count * sizeof *search->pinned)) ==
            NULL) {
        return NULL;
    }
    return search->parts != NULL && search->walked != NULL &&
                   count <= EVIDENCE_BUCKETS_MAX
               ? search
               : NULL;
}

/* What one step works with. */
struct multi_attempt {
    struct replica *replica;
    struct moment now;
    struct multi_part *part;
    struct replica_query query;
    struct replica_read read;
};

static bool multi_read_part(struct multi_attempt *attempt)
{
    bool read = replica_direct_read(attempt->replica, attempt->now, &attempt->part->at,
                                    &attempt->read);
    attempt->part->stamp = attempt->read.stamp;
    attempt->part->outcome = attempt->read.slicing.more ? MULTI_COSTLY : MULTI_SKIPPED;
    return read && attempt->read.answer->status == STATUS_OK;
}

static bool multi_search_skus(struct multi_search *search, struct multi_attempt *attempt)
{
    if (!multi_read_part(attempt) ||
        attempt->read.answer->sku_found->sources != attempt->query.sku_search->sources) {
        return false;
    }
    search->found[search->count] = attempt->read.answer->sku_found;
    attempt->part->item_count =
        recommend_sku_found_items(attempt->read.answer->sku_found);
    return true;
}

static bool multi_search_customers(struct multi_search *search,
                                   struct multi_attempt *attempt)
{
    attempt->part->item_count = 0;
    if (search->walks.sources != 0) {
        attempt->query.customer_search = &search->walks;
        if (!multi_read_part(attempt) ||
            attempt->read.answer->customer_found->sources != search->walks.sources) {
            return false;
        }
        search->walked[search->count] = attempt->read.answer->customer_found;
        attempt->part->item_count =
            recommend_customer_found_items(attempt->read.answer->customer_found);
    }
    if (search->pinned == NULL) {
        return search->walks.sources != 0;
    }
    attempt->query.customer_search = &search->neighbours;
    attempt->query.at_index = attempt->part->at.index;
    if (!replica_search_begin(attempt->replica, &attempt->query,
                              &search->pinned[search->count])) {
        return false;
    }
    attempt->part->stamp = search->pinned[search->count].stamp;
    return true;
}

static void multi_serve_part(struct shard_host *host, struct moment now,
                             struct shard_call *call, struct multi_part *part)
{
    struct multi_search *search = call->multi->search;
    struct replica_answer answer;
    struct multi_attempt attempt = {
        .replica = host_replica(host, part->shard_id),
        .now = now,
        .part = part,
        .query = *call->query,
        .read = {.query = &attempt.query,
                 .answer = &answer,
                 .arena = call->arena,
                 .tokens = host->degrees[RECOMMEND_DEGREES_TOKENS],
                 .may_defer = host->paces_reads}};
    bool customers = call->query->kind == REPLICA_QUERY_SEARCH;
    if (!replica_direct_ready(attempt.replica, &part->at) ||
        replica_kind(attempt.replica) != (customers ? REPLICA_CUSTOMER : REPLICA_SKU)) {
        return;
    }
    multi_part_query(part, &attempt.query);
    if (search == NULL && multi_read_part(&attempt)) {
        multi_part_keep(part, &attempt.query, &answer);
        part->outcome = MULTI_SERVED;
    } else if (search != NULL && (customers ? multi_search_customers(search, &attempt)
                                            : multi_search_skus(search, &attempt))) {
        search->parts[search->count++] = part;
        part->outcome = MULTI_SERVED;
    }
}

bool host_multi_serve(struct shard_host *host, struct moment now, struct shard_call *call)
{
    struct multi_read *multi = call->multi;
    if (multi->due_us == 0) {
        multi->due_us = multi_due_us(call, now, 2, UINT32_MAX);
        if (multi_read_sums(call->query) &&
            (multi->search = multi_search_new(call)) == NULL) {
            return true;
        }
    }
    if (now.monotonic_us >= multi->due_us) {
        return true;
    }
    struct multi_part *part = multi->parts[multi->next++];
    multi_serve_part(host, now, call, part);
    return multi->next == multi->part_count || part->outcome == MULTI_COSTLY ||
           (multi->search == NULL && call->arena->used_bytes > multi->answer_bytes_max);
}

/* --- Finishing ------------------------------------------------------------------------- */

uint64_t host_multi_work(const struct shard_host *host, const struct shard_call *call)
{
    const struct multi_search *search = call->multi->search;
    struct recommend_items items;
    uint64_t work = 0, buckets = 0;
    if (search == NULL || search->pinned == NULL ||
        recommend_query_check(&search->neighbours.neighbours) != STATUS_OK) {
        return 0;
    }
    const struct recommend_query *query = &search->neighbours.neighbours;
    recommend_query_items(query, &items);
    for (uint32_t i = 0; i < items.count; i++) {
        int64_t held =
            degree_table_items(host->degrees[search->neighbours.by_product
                                                 ? RECOMMEND_DEGREES_POOLED_SESSIONS
                                                 : RECOMMEND_DEGREES_SESSIONS],
                               items.sku_hash[i]);
        work += held < query->candidates ? (uint64_t)(held > 0 ? held : 0)
                                         : query->candidates;
    }
    for (uint32_t i = 0; i < search->count; i++) {
        buckets |= search->pinned[i].query.buckets;
    }
    return work * (uint64_t)__builtin_popcountll(buckets) / query->bucket_count;
}

static enum status multi_sum_customers(struct shard_call *call)
{
    const struct multi_search *search = call->multi->search;
    struct recommend_share shares[EVIDENCE_BUCKETS_MAX];
    struct recommend_customer_found *sum = arena_zalloc(call->arena, sizeof *sum);
    if (sum == NULL) {
        return STATUS_TOO_LARGE;
    }
    call->multi->customer_found = sum;
    if (search->walks.sources != 0) {
        TRY(recommend_customer_found_merge(search->walked, search->count,
                                           search->walks.sources, call->arena, sum));
    }
    if (search->pinned == NULL) {
        return STATUS_OK;
    }
    for (uint32_t i = 0; i < search->count; i++) {
        shares[i] = (struct recommend_share){.view = &search->pinned[i].view,
                                             .buckets = search->pinned[i].query.buckets};
    }
    TRY(recommend_search_shares(shares, search->count, &search->neighbours.neighbours,
                                call->arena, &sum->neighbours));
    sum->sources |= NEIGHBOURS;
    for (uint32_t i = 0; i < search->count; i++) {
        search->parts[i]->item_count += shares[i].item_count;
    }
    return STATUS_OK;
}

static enum status multi_sum_skus(struct shard_call *call)
{
    const struct multi_search *search = call->multi->search;
    struct recommend_sku_found *sum = arena_zalloc(call->arena, sizeof *sum);
    call->multi->sku_found = sum;
    return sum == NULL
               ? STATUS_TOO_LARGE
               : recommend_sku_found_merge(search->found, search->count,
                                           call->query->sku_search, call->arena, sum);
}

static void multi_end(struct shard_call *call)
{
    const struct multi_search *search = call->multi->search;
    for (uint32_t i = 0; search != NULL && search->pinned != NULL && i < search->count;
         i++) {
        replica_search_drop(&search->pinned[i]);
    }
    call->status = STATUS_OK;
}

void host_multi_drop(struct shard_call *call, enum multi_outcome outcome)
{
    struct multi_read *multi = call->multi;
    for (uint32_t i = 0; i < multi->part_count; i++) {
        if (multi->parts[i]->outcome == MULTI_SERVED) {
            multi->parts[i]->outcome = outcome;
        }
    }
    multi->customer_found = NULL;
    multi->sku_found = NULL;
    multi_end(call);
}

void host_multi_finish(struct shard_call *call)
{
    const struct multi_search *search = call->multi->search;
    const struct arena mark = *call->arena;
    bool sums = search != NULL && search->count > 0;
    if (sums && (search->found != NULL ? multi_sum_skus(call)
                                       : multi_sum_customers(call)) != STATUS_OK) {
        host_multi_drop(call, MULTI_SKIPPED);
    } else if (sums && !arena_keep(call->arena, &mark)) {
        host_multi_drop(call, MULTI_SHED);
    } else {
        multi_end(call);
    }
}
