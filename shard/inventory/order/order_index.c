/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/order_index.h"

#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

enum {
    ORDER_TERMS_ON_STACK = 64,
    ORDER_OVERHEAD_BYTES = 24, /* of the allocator and the map */
};

struct indexed_order {
    struct map_node node;
    const struct hold_row *hold;
    uint32_t term_count;
    uint64_t terms[];
};

void order_index_init(struct order_index *index)
{
    map_init(&index->orders);
    term_sets_init(&index->term_sets);
}

void order_index_close(struct order_index *index)
{
    struct map_node *node = map_next(&index->orders, NULL);
    while (node != NULL) {
        struct indexed_order *order = CONTAINER_OF(node, struct indexed_order, node);
        node = map_next(&index->orders, node);
        free(order);
    }
    map_close(&index->orders);
    term_sets_close(&index->term_sets);
}

uint64_t order_index_bytes(const struct order_index *index)
{
    return index->bytes + term_sets_bytes(&index->term_sets);
}

/* --- Terms --------------------------------------------------------------------------------- */

static uint64_t term_of_all(const struct inventory *inventory, const char *which)
{
    return ledger_term(inventory, LEDGER_TERM_ORDERS, slice_from_string(which));
}

uint64_t order_index_term(const struct inventory *inventory,
                          const struct inventory_query *query)
{
    if (query != NULL && query->wanted.reference.size > 0) {
        return ledger_term(inventory, LEDGER_TERM_ORDER_REFERENCE,
                           query->wanted.reference);
    }
    if (query != NULL && query->sku_count > 0) {
        return ledger_term(inventory, LEDGER_TERM_ORDER_SKU, query->sku_ids[0]);
    }
    if (query != NULL && query->location_count > 0) {
        return ledger_term(inventory, LEDGER_TERM_ORDER_LOCATION, query->location_ids[0]);
    }
    return term_of_all(inventory, query != NULL && query->ready ? "ready" : "all");
}

uint64_t order_index_state_term(const struct inventory *inventory, enum hold_state ended)
{
    return term_of_all(inventory,
                       ended == HOLD_STATE_CANCELLED ? "cancelled" : "fulfilled");
}

/* The term has 13 fixed bits, one for the state and 33 for the second. */
uint64_t order_index_time_term(enum hold_state ended, int64_t create_ms)
{
    const uint64_t base = UINT64_C(0x15a5) << 34, seconds = UINT64_C(1) << 33;
    uint64_t second = create_ms > 0 ? (uint64_t)create_ms / 1000 : 0;
    return base + (ended == HOLD_STATE_CANCELLED ? seconds : 0) +
           (second < seconds ? second : seconds - 1);
}

/* The caller frees them unless they are in `block`. A term may be there twice. */
static uint64_t *order_terms(const struct inventory *inventory,
                             const struct hold_row *hold,
                             uint64_t block[ORDER_TERMS_ON_STACK], uint32_t *out_count)
{
    size_t most = 2 * (size_t)hold->line_count + 4;
    const struct slice number = order_details_head(hold->details).number;
    uint64_t *terms =
        most > ORDER_TERMS_ON_STACK ? memory_alloc(most * sizeof *terms) : block;
    struct slice last = {0};
    bool ready = hold->state == HOLD_STATE_COMMITTED;
    uint32_t count = 0;
    terms[count++] = term_of_all(inventory, "all");
    if (number.size > 0 && !slice_equal(number, hold->reference)) {
        terms[count++] = ledger_term(inventory, LEDGER_TERM_ORDER_REFERENCE, number);
    }
    if (hold->reference.size > 0) {
        terms[count++] =
            ledger_term(inventory, LEDGER_TERM_ORDER_REFERENCE, hold->reference);
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        const struct slice location = hold_line_location(line);
        if (line->granted == 0) {
            continue;
        }
        terms[count++] =
            ledger_term(inventory, LEDGER_TERM_ORDER_SKU, line->sku->node.id);
        if (location.size > 0 && !slice_equal(location, last)) {
            terms[count++] = ledger_term(inventory, LEDGER_TERM_ORDER_LOCATION, location);
            last = location;
        }
        ready = ready &&
                (hold_line_open(line) == 0 ||
                 (line->remote ? line->backordered : backorder_units(&line->stock)) == 0);
    }
    if (ready) {
        terms[count++] = term_of_all(inventory, "ready");
    }
    *out_count = count;
    return terms;
}

