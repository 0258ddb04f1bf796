/* SPDX-License-Identifier: Apache-2.0 */
/* The shard of a promotion: votes on uses and follows their holds. See redemption.h. */
#include "shard/inventory/inventory_private.h"

static const uint64_t REDEMPTION_TOMBSTONE = 0x72656465656d6564U; /* its fingerprint */

/* --- Counting ------------------------------------------------------------------------------ */

struct tally {
    uint64_t used;
    uint64_t undecided;
};

/* A replaced hold does not count: the hold's shard lets only it or its replacement live. */
static struct tally group_tally(const struct inventory *inventory,
                                enum redemption_index index, uint64_t key,
                                struct hash128 value,
                                const struct inventory_hold_id *replaced, uint32_t count)
{
    const struct redemption_group *group =
        redemption_group_find(inventory, index, key, value);
    if (group == NULL) {
        return (struct tally){0};
    }
    struct tally tally = {group->used, group->undecided};
    for (uint32_t i = 0; i < count; i++) {
        const struct redemption_row *row = redemption_find(inventory, key, replaced[i]);
        bool repeated = false;
        for (uint32_t k = 0; k < i; k++) {
            repeated = repeated || order_id_equal(replaced[k], replaced[i]);
        }
        if (row == NULL || repeated || row->groups[index] != group) {
            continue;
        }
        tally.undecided -= row->view.state == HOLD_STATE_TENTATIVE;
        tally.used -=
            row->view.state == HOLD_STATE_TENTATIVE || row->view.state == HOLD_STATE_HELD;
    }
    return tally;
}

struct promotion_uses redemption_uses(const struct inventory *inventory, uint64_t key,
                                      struct hash128 buyer,
                                      const struct inventory_hold_id *replaced,
                                      uint32_t replaced_count)
{
    struct tally all = group_tally(inventory, REDEMPTIONS_OF_PROMOTION, key,
                                   (struct hash128){0}, replaced, replaced_count);
    struct tally own = group_tally(inventory, REDEMPTIONS_OF_BUYER, key, buyer, replaced,
                                   replaced_count);
    const struct redemption_group *group = redemption_group_find(
        inventory, REDEMPTIONS_OF_PROMOTION, key, (struct hash128){0});
    return (struct promotion_uses){.total = all.used - all.undecided,
                                   .by_buyer =
                                       buyer_known(buyer) ? own.used - own.undecided : 0,
                                   .striped = group != NULL && group->striped};
}

enum status redemption_striped_uses(const struct inventory *inventory, uint64_t key,
                                    struct hash128 buyer,
                                    const struct inventory_hold_id *replaced,
                                    uint32_t replaced_count, struct promotion_uses *uses)
{
    for (uint64_t i = 0; i < 1U << PROMOTION_STRIPE_BITS; i++) {
        uint64_t stripe = promotion_stripe(key, i << (64 - PROMOTION_STRIPE_BITS));
        if (stripe != key && state_owns(inventory, stripe)) {
            const struct promotion_uses here =
                redemption_uses(inventory, stripe, buyer, replaced, replaced_count);
            uses->total += here.total;
            uses->by_buyer += here.by_buyer;
        }
    }
    return buyer_known(buyer)
               ? redemption_archive_count(inventory, key, buyer, &uses->by_buyer)
               : STATUS_OK;
}

static enum status limit_verdict(struct tally tally, uint64_t limit)
{
    if (limit == 0 || tally.used < limit) {
        return STATUS_OK;
    }
    return tally.used - tally.undecided < limit ? STATUS_STOCK_CONTENDED
                                                : STATUS_PROMOTION_EXHAUSTED;
}

static enum status redemption_verdict(const struct inventory *inventory,
                                      const struct inventory_hold_message *message,
                                      struct hash128 buyer, const struct price_item *item)
{
    struct inventory_hold_id replaced[INVENTORY_REPLACES_MAX];
    uint64_t key = message->sku_hash;
    uint32_t count = message->replace_count;
    if (count > INVENTORY_REPLACES_MAX) {
        return STATUS_INVALID;
    }
    if (message->request_ms <= inventory->floor_ms) {
        return STATUS_REQUEST_ID_EXPIRED; /* its tombstone may be gone */
    }
    for (uint32_t i = 0; i < count; i++) {
        replaced[i] =
            (struct inventory_hold_id){message->hold_id.anchor, message->replaces[i]};
    }
    enum status total =
        limit_verdict(group_tally(inventory, REDEMPTIONS_OF_PROMOTION, key,
                                  (struct hash128){0}, replaced, count),
                      item->limit_total);
    enum status own = limit_verdict(
        group_tally(inventory, REDEMPTIONS_OF_BUYER, key, buyer, replaced, count),
        item->limit_per_customer);
    return total == STATUS_OK || own == STATUS_PROMOTION_EXHAUSTED ? own : total;
}

