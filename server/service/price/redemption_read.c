/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/redemption_read.h"

#include <stdlib.h>
#include <string.h>

#include "server/service/convert/reply_price.h"
#include "server/service/service_state.h"
#include "shard/base/feature_level.h"
#include "shard/query/orders.h"

enum {
    PERSON_ORDERS_MAX = 5000, /* the newest of each of a person's ids come first */
};

/* Then the first query is only for the promotion's totals. */
static bool read_lacks_buyer(const struct redemption_read *read)
{
    return read->person != NULL && !buyer_known(read->query.buyer);
}

static int read_compare(const void *a, const void *b)
{
    return redemption_id_compare(&((const struct redemption *)a)->id,
                                 &((const struct redemption *)b)->id);
}

/* The merged page ends no later than the page of any shard that has more. */
static enum status read_merge(struct redemption_read *read)
{
    struct scatter *scatter = &read->scatter;
    struct redemption_page *page = &read->page;
    struct redemption_id end = {0};
    size_t room = (size_t)scatter->part_count * read->query.count + 1, count = 0;
    page->found = arena_alloc(scatter->arena, room * sizeof *page->found);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        struct redemption_page part;
        TRY(call->status);
        TRY(QUERY_UNPACK(REDEMPTIONS, call->answer.response, scatter->arena, &part));
        if (part.count > read->query.count) {
            return STATUS_CHECKSUM;
        }
        if (call->user == read->asking) {
            page->total_uses += part.total_uses;
            page->total_units += part.total_units;
        }
        if (call->user == read->asking && read_lacks_buyer(read)) {
            continue;
        }
        memcpy(page->found + count, part.found, part.count * sizeof *part.found);
        count += part.count;
        if (part.more &&
            redemption_id_compare(&part.found[part.count - 1].id, &end) < 0) {
            end = part.found[part.count - 1].id;
        }
        page->more = page->more || part.more;
    }
    qsort(page->found, count, sizeof *page->found, read_compare);
    for (size_t bytes = 0; page->count < count && page->count < read->query.count &&
                           bytes < REDEMPTION_PAGE_BYTES &&
                           redemption_id_compare(&page->found[page->count].id, &end) <= 0;
         page->count++) {
        bytes += page->found[page->count].prices.size;
    }
    page->more = page->more || page->count < count;
    return STATUS_OK;
}

static void read_got_pages(struct scatter *scatter)
{
    struct redemption_read *read = CONTAINER_OF(scatter, struct redemption_read, scatter);
    read->status = read_merge(read);
    read->done(read);
}

static enum status read_fill(struct shard_request *part, void *user)
{
    const struct redemption_asking *asking = user;
    struct redemption_query query = asking->read->query;
    query.buyer = asking->buyer;
    query.guest_orders =
        asking->order_count > 0 ? asking->read->orders + asking->first_order : NULL;
    query.guest_order_count = asking->order_count;
    part->user = user;
    part->fresh = (struct call_freshness){0};
    return QUERY_PACK(REDEMPTIONS, part->arena, &part->query, &query);
}

static void read_ask_pages(struct redemption_read *read)
{
    struct scatter *scatter = &read->scatter;
    for (uint32_t i = read_lacks_buyer(read) && read->query.key == 0;
         i <= read->keys.merged_count; i++) {
        read->asking[i] = (struct redemption_asking){
            .read = read, .buyer = i == 0 ? read->query.buyer : read->keys.merged[i - 1]};
        (void)scatter_all(scatter, SHARD_MAP_SKU, read_fill, &read->asking[i]);
    }
    for (uint32_t first = 0; first < read->order_count;
         first += REDEMPTION_GUEST_ORDERS_MAX) {
        const uint32_t left = read->order_count - first;
        const struct redemption_asking asking = {
            .read = read,
            .first_order = first,
            .order_count =
                left < REDEMPTION_GUEST_ORDERS_MAX ? left : REDEMPTION_GUEST_ORDERS_MAX};
        (void)scatter_all(scatter, SHARD_MAP_SKU, read_fill,
                          arena_copy(scatter->arena, &asking, sizeof asking));
    }
    scatter_run(scatter, read_got_pages);
}

