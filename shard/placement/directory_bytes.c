/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "shard/base/memory.h"
#include "shard/base/wire.h"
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

/* A node's record begins with its id. */
static void node_record_wire(struct wire *wire, uint64_t tag, struct directory *directory,
                             size_t index)
{
    uint64_t node_id = wire_varint(wire, directory->nodes[index].node_id);
    struct directory_node *node = &directory->nodes[index];
    WIRE_SET(wire, node, WIRE_MUTABLE(directory_find_node(directory, node_id)));
    if (node == NULL) {
        wire_fail(wire);
    } else if (tag == DIRECTORY_RECORD_CAPACITY) {
        wire_u64(wire, &node->capacity.memory_bytes);
        wire_u64(wire, &node->capacity.disk_bytes);
        wire_require(wire, node_capacity_valid(node->capacity));
    } else {
        label_wire(wire, node->name);
        label_wire(wire, node->zone);
        unsigned flags =
            WIRE_FLAGS(wire, VARINT, 0, {DIRECTORY_NODE_DROPPED, &node->dropped},
                       {DIRECTORY_NODE_DEAD, &node->dead});
        wire_require(wire, flags <= (DIRECTORY_NODE_DROPPED | DIRECTORY_NODE_DEAD));
    }
}

static void preferred_record_wire(struct wire *wire, struct directory *directory,
                                  size_t index)
{
    uint64_t replica_id =
        wire_varint(wire, wire_writes(wire) ? directory->places[index].replica_id : 0);
    const struct directory_place *place =
        wire_writes(wire) ? NULL : directory_find_replica(directory, replica_id);
    wire_require(wire, place != NULL && !place->leaving);
    if (place != NULL) {
        WIRE_SET(wire, WIRE_MUTABLE(place)->preferred, true);
    }
}

static void size_record_wire(struct wire *wire, struct sizes *sizes, size_t index)
{
    struct shard_size *size =
        wire_writes(wire) ? &sizes->shards[index] : &(struct shard_size){0};
    wire_u64(wire, &size->shard_id);
    wire_u64(wire, &size->memory_bytes);
    wire_u64(wire, &size->fixed_bytes);
    wire_u64(wire, &size->disk_bytes);
    wire_u64(wire, &size->writes_per_s);
    wire_require(wire, shard_size_valid(size) && sizes->count < LAYOUT_SHARDS_MAX);
    if (!wire_writes(wire) && wire_ok(wire)) {
        sizes_set(sizes, size);
    }
}

static void record_wire(struct wire *wire, uint64_t tag, void *object, size_t index)
{
    struct directory *directory = object;
    switch (tag) {
    case DIRECTORY_RECORD_NODE:
    case DIRECTORY_RECORD_CAPACITY:
        node_record_wire(wire, tag, directory, index);
        break;
    case DIRECTORY_RECORD_SPEC:
        wire_u64(wire, &directory->generation);
        WIRE_NESTED(wire, spec_encode, &directory->spec, spec_decode, &directory->spec);
        wire_require(wire, directory->generation > 0);
        break;
    case DIRECTORY_RECORD_PREFERRED:
        preferred_record_wire(wire, directory, index);
        break;
    case DIRECTORY_RECORD_LAYOUT:
        WIRE_NESTED(wire, layout_encode, &directory->layout, layout_decode,
                    &directory->layout);
        wire_require(wire, directory->layout.revision > 0);
        break;
    case DIRECTORY_RECORD_SIZE:
        size_record_wire(wire, &directory->sizes, index);
        break;
    case DIRECTORY_RECORD_FORGET_COUNT:
        wire_u64(wire, &directory->forget_count);
        break;
    default:
        wire_require_known(wire, false);
    }
}

static void encode_records(const struct directory *directory, struct buffer *out)
{
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        if (node->name[0] != '\0' || node->zone[0] != '\0' || node->dropped ||
            node->dead) {
            record_write(out, record_wire, DIRECTORY_RECORD_NODE, directory, i);
        }
    }
    if (directory->generation > 0) {
        record_write(out, record_wire, DIRECTORY_RECORD_SPEC, directory, 0);
    }
    for (size_t i = 0; i < directory->place_count; i++) {
        if (directory->places[i].preferred) {
            record_write(out, record_wire, DIRECTORY_RECORD_PREFERRED, directory, i);
        }
    }
    if (directory->layout.revision > 0) {
        record_write(out, record_wire, DIRECTORY_RECORD_LAYOUT, directory, 0);
    }
}

