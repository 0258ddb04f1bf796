/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/encode.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/history_cursor.h"
#include "shard/storage/key.h"
#include "shard/storage/store.h"

/* --- The session that goes on ---------------------------------------------------------- */

/* UINT32_MAX when none does. */
static uint32_t session_current(const struct session_cut *cut, struct hash128 customer,
                                struct slice session_id)
{
    uint64_t wanted = session_hash_explicit(customer, session_explicit_hash(session_id));
    uint32_t found = UINT32_MAX;
    for (uint32_t i = 0; i < cut->session_count; i++) {
        if (session_id.size > 0 && cut->sessions[i].session_hash != wanted) {
            continue;
        }
        if (found == UINT32_MAX ||
            cut->sessions[i].end_ms >= cut->sessions[found].end_ms) {
            found = i;
        }
    }
    return found;
}

static bool dismissed_has(const uint64_t *items, uint32_t count, uint64_t sku_hash)
{
    for (uint32_t i = 0; i < count; i++) {
        if (items[i] == sku_hash) {
            return true;
        }
    }
    return false;
}

/* Nothing at all where the request's arena is full. */
static void context_dismissed(const struct customer_row *row, struct arena *arena,
                              struct customer_context *context)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < row->event_kept; i++) {
        most += row->events[i].kind == CUSTOMER_EVENT_DISMISS ||
                row->events[i].kind == CUSTOMER_EVENT_RATING;
    }
    uint64_t *items = most > 0 ? arena_alloc(arena, most * sizeof *items) : NULL;
    if (items != NULL) {
        context->dismissed_count = session_dismissed(row->events, row->event_kept, items);
        context->dismissed = items;
    }
}

