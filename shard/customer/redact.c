/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/redact.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/feature_level.h"
#include "shard/base/sorted.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/history_walk.h"
#include "shard/customer/orders_private.h"
#include "shard/customer/person.h"

enum {
    REDACT_READ_MAX = 200000,
    REDACT_KEPT_MAX = 20000, /* as many as insights use */
};

/* Equal texts of one actor stay equal, and an empty one stays empty. */
static struct slice redact_text(struct slice text, struct hash128 actor,
                                char out[REDACT_TEXT_BYTES])
{
    (void)snprintf(out, REDACT_TEXT_BYTES, CUSTOMER_REDACTED_SKU_PREFIX "%016" PRIx64,
                   hash64(text, actor.low));
    return text.size > 0 ? slice_from_string(out) : text;
}

struct slice redact_sku_id(const struct customer_shard *shard,
                           const struct customer_event *event,
                           char out[REDACT_TEXT_BYTES])
{
    const struct order_row *order =
        shard->feature_level >= FEATURE_LEVEL_4 && customer_event_has_hold(event)
            ? order_find(shard->orders, event->hold_id)
            : NULL;
    return order != NULL && order->detached
               ? redact_text(event->sku_id, event->customer, out)
               : event->sku_id;
}

void redact_store(struct customer_shard *shard, struct hash128 account,
                  const struct customer_event *event)
{
    char id[REDACT_TEXT_BYTES], sku[REDACT_TEXT_BYTES], session[REDACT_TEXT_BYTES];
    const bool of_shop = customer_event_author(event) == CUSTOMER_AUTHOR_SHOP;
    const struct customer_event redacted = {
        .event_id =
            of_shop ? redact_text(event->event_id, event->customer, id) : event->event_id,
        .customer = account,
        .kind = event->kind,
        .sku_hash = event->sku_hash,
        .sku_id = redact_text(event->sku_id, account, sku),
        .quantity = event->quantity,
        .price = event->price,
        .occurred_ms = event->occurred_ms,
        .session_id = redact_text(event->session_id, account, session),
        .detail = of_shop ? slice_of(NULL, 0) : event->detail,
        .hold_id = event->hold_id,
        .line = event->line};
    customer_store_event(shard, &redacted, true);
}

bool redact_was_imported(const struct customer_shard *shard,
                         const struct customer_event *event)
{
    char id[REDACT_TEXT_BYTES];
    if (shard->feature_level < FEATURE_LEVEL_4 || event->profile_id.size == 0 ||
        event->event_id.size == 0) {
        return false;
    }
    const struct customer_row *account =
        customer_find(shard, persona_profile_actor(event->customer, event->profile_id));
    return account != NULL &&
           customer_imported_has(account,
                                 redact_text(event->event_id, event->customer, id));
}

struct redaction {
    struct arena arena;
    uint64_t *actors; /* low halves of the pseudonyms of the sub-profile and its copies */
    size_t actor_count, actor_capacity;
    struct customer_event *events; /* of each actor, newest first */
    size_t count, capacity;
    uint64_t read;
    uint64_t run_end; /* `read` after the actor's events that are in memory */
    int64_t purge_before_ms;
};

static void redaction_add_actor(void *context, struct hash128 actor,
                                enum customer_event_origin origin)
{
    struct redaction *redaction = context;
    (void)origin;
    MEMORY_APPEND(redaction->actors, redaction->actor_count, redaction->actor_capacity,
                  actor.low);
}

/* Stops at evicted events that are past their retention, which only some replicas still have. */
static bool redaction_add_event(void *context, const struct customer_event *event,
                                int64_t recorded_ms)
{
    struct redaction *redaction = context;
    if ((redaction->read >= redaction->run_end &&
         recorded_ms < redaction->purge_before_ms) ||
        redaction->read == REDACT_READ_MAX || redaction->count == REDACT_KEPT_MAX) {
        return false;
    }
    redaction->read++;
    if (customer_event_is_of_order(event->kind)) {
        struct customer_event copy = *event;
        copy.event_id = arena_slice(&redaction->arena, event->event_id);
        copy.sku_id = arena_slice(&redaction->arena, event->sku_id);
        copy.session_id = arena_slice(&redaction->arena, event->session_id);
        copy.detail = arena_slice(&redaction->arena, event->detail);
        MEMORY_APPEND(redaction->events, redaction->count, redaction->capacity, copy);
    }
    return true;
}

static enum status redaction_read(const struct customer_shard *shard,
                                  struct hash128 actor, struct redaction *redaction)
{
    const struct customer_row *row = customer_find(shard, actor);
    struct history_copy history;
    redaction->run_end = redaction->read + (row != NULL ? row->event_count : 0);
    enum status status = history_copy_open(shard, actor, 0, &redaction->arena, &history);
    if (status == STATUS_OK) {
        status = history_copy_walk(&history, redaction_add_event, redaction);
    }
    history_copy_close(&history);
    return status;
}

void redact_profile(struct customer_shard *shard, struct hash128 account,
                    struct hash128 profile)
{
    struct redaction redaction = {.purge_before_ms = shard->trimmed.purge_before_ms};
    enum status *failure = &shard->orders->cold.failure;
    arena_init(&redaction.arena, NULL, 0, 0);
    redaction_add_actor(&redaction, profile, CUSTOMER_ORIGIN_PROFILE);
    person_members(shard, profile, redaction_add_actor, &redaction);
    qsort(redaction.actors, redaction.actor_count, sizeof *redaction.actors, compare_u64);
    for (size_t i = 0; i < redaction.actor_count && *failure == STATUS_OK; i++) {
        *failure = redaction_read(
            shard, (struct hash128){profile.high, redaction.actors[i]}, &redaction);
    }
    for (size_t i = redaction.count; i-- > 0;) {
        redact_store(shard, account, &redaction.events[i]);
    }
    free(redaction.actors);
    free(redaction.events);
    arena_close(&redaction.arena);
}
