/* SPDX-License-Identifier: Apache-2.0 */
/* `waiting` maps a hold's id to its rank and its page. */
#include "client/cli/backup/waiting_orders.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "shard/base/base64.h"
#include "shard/base/journal_page.h"
#include "shard/base/memory.h"

static json_t *waiting_page(struct journal_change *changes, uint32_t count,
                            struct arena *arena)
{
    const struct journal_page page = {
        .feed = JOURNAL_ORDERS, .changes = changes, .change_count = count};
    const struct slice bytes = journal_page_pack(&page, arena);
    char *text = arena_alloc(arena, (bytes.size / 3 + 1) * 4);
    return json_stringn(text, base64_encode(bytes, BASE64_JSON, text));
}

json_t *waiting_orders_take(json_t *waiting, json_t *page)
{
    const struct slice text = slice_of(json_string_value(page), json_string_length(page));
    struct journal_page decoded;
    struct arena arena;
    size_t size;
    arena_init(&arena, NULL, 0, 0);
    uint8_t *bytes = arena_alloc(&arena, text.size + 1);
    if (!base64_decode(text, BASE64_JSON, bytes, &size) ||
        journal_page_decode(slice_of(bytes, size), &arena, &decoded) != STATUS_OK) {
        arena_close(&arena);
        return json_incref(page);
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < decoded.change_count; i++) {
        struct journal_change *change = &decoded.changes[i];
        char id[2 * sizeof change->id + 1];
        (void)snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, change->id.high,
                       change->id.low);
        json_object_del(waiting, id);
        if (change->kind == JOURNAL_ORDER && change->number != 0) {
            json_object_set_new(
                waiting, id,
                json_pack("{s:o, s:o}", "rank",
                          json_sprintf("%016" PRIx64 "%s", change->number, id), "page",
                          waiting_page(change, 1, &arena)));
        } else {
            decoded.changes[kept++] = *change;
        }
    }
    json_t *rest = waiting_page(decoded.changes, kept, &arena);
    arena_close(&arena);
    return rest;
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
