/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The home of a hold over several shards: only its log decides. The record is the hold's
 * row with a share for each SKU that lies elsewhere.
 *
 *     TENTATIVE -- every share votes --> HELD      (then as any hold, hold_change.c)
 *         +------- one refuses, or it is not decided in time --> ABORTED
 *
 * Each change of the state is a version, and the outbox tells the whole state until every
 * share has acknowledged the newest one. The record goes only then. FULFIL is a round
 * (hold_round.c). Requests that wait for any of it are remembered with the end.
 *
 * A staged record (staging.h) has no deadline; its proposer votes "no" when the time is up.
 * At its TTL it is EXPIRED, and ABORTED after all if a share then refuses.
 *
 * A late commit (hold_retake.c) makes a settled EXPIRED record TENTATIVE once more, under the
 * next version: votes of that version lead to COMMITTED, and else it is EXPIRED as before.
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    HOME_WAITERS_MAX = 8,
    /* A line that asks about a hold without record is told this: above any version. */
    HOME_MESSAGE_SHORTAGES_MAX = INVENTORY_SHORTAGES_MAX,
};

struct hold_home *hold_home_new(uint32_t share_count)
{
    struct hold_home *home =
        memory_zalloc(sizeof *home + share_count * sizeof home->shares[0]);
    home->share_count = share_count;
    return home;
}

void hold_home_free(struct hold_home *home)
{
    if (home != NULL) {
        staging_end(home);
        free(home->waiters);
        free(home->shortages);
        free(home->replaced);
        free(home->lapsed);
        free(home->windows);
        free((void *)(uintptr_t)home->preferred.data);
        free(home);
    }
}

struct hold_share *hold_home_share(const struct hold_row *hold, uint64_t sku_hash)
{
    for (uint32_t i = 0; hold->home != NULL && i < hold->home->share_count; i++) {
        if (hold->home->shares[i].sku_hash == sku_hash) {
            return &hold->home->shares[i];
        }
    }
    return NULL;
}

struct hold_waiter hold_home_asker(const struct inventory *inventory,
                                   enum inventory_command_kind kind)
{
    const struct inventory_identity *identity = inventory->apply.identity;
    struct hold_waiter waiter = {.kind = kind};
    if (identity != NULL) {
        waiter.request_id = identity->request_id;
        waiter.fingerprint = identity->fingerprint;
        waiter.request_ms = identity->request_ms;
        waiter.attempt = identity->attempt;
    }
    return waiter;
}

static void home_waiter_add(struct hold_home *home, const struct hold_waiter *waiter)
{
    struct hold_waiter *waiters =
        memory_alloc((home->waiter_count + 1) * sizeof *waiters);
    if (home->waiter_count > 0) {
        memcpy(waiters, home->waiters, home->waiter_count * sizeof *waiters);
    }
    waiters[home->waiter_count++] = *waiter;
    free(home->waiters);
    home->waiters = waiters;
}

enum status hold_home_wait(struct inventory *inventory, struct hold_row *hold,
                           enum inventory_command_kind kind)
{
    struct hold_waiter waiter = hold_home_asker(inventory, kind);
    if (hold->home->waiter_count == HOME_WAITERS_MAX) {
        return STATUS_OVERLOADED;
    }
    home_waiter_add(hold->home, &waiter);
    return STATUS_OK;
}

/* --- Beginning --------------------------------------------------------------------------- */

static uint32_t home_count_shares(const struct hold_row *hold,
                                  const struct inventory *inventory, uint64_t *hashes,
                                  uint32_t *first_lines)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        uint64_t hash;
        uint32_t at = 0;
        if (!hold->lines[i].remote) {
            continue;
        }
        hash = state_hash(inventory, hold->lines[i].sku->node.id);
        hold->lines[i].sku->node.hash = hash;
        while (at < count && hashes[at] != hash) {
            at++;
        }
        if (at == count) {
            hashes[count] = hash;
            first_lines[count++] = i;
        }
    }
    return count;
}

