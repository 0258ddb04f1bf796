/* SPDX-License-Identifier: Apache-2.0 */
/* A page of the scan is a recommendation with one seed and one source, which is abandoned once it has
 * built its list. */
#include "server/service/recommend/list_refresher.h"

#include <stdlib.h>

#include "server/pipeline/recommend_call.h"
#include "server/service/call/paced_scan.h"
#include "server/service/convert/source_options.h"
#include "server/service/recommend/recommend_run_private.h"
#include "server/service/service_state.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/recommend/habits.h"

enum {
    REFRESH_TICK_US = 1000 * 1000,
    REFRESH_PASS_US = 100 * 1000, /* of each tick */
    REFRESH_DEADLINE_US = 2000 * 1000,
    REFRESH_BEST_SELLERS = 256,
};

struct list_refresher {
    struct paced_scan scan;
    bool warmed;
    struct list_key key;
    struct placement placement;
    struct recommend_flow flow;
    const struct recommend_ask *ask;
    struct shard_request request;
    struct runtime_task back;
};

static struct list_cache *refresher_cache(const struct list_refresher *self)
{
    return runtime_lists(self->scan.edge.service->runtime);
}

static void refresher_queue_best_sellers(const struct list_refresher *self,
                                         struct moment now)
{
    const struct service *service = self->scan.edge.service;
    const bool pooled = product_map_has_variants(runtime_products(service->runtime)) &&
                        service_cluster_level(service) >= FEATURE_LEVEL_5;
    struct degree_table *customers = runtime_degrees(
        service->runtime, self->scan.loop,
        pooled ? RECOMMEND_DEGREES_POOLED_CUSTOMERS : RECOMMEND_DEGREES_CUSTOMERS);
    const int64_t least = seeds_listed_from(habit_length(customers));
    size_t count = 0;
    const struct degree_popular *best =
        degree_table_popular(customers, now.wall_ms, &count);
    for (size_t i = 0; i < count && i < REFRESH_BEST_SELLERS; i++) {
        struct list_key key = {.seed = best[i].sku_hash, .source = RECOMMEND_SOURCE_WALK};
        if (best[i].sessions >= least) {
            list_cache_request_refresh(refresher_cache(self), &key);
            key.source = RECOMMEND_SOURCE_WALK_THEN;
            list_cache_request_refresh(refresher_cache(self), &key);
        }
    }
}

static bool refresher_begin(struct paced_scan *scan, struct moment now)
{
    struct list_refresher *self = CONTAINER_OF(scan, struct list_refresher, scan);
    if (list_cache_max_age_us(refresher_cache(self)) == 0) {
        self->warmed = false;
        return false;
    }
    if (!self->warmed &&
        recommend_loop_tables(scan->edge.service, scan->loop).lacking == 0) {
        self->warmed = true;
        refresher_queue_best_sellers(self, now);
    }
    return list_cache_take_refresh(refresher_cache(self), &self->key);
}

static void refresher_replied(struct shard_request *request)
{
    struct list_refresher *self = CONTAINER_OF(request, struct list_refresher, request);
    runtime_post_paced(self->scan.edge.service->runtime, self->scan.loop, &self->back);
}

/* Returns false if the flow needs nothing more for its list. */
static bool refresher_ask(struct list_refresher *self)
{
    const struct recommend_plan *plan = &self->flow.plan;
    const struct recommend_ask *ask =
        self->flow.stage <= STAGE_lists ? recommend_flow_next(&self->flow) : NULL;
    if (ask == NULL) {
        return false;
    }
    self->ask = ask;
    shard_request_init(
        &self->request, &self->scan.edge,
        to_shard(shard_map_range(plan->map, ask->table, ask->shard)->shard_id));
    self->request.fresh.since_us = self->flow.budget.start_us;
    self->request.status =
        recommend_call_query(plan, ask, &self->scan.arena, &self->request.query);
    shard_request_send(&self->request, refresher_replied);
    return true;
}

static void refresher_take_reply(struct runtime_task *task, struct moment now)
{
    struct list_refresher *self = CONTAINER_OF(task, struct list_refresher, back);
    struct recommend_reply reply = {.applied_index = self->request.call.stamp.log_index};
    enum status status = self->request.status;
    if (status == STATUS_OK) {
        status = recommend_call_reply(self->ask, &self->request.answer, &self->scan.arena,
                                      &reply);
    }
    if (status != STATUS_OK) {
        paced_scan_end(&self->scan, status);
        return;
    }
    recommend_flow_answer(&self->flow, self->ask, &reply, now);
    if (refresher_ask(self)) {
        return;
    }
    metric_add(METRIC_LIST_REFRESHES, self->flow.lists.misses);
    if (now.monotonic_us < self->scan.began_us + REFRESH_PASS_US &&
        list_cache_take_refresh(refresher_cache(self), &self->key)) {
        paced_scan_next(&self->scan);
    } else {
        paced_scan_end(&self->scan, STATUS_OK);
    }
}

static void refresher_page(struct paced_scan *scan)
{
    struct list_refresher *self = CONTAINER_OF(scan, struct list_refresher, scan);
    const struct service *service = scan->edge.service;
    const struct recommend_tables tables = recommend_loop_tables(service, scan->loop);
    const struct moment now = service_now();
    struct recommend_plan plan;
    self->placement =
        (struct placement){.name = "",
                           .adaptive = self->key.adaptive,
                           .sources = {{.source = self->key.source, .weight = 1}},
                           .source_count = 1};
    recommend_plan_init(&plan, service->map);
    source_options_set(&plan, service);
    plan.placement = &self->placement;
    plan.feature_level = service_cluster_level(service);
    plan.seeds = &self->key.seed;
    plan.seed_count = 1;
    plan.soft_us = plan.grace_us = scan->edge.deadline_us;
    plan.lists.as_of_us = (int64_t)now.monotonic_us;
    plan.lists.max_age_us /=
        2; /* a list that a request has rebuilt since is left alone */
    recommend_flow_start(&self->flow, &plan, &tables, &scan->arena, now);
    if (!refresher_ask(self)) {
        paced_scan_end(scan, STATUS_OK);
    }
}

struct list_refresher *list_refresher_start(struct service *service)
{
    static const struct paced_scan_kind kind = {.tick_us = REFRESH_TICK_US,
                                                .deadline_us = REFRESH_DEADLINE_US,
                                                .begin = refresher_begin,
                                                .page = refresher_page};
    struct list_refresher *self = memory_zalloc(sizeof *self);
    self->back.run = refresher_take_reply;
    paced_scan_start(&self->scan, &kind, service, 0);
    return self;
}

void list_refresher_free(struct list_refresher *refresher)
{
    paced_scan_close(&refresher->scan);
    free(refresher);
}
