# SPDX-License-Identifier: Apache-2.0
# Layer 1: over shard/base, and the only folder that knows RocksDB.
souk_library(souk_storage
  SOURCES ancestry.c file.c file_posix.c folder.c key.c log_batch.c log_index.c log_record.c log_store.c meta_row.c
          scrub.c scrub_manifest.c scrub_segment.c scrub_table.c
          segment_files.c segment_format.c segment_log.c segment_read.c segment_recover.c
          snapshot_format.c snapshot_maker.c snapshot_receiver.c store_batch.c store_order.c
          store_rocks.c store_rocks_files.c store_rocks_purge.c
  PUBLIC souk_base Threads::Threads
  PRIVATE ${ROCKSDB_LIBRARY} ${LZ4_LIBRARY})
