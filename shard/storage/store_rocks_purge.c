/* SPDX-License-Identifier: Apache-2.0 */
/*
 * store_purge. Compaction keeps whatever an open snapshot can read, and RocksDB's C API does
 * not report whether it succeeded. So a purge waits for older snapshots, compacts, and then
 * checks that the old files are gone.
 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/storage/file.h"
#include "shard/storage/store_rocks_private.h"

enum {
    PURGE_BOTTOMMOST_FORCE = 2, /* rocksdb::BottommostLevelCompaction::kForce */
};

struct purge_search {
    const rocksdb_livefiles_t *live;
    uint64_t last_file;
    bool found;
};

/* Of "000012.sst" or "/000012.sst"; 0 for any other name. */
static uint64_t purge_file_number(const char *name)
{
    char *end;
    uint64_t number = strtoull(name + (name[0] == '/'), &end, 10);
    return strcmp(end, ".sst") == 0 ? number : 0;
}

/* The highest or lowest number among the live files that begin or end in the table; 0 or
 * UINT64_MAX if there is none. */
static uint64_t purge_extreme_file(struct store_rocks *rocks, uint8_t table, bool highest)
{
    const rocksdb_livefiles_t *live = rocksdb_livefiles(rocks->db);
    uint64_t extreme = highest ? 0 : UINT64_MAX;
    for (int i = 0; i < rocksdb_livefiles_count(live); i++) {
        size_t first_size, last_size;
        const char *first = rocksdb_livefiles_smallestkey(live, i, &first_size);
        const char *last = rocksdb_livefiles_largestkey(live, i, &last_size);
        uint64_t number = purge_file_number(rocksdb_livefiles_name(live, i));
        bool inside = (first_size > 0 && (uint8_t)first[0] == table) ||
                      (last_size > 0 && (uint8_t)last[0] == table);
        if (inside && (number > extreme) == highest) {
            extreme = number;
        }
    }
    rocksdb_livefiles_destroy(live);
    return extreme;
}

static bool purge_pinned(struct store_rocks *rocks, uint64_t sequence)
{
    uint64_t count = 0, oldest = 0;
    return rocksdb_property_int(rocks->db, "rocksdb.num-snapshots", &count) != 0 ||
           (count > 0 &&
            (rocksdb_property_int(rocks->db, "rocksdb.oldest-snapshot-sequence",
                                  &oldest) != 0 ||
             oldest < sequence));
}

static enum status purge_compact(struct store_rocks *rocks, uint8_t table,
                                 struct store_purge *purge)
{
    const char first = (char)table, end = (char)(table + 1);
    TRY(store_flush(&rocks->store));
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    /* Automatic compactions go on, or writes would stall. */
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    purge->last_file = purge_extreme_file(rocks, table, true);
    rocksdb_compact_range_opt(rocks->db, options, &first, 1, &end, 1);
    rocksdb_compactoptions_set_bottommost_level_compaction(options,
                                                           PURGE_BOTTOMMOST_FORCE);
    rocksdb_compact_range_opt(rocks->db, options, &first, 1, &end, 1);
    rocksdb_compactoptions_destroy(options);
    uint64_t errors = 0;
    (void)rocksdb_property_int(rocks->db, "rocksdb.background-errors", &errors);
    return errors == 0 && purge_extreme_file(rocks, table, false) > purge->last_file
               ? STATUS_OK
               : STATUS_IO;
}

static bool purge_visit(void *context, const char *name)
{
    struct purge_search *search = context;
    uint64_t number = purge_file_number(name);
    search->found = number != 0 && number <= search->last_file;
    for (int i = 0; search->found && i < rocksdb_livefiles_count(search->live); i++) {
        search->found =
            purge_file_number(rocksdb_livefiles_name(search->live, i)) != number;
    }
    return !search->found;
}

/* Is a replaced file still on the disk? */
static enum status purge_find_leftover(struct store_rocks *rocks, uint64_t last_file,
                                       bool *out_found)
{
    char folder[FILE_PATH_BYTES_MAX] = "";
    size_t size = (size_t)(strrchr(rocks->files_folder, '/') - rocks->files_folder);
    memcpy(folder, rocks->files_folder, size < sizeof folder ? size : sizeof folder - 1);
    struct purge_search search = {.live = rocksdb_livefiles(rocks->db),
                                  .last_file = last_file};
    enum status status =
        file_system_list(file_system_posix(), folder, purge_visit, &search);
    rocksdb_livefiles_destroy(search.live);
    TRY(status);
    *out_found = search.found;
    return search.found ? STATUS_OK
                        : file_system_sync_folder(file_system_posix(), folder);
}

enum status store_rocks_purge(struct store *store, uint8_t table,
                              struct store_purge *purge)
{
    struct store_rocks *rocks = CONTAINER_OF(store, struct store_rocks, store);
    if (purge->stage == STORE_PURGE_BEGIN) {
        purge->sequence = rocksdb_get_latest_sequence_number(rocks->db);
        purge->stage = STORE_PURGE_SNAPSHOTS;
    }
    if (purge->stage == STORE_PURGE_SNAPSHOTS && !purge_pinned(rocks, purge->sequence)) {
        TRY(purge_compact(rocks, table, purge));
        purge->stage = STORE_PURGE_FILES;
    }
    if (purge->stage == STORE_PURGE_FILES) {
        bool found = false;
        TRY(purge_find_leftover(rocks, purge->last_file, &found));
        purge->stage = found ? STORE_PURGE_FILES : STORE_PURGE_DONE;
    }
    return STATUS_OK;
}

void store_rocks_purge_abort(struct store *store)
{
    rocksdb_disable_manual_compaction(CONTAINER_OF(store, struct store_rocks, store)->db);
}
