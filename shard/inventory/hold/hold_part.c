/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What stands here for a line of a hold whose home is another shard: a part for each SKU.
 * It does what the home's log has decided and never ends by itself; past its expiry, or
 * undecided for long, it asks the home (hold_outbox.c).
 *
 *     PREPARE -> TENTATIVE -> HELD -> COMMITTED [fulfilled] -> gone
 *                    +----------+---------+--------------------> gone
 *
 * Only PREPARE makes a part. One that is gone leaves a tombstone in the memory of request
 * ids, under a name made of hold and SKU: so it goes when the floor passes it, and PREPARE
 * is refused at or below the floor. A hold that has expired may be PREPAREd again under a
 * higher version; the tombstone of such a part says up to which version it is over.
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/line_order.h"
#include "shard/inventory/state/rows.h"

enum {
    PART_VOTE_YES = 1, /* the code of OK */
    PART_LINE_BYTES_ABOUT = 32,
};

static const uint64_t PART_TOMBSTONE = 0x746f6d6273746f6eu; /* its fingerprint */

/* Of those from this place of the heap down, the ones that are past their expiry. */
static wide part_overdue(const struct inventory *inventory, const struct level_row *level,
                         size_t place)
{
    const struct heap *parts = level->sku->parts;
    const struct part_row *part;
    wide units = 0;
    if (place > parts->count) {
        return 0;
    }
    part = CONTAINER_OF(parts->nodes[place - 1], const struct part_row, of_sku);
    if (part->expire_ms > inventory->log_ms) {
        return 0; /* and so are all below */
    }
    for (uint32_t i = 0; i < part->line_count; i++) {
        units += part->lines[i].level == level ? part->lines[i].quantity : 0;
    }
    return units + part_overdue(inventory, level, 2 * place) +
           part_overdue(inventory, level, 2 * place + 1);
}

wide hold_part_undecided(const struct inventory *inventory, const struct level_row *level)
{
    wide units = level->tentative;
    return level->sku->parts != NULL ? units + part_overdue(inventory, level, 1) : units;
}

static void part_dirty(struct inventory *inventory, struct part_row *part)
{
    list_remove(&part->dirty); /* it may be deferred */
    state_changed(&inventory->dirty_parts, &part->dirty);
}

static void part_move(struct inventory *inventory, struct part_row *part,
                      enum stock_reason reason)
{
    for (uint32_t i = 0; i < part->line_count; i++) {
        const struct hold_moved moved =
            part_line_moved(part, i, part_line_taken(part, i));
        hold_move(inventory, &moved,
                  part->lines[i].back > 0 &&
                          part->lines[i].back == part->lines[i].quantity
                      ? STOCK_REASON_RELEASE
                      : reason);
    }
}

/* Before a TENTATIVE one becomes anything else. */
static void part_decided(struct inventory *inventory, struct part_row *part)
{
    if (part->state != HOLD_STATE_TENTATIVE) {
        return;
    }
    inventory->parts_undecided--;
    part->window = (struct kit_window){0};
    for (uint32_t i = 0; i < part->line_count; i++) {
        part->lines[i].level->tentative -= part_line_taken(part, i);
    }
}

/* --- Taking the place of other parts -------------------------------------------------------- */

/* One that this part replaces, if it is here. */
static struct part_row *part_replaced(const struct inventory *inventory,
                                      const struct part_row *part, uint32_t i)
{
    struct inventory_hold_id id = {part->id.anchor, part->replaced->unique[i]};
    return state_part_find(inventory, id, part->sku->node.hash);
}

/* Units at the level of those that the part replaces, but for the first lines of one. */
static wide part_still_lent(const struct inventory *inventory,
                            const struct part_row *borrower,
                            const struct part_row *ending, uint32_t line)
{
    const struct level_row *level = ending->lines[line].level;
    wide units = 0;
    for (uint32_t i = 0; i < borrower->replaced->count; i++) {
        const struct part_row *part = part_replaced(inventory, borrower, i);
        for (uint32_t k = part == ending ? line + 1 : 0;
             part != NULL && part->state != HOLD_STATE_COMMITTED && k < part->line_count;
             k++) {
            units += part->lines[k].level == level ? part->lines[k].quantity : 0;
        }
    }
    return units;
}

