/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "shard/base/encode.h"
#include "shard/base/memory.h"
#include "shard/placement/directory.h"
#include "shard/placement/record.h"

enum {
    DIRECTORY_FLAG_LEAVING = 1,
    DIRECTORY_FLAG_LET_GO = 2, /* only with LEAVING */
    DIRECTORY_FLAG_READER = 4,
    DIRECTORY_FLAG_EXPIRED = 8, /* only with LEAVING */
    DIRECTORY_PLACE_BYTES_MIN = 4,
    DIRECTORY_NODE_DROPPED = 1,
    DIRECTORY_NODE_DEAD = 2,
    DIRECTORY_RECORD_NODE = 1,
    DIRECTORY_RECORD_SPEC = 2,
    DIRECTORY_RECORD_PREFERRED = 3,
    DIRECTORY_RECORD_LAYOUT = 4,
    DIRECTORY_RECORD_CAPACITY = 5,
    DIRECTORY_RECORD_SIZE = 6,
    DIRECTORY_RECORD_FORGET_COUNT = 7,
};

static void encode_node(const struct directory_node *node, struct buffer *out)
{
    encode_varint(out, node->node_id);
    encode_le64(out, node->nonce.high);
    encode_le64(out, node->nonce.low);
    encode_bytes(out, slice_from_string(node->peer_address));
    encode_bytes(out, slice_from_string(node->client_address));
}

static void encode_records(const struct directory *directory, struct buffer *out)
{
    struct buffer payload;
    buffer_init(&payload);
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        uint8_t flags = (uint8_t)((node->dropped ? DIRECTORY_NODE_DROPPED : 0) |
                                  (node->dead ? DIRECTORY_NODE_DEAD : 0));
        if (node->name[0] != '\0' || node->zone[0] != '\0' || flags != 0) {
            encode_varint(&payload, node->node_id);
            encode_bytes(&payload, slice_from_string(node->name));
            encode_bytes(&payload, slice_from_string(node->zone));
            encode_u8(&payload, flags);
            record_flush(out, DIRECTORY_RECORD_NODE, &payload);
        }
    }
    if (directory->generation > 0) {
        struct buffer spec;
        buffer_init(&spec);
        spec_encode(&directory->spec, &spec);
        encode_varint(&payload, directory->generation);
        encode_bytes(&payload, buffer_slice(&spec));
        record_flush(out, DIRECTORY_RECORD_SPEC, &payload);
        buffer_close(&spec);
    }
    for (size_t i = 0; i < directory->place_count; i++) {
        if (directory->places[i].preferred) {
            encode_varint(&payload, directory->places[i].replica_id);
            record_flush(out, DIRECTORY_RECORD_PREFERRED, &payload);
        }
    }
    if (directory->layout.revision > 0) {
        struct buffer layout = {0};
        layout_encode(&directory->layout, &layout);
        encode_bytes(&payload, buffer_slice(&layout));
        record_flush(out, DIRECTORY_RECORD_LAYOUT, &payload);
        buffer_close(&layout);
    }
    buffer_close(&payload);
}

static void encode_level_3_records(const struct directory *directory, struct buffer *out)
{
    struct buffer payload = {0};
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        if (node->capacity.memory_bytes != 0) {
            encode_varint(&payload, node->node_id);
            encode_varint(&payload, node->capacity.memory_bytes);
            encode_varint(&payload, node->capacity.disk_bytes);
            record_flush(out, DIRECTORY_RECORD_CAPACITY, &payload);
        }
    }
    for (size_t i = 0; i < directory->sizes.count; i++) {
        const struct shard_size *size = &directory->sizes.shards[i];
        encode_varint(&payload, size->shard_id);
        encode_varint(&payload, size->memory_bytes);
        encode_varint(&payload, size->fixed_bytes);
        encode_varint(&payload, size->disk_bytes);
        encode_varint(&payload, size->writes_per_s);
        record_flush(out, DIRECTORY_RECORD_SIZE, &payload);
    }
    if (directory->forget_count > 0) {
        encode_varint(&payload, directory->forget_count);
        record_flush(out, DIRECTORY_RECORD_FORGET_COUNT, &payload);
    }
    buffer_close(&payload);
}

