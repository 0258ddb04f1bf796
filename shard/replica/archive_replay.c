/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/archive_replay.h"

#include "shard/replica/entry.h"
#include "shard/replica/replica_private.h"
#include "shard/replica/replica_split.h"

enum {
    REPLAY_NODE_ID =
        1, /* as a standalone node, whose replicas have the ids of their shards */
};

static struct replica_options replay_options(const struct archive_replay *replay,
                                             const struct backup_shard *shard)
{
    const enum replica_kind other =
        shard->table == KEY_TABLE_CUSTOMER ? REPLICA_CUSTOMER : REPLICA_DIRECTORY;
    return (struct replica_options){
        .store = replay->store,
        .log = replay->log,
        .settings = replay->settings,
        .kind = shard->table == KEY_TABLE_SKU ? REPLICA_SKU : other,
        .shard_id = shard->shard_id,
        .replica_id = shard->shard_id,
        .node_id = REPLAY_NODE_ID,
        .range = {.start = shard->range_start, .end = shard->range_end},
        .range_epoch = 1,
        .hash_seed = replay->backup->hash_seed};
}

/* NULL unless it was split by the end. */
static const struct archive_shard *replay_children(const struct archive_replay *replay,
                                                   uint64_t shard_id)
{
    return replay->end != NULL ? archive_cut_children(replay->end, shard_id) : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): once per generation of splits */
bool archive_replay_needs(const struct archive_replay *replay, uint64_t shard_id)
{
    const struct archive_shard *children = replay_children(replay, shard_id);
    return children == NULL ? replay->wants(replay->context, shard_id)
                            : archive_replay_needs(replay, children[0].at.shard_id) ||
                                  archive_replay_needs(replay, children[1].at.shard_id);
}

static enum status replay_report(const struct archive_replay *replay, uint64_t shard_id,
                                 uint64_t index, enum status status)
{
    return status == STATUS_OK || replay->problem->status != STATUS_OK
               ? status
               : problem_set(
                     replay->problem, status, "",
                     "shard %llu cannot be replayed at log index %llu: %s; use an "
                     "earlier --until",
                     (unsigned long long)shard_id, (unsigned long long)index,
                     status_text(status));
}

/* --- The backup's shards ------------------------------------------------------------------- */

struct level_search {
    uint64_t through_index;
    uint32_t level;
};

static enum status level_search_visit(void *context, const struct archive_entry *entry)
{
    struct level_search *search = context;
    int64_t log_time_ms;
    uint32_t level;
    if (entry->index <= search->through_index && entry_is_level(entry->payload)) {
        TRY(entry_read_level(entry->payload, &log_time_ms, &level));
        search->level = level > search->level ? level : search->level;
    }
    return STATUS_OK;
}

/* A backup has only the cluster's level. During an upgrade a shard is ahead of it, and its entries show
 * from where. */
static enum status replay_find_level(const struct archive_replay *replay,
                                     const struct backup_shard *shard,
                                     uint32_t *out_level)
{
    if (replay->end == NULL) {
        *out_level = replay->backup->feature_level;
        return STATUS_OK;
    }
    const struct archive_shard *first = archive_cut_owner(replay->start, shard);
    const struct archive_shard *last = archive_cut_owner(replay->end, shard);
    const struct archive_shard *each = archive_cut_find(replay->end, shard->shard_id);
    TRY(first != NULL && last != NULL && each != NULL ? STATUS_OK : STATUS_CHECKSUM);
    struct level_search search = {shard->index, first->feature_level};
    for (; each != NULL && search.level < last->feature_level;
         each = archive_cut_find(replay->end, each->parent_id)) {
        TRY(replay->read(replay->context,
                         &(struct archive_visitor){.shard_id = each->at.shard_id,
                                                   .entry = level_search_visit,
                                                   .context = &search}));
    }
    *out_level = search.level;
    return STATUS_OK;
}

static enum status replay_place(const struct archive_replay *replay,
                                const struct backup_shard *shard)
{
    struct meta_descriptor descriptor = {
        .shard_id = shard->shard_id,
        .replica_id = shard->shard_id,
        .table = (enum key_table)shard->table,
        .range = {.start = shard->range_start, .end = shard->range_end},
        .range_version = 1};
    struct store_batch batch;
    TRY(replay_find_level(replay, shard, &descriptor.feature_level));
    store_batch_init(&batch);
    meta_rows_put(&batch, &descriptor,
                  &(struct meta_applied){shard->index, shard->term, shard->log_time_ms});
    const enum status status = replica_store_write(replay->store, &batch);
    store_batch_close(&batch);
    return status;
}

/* --- One shard ----------------------------------------------------------------------------- */

static enum status replay_visit(void *context, const struct archive_entry *archived)
{
    struct replica *replica = context;
    struct log_entry entry = {archived->index, archived->term, archived->payload};
    if (entry.index <= replica->applied_index) {
        return STATUS_OK;
    }
    TRY(entry.index == replica->applied_index + 1 ? STATUS_OK : STATUS_SEQUENCE_GAP);
    if (raft_payload_kind(entry.payload) == RAFT_ENTRY_MEMBERS) {
        entry.payload = slice_from_string(""); /* the new cluster has its own members */
    }
    return replica_replay_entry(replica, &entry);
}