/* The units of a line have just gone back to the shelf: what was borrowed of them, and is
 * lent by nobody else, becomes the borrower's. */
static void part_inherit_line(struct inventory *inventory, struct part_row *borrower,
                              const struct part_row *ending, uint32_t line)
{
    struct level_row *level = ending->lines[line].level;
    int64_t *borrowed = borrower->replaced->borrowed;
    wide take = -part_still_lent(inventory, borrower, ending, line);
    for (uint32_t i = 0; i < borrower->line_count; i++) {
        take += borrower->lines[i].level == level ? borrowed[i] : 0;
    }
    if (take > ending->lines[line].quantity) {
        take = ending->lines[line].quantity;
    }
    for (uint32_t i = 0; take > 0 && i < borrower->line_count; i++) {
        int64_t taken = borrowed[i] < take ? borrowed[i] : (int64_t)take;
        if (borrower->lines[i].level != level) {
            continue;
        }
        const struct hold_moved moved = part_line_moved(borrower, i, taken);
        hold_move(inventory, &moved, STOCK_REASON_HOLD);
        level->tentative += borrower->state == HOLD_STATE_TENTATIVE ? taken : 0;
        borrowed[i] -= taken;
        take -= taken;
    }
}

/* The part is gone, and its units are back: nobody may borrow them any more, nor it. */
static void part_unlend(struct inventory *inventory, struct part_row *part)
{
    struct part_row *borrower = part->borrower;
    for (uint32_t i = 0; borrower != NULL && i < part->line_count; i++) {
        part_inherit_line(inventory, borrower, part, i);
    }
    if (borrower != NULL) {
        part_dirty(inventory, borrower);
    }
    for (uint32_t i = 0; part->replaced != NULL && i < part->replaced->count; i++) {
        struct part_row *other = part_replaced(inventory, part, i);
        if (other != NULL && other->borrower == part) {
            other->borrower = NULL;
        }
    }
}

void hold_part_link(struct inventory *inventory, struct part_row *part)
{
    for (uint32_t i = 0; part->replaced != NULL && i < part->replaced->count; i++) {
        struct part_row *other = part_replaced(inventory, part, i);
        if (other != NULL && other->state != HOLD_STATE_COMMITTED) {
            other->borrower = part;
        }
    }
}

static void part_bury(struct inventory *inventory, struct part_row *part)
{
    const struct inventory_identity identity = {
        .anchor = part->sku->node.hash,
        .request_id = requests_tombstone_id(part->id, part->sku->node.hash),
        .fingerprint = PART_TOMBSTONE,
        .request_ms = part->request_ms,
        .attempt = part->attempt,
    };
    uint8_t version[sizeof part->version];
    store_be64(version, part->version);
    part_decided(inventory, part);
    part_unlend(inventory, part);
    flush_delete_part(inventory, part);
    if (!MUTANT(hold_no_tombstone)) {
        requests_remember(inventory, &identity,
                          slice_of(version, part->again ? sizeof version : 0));
    }
    state_part_forget(inventory, part);
}

/* Its home has decided for it: it takes what it had borrowed, and those go. */
static void part_settle(struct inventory *inventory, struct part_row *part)
{
    struct hold_replaced *replaced = part->replaced;
    part_decided(inventory, part);
    participant_transition(part, HOLD_STATE_HELD);
    for (uint32_t i = 0; replaced != NULL && i < replaced->count; i++) {
        struct part_row *other = part_replaced(inventory, part, i);
        if (other != NULL && other->borrower == part) {
            part_move(inventory, other, STOCK_REASON_RELEASE);
            part_bury(inventory, other);
        }
    }
    free(replaced);
    part->replaced = NULL;
}

/* Decided against: the home would not have changed what it was to replace otherwise. */
void hold_part_refuse_borrower(struct inventory *inventory, struct part_row *part)
{
    struct part_row *borrower = part->borrower;
    if (borrower != NULL) {
        part_move(inventory, borrower, STOCK_REASON_RELEASE);
        part_bury(inventory, borrower);
    }
}

