/* SPDX-License-Identifier: Apache-2.0 */
/* Lists redemptions: for each key, and in the archive, walks the narrowest index that the query names. */
#include "shard/inventory/inventory_private.h"

struct listing {
    const struct inventory *inventory;
    const struct redemption_query *query;
    struct arena *arena;
    struct redemption *found; /* in order; the best query->count so far */
    uint32_t count;
    size_t copied_bytes;
    bool failed; /* the arena is full */
};

static bool listing_matches(const struct redemption_query *query,
                            const struct redemption *use)
{
    return use->state != HOLD_STATE_TENTATIVE &&
           (query->key == 0 || promotion_has_stripe(query->key, use->id.key)) &&
           (!order_id_given(query->hold_id) ||
            order_id_equal(query->hold_id, use->id.hold_id)) &&
           ((!buyer_known(query->buyer) && query->guest_order_count == 0) ||
            buyer_equal(redemption_buyer(use), query->buyer)) &&
           (query->reference.size == 0 ||
            slice_equal(query->reference, use->reference)) &&
           (query->after.create_ms == 0 ||
            redemption_id_compare(&query->after, &use->id) < 0);
}

/* False once the page is full of newer ones. `*out_listed` is where it went, if anywhere. */
static bool listing_insert(struct listing *listing, const struct redemption *use,
                           struct redemption **out_listed)
{
    uint32_t at = listing->count, most = listing->query->count;
    int order = -1;
    while (at > 0 &&
           (order = redemption_id_compare(&use->id, &listing->found[at - 1].id)) < 0) {
        at--;
    }
    if (at < most && order != 0 && listing_matches(listing->query, use)) {
        listing->count += listing->count < most;
        memmove(&listing->found[at + 1], &listing->found[at],
                (listing->count - 1 - at) * sizeof *listing->found);
        listing->found[at] = *use;
        *out_listed = &listing->found[at];
    }
    return at < most;
}

static bool listing_offer(struct listing *listing, const struct redemption_row *row)
{
    struct redemption *listed;
    return listing_insert(listing, &row->view, &listed);
}

/* Past the size of a page, one more shows that the list goes on, and none after it is listed. */
static bool listing_offer_archived(void *context, const struct redemption *use)
{
    struct listing *listing = context;
    struct redemption *listed = NULL;
    bool room = listing_insert(listing, use, &listed);
    if (listed == NULL) {
        return room;
    }
    listed->reference = arena_slice(listing->arena, use->reference);
    listed->prices = arena_slice(listing->arena, use->prices);
    listing->failed = listed->reference.size != use->reference.size ||
                      listed->prices.size != use->prices.size;
    if (listing->copied_bytes >= REDEMPTION_PAGE_BYTES) {
        listing->count = (uint32_t)(listed - listing->found) + 1;
        return false;
    }
    listing->copied_bytes += use->prices.size;
    return !listing->failed;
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

static enum status listing_gather(struct listing *listing)
{
    const struct inventory *inventory = listing->inventory;
    const struct redemption_query *query = listing->query;
    const struct map *promotions =
        &inventory->redemptions.groups[REDEMPTIONS_OF_PROMOTION];
    for (const struct map_node *node = map_next(promotions, NULL); node != NULL;
         node = map_next(promotions, node)) {
        const struct redemption_group *group =
            CONTAINER_OF(node, const struct redemption_group, node);
        if (!list_empty(&group->rows) &&
            (query->key == 0 || promotion_has_stripe(query->key, group->key))) {
            listing_add(listing, group->key);
        }
    }
    const struct list *archiving = &inventory->redemptions.archiving;
    for (const struct list *link = archiving->previous; link != archiving;
         link = link->previous) {
        (void)listing_offer(listing, redemption_of_link(link, 0));
    }
    listing->copied_bytes = 0;
    TRY(redemption_archive_list(inventory, query, listing_offer_archived, listing));
    return listing->failed ? STATUS_TOO_LARGE : STATUS_OK;
}

enum status redemption_list(const struct inventory *inventory,
                            const struct redemption_query *query, struct arena *arena,
                            struct redemption **out_found, uint32_t *out_count)
{
    struct redemption_query each = *query;
    struct listing listing = {
        .inventory = inventory,
        .query = &each,
        .arena = arena,
        .found = arena_alloc(arena, ((size_t)query->count + 1) * sizeof *listing.found)};
    if (listing.found == NULL) {
        return STATUS_TOO_LARGE;
    }
    TRY(query->guest_order_count == 0 ? listing_gather(&listing) : STATUS_OK);
    for (uint32_t i = 0; i < query->guest_order_count; i++) {
        each.hold_id = query->guest_orders[i];
        if (!order_id_given(query->hold_id) ||
            order_id_equal(query->hold_id, each.hold_id)) {
            TRY(listing_gather(&listing));
        }
    }
    *out_found = listing.found;
    *out_count = listing.count;
    return STATUS_OK;
}
