/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings the archived redemption of a reopened order back into memory; redemption.h has the steps. Each
 * step carries the hold's STATE along and is sent once: the hold's shard repeats the STATE.
 *
 * An archive stays under the first hash of the shard that wrote it. That is never above the key, so a
 * search goes from the key's shard to those before it. The leader reads the archive when it sends a step.
 */
#include "shard/inventory/inventory_private.h"

static void recall_send(struct inventory *inventory,
                        const struct inventory_hold_message *state, uint64_t to_hash,
                        struct inventory_recall recall)
{
    struct inventory_hold_message message = *state;
    message.sku_hash = to_hash;
    message.replace_count = message.line_count = 0;
    message.recall = recall;
    hold_mail_put(inventory, INVENTORY_HOLD_STATE, to_hash, &message);
}

/* Whether an old order has changed. One from the ledger has no request time. Half the period
 * leaves room for any skew. */
static bool recall_may_be_needed(const struct inventory *inventory,
                                 const struct inventory_hold_message *message)
{
    bool order = message->state == HOLD_STATE_COMMITTED ||
                 message->state == HOLD_STATE_FULFILLED ||
                 message->state == HOLD_STATE_CANCELLED;
    return state_level_3(inventory) && order &&
           message->request_ms <= inventory->log_ms - REDEMPTION_FINAL_MS / 2;
}

bool redemption_recall_begin(struct inventory *inventory,
                             const struct redemption_row *row,
                             const struct inventory_hold_message *message)
{
    const uint64_t key = message->sku_hash;
    const struct redemption_group *group = redemption_group_find(
        inventory, REDEMPTIONS_OF_PROMOTION, key, (struct hash128){0});
    bool searches = row != NULL
                        ? row->version == 0
                        : group != NULL && group->archived > 0 &&
                              recall_may_be_needed(inventory, message) &&
                              redemption_buried(inventory, message->hold_id, key) == 0;
    if (searches) {
        recall_send(
            inventory, message, key,
            (struct inventory_recall){.step = RECALL_SEARCH,
                                      .key = key,
                                      .archive = row != NULL ? 0 : group->archive});
    }
    return searches;
}

void redemption_recall_take(struct inventory *inventory,
                            const struct inventory_hold_message *message)
{
    struct inventory_recall recall = message->recall;
    const struct redemption view = {
        .id = {recall.create_ms, message->hold_id, recall.key},
        .state = HOLD_STATE_COMMITTED,
        .reference = message->reference,
        .prices = recall.step == RECALL_FOUND ? recall.prices : message->prices};
    if (recall.step == RECALL_SEARCH) {
        recall_send(inventory, message, message->sku_hash, recall);
    } else if (recall.step == RECALL_FOUND) {
        /* A repeated step finds the row, or the tombstone that it has left. */
        if (redemption_find(inventory, recall.key, message->hold_id) == NULL &&
            redemption_buried(inventory, message->hold_id, recall.key) == 0) {
            redemption_unarchive(inventory, &view);
        }
        recall.step = RECALL_DROP;
        recall.prices = slice_of(NULL, 0);
        recall_send(inventory, message, recall.archive, recall);
    } else {
        redemption_archive_drop(inventory, &view);
        recall_send(inventory, message, recall.key,
                    (struct inventory_recall){.step = RECALL_ABSENT, .key = recall.key});
    }
}

struct recall_search {
    struct inventory_hold_message *message;
    struct arena *arena;
};

/* A use that was given back stays in the archive: reopening its order does not take it again. */
static bool recall_visit(void *context, const struct redemption *use)
{
    const struct recall_search *search = context;
    struct inventory_recall *recall = &search->message->recall;
    if (use->id.key == recall->key && !use->given_back &&
        order_id_equal(use->id.hold_id, search->message->hold_id)) {
        recall->step = RECALL_FOUND;
        recall->create_ms = use->id.create_ms;
        recall->prices = arena_slice(search->arena, use->prices);
    }
    return recall->step == RECALL_SEARCH;
}

enum status redemption_recall_search(const struct inventory *inventory,
                                     struct arena *arena,
                                     struct inventory_command *parcel)
{
    struct inventory_hold_message *message = &parcel->hold_message;
    struct inventory_recall *recall = &message->recall;
    struct recall_search search = {message, arena};
    const uint64_t start = inventory->options.range.start;
    const struct list *archiving = &inventory->redemptions.archiving;
    for (const struct list *link = archiving->next; link != archiving;
         link = link->next) {
        (void)recall_visit(&search, &redemption_of_link(link, 0)->view);
    }
    TRY(redemption_archive_list(
        inventory,
        &(struct redemption_query){.key = recall->key, .hold_id = message->hold_id},
        recall_visit, &search));
    if (recall->step == RECALL_FOUND) {
        recall->archive = start;
    } else if (start <= recall->archive) {
        recall->step = RECALL_ABSENT;
    }
    message->sku_hash = recall->step == RECALL_SEARCH ? start - 1 : recall->key;
    parcel->identity.anchor = message->sku_hash;
    return STATUS_OK;
}
