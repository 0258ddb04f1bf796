/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/outbox.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/feature_level.h"
#include "shard/base/sorted.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/orders_private.h"
#include "shard/customer/peek.h"
#include "shard/customer/person.h"
#include "shard/storage/store.h"

enum {
    ROW_OVERHEAD_BYTES = 48, /* its key, or two allocations and a bucket */
};

struct outbox_row {
    struct map_node node;
    struct list dirty;
    struct hash128 customer;
    uint8_t *bytes; /* NULL: to be deleted by the next collect */
    size_t size;
};

struct outbox_entry {
    uint64_t position;
    int64_t created_ms;
    struct outbox_row *row; /* NULL: erased */
};

struct outbox {
    struct map rows;
    struct list dirty;
    struct outbox_entry *feed; /* [first, end) by position, and so by time */
    size_t first;
    size_t end;
    size_t capacity;
    uint64_t position; /* the last that was given out since the load */
    uint64_t row_bytes;
    uint64_t dirty_bytes;
};

struct outbox *outbox_new(void)
{
    struct outbox *outbox = memory_zalloc(sizeof *outbox);
    map_init(&outbox->rows);
    list_init(&outbox->dirty);
    return outbox;
}

void outbox_free(struct outbox *outbox)
{
    for (struct map_node *node = map_next(&outbox->rows, NULL), *next; node != NULL;
         node = next) {
        next = map_next(&outbox->rows, node);
        free(CONTAINER_OF(node, struct outbox_row, node)->bytes);
        free(node);
    }
    map_close(&outbox->rows);
    free(outbox->feed);
    free(outbox);
}

/* --- Rows and the feed ----------------------------------------------------------------- */

static bool outbox_row_is(const struct map_node *node, const void *key)
{
    const struct outbox_row *row = (const void *)node;
    return memcmp(&row->customer, key, sizeof row->customer) == 0;
}

static struct outbox_row *outbox_find(const struct outbox *outbox,
                                      struct hash128 customer)
{
    return (void *)map_find(&outbox->rows, customer.low, outbox_row_is, &customer);
}

static struct outbox_row *outbox_find_or_add(struct outbox *outbox,
                                             struct hash128 customer)
{
    struct outbox_row *row = outbox_find(outbox, customer);
    if (row == NULL) {
        row = memory_zalloc(sizeof *row);
        row->customer = customer;
        list_init(&row->dirty);
        map_insert(&outbox->rows, &row->node, customer.low);
    }
    return row;
}

/* `row` may be NULL. Its bytes were checked when they were loaded or applied. */
static struct trigger_state outbox_state(const struct outbox_row *row,
                                         struct arena *arena)
{
    struct trigger_state state = {0};
    enum status status =
        row == NULL
            ? STATUS_OK
            : trigger_state_decode(slice_of(row->bytes, row->size), arena, &state);
    ASSERT(status == STATUS_OK);
    return state;
}

/* `state` may borrow from the row. */
static void outbox_write(struct outbox *outbox, struct outbox_row *row,
                         const struct trigger_state *state)
{
    struct buffer value = {0};
    if (state->note_count > 0 || state->trigger_count > 0) {
        trigger_state_encode(&value, state);
    }
    outbox->row_bytes += value.size - row->size;
    outbox->dirty_bytes += value.size + ROW_OVERHEAD_BYTES;
    free(row->bytes);
    row->bytes = value.size > 0 ? memory_copy(value.data, value.size) : NULL;
    row->size = value.size;
    buffer_close(&value);
    list_remove(&row->dirty);
    list_append(&outbox->dirty, &row->dirty);
}

static void outbox_append(struct outbox *outbox, struct outbox_row *row,
                          const struct trigger *trigger)
{
    if (outbox->first > outbox->end / 2) {
        outbox->end -= outbox->first;
        memmove(outbox->feed, outbox->feed + outbox->first,
                outbox->end * sizeof *outbox->feed);
        outbox->first = 0;
    }
    MEMORY_APPEND(outbox->feed, outbox->end, outbox->capacity,
                  (struct outbox_entry){trigger->position, trigger->created_ms, row});
}

static size_t outbox_seek(const struct outbox *outbox, uint64_t position)
{
    size_t first = outbox->first;
    return first + LOWER_BOUND(i, outbox->end - first,
                               outbox->feed[first + i].position < position);
}