void hold_home_begin(struct inventory *inventory, struct hold_row *hold,
                     const struct inventory_hold_create *command)
{
    size_t most = (size_t)hold->line_count + prices_count(hold->prices);
    uint64_t *hashes = memory_alloc(most * sizeof *hashes);
    uint32_t *first_lines = memory_alloc(most * sizeof *first_lines);
    uint32_t count = home_count_shares(hold, inventory, hashes, first_lines);
    const uint32_t may_bypass =
        command->mode == HOLD_MODE_BEST_EFFORT && state_level_4(inventory) ? count : 0;
    count += hold_price_shares(inventory, hold, hashes + count, first_lines + count);
    struct hold_home *home = hold_home_new(count);
    wide due_ms = (wide)inventory->log_ms + command->prepare_ms;
    home->hold = hold;
    home->best_effort = command->mode == HOLD_MODE_BEST_EFFORT;
    home->near = command->near;
    if (command->preferred.size > 0) {
        home->preferred =
            slice_of(memory_copy(command->preferred.data, command->preferred.size),
                     command->preferred.size);
    }
    home->version = HOLD_VERSION_FIRST;
    home->ask = hold_home_asker(inventory, INVENTORY_HOLD_CREATE);
    home->due_ms = due_ms < hold->expire_ms ? (int64_t)due_ms : hold->expire_ms;
    hold->due_ms = home->due_ms;
    for (uint32_t i = 0; i < count; i++) {
        home->shares[i].sku_hash = hashes[i];
        home->shares[i].first_line = first_lines[i];
    }
    for (uint32_t i = 0; i < may_bypass; i++) {
        uint32_t line = hold->lines[first_lines[i]].origin;
        if (line < command->unavailable.size && command->unavailable.data[line] != 0) {
            home->shares[i].report = HOLD_REPORT_BYPASSED;
        }
    }
    hold->home = home;
    staging_begin(inventory, hold, command);
    home_waiter_add(home, &home->ask);
    hold_outbox_put(inventory, hold);
    free(hashes);
    free(first_lines);
}

bool hold_share_granted(const struct hold_row *hold, const struct hold_share *share)
{
    for (uint32_t i = share->first_line; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        if (line->remote && line->sku->node.hash == share->sku_hash &&
            line->granted > 0) {
            return true;
        }
    }
    return false;
}

/* --- Versions ---------------------------------------------------------------------------- */

bool hold_home_acked(const struct hold_row *hold)
{
    for (uint32_t i = 0; hold->home != NULL && i < hold->home->share_count; i++) {
        if (hold->home->shares[i].acked < hold->home->version) {
            return false;
        }
    }
    return true;
}

bool hold_home_settled(const struct hold_row *hold)
{
    return hold->step == NULL && hold->state != HOLD_STATE_TENTATIVE &&
           hold_home_acked(hold);
}

void hold_home_changed(struct inventory *inventory, struct hold_row *hold)
{
    hold->home->version++;
    if (MUTANT(hold_commit_alone) && hold->state == HOLD_STATE_COMMITTED &&
        !hold->home->fulfilling) {
        for (uint32_t i = 0; i < hold->home->share_count; i++) {
            hold->home->shares[i].acked = hold->home->version;
        }
        hold_outbox_drop(inventory, hold);
        return;
    }
    hold_outbox_put(inventory, hold);
    hold_dirty(inventory, hold);
}

/* --- Telling those who wait ----------------------------------------------------------------- */

void hold_home_remember(struct inventory *inventory, const struct hold_row *hold,
                        const struct hold_waiter *waiter,
                        const struct inventory_outcome *outcome)
{
    struct inventory_identity identity = {
        .anchor = hold->id.anchor,
        .request_id = waiter->request_id,
        .fingerprint = waiter->fingerprint,
        .request_ms = waiter->request_ms,
        .attempt = waiter->attempt,
    };
    const struct request_record *record = requests_find(inventory, identity.request_id);
    struct inventory_command command = {.kind = waiter->kind};
    struct inventory_hold_line *lines = NULL;
    struct buffer result;
    if (record == NULL || record->attempt > waiter->attempt ||
        (MUTANT(refusal_forgotten) && outcome->status != STATUS_OK)) {
        return; /* forgotten since, with its floor above it: it stays unknown */
    }
    if (waiter->kind == INVENTORY_HOLD_CREATE) {
        /* As if a location had been named that is none: what there is is written down. */
        lines = memory_zalloc((hold->line_count + 1) * sizeof *lines);
        for (uint32_t i = 0; i < hold->line_count; i++) {
            lines[i].location_id = slice_of("", 1);
            command.hold_create.line_count += hold->lines[i].origin == i;
        }
        command.hold_create.lines = lines;
    }
    buffer_init(&result);
    result_encode(&result, &command, outcome);
    if (waiter->kind == INVENTORY_HOLD_CREATE && state_level_4(inventory)) {
        buffer_append_slice(
            &result, result_line_order(slice_of(record->result, record->result_size)));
    }
    requests_remember(inventory, &identity, buffer_slice(&result));
    buffer_close(&result);
    free(lines);
}

