/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/recall.h"

#include <stdlib.h>

#include "shard/customer/history_cursor.h"
#include "shard/customer/person.h"

struct recall_block {
    struct recall_block *newer;
    uint64_t ordinal;
    struct slice bytes;
};

/* The person's own events, or those of a copy. */
struct recall_part {
    struct recall_part *next;
    struct hash128 actor;
    bool is_copy;
    bool whole;
    uint64_t from_ordinal;       /* of its events in memory; UINT64_MAX: none is */
    uint64_t stored_below;       /* blocks from it on are in `blocks` */
    struct recall_block *blocks; /* oldest first */
};

struct recall {
    struct hash128 person;
    struct store *store;
    int64_t purge_before_ms;
    struct recall_part *parts;
    struct customer_shard *counters; /* takes the accounting of the rows */
    struct customer_row *row;        /* NULL: nothing was evicted */
};

/* --- On the shard's thread --------------------------------------------------------------- */

struct visit {
    const struct customer_shard *shard;
    struct arena *arena;
    struct recall *recall; /* NULL: only looks */
    bool partial;
};

static void visit_part(void *context, struct hash128 actor,
                       enum customer_event_origin origin)
{
    struct visit *visit = context;
    if (!customer_origin_has_taste(origin)) {
        return;
    }
    const struct customer_row *row = customer_find(visit->shard, actor);
    const bool runs = row != NULL && row->event_count > 0;
    visit->partial |= !runs || !row->whole;
    if (visit->recall == NULL) {
        return;
    }
    const uint64_t below = history_stored_below(visit->shard, actor, row);
    const uint64_t end = customer_history_end(visit->shard, row);
    struct recall_part *part = arena_alloc(visit->arena, sizeof *part);
    *part = (struct recall_part){.next = visit->recall->parts,
                                 .actor = actor,
                                 .is_copy = origin == CUSTOMER_ORIGIN_COPY,
                                 .whole = runs && row->whole,
                                 .from_ordinal = runs ? row->from_ordinal : UINT64_MAX,
                                 .stored_below = below < end ? below : end};
    visit->recall->parts = part;
    for (const struct list *node = row != NULL ? row->blocks.previous : NULL;
         row != NULL && node != &row->blocks; node = node->previous) {
        const struct event_block *block = LIST_ENTRY(node, struct event_block, blocks);
        const struct recall_block copy = {
            part->blocks, block->ordinal,
            arena_slice(visit->arena, buffer_slice(&block->bytes))};
        part->blocks = arena_copy(visit->arena, &copy, sizeof copy);
    }
}

static void visit_person(struct visit *visit, struct hash128 person)
{
    visit_part(visit, person, CUSTOMER_ORIGIN_OWN);
    person_members(visit->shard, person, visit_part, visit);
}

bool recall_is_needed(const struct customer_shard *shard, struct hash128 person)
{
    struct visit visit = {.shard = shard};
    if (!eviction_has_cold(shard) || shard->recalled != NULL ||
        (persona_withdrawn(shard, person) & PERSONA_NO_PERSONALIZATION) != 0) {
        return false;
    }
    visit_person(&visit, person);
    return visit.partial;
}

struct recall *recall_new(const struct customer_shard *shard, struct hash128 person,
                          struct arena *arena)
{
    struct recall *recall = memory_alloc(sizeof *recall);
    *recall = (struct recall){.person = person,
                              .store = shard->options.store,
                              .purge_before_ms = shard->trimmed.purge_before_ms};
    visit_person(&(struct visit){shard, arena, recall, false}, person);
    return recall;
}

static void row_free(struct customer_row *row)
{
    if (row != NULL) {
        customer_row_clear(row);
        free(row);
    }
}

void recall_free(struct recall *recall)
{
    row_free(recall->row);
    free(recall->counters);
    free(recall);
}

