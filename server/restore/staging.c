/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/staging.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "server/node/clock_monitor.h"
#include "server/node/disk.h"
#include "server/node/roster.h"
#include "server/restore/first_placement.h"
#include "server/restore/rewind.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/base/log.h"
#include "shard/replica/cluster_limits.h"
#include "shard/replica/replica_split.h"
#include "shard/replica/token_keys.h"
#include "shard/storage/meta_row.h"

/* Etags and ledger positions derive from log indexes. The old cluster may have handed out
 * indexes after the copy was made, and those must not come up again. Nor must those of an
 * earlier restore of the same copy, so the gap has a random part. */
#define STAGING_INDEX_GAP    (UINT64_C(1) << 32)
#define STAGING_INDEX_SPREAD (UINT64_C(1) << 35)

enum {
    STAGING_PROGRESS_US = 5 * 1000 * 1000,
    STAGING_STALL_NS = 2 * 1000 * 1000,
    STAGING_OPEN_DIRECTORIES = 8,
};

struct path {
    char text[FILE_PATH_BYTES_MAX];
};

static struct path path_join(const char *dir, const char *name)
{
    struct path path;
    int size = snprintf(path.text, sizeof path.text, "%s/%s", dir, name);
    if (size < 0 || (size_t)size >= sizeof path.text) {
        path.text[0] = '\0'; /* names nothing, rather than something else */
    }
    return path;
}

bool staging_exists(const char *dir, const char *name)
{
    return access(path_join(dir, name).text, F_OK) == 0;
}

static int staging_remove_one(const char *path, const struct stat *found, int kind,
                              struct FTW *walk)
{
    (void)found;
    (void)kind;
    (void)walk;
    return remove(path);
}

static bool staging_remove(const char *dir, const char *name)
{
    return !staging_exists(dir, name) ||
           nftw(path_join(dir, name).text, staging_remove_one, STAGING_OPEN_DIRECTORIES,
                FTW_DEPTH | FTW_PHYS) == 0;
}

static enum status staging_failed(struct problem *problem, const char *dir)
{
    return problem_set(
        problem, STATUS_IO, "dir",
        "%.200s cannot be changed: %s; fix that and run the same command again", dir,
        strerror(errno));
}

/* What makes up a new data directory, in the order in which it moves into place. Only a
 * member has the two before the last. */
static const char *const staging_parts[] = {
    "state", "log", "log_identity", ROSTER_NAME, STAGING_MARK_NAME, "identity"};

enum status staging_clean(const char *dir, struct problem *problem)
{
    struct path staged = path_join(dir, STAGING_NAME);
    /* The marker is written when nothing of an old data directory is left in `dir`. */
    bool moving =
        staging_exists(staged.text, "moving") && !staging_exists(dir, "identity");
    for (size_t i = 0; moving && i < sizeof staging_parts / sizeof staging_parts[0];
         i++) {
        if (!staging_remove(dir, staging_parts[i])) {
            return staging_failed(problem, dir);
        }
    }
    return staging_remove(dir, STAGING_NAME) ? STATUS_OK : staging_failed(problem, dir);
}

enum status staging_check_empty(const char *dir, const char *allowed,
                                struct problem *problem)
{
    const struct dirent *entry;
    bool empty = true;
    DIR *listing = opendir(dir);
    while (listing != NULL && empty && (entry = readdir(listing)) != NULL) {
        empty =
            strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
            strcmp(entry->d_name, "lost+found") == 0 ||
            strcmp(entry->d_name, ROSTER_NONCE_NAME) ==
                0 || /* of a join that never happened */
            (allowed != NULL && strncmp(entry->d_name, allowed, strlen(allowed)) == 0);
    }
    if (listing != NULL) {
        closedir(listing);
    }
    return empty ? STATUS_OK
                 : problem_set(problem, STATUS_ALREADY_EXISTS, "dir",
                               "%.200s is not empty; restore into an empty directory, or "
                               "leave out --restore to start on what is there",
                               dir);
}

uint64_t staging_backup_digest(const struct backup_header *header)
{
    struct buffer bytes = {0};
    backup_header_encode(header, &bytes);
    uint64_t digest = hash64(buffer_slice(&bytes), 0);
    buffer_close(&bytes);
    return digest;
}

/* 0: the new directory has none. */
static uint64_t staging_replica_id(const struct staging *staging, uint64_t shard_id)
{
    const struct staging_member *member = staging->member;
    return member != NULL
               ? directory_runs(&member->directory, shard_id, member->identity.node_id, 0)
               : shard_id;
}