/* All who wait are told the same; whoever asked for a Cancel is told what it met. */
void hold_home_tell(struct inventory *inventory, struct hold_row *hold,
                    const struct inventory_outcome *outcome)
{
    struct hold_home *home = hold->home;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (uint32_t i = 0; i < home->waiter_count; i++) {
        struct inventory_outcome told = *outcome;
        if (home->waiters[i].kind == INVENTORY_HOLD_CANCEL) {
            told.status = hold->state == HOLD_STATE_CANCELLED
                              ? STATUS_OK
                              : STATUS_HOLD_ALREADY_FULFILLED;
            told.shortage_count = 0;
            told.shortages_omitted = 0;
        }
        if (hold->state != HOLD_STATE_ABORTED) {
            view_hold(hold, &arena, &told.hold);
            told.has_hold = true;
        }
        hold_home_remember(inventory, hold, &home->waiters[i], &told);
    }
    arena_close(&arena);
    free(home->waiters);
    home->waiters = NULL;
    home->waiter_count = 0;
}

/* --- Deciding --------------------------------------------------------------------------------- */

/* Before the hold leaves TENTATIVE. */
static void home_drop_tentative(struct hold_row *hold)
{
    for (uint32_t i = 0; hold->state == HOLD_STATE_TENTATIVE && i < hold->line_count;
         i++) {
        if (!hold->lines[i].remote && hold->lines[i].level != NULL) {
            hold->lines[i].level->tentative -= hold_line_taken(hold, i);
        }
    }
}

static void home_undecided_no_more(struct hold_row *hold)
{
    staging_end(hold->home);
    free((void *)(uintptr_t)hold->home->preferred.data);
    hold->home->preferred = slice_of(NULL, 0);
    free(hold->home->windows);
    hold->home->windows = NULL;
    hold->home->window_count = 0;
    home_drop_tentative(hold);
}

void hold_home_abort(struct inventory *inventory, struct hold_row *hold,
                     const struct inventory_outcome *why)
{
    home_undecided_no_more(hold);
    if (hold_phase(hold) == HOLD_PHASE_RETAKING) {
        hold_retake_undone(inventory, hold);
    } else if (hold_phase(hold) == HOLD_PHASE_STAGED_EXPIRED) { /* the units are free */
        hold_transition(inventory, hold, HOLD_PHASE_ABORTED);
        hold_home_changed(inventory, hold);
    } else {
        hold_turn(inventory, hold, HOLD_PHASE_ABORTED, STOCK_REASON_RELEASE);
        hold_replace_forget(inventory, hold);
    }
    hold_home_tell(inventory, hold, why);
}

void hold_home_overdue(struct inventory *inventory, struct hold_row *hold)
{
    struct inventory_outcome why = {.status = STATUS_QUORUM_LOST};
    if (hold_staged(hold)) {
        home_drop_tentative(hold);
        hold_turn(inventory, hold, HOLD_PHASE_STAGED_EXPIRED, STOCK_REASON_EXPIRE);
        return;
    }
    if (hold->expire_ms <= inventory->log_ms && hold->home->lapsed == NULL) {
        why.status = STATUS_HOLD_EXPIRED;
        why.field = INVENTORY_FIELD_TTL;
    }
    hold_home_abort(inventory, hold, &why);
}

static bool home_due(const struct inventory *inventory, const struct hold_row *hold)
{
    return hold->due.place != 0 && hold->due_ms <= inventory->log_ms;
}

/* Every share has voted for it. */
static void home_hold(struct inventory *inventory, struct hold_row *hold)
{
    struct inventory_outcome outcome = {.status = STATUS_OK, .created = true};
    home_undecided_no_more(hold);
    if (hold->home->lapsed != NULL) {
        outcome = (struct inventory_outcome){.status = STATUS_OK, .retaken = true};
        hold_retake_done(inventory, hold);
        hold_home_tell(inventory, hold, &outcome);
        return;
    }
    hold_transition(inventory, hold, HOLD_PHASE_HELD);
    hold_replace_done(inventory, hold);
    if (hold->due_ms != hold->expire_ms) {
        state_hold_due_set(inventory, hold, hold->expire_ms);
    }
    hold_tell(inventory, hold, HOLD_EVENT_CREATED);
    hold_home_changed(inventory, hold);
    hold_home_tell(inventory, hold, &outcome);
}

