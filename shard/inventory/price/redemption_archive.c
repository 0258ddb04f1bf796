/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Redemptions that have left memory (feature level 3). They stay under the first hash of the shard that
 * wrote them, whatever their key, unless they are recalled (redemption_recall.c):
 *
 *     key:   ROW_REDEMPTION_ARCHIVE; u8 index, be64 term, the inverted id (so the newest is first)
 *     value: u8 version, u8 given_back; in ARCHIVE_OF_PROMOTION then u8 state, bytes reference, prices
 *
 * Apply only writes these rows. Until the store has them, reads find them in `archiving`. A row there
 * hides the stored one, so a dropped one leaves a TENTATIVE row, which no read counts or lists.
 */
#include <stdlib.h>

#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

/* Stored: do not renumber. */
enum archive_index {
    ARCHIVE_OF_PROMOTION = 0,
    ARCHIVE_OF_BUYER = 1,
    ARCHIVE_OF_REFERENCE = 2,
    ARCHIVE_OF_HOLD = 3,
};

struct archive_term {
    enum archive_index index;
    uint64_t value;
};

/* The narrowest index that the query names. */
static struct archive_term term_of(const struct redemption_query *query)
{
    if (order_id_given(query->hold_id)) {
        return (struct archive_term){ARCHIVE_OF_HOLD, query->hold_id.unique};
    }
    if (buyer_known(query->buyer)) {
        return (struct archive_term){ARCHIVE_OF_BUYER,
                                     query->buyer.high ^ hash_mix(query->buyer.low)};
    }
    if (query->reference.size > 0) {
        return (struct archive_term){ARCHIVE_OF_REFERENCE, hash64(query->reference, 0)};
    }
    return (struct archive_term){ARCHIVE_OF_PROMOTION, promotion_stripe(query->key, 0)};
}

static void archive_key(const struct inventory *inventory, struct archive_term term,
                        const struct redemption_id *id, struct buffer *key)
{
    buffer_clear(key);
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_SKU,
                                              .kind = ROW_REDEMPTION_ARCHIVE,
                                              .hash = inventory->options.range.start});
    encode_u8(key, (uint8_t)term.index);
    encode_be64(key, term.value);
    encode_be64(key, ~(uint64_t)id->create_ms);
    encode_be64(key, ~id->hold_id.anchor);
    encode_be64(key, ~id->hold_id.unique);
    encode_be64(key, ~id->key);
}

/* The store may have a row before redemption_archive_flushed says so. */
static struct redemption_row *archiving_find(const struct inventory *inventory,
                                             const struct redemption_id *id)
{
    const struct list *archiving = &inventory->redemptions.archiving;
    for (const struct list *link = archiving->next; link != archiving;
         link = link->next) {
        if (redemption_id_compare(&redemption_of_link(link, 0)->view.id, id) == 0) {
            return redemption_of_link(link, 0);
        }
    }
    return NULL;
}

/* --- Writing ------------------------------------------------------------------------------- */

/* Only the row under the promotion is `whole`; the others point to it by their keys. */
static void archived_wire(struct wire *wire, struct redemption *view, bool whole)
{
    wire_byte(wire, ROW_VERSION); /* walk_find checks it */
    WIRE_BYTE(wire, view->given_back);
    if (whole) {
        WIRE_BYTE(wire, view->state);
        wire_slice(wire, &view->reference);
        wire_slice(wire, &view->prices);
        wire_require(wire,
                     view->state <= HOLD_STATE_CANCELLED && prices_valid(view->prices));
    }
}

static void archive_put(struct inventory *inventory, const struct redemption *view,
                        const struct redemption_query *finds)
{
    struct flush_scratch *scratch = &inventory->scratch;
    const struct archive_term term = term_of(finds);
    archive_key(inventory, term, &view->id, &scratch->key);
    if (view->state == HOLD_STATE_TENTATIVE) {
        store_batch_delete(&inventory->staged, buffer_slice(&scratch->key));
        return;
    }
    archived_wire(WIRE_WRITER(&scratch->value), WIRE_MUTABLE(view),
                  term.index == ARCHIVE_OF_PROMOTION);
    store_batch_put(&inventory->staged, buffer_slice(&scratch->key),
                    buffer_slice(&scratch->value));
    buffer_clear(&scratch->value);
}

void redemption_archive(struct inventory *inventory, struct redemption_row *row)
{
    const struct redemption *view = &row->view;
    const struct hash128 buyer = redemption_buyer(view);
    archive_put(inventory, view, &(struct redemption_query){.key = view->id.key});
    archive_put(inventory, view, &(struct redemption_query){.hold_id = view->id.hold_id});
    if (buyer_known(buyer)) {
        archive_put(inventory, view, &(struct redemption_query){.buyer = buyer});
    }
    if (view->reference.size > 0) {
        archive_put(inventory, view,
                    &(struct redemption_query){.reference = view->reference});
    }
    row->version = inventory->apply.position.index;
    list_append(&inventory->redemptions.archiving, &row->links[0]);
}

void redemption_archive_drop(struct inventory *inventory, const struct redemption *view)
{
    struct redemption_row *row = archiving_find(inventory, &view->id);
    if (row != NULL) {
        list_remove(&row->links[0]);
        redemption_free(inventory, row);
    }
    row = redemption_new(inventory, view);
    row->view.state = HOLD_STATE_TENTATIVE;
    row->view.given_back = true;
    redemption_archive(inventory, row);
}

