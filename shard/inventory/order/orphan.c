/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/orphan.h"

#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

static bool orphan_state_open(enum hold_state state)
{
    return state == HOLD_STATE_TENTATIVE || state == HOLD_STATE_HELD ||
           state == HOLD_STATE_COMMITTED;
}

static uint64_t part_fingerprint(const struct part_row *part)
{
    uint64_t hash = hash_mix(hash_mix(part->version) ^ part->state) ^ part->fulfilled;
    for (uint32_t i = 0; i < part->line_count; i++) {
        hash = hash_mix(hash_mix(hash) ^ (uint64_t)part->lines[i].quantity);
    }
    return hash;
}

/* --- Scanning ------------------------------------------------------------------------------ */

/* Each fills in the claim of one row. False: the row is none. A hold has one for each share. */
typedef bool claim_view(const struct map_node *node, struct arena *arena,
                        struct inventory_claim *out);

/* An undecided part asks its hold's shard within seconds, and so ends by itself. */
static bool claim_of_part(const struct map_node *node, struct arena *arena,
                          struct inventory_claim *out)
{
    const struct part_row *part = CONTAINER_OF(node, const struct part_row, node);
    struct inventory_claim_line *lines =
        arena_alloc(arena, (part->line_count + 1) * sizeof *lines);
    *out = (struct inventory_claim){.kind = CLAIM_UNITS,
                                    .hold_id = part->id,
                                    .key = part->sku->node.hash,
                                    .fingerprint = part_fingerprint(part),
                                    .state = part->state,
                                    .name = part->sku->node.id,
                                    .reference = part->reference,
                                    .lines = lines};
    for (uint32_t i = 0; i < part->line_count && !part->fulfilled; i++) {
        const struct part_line *line = &part->lines[i];
        if (line->quantity > 0) {
            lines[out->line_count++] = (struct inventory_claim_line){
                .place = line->place,
                .location_id = line->level->location->node.id,
                .quantity = line->quantity};
        }
    }
    return part->state != HOLD_STATE_TENTATIVE;
}

/* Its lines are the units that it holds for an edit. */
static bool claim_of_step(const struct map_node *node, struct arena *arena,
                          struct inventory_claim *out)
{
    const struct order_step *step = CONTAINER_OF(node, const struct order_step, node);
    struct inventory_claim_line *lines =
        arena_alloc(arena, (step->item_count + 1) * sizeof *lines);
    *out = (struct inventory_claim){.kind = CLAIM_STEP,
                                    .hold_id = step->hold_id,
                                    .key = step->key,
                                    .step = step->id,
                                    .reference = step->reference,
                                    .lines = lines};
    struct redemption_claim pinned;
    if (redemption_claim_of(step->prices, &pinned)) {
        out->name = pinned.use.promotion;
    }
    for (uint32_t i = 0; i < step->item_count && !order_id_given(step->donor); i++) {
        const struct inventory_order_item *item = &step->items[i];
        out->name = item->sku_id;
        if (item->action == ORDER_ADD) {
            lines[out->line_count++] = (struct inventory_claim_line){
                .location_id = item->location_id, .quantity = item->quantity};
        }
    }
    return true;
}

static bool claim_of_redemption(const struct map_node *node, struct arena *arena,
                                struct inventory_claim *out)
{
    const struct redemption_row *row =
        CONTAINER_OF(node, const struct redemption_row, node);
    struct price_reader reader;
    struct price_item item;
    (void)arena;
    prices_open(&reader, row->view.prices);
    *out = (struct inventory_claim){.kind = CLAIM_PROMOTION,
                                    .hold_id = row->view.id.hold_id,
                                    .key = row->view.id.key,
                                    .fingerprint = row->version,
                                    .state = row->view.state,
                                    .name = prices_next_of(&reader, PRICE_USE, &item)
                                                ? item.promotion
                                                : slice_of(NULL, 0),
                                    .reference = row->view.reference};
    return orphan_state_open(row->view.state);
}

/* Whether all shares have the hold as it is here, and so must have its open units. */
static bool hold_expects_parts(const struct hold_row *hold)
{
    return hold != NULL && hold->home != NULL &&
           (hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_COMMITTED) &&
           !hold_busy(hold) && hold_home_settled(hold) && !hold->home->fulfilling &&
           !hold->home->own_fulfilled;
}

