/* SPDX-License-Identifier: Apache-2.0 */
/* ListOrders and BatchGetBuyers: from a person to their orders, and back. */
#include <stdlib.h>

#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/persona/persona_read.h"
#include "server/service/price/price_run.h"
#include "shard/query/orders.h"

enum {
    CURSOR_NUMBERS = 3,
};

/* --- ListOrders: the person's actors, then their orders' ids, then the orders ---------------- */

struct order_list {
    struct edge_many *many;
    struct pager pager;
    struct persona_read persona;
    struct order_place after;
    uint32_t page_size;
    struct order_place *places;
    size_t count;
};

static void orders_reply(struct edge_many *many)
{
    struct order_list *list = many->user;
    struct pager *pager = &list->pager;
    size_t read = 0;
    for (bool room = true; room && read < many->scatter.part_count; read++) {
        const struct shard_request *part = many->scatter.parts[read];
        if (part->status == STATUS_NOT_FOUND) {
            continue;
        }
        if (edge_failed(&many->edge, part->status)) {
            return;
        }
        room = pager_add_large(
            pager, reply_hold(&pager->reply, &part->answer.inventory.holds[0]));
    }
    if (read > 0 && (read < list->count || read == list->page_size)) {
        const struct order_place *last = &list->places[read - 1];
        const uint64_t cursor[] = {(uint64_t)last->placed_ms, last->hold_id.high,
                                   last->hold_id.low};
        pager_continue_numbers(pager, cursor, CURSOR_NUMBERS);
    }
    if (!pager->reply.failed) {
        edge_many_trailers(many);
    }
    pager_reply(pager);
}

static int orders_compare(const void *a, const void *b)
{
    return order_place_compare(a, b);
}

static void orders_listed(struct edge_many *many)
{
    struct order_list *list = many->user;
    struct scatter *scatter = &many->scatter;
    if (!edge_many_read_ok(many)) {
        return;
    }
    size_t room = 1;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        room += ((const struct order_places *)scatter->parts[p]->response)->count;
    }
    list->places = arena_alloc(scatter->arena, room * sizeof *list->places);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct order_places *found = scatter->parts[p]->response;
        for (size_t i = 0; i < found->count && i < list->page_size; i++) {
            list->places[list->count++] = found->places[i];
        }
    }
    qsort(list->places, list->count, sizeof *list->places, orders_compare);
    for (size_t i = 0; i < list->count && i < list->page_size; i++) {
        const struct inventory_hold_id id = {list->places[i].hold_id.high,
                                             list->places[i].hold_id.low};
        scatter_add(scatter, to_key(SHARD_MAP_SKU, id.anchor))->query =
            INVENTORY_READ(HOLD, .hold_id = id);
    }
    edge_many_submit(many, orders_reply);
}

static void orders_ask(struct order_list *list, struct hash128 actor)
{
    const struct order_list_query request = {actor, list->after, list->page_size};
    SHARD_QUERY(scatter_add(&list->many->scatter, to_customer(actor)), ORDERS, &request);
}

static void orders_persona_read(struct persona_read *read)
{
    struct order_list *list = CONTAINER_OF(read, struct order_list, persona);
    if (edge_failed(&list->many->edge, read->status)) {
        return;
    }
    orders_ask(list, read->query.actor);
    for (uint32_t i = 0; i < read->member_count; i++) {
        orders_ask(list, read->members[i].actor);
    }
    edge_many_submit(list->many, orders_listed);
}

RPC_INTAKE(ListOrders, edge_many, many)
{
    struct order_list *list = many->user =
        arena_zalloc(many->scatter.arena, sizeof *list);
    list->many = many;
    struct hash128 *actor = &list->persona.query.actor;
    uint64_t cursor[CURSOR_NUMBERS];
    TRY(INTAKE_ACTOR(service, request, LIST_ORDERS_REQUEST, actor, problem));
    TRY(check_page_size(request->page_size, &list->page_size, problem));
    list->page_size =
        list->page_size < ORDERS_PAGE_MAX ? list->page_size : ORDERS_PAGE_MAX;
    TRY(pager_open(&list->pager, &list->many->edge, PAGE_LIST_ORDERS, actor->low,
                   request->page_token, problem));
    if (pager_read_numbers(&list->pager, cursor, CURSOR_NUMBERS)) {
        list->after = (struct order_place){(int64_t)cursor[0], {cursor[1], cursor[2]}};
    }
    list->persona.edge = edge;
    list->persona.query.all_links = true;
    list->persona.done = orders_persona_read;
    persona_read_start(&list->persona);
    return STATUS_OK;
}

/* --- BatchGetBuyers: a hold does not say whose it is, so every customer shard is asked ------- */