static bool part_buried(const struct inventory *inventory,
                        const struct inventory_hold_message *message)
{
    const struct request_record *record = requests_find(
        inventory, requests_tombstone_id(message->hold_id, message->sku_hash));
    uint64_t over = HOLD_VERSION_FIRST;
    if (record != NULL && record->result_size == sizeof over) {
        over = load_be64(record->result);
    }
    return record != NULL && message->version <= over;
}

/* --- PREPARE ------------------------------------------------------------------------------- */

/* OK without a part: there is nothing of it here. */
static void part_vote(struct inventory *inventory,
                      const struct inventory_hold_message *message,
                      const struct inventory_outcome *outcome, enum hold_report report)
{
    struct inventory_hold_message vote = {
        .hold_id = message->hold_id,
        .sku_hash = message->sku_hash,
        .version = message->version > HOLD_VERSION_FIRST ? message->version : 0,
        .code = result_code(outcome->status),
        .field = outcome->field,
        .line = outcome->line,
        .report = report,
        .shortages = outcome->shortages,
        .untracked = message->untracked,
        .shortage_count = outcome->shortage_count,
    };
    const struct part_row *part =
        message->allow_preorder
            ? state_part_find(inventory, message->hold_id, message->sku_hash)
            : NULL;
    if (part != NULL) {
        vote.ready_ms = part->window.ready_ms;
        vote.lapse_ms = part->window.lapse_ms;
    }
    hold_mail_put(inventory, INVENTORY_HOLD_VOTE, message->hold_id.anchor, &vote);
}

static struct inventory_hold_create
part_as_create(const struct inventory_hold_message *message, struct arena *arena)
{
    struct inventory_hold_line *lines =
        arena_zalloc(arena, (message->line_count + 1) * sizeof *lines);
    ASSERT(lines != NULL);
    for (uint32_t i = 0; i < message->line_count; i++) {
        lines[i].sku_id = message->sku_id;
        lines[i].location_id = message->lines[i].location_id;
        lines[i].quantity = message->lines[i].quantity;
        lines[i].kit_role = message->kit ? KIT_ROLE_KIT : KIT_ROLE_NONE;
    }
    return (struct inventory_hold_create){
        .lines = lines,
        .line_count = message->line_count,
        .mode = message->best_effort ? HOLD_MODE_BEST_EFFORT : HOLD_MODE_ALL_OR_NOTHING,
        .channel = message->channel,
        .near = message->near,
        .preferred = message->preferred,
        .allow_backorder = message->allow_backorder,
        .allow_preorder = message->allow_preorder,
        .allow_split = message->allow_split,
        .expiries = message->expiries,
        .expire_by_ms = message->expire_by_ms};
}

/* The part that is to be replaced, if it is here and may be. */
static struct part_row *part_lender(const struct inventory *inventory,
                                    const struct inventory_hold_message *message,
                                    uint32_t i)
{
    struct inventory_hold_id id = {message->hold_id.anchor, message->replaces[i]};
    struct part_row *part = state_part_find(inventory, id, message->sku_hash);
    return part != NULL && part->state != HOLD_STATE_COMMITTED ? part : NULL;
}

/* Only what is HELD is replaced, so the home has decided for it, whatever was heard here. */
static void part_settle_lenders(struct inventory *inventory,
                                const struct inventory_hold_message *message)
{
    for (uint32_t i = 0; i < message->replace_count; i++) {
        struct part_row *lender = part_lender(inventory, message, i);
        if (lender != NULL && lender->state == HOLD_STATE_TENTATIVE) {
            part_settle(inventory, lender);
            state_part_due(lender);
            hold_ask_plan(inventory, lender);
            part_dirty(inventory, lender);
        }
    }
}

/* A hold has one that would take its place at a time, and the newest is the only one that
 * may not be decided yet. False: this is not it. */
static bool part_newest(struct inventory *inventory,
                        const struct inventory_hold_message *message)
{
    for (uint32_t i = 0; i < message->replace_count; i++) {
        struct part_row *lender = part_lender(inventory, message, i);
        if (lender == NULL || lender->borrower == NULL) {
            continue;
        }
        if (lender->borrower->replaced->sequence >= message->sequence) {
            return false;
        }
        hold_part_refuse_borrower(inventory, lender);
    }
    return true;
}

