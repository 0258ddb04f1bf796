/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/encode.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/impressions.h"

static bool customer_equal(const struct map_node *node, const void *key)
{
    const struct customer_row *row = (const void *)node;
    const struct hash128 *id = key;
    return row->id.high == id->high && row->id.low == id->low;
}
_Static_assert(offsetof(struct customer_row, node) == 0, "the node comes first");
_Static_assert(offsetof(struct request_row, node) == 0, "the node comes first");

struct customer_row *customer_find(const struct customer_shard *shard,
                                   struct hash128 customer)
{
    return (void *)map_find(&shard->customers, customer.low, customer_equal, &customer);
}

const struct customer_row *customer_find_to_read(const struct customer_shard *shard,
                                                 struct hash128 customer)
{
    return shard->recalled != NULL && persona_same(shard->recalled->id, customer)
               ? shard->recalled
               : customer_find(shard, customer);
}

struct customer_row *customer_row_new(struct hash128 id)
{
    struct customer_row *row = memory_zalloc(sizeof *row);
    row->id = id;
    list_init(&row->touched);
    list_init(&row->dirty);
    list_init(&row->blocks);
    return row;
}

struct customer_row *customer_find_or_add(struct customer_shard *shard,
                                          struct hash128 customer)
{
    struct customer_row *row = customer_find(shard, customer);
    if (row == NULL) {
        row = customer_row_new(customer);
        map_insert(&shard->customers, &row->node, customer.low);
        persona_refresh_row(shard, row);
        census_doubt(&shard->census);
    }
    return row;
}

void customer_touch(struct customer_shard *shard, struct customer_row *row)
{
    if (shard->open) {
        list_remove(&row->touched);
        list_append(&shard->touched, &row->touched);
    }
}

void customer_mark_dirty(struct customer_shard *shard, struct customer_row *row)
{
    list_remove(&row->dirty);
    list_append(&shard->dirty, &row->dirty);
}

void customer_row_clear(struct customer_row *row)
{
    struct list *node;
    while ((node = list_pop(&row->blocks)) != NULL) {
        struct event_block *block = LIST_ENTRY(node, struct event_block, blocks);
        list_remove(&block->flying);
        buffer_close(&block->bytes);
        free(block);
    }
    free(row->profile);
    free(row->events);
    free(row->places);
    free(row->told.sessions);
    free(row->pooled != NULL ? row->pooled->told.sessions : NULL);
    free(row->pooled);
    free(row->impressions);
    free(row->lasting);
    free(row->left_out != NULL ? row->left_out->items : NULL);
    free(row->left_out);
    hash_table_close(&row->imported);
    if (row->person != NULL) {
        customer_row_clear(row->person);
        free(row->person);
    }
}

void customer_row_drop(struct customer_shard *shard, struct customer_row *row)
{
    if (row->has_events) {
        census_leave(&shard->census, row->id);
    }
    shard->copy_rows -= row->is_copy;
    persona_note_idle(&shard->personas,
                      persona_node_in_memory(&shard->personas, row->id));
    map_remove(&shard->customers, &row->node);
    list_remove(&row->touched);
    list_remove(&row->dirty);
    customer_row_clear(row);
    free(row);
}

bool customer_run_add(struct customer_shard *shard, struct customer_row *row,
                      const struct row_event *event, uint64_t ordinal)
{
    persona_summary_invalidate(shard, row->id);
    if (row->event_count == 0 || event->log_ms > row->last_ms) {
        row->last_ms = event->log_ms;
    }
    shard->actors += row->event_count++ == 0;
    row->has_events = event->event.origin != CUSTOMER_ORIGIN_COPY;
    bool kept = customer_index_event(shard, row, &event->event, ordinal);
    eviction_rank(shard, row, &event->event);
    return kept;
}

void customer_run_load(struct customer_shard *shard, struct customer_row *row,
                       const struct row_event *event, uint64_t ordinal)
{
    if (event->event.origin != CUSTOMER_ORIGIN_COPY && event->event.line != 0 &&
        event->event.event_id.size > 0) {
        customer_imported_add(shard, row, event->event.event_id);
    }
    (void)customer_run_add(shard, row, event, ordinal);
}

void customer_run_clear(struct customer_shard *shard, struct customer_row *row)
{
    persona_summary_invalidate(shard, row->id);
    person_run_ends(shard, row);
    left_out_clear(shard, row);
    lasting_clear(shard, row);
    shard->actors -= row->event_count > 0;
    shard->memory_events -= row->event_kept;
    shard->event_slots -= row->event_capacity;
    impressions_clear(shard, row);
    shard->imported_ids -= row->imported.count;
    shard->places -= row->places != NULL ? row->event_capacity : 0;
    free(row->events);
    free(row->places);
    hash_table_close(&row->imported);
    eviction_unrank(shard, row);
    row->event_count = 0;
    row->restored_count = 0;
    row->action_count = 0;
    row->events = NULL;
    row->places = NULL;
    row->event_kept = 0;
    row->event_capacity = 0;
}

struct hash128 customer_event_identity(struct hash128 customer, struct slice event_id)
{
    uint8_t bytes[16];
    store_le64(bytes, customer.high);
    store_le64(bytes + 8, customer.low);
    return hash128(event_id, hash64(slice_of(bytes, sizeof bytes), 0));
}

static void event_ids_tidy(struct customer_shard *shard)
{
    struct event_ids_moves moves;
    event_ids_pack(&shard->ids, &moves);
    for (struct map_node *node = map_next(&shard->customers, NULL); node != NULL;
         node = map_next(&shard->customers, node)) {
        struct customer_row *row = CONTAINER_OF(node, struct customer_row, node);
        row->ids_head = event_ids_moved(&moves, row->ids_head);
    }
    event_ids_moves_close(&moves);
}

