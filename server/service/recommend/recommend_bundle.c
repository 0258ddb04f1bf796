/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends the asks of a round with one call per node (server/host/multi_read.h), and one per loop of
 * this node.
 *
 *     asks --> routed --> a bundle per node --> replies to the flow, shard by shard
 *                |              |
 *                +--------------+--> asked alone: skipped parts, and those of a call that failed
 *
 * So redirects, retries, splits and errors are handled in one place, by a shard's own call. A bundle
 * that is late is hedged shard by shard. On the home loop of its run.
 */
#include "server/coordinator/hedge.h"
#include "server/host/multi_read.h"
#include "server/pipeline/recommend_call.h"
#include "server/service/call/service_private.h"
#include "server/service/recommend/recommend_run_private.h"
#include "shard/base/metric.h"

enum {
    /* A costly part wastes a slice, so asks of its kind then go alone for so long. */
    BUNDLE_PAUSE_US = 1000 * 1000,
};

_Static_assert((int)RECOMMEND_PHASES <= (int)SERVICE_PHASES_MAX,
               "a pause for each phase");

struct bundle_part {
    struct multi_part part;
    const struct recommend_ask *ask;
    unsigned loop;
    bool hedged;
};

struct recommend_bundle {
    struct recommend_bundle *older;
    struct recommend_run *run;
    const struct recommend_ask *ask; /* any of its asks */
    struct multi_read multi;
    struct shard_call call;
    struct runtime_task back;
    struct arena arena;
    uint64_t node_id;
    uint64_t hedge_us; /* when it is late; 0: not any more */
    bool hedged;       /* in all of its parts */
};

static struct bundle_part *bundle_part(struct multi_part *part)
{
    return CONTAINER_OF(part, struct bundle_part, part);
}

static uint64_t *bundle_pause_of(const struct recommend_run *run,
                                 const struct recommend_ask *ask)
{
    return &run->edge.service->bundle_pauses[run->home].until_us[ask->table][ask->kind];
}

static void bundle_fail(struct recommend_run *run, const struct recommend_ask *ask,
                        enum status status, struct moment now)
{
    recommend_flow_answer(&run->flow, ask,
                          &(const struct recommend_reply){.status = status}, now);
}

static void bundle_send_alone(struct recommend_run *run, const struct recommend_ask *ask,
                              struct moment now)
{
    if (!recommend_flow_awaits(&run->flow, ask)) {
        return;
    }
    if (now.monotonic_us >= ask->deadline_us) {
        bundle_fail(run, ask, STATUS_OUTCOME_UNKNOWN, now);
    } else {
        recommend_run_send(run, ask, now);
    }
}

/* --- Sending --------------------------------------------------------------------------- */

static void bundle_back(struct runtime_task *task, struct moment now);

static void bundle_done(struct shard_call *call)
{
    struct recommend_bundle *bundle = CONTAINER_OF(call, struct recommend_bundle, call);
    const struct recommend_run *run = bundle->run;
    (bundle->multi.step == MULTI_ROUTE ? runtime_post : runtime_post_paced)(
        run->edge.service->runtime, run->home, &bundle->back);
}

static void bundle_look_at(struct recommend_bundle *bundle, uint64_t at_us)
{
    bundle->hedge_us = at_us;
    bundle->run->hedge_us = at_us < bundle->run->hedge_us ? at_us : bundle->run->hedge_us;
}

