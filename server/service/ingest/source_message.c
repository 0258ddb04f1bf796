/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ingest/source_message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/rpc/rpc_message.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/refusal.h"
#include "server/service/ingest/source_run.h"
#include "shard/base/assert.h"
#include "shard/replica/command.h"

/* --- One update ------------------------------------------------------------------------ */

enum {
    SOURCE_GROUP_SIZE_MAX = 1000,
    SOURCE_COMMAND_UPDATES_MAX = 64, /* a checkout can pass only between commands */
};

static enum status source_take_change(const Souk__V1__StockUpdate *update,
                                      struct inventory_source_item *out,
                                      struct problem *problem)
{
    switch (update->change_case) {
    case SOUK__V1__STOCK_UPDATE__CHANGE_QUANTITY:
        REJECT_IF(update->quantity < 0, "quantity", "must not be negative");
        out->absolute = true;
        out->quantity = update->quantity;
        return STATUS_OK;
    case SOUK__V1__STOCK_UPDATE__CHANGE_DELTA:
        REJECT_IF(update->delta == 0 || update->delta == INT64_MIN, "delta",
                  "must not be 0");
        out->quantity = update->delta;
        return STATUS_OK;
    case SOUK__V1__STOCK_UPDATE__CHANGE__NOT_SET:
        break;
    }
    return problem_set(problem, STATUS_INVALID, "change",
                       "change: quantity or delta is required");
}

static enum status source_take_trace(const struct service *service,
                                     const Souk__V1__StockUpdate *update,
                                     struct arena *arena,
                                     struct inventory_source_item *out,
                                     struct problem *problem)
{
    TRY(intake_trace(update->lot, update->serials, update->n_serials, arena, &out->trace,
                     problem));
    TRY(intake_expiry("expire_time", update->expire_time, &out->expire_ms, problem));
    if (out->expire_ms != 0) {
        TRY(service_require_level(service, FEATURE_LEVEL_3, "expire_time", problem));
    } else if (!inventory_trace_given(&out->trace)) {
        return STATUS_OK;
    }
    if (update->change_case != SOUK__V1__STOCK_UPDATE__CHANGE_DELTA) {
        return problem_set(problem, STATUS_INVALID, "lot",
                           "lot and serials describe a delta, not an absolute quantity");
    }
    TRY(inventory_trace_check(&out->trace, out->quantity, problem));
    return service_require_level(service, FEATURE_LEVEL_2, "a lot or serial number",
                                 problem);
}

static enum status source_take_update(const struct service *service,
                                      const Souk__V1__StockUpdate *update,
                                      struct arena *arena,
                                      struct inventory_source_item *out,
                                      struct problem *problem)
{
    TRY(rpc_message_fault(&update->base, problem));
    TRY(check_id("sku_id", update->sku_id, &out->sku_id, problem));
    TRY(check_id("location_id", update->location_id, &out->location_id, problem));
    TRY(service_require_id(service, "sku_id", out->sku_id, problem));
    TRY(service_require_id(service, "location_id", out->location_id, problem));
    TRY(check_text("reference", update->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->reference, problem));
    TRY(source_take_change(update, out, problem));
    REJECT_IF((unsigned)update->reason >= STOCK_REASON_HOLD, "reason",
              "only the server may use this reason");
    if (update->occurred_time != NULL) {
        TRY(check_time("occurred_time", update->occurred_time, &out->occurred_ms,
                       problem));
        REJECT_IF(out->occurred_ms > service_now().wall_ms + SOURCE_AHEAD_MS,
                  "occurred_time", "more than 10 minutes ahead of the server's clock");
    }
    out->bucket =
        update->bucket == 0 ? STOCK_BUCKET_ON_HAND : (enum stock_bucket)update->bucket;
    out->reason = (enum stock_reason)update->reason;
    REJECT_IF(update->group_size > SOURCE_GROUP_SIZE_MAX ||
                  (update->group_size == 0) != (update->group_id == 0),
              "group_size", "must be 1 to 1,000, and come with a group_id");
    out->group_id = update->group_id;
    out->group_size = update->group_size;
    return source_take_trace(service, update, arena, out, problem);
}

