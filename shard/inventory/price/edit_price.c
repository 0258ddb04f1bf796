/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The quote of an edit or an exchange, at the hold's shard (feature level 3). A promotion that the order
 * does not use yet, or whose units are limited, is one more participant of the step.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

/* The hold's first use of the promotion that still has units. */
static bool hold_use_of(const struct inventory *inventory, const struct hold_row *hold,
                        struct slice promotion, struct price_item *out_use)
{
    struct price_reader reader;
    for (prices_open(&reader, hold->prices);
         prices_next_of(&reader, PRICE_USE, out_use);) {
        if (slice_equal(out_use->promotion, promotion) &&
            hold_price_units(inventory, hold, out_use) > 0) {
            return true;
        }
    }
    return false;
}

static bool step_adds(const struct order_step *step)
{
    for (uint32_t i = 0; i < step->item_count; i++) {
        enum order_action action = step->items[i].action;
        if (action == ORDER_MOVE || action == ORDER_UNSHIP) {
            return false; /* their new lines have no new units */
        }
        if (order_item_adds(&step->items[i])) {
            return true;
        }
    }
    return false;
}

static struct hash128 buyer_of(struct slice prices)
{
    struct price_reader reader;
    prices_open(&reader, prices);
    return reader.buyer;
}

/* The order's use is counted already, perhaps in a stripe, so only a limit in units concerns it. */
struct slice edit_price_adopt(const struct inventory *inventory,
                              const struct hold_row *hold, struct slice prices,
                              struct arena *arena)
{
    struct price_reader reader;
    struct price_item item, earlier;
    struct buffer out = {0};
    if (prices.size == 0 || !hold_price_promoted(hold)) {
        return prices;
    }
    prices_open(&reader, prices);
    (reader.version_2 ? prices_begin_version_2 : prices_begin)(&out, reader.buyer);
    while (prices_next(&reader, &item)) {
        if (item.kind & PRICE_USE && (item.limit_total | item.limit_per_customer) != 0 &&
            hold_use_of(inventory, hold, item.promotion, &earlier) &&
            price_item_unlimited(&earlier)) {
            item.limit_total = item.limit_per_customer = 0;
        }
        prices_append(&out, &item);
    }
    const struct slice adopted = arena_slice(arena, buffer_slice(&out));
    buffer_close(&out);
    return adopted;
}

/* --- Checking ------------------------------------------------------------------------------ */

/* The key of a promotion that the order cannot use again, or 0. */
static uint64_t quote_repeated_use(const struct inventory *inventory,
                                   const struct order_step *step)
{
    struct price_reader reader;
    struct price_item use, earlier;
    for (prices_open(&reader, step->prices); prices_next_of(&reader, PRICE_USE, &use);) {
        if (hold_use_of(inventory, step->hold, use.promotion, &earlier) &&
            (use.per_order || use.code_id != earlier.code_id)) {
            return promotion_key(use.promotion, inventory->options.hash_seed);
        }
    }
    return 0;
}

static enum status quote_verdict(const struct inventory *inventory,
                                 const struct order_step *step, int64_t expire_ms,
                                 enum inventory_field *out_field)
{
    const struct slice frozen = step->hold->prices;
    const struct hash128 buyer = buyer_of(frozen), quoted = buyer_of(step->prices);
    struct price_item old, added;
    if (step->prices.size > 0 && expire_ms <= inventory->log_ms) {
        return expire_ms == INVENTORY_QUOTE_UNVERIFIED ? STATUS_BAD_TOKEN
                                                       : STATUS_QUOTE_EXPIRED;
    }
    *out_field = INVENTORY_FIELD_QUOTE_TOTALS;
    bool has_totals = prices_find_totals(frozen, &old);
    if (step->details != NULL &&
        step->details->minor_unit != 0) { /* perhaps recorded ones */
        old = (struct price_item){.list = order_amount(step->details, 0),
                                  .minor_unit = step->details->minor_unit};
        has_totals = true;
    }
    if (has_totals && !(prices_find_totals(step->prices, &added) &&
                        currency_equal(old.list.currency, added.list.currency) &&
                        old.minor_unit == added.minor_unit)) {
        return STATUS_INVALID;
    }
    *out_field = INVENTORY_FIELD_QUOTE;
    if (buyer_known(buyer) && buyer_known(quoted) && !buyer_equal(buyer, quoted)) {
        return STATUS_INVALID;
    }
    if (step->prices.size > 0 &&
        2 * prices_count(frozen) + 2 * prices_count(step->prices) > PRICE_RECORDS_MAX) {
        return STATUS_QUANTITY_LIMIT; /* a record of version 1 becomes up to two */
    }
    return quote_repeated_use(inventory, step) != 0 ? STATUS_PROMOTION_EXHAUSTED
                                                    : STATUS_OK;
}

