/* SPDX-License-Identifier: Apache-2.0 */
/* A watch of stock: what is asked of the shards, and what the watcher is told. */
#include <stdlib.h>
#include <string.h>

#include "proto/souk/v1/stock.grpc-c.h"
#include "server/service/call/handler.h"
#include "server/service/convert/check.h"
#include "server/service/convert/warehouse_view.h"
#include "server/service/watch/watch_private.h"

enum {
    WATCH_SKUS_MAX = 1000,
    WATCH_LOCATIONS_MAX = 100,
    WATCH_PAGE_CHANGES = 500,
    WATCH_PAGE_LEVELS = 500,
    WATCH_PAGE_SKUS = 50, /* of a snapshot of named SKUs, each at all its locations */
};

/* --- Asking ---------------------------------------------------------------------------- */

static void stock_ask(struct watch_part *part)
{
    uint32_t left = part->sku_count - part->sku_next;
    struct inventory_query query = {.location_ids = part->watch->stock.location_ids,
                                    .location_count = part->watch->stock.location_count,
                                    .locations_known = true};
    if (part->phase == WATCH_SNAPSHOT && part->sku_count > 0) {
        query.kind = INVENTORY_QUERY_LEVEL_BATCH;
        query.sku_ids = part->sku_ids + part->sku_next;
        query.sku_count = left < WATCH_PAGE_SKUS ? left : WATCH_PAGE_SKUS;
    } else if (part->phase == WATCH_SNAPSHOT) {
        query.kind = INVENTORY_QUERY_LEVEL_LIST;
        query.page_size = WATCH_PAGE_LEVELS;
    } else {
        query.kind = INVENTORY_QUERY_FEED;
        query.sku_hashes = part->sku_hashes;
        query.sku_hash_count = part->sku_count;
        query.page_size = WATCH_PAGE_CHANGES;
    }
    watch_ledger_query(part, query);
}

static bool stock_snapshot_over(struct watch_part *part)
{
    part->sku_next += part->request.query.inventory.sku_count;
    return part->sku_count > 0 ? part->sku_next == part->sku_count
                               : watch_ledger_list_over(part);
}

/* --- Messages -------------------------------------------------------------------------- */

static bool watch_wants_location(const struct watch *watch, struct slice location_id)
{
    for (uint32_t i = 0; i < watch->stock.location_count; i++) {
        if (slice_equal(watch->stock.location_ids[i], location_id)) {
            return true;
        }
    }
    return watch->stock.location_count == 0;
}

static enum status stock_send_levels(struct watch *watch, struct watch_part *part)
{
    const struct inventory_answer *answer = &part->request.answer.inventory;
    struct reply reply = {.arena = &part->arena};
    Souk__V1__WatchStockResponse message = SOUK__V1__WATCH_STOCK_RESPONSE__INIT;
    Souk__V1__StockSnapshot snapshot = SOUK__V1__STOCK_SNAPSHOT__INIT;
    REPLY_ROOM(&reply, snapshot.levels, answer->level_count);
    for (uint32_t i = 0; i < answer->level_count && !reply.failed; i++) {
        if (watch_wants_location(watch, answer->levels[i].location_id)) {
            snapshot.levels[snapshot.n_levels++] =
                reply_level(&reply, &answer->levels[i]);
        }
    }
    if (snapshot.n_levels == 0) {
        return STATUS_OK;
    }
    snapshot.stamp = reply_stamp(&reply, &part->request.call.stamp);
    message.message_case = SOUK__V1__WATCH_STOCK_RESPONSE__MESSAGE_SNAPSHOT;
    message.snapshot = &snapshot;
    return watch_send(watch, &message.base, &message.resume_token, &reply);
}

static Souk__V1__StockAlert *watch_alerts(struct reply *reply, uint32_t alerts,
                                          size_t *out_count)
{
    Souk__V1__StockAlert *list = reply_alloc(reply, INVENTORY_ALERTS * sizeof *list);
    for (unsigned alert = 1; list != NULL && alert < INVENTORY_ALERTS; alert++) {
        if (alerts & 1u << alert) {
            list[(*out_count)++] = (Souk__V1__StockAlert)alert;
        }
    }
    return list;
}

/* NULL: not wanted, or no memory. Of a move between locations, the level that is not
 * watched has no alerts. */
