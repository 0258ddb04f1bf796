/* SPDX-License-Identifier: Apache-2.0 */
/* Lots by SKU hash, location and expiry; serial numbers by SKU hash and their own. */
#include "shard/inventory/lot.h"
#include "shard/inventory/lot/lot_private.h"

struct lot_walk {
    const struct inventory *inventory;
    const struct lot_query *query;
    struct lot_page *page;
    uint32_t steps;
};

static bool walk_wants(const struct lot_query *query, const struct lot *lot)
{
    return lot->place->level != NULL && (!query->blocked || lot->blocked) &&
           (query->location_id.size == 0 ||
            slice_equal(query->location_id, lot->place->node.id)) &&
           (query->lot.size == 0 || slice_equal(query->lot, lot->name)) &&
           (query->expire_before_ms == 0 ||
            (lot->expire_ms != 0 && lot->expire_ms < query->expire_before_ms));
}

/* Visits a lot, or one of its serial numbers. False: the page ends before it. */
static bool walk_visit(struct lot_walk *walk, const struct lot *lot,
                       const struct lot_serial *serial)
{
    struct lot_page *page = walk->page;
    const struct lot_book *book = lot->place->book;
    if (page->count == walk->query->page_size || walk->steps++ >= READ_SLICE_LEVELS) {
        return false;
    }
    page->next =
        serial != NULL
            ? (struct lot_cursor){.sku_hash = book->node.hash, .name = serial->node.id}
            : (struct lot_cursor){book->node.hash, lot->place->node.id, lot->expire_ms,
                                  lot->name};
    if (!walk_wants(walk->query, lot)) {
        return true;
    }
    struct inventory_lot *row = &page->rows[page->count++];
    *row = (struct inventory_lot){.sku_id = book->sku->node.id,
                                  .location_id = lot->place->node.id,
                                  .lot = lot->name,
                                  .expire_ms = lot->expire_ms,
                                  .block_reason =
                                      lot_block_reason(walk->inventory, book, lot->name)};
    if (serial != NULL) {
        row->serial = serial->node.id;
        row->buckets[serial->condition] = 1;
    } else {
        memcpy(row->buckets, lot->units, sizeof row->buckets);
    }
    row->buckets[STOCK_BUCKET_ON_HAND] +=
        row->buckets[STOCK_BUCKET_DAMAGED] + row->buckets[STOCK_BUCKET_QUALITY_CONTROL];
    return true;
}

static bool walk_lots(struct lot_walk *walk, const struct lot_book *book,
                      const struct lot_cursor *after)
{
    for (uint32_t i = 0; i < book->sku->level_count; i++) {
        const struct slice location_id = book->sku->levels[i]->location->node.id;
        int order = slice_compare(location_id, after->location_id);
        const struct lot_place *place =
            order >= 0 ? lot_place_find(walk->inventory, book, location_id) : NULL;
        for (size_t k = 0; place != NULL && k < place->count; k++) {
            if ((order > 0 ||
                 lot_compare(place->lots[k], after->expire_ms, after->name) > 0) &&
                !walk_visit(walk, place->lots[k], NULL)) {
                return false;
            }
        }
    }
    return true;
}

/* Blocked lots that are not in stock come first, without a location. */
static bool walk_blocks(struct lot_walk *walk, const struct lot_book *book,
                        const struct lot_cursor *after)
{
    const struct lot_query *query = walk->query;
    struct lot_page *page = walk->page;
    if (after->location_id.size > 0 || query->location_id.size > 0 ||
        query->expire_before_ms != 0) {
        return true;
    }
    const struct table_node *node = table_seek(
        &book->blocks,
        after->name.size > 0 ? lot_block_hash(walk->inventory, after->name) : 0,
        after->name);
    for (; node != NULL; node = table_next(&book->blocks, node)) {
        if (slice_equal(node->id, after->name)) {
            continue;
        }
        if (page->count == query->page_size || walk->steps >= READ_SLICE_LEVELS) {
            return false;
        }
        walk->steps += 1 + book->sku->level_count;
        page->next = (struct lot_cursor){.sku_hash = book->node.hash, .name = node->id};
        if ((query->lot.size == 0 || slice_equal(query->lot, node->id)) &&
            lot_find_in_stock(walk->inventory, book, node->id) == NULL) {
            page->rows[page->count++] = (struct inventory_lot){
                .sku_id = book->sku->node.id,
                .lot = node->id,
                .block_reason = CONTAINER_OF(node, const struct lot_block, node)->reason};
        }
    }
    return true;
}

static bool walk_serials(struct lot_walk *walk, const struct lot_book *book,
                         struct slice after)
{
    const struct table_node *node = table_seek(
        &book->serials, after.size > 0 ? state_hash(walk->inventory, after) : 0, after);
    for (; node != NULL; node = table_next(&book->serials, node)) {
        const struct lot_serial *serial =
            CONTAINER_OF(node, const struct lot_serial, node);
        if (!slice_equal(node->id, after) && !walk_visit(walk, serial->lot, serial)) {
            return false;
        }
    }
    return true;
}

static bool walk_book(struct lot_walk *walk, const struct lot_book *book)
{
    const struct lot_cursor start = {.sku_hash = book->node.hash};
    const struct lot_cursor *after =
        walk->query->cursor.sku_hash == start.sku_hash ? &walk->query->cursor : &start;
    walk->page->next = *after;
    return walk->steps++ < READ_SLICE_LEVELS &&
           (walk->query->serials
                ? walk_serials(walk, book, after->name)
                : walk_blocks(walk, book, after) && walk_lots(walk, book, after));
}

enum status inventory_lots_list(const struct inventory *inventory,
                                const struct lot_query *query, struct lot_page *page)
{
    const struct table *books = &inventory->lots.books;
    struct lot_walk walk = {.inventory = inventory, .query = query, .page = page};
    *page = (struct lot_page){.rows = page->rows};
    if (!state_owns(inventory, query->cursor.sku_hash)) {
        return STATUS_EPOCH_CHANGED;
    }
    if (query->sku_id.size > 0) {
        const struct sku_row *sku = state_sku_find(inventory, query->sku_id);
        page->more = sku != NULL && sku->lots != SKU_LOTS_NONE &&
                     !walk_book(&walk, lot_book(inventory, sku));
        return sku != NULL ? STATUS_OK : STATUS_NOT_FOUND;
    }
    for (const struct table_node *node =
             table_seek(books, query->cursor.sku_hash, slice_of(NULL, 0));
         node != NULL; node = table_next(books, node)) {
        if (!walk_book(&walk, CONTAINER_OF(node, const struct lot_book, node))) {
            page->more = true;
            return STATUS_OK;
        }
    }
    page->next = (struct lot_cursor){.sku_hash = inventory->options.range.end};
    page->more = inventory->options.range.end != 0;
    return STATUS_OK;
}
