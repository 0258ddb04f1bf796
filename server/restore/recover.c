/* SPDX-License-Identifier: Apache-2.0 */
/*
 * soukd --recover. Of each shard, the copy with the most recent log is taken, by Raft's rule for
 * elections. Its whole log is applied: an entry that it did not know to be committed may have
 * been acknowledged by the lost nodes. The survivors' rows and logs are only read.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "server/coordinator/shard_layout.h"
#include "server/restore/backup_builder.h"
#include "server/restore/fence.h"
#include "server/restore/restore.h"
#include "server/restore/staging.h"
#include "server/restore/survivor.h"
#include "server/runtime/system_clock.h"
#include "shard/base/encode.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/placement/split.h"
#include "shard/replica/replica_split.h"

enum {
    RECOVER_BATCH_BYTES = 4 << 20
};

struct recovery {
    struct staging staging;
    struct backup_builder builder;
    struct survivor survivors[DIRECTORY_NODES_MAX];
    size_t survivor_count;
    struct layout layout;
    struct backup_header header;
    uint64_t
        *stop_before; /* of each shard of the header: the first index to discard, or 0 */
    bool *behind;     /* of each shard of the header: it may lack acknowledged writes */
};

static enum status recover_add_survivor(struct recovery *recovery, const char *dir)
{
    struct problem *problem = recovery->staging.problem;
    if (recovery->survivor_count == DIRECTORY_NODES_MAX) {
        return problem_set(problem, STATUS_INVALID, "recover_from",
                           "--recover-from names more than %d directories",
                           DIRECTORY_NODES_MAX - 1);
    }
    struct survivor *survivor = &recovery->survivors[recovery->survivor_count++];
    TRY(survivor_open(survivor, dir, recovery->staging.settings, problem));
    if (memcmp(folder_identity(survivor->folder)->cluster_id,
               folder_identity(recovery->survivors[0].folder)->cluster_id,
               FOLDER_CLUSTER_ID_BYTES) != 0) {
        return problem_set(
            problem, STATUS_INVALID, "recover_from",
            "%.200s belongs to another cluster; leave it out of --recover-from", dir);
    }
    return STATUS_OK;
}

static enum status recover_open_survivors(struct recovery *recovery, const char *others)
{
    const char *dir = recovery->staging.settings->dir;
    struct problem *problem = recovery->staging.problem;
    char path[FILE_PATH_BYTES_MAX];
    bool set_aside = staging_exists(dir, STAGING_OLD_NAME "/identity");
    if (set_aside && staging_exists(dir, "identity")) {
        return problem_set(
            problem, STATUS_ALREADY_EXISTS, "dir",
            "%.200s was recovered already; leave out --recover, or move " STAGING_OLD_NAME
            " out of it to recover again",
            dir);
    }
    TRY(staging_clean(dir, problem));
    if (set_aside &&
        !staging_finish_setting_aside(dir)) { /* an attempt was interrupted */
        return problem_set(problem, STATUS_IO, "dir", "%.200s cannot be changed: %s", dir,
                           strerror(errno));
    }
    snprintf(path, sizeof path, "%.*s%s",
             (int)(sizeof path - sizeof "/" STAGING_OLD_NAME), dir,
             set_aside ? "/" STAGING_OLD_NAME : "");
    TRY(recover_add_survivor(recovery, path));
    for (const char *next = others; next != NULL && *next != '\0';) {
        size_t size = strcspn(next, ",");
        snprintf(path, sizeof path, "%.*s", (int)size, next);
        TRY(recover_add_survivor(recovery, path));
        next += size + (next[size] == ',');
    }
    return STATUS_OK;
}

/* `out_copies`: how many survivors have a whole copy. */
static struct survivor_copy recover_choose(const struct recovery *recovery,
                                           uint64_t shard_id, unsigned *out_copies)
{
    struct survivor_copy best = {0};
    *out_copies = 0;
    for (size_t i = 0; i < recovery->survivor_count; i++) {
        struct survivor_copy copy = survivor_find(&recovery->survivors[i], shard_id);
        if (copy.survivor == NULL) {
            continue;
        }
        const struct directory_place *place =
            directory_find_replica(&copy.survivor->directory, copy.replica_id);
        *out_copies += !copy.log_lost && (place == NULL || !place->reader);
        if (best.survivor == NULL || copy.last_term > best.last_term ||
            (copy.last_term == best.last_term && copy.last_index > best.last_index)) {
            best = copy;
        }
    }
    return best;
}

