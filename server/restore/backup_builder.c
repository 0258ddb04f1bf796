/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/backup_builder.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "server/restore/fence.h"
#include "shard/base/encode.h"
#include "shard/inventory/heritage.h"
#include "shard/replica/replica_backup.h"

struct builder_path {
    char text[FILE_PATH_BYTES_MAX + 64];
};

/* The file of a shard's pages, each after its size; for 0, the unfinished backup. */
static struct builder_path builder_path(const struct backup_builder *builder,
                                        uint64_t shard_id)
{
    struct builder_path path;
    (void)snprintf(path.text, sizeof path.text, "%s/" STAGING_NAME "/pages-%llu",
                   builder->settings.dir, (unsigned long long)shard_id);
    return path;
}

static enum status builder_check(const struct backup_builder *builder, bool good)
{
    return good ? STATUS_OK
                : problem_set(builder->fenced.problem, STATUS_IO, "recover_to",
                              "%.160s cannot be written: %s; fix that and run the same "
                              "command again",
                              builder->settings.dir, strerror(errno));
}

/* For its owner alone: it has customer data. */
static FILE *builder_create(const struct backup_builder *builder, uint64_t shard_id)
{
    int fd = open(builder_path(builder, shard_id).text,
                  O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    return fd >= 0 ? fdopen(fd, "ab") : NULL;
}

enum status backup_builder_open(struct backup_builder *builder, const char *dir,
                                const struct staging *like,
                                const struct backup_header *header)
{
    builder->settings = *like->settings;
    builder->fenced =
        (struct staging){.settings = &builder->settings, .problem = like->problem};
    TRY(settings_set(&builder->settings, slice_from_string("dir"), slice_from_string(dir),
                     like->problem));
    if (staging_exists(dir, BACKUP_FILE_NAME) || staging_exists(dir, "identity")) {
        return problem_set(
            like->problem, STATUS_ALREADY_EXISTS, "recover_to",
            "%.160s already holds a backup or a node's data; name another directory",
            dir);
    }
    TRY(staging_clean(dir, like->problem));
    return staging_open(&builder->fenced, header);
}

/* One shard's rows on their way into its file. */
struct builder_scan {
    struct backup_builder *builder;
    struct store *store;
    uint64_t shard_id;
    FILE *file;
    struct buffer rows;
    struct store_batch fenced;
};

static enum status builder_flush(struct builder_scan *scan)
{
    struct buffer page = {0};
    encode_le32(&page, 0);
    backup_page_encode(scan->shard_id, buffer_slice(&scan->rows), &page);
    store_le32(page.data, (uint32_t)(page.size - sizeof(uint32_t)));
    enum status status =
        builder_check(scan->builder, fwrite(page.data, page.size, 1, scan->file) == 1);
    buffer_close(&page);
    buffer_clear(&scan->rows);
    return status == STATUS_OK && scan->fenced.change_count > 0
               ? staging_write(&scan->builder->fenced, &scan->fenced)
               : status;
}

static enum status builder_unreadable(const struct builder_scan *scan, enum status status)
{
    return status == STATUS_OK
               ? STATUS_OK
               : problem_set(scan->builder->fenced.problem, status, "dir",
                             "the recovered rows of shard %llu cannot be read: %s",
                             (unsigned long long)scan->shard_id, status_text(status));
}

static enum status builder_scan_range(struct builder_scan *scan,
                                      const struct buffer bounds[2])
{
    const struct store_scan range = {.start = buffer_slice(&bounds[0]),
                                     .end = buffer_slice(&bounds[1]),
                                     .uncached = true};
    struct store_cursor *cursor;
    enum status status = STATUS_OK;
    TRY(builder_unreadable(scan, store_cursor_open(scan->store, &range, &cursor)));
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        if (scan->store != scan->builder->fenced.store &&
            inventory_fence_uses(cursor->key)) {
            store_batch_put(&scan->fenced, cursor->key, cursor->value);
        } else {
            store_rows_add(&scan->rows, cursor->key, cursor->value);
        }
        if (scan->rows.size + store_batch_bytes(&scan->fenced) >= BACKUP_PAGE_BYTES) {
            status = builder_flush(scan);
        }
    }
    status = status == STATUS_OK ? builder_unreadable(scan, cursor->status) : status;
    store_cursor_close(cursor);
    return status;
}

