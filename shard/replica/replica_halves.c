/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_halves.h"

#include "shard/replica/replica_private.h"

static bool parent_equals_store(const struct replica *parent)
{
    return parent->failed == STATUS_OK && parent->freeze.row.frozen &&
           parent->freeze.durable == parent->freeze.row.operation &&
           !install_freezes(&parent->install);
}

struct store_batch *replica_halves_begin(struct replica_halves *halves,
                                         struct replica *parent,
                                         const struct layout *layout)
{
    if (parent == NULL || parent->options.kind != REPLICA_SKU ||
        !parent_equals_store(parent)) {
        return NULL;
    }
    const struct layout_shard *children =
        layout_children(layout, parent->options.shard_id);
    for (unsigned side = 0; side < 2; side++) {
        struct replica_options options = parent->options;
        options.shard_id = children[side].shard_id;
        options.range =
            (struct key_range){.start = children[side].start, .end = children[side].end};
        halves->machines[side] = machine_sku_new(&options);
    }
    halves->cut = children[1].start;
    machine_sku_copy_activity(parent->machine, &halves->activity);
    return &halves->activity;
}

void replica_halves_divide(struct replica_halves *halves, struct replica *parent)
{
    machine_sku_divide(parent->machine, halves->cut, halves->machines);
}

enum status replica_halves_open(struct replica_halves *halves,
                                const struct replica_options *options, struct moment now,
                                struct problem *problem, struct replica **out_replica)
{
    struct machine **half = &halves->machines[options->range.start == halves->cut];
    struct replica *replica;
    if (*half == NULL) {
        return replica_open(options, now, problem, out_replica);
    }
    TRY(replica_open_begin(options, now, problem, &replica));
    replica->machine->ops->free(replica->machine);
    replica->machine = *half;
    *half = NULL;
    replica->load.status = machine_sku_load_half(replica->machine, replica->applied_index,
                                                 &halves->activity);
    TRY(replica_open_end(replica, now, problem));
    *out_replica = replica;
    return STATUS_OK;
}

void replica_halves_close(struct replica_halves *halves)
{
    for (unsigned side = 0; side < 2; side++) {
        if (halves->machines[side] != NULL) {
            halves->machines[side]->ops->free(halves->machines[side]);
        }
    }
    store_batch_close(&halves->activity);
    *halves = (struct replica_halves){0};
}