/* --- A guest's redemption names nobody, so it is found through the person's orders ------------ */

static void read_ask_orders(struct redemption_read *read, struct persona_member *member,
                            struct order_place after)
{
    const struct order_list_query request = {member != NULL ? member->actor
                                                            : read->person->query.actor,
                                             after, ORDERS_PAGE_MAX};
    struct shard_request *part = scatter_add(&read->scatter, to_customer(request.actor));
    part->user = member;
    SHARD_QUERY(part, ORDERS, &request);
}

static void read_got_orders(struct scatter *scatter)
{
    struct redemption_read *read = CONTAINER_OF(scatter, struct redemption_read, scatter);
    const unsigned count = scatter->part_count;
    struct shard_request **parts =
        arena_copy(scatter->arena, scatter->parts, count * sizeof(void *));
    bool more = false;
    read->status = scatter_status(scatter);
    if (read->status != STATUS_OK) {
        read->done(read);
        return;
    }
    for (unsigned p = 0; p < count; p++) {
        const struct order_places *found = parts[p]->response;
        for (uint32_t i = 0; i < found->count && read->order_count < PERSON_ORDERS_MAX;
             i++) {
            read->buyers[read->order_count] = parts[p]->user;
            read->orders[read->order_count++] = (struct inventory_hold_id){
                found->places[i].hold_id.high, found->places[i].hold_id.low};
        }
        if (found->count == ORDERS_PAGE_MAX && read->order_count < PERSON_ORDERS_MAX) {
            read_ask_orders(read, parts[p]->user, found->places[found->count - 1]);
            more = true;
        }
    }
    if (more) {
        scatter_run(scatter, read_got_orders);
    } else {
        read_ask_pages(read);
    }
}

const struct persona_member *redemption_read_buyer(const struct redemption_read *read,
                                                   struct inventory_hold_id order)
{
    for (uint32_t i = 0; i < read->order_count; i++) {
        if (read->orders[i].anchor == order.anchor &&
            read->orders[i].unique == order.unique) {
            return read->buyers[i];
        }
    }
    return NULL;
}

void redemption_read_start(struct redemption_read *read,
                           void (*done)(struct redemption_read *read))
{
    struct scatter *scatter = &read->scatter;
    read->done = done;
    read->page = (struct redemption_page){0};
    read->order_count = 0;
    if (read->person == NULL ||
        service_cluster_level(scatter->edge->service) < FEATURE_LEVEL_4) {
        read_ask_pages(read);
        return;
    }
    read->orders = arena_alloc(scatter->arena, PERSON_ORDERS_MAX * sizeof *read->orders);
    read->buyers = arena_alloc(scatter->arena, PERSON_ORDERS_MAX * sizeof(void *));
    read_ask_orders(read, NULL, (struct order_place){0});
    for (uint32_t i = 0; i < read->person->member_count; i++) {
        read_ask_orders(read, &read->person->members[i], (struct order_place){0});
    }
    scatter_run(scatter, read_got_orders);
}

Souk__V1__Redemption *redemption_reply(struct reply *reply,
                                       const struct redemption *found,
                                       struct slice customer_id)
{
    struct price_reader reader;
    struct price_item item = {0};
    REPLY_BEGIN(reply, message, Redemption, redemption);
    prices_open(&reader, found->prices);
    (void)prices_next_of(&reader, PRICE_USE, &item);
    message->promotion = reply_text(reply, item.promotion);
    message->hold_id = reply_hold_id(reply, found->id.hold_id);
    message->reference = reply_text(reply, found->reference);
    message->customer_id = reply_text(reply, customer_id);
    message->customer_erased = buyer_known(reader.buyer) && customer_id.size == 0;
    message->state = (Souk__V1__HoldState)found->state;
    message->given_back = found->given_back;
    const struct reply_prices uses = reply_uses(reply, found->prices);
    message->prices = uses.lines;
    message->n_prices = uses.count;
    message->code = reply_text(reply, item.code);
    message->create_time = reply_time(reply, found->id.create_ms);
    return message;
}