/* The newest layout that a survivor knows. One that cannot be read leaves shards missing. */
static void recover_find_layout(struct recovery *recovery)
{
    const struct folder_identity *identity =
        folder_identity(recovery->survivors[0].folder);
    struct layout *layout = &recovery->layout;
    for (size_t i = 0; i < recovery->survivor_count; i++) {
        const struct survivor *survivor = &recovery->survivors[i];
        if (survivor->directory.layout.revision > layout->revision) {
            layout_copy(layout, &survivor->directory.layout);
        }
        if (replica_layout_read(survivor->store, layout) != STATUS_OK) {
            log_event(LOG_WARN, "a survivor's list of shards cannot be read",
                      LOG_STRING("dir", folder_path(survivor->folder)));
        }
    }
    if (layout->revision == 0) {
        shard_layout_even(layout, identity->sku_shards, identity->customer_shards);
    }
}

/* Whether a split shard stands in for its descendants: a survivor has it, and none of them. */
static bool recover_keeps_parent(const struct recovery *recovery,
                                 const struct layout_shard *parent)
{
    const struct layout *layout = &recovery->layout;
    const struct key_range range = {.start = parent->start, .end = parent->end};
    unsigned copies;
    for (const struct layout_shard *later = parent + 1;
         later < layout->shards + layout->shard_count; later++) {
        if (later->table == parent->table && key_range_contains(range, later->start) &&
            recover_choose(recovery, later->shard_id, &copies).survivor != NULL) {
            return false;
        }
    }
    return recover_choose(recovery, parent->shard_id, &copies).survivor != NULL;
}

static bool recover_takes(const struct recovery *recovery,
                          const struct layout_shard *shard)
{
    const struct layout_shard *above = shard;
    while ((above = layout_find(&recovery->layout, above->parent_id)) != NULL) {
        if (recover_keeps_parent(recovery, above)) {
            return false;
        }
    }
    return shard->retired_by == 0 || recover_keeps_parent(recovery, shard);
}

static void recover_list_shards(struct recovery *recovery)
{
    const struct folder_identity *identity =
        folder_identity(recovery->survivors[0].folder);
    const struct layout *layout = &recovery->layout;
    struct backup_header *header = &recovery->header;
    memcpy(header->pseudonym_id, identity->cluster_id, sizeof header->pseudonym_id);
    store_le64(header->pseudonym_id,
               load_le64(header->pseudonym_id) ^ identity->pseudonym_mask);
    header->hash_seed = identity->hash_seed;
    header->pseudonym_secret = identity->secrets.pseudonym;
    header->splits_by_default =
        split_by_default(identity->sku_shards, identity->first_feature_level);
    recover_find_layout(recovery);
    header->shards = memory_zalloc((layout->shard_count + 1) * sizeof *header->shards);
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        if (recover_takes(recovery, shard)) {
            header->shards[header->shard_count++] = (struct backup_shard){
                .shard_id = shard->shard_id,
                .table = shard->table == LAYOUT_SKU ? KEY_TABLE_SKU : KEY_TABLE_CUSTOMER,
                .range_start = shard->start,
                .range_end = shard->end};
        }
    }
    header->shards[header->shard_count++] = (struct backup_shard){
        .shard_id = DIRECTORY_SHARD_ID, .table = KEY_TABLE_DIRECTORY};
}

static enum status recover_check_missing(const struct recovery *recovery, bool accepted)
{
    size_t missing = 0;
    for (size_t i = 0; i < recovery->header.shard_count; i++) {
        const struct backup_shard *shard = &recovery->header.shards[i];
        char range[48];
        unsigned copies;
        if (shard->table == KEY_TABLE_DIRECTORY ||
            recover_choose(recovery, shard->shard_id, &copies).survivor != NULL) {
            continue;
        }
        missing++;
        snprintf(range, sizeof range, "%016llx-%016llx",
                 (unsigned long long)shard->range_start,
                 (unsigned long long)(shard->range_end - 1));
        log_event(LOG_ERROR, "no survivor has this shard",
                  LOG_U64("shard", shard->shard_id),
                  LOG_STRING("table", shard->table == KEY_TABLE_SKU ? "sku" : "customer"),
                  LOG_STRING("key_hashes", range));
    }
    if (missing > 0 && !accepted) {
        return problem_set(recovery->staging.problem, STATUS_NOT_FOUND, "recover",
                           "no survivor has %zu of the shards, and nothing was changed; "
                           "name more directories with --recover-from, restore a backup, "
                           "or pass --accept-missing-shards to start them empty",
                           missing);
    }
    return STATUS_OK;
}