static struct hold_placed *part_place(struct inventory *inventory,
                                      const struct inventory_hold_message *message,
                                      struct arena *arena, struct inventory_outcome *out)
{
    const struct inventory_hold_create create = part_as_create(message, arena);
    struct sku_row *sku = state_sku_find(inventory, message->sku_id);
    struct hold_lent *lent = NULL;
    struct hold_placed *placed;
    if (sku != NULL) {
        hold_expire_sku(inventory, sku); /* so that nothing moves while units are lent */
    }
    for (uint32_t i = 0; i < message->replace_count; i++) {
        struct part_row *lender = part_lender(inventory, message, i);
        for (uint32_t k = 0; lender != NULL && k < lender->line_count; k++) {
            const struct hold_moved line =
                part_line_moved(lender, k, lender->lines[k].quantity);
            hold_lend(inventory, &lent, &line, message->allow_backorder, arena);
        }
    }
    placed = hold_place(inventory, &create, arena, out);
    hold_lend_over(lent);
    return placed;
}

static void part_borrow(struct inventory *inventory,
                        const struct inventory_hold_message *message,
                        struct part_row *part)
{
    struct hold_replaced *replaced;
    if (message->replace_count == 0) {
        return;
    }
    replaced = hold_replaced_new(part->line_count);
    replaced->sequence = message->sequence;
    replaced->count = message->replace_count;
    part->replaced = replaced;
    for (uint32_t i = 0; i < replaced->count; i++) {
        struct part_row *lender = part_lender(inventory, message, i);
        replaced->unique[i] = message->replaces[i];
        for (uint32_t k = 0; lender != NULL && k < lender->line_count; k++) {
            struct level_row *level = lender->lines[k].level;
            level->claim = level_clip((wide)level->claim + lender->lines[k].quantity);
            lender->borrower = part;
        }
    }
    for (uint32_t i = 0; i < part->line_count; i++) {
        struct part_line *line = &part->lines[i];
        int64_t lent = line->level->claim;
        replaced->borrowed[i] = lent < line->quantity ? lent : line->quantity;
        line->level->claim -= replaced->borrowed[i];
    }
    for (uint32_t i = 0; i < part->sku->level_count; i++) {
        part->sku->levels[i]->claim = 0;
    }
}

static void part_build(struct inventory *inventory,
                       const struct inventory_hold_message *message,
                       const struct hold_placed *placed)
{
    uint32_t count = 0, placed_count = hold_placed_count(placed);
    struct part_row *part;
    for (uint32_t i = 0; i < placed_count; i++) {
        count += placed[i].granted > 0;
    }
    part = state_part_alloc(count, message->reference, message->channel);
    part->sku = placed[0].sku;
    part->id = message->hold_id;
    participant_transition(part, HOLD_STATE_TENTATIVE);
    part->version = message->version;
    part->again = message->version > HOLD_VERSION_FIRST;
    part->create_ms = inventory->log_ms;
    part->expire_ms = message->expire_ms;
    part->request_id = message->request_id;
    part->request_ms = message->request_ms;
    part->attempt = message->attempt;
    part->allow_backorder = message->allow_backorder && state_level_2(inventory);
    part->window = placed[0].window;
    count = 0;
    for (uint32_t i = 0; i < placed_count; i++) {
        if (placed[i].level != placed[0].level) { /* a vote has one window */
            part->window = (struct kit_window){0};
        }
        if (placed[i].granted > 0) {
            part->lines[count++] =
                (struct part_line){.level = placed[i].level,
                                   .place = message->lines[placed[i].origin].place,
                                   .quantity = placed[i].granted};
        }
    }
    part_borrow(inventory, message, part);
    part_move(inventory, part, STOCK_REASON_HOLD);
    state_part_link(inventory, part);
    hold_ask_plan(inventory, part);
    part_dirty(inventory, part);
}

