/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/service.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/rpc/rpc_message.h"
#include "proto/rpc/rpc_server.h"
#include "proto/souk/v1/event.pb-c.h"
#include "proto/souk/v1/hold.pb-c.h"
#include "proto/souk/v1/import.pb-c.h"
#include "proto/souk/v1/recommend.pb-c.h"
#include "proto/souk/v1/stock.pb-c.h"
#include "server/coordinator/hedge.h"
#include "server/service/archive/archive_read.h"
#include "server/service/call/location_repair.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/last_backup.h"
#include "server/service/explain/answer_desk.h"
#include "server/service/explain/answer_memory.h"
#include "server/service/explain/erasures.h"
#include "server/service/forecast/demand_loader.h"
#include "server/service/merchandising/holder.h"
#include "server/service/merchandising/label_loader.h"
#include "server/service/price/codes.h"
#include "server/service/price/sampler.h"
#include "server/service/ranker/ranker_holder.h"
#include "server/service/recommend/list_refresher.h"
#include "server/service/recommend/recommend_admission.h"
#include "server/service/token.h"
#include "server/service/trigger/trigger_scanner.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

static void service_init_own(struct service *service)
{
    log_limit_init(&service->slow_log);
    log_limit_init(&service->given_up_log);
    log_limit_init(&service->retry_log);
}

static void service_close_own(struct service *service)
{
    erasures_free(service->erasures);
    log_limit_close(&service->slow_log);
    log_limit_close(&service->given_up_log);
    log_limit_close(&service->retry_log);
}

static void service_desk_serve(void *service, struct shard_call *call)
{
    if (!purge_desk_serve(service, call) && !scrub_desk_serve(service, call) &&
        !conditions_desk_serve(service, call) && !history_desk_serve(service, call) &&
        !archive_desk_serve(service, call)) {
        answer_desk_serve(service, call);
    }
}

struct service *service_new(const struct service_options *options)
{
    struct service *service = memory_zalloc(sizeof *service);
    service->options = *options;
    service->settings = options->settings;
    service->map = options->map;
    service->runtime = options->runtime;
    service->incarnation =
        hash64(slice_of(options->cluster_id, SERVICE_CLUSTER_ID_BYTES), 0);
    for (unsigned i = 0; i < SERVICE_CLUSTER_ID_BYTES; i++) {
        snprintf(service->cluster_id + 2 * i, 3, "%02x", options->cluster_id[i]);
    }
    service_make_pseudonym_key(service);
    service->signer = token_signer_start(service->runtime, &options->secrets.token);
    service_init_own(service);
    service->hedge_count = runtime_loop_count(service->runtime);
    service->hedges = memory_zalloc(service->hedge_count * sizeof *service->hedges);
    service->bundle_pauses =
        memory_zalloc(service->hedge_count * sizeof *service->bundle_pauses);
    service->gates = memory_alloc(service->hedge_count * sizeof *service->gates);
    for (unsigned i = 0; i < service->hedge_count; i++) {
        recommend_gates_init(&service->gates[i]);
        hedge_init(&service->hedges[i], service->map,
                   (uint32_t)service->settings->hedge_percent);
    }
    service->answers = answer_memory_new(service->runtime, service->settings,
                                         options->node_id, service_nonce());
    service->erasures = erasures_start(service->runtime, service->map, service->answers);
    service->labels = label_loader_start(service);
    service->demand = demand_loader_start(service);
    service->merchandising = merchandising_holder_start(
        service->runtime, options->placements, service->labels, service->demand);
    service->desk = (struct shard_call_desk){service_desk_serve, service};
    service->trigger_scanners = trigger_scanners_start(service);
    service->ranker = ranker_holder_start(service);
    service->last_backup = last_backup_start(service->runtime);
    service->code_limiter = code_limiter_new();
    service->price_sampler = price_sampler_start(service);
    service->list_refresher = list_refresher_start(service);
    service->location_repair = location_repair_start(service);
    return service;
}

void service_use_map(struct service *service, struct rpc_server *server,
                     const struct shard_map *map)
{
    struct service *last = service_newest(service);
    struct service *newer = memory_zalloc(sizeof *newer);
    size_t own = offsetof(struct service, options);
    memcpy((char *)newer + own, (const char *)last + own, sizeof *newer - own);
    service_init_own(newer);
    newer->map = newer->options.map = map;
    newer->erasures = erasures_start(newer->runtime, map, newer->answers);
    atomic_store(&last->newer, newer);
    rpc_server_replace_context(server, last, newer);
    erasures_stop(last->erasures);
}

void service_stop(struct service *service)
{
    if (service != NULL) {
        erasures_stop(service_newest(service)->erasures);
        ranker_holder_stop(service->ranker);
        last_backup_stop(service->last_backup);
        merchandising_holder_stop(service->merchandising);
        token_signer_stop(service->signer);
    }
}

void service_free(struct service *service)
{
    if (service != NULL) {
        for (struct service *newer = atomic_load(&service->newer), *next; newer != NULL;
             newer = next) {
            next = atomic_load(&newer->newer);
            service_close_own(newer);
            free(newer);
        }
        service_close_own(service);
        ranker_holder_free(service->ranker);
        last_backup_free(service->last_backup);
        price_sampler_free(service->price_sampler);
        list_refresher_free(service->list_refresher);
        location_repair_free(service->location_repair);
        code_limiter_free(service->code_limiter);
        merchandising_holder_free(service->merchandising);
        token_signer_free(service->signer);
        label_loader_free(service->labels);
        demand_loader_free(service->demand);
        trigger_scanners_free(service->trigger_scanners);
        answer_memory_free(service->answers);
        for (unsigned i = 0; i < service->hedge_count; i++) {
            hedge_close(&service->hedges[i]);
        }
        free(service->hedges);
        free(service->bundle_pauses);
        free(service->gates);
    }
    free(service);
}

const struct shard_call_desk *service_desk(const struct service *service)
{
    return &service->desk;
}

void service_set_address(struct service *service, const char *address)
{
    snprintf(service->address, sizeof service->address, "%s", address);
}

const struct rpc_items *service_items(void)
{
    static const struct rpc_items items[] = {
        {&souk__v1__batch_adjust_stock_request__descriptor, "requests"},
        {&souk__v1__batch_create_holds_request__descriptor, "requests"},
        {&souk__v1__batch_recommend_request__descriptor, "requests"},
        {&souk__v1__import_batch__descriptor, "rows"},
        {&souk__v1__record_events_request__descriptor, "events"},
        {&souk__v1__stock_update_batch__descriptor, "updates"},
        {&souk__v1__stream_events_request__descriptor, "events"},
        {&souk__v1__stream_holds_request__descriptor, "requests"},
        {NULL, NULL},
    };
    return items;
}

void service_log_call(const struct rpc_call_record *record, void *user)
{
    struct service *service = user;
    slow_log_call(&service->slow_log, record, service->settings->slow_call_ms);
    if (record->cancelled) {
        uint64_t left_out;
        if (log_limit_admit(&service->given_up_log, record->ended_us, &left_out)) {
            log_event(LOG_INFO, "call given up by its caller",
                      LOG_STRING("method", record->path),
                      LOG_U64("took_us", record->took_us), LOG_U64("left_out", left_out));
        }
    } else if (record->status != STATUS_OK) {
        log_event(LOG_DEBUG, "call ended", LOG_STRING("method", record->path),
                  LOG_STATUS(record->status), LOG_STRING("why", record->message),
                  LOG_U64("took_us", record->took_us));
    }
}
