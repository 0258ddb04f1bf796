/* SPDX-License-Identifier: Apache-2.0 */
/* Order.report_state comes from a caller. Whatever is accepted can be merged, stored and read again. */
#include "shard/base/assert.h"
#include "shard/inventory/order_reports.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct order_statement merged = {.merges = true};
    struct order_reports reports, again;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    if (order_reports_import(slice_of(data, size), &arena, &reports) &&
        order_reports_merge(&reports, &merged, &arena)) {
        const bool decoded =
            order_reports_decode(order_reports_pack(&reports, &arena), &arena, &again);
        ASSERT(decoded && again.count == reports.count);
    }
    arena_close(&arena);
    return 0;
}
