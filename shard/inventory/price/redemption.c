/* SPDX-License-Identifier: Apache-2.0 */
/* The shard of a promotion: votes on uses and follows their holds. See redemption.h. */
#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"

static const uint64_t REDEMPTION_TOMBSTONE = 0x72656465656d6564U; /* its fingerprint */

/* --- Counting ------------------------------------------------------------------------------ */

/* Sets a group's counts of uses and of units; PROMOTION_COUNTS stands for none. A replaced hold does not
 * count: the hold's shard lets only it or its replacement live. */
static void group_count(const struct inventory *inventory,
                        const struct redemption_group *group,
                        const struct promotion_user *user,
                        const enum promotion_count counts[2], struct promotion_uses *out)
{
    if (group == NULL) {
        return;
    }
    uint64_t undecided[2] = {group->undecided, group->undecided_units};
    uint64_t decided[2] = {group->used - undecided[0], group->units - undecided[1]};
    for (uint32_t i = 0; i < user->replaced_count; i++) {
        const struct redemption_row *row =
            redemption_find(inventory, group->key, user->replaced[i]);
        bool member = false;
        for (unsigned index = 0; row != NULL && index < REDEMPTION_INDEXES; index++) {
            member = member || row->groups[index] == group;
        }
        for (uint32_t k = 0; k < i; k++) {
            member = member && !order_id_equal(user->replaced[k], user->replaced[i]);
        }
        if (member && (row->view.state == HOLD_STATE_TENTATIVE ||
                       row->view.state == HOLD_STATE_HELD)) {
            uint64_t *from = row->view.state == HOLD_STATE_HELD ? decided : undecided;
            from[0]--;
            from[1] -= row->units;
        }
    }
    for (unsigned i = 0; i < 2 && counts[i] != PROMOTION_COUNTS; i++) {
        out->decided[counts[i]] = decided[i];
        out->undecided[counts[i]] = undecided[i];
    }
}

struct promotion_uses redemption_uses(const struct inventory *inventory, uint64_t key,
                                      const struct promotion_user *user)
{
    const struct {
        enum redemption_index index;
        struct hash128 value;
        enum promotion_count counts[2];
    } groups[] = {
        {REDEMPTIONS_OF_PROMOTION, {0}, {PROMOTION_USES, PROMOTION_UNITS}},
        {REDEMPTIONS_OF_BUYER,
         user->buyer,
         {PROMOTION_USES_BY_BUYER, PROMOTION_UNITS_BY_BUYER}},
        {REDEMPTIONS_OF_CODE,
         {.low = user->code_id},
         {PROMOTION_USES_BY_CODE, PROMOTION_COUNTS}},
    };
    struct promotion_uses uses = {0};
    for (size_t i = 0; i < sizeof groups / sizeof groups[0]; i++) {
        if (i == 0 || buyer_known(groups[i].value)) {
            const struct redemption_group *group =
                redemption_group_find(inventory, groups[i].index, key, groups[i].value);
            group_count(inventory, group, user, groups[i].counts, &uses);
            uses.striped = uses.striped || (group != NULL && group->striped);
        }
    }
    return uses;
}

enum status redemption_striped_uses(const struct inventory *inventory, uint64_t key,
                                    const struct promotion_user *user,
                                    struct promotion_uses *uses)
{
    for (uint64_t i = 0; i < 1U << PROMOTION_STRIPE_BITS; i++) {
        uint64_t stripe = promotion_stripe(key, i << (64 - PROMOTION_STRIPE_BITS));
        if (stripe != key && state_owns(inventory, stripe)) {
            const struct promotion_uses here = redemption_uses(inventory, stripe, user);
            for (unsigned count = 0; count < PROMOTION_COUNTS; count++) {
                uses->decided[count] += here.decided[count];
            }
        }
    }
    return buyer_known(user->buyer)
               ? redemption_archive_count(inventory, key, user->buyer, uses)
               : STATUS_OK;
}