bool edit_price_check(const struct inventory *inventory, const struct order_step *step,
                      int64_t quote_expire_ms, struct inventory_outcome *out)
{
    enum inventory_field field = INVENTORY_FIELD_NONE;
    enum status status = step_adds(step) && !step->even_exchange
                             ? quote_verdict(inventory, step, quote_expire_ms, &field)
                             : STATUS_OK;
    if (status == STATUS_PROMOTION_EXHAUSTED && state_level_4(inventory)) {
        out->etag = quote_repeated_use(inventory, step);
    }
    if (status != STATUS_OK) {
        outcome_refuse(out, status, field);
    }
    return status == STATUS_OK;
}

/* --- Participants -------------------------------------------------------------------------- */

static uint64_t use_key(const struct inventory *inventory, const struct hold_row *hold,
                        const struct price_item *use)
{
    uint64_t key = promotion_key(use->promotion, inventory->options.hash_seed);
    if (hold_price_limited(hold, use->promotion)) {
        return key;
    }
    for (uint32_t i = 0; hold->home != NULL && i < hold->home->share_count; i++) {
        if (hold_price_belongs(inventory, use, hold->home->shares[i].sku_hash)) {
            return hold->home->shares[i].sku_hash;
        }
    }
    return key;
}

void edit_price_add_peers(const struct inventory *inventory, struct order_step *step)
{
    struct price_reader reader;
    struct price_item use, earlier;
    for (prices_open(&reader, step->prices); prices_next_of(&reader, PRICE_USE, &use);) {
        uint64_t key = use_key(inventory, step->hold, &use);
        uint32_t at = 0;
        while (at < step->peer_count && step->peers[at].key != key) {
            at++;
        }
        if (at == step->peer_count &&
            (price_item_limits_units(&use) ||
             !hold_use_of(inventory, step->hold, use.promotion, &earlier))) {
            step->peers[step->peer_count++].key = key;
        }
    }
}

/* The item that adds the first SKU with a use under this key. NULL: the key is no promotion's. */
static const struct inventory_order_item *step_item_of(const struct inventory *inventory,
                                                       const struct order_step *step,
                                                       uint64_t key)
{
    struct price_reader reader;
    struct price_item use;
    for (prices_open(&reader, step->prices); prices_next_of(&reader, PRICE_USE, &use);) {
        for (uint32_t i = 0;
             hold_price_belongs(inventory, &use, key) && i < step->item_count; i++) {
            if (step->items[i].action == ORDER_ADD &&
                slice_equal(step->items[i].sku_id, use.sku_id)) {
                return &step->items[i];
            }
        }
    }
    return NULL;
}

static bool step_states_use(const struct inventory *inventory,
                            const struct order_step *step, uint64_t key)
{
    struct price_reader reader;
    struct price_item use;
    for (prices_open(&reader, step->prices);
         step->statement.size > 0 && prices_next_of(&reader, PRICE_USE, &use);) {
        if (hold_price_belongs(inventory, &use, key)) {
            return true;
        }
    }
    return false;
}

void edit_price_restate(struct inventory *inventory, const struct order_step *step)
{
    struct hold_row *hold = step->hold;
    if (step->prices.size > 0 && !slice_equal(step->prices, hold->prices)) {
        state_hold_replace(inventory, &hold->prices, step->prices);
    }
    for (uint32_t i = 0; i < step->peer_count; i++) {
        const uint64_t key = step->peers[i].key;
        if (step_states_use(inventory, step, key) && hold_home_share(hold, key) == NULL) {
            hold_home_add_share(inventory, hold, (struct hold_share){.sku_hash = key},
                                step->ask.request_ms);
        }
    }
}

