/* SPDX-License-Identifier: Apache-2.0 */
/* Which items histories would name if they went back further: few customers have such, so
 * they are kept apart from the rows that walks read. */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/recommend/histories_private.h"

struct history_left_out {
    struct map_node node;
    struct hash128 id;
    uint32_t count;
    uint32_t counted;      /* so many first ones are of kinds that count here */
    uint64_t sku_hashes[]; /* else in no order, each once */
};

static struct history_left_out *left_out_of(struct map_node *node)
{
    return node != NULL ? CONTAINER_OF(node, struct history_left_out, node) : NULL;
}

static bool left_out_equal(const struct map_node *node, const void *key)
{
    const struct history_left_out *left =
        CONTAINER_OF(node, const struct history_left_out, node);
    const struct hash128 *id = key;
    return left->id.high == id->high && left->id.low == id->low;
}

static struct history_left_out *left_out_next(const struct histories *histories,
                                              struct history_left_out *left)
{
    return left_out_of(map_next(&histories->left_out, left != NULL ? &left->node : NULL));
}

static void left_out_note(struct histories *histories,
                          const struct history_left_out *left, int64_t change)
{
    for (uint32_t i = 0; i < left->count; i++) {
        degree_log_note_at(&histories->degree_log, HISTORIES_PLACE_LEFT_OUT_ANY,
                           left->sku_hashes[i], 0, change);
        if (i < left->counted) {
            degree_log_note_at(&histories->degree_log, HISTORIES_PLACE_LEFT_OUT,
                               left->sku_hashes[i], 0, change);
        }
    }
}

void histories_left_out(struct histories *histories, struct hash128 customer,
                        const struct histories_left_out *items, uint32_t item_count)
{
    uint32_t kinds = histories->options.kinds;
    struct history_left_out *before = left_out_of(
        map_find(&histories->left_out, customer.low, left_out_equal, &customer));
    struct history_left_out *left =
        memory_alloc(sizeof *left + item_count * sizeof *left->sku_hashes);
    *left = (struct history_left_out){.id = customer, .count = item_count};
    for (uint32_t i = 0, others = item_count; i < item_count; i++) {
        bool counts = kinds == HISTORIES_KINDS_ALL || (kinds & items[i].kinds) != 0;
        left->sku_hashes[counts ? left->counted++ : --others] = items[i].sku_hash;
    }
    if (before != NULL) {
        left_out_note(histories, before, -1);
        histories->left_out_items -= before->count;
        map_remove(&histories->left_out, &before->node);
        free(before);
    }
    if (left->count == 0) {
        free(left);
        return;
    }
    left_out_note(histories, left, 1);
    histories->left_out_items += left->count;
    map_insert(&histories->left_out, &left->node, customer.low);
}

void histories_left_out_note_all(struct histories *histories)
{
    struct history_left_out *left = NULL;
    while ((left = left_out_next(histories, left)) != NULL) {
        left_out_note(histories, left, 1);
    }
}

uint64_t histories_left_out_digest(const struct histories *histories,
                                   struct digest_part part)
{
    uint64_t digest = 0;
    struct map_node *node = NULL;
    while ((node = digest_part_next(part, &histories->left_out, node)) != NULL) {
        const struct history_left_out *left = left_out_of(node);
        for (uint32_t i = 0; i < left->count; i++) {
            digest +=
                hash_mix(hash_mix(left->id.high ^ left->sku_hashes[i]) ^ left->id.low);
        }
    }
    return digest;
}

void histories_left_out_free(struct histories *histories)
{
    struct history_left_out *left = left_out_next(histories, NULL);
    while (left != NULL) {
        struct history_left_out *next = left_out_next(histories, left);
        free(left);
        left = next;
    }
    map_close(&histories->left_out);
}
