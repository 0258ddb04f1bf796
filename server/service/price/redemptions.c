/* SPDX-License-Identifier: Apache-2.0 */
/* ListRedemptions: reads the customer's buyer key, then a page from each SKU shard, then the
 * ids behind the buyer keys of the merged page. */
#include <stdlib.h>

#include "server/coordinator/page_token.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply_price.h"
#include "server/service/price/price_run.h"
#include "server/service/price/price_service.h"
#include "shard/base/feature_level.h"
#include "shard/replica/redemption_message.h"

struct listing {
    struct scatter scatter;
    struct edge edge;
    const Souk__V1__ListRedemptionsRequest *request;
    struct page_query paging;
    struct redemption_query query;
    bool nobody; /* the customer has no profile, so no redemptions */
    struct redemption_page page;
    struct slice *customer_ids; /* of each on the page */
    uint32_t *traced;           /* the positions of those that have a buyer */
};

static struct listing *listing_of(struct scatter *scatter)
{
    return CONTAINER_OF(scatter, struct listing, scatter);
}

static void listing_fail(struct listing *listing, enum status status)
{
    scatter_close(&listing->scatter);
    edge_fail_status(&listing->edge, status);
}

/* --- The response -------------------------------------------------------------------------- */

static Souk__V1__Redemption *listing_item(const struct listing *listing, uint32_t place,
                                          struct reply *reply)
{
    const struct redemption *found = &listing->page.found[place];
    Souk__V1__Redemption *message = reply_alloc(reply, sizeof *message);
    struct price_reader reader;
    struct price_item item = {0};
    if (message == NULL) {
        return NULL;
    }
    prices_open(&reader, found->prices);
    (void)prices_next(&reader, &item);
    souk__v1__redemption__init(message);
    message->promotion = reply_text(reply, item.promotion);
    message->hold_id = reply_hold_id(reply, found->id.hold_id);
    message->reference = reply_text(reply, found->reference);
    message->customer_id = reply_text(reply, listing->customer_ids[place]);
    message->customer_erased =
        buyer_known(reader.buyer) && listing->customer_ids[place].size == 0;
    message->state = (Souk__V1__HoldState)found->state;
    message->given_back = found->given_back;
    message->prices = reply_prices(reply, found->prices, &message->n_prices);
    message->create_time = reply_time(reply, found->id.create_ms);
    return message;
}

static void listing_reply(struct listing *listing)
{
    Souk__V1__ListRedemptionsResponse response =
        SOUK__V1__LIST_REDEMPTIONS_RESPONSE__INIT;
    const struct redemption_page *page = &listing->page;
    struct reply reply = {.arena = listing->edge.arena};
    response.redemptions = reply_alloc(&reply, (page->count + 1) * sizeof(void *));
    for (uint32_t i = 0; i < page->count && !reply.failed; i++) {
        response.redemptions[response.n_redemptions++] = listing_item(listing, i, &reply);
    }
    if (page->more) {
        uint8_t last[REDEMPTION_ID_BYTES];
        redemption_id_encode(&page->found[page->count - 1].id, last);
        response.next_page_token =
            page_token_make(&listing->paging, slice_of(last, sizeof last), reply.arena);
    }
    response.total_uses = page->total_uses;
    scatter_close(&listing->scatter);
    if (reply.failed || response.next_page_token == NULL) {
        edge_fail_memory(&listing->edge);
        return;
    }
    edge_trailers(&listing->edge, NULL, 0, false);
    souk__v1__price_service__list_redemptions__reply(listing->edge.rpc, &response);
}

/* --- The customers ------------------------------------------------------------------------- */

static void listing_got_customers(struct scatter *scatter)
{
    struct listing *listing = listing_of(scatter);
    for (struct scatter_call *call = scatter->round; call != NULL; call = call->next) {
        struct slice *ids = arena_alloc(&scatter->arena, call->item_count * sizeof *ids);
        enum status status = scatter_status(call);
        if (status == STATUS_OK) {
            status = buyers_response_unpack(call->answer.response, &scatter->arena,
                                            call->item_count, ids);
        }
        if (status != STATUS_OK) {
            listing_fail(listing, status);
            return;
        }
        for (uint32_t i = 0; i < call->item_count; i++) {
            listing->customer_ids[listing->traced[call->items[i]]] = ids[i];
        }
    }
    listing_reply(listing);
}

