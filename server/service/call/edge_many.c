/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/edge_many.h"

#include "proto/pack/pack.h"
#include "server/service/service_state.h"

struct edge_many *edge_many_from(struct edge *edge, const void *request)
{
    struct edge_many *many = arena_zalloc(edge->arena, sizeof *many);
    if (many == NULL) {
        edge_fail_memory(edge);
        return NULL;
    }
    many->edge = *edge;
    many->request = request;
    scatter_init(&many->scatter, &many->edge);
    return many;
}

static void edge_many_go_on(void *user)
{
    struct edge_many *many = user;
    many->finish(many);
}

static void edge_many_ended(struct scatter *scatter)
{
    struct edge_many *many = CONTAINER_OF(scatter, struct edge_many, scatter);
    size_t bytes = many->edge.arena->used_bytes;
    bool reads = true;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        reads = reads && scatter->parts[p]->kind == SHARD_CALL_READ;
        bytes += scatter->parts[p]->arena->used_bytes;
    }
    edge_continue(&many->edge, reads && bytes > EDGE_ON_LOOP_BYTES_MAX, edge_many_go_on,
                  many);
}

void edge_many_submit(struct edge_many *many, edge_many_finish *finish)
{
    many->finish = finish;
    if (many->scatter.part_count == 1) { /* its answer is the whole response */
        many->scatter.answer_bytes_max = many->edge.arena->limit_bytes;
    }
    scatter_run(&many->scatter, edge_many_ended);
}

enum status edge_many_sku_keys(struct edge_many *many, const char *field,
                               char *const *sku_ids, size_t count,
                               const uint64_t **out_keys, struct problem *problem)
{
    const struct service *service = many->edge.service;
    TRY(check_count(field, count, 1, (size_t)service->settings->batch_max_items,
                    problem));
    uint64_t *keys = arena_alloc(many->scatter.arena, count * sizeof *keys);
    for (size_t i = 0; i < count; i++) {
        struct slice id;
        TRY(check_id_at((struct check_place){field, i, ""}, sku_ids[i], &id, problem));
        keys[i] = hash64(id, service->map->hash_seed);
    }
    *out_keys = keys;
    return STATUS_OK;
}

struct sku_read {
    char *const *sku_ids;
    struct inventory_query query;
};

static enum status sku_read_fill(struct shard_request *part, void *user)
{
    const struct sku_read *read = user;
    struct arena *arena = part->scatter->arena;
    struct slice *ids = arena_alloc(arena, part->item_count * sizeof *ids);
    struct inventory_check_line *lines =
        read->query.check_lines != NULL
            ? arena_alloc(arena, part->item_count * sizeof *lines)
            : NULL;
    for (uint32_t i = 0; i < part->item_count; i++) {
        ids[i] = slice_from_string(read->sku_ids[part->items[i]]);
        if (lines != NULL) {
            lines[i] = read->query.check_lines[part->items[i]];
        }
    }
    part->query.kind = REPLICA_QUERY_INVENTORY;
    part->query.inventory = read->query;
    part->query.inventory.sku_ids = ids;
    part->query.inventory.sku_count = part->item_count;
    part->query.inventory.check_lines = lines;
    return STATUS_OK;
}

enum status edge_many_by_sku(struct edge_many *many, const char *field,
                             char *const *sku_ids, size_t count,
                             const struct inventory_query *query, struct problem *problem)
{
    const struct sku_read read = {sku_ids, *query};
    const uint64_t *keys;
    TRY(edge_many_sku_keys(many, field, sku_ids, count, &keys, problem));
    return scatter_group(&many->scatter, SHARD_MAP_SKU, keys, (uint32_t)count,
                         sku_read_fill,
                         arena_copy(many->scatter.arena, &read, sizeof read));
}

/* `bytes` 0: it did not even fit into memory. */
static void edge_many_fail_large(struct edge_many *many, size_t bytes)
{
    size_t most = (size_t)many->edge.service->settings->message_max_bytes, items = 0;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        items += many->scatter.parts[p]->item_count;
    }
    size_t fewer = bytes > 0 ? items * (most / 8 * 7) / bytes : items / 4;
    EDGE_FAIL(&many->edge, STATUS_TOO_LARGE, "",
              "the response is too large (message_max_bytes is %zu); ask for at most %zu "
              "SKUs per request, or for fewer locations",
              most, fewer > 0 ? fewer : 1);
}

bool edge_many_fits(struct edge_many *many, const struct reply *reply,
                    const ProtobufCMessage *response)
{
    size_t bytes = reply->failed ? 0 : pack_size(response);
    if (reply->failed ||
        bytes > (size_t)many->edge.service->settings->message_max_bytes) {
        edge_many_fail_large(many, bytes);
        return false;
    }
    return true;
}