static bool bundle_submit(struct recommend_run *run, const struct replica_query *query,
                          const struct multi_read *multi, uint64_t node_id,
                          struct moment now)
{
    struct recommend_bundle *bundle = arena_alloc(run->edge.arena, sizeof *bundle);
    const struct recommend_ask *ask = bundle_part(multi->parts[0])->ask;
    bool replicated = multi->step == MULTI_ROUTE;
    if (bundle == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < multi->part_count && !replicated; i++) {
        replicated = multi->parts[i]->at.index != 0;
    }
    *bundle = (struct recommend_bundle){.older = run->bundles,
                                        .run = run,
                                        .ask = ask,
                                        .multi = *multi,
                                        .node_id = node_id,
                                        .back.run = bundle_back};
    arena_init(&bundle->arena, NULL, 0, RECOMMEND_ANSWER_BYTES_MAX);
    arena_charge(&bundle->arena, run->edge.arena->request);
    multi_read_init_call(&bundle->call, node_id, query, &bundle->multi);
    bundle->call.fresh = recommend_ask_freshness(run, ask);
    bundle->call.deadline_us = ask->deadline_us;
    bundle->call.arena = &bundle->arena;
    bundle->call.done = bundle_done;
    if (runtime_submit(run->edge.service->runtime, &bundle->call) != STATUS_OK) {
        return false;
    }
    run->bundles = bundle;
    if (node_id != run->edge.service->options.node_id) {
        recommend_admission_yield(run);
    }
    run->asks_open++;
    if (replicated) {
        bool search = multi->step == MULTI_READ && ask->kind == RECOMMEND_SEARCH;
        bundle_look_at(bundle, now.monotonic_us +
                                   (search ? hedge_after_us(recommend_run_hedge(run),
                                                            ask->table, ask->shard)
                                           : RECOMMEND_LOOK_US));
    }
    return true;
}

/* Moves the parts that go with the first one to the front, and counts them. The loops of this node
 * get a call each, so that none waits for another. */
static uint32_t bundle_gather(struct multi_part **parts, uint32_t count,
                              uint64_t own_node_id)
{
    const struct bundle_part *first = bundle_part(parts[0]);
    uint32_t taken = 1;
    for (uint32_t i = 1; i < count; i++) {
        struct multi_part *part = parts[i];
        if (part->node_id == first->part.node_id &&
            (part->node_id != own_node_id || bundle_part(part)->loop == first->loop)) {
            parts[i] = parts[taken];
            parts[taken++] = part;
        }
    }
    return taken;
}

static void bundle_send_routed(struct recommend_run *run,
                               const struct replica_query *query,
                               struct multi_part **parts, uint32_t count,
                               struct moment now)
{
    uint64_t own_node_id = run->edge.service->options.node_id;
    for (uint32_t taken; count > 0; parts += taken, count -= taken) {
        uint64_t node_id = parts[0]->node_id;
        taken = bundle_gather(parts, count, own_node_id);
        const struct multi_read multi = {
            .step = MULTI_READ, .parts = parts, .part_count = taken};
        bool understood =
            node_id == own_node_id || run->plan.feature_level >= FEATURE_LEVEL_3;
        if (node_id != 0 && understood &&
            bundle_submit(run, query, &multi, node_id, now)) {
            continue;
        }
        for (uint32_t i = 0; i < taken; i++) {
            bundle_send_alone(run, bundle_part(parts[i])->ask, now);
        }
    }
}

/* The query that the asks share. NULL: they go alone. */
static const struct replica_query *bundle_query(struct recommend_run *run,
                                                const struct recommend_ask *asks,
                                                uint32_t count, struct moment now)
{
    if (count < 2 || count > MULTI_PARTS_MAX || asks->kind == RECOMMEND_CONTEXT ||
        asks->scans || run->plan.feature_level < FEATURE_LEVEL_2 ||
        now.monotonic_us < *bundle_pause_of(run, asks)) {
        return NULL;
    }
    struct replica_query *query = arena_alloc(run->edge.arena, sizeof *query);
    if (query == NULL ||
        recommend_call_query(&run->flow.plan, asks, run->edge.arena, query) !=
            STATUS_OK ||
        !multi_read_takes(query)) {
        return NULL;
    }
    if (query->kind != REPLICA_QUERY_SEARCH) {
        return query;
    }
    struct recommend_customer_search *search =
        arena_copy(run->edge.arena, asks->customer_search, sizeof *search);
    for (uint32_t i = 1; search != NULL && i < count; i++) {
        search->neighbours.buckets = search->walk.buckets = search->walk_then.buckets |=
            asks[i].customer_search->walk.buckets;
    }
    query->customer_search = search;
    return search != NULL ? query : NULL;
}

