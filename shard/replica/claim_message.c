/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/claim_message.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"

/* clang-format off */
CODEC_FRAMED(message, claim_page, ClaimPage, struct claim_page,
    (LIST, claims, claims, count, UINT32_MAX, claim)
    (ENUM, cursor_kind, cursor.kind) (NUMBER, cursor_rank, cursor.rank))
/* clang-format on */

/* A claim and its lines are valid only while it is visited, so each is encoded at once. */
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
    PB(Claim) *message = arena_alloc(writer->arena, sizeof *message);
    if (message == NULL || claim_encode(claim, message, writer->arena) != STATUS_OK) {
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
    return claim_page_to_bytes(page, arena, codec_query(method, out_query));
}

enum status claims_unpack(struct slice bytes, struct arena *arena,
                          struct claim_page *out_page)
{
    return claim_page_from_bytes(bytes, arena, out_page);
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