bool staging_holds(const struct staging *staging, uint64_t shard_id)
{
    return staging_replica_id(staging, shard_id) != 0;
}

struct folder_identity staging_identity(const struct backup_header *header)
{
    struct folder_identity identity = {.hash_seed = header->hash_seed,
                                       .node_id = 1,
                                       .first_feature_level = FEATURE_LEVEL_NEWEST,
                                       .secrets.pseudonym = header->pseudonym_secret};
    ssize_t drawn =
        getrandom(&identity.pseudonym_mask, sizeof identity.pseudonym_mask, 0);
    ASSERT(drawn == (ssize_t)sizeof identity.pseudonym_mask);
    identity.pseudonym_mask =
        (identity.pseudonym_mask & ~FOLDER_RESTORE_TAG_BITS) | FOLDER_RESTORE_TAG;
    drawn = getrandom(&identity.secrets.token, SECRET_BYTES, 0);
    ASSERT(drawn == SECRET_BYTES);
    memcpy(identity.cluster_id, header->pseudonym_id, sizeof identity.cluster_id);
    store_le64(identity.cluster_id,
               load_le64(identity.cluster_id) ^ identity.pseudonym_mask);
    for (size_t i = 0; i < header->shard_count; i++) {
        identity.sku_shards += header->shards[i].table == KEY_TABLE_SKU;
        identity.customer_shards += header->shards[i].table == KEY_TABLE_CUSTOMER;
    }
    if (header->splits_by_default) {
        identity.sku_shards =
            1; /* as in the original; the layout has the present shards */
    }
    return identity;
}

enum status staging_open(struct staging *staging, const struct backup_header *header)
{
    const struct settings *settings = staging->settings;
    const struct folder_identity identity =
        staging->member != NULL ? staging->member->identity : staging_identity(header);
    if (file_system_ensure_folder(file_system_posix(), settings->dir) != STATUS_OK) {
        return staging_failed(staging->problem, settings->dir);
    }
    staging->shown_us = system_clock_monotonic_us();
    TRY(folder_open(file_system_posix(), path_join(settings->dir, STAGING_NAME).text,
                    &identity, staging->problem, &staging->folder));
    return disk_open(staging->folder, (uint64_t)settings->log_segment_bytes,
                     staging->problem, &staging->store, &staging->log);
}

struct replica_options staging_replica(const struct staging *staging,
                                       const struct backup_shard *shard)
{
    enum replica_kind other =
        shard->table == KEY_TABLE_CUSTOMER ? REPLICA_CUSTOMER : REPLICA_DIRECTORY;
    return (struct replica_options){
        .store = staging->store,
        .log = staging->log,
        .settings = staging->settings,
        .kind = shard->table == KEY_TABLE_SKU ? REPLICA_SKU : other,
        .shard_id = shard->shard_id,
        .replica_id = shard->shard_id,
        .node_id = 1,
        .range = {.start = shard->range_start, .end = shard->range_end},
        .range_epoch = 1,
        .hash_seed = folder_identity(staging->folder)->hash_seed,
    };
}

static enum status staging_unwritten(const struct staging *staging, enum status status)
{
    return status == STATUS_OK ? STATUS_OK
                               : problem_set(staging->problem, status, "dir",
                                             "%.200s cannot be written: %s; fix that and "
                                             "run the same command again",
                                             staging->settings->dir, status_text(status));
}

enum status staging_write(struct staging *staging, struct store_batch *batch)
{
    enum status status;
    while ((status = store_write(staging->store, batch)) == STATUS_OVERLOADED) {
        nanosleep(&(struct timespec){.tv_nsec = STAGING_STALL_NS}, NULL);
    }
    staging->row_bytes += store_batch_bytes(batch);
    store_batch_clear(batch);
    uint64_t now_us = system_clock_monotonic_us();
    if (now_us - staging->shown_us >= STAGING_PROGRESS_US) {
        staging->shown_us = now_us;
        log_event(LOG_INFO, "copying rows", LOG_U64("mib", staging->row_bytes >> 20));
    }
    return staging_unwritten(staging, status);
}

/* Closes the value. */
static void staging_put_meta(struct store_batch *batch, uint64_t shard_id,
                             enum meta_kind kind, struct buffer *value)
{
    struct buffer key = {0};
    key_append_meta(&key, &(struct key_meta){shard_id, (uint8_t)kind});
    store_batch_put(batch, buffer_slice(&key), buffer_slice(value));
    buffer_close(&key);
    buffer_close(value);
    *value = (struct buffer){0};
}

