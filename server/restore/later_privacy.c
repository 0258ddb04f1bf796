/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/later_privacy.h"

#include <string.h>

#include "server/access/key_set.h"
#include "server/service/pseudonym.h"
#include "shard/base/log.h"
#include "shard/customer/privacy_feed.h"
#include "shard/query/message.h"
#include "shard/replica/archive_replay.h"
#include "shard/replica/command.h"
#include "shard/replica/document_row.h"
#include "shard/replica/entry.h"

struct later_pass {
    struct replica *replica;
    const struct backup_shard *shard;
    struct archive_summary file;
    struct arena arena; /* of one page or entry */
    struct mac_key key;
    uint64_t applied;
};

/* --- Customers: the privacy feed ----------------------------------------------------------- */

static enum status later_repeat(struct later_pass *pass,
                                const struct journal_change *change)
{
    const struct slice id = arena_slice(&pass->arena, change->body);
    pseudonym_seal(&pass->key, change->id.low, (uint8_t *)(uintptr_t)id.data, id.size);
    struct customer_command command = privacy_change_command(change, id);
    /* An erasure keeps its own time only if that is before the log time. */
    const int64_t time_ms = command.erased_ms >= pass->file.cut.time_ms
                                ? command.erased_ms + 1
                                : pass->file.cut.time_ms;
    struct slice bytes;
    /* Two files may have one change, which then has one request id. */
    command.identity = (struct customer_identity){
        .kind = CUSTOMER_IDENTITY_REQUEST,
        .anchor = change->id.high,
        .request_id = {hash_mix(change->id.low),
                       hash_mix(hash_mix(change->index) + change->sub)},
        .request_ms = time_ms};
    TRY(command_encode_customer(&command, &pass->arena, &bytes));
    const enum status status = archive_replay_command(pass->replica, bytes, time_ms);
    pass->applied += status == STATUS_OK;
    /* A link or sub-profile that was made after the restore point needs no removal. */
    if (status == STATUS_INVALID || status == STATUS_OVERLOADED) {
        log_event(
            LOG_WARN, "an erasure or withdrawal could not be repeated",
            LOG_STRING("before", archive_time_format(time_ms).text), LOG_STATUS(status),
            LOG_STRING("next", "repeat those of that minute from your own records"));
        return STATUS_OK;
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status later_privacy_page(void *context, struct slice bytes)
{
    struct later_pass *pass = context;
    const struct key_range range = {pass->shard->range_start, pass->shard->range_end};
    struct journal_page page;
    arena_reset(&pass->arena);
    TRY(journal_page_decode(bytes, &pass->arena, &page));
    for (uint32_t i = 0; i < page.change_count; i++) {
        const struct journal_change *change = &page.changes[i];
        if (key_range_contains(range, change->id.high) &&
            change->index > pass->shard->index) {
            TRY(later_repeat(pass, change));
        }
    }
    return STATUS_OK;
}

/* --- Keys: the later versions of their document ---------------------------------------------- */

static enum status later_decode_keys(struct slice row, struct arena *arena,
                                     struct document_stored *out_stored,
                                     key_set **out_set)
{
    TRY(document_row_decode(row, arena, out_stored));
    return key_set_decode(out_stored->spec, arena, out_set);
}

static enum status later_revoke_listed(void *context, struct slice key_ids)
{
    struct later_pass *pass = context;
    Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
    const struct document_row *row = document_row_of(pass->replica, DOCUMENT_API_KEYS);
    struct document_stored stored;
    struct slice command;
    key_set *own;
    const uint64_t before = pass->applied;
    if (row->version == 0 || key_ids.size == 0) {
        return STATUS_OK;
    }
    time.seconds = pass->file.cut.time_ms / 1000;
    arena_reset(&pass->arena);
    TRY(later_decode_keys(buffer_slice(&row->bytes), &pass->arena, &stored, &own));
    for (size_t i = 0; i < own->n_keys; i++) {
        api_key *key = own->keys[i]->key;
        if (key->revoke_time == NULL && memmem(key_ids.data, key_ids.size, key->key_id,
                                               strlen(key->key_id)) != NULL) {
            key->revoke_time = &time;
            pass->applied++;
            log_event(
                LOG_WARN, "an API key stays revoked", LOG_STRING("key_id", key->key_id),
                LOG_STRING("next", "a key that replaced it is gone; create another"));
        }
    }
    if (pass->applied == before) {
        return STATUS_OK;
    }
    stored.version++;
    TRY(message_pack(&own->base, &pass->arena, &stored.spec));
    TRY(document_row_command(DOCUMENT_API_KEYS, &stored, &pass->arena, &command));
    return archive_replay_command(pass->replica, command, 0);
}

static enum status later_revoke(struct later_pass *pass, struct slice later_row)
{
    struct document_stored stored;
    struct buffer key_ids = {0};
    key_set *later;
    arena_reset(&pass->arena);
    TRY(later_decode_keys(later_row, &pass->arena, &stored, &later));
    for (size_t i = 0; i < later->n_keys; i++) {
        const api_key *key = later->keys[i]->key;
        if (key->revoke_time != NULL) {
            buffer_append_slice(&key_ids, slice_from_string(key->key_id));
            buffer_append(&key_ids, "\n", 1);
        }
    }
    const enum status status = later_revoke_listed(pass, buffer_slice(&key_ids));
    buffer_close(&key_ids);
    return status;
}

static enum status later_metadata_entry(void *context, const struct archive_entry *entry)
{
    struct later_pass *pass = context;
    struct entry_reader reader;
    struct command_peek peek;
    struct slice command;
    if (entry->index <= pass->shard->index ||
        entry_open(&reader, entry->payload) != STATUS_OK) {
        return STATUS_OK; /* it is replayed, or has no commands */
    }
    while (entry_next(&reader, &command)) {
        if (command_peek(command, &peek) == STATUS_OK &&
            document_of_command(peek.kind) == DOCUMENT_API_KEYS) {
            TRY(later_revoke(pass, peek.payload));
        }
    }
    return STATUS_OK;
}

enum status later_privacy_apply(const struct archive_chain *chain,
                                const struct backup_header *backup,
                                struct replica *replica, const struct backup_shard *shard,
                                struct problem *problem)
{
    const bool customers = shard->table == KEY_TABLE_CUSTOMER;
    struct later_pass pass = {.replica = replica, .shard = shard};
    const struct archive_visitor visitor = {
        .shard_id = shard->shard_id,
        .entry = customers ? NULL : later_metadata_entry,
        .privacy = customers ? later_privacy_page : NULL,
        .revoked = customers ? NULL : later_revoke_listed,
        .context = &pass};
    enum status status = STATUS_OK;
    if (shard->table == KEY_TABLE_SKU) {
        return STATUS_OK;
    }
    arena_init(&pass.arena, NULL, 0, 0);
    pseudonym_key_init(&pass.key, &backup->pseudonym_secret, backup->pseudonym_id,
                       backup->hash_seed);
    for (size_t i = chain->later; status == STATUS_OK && i < chain->files.count; i++) {
        status = archive_chain_read(chain, i, &visitor, &pass.file, problem);
    }
    if (customers && pass.applied > 0) {
        log_event(LOG_INFO, "later erasures and withdrawals were repeated",
                  LOG_U64("shard", shard->shard_id), LOG_U64("changes", pass.applied));
    }
    archive_summary_close(&pass.file);
    arena_close(&pass.arena);
    return status;
}
