/* SPDX-License-Identifier: Apache-2.0 */
/* Lists deliveries. A page token names the next row: its SKU, and `location_id NUL reference`. */
#include "shard/inventory/inventory_private.h"

enum {
    DELIVERY_LOOKED_MAX = 8192, /* for one page */
    DELIVERY_PAGE_LIST_BYTES = 512
                               << 10, /* of packing lists; a page ends after so many */
};

static struct slice list_token(const struct inventory *inventory,
                               const struct delivery_row *row, struct arena *arena)
{
    struct buffer names = {0};
    buffer_append_slice(&names, row->level->location->node.id);
    encode_u8(&names, 0);
    buffer_append_slice(&names, row->reference->node.id);
    const struct slice token =
        token_encode(inventory, arena,
                     &(struct page_token){.kind = INVENTORY_QUERY_LEVEL_LIST,
                                          .first = row->level->sku->node.hash,
                                          .second = (uint64_t)row->view.expected_ms,
                                          .id = row->level->sku->node.id,
                                          .sub_id = buffer_slice(&names)});
    buffer_close(&names);
    return token;
}

static size_t list_resume(const struct delivery_sku *sku, const struct page_token *token)
{
    struct slice reference = token->sub_id;
    const struct slice location_id = inventory_serial_next(&reference);
    return slice_equal(sku->node.id, token->id)
               ? delivery_place(sku, location_id, (int64_t)token->second, reference)
               : 0;
}

static bool list_matches(struct slice filter, struct slice id)
{
    return filter.size == 0 || slice_equal(filter, id);
}

enum status inventory_deliveries(const struct inventory *inventory,
                                 const struct delivery_query *query, struct arena *arena,
                                 struct delivery_page *out)
{
    const struct table *skus = &inventory->deliveries.skus;
    uint32_t size =
        read_page_size(&(struct inventory_query){.page_size = query->page_size});
    struct delivery_listed *found = arena_alloc(arena, size * sizeof *found);
    struct page_token token = {.id = query->sku_id};
    uint32_t looked = 0;
    size_t list_bytes = 0;
    *out = (struct delivery_page){.found = found};
    if (found == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (query->sku_id.size > 0 && state_sku_find(inventory, query->sku_id) == NULL) {
        return STATUS_NOT_FOUND;
    }
    token.first = query->sku_id.size > 0 ? state_hash(inventory, query->sku_id) : 0;
    if (query->page_token.size > 0) {
        TRY(token_decode(inventory, query->page_token, INVENTORY_QUERY_LEVEL_LIST,
                         &token));
    }
    const struct key_range range = inventory->options.range;
    const struct table_node *node = token.first < range.start ? table_next(skus, NULL)
                                    : state_owns(inventory, token.first)
                                        ? table_seek(skus, token.first, token.id)
                                        : NULL;
    for (; node != NULL && list_matches(query->sku_id, node->id);
         node = table_next(skus, node)) {
        const struct delivery_sku *sku =
            CONTAINER_OF(node, const struct delivery_sku, node);
        for (size_t i = list_resume(sku, &token); i < sku->count; i++) {
            const struct delivery_row *row = sku->rows[i];
            const struct delivery_listed listed = {
                node->id, row->level->location->node.id, row->reference->node.id,
                row->view, row->origin};
            bool matches = list_matches(query->location_id, listed.location_id) &&
                           list_matches(query->reference, listed.reference);
            bool full = out->count == size || list_bytes >= DELIVERY_PAGE_LIST_BYTES;
            if ((matches && full) || looked++ == DELIVERY_LOOKED_MAX) {
                out->next_token = list_token(inventory, row, arena);
                return out->next_token.size > 0 ? STATUS_OK : STATUS_TOO_LARGE;
            }
            if (matches) {
                found[out->count++] = listed;
                list_bytes += listed.origin.lot.size;
            }
        }
    }
    return STATUS_OK;
}