static enum status replay_entries(const struct archive_replay *replay,
                                  struct replica *replica,
                                  const struct archive_shard *last)
{
    TRY(replay->read(replay->context,
                     &(struct archive_visitor){.shard_id = last->at.shard_id,
                                               .entry = replay_visit,
                                               .context = replica}));
    const struct freeze_row *freeze = &replica->freeze.row;
    const bool arrived = last->retired_by != 0
                             ? freeze->frozen && freeze->operation == last->retired_by
                             : replica->applied_index == last->at.index &&
                                   replica->applied_term == last->at.term &&
                                   replica->feature_level == last->feature_level;
    return arrived ? STATUS_OK : STATUS_SEQUENCE_GAP;
}

static enum status replay_shard(const struct archive_replay *replay,
                                const struct backup_shard *shard)
{
    const struct replica_options options = replay_options(replay, shard);
    const struct archive_shard *last =
        replay->end != NULL ? archive_cut_find(replay->end, shard->shard_id) : NULL;
    struct replica *replica;
    TRY(replica_open_begin(&options, (struct moment){0}, replay->problem, &replica));
    replica_open_load(replica);
    enum status status = replica->load.status;
    if (status == STATUS_OK && last != NULL) {
        status = replay_entries(replay, replica, last);
    }
    if (status == STATUS_OK && replay->finish != NULL &&
        (last == NULL || last->retired_by == 0)) {
        status =
            replay->finish(replay->context, replica, last != NULL ? &last->at : shard);
    }
    status = status == STATUS_OK ? replica_write_state(replica) : status;
    status = replay_report(replay, shard->shard_id, replica->applied_index, status);
    replica_close(replica);
    return status;
}

enum status archive_replay_command(struct replica *replica, struct slice command,
                                   int64_t log_time_ms)
{
    struct machine *machine = replica->machine;
    struct replica_outcome outcome;
    replica->applied_index++;
    replica->applied_log_ms =
        log_time_ms > replica->applied_log_ms ? log_time_ms : replica->applied_log_ms;
    machine->ops->entry_begin(
        machine, &(struct apply_position){.feature_level = replica->feature_level,
                                          .index = replica->applied_index,
                                          .term = replica->applied_term,
                                          .log_ms = replica->applied_log_ms});
    const enum status status = machine->ops->apply(machine, command, &replica->scratch,
                                                   &replica->scratch, &outcome);
    arena_reset(&replica->scratch);
    machine->ops->entry_end(machine);
    TRY(status);
    TRY(machine->failure);
    TRY(replica_dirty_bytes(replica) > REPLICA_REPLAY_DIRTY_BYTES_MAX
            ? replica_write_state(replica)
            : STATUS_OK);
    return outcome.status;
}

/* --- Splits -------------------------------------------------------------------------------- */

static void replay_add_to_layout(struct layout *layout, const struct backup_shard *shard,
                                 uint64_t parent_id, uint64_t retired_by)
{
    layout_add(layout, &(struct layout_shard){.shard_id = shard->shard_id,
                                              .table = shard->table == KEY_TABLE_SKU
                                                           ? LAYOUT_SKU
                                                           : LAYOUT_CUSTOMER,
                                              .start = shard->range_start,
                                              .end = shard->range_end,
                                              .parent_id = parent_id,
                                              .retired_by = retired_by});
}

static enum status replay_write_stage(void *store, struct store_batch *batch)
{
    return replica_store_write(store, batch);
}

/* The layout has only this split, so that a child that is split later is converted now too. */
static enum status replay_convert(const struct archive_replay *replay,
                                  const struct archive_shard *parent,
                                  const struct archive_shard *children)
{
    const uint64_t parent_id = parent->at.shard_id;
    const struct replica_split_node node = {.node_id = REPLAY_NODE_ID,
                                            .hash_seed = replay->backup->hash_seed,
                                            .write_stage = replay_write_stage,
                                            .context = replay->store};
    struct directory directory;
    struct replica_split split;
    directory_init(&directory);
    replay_add_to_layout(&directory.layout, &parent->at, 0, parent->retired_by);
    replay_add_to_layout(&directory.layout, &children[0].at, parent_id, 0);
    replay_add_to_layout(&directory.layout, &children[1].at, parent_id, 0);
    enum status status =
        replica_split_prepare(replay->store, &directory, node, parent_id, &split);
    status =
        status == STATUS_OK ? replica_store_write(replay->store, &split.state) : status;
    replica_split_close(&split);
    directory_close(&directory);
    return status;
}

/* NOLINTNEXTLINE(misc-no-recursion): once per generation of splits */
static enum status replay_lineage(const struct archive_replay *replay,
                                  const struct backup_shard *shard)
{
    const struct archive_shard *children = replay_children(replay, shard->shard_id);
    if (!archive_replay_needs(replay, shard->shard_id)) {
        const struct replica_options options = replay_options(replay, shard);
        return replica_discard(&options);
    }
    TRY(replay_shard(replay, shard));
    if (children == NULL) {
        return STATUS_OK;
    }
    TRY(replay_convert(replay, archive_cut_find(replay->end, shard->shard_id), children));
    TRY(replay_lineage(replay, &children[0].at));
    return replay_lineage(replay, &children[1].at);
}

enum status archive_replay_run(const struct archive_replay *replay)
{
    const struct backup_header *backup = replay->backup;
    replay->problem->status = STATUS_OK;
    /* All are placed first: discarding a shard deletes the ledger that no placed one needs. */
    for (size_t pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < backup->shard_count; i++) {
            const struct backup_shard *shard = &backup->shards[i];
            if (archive_replay_needs(replay, shard->shard_id)) {
                TRY(replay_report(replay, shard->shard_id, shard->index,
                                  pass == 0 ? replay_place(replay, shard)
                                            : replay_lineage(replay, shard)));
            }
        }
    }
    return STATUS_OK;
}
