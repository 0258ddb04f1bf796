/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/checkout.h"

#include "shard/inventory/inventory_private.h"

enum {
    CHECKOUT_STEPS_MAX = 4096, /* for one person; newer holds come first */
    CHECKOUT_OWNED_STEPS_MAX = 256,
};

static bool checkout_is_open(const struct hold_row *hold)
{
    return hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_TENTATIVE;
}

void sale_index(struct inventory *inventory, struct sale_row *sale)
{
    const struct hold_row *hold = sale->hold;
    list_remove(&sale->checkout);
    if (hold != NULL && sale->buyer.size >= sizeof sale->buyer_hash &&
        (checkout_is_open(hold) || hold->state == HOLD_STATE_COMMITTED ||
         sale->lines.size > 0)) {
        sale->buyer_hash = load_be64(sale->buyer.data);
        list_append(&inventory->sales.checkouts[sale->buyer_hash % SALE_CHECKOUT_LISTS],
                    &sale->checkout);
    }
}

static uint32_t checkout_add(const struct hold_row *hold, uint64_t *skus, uint32_t count)
{
    for (uint32_t i = 0; i < hold->line_count && count < CHECKOUT_SKUS_MAX; i++) {
        skus[count++] = hold->lines[i].sku->node.hash;
    }
    return count;
}

uint32_t inventory_checkout(const struct inventory *inventory,
                            const struct checkout *person,
                            uint64_t out_skus[CHECKOUT_SKUS_MAX])
{
    const struct owner_row *owner =
        person->owner.size > 0 ? state_owner_find(inventory, person->owner) : NULL;
    uint32_t count = 0, steps = 0;
    if (owner != NULL) {
        for (const struct list *link = owner->holds.previous;
             link != &owner->holds && steps++ < CHECKOUT_OWNED_STEPS_MAX;
             link = link->previous) {
            const struct hold_row *hold = LIST_ENTRY(link, const struct hold_row, owned);
            if (hold->sale == NULL && checkout_is_open(hold)) {
                count = checkout_add(hold, out_skus, count);
            }
        }
    }
    for (uint32_t i = 0; i < person->buyer_count; i++) {
        const struct list *head =
            &inventory->sales.checkouts[person->buyers[i] % SALE_CHECKOUT_LISTS];
        for (const struct list *link = head->previous;
             link != head && steps++ < CHECKOUT_STEPS_MAX; link = link->previous) {
            const struct sale_row *sale =
                LIST_ENTRY(link, const struct sale_row, checkout);
            if (sale->buyer_hash == person->buyers[i]) {
                count = checkout_add(sale->hold, out_skus, count);
            }
        }
    }
    return count;
}
