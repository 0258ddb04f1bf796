/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/order_sales.h"

#include "shard/base/hash.h"
#include "shard/forecast/movement.h"

enum {
    CLAIM_BUCKETS = 4096,
};

struct order_units {
    struct order_units *next;
    struct inventory_hold_id hold_id;
    int64_t units;
    const struct demand *at; /* where the ledger has them */
    struct demand *sold_at;  /* where they ended up; NULL: cancelled */
};

static bool hold_id_equal(struct inventory_hold_id a, struct inventory_hold_id b)
{
    return a.anchor == b.anchor && a.unique == b.unique;
}

static void units_push(struct order_sales *sales, struct order_units **list,
                       int64_t units, const struct demand *at, struct demand *sold_at)
{
    struct order_units *added = sales->unused;
    if (units == 0) {
        return;
    }
    if (added != NULL) {
        sales->unused = added->next;
    } else {
        added = arena_alloc(sales->arena, sizeof *added);
    }
    *added = (struct order_units){*list, sales->hold_id, units, at, sold_at};
    *list = added;
}

/* Takes up to `wanted` from the first element, and removes it once it is empty. */
static int64_t units_take(struct order_sales *sales, struct order_units **list,
                          int64_t wanted)
{
    struct order_units *first = *list;
    int64_t taken = wanted < first->units ? wanted : first->units;
    first->units -= taken;
    if (first->units == 0) {
        *list = first->next;
        first->next = sales->unused;
        sales->unused = first;
    }
    return taken;
}

static struct order_units **sales_claims(const struct order_sales *sales)
{
    return &sales->claims[hash_mix(sales->hold_id.anchor ^ sales->hold_id.unique) %
                          CLAIM_BUCKETS];
}

/* Splits a commit by what later became of its units. */
static void sales_commit(struct order_sales *sales, struct demand *level, int64_t units)
{
    struct order_units **link = sales->claims != NULL ? sales_claims(sales) : NULL;
    while (link != NULL && *link != NULL && units > 0) {
        if ((*link)->at == level && hold_id_equal((*link)->hold_id, sales->hold_id)) {
            struct demand *sold_at = (*link)->sold_at;
            int64_t taken = units_take(sales, link, units);
            units_push(sales, &sales->committed, taken, level, sold_at);
            units -= taken;
        } else {
            link = &(*link)->next;
        }
    }
    units_push(sales, &sales->committed, units, level, level);
}

void order_sales_flush(struct order_sales *sales)
{
    if (sales->cancelled != NULL && sales->claims == NULL) {
        sales->claims = arena_zalloc(sales->arena, CLAIM_BUCKETS * sizeof(void *));
    }
    while (sales->cancelled != NULL) {
        const struct demand *at = sales->cancelled->at;
        struct demand *sold_at = NULL;
        int64_t units = sales->cancelled->units;
        if (sales->committed != NULL) {
            sold_at = sales->committed->sold_at;
            units = units_take(sales, &sales->committed, units);
        }
        (void)units_take(sales, &sales->cancelled, units);
        units_push(sales, sales_claims(sales), units, at, sold_at);
    }
    while (sales->committed != NULL) {
        struct demand *sold_at = sales->committed->sold_at;
        int64_t units = units_take(sales, &sales->committed, INT64_MAX);
        if (sold_at != NULL && sold_at->days != NULL) {
            demand_add_order(sold_at, sales->time_ms, (double)units);
        }
    }
}

void order_sales_add(struct order_sales *sales, const struct inventory_movement *movement,
                     struct demand *level)
{
    int64_t units = movement_ordered(movement);
    if (units == 0) {
        return;
    }
    if (!hold_id_equal(movement->hold_id, sales->hold_id) ||
        movement->position.index != sales->entry.index ||
        movement->position.shard_id != sales->entry.shard_id) {
        order_sales_flush(sales);
        sales->hold_id = movement->hold_id;
        sales->entry = movement->position;
        sales->time_ms = movement_time_ms(movement);
    }
    if (units > 0) {
        sales_commit(sales, level, units);
    } else {
        units_push(sales, &sales->cancelled, -units, level, NULL);
    }
}