static enum status recover_add_stop(struct recovery *recovery,
                                    unsigned long long shard_id, unsigned long long index)
{
    unsigned copies;
    const struct survivor_copy copy = recover_choose(recovery, shard_id, &copies);
    size_t at = 0;
    while (at < recovery->header.shard_count &&
           recovery->header.shards[at].shard_id != shard_id) {
        at++;
    }
    if (at == recovery->header.shard_count || copy.survivor == NULL ||
        recovery->stop_before[at] != 0) {
        return problem_set(recovery->staging.problem, STATUS_INVALID, "stop_before",
                           "--stop-before: shard %llu is named twice, or no survivor has "
                           "it; nothing was changed",
                           shard_id);
    }
    if (index <= copy.applied.index || index > copy.last_index) {
        return problem_set(
            recovery->staging.problem, STATUS_INVALID, "stop_before",
            "--stop-before: shard %llu has stored its state up to index %llu, and its "
            "log ends at %llu; name an entry after the first and up to the second",
            shard_id, (unsigned long long)copy.applied.index,
            (unsigned long long)copy.last_index);
    }
    recovery->stop_before[at] = index;
    return STATUS_OK;
}

static enum status recover_parse_stops(struct recovery *recovery, const char *text)
{
    recovery->stop_before =
        memory_zalloc(recovery->header.shard_count * sizeof(uint64_t));
    while (text != NULL) {
        char *end;
        unsigned long long shard_id = strtoull(text, &end, 10);
        unsigned long long index =
            end != text && *end == ':' ? strtoull(end + 1, &end, 10) : 0;
        if (index == 0 || (*end != ',' && *end != '\0')) {
            return problem_set(recovery->staging.problem, STATUS_INVALID, "stop_before",
                               "--stop-before: expected SHARD:INDEX, such as 5:1042");
        }
        TRY(recover_add_stop(recovery, shard_id, index));
        text = *end == ',' ? end + 1 : NULL;
    }
    return STATUS_OK;
}

static enum status recover_unreadable(const struct recovery *recovery,
                                      const struct survivor_copy *copy, uint64_t shard_id,
                                      enum status status)
{
    return status == STATUS_OK
               ? STATUS_OK
               : problem_set(recovery->staging.problem, status, "recover",
                             "shard %llu in %.200s cannot be read: %s; recover from "
                             "other survivors, or restore a backup",
                             (unsigned long long)shard_id,
                             folder_path(copy->survivor->folder), status_text(status));
}

static enum status recover_copy_range(struct recovery *recovery,
                                      const struct survivor_copy *copy, uint64_t shard_id,
                                      const struct buffer bounds[2])
{
    const struct store_scan scan = {.start = buffer_slice(&bounds[0]),
                                    .end = buffer_slice(&bounds[1]),
                                    .uncached = true};
    struct store_cursor *cursor;
    struct store_batch batch;
    enum status status = STATUS_OK;
    TRY(recover_unreadable(recovery, copy, shard_id,
                           store_cursor_open(copy->survivor->store, &scan, &cursor)));
    store_batch_init(&batch);
    while (status == STATUS_OK && cursor->valid) {
        store_batch_put(&batch, cursor->key, cursor->value);
        store_cursor_next(cursor);
        if (!cursor->valid || store_batch_bytes(&batch) >= RECOVER_BATCH_BYTES) {
            status = staging_write(&recovery->staging, &batch);
        }
    }
    status = status == STATUS_OK
                 ? recover_unreadable(recovery, copy, shard_id, cursor->status)
                 : status;
    store_batch_close(&batch);
    store_cursor_close(cursor);
    return status;
}

struct recover_log {
    struct log_batch batch;
    uint64_t shard_id;
    uint64_t next_index;
};

