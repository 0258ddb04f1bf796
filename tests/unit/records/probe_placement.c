/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/directory.h"
#include "tests/unit/records/probe.h"

PROBE(directory)
{
    struct directory row;
    directory_init(&row);
    TRY(directory_decode(bytes, &row));
    SAW_NUMBERS(row.version, row.next_node_id, row.next_replica_id, row.generation,
                row.forget_count);
    for (uint32_t i = 0; i < row.node_count; i++) {
        const struct directory_node *node = &row.nodes[i];
        SAW_NUMBERS(node->nonce.high, node->dropped, node->dead,
                    node->capacity.memory_bytes);
        SAW_SLICES(slice_from_string(node->peer_address), slice_from_string(node->name));
    }
    for (uint32_t i = 0; i < row.place_count; i++) {
        const struct directory_place *place = &row.places[i];
        SAW_NUMBERS(place->shard_id, place->replica_id, place->leaving, place->let_go,
                    place->reader, place->expired, place->preferred);
    }
    for (uint32_t i = 0; i < row.sizes.count; i++) {
        SAW_NUMBERS(row.sizes.shards[i].memory_bytes, row.sizes.shards[i].fixed_bytes,
                    row.sizes.shards[i].disk_bytes);
    }
    directory_encode(&row, out);
    directory_close(&row);
    return STATUS_OK;
}

PROBE(spec)
{
    struct spec row;
    TRY(spec_decode(bytes, &row));
    SAW_NUMBERS(row.replication_factor, row.sku_shards, row.customer_shards,
                row.dead_after_ms, row.paused, row.sku_shards_before,
                row.shard_max_bytes);
    SAW_SLICES(slice_from_string(row.nodes[0].name));
    spec_encode(&row, out);
    return STATUS_OK;
}

PROBE(layout)
{
    struct layout row = {0};
    TRY(layout_decode(bytes, &row));
    SAW_NUMBERS(row.revision, row.operation, row.splitting_id, row.aborting);
    for (uint32_t i = 0; i < row.shard_count; i++) {
        SAW_NUMBERS(row.shards[i].shard_id, row.shards[i].start, row.shards[i].parent_id,
                    row.shards[i].retired_by);
    }
    layout_encode(&row, out);
    layout_close(&row);
    return STATUS_OK;
}