enum status staging_place(struct staging *staging, const struct backup_shard *shard,
                          uint32_t feature_level)
{
    uint64_t replica_id = staging_replica_id(staging, shard->shard_id);
    struct raft_members members = {0};
    if (staging->member != NULL) {
        first_members(&staging->member->directory, shard->shard_id, &members);
    }
    const struct meta_descriptor descriptor = {
        .shard_id = shard->shard_id,
        .replica_id = replica_id,
        .member_version = members.version,
        .table = (enum key_table)shard->table,
        .feature_level = feature_level,
        .range = {.start = shard->range_start, .end = shard->range_end},
        .range_version = 1};
    const struct meta_applied applied = {
        .index = shard->index, .term = shard->term, .log_time_ms = shard->log_time_ms};
    struct buffer value = {0};
    struct store_batch rows;
    struct log_batch log;
    store_batch_init(&rows);
    meta_rows_put(&rows, &descriptor, &applied);
    if (members.count > 0) {
        raft_members_encode(&members, &value);
        staging_put_meta(&rows, shard->shard_id, META_MEMBERS, &value);
    }
    enum status status = staging_write(staging, &rows);
    store_batch_close(&rows);
    if (status != STATUS_OK || shard->index == 0) {
        return status;
    }
    log_batch_init(&log);
    log_batch_add_state(&log, replica_id, shard->term, 0, shard->index);
    log_batch_add_reset(&log, replica_id, shard->index, shard->term);
    status = log_store_append(staging->log, &log);
    log_batch_close(&log);
    return staging_unwritten(staging, status);
}

/* The new directory has none of the old members or token keys. A standalone node's names the shards
 * unless they are those of a new store, which the identity's counts describe. No shard stays frozen. */
static void staging_put_layout(const struct staging *staging,
                               const struct backup_header *header,
                               struct store_batch *batch)
{
    struct buffer key = {0}, value = {0};
    struct directory directory;
    directory_init(&directory);
    if (staging->member != NULL) {
        directory_copy(&directory, &staging->member->directory);
    } else {
        first_layout(header, &directory.layout);
    }
    for (size_t i = 0; i < header->shard_count; i++) {
        replica_freeze_key(header->shards[i].shard_id, &key);
        store_batch_delete(batch, buffer_slice(&key));
        buffer_clear(&key);
    }
    token_keys_row_key(&key);
    store_batch_delete(batch, buffer_slice(&key));
    buffer_clear(&key);
    replica_membership_key(&key);
    store_batch_delete(batch, buffer_slice(&key));
    if (directory.layout.revision > 0 || directory.version > 0) {
        directory_encode(&directory, &value);
        store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    }
    if (directory.layout.revision > 0) {
        replica_layout_put(batch, &directory.layout);
    }
    directory_close(&directory);
    buffer_close(&key);
    buffer_close(&value);
}

static enum status staging_write_member(const struct staging *staging,
                                        const struct backup_header *header)
{
    const char *path = folder_path(staging->folder);
    char digest[sizeof "18446744073709551615"];
    (void)snprintf(digest, sizeof digest, "%llu",
                   (unsigned long long)staging_backup_digest(header));
    TRY(roster_write(file_system_posix(), path, staging->member->peer_port,
                     &staging->member->directory));
    return file_system_replace(file_system_posix(), path, STAGING_MARK_NAME,
                               slice_from_string(digest));
}

/* Otherwise a mistaken retention would at once delete what the restore is meant to bring back. */
static enum status staging_delay_retention(const struct staging *staging,
                                           const struct backup_header *header,
                                           int64_t now_ms, struct store_batch *batch)
{
    struct buffer key = {0}, value = {0};
    struct cluster_limits limits;
    cluster_limits_row_key(&key);
    enum status status = store_get(staging->store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = cluster_limits_decode(buffer_slice(&value), &limits);
    }
    if (status == STATUS_OK) {
        cluster_limits_restart_delays(&limits, header->created_ms, now_ms);
        buffer_clear(&value);
        cluster_limits_encode(&limits, &value);
        store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    }
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_OK || status == STATUS_NOT_FOUND
               ? STATUS_OK
               : problem_set(staging->problem, status, "",
                             "the cluster limits cannot be read; restore another backup");
}