void order_index_ended(struct inventory *inventory, const struct hold_row *hold)
{
    uint64_t block[ORDER_TERMS_ON_STACK];
    uint32_t count;
    uint64_t *terms = order_terms(inventory, hold, block, &count);
    for (uint32_t i = 0; i < count; i++) {
        ledger_index_add(inventory, terms[i]);
    }
    if (state_level_4(inventory)) {
        ledger_index_add(inventory, order_index_state_term(inventory, hold->state));
        ledger_index_add(inventory, order_index_time_term(hold->state, hold->create_ms));
    }
    if (terms != block) {
        free(terms);
    }
}

/* --- Open orders --------------------------------------------------------------------------- */

/* A set has the low halves of sequences, so each high half has terms of its own. */
static uint64_t term_at(uint64_t term, uint64_t sequence)
{
    return hash_mix(term ^ sequence >> 32 << 47);
}

static bool order_equal(const struct map_node *node, const void *sequence)
{
    return CONTAINER_OF(node, const struct indexed_order, node)->hold->sequence ==
           *(const uint64_t *)sequence;
}

static struct indexed_order *order_find(const struct order_index *index,
                                        uint64_t sequence)
{
    struct map_node *node =
        map_find(&index->orders, hash_mix(sequence), order_equal, &sequence);
    return node != NULL ? CONTAINER_OF(node, struct indexed_order, node) : NULL;
}

static size_t order_bytes(uint32_t term_count)
{
    return sizeof(struct indexed_order) + term_count * sizeof(uint64_t);
}

void order_index_remove(struct inventory *inventory, const struct hold_row *hold)
{
    struct order_index *index = &inventory->order_index;
    struct indexed_order *order =
        index->orders.count > 0 ? order_find(index, hold->sequence) : NULL;
    if (order == NULL) {
        return;
    }
    for (uint32_t i = 0; i < order->term_count; i++) {
        term_sets_remove(&index->term_sets, term_at(order->terms[i], hold->sequence),
                         (uint32_t)hold->sequence);
    }
    index->bytes -= order_bytes(order->term_count) + ORDER_OVERHEAD_BYTES;
    map_remove(&index->orders, &order->node);
    free(order);
}

void order_index_follow(struct inventory *inventory, const struct hold_row *hold)
{
    struct order_index *index = &inventory->order_index;
    uint64_t block[ORDER_TERMS_ON_STACK];
    uint32_t count;
    if (hold->state != HOLD_STATE_COMMITTED) {
        if (hold->state == HOLD_STATE_FULFILLED || hold->state == HOLD_STATE_CANCELLED) {
            order_index_remove(inventory, hold);
        }
        return;
    }
    uint64_t *terms = order_terms(inventory, hold, block, &count);
    struct indexed_order *order = order_find(index, hold->sequence);
    if (order == NULL || order->term_count != count ||
        memcmp(order->terms, terms, count * sizeof *terms) != 0) {
        order_index_remove(inventory, hold);
        order = memory_alloc(order_bytes(count));
        order->hold = hold;
        order->term_count = count;
        for (uint32_t i = 0; i < count; i++) {
            order->terms[i] = terms[i];
            term_sets_add(&index->term_sets, term_at(terms[i], hold->sequence),
                          (uint32_t)hold->sequence);
        }
        map_insert(&index->orders, &order->node, hash_mix(hold->sequence));
        index->bytes += order_bytes(count) + ORDER_OVERHEAD_BYTES;
    }
    if (terms != block) {
        free(terms);
    }
}

const struct hold_row *order_index_next(const struct inventory *inventory, uint64_t term,
                                        uint64_t sequence)
{
    const struct order_index *index = &inventory->order_index;
    for (; sequence != 0 && sequence <= inventory->hold_sequence;
         sequence = (sequence | UINT32_MAX) + 1) {
        uint32_t low = (uint32_t)sequence;
        if (term_sets_next(&index->term_sets, term_at(term, sequence), &low)) {
            return order_find(index, sequence >> 32 << 32 | low)->hold;
        }
    }
    return NULL;
}

/* Sets are read only forwards, so this doubles its step back until it finds an order, and then bisects. */
const struct hold_row *order_index_previous(const struct inventory *inventory,
                                            uint64_t term, uint64_t sequence)
{
    const struct hold_row *best = NULL;
    uint64_t low = 0, step = 1;
    uint64_t high =
        sequence < inventory->hold_sequence ? sequence : inventory->hold_sequence;
    while (low < high) {
        uint64_t half = (high - low + 1) / 2;
        step = step < half ? step : half;
        const struct hold_row *row = order_index_next(inventory, term, high - step + 1);
        if (row != NULL && row->sequence <= high) {
            best = row;
            low = row->sequence;
        } else {
            high -= step;
            step *= 2;
        }
    }
    return best;
}