static bool recover_copy_entry(void *context, const struct log_entry *entry)
{
    struct recover_log *log = context;
    bool members = raft_payload_kind(entry->payload) == RAFT_ENTRY_MEMBERS;
    log_batch_add_entry(&log->batch, log->shard_id, entry->index, entry->term,
                        members ? slice_from_string("") : entry->payload);
    log->next_index = entry->index + 1;
    return true;
}

/* Changes of members become empty entries, so the new replica is the only voter throughout. */
static enum status recover_copy_log(struct recovery *recovery,
                                    const struct survivor_copy *copy, uint64_t shard_id)
{
    struct recover_log log = {.shard_id = shard_id,
                              .next_index = copy->applied.index + 1};
    enum status status = STATUS_OK;
    log_batch_init(&log.batch);
    while (status == STATUS_OK && log.next_index <= copy->last_index) {
        const struct log_read read = {.replica_id = copy->replica_id,
                                      .from_index = log.next_index,
                                      .through_index = copy->last_index,
                                      .max_bytes = RECOVER_BATCH_BYTES};
        log_batch_clear(&log.batch);
        log_batch_add_state(&log.batch, shard_id, copy->last_term, 0,
                            copy->applied.index);
        status = log_store_read(copy->survivor->log, &read, recover_copy_entry, &log);
        status = status == STATUS_OK && log.next_index == read.from_index
                     ? STATUS_CHECKSUM
                     : status;
        status = status == STATUS_OK ? log_store_append(recovery->staging.log, &log.batch)
                                     : status;
    }
    log_batch_close(&log.batch);
    return recover_unreadable(recovery, copy, shard_id, status);
}

/* An only voter applies its whole log when it opens. */
static enum status recover_replay(struct staging *staging, struct backup_shard *shard)
{
    const struct replica_options options = staging_replica(staging, shard);
    struct replica_status status;
    struct replica *replica;
    struct store_batch batch;
    TRY(replica_open(&options, system_clock_now(), staging->problem, &replica));
    store_batch_init(&batch);
    shard->index = replica_collect_state(replica, &batch);
    replica_status(replica, &status);
    shard->term = status.term;
    shard->log_time_ms = status.log_time_ms;
    enum status written = staging_write(staging, &batch);
    store_batch_close(&batch);
    replica_close(replica);
    return written;
}

/* Whether every majority of the shard's voters includes one of `copies`. */
static bool recover_is_complete(const struct survivor *survivor, uint64_t shard_id,
                                unsigned copies)
{
    size_t first, replicas = 0;
    size_t count = directory_shard_places(&survivor->directory, shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        replicas += !survivor->directory.places[i].let_go &&
                    !survivor->directory.places[i].reader;
    }
    return copies > 0 && copies + replicas / 2 >= replicas;
}

static enum status recover_shard(struct recovery *recovery, struct backup_shard *shard,
                                 bool *out_behind)
{
    struct replica_options options = staging_replica(&recovery->staging, shard);
    struct replica_row_ranges ranges;
    unsigned copies;
    struct survivor_copy copy = recover_choose(recovery, shard->shard_id, &copies);
    const uint64_t stop_before = recovery->stop_before[shard - recovery->header.shards];
    if (copy.survivor == NULL) {
        *out_behind = true;
        return STATUS_OK;
    }
    if (stop_before != 0) {
        log_event(
            LOG_WARN, "discarding the end of a shard's log",
            LOG_U64("shard", shard->shard_id), LOG_U64("first_index", stop_before),
            LOG_U64("entries", copy.last_index - stop_before + 1),
            LOG_STRING("gives_up",
                       shard->table == KEY_TABLE_SKU
                           ? "the stock changes, holds and catalog edits in these entries"
                       : shard->table == KEY_TABLE_CUSTOMER
                           ? "the events, profile edits, consent changes and erasures in "
                             "these entries"
                           : "the changes to API keys, merchandising and the manifest in "
                             "these entries"));
        copy.last_index = stop_before - 1;
    }
    options.store = copy.survivor->store;
    enum status status = recover_unreadable(recovery, &copy, shard->shard_id,
                                            replica_row_ranges(&options, NULL, &ranges));
    for (size_t i = 0; status == STATUS_OK && i < ranges.count; i++) {
        status = recover_copy_range(recovery, &copy, shard->shard_id, ranges.bounds[i]);
    }
    replica_row_ranges_close(&ranges);
    TRY(status);
    shard->index = copy.applied.index;
    shard->term = copy.applied.term;
    shard->log_time_ms = copy.applied.log_time_ms;
    if (copy.feature_level > recovery->header.feature_level) {
        recovery->header.feature_level = copy.feature_level;
    }
    TRY(staging_place(&recovery->staging, shard, copy.feature_level));
    TRY(recover_copy_log(recovery, &copy, shard->shard_id));
    TRY(recover_replay(&recovery->staging, shard));
    bool complete = stop_before == 0 &&
                    recover_is_complete(copy.survivor, shard->shard_id, copies) &&
                    layout_children(&recovery->layout, shard->shard_id) == NULL;
    *out_behind = !complete;
    log_event(complete ? LOG_INFO : LOG_WARN,
              complete ? "shard recovered with every acknowledged write"
                       : "shard recovered; writes after last_write_ms may be missing",
              LOG_U64("shard", shard->shard_id),
              LOG_STRING("from", folder_path(copy.survivor->folder)),
              LOG_U64("copies", copies), LOG_U64("last_index", shard->index),
              LOG_I64("last_write_ms", shard->log_time_ms));
    return STATUS_OK;
}

