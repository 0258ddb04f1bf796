/* SPDX-License-Identifier: Apache-2.0 */
/* Sound files of every origin pass, and a changed byte anywhere in them does not. */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "shard/storage/scrub.h"
#include "shard/storage/store_rocks.h"
#include "tests/lib/test.h"
#include "tests/unit/storage/log_world.h"

enum {
    PATH_BYTES = 600,
    SEQUENCE_NUMBER_BYTES = 8, /* of an ingested file, which no checksum covers */
};

static bool pace(void *context, size_t bytes)
{
    (void)bytes;
    return context == NULL;
}

static const struct scrub_file *file_at(const struct buffer *files, size_t index)
{
    return (const struct scrub_file *)(const void *)files->data + index;
}

static size_t file_count(const struct buffer *files)
{
    return files->size / sizeof(struct scrub_file);
}

static bool notices(const char *folder, const struct scrub_file *file, uint64_t offset)
{
    char path[2 * PATH_BYTES];
    uint8_t byte = 0;
    (void)snprintf(path, sizeof path, "%s/%s", folder, file->name);
    int descriptor = open(path, O_RDWR | O_CLOEXEC);
    EXPECT_EQ(pread(descriptor, &byte, 1, (off_t)offset), 1);
    EXPECT_EQ(pwrite(descriptor, &(uint8_t){byte ^ (uint8_t)(1 << offset % 8)}, 1,
                     (off_t)offset),
              1);
    enum status status = scrub_check(folder, file, pace, NULL);
    EXPECT_EQ(pwrite(descriptor, &byte, 1, (off_t)offset), 1);
    close(descriptor);
    return status == STATUS_CHECKSUM;
}

static void write_rows(struct store *store, unsigned count)
{
    struct store_batch batch;
    store_batch_init(&batch);
    for (unsigned i = 0; i < count; i++) {
        char key[64];
        (void)snprintf(key, sizeof key, "c%08u-with-a-long-suffix", i);
        store_batch_put(&batch, slice_from_string(key), slice_from_string(key));
    }
    batch.flush = true;
    EXPECT_OK(store_write(store, &batch));
    store_batch_close(&batch);
}

static struct store *open_store(char folder[static PATH_BYTES], size_t table_bytes_min)
{
    struct store *store = NULL;
    (void)snprintf(folder, PATH_BYTES, "%s/state", test_folder());
    EXPECT_OK(store_rocks_open(
        &(struct store_rocks_options){.folder = folder,
                                      .table_bytes_min = table_bytes_min},
        NULL, &store));
    return store;
}

TEST(scrub, notices_every_byte_of_flushed_ingested_and_deleting_tables)
{
    char folder[PATH_BYTES];
    struct store *store = open_store(folder, 1000);
    struct buffer files = {0};
    struct store_batch batch;
    size_t missed = 0;
    write_rows(store, 2);
    write_rows(store, 20);
    store_batch_init(&batch);
    store_batch_delete_range(&batch, slice_from_string("c0"), slice_from_string("c1"));
    batch.flush = true;
    EXPECT_OK(store_write(store, &batch));
    store_batch_close(&batch);
    scrub_list_tables(store, &files);
    store_close(store);
    EXPECT_EQ(file_count(&files), 3);
    for (size_t i = 0; i < file_count(&files); i++) {
        const struct scrub_file *file = file_at(&files, i);
        EXPECT_OK(scrub_check(folder, file, pace, NULL));
        for (uint64_t offset = 0; offset < file->bytes; offset++) {
            missed += !notices(folder, file, offset);
        }
    }
    EXPECT_EQ(missed, SEQUENCE_NUMBER_BYTES);
    buffer_close(&files);
}

TEST(scrub, follows_the_partitions_of_a_compacted_table)
{
    char folder[PATH_BYTES], path[2 * PATH_BYTES];
    struct store *store = open_store(folder, 0);
    struct store_purge purge = {0};
    struct buffer files = {0};
    write_rows(store, 60000);
    write_rows(store, 10);
    EXPECT_OK(store_purge(store, 'c', &purge));
    scrub_list_tables(store, &files);
    store_close(store);
    EXPECT_EQ(file_count(&files), 1);
    const struct scrub_file *file = file_at(&files, 0);
    EXPECT_OK(scrub_check(folder, file, pace, NULL));
    for (uint64_t back = 1; back < file->bytes; back += back / 4 + 1) {
        EXPECT(notices(folder, file, file->bytes - back));
    }
    EXPECT_STATUS(scrub_check(folder, file, pace, &files), STATUS_CANCELLED);
    (void)snprintf(path, sizeof path, "%s/%s", folder, file->name);
    EXPECT_EQ(truncate(path, (off_t)file->bytes - 1), 0);
    EXPECT_STATUS(scrub_check(folder, file, pace, NULL), STATUS_CHECKSUM);
    EXPECT_EQ(unlink(path), 0);
    EXPECT_STATUS(scrub_check(folder, file, pace, NULL), STATUS_NOT_FOUND);
    buffer_close(&files);
}

