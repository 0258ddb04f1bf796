/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/restorer.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/replica/archive_replay.h"
#include "shard/storage/meta_row.h"
#include "shard/storage/segment_log.h"
#include "tests/sim/world.h"

enum {
    RESTORER_FILES_MAX = 4, /* after so many, the result becomes the backup */
    RESTORER_SOME_PERCENT = 25,
};

void restorer_clear(struct restorer *restorer)
{
    for (size_t i = 0; i < restorer->file_count; i++) {
        free(restorer->files[i].bytes);
    }
    for (unsigned i = 0; i < SIM_SHARDS_MAX; i++) {
        buffer_close(&restorer->rows[i]);
    }
    free(restorer->files);
    backup_header_close(&restorer->backup);
    archive_cut_close(&restorer->start);
    *restorer = (struct restorer){.world = restorer->world, .rng = restorer->rng};
}

void restorer_add(struct restorer *restorer, struct sim_file file)
{
    if (restorer->backup.shard_count == 0) {
        free(file.bytes);
        return;
    }
    memory_reserve((void **)&restorer->files, &restorer->file_capacity,
                   restorer->file_count + 1, sizeof file);
    restorer->files[restorer->file_count++] = file;
}

/* --- Backing up ---------------------------------------------------------------------------- */

static enum status restorer_copy_rows(const struct sim_world *world, struct store *store,
                                      uint64_t shard_id, struct buffer *rows)
{
    const struct sim_shard *shard = &world->shards[world_shard(world, shard_id)];
    const struct replica_options options = {
        .store = store, .kind = shard->kind, .shard_id = shard_id, .range = shard->range};
    struct replica_row_ranges ranges;
    enum status status = replica_row_ranges(&options, NULL, &ranges);
    buffer_clear(rows);
    for (size_t i = 0; status == STATUS_OK && i < ranges.count; i++) {
        const struct store_scan scan = {.start = buffer_slice(&ranges.bounds[i][0]),
                                        .end = buffer_slice(&ranges.bounds[i][1])};
        struct store_cursor *cursor = NULL;
        status = store_cursor_open(store, &scan, &cursor);
        for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
            store_rows_add(rows, cursor->key, cursor->value);
        }
        status = status == STATUS_OK ? cursor->status : status;
        store_cursor_close(cursor);
    }
    replica_row_ranges_close(&ranges);
    return status;
}

/* Moves the shard's position to that of the rows. */
static bool restorer_copy_from(const struct sim_node *node, struct backup_shard *shard,
                               struct buffer *rows)
{
    const struct replica *replica =
        node->up && !node->state_busy ? host_replica(node->host, shard->shard_id) : NULL;
    struct buffer key = {0}, value = {0};
    struct meta_applied applied;
    struct replica_status status;
    if (replica == NULL) {
        return false;
    }
    replica_status(replica, &status);
    key_append_meta(&key, &(struct key_meta){shard->shard_id, META_APPLIED});
    const bool copied =
        !status.installing &&
        store_get(node->store, NULL, buffer_slice(&key), &value) == STATUS_OK &&
        meta_applied_decode(buffer_slice(&value), &applied) == STATUS_OK &&
        applied.index >= shard->index &&
        restorer_copy_rows(node->world, node->store, shard->shard_id, rows) == STATUS_OK;
    if (copied) {
        shard->index = applied.index;
        shard->term = applied.term;
        shard->log_time_ms = applied.log_time_ms;
    }
    buffer_close(&key);
    buffer_close(&value);
    return copied;
}

static void restorer_begin_backup(struct restorer *restorer,
                                  const struct archive_cut *cut)
{
    restorer_clear(restorer);
    archive_cut_copy(&restorer->start, cut);
    archive_cut_header(cut, &(struct backup_header){.hash_seed = SIM_HASH_SEED},
                       &restorer->backup);
}

void restorer_back_up(struct restorer *restorer, const struct archive_cut *cut)
{
    const struct sim_world *world = restorer->world;
    if (restorer->backup.shard_count > 0) {
        return;
    }
    restorer_begin_backup(restorer, cut);
    for (size_t i = 0; i < restorer->backup.shard_count; i++) {
        unsigned node = 0;
        while (node < world->node_count &&
               !restorer_copy_from(&world->nodes[node], &restorer->backup.shards[i],
                                   &restorer->rows[i])) {
            node++;
        }
        if (node == world->node_count) {
            restorer_clear(restorer);
        }
    }
}

/* --- Restoring ----------------------------------------------------------------------------- */

struct restoring {
    struct restorer *restorer;
    struct sim_live (*live)[SIM_LIVE_STATES];
    uint64_t wanted; /* a bit for each place */
    struct problem problem;
};

static bool restoring_wants(void *context, uint64_t shard_id)
{
    const struct restoring *restoring = context;
    return (restoring->wanted >> world_shard(restoring->restorer->world, shard_id) & 1) !=
           0;
}

