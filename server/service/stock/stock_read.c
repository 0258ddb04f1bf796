/* SPDX-License-Identifier: Apache-2.0 */
/* The reading handlers of souk.v1.StockService. */
#include "proto/souk/v1/stock.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/convert/warehouse_view.h"

/* --- One level --------------------------------------------------------------------- */

RPC_REPLY(stock_got_level, GetStockLevel, get_stock_level)
{
    if (one->answer.inventory.level_count > 0) {
        response->level = reply_level(reply, &one->answer.inventory.levels[0]);
    }
}

RPC_INTAKE(GetStockLevel, edge_one, one)
{
    struct slice *ids; /* the SKU, the location, the channel */
    ids = arena_alloc(edge->arena, 3 * sizeof *ids);
    TRY(edge_allocated(ids, problem));
    TRY(check_id("sku_id", request->sku_id, &ids[0], problem));
    TRY(check_id("location_id", request->location_id, &ids[1], problem));
    TRY(check_text("channel", request->channel, INVENTORY_ID_BYTES_MAX, &ids[2],
                   problem));
    TRY(edge_read_options(edge, request->read, problem));
    one->query =
        INVENTORY_READ(LEVEL, .sku_ids = &ids[0], .sku_count = 1, .location_ids = &ids[1],
                       .location_count = 1, .demand.channel = ids[2]);
    edge_ask_owner(one, ids[0], stock_got_level);
    return STATUS_OK;
}

/* --- Many SKUs --------------------------------------------------------------------- */

static void stock_got_levels(struct edge_many *many)
{
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__BatchGetStockLevelsResponse response =
        SOUK__V1__BATCH_GET_STOCK_LEVELS_RESPONSE__INIT;
    if (!edge_many_read_ok(many)) {
        return;
    }
    size_t bytes_before = reply.arena->used_bytes;
    size_t levels = 0, missing = 0;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        levels += many->scatter.parts[p]->answer.inventory.level_count;
        missing += many->scatter.parts[p]->answer.inventory.missing_count;
    }
    REPLY_ROOM(&reply, response.levels, levels);
    REPLY_ROOM(&reply, response.missing_sku_ids, missing);
    const Souk__V1__BatchGetStockLevelsRequest *request = many->request;
    response.unavailable_sku_ids =
        edge_many_unavailable(many, request->sku_ids, request->n_sku_ids, &reply,
                              &response.n_unavailable_sku_ids);
    response.stamps = edge_many_stamps(many, &reply, &response.n_stamps);
    for (unsigned p = 0; p < many->scatter.part_count && !reply.failed; p++) {
        const struct inventory_answer *answer = &many->scatter.parts[p]->answer.inventory;
        for (uint32_t i = 0; i < answer->level_count; i++) {
            response.levels[response.n_levels++] =
                reply_level(&reply, &answer->levels[i]);
        }
        for (uint32_t i = 0; i < answer->missing_count; i++) {
            response.missing_sku_ids[response.n_missing_sku_ids++] =
                reply_text(&reply, answer->missing[i]);
        }
    }
    /* No field is shared, and none takes twice its memory on the wire. */
    bool small =
        !reply.failed && 2 * (reply.arena->used_bytes - bytes_before) <=
                             (size_t)many->edge.service->settings->message_max_bytes;
    if (small || edge_many_fits(many, &reply, &response.base)) {
        edge_many_reply(many, NULL, &response.base);
    }
}

RPC_INTAKE(BatchGetStockLevels, edge_many, many)
{
    struct inventory_query query = {.kind = INVENTORY_QUERY_LEVEL_BATCH,
                                    .location_count = (uint32_t)request->n_location_ids};
    struct slice *locations = NULL;
    TRY(edge_read_options(edge, request->read, problem));
    TRY(edge_ids(edge, "location_ids", request->location_ids, request->n_location_ids,
                 &locations, problem));
    TRY(check_text("channel", request->channel, INVENTORY_ID_BYTES_MAX,
                   &query.demand.channel, problem));
    many->allow_partial = request->allow_partial;
    query.location_ids = locations;
    TRY(edge_many_by_sku(many, "sku_ids", request->sku_ids, request->n_sku_ids, &query,
                         problem));
    edge_many_submit(many, stock_got_levels);
    return STATUS_OK;
}

