/* SPDX-License-Identifier: Apache-2.0 */
/* What holds a purge back, and that it loses nothing. tests/integration/purge.sh searches files. */
#include <stdio.h>
#include <string.h>

#include "shard/storage/store_rocks.h"
#include "tests/lib/test.h"
#include "tests/unit/storage/log_world.h"

static void purge_write(struct store *store, const char *key, const char *value)
{
    struct store_batch batch;
    store_batch_init(&batch);
    if (value != NULL) {
        store_batch_put(&batch, slice_from_string(key), slice_from_string(value));
    } else {
        store_batch_delete(&batch, slice_from_string(key));
    }
    batch.flush = true;
    EXPECT_OK(store_write(store, &batch));
    store_batch_close(&batch);
}

TEST(purge, the_store_waits_for_older_snapshots_and_cursors)
{
    char folder[512];
    (void)snprintf(folder, sizeof folder, "%s/state", test_folder());
    struct store *store = NULL;
    struct store_snapshot *older = NULL, *newer = NULL;
    struct store_cursor *cursor = NULL;
    struct store_purge purge = {0};
    struct store_usage usage;
    EXPECT_OK(
        store_rocks_open(&(struct store_rocks_options){.folder = folder}, NULL, &store));
    purge_write(store, "c-ann", "secret");
    EXPECT_OK(store_snapshot_open(store, &older));
    EXPECT_OK(store_cursor_open(store, &(struct store_scan){0}, &cursor));
    purge_write(store, "c-ann", NULL);
    EXPECT_OK(store_purge(store, 'c', &purge));
    EXPECT_EQ(purge.stage, STORE_PURGE_SNAPSHOTS);

    EXPECT_OK(store_snapshot_open(store, &newer));
    store_snapshot_close(older);
    EXPECT_OK(store_purge(store, 'c', &purge));
    EXPECT_EQ(purge.stage, STORE_PURGE_FILES);

    store_cursor_close(cursor);
    EXPECT_OK(store_purge(store, 'c', &purge));
    EXPECT_EQ(purge.stage, STORE_PURGE_DONE);
    store_usage(store, &usage);
    EXPECT_EQ(usage.disk_bytes, 0);

    purge_write(store, "c-bob", "secret");
    purge = (struct store_purge){0};
    store_snapshot_close(newer);
    store_purge_abort(store);
    EXPECT_STATUS(store_purge(store, 'c', &purge), STATUS_IO);
    store_close(store);
}

static void purge_append(struct log_store *log, struct model *model, uint64_t replica_id)
{
    struct log_batch batch;
    log_batch_init(&batch);
    world_entry(model, replica_id, 3000, &batch);
    EXPECT_OK(log_store_append(log, &batch));
    log_batch_close(&batch);
}

static bool purge_count_spare(void *count, const char *name)
{
    *(unsigned *)count += strncmp(name, "spare", 5) == 0;
    return true;
}

TEST(purge, the_log_waits_for_a_release_and_keeps_later_entries)
{
    char folder[512], why[WORLD_WHY_BYTES];
    (void)snprintf(folder, sizeof folder, "%s/log", test_folder());
    const struct segment_log_options options = {.fs = file_system_posix(),
                                                .folder = folder,
                                                .segment_bytes = WORLD_SEGMENT_BYTES,
                                                .fresh_log_id = 1};
    struct log_store *log = NULL;
    struct log_purge purge = {0};
    struct log_bounds bounds;
    struct model model;
    unsigned spares = 0;
    model_init(&model);
    EXPECT_OK(segment_log_open(&options, NULL, &log));
    for (unsigned i = 0; i < 50; i++) {
        purge_append(log, &model, 1);
    }
    log_store_release(log, 1, 49);
    EXPECT_OK(log_store_mark_idle(log));
    while (!purge.waiting) {
        EXPECT_OK(log_store_purge(log, &purge));
        EXPECT(!purge.done);
    }
    purge_append(log, &model, 1);
    log_store_release(log, 1, model.replicas[0].released = 50);
    EXPECT_OK(log_store_purge(log, &purge));
    EXPECT(purge.done);
    EXPECT_OK(file_system_list(options.fs, folder, purge_count_spare, &spares));
    EXPECT_EQ(spares, 0);

    log_store_close(log);
    EXPECT_OK(segment_log_open(&options, NULL, &log));
    EXPECT_OK(log_store_bounds(log, 1, &bounds));
    EXPECT_EQ(bounds.first_index, 51);
    EXPECT(model_matches(&model, log, why));
    log_store_close(log);
    model_close(&model);
}
