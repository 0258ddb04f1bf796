/* SPDX-License-Identifier: Apache-2.0 */
/* The log commands of the metadata group: struct directory_command and command.proto. */
#include "shard/placement/split.h"
#include "shard/replica/codec.h"

static enum status stored_spec_encode(const struct directory_command *in,
                                      PB(DirectorySetSpec) * out, struct arena *arena)
{
    struct buffer spec = {0};
    spec_encode(in->spec, &spec);
    out->spec = mapping_bytes(arena_slice(arena, buffer_slice(&spec)));
    bool fits = out->spec.len == spec.size;
    buffer_close(&spec);
    return fits ? STATUS_OK : STATUS_TOO_LARGE;
}

static enum status stored_spec_decode(const PB(DirectorySetSpec) * in,
                                      struct directory_command *out, struct arena *arena)
{
    struct spec *spec;
    MAPPING_ALLOCATE(spec, 1)
    out->spec = spec;
    return spec_decode(mapping_slice(in->spec), spec);
}

static enum status replica_ids_decode(const PB(DirectorySplit) * in,
                                      struct split_command *out, struct arena *arena)
{
    (void)arena;
    MAPPING_REQUIRE(in->n_replica_ids <= DIRECTORY_NODES_MAX, STATUS_TOO_LARGE)
    for (size_t i = 0; i < in->n_replica_ids; i++) {
        out->replica_ids[out->replica_count++] = in->replica_ids[i];
    }
    return STATUS_OK;
}

/* clang-format off */
CODEC(directory_place, DirectoryPlace, struct directory_place,
    (NUMBER, shard_id) (NUMBER, replica_id))

CODEC(directory_init, DirectoryInit, struct directory_command,
    (NUMBER, node_id) (BYTES, peer_address) (BYTES, client_address)
    (LIST, places, places, place_count, DIRECTORY_PLACES_MAX, directory_place))

CODEC(directory_join, DirectoryJoin, struct directory_command,
    (MESSAGE, nonce, nonce, hash128) (BYTES, peer_address) (BYTES, client_address))

MAPPING(named_join, struct directory_command, PB(DirectoryJoin), souk__internal__v1__directory_join,
    (CUSTOM, directory_join) (BYTES, name) (BYTES, zone))

CODEC(directory_announce, DirectoryAnnounce, struct directory_command,
    (NUMBER, node_id) (BYTES, peer_address) (BYTES, client_address))

CODEC(directory_replica, DirectoryReplica, struct directory_command,
    (NUMBER, shard_id) (NUMBER, node_id))

CODEC(directory_node, DirectoryNode, struct directory_command, (NUMBER, node_id))

CODEC(tick, Tick, struct directory_command, )

MAPPING(removal, struct directory_command, PB(DirectoryPlace), souk__internal__v1__directory_place,
    (NUMBER, shard_id) (NUMBER, replica_id))

CODEC(directory_name, DirectoryName, struct directory_command,
    (NUMBER, node_id) (BYTES, name) (BYTES, zone))

CODEC(directory_set_spec, DirectorySetSpec, struct directory_command,
    (NUMBER, expected_generation, expected) (CUSTOM, stored_spec))

CODEC(directory_step, DirectoryStep, struct directory_command,
    (CHECK, in->action <= DIRECTORY_ACTION_LAST, STATUS_VERSION)
    (NUMBER, expected_version, expected)
    (ENUM, action, step.action)
    (NUMBER, shard_id, step.shard_id)
    (NUMBER, node_id, step.node_id)
    (NUMBER, from_node_id, step.from_node_id))

CODEC(directory_split, DirectorySplit, struct split_command,
    (CHECK, in->phase >= SPLIT_BEGIN && in->phase <= SPLIT_END, STATUS_VERSION)
    (ENUM, phase) (NUMBER, operation) (NUMBER, shard_id) (BYTES, seed) (NUMBER, cut)
    (ENCODED, NUMBERS, replica_ids, replica_ids, replica_count, DIRECTORY_NODES_MAX)
    (DECODED, CUSTOM, replica_ids))

CODEC(shard_size, ShardSize, struct shard_size,
    (NUMBER, shard_id) (NUMBER, memory_bytes) (NUMBER, fixed_bytes) (NUMBER, disk_bytes)
    (NUMBER, writes_per_s))

CODEC(directory_report, DirectoryReport, struct directory_command,
    (NUMBER, node_id)
    (NUMBER, memory_bytes, capacity.memory_bytes) (NUMBER, disk_bytes, capacity.disk_bytes)
    (LIST, sizes, sizes, size_count, LAYOUT_SHARDS_MAX, shard_size))

CODEC(directory_forget, DirectoryForget, struct directory_command,
    (NUMBER, expected_version, expected))

CODEC_FRAMED(command, directory_command, DirectoryCommand, struct directory_command,
    (KIND, kind)
    (CASE, DIRECTORY_INIT, FLAT, init, directory_init)
    (CASE, DIRECTORY_JOIN, FLAT, join, directory_join)
    (CASE, DIRECTORY_JOIN_NAMED, FLAT, join_named, named_join)
    (CASE, DIRECTORY_ANNOUNCE, FLAT, announce, directory_announce)
    (CASE, DIRECTORY_ADD_REPLICA, FLAT, add_replica, directory_replica)
    (CASE, DIRECTORY_REMOVE_REPLICA, FLAT, remove_replica, directory_replica)
    (CASE, DIRECTORY_REMOVE_NODE, FLAT, remove_node, directory_node)
    (CASE, DIRECTORY_TICK, FLAT, tick, tick)
    (CASE, DIRECTORY_LET_GO, FLAT, let_go, removal)
    (CASE, DIRECTORY_NAME, FLAT, name, directory_name)
    (CASE, DIRECTORY_SET_SPEC, FLAT, set_spec, directory_set_spec)
    (CASE, DIRECTORY_STEP, FLAT, step, directory_step)
    (CASE, DIRECTORY_SPLIT, POINTER, split, split, directory_split)
    (CASE, DIRECTORY_REPORT, FLAT, report, directory_report)
    (CASE, DIRECTORY_FORGET, FLAT, forget, directory_forget)
    (UNKNOWN, STATUS_VERSION))
/* clang-format on */

enum status command_encode_directory(const struct directory_command *command,
                                     struct arena *arena, struct slice *out_bytes)
{
    return directory_command_to_bytes(command, arena, out_bytes);
}

enum status command_decode_directory(struct slice bytes, struct arena *arena,
                                     struct directory_command *out_command)
{
    return directory_command_from_bytes(bytes, arena, out_command);
}