/* A share of a staged hold has voted "yes" after the TTL. With the last one, the hold did exist. */
static void home_vote_late(struct inventory *inventory, struct hold_row *hold)
{
    hold_outbox_put(inventory, hold);
    if (!hold_home_voted(hold->home)) {
        return;
    }
    home_undecided_no_more(hold);
    hold_report_late_creation(inventory, hold);
    inventory->holds_expired++;
    hold_home_tell(inventory, hold,
                   &(struct inventory_outcome){.status = STATUS_OK, .created = true});
}

void hold_home_again(struct inventory *inventory, struct hold_row *hold,
                     int64_t prepare_ms)
{
    struct hold_home *home = hold->home;
    int64_t before_ms = home->ask.request_ms;
    home->ask = hold_home_asker(inventory, INVENTORY_HOLD_COMMIT);
    home_waiter_add(home, &home->ask);
    /* So that a tombstone of this time outlives every PREPARE of an earlier one. */
    home->ask.request_ms =
        home->ask.request_ms > before_ms ? home->ask.request_ms : before_ms;
    home->due_ms = level_clip((wide)inventory->log_ms + prepare_ms);
    hold->due_ms = home->due_ms;
    home->version++;
    for (uint32_t i = 0; i < home->share_count; i++) {
        home->shares[i].voted = !hold_share_granted(hold, &home->shares[i]) &&
                                !hold_price_uses(inventory, hold, &home->shares[i]);
    }
    state_hold_due_begin(inventory, hold);
    hold_outbox_put(inventory, hold);
    hold_dirty(inventory, hold);
    if (hold_home_voted(home)) {
        home_hold(inventory, hold);
    }
}

/* BEST_EFFORT, and nobody has anything: for good, or as long as others are undecided. */
static void home_nothing(struct inventory *inventory, struct hold_row *hold)
{
    const struct inventory_hold_create asked = {.channel = hold->channel,
                                                .allow_backorder = hold->allow_backorder,
                                                .allow_preorder = hold->allow_preorder};
    struct inventory_outcome why = {.status = STATUS_INSUFFICIENT_STOCK,
                                    .field = INVENTORY_FIELD_QUANTITY};
    bool contended = false, bypassed = false;
    for (uint32_t i = 0; i < hold->home->share_count; i++) {
        contended = contended || hold->home->shares[i].report == HOLD_REPORT_SHORT;
        bypassed = bypassed || hold->home->shares[i].report == HOLD_REPORT_BYPASSED;
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        for (uint32_t k = 0; !line->remote && k < line->sku->level_count; k++) {
            const struct level_row *level = line->sku->levels[k];
            contended = contended || (hold_part_undecided(inventory, level) > 0 &&
                                      hold_would_fit(inventory, level, &asked, 1));
        }
        if (why.shortage_count < INVENTORY_SHORTAGES_MAX) {
            why.shortages[why.shortage_count++] =
                (struct inventory_shortage){.line = i, .requested = line->quantity};
        } else {
            why.shortages_omitted++;
        }
    }
    if (contended) {
        why = (struct inventory_outcome){.status = STATUS_STOCK_CONTENDED,
                                         .field = INVENTORY_FIELD_QUANTITY};
    } else if (bypassed) {
        why = (struct inventory_outcome){.status = STATUS_QUORUM_LOST};
    }
    hold_home_abort(inventory, hold, &why);
}

static void home_decide(struct inventory *inventory, struct hold_row *hold)
{
    struct inventory_outcome why = {.status = STATUS_OK};
    bool any = false;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        any = any || hold->lines[i].granted > 0;
    }
    if (!kit_windows_open(hold->home->windows, hold->home->window_count, &why)) {
        hold_home_abort(inventory, hold, &why);
    } else if (any) {
        home_hold(inventory, hold);
    } else {
        home_nothing(inventory, hold);
    }
}