/* False: the ask goes alone. */
static bool bundle_part_init(struct recommend_run *run, const struct replica_query *query,
                             const struct recommend_ask *ask, struct bundle_part *out)
{
    const struct service *service = run->edge.service;
    uint64_t shard_id = shard_map_range(service->map, ask->table, ask->shard)->shard_id;
    const struct runtime_sight sight = runtime_sight(service->runtime, shard_id);
    struct replica_query own;
    *out = (struct bundle_part){
        .part = {.shard_id = shard_id,
                 .sku_hashes = ask->sku_hashes,
                 .sku_hash_count = ask->sku_hash_count,
                 .node_id = sight.only_here ? service->options.node_id : 0},
        .ask = ask,
        .loop = sight.loop};
    if (runtime_has_outage(service->runtime) &&
        runtime_shard_is_down(service->runtime, shard_id)) {
        return false;
    }
    if (sight.orphaned || query->kind != REPLICA_QUERY_MESSAGE) {
        return !sight.orphaned;
    }
    if (recommend_call_query(&run->flow.plan, ask, &run->requests, &own) != STATUS_OK) {
        return false;
    }
    out->part.request = own.message.request;
    out->part.sku_hash_count = 0;
    return true;
}

void recommend_bundles_send(struct recommend_run *run, const struct recommend_ask *asks,
                            uint32_t count, struct moment now)
{
    const struct replica_query *query = bundle_query(run, asks, count, now);
    struct bundle_part *own =
        query != NULL ? arena_alloc(run->edge.arena, count * sizeof *own) : NULL;
    struct multi_read multi = {
        .step = MULTI_ROUTE,
        .parts =
            own != NULL ? arena_alloc(run->edge.arena, count * sizeof(void *)) : NULL};
    bool routed = true;
    for (uint32_t i = 0; i < count; i++) {
        if (multi.parts != NULL && bundle_part_init(run, query, &asks[i], &own[i])) {
            multi.parts[multi.part_count++] = &own[i].part;
            routed = routed && own[i].part.node_id != 0;
        } else if (recommend_flow_awaits(&run->flow, &asks[i])) {
            recommend_run_send(run, &asks[i], now);
        }
    }
    if (routed ||
        !bundle_submit(run, query, &multi, run->edge.service->options.node_id, now)) {
        bundle_send_routed(run, query, multi.parts, multi.part_count, now);
    }
}

/* --- Replies --------------------------------------------------------------------------- */

static void bundle_reply(struct recommend_bundle *bundle, const struct bundle_part *own,
                         struct moment now)
{
    const struct multi_part *part = &own->part;
    struct recommend_reply reply = {.range_epoch = part->stamp.range_epoch,
                                    .applied_index = part->stamp.log_index,
                                    .log_time_ms = part->stamp.log_time_ms,
                                    .by_follower = part->stamp.by_follower,
                                    .summed = multi_read_sums(bundle->call.query)};
    if (reply.summed) {
        reply.customer = bundle->multi.customer_found;
        reply.sku = bundle->multi.sku_found;
        reply.item_count = part->item_count;
    } else {
        struct replica_answer answer;
        multi_part_answer(part, bundle->call.query, &answer);
        reply.status = recommend_call_reply(own->ask, &answer, &bundle->arena, &reply);
    }
    recommend_flow_answer(&bundle->run->flow, own->ask, &reply, now);
}

/* A sum cannot be taken apart, so it is lost once a hedge has answered for one of its shards. */
static bool bundle_is_usable(const struct recommend_bundle *bundle)
{
    bool usable = bundle->call.status == STATUS_OK;
    for (uint32_t i = 0;
         usable && multi_read_sums(bundle->call.query) && i < bundle->multi.part_count;
         i++) {
        const struct bundle_part *own = bundle_part(bundle->multi.parts[i]);
        usable = own->part.outcome != MULTI_SERVED ||
                 recommend_flow_awaits(&bundle->run->flow, own->ask);
    }
    return usable;
}