/* Of one request the highest attempt alone may be here. False: this is not it. */
static bool part_highest(struct inventory *inventory,
                         const struct inventory_hold_message *message)
{
    struct part_row *other =
        state_part_of_request(inventory, message->request_id, message->sku_hash);
    if (other == NULL) {
        return true;
    }
    if (other->id.anchor != message->hold_id.anchor && state_level_4(inventory)) {
        return false; /* another coordinator counts its own attempts, and may have succeeded */
    }
    if (other->state != HOLD_STATE_TENTATIVE || other->attempt >= message->attempt) {
        return false;
    }
    part_move(inventory, other, STOCK_REASON_RELEASE);
    part_bury(inventory, other);
    return true;
}

/* Is there a part already? What an earlier late commit has left goes: its home has decided
 * against it before it asked again. */
static bool part_stands(struct inventory *inventory,
                        const struct inventory_hold_message *message,
                        struct inventory_outcome *outcome)
{
    struct part_row *part =
        state_part_find(inventory, message->hold_id, message->sku_hash);
    if (part != NULL && part->version < message->version) {
        if (part->state == HOLD_STATE_TENTATIVE) {
            part_move(inventory, part, STOCK_REASON_EXPIRE);
            part_bury(inventory, part);
            return false;
        }
        outcome_refuse(outcome, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_QUANTITY);
    }
    return part != NULL;
}

/* The lines of a refusal are those of the whole request. */
static void part_rename_lines(const struct inventory_hold_message *message,
                              struct inventory_outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->shortage_count; i++) {
        outcome->shortages[i].line = message->lines[outcome->shortages[i].line].place;
    }
    outcome->line = message->lines[outcome->line].place;
}

/* Leaves a tombstone where there was no part, so that a PREPARE that comes again makes none. */
static void part_fence(struct inventory *inventory,
                       const struct inventory_hold_message *message)
{
    const struct inventory_identity identity = {
        .anchor = message->sku_hash,
        .request_id = requests_tombstone_id(message->hold_id, message->sku_hash),
        .fingerprint = PART_TOMBSTONE,
        .request_ms = message->request_ms,
        .attempt = message->attempt,
    };
    requests_remember(inventory, &identity, slice_of(NULL, 0));
}

/* BEST_EFFORT, and there is nothing: a vote for that, which is final. */
static enum hold_report part_decline(struct inventory *inventory,
                                     const struct inventory_hold_message *message,
                                     struct inventory_outcome *outcome)
{
    bool contended = outcome->status == STATUS_STOCK_CONTENDED;
    if (outcome->status == STATUS_INSUFFICIENT_STOCK && !message->best_effort &&
        message->version == HOLD_VERSION_FIRST) {
        refusals_count_part(inventory, message, outcome);
    }
    if (!message->best_effort ||
        (outcome->status != STATUS_INSUFFICIENT_STOCK && !contended)) {
        part_rename_lines(message, outcome);
        return HOLD_REPORT_NONE;
    }
    part_fence(inventory, message);
    *outcome = (struct inventory_outcome){.status = STATUS_OK};
    return contended ? HOLD_REPORT_SHORT : HOLD_REPORT_NONE;
}