void customer_remember_event(struct customer_shard *shard, struct customer_row *row,
                             struct hash128 identity, int64_t log_ms)
{
    if (event_ids_want_packing(&shard->ids)) {
        event_ids_tidy(shard);
    }
    event_ids_add(&shard->ids, identity, log_ms, &row->ids_head);
}

/* --- Event ids of imports --------------------------------------------------------------- */

static uint64_t imported_hash(struct slice event_id)
{
    uint64_t hash = hash64(event_id, 0);
    return hash != 0 ? hash : 1;
}

bool customer_imported_has(const struct customer_row *row, struct slice event_id)
{
    return row->imported.count > 0 && hash_table_find(&row->imported, sizeof(uint64_t),
                                                      imported_hash(event_id)) != NULL;
}

void customer_imported_add(struct customer_shard *shard, struct customer_row *row,
                           struct slice event_id)
{
    uint32_t before = row->imported.count;
    hash_table_add(&row->imported, sizeof(uint64_t), imported_hash(event_id));
    shard->imported_ids += row->imported.count - before;
}

/* --- Requests -------------------------------------------------------------------------- */

static bool request_equal(const struct map_node *node, const void *key)
{
    const struct request_row *request = (const void *)node;
    const struct hash128 *id = key;
    return request->id.high == id->high && request->id.low == id->low;
}

struct request_row *customer_request_find(const struct customer_shard *shard,
                                          struct hash128 request_id)
{
    return (void *)map_find(&shard->requests, request_id.low, request_equal, &request_id);
}

struct request_row *customer_request_add(struct customer_shard *shard,
                                         struct hash128 request_id, uint64_t anchor,
                                         const struct row_request *row)
{
    struct request_row *request = memory_zalloc(sizeof *request);
    request->id = request_id;
    request->anchor = anchor;
    request->row = *row;
    list_init(&request->dirty);
    map_insert(&shard->requests, &request->node, request_id.low);
    list_append(&shard->request_order, &request->order);
    return request;
}

void customer_forget_requests(struct customer_shard *shard, int64_t before_ms, bool early)
{
    int64_t least_ms = shard->log_ms - CUSTOMER_REQUEST_KEEP_LEAST_MS;
    for (struct list *node = shard->request_order.next, *next;
         node != &shard->request_order; node = next) {
        struct request_row *oldest = LIST_ENTRY(node, struct request_row, order);
        int64_t floor = oldest->row.request_ms;
        next = node->next;
        if (oldest->row.log_ms >= before_ms) {
            break;
        }
        /* A request from a clock far ahead must not shut out honest ones. */
        if (floor > least_ms && early) {
            continue;
        }
        floor = floor < least_ms ? floor : least_ms;
        if (floor > shard->request_floor_ms) {
            shard->request_floor_ms = floor;
        }
        map_remove(&shard->requests, &oldest->node);
        list_remove(&oldest->order);
        list_remove(&oldest->dirty);
        if (oldest->stored) {
            list_append(&shard->request_gone, &oldest->order);
        } else {
            free(oldest);
        }
    }
}

int64_t customer_ids_from_ms(const struct customer_shard *shard)
{
    int64_t week = shard->log_ms - CUSTOMER_EVENT_ID_KEEP_MS;
    int64_t trimmed = shard->trimmed.ids_before_ms;
    return trimmed != 0 && trimmed > week ? trimmed : week;
}

void customer_raise_event_floor(struct customer_shard *shard, int64_t newest_ms)
{
    /* However short the window has become, a fresh id is accepted. */
    int64_t most = shard->log_ms - CUSTOMER_REQUEST_KEEP_LEAST_MS;
    int64_t floor = newest_ms + CUSTOMER_CLOCK_AHEAD_MS;
    floor = floor < most ? floor : most;
    if (floor > shard->event_floor_ms) {
        shard->event_floor_ms = floor;
    }
}

void customer_forget(struct customer_shard *shard)
{
    int64_t newest = event_ids_forget(&shard->ids, customer_ids_from_ms(shard));
    if (newest != INT64_MIN) {
        customer_raise_event_floor(shard, newest);
    }
    customer_forget_requests(shard, shard->log_ms - CUSTOMER_REQUEST_KEEP_MS, false);
}

/* --- The end --------------------------------------------------------------------------- */

static void map_free_nodes(struct map *map)
{
    struct map_node *node = map_next(map, NULL);
    while (node != NULL) {
        struct map_node *next = map_next(map, node);
        free(node);
        node = next;
    }
    map_close(map);
}

void customer_memory_close(struct customer_shard *shard)
{
    struct map_node *node = map_next(&shard->customers, NULL);
    while (node != NULL) {
        struct map_node *next = map_next(&shard->customers, node);
        customer_row_clear((void *)node);
        free(node);
        node = next;
    }
    map_close(&shard->customers);
    personas_close(&shard->personas);
    struct list *gone;
    list_splice(&shard->erased, &shard->erasing);
    buffer_close(&shard->purge.key);
    while ((gone = list_pop(&shard->erased)) != NULL) {
        free(LIST_ENTRY(gone, struct erased_row, list));
    }
    while ((gone = list_pop(&shard->request_gone)) != NULL) {
        free(LIST_ENTRY(gone, struct request_row, order));
    }
    map_free_nodes(&shard->requests);
    import_lanes_close(&shard->lanes);
    event_ids_close(&shard->ids);
    eviction_close(&shard->eviction);
    session_cut_close(&shard->cut);
    free(shard->items);
    free(shard->here);
    free(shard->told);
    tally_close(&shard->tally);
    free(shard->actions);
}
