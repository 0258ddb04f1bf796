/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of the store in RocksDB, shared by its files; stays in this folder. */
#ifndef SOUK_SHARD_STORAGE_STORE_ROCKS_PRIVATE_H
#define SOUK_SHARD_STORAGE_STORE_ROCKS_PRIVATE_H

#include <pthread.h>
#include <rocksdb/c.h>

#include "shard/storage/store_rocks.h"

struct store_rocks {
    struct store store;
    rocksdb_t *db;
    rocksdb_options_t *options;
    rocksdb_options_t *level0_options; /* of a batch as a table file */
    rocksdb_cache_t *cache;
    rocksdb_writeoptions_t *write; /* refuses in a stall */
    rocksdb_writeoptions_t *write_waiting;
    rocksdb_readoptions_t *read;
    rocksdb_readoptions_t *read_persisted;
    rocksdb_flushoptions_t *flush;
    pthread_mutex_t memtable_lock; /* keeps writes out between a flush and an ingestion */
    size_t table_bytes_min;
    char *files_folder; /* of prepared files */
};

/* The status of RocksDB's text, which it frees; NULL is OK. */
enum status store_rocks_take(char *error);

/* Where prepared files lie below the folder of a store; freed by the caller. */
char *store_rocks_files_folder(const char *folder);
/* Carries out one change of files, and ingests that stand right behind it with it. */
enum status store_rocks_file_change(struct store_rocks *rocks,
                                    const struct store_batch *batch, size_t *position,
                                    const struct store_change *change);
/* A batch of puts and deletes, at least one, as a table file: visible and durable together. */
enum status store_rocks_ingest_batch(struct store_rocks *rocks,
                                     const struct store_batch *batch);
/* Removes what a crash has left of such a file, and of prepared files. */
enum status store_rocks_forget_batch(struct store_rocks *rocks);
enum status store_rocks_file_list(struct store *store, store_file_visitor *visit,
                                  void *context);
enum status store_rocks_purge(struct store *store, uint8_t table,
                              struct store_purge *purge);
void store_rocks_purge_abort(struct store *store);

#endif
