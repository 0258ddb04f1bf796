/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/batch.h"

#include "server/service/call/service_private.h"
#include "shard/inventory/outcome.h"
#include "shard/replica/replica_backlog.h"

enum status batch_begin(struct batch **out_batch, struct edge_many *many, size_t count,
                        struct problem *problem)
{
    size_t most = (size_t)many->edge.service->settings->batch_max_items;
    struct arena *arena = many->edge.arena;
    struct batch *batch = arena_zalloc(arena, sizeof *batch);
    TRY(check_count("requests", count, 1, most, problem));
    if (batch != NULL) {
        batch->many = many;
        batch->count = (uint32_t)count;
        batch->commands = arena_alloc(arena, count * sizeof *batch->commands);
        batch->keys = arena_alloc(arena, count * sizeof *batch->keys);
        batch->places = arena_alloc(arena, count * sizeof *batch->places);
        batch->items = arena_zalloc(arena, count * sizeof *batch->items);
    }
    if (batch == NULL || batch->commands == NULL || batch->keys == NULL ||
        batch->places == NULL || batch->items == NULL) {
        return check_failed(problem, "requests", STATUS_TOO_LARGE);
    }
    many->user = batch;
    *out_batch = batch;
    return STATUS_OK;
}

void batch_take(struct batch *batch, uint32_t place, struct slice command, uint64_t key)
{
    batch->commands[batch->proposed] = command;
    batch->keys[batch->proposed] = key;
    batch->places[batch->proposed] = place;
    batch->proposed++;
}

void batch_refuse(struct batch *batch, uint32_t place, const struct problem *problem)
{
    struct batch_item *item = &batch->items[place];
    item->problem = arena_copy(batch->many->edge.arena, problem, sizeof *problem);
    item->status = problem->status;
}

/* A leader refuses a part that has waited behind other feeds (replica_backlog.h). Clients do not
 * retry single items, so the part waits again while its deadline allows. A full queue refuses at once. */
static bool batch_waits_again(const struct shard_request *part)
{
    uint64_t *sent_us = part->user;
    const uint64_t now_us = service_now().monotonic_us;
    const uint64_t wait_us = replica_backlog_wait_us(part->edge->service->settings);
    const bool waited = now_us - *sent_us >= wait_us;
    *sent_us = now_us;
    return part->call.status == STATUS_OVERLOADED && part->call.decided_count == 0 &&
           waited && now_us + 2 * wait_us < part->deadline_us;
}

static enum status batch_fill(struct shard_request *part, void *user)
{
    const struct batch *batch = user;
    const uint64_t now_us = service_now().monotonic_us;
    struct slice *commands = shard_request_commands(part, part->item_count);
    part->user = arena_copy(part->arena, &now_us, sizeof now_us);
    part->repeat = batch_waits_again;
    for (uint32_t i = 0; i < part->item_count; i++) {
        commands[i] = batch->commands[part->items[i]];
    }
    return STATUS_OK;
}

void batch_submit(struct batch *batch, edge_many_finish *finish)
{
    (void)scatter_group(&batch->many->scatter, SHARD_MAP_SKU, batch->keys,
                        batch->proposed, batch_fill, batch);
    edge_many_submit(batch->many, finish);
}

void batch_collect(struct batch *batch)
{
    const struct scatter *scatter = &batch->many->scatter;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        for (uint32_t i = 0; i < part->item_count; i++) {
            struct batch_item *item = &batch->items[batch->places[part->items[i]]];
            item->status = shard_request_command_status(part, i);
            if (part->call.status == STATUS_OK || i < part->call.decided_count) {
                item->outcome = &part->outcomes[i];
            }
        }
    }
}

enum status batch_item_problem(const struct batch_item *item,
                               const struct refusal_names *names, struct problem *out)
{
    if (item->problem != NULL) {
        *out = *item->problem;
    } else if (item->status == STATUS_OK) {
        out->status = STATUS_OK;
        out->field[0] = out->message[0] = '\0';
    } else if (item->outcome != NULL && item->outcome->kind == REPLICA_SKU) {
        refusal_of_outcome(&item->outcome->inventory, names, out);
    } else {
        check_failed(out, "", item->status);
    }
    return out->status;
}
