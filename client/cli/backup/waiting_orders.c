/* SPDX-License-Identifier: Apache-2.0 */
/* `waiting` maps a hold's id to its rank and its page. */
#include "client/cli/backup/waiting_orders.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "shard/base/memory.h"

bool waiting_orders_take(json_t *waiting, struct journal_change *change)
{
    if (change->kind != JOURNAL_ORDER) {
        return false;
    }
    const struct hold_text id = page_text_hold(change->id);
    json_object_del(waiting, id.text);
    if (change->number != 0) {
        json_object_set_new(
            waiting, id.text,
            json_pack("{s:o, s:o}", "rank",
                      json_sprintf("%016" PRIx64 "%s", change->number, id.text), "page",
                      page_text_encode(JOURNAL_ORDERS, change, 1)));
    }
    return change->number != 0;
}

static int waiting_compare(const void *left, const void *right)
{
    return strcmp(field_text(*(json_t *const *)left, "rank"),
                  field_text(*(json_t *const *)right, "rank"));
}

json_t *waiting_orders_pages(json_t *waiting)
{
    json_t **orders = memory_alloc((json_object_size(waiting) + 1) * sizeof(void *));
    json_t *pages = json_array(), *order;
    const char *id;
    size_t count = 0;
    json_object_foreach(waiting, id, order)
    {
        orders[count++] = order;
    }
    qsort(orders, count, sizeof(void *), waiting_compare);
    for (size_t i = 0; i < count; i++) {
        json_array_append(pages, json_object_get(orders[i], "page"));
    }
    free(orders);
    return pages;
}
