/* SPDX-License-Identifier: Apache-2.0 */
/* The directory group: shard/placement/directory in memory, one row of it in the store. */
#include <stdlib.h>

#include "shard/base/feature_level.h"
#include "shard/base/memory.h"
#include "shard/placement/directory.h"
#include "shard/replica/cluster_limits.h"
#include "shard/replica/document_row.h"
#include "shard/replica/machine.h"
#include "shard/replica/token_keys.h"

enum {
    DIRECTORY_ROW_KIND = 1, /* of table 'd', under the hash 0 */
};

struct machine_directory {
    struct machine machine;
    struct store *store;
    struct directory directory;
    uint32_t feature_level; /* at the entry being applied */
    bool dirty;
    struct cluster_limits limits;
    uint32_t first_feature_level;
    bool limits_dirty;
    struct document_row documents[DOCUMENTS];
    struct token_keys token_keys;
    bool token_keys_dirty;
};

static struct machine_directory *directory_of(struct machine *machine)
{
    return CONTAINER_OF(machine, struct machine_directory, machine);
}

static const struct machine_directory *directory_of_const(const struct machine *machine)
{
    return (const struct machine_directory *)(const void *)machine; /* first member */
}

void replica_membership_key(struct buffer *key)
{
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_DIRECTORY,
                                              .kind = DIRECTORY_ROW_KIND});
}

