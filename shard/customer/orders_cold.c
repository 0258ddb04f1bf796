/* SPDX-License-Identifier: Apache-2.0 */
/* Moves orders between memory and the index of cold rows. Their tag is a hash of the hold id. */
#include "shard/customer/orders_private.h"
#include "shard/customer/persona.h"

enum {
    OLDEST_ORDERS = 512, /* read at once when orders expire */
};

static struct cold_row order_cold_row(const struct order_row *row, struct hash128 actor)
{
    const int64_t seconds = row->changed_ms > 0 ? row->changed_ms / 1000 : 0;
    return (struct cold_row){.tag = cold_prefix(order_hash(row->place.hold_id)),
                             .prefix = cold_prefix(actor.high),
                             .seconds =
                                 seconds < UINT32_MAX ? (uint32_t)seconds : UINT32_MAX};
}

void orders_evict(struct orders *orders, uint32_t rows_max, uint64_t flushed_index)
{
    while (orders->rows.count > rows_max) {
        struct order_row *row = LIST_ENTRY(orders->recent.next, struct order_row, recent);
        if (row->changed_index > flushed_index) {
            break;
        }
        if (orders->cold.count == 0 || row->changed_ms < orders->cold_from_ms) {
            orders->cold_from_ms = row->changed_ms;
        }
        cold_rows_add(&orders->cold, order_cold_row(row, row->actor->id));
        order_free(orders, row);
    }
}

struct order_search {
    struct orders *orders;
    const struct hash128 *actor; /* NULL: any */
    order_choose *choose;
    void *context;
};

static enum status order_search_visit(void *context, const struct key_state *key,
                                      struct slice value)
{
    const struct order_search *search = context;
    struct orders *orders = search->orders;
    struct stored_order stored;
    TRY(order_parse(key, value, &stored));
    const struct cold_row cold = order_cold_row(&stored.row, stored.actor);
    if ((search->actor != NULL && !persona_same(*search->actor, stored.actor)) ||
        order_in_memory(orders, stored.row.place.hold_id) != NULL ||
        !cold_rows_has(&orders->cold, cold)) {
        return STATUS_OK;
    }
    const enum order_choice choice =
        search->choose != NULL ? search->choose(search->context, &stored) : ORDER_FETCH;
    if (choice != ORDER_LEAVE) {
        cold_rows_remove(&orders->cold, cold);
        (void)order_restore(orders, &stored);
    }
    return choice == ORDER_FETCH_LAST ? STATUS_NOT_FOUND : STATUS_OK;
}

void orders_fetch(struct orders *orders, struct hash128 actor, order_choose *choose,
                  void *context)
{
    cold_rows_scan(&orders->cold, cold_prefix(actor.high), order_search_visit,
                   &(struct order_search){orders, &actor, choose, context});
}

static enum order_choice order_choose_hold(void *hold_id,
                                           const struct stored_order *order)
{
    return persona_same(order->row.place.hold_id, *(const struct hash128 *)hold_id)
               ? ORDER_FETCH_LAST
               : ORDER_LEAVE;
}

struct order_row *order_find(struct orders *orders, struct hash128 id)
{
    const uint32_t tag = cold_prefix(order_hash(id));
    struct order_search search = {orders, NULL, order_choose_hold, &id};
    struct order_row *row = order_in_memory(orders, id);
    struct cold_row cold;
    for (uint64_t position = (uint64_t)tag << 32;
         row == NULL && cold_prefix(position) == tag &&
         cold_rows_seek(&orders->cold, position, &cold) && cold.tag == tag;
         position = cold_position(cold) + 1) {
        cold_rows_scan(&orders->cold, cold.prefix, order_search_visit, &search);
        row = order_in_memory(orders, id);
    }
    return row;
}

static enum order_choice order_choose_old(void *last, const struct stored_order *order)
{
    return order_cold_row(&order->row, order->actor).seconds <=
                   ((const struct cold_row *)last)->seconds
               ? ORDER_FETCH
               : ORDER_LEAVE;
}

static void orders_fetch_oldest(struct orders *orders)
{
    struct cold_row oldest[2 * OLDEST_ORDERS];
    const uint64_t before = orders->cold.count;
    const size_t count = cold_rows_oldest(&orders->cold, OLDEST_ORDERS, oldest);
    struct order_search search = {orders, NULL, order_choose_old, &oldest[count - 1]};
    for (size_t i = 0; i < count; i++) {
        if (cold_rows_has(&orders->cold, oldest[i])) {
            cold_rows_scan(&orders->cold, oldest[i].prefix, order_search_visit, &search);
        }
    }
    orders->cold_from_ms = (int64_t)oldest[count - 1].seconds * 1000;
    if (orders->cold.count == before && orders->cold.failure == STATUS_OK) {
        orders->cold.failure = STATUS_CHECKSUM; /* the store has lost them */
    }
}

struct order_row *orders_oldest(struct orders *orders, int64_t before_ms)
{
    for (;;) {
        struct heap_node *node = heap_peek(&orders->aging);
        struct order_row *row =
            node != NULL ? CONTAINER_OF(node, struct order_row, aging) : NULL;
        row = row != NULL && row->changed_ms < before_ms ? row : NULL;
        if (orders->cold.count == 0 || orders->cold.failure != STATUS_OK ||
            orders->cold_from_ms > (row != NULL ? row->changed_ms : before_ms - 1)) {
            return row;
        }
        orders_fetch_oldest(orders);
    }
}
