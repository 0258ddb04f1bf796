/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/scatter.h"

#include "server/runtime/runtime.h"
#include "server/service/service_state.h"

enum {
    SCATTER_ANSWER_BYTES_MAX = 16 << 20,
};

void scatter_init(struct scatter *scatter, struct service *service, uint64_t deadline_us)
{
    *scatter = (struct scatter){.service = service, .deadline_us = deadline_us};
    arena_init(&scatter->arena, NULL, 0, 0);
    arena_charge(&scatter->arena, NULL);
}

void scatter_close(struct scatter *scatter)
{
    for (struct scatter_call *call = scatter->all; call != NULL; call = call->older) {
        arena_close(&call->arena);
    }
    arena_close(&scatter->arena);
}

static void scatter_begin(struct scatter *scatter)
{
    if (scatter->ran) {
        scatter->round = NULL;
        scatter->ran = false;
    }
}

struct scatter_call *scatter_add(struct scatter *scatter, enum shard_map_table table,
                                 uint64_t hash)
{
    struct scatter_call *call = arena_zalloc(&scatter->arena, sizeof *call);
    scatter_begin(scatter);
    call->scatter = scatter;
    call->table = table;
    call->place = shard_map_find(scatter->service->map, table, hash);
    arena_init(&call->arena, NULL, 0, SCATTER_ANSWER_BYTES_MAX);
    arena_charge(&call->arena, scatter->arena.request);
    call->next = scatter->round;
    call->older = scatter->all;
    scatter->round = scatter->all = call;
    return call;
}

void scatter_group(struct scatter *scatter, enum shard_map_table table,
                   const uint64_t *hashes, uint32_t count)
{
    const struct shard_map *map = scatter->service->map;
    struct scatter_call **by_place = arena_zalloc(
        &scatter->arena, shard_map_count(map, table) * sizeof(struct scatter_call *));
    scatter_begin(scatter);
    for (uint32_t i = 0; i < count; i++) {
        struct scatter_call **call = &by_place[shard_map_find(map, table, hashes[i])];
        if (*call == NULL) {
            *call = scatter_add(scatter, table, hashes[i]);
            (*call)->items = arena_alloc(&scatter->arena, (count - i) * sizeof(uint32_t));
        }
        (*call)->items[(*call)->item_count++] = i;
    }
}

static void scatter_ended(struct scatter *scatter)
{
    if (atomic_fetch_sub_explicit(&scatter->open, 1, memory_order_acq_rel) == 1) {
        scatter->finish(scatter);
    }
}

static void scatter_call_done(struct shard_call *call)
{
    scatter_ended(CONTAINER_OF(call, struct scatter_call, call)->scatter);
}

void scatter_run(struct scatter *scatter, void (*finish)(struct scatter *scatter))
{
    const struct service *service = scatter->service;
    scatter_begin(scatter);
    scatter->ran = true;
    scatter->finish = finish;
    atomic_store(&scatter->open, 1); /* so that it cannot end before all are submitted */
    for (struct scatter_call *one = scatter->round; one != NULL; one = one->next) {
        uint64_t shard_id =
            shard_map_range(service->map, one->table, one->place)->shard_id;
        if (one->command.size > 0) {
            one->outcome = arena_zalloc(&scatter->arena, sizeof *one->outcome);
            shard_call_init_propose(&one->call, shard_id, &one->command, 1, one->outcome);
        } else {
            shard_call_init_read(&one->call, shard_id, &one->query, &one->answer);
            one->call.fresh = scatter->fresh;
        }
        one->call.deadline_us = scatter->deadline_us;
        one->call.arena = &one->arena;
        one->call.done = scatter_call_done;
        atomic_fetch_add(&scatter->open, 1);
        enum status status = runtime_submit(service->runtime, &one->call);
        if (status != STATUS_OK) {
            one->call.status = status;
            atomic_fetch_sub(&scatter->open, 1);
        }
    }
    scatter_ended(scatter);
}

enum status scatter_status(const struct scatter_call *call)
{
    if (call->call.status != STATUS_OK) {
        return call->call.status;
    }
    return call->outcome != NULL ? call->outcome->status : call->answer.status;
}