void hold_home_refusal(const struct inventory *inventory,
                       const struct inventory_hold_message *message,
                       struct inventory_outcome *out)
{
    *out = (struct inventory_outcome){.status = STATUS_INTERNAL};
    if (message->code <= UINT8_MAX) {
        (void)result_status((uint8_t)message->code, &out->status);
    }
    out->field = message->field <= INVENTORY_FIELD_LAST
                     ? (enum inventory_field)message->field
                     : INVENTORY_FIELD_NONE;
    out->line = message->line;
    if (out->status == STATUS_PROMOTION_EXHAUSTED && state_level_4(inventory)) {
        out->etag = message->sku_hash;
    }
    for (uint32_t i = 0; i < message->shortage_count && i < HOME_MESSAGE_SHORTAGES_MAX;
         i++) {
        out->shortages[out->shortage_count++] = message->shortages[i];
    }
}

static void home_blame_kits(const struct hold_row *hold, struct inventory_outcome *why)
{
    struct inventory_hold view;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    view_hold_row(hold, &arena, &view);
    kit_blame_lines(view.lines, view.line_count, why);
    arena_close(&arena);
}

static void share_note_report(struct hold_share *share,
                              const struct inventory_hold_message *message)
{
    if (share->report != HOLD_REPORT_BYPASSED) {
        share->report = (uint8_t)message->report;
    }
}

static void home_vote(struct inventory *inventory, struct hold_row *hold,
                      struct hold_share *share,
                      const struct inventory_hold_message *message)
{
    struct inventory_outcome why;
    if ((hold->state != HOLD_STATE_TENTATIVE && !hold_staged(hold)) || share->voted ||
        (hold->home->lapsed != NULL && message->version != hold->home->version)) {
        return; /* decided, or said before */
    }
    if (hold_staged(hold)) {
        hold_expire_named(inventory, hold->id);
    } else if (home_due(inventory, hold)) {
        hold_home_overdue(inventory, hold);
        return;
    }
    hold_home_refusal(inventory, message, &why);
    if (why.status != STATUS_OK) {
        if (hold->state == HOLD_STATE_EXPIRED) {
            why = (struct inventory_outcome){.status = STATUS_HOLD_EXPIRED,
                                             .field = INVENTORY_FIELD_TTL};
        } else {
            home_blame_kits(hold, &why);
        }
        hold_home_abort(inventory, hold, &why);
        return;
    }
    if (message->striped && state_level_3(inventory)) {
        hold_price_allow_stripes(inventory, hold, share->sku_hash);
    }
    share->voted = true;
    share_note_report(share, message);
    kit_windows_hear(hold, message);
    hold_home_place(inventory, hold, share, message);
    backorder_hear(inventory, hold, message);
    hold_dirty(inventory, hold);
    if (hold->state == HOLD_STATE_EXPIRED) {
        home_vote_late(inventory, hold);
    } else if (hold_home_voted(hold->home) && hold_replace_stands(inventory, hold)) {
        home_decide(inventory, hold);
    }
}

/* --- Acknowledgements ------------------------------------------------------------------------------ */

/* No share has anything to say any more: an ended hold goes the way of all, an aborted
 * one at once. */
void hold_home_settle(struct inventory *inventory, struct hold_row *hold)
{
    if (hold->home != NULL) { /* else it had a step with participants */
        hold_outbox_drop(inventory, hold);
    }
    if (hold->state == HOLD_STATE_ABORTED) {
        flush_delete_hold(inventory, hold);
        state_hold_forget(inventory, hold);
    } else if (hold->end_ms != 0 && hold->end_sequence == 0) {
        hold->end_sequence = ++inventory->end_sequence;
        retention_hold_ended(inventory, hold);
        hold_dirty(inventory, hold);
    }
}

/* The share has only the lines that it lists. A recovery has lost the others, so their units
 * are missing, like those that vanish in a count. */
static void home_note_lost_lines(struct hold_row *hold,
                                 const struct inventory_hold_message *message)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        bool lost = line->remote && line->sku->node.hash == message->sku_hash &&
                    line->location.size > 0 && hold_line_open(line) > 0;
        for (uint32_t k = 0; lost && k < message->line_count; k++) {
            lost = message->lines[k].place != line->origin ||
                   !slice_equal(message->lines[k].location_id, line->location);
        }
        if (lost) {
            line->stock.missing = hold_line_open(line);
            line->backordered = 0;
        }
    }
}