/* Adds them to what is never shown. Unlike dismissed items they may still be seeds. */
static void context_returned(const struct customer_row *row,
                             const struct session_cut *cut, struct arena *arena,
                             struct customer_context *context)
{
    uint32_t returns = 0, count = context->dismissed_count;
    for (uint32_t i = 0; i < row->event_kept; i++) {
        returns += row->events[i].kind == CUSTOMER_EVENT_RETURN;
    }
    uint64_t *items = returns > 0
                          ? arena_alloc(arena, ((size_t)count + returns) * sizeof *items)
                          : NULL;
    if (items == NULL) {
        return;
    }
    returns = session_cut_returned(cut, row->events, row->event_kept, items);
    for (uint32_t i = 0; i < returns; i++) {
        if (!dismissed_has(context->dismissed, count, items[i])) {
            items[context->returned_count++] = items[i];
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        items[context->returned_count + i] = context->dismissed[i];
    }
    context->dismissed = items;
    context->dismissed_count += context->returned_count;
}

static void context_clicks(const struct customer_row *row, const struct session_cut *cut,
                           uint32_t session, uint32_t clicks_max, struct arena *arena,
                           struct customer_context *context)
{
    const struct session_part *part = &cut->sessions[session];
    uint32_t most = part->click_count < clicks_max ? part->click_count : clicks_max;
    uint64_t *clicks = arena_alloc(arena, most * sizeof *clicks);
    uint32_t from = most;
    context->session_hash = part->session_hash;
    context->end_ms = part->end_ms;
    if (clicks == NULL) {
        return; /* the request's arena is full: an answer without seeds */
    }
    for (uint32_t i = part->click_count; i-- > 0 && from > 0;) {
        uint32_t place = part->click_first + i;
        uint64_t sku_hash = row->events[cut->clicks[place].event].sku_hash;
        if (!dismissed_has(context->dismissed, context->dismissed_count, sku_hash)) {
            clicks[--from] = sku_hash;
        }
    }
    context->clicks = clicks + from;
    context->click_count = most - from;
}

void customer_row_context(const struct customer_row *row,
                          const struct session_rules *rules,
                          const struct customer_context_query *query, struct arena *arena,
                          struct customer_context *out_context)
{
    struct customer_context context = {0};
    struct session_cut cut;
    context.known = true;
    context.personalization_withdrawn = row->personalization_withdrawn;
    session_cut_init(&cut);
    session_cut_make(&cut, row->id, row->events, row->event_kept, rules);
    if (!context.personalization_withdrawn) {
        context_dismissed(row, arena, &context);
    }
    uint32_t session = session_current(&cut, row->id, query->session_id);
    if (session != UINT32_MAX && !context.personalization_withdrawn &&
        (query->session_id.size > 0 ||
         query->now_ms - cut.sessions[session].end_ms <= rules->gap_ms)) {
        context_clicks(row, &cut, session, query->clicks_max, arena, &context);
    }
    if (!context.personalization_withdrawn) {
        context_returned(row, &cut, arena, &context);
    }
    session_cut_close(&cut);
    *out_context = context;
}

void customer_read_context(const struct customer_shard *shard,
                           const struct customer_context_query *query,
                           struct arena *arena, struct customer_context *out_context)
{
    struct session_rules rules;
    const struct customer_row *row = customer_find_to_read(shard, query->customer);
    *out_context = (struct customer_context){0};
    if (row != NULL && !customer_row_empty(row)) {
        const struct customer_row whole = customer_row_to_read(row, arena);
        customer_rules(shard, &rules);
        customer_row_context(&whole, &rules, query, arena, out_context);
    }
}

/* Leaves out those with items that were dismissed; how many stay. */
static uint32_t actions_wanted(const struct customer_row *row, struct arena *arena,
                               struct customer_action *actions, uint32_t count)
{
    struct customer_context context = {0};
    uint32_t kept = 0;
    context_dismissed(row, arena, &context);
    for (uint32_t i = 0; i < count; i++) {
        if (!dismissed_has(context.dismissed, context.dismissed_count,
                           actions[i].sku_hash)) {
            actions[kept++] = actions[i];
        }
    }
    return kept;
}

/* Cuts them to what a search takes. Old browsing goes before old purchases, but not all of it. */
static uint32_t actions_cut(struct customer_action *actions, uint32_t count)
{
    enum {
        BROWSING_KEPT = CUSTOMER_EVIDENCE_EVENTS_MAX / 4
    };
    uint32_t browsing = 0, kept = 0;
    if (count <= CUSTOMER_EVIDENCE_EVENTS_MAX) {
        return count;
    }
    for (uint32_t i = 0; i < count; i++) {
        browsing += actions[i].kind != CUSTOMER_EVENT_PURCHASE;
    }
    uint32_t excess = count - CUSTOMER_EVIDENCE_EVENTS_MAX;
    uint32_t spare = browsing > BROWSING_KEPT ? browsing - BROWSING_KEPT : 0;
    uint32_t goes[2] = {spare < excess ? spare : excess,
                        spare < excess ? excess - spare : 0};
    for (uint32_t i = 0; i < count; i++) {
        uint32_t *left = &goes[actions[i].kind == CUSTOMER_EVENT_PURCHASE];
        if (*left > 0) {
            --*left;
        } else {
            actions[kept++] = actions[i];
        }
    }
    return kept;
}

enum status customer_actions(const struct customer_shard *shard, struct hash128 customer,
                             struct arena *arena, struct customer_actions *out_actions)
{
    struct session_rules rules;
    const struct customer_row *row = customer_find_to_read(shard, customer);
    *out_actions = (struct customer_actions){0};
    if (row == NULL || row->personalization_withdrawn) {
        return STATUS_OK;
    }
    const struct customer_row whole = customer_row_to_read(row, arena);
    customer_rules(shard, &rules);
    return customer_row_actions(&whole, &rules, arena, out_actions);
}

enum status customer_row_actions(const struct customer_row *row,
                                 const struct session_rules *rules, struct arena *arena,
                                 struct customer_actions *out_actions)
{
    struct session_cut cut;
    struct customer_action *actions =
        arena_alloc(arena, row->event_kept * sizeof *actions);
    if (actions == NULL) {
        return STATUS_TOO_LARGE;
    }
    session_cut_init(&cut);
    session_cut_make(&cut, row->id, row->events, row->event_kept, rules);
    out_actions->action_count =
        session_cut_actions(&cut, row->events, row->event_kept, actions);
    out_actions->action_count = actions_cut(
        actions, actions_wanted(row, arena, actions, out_actions->action_count));
    out_actions->actions = actions;
    out_actions->more = row->event_kept >= CUSTOMER_EVIDENCE_EVENTS_MAX;
    session_cut_close(&cut);
    return STATUS_OK;
}

enum status customer_actions_add_older(const struct customer_shard *shard,
                                       struct hash128 customer, struct arena *arena,
                                       struct customer_actions *actions)
{
    const struct customer_row *row = customer_find_to_read(shard, customer);
    if (row == NULL || row->personalization_withdrawn ||
        customer_history_row(row)->left_out == NULL) {
        return STATUS_OK;
    }
    return customer_row_actions_add_older(customer_history_row(row), arena, actions);
}

enum status customer_row_actions_add_older(const struct customer_row *row,
                                           struct arena *arena,
                                           struct customer_actions *actions)
{
    const struct left_out *older = row->left_out;
    uint32_t count = 0;
    struct customer_action *all =
        arena_alloc(arena, ((size_t)older->count + actions->action_count) * sizeof *all);
    if (all == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < older->count; i++) {
        if (older->items[i].sku_hash != CUSTOMER_LEFT_OUT_ANY &&
            (older->items[i].kinds >> CUSTOMER_EVENT_PURCHASE & 1) != 0) {
            all[count++] = (struct customer_action){.sku_hash = older->items[i].sku_hash,
                                                    .kind = CUSTOMER_EVENT_PURCHASE};
        }
    }
    for (uint32_t i = 0; i < actions->action_count; i++) {
        all[count++] = actions->actions[i];
    }
    actions->actions = all;
    actions->action_count = count;
    return STATUS_OK;
}

/* --- History ----------------------------------------------------------------------------- */

struct history {
    struct customer_event *events; /* newest first */
    int64_t *recorded_ms;
    uint32_t count;
    uint32_t count_max;
    uint64_t before; /* ordinals below it are wanted */
    bool more;       /* a wanted event found no room */
    struct hash128 customer;
    struct arena *arena;
};

/* Takes what is wanted of one block, whose bytes live in the arena. */
static enum status history_block(struct history *history, uint64_t ordinal,
                                 struct slice bytes)
{
    struct row_events_reader reader;
    struct row_event event;
    enum status status;
    uint64_t count = 0;
    TRY(row_events_open(&reader, bytes));
    while ((status = row_events_next(&reader, &event)) == STATUS_OK) {
        count++;
    }
    if (status != STATUS_NOT_FOUND) {
        return status;
    }
    uint64_t end = ordinal + count < history->before ? ordinal + count : history->before;
    uint64_t room = history->count_max - history->count;
    uint64_t first = end > ordinal && end - ordinal > room ? end - room : ordinal;
    history->more = first > ordinal;
    TRY(row_events_open(&reader, bytes));
    for (uint64_t n = ordinal; n < end; n++) {
        TRY(row_events_next(&reader, &event));
        if (n >= first) {
            uint32_t place = history->count + (uint32_t)(end - 1 - n);
            history->events[place] = event.event;
            history->events[place].customer = history->customer;
            history->recorded_ms[place] = event.log_ms;
        }
    }
    if (end > first) {
        history->count += (uint32_t)(end - first);
        history->before = first;
    }
    return STATUS_OK;
}

static enum status history_copy_block(struct history *history, uint64_t ordinal,
                                      struct slice bytes)
{
    if (ordinal >= history->before) {
        return STATUS_OK;
    }
    if (history->count == history->count_max) {
        history->more = true;
        return STATUS_OK;
    }
    struct slice copy = arena_slice(history->arena, bytes);
    if (copy.data == NULL) {
        return STATUS_TOO_LARGE;
    }
    return history_block(history, ordinal, copy);
}

uint64_t history_stored_below(const struct customer_shard *shard, struct hash128 customer,
                              const struct customer_row *row)
{
    if (customer_has_cold(shard) ? customer_erasure_pending(shard, customer)
                                 : row == NULL || row->event_count == 0) {
        return 0;
    }
    return row != NULL && !list_empty(&row->blocks)
               ? LIST_ENTRY(row->blocks.next, struct event_block, blocks)->ordinal
               : UINT64_MAX;
}

enum status history_cursor_open(const struct customer_shard *shard,
                                struct hash128 customer, uint64_t before,
                                struct store_cursor **out_cursor)
{
    uint64_t below =
        history_stored_below(shard, customer, customer_find(shard, customer));
    struct buffer start = {0}, end = {0};
    *out_cursor = NULL;
    if (below == 0) {
        return STATUS_OK;
    }
    row_key_events(&start, customer, 0);
    row_key_events(&end, customer, below < before ? below : before);
    struct store_scan scan = {
        .start = buffer_slice(&start), .end = buffer_slice(&end), .descending = true};
    enum status status = store_cursor_open(shard->options.store, &scan, out_cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

enum status history_cursor_open_from(const struct customer_shard *shard,
                                     struct hash128 customer, uint64_t first,
                                     struct store_cursor **out_cursor)
{
    uint64_t below =
        history_stored_below(shard, customer, customer_find(shard, customer));
    struct buffer start = {0}, end = {0};
    struct store_cursor *before;
    *out_cursor = NULL;
    if (first >= below) {
        return STATUS_OK;
    }
    TRY(history_cursor_open(shard, customer, first + 1, &before));
    enum status status =
        before->valid ? history_cursor_ordinal(before, &first) : before->status;
    store_cursor_close(before);
    TRY(status);
    row_key_events(&start, customer, first);
    row_key_events(&end, customer, below);
    const struct store_scan scan = {.start = buffer_slice(&start),
                                    .end = buffer_slice(&end)};
    status = store_cursor_open(shard->options.store, &scan, out_cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

enum status history_cursor_ordinal(const struct store_cursor *cursor,
                                   uint64_t *out_ordinal)
{
    struct key_state key;
    if (!key_parse_state(cursor->key, &key) || key.id.size != 16) {
        return STATUS_CHECKSUM;
    }
    *out_ordinal = load_be64(key.id.data + 8);
    return STATUS_OK;
}

static enum status history_stored(struct history *history, struct store_cursor *cursor)
{
    for (; cursor->valid && !history->more; store_cursor_next(cursor)) {
        uint64_t ordinal;
        TRY(history_cursor_ordinal(cursor, &ordinal));
        TRY(history_copy_block(history, ordinal, cursor->value));
    }
    return cursor->valid ? STATUS_OK : cursor->status;
}

static enum status history_count_block(struct slice bytes, uint64_t *count)
{
    struct row_events_reader reader;
    struct row_event event;
    enum status status;
    TRY(row_events_open(&reader, bytes));
    while ((status = row_events_next(&reader, &event)) == STATUS_OK) {
        (*count)++;
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status customer_event_count(const struct customer_shard *shard,
                                 struct hash128 customer, uint64_t *out_count)
{
    const struct customer_row *row = customer_find(shard, customer);
    uint64_t count = row != NULL ? row->event_count - row->restored_count : 0;
    uint64_t run = row != NULL && row->event_count > 0 ? row->first_ordinal : UINT64_MAX;
    uint64_t below = history_stored_below(shard, customer, row);
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    *out_count = count;
    if (!customer_has_cold(shard)) {
        return STATUS_OK;
    }
    for (const struct list *node = row != NULL ? row->blocks.next : NULL;
         row != NULL && node != &row->blocks; node = node->next) {
        const struct event_block *block = LIST_ENTRY(node, struct event_block, blocks);
        TRY(block->ordinal < run
                ? history_count_block(buffer_slice(&block->bytes), &count)
                : STATUS_OK);
    }
    row_key_events(&start, customer, 0);
    row_key_events(&end, customer, below < run ? below : run);
    struct store_scan scan = {.start = buffer_slice(&start), .end = buffer_slice(&end)};
    enum status status = store_cursor_open(shard->options.store, &scan, &cursor);
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        status = history_count_block(cursor->value, &count);
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    *out_count = count;
    return status;
}

enum status customer_evicted_count(const struct customer_shard *shard,
                                   struct hash128 customer, uint64_t *out_count)
{
    const struct customer_row *row = customer_find(shard, customer);
    uint64_t in_memory = row != NULL ? row->event_count : 0, count;
    TRY(customer_event_count(shard, customer, &count));
    *out_count = count > in_memory ? count - in_memory : 0;
    return STATUS_OK;
}

uint64_t customer_history_end(const struct customer_shard *shard,
                              const struct customer_row *row)
{
    if (row != NULL && row->event_count > 0) {
        return customer_run_end(row);
    }
    return customer_has_cold(shard) ? shard->trimmed.ordinal_base : 0;
}

/* The blocks in memory, then the stored ones. */
static enum status history_read(const struct customer_shard *shard,
                                const struct customer_row *row, struct history *history)
{
    for (const struct list *node = row != NULL ? row->blocks.previous : NULL;
         row != NULL && node != &row->blocks && !history->more; node = node->previous) {
        const struct event_block *block = LIST_ENTRY(node, struct event_block, blocks);
        TRY(history_copy_block(history, block->ordinal, buffer_slice(&block->bytes)));
    }
    struct store_cursor *cursor = NULL;
    if (!history->more) {
        TRY(history_cursor_open(shard, history->customer, history->before, &cursor));
    }
    enum status status = cursor != NULL ? history_stored(history, cursor) : STATUS_OK;
    store_cursor_close(cursor);
    return status;
}

enum status customer_history(const struct customer_shard *shard, struct hash128 customer,
                             uint64_t before, uint32_t count, struct arena *arena,
                             struct customer_history *out_history)
{
    const struct customer_row *row = customer_find(shard, customer);
    struct history history = {.customer = customer, .arena = arena};
    uint64_t end = customer_history_end(shard, row);
    uint64_t total = 0;
    TRY(before == 0 ? customer_event_count(shard, customer, &total) : STATUS_OK);
    history.count_max = count < CUSTOMER_HISTORY_MAX ? count : CUSTOMER_HISTORY_MAX;
    if (before == 0 && total < history.count_max) {
        history.count_max = (uint32_t)total;
    }
    history.before = before > 0 && before < end ? before : end;
    history.events = arena_alloc(arena, history.count_max * sizeof *history.events);
    history.recorded_ms =
        arena_alloc(arena, history.count_max * sizeof *history.recorded_ms);
    if (history.events == NULL || history.recorded_ms == NULL) {
        return STATUS_TOO_LARGE;
    }
    out_history->before = before == 0 ? total : history.before;
    TRY(history_read(shard, row, &history));
    if (history.count == 0 && !history.more && (row == NULL || customer_row_empty(row))) {
        return STATUS_NOT_FOUND;
    }
    out_history->events = history.events;
    out_history->recorded_ms = history.recorded_ms;
    out_history->event_count = history.count;
    out_history->next_before = history.more ? history.before : 0;
    return STATUS_OK;
}
