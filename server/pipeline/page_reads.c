/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/page_reads.h"

static const struct customer_context *context_copy(const struct customer_context *from,
                                                   struct arena *arena)
{
    struct customer_context copy = *from;
    copy.clicks =
        arena_copy(arena, from->clicks, from->click_count * sizeof *from->clicks);
    copy.dismissed = arena_copy(arena, from->dismissed,
                                from->dismissed_count * sizeof *from->dismissed);
    return copy.clicks != NULL && copy.dismissed != NULL
               ? arena_copy(arena, &copy, sizeof copy)
               : NULL;
}

static bool neighbours_copy(const struct recommend_partial *from, struct arena *arena,
                            struct recommend_partial *out)
{
    const size_t cells = (size_t)from->item_count * from->related;
    *out = *from;
    out->items = arena_copy(arena, from->items, from->item_count * sizeof *from->items);
    out->parts = arena_copy(arena, from->parts, cells * sizeof *from->parts);
    out->evidence = arena_copy(arena, from->evidence, cells * sizeof *from->evidence);
    return out->items != NULL && out->parts != NULL && out->evidence != NULL;
}

void page_reads_keep(struct recommend_page_reads *reads,
                     const struct recommend_flow *flow, bool neighbours,
                     struct arena *arena)
{
    const struct stage_context *context = &flow->context;
    if (reads->context == NULL && context->customer != NULL &&
        context->customer->persona.size == 0 && context->member_count == 0 &&
        !context->owner_asked) {
        reads->context = context_copy(context->customer, arena);
    }
    if (neighbours && reads->neighbours_key == 0 && flow->search.neighbours_key != 0 &&
        coverage_fraction(&flow->coverage) >= 1 &&
        neighbours_copy(&flow->merge.scores->neighbours, arena, &reads->neighbours)) {
        reads->neighbours_key = flow->search.neighbours_key;
    }
}