static void bundle_take_replies(struct recommend_bundle *bundle, struct moment now)
{
    struct recommend_run *run = bundle->run;
    const struct recommend_ask *ask = bundle->ask;
    bool usable = bundle_is_usable(bundle);
    if (usable && bundle->hedged) {
        hedge_in_vain(recommend_run_hedge(run));
    }
    for (uint32_t i = 0; usable && i < bundle->multi.part_count; i++) {
        const struct bundle_part *own = bundle_part(bundle->multi.parts[i]);
        if (own->part.outcome == MULTI_SERVED) {
            metric_add(METRIC_SHARD_READS_BUNDLED, 1);
            bundle_reply(bundle, own, now);
        } else if (own->part.outcome == MULTI_SHED) {
            bundle_fail(run, own->ask, STATUS_OVERLOADED, now);
        } else if (own->part.outcome == MULTI_COSTLY) {
            *bundle_pause_of(run, ask) = now.monotonic_us + BUNDLE_PAUSE_US;
        }
    }
    for (uint32_t i = 0; i < bundle->multi.part_count; i++) {
        bundle_send_alone(run, bundle_part(bundle->multi.parts[i])->ask, now);
    }
    if (recommend_ask_is_transient(ask)) {
        arena_reset(&bundle->arena); /* the flow keeps nothing of these replies */
    }
}

static void bundle_take_route(struct recommend_bundle *bundle, struct moment now)
{
    struct multi_part **parts = bundle->multi.parts;
    uint32_t count = 0;
    for (uint32_t i = 0; i < bundle->multi.part_count; i++) {
        if (recommend_flow_awaits(&bundle->run->flow, bundle_part(parts[i])->ask)) {
            parts[count++] = parts[i];
        }
    }
    bundle_send_routed(bundle->run, bundle->call.query, parts, count, now);
}

static void bundle_back(struct runtime_task *task, struct moment now)
{
    struct recommend_bundle *bundle = CONTAINER_OF(task, struct recommend_bundle, back);
    struct recommend_run *run = bundle->run;
    const struct recommend_ask *ask = bundle->ask;
    run->asks_open--;
    bundle->hedge_us = 0;
    for (struct recommend_question *late = run->questions; late != NULL;
         late = late->older) {
        late->ended = late->ended || late->bundle == bundle;
    }
    if (bundle->multi.step == MULTI_READ && ask->kind == RECOMMEND_SEARCH &&
        bundle->call.status == STATUS_OK) {
        hedge_heard(recommend_run_hedge(run), ask->table, ask->shard,
                    bundle->call.at_node, ask->asked_us, now.monotonic_us);
    }
    if (!run->finished && !run->working) {
        recommend_run_check_memory(run);
        (bundle->multi.step == MULTI_ROUTE ? bundle_take_route
                                           : bundle_take_replies)(bundle, now);
    }
    recommend_run_go_on(run, now);
}

/* --- Late bundles ---------------------------------------------------------------------- */

/* One share of the budget hedges all parts. None is needed if the node fell silent, or a part's leader. */
static void bundle_hedge(struct recommend_bundle *bundle, struct moment now)
{
    struct recommend_run *run = bundle->run;
    struct hedge *hedge = recommend_run_hedge(run);
    bundle->hedged = recommend_ask_unheard(run, bundle->ask, bundle->node_id, now) ||
                     (recommend_ask_hedges(run, bundle->ask) && hedge_take(hedge));
    bundle->hedge_us = 0;
    for (uint32_t i = 0; hedge->percent > 0 && i < bundle->multi.part_count; i++) {
        struct bundle_part *own = bundle_part(bundle->multi.parts[i]);
        if (!own->hedged && recommend_flow_awaits(&run->flow, own->ask) &&
            (bundle->hedged ||
             runtime_sight(run->edge.service->runtime, own->part.shard_id).orphaned)) {
            own->hedged = true;
            recommend_run_hedge_part(run, bundle, own->ask, now);
        }
    }
    if (!bundle->hedged) {
        bundle_look_at(bundle, now.monotonic_us + RECOMMEND_LOOK_US);
    }
}

void recommend_bundles_look_late(struct recommend_run *run, struct moment now)
{
    for (struct recommend_bundle *bundle = run->bundles; bundle != NULL;
         bundle = bundle->older) {
        if (bundle->hedge_us == 0 || bundle->ask->round != run->flow.round) {
            continue;
        }
        if (bundle->hedge_us > now.monotonic_us) {
            bundle_look_at(bundle, bundle->hedge_us);
        } else {
            bundle_hedge(bundle, now);
        }
    }
}

void recommend_bundles_close(struct recommend_run *run)
{
    for (struct recommend_bundle *bundle = run->bundles; bundle != NULL;
         bundle = bundle->older) {
        arena_close(&bundle->arena);
    }
    arena_close(&run->requests);
}