/* Appends the records, and returns the oldest format that says everything. */
static uint8_t encode_all_records(const struct directory *directory, struct buffer *out)
{
    encode_records(directory, out);
    size_t level_2_size = out->size;
    encode_level_3_records(directory, out);
    bool level_3 = out->size > level_2_size ||
                   directory->node_count > SPEC_NODES_MAX_LEVEL_2 ||
                   spec_needs_level_3(&directory->spec) != NULL;
    for (size_t i = 0; i < directory->place_count; i++) {
        level_3 = level_3 || directory->places[i].reader;
    }
    if (level_3) {
        return 3;
    }
    return out->size > 0 ? 2 : 1;
}

void directory_encode(const struct directory *directory, struct buffer *out)
{
    struct buffer records;
    buffer_init(&records);
    uint8_t format = encode_all_records(directory, &records);
    encode_u8(out, format);
    encode_varint(out, directory->version);
    encode_varint(out, directory->next_node_id);
    encode_varint(out, directory->next_replica_id);
    encode_varint(out, directory->node_count);
    for (uint32_t i = 0; i < directory->node_count; i++) {
        encode_node(&directory->nodes[i], out);
    }
    encode_varint(out, directory->place_count);
    for (size_t i = 0; i < directory->place_count; i++) {
        const struct directory_place *place = &directory->places[i];
        encode_varint(out, place->shard_id);
        encode_varint(out, place->replica_id);
        encode_varint(out, place->node_id);
        encode_u8(out, (uint8_t)((place->leaving ? DIRECTORY_FLAG_LEAVING : 0) |
                                 (place->let_go ? DIRECTORY_FLAG_LET_GO : 0) |
                                 (place->reader ? DIRECTORY_FLAG_READER : 0) |
                                 (place->expired ? DIRECTORY_FLAG_EXPIRED : 0)));
    }
    if (format > 1) {
        encode_bytes(out, buffer_slice(&records));
    }
    buffer_close(&records);
}

static void read_address(struct reader *reader, char *out)
{
    struct slice text = read_bytes(reader);
    if (text.size > DIRECTORY_ADDRESS_BYTES_MAX ||
        (text.size > 0 && memchr(text.data, '\0', text.size) != NULL)) {
        reader_fail(reader);
        return;
    }
    if (text.size > 0) {
        memcpy(out, text.data, text.size);
    }
    out[text.size] = '\0';
}

static void read_nodes(struct reader *reader, struct directory *out)
{
    uint64_t count = read_varint(reader);
    if (count > DIRECTORY_NODES_MAX) {
        reader_fail(reader);
    }
    for (uint64_t i = 0; i < count && !reader->failed; i++) {
        struct directory_node *node = &out->nodes[i];
        node->node_id = read_varint(reader);
        node->nonce.high = read_le64(reader);
        node->nonce.low = read_le64(reader);
        read_address(reader, node->peer_address);
        read_address(reader, node->client_address);
        if (node->node_id == 0 || node->node_id >= out->next_node_id ||
            (i > 0 && node->node_id <= out->nodes[i - 1].node_id)) {
            reader_fail(reader);
        }
        out->node_count++;
    }
}

static bool place_less(const struct directory_place *a, const struct directory_place *b)
{
    return a->shard_id < b->shard_id ||
           (a->shard_id == b->shard_id && a->replica_id < b->replica_id);
}

static void read_places(struct reader *reader, uint8_t format, struct directory *out)
{
    uint8_t flags_end = format >= 3 ? DIRECTORY_FLAG_EXPIRED << 1 : DIRECTORY_FLAG_READER;
    uint64_t count = read_varint(reader);
    if (count > DIRECTORY_PLACES_MAX ||
        count > reader_left(reader) / DIRECTORY_PLACE_BYTES_MIN) {
        reader_fail(reader);
        return;
    }
    memory_reserve((void **)&out->places, &out->place_capacity, (size_t)count + 1,
                   sizeof *out->places);
    for (uint64_t i = 0; i < count && !reader->failed; i++) {
        struct directory_place *place = &out->places[i];
        *place = (struct directory_place){.shard_id = read_varint(reader)};
        place->replica_id = read_varint(reader);
        place->node_id = read_varint(reader);
        uint8_t flags = read_u8(reader);
        place->leaving = (flags & DIRECTORY_FLAG_LEAVING) != 0;
        place->let_go = (flags & DIRECTORY_FLAG_LET_GO) != 0;
        place->reader = (flags & DIRECTORY_FLAG_READER) != 0;
        place->expired = (flags & DIRECTORY_FLAG_EXPIRED) != 0;
        if (flags >= flags_end ||
            ((place->let_go || place->expired) && !place->leaving) ||
            place->shard_id == 0 || place->replica_id == 0 || place->node_id == 0 ||
            (i > 0 && !place_less(place - 1, place))) {
            reader_fail(reader);
        }
        out->place_count++;
    }
}