static void home_ack(struct inventory *inventory, struct hold_row *hold,
                     struct hold_share *share,
                     const struct inventory_hold_message *message)
{
    struct hold_home *home = hold->home;
    /* A recovery has lost versions that the share has seen. It would ignore this one for ever. */
    if (state_level_3(inventory) && message->version > home->version &&
        message->version != UINT64_MAX && share->acked < home->version &&
        hold->state != HOLD_STATE_TENTATIVE) {
        home->version = message->version;
        hold_home_changed(inventory, hold);
        return;
    }
    if (message->version <= share->acked || message->version > home->version) {
        return;
    }
    share->acked = message->version;
    hold_details_hear(inventory, hold, message);
    if (message->code != 0 && share->acked == home->version &&
        hold->state == HOLD_STATE_COMMITTED && !home->own_fulfilled &&
        state_level_3(inventory)) {
        home_note_lost_lines(hold, message);
    }
    /* A share that ends reports nothing; what left before a Cancel has to stay known. */
    /* Nor has a share a part that could report, if its units left before a split. */
    if (share->report != HOLD_REPORT_FULFILLED ||
        (hold->state != HOLD_STATE_CANCELLED &&
         (hold->state != HOLD_STATE_COMMITTED || inventory->ancestry.count == 0))) {
        share_note_report(share, message);
    }
    hold_dirty(inventory, hold);
    if (home->fulfilling && share->acked == home->version &&
        message->report == HOLD_REPORT_SHORT) {
        hold_round_note_shortages(home, message);
    }
    if (!hold_home_acked(hold)) {
        return;
    }
    if (hold->step != NULL) { /* it was waiting for this */
        hold_outbox_drop(inventory, hold);
        order_step_send(inventory, hold->step);
    }
    if (home->fulfilling) {
        hold_round_over(inventory, hold);
    }
    if (hold_home_settled(hold)) {
        hold_home_settle(inventory, hold);
    }
}

/* --- Questions ---------------------------------------------------------------------------------- */

/* No record means ABORT; a hold that is asked about before it is decided is aborted. */
static void home_question(struct inventory *inventory, struct hold_row *hold,
                          const struct inventory_hold_message *message)
{
    struct inventory_hold_message answer = {.hold_id = message->hold_id,
                                            .sku_hash = message->sku_hash,
                                            .version = UINT64_MAX,
                                            .reported = message->reported,
                                            .state = HOLD_STATE_ABORTED};
    if (hold != NULL && hold->step != NULL) {
        return; /* the state must not overtake the step; it asks again */
    }
    if (hold != NULL && hold_staged(hold)) {
        return; /* only votes decide it */
    }
    if (hold != NULL && hold->home->lapsed != NULL &&
        message->version < hold->home->version) {
        return; /* left from before: it hears of the decision */
    }
    if (hold != NULL && hold->state == HOLD_STATE_TENTATIVE) {
        hold_home_overdue(inventory, hold);
    } else if (hold != NULL && home_due(inventory, hold)) {
        hold_expire_named(inventory, hold->id);
    }
    if (hold != NULL) {
        answer.version = hold->home->version;
        answer.state = hold->state;
        answer.expire_ms = hold->expire_ms;
        answer.fulfil = hold->home->fulfilling;
    }
    hold_mail_put(inventory, INVENTORY_HOLD_STATE, message->sku_hash, &answer);
}

void hold_home_take(struct inventory *inventory, enum inventory_command_kind kind,
                    const struct inventory_hold_message *message,
                    struct inventory_outcome *out)
{
    struct hold_row *hold = NULL;
    struct hold_share *share = NULL;
    if (!state_owns(inventory, message->hold_id.anchor)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_HOLD_ID);
        return;
    }
    hold = state_hold_find(inventory, message->hold_id);
    share = hold != NULL ? hold_home_share(hold, message->sku_hash) : NULL;
    if (share != NULL && kind != INVENTORY_HOLD_VOTE) {
        backorder_hear(inventory, hold, message);
    }
    if (kind == INVENTORY_HOLD_QUESTION) {
        home_question(inventory, share != NULL ? hold : NULL, message);
    } else if (share == NULL) {
        out->status = STATUS_NOT_FOUND; /* late: the record is gone */
    } else if (kind == INVENTORY_HOLD_VOTE) {
        home_vote(inventory, hold, share, message);
    } else {
        home_ack(inventory, hold, share, message);
    }
}