static enum status listing_ask_customers(struct listing *listing)
{
    struct scatter *scatter = &listing->scatter;
    size_t room = (size_t)listing->page.count + 1;
    struct hash128 *all = arena_alloc(&scatter->arena, room * sizeof *all);
    struct hash128 *buyers = arena_alloc(&scatter->arena, room * sizeof *buyers);
    uint64_t *hashes = arena_alloc(&scatter->arena, room * sizeof *hashes);
    uint32_t count = 0;
    listing->traced = arena_alloc(&scatter->arena, room * sizeof *listing->traced);
    listing->customer_ids = arena_zalloc(&scatter->arena, room * sizeof(struct slice));
    for (uint32_t i = 0; i < listing->page.count; i++) {
        struct price_reader reader;
        prices_open(&reader, listing->page.found[i].prices);
        if (buyer_known(reader.buyer)) {
            all[count] = reader.buyer;
            hashes[count] = customer_hash(reader.buyer);
            listing->traced[count++] = i;
        }
    }
    scatter_group(scatter, SHARD_MAP_CUSTOMER, hashes, count);
    for (struct scatter_call *call = scatter->round; call != NULL; call = call->next) {
        for (uint32_t i = 0; i < call->item_count; i++) {
            buyers[i] = all[call->items[i]];
        }
        TRY(buyers_request_pack(buyers, call->item_count, &scatter->arena, &call->query));
    }
    return STATUS_OK;
}

/* --- The page ------------------------------------------------------------------------------ */

static int listing_compare(const void *a, const void *b)
{
    return redemption_id_compare(&((const struct redemption *)a)->id,
                                 &((const struct redemption *)b)->id);
}

/* The merged page ends no later than the page of any shard that has more. */
static enum status listing_merge(struct listing *listing)
{
    struct scatter *scatter = &listing->scatter;
    struct redemption_page *page = &listing->page;
    struct redemption_id end = {0};
    size_t room = 1, count = 0;
    for (struct scatter_call *call = scatter->round; call != NULL; call = call->next) {
        room += listing->query.count;
    }
    page->found = arena_alloc(&scatter->arena, room * sizeof *page->found);
    for (struct scatter_call *call = scatter->round; call != NULL; call = call->next) {
        struct redemption_page part;
        TRY(scatter_status(call));
        TRY(redemptions_response_unpack(call->answer.response, &scatter->arena, &part));
        if (part.count > listing->query.count) {
            return STATUS_CHECKSUM;
        }
        memcpy(page->found + count, part.found, part.count * sizeof *part.found);
        count += part.count;
        if (part.more &&
            redemption_id_compare(&part.found[part.count - 1].id, &end) < 0) {
            end = part.found[part.count - 1].id;
        }
        page->more = page->more || part.more;
        page->total_uses += part.total_uses;
    }
    qsort(page->found, count, sizeof *page->found, listing_compare);
    for (size_t bytes = 0; page->count < count && page->count < listing->query.count &&
                           bytes < REDEMPTION_PAGE_BYTES &&
                           redemption_id_compare(&page->found[page->count].id, &end) <= 0;
         page->count++) {
        bytes += page->found[page->count].prices.size;
    }
    page->more = page->more || page->count < count;
    if (listing->nobody) {
        *page = (struct redemption_page){.total_uses = page->total_uses};
    }
    return STATUS_OK;
}

static void listing_got_pages(struct scatter *scatter)
{
    struct listing *listing = listing_of(scatter);
    enum status status = listing_merge(listing);
    if (status == STATUS_OK) {
        status = listing_ask_customers(listing);
    }
    if (status != STATUS_OK) {
        listing_fail(listing, status);
        return;
    }
    scatter_run(scatter, listing_got_customers);
}

