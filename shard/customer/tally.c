/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/tally.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"

enum {
    KEYS_PER_CLICK = 2, /* at most, in either pass */
};

void tally_close(struct tally *tally)
{
    hash_table_close(&tally->seen);
    free(tally->ages);
    free(tally->repeats);
    *tally = (struct tally){0};
}

void tally_begin(struct tally *tally, const struct session_cut *cut)
{
    hash_table_reset(&tally->seen, sizeof(uint64_t),
                     (size_t)cut->click_count * KEYS_PER_CLICK);
}

/* Records the item within a scope; returns whether it was recorded before. */
static bool tally_seen(struct tally *tally, uint64_t scope, uint64_t sku_hash)
{
    uint32_t before = tally->seen.count;
    hash_table_add(&tally->seen, sizeof(uint64_t),
                   hash_mix(hash_mix(scope) ^ sku_hash) | 1);
    return tally->seen.count == before;
}

/* A reload is no move, and the first two items of a session cannot be revisits. */
static void habits_of_views(struct tally *tally, const struct session_cut *cut,
                            uint32_t index, const struct session_event *events,
                            struct customer_habits *habits)
{
    const struct session_part *part = &cut->sessions[index];
    uint64_t previous = 0;
    uint32_t visits = 0;
    for (uint32_t i = 0; i < part->click_count; i++) {
        const struct session_event *event =
            &events[cut->clicks[part->click_first + i].event];
        bool view =
            event->kind == CUSTOMER_EVENT_VIEW || event->kind == CUSTOMER_EVENT_CLICK;
        if (!view || (visits > 0 && event->sku_hash == previous)) {
            continue;
        }
        previous = event->sku_hash;
        if (tally_seen(tally, 2 * (uint64_t)index + 1, event->sku_hash)) {
            habits->revisits++;
        }
        if (++visits > 2) {
            habits->moves++;
        }
    }
}

/* Returns whether the session has a purchase. Those of the first cannot be repeats. */
static bool habits_of_purchases(struct tally *tally, const struct session_cut *cut,
                                uint32_t index, const struct session_event *events,
                                struct customer_habits *habits)
{
    const struct session_part *part = &cut->sessions[index];
    bool any = false;
    for (uint32_t i = 0; i < part->click_count; i++) {
        const struct session_event *event =
            &events[cut->clicks[part->click_first + i].event];
        if (event->kind != CUSTOMER_EVENT_PURCHASE ||
            tally_seen(tally, 2 * (uint64_t)index + 2, event->sku_hash)) {
            continue;
        }
        any = true;
        habits->purchases++;
        if (tally_seen(tally, 0, event->sku_hash)) {
            habits->repeats++;
        }
    }
    return any;
}

struct customer_habits tally_habits(struct tally *tally, const struct session_cut *cut,
                                    const struct session_event *events)
{
    struct customer_habits habits = {0};
    bool bought = false;
    tally_begin(tally, cut);
    for (uint32_t i = 0; i < cut->session_count; i++) {
        habits_of_views(tally, cut, i, events, &habits);
        if (habits_of_purchases(tally, cut, i, events, &habits) && !bought) {
            habits.purchases = 0;
            bought = true;
        }
    }
    return habits;
}

/* The session's items are ordered by their newest click, so one backward pass meets them in
 * order. */
static void session_ages(const struct session_cut *cut, uint32_t index,
                         const struct session_event *events,
                         const struct customer_session *session, uint16_t *out_ages)
{
    const struct session_part *part = &cut->sessions[index];
    int64_t moment_ms = part->end_ms;
    uint16_t age = 0;
    uint32_t found = 0;
    for (uint32_t i = part->click_count; i-- > 0 && found < session->item_count;) {
        const struct session_event *event =
            &events[cut->clicks[part->click_first + i].event];
        if (event->occurred_ms != moment_ms) {
            moment_ms = event->occurred_ms;
            age++;
        }
        if (event->sku_hash == session->items[found]) {
            out_ages[found++] = age;
        }
    }
}

uint64_t tally_session(struct tally *tally, const struct session_cut *cut, uint32_t index,
                       const struct session_event *events,
                       struct customer_session *session)
{
    uint64_t period = hash_mix((uint64_t)(session->end_ms / SESSION_PERIOD_MS) + 1);
    size_t count = (size_t)session->item_count + session->place_count;
    memory_reserve((void **)&tally->ages, &tally->age_capacity, session->item_count,
                   sizeof *tally->ages);
    memory_reserve((void **)&tally->repeats, &tally->repeat_capacity, count,
                   sizeof *tally->repeats);
    bool *place_repeats = tally->repeats + session->item_count;
    session_ages(cut, index, events, session, tally->ages);
    for (uint32_t i = 0; i < session->item_count; i++) {
        tally->repeats[i] = tally_seen(tally, period, session->items[i]);
    }
    for (uint32_t i = 0; i < session->place_count; i++) {
        const struct session_here *here = &session->places[i];
        place_repeats[i] = tally_seen(tally, period ^ here->place, here->sku_hash);
    }
    session->ages = tally->ages;
    session->repeats = tally->repeats;
    session->place_repeats = place_repeats;
    return hash64(slice_of(tally->ages, session->item_count * sizeof *tally->ages),
                  hash64(slice_of(tally->repeats, count * sizeof *tally->repeats), 0));
}