static void encode_level_3_records(const struct directory *directory, struct buffer *out)
{
    for (uint32_t i = 0; i < directory->node_count; i++) {
        if (directory->nodes[i].capacity.memory_bytes != 0) {
            record_write(out, record_wire, DIRECTORY_RECORD_CAPACITY, directory, i);
        }
    }
    for (size_t i = 0; i < directory->sizes.count; i++) {
        record_write(out, record_wire, DIRECTORY_RECORD_SIZE, directory, i);
    }
    if (directory->forget_count > 0) {
        record_write(out, record_wire, DIRECTORY_RECORD_FORGET_COUNT, directory, 0);
    }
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
        level_3 = level_3 || directory->places[i].reader || directory->places[i].expired;
    }
    if (level_3) {
        return 3;
    }
    return out->size > 0 ? 2 : 1;
}

static void address_wire(struct wire *wire, char *address)
{
    size_t size = wire_string(wire, address, DIRECTORY_ADDRESS_BYTES_MAX + 1).size;
    wire_require(wire, strlen(address) == size);
}

static bool place_less(const struct directory_place *a, const struct directory_place *b)
{
    return a->shard_id < b->shard_id ||
           (a->shard_id == b->shard_id && a->replica_id < b->replica_id);
}

static void places_wire(struct wire *wire, struct directory *directory, unsigned format)
{
    unsigned flags_end =
        format >= 3 ? DIRECTORY_FLAG_EXPIRED << 1 : DIRECTORY_FLAG_READER;
    WIRE_BOUNDED(wire, directory->place_count, DIRECTORY_PLACES_MAX);
    wire_require(wire, directory->place_count <=
                           wire_unread(wire).size / DIRECTORY_PLACE_BYTES_MIN);
    if (!wire_writes(wire) && wire_ok(wire)) {
        directory->place_capacity = directory->place_count + 1;
        directory->places =
            memory_zalloc(directory->place_capacity * sizeof *directory->places);
    }
    for (size_t i = 0; i < directory->place_count && wire_ok(wire); i++) {
        struct directory_place *place = &directory->places[i];
        wire_u64(wire, &place->shard_id);
        wire_u64(wire, &place->replica_id);
        wire_u64(wire, &place->node_id);
        unsigned flags =
            WIRE_FLAGS(wire, BYTE, 0, {DIRECTORY_FLAG_LEAVING, &place->leaving},
                       {DIRECTORY_FLAG_LET_GO, &place->let_go},
                       {DIRECTORY_FLAG_READER, &place->reader},
                       {DIRECTORY_FLAG_EXPIRED, &place->expired});
        wire_require(wire, flags < flags_end);
        wire_require(wire, place->leaving || !(place->let_go || place->expired));
        wire_require(wire, place->shard_id != 0 && place->replica_id != 0 &&
                               place->node_id != 0);
        wire_require(wire, i == 0 || place_less(place - 1, place));
    }
}

/* Writes in `format` and ends with `records`. Returns the records when reading. */
static struct slice directory_wire(struct wire *wire, struct directory *directory,
                                   unsigned format, struct slice records)
{
    format = wire_nonzero_version(wire, format, DIRECTORY_VERSION);
    wire_u64(wire, &directory->version);
    wire_u64(wire, &directory->next_node_id);
    wire_u64(wire, &directory->next_replica_id);
    WIRE_BOUNDED(wire, directory->node_count, DIRECTORY_NODES_MAX);
    for (uint32_t i = 0; i < directory->node_count; i++) {
        struct directory_node *node = &directory->nodes[i];
        wire_u64(wire, &node->node_id);
        wire_require(wire, node->node_id > (i > 0 ? node[-1].node_id : 0) &&
                               node->node_id < directory->next_node_id);
        wire_hash(wire, &node->nonce);
        address_wire(wire, node->peer_address);
        address_wire(wire, node->client_address);
    }
    places_wire(wire, directory, format);
    return format > 1 ? wire_bytes(wire, records) : records;
}

void directory_encode(const struct directory *directory, struct buffer *out)
{
    struct buffer records = {0};
    uint8_t format = encode_all_records(directory, &records);
    directory_wire(WIRE_WRITER(out), WIRE_MUTABLE(directory), format,
                   buffer_slice(&records));
    buffer_close(&records);
}

enum status directory_decode(struct slice bytes, struct directory *out_directory)
{
    struct directory read;
    struct wire *wire = WIRE_READER(bytes, NULL);
    directory_init(&read);
    const struct slice records = directory_wire(wire, &read, 0, slice_of(NULL, 0));
    enum status status = wire_finish(wire);
    if (status == STATUS_OK) {
        status = record_read_all(records, record_wire, &read);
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