/* False: the share has no open units. */
static bool claim_of_share(const struct hold_row *hold, const struct hold_share *share,
                           struct arena *arena, struct inventory_claim *out)
{
    struct inventory_claim_line *lines =
        arena_alloc(arena, hold->line_count * sizeof *lines);
    *out = (struct inventory_claim){.kind = CLAIM_LINES,
                                    .hold_id = hold->id,
                                    .key = share->sku_hash,
                                    .fingerprint = hold->home->version,
                                    .state = hold->state,
                                    .hold_state = hold->state,
                                    .reference = hold->reference,
                                    .lines = lines};
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        if (!line->remote || line->sku->node.hash != share->sku_hash) {
            continue;
        }
        out->name = line->sku->node.id;
        out->fingerprint =
            hash_mix(hash_mix(out->fingerprint) ^ (uint64_t)line->granted) ^
            (uint64_t)hold_line_open(line);
        if (line->location.size > 0 && hold_line_open(line) > 0) {
            lines[out->line_count++] =
                (struct inventory_claim_line){.place = line->origin,
                                              .location_id = line->location,
                                              .quantity = hold_line_open(line)};
        }
    }
    return out->line_count > 0 && share->report != HOLD_REPORT_FULFILLED;
}

/* Returns how many claims it has visited. */
static uint32_t claims_of_row(const struct map_node *node, claim_view *view,
                              struct arena *arena, claim_visit *visit, void *context)
{
    const struct hold_row *hold =
        view == NULL ? CONTAINER_OF(node, const struct hold_row, node) : NULL;
    uint32_t count = view != NULL               ? 1
                     : hold_expects_parts(hold) ? hold->home->share_count
                                                : 0;
    uint32_t found = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct inventory_claim claim;
        if (view != NULL ? view(node, arena, &claim)
                         : claim_of_share(hold, &hold->home->shares[i], arena, &claim)) {
            visit(context, &claim);
            found++;
        }
        arena_reset(arena);
    }
    return found;
}

void claims_scan(const struct inventory *inventory, struct claim_cursor *cursor,
                 claim_visit *visit, void *context)
{
    const struct {
        const struct map *rows;
        claim_view *view;
    } tables[] = {
        [CLAIM_UNITS] = {&inventory->parts, claim_of_part},
        [CLAIM_STEP] = {&inventory->prepared, claim_of_step},
        [CLAIM_PROMOTION] = {&inventory->redemptions.rows, claim_of_redemption},
        [CLAIM_LINES] = {&inventory->holds, NULL},
    };
    struct arena arena;
    uint32_t found = 0;
    arena_init(&arena, NULL, 0, 0);
    for (uint32_t looked = 0; looked < CLAIMS_LOOK_MAX && found < CLAIMS_PAGE &&
                              cursor->kind >= CLAIM_UNITS && cursor->kind <= CLAIM_LAST;
         looked++) {
        uint64_t first = cursor->rank;
        for (const struct map_node *node =
                 map_chain(tables[cursor->kind].rows, first, &cursor->rank);
             node != NULL; node = node->next) {
            if (map_rank(node->hash) >= first) {
                found += claims_of_row(node, tables[cursor->kind].view, &arena, visit,
                                       context);
            }
        }
        if (cursor->rank == 0) {
            cursor->kind++;
        }
    }
    arena_close(&arena);
}

static bool claim_lines_stand(const struct hold_row *hold,
                              const struct inventory_claim *claim)
{
    const struct hold_share *share =
        hold_expects_parts(hold) ? hold_home_share(hold, claim->key) : NULL;
    struct inventory_claim now;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    bool stands = share != NULL && claim_of_share(hold, share, &arena, &now) &&
                  now.fingerprint == claim->fingerprint;
    arena_close(&arena);
    return stands;
}

bool claim_stands(const struct inventory *inventory, const struct inventory_claim *claim)
{
    if (claim->kind == CLAIM_LINES) {
        return claim_lines_stand(state_hold_find(inventory, claim->hold_id), claim);
    }
    if (claim->kind == CLAIM_UNITS) {
        const struct part_row *part =
            state_part_find(inventory, claim->hold_id, claim->key);
        return part != NULL && part->state != HOLD_STATE_TENTATIVE &&
               part_fingerprint(part) == claim->fingerprint;
    }
    if (claim->kind == CLAIM_PROMOTION) {
        const struct redemption_row *row =
            redemption_find(inventory, claim->key, claim->hold_id);
        return row != NULL && orphan_state_open(row->view.state) &&
               row->version == claim->fingerprint;
    }
    return claim->kind == CLAIM_STEP &&
           order_peer_find(inventory, claim->step, claim->key) != NULL;
}

