/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/spec.h"

#include <string.h>

#include "shard/placement/record.h"

enum {
    SPEC_RECORD_CLUSTER = 1,
    SPEC_RECORD_NODE = 2,
    SPEC_RECORD_READER = 3,
    SPEC_RECORD_MAX_BYTES = 4,
};

bool spec_label_valid(struct slice label)
{
    for (size_t i = 0; i < label.size; i++) {
        uint8_t c = label.data[i];
        if (!(c >= 'a' && c <= 'z') && !(c >= 'A' && c <= 'Z') &&
            !(c >= '0' && c <= '9') && c != '.' && c != '-' && c != '_') {
            return false;
        }
    }
    return label.size <= SPEC_LABEL_BYTES_MAX;
}

bool spec_label_set(char out[static SPEC_LABEL_BYTES_MAX + 1], struct slice label)
{
    if (!spec_label_valid(label)) {
        return false;
    }
    if (label.size > 0) {
        memcpy(out, label.data, label.size);
    }
    out[label.size] = '\0';
    return true;
}

const struct spec_node *spec_find(const struct spec *spec, const char *name)
{
    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (strcmp(spec->nodes[i].name, name) == 0) {
            return &spec->nodes[i];
        }
    }
    return NULL;
}

bool spec_equal(const struct spec *a, const struct spec *b)
{
    for (uint32_t i = 0; i < a->node_count; i++) {
        const struct spec_node *other = spec_find(b, a->nodes[i].name);
        if (other == NULL || strcmp(other->zone, a->nodes[i].zone) != 0 ||
            other->drain != a->nodes[i].drain || other->reader != a->nodes[i].reader ||
            strcmp(other->group, a->nodes[i].group) != 0) {
            return false;
        }
    }
    return a->node_count == b->node_count &&
           a->replication_factor == b->replication_factor &&
           a->sku_shards == b->sku_shards && a->customer_shards == b->customer_shards &&
           a->dead_after_ms == b->dead_after_ms && a->paused == b->paused &&
           a->shard_max_bytes == b->shard_max_bytes;
}

bool spec_same_group(const struct spec_node *a, const struct spec_node *b)
{
    return a != NULL && b != NULL && a->reader && b->reader &&
           (a == b || (a->group[0] != '\0' && strcmp(a->group, b->group) == 0));
}

const char *spec_needs_level_3(const struct spec *spec)
{
    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (spec->nodes[i].reader) {
            return "role: reader";
        }
    }
    if (spec->node_count > SPEC_NODES_MAX_LEVEL_2) {
        return "a cluster of more than 16 nodes";
    }
    return spec->shard_max_bytes != 0 ? "shards.maxBytes" : NULL;
}

void spec_encode(const struct spec *spec, struct buffer *out)
{
    struct buffer payload;
    buffer_init(&payload);
    encode_varint(&payload, spec->replication_factor);
    encode_varint(&payload, spec->sku_shards);
    encode_varint(&payload, spec->customer_shards);
    encode_varint(&payload, spec->dead_after_ms);
    encode_u8(&payload, spec->paused);
    if (spec->sku_shards_before > 0) {
        encode_varint(&payload, spec->sku_shards_before);
    }
    record_flush(out, SPEC_RECORD_CLUSTER, &payload);
    for (uint32_t i = 0; i < spec->node_count; i++) {
        encode_bytes(&payload, slice_from_string(spec->nodes[i].name));
        encode_bytes(&payload, slice_from_string(spec->nodes[i].zone));
        encode_u8(&payload, spec->nodes[i].drain);
        record_flush(out, SPEC_RECORD_NODE, &payload);
        if (spec->nodes[i].reader) {
            encode_bytes(&payload, slice_from_string(spec->nodes[i].group));
            record_flush(out, SPEC_RECORD_READER, &payload);
        }
    }
    if (spec->shard_max_bytes != 0) {
        encode_varint(&payload, spec->shard_max_bytes);
        record_flush(out, SPEC_RECORD_MAX_BYTES, &payload);
    }
    buffer_close(&payload);
}

static void spec_read_node(struct reader *reader, struct spec *spec)
{
    struct spec_node node = {0};
    record_read_label(reader, node.name);
    record_read_label(reader, node.zone);
    node.drain = record_read_bounded(reader, 1) != 0;
    if (spec->node_count == SPEC_NODES_MAX || node.name[0] == '\0' ||
        spec_find(spec, node.name) != NULL) {
        reader_fail(reader);
        return;
    }
    spec->nodes[spec->node_count++] = node;
}

static bool spec_read_record(uint64_t tag, struct reader *reader, void *context)
{
    struct spec *spec = context;
    switch (tag) {
    case SPEC_RECORD_CLUSTER:
        spec->replication_factor = (uint32_t)record_read_bounded(reader, SPEC_FACTOR_MAX);
        spec->sku_shards = (uint32_t)record_read_bounded(reader, UINT32_MAX);
        spec->customer_shards = (uint32_t)record_read_bounded(reader, UINT32_MAX);
        spec->dead_after_ms = read_varint(reader);
        spec->paused = record_read_bounded(reader, 1) != 0;
        if (reader_left(reader) > 0) {
            spec->sku_shards_before =
                (uint32_t)record_read_bounded(reader, spec->sku_shards);
        }
        return true;
    case SPEC_RECORD_NODE:
        spec_read_node(reader, spec);
        return true;
    case SPEC_RECORD_READER:
        if (spec->node_count == 0) {
            reader_fail(reader);
            return true;
        }
        spec->nodes[spec->node_count - 1].reader = true;
        record_read_label(reader, spec->nodes[spec->node_count - 1].group);
        return true;
    case SPEC_RECORD_MAX_BYTES:
        spec->shard_max_bytes = read_varint(reader);
        return true;
    default:
        return false;
    }
}

enum status spec_decode(struct slice bytes, struct spec *out_spec)
{
    struct spec spec = {0};
    TRY(record_read_all(bytes, spec_read_record, &spec));
    if (spec.replication_factor == 0 || spec.node_count < spec.replication_factor) {
        return STATUS_CHECKSUM;
    }
    *out_spec = spec;
    return STATUS_OK;
}