enum status staging_seal(struct staging *staging, const struct backup_header *header)
{
    int64_t now_ms =
        staging->member != NULL ? staging->member->now_ms : system_clock_wall_ms();
    uint64_t random = load_le64(folder_identity(staging->folder)->cluster_id);
    struct store_batch batch;
    if (header->feature_level < FEATURE_LEVEL_NEWEST) {
        log_event(LOG_WARN,
                  "the new store has the newest feature level, so earlier releases "
                  "cannot open it",
                  LOG_U64("feature_level", FEATURE_LEVEL_NEWEST));
    }
    TRY(rewind_ledger(staging, header, now_ms));
    for (size_t i = 0; i < header->shard_count; i++) {
        struct backup_shard shard = header->shards[i];
        if (!staging_holds(staging, shard.shard_id)) {
            continue;
        }
        TRY(rewind_shard(staging, &shard, now_ms));
        shard.index += STAGING_INDEX_GAP + random % STAGING_INDEX_SPREAD;
        shard.term++;
        TRY(staging_place(staging, &shard, FEATURE_LEVEL_NEWEST));
    }
    if (staging->member != NULL) {
        TRY(staging_unwritten(staging, staging_write_member(staging, header)));
    }
    store_batch_init(&batch);
    staging_put_layout(staging, header, &batch);
    batch.flush = true;
    enum status status = staging_delay_retention(staging, header, now_ms, &batch);
    status = status == STATUS_OK ? staging_write(staging, &batch) : status;
    store_batch_close(&batch);
    return status;
}

static bool staging_move(const char *from, const char *to, const char *name)
{
    return rename(path_join(from, name).text, path_join(to, name).text) == 0 &&
           file_system_sync_folder(file_system_posix(), to) == STATUS_OK &&
           file_system_sync_folder(file_system_posix(), from) == STATUS_OK;
}

/* The identity moves first, so that nothing starts on a part of the directory. */
static bool staging_set_aside(const char *dir)
{
    struct path old = path_join(dir, STAGING_OLD_NAME);
    bool moved =
        file_system_ensure_folder(file_system_posix(), old.text) == STATUS_OK &&
        (!staging_exists(dir, "identity") || staging_move(dir, old.text, "identity"));
    return moved && staging_finish_setting_aside(dir);
}

bool staging_finish_setting_aside(const char *dir)
{
    static const char *const stays[] = {
        ".", "..", "LOCK", "lost+found", STAGING_NAME, STAGING_OLD_NAME, CLOCK_FILE_NAME};
    struct path old = path_join(dir, STAGING_OLD_NAME);
    DIR *listing = opendir(dir);
    const struct dirent *entry;
    bool moved = listing != NULL;
    while (moved && (entry = readdir(listing)) != NULL) {
        bool skip = false;
        for (size_t i = 0; i < sizeof stays / sizeof stays[0]; i++) {
            skip = skip || strcmp(entry->d_name, stays[i]) == 0;
        }
        moved = skip || staging_move(dir, old.text, entry->d_name);
    }
    if (listing != NULL) {
        closedir(listing);
    }
    return moved;
}

static void staging_release(struct staging *staging)
{
    store_close(staging->store);
    log_store_close(staging->log);
    folder_close(staging->folder);
    staging->store = NULL;
    staging->log = NULL;
    staging->folder = NULL;
}

enum status staging_commit(struct staging *staging)
{
    const char *dir = staging->settings->dir;
    struct path staged = path_join(dir, STAGING_NAME);
    staging_release(staging);
    if (staging->rewinds) { /* the operator vouches for the system clock */
        (void)unlink(path_join(dir, CLOCK_FILE_NAME).text);
    }
    bool moved = (!staging_exists(dir, "identity") || staging_set_aside(dir)) &&
                 file_system_replace(file_system_posix(), staged.text, "moving",
                                     slice_from_string("")) == STATUS_OK;
    for (size_t i = 0; moved && i < sizeof staging_parts / sizeof staging_parts[0]; i++) {
        moved = !staging_exists(staged.text, staging_parts[i]) ||
                staging_move(staged.text, dir, staging_parts[i]);
    }
    return moved ? staging_clean(dir, staging->problem)
                 : staging_failed(staging->problem, dir);
}

void staging_close(struct staging *staging)
{
    struct problem ignored;
    bool open = staging->folder != NULL;
    staging_release(staging);
    if (open && staging_clean(staging->settings->dir, &ignored) != STATUS_OK) {
        log_event(LOG_WARN, "the unfinished copy remains",
                  LOG_STRING("why", ignored.message));
    }
}
