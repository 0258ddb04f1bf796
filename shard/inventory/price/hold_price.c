/* SPDX-License-Identifier: Apache-2.0 */
/* What a hold tells the shards of its promotions. redemption.h has the protocol. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

enum {
    VERSION_INDEX_SHIFT = 8, /* no entry changes a hold this often */
};

/* An edit may add a use with a limit to a hold whose earlier uses are in a stripe. */
bool hold_price_belongs(const struct inventory *inventory, const struct price_item *use,
                        uint64_t key)
{
    uint64_t own = promotion_key(use->promotion, inventory->options.hash_seed);
    return price_item_unlimited(use) ? promotion_has_stripe(own, key) : own == key;
}

bool hold_price_promoted(const struct hold_row *hold)
{
    struct price_reader reader;
    struct price_item item;
    if (hold->prices.size == 0) {
        return false;
    }
    prices_open(&reader, hold->prices);
    return prices_next_of(&reader, PRICE_USE, &item);
}

bool hold_price_limited(const struct hold_row *hold, struct slice promotion)
{
    struct price_reader reader;
    struct price_item use;
    if (!prices_need_level_3(hold->prices)) {
        return false;
    }
    for (prices_open(&reader, hold->prices); prices_next_of(&reader, PRICE_USE, &use);) {
        if (!price_item_unlimited(&use) && slice_equal(use.promotion, promotion)) {
            return true;
        }
    }
    return false;
}

/* The permission lives in the idempotency window. Once it has left, one use goes to the promotion's
 * own key again. */
static struct hash128 stripes_permission(uint64_t key)
{
    return requests_tombstone_id((struct inventory_hold_id){0, 0}, key);
}

void hold_price_allow_stripes(struct inventory *inventory, const struct hold_row *hold,
                              uint64_t key)
{
    const struct inventory_identity identity = {.anchor = hold->id.anchor,
                                                .request_id = stripes_permission(key),
                                                .fingerprint = key,
                                                .request_ms = hold->home->ask.request_ms};
    if (requests_find(inventory, identity.request_id) == NULL) {
        requests_remember(inventory, &identity, slice_of(NULL, 0));
    }
}

/* Where a use without limits goes. */
enum unlimited_key {
    UNLIMITED_OWN_KEY,
    UNLIMITED_STRIPE,
    UNLIMITED_STRIPE_IF_ALLOWED,
};

static uint32_t shares_at(const struct inventory *inventory, const struct hold_row *hold,
                          enum unlimited_key unlimited, uint64_t *hashes,
                          uint32_t *first_lines)
{
    struct price_reader reader;
    struct price_item item;
    uint32_t count = 0;
    for (prices_open(&reader, hold->prices); prices_next_of(&reader, PRICE_USE, &item);) {
        uint64_t key = promotion_key(item.promotion, inventory->options.hash_seed);
        uint32_t at = 0, line = 0;
        while (at < count && !hold_price_belongs(inventory, &item, hashes[at])) {
            at++;
        }
        if (at < count) {
            continue;
        }
        while (line + 1 < hold->line_count &&
               !slice_equal(hold->lines[line].sku->node.id, item.sku_id)) {
            line++; /* prices_cover has found it */
        }
        bool striped = price_item_unlimited(&item) && unlimited != UNLIMITED_OWN_KEY &&
                       (unlimited == UNLIMITED_STRIPE ||
                        requests_find(inventory, stripes_permission(key)) != NULL);
        hashes[count] = striped ? promotion_stripe(key, hold->id.anchor) : key;
        first_lines[count++] = line;
    }
    return count;
}

uint32_t hold_price_shares(const struct inventory *inventory, const struct hold_row *hold,
                           uint64_t *hashes, uint32_t *first_lines)
{
    return shares_at(inventory, hold, UNLIMITED_STRIPE_IF_ALLOWED, hashes, first_lines);
}

/* The ledger does not say which key a use without limits went to, so both are told. */
void hold_price_revive(struct inventory *inventory, struct hold_row *hold)
{
    if (!hold_price_promoted(hold)) {
        return;
    }
    size_t most = 2 * (size_t)prices_count(hold->prices);
    uint64_t *hashes = memory_alloc(most * sizeof *hashes);
    uint32_t *first_lines = memory_alloc(most * sizeof *first_lines);
    uint32_t count = shares_at(inventory, hold, UNLIMITED_OWN_KEY, hashes, first_lines);
    count +=
        shares_at(inventory, hold, UNLIMITED_STRIPE, hashes + count, first_lines + count);
    for (uint32_t i = 0; i < count; i++) {
        if (hold_home_share(hold, hashes[i]) == NULL) {
            hold_home_add_share(
                inventory, hold,
                (struct hold_share){.sku_hash = hashes[i], .first_line = first_lines[i]},
                0);
        }
    }
    /* The promotions remember the version that the order had, which the ledger does not. */
    hold->home->version = inventory->apply.position.index << VERSION_INDEX_SHIFT;
    for (uint32_t i = 0; i < hold->home->share_count; i++) {
        hold->home->shares[i].acked = hold->home->version;
    }
    free(hashes);
    free(first_lines);
}

static bool share_of_promotion(const struct inventory *inventory,
                               const struct hold_row *hold,
                               const struct hold_share *share)
{
    struct price_reader reader;
    struct price_item item;
    for (prices_open(&reader, hold->prices); prices_next_of(&reader, PRICE_USE, &item);) {
        if (hold_price_belongs(inventory, &item, share->sku_hash)) {
            return true;
        }
    }
    return false;
}

