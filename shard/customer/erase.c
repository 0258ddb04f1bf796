/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Erasing a customer. After the entry the shard is what
 * it would be had the customer never been there, but for log time, the places of imports,
 * the memory of requests (customer.h says what is in it) and the marker of erased.h.
 *
 * The row stays until the end of the entry, empty, so that the sink learns from
 * customer_derive alone what left, also when the same id does something new at once.
 */
#include <stdlib.h>

#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"

enum {
    ERASED_BYTES_ABOUT = 160, /* three keys in the batch, for dirty_bytes */
};

void customer_erase_stored(struct customer_shard *shard, struct hash128 customer)
{
    struct erased_row *erased = memory_zalloc(sizeof *erased);
    erased->id = customer;
    list_append(&shard->erased, &erased->list);
    census_doubt(&shard->census);
    shard->dirty_bytes += ERASED_BYTES_ABOUT;
}

static bool erased_has(const struct list *list, struct hash128 customer)
{
    for (const struct list *node = list->next; node != list; node = node->next) {
        const struct erased_row *erased = LIST_ENTRY(node, const struct erased_row, list);
        if (erased->id.high == customer.high && erased->id.low == customer.low) {
            return true;
        }
    }
    return false;
}

bool customer_erasure_pending(const struct customer_shard *shard, struct hash128 customer)
{
    return erased_has(&shard->erased, customer) || erased_has(&shard->erasing, customer);
}

void customer_erase_row(struct customer_shard *shard, struct customer_row *row)
{
    struct told_session *told = row->told.sessions;
    struct pooled_row *pooled = row->pooled;
    if (row->stored || customer_has_cold(shard)) {
        customer_erase_stored(shard, row->id);
    }
    outbox_erase(shard->outbox, row->id);
    event_ids_erase(&shard->ids, &row->ids_head);
    shard->profiles -= row->profile != NULL;
    shard->profile_bytes -= row->profile_size;
    shard->events -= row->is_copy ? 0 : row->event_count;
    shard->events_erased += row->is_copy ? 0 : row->event_count;
    customer_run_clear(shard, row);

    row->told.sessions = NULL;
    row->pooled = NULL;

    /* Blocks that a batch on its way holds are deleted by the batch behind it. */
    customer_row_clear(row);
    list_remove(&row->dirty);
    list_init(&row->blocks);
    row->profile = NULL;
    row->profile_size = 0;
    row->profile_dirty = false;
    row->stored = row->has_events = false;
    row->profile_withdrawn = 0;
    row->etag = 0;
    row->told.sessions = told;
    row->pooled = pooled;
    persona_refresh_row(shard, row);
}

void customer_erase_history(struct customer_shard *shard, struct hash128 actor,
                            struct customer_erasure *erased)
{
    struct customer_row *row = customer_find(shard, actor);
    shard->withdrawal_index = shard->index;
    if (shard->feature_level >= FEATURE_LEVEL_3 && customer_has_cold(shard)) {
        eviction_fence(shard);
        eviction_mark(shard, actor, NULL);
    }
    if (row != NULL) {
        erased->events += row->event_count;
        erased->sessions += row->told.count;
        erased->profile |= row->profile != NULL;
        customer_erase_row(shard, row);
        customer_touch(shard, row);
    } else if (customer_has_cold(shard)) {
        customer_erase_stored(shard, actor);
    }
}

void customer_erase_actor(struct customer_shard *shard, struct hash128 actor,
                          struct customer_erasure *erased)
{
    if (shard->feature_level >= FEATURE_LEVEL_3) {
        erased_mark(shard, actor);
    }
    customer_erase_history(shard, actor, erased);
}