/* --- Judging ------------------------------------------------------------------------------- */

/* The units of a claim's line that a committed hold accounts for. */
static int64_t orphan_line_open(struct hold_row *hold,
                                const struct inventory_claim_line *line)
{
    const struct hold_line_row *row =
        hold_line_find(hold, line->place, line->location_id);
    return row != NULL ? hold_line_open(row) : 0;
}

/* Whether the hold, which may be NULL, accounts for all of the claim or may yet. */
static bool orphan_accounted(struct hold_row *hold, const struct inventory_claim *claim)
{
    if (hold == NULL || claim->kind == CLAIM_STEP) {
        return hold != NULL && hold->step != NULL && hold->step->id == claim->step;
    }
    if (hold_busy(hold) || !hold_home_settled(hold)) {
        return true;
    }
    if (!orphan_state_open(hold->state) || hold_home_share(hold, claim->key) == NULL) {
        return false;
    }
    /* Only between two committed sides are units counted line by line. */
    if (hold->state != HOLD_STATE_COMMITTED || claim->state != HOLD_STATE_COMMITTED ||
        hold->home->own_fulfilled) {
        return true;
    }
    for (uint32_t i = 0; i < claim->line_count; i++) {
        if (claim->lines[i].quantity > orphan_line_open(hold, &claim->lines[i])) {
            return false;
        }
    }
    return true;
}

/* Cuts the lines of a part to what the hold does not account for. */
static void orphan_cut(struct hold_row *hold, const struct inventory_hold *view,
                       struct arena *arena, struct inventory_claim *claim)
{
    struct inventory_claim_line *lines =
        arena_alloc(arena, (claim->line_count + 1) * sizeof *lines);
    bool counts = hold != NULL && hold->state == HOLD_STATE_COMMITTED &&
                  hold_home_share(hold, claim->key) != NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < claim->line_count; i++) {
        struct inventory_claim_line line = claim->lines[i];
        line.quantity -= counts ? orphan_line_open(hold, &line) : 0;
        /* A line keeps its place, except the later pieces of a split one. */
        for (uint32_t k = line.place; k < view->line_count; k++) {
            if (slice_equal(view->lines[k].sku_id, claim->name) &&
                slice_equal(view->lines[k].location_id, line.location_id)) {
                int64_t shipped = inventory_line_shipped(&view->lines[k]);
                line.shipped = shipped < line.quantity ? shipped : line.quantity;
                break;
            }
        }
        if (line.quantity > 0) {
            lines[count++] = line;
        }
    }
    claim->lines = lines;
    claim->line_count = count;
}

/* Visits the claim with the units that the part, which may be NULL, does not reserve. */
static void claim_lines_judge(const struct part_row *part,
                              const struct inventory_claim *claim, claim_visit *visit,
                              void *context)
{
    struct inventory_claim lost = *claim;
    struct inventory_claim_line *lines =
        memory_alloc((claim->line_count + 1) * sizeof *lines);
    lost.lines = lines;
    lost.line_count = 0;
    for (uint32_t i = 0; i < claim->line_count; i++) {
        struct inventory_claim_line line = claim->lines[i];
        for (uint32_t k = 0; part != NULL && k < part->line_count; k++) {
            const struct part_line *own = &part->lines[k];
            if (own->place == line.place && own->level != NULL &&
                slice_equal(own->level->location->node.id, line.location_id)) {
                line.quantity -= own->quantity;
            }
        }
        if (line.quantity > 0) {
            lines[lost.line_count++] = line;
        }
    }
    if (lost.line_count > 0) {
        visit(context, &lost);
    }
    free(lines);
}