bool edge_many_read_ok(struct edge_many *many)
{
    struct problem problem;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        struct shard_request *part = many->scatter.parts[p];
        enum status status = part->status;
        if (status == STATUS_QUORUM_LOST && many->allow_partial) {
            memset(&part->answer, 0, sizeof part->answer);
            continue;
        }
        if (status == STATUS_NOT_FOUND && part->query.kind == REPLICA_QUERY_INVENTORY &&
            part->query.inventory.locations_known &&
            part->answer.inventory.missing_count > 0) {
            edge_fail_not_found(&many->edge, "location_ids", "location",
                                part->answer.inventory.missing[0], "UpsertLocation");
            return false;
        }
        if (status == STATUS_TOO_LARGE && part->query.kind == REPLICA_QUERY_INVENTORY &&
            part->query.inventory.sku_count > 0) {
            edge_many_fail_large(many, 0);
            return false;
        }
        if (status != STATUS_OK) {
            edge_fail_call(&many->edge, &part->call, status);
            return false;
        }
        if (edge_check_seen(&many->edge, &part->call.stamp, &problem) != STATUS_OK) {
            edge_fail(&many->edge, &problem);
            return false;
        }
    }
    return true;
}

bool edge_many_fenced_halfway(struct edge_many *many)
{
    bool applied = false, fenced = false;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        applied |= many->scatter.parts[p]->status == STATUS_OK;
        fenced |= many->scatter.parts[p]->status == STATUS_CANCELLED;
    }
    if (applied && fenced) {
        EDGE_FAIL(
            &many->edge, STATUS_CANCELLED, "",
            "this request was only partly applied, and GetOutcome has fenced the rest; "
            "complete it with a new request_id");
    }
    return applied && fenced;
}

char **edge_many_unavailable(const struct edge_many *many, char *const *ids, size_t count,
                             struct reply *reply, size_t *out_count)
{
    char **unavailable = many->allow_partial
                             ? (char **)reply_alloc(reply, count * sizeof *unavailable)
                             : NULL;
    *out_count = 0;
    for (unsigned p = 0; unavailable != NULL && p < many->scatter.part_count; p++) {
        const struct shard_request *part = many->scatter.parts[p];
        for (uint32_t i = 0; part->status != STATUS_OK && i < part->item_count; i++) {
            unavailable[(*out_count)++] = reply_string(reply, ids[part->items[i]]);
        }
    }
    return unavailable;
}

Souk__V1__ReadStamp **edge_many_stamps(const struct edge_many *many, struct reply *reply,
                                       size_t *out_count)
{
    Souk__V1__ReadStamp **stamps =
        reply_alloc(reply, (many->scatter.part_count + 1) * sizeof *stamps);
    *out_count = 0;
    for (unsigned p = 0; stamps != NULL && p < many->scatter.part_count; p++) {
        if (!many->allow_partial || many->scatter.parts[p]->status == STATUS_OK) {
            stamps[(*out_count)++] =
                reply_stamp(reply, &many->scatter.parts[p]->call.stamp);
        }
    }
    return stamps;
}

void edge_many_trailers(struct edge_many *many)
{
    struct replica_stamp stamps[SESSION_TOKEN_SHARDS_MAX];
    edge_trailers(&many->edge, stamps, scatter_stamps(&many->scatter, stamps), false);
}

void edge_many_reply(struct edge_many *many, const struct reply *reply,
                     const ProtobufCMessage *response)
{
    struct replica_stamp stamps[SESSION_TOKEN_SHARDS_MAX];
    edge_reply_stamped(&many->edge, reply, response, stamps,
                       scatter_stamps(&many->scatter, stamps), false);
}

void edge_many_write_trailers(struct edge_many *many)
{
    struct replica_stamp stamps[SESSION_TOKEN_SHARDS_MAX];
    bool replayed = true;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        replayed = replayed && many->scatter.parts[p]->outcomes[0].inventory.replayed;
    }
    edge_trailers(&many->edge, stamps, scatter_stamps(&many->scatter, stamps), replayed);
}

enum status edge_ids(struct edge *edge, const char *field, char *const *texts,
                     size_t count, struct slice **out, struct problem *problem)
{
    struct slice *ids = arena_alloc(edge->arena, (count + 1) * sizeof *ids);
    TRY(check_count(field, count, 0, (size_t)edge->service->settings->batch_max_items,
                    problem));
    TRY(check_allocated(field, ids, problem));
    for (size_t i = 0; i < count; i++) {
        TRY(check_id_at((struct check_place){field, i, ""}, texts[i], &ids[i], problem));
    }
    *out = ids;
    return STATUS_OK;
}