static enum status restoring_read(void *context, const struct archive_visitor *visitor)
{
    struct restoring *restoring = context;
    const struct restorer *restorer = restoring->restorer;
    struct archive_summary summary = {0};
    enum status status = STATUS_OK;
    for (size_t i = 0; status == STATUS_OK && i < restorer->file_count; i++) {
        const struct backup_stream stream = {
            .file = fmemopen(restorer->files[i].bytes, restorer->files[i].size, "r"),
            .name = "a file"};
        status = archive_read(&stream, visitor, &summary, &restoring->problem);
        (void)fclose(stream.file);
    }
    archive_summary_close(&summary);
    return status;
}

static enum status restoring_compare(void *context, struct replica *replica,
                                     const struct backup_shard *shard)
{
    const struct restoring *restoring = context;
    struct sim_world *world = restoring->restorer->world;
    const struct sim_live *live =
        &restoring
             ->live[world_shard(world, shard->shard_id)][shard->index % SIM_LIVE_STATES];
    if (live->index != shard->index) {
        return STATUS_OK; /* its leader applied that entry and the next in one step */
    }
    world->counts.archive.digests++;
    if (live->digest != replica_digest(replica)) {
        world_violation(
            world, "archive", "shard %llu is restored to another state at %llu",
            (unsigned long long)shard->shard_id, (unsigned long long)shard->index);
    }
    return STATUS_OK;
}

static void restoring_fill(const struct restorer *restorer,
                           const struct archive_replay *replay)
{
    struct store_batch batch;
    store_batch_init(&batch);
    for (size_t i = 0; i < restorer->backup.shard_count; i++) {
        const uint64_t shard_id = restorer->backup.shards[i].shard_id;
        struct slice key = {0}, value;
        size_t position = 0;
        if (!archive_replay_needs(replay, shard_id)) {
            continue;
        }
        restorer->world->counts.archive.splits +=
            archive_cut_children(replay->end, shard_id) != NULL;
        while (
            store_rows_next(buffer_slice(&restorer->rows[i]), &position, &key, &value)) {
            store_batch_put(&batch, key, value);
        }
    }
    const enum status status = store_write(replay->store, &batch);
    ASSERT(status == STATUS_OK);
    store_batch_close(&batch);
}

/* Unlike a real backup, this one is not ordered with the cuts. */
static bool restorer_reaches(const struct restorer *restorer,
                             const struct archive_cut *cut)
{
    bool reaches = restorer->file_count > 0;
    for (size_t i = 0; reaches && i < restorer->backup.shard_count; i++) {
        const struct backup_shard *shard = &restorer->backup.shards[i];
        const struct archive_shard *now = archive_cut_find(cut, shard->shard_id);
        reaches = now->retired_by != 0 || now->at.index >= shard->index;
    }
    return reaches;
}

void restorer_check(struct restorer *restorer, const struct archive_cut *cut,
                    struct sim_live live[SIM_SHARDS_MAX][SIM_LIVE_STATES])
{
    struct sim_world *world = restorer->world;
    if (!restorer_reaches(restorer, cut)) {
        return;
    }
    const bool adopts = restorer->file_count >= RESTORER_FILES_MAX;
    const bool some = !adopts && sim_percent(restorer->rng, RESTORER_SOME_PERCENT);
    struct restoring restoring = {
        restorer, live, some ? rng_next(restorer->rng) : UINT64_MAX, {0}};
    struct crash_files *files = crash_files_new(0);
    struct archive_replay replay = {.store = memory_store_new(),
                                    .settings = &world->settings,
                                    .backup = &restorer->backup,
                                    .start = &restorer->start,
                                    .end = cut,
                                    .problem = &restoring.problem,
                                    .wants = restoring_wants,
                                    .read = restoring_read,
                                    .finish = restoring_compare,
                                    .context = &restoring};
    enum status status =
        segment_log_open(&(struct segment_log_options){.fs = crash_files_system(files),
                                                       .folder = "/log",
                                                       .segment_bytes = SIM_SEGMENT_BYTES,
                                                       .fresh_log_id = 1},
                         NULL, &replay.log);
    ASSERT(status == STATUS_OK);
    restoring_fill(restorer, &replay);
    if (restoring_read(&restoring, &(struct archive_visitor){.verifies = true}) !=
            STATUS_OK ||
        archive_replay_run(&replay) != STATUS_OK) {
        world_violation(world, "archive", "%s", restoring.problem.message);
    } else if (adopts) {
        restorer_begin_backup(restorer, cut);
        for (size_t i = 0; i < restorer->backup.shard_count; i++) {
            status = restorer_copy_rows(world, replay.store,
                                        restorer->backup.shards[i].shard_id,
                                        &restorer->rows[i]);
            ASSERT(status == STATUS_OK);
        }
    }
    log_store_close(replay.log);
    store_close(replay.store);
    crash_files_free(files);
}
