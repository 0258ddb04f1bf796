/* SPDX-License-Identifier: Apache-2.0 */
#include "server/training/occasions.h"

#include <stdlib.h>

#include "shard/base/memory.h"

enum {
    TIMES_SAMPLED = 4096,
    ACTOR_OCCASIONS_MAX = 12, /* per task */
    HELD_OUT_PARTS = 5,
};

static int time_compare(const void *left, const void *right)
{
    const int64_t *a = left, *b = right;
    return *a < *b ? -1 : *a > *b;
}

/* Earlier occasions would see much less evidence than the shop has now. */
static int64_t median_time(const struct sample *sample)
{
    int64_t times[TIMES_SAMPLED + 1];
    uint64_t step = sample->event_count / TIMES_SAMPLED + 1, next = 0;
    size_t count = 0;
    for (size_t a = 0; a < sample->actor_count; a++) {
        const struct replay_actor *actor = &sample->actors[a];
        for (; next < actor->event_count; next += step) {
            times[count++] = actor->events[next].occurred_ms;
        }
        next -= actor->event_count;
    }
    qsort(times, count, sizeof *times, time_compare);
    return count > 0 ? times[count / 2] : 0;
}

/* Ties are in the order of the actors, which is random. */
static int occasion_compare(const void *left, const void *right)
{
    const struct occasion *a = left, *b = right;
    if (a->at_ms != b->at_ms) {
        return a->at_ms < b->at_ms ? -1 : 1;
    }
    if (a->actor != b->actor) {
        return a->actor < b->actor ? -1 : 1;
    }
    return a->event != b->event ? a->event - b->event : a->task - b->task;
}

static void occasions_add(struct occasions *list, struct occasion occasion)
{
    MEMORY_APPEND(list->items, list->count, list->capacity, occasion);
}

static void occasions_sort(struct occasions *list)
{
    if (list->count > 0) {
        qsort(list->items, list->count, sizeof *list->items, occasion_compare);
    }
}

/* A line of a basket is no next click, and neither is taking the item that was just viewed. */
static bool is_next_click(const struct session_event *events,
                          const struct session_click *clicks, uint32_t at, uint32_t count)
{
    const struct session_event *event = &events[clicks[at].event];
    bool looks =
        event->kind == CUSTOMER_EVENT_VIEW || event->kind == CUSTOMER_EVENT_CLICK;
    return at > 0 &&
           (looks || events[clicks[at - 1].event].sku_hash != event->sku_hash) &&
           (at + 1 == count ||
            events[clicks[at + 1].event].occurred_ms > event->occurred_ms);
}

/* Adds the actor's newest occasions to the list of each task. */
static void actor_occasions(const struct replay_actor *actor, uint32_t number,
                            const struct session_cut *cut, int64_t from_ms,
                            struct occasions lists[static RANKER_TASKS])
{
    const struct session_event *events = actor->events;
    uint32_t counts[RANKER_TASKS] = {0};
    int64_t bought_ms = INT64_MAX;
    for (uint32_t i = actor->event_count; i-- > 0;) {
        bought_ms =
            events[i].kind == CUSTOMER_EVENT_PURCHASE ? events[i].occurred_ms : bought_ms;
    }
    for (uint32_t i = cut->click_count; i-- > 0;) {
        const struct session_part *session = &cut->sessions[cut->clicks[i].session];
        const struct session_click *clicks = &cut->clicks[session->click_first];
        uint32_t at = i - session->click_first;
        int64_t at_ms = events[clicks[at].event].occurred_ms;
        if (at_ms < from_ms || at_ms == events[0].occurred_ms ||
            (at > 0 && events[clicks[at - 1].event].occurred_ms == at_ms)) {
            continue;
        }
        const bool fits[RANKER_TASKS] = {
            [RANKER_SESSION] = is_next_click(events, clicks, at, session->click_count),
            [RANKER_FOR_YOU] = true,
            [RANKER_DISCOVERY] = bought_ms < at_ms};
        for (unsigned task = 0; task < RANKER_TASKS; task++) {
            if (fits[task] && counts[task]++ < ACTOR_OCCASIONS_MAX) {
                occasions_add(&lists[task],
                              (struct occasion){.at_ms = at_ms,
                                                .actor = number,
                                                .event = (uint16_t)clicks[at].event,
                                                .task = (uint8_t)task});
            }
        }
    }
}

/* Keeps the newest `count`. */
static void occasions_trim(struct occasions *list, size_t count)
{
    occasions_sort(list);
    if (list->count > count) {
        memmove(list->items, list->items + list->count - count,
                count * sizeof *list->items);
        list->count = count;
    }
}

struct occasions occasions_choose(const struct sample *sample,
                                  const struct session_rules *rules,
                                  const uint32_t limits[static RANKER_TASKS])
{
    struct occasions lists[RANKER_TASKS] = {0}, all = {0};
    struct session_cut cut = {0};
    int64_t from_ms = median_time(sample);
    for (uint32_t a = 0; a < sample->actor_count; a++) {
        const struct replay_actor *actor = &sample->actors[a];
        session_cut_make(&cut, actor->id, actor->events, actor->event_count, rules);
        actor_occasions(actor, a, &cut, from_ms, lists);
        for (unsigned task = 0; task < RANKER_TASKS; task++) {
            if (lists[task].count > 2 * (size_t)limits[task]) {
                occasions_trim(&lists[task], limits[task]);
            }
        }
    }
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        struct occasions *list = &lists[task];
        occasions_trim(list, limits[task]);
        for (size_t i = 0; i < list->count; i++) {
            list->items[i].held_out = i >= list->count - list->count / HELD_OUT_PARTS;
            occasions_add(&all, list->items[i]);
        }
        all.task_counts[task] = (uint32_t)list->count;
        free(list->items);
    }
    session_cut_close(&cut);
    occasions_sort(&all);
    return all;
}
