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

static void spec_node_wire(struct wire *wire, struct spec *spec, size_t index)
{
    struct spec_node *node =
        wire_writes(wire) ? &spec->nodes[index] : &(struct spec_node){0};
    label_wire(wire, node->name);
    label_wire(wire, node->zone);
    WIRE_BOUNDED(wire, node->drain, 1);
    wire_require(wire, spec->node_count < SPEC_NODES_MAX && node->name[0] != '\0' &&
                           spec_find(spec, node->name) == NULL);
    if (!wire_writes(wire) && wire_ok(wire)) {
        spec->nodes[spec->node_count++] = *node;
    }
}

static void spec_record_wire(struct wire *wire, uint64_t tag, void *object, size_t index)
{
    struct spec *spec = object;
    switch (tag) {
    case SPEC_RECORD_CLUSTER:
        WIRE_BOUNDED(wire, spec->replication_factor, SPEC_FACTOR_MAX);
        wire_u32(wire, &spec->sku_shards);
        wire_u32(wire, &spec->customer_shards);
        wire_u64(wire, &spec->dead_after_ms);
        WIRE_BOUNDED(wire, spec->paused, 1);
        if (wire_has_tail(wire, spec->sku_shards_before > 0)) {
            WIRE_BOUNDED(wire, spec->sku_shards_before, spec->sku_shards);
        }
        break;
    case SPEC_RECORD_NODE:
        spec_node_wire(wire, spec, index);
        break;
    case SPEC_RECORD_READER: /* follows the record of its node */
        wire_require(wire, spec->node_count > 0);
        WIRE_SET(wire, index, wire_ok(wire) ? spec->node_count - 1 : 0);
        WIRE_SET(wire, spec->nodes[index].reader, true);
        label_wire(wire, spec->nodes[index].group);
        break;
    case SPEC_RECORD_MAX_BYTES:
        wire_u64(wire, &spec->shard_max_bytes);
        break;
    default:
        wire_require_known(wire, false);
    }
}

void spec_encode(const struct spec *spec, struct buffer *out)
{
    record_write(out, spec_record_wire, SPEC_RECORD_CLUSTER, spec, 0);
    for (uint32_t i = 0; i < spec->node_count; i++) {
        record_write(out, spec_record_wire, SPEC_RECORD_NODE, spec, i);
        if (spec->nodes[i].reader) {
            record_write(out, spec_record_wire, SPEC_RECORD_READER, spec, i);
        }
    }
    if (spec->shard_max_bytes != 0) {
        record_write(out, spec_record_wire, SPEC_RECORD_MAX_BYTES, spec, 0);
    }
}

enum status spec_decode(struct slice bytes, struct spec *out_spec)
{
    struct spec spec = {0};
    TRY(record_read_all(bytes, spec_record_wire, &spec));
    if (spec.replication_factor == 0 || spec.node_count < spec.replication_factor) {
        return STATUS_CHECKSUM;
    }
    *out_spec = spec;
    return STATUS_OK;
}