static enum status directory_limits_load(struct machine_directory *directory)
{
    struct buffer key = {0}, value = {0};
    cluster_limits_row_key(&key);
    enum status status = store_get(directory->store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = cluster_limits_decode(buffer_slice(&value), &directory->limits);
    }
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void directory_limits_collect(struct machine_directory *directory,
                                     struct store_batch *batch)
{
    struct buffer key = {0}, value = {0};
    if (!directory->limits_dirty) {
        return;
    }
    directory->limits_dirty = false;
    cluster_limits_row_key(&key);
    cluster_limits_encode(&directory->limits, &value);
    store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    buffer_close(&key);
    buffer_close(&value);
}

static void directory_limits_read(const struct machine_directory *directory,
                                  const struct replica_read *read)
{
    struct buffer bytes = {0};
    cluster_limits_encode(&directory->limits, &bytes);
    read->answer->response = arena_slice(read->arena, buffer_slice(&bytes));
    read->answer->status = read->answer->response.size > 0 ? STATUS_OK : STATUS_TOO_LARGE;
    buffer_close(&bytes);
}

static void directory_document_read(const struct machine_directory *directory,
                                    const struct replica_read *read)
{
    document_row_read(
        &directory->documents[document_of_method(read->query->message.method)], read);
}

static enum status directory_token_keys_load(struct machine_directory *directory)
{
    struct buffer key = {0}, value = {0};
    token_keys_row_key(&key);
    enum status status = store_get(directory->store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = token_keys_decode(buffer_slice(&value), &directory->token_keys);
    }
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void directory_token_keys_collect(struct machine_directory *directory,
                                         struct store_batch *batch)
{
    struct buffer key = {0}, value = {0};
    if (!directory->token_keys_dirty) {
        return;
    }
    directory->token_keys_dirty = false;
    token_keys_row_key(&key);
    token_keys_encode(&directory->token_keys, &value);
    store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    buffer_close(&key);
    buffer_close(&value);
}

/* Whether it changes a row beside the directory's. */
static bool directory_row_command(const struct command_peek *peek)
{
    return peek->kind == CLUSTER_LIMITS_COMMAND_KIND ||
           document_of_command(peek->kind) != DOCUMENTS ||
           peek->kind == TOKEN_KEYS_COMMAND_KIND;
}

/* False when the command is another one. */
static bool directory_rows_apply(struct machine_directory *directory, struct slice bytes,
                                 struct arena *decode, struct replica_outcome *out)
{
    struct command_peek peek;
    if (command_peek(bytes, &peek) != STATUS_OK || !directory_row_command(&peek)) {
        return false;
    }
    out->kind = REPLICA_DIRECTORY;
    out->directory = (struct directory_outcome){0};
    enum document document = document_of_command(peek.kind);
    if (peek.kind == TOKEN_KEYS_COMMAND_KIND) {
        /* At any level: finalizing adds the first key just before it raises this group. */
        out->status = token_keys_apply(&directory->token_keys, peek.payload, decode);
        out->directory.replica_id = directory->token_keys.signing_id;
        directory->token_keys_dirty |= out->status == STATUS_OK;
    } else if (directory->feature_level < (document != DOCUMENTS
                                               ? document_feature_level(document)
                                               : FEATURE_LEVEL_2)) {
        out->status = STATUS_VERSION;
    } else if (document != DOCUMENTS) {
        out->status =
            document_row_apply(&directory->documents[document], peek.payload, decode);
    } else {
        out->status = cluster_limits_apply(&directory->limits, peek.payload, decode);
        directory->limits_dirty = directory->limits_dirty || out->status == STATUS_OK;
    }
    out->directory.status = out->status;
    return true;
}

static void directory_machine_free(struct machine *machine)
{
    directory_close(&directory_of(machine)->directory);
    for (unsigned i = 0; i < DOCUMENTS; i++) {
        document_row_close(&directory_of(machine)->documents[i]);
    }
    free(directory_of(machine));
}

static enum status directory_machine_load(struct machine *machine, uint64_t index)
{
    struct machine_directory *directory = directory_of(machine);
    struct buffer key, value;
    /* The state before the first entry. An upgraded or restored store keeps the limits that it had. */
    if (index == 0 && directory->first_feature_level >= FEATURE_LEVEL_4) {
        directory->limits.values[CLUSTER_LIMIT_LIST_MAX_AGE] =
            CLUSTER_LIMITS_NEW_LIST_AGE_S;
        directory->limits_dirty = true;
    }
    TRY(directory_limits_load(directory));
    TRY(directory_token_keys_load(directory));
    for (unsigned i = 0; i < DOCUMENTS; i++) {
        TRY(document_row_load(&directory->documents[i], directory->store));
    }
    buffer_init(&key);
    buffer_init(&value);
    replica_membership_key(&key);
    enum status status = store_get(directory->store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = directory_decode(buffer_slice(&value), &directory->directory);
    } else if (status == STATUS_NOT_FOUND) {
        status = STATUS_OK;
    }
    buffer_close(&key);
    buffer_close(&value);
    return status;
}

static void directory_machine_begin(struct machine *machine,
                                    const struct apply_position *position)
{
    directory_of(machine)->feature_level = position->feature_level;
}

static enum status directory_machine_apply(struct machine *machine, struct slice bytes,
                                           struct arena *decode, struct arena *answers,
                                           struct replica_outcome *out)
{
    struct machine_directory *directory = directory_of(machine);
    struct directory_command command;
    if (directory_rows_apply(directory, bytes, decode, out)) {
        return STATUS_OK;
    }
    enum status status = command_decode_directory(bytes, decode, &command);
    out->kind = REPLICA_DIRECTORY;
    if (status == STATUS_VERSION) {
        return status;
    }
    if (status == STATUS_OK && command.kind > DIRECTORY_LET_GO &&
        directory->feature_level < FEATURE_LEVEL_2) {
        out->directory = (struct directory_outcome){.status = STATUS_VERSION};
    } else if (status == STATUS_OK) {
        command.below_level_3 = directory->feature_level < FEATURE_LEVEL_3;
        directory_apply(&directory->directory, &command, answers, &out->directory);
        directory->dirty = true;
    } else {
        memset(&out->directory, 0, sizeof out->directory);
        out->directory.status = STATUS_INVALID;
    }
    out->status = out->directory.status;
    return STATUS_OK;
}

static void directory_machine_end(struct machine *machine)
{
    (void)machine;
}

static enum status directory_machine_admit(const struct machine *machine,
                                           const struct command_peek *peek,
                                           bool disk_full)
{
    (void)machine;
    (void)disk_full; /* small, and how a full cluster gets another node */
    return peek->kind > DIRECTORY_KIND_LAST && !directory_row_command(peek)
               ? STATUS_VERSION
               : STATUS_OK;
}

static int64_t directory_machine_next_due(const struct machine *machine)
{
    (void)machine;
    return INT64_MAX;
}

static bool directory_machine_tick_wanted(const struct machine *machine,
                                          int64_t bounded_ms)
{
    (void)machine;
    (void)bounded_ms;
    return false;
}

static enum machine_due directory_machine_query_due(struct machine *machine,
                                                    const struct replica_query *query,
                                                    int64_t bounded_ms, bool names,
                                                    struct arena *scratch)
{
    (void)machine;
    (void)query;
    (void)bounded_ms;
    (void)names;
    (void)scratch;
    return MACHINE_DUE_NOTHING;
}

static enum status directory_machine_tick_make(struct machine *machine,
                                               int64_t bounded_ms, struct arena *scratch,
                                               struct slice *out_command)
{
    (void)machine;
    (void)bounded_ms;
    const struct directory_command command = {.kind = DIRECTORY_TICK};
    return command_encode_directory(&command, scratch, out_command);
}

static void directory_machine_read(const struct machine *machine,
                                   struct replica_read *read, int64_t bounded_ms)
{
    const struct machine_directory *directory = directory_of_const(machine);
    struct buffer bytes;
    (void)bounded_ms;
#define SERVE_ROW(name, number, machine, flags, Request, Response, serve)                \
    if (read->query->message.method == (number)) {                                       \
        serve(directory, read);                                                          \
        return;                                                                          \
    }
    if (read->query->kind == REPLICA_QUERY_MESSAGE) {
        QUERY_TABLE(QUERY_SKIP, QUERY_SKIP, SERVE_ROW, QUERY_SKIP)
    }
    if (read->query->kind != REPLICA_QUERY_DIRECTORY) {
        read->answer->status = STATUS_INVALID;
        return;
    }
    buffer_init(&bytes);
    directory_encode(&directory->directory, &bytes);
    read->answer->directory = arena_slice(read->arena, buffer_slice(&bytes));
    read->answer->status =
        read->answer->directory.size > 0 ? STATUS_OK : STATUS_TOO_LARGE;
    buffer_close(&bytes);
}

static bool directory_machine_take_degrees(struct machine *machine,
                                           enum recommend_degrees kind,
                                           struct degree_delta *out_delta)
{
    (void)machine;
    (void)kind;
    (void)out_delta;
    return false;
}

static void directory_machine_collect(struct machine *machine, struct store_batch *batch)
{
    struct machine_directory *directory = directory_of(machine);
    struct buffer key, value;
    directory_limits_collect(directory, batch);
    directory_token_keys_collect(directory, batch);
    for (unsigned i = 0; i < DOCUMENTS; i++) {
        document_row_collect(&directory->documents[i], batch);
    }
    if (!directory->dirty) {
        return;
    }
    directory->dirty = false;
    buffer_init(&key);
    buffer_init(&value);
    replica_membership_key(&key);
    directory_encode(&directory->directory, &value);
    store_batch_put(batch, buffer_slice(&key), buffer_slice(&value));
    buffer_close(&key);
    buffer_close(&value);
}

static void directory_machine_flushed(struct machine *machine, uint64_t index)
{
    (void)machine;
    (void)index;
}

static uint64_t directory_machine_dirty_bytes(const struct machine *machine)
{
    const struct machine_directory *directory = directory_of_const(machine);
    return directory->dirty
               ? directory->directory.place_count * sizeof(struct directory_place)
               : 0;
}

static uint64_t directory_machine_digest(const struct machine *machine,
                                         struct digest_part part)
{
    if (part.index > 0) {
        return 0;
    }
    const struct machine_directory *directory = directory_of_const(machine);
    uint64_t digest = directory_digest(&directory->directory);
    for (uint64_t i = 0; i < CLUSTER_LIMIT_COUNT; i++) {
        digest += (uint64_t)directory->limits.values[i] * hash_mix(i + 1);
    }
    for (unsigned i = 0; i < DOCUMENTS; i++) {
        digest += document_row_digest(&directory->documents[i]);
    }
    return digest + token_keys_digest(&directory->token_keys);
}

static void directory_machine_counters(const struct machine *machine,
                                       struct replica_status *out_status)
{
    out_status->directory_version = directory_of_const(machine)->directory.version;
}

static const struct machine_ops directory_ops = {
    .free = directory_machine_free,
    .load = directory_machine_load,
    .entry_begin = directory_machine_begin,
    .apply = directory_machine_apply,
    .entry_end = directory_machine_end,
    .admit = directory_machine_admit,
    .next_due = directory_machine_next_due,
    .tick_wanted = directory_machine_tick_wanted,
    .query_due = directory_machine_query_due,
    .tick_make = directory_machine_tick_make,
    .read = directory_machine_read,
    .take_degrees = directory_machine_take_degrees,
    .collect = directory_machine_collect,
    .flushed = directory_machine_flushed,
    .dirty_bytes = directory_machine_dirty_bytes,
    .digest = directory_machine_digest,
    .counters = directory_machine_counters,
};

struct machine *machine_directory_new(const struct replica_options *options)
{
    struct machine_directory *directory = memory_zalloc(sizeof *directory);
    directory->machine.ops = &directory_ops;
    directory->store = options->store;
    directory->first_feature_level = options->first_feature_level;
    directory_init(&directory->directory);
    for (unsigned i = 0; i < DOCUMENTS; i++) {
        directory->documents[i].document = i;
    }
    return &directory->machine;
}

const struct directory *machine_directory_state(const struct machine *machine)
{
    return &directory_of_const(machine)->directory;
}

const struct document_row *machine_directory_document(const struct machine *machine,
                                                      enum document document)
{
    return &directory_of_const(machine)->documents[document];
}

const struct token_keys *machine_directory_token_keys(const struct machine *machine)
{
    return &directory_of_const(machine)->token_keys;
}