struct slice outbox_row(const struct customer_shard *shard, struct hash128 customer)
{
    const struct outbox_row *row = outbox_find(shard->outbox, customer);
    return row != NULL ? slice_of(row->bytes, row->size) : slice_of(NULL, 0);
}

bool outbox_next(const struct customer_shard *shard, uint64_t *position,
                 struct hash128 *out_customer)
{
    const struct outbox *outbox = shard->outbox;
    for (size_t i = outbox_seek(outbox, *position); i < outbox->end; i++) {
        if (outbox->feed[i].row != NULL) {
            *position = outbox->feed[i].position;
            *out_customer = outbox->feed[i].row->customer;
            return true;
        }
    }
    return false;
}

bool outbox_takes_revisions(const struct customer_shard *shard)
{
    return shard->feature_level >= FEATURE_LEVEL_3;
}

static void merges_add(void *context, struct hash128 holder,
                       const struct persona_link *link)
{
    struct trigger_merges *merges = context;
    (void)holder;
    if (link->account && link->link_ms > merges->last_ms) {
        merges->last_ms = link->link_ms;
    }
    if (link->account && link->account_ms != 0 &&
        (merges->created_ms == 0 || link->account_ms < merges->created_ms)) {
        merges->created_ms = link->account_ms;
    }
}

struct trigger_merges outbox_merges(const struct customer_shard *shard,
                                    struct hash128 customer)
{
    struct trigger_merges merges = {0};
    struct persona persona;
    if (!persona_may_have_accounts(shard, customer)) {
        return merges;
    }
    persona_get(shard, customer, &persona);
    for (uint32_t i = 0; i < persona.link_count; i++) {
        merges_add(&merges, customer, &persona.links[i]);
    }
    persona_other_links(shard, customer, merges_add, &merges);
    return merges;
}

/* --- Apply ----------------------------------------------------------------------------- */

static uint64_t outbox_position(struct outbox *outbox, uint64_t index)
{
    uint64_t least = index << TRIGGER_POSITION_SHIFT;
    outbox->position = outbox->position < least ? least : outbox->position + 1;
    return outbox->position;
}

/* Moves the revisions of stored triggers from `change` into `state`. False if one has no such trigger. */
static bool outbox_revise(struct trigger_state *state, struct trigger_state *change)
{
    uint32_t added = 0;
    for (uint32_t i = 0; i < change->trigger_count; i++) {
        const struct trigger *next = &change->triggers[i];
        uint32_t at = 0;
        if (next->position == 0) {
            change->triggers[added++] = *next;
            continue;
        }
        while (at < state->trigger_count &&
               state->triggers[at].position != next->position) {
            at++;
        }
        if (at == state->trigger_count) {
            return false;
        }
        struct trigger *stored = &state->triggers[at];
        stored->sku_ids = next->sku_ids;
        stored->sku_count = next->sku_count;
        stored->withdrawn |= next->withdrawn;
        if (stored->sku_count == 0) {
            stored->price = stored->previous_price = (struct customer_money){0};
        }
    }
    change->trigger_count = added;
    return true;
}

static enum status outbox_judge(const struct customer_shard *shard,
                                const struct customer_triggers *command,
                                const struct trigger_state *state,
                                const struct trigger_state *change, struct arena *arena)
{
    const struct customer_peek peek = customer_peek(shard, command->customer);
    struct customer_profile profile;
    if (customer_get(shard, command->customer, arena, &profile) != STATUS_OK ||
        !trigger_consented(&profile) || profile.etag != command->etag ||
        peek.version != command->history_end ||
        (peek.linked && shard->feature_level >= FEATURE_LEVEL_3) ||
        state->revision != change->revision) {
        return STATUS_ETAG_MISMATCH;
    }
    for (uint32_t i = 0; i < change->trigger_count; i++) {
        if (trigger_is_withdrawn(&change->triggers[i]) ||
            trigger_state_has(state, change->triggers[i].id)) {
            return STATUS_INVALID;
        }
    }
    return change->trigger_count <= trigger_room(state, command->cap, shard->log_ms)
               ? STATUS_OK
               : STATUS_QUANTITY_LIMIT;
}