/* `has_use`: the hold has a use already, and only adds units to it. */
static enum status claim_verdict(const struct redemption_claim *claim,
                                 const struct promotion_uses *uses, bool has_use)
{
    const struct price_item *use = &claim->use;
    const uint64_t limits[PROMOTION_COUNTS] = {
        [PROMOTION_USES] = use->limit_total,
        [PROMOTION_USES_BY_BUYER] = use->limit_per_customer,
        [PROMOTION_USES_BY_CODE] = use->code_id != 0 && !MUTANT(code_reused),
        [PROMOTION_UNITS] = use->limit_units,
        [PROMOTION_UNITS_BY_BUYER] = use->limit_units_per_customer};
    enum status status = STATUS_OK;
    for (unsigned i = has_use ? PROMOTION_UNITS : 0; i < PROMOTION_COUNTS; i++) {
        wide taken = (wide)uses->decided[i] + (i >= PROMOTION_UNITS ? claim->units : 1);
        if (limits[i] != 0 && taken > limits[i]) {
            return STATUS_PROMOTION_EXHAUSTED;
        }
        if (limits[i] != 0 && taken + uses->undecided[i] > limits[i] &&
            !(MUTANT(units_undecided_free) && i >= PROMOTION_UNITS)) {
            status = STATUS_STOCK_CONTENDED;
        }
    }
    return status;
}

static enum status redemption_verdict(const struct inventory *inventory,
                                      const struct inventory_hold_message *message,
                                      const struct redemption_claim *claim, bool has_use)
{
    struct inventory_hold_id replaced[INVENTORY_REPLACES_MAX];
    const struct promotion_user user = {claim->buyer, claim->use.code_id, replaced,
                                        message->replace_count};
    if (user.replaced_count > INVENTORY_REPLACES_MAX) {
        return STATUS_INVALID;
    }
    if (message->request_ms <= inventory->floor_ms) {
        return STATUS_REQUEST_ID_EXPIRED; /* its tombstone may be gone */
    }
    for (uint32_t i = 0; i < user.replaced_count; i++) {
        replaced[i] =
            (struct inventory_hold_id){message->hold_id.anchor, message->replaces[i]};
    }
    const struct promotion_uses uses =
        redemption_uses(inventory, message->sku_hash, &user);
    return claim_verdict(claim, &uses, has_use);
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
    struct redemption_claim claim;
    /* A best-effort hold may have been granted none of the discounted units. */
    bool takes = row == NULL && redemption_claim_of(message->prices, &claim);
    enum status status =
        takes ? redemption_verdict(inventory, message, &claim, false) : STATUS_OK;
    if (takes && status == STATUS_OK) {
        const struct redemption view = {
            .id = {inventory->log_ms, message->hold_id, message->sku_hash},
            .state = HOLD_STATE_TENTATIVE,
            .reference = message->reference,
            .prices = message->prices};
        redemption_put(inventory, &view, message->version);
    }
    bool striped = takes && status == STATUS_OK && state_level_3(inventory) &&
                   price_item_unlimited(&claim.use) &&
                   promotion_key(claim.use.promotion, inventory->options.hash_seed) ==
                       message->sku_hash;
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

/* --- Edits --------------------------------------------------------------------------------- */

enum status redemption_edit_verdict(const struct inventory *inventory,
                                    const struct inventory_hold_message *message)
{
    const struct redemption_row *row =
        redemption_find(inventory, message->sku_hash, message->hold_id);
    struct redemption_claim claim;
    if (!redemption_claim_of(message->prices, &claim)) {
        return STATUS_INVALID;
    }
    if (message->fact) {
        return STATUS_OK;
    }
    const struct redemption_group *code =
        row != NULL ? row->groups[REDEMPTIONS_OF_CODE] : NULL;
    return redemption_verdict(inventory, message, &claim,
                              row != NULL && !row->view.given_back &&
                                  claim.use.code_id ==
                                      (code != NULL ? code->value.low : 0));
}

/* The hold's STATE of the same version may come before or after this. */
void redemption_edit_apply(struct inventory *inventory,
                           const struct inventory_hold_message *message)
{
    const struct redemption_row *row =
        redemption_find(inventory, message->sku_hash, message->hold_id);
    struct redemption_claim claim;
    const struct redemption view = {
        .id = {row != NULL ? row->view.id.create_ms : inventory->log_ms, message->hold_id,
               message->sku_hash},
        .state = HOLD_STATE_COMMITTED,
        .reference = message->reference,
        .prices = message->prices};
    if (redemption_claim_of(message->prices, &claim) &&
        (row == NULL || row->version <= message->version)) {
        redemption_put(inventory, &view, message->version);
    }
}