static void part_prepare(struct inventory *inventory,
                         const struct inventory_hold_message *message,
                         struct arena *arena, struct inventory_outcome *out)
{
    struct inventory_outcome outcome = {.status = STATUS_OK};
    enum hold_report report = HOLD_REPORT_NONE;
    struct inventory_hold_message vote = *message;
    struct hold_placed *placed;
    if (state_hash(inventory, message->sku_id) != message->sku_hash) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_SKU_ID);
        return;
    }
    if (part_stands(inventory, message, &outcome)) {
        part_vote(inventory, message, &outcome, report); /* said before; may be lost */
        return;
    }
    if (part_buried(inventory, message)) {
        /* The reason is forgotten; another attempt finds it again. */
        if (message->staged) {
            outcome_refuse(&outcome, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_QUANTITY);
        }
        /* Perhaps there was nothing; else the home knows. */
        if (message->best_effort || message->staged) {
            part_vote(inventory, message, &outcome, report);
        }
        return;
    }
    part_settle_lenders(inventory, message);
    if (message->request_ms <= inventory->floor_ms) {
        outcome_refuse(&outcome, STATUS_REQUEST_ID_EXPIRED, INVENTORY_FIELD_REQUEST_ID);
    } else if (message->staged && message->state == HOLD_STATE_EXPIRED) {
        outcome_refuse(&outcome, STATUS_HOLD_EXPIRED, INVENTORY_FIELD_TTL);
    } else if (line_order_refuses_prepare(inventory, message, &outcome)) {
        part_rename_lines(message, &outcome);
    } else if (!part_highest(inventory, message) || !part_newest(inventory, message)) {
        outcome_refuse(&outcome, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_QUANTITY);
    } else {
        placed = part_place(inventory, message, arena, &outcome);
        if (placed != NULL && placed[0].sku->untracked) {
            vote.untracked = true;
        } else if (placed != NULL) {
            part_build(inventory, message, placed);
        } else {
            report = part_decline(inventory, message, &outcome);
        }
    }
    /* At or below the floor, a PREPARE is refused for good without a tombstone. */
    if (message->staged && outcome.status != STATUS_OK &&
        message->request_ms > inventory->floor_ms && !MUTANT(staged_refusal_unfenced)) {
        part_fence(inventory, message);
    }
    part_vote(inventory, &vote, &outcome, report);
}

/* --- STATE --------------------------------------------------------------------------------- */

/* The home says what is left of each line, if it sold less than was held. */
static void part_sell(const struct inventory *inventory, struct part_row *part,
                      const struct inventory_hold_message *message)
{
    for (uint32_t i = 0; i < part->line_count; i++) {
        struct part_line *line = &part->lines[i];
        for (uint32_t k = 0; k < message->line_count; k++) {
            int64_t sold = message->lines[k].quantity;
            /* The pieces of a split line differ in their locations. */
            if (message->lines[k].place == line->place && sold < line->quantity &&
                (!state_level_2(inventory) || message->lines[k].location_id.size == 0 ||
                 slice_equal(message->lines[k].location_id,
                             line->level->location->node.id))) {
                line->back = line->quantity - (sold > 0 ? sold : 0);
            }
        }
    }
}

static void part_commit(struct inventory *inventory, struct part_row *part,
                        const struct inventory_hold_message *message)
{
    if (part->state == HOLD_STATE_COMMITTED) {
        return;
    }
    if (part->state == HOLD_STATE_TENTATIVE) {
        part_settle(inventory, part);
    }
    hold_part_refuse_borrower(inventory, part);
    participant_transition(part, HOLD_STATE_COMMITTED);
    state_part_due(part);
    part_sell(inventory, part, message);
    part_move(inventory, part, STOCK_REASON_COMMIT);
    for (uint32_t i = 0; i < part->line_count; i++) {
        part->lines[i].quantity -= part->lines[i].back;
        part->lines[i].back = 0;
    }
}

void hold_part_end_if_empty(struct inventory *inventory, struct part_row *part)
{
    for (uint32_t i = 0; i < part->line_count; i++) {
        if (part->lines[i].quantity > 0) {
            return;
        }
    }
    part_bury(inventory, part);
}

void hold_part_commit(struct inventory *inventory, struct part_row *part,
                      const struct inventory_hold_message *message)
{
    part_commit(inventory, part, message);
    hold_ask_plan(inventory, part);
    part_dirty(inventory, part);
    hold_part_end_if_empty(inventory, part);
}

