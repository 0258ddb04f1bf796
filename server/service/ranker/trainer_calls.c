/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ranker/trainer_calls.h"

#include <semaphore.h>

#include "server/service/service_state.h"
#include "shard/base/memory.h"

enum {
    CALL_DEADLINE_US = 2 * 1000 * 1000, /* also the longest that a shutdown waits */
    READ_ATTEMPTS = 10,                 /* enough for an election */
    READ_PAUSE_US = 200 * 1000,
};

static struct edge call_edge(struct service *service, struct arena *arena)
{
    return (struct edge){.service = service_newest(service),
                         .arena = arena,
                         .deadline_us = service_now().monotonic_us + CALL_DEADLINE_US};
}

static void call_wait(sem_t *done)
{
    while (sem_wait(done) != 0) {
        /* a signal has interrupted it */
    }
    sem_destroy(done);
}

static void request_done(struct shard_request *request)
{
    sem_post(request->user);
}

static enum status request_wait(struct shard_request *request)
{
    sem_t done;
    sem_init(&done, 0, 0);
    request->user = &done;
    shard_request_send(request, request_done);
    call_wait(&done);
    request->user = NULL;
    return request->status;
}

/* --- The metadata group ---------------------------------------------------------------- */

struct waited_change {
    struct ranker_change change;
    sem_t done;
};

static void change_done(struct ranker_change *change)
{
    sem_post(&CONTAINER_OF(change, struct waited_change, change)->done);
}

enum status trainer_change(struct service *service, struct arena *arena,
                           bool (*edit)(ranker_state *state, void *user), void *user,
                           ranker_state **out_state)
{
    const struct edge edge = call_edge(service, arena);
    struct waited_change call = {
        .change = {.edge = &edge, .edit = edit, .done = change_done, .user = user}};
    sem_init(&call.done, 0, 0);
    ranker_change_start(&call.change);
    call_wait(&call.done);
    *out_state = call.change.state;
    return call.change.status;
}

/* --- The survey ------------------------------------------------------------------------ */

static enum status survey_shard(struct service *service, uint64_t shard_id,
                                struct arena *arena, struct survey *out)
{
    const struct edge edge = call_edge(service, arena);
    struct shard_request request;
    shard_request_init(&request, &edge, to_shard(shard_id));
    SHARD_QUERY(&request, TRAINING_SUMMARY, NULL);
    TRY(request_wait(&request));
    const Souk__Internal__V1__TrainingSummary *summary = request.response;
    out->recorded += summary->recorded;
    out->sample_bytes += sample_bytes_of(summary->actors, summary->events);
    out->rules =
        (struct session_rules){summary->session_gap_ms, summary->session_items_max};
    out->shard_ids[out->shard_count] = shard_id;
    out->log_indexes[out->shard_count] = request.call.stamp.log_index;
    out->withdrawal_indexes[out->shard_count++] = summary->withdrawal_index;
    return STATUS_OK;
}

enum status trainer_survey(struct service *service, struct survey *out)
{
    const struct shard_map *map = shard_map_newest(service->map);
    enum status status = STATUS_OK;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    *out = (struct survey){.start_ms = service_now().wall_ms};
    for (unsigned i = 0;
         status == STATUS_OK && i < shard_map_count(map, SHARD_MAP_CUSTOMER); i++) {
        status = survey_shard(
            service, shard_map_range(map, SHARD_MAP_CUSTOMER, i)->shard_id, &arena, out);
    }
    arena_close(&arena);
    return status;
}

bool survey_withdrawn_since(const struct survey *survey, const uint64_t *shard_ids,
                            const uint64_t *log_indexes, size_t count)
{
    bool withdrawn = count != survey->shard_count;
    for (size_t i = 0; i < count && !withdrawn; i++) {
        withdrawn = shard_ids[i] != survey->shard_ids[i] ||
                    survey->withdrawal_indexes[i] > log_indexes[i];
    }
    return withdrawn;
}

/* --- The sample ------------------------------------------------------------------------ */

struct reading {
    struct service *service;
    const struct sample_request *wanted;
    const struct shard_map *map;
    struct sample *sample;
    struct arena arena; /* of one call */
    struct edge edge;
    struct shard_request request;
};