/* The shards of its SKUs learn all that they need from the step. */
void hold_price_changed(struct inventory *inventory, struct hold_row *hold)
{
    if (!hold_price_promoted(hold)) {
        return;
    }
    struct hold_home *home = hold->home;
    hold_home_changed(inventory, hold);
    for (uint32_t i = 0; i < home->share_count; i++) {
        struct hold_share *share = &home->shares[i];
        if (share->acked + 1 == home->version &&
            !share_of_promotion(inventory, hold, share)) {
            share->acked = home->version;
        }
    }
}

/* Level 4: an order whose lines have their own money knows which of them a quote has priced. */
static int64_t units_by_lines(const struct hold_row *hold, const struct price_item *item)
{
    struct order_details details;
    struct inventory_hold view;
    struct arena arena;
    wide units = -(wide)item->first_unit;
    arena_init(&arena, NULL, 0, 0);
    view_hold_row(hold, &arena, &view);
    (void)order_details_load(view.details, view.line_count, &arena, &details);
    for (uint32_t i = 0; i < view.line_count; i++) {
        if (order_line_quoted_by(&view, &details, i, item) &&
            !details.lines[i].replaces_return) {
            units += view.lines[i].granted -
                     inventory_line_cancelled(&view.lines[i], view.state);
        }
    }
    arena_close(&arena);
    return units < 0 ? 0 : units < item->quantity ? (int64_t)units : item->quantity;
}

/* Units beyond the quoted quantity came later, by a merge or an edit, and have another price or none.
 * From feature level 3 on they are the first to be cancelled,
 * whichever line the cancellation took them from. */
int64_t hold_price_units(const struct inventory *inventory, const struct hold_row *hold,
                         const struct price_item *item)
{
    bool pooled = state_level_3(inventory);
    int64_t quoted = item->quantity;
    wide units = 0;
    if (hold->state == HOLD_STATE_RELEASED || hold->state == HOLD_STATE_EXPIRED ||
        hold->state == HOLD_STATE_ABORTED) {
        return 0;
    }
    const struct order_details head = order_details_head(hold->details);
    if (head.valued && !head.recorded && item->minor_unit != 0) {
        return units_by_lines(hold, item);
    }
    for (uint32_t i = 0; i < hold->line_count && (pooled || quoted > 0); i++) {
        const struct hold_line_row *line = &hold->lines[i];
        if (slice_equal(line->sku->node.id, item->sku_id) &&
            line->kit_role < KIT_ROLE_PART && (pooled || line->quantity <= quoted)) {
            quoted -= pooled ? 0 : line->quantity;
            units += hold->state == HOLD_STATE_CANCELLED
                         ? line->shipped
                         : line->granted - line->cancelled;
        }
    }
    return price_item_units(item, (struct price_units){.ordered = level_clip(units)})
        .ordered;
}

bool hold_price_uses(const struct inventory *inventory, const struct hold_row *hold,
                     const struct hold_share *share)
{
    struct price_reader reader;
    struct price_item item;
    for (prices_open(&reader, hold->prices); prices_next_of(&reader, PRICE_USE, &item);) {
        if (hold_price_belongs(inventory, &item, share->sku_hash) &&
            hold_price_units(inventory, hold, &item) > 0) {
            return true;
        }
    }
    return false;
}

/* Whether the use has moved from this stripe to the promotion's own key. */
static bool use_has_moved(const struct inventory *inventory, const struct hold_row *hold,
                          const struct price_item *use, uint64_t key)
{
    return hold != NULL && hold->step == NULL &&
           key != promotion_key(use->promotion, inventory->options.hash_seed) &&
           hold_price_limited(hold, use->promotion);
}

struct slice hold_price_uses_of(const struct inventory *inventory, struct slice prices,
                                const struct hold_row *hold, uint64_t key,
                                struct arena *arena)
{
    struct price_reader reader;
    struct price_item item;
    struct buffer used = {0};
    for (prices_open(&reader, prices); prices_next_of(&reader, PRICE_USE, &item);) {
        if (!hold_price_belongs(inventory, &item, key)) {
            continue;
        }
        if (used.size == 0) {
            (reader.version_2 ? prices_begin_version_2 : prices_begin)(&used,
                                                                       reader.buyer);
            if (use_has_moved(inventory, hold, &item, key)) {
                break;
            }
        }
        int64_t units =
            hold != NULL ? hold_price_units(inventory, hold, &item) : item.quantity;
        item.kind = PRICE_LINE | (item.minor_unit != 0 ? PRICE_PIECE : 0) | PRICE_USE;
        item.subtotal = money_share(item.subtotal, units, item.quantity);
        item.amount = money_share(item.amount, units, item.quantity);
        item.counted = item.counted < units ? item.counted : units;
        item.quantity = units;
        item.below = (struct price_units){0};
        item.covered = false;
        item.terms = (struct price_terms){0};
        if (units > 0) {
            prices_append(&used, &item);
        }
    }
    struct slice uses = arena_slice(arena, buffer_slice(&used));
    buffer_close(&used);
    return uses;
}

bool hold_price_message(const struct inventory *inventory, const struct hold_row *hold,
                        const struct hold_share *share, struct arena *arena,
                        struct inventory_hold_message *message)
{
    if (hold->prices.size == 0) {
        return false;
    }
    message->prices =
        hold_price_uses_of(inventory, hold->prices, hold, share->sku_hash, arena);
    if (message->prices.size == 0) {
        return false;
    }
    message->line = share->first_line;
    message->reference = hold->reference;
    message->request_ms = hold->home->ask.request_ms;
    if (hold->home->replaced != NULL) {
        message->replaces = hold->home->replaced->unique;
        message->replace_count = hold->home->replaced->count;
    }
    return true;
}