void edit_price_message(const struct inventory *inventory, const struct order_step *step,
                        struct arena *arena, struct inventory_hold_message *message)
{
    const struct inventory_order_item *item =
        step_item_of(inventory, step, message->sku_hash);
    message->fact = step_states_use(inventory, step, message->sku_hash);
    if ((item != NULL || message->fact) && step->phase != ORDER_PHASE_ABORT) {
        bool prepares = step->phase == ORDER_PHASE_PREPARE;
        message->line = item != NULL ? item->asked : 0;
        message->prices =
            hold_price_uses_of(inventory, prepares ? step->prices : step->hold->prices,
                               prepares ? NULL : step->hold, message->sku_hash, arena);
    } else if (message->item_count > 0 && step->statement.size == 0 &&
               !order_id_given(step->donor)) {
        price_terms_tell_expiry(step->prices, message->items[0].sku_id, message);
    }
}

/* A use that has moved to its promotion's own key now leaves its stripe. */
void edit_price_finish(struct inventory *inventory, const struct order_step *step)
{
    struct hold_row *hold = step->hold;
    struct price_reader reader;
    struct price_item use;
    if (step->prices.size == 0 || step->phase != ORDER_PHASE_APPLY) {
        return;
    }
    if (step->statement.size >
        0) { /* its uses are COMMITTED, although the order may have ended */
        hold_price_changed(inventory, hold);
        return;
    }
    for (prices_open(&reader, step->prices); prices_next_of(&reader, PRICE_USE, &use);) {
        uint64_t key = promotion_key(use.promotion, inventory->options.hash_seed);
        uint64_t stripe = promotion_stripe(key, hold->id.anchor);
        if (!price_item_unlimited(&use) && stripe != key &&
            hold_home_share(hold, stripe) != NULL) {
            hold_price_changed(inventory, hold);
            return;
        }
    }
}

/* --- Applying ------------------------------------------------------------------------------ */

/* Appends the hold's prices so far, closed at their present units, or those of the quote on top of them. */
static void prices_stack(struct buffer *out, struct slice prices,
                         const struct inventory_hold *before, bool on_top)
{
    struct price_reader reader;
    struct price_item item;
    for (prices_open(&reader, prices); prices_next(&reader, &item);) {
        if (item.kind & PRICE_LINE) {
            const struct price_units all = price_units_of(before, item.sku_id);
            item.most = on_top && item.covered ? item.most : price_item_units(&item, all);
            item.covered = item.covered || !on_top;
            if (on_top) { /* the lines of a merged cart may be stacked already */
                item.below = (struct price_units){
                    level_clip((wide)all.sold + item.below.sold),
                    level_clip((wide)all.ordered + item.below.ordered),
                    level_clip((wide)all.kept + item.below.kept)};
            }
        }
        prices_append(out, &item);
    }
}

static void hold_reprice(struct inventory *inventory, const struct order_step *step,
                         const struct inventory_hold *before)
{
    struct hold_row *hold = step->hold;
    const struct hash128 buyer = buyer_of(hold->prices);
    struct buffer prices = {0};
    prices_begin_version_2(&prices, buyer_known(buyer) ? buyer : buyer_of(step->prices));
    prices_stack(&prices, hold->prices, before, false);
    prices_stack(&prices, step->prices, before, true);
    state_hold_replace(inventory, &hold->prices, buffer_slice(&prices));
    buffer_close(&prices);
    for (uint32_t i = 0; i < step->peer_count; i++) {
        uint64_t key = step->peers[i].key;
        const struct inventory_order_item *item = step_item_of(inventory, step, key);
        if (item != NULL && hold_home_share(hold, key) == NULL) {
            hold_home_add_share(
                inventory, hold,
                (struct hold_share){.sku_hash = key, .first_line = item->line},
                step->ask.request_ms);
        }
    }
}