static Souk__V1__StockChange *watch_change(const struct watch *watch,
                                           const struct inventory_movement *movement,
                                           struct reply *reply)
{
    uint32_t alerts = watch_wants_location(watch, movement->location_id)
                          ? inventory_alerts(movement, &watch->stock.thresholds)
                          : 0;
    uint32_t to_alerts = watch_wants_location(watch, movement->to.location_id)
                             ? inventory_alerts_to(movement, &watch->stock.thresholds)
                             : 0;
    if (watch->stock.alerts != 0 && ((alerts | to_alerts) & watch->stock.alerts) == 0) {
        return NULL;
    }
    REPLY_BEGIN(reply, change, StockChange, stock_change);
    change->movement = warehouse_reply_movement(watch_warehouse(watch), reply, movement);
    change->alerts = watch_alerts(reply, alerts, &change->n_alerts);
    change->to_alerts = watch_alerts(reply, to_alerts, &change->n_to_alerts);
    return change;
}

static enum status stock_send_changes(struct watch *watch, struct watch_part *part)
{
    struct reply reply = {.arena = &part->arena};
    Souk__V1__WatchStockResponse message = SOUK__V1__WATCH_STOCK_RESPONSE__INIT;
    Souk__V1__StockChanges changes = SOUK__V1__STOCK_CHANGES__INIT;
    const struct inventory_answer *answer = &part->request.answer.inventory;
    REPLY_ROOM(&reply, changes.changes, answer->movement_count);
    for (uint32_t i = 0; i < answer->movement_count && !reply.failed; i++) {
        Souk__V1__StockChange *change =
            watch_change(watch, &answer->movements[i], &reply);
        if (change != NULL) {
            changes.changes[changes.n_changes++] = change;
        }
    }
    if (changes.n_changes == 0 && !reply.failed) {
        return STATUS_OK;
    }
    message.message_case = SOUK__V1__WATCH_STOCK_RESPONSE__MESSAGE_CHANGES;
    message.changes = &changes;
    return watch_send(watch, &message.base, &message.resume_token, &reply);
}

static enum status stock_send_heartbeat(struct watch *watch)
{
    Souk__V1__WatchStockResponse message = SOUK__V1__WATCH_STOCK_RESPONSE__INIT;
    Souk__V1__StockHeartbeat heartbeat = SOUK__V1__STOCK_HEARTBEAT__INIT;
    message.message_case = SOUK__V1__WATCH_STOCK_RESPONSE__MESSAGE_HEARTBEAT;
    message.heartbeat = &heartbeat;
    return watch_send(watch, &message.base, &message.resume_token, NULL);
}

static enum status stock_send_complete(struct watch *watch)
{
    Souk__V1__WatchStockResponse message = SOUK__V1__WATCH_STOCK_RESPONSE__INIT;
    Souk__V1__StockSnapshot snapshot = SOUK__V1__STOCK_SNAPSHOT__INIT;
    snapshot.complete = true;
    message.message_case = SOUK__V1__WATCH_STOCK_RESPONSE__MESSAGE_SNAPSHOT;
    message.snapshot = &snapshot;
    return watch_send(watch, &message.base, &message.resume_token, NULL);
}

/* --- Opening --------------------------------------------------------------------------- */

struct watch_ids {
    const char *field;
    char *const *texts;
    size_t count;
    size_t most;
};

static enum status watch_take_ids(const struct watch_ids *ids, struct arena *arena,
                                  struct slice **out, struct problem *problem)
{
    TRY(check_count(ids->field, ids->count, 0, ids->most, problem));
    *out = arena_alloc(arena, (ids->count + 1) * sizeof **out);
    TRY(check_allocated(ids->field, *out, problem));
    for (size_t i = 0; i < ids->count; i++) {
        TRY(check_id(ids->field, ids->texts[i], &(*out)[i], problem));
    }
    return STATUS_OK;
}

