/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/model/timeline_model.h"

#include "tests/lib/test.h"

void timeline_add(struct timeline *timeline, struct timeline_update update)
{
    EXPECT(timeline->count < TIMELINE_UPDATES_MAX);
    timeline->updates[timeline->count++] = update;
}

int64_t timeline_balance(const struct timeline *timeline)
{
    struct timeline_update latest = {.kind = TIMELINE_VALUE};
    int64_t since_ms = 0;
    int first = 0;
    for (int i = 0; i < timeline->count; i++) {
        const struct timeline_update *update = &timeline->updates[i];
        if (update->kind != TIMELINE_CHANGE && update->time_ms >= latest.time_ms) {
            latest = *update;
            /* An undated value includes the changes that have arrived, and no others. */
            first = update->kind == TIMELINE_VALUE ? 0 : i;
            since_ms = update->kind == TIMELINE_VALUE ? update->time_ms : since_ms;
        }
    }
    int64_t balance = latest.units;
    for (int i = first; i < timeline->count; i++) {
        const struct timeline_update *update = &timeline->updates[i];
        if (update->kind == TIMELINE_CHANGE && update->time_ms >= since_ms) {
            balance += update->units;
        }
    }
    return balance;
}