static bool step_frees_limited_units(const struct order_step *step)
{
    struct price_reader reader;
    struct price_item use;
    bool cancels = false;
    for (uint32_t i = 0; i < step->item_count; i++) {
        cancels = cancels || step->items[i].action == ORDER_CANCEL;
    }
    for (prices_open(&reader, step->hold->prices);
         cancels && prices_next_of(&reader, PRICE_USE, &use);) {
        if (price_item_limits_units(&use)) {
            return true;
        }
    }
    return false;
}

static bool step_returns(const struct order_step *step)
{
    return step->item_count > 0 && order_returns(step->items[0].action);
}

/* The kits that the returned units of a part belong to. */
static int64_t kits_of_part(const struct inventory_hold *hold,
                            const struct inventory_order_item *item)
{
    const uint16_t role = hold->lines[item->line].kit_role;
    wide units = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        bool same = line->kit_role == role && slice_equal(line->sku_id, item->sku_id);
        units += same ? line->quantity : 0;
    }
    wide scaled = (wide)item->quantity * hold->lines[role - KIT_ROLE_PART].quantity;
    return units > 0 ? level_clip((scaled + units - 1) / units) : 0;
}

/* The units of each line that the step returns. Parts count for their kit. */
static int64_t *step_returned(const struct order_step *step,
                              const struct inventory_hold *hold, struct arena *arena)
{
    int64_t *units = arena_zalloc(arena, hold->line_count * sizeof *units);
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (!order_returns(item->action)) {
            continue;
        }
        const uint16_t role = hold->lines[item->line].kit_role;
        if (role == KIT_ROLE_NONE) {
            units[item->line] += item->quantity;
        } else if (role >= KIT_ROLE_PART) {
            int64_t kits = kits_of_part(hold, item), *most = &units[role - KIT_ROLE_PART];
            *most = kits > *most ? kits : *most;
        }
    }
    return units;
}

/* Whether all of those units have totals. */
static bool returns_are_priced(const struct inventory_hold *hold, const int64_t *returned)
{
    struct price_reader reader;
    struct price_item line;
    wide unpriced = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        unpriced += returned[i];
    }
    for (prices_open(&reader, hold->prices);
         prices_next_of(&reader, PRICE_LINE, &line);) {
        const struct price_units before = price_units_of(hold, line.sku_id);
        struct price_units after = before;
        for (uint32_t i = 0; line.minor_unit != 0 && i < hold->line_count; i++) {
            after.kept -=
                slice_equal(hold->lines[i].sku_id, line.sku_id) ? returned[i] : 0;
        }
        unpriced -=
            price_item_units(&line, before).kept - price_item_units(&line, after).kept;
    }
    return unpriced == 0;
}

struct inventory_money edit_price_value(const struct order_step *step)
{
    struct inventory_money value = {0};
    if (step_returns(step) && prices_need_level_3(step->hold->prices)) {
        struct inventory_hold view;
        struct arena arena;
        arena_init(&arena, NULL, 0, 0);
        view_hold_row(step->hold, &arena, &view);
        if (returns_are_priced(&view, step_returned(step, &view, &arena))) {
            value = hold_kept_value(&view);
        }
        arena_close(&arena);
    }
    return value;
}

void edit_price_apply(struct inventory *inventory, const struct order_step *step,
                      uint32_t line_count, const struct inventory_money *value,
                      struct inventory_outcome *out)
{
    struct hold_row *hold = step->hold;
    struct inventory_hold before;
    struct arena arena;
    if (step->prices.size == 0 && !prices_need_level_3(hold->prices)) {
        return;
    }
    bool adds = step_adds(step);
    if (adds || money_given(value)) {
        arena_init(&arena, NULL, 0, 0);
        view_hold_row(hold, &arena, &before);
        before.line_count = line_count;
        if (money_given(value)) {
            const struct inventory_money kept = hold_kept_value(&before);
            out->refund =
                money_of(value->currency, money_nanos(value) - money_nanos(&kept));
        }
        if (adds) {
            hold_reprice(inventory, step, &before);
        }
        arena_close(&arena);
    }
    if ((step->prices.size > 0 && !order_id_given(step->donor)) ||
        step_frees_limited_units(step)) {
        hold_price_changed(inventory, hold);
    }
}
