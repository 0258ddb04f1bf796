/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/backup_copy.h"

#include <string.h>

#include "proto/souk/v1/backup.pb-c.h"
#include "server/restore/fence.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/query/message.h"
#include "shard/replica/document_row.h"

struct copy_pass {
    struct staging *staging; /* NULL: nothing is written */
    bool stops;              /* at the first page */
    uint64_t digest;
};

static enum status copy_rows(struct staging *staging, uint64_t shard_id,
                             struct slice rows)
{
    struct slice key = {0}, value;
    struct store_batch batch;
    size_t position = 0;
    store_batch_init(&batch);
    while (store_rows_next(rows, &position, &key, &value)) {
        store_batch_put(&batch, key, value);
    }
    enum status status =
        position == rows.size
            ? staging_write(staging, &batch)
            : problem_set(
                  staging->problem, STATUS_CHECKSUM, "",
                  "the backup has malformed rows in shard %llu; use an earlier backup",
                  (unsigned long long)shard_id);
    store_batch_close(&batch);
    return status;
}

static enum status copy_page(void *context, const struct backup_summary *summary,
                             const struct backup_shard *shard, struct slice rows)
{
    struct copy_pass *pass = context;
    (void)summary;
    pass->digest = hash64(rows, pass->digest + shard->shard_id);
    if (pass->staging != NULL && staging_holds(pass->staging, shard->shard_id)) {
        return copy_rows(pass->staging, shard->shard_id, rows);
    }
    return pass->stops ? STATUS_CANCELLED : STATUS_OK;
}

static enum status copy_read(struct backup_source *source, struct copy_pass *pass,
                             struct problem *problem)
{
    if (strcmp(source->path, "-") == 0) {
        return problem_set(problem, STATUS_INVALID, "restore",
                           "a backup is verified before it is restored, so it cannot "
                           "come from standard input; save it to a file first");
    }
    backup_header_close(&source->summary.header);
    TRY(backup_read(source->path, copy_page, pass, &source->summary, problem));
    source->digest = pass->digest ^ staging_backup_digest(&source->summary.header);
    return STATUS_OK;
}

enum status backup_copy_peek(struct backup_source *source, struct problem *problem)
{
    enum status status = copy_read(source, &(struct copy_pass){.stops = true}, problem);
    return status == STATUS_CANCELLED ? STATUS_OK : status;
}

enum status backup_copy_verify(struct backup_source *source, struct problem *problem)
{
    log_event(LOG_INFO, "verifying the backup", LOG_STRING("backup", source->path));
    return copy_read(source, &(struct copy_pass){0}, problem);
}

/* The backup's own rows name the backup before it, which may have been pruned since. */
static enum status copy_record_origin(struct staging *staging,
                                      const struct backup_header *header)
{
    Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
    Souk__V1__VerifiedBackup backup = SOUK__V1__VERIFIED_BACKUP__INIT;
    struct document_stored stored = {.version = 1};
    struct store_batch batch;
    struct arena arena;
    time.seconds = header->created_ms / 1000;
    time.nanos = (int32_t)(header->created_ms % 1000) * 1000 * 1000;
    backup.create_time = &time;
    backup.restored = true;
    arena_init(&arena, NULL, 0, 0);
    store_batch_init(&batch);
    bool packed =
        message_pack(&backup.base, &arena, &stored.spec) == STATUS_OK &&
        document_row_put(DOCUMENT_LAST_BACKUP, &stored, &arena, &batch) == STATUS_OK;
    ASSERT(packed); /* the arena has no limit */
    enum status status = staging_write(staging, &batch);
    store_batch_close(&batch);
    arena_close(&arena);
    return status;
}

enum status backup_copy(const struct backup_source *source, struct staging *staging)
{
    const struct backup_header *header = &source->summary.header;
    struct backup_source again = {.path = source->path};
    TRY(staging_open(staging, header));
    enum status status =
        copy_read(&again, &(struct copy_pass){.staging = staging}, staging->problem);
    backup_header_close(&again.summary.header);
    TRY(status);
    if (again.digest != source->digest) {
        return problem_set(
            staging->problem, STATUS_CHECKSUM, "restore",
            "%.160s was replaced after it was verified; run the same command again",
            source->path);
    }
    TRY(fence_sources(staging, header, NULL));
    TRY(copy_record_origin(staging, header));
    return staging_seal(staging, header);
}

void backup_copy_announce(const struct backup_source *source)
{
    log_event(LOG_WARN,
              "restored as a new cluster; writes made after the backup are missing",
              LOG_I64("backup_time_ms", source->summary.header.created_ms),
              LOG_STRING("next", "repeat the erasures made since then"));
}