/* --- Lists ------------------------------------------------------------------------- */

/* A level includes the movements of its shard's ancestors, which keep their shard_id. Stamps for
 * those let a client compare any movement with the page. */
static void stock_stamp_ancestors(const struct edge_list *list, struct reply *reply,
                                  void *message)
{
    Souk__V1__ListStockLevelsResponse *response = message;
    const struct shard_map *map = list->edge.service->map;
    size_t own = response->n_stamps;
    Souk__V1__ReadStamp **stamps =
        reply_alloc(reply, (own + map->parent_count + 1) * sizeof *stamps);
    if (reply->failed) {
        return;
    }
    memcpy(stamps, response->stamps, own * sizeof *stamps);
    response->stamps = stamps;
    for (const struct edge_page *page = list->first; page != NULL; page = page->next) {
        struct replica_stamp stamp = page->stamp;
        while ((stamp.shard_id = shard_map_parent(map, stamp.shard_id)) != 0 &&
               !reply->failed) {
            size_t at = own;
            while (at < response->n_stamps && stamps[at]->shard_id != stamp.shard_id) {
                at++;
            }
            if (at == response->n_stamps) {
                stamps[response->n_stamps++] = reply_stamp(reply, &stamp);
            }
        }
    }
}

EDGE_LIST_ITEM(stock_level_item, levels, reply_level)

static void *stock_deficit_item(const struct edge_list *list, struct reply *reply,
                                const struct edge_page *page, uint32_t index)
{
    return page->answer.inventory.levels[index].deficit > 0
               ? stock_level_item(list, reply, page, index)
               : NULL;
}

/* The SKU that a list is about, and the fingerprint of what was asked. */
struct stock_subject {
    struct slice ids[2]; /* the SKU, the location; either may be empty */
    uint64_t sku_hash;
    uint64_t fingerprint;
    struct inventory_movements_wanted wanted;
};

static enum status stock_subject_make(struct edge_list *list, const char *sku_id,
                                      const char *location_id, struct stock_subject **out,
                                      struct problem *problem)
{
    uint64_t seed = list->edge.service->map->hash_seed;
    struct stock_subject *subject = arena_zalloc(list->edge.arena, sizeof *subject);
    TRY(check_allocated("", subject, problem));
    TRY(check_id_or_empty("sku_id", sku_id, &subject->ids[0], problem));
    TRY(check_id_or_empty("location_id", location_id, &subject->ids[1], problem));
    subject->sku_hash = hash64(subject->ids[0], seed);
    subject->fingerprint = subject->ids[0].size > 0 ? subject->sku_hash : 0;
    if (subject->ids[1].size > 0) {
        subject->fingerprint ^= hash_mix(hash64(subject->ids[1], seed));
    }
    *out = subject;
    return STATUS_OK;
}

RPC_INTAKE(ListStockLevels, edge_list, list)
{
    struct stock_subject *subject;
    struct slice channel;
    bool one;
    TRY(stock_subject_make(list, request->sku_id, "", &subject, problem));
    TRY(check_text("channel", request->channel, INVENTORY_ID_BYTES_MAX, &channel,
                   problem));
    one = subject->ids[0].size > 0;
    const struct inventory_query query = {.kind = INVENTORY_QUERY_LEVEL_LIST,
                                          .sku_ids = subject->ids,
                                          .sku_count = one ? 1 : 0,
                                          .demand.channel = channel};
    const struct edge_listing listing = {
        .list = PAGE_LIST_LEVELS,
        .fingerprint = subject->fingerprint,
        EDGE_LIST_REQUEST(request),
        .only = one ? &subject->sku_hash : NULL,
        .query = query,
        .count_offset = EDGE_LIST_COUNT(level_count),
        .item = request->deficit_only ? stock_deficit_item : stock_level_item,
        .amend = stock_stamp_ancestors};
    return edge_list_start(list, &listing, problem);
}

