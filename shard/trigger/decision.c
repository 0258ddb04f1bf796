/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/trigger/decision.h"

#include <string.h>

#include "shard/base/encode.h"

__extension__ typedef __int128 wide_nanos;

struct decision {
    const struct trigger_subject *subject;
    const struct trigger_rules *rules;
    int64_t now_ms;
    uint32_t room;
    struct arena *arena;
    struct trigger_state change;
    bool changed;
};

static struct hash128 decision_id(struct hash128 customer, enum trigger_kind kind,
                                  const struct trigger_note *note)
{
    const uint64_t words[] = {customer.high,
                              customer.low,
                              kind,
                              note->item,
                              (uint64_t)note->cause_ms,
                              (uint64_t)note->changed_ms};
    uint8_t bytes[sizeof words];
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        store_le64(bytes + 8 * i, words[i]);
    }
    return hash128(slice_of(bytes, sizeof bytes), 0);
}

/* False if the cap holds it back. One from before a withdrawal of consent counts as done. */
static bool decision_fire(struct decision *decision, struct trigger trigger,
                          const struct trigger_note *note)
{
    trigger.id = decision_id(decision->subject->customer, trigger.kind, note);
    if (trigger_state_has(&decision->subject->state, trigger.id)) {
        return true;
    }
    if (decision->change.trigger_count == decision->room) {
        return false;
    }
    trigger.holdout = decision->subject->holdout;
    decision->change.triggers[decision->change.trigger_count++] = trigger;
    return true;
}

static void decision_once(struct decision *decision, struct trigger trigger,
                          const struct trigger_stock *stock)
{
    const struct trigger_note note = candidate_note(&trigger);
    struct slice *ids = arena_alloc(decision->arena, trigger.sku_count * sizeof *ids);
    uint32_t count = 0;
    for (uint32_t i = 0; i < trigger.sku_count; i++) {
        if (!stock[i].known) {
            return;
        }
        if (!stock[i].excluded &&
            (stock[i].in_stock || trigger.kind == TRIGGER_POST_PURCHASE)) {
            ids[count++] = trigger.sku_ids[i];
        }
    }
    trigger.sku_ids = ids;
    trigger.sku_count = count;
    if (trigger.kind == TRIGGER_REPLENISHMENT) {
        trigger.price = stock->price;
    }
    if (!trigger_is_withdrawn(&trigger) && decision_fire(decision, trigger, &note)) {
        decision->change.notes[decision->change.note_count++] = note;
        decision->changed = true;
    }
}

static wide_nanos decision_nanos(const struct customer_money *money)
{
    return (wide_nanos)money->units * 1000000000 + money->nanos;
}

static bool decision_cheaper(const struct customer_money *now,
                             const struct customer_money *before, uint32_t percent)
{
    wide_nanos drop = decision_nanos(before) - decision_nanos(now);
    return percent > 0 && now->currency[0] != '\0' && drop > 0 &&
           drop * 100 >= decision_nanos(before) * percent;
}

