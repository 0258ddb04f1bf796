/* SPDX-License-Identifier: Apache-2.0 */
/* The three reads that find orphans (shard/inventory/orphan.h). */
#include "shard/query/serve.h"
#include "shard/query/sku_types.h"

/* clang-format off */
QUERY_CODEC(claim_page, ClaimPage, claim_page,
    (LIST, claims, claims, count, UINT32_MAX, claim)
    (ENUM, cursor_kind, cursor.kind) (NUMBER, cursor_rank, cursor.rank))
/* clang-format on */

struct claim_writer {
    struct arena *scratch;
    struct claim_page *page;
};

/* A claim and its lines are valid only while it is visited, so they are copied. */
static void claim_write(void *context, const struct inventory_claim *claim)
{
    const struct claim_writer *writer = context;
    struct inventory_claim *copy =
        QUERY_APPEND(writer->scratch, writer->page->claims, writer->page->count);
    *copy = *claim;
    if (claim->line_count > 0) {
        copy->lines = arena_copy(writer->scratch, claim->lines,
                                 claim->line_count * sizeof *claim->lines);
    }
}

enum status serve_claims_scan(struct query_context *context,
                              const struct claim_page *request,
                              struct claim_page *response)
{
    struct claim_writer writer = {context->scratch, response};
    response->cursor = request->cursor;
    claims_scan(context->inventory, &response->cursor, claim_write, &writer);
    return STATUS_OK;
}

enum status serve_claims_judge(struct query_context *context,
                               const struct claim_page *request,
                               struct claim_page *response)
{
    struct claim_writer writer = {context->scratch, response};
    response->cursor = request->cursor;
    for (uint32_t i = 0; i < request->count; i++) {
        TRY(claim_judge(context->inventory, &request->claims[i], claim_write, &writer));
    }
    return STATUS_OK;
}

enum status serve_claims_stand(struct query_context *context,
                               const struct claim_page *request,
                               struct claim_page *response)
{
    struct claim_writer writer = {context->scratch, response};
    response->cursor = request->cursor;
    for (uint32_t i = 0; i < request->count; i++) {
        if (claim_stands(context->inventory, &request->claims[i])) {
            claim_write(&writer, &request->claims[i]);
        }
    }
    return STATUS_OK;
}