void hold_part_append(struct inventory *inventory,
                      const struct inventory_hold_message *message, enum hold_state state,
                      const struct part_line *line)
{
    struct part_row *part =
        state_part_find(inventory, message->hold_id, message->sku_hash);
    if (part != NULL &&
        part->state == HOLD_STATE_TENTATIVE) { /* left by a late PREPARE */
        part_move(inventory, part, STOCK_REASON_EXPIRE);
        part_bury(inventory, part);
        part = NULL;
    }
    if (part == NULL) {
        part = state_part_alloc(0, message->reference, message->channel);
        part->sku = line->level->sku;
        part->id = message->hold_id;
        participant_transition(part, state);
        part->version = message->version;
        part->again = message->version > HOLD_VERSION_FIRST;
        part->allow_backorder = message->allow_backorder;
        part->create_ms = inventory->log_ms;
        part->expire_ms = message->expire_ms;
        part->request_id =
            (struct hash128){message->hold_id.unique, message->step}; /* nobody's */
        part->request_ms = message->request_ms;
        state_part_link(inventory, part);
        hold_ask_plan(inventory, part);
    }
    for (uint32_t i = 0; line->quantity == 0 && i < part->line_count; i++) {
        if (part->lines[i].place == line->place && part->lines[i].level == line->level) {
            return;
        }
    }
    /* A recovery has lost the step that added a line in this place. That line moves to a place
     * which no hold has, where it is found as an orphan. */
    for (uint32_t i = 0; state_level_3(inventory) && i < part->line_count; i++) {
        if (part->lines[i].place == line->place && line->quantity > 0) {
            part->lines[i].place = INVENTORY_HOLD_LINES_MAX + i;
        }
    }
    state_part_grow(inventory, part, line);
    part_dirty(inventory, part);
}

/* Lines of one level are summed. */
static bool part_may_fulfil(struct part_row *part, struct inventory_outcome *out)
{
    for (uint32_t i = 0; i < part->line_count; i++) {
        struct level_row *level = part->lines[i].level;
        level->claim = level_clip((wide)level->claim + part->lines[i].quantity);
    }
    for (uint32_t i = 0; i < part->line_count; i++) {
        struct level_row *level = part->lines[i].level;
        if (level->claim > level->buckets[STOCK_BUCKET_ON_HAND] &&
            out->shortage_count < INVENTORY_SHORTAGES_MAX) {
            out->shortages[out->shortage_count++] = (struct inventory_shortage){
                .line = part->lines[i].place,
                .requested = level->claim,
                .available = level->buckets[STOCK_BUCKET_ON_HAND]};
        }
        level->claim = 0;
    }
    return out->shortage_count == 0;
}

/* FULFILLED or SHORT is decided here, once a version, and repeated when it is asked again. */
static void part_fulfil(struct inventory *inventory, struct part_row *part,
                        struct inventory_outcome *shortages)
{
    if (!part->fulfilled && part_may_fulfil(part, shortages)) {
        part_move(inventory, part, STOCK_REASON_FULFIL);
        part->fulfilled = true;
    }
    part->report = part->fulfilled ? HOLD_REPORT_FULFILLED : HOLD_REPORT_SHORT;
}

/* The hold has ended; what of it has not left goes back. */
static void part_end(struct inventory *inventory, struct part_row *part,
                     const struct inventory_hold_message *message, enum hold_state state)
{
    if (state == HOLD_STATE_FULFILLED || state == HOLD_STATE_CANCELLED) {
        part_commit(inventory, part, message);
        if (!part->fulfilled) {
            part_move(inventory, part,
                      state == HOLD_STATE_FULFILLED ? STOCK_REASON_FULFIL
                                                    : STOCK_REASON_CANCEL);
        }
    } else if (part->state != HOLD_STATE_COMMITTED) {
        part_move(inventory, part,
                  state == HOLD_STATE_EXPIRED ? STOCK_REASON_EXPIRE
                                              : STOCK_REASON_RELEASE);
    } else {
        return; /* nothing that a home decides leads from COMMITTED to there */
    }
    part_bury(inventory, part);
}

static void part_ack(struct inventory *inventory,
                     const struct inventory_hold_message *message, uint64_t version,
                     enum hold_report report, const struct inventory_outcome *shortages)
{
    struct inventory_hold_message ack = {
        .hold_id = message->hold_id,
        .sku_hash = message->sku_hash,
        .version = version,
        .report = report,
        .shortages = shortages->shortages,
        .shortage_count = shortages->shortage_count,
    };
    if (message->state == HOLD_STATE_COMMITTED && !message->fulfil &&
        state_level_3(inventory) &&
        (inventory->heritage.restored ||
         state_part_find(inventory, message->hold_id, message->sku_hash) == NULL)) {
        ack.code = result_code(STATUS_NOT_FOUND);
    }
    hold_mail_put(inventory, INVENTORY_HOLD_ACK, message->hold_id.anchor, &ack);
}