static int watch_by_hash(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

/* The SKUs that are watched, each with its hash and the shard that owns it. */
struct watched_skus {
    const struct slice *ids;
    uint64_t *hashes;
    unsigned *shards;
    size_t count;
};

static bool watch_has_sku(const struct watch_part *part, uint64_t hash)
{
    for (uint32_t i = 0; i < part->sku_count; i++) {
        if (part->sku_hashes[i] == hash) {
            return true;
        }
    }
    return false;
}

/* Those of one shard. */
static enum status watch_take_skus(struct watch *watch,
                                   const struct watched_skus *watched, unsigned shard,
                                   struct arena *arena)
{
    struct watch_part *part;
    uint32_t here = 0;
    for (size_t i = 0; i < watched->count; i++) {
        here += watched->shards[i] == shard;
    }
    if (here == 0 && watched->count > 0) {
        return STATUS_OK;
    }
    part = watch_ledger_add(watch, shard);
    part->sku_ids = arena_alloc(arena, (here + 1) * sizeof *part->sku_ids);
    part->sku_hashes = arena_alloc(arena, (here + 1) * sizeof *part->sku_hashes);
    if (part->sku_ids == NULL || part->sku_hashes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < watched->count; i++) {
        if (watched->shards[i] == shard && !watch_has_sku(part, watched->hashes[i])) {
            part->sku_ids[part->sku_count] = watched->ids[i];
            part->sku_hashes[part->sku_count++] = watched->hashes[i];
        }
    }
    qsort(part->sku_hashes, part->sku_count, sizeof *part->sku_hashes, watch_by_hash);
    return STATUS_OK;
}

/* A part for each shard that owns one of the SKUs; for all shards when none is named. */
static enum status watch_make_parts(struct watch *watch, const struct slice *sku_ids,
                                    size_t sku_count, struct arena *arena)
{
    const struct shard_map *map = watch->service->map;
    struct watched_skus watched = {
        .ids = sku_ids,
        .hashes = arena_alloc(arena, (sku_count + 1) * sizeof *watched.hashes),
        .shards = arena_alloc(arena, (sku_count + 1) * sizeof *watched.shards),
        .count = sku_count};
    if (watched.hashes == NULL || watched.shards == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < sku_count; i++) {
        watched.hashes[i] = key_hash(sku_ids[i], map->hash_seed);
        watched.shards[i] = shard_map_find(map, SHARD_MAP_SKU, watched.hashes[i]);
    }
    for (unsigned s = 0; s < shard_map_count(map, SHARD_MAP_SKU); s++) {
        TRY(watch_take_skus(watch, &watched, s, arena));
    }
    return STATUS_OK;
}

static enum status watch_take_request(struct watch *watch,
                                      const Souk__V1__WatchStockRequest *request,
                                      struct problem *problem)
{
    struct arena *arena = rpc_call_arena(rpc_stream_call(watch->stream));
    const struct watch_ids skus = {"sku_ids", request->sku_ids, request->n_sku_ids,
                                   WATCH_SKUS_MAX};
    const struct watch_ids locations = {"location_ids", request->location_ids,
                                        request->n_location_ids, WATCH_LOCATIONS_MAX};
    struct slice *sku_ids;
    TRY(watch_take_ids(&skus, arena, &sku_ids, problem));
    TRY(watch_take_ids(&locations, arena, &watch->stock.location_ids, problem));
    REJECT_IF(request->reorder_point < 0, "reorder_point", "from 0, for none");
    watch->stock.location_count = (uint32_t)request->n_location_ids;
    watch->changes_only = request->changes_only;
    watch->stock.thresholds =
        (struct inventory_thresholds){request->low_stock, request->reorder_point};
    for (size_t i = 0; i < request->n_alerts; i++) {
        watch->stock.alerts |= 1u << (unsigned)request->alerts[i];
    }
    if (watch_make_parts(watch, sku_ids, request->n_sku_ids, arena) != STATUS_OK) {
        return problem_set(problem, STATUS_TOO_LARGE, "sku_ids",
                           "too many for one watch; watch them in several");
    }
    return watch_ledger_resume(watch, request->resume_token, problem);
}

static void watch_stock_open(struct rpc_stream *stream,
                             const Souk__V1__WatchStockRequest *request, void *context)
{
    static const struct watch_kind kind = {
        .ask = stock_ask,
        .read = watch_ledger_read,
        .send_snapshot = stock_send_levels,
        .snapshot_over = stock_snapshot_over,
        .send_changes = stock_send_changes,
        .send_complete = stock_send_complete,
        .send_heartbeat = stock_send_heartbeat,
    };
    struct watch *watch = watch_new(&kind, context, stream);
    struct problem problem;
    watch_start(watch, watch_take_request(watch, request, &problem), &problem);
}

RPC_STREAM(stock, watch_stock) = {.open = watch_stock_open, .events = WATCH_RUN_EVENTS};