static void *stock_movement_item(const struct edge_list *list, struct reply *reply,
                                 const struct edge_page *page, uint32_t index)
{
    const struct warehouse *warehouse = warehouse_of(list->edge.rpc);
    const struct inventory_movements_wanted *wanted = &list->listing.query.wanted;
    const struct inventory_movement *movement = &page->answer.inventory.movements[index];
    /* A match would reveal what a foreign movement leaves out. */
    bool own_only = wanted->reference.size + wanted->lot.size + wanted->serial.size > 0;
    return !own_only || warehouse_owns_movement(warehouse, movement)
               ? warehouse_reply_movement(warehouse, reply, movement)
               : NULL;
}

static enum status stock_movements_traced(const struct service *service,
                                          const Souk__V1__ListMovementsRequest *request,
                                          struct stock_subject *subject,
                                          struct problem *problem)
{
    struct inventory_movements_wanted *wanted = &subject->wanted;
    TRY(check_text("lot", request->lot, INVENTORY_REFERENCE_BYTES_MAX, &wanted->lot,
                   problem));
    TRY(check_text("serial", request->serial, INVENTORY_REFERENCE_BYTES_MAX,
                   &wanted->serial, problem));
    if (wanted->lot.size == 0 && wanted->serial.size == 0) {
        return STATUS_OK;
    }
    subject->fingerprint ^=
        hash64(wanted->serial, hash64(wanted->lot, service->map->hash_seed));
    return service_require_level(service, FEATURE_LEVEL_2, "selecting by lot or serial",
                                 problem);
}

/* Time, reference and SKUs that are gone, which a page token is bound to as well. */
static enum status stock_movements_wanted(const Souk__V1__ListMovementsRequest *request,
                                          uint64_t seed, struct stock_subject *subject,
                                          struct problem *problem)
{
    struct inventory_movements_wanted *wanted = &subject->wanted;
    uint64_t mixed;
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &wanted->reference, problem));
    TRY(check_time("start_time", request->start_time, &wanted->start_ms, problem));
    if (request->end_time != NULL) {
        TRY(check_time("end_time", request->end_time, &wanted->end_ms, problem));
        REJECT_IF(wanted->end_ms <= wanted->start_ms || wanted->end_ms <= 0, "end_time",
                  "must be after start_time");
    }
    if (wanted->reference.size == 0 && wanted->start_ms == 0 && wanted->end_ms == 0 &&
        !request->with_deleted) {
        return STATUS_OK;
    }
    mixed = hash64(wanted->reference, seed);
    mixed = hash_mix(mixed ^ hash_mix((uint64_t)wanted->start_ms + 1));
    mixed ^= request->with_deleted ? 1 : 0;
    subject->fingerprint ^= hash_mix(mixed ^ hash_mix((uint64_t)wanted->end_ms + 2));
    return STATUS_OK;
}

RPC_INTAKE(ListMovements, edge_list, list)
{
    struct stock_subject *subject;
    bool one;
    TRY(stock_subject_make(list, request->sku_id, request->location_id, &subject,
                           problem));
    TRY(stock_movements_traced(service, request, subject, problem));
    TRY(stock_movements_wanted(request, service->map->hash_seed, subject, problem));
    one = subject->ids[0].size > 0;
    const struct inventory_query query = {
        .kind = one && !request->with_deleted ? INVENTORY_QUERY_MOVEMENTS
                                              : INVENTORY_QUERY_LEDGER,
        .sku_ids = &subject->ids[0],
        .sku_count = one ? 1 : 0,
        .location_ids = &subject->ids[1],
        .location_count = subject->ids[1].size > 0 ? 1 : 0,
        .wanted = subject->wanted};
    const struct edge_listing listing = {.list = PAGE_LIST_MOVEMENTS,
                                         .fingerprint = subject->fingerprint,
                                         EDGE_LIST_REQUEST(request),
                                         .only = one ? &subject->sku_hash : NULL,
                                         .query = query,
                                         .count_offset = EDGE_LIST_COUNT(movement_count),
                                         .item = stock_movement_item};
    return edge_list_start(list, &listing, problem);
}
