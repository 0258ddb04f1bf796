/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/staging.h"

#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

/* With these, a vote changes more than the locations of lines, or the home can still refuse. */
static bool staging_possible(const struct hold_row *hold,
                             const struct inventory_hold_create *command)
{
    return command->mode != HOLD_MODE_BEST_EFFORT && !command->allow_split &&
           !command->allow_backorder && !command->allow_preorder &&
           command->replace_count == 0 && !hold_price_promoted(hold);
}

void staging_begin(struct inventory *inventory, struct hold_row *hold,
                   const struct inventory_hold_create *command)
{
    struct hold_home *home = hold->home;
    if (!command->parallel_commit || !state_level_3(inventory) ||
        !staging_possible(hold, command)) {
        return;
    }
    if (inventory->apply.position.proposed_here || MUTANT(staged_timed_out_in_doubt)) {
        home->staging = memory_zalloc(sizeof *home->staging);
        home->staging->deadline_ms = home->due_ms;
        home->staging->index = inventory->apply.position.index;
        buffer_init(&home->staging->locations);
    }
    hold_transition(inventory, hold, HOLD_PHASE_STAGED);
}

void staging_end(struct hold_home *home)
{
    if (home->staging != NULL) {
        buffer_close(&home->staging->locations);
        free(home->staging);
        home->staging = NULL;
    }
}

WIRE_INLINE void staged_line_wire(struct wire *wire, struct inventory_message_line *line)
{
    wire_u32(wire, &line->place);
    wire_slice(wire, &line->location_id);
}

bool staging_receive(struct hold_row *hold, struct hold_share *share,
                     const struct inventory_hold_message *vote)
{
    struct hold_staging *staging = hold->home->staging;
    /* An untracked SKU says "yes" without keeping anything, so it might say "no" when asked again. */
    bool kept = vote->code == result_code(STATUS_OK) && vote->line_count > 0;
    if (staging == NULL || staging->phase != STAGING_OPEN || !kept ||
        share->received == hold->home->version) {
        return false;
    }
    share->received = (uint32_t)hold->home->version;
    for (uint32_t i = 0; i < vote->line_count; i++) {
        staged_line_wire(WIRE_WRITER(&staging->locations), WIRE_MUTABLE(&vote->lines[i]));
    }
    if (++staging->yes_count == hold->home->share_count ||
        MUTANT(staged_one_vote_enough)) {
        staging->phase = STAGING_ACKNOWLEDGED;
    }
    return staging->phase == STAGING_ACKNOWLEDGED;
}

/* --- Timeouts ------------------------------------------------------------------------------ */

int64_t staging_deadline_ms(const struct hold_home *home)
{
    return home->staging != NULL && home->staging->phase == STAGING_OPEN
               ? home->staging->deadline_ms
               : INT64_MAX;
}

bool staging_time_out(const struct hold_row *hold, const struct hold_share *share,
                      int64_t now_ms, struct inventory_hold_message *out)
{
    struct hold_home *home = hold->home;
    if (home->staging != NULL && staging_deadline_ms(home) <= now_ms) {
        home->staging->phase = STAGING_TIMED_OUT;
        home->sends = 0;
    }
    if (home->staging == NULL || home->staging->phase != STAGING_TIMED_OUT) {
        return false;
    }
    bool expired = hold->expire_ms <= now_ms;
    *out = (struct inventory_hold_message){
        .hold_id = hold->id,
        .sku_hash = share->sku_hash,
        .code = result_code(expired ? STATUS_HOLD_EXPIRED : STATUS_QUORUM_LOST),
        .field = expired ? INVENTORY_FIELD_TTL : INVENTORY_FIELD_NONE};
    return true;
}

/* --- Reads --------------------------------------------------------------------------------- */

bool staging_acknowledged(const struct hold_row *hold)
{
    return hold->home != NULL && hold->home->staging != NULL &&
           hold->home->staging->phase == STAGING_ACKNOWLEDGED;
}

bool staging_in_doubt(const struct hold_row *hold)
{
    return hold_staged(hold) && hold->home->staging == NULL &&
           !MUTANT(staged_doubt_hidden);
}

static bool query_starts_watch(const struct inventory_query *query)
{
    return (query->kind == INVENTORY_QUERY_HOLD_OPEN && query->page_token.size == 0) ||
           (query->kind == INVENTORY_QUERY_HOLD_FEED &&
            query->from.index == INVENTORY_FEED_END);
}

bool staging_blocks(const struct inventory *inventory,
                    const struct inventory_query *query, uint64_t since_index)
{
    if (query->kind == INVENTORY_QUERY_HOLD || query->kind == INVENTORY_QUERY_ORDER) {
        const struct hold_row *hold = state_hold_find(inventory, query->hold_id);
        return hold != NULL && staging_in_doubt(hold);
    }
    bool watch = query_starts_watch(query);
    if (!watch && query->kind != INVENTORY_QUERY_HOLD_LIST) {
        return false;
    }
    for (size_t i = 0; i < inventory->outbox.count; i++) {
        const struct hold_row *hold =
            CONTAINER_OF(inventory->outbox.nodes[i], struct hold_home, outbox)->hold;
        bool unlogged = watch && staging_acknowledged(hold) &&
                        hold->home->staging->index <= since_index;
        if ((unlogged || staging_in_doubt(hold)) &&
            hold_feed_wants(query, hold->id, hold->owner->id)) {
            return true;
        }
    }
    return false;
}

void staging_view(const struct hold_row *hold, struct arena *arena,
                  struct inventory_hold *out)
{
    view_hold(hold, arena, out);
    if (!staging_acknowledged(hold)) {
        return;
    }
    struct inventory_hold_line *lines =
        arena_copy(arena, out->lines, out->line_count * sizeof *lines);
    struct reader reader;
    out->state = hold->state == HOLD_STATE_EXPIRED ? hold->state : HOLD_STATE_HELD;
    out->lines = lines;
    out->line_count = lines != NULL ? out->line_count : 0;
    reader_init(&reader, buffer_slice(&hold->home->staging->locations));
    while (reader_left(&reader) > 0) {
        struct inventory_message_line line;
        staged_line_wire(WIRE_RESUME(&reader, NULL), &line);
        if (line.place < out->line_count) {
            lines[line.place].location_id = arena_slice(arena, line.location_id);
        }
    }
}