TEST(scrub, notices_every_byte_of_the_manifest_but_not_an_unfinished_record)
{
    char folder[PATH_BYTES], path[2 * PATH_BYTES];
    struct store *store = open_store(folder, 0);
    struct buffer files = {0};
    size_t missed = 0;
    write_rows(store, 2);
    store_close(store);
    scrub_list_manifest(folder, &files);
    struct scrub_file file = *file_at(&files, 0);
    for (uint64_t offset = 0; offset < file.bytes; offset++) {
        missed += !notices(folder, &file, offset);
    }
    EXPECT_EQ(missed, 0);
    for (; file.bytes > 0; file.bytes--) {
        EXPECT_OK(scrub_check(folder, &file, pace, NULL));
    }
    file = *file_at(&files, 0);
    (void)snprintf(path, sizeof path, "%s/%s", folder, file.name);
    EXPECT_EQ(truncate(path, (off_t)--file.bytes), 0);
    EXPECT_STATUS(scrub_check(folder, &file, pace, NULL), STATUS_CHECKSUM);
    (void)snprintf(path, sizeof path, "%s/CURRENT", folder);
    EXPECT_EQ(truncate(path, 10), 0);
    scrub_list_manifest(folder, &files);
    EXPECT_STATUS(scrub_check(folder, file_at(&files, 1), pace, NULL), STATUS_CHECKSUM);
    buffer_close(&files);
}

TEST(scrub, follows_manifest_records_across_blocks)
{
    char folder[PATH_BYTES];
    struct store *store = open_store(folder, 0);
    struct buffer files = {0};
    for (uint8_t i = 0; i < 24;
         i++) { /* the manifest has each table's first and last key */
        const uint8_t key[STORE_KEY_BYTES_MAX] = {'c', i};
        struct store_batch batch;
        store_batch_init(&batch);
        store_batch_put(&batch, slice_of(key, sizeof key), slice_of(key, 1));
        batch.flush = true;
        EXPECT_OK(store_write(store, &batch));
        store_batch_close(&batch);
    }
    store_close(store);
    scrub_list_manifest(folder, &files);
    const struct scrub_file *file = file_at(&files, 0);
    EXPECT(file->bytes > 32 << 10);
    EXPECT_OK(scrub_check(folder, file, pace, NULL));
    for (uint64_t offset = 0; offset < file->bytes; offset += 4096) {
        EXPECT(notices(folder, file, offset));
    }
    buffer_close(&files);
}

/* A new segment is filled with zeros. */
static uint64_t last_written(const char *folder, const struct scrub_file *file)
{
    static uint8_t bytes[WORLD_SEGMENT_BYTES];
    char path[2 * PATH_BYTES];
    uint64_t last = sizeof bytes - 1;
    (void)snprintf(path, sizeof path, "%s/%s", folder, file->name);
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    EXPECT_EQ(read(descriptor, bytes, sizeof bytes), sizeof bytes);
    close(descriptor);
    while (last > 0 && bytes[last] == 0) {
        last--;
    }
    return last;
}

TEST(scrub, checks_closed_and_open_segments_across_restarts)
{
    char folder[PATH_BYTES];
    struct buffer files = {0};
    struct model model;
    struct log_usage usage = {0};
    (void)snprintf(folder, sizeof folder, "%s/log", test_folder());
    const struct segment_log_options options = {.fs = file_system_posix(),
                                                .folder = folder,
                                                .segment_bytes = WORLD_SEGMENT_BYTES,
                                                .fresh_log_id = 7};
    model_init(&model);
    for (unsigned start = 0; start < 3; start++) {
        struct log_store *log = NULL;
        EXPECT_OK(segment_log_open(&options, NULL, &log));
        for (unsigned i = 0; i < 10; i++) {
            struct log_batch batch;
            log_batch_init(&batch);
            world_entry(&model, 1, 6000, &batch);
            EXPECT_OK(log_store_append(log, &batch));
            log_batch_close(&batch);
        }
        buffer_clear(&files);
        scrub_list_segments(log, &files);
        log_store_usage(log, &usage);
        log_store_close(log);
    }
    EXPECT(file_count(&files) >= 3);
    EXPECT_EQ(file_count(&files), usage.segment_count);
    for (size_t i = 0; i < file_count(&files); i++) {
        const struct scrub_file *file = file_at(&files, i);
        uint64_t last = last_written(folder, file);
        EXPECT_OK(scrub_check(folder, file, pace, NULL));
        EXPECT(notices(folder, file, 10));
        EXPECT(i == 0 || notices(folder, file, 70)); /* the first batch has no groups */
        EXPECT(notices(folder, file, last));
    }
    model_close(&model);
    buffer_close(&files);
}