static void read_node_record(struct reader *reader, struct directory *out)
{
    const struct directory_node *found = directory_find_node(out, read_varint(reader));
    if (found == NULL) {
        reader_fail(reader);
        return;
    }
    struct directory_node *node = &out->nodes[found - out->nodes];
    record_read_label(reader, node->name);
    record_read_label(reader, node->zone);
    uint64_t flags =
        record_read_bounded(reader, DIRECTORY_NODE_DROPPED | DIRECTORY_NODE_DEAD);
    node->dropped = (flags & DIRECTORY_NODE_DROPPED) != 0;
    node->dead = (flags & DIRECTORY_NODE_DEAD) != 0;
}

static void read_capacity_record(struct reader *reader, struct directory *out)
{
    const struct directory_node *found = directory_find_node(out, read_varint(reader));
    struct node_capacity capacity = {.memory_bytes = read_varint(reader)};
    capacity.disk_bytes = read_varint(reader);
    if (found == NULL || !node_capacity_valid(capacity)) {
        reader_fail(reader);
    } else {
        out->nodes[found - out->nodes].capacity = capacity;
    }
}

static void read_size_record(struct reader *reader, struct directory *out)
{
    struct shard_size size = {.shard_id = read_varint(reader)};
    size.memory_bytes = read_varint(reader);
    size.fixed_bytes = read_varint(reader);
    size.disk_bytes = read_varint(reader);
    size.writes_per_s = read_varint(reader);
    if (!shard_size_valid(&size) || out->sizes.count == LAYOUT_SHARDS_MAX) {
        reader_fail(reader);
    } else {
        sizes_set(&out->sizes, &size);
    }
}

static bool read_record(uint64_t tag, struct reader *reader, void *context)
{
    struct directory *out = context;
    const struct directory_place *place;
    enum status status;
    switch (tag) {
    case DIRECTORY_RECORD_NODE:
        read_node_record(reader, out);
        return true;
    case DIRECTORY_RECORD_SPEC:
        out->generation = read_varint(reader);
        status = spec_decode(read_bytes(reader), &out->spec);
        if (status != STATUS_OK || out->generation == 0) {
            reader_fail(reader);
        }
        return status != STATUS_VERSION;
    case DIRECTORY_RECORD_PREFERRED:
        place = directory_find_replica(out, read_varint(reader));
        if (place == NULL || place->leaving) {
            reader_fail(reader);
        } else {
            out->places[place - out->places].preferred = true;
        }
        return true;
    case DIRECTORY_RECORD_LAYOUT:
        status = layout_decode(read_bytes(reader), &out->layout);
        if (status != STATUS_OK || out->layout.revision == 0) {
            reader_fail(reader);
        }
        return status != STATUS_VERSION;
    case DIRECTORY_RECORD_CAPACITY:
        read_capacity_record(reader, out);
        return true;
    case DIRECTORY_RECORD_SIZE:
        read_size_record(reader, out);
        return true;
    case DIRECTORY_RECORD_FORGET_COUNT:
        out->forget_count = read_varint(reader);
        return true;
    default:
        return false;
    }
}

enum status directory_decode(struct slice bytes, struct directory *out_directory)
{
    struct directory read;
    struct reader reader;
    reader_init(&reader, bytes);
    uint8_t version = read_u8(&reader);
    if (!reader.failed && version > DIRECTORY_VERSION) {
        return STATUS_VERSION;
    }
    directory_init(&read);
    read.version = read_varint(&reader);
    read.next_node_id = read_varint(&reader);
    read.next_replica_id = read_varint(&reader);
    if (version == 0) {
        reader_fail(&reader);
    }
    read_nodes(&reader, &read);
    read_places(&reader, version, &read);
    struct slice records = version >= 2 ? read_bytes(&reader) : (struct slice){0};
    enum status status = reader_finish(&reader);
    if (status == STATUS_OK) {
        status = record_read_all(records, read_record, &read);
    }
    if (status != STATUS_OK) {
        directory_close(&read);
        return status;
    }
    directory_close(out_directory);
    *out_directory = read;
    return STATUS_OK;
}

uint64_t directory_digest(const struct directory *directory)
{
    struct buffer bytes;
    buffer_init(&bytes);
    directory_encode(directory, &bytes);
    uint64_t digest = hash64(buffer_slice(&bytes), 0);
    buffer_close(&bytes);
    return digest;
}
