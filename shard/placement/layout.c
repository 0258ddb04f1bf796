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

void layout_encode(const struct layout *layout, struct buffer *out)
{
    encode_u8(out, LAYOUT_FORMAT);
    encode_varint(out, layout->revision);
    encode_varint(out, layout->operation);
    encode_varint(out, layout->splitting_id);
    encode_u8(out, layout->aborting);
    encode_varint(out, layout->shard_count);
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        encode_varint(out, shard->shard_id);
        encode_u8(out, (uint8_t)shard->table);
        encode_le64(out, shard->start);
        encode_le64(out, shard->end);
        encode_varint(out, shard->parent_id);
        encode_varint(out, shard->retired_by);
        encode_varint(out, shard->born_replicas);
    }
}

static void layout_read_shard(struct reader *reader, struct layout *layout)
{
    struct layout_shard shard = {0};
    shard.shard_id = record_read_bounded(reader, DIRECTORY_SHARD_ID - 1);
    shard.table = (enum layout_table)record_read_bounded(reader, LAYOUT_CUSTOMER);
    shard.start = read_le64(reader);
    shard.end = read_le64(reader);
    shard.parent_id = read_varint(reader);
    shard.retired_by = record_read_bounded(reader, layout->operation);
    shard.born_replicas = (uint32_t)record_read_bounded(reader, DIRECTORY_NODES_MAX);
    if (shard.table == 0 || shard.parent_id >= shard.shard_id ||
        (shard.end != 0 && shard.end <= shard.start) ||
        layout_find(layout, shard.shard_id) != NULL) {
        reader_fail(reader);
    }
    layout_add(layout, &shard);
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
    struct reader reader;
    reader_init(&reader, bytes);
    uint8_t format = read_u8(&reader);
    if (format != LAYOUT_FORMAT) {
        return format == 0 ? STATUS_CHECKSUM : STATUS_VERSION;
    }
    layout.revision = read_varint(&reader);
    layout.operation = read_varint(&reader);
    layout.splitting_id = read_varint(&reader);
    layout.aborting = record_read_bounded(&reader, 1) != 0;
    uint64_t count = record_read_bounded(&reader, LAYOUT_SHARDS_MAX);
    for (uint64_t i = 0; i < count && !reader.failed; i++) {
        layout_read_shard(&reader, &layout);
    }
    if (reader_finish(&reader) != STATUS_OK || count == 0 ||
        !layout_consistent(&layout)) {
        layout_close(&layout);
        return STATUS_CHECKSUM;
    }
    layout_close(out_layout);
    *out_layout = layout;
    return STATUS_OK;
}