enum status claim_judge(const struct inventory *inventory,
                        const struct inventory_claim *claim, claim_visit *visit,
                        void *context)
{
    if (!state_owns(inventory, claim_judge_hash(claim))) {
        return STATUS_EPOCH_CHANGED;
    }
    if (claim->kind == CLAIM_LINES) {
        claim_lines_judge(state_part_find(inventory, claim->hold_id, claim->key), claim,
                          visit, context);
        return STATUS_OK;
    }
    struct hold_row *hold = state_hold_find(inventory, claim->hold_id);
    if (orphan_accounted(hold, claim)) {
        return STATUS_OK;
    }
    struct inventory_claim orphan = *claim;
    struct inventory_hold view = {.line_count = 0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = order_read(inventory, claim->hold_id, &arena, &view, NULL);
    if (status == STATUS_OK || status == STATUS_NOT_FOUND) {
        orphan.hold_state = view.state;
        if (claim->kind == CLAIM_UNITS) {
            orphan_cut(hold, &view, &arena, &orphan);
        }
        visit(context, &orphan);
        status = STATUS_OK;
    }
    arena_close(&arena);
    return status;
}

/* --- Releasing ----------------------------------------------------------------------------- */

static void orphan_end_units(struct inventory *inventory, struct part_row *part,
                             uint32_t line, int64_t units, enum stock_reason reason)
{
    int64_t open = part->lines[line].quantity;
    struct hold_moved moved = part_line_moved(part, line, units < open ? units : open);
    moved.left = open - moved.quantity;
    hold_move(inventory, &moved, reason);
    part->lines[line].quantity = moved.left;
}

static void orphan_release_committed(struct inventory *inventory, struct part_row *part,
                                     const struct inventory_orphan_release *command)
{
    for (uint32_t i = 0; i < part->line_count; i++) {
        struct part_line *own = &part->lines[i];
        own->quantity = part->fulfilled ? 0 : own->quantity;
        for (uint32_t k = 0; k < command->claim.line_count; k++) {
            const struct inventory_claim_line *line = &command->claim.lines[k];
            int64_t shipped = command->shipped ? line->quantity : line->shipped;
            if (line->place == own->place &&
                slice_equal(line->location_id, own->level->location->node.id)) {
                orphan_end_units(inventory, part, i, line->quantity - shipped,
                                 STOCK_REASON_CANCEL);
                orphan_end_units(inventory, part, i, shipped, STOCK_REASON_FULFIL);
            }
        }
    }
    state_changed(&inventory->dirty_parts, &part->dirty);
    hold_part_end_if_empty(inventory, part);
}

static void orphan_release_units(struct inventory *inventory,
                                 const struct inventory_orphan_release *command,
                                 struct inventory_hold_message *end, struct arena *arena,
                                 struct inventory_outcome *out)
{
    const struct inventory_claim *claim = &command->claim;
    struct part_row *part = state_part_find(inventory, claim->hold_id, claim->key);
    bool sold = command->shipped;
    for (uint32_t i = 0; i < claim->line_count; i++) {
        sold = sold || claim->lines[i].shipped > 0;
    }
    if (part->state == HOLD_STATE_HELD && !sold) {
        hold_part_take(inventory, INVENTORY_HOLD_STATE, end, arena, out);
        return;
    }
    if (part->state == HOLD_STATE_HELD) {
        hold_part_commit(inventory, part, end);
        part = state_part_find(inventory, claim->hold_id, claim->key);
    }
    if (part != NULL) {
        orphan_release_committed(inventory, part, command);
    }
}

/* Each kind ends as it would on the word of its hold's shard. */
void orphan_release(struct inventory *inventory,
                    const struct inventory_orphan_release *command, struct arena *arena,
                    struct inventory_outcome *out)
{
    const struct inventory_claim *claim = &command->claim;
    struct inventory_hold_message end = {.hold_id = claim->hold_id,
                                         .sku_hash = claim->key,
                                         .version = UINT64_MAX,
                                         .state = HOLD_STATE_RELEASED,
                                         .request_ms = inventory->log_ms,
                                         .step = claim->step,
                                         .phase = ORDER_PHASE_ABORT};
    if (claim->kind == CLAIM_LINES) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_OTHER);
    } else if (!state_owns(inventory, claim->key)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_NONE);
    } else if (!claim_stands(inventory, claim)) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_HOLD_ID);
    } else if (claim->kind == CLAIM_UNITS) {
        orphan_release_units(inventory, command, &end, arena, out);
    } else if (claim->kind == CLAIM_STEP) {
        order_peer_take(inventory, &end, arena, out);
    } else {
        const struct redemption_row *row =
            redemption_find(inventory, claim->key, claim->hold_id);
        if (command->shipped || claim->hold_state == HOLD_STATE_FULFILLED) {
            end.state = HOLD_STATE_FULFILLED;
            end.prices = row->view.prices;
        } else if (row->view.state == HOLD_STATE_COMMITTED) {
            end.state = HOLD_STATE_CANCELLED;
        }
        redemption_take(inventory, INVENTORY_HOLD_STATE, &end);
    }
}
