/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_split.h"

#include "shard/customer/row.h"
#include "shard/inventory/split.h"
#include "shard/placement/placement_step.h"
#include "shard/replica/archive_log.h"
#include "shard/replica/replica_private.h"

/* Kinds of table 'm'. Stored: do not renumber. */
enum {
    META_RETIRED = META_REPLICA_FIRST,    /* of a parent that is done: version u8 */
    META_LAYOUT = META_REPLICA_FIRST + 1, /* of the node: layout_encode */
    META_RETIRED_VERSION = 1,
};

enum {
    SPLIT_STAGE_BYTES = 4 << 20,
};

struct conversion {
    struct store *store;
    const struct directory *directory;
    uint64_t node_id;
    uint64_t hash_seed;
    struct split_stages stages;
    struct store_batch *activity;
    const struct layout_shard *parent;
    struct meta_descriptor descriptor; /* the parent's; replica 0: it is not here */
    struct freeze_row freeze;
    struct ancestry ancestry; /* of the children of a SKU shard */
    struct replica_split *split;
};

static enum status split_get(struct store *store, uint64_t shard_id, uint8_t kind,
                             struct buffer *value)
{
    struct buffer key = {0};
    key_append_meta(&key, &(struct key_meta){.shard_id = shard_id, .kind = kind});
    enum status status = store_get(store, NULL, buffer_slice(&key), value);
    buffer_close(&key);
    return status;
}

/* Empties `value`. */
static void split_put(struct store_batch *batch, uint64_t shard_id, uint8_t kind,
                      struct buffer *value)
{
    struct buffer key = {0};
    key_append_meta(&key, &(struct key_meta){.shard_id = shard_id, .kind = kind});
    store_batch_put(batch, buffer_slice(&key), buffer_slice(value));
    buffer_close(&key);
    buffer_clear(value);
}