/* A split ends the reading at once: its pages would no longer fit together. */
static enum status reading_ask(struct reading *self, uint64_t shard_id,
                               const struct replica_query *query,
                               const Souk__Internal__V1__TrainingPageRequest *page)
{
    enum status status = STATUS_UNREACHABLE;
    for (unsigned attempt = 0;
         attempt < READ_ATTEMPTS && status != STATUS_OK && status != STATUS_EPOCH_CHANGED;
         attempt++) {
        if (sample_bytes(self->sample) > self->wanted->bytes_max) {
            return STATUS_MEMORY_FULL;
        }
        if (!self->wanted->proceed(self->wanted->context, 0)) {
            return STATUS_CANCELLED;
        }
        arena_reset(&self->arena);
        self->edge = call_edge(self->service, &self->arena);
        shard_request_init(&self->request, &self->edge, to_shard(shard_id));
        self->request.delay_us = attempt > 0 ? READ_PAUSE_US : 0;
        if (page != NULL) {
            SHARD_QUERY(&self->request, TRAINING_PAGE, page);
        } else {
            self->request.query = *query;
        }
        status = request_wait(&self->request);
    }
    return status;
}

static enum status reading_actors(struct reading *self, uint64_t shard_id)
{
    Souk__Internal__V1__TrainingPageRequest next =
        SOUK__INTERNAL__V1__TRAINING_PAGE_REQUEST__INIT;
    next.hash_max = self->wanted->hash_max;
    for (bool more = true; more;) {
        TRY(reading_ask(self, shard_id, NULL, &next));
        const Souk__Internal__V1__TrainingPage *page = self->request.response;
        TRY(sample_add_page(self->sample, slice_of(page->actors.data, page->actors.len)));
        next.after_high = page->last_high;
        next.after_low = page->last_low;
        more = page->more;
    }
    return STATUS_OK;
}

static enum status reading_tokens(struct reading *self, unsigned shard)
{
    const struct sample_sku *skus = self->sample->skus.slots;
    uint64_t hashes[REPLICA_TOKENS_SKUS_MAX], items[REPLICA_TOKENS_SKUS_MAX];
    for (uint32_t slot = 0, end = self->sample->skus.capacity; slot < end;) {
        struct replica_query query = {.kind = REPLICA_QUERY_TOKENS,
                                      .tokens.sku_hashes = hashes};
        uint32_t *count = &query.tokens.sku_hash_count;
        for (; slot < end && *count < REPLICA_TOKENS_SKUS_MAX; slot++) {
            const uint64_t item = skus[slot].sku_hash;
            const uint64_t sku = self->sample->products != NULL
                                     ? product_map_first_sku(self->sample->products, item)
                                     : item;
            if (item != 0 && shard_map_find(self->map, SHARD_MAP_SKU, sku) == shard) {
                items[*count] = item;
                hashes[(*count)++] = sku;
            }
        }
        if (*count > 0) {
            TRY(reading_ask(self,
                            shard_map_range(self->map, SHARD_MAP_SKU, shard)->shard_id,
                            &query, NULL));
        }
        for (uint32_t i = 0; i < *count; i++) {
            sample_set_tokens(self->sample, items[i], &self->request.answer.tokens[i]);
        }
    }
    return STATUS_OK;
}

static enum status reading_run(struct reading *self)
{
    for (unsigned i = 0; i < shard_map_count(self->map, SHARD_MAP_CUSTOMER); i++) {
        const struct shard_range *range =
            shard_map_range(self->map, SHARD_MAP_CUSTOMER, i);
        if (range->start <= self->wanted->hash_max) {
            TRY(reading_actors(self, range->shard_id));
        }
    }
    for (unsigned i = 0; i < shard_map_count(self->map, SHARD_MAP_SKU); i++) {
        TRY(reading_tokens(self, i));
    }
    sample_sort(self->sample);
    return sample_bytes(self->sample) > self->wanted->bytes_max ? STATUS_MEMORY_FULL
                                                                : STATUS_OK;
}

enum status trainer_read_sample(struct service *service,
                                const struct sample_request *request,
                                struct sample *sample)
{
    struct reading reading = {.service = service,
                              .wanted = request,
                              .map = shard_map_newest(service->map),
                              .sample = sample};
    if (service_cluster_level(service) >= FEATURE_LEVEL_5 &&
        product_map_has_variants(runtime_products(service->runtime))) {
        sample->products = runtime_products(service->runtime);
    }
    arena_init(&reading.arena, NULL, 0, 0);
    enum status status = reading_run(&reading);
    arena_close(&reading.arena);
    return status;
}