bool recall_enter(struct customer_shard *shard, struct recall *recall)
{
    for (const struct recall_part *part = recall->parts; part != NULL;
         part = part->next) {
        struct customer_row *row = customer_find(shard, part->actor);
        if (part->whole && row != NULL && row->event_count > 0 &&
            row->from_ordinal == part->from_ordinal) {
            row->whole = true;
        }
    }
    if (recall->row == NULL) {
        return false;
    }
    recall->row->personalization_withdrawn =
        (persona_withdrawn(shard, recall->person) & PERSONA_NO_PERSONALIZATION) != 0;
    shard->recalled = recall->row;
    return true;
}

void recall_leave(struct customer_shard *shard)
{
    shard->recalled = NULL;
}

/* --- On any thread ----------------------------------------------------------------------- */

static enum status part_open(const struct recall *recall, const struct recall_part *part,
                             uint64_t below, struct store_cursor **out_cursor)
{
    struct buffer start = {0}, end = {0};
    row_key_events(&start, part->actor, 0);
    row_key_events(&end, part->actor,
                   below < part->stored_below ? below : part->stored_below);
    const struct store_scan scan = {.start = buffer_slice(&start),
                                    .end = buffer_slice(&end)};
    enum status status = store_cursor_open(recall->store, &scan, out_cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

/* Finds out whether the part is whole. */
static enum status part_probe(const struct recall *recall, struct recall_part *part)
{
    struct store_cursor *cursor;
    if (part->whole ||
        (part->blocks != NULL && part->blocks->ordinal < part->from_ordinal)) {
        return STATUS_OK;
    }
    TRY(part_open(recall, part, part->from_ordinal, &cursor));
    enum status status = cursor->valid ? STATUS_OK : cursor->status;
    part->whole = !cursor->valid && status == STATUS_OK;
    store_cursor_close(cursor);
    return status;
}

static enum status part_add_block(const struct recall *recall,
                                  const struct recall_part *part,
                                  struct customer_row *row, uint64_t ordinal,
                                  struct slice bytes)
{
    struct row_events_reader reader;
    struct row_event stored;
    enum status status = row_events_open(&reader, bytes);
    for (;
         status == STATUS_OK && (status = row_events_next(&reader, &stored)) == STATUS_OK;
         ordinal++) {
        if (ordinal >= part->from_ordinal || stored.log_ms >= recall->purge_before_ms) {
            stored.event.location_id = slice_of(NULL, 0); /* only evidence has places */
            row->event_count++;
            (void)customer_index_event(recall->counters, row, &stored.event, ordinal);
        }
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status part_read(const struct recall *recall, const struct recall_part *part,
                             struct customer_row *row)
{
    struct store_cursor *cursor;
    enum status status = STATUS_OK;
    TRY(part_open(recall, part, UINT64_MAX, &cursor));
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        uint64_t ordinal;
        status = history_cursor_ordinal(cursor, &ordinal);
        if (status == STATUS_OK) {
            status = part_add_block(recall, part, row, ordinal, cursor->value);
        }
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    for (const struct recall_block *block = part->blocks;
         status == STATUS_OK && block != NULL; block = block->newer) {
        status = part_add_block(recall, part, row, block->ordinal, block->bytes);
    }
    return status;
}

static enum status part_merge(const struct recall *recall, const struct recall_part *part)
{
    struct customer_row *row = customer_row_new(part->actor);
    row->is_copy = part->is_copy;
    enum status status = part_read(recall, part, row);
    person_merge(recall->counters, recall->row, row);
    recall->row->event_count += row->event_count;
    row_free(row);
    return status;
}

enum status recall_read(struct recall *recall)
{
    bool whole = true;
    for (struct recall_part *part = recall->parts; part != NULL; part = part->next) {
        TRY(part_probe(recall, part));
        whole &= part->whole;
    }
    if (whole) {
        return STATUS_OK;
    }
    recall->counters = memory_zalloc(sizeof *recall->counters);
    recall->row = customer_row_new(recall->person);
    for (const struct recall_part *part = recall->parts; part != NULL;
         part = part->next) {
        TRY(part_merge(recall, part));
    }
    return STATUS_OK;
}