static void listing_ask_pages(struct listing *listing)
{
    struct scatter *scatter = &listing->scatter;
    const struct shard_map *map = scatter->service->map;
    uint64_t key = listing->query.key;
    unsigned count = key != 0 ? 1 : shard_map_count(map, SHARD_MAP_SKU);
    for (unsigned i = 0; i < count; i++) {
        struct scatter_call *call = scatter_add(scatter, SHARD_MAP_SKU, key);
        call->place = key != 0 ? call->place : i;
        enum status status =
            redemptions_request_pack(&listing->query, &scatter->arena, &call->query);
        if (status != STATUS_OK) {
            listing_fail(listing, status);
            return;
        }
    }
    scatter_run(scatter, listing_got_pages);
}

static void listing_got_buyer(struct scatter *scatter)
{
    struct listing *listing = listing_of(scatter);
    enum status status = price_buyer_take(scatter->round, &listing->query.buyer);
    if (status != STATUS_OK) {
        listing_fail(listing, status);
        return;
    }
    listing->nobody = !buyer_known(listing->query.buyer);
    listing_ask_pages(listing);
}

/* --- The request --------------------------------------------------------------------------- */

static enum status listing_check_page(struct listing *listing, struct problem *problem)
{
    const Souk__V1__ListRedemptionsRequest *request = listing->request;
    const char *filters[] = {request->customer_id, request->hold_id, request->reference,
                             request->promotion};
    uint64_t seed = listing->edge.service->map->hash_seed;
    size_t given = 0;
    struct slice after = {0};
    listing->paging = (struct page_query){PAGE_LIST_REDEMPTIONS, seed, seed};
    for (size_t i = 0; i < sizeof filters / sizeof filters[0]; i++) {
        given += strlen(filters[i]);
        listing->paging.fingerprint =
            hash64(slice_from_string(filters[i]), listing->paging.fingerprint);
    }
    if (given == 0) {
        return problem_set(problem, STATUS_INVALID, "",
                           "one of customer_id, hold_id, reference and promotion is "
                           "required");
    }
    if (request->page_token[0] != '\0') {
        TRY(page_token_read(&listing->paging, request->page_token,
                            &listing->scatter.arena, &after, problem));
    }
    listing->query.after = redemption_id_decode(after);
    return check_page_size(request->page_size, &listing->query.count, problem);
}

static enum status listing_check(struct listing *listing, struct hash128 *out_customer,
                                 struct problem *problem)
{
    const Souk__V1__ListRedemptionsRequest *request = listing->request;
    const struct service *service = listing->edge.service;
    struct redemption_query *query = &listing->query;
    struct slice promotion;
    TRY(service_require_level(service, FEATURE_LEVEL_2, "ListRedemptions", problem));
    TRY(listing_check_page(listing, problem));
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &query->reference, problem));
    TRY(check_id_or_empty("promotion", request->promotion, &promotion, problem));
    if (promotion.size > 0) {
        query->key = promotion_key(promotion, service->map->hash_seed);
    }
    if (request->hold_id[0] != '\0' &&
        (inventory_hold_id_parse(slice_from_string(request->hold_id), &query->hold_id) !=
             STATUS_OK ||
         (query->hold_id.anchor | query->hold_id.unique) == 0)) {
        return problem_set(problem, STATUS_INVALID, "hold_id",
                           "hold_id: not a hold id; an order number goes in `reference`");
    }
    return request->customer_id[0] != '\0'
               ? intake_person(service, request->customer_id, NULL, out_customer, problem)
               : STATUS_OK;
}

void price_list_redemptions(struct rpc_call *rpc,
                            const Souk__V1__ListRedemptionsRequest *request,
                            void *context)
{
    struct hash128 customer = {0};
    struct problem problem;
    struct edge edge;
    if (!edge_begin(&edge, context, rpc)) {
        return;
    }
    struct listing *listing = arena_zalloc(edge.arena, sizeof *listing);
    if (listing == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    listing->edge = edge;
    listing->request = request;
    scatter_init(&listing->scatter, edge.service, edge.deadline_us);
    if (listing_check(listing, &customer, &problem) != STATUS_OK) {
        scatter_close(&listing->scatter);
        edge_fail(&edge, &problem);
    } else if (request->customer_id[0] != '\0') {
        (void)price_buyer_ask(&listing->scatter, customer);
        scatter_run(&listing->scatter, listing_got_buyer);
    } else {
        listing_ask_pages(listing);
    }
}
