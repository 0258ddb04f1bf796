/* SPDX-License-Identifier: Apache-2.0 */
/* `unmatched` maps a hold's id and then a SKU's hash to its movements, the oldest first. */
#include "client/cli/backup/unmatched_movements.h"

#include "client/cli/core/field.h"

enum {
    UNMATCHED_SKEW_MS = 10 * 1000, /* between the clocks of shards */
};

static json_t *unmatched_member(json_t *object, struct hash128 id, json_t *(*make)(void))
{
    const struct hold_text key = page_text_hold(id);
    if (json_object_get(object, key.text) == NULL) {
        json_object_set_new(object, key.text, make());
    }
    return json_object_get(object, key.text);
}

static void unmatched_add(json_t *unmatched, const struct journal_change *movement)
{
    struct journal_change reversal = {
        .kind = JOURNAL_REVERSAL, .id = movement->id, .body = movement->body};
    const struct journal_tally *tally = movement->tallies;
    json_array_append_new(
        unmatched_member(unmatched_member(unmatched, movement->other, json_object),
                         movement->id, json_array),
        json_pack("{s:I, s:I, s:I, s:I, s:o}", "sku", (json_int_t)tally->sku_hash,
                  "shipped", (json_int_t)tally->shipped, "returned",
                  (json_int_t)tally->returned, "log_ms", (json_int_t)movement->number,
                  "page", page_text_encode(JOURNAL_STOCK, &reversal, 1)));
}

/* Removes the longest run of the oldest movements that the order's counts can explain. */
static void unmatched_match(json_t *movements, const struct journal_change *order)
{
    const uint64_t sku_hash = (uint64_t)field_number(json_array_get(movements, 0), "sku");
    __extension__ __int128 shipped = 0, returned = 0;
    size_t matched = 0;
    for (uint32_t i = 0; i < order->tally_count; i++) {
        if (order->tallies[i].sku_hash == sku_hash) {
            shipped += order->tallies[i].shipped;
            returned += order->tallies[i].returned;
        }
    }
    for (size_t i = 0; i < json_array_size(movements); i++) {
        shipped -= field_number(json_array_get(movements, i), "shipped");
        returned -= field_number(json_array_get(movements, i), "returned");
        matched = shipped >= 0 && returned >= 0 ? i + 1 : matched;
    }
    while (matched > 0) {
        json_array_remove(movements, --matched);
    }
}

void unmatched_movements_follow(json_t *unmatched, const struct journal_change *change)
{
    if (change->kind == JOURNAL_MOVEMENT && change->tally_count > 0) {
        unmatched_add(unmatched, change);
    } else if (change->kind == JOURNAL_ORDER) {
        const struct hold_text id = page_text_hold(change->id);
        json_t *skus = json_object_get(unmatched, id.text), *movements;
        const char *sku;
        json_object_foreach(skus, sku, movements)
        {
            unmatched_match(movements, change);
        }
    }
}

void unmatched_movements_expire(json_t *unmatched, int64_t complete_ms)
{
    json_t *skus, *movements;
    const char *id, *sku;
    void *next;
    json_object_foreach_safe(unmatched, next, id, skus)
    {
        size_t left = 0;
        json_object_foreach(skus, sku, movements)
        {
            while (json_array_size(movements) > 0 &&
                   field_number(json_array_get(movements, 0), "log_ms") <
                       complete_ms - UNMATCHED_SKEW_MS) {
                json_array_remove(movements, 0);
            }
            left += json_array_size(movements);
        }
        if (left == 0) {
            json_object_del(unmatched, id);
        }
    }
}

json_t *unmatched_movements_pages(json_t *unmatched)
{
    json_t *pages = json_array(), *skus, *movements;
    const char *id, *sku;
    json_object_foreach(unmatched, id, skus)
    {
        json_object_foreach(skus, sku, movements)
        {
            for (size_t i = json_array_size(movements); i-- > 0;) {
                json_array_append(pages,
                                  json_object_get(json_array_get(movements, i), "page"));
            }
        }
    }
    return pages;
}