enum status outbox_apply(struct customer_shard *shard,
                         const struct customer_triggers *command, struct arena *arena)
{
    struct outbox *outbox = shard->outbox;
    struct trigger all[TRIGGERS_KEPT_MAX];
    struct trigger_state change;
    uint64_t hash = customer_hash(command->customer);
    if (hash < shard->options.range.first || hash > shard->options.range.last) {
        return STATUS_EPOCH_CHANGED;
    }
    if (shard->feature_level < FEATURE_LEVEL_2 ||
        trigger_state_decode(command->change, arena, &change) != STATUS_OK ||
        (shard->feature_level < FEATURE_LEVEL_3 &&
         trigger_state_needs_level_3(&change))) {
        return STATUS_INVALID;
    }
    struct trigger_state state =
        outbox_state(outbox_find(outbox, command->customer), arena);
    if (outbox_takes_revisions(shard) && !outbox_revise(&state, &change)) {
        return STATUS_ETAG_MISMATCH;
    }
    TRY(outbox_judge(shard, command, &state, &change, arena));
    struct outbox_row *row = outbox_find_or_add(outbox, command->customer);
    uint32_t count = 0;
    for (; count < state.trigger_count; count++) {
        all[count] = state.triggers[count];
    }
    for (uint32_t i = 0; i < change.trigger_count; i++, count++) {
        all[count] = change.triggers[i];
        all[count].position = outbox_position(outbox, shard->index);
        all[count].created_ms = shard->log_ms;
        outbox_append(outbox, row, &all[count]);
    }
    change.revision = outbox_position(outbox, shard->index);
    change.triggers = all;
    change.trigger_count = count;
    outbox_write(outbox, row, &change);
    return STATUS_OK;
}

/* An edit of an earlier order does not. A copy cannot be told from an edit here, so unless it is an item
 * of the cart, the scan decides. */
static bool purchase_ends_cart(const struct customer_shard *shard,
                               const struct customer_event *event,
                               const struct trigger *cart)
{
    if (event->occurred_ms < cart->cause_ms) {
        return false;
    }
    if (!customer_event_has_hold(event)) {
        return true;
    }
    if (event->origin != CUSTOMER_ORIGIN_COPY) {
        const struct order_row *order = order_find(shard->orders, event->hold_id);
        return order == NULL || order->place.placed_ms >= cart->cause_ms;
    }
    bool named = false;
    for (uint32_t i = 0; i < cart->sku_count; i++) {
        named |= slice_equal(cart->sku_ids[i], event->sku_id);
    }
    return named;
}

void outbox_note_event(struct customer_shard *shard, const struct customer_event *event)
{
    struct outbox *outbox = shard->outbox;
    if (event->kind != CUSTOMER_EVENT_PURCHASE ||
        shard->feature_level < FEATURE_LEVEL_3 || customer_event_is_redacted(event) ||
        outbox->rows.count == 0) {
        return;
    }
    struct outbox_row *row =
        outbox_find(outbox, person_part_of(shard, event->customer).person);
    struct arena arena;
    bool changed = false;
    arena_init(&arena, NULL, 0, 0);
    struct trigger_state state = outbox_state(row, &arena);
    for (uint32_t i = 0; i < state.trigger_count; i++) {
        struct trigger *trigger = &state.triggers[i];
        if (trigger->kind == TRIGGER_ABANDONED_CART && !trigger_is_withdrawn(trigger) &&
            purchase_ends_cart(shard, event, trigger)) {
            trigger->withdrawn = changed = true;
        }
    }
    if (changed) {
        outbox_write(outbox, row, &state);
    }
    arena_close(&arena);
}

void outbox_withdraw(struct outbox *outbox, struct hash128 customer)
{
    struct outbox_row *row = outbox_find(outbox, customer);
    struct arena arena;
    if (row == NULL) {
        return;
    }
    arena_init(&arena, NULL, 0, 0);
    struct trigger_state state = outbox_state(row, &arena);
    state.note_count = 0;
    for (uint32_t i = 0; i < state.trigger_count; i++) {
        const struct trigger was = state.triggers[i];
        state.triggers[i] = (struct trigger){.id = was.id,
                                             .kind = was.kind,
                                             .position = was.position,
                                             .created_ms = was.created_ms,
                                             .holdout = was.holdout,
                                             .withdrawn = was.kind == TRIGGER_WELCOME};
    }
    outbox_write(outbox, row, &state);
    arena_close(&arena);
}

