/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/claim_message.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/replica/command_private.h"
#include "shard/replica/message.h"

/* Copies the lines; the texts stay borrowed. NULL past the arena's limit. */
static PB(Claim) * claim_encode(const struct inventory_claim *in, struct arena *arena)
{
    PB(Claim) *out = arena_alloc(arena, sizeof *out);
    PB(ClaimLine) *lines = command_array(arena, in->line_count, sizeof *lines);
    PB(ClaimLine) **pointers = command_array(arena, in->line_count, sizeof(void *));
    if (out == NULL || lines == NULL || pointers == NULL) {
        return NULL;
    }
    souk__internal__v1__claim__init(out);
    out->kind = in->kind;
    out->hold_anchor = in->hold_id.anchor;
    out->hold_unique = in->hold_id.unique;
    out->key = in->key;
    out->step = in->step;
    out->fingerprint = in->fingerprint;
    out->state = in->state;
    out->hold_state = in->hold_state;
    out->name = command_bytes(in->name);
    out->reference = command_bytes(in->reference);
    out->lines = pointers;
    out->n_lines = in->line_count;
    for (uint32_t i = 0; i < in->line_count; i++) {
        pointers[i] = &lines[i];
        souk__internal__v1__claim_line__init(&lines[i]);
        lines[i].place = in->lines[i].place;
        lines[i].location_id = command_bytes(in->lines[i].location_id);
        lines[i].quantity = in->lines[i].quantity;
        lines[i].shipped = in->lines[i].shipped;
    }
    return out;
}

static enum status claim_decode(const PB(Claim) * in, struct arena *arena,
                                struct inventory_claim *out)
{
    if (in == NULL || in->kind < CLAIM_UNITS || in->kind > CLAIM_PROMOTION ||
        in->state > HOLD_STATE_ABORTED || in->hold_state > HOLD_STATE_ABORTED) {
        return STATUS_CHECKSUM;
    }
    struct inventory_claim_line *lines = command_array(arena, in->n_lines, sizeof *lines);
    if (lines == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < in->n_lines; i++) {
        const PB(ClaimLine) *line = in->lines[i];
        if (line->quantity < 0) {
            return STATUS_CHECKSUM;
        }
        lines[i] =
            (struct inventory_claim_line){.place = line->place,
                                          .location_id = command_slice(line->location_id),
                                          .quantity = line->quantity,
                                          .shipped = line->shipped};
    }
    *out = (struct inventory_claim){.kind = (enum claim_kind)in->kind,
                                    .hold_id = {in->hold_anchor, in->hold_unique},
                                    .key = in->key,
                                    .step = in->step,
                                    .fingerprint = in->fingerprint,
                                    .state = (enum hold_state)in->state,
                                    .hold_state = (enum hold_state)in->hold_state,
                                    .name = command_slice(in->name),
                                    .reference = command_slice(in->reference),
                                    .lines = lines,
                                    .line_count = (uint32_t)in->n_lines};
    return STATUS_OK;
}

enum status encode_orphan_release(struct sku_draft *draft,
                                  const struct inventory_orphan_release *in,
                                  struct arena *arena)
{
    PB(OrphanRelease) *out = &draft->orphan_release;
    souk__internal__v1__orphan_release__init(out);
    draft->command.orphan_release = out;
    out->claim = claim_encode(&in->claim, arena);
    out->shipped = in->shipped;
    return out->claim != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

enum status decode_orphan_release(const PB(OrphanRelease) * in, struct arena *arena,
                                  struct inventory_orphan_release *out)
{
    out->shipped = in->shipped;
    return claim_decode(in->claim, arena, &out->claim);
}

/* --- Pages --------------------------------------------------------------------------------- */

struct claim_writer {
    struct arena *arena;
    void *claims; /* pointers to PB(Claim) */
    size_t count;
    size_t capacity;
    enum status status;
};

static void claim_write(void *context, const struct inventory_claim *claim)
{
    struct claim_writer *writer = context;
    PB(Claim) *message = claim_encode(claim, writer->arena);
    if (message == NULL) {
        writer->status = STATUS_TOO_LARGE;
        return;
    }
    memory_reserve(&writer->claims, &writer->capacity, writer->count + 1, sizeof(void *));
    ((PB(Claim) **)writer->claims)[writer->count++] = message;
}

static enum status claim_writer_finish(struct claim_writer *writer,
                                       struct claim_cursor cursor,
                                       struct slice *out_bytes)
{
    PB(ClaimPage) page = SOUK__INTERNAL__V1__CLAIM_PAGE__INIT;
    page.claims = writer->claims;
    page.n_claims = writer->count;
    page.cursor_kind = cursor.kind;
    page.cursor_rank = cursor.rank;
    enum status status = writer->status == STATUS_OK
                             ? message_pack(&page.base, writer->arena, out_bytes)
                             : writer->status;
    free(writer->claims);
    return status;
}

enum status claims_request_pack(enum replica_method method, const struct claim_page *page,
                                struct arena *arena, struct replica_query *out_query)
{
    struct claim_writer writer = {.arena = arena};
    *out_query =
        (struct replica_query){.kind = REPLICA_QUERY_MESSAGE, .message.method = method};
    for (uint32_t i = 0; i < page->count; i++) {
        claim_write(&writer, &page->claims[i]);
    }
    return claim_writer_finish(&writer, page->cursor, &out_query->message.request);
}

enum status claims_unpack(struct slice bytes, struct arena *arena,
                          struct claim_page *out_page)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__claim_page__descriptor, bytes, arena,
                       &message));
    const PB(ClaimPage) *in = (const void *)message;
    struct inventory_claim *claims = command_array(arena, in->n_claims, sizeof *claims);
    if (claims == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < in->n_claims; i++) {
        TRY(claim_decode(in->claims[i], arena, &claims[i]));
    }
    *out_page = (struct claim_page){
        .claims = claims,
        .count = (uint32_t)in->n_claims,
        .cursor = {.kind = (enum claim_kind)in->cursor_kind, .rank = in->cursor_rank}};
    return STATUS_OK;
}

enum status claims_serve(const struct inventory *inventory,
                         const struct replica_message_query *query, struct arena *arena,
                         struct slice *out_response)
{
    struct claim_writer writer = {.arena = arena};
    struct claim_page page;
    TRY(claims_unpack(query->request, arena, &page));
    if (query->method == REPLICA_METHOD_CLAIMS_SCAN) {
        claims_scan(inventory, &page.cursor, claim_write, &writer);
    }
    for (uint32_t i = 0; i < page.count && writer.status == STATUS_OK; i++) {
        if (query->method == REPLICA_METHOD_CLAIMS_JUDGE) {
            enum status status =
                claim_judge(inventory, &page.claims[i], claim_write, &writer);
            writer.status = status != STATUS_OK ? status : writer.status;
        } else if (claim_stands(inventory, &page.claims[i])) {
            claim_write(&writer, &page.claims[i]);
        }
    }
    return claim_writer_finish(&writer, page.cursor, out_response);
}
