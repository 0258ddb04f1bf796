/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/layout.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/placement/directory.h"
#include "shard/placement/record.h"

enum {
    LAYOUT_FORMAT = 1,
};

void layout_close(struct layout *layout)
{
    free(layout->shards);
    *layout = (struct layout){0};
}

void layout_copy(struct layout *to, const struct layout *from)
{
    struct layout copy = *from;
    copy.shards = from->shard_count > 0
                      ? memory_copy(from->shards, from->shard_count * sizeof *copy.shards)
                      : NULL;
    layout_close(to);
    *to = copy;
}

void layout_add(struct layout *layout, const struct layout_shard *shard)
{
    size_t at = layout->shard_count, capacity = layout->shard_count;
    memory_reserve((void **)&layout->shards, &capacity, at + 1, sizeof *shard);
    for (; at > 0 && layout->shards[at - 1].shard_id > shard->shard_id; at--) {
        layout->shards[at] = layout->shards[at - 1];
    }
    layout->shards[at] = *shard;
    layout->shard_count++;
}

static int layout_compare(const void *key, const void *item)
{
    uint64_t wanted = *(const uint64_t *)key;
    uint64_t found = ((const struct layout_shard *)item)->shard_id;
    return (wanted > found) - (wanted < found);
}

const struct layout_shard *layout_find(const struct layout *layout, uint64_t shard_id)
{
    return layout->shard_count > 0
               ? bsearch(&shard_id, layout->shards, layout->shard_count,
                         sizeof *layout->shards, layout_compare)
               : NULL;
}

const struct layout_shard *layout_children(const struct layout *layout,
                                           uint64_t parent_id)
{
    for (size_t i = 0; parent_id != 0 && i + 1 < layout->shard_count; i++) {
        if (layout->shards[i].parent_id == parent_id) {
            return &layout->shards[i];
        }
    }
    return NULL;
}

uint32_t layout_depth(const struct layout *layout, const struct layout_shard *shard)
{
    uint32_t depth = 0;
    while ((shard = layout_find(layout, shard->parent_id)) != NULL) {
        depth++;
    }
    return depth;
}

uint32_t layout_count(const struct layout *layout, enum layout_table table)
{
    uint32_t count = 0;
    for (size_t i = 0; i < layout->shard_count; i++) {
        count += layout->shards[i].table == table && layout->shards[i].retired_by == 0;
    }
    return count;
}

/* Its width less one, which fits into 64 bits. */
static uint64_t layout_span(const struct layout_shard *shard)
{
    return shard->end - shard->start - 1;
}

const struct layout_shard *layout_widest(const struct layout *layout,
                                         enum layout_table table)
{
    const struct layout_shard *widest = NULL;
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        if (shard->table == table && shard->retired_by == 0 &&
            (widest == NULL || layout_span(shard) > layout_span(widest))) {
            widest = shard;
        }
    }
    return widest;
}

uint64_t layout_cut(const struct layout_shard *shard, uint32_t buckets)
{
    buckets = shard->table == LAYOUT_SKU ? LAYOUT_PIECES : buckets;
    if (buckets < 2) {
        return 0;
    }
    uint64_t width = UINT64_MAX / buckets + 1;
    uint64_t half = (layout_span(shard) / width + 1) / 2;
    return half > 0 ? shard->start + half * width : 0;
}

static void layout_wire(struct wire *wire, struct layout *layout)
{
    wire_nonzero_version(wire, LAYOUT_FORMAT, LAYOUT_FORMAT);
    wire_u64(wire, &layout->revision);
    wire_u64(wire, &layout->operation);
    wire_u64(wire, &layout->splitting_id);
    WIRE_BOUNDED(wire, layout->aborting, 1);
    uint64_t count = wire_bounded(wire, layout->shard_count, LAYOUT_SHARDS_MAX);
    for (uint32_t i = 0; i < count && wire_ok(wire); i++) {
        struct layout_shard *shard =
            wire_writes(wire) ? &layout->shards[i] : &(struct layout_shard){0};
        WIRE_BOUNDED(wire, shard->shard_id, DIRECTORY_SHARD_ID - 1);
        WIRE_BOUNDED(wire, shard->table, LAYOUT_CUSTOMER);
        wire_fixed(wire, &shard->start);
        wire_fixed(wire, &shard->end);
        wire_u64(wire, &shard->parent_id);
        WIRE_BOUNDED(wire, shard->retired_by, layout->operation);
        WIRE_BOUNDED(wire, shard->born_replicas, DIRECTORY_NODES_MAX);
        wire_require(wire, shard->table != 0 && shard->parent_id < shard->shard_id);
        wire_require(wire, shard->end == 0 || shard->end > shard->start);
        wire_require(wire, layout_find(layout, shard->shard_id) == NULL);
        if (!wire_writes(wire)) {
            layout_add(layout, shard);
        }
    }
}

void layout_encode(const struct layout *layout, struct buffer *out)
{
    layout_wire(WIRE_WRITER(out), WIRE_MUTABLE(layout));
}

/* Do two children divide each retired shard, and does the one being split still serve? */
static bool layout_consistent(const struct layout *layout)
{
    const struct layout_shard *splitting = layout_find(layout, layout->splitting_id);
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        const struct layout_shard *child =
            shard->retired_by != 0 ? layout_children(layout, shard->shard_id) : NULL;
        if (shard->retired_by != 0 &&
            (child == NULL || child[1].parent_id != shard->shard_id ||
             child[0].start != shard->start || child[0].end != child[1].start ||
             child[1].end != shard->end)) {
            return false;
        }
    }
    return layout->splitting_id == 0 || (splitting != NULL && splitting->retired_by == 0);
}

enum status layout_decode(struct slice bytes, struct layout *out_layout)
{
    struct layout layout = {0};
    struct wire *wire = WIRE_READER(bytes, NULL);
    layout_wire(wire, &layout);
    wire_require(wire, layout.shard_count > 0 && layout_consistent(&layout));
    if (wire_finish(wire) != STATUS_OK) {
        layout_close(&layout);
        return wire_result(wire);
    }
    layout_close(out_layout);
    *out_layout = layout;
    return STATUS_OK;
}