void outbox_erase(struct outbox *outbox, struct hash128 customer)
{
    struct outbox_row *row = outbox_find(outbox, customer);
    struct arena arena;
    if (row == NULL) {
        return;
    }
    arena_init(&arena, NULL, 0, 0);
    struct trigger_state state = outbox_state(row, &arena);
    for (uint32_t i = 0; i < state.trigger_count; i++) {
        outbox->feed[outbox_seek(outbox, state.triggers[i].position)].row = NULL;
    }
    outbox_write(outbox, row, &(const struct trigger_state){0});
    arena_close(&arena);
}

void outbox_expire(struct outbox *outbox, int64_t log_ms)
{
    while (outbox->first < outbox->end &&
           outbox->feed[outbox->first].created_ms <= log_ms - TRIGGER_KEEP_MS) {
        struct outbox_row *row = outbox->feed[outbox->first++].row;
        struct arena arena;
        if (row == NULL) {
            continue;
        }
        arena_init(&arena, NULL, 0, 0);
        struct trigger_state state = outbox_state(row, &arena);
        ASSERT(state.trigger_count > 0);
        state.triggers++;
        state.trigger_count--;
        outbox_write(outbox, row, &state);
        arena_close(&arena);
    }
}

/* --- The store ------------------------------------------------------------------------- */

enum status outbox_load(struct outbox *outbox, struct hash128 customer,
                        struct slice value)
{
    struct trigger_state state = {0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = trigger_state_decode(value, &arena, &state);
    if (status == STATUS_OK &&
        (value.size == 0 || state.trigger_count > TRIGGERS_KEPT_MAX)) {
        status = STATUS_CHECKSUM;
    }
    if (status == STATUS_OK) {
        struct outbox_row *row = outbox_find_or_add(outbox, customer);
        row->bytes = memory_copy(value.data, value.size);
        row->size = value.size;
        outbox->row_bytes += value.size;
        for (uint32_t i = 0; i < state.trigger_count; i++) {
            outbox_append(outbox, row, &state.triggers[i]);
        }
    }
    arena_close(&arena);
    return status;
}

static int outbox_by_position(const void *left, const void *right)
{
    const struct outbox_entry *a = left, *b = right;
    return a->position < b->position ? -1 : a->position > b->position;
}

void outbox_loaded(struct outbox *outbox)
{
    if (outbox->end > 0) {
        qsort(outbox->feed, outbox->end, sizeof *outbox->feed, outbox_by_position);
    }
}

void outbox_collect(struct outbox *outbox, struct store_batch *batch)
{
    struct buffer key = {0};
    struct list *node;
    while ((node = list_pop(&outbox->dirty)) != NULL) {
        struct outbox_row *row = LIST_ENTRY(node, struct outbox_row, dirty);
        buffer_clear(&key);
        row_key_customer(&key, ROW_TRIGGERS, row->customer);
        if (row->bytes != NULL) {
            store_batch_put(batch, buffer_slice(&key), slice_of(row->bytes, row->size));
        } else {
            store_batch_delete(batch, buffer_slice(&key));
            map_remove(&outbox->rows, &row->node);
            free(row);
        }
    }
    outbox->dirty_bytes = 0;
    buffer_close(&key);
}

uint64_t outbox_dirty_bytes(const struct outbox *outbox)
{
    return outbox->dirty_bytes;
}

uint64_t outbox_bytes(const struct outbox *outbox)
{
    return outbox->row_bytes + outbox->capacity * sizeof *outbox->feed +
           outbox->rows.count * (sizeof(struct outbox_row) + ROW_OVERHEAD_BYTES);
}

uint64_t outbox_digest(const struct outbox *outbox)
{
    uint64_t digest = 0;
    for (const struct map_node *node = map_next(&outbox->rows, NULL); node != NULL;
         node = map_next(&outbox->rows, node)) {
        const struct outbox_row *row = (const void *)node;
        if (row->bytes != NULL) {
            digest += hash64(slice_of(row->bytes, row->size), row->customer.low);
        }
    }
    return digest;
}
