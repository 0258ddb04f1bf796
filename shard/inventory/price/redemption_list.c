/* SPDX-License-Identifier: Apache-2.0 */
/* Lists redemptions: for each promotion, walks the narrowest index that the query names. */
#include "shard/inventory/inventory_private.h"

struct listing {
    const struct inventory *inventory;
    const struct redemption_query *query;
    struct redemption *found; /* in order; the best query->count so far */
    uint32_t count;
};

static bool listing_matches(const struct redemption_query *query,
                            const struct redemption_row *row)
{
    struct hash128 buyer = row->groups[REDEMPTIONS_OF_BUYER]->value;
    return row->view.state != HOLD_STATE_TENTATIVE &&
           (!buyer_known(query->buyer) ||
            (buyer.high == query->buyer.high && buyer.low == query->buyer.low)) &&
           (query->reference.size == 0 ||
            slice_equal(query->reference, row->view.reference)) &&
           (query->after.create_ms == 0 ||
            redemption_id_compare(&query->after, &row->view.id) < 0);
}

/* False once the page is full of newer ones. */
static bool listing_offer(struct listing *listing, const struct redemption_row *row)
{
    uint32_t at = listing->count, most = listing->query->count;
    while (at > 0 &&
           redemption_id_compare(&row->view.id, &listing->found[at - 1].id) < 0) {
        at--;
    }
    if (at < most && listing_matches(listing->query, row)) {
        listing->count += listing->count < most;
        memmove(&listing->found[at + 1], &listing->found[at],
                (listing->count - 1 - at) * sizeof *listing->found);
        listing->found[at] = row->view;
    }
    return at < most;
}

static void listing_add(struct listing *listing, uint64_t key)
{
    const struct redemption_query *query = listing->query;
    enum redemption_index index = REDEMPTIONS_OF_PROMOTION;
    struct hash128 value = {0};
    const struct redemption_row *row;
    if (order_id_given(query->hold_id)) {
        row = redemption_find(listing->inventory, key, query->hold_id);
        if (row != NULL) {
            (void)listing_offer(listing, row);
        }
        return;
    }
    if (buyer_known(query->buyer)) {
        index = REDEMPTIONS_OF_BUYER;
        value = query->buyer;
    } else if (query->reference.size > 0) {
        index = REDEMPTIONS_OF_REFERENCE;
        value = hash128(query->reference, 0);
    }
    const struct redemption_group *group =
        redemption_group_find(listing->inventory, index, key, value);
    if (group == NULL) {
        return;
    }
    /* A later page starts at the last row of the previous one, if that is still there. */
    row = redemption_find(listing->inventory, key, query->after.hold_id);
    bool resumes = row != NULL && row->groups[index] == group &&
                   redemption_id_compare(&row->view.id, &query->after) == 0;
    const struct list *link = resumes ? &row->links[index] : group->rows.next;
    while (link != &group->rows &&
           listing_offer(listing, redemption_of_link(link, index))) {
        link = link->next;
    }
}

enum status redemption_list(const struct inventory *inventory,
                            const struct redemption_query *query, struct arena *arena,
                            struct redemption **out_found, uint32_t *out_count)
{
    const struct map *promotions =
        &inventory->redemptions.groups[REDEMPTIONS_OF_PROMOTION];
    struct listing listing = {
        .inventory = inventory,
        .query = query,
        .found = arena_alloc(arena, ((size_t)query->count + 1) * sizeof *listing.found)};
    if (listing.found == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (const struct map_node *node = map_next(promotions, NULL); node != NULL;
         node = map_next(promotions, node)) {
        uint64_t key = CONTAINER_OF(node, const struct redemption_group, node)->key;
        if (query->key == 0 || query->key == key) {
            listing_add(&listing, key);
        }
    }
    *out_found = listing.found;
    *out_count = listing.count;
    return STATUS_OK;
}