static int64_t later_ms(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* What a note has from before a kind was switched on is replaced by what is seen now. Returns
 * whether that changed it. */
static bool decision_baseline(const struct decision *decision,
                              const struct trigger_stock *stock,
                              struct trigger_note *note)
{
    int64_t price_ms = decision->rules->since_ms[TRIGGER_PRICE_DROP];
    int64_t stock_ms = decision->rules->since_ms[TRIGGER_BACK_IN_STOCK];
    int64_t noted_ms = later_ms(note->cause_ms, note->changed_ms);
    if (noted_ms < price_ms) {
        note->price = stock->price;
    }
    if (noted_ms < stock_ms) {
        note->out_of_stock = !stock->in_stock && !stock->held;
    }
    if (noted_ms < later_ms(price_ms, stock_ms)) {
        note->changed_ms = later_ms(decision->now_ms, later_ms(price_ms, stock_ms));
        return true;
    }
    return false;
}

/* Brings the note up to date; returns whether that changed it. */
static bool decision_observe(struct decision *decision, struct trigger trigger,
                             const struct trigger_stock *stock, struct trigger_note *note)
{
    const struct trigger_rules *rules = decision->rules;
    bool repriced = stock->price.currency[0] != '\0' &&
                    strcmp(stock->price.currency, note->price.currency) != 0;
    note->price = repriced ? stock->price : note->price;
    bool cheaper =
        decision_cheaper(&stock->price, &note->price, rules->price_drop_percent);
    bool turned = note->out_of_stock == stock->in_stock && !stock->held;
    bool back = turned && stock->in_stock && rules->back_in_stock;
    trigger.kind = back ? TRIGGER_BACK_IN_STOCK : TRIGGER_PRICE_DROP;
    trigger.price = stock->price;
    trigger.previous_price = cheaper ? note->price : (struct customer_money){0};
    if (back || (cheaper && stock->in_stock)) {
        if (!decision_fire(decision, trigger, note)) {
            return repriced;
        }
        note->price = cheaper ? stock->price : note->price;
    } else if (!turned) {
        return repriced;
    }
    note->out_of_stock = !stock->in_stock;
    /* It tells the ids of one item's triggers apart, whatever the clock does. */
    note->changed_ms =
        decision->now_ms > note->changed_ms ? decision->now_ms : note->changed_ms + 1;
    return true;
}

static struct trigger_note decision_wish_note(const struct trigger_subject *subject,
                                              const struct trigger *candidate)
{
    const struct trigger_note note = candidate_note(candidate);
    const struct trigger_note *old = candidate_note_find(&subject->state, &note);
    return old != NULL && old->cause_ms == note.cause_ms ? *old : note;
}

bool decision_reads_held(const struct trigger_subject *subject,
                         const struct trigger *candidate)
{
    return candidate->kind == TRIGGER_BACK_IN_STOCK &&
           !decision_wish_note(subject, candidate).out_of_stock;
}

static void decision_wish(struct decision *decision, const struct trigger *candidate,
                          const struct trigger_stock *stock)
{
    struct trigger_note note = decision_wish_note(decision->subject, candidate);
    if (stock->known && !stock->excluded && !stock->fulfilled) {
        decision->changed |= decision_baseline(decision, stock, &note);
        decision->changed |= decision_observe(decision, *candidate, stock, &note);
    }
    decision->change.notes[decision->change.note_count++] = note;
}

/* Adds the revisions of the review, and those that take the catalog to find. They follow the new
 * triggers, because they do not count against the cap. */
static void decision_revise(struct decision *decision, const struct trigger_stock *stock)
{
    const struct trigger_subject *subject = decision->subject;
    struct trigger_state *change = &decision->change;
    for (uint32_t i = 0; i < subject->revised.trigger_count; i++) {
        change->triggers[change->trigger_count++] = subject->revised.triggers[i];
        decision->changed = true;
    }
    for (uint32_t c = 0; c < subject->candidates.trigger_count; c++) {
        const struct trigger *wish = &subject->candidates.triggers[c];
        bool fulfilled = wish->kind == TRIGGER_BACK_IN_STOCK && stock->fulfilled;
        for (uint32_t i = 0; fulfilled && i < subject->state.trigger_count; i++) {
            struct trigger stored = subject->state.triggers[i];
            if ((stored.kind == TRIGGER_BACK_IN_STOCK ||
                 stored.kind == TRIGGER_PRICE_DROP) &&
                !trigger_is_withdrawn(&stored) &&
                slice_equal(stored.sku_ids[0], wish->sku_ids[0])) {
                stored.withdrawn = decision->changed = true;
                change->triggers[change->trigger_count++] = stored;
            }
        }
        stock += wish->sku_count;
    }
}

bool decision_make(const struct trigger_subject *subject,
                   const struct trigger_stock *stock, const struct trigger_rules *rules,
                   int64_t now_ms, struct arena *arena, struct trigger_state *out_change)
{
    const struct trigger_state *state = &subject->state;
    uint32_t count = subject->candidates.trigger_count;
    struct decision decision = {
        .subject = subject,
        .rules = rules,
        .now_ms = now_ms,
        .room = subject->waits ? 0 : trigger_room(state, rules->cap, now_ms),
        .arena = arena,
        .change = {.revision = state->revision,
                   .notes = arena_alloc(arena, (count + state->note_count + 1) *
                                                   sizeof(struct trigger_note)),
                   .triggers = arena_alloc(arena, (count + state->trigger_count +
                                                   subject->revised.trigger_count + 1) *
                                                      sizeof(struct trigger))}};
    struct trigger_state *change = &decision.change;
    const struct trigger_stock *next = stock;
    for (uint32_t i = 0; i < count; i++) {
        const struct trigger *candidate = &subject->candidates.triggers[i];
        if (candidate->kind == TRIGGER_BACK_IN_STOCK) {
            decision_wish(&decision, candidate, next);
        } else {
            decision_once(&decision, *candidate, next);
        }
        next += candidate->sku_count;
    }
    for (uint32_t i = 0; i < state->note_count && change->note_count < TRIGGER_NOTES_MAX;
         i++) {
        if (candidate_note_find(change, &state->notes[i]) == NULL) {
            change->notes[change->note_count++] = state->notes[i];
        }
    }
    if (subject->takes_revisions) {
        decision_revise(&decision, stock);
    }
    *out_change = *change;
    return decision.changed;
}
