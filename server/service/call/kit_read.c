/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/kit_read.h"

#include "server/service/call/service_private.h"
#include "shard/inventory/kit.h"

struct kit_round {
    struct edge edge;
    struct scatter scatter;
    struct inventory_query query; /* but for its SKUs */
    struct slice *ids;
    uint32_t count;
    const struct inventory_availability **found; /* of each; NULL: not read */
    /* kit_read */
    const struct slice *asked;
    uint32_t asked_count;
    kit_read_done *done;
    void *user;
    /* kit_read_stock */
    struct scatter *first;
    scatter_finish *again;
};

static struct kit_round *round_new(const struct edge *edge, struct arena *arena)
{
    struct kit_round *round = arena_zalloc(arena, sizeof *round);
    if (round != NULL) {
        round->edge = *edge;
        round->edge.arena = arena;
        round->query.kind = INVENTORY_QUERY_AVAILABILITY;
        scatter_init(&round->scatter, &round->edge);
    }
    return round;
}

static enum status round_fill(struct shard_request *part, void *user)
{
    const struct kit_round *round = user;
    struct slice *ids = arena_alloc(part->arena, part->item_count * sizeof *ids);
    for (uint32_t i = 0; i < part->item_count; i++) {
        ids[i] = round->ids[part->items[i]];
    }
    part->query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                         .inventory = round->query};
    part->query.inventory.brief = true;
    part->query.inventory.sku_ids = ids;
    part->query.inventory.sku_count = part->item_count;
    part->query.inventory.sku_hash_count = 0;
    part->query.inventory.check_lines = NULL;
    return STATUS_OK;
}

static void round_run(struct kit_round *round, scatter_finish *finish)
{
    uint64_t *keys = arena_alloc(round->scatter.arena, (round->count + 1) * sizeof *keys);
    for (uint32_t i = 0; i < round->count; i++) {
        keys[i] = hash64(round->ids[i], round->edge.service->map->hash_seed);
    }
    (void)scatter_group(&round->scatter, SHARD_MAP_SKU, keys, round->count, round_fill,
                        round);
    scatter_run(&round->scatter, finish);
}

static struct kit_round *round_gather(struct scatter *scatter)
{
    struct kit_round *round = CONTAINER_OF(scatter, struct kit_round, scatter);
    round->found = arena_zalloc(scatter->arena, (round->count + 1) * sizeof(void *));
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        const struct inventory_answer *answer = &part->answer.inventory;
        for (uint32_t i = 0; part->status == STATUS_OK && i < part->item_count &&
                             i < answer->availability_count;
             i++) {
            round->found[part->items[i]] = &answer->availabilities[i];
        }
    }
    return round;
}

/* --- Parts ---------------------------------------------------------------------------------- */

static void kits_got(struct scatter *scatter)
{
    const struct kit_round *round = round_gather(scatter);
    struct slice *kits =
        arena_zalloc(scatter->arena, (round->asked_count + 1) * sizeof *kits);
    for (uint32_t i = 0, at = 0; i < round->asked_count; i++) {
        const struct inventory_availability *found =
            round->asked[i].size > 0 ? round->found[at++] : NULL;
        kits[i] = found != NULL && found->found ? found->sku->kit : kits[i];
    }
    uint64_t failed_id = 0;
    for (unsigned p = 0; p < scatter->part_count && failed_id == 0; p++) {
        const struct shard_request *part = scatter->parts[p];
        failed_id = part->status != STATUS_OK ? part->call.shard_id : 0;
    }
    round->done(round->user, scatter_status(scatter), failed_id, kits);
}

void kit_read(const struct edge *edge, const struct slice *sku_ids, uint32_t count,
              kit_read_done *done, void *user)
{
    struct kit_round *round = sku_ids != NULL ? round_new(edge, edge->arena) : NULL;
    if (round == NULL) {
        done(user, STATUS_TOO_LARGE, 0, NULL);
        return;
    }
    round->asked = sku_ids;
    round->asked_count = count;
    round->done = done;
    round->user = user;
    round->ids = arena_alloc(round->scatter.arena, (count + 1) * sizeof *round->ids);
    for (uint32_t i = 0; i < count; i++) {
        round->ids[round->count] = sku_ids[i];
        round->count += sku_ids[i].size > 0;
    }
    round_run(round, kits_got);
}

/* --- Stock ---------------------------------------------------------------------------------- */

static uint32_t stock_count(const struct shard_request *part)
{
    return part->status == STATUS_OK && part->kind == SHARD_CALL_READ &&
                   part->query.kind == REPLICA_QUERY_INVENTORY
               ? part->answer.inventory.availability_count
               : 0;
}

static void stock_got(struct scatter *scatter)
{
    const struct kit_round *round = round_gather(scatter);
    uint32_t at = 0;
    for (unsigned p = 0; p < round->first->part_count; p++) {
        struct shard_request *call = round->first->parts[p];
        uint32_t count = stock_count(call);
        if (count == 0) {
            continue;
        }
        struct inventory_availability *all = arena_copy(
            scatter->arena, call->answer.inventory.availabilities, count * sizeof *all);
        call->answer.inventory.availabilities = all;
        for (uint32_t i = 0; i < count; i++) {
            struct slice kit =
                kit_unlimited(&all[i]) ? all[i].sku->kit : slice_of(NULL, 0);
            if (kit.size > 0) {
                struct inventory_sku *sku =
                    arena_copy(scatter->arena, all[i].sku, sizeof *sku);
                all[i].parts = round->found + at;
                kit_fill_cost(sku, all[i].parts, service_now().wall_ms);
                all[i].sku = sku;
            }
            for (struct kit_part part; kit_next(&kit, &part); at++) {
                kit_limit(&all[i], round->found[at], part.quantity,
                          round->query.demand.quantity);
            }
        }
    }
    round->again(round->first);
}

bool kit_read_stock(struct scatter *scatter, scatter_finish *again)
{
    const struct inventory_query *query = NULL;
    struct buffer ids = {0};
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        for (uint32_t i = 0; i < stock_count(call); i++) {
            const struct inventory_availability *one =
                &call->answer.inventory.availabilities[i];
            struct slice kit = kit_unlimited(one) ? one->sku->kit : slice_of(NULL, 0);
            for (struct kit_part part; kit_next(&kit, &part);
                 query = &call->query.inventory) {
                buffer_append(&ids, &part.sku_id, sizeof part.sku_id);
            }
        }
    }
    if (query == NULL) {
        return false;
    }
    struct kit_round *round = round_new(scatter->edge, scatter->arena);
    round->query = *query;
    round->first = scatter;
    round->again = again;
    round->ids = arena_copy(scatter->arena, ids.data, ids.size);
    round->count = (uint32_t)(ids.size / sizeof *round->ids);
    buffer_close(&ids);
    round_run(round, stock_got);
    return true;
}
