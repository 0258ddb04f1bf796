/* SPDX-License-Identifier: Apache-2.0 */
/* ListRedemptions: reads the customer's buyer key, then a page from each SKU shard, then the
 * ids behind the buyer keys of the merged page. */
#include "server/coordinator/page_token.h"
#include "server/service/convert/intake.h"
#include "server/service/price/price_run.h"
#include "server/service/price/price_service.h"
#include "server/service/price/redemption_read.h"
#include "server/service/token.h"
#include "shard/base/feature_level.h"

struct listing {
    struct edge edge;
    struct redemption_read read;
    const Souk__V1__ListRedemptionsRequest *request;
    struct page_query paging;
    bool nobody;                /* the customer has no profile, so no redemptions */
    struct slice *customer_ids; /* of each on the page */
    uint32_t *traced;           /* the positions of those that have a buyer */
    struct hash128 *buyers;     /* of those */
};

static struct listing *listing_of(struct scatter *scatter)
{
    return CONTAINER_OF(scatter, struct listing, read.scatter);
}

/* --- The response -------------------------------------------------------------------------- */

static void listing_reply(struct listing *listing)
{
    Souk__V1__ListRedemptionsResponse response =
        SOUK__V1__LIST_REDEMPTIONS_RESPONSE__INIT;
    const struct redemption_page *page = &listing->read.page;
    struct reply reply = {.arena = listing->edge.arena};
    response.redemptions = reply_alloc(&reply, (page->count + 1) * sizeof(void *));
    for (uint32_t i = 0; i < page->count && !reply.failed; i++) {
        response.redemptions[response.n_redemptions++] =
            redemption_reply(&reply, &page->found[i], listing->customer_ids[i]);
    }
    if (page->more) {
        uint8_t last[REDEMPTION_ID_BYTES];
        redemption_id_encode(&page->found[page->count - 1].id, last);
        response.next_page_token = token_sign_text(
            listing->edge.service, TOKEN_PAGE,
            page_token_make(&listing->paging, slice_of(last, sizeof last), reply.arena),
            reply.arena);
    }
    response.total_uses = page->total_uses;
    response.total_units = page->total_units;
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
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        const struct buyer_ids *ids = call->response;
        if (edge_failed(&listing->edge,
                        call->status == STATUS_OK && ids->count != call->item_count
                            ? STATUS_CHECKSUM
                            : call->status)) {
            return;
        }
        for (uint32_t i = 0; i < call->item_count; i++) {
            listing->customer_ids[listing->traced[call->items[i]]] = ids->customer_ids[i];
        }
    }
    listing_reply(listing);
}

static enum status listing_fill_buyers(struct shard_request *part, void *user)
{
    const struct listing *listing = user;
    struct hash128 *buyers = arena_alloc(part->arena, part->item_count * sizeof *buyers);
    for (uint32_t i = 0; i < part->item_count; i++) {
        buyers[i] = listing->buyers[part->items[i]];
    }
    SHARD_QUERY(part, BUYERS, &(struct buyer_list){buyers, part->item_count});
    return part->status;
}

static enum status listing_ask_customers(struct listing *listing)
{
    struct scatter *scatter = &listing->read.scatter;
    size_t room = (size_t)listing->read.page.count + 1;
    listing->buyers = arena_alloc(scatter->arena, room * sizeof *listing->buyers);
    uint64_t *hashes = arena_alloc(scatter->arena, room * sizeof *hashes);
    uint32_t count = 0;
    listing->traced = arena_alloc(scatter->arena, room * sizeof *listing->traced);
    listing->customer_ids = arena_zalloc(scatter->arena, room * sizeof(struct slice));
    for (uint32_t i = 0; i < listing->read.page.count; i++) {
        struct price_reader reader;
        prices_open(&reader, listing->read.page.found[i].prices);
        if (buyer_known(reader.buyer)) {
            listing->buyers[count] = reader.buyer;
            hashes[count] = customer_hash(reader.buyer);
            listing->traced[count++] = i;
        }
    }
    return scatter_group(scatter, SHARD_MAP_CUSTOMER, hashes, count, listing_fill_buyers,
                         listing);
}

/* --- The page ------------------------------------------------------------------------------ */

static void listing_got_page(struct redemption_read *read)
{
    struct listing *listing = listing_of(&read->scatter);
    enum status status = read->status;
    if (listing->nobody) {
        read->page.count = 0;
        read->page.more = false;
    }
    if (status == STATUS_OK) {
        status = listing_ask_customers(listing);
    }
    if (status != STATUS_OK) {
        edge_fail_status(&listing->edge, status);
        return;
    }
    scatter_run(&read->scatter, listing_got_customers);
}

static void listing_got_buyer(struct scatter *scatter)
{
    struct listing *listing = listing_of(scatter);
    enum status status = price_buyer_take(scatter->parts[0], &listing->read.keys);
    listing->read.query.buyer = listing->read.keys.own;
    if (status != STATUS_OK) {
        edge_fail_status(&listing->edge, status);
        return;
    }
    listing->nobody = !buyer_known(listing->read.query.buyer);
    redemption_read_start(&listing->read, listing_got_page);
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
        struct arena *arena = listing->read.scatter.arena;
        const char *token = request->page_token;
        TRY(token_open_text(listing->edge.service, TOKEN_PAGE, &token, arena, problem));
        TRY(page_token_read(&listing->paging, token, arena, &after, problem));
    }
    listing->read.query.after = redemption_id_decode(after);
    return check_page_size(request->page_size, &listing->read.query.count, problem);
}

static enum status listing_check(struct listing *listing, struct hash128 *out_customer,
                                 struct problem *problem)
{
    const Souk__V1__ListRedemptionsRequest *request = listing->request;
    const struct service *service = listing->edge.service;
    struct redemption_query *query = &listing->read.query;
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
    struct listing *listing = EDGE_NEW(listing, context, rpc);
    if (listing == NULL) {
        return;
    }
    listing->request = request;
    scatter_init(&listing->read.scatter, &listing->edge);
    if (listing_check(listing, &customer, &problem) != STATUS_OK) {
        edge_fail(&listing->edge, &problem);
    } else if (request->customer_id[0] != '\0') {
        (void)price_buyer_ask(&listing->read.scatter, customer);
        scatter_run(&listing->read.scatter, listing_got_buyer);
    } else {
        redemption_read_start(&listing->read, listing_got_page);
    }
}
