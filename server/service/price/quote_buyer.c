/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/quote_buyer.h"

#include "server/service/price/price_run.h"
#include "server/service/service_state.h"
#include "shard/base/sale.h"
#include "shard/query/orders.h"
#include "shard/query/sku_types.h"

struct buyer_check {
    struct edge edge;
    struct scatter scatter;
    struct hold_parties parties;
    struct order_place order;
    struct hash128 actor;
    bool owner_asked;
    void (*done)(void *user, enum status status);
    void *user;
};

static void buyer_got_keys(struct scatter *scatter)
{
    struct buyer_check *check = CONTAINER_OF(scatter, struct buyer_check, scatter);
    struct buyer_keys keys;
    const uint32_t quoted = buyer_kept_bits(check->parties.quoted);
    bool passes = price_buyer_take(scatter->parts[0], &keys) != STATUS_OK ||
                  buyer_kept_bits(check->actor) == quoted;
    if (!passes && buyer_known(keys.owner) && !check->owner_asked) {
        check->actor = keys.owner;
        check->owner_asked = true;
        (void)price_buyer_ask(scatter, check->actor);
        scatter_run(scatter, buyer_got_keys);
        return;
    }
    for (uint32_t i = 0; i < keys.merged_count; i++) {
        passes = passes || buyer_kept_bits(keys.merged[i]) == quoted;
    }
    check->done(check->user, passes ? STATUS_OK : STATUS_INVALID);
}

/* A sealed id begins with its kind. */
static void buyer_ask_keys(struct buyer_check *check, uint64_t actor_high,
                           struct slice sealed_id)
{
    uint8_t *plain = arena_copy(check->scatter.arena, sealed_id.data, sealed_id.size);
    service_seal(check->edge.service, actor_high, plain, sealed_id.size);
    check->actor = service_pseudonym(check->edge.service, (enum service_actor)plain[0],
                                     slice_of(plain + 1, sealed_id.size - 1));
    (void)price_buyer_ask(&check->scatter, check->actor);
    scatter_run(&check->scatter, buyer_got_keys);
}

static void buyer_compare(struct buyer_check *check)
{
    struct sale_buyer buyer;
    if (hold_parties_differ(&check->parties) &&
        sale_buyer_decode(check->parties.buyer, &buyer) && buyer.sealed_id.size > 0) {
        buyer_ask_keys(check, buyer.actor.high, buyer.sealed_id);
    } else {
        check->done(check->user, STATUS_OK);
    }
}

static void buyer_got_parties(struct scatter *scatter)
{
    struct buyer_check *check = CONTAINER_OF(scatter, struct buyer_check, scatter);
    const struct hold_parties *stored = scatter->parts[0]->response;
    if (scatter_status(scatter) != STATUS_OK) {
        check->done(check->user, scatter_status(scatter));
        return;
    }
    check->parties.quoted = stored->quoted;
    check->parties.buyer =
        check->parties.buyer.size > 0 ? check->parties.buyer : stored->buyer;
    buyer_compare(check);
}

static enum status buyer_fill_order(struct shard_request *part, void *order)
{
    SHARD_QUERY(part, ORDER_BUYERS, &(struct order_places){order, 1});
    return part->status;
}

static void buyer_got_order(struct scatter *scatter)
{
    struct buyer_check *check = CONTAINER_OF(scatter, struct buyer_check, scatter);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct order_buyers *found = scatter->parts[p]->response;
        if (scatter->parts[p]->status == STATUS_OK && found->count > 0 &&
            found->buyers->sealed_id.size > 0) {
            buyer_ask_keys(check, found->buyers->actor.high, found->buyers->sealed_id);
            return;
        }
    }
    check->done(check->user, STATUS_OK);
}

void quote_buyer_check(const struct edge *edge, const struct inventory_command *command,
                       void (*done)(void *user, enum status status), void *user)
{
    struct buyer_check *check = arena_alloc(edge->arena, sizeof *check);
    struct price_reader reader;
    if (check == NULL) {
        done(user, STATUS_TOO_LARGE);
        return;
    }
    *check = (struct buyer_check){.edge = *edge, .done = done, .user = user};
    scatter_init(&check->scatter, &check->edge);
    if (command->kind == INVENTORY_HOLD_CREATE) {
        prices_open(&reader, command->hold_create.prices);
        check->parties = (struct hold_parties){reader.buyer, command->hold_create.buyer};
        buyer_compare(check);
    } else if (command->kind == INVENTORY_ORDER_CHANGE) {
        prices_open(&reader, command->order.prices);
        check->parties.quoted = reader.buyer;
        check->order.hold_id = (struct hash128){command->order.hold_id.anchor,
                                                command->order.hold_id.unique};
        (void)scatter_all(&check->scatter, SHARD_MAP_CUSTOMER, buyer_fill_order,
                          &check->order);
        scatter_run(&check->scatter, buyer_got_order);
    } else {
        const struct inventory_hold_id *id = &command->hold_change.hold_id;
        check->parties.buyer = command->hold_change.buyer;
        SHARD_QUERY(scatter_add(&check->scatter, to_key(SHARD_MAP_SKU, id->anchor)),
                    HOLD_PARTIES, id);
        scatter_run(&check->scatter, buyer_got_parties);
    }
}