enum status replica_layout_read(struct store *store, struct layout *layout)
{
    struct buffer value = {0};
    struct layout stored = {0};
    enum status status = split_get(store, 0, META_LAYOUT, &value);
    if (status == STATUS_OK) {
        status = layout_decode(buffer_slice(&value), &stored);
    }
    if (stored.revision > layout->revision) {
        layout_copy(layout, &stored);
    }
    layout_close(&stored);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void replica_layout_put(struct store_batch *batch, const struct layout *layout)
{
    struct buffer value = {0};
    layout_encode(layout, &value);
    split_put(batch, 0, META_LAYOUT, &value);
    buffer_close(&value);
}

/* --- The children ---------------------------------------------------------------------- */

static struct key_range split_range(const struct layout_shard *shard)
{
    return (struct key_range){.start = shard->start, .end = shard->end};
}

/* The members that a child was born with, and this node's among them unless it was let go. */
static struct replica_split_child split_members(const struct conversion *conversion,
                                                const struct layout_shard *child,
                                                struct raft_members *out_members)
{
    const struct directory *directory = conversion->directory;
    struct raft_member members[DIRECTORY_NODES_MAX] = {{.replica_id = child->shard_id,
                                                        .node_id = conversion->node_id,
                                                        .role = RAFT_VOTER}};
    struct replica_split_child own = {0};
    size_t first, count = directory_shard_places(directory, child->shard_id, &first);
    uint32_t born = child->born_replicas, leader = 0;
    if (child->retired_by != 0 || count < born) {
        return own;
    }
    for (uint32_t i = 0; i < born; i++) {
        const struct directory_place *place = &directory->places[first + i];
        members[i] = (struct raft_member){
            .replica_id = place->replica_id,
            .node_id = place->node_id,
            .role =
                i < PLACEMENT_VOTERS_MAX && !place->reader ? RAFT_VOTER : RAFT_LEARNER};
        leader = place->preferred && i < PLACEMENT_VOTERS_MAX ? i : leader;
    }
    born = born > 0 ? born : 1;
    for (uint32_t i = 0; i < born; i++) {
        if (members[i].node_id == conversion->node_id &&
            !directory_replica_gone(directory, members[i].replica_id)) {
            own = (struct replica_split_child){members[i].replica_id, i == leader};
        }
    }
    return raft_members_make(out_members, members, born) == STATUS_OK
               ? own
               : (struct replica_split_child){0};
}

static void split_put_child(const struct conversion *conversion,
                            const struct layout_shard *child, uint64_t replica_id,
                            const struct raft_members *members)
{
    const struct freeze_row *freeze = &conversion->freeze;
    struct replica_split *split = conversion->split;
    struct meta_descriptor descriptor = conversion->descriptor;
    const struct meta_applied applied = {
        .index = freeze->index, .term = freeze->term, .log_time_ms = freeze->log_time_ms};
    struct buffer value = {0};
    descriptor.shard_id = child->shard_id;
    descriptor.replica_id = replica_id;
    descriptor.range = split_range(child);
    descriptor.member_version = members->version;
    meta_rows_put(&split->state, &descriptor, &applied);
    raft_members_encode(members, &value);
    split_put(&split->state, child->shard_id, META_MEMBERS, &value);
    buffer_close(&value);
    if (conversion->ancestry.count > 0) {
        ancestry_put(&split->state, child->shard_id, &conversion->ancestry);
    }
    log_batch_add_state(&split->log, replica_id, freeze->term, 0, freeze->index);
    log_batch_add_reset(&split->log, replica_id, freeze->index, freeze->term);
}

/* Copies the rows of one kind from the parent's first hash to `hash`. */
static enum status split_copy_kind(const struct conversion *conversion, uint8_t kind,
                                   uint64_t hash)
{
    struct buffer start = {0}, end = {0}, key = {0};
    struct store_cursor *cursor = NULL;
    struct key_state parts;
    key_bounds_kind(KEY_TABLE_CUSTOMER, conversion->parent->start, kind, &start, &end);
    const struct store_scan scan = {.start = buffer_slice(&start),
                                    .end = buffer_slice(&end)};
    enum status status = store_cursor_open(conversion->store, &scan, &cursor);
    while (status == STATUS_OK && cursor->valid) {
        if (!key_parse_state(cursor->key, &parts)) {
            status = STATUS_CHECKSUM;
            break;
        }
        parts.hash = hash;
        buffer_clear(&key);
        key_append_state(&key, &parts);
        store_batch_put(&conversion->split->state, buffer_slice(&key), cursor->value);
        store_cursor_next(cursor);
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    buffer_close(&key);
    return status;
}

static enum status split_customer_rows(const struct conversion *conversion, uint64_t cut)
{
    static const uint8_t own_kinds[] = {ROW_LANE, ROW_SHARD, ROW_REFUSED};
    for (size_t i = 0; i < sizeof own_kinds; i++) {
        TRY(split_copy_kind(conversion, own_kinds[i], cut));
    }
    return STATUS_OK;
}

static enum status split_sku_rows(struct conversion *conversion, uint64_t cut)
{
    const struct layout_shard *parent = conversion->parent;
    struct ancestry *ancestry = &conversion->ancestry;
    TRY(ancestry_read(conversion->store, NULL, parent->shard_id, ancestry));
    if (ancestry->count == ANCESTRY_MAX) {
        return STATUS_CHECKSUM; /* a shard so narrow has no cut */
    }
    ancestry->ancestors[ancestry->count++] =
        (struct ancestor){parent->shard_id, conversion->freeze.index + 1};
    if (conversion->descriptor.feature_level < FEATURE_LEVEL_3) {
        conversion->stages.write = NULL; /* release 0.2 could not load the parent then */
    }
    return inventory_split(&(struct inventory_split){.store = conversion->store,
                                                     .hash_seed = conversion->hash_seed,
                                                     .range = split_range(parent),
                                                     .cut = cut,
                                                     .stages = conversion->stages,
                                                     .activity = conversion->activity},
                           &conversion->split->state);
}

static void split_drop_child(const struct conversion *conversion,
                             const struct layout_shard *child)
{
    struct buffer start = {0}, end = {0};
    key_bounds_range(child->table == LAYOUT_SKU ? KEY_TABLE_SKU : KEY_TABLE_CUSTOMER,
                     split_range(child), &start, &end);
    store_batch_delete_range(&conversion->split->state, buffer_slice(&start),
                             buffer_slice(&end));
    buffer_close(&start);
    buffer_close(&end);
}

static enum status split_children(struct conversion *conversion)
{
    const struct layout_shard *parent = conversion->parent;
    const struct layout_shard *children =
        layout_children(&conversion->directory->layout, parent->shard_id);
    struct replica_split_child *own = conversion->split->children;
    struct raft_members members[2] = {0};
    if (conversion->descriptor.replica_id != 0 && conversion->freeze.frozen &&
        conversion->freeze.operation == parent->retired_by) {
        own[0] = split_members(conversion, &children[0], &members[0]);
        own[1] = split_members(conversion, &children[1], &members[1]);
    }
    if (own[0].replica_id != 0 || own[1].replica_id != 0) {
        TRY(parent->table == LAYOUT_SKU
                ? split_sku_rows(conversion, children[1].start)
                : split_customer_rows(conversion, children[1].start));
    }
    for (unsigned side = 0; side < 2; side++) {
        if (own[side].replica_id != 0) {
            split_put_child(conversion, &children[side], own[side].replica_id,
                            &members[side]);
        } else {
            split_drop_child(conversion, &children[side]);
        }
    }
    return STATUS_OK;
}

/* --- The parent ------------------------------------------------------------------------ */

static enum status split_read_parent(struct conversion *conversion, struct buffer *value)
{
    uint64_t parent_id = conversion->parent->shard_id;
    enum status status = split_get(conversion->store, parent_id, META_RETIRED, value);
    if (status != STATUS_NOT_FOUND) {
        return status == STATUS_OK ? STATUS_ALREADY_EXISTS : status;
    }
    status = split_get(conversion->store, parent_id, META_DESCRIPTOR, value);
    if (status != STATUS_OK) {
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    }
    TRY(meta_descriptor_decode(buffer_slice(value), &conversion->descriptor));
    return freeze_row_read(conversion->store, parent_id, &conversion->freeze);
}

static void split_retire(const struct conversion *conversion)
{
    struct store_batch *state = &conversion->split->state;
    uint64_t parent_id = conversion->parent->shard_id;
    struct buffer bytes = {0}, end = {0};
    if (conversion->ancestry.count == 0) { /* no child here reads its log-order rows */
        key_bounds_order(parent_id, 0, 0, &bytes, &end);
        store_batch_delete_range(state, buffer_slice(&bytes), buffer_slice(&end));
        buffer_close(&end);
    }
    for (int kind = META_DESCRIPTOR; kind <= META_INSTALL; kind++) {
        buffer_clear(&bytes);
        key_append_meta(&bytes, &(struct key_meta){parent_id, (uint8_t)kind});
        store_batch_delete(state, buffer_slice(&bytes));
    }
    buffer_clear(&bytes);
    encode_u8(&bytes, META_RETIRED_VERSION);
    split_put(state, parent_id, META_RETIRED, &bytes);
    buffer_close(&bytes);
    replica_layout_put(state, &conversion->directory->layout);
    state->flush = true;
}

enum status replica_split_prepare(struct store *store, const struct directory *directory,
                                  struct replica_split_node node, uint64_t parent_id,
                                  struct replica_split *out_split)
{
    struct conversion conversion = {
        .store = store,
        .directory = directory,
        .node_id = node.node_id,
        .hash_seed = node.hash_seed,
        .stages = {node.write_stage, node.context, SPLIT_STAGE_BYTES},
        .activity = node.activity,
        .parent = layout_find(&directory->layout, parent_id),
        .split = out_split};
    struct buffer value = {0};
    *out_split = (struct replica_split){0};
    log_batch_init(&out_split->log);
    store_batch_init(&out_split->state);
    enum status status = split_read_parent(&conversion, &value);
    buffer_close(&value);
    TRY(status);
    TRY(split_children(&conversion));
    split_retire(&conversion);
    const struct closed_log closed = {.replica_id = conversion.descriptor.replica_id,
                                      .shard_id = parent_id,
                                      .committed = conversion.freeze.index};
    if (node.log == NULL ||
        !archive_log_keep_closed(node.log, &closed, &out_split->state)) {
        out_split->parent_replica_id = closed.replica_id;
    }
    return STATUS_OK;
}

void replica_split_close(struct replica_split *split)
{
    log_batch_close(&split->log);
    store_batch_close(&split->state);
}

static enum status split_write_here(void *store, struct store_batch *batch)
{
    return replica_store_write(store, batch);
}

enum status replica_split_catch_up(struct store *store, struct log_store *log,
                                   const struct directory *directory,
                                   struct replica_split_node node)
{
    node.write_stage = split_write_here;
    node.context = store;
    node.log = log;
    for (size_t i = 0; i < directory->layout.shard_count; i++) {
        const struct layout_shard *shard = &directory->layout.shards[i];
        struct replica_split split;
        if (shard->retired_by == 0) {
            continue;
        }
        enum status status =
            replica_split_prepare(store, directory, node, shard->shard_id, &split);
        if (status == STATUS_OK && !log_batch_empty(&split.log)) {
            status = log_store_append(log, &split.log);
        }
        status = status == STATUS_OK ? replica_store_write(store, &split.state) : status;
        replica_split_close(&split);
        TRY(status == STATUS_ALREADY_EXISTS ? STATUS_OK : status);
    }
    return STATUS_OK;
}

const struct directory *replica_directory(const struct replica *replica)
{
    return machine_directory_state(replica->machine);
}
