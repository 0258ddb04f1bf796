/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/backup_copy.h"

#include <string.h>

#include "proto/souk/v1/backup.pb-c.h"
#include "server/restore/fence.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/query/message.h"
#include "shard/replica/document_row.h"

struct copy_pass {
    struct staging *staging; /* NULL: nothing is written */
    const struct archive_source *archive;
    bool stops; /* at the first page */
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
    if (pass->staging != NULL &&
        archive_source_needs(pass->archive, pass->staging, shard->shard_id)) {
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

void backup_source_close(struct backup_source *source)
{
    backup_header_close(&source->summary.header);
    backup_header_close(&source->header);
    archive_chain_close(&source->archive.chain);
}

static enum status copy_choose_cut(struct backup_source *source, struct problem *problem)
{
    const struct backup_header *backup = &source->summary.header;
    const struct archive_cut *end = &source->archive.chain.end;
    TRY(archive_source_open(&source->archive, source->path, source->until, backup,
                            problem));
    backup_header_close(&source->header);
    if (end->shard_count > 0) {
        archive_cut_header(end, backup, &source->header);
    } else {
        source->header = *backup;
        source->header.shards =
            memory_copy(backup->shards, backup->shard_count * sizeof *backup->shards);
    }
    return STATUS_OK;
}

enum status backup_copy_peek(struct backup_source *source, struct problem *problem)
{
    enum status status = copy_read(source, &(struct copy_pass){.stops = true}, problem);
    TRY(status == STATUS_CANCELLED ? STATUS_OK : status);
    return copy_choose_cut(source, problem);
}

enum status backup_copy_verify(struct backup_source *source,
                               const struct settings *settings, struct problem *problem)
{
    log_event(LOG_INFO, "verifying the backup", LOG_STRING("backup", source->path));
    TRY(copy_read(source, &(struct copy_pass){0}, problem));
    TRY(copy_choose_cut(source, problem));
    TRY(archive_source_verify(&source->archive, &source->summary.header, settings,
                              problem));
    source->digest ^= source->archive.chain.digest;
    return STATUS_OK;
}

static void copy_add_position(Souk__V1__JournalState *journal,
                              const struct backup_shard *shard,
                              Souk__V1__JournalFeed feed, struct arena *arena)
{
    Souk__V1__JournalPosition *position = arena_alloc(arena, sizeof *position);
    souk__v1__journal_position__init(position);
    position->feed = feed;
    position->first_hash = shard->range_start;
    position->last_hash = shard->range_end - 1;
    position->log_index = shard->index + 1;
    journal->backup_positions[journal->n_backup_positions++] = position;
}

/* If the backup's cluster had a journal, the new one waits for it. Otherwise `*out` is NULL. */
static enum status copy_await_journal(struct staging *staging,
                                      const struct backup_header *header,
                                      struct arena *arena, Souk__V1__JournalState **out)
{
    struct document_row row = {.document = DOCUMENT_LAST_BACKUP};
    struct document_stored stored;
    ProtobufCMessage *message = NULL;
    const enum status loaded = document_row_load(&row, staging->store);
    const struct slice bytes = arena_slice(arena, buffer_slice(&row.bytes));
    document_row_close(&row);
    if (loaded != STATUS_OK || document_row_decode(bytes, arena, &stored) != STATUS_OK ||
        message_unpack(&souk__v1__verified_backup__descriptor, stored.spec, arena,
                       &message) != STATUS_OK) {
        return problem_set(
            staging->problem, STATUS_CHECKSUM, "",
            "the backup's record of its journal cannot be read; use an earlier backup");
    }
    Souk__V1__JournalState *journal = *out =
        ((Souk__V1__VerifiedBackup *)(void *)message)->journal;
    if (journal == NULL) {
        return STATUS_OK;
    }
    log_event(LOG_WARN,
              "the backup has a journal, so the cluster serves after its replay",
              LOG_STRING("next", "souk backup replay LOCATION"));
    if (journal
            ->replay_pending) { /* it was recovered from a cluster that was still replaying */
        return STATUS_OK;
    }
    journal->replay_pending = true;
    journal->backup_positions = (Souk__V1__JournalPosition **)arena_alloc(
        arena, 2 * header->shard_count * sizeof(void *));
    for (size_t i = 0; i < header->shard_count; i++) {
        const struct backup_shard *shard = &header->shards[i];
        if (shard->table == KEY_TABLE_CUSTOMER) {
            copy_add_position(journal, shard,
                              SOUK__V1__JOURNAL_FEED__JOURNAL_FEED_PRIVACY, arena);
        } else if (shard->table == KEY_TABLE_SKU) {
            copy_add_position(journal, shard, SOUK__V1__JOURNAL_FEED__JOURNAL_FEED_ORDERS,
                              arena);
            copy_add_position(journal, shard, SOUK__V1__JOURNAL_FEED__JOURNAL_FEED_STOCK,
                              arena);
        }
    }
    return STATUS_OK;
}

/* The backup's own rows name the backup before it, which may have been pruned since. */
static enum status copy_record_origin(struct staging *staging,
                                      const struct backup_source *source)
{
    const struct backup_header *header = &source->summary.header;
    /* A journal would repeat what the archive has brought, or what --until leaves out. */
    const bool awaits_journal =
        source->archive.chain.end.shard_count == 0 && !source->archive.has_until;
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
    enum status status =
        awaits_journal ? copy_await_journal(staging, header, &arena, &backup.journal)
                       : STATUS_OK;
    bool packed =
        message_pack(&backup.base, &arena, &stored.spec) == STATUS_OK &&
        document_row_put(DOCUMENT_LAST_BACKUP, &stored, &arena, &batch) == STATUS_OK;
    ASSERT(packed); /* the arena has no limit */
    status = status == STATUS_OK ? staging_write(staging, &batch) : status;
    store_batch_close(&batch);
    arena_close(&arena);
    return status;
}

enum status backup_copy(const struct backup_source *source, struct staging *staging)
{
    const struct backup_header *header = &source->header;
    struct backup_source again = {.path = source->path};
    TRY(staging_open(staging, header));
    enum status status = copy_read(
        &again, &(struct copy_pass){.staging = staging, .archive = &source->archive},
        staging->problem);
    backup_header_close(&again.summary.header);
    TRY(status);
    if ((again.digest ^ source->archive.chain.digest) != source->digest) {
        return problem_set(
            staging->problem, STATUS_CHECKSUM, "restore",
            "%.160s was replaced after it was verified; run the same command again",
            source->path);
    }
    TRY(archive_source_replay(&source->archive, &source->summary.header, staging));
    TRY(fence_sources(staging, header, NULL));
    TRY(copy_record_origin(staging, source));
    return staging_seal(staging, header);
}

void backup_copy_announce(const struct backup_source *source)
{
    const struct archive_chain *chain = &source->archive.chain;
    const struct archive_time restored = archive_time_format(source->header.created_ms);
    const struct archive_time privacy = archive_time_format(chain->privacy_until_ms);
    log_event(
        LOG_WARN,
        chain->end.shard_count > 0
            ? "restored as a new cluster; writes made after restore_time are missing"
            : "restored as a new cluster; writes made after the backup are missing",
        LOG_I64("backup_time_ms", source->summary.header.created_ms),
        LOG_STRING("restore_time", restored.text),
        LOG_STRING("privacy_time", privacy.text),
        LOG_STRING("next", "repeat the erasures, withdrawals and key revocations "
                           "made after privacy_time"));
}