/* The message has a higher version than the part. */
static void part_become(struct inventory *inventory, struct part_row *part,
                        const struct inventory_hold_message *message)
{
    struct inventory_outcome shortages = {.status = STATUS_OK};
    part->version = message->version;
    part->expire_ms = message->expire_ms;
    part->report = HOLD_REPORT_NONE;
    part_dirty(inventory, part);
    if (message->state == HOLD_STATE_HELD) {
        if (part->state == HOLD_STATE_TENTATIVE) {
            part_settle(inventory, part);
        }
        state_part_due(part);
        hold_ask_plan(inventory, part);
    } else if (MUTANT(hold_log_times) && message->state == HOLD_STATE_COMMITTED &&
               part->state == HOLD_STATE_HELD && part->expire_ms <= inventory->log_ms) {
        part_end(inventory, part, message, HOLD_STATE_EXPIRED);
        part_ack(inventory, message, message->version, HOLD_REPORT_NONE, &shortages);
        return;
    } else if (message->state == HOLD_STATE_COMMITTED && !message->fulfil &&
               state_level_2(inventory)) {
        hold_part_commit(inventory, part, message);
        part = NULL; /* it may have ended */
    } else if (message->state == HOLD_STATE_COMMITTED) {
        part_commit(inventory, part, message);
        hold_ask_plan(inventory, part);
        if (message->fulfil) {
            part_fulfil(inventory, part, &shortages);
        }
    } else {
        if (part->state == HOLD_STATE_TENTATIVE && message->state != HOLD_STATE_ABORTED &&
            !MUTANT(replacement_unsettled)) {
            part_settle(inventory,
                        part); /* it was HELD, though that word was overtaken */
        }
        part_end(inventory, part, message, message->state);
        part_ack(inventory, message, message->version, HOLD_REPORT_NONE, &shortages);
        return;
    }
    part_ack(inventory, message, message->version,
             part != NULL ? (enum hold_report)part->report : HOLD_REPORT_NONE,
             &shortages);
}

static void part_state(struct inventory *inventory,
                       const struct inventory_hold_message *message)
{
    struct part_row *part =
        state_part_find(inventory, message->hold_id, message->sku_hash);
    struct inventory_outcome shortages = {.status = STATUS_OK};
    if (part == NULL) { /* buried, or never made: there is nothing to change */
        part_ack(inventory, message, message->version, HOLD_REPORT_NONE, &shortages);
        return;
    }
    if (part->unreported != 0 && message->reported >= part->unreported) {
        part->unreported = 0;
        hold_ask_plan(inventory, part);
        part_dirty(inventory, part);
    }
    if (message->version <= part->version) {
        if (part->report == HOLD_REPORT_SHORT) {
            (void)part_may_fulfil(part, &shortages);
        }
        part_ack(inventory, message, part->version, (enum hold_report)part->report,
                 &shortages);
        return;
    }
    part_become(inventory, part, message);
}

/* Planted: what no part may do. */
void hold_part_mutant(struct inventory *inventory)
{
    struct map_node *node = map_next(&inventory->parts, NULL);
    inventory->apply.request_id = (struct hash128){0, 0};
    while (node != NULL) {
        struct part_row *part = CONTAINER_OF(node, struct part_row, node);
        node = map_next(&inventory->parts, node);
        if (part->state == HOLD_STATE_HELD && part->expire_ms <= inventory->log_ms) {
            part_end(inventory, part, NULL, HOLD_STATE_EXPIRED);
        }
    }
}

void hold_part_take(struct inventory *inventory, enum inventory_command_kind kind,
                    const struct inventory_hold_message *message, struct arena *arena,
                    struct inventory_outcome *out)
{
    if (!state_owns(inventory, message->sku_hash)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_SKU_ID);
    } else if (message->prices.size > 0) {
        redemption_take(inventory, kind, message);
    } else if (kind == INVENTORY_HOLD_PREPARE) {
        part_prepare(inventory, message, arena, out);
    } else {
        part_state(inventory, message);
    }
}