/* --- Messages ------------------------------------------------------------------------------ */

uint64_t redemption_buried(const struct inventory *inventory,
                           struct inventory_hold_id hold_id, uint64_t key)
{
    const struct request_record *record =
        requests_find(inventory, requests_tombstone_id(hold_id, key));
    return record != NULL && record->result_size == sizeof(uint64_t)
               ? load_be64(record->result)
               : 0;
}

static void redemption_bury(struct inventory *inventory,
                            const struct inventory_hold_message *message)
{
    const struct inventory_identity identity = {
        .anchor = message->sku_hash,
        .request_id = requests_tombstone_id(message->hold_id, message->sku_hash),
        .fingerprint = REDEMPTION_TOMBSTONE,
        .request_ms = message->request_ms,
    };
    uint8_t version[sizeof message->version];
    store_be64(version, message->version);
    if (redemption_buried(inventory, message->hold_id, message->sku_hash) <
        message->version) {
        requests_remember(inventory, &identity, slice_of(version, sizeof version));
    }
}

static void redemption_prepare(struct inventory *inventory,
                               const struct inventory_hold_message *message)
{
    const struct redemption_row *row =
        redemption_find(inventory, message->sku_hash, message->hold_id);
    if (row == NULL && message->version <= redemption_buried(inventory, message->hold_id,
                                                             message->sku_hash)) {
        return;
    }
    struct price_reader reader;
    struct price_item item;
    prices_open(&reader, message->prices);
    /* A best-effort hold may have been granted none of the discounted units. */
    bool takes = row == NULL && prices_next(&reader, &item);
    enum status status =
        takes ? redemption_verdict(inventory, message, reader.buyer, &item) : STATUS_OK;
    if (takes && status == STATUS_OK) {
        const struct redemption view = {
            .id = {inventory->log_ms, message->hold_id, message->sku_hash},
            .state = HOLD_STATE_TENTATIVE,
            .reference = message->reference,
            .prices = message->prices};
        redemption_put(inventory, &view, message->version);
    }
    bool striped =
        takes && status == STATUS_OK && state_level_3(inventory) &&
        price_item_unlimited(&item) &&
        promotion_key(item.promotion, inventory->options.hash_seed) == message->sku_hash;
    if (striped) {
        redemption_mark_striped(inventory, message->sku_hash);
    }
    const struct inventory_hold_message vote = {
        .striped = striped,
        .hold_id = message->hold_id,
        .sku_hash = message->sku_hash,
        .version = message->version,
        .code = result_code(status),
        .field = status == STATUS_OK ? INVENTORY_FIELD_NONE : INVENTORY_FIELD_SKU_ID,
        .line = message->line};
    hold_mail_put(inventory, INVENTORY_HOLD_VOTE, message->hold_id.anchor, &vote);
}

static void redemption_follow(struct inventory *inventory, struct redemption_row *row,
                              const struct inventory_hold_message *message)
{
    struct price_reader reader;
    struct price_item item;
    prices_open(&reader, message->prices);
    /* A use that was given back may be someone else's by the time that its order is reopened. */
    bool used = prices_next(&reader, &item) &&
                !(row != NULL && row->view.given_back && state_level_3(inventory));
    bool was_order =
        message->state == HOLD_STATE_CANCELLED || message->state == HOLD_STATE_FULFILLED;
    if (row != NULL && (used || was_order || row->view.given_back)) {
        struct redemption view = row->view;
        view.state = message->state;
        view.given_back = !used;
        view.prices = used ? message->prices : view.prices;
        redemption_put(inventory, &view, message->version);
    } else if (!used) {
        if (row != NULL) {
            redemption_delete(inventory, row);
        }
        redemption_bury(inventory, message);
    }
}

void redemption_take(struct inventory *inventory, enum inventory_command_kind kind,
                     const struct inventory_hold_message *message)
{
    if (kind == INVENTORY_HOLD_PREPARE) {
        redemption_prepare(inventory, message);
        return;
    }
    if (message->recall.step != RECALL_NONE && message->recall.step != RECALL_ABSENT) {
        redemption_recall_take(inventory, message);
        return;
    }
    struct redemption_row *row =
        redemption_find(inventory, message->sku_hash, message->hold_id);
    /* An orphan is released without prices, and has no shard that would repeat the message. */
    if (message->recall.step == RECALL_NONE && message->prices.size > 0 &&
        redemption_recall_begin(inventory, row, message)) {
        return;
    }
    if (row == NULL || row->version < message->version) {
        redemption_follow(inventory, row, message);
    }
    const struct inventory_hold_message ack = {.hold_id = message->hold_id,
                                               .sku_hash = message->sku_hash,
                                               .version = message->version};
    hold_mail_put(inventory, INVENTORY_HOLD_ACK, message->hold_id.anchor, &ack);
}