enum status backup_builder_add(struct backup_builder *builder, const struct staging *from,
                               const struct backup_shard *shard)
{
    const struct replica_options options = staging_replica(from, shard);
    struct builder_scan scan = {.builder = builder,
                                .store = from->store,
                                .shard_id = shard->shard_id,
                                .file = builder_create(builder, shard->shard_id)};
    struct replica_row_ranges ranges;
    TRY(builder_check(builder, scan.file != NULL));
    store_batch_init(&scan.fenced);
    enum status status =
        builder_unreadable(&scan, replica_row_ranges(&options, NULL, &ranges));
    for (size_t i = 0; status == STATUS_OK && i < ranges.count; i++) {
        status = builder_scan_range(&scan, ranges.bounds[i]);
    }
    status = status == STATUS_OK ? builder_flush(&scan) : status;
    bool closed = fclose(scan.file) == 0;
    replica_row_ranges_close(&ranges);
    store_batch_close(&scan.fenced);
    buffer_close(&scan.rows);
    return status == STATUS_OK ? builder_check(builder, closed) : status;
}

/* Moves a shard's pages into the backup, so that the directory never has much more than that. */
static bool builder_move_pages(const struct backup_builder *builder, uint64_t shard_id,
                               struct backup_writer *writer)
{
    const struct builder_path path = builder_path(builder, shard_id);
    FILE *file = fopen(path.text, "rbe");
    struct buffer page = {0};
    uint8_t size[sizeof(uint32_t)];
    bool good = file != NULL;
    while (good && fread(size, sizeof size, 1, file) == 1) {
        buffer_clear(&page);
        good =
            load_le32(size) <= BACKUP_FRAME_BYTES_MAX &&
            fread(buffer_extend(&page, load_le32(size)), load_le32(size), 1, file) == 1 &&
            backup_write_page(writer, buffer_slice(&page)) == STATUS_OK;
    }
    good = good && ferror(file) == 0 && unlink(path.text) == 0;
    if (file != NULL) {
        (void)fclose(file);
    }
    buffer_close(&page);
    return good;
}

static bool builder_write(const struct backup_builder *builder,
                          const struct backup_header *header, FILE *file)
{
    struct backup_writer writer = {.file = file};
    struct buffer bytes = {0};
    backup_header_encode(header, &bytes);
    bool good = backup_write_header(&writer, buffer_slice(&bytes)) == STATUS_OK;
    buffer_close(&bytes);
    for (size_t i = 0; good && i < header->shard_count; i++) {
        good = builder_move_pages(builder, header->shards[i].shard_id, &writer);
    }
    return good && backup_write_end(&writer) == STATUS_OK && fsync(fileno(file)) == 0;
}

enum status backup_builder_finish(struct backup_builder *builder,
                                  const struct backup_header *header, const bool *behind)
{
    const char *dir = builder->settings.dir;
    struct builder_path target;
    TRY(fence_sources(&builder->fenced, header, behind));
    for (size_t i = 0; i < header->shard_count; i++) {
        TRY(backup_builder_add(builder, &builder->fenced, &header->shards[i]));
    }
    FILE *file = builder_create(builder, 0);
    TRY(builder_check(builder, file != NULL));
    enum status status = builder_check(builder, builder_write(builder, header, file));
    bool closed = fclose(file) == 0;
    TRY(status);
    (void)snprintf(target.text, sizeof target.text, "%s/" BACKUP_FILE_NAME, dir);
    return builder_check(
        builder, closed && rename(builder_path(builder, 0).text, target.text) == 0 &&
                     file_system_sync_folder(file_system_posix(), dir) == STATUS_OK);
}

void backup_builder_close(struct backup_builder *builder)
{
    staging_close(&builder->fenced);
}