/* Repeats the intake of an update that failed, to say why. */
static bool source_update_faulty(const struct service *service,
                                 const Souk__V1__StockUpdate *update, struct problem *out)
{
    struct inventory_source_item item = {.quantity = 0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = source_take_update(service, update, &arena, &item, out);
    arena_close(&arena);
    return status != STATUS_OK;
}

/* --- A message into commands ----------------------------------------------------------- */

struct source_cut {
    struct source_intake *intake;
    struct source_message *message;
    struct arena *arena;
    struct inventory_source_item *items;
    unsigned *shards;
    uint32_t count;
};

static void source_cut_update(struct source_cut *cut, const Souk__V1__StockUpdate *update,
                              uint64_t sequence, uint64_t update_id)
{
    const struct shard_map *map = cut->intake->service->map;
    struct inventory_source_item *item = &cut->items[cut->count];
    struct problem problem;
    struct slice key = slice_from_string(update->sku_id);
    *item = (struct inventory_source_item){.quantity = 0};
    if (source_take_update(cut->intake->service, update, cut->arena, item, &problem) !=
        STATUS_OK) {
        *item = (struct inventory_source_item){.quantity = 0}; /* without ids: refused */
        key.size = key.size < INVENTORY_ID_BYTES_MAX ? key.size : INVENTORY_ID_BYTES_MAX;
    }
    item->sequence = sequence;
    item->update_id = update_id;
    cut->shards[cut->count++] =
        shard_map_find(map, SHARD_MAP_SKU, key_hash(key, map->hash_seed));
}

static enum status source_cut_command(struct source_cut *cut,
                                      const struct fan_group *group,
                                      struct slice *out_bytes)
{
    struct source_intake *intake = cut->intake;
    const struct source_batch *batch = &cut->message->batch;
    const struct service *service = intake->service;
    const struct shard_range *range =
        shard_map_range(service->map, SHARD_MAP_SKU, group->shard);
    struct inventory_source_item *items =
        arena_alloc(cut->arena, group->count * sizeof *items);
    struct inventory_command command = {
        .kind = INVENTORY_SOURCE_UPDATE,
        .source_update = {.source = intake->source,
                          .range = {range->start, range->end},
                          .prev = intake->chains[group->shard],
                          .through =
                              atomic_load_explicit(&intake->logged, memory_order_relaxed),
                          .on_missing = intake->on_missing,
                          .stop = intake->stop,
                          .by_bucket = true,
                          .makes_no_gtin = true,
                          .attributes_max = (uint32_t)service->settings->attributes_max,
                          .items = items,
                          .item_count = group->count}};
    if (items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned i = 0; i < group->count; i++) {
        items[i] = cut->items[group->items[i]];
        if (items[i].update_id != 0) {
            command.identity.kind = INVENTORY_IDENTITY_IMPORT;
            command.identity.update_id = items[i].update_id;
        }
    }
    intake->chains[group->shard] = items[group->count - 1].sequence;
    if (batch->marks != NULL) {
        command.source_update.mark =
            batch->marks[source_batch_place(batch, items[group->count - 1].sequence)];
    }
    return command_encode_sku(&command, cut->arena, out_bytes);
}

static enum status source_cut_piece(void *context, const struct fan_group *group,
                                    struct source_piece *piece)
{
    struct source_cut *cut = context;
    const uint32_t count =
        (group->count + SOURCE_COMMAND_UPDATES_MAX - 1) / SOURCE_COMMAND_UPDATES_MAX;
    struct slice *commands = arena_alloc(cut->arena, count * sizeof *commands);
    piece->call.shard_id =
        shard_map_range(cut->intake->service->map, SHARD_MAP_SKU, group->shard)->shard_id;
    piece->commands = commands;
    piece->command_count = count;
    piece->outcomes = count > 1 ? arena_alloc(cut->arena, count * sizeof *piece->outcomes)
                                : &piece->outcome;
    if (commands == NULL || piece->outcomes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned first = 0; first < group->count; first += SOURCE_COMMAND_UPDATES_MAX) {
        const unsigned left = group->count - first;
        const struct fan_group run = {.shard = group->shard,
                                      .items = group->items + first,
                                      .count = left < SOURCE_COMMAND_UPDATES_MAX
                                                   ? left
                                                   : SOURCE_COMMAND_UPDATES_MAX};
        TRY(source_cut_command(cut, &run, commands++));
    }
    return STATUS_OK;
}

enum status source_message_group(const struct source_intake *intake, struct arena *arena,
                                 const unsigned *shards, uint32_t count, uint32_t run_max,
                                 struct fan_groups *out_groups)
{
    return intake->stop
               ? fan_groups_make_runs(arena, shards, count, run_max, out_groups)
               : fan_groups_make(arena, shards, count,
                                 shard_map_count(intake->service->map, SHARD_MAP_SKU),
                                 out_groups);
}

enum status source_message_cut(struct source_message *message, struct arena *arena,
                               const struct fan_groups *groups, source_piece_fill *fill,
                               void *cut)
{
    struct source_part **parts =
        arena_alloc(arena, (groups->count + 1) * sizeof(struct source_part *));
    message->pieces = arena_zalloc(arena, (groups->count + 1) * sizeof *message->pieces);
    if (message->pieces == NULL || parts == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned p = 0; p < groups->count; p++) {
        struct source_piece *piece = &message->pieces[p];
        piece->message = message;
        piece->part.shard = groups->groups[p].shard;
        arena_init(&piece->arena, NULL, 0, 0);
        message->batch.part_count = p + 1;
        TRY(fill(cut, &groups->groups[p], piece));
        parts[p] = &piece->part;
    }
    message->batch.parts = parts;
    return STATUS_OK;
}

static enum status source_cut_pieces(struct source_cut *cut)
{
    struct fan_groups groups;
    TRY(source_message_group(cut->intake, cut->arena, cut->shards, cut->count, cut->count,
                             &groups));
    return source_message_cut(cut->message, cut->arena, &groups, source_cut_piece, cut);
}

static enum status source_check_sequences(const struct source_intake *intake,
                                          const struct source_numbering *given,
                                          struct problem *problem)
{
    REJECT_IF(!intake->allow_gaps, "batch.sequences", "needs open.allow_gaps");
    REJECT_IF(given->sequence_count != given->count || given->first != 0,
              "batch.sequences", "give one for each update, and no first_sequence");
    for (size_t i = 0; i < given->count; i++) {
        if (given->sequences[i] <= (i > 0 ? given->sequences[i - 1] : 0) ||
            given->sequences[i] >= INT64_MAX) {
            return problem_set(problem, STATUS_INVALID, "batch.sequences",
                               "batch.sequences[%zu]: must ascend, from 1 to below 2^63",
                               i);
        }
    }
    return STATUS_OK;
}

static enum status source_check_first(const struct source_intake *intake, uint64_t first,
                                      size_t count, struct problem *problem)
{
    if (first > intake->next && !intake->allow_gaps) {
        return problem_set(
            problem, STATUS_SEQUENCE_GAP, "batch.first_sequence",
            "batch.first_sequence: got %llu, but %llu is expected; resume from there",
            (unsigned long long)first, (unsigned long long)intake->next);
    }
    REJECT_IF(first == 0 || first > INT64_MAX || count > INT64_MAX - first,
              "batch.first_sequence", "from 1, and below 2^63 to the last");
    return STATUS_OK;
}

enum status source_message_number(struct source_intake *intake,
                                  struct source_message *message,
                                  struct source_numbering given, struct problem *problem)
{
    struct source_batch *batch = &message->batch;
    bool listed = given.sequence_count > 0;
    TRY(check_count("batch.updates", given.count, intake->allow_gaps ? 0 : 1,
                    (size_t)intake->service->settings->batch_max_items, problem));
    TRY(listed ? source_check_sequences(intake, &given, problem)
               : source_check_first(intake, given.first, given.count, problem));
    REJECT_IF(given.mark_count != 0 && given.mark_count != given.count, "batch.marks",
              "one for each update, or none");
    if (given.id_count > 0) {
        REJECT_IF(given.id_count != given.count, "batch.update_ids",
                  "one for each update, or none");
        TRY(service_require_level(intake->service, FEATURE_LEVEL_4, "batch.update_ids",
                                  problem));
    }
    batch->marks = given.mark_count > 0 ? given.marks : NULL;
    batch->sequences = listed ? given.sequences : NULL;
    batch->sequence_count = (uint32_t)given.sequence_count;
    batch->first = listed ? given.sequences[0] : given.first;
    batch->last =
        listed ? given.sequences[given.count - 1] : given.first + given.count - 1;
    batch->duplicates = (uint32_t)source_batch_count_through(batch, intake->next - 1);
    intake->next = batch->last >= intake->next ? batch->last + 1 : intake->next;
    return STATUS_OK;
}

enum status source_message_take(struct source_intake *intake,
                                struct source_message *message, const void *batch,
                                struct problem *problem)
{
    const Souk__V1__StockUpdateBatch *updates = batch;
    struct source_cut cut = {
        .intake = intake, .message = message, .arena = rpc_taken_arena(message->taken)};
    TRY(source_message_number(intake, message, SOURCE_NUMBERING(updates), problem));
    message->updates = updates;
    cut.items = arena_alloc(cut.arena, (updates->n_updates + 1) * sizeof *cut.items);
    cut.shards = arena_alloc(cut.arena, (updates->n_updates + 1) * sizeof *cut.shards);
    if (cut.items != NULL && cut.shards != NULL) {
        for (size_t i = message->batch.duplicates; i < updates->n_updates; i++) {
            source_cut_update(&cut, updates->updates[i],
                              source_batch_sequence(&message->batch, i),
                              updates->n_update_ids > 0 ? updates->update_ids[i] : 0);
        }
        if (source_cut_pieces(&cut) == STATUS_OK) {
            return STATUS_OK;
        }
    }
    return check_failed(problem, "batch.updates", STATUS_TOO_LARGE);
}

/* --- Asking, and what came back -------------------------------------------------------- */

void source_piece_ready(struct source_piece *piece)
{
    uint64_t shard_id = piece->call.shard_id;
    const uint32_t first = piece->settled_count;
    if (first == 0) {
        arena_reset(&piece->arena);
    }
    shard_call_init_propose(&piece->call, shard_id, piece->commands + first,
                            piece->command_count - first, piece->outcomes + first);
    piece->call.arena = &piece->arena;
}

/* Commands that were applied are not sent again, or their updates would be counted as duplicates. */
static void source_piece_settle(struct source_piece *piece)
{
    const size_t end = piece->call.status == STATUS_OK
                           ? piece->command_count
                           : piece->settled_count + piece->call.decided_count;
    for (const struct replica_outcome *next = piece->outcomes + piece->settled_count;
         piece->settled_count < end && piece->settled_count + 1 < piece->command_count &&
         next->status == STATUS_OK && !next->inventory.source.stopped;
         next++) {
        piece->settled_count++;
    }
}

/* The command after the settled ones is the last, or has ended the piece. */
static void source_piece_sum(struct source_piece *piece)
{
    struct inventory_source_outcome *sum = &piece->outcome.inventory.source;
    struct buffer failures = {0};
    piece->outcome = piece->outcomes[piece->settled_count];
    if (piece->outcome.status != STATUS_OK) {
        return;
    }
    *sum = (struct inventory_source_outcome){.stopped = sum->stopped};
    for (uint32_t i = 0; i <= piece->settled_count; i++) {
        const struct inventory_source_outcome *each =
            &piece->outcomes[i].inventory.source;
        sum->applied += each->applied;
        sum->duplicates += each->duplicates;
        sum->superseded += each->superseded;
        sum->skipped += each->skipped;
        sum->failure_count += each->failure_count;
        buffer_append(&failures, each->failures,
                      each->failure_count * sizeof *each->failures);
    }
    sum->failures = arena_copy(&piece->arena, failures.data, failures.size);
    buffer_close(&failures);
}

void source_piece_answer(struct source_piece *piece, struct source_answer *out)
{
    const struct inventory_source_outcome *told = &piece->outcome.inventory.source;
    const bool collects = piece->message->kind->collect != NULL;
    *out = (struct source_answer){.status = piece->call.status};
    if (!collects) {
        source_piece_settle(piece);
    }
    if (out->status != STATUS_OK) {
        return;
    }
    if (collects) {
        piece->message->kind->collect(piece);
        out->limit_stays = true;
    } else if (piece->command_count > 1) {
        source_piece_sum(piece);
    }
    out->status = piece->outcome.status;
    out->applied = told->applied;
    out->duplicates = told->duplicates;
    out->superseded = told->superseded;
    out->skipped = told->skipped;
    out->failures = told->failure_count;
    if (told->stopped) {
        ASSERT(told->failure_count > 0);
        out->stopped_at = told->failures[told->failure_count - 1].sequence;
    }
}

void source_message_free(struct source_message *message)
{
    for (unsigned p = 0; p < message->batch.part_count; p++) {
        arena_close(&message->pieces[p].arena);
    }
    rpc_taken_free(message->taken);
}

/* --- The acknowledgement --------------------------------------------------------------- */

void source_message_explain(const struct source_message *message,
                            const struct inventory_source_failure *failure,
                            struct problem *out)
{
    const Souk__V1__StockUpdateBatch *updates = message->updates;
    const Souk__V1__StockUpdate *update =
        updates->updates[source_batch_place(&message->batch, failure->sequence)];
    struct inventory_outcome outcome = {.status = failure->status,
                                        .field = failure->field};
    const struct refusal_names names = {.prefix = "",
                                        .sku_id = slice_from_string(update->sku_id),
                                        .location_id =
                                            slice_from_string(update->location_id)};
    if (failure->status == STATUS_INVALID &&
        source_update_faulty(source_run_service(message->run), update, out)) {
        return;
    }
    if (failure->status == STATUS_INSUFFICIENT_STOCK && !failure->repeated) {
        outcome.shortage_count = 1;
        outcome.shortages[0].requested = failure->requested;
        outcome.shortages[0].available = failure->available;
    }
    refusal_of_outcome(&outcome, &names, out);
    if (outcome.shortage_count > 0) {
        snprintf(out->field, sizeof out->field, "quantity"); /* an update has no lines */
    }
}

static int source_by_sequence(const void *a, const void *b)
{
    const struct inventory_source_failure *const *x = a, *const *y = b;
    return ((*x)->sequence > (*y)->sequence) - ((*x)->sequence < (*y)->sequence);
}

/* Those of all pieces, in order; NULL past the arena's limit. */
static const struct inventory_source_failure **
source_failures(const struct source_message *message, struct reply *reply,
                size_t *out_count)
{
    const struct inventory_source_failure **failures =
        reply_alloc(reply, (message->batch.failures + 1) *
                               sizeof(const struct inventory_source_failure *));
    *out_count = 0;
    for (uint32_t i = 0; failures != NULL && i < message->wrong_count; i++) {
        failures[(*out_count)++] = &message->wrong[i];
    }
    for (unsigned p = 0; failures != NULL && p < message->batch.part_count; p++) {
        const struct source_piece *piece = &message->pieces[p];
        const struct inventory_source_outcome *told = &piece->outcome.inventory.source;
        if (piece->call.status != STATUS_OK || piece->outcome.status != STATUS_OK) {
            continue; /* never decided: behind an update that stopped the stream */
        }
        for (uint32_t i = 0; i < told->failure_count; i++) {
            ASSERT(*out_count < message->batch.failures);
            failures[(*out_count)++] = &told->failures[i];
        }
    }
    if (*out_count > 1) {
        qsort(failures, *out_count, sizeof *failures, source_by_sequence);
    }
    return failures;
}

static void source_ack_failure(struct reply *reply, Souk__V1__StockStreamAck *ack,
                               uint64_t sequence, const struct problem *problem)
{
    Souk__V1__StockUpdateFailure *out = reply_alloc(reply, sizeof *out);
    if (out != NULL) {
        souk__v1__stock_update_failure__init(out);
        out->sequence = sequence;
        out->status = reply_item_status(reply, problem);
        ack->failures[ack->n_failures++] = out;
    }
}

void source_message_ack(const struct source_message *message, uint64_t up_to,
                        struct reply *reply, Souk__V1__StockStreamAck *ack,
                        struct problem *out_last)
{
    const struct inventory_source_failure **failures;
    Souk__V1__StockUpdateFailure **all;
    size_t count;
    ack->applied += message->batch.applied;
    ack->duplicates += message->batch.duplicates;
    ack->superseded += message->batch.superseded;
    ack->skipped += message->batch.skipped;
    if (message->batch.failures == 0) {
        return;
    }
    failures = source_failures(message, reply, &count);
    all = reply_alloc(reply, (ack->n_failures + count + 1) * sizeof *all);
    if (failures == NULL || all == NULL) {
        return;
    }
    if (ack->n_failures > 0) {
        memcpy(all, ack->failures, ack->n_failures * sizeof *all);
    }
    ack->failures = all;
    for (size_t i = 0; i < count && failures[i]->sequence <= up_to; i++) {
        message->kind->explain(message, failures[i], out_last);
        source_ack_failure(reply, ack, failures[i]->sequence, out_last);
    }
}
