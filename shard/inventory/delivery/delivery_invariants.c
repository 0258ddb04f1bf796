/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of expected deliveries. */
#include "shard/inventory/invariants.h"

static const char *sku_deliveries_violation(const struct delivery_sku *sku)
{
    wide open_at_level = 0;
    for (size_t i = 0; i < sku->count; i++) {
        const struct delivery_row *row = sku->rows[i];
        /* A delivery exists only while it has open units. A stored one without any would fail to load. */
        REQUIRE(row->view.received >= 0 && row->view.received < row->view.quantity)
        /* A delivery has a date, because a promise of 0 means that none is known. */
        REQUIRE(row->view.expected_ms > 0)
        /* The rows are distinct and sorted by location and date, because promises use the earliest first. */
        REQUIRE(delivery_place(sku, row->level->location->node.id, row->view.expected_ms,
                               row->reference->node.id) == i)
        open_at_level =
            (i > 0 && sku->rows[i - 1]->level == row->level ? open_at_level : 0) +
            delivery_open(row);
        /* Open units are a part of `incoming`, or preorders would be promised units that never arrive. */
        REQUIRE(open_at_level <= row->level->buckets[STOCK_BUCKET_INCOMING])
    }
    return NULL;
}

const char *deliveries_violation(const struct inventory *inventory)
{
    const struct deliveries *deliveries = &inventory->deliveries;
    uint64_t of_skus = 0, of_references = 0;
    for (const struct table_node *node = NULL;
         (node = table_next(&deliveries->skus, node)) != NULL;) {
        const struct delivery_sku *sku =
            CONTAINER_OF(node, const struct delivery_sku, node);
        const char *broken = sku_deliveries_violation(sku);
        if (broken != NULL) {
            return broken;
        }
        of_skus += sku->count;
    }
    for (const struct table_node *node = NULL;
         (node = table_next(&deliveries->references, node)) != NULL;) {
        of_references += CONTAINER_OF(node, const struct delivery_reference, node)->count;
    }
    /* Each delivery counts under its reference, or receiving the whole reference would miss it. */
    REQUIRE(of_references == of_skus)
    return NULL;
}