/* Each shard is replayed in a data directory of its own, which is deleted before the next. */
static enum status recover_into_backup(struct recovery *recovery, const char *dir)
{
    struct backup_header *header = &recovery->header;
    header->created_ms = system_clock_wall_ms();
    header->feature_level =
        folder_identity(recovery->survivors[0].folder)->first_feature_level;
    TRY(backup_builder_open(&recovery->builder, dir, &recovery->staging, header));
    for (size_t i = 0; i < header->shard_count; i++) {
        TRY(staging_open(&recovery->staging, header));
        TRY(recover_shard(recovery, &header->shards[i], &recovery->behind[i]));
        TRY(backup_builder_add(&recovery->builder, &recovery->staging,
                               &header->shards[i]));
        staging_close(&recovery->staging);
    }
    TRY(backup_builder_finish(&recovery->builder, header, recovery->behind));
    log_event(LOG_WARN, "recovered into a backup", LOG_STRING("backup", dir),
              LOG_STRING("next", "restore it, then run souk stock audit"));
    return STATUS_OK;
}

static enum status recover_all(struct recovery *recovery,
                               const struct recover_options *options)
{
    TRY(recover_open_survivors(recovery, options->others));
    recover_list_shards(recovery);
    TRY(recover_check_missing(recovery, options->accept_missing_shards));
    TRY(recover_parse_stops(recovery, options->stop_before));
    recovery->behind = memory_zalloc(recovery->header.shard_count * sizeof(bool));
    if (options->backup != NULL) {
        return recover_into_backup(recovery, options->backup);
    }
    TRY(staging_open(&recovery->staging, &recovery->header));
    for (size_t i = 0; i < recovery->header.shard_count; i++) {
        TRY(recover_shard(recovery, &recovery->header.shards[i], &recovery->behind[i]));
    }
    TRY(fence_sources(&recovery->staging, &recovery->header, recovery->behind));
    return staging_seal(&recovery->staging, &recovery->header);
}

enum status restore_survivors(const struct settings *settings,
                              const struct recover_options *options,
                              struct problem *problem)
{
    struct recovery *recovery = memory_zalloc(sizeof *recovery);
    recovery->staging = (struct staging){
        .settings = settings, .problem = problem, .rewinds = options->rewind_time};
    enum status status = recover_all(recovery, options);
    for (size_t i = 0; i < recovery->survivor_count; i++) {
        survivor_close(&recovery->survivors[i]);
    }
    bool in_place = options->backup == NULL;
    status =
        status == STATUS_OK && in_place ? staging_commit(&recovery->staging) : status;
    if (status == STATUS_OK && in_place) {
        log_event(LOG_WARN, "recovered as a new cluster",
                  LOG_STRING(
                      "next",
                      "run souk stock audit; the old data is kept in " STAGING_OLD_NAME));
    }
    staging_close(&recovery->staging);
    backup_builder_close(&recovery->builder);
    backup_header_close(&recovery->header);
    layout_close(&recovery->layout);
    free(recovery->stop_before);
    free(recovery->behind);
    free(recovery);
    return status;
}
