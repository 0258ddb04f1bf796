/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/sale_watch.h"

#include "shard/base/hash.h"
#include "shard/merchandising/document.h"

static uint32_t promotion_count(const struct merchandising *document)
{
    return document->promotions != NULL ? document->promotions->count : 0;
}

static struct promotion_set sales_open(const struct merchandising *document,
                                       int64_t at_ms)
{
    struct promotion_set open = {0};
    struct visit visit;
    visit_init(&visit, document, &(struct visit_context){0}, at_ms);
    for (uint32_t i = 0; i < promotion_count(document); i++) {
        promotion_set_put(
            &open, i,
            !promotion_set_has(&document->promotions->restricted, i) &&
                schedule_matches(&document->promotions->all[i].targeting.schedule,
                                 &visit));
    }
    return open;
}

static uint64_t name_hash(const struct merchandising *document, uint32_t promotion)
{
    return hash64(slice_from_string(document->promotions->all[promotion].name), 0);
}

static bool was_seen(const struct sale_watch *watch, uint64_t name)
{
    uint32_t at = 0;
    while (at < watch->seen_count && watch->seen[at] != name) {
        at++;
    }
    return at < watch->seen_count;
}

/* The first moment of the earliest public promotion that has come and gone unsampled, or else `now_ms`. */
static int64_t earliest_missed(const struct sale_watch *watch,
                               const struct merchandising *document, int64_t now_ms)
{
    const bool is_new = watch->last.version != document->version;
    int64_t at_ms = now_ms;
    for (uint32_t i = 0; watch->last.at_ms != 0 && i < promotion_count(document); i++) {
        const struct schedule *schedule =
            &document->promotions->all[i].targeting.schedule;
        const int64_t from_ms = schedule->start_ms > document->effective_ms
                                    ? schedule->start_ms
                                    : document->effective_ms;
        if (!promotion_set_has(&document->promotions->restricted, i) && from_ms < at_ms &&
            from_ms < schedule->end_ms && schedule->end_ms <= now_ms &&
            (schedule->start_ms > watch->last.at_ms ||
             (is_new && !was_seen(watch, name_hash(document, i))))) {
            at_ms = from_ms;
        }
    }
    return at_ms;
}

bool sale_watch_due(const struct sale_watch *watch, const struct merchandising *document,
                    int64_t now_ms)
{
    struct promotion_set opened = sales_open(document, now_ms);
    promotion_set_subtract(&opened, &watch->last.open);
    return !promotion_set_empty(&opened) ||
           earliest_missed(watch, document, now_ms) < now_ms;
}

struct sale_pass sale_watch_plan(const struct sale_watch *watch,
                                 const struct merchandising *document, int64_t now_ms)
{
    struct sale_pass pass = {.version = document->version,
                             .at_ms = earliest_missed(watch, document, now_ms)};
    pass.open = sales_open(document, pass.at_ms);
    for (uint32_t i = 0; watch->last.at_ms != 0 &&
                         (i = promotion_set_next(&pass.open, i)) < PROMOTIONS_MAX;
         i++) {
        promotion_set_put(&pass.first, i, !was_seen(watch, name_hash(document, i)));
    }
    return pass;
}

void sale_watch_note(struct sale_watch *watch, const struct merchandising *document,
                     const struct sale_pass *pass)
{
    uint64_t seen[PROMOTIONS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < promotion_count(document); i++) {
        seen[count] = name_hash(document, i);
        count += promotion_set_has(&pass->open, i) || was_seen(watch, seen[count]);
    }
    memcpy(watch->seen, seen, count * sizeof *seen);
    watch->seen_count = count;
    watch->last = *pass;
}