void redemption_archive_flushed(struct inventory *inventory, uint64_t index)
{
    struct list *archiving = &inventory->redemptions.archiving;
    while (!list_empty(archiving) &&
           redemption_of_link(archiving->next, 0)->version <= index) {
        redemption_free(inventory, redemption_of_link(list_pop(archiving), 0));
    }
}

/* --- Reading ------------------------------------------------------------------------------- */

struct archive_walk {
    const struct inventory *inventory;
    const struct redemption_query *query;
    struct store_cursor *cursor;
    struct redemption found; /* the id and given_back of the cursor's row */
    struct buffer key;
    struct buffer value;
};

static enum status walk_open(struct archive_walk *walk)
{
    const struct redemption_query *query = walk->query;
    const struct redemption_id newest = {-1, {UINT64_MAX, UINT64_MAX}, UINT64_MAX};
    archive_key(walk->inventory, term_of(query),
                query->after.create_ms != 0 ? &query->after : &newest, &walk->key);
    archive_key(walk->inventory, term_of(query), &(struct redemption_id){0},
                &walk->value);
    const struct store_scan scan = {.start = buffer_slice(&walk->key),
                                    .end = buffer_slice(&walk->value)};
    return store_cursor_open(walk->inventory->options.store, &scan, &walk->cursor);
}

/* Stops at the next row of the query's promotion, from the cursor's on. NOT_FOUND at the end. */
static enum status walk_find(struct archive_walk *walk)
{
    struct redemption_id *id = &walk->found.id;
    for (; walk->cursor->valid; store_cursor_next(walk->cursor)) {
        const struct slice value = walk->cursor->value;
        struct key_state key;
        struct reader reader;
        if (!key_parse_state(walk->cursor->key, &key) || value.size < 2) {
            return STATUS_CHECKSUM;
        }
        if (value.data[0] > ROW_VERSION) {
            return STATUS_VERSION;
        }
        reader_init(&reader, key.id);
        (void)read_u8(&reader);
        (void)read_be64(&reader);
        id->create_ms = level_clip(~read_be64(&reader));
        id->hold_id.anchor = ~read_be64(&reader);
        id->hold_id.unique = ~read_be64(&reader);
        id->key = ~read_be64(&reader);
        TRY(reader_finish(&reader));
        archived_wire(WIRE_READER(value, NULL), &walk->found, false);
        if (walk->query->key == 0 || promotion_has_stripe(walk->query->key, id->key)) {
            return STATUS_OK;
        }
    }
    return walk->cursor->status == STATUS_OK ? STATUS_NOT_FOUND : walk->cursor->status;
}

/* Completes `found`, which borrows from the walk. */
static enum status walk_read(struct archive_walk *walk)
{
    struct redemption *found = &walk->found;
    archive_key(walk->inventory,
                term_of(&(struct redemption_query){.key = found->id.key}), &found->id,
                &walk->key);
    enum status status = store_get(walk->inventory->options.store, NULL,
                                   buffer_slice(&walk->key), &walk->value);
    TRY(status == STATUS_NOT_FOUND ? STATUS_CHECKSUM : status);
    struct wire *wire = WIRE_READER(buffer_slice(&walk->value), NULL);
    archived_wire(wire, found, true);
    return wire_finish(wire);
}

static enum status walk_close(struct archive_walk *walk, enum status status)
{
    store_cursor_close(walk->cursor);
    buffer_close(&walk->key);
    buffer_close(&walk->value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status redemption_archive_list(const struct inventory *inventory,
                                    const struct redemption_query *query,
                                    redemption_visitor *visit, void *context)
{
    struct archive_walk walk = {.inventory = inventory, .query = query};
    if (inventory->options.store == NULL) {
        return STATUS_OK;
    }
    enum status status = walk_open(&walk);
    while (status == STATUS_OK && (status = walk_find(&walk)) == STATUS_OK &&
           (archiving_find(inventory, &walk.found.id) != NULL ||
            ((status = walk_read(&walk)) == STATUS_OK && visit(context, &walk.found)))) {
        store_cursor_next(walk.cursor);
    }
    return walk_close(&walk, status);
}

static bool use_is_striped(const struct redemption *use, uint64_t key)
{
    return !use->given_back && use->id.key != key &&
           promotion_has_stripe(key, use->id.key);
}

static void use_count(const struct redemption *use, struct promotion_uses *uses)
{
    struct redemption_claim claim;
    (void)redemption_claim_of(use->prices, &claim);
    uses->decided[PROMOTION_USES_BY_BUYER]++;
    uses->decided[PROMOTION_UNITS_BY_BUYER] += claim.units;
}

enum status redemption_archive_count(const struct inventory *inventory, uint64_t key,
                                     struct hash128 buyer, struct promotion_uses *uses)
{
    const struct list *archiving = &inventory->redemptions.archiving;
    const struct redemption_query query = {.key = key, .buyer = buyer};
    struct archive_walk walk = {.inventory = inventory, .query = &query};
    for (const struct list *link = archiving->next; link != archiving;
         link = link->next) {
        const struct redemption *use = &redemption_of_link(link, 0)->view;
        if (use_is_striped(use, key) && buyer_equal(redemption_buyer(use), buyer)) {
            use_count(use, uses);
        }
    }
    enum status status =
        inventory->options.store != NULL ? walk_open(&walk) : STATUS_NOT_FOUND;
    while (status == STATUS_OK && (status = walk_find(&walk)) == STATUS_OK) {
        if (use_is_striped(&walk.found, key) &&
            archiving_find(inventory, &walk.found.id) == NULL &&
            (status = walk_read(&walk)) == STATUS_OK) {
            use_count(&walk.found, uses);
        }
        store_cursor_next(walk.cursor);
    }
    return walk_close(&walk, status);
}