/* False if another shard has named the buyer better. */
static bool buyers_name(const struct service *service, const struct order_buyer *found,
                        struct reply *reply, Souk__V1__OrderBuyer *out)
{
    struct slice id = found->customer_id;
    bool visitor = false;
    if (found->sealed_id.size > 0) {
        const size_t size = found->sealed_id.size;
        uint8_t *plain = arena_copy(reply->arena, found->sealed_id.data, size);
        service_seal(service, found->actor.high, plain, size);
        visitor = plain[0] == SERVICE_ACTOR_VISITOR;
        id = slice_of(plain + 1, size - 1);
    }
    /* A shard that has only events of the order may not know the id, while another does. */
    if (found->sealed_id.size == 0 && out->actor_case != 0) {
        return false;
    }
    if (id.size > 0) {
        out->actor_case = visitor ? SOUK__V1__ORDER_BUYER__ACTOR_VISITOR_ID
                                  : SOUK__V1__ORDER_BUYER__ACTOR_CUSTOMER_ID;
        *(visitor ? &out->visitor_id : &out->customer_id) = reply_text(reply, id);
    }
    return true;
}

static void buyers_owners_read(struct edge_many *many)
{
    struct reply reply = {.arena = many->scatter.arena};
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        const struct shard_request *part = many->scatter.parts[p];
        Souk__V1__OrderBuyer *buyer = part->user;
        struct buyer_keys owner;
        if (edge_failed(&many->edge, price_buyer_take(part, &owner))) {
            return;
        }
        buyer->current_customer_id = reply_text(&reply, owner.customer_id);
    }
    edge_many_reply(many, NULL, many->user);
}

/* Only the shard of a linked or merged buyer's owner has that customer's id. */
static void buyers_found(struct edge_many *many)
{
    const Souk__V1__BatchGetBuyersRequest *request = many->request;
    struct reply reply = {.arena = many->scatter.arena};
    if (!edge_many_read_ok(many)) {
        return;
    }
    Souk__V1__BatchGetBuyersResponse *response = many->user =
        reply_alloc(&reply, sizeof *response);
    struct hash128 *owners =
        arena_zalloc(reply.arena, request->n_hold_ids * sizeof *owners);
    souk__v1__batch_get_buyers_response__init(response);
    response->n_buyers = request->n_hold_ids;
    REPLY_ARRAY(&reply, response->buyers, response->n_buyers);
    for (size_t i = 0; i < response->n_buyers; i++) {
        souk__v1__order_buyer__init(response->buyers[i]);
        response->buyers[i]->hold_id = request->hold_ids[i];
    }
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        const struct order_buyers *all = many->scatter.parts[p]->response;
        for (size_t i = 0; i < all->count; i++) {
            const struct order_buyer *found = &all->buyers[i];
            if (found->index < response->n_buyers &&
                buyers_name(many->edge.service, found, &reply,
                            response->buyers[found->index])) {
                owners[found->index] = found->owner;
            }
        }
    }
    bool asked = false;
    for (size_t i = 0; i < response->n_buyers; i++) {
        Souk__V1__OrderBuyer *buyer = response->buyers[i];
        if (buyer_known(owners[i])) {
            price_buyer_ask(&many->scatter, owners[i])->user = buyer;
            asked = true;
        } else if (buyer->actor_case == SOUK__V1__ORDER_BUYER__ACTOR_CUSTOMER_ID) {
            buyer->current_customer_id = buyer->customer_id;
        }
    }
    if (asked) {
        edge_many_submit(many, buyers_owners_read);
    } else {
        edge_many_reply(many, NULL, many->user);
    }
}

static enum status buyers_fill(struct shard_request *part, void *asked)
{
    SHARD_QUERY(part, ORDER_BUYERS, asked);
    return STATUS_OK;
}

RPC_INTAKE(BatchGetBuyers, edge_many, many)
{
    struct reply memory = {.arena = many->scatter.arena};
    struct order_places *asked = reply_alloc(&memory, sizeof *asked);
    TRY(check_count("hold_ids", request->n_hold_ids, 1, ORDER_BUYERS_MAX, problem));
    struct order_place *places =
        reply_alloc(&memory, request->n_hold_ids * sizeof *places);
    *asked = (struct order_places){places, (uint32_t)request->n_hold_ids};
    for (size_t i = 0; i < asked->count; i++) {
        struct inventory_hold_id id;
        REJECT_IF(inventory_hold_id_parse(slice_from_string(request->hold_ids[i]), &id) !=
                      STATUS_OK,
                  FIELD_PATH("hold_ids[%zu]", i),
                  "must be an id that CreateHold returned");
        places[i] = (struct order_place){.hold_id = {id.anchor, id.unique}};
    }
    (void)scatter_all(&many->scatter, SHARD_MAP_CUSTOMER, buyers_fill, asked);
    edge_many_submit(many, buyers_found);
    return STATUS_OK;
}
