/* SPDX-License-Identifier: Apache-2.0 */
/* ListRedemptions: reads the customer's buyer key, then a page from each SKU shard, then the
 * ids behind the buyer keys of the merged page. */
#include "proto/souk/v1/price.grpc-c.h"
#include "server/service/call/edge_list.h"
#include "server/service/call/handler.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/price/price_run.h"
#include "server/service/price/redemption_read.h"
#include "server/service/service_state.h"

struct listing {
    struct edge edge;
    struct redemption_read read;
    const Souk__V1__ListRedemptionsRequest *request;
    struct pager pager;
    struct persona_read persona;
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
    const struct redemption_page *page = &listing->read.page;
    struct pager *pager = &listing->pager;
    for (uint32_t i = 0; i < page->count && !pager->reply.failed; i++) {
        pager_add(pager, redemption_reply(&pager->reply, &page->found[i],
                                          listing->customer_ids[i]));
    }
    if (page->more) {
        uint8_t cursor[REDEMPTION_ID_BYTES];
        redemption_id_encode(&page->found[page->count - 1].id, cursor);
        pager_continue(pager, slice_of(cursor, sizeof cursor));
    }
    Souk__V1__ListRedemptionsResponse *response = pager_response(pager);
    if (response != NULL) {
        response->total_uses = page->total_uses;
        response->total_units = page->total_units;
        edge_reply_stamped(&listing->edge, NULL, &response->base, NULL, 0, false);
    }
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
        listing->customer_ids[i] = slice_from_string(listing->request->customer_id);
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
    if (status == STATUS_OK) {
        status = listing_ask_customers(listing);
    }
    if (edge_failed(&listing->edge, status)) {
        return;
    }
    scatter_run(&read->scatter, listing_got_customers);
}

static void listing_got_buyer(struct scatter *scatter)
{
    struct listing *listing = listing_of(scatter);
    enum status status = price_buyer_take(scatter->parts[0], &listing->read.keys);
    listing->read.query.buyer = listing->read.keys.own;
    if (edge_failed(&listing->edge, status)) {
        return;
    }
    redemption_read_start(&listing->read, listing_got_page);
}

static void listing_got_persona(struct persona_read *persona)
{
    struct listing *listing = CONTAINER_OF(persona, struct listing, persona);
    if (!edge_failed(&listing->edge, persona->status)) {
        listing->read.person = persona;
        (void)price_buyer_ask(&listing->read.scatter, persona->query.actor);
        scatter_run(&listing->read.scatter, listing_got_buyer);
    }
}

/* --- The request --------------------------------------------------------------------------- */

static enum status listing_check_page(struct listing *listing, struct problem *problem)
{
    const Souk__V1__ListRedemptionsRequest *request = listing->request;
    const char *filters[] = {request->customer_id, request->hold_id, request->reference,
                             request->promotion};
    uint64_t fingerprint = listing->edge.service->map->hash_seed;
    size_t given = 0;
    for (size_t i = 0; i < sizeof filters / sizeof filters[0]; i++) {
        given += strlen(filters[i]);
        fingerprint = hash64(slice_from_string(filters[i]), fingerprint);
    }
    if (given == 0) {
        return problem_set(problem, STATUS_INVALID, "",
                           "one of customer_id, hold_id, reference and promotion is "
                           "required");
    }
    TRY(pager_open(&listing->pager, &listing->edge, PAGE_LIST_REDEMPTIONS, fingerprint,
                   request->page_token, problem));
    listing->read.query.after = redemption_id_decode(listing->pager.cursor);
    return check_page_size(request->page_size, &listing->read.query.count, problem);
}

static enum status listing_check(struct listing *listing, struct hash128 *out_customer,
                                 struct problem *problem)
{
    const Souk__V1__ListRedemptionsRequest *request = listing->request;
    const struct service *service = listing->edge.service;
    struct redemption_query *query = &listing->read.query;
    struct slice promotion;
    TRY(listing_check_page(listing, problem));
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &query->reference, problem));
    TRY(check_id_or_empty("promotion", request->promotion, &promotion, problem));
    if (promotion.size > 0) {
        query->key = promotion_key(promotion, service->map->hash_seed);
    }
    REJECT_IF(request->hold_id[0] != '\0' &&
                  (inventory_hold_id_parse(slice_from_string(request->hold_id),
                                           &query->hold_id) != STATUS_OK ||
                   (query->hold_id.anchor | query->hold_id.unique) == 0),
              "hold_id", "not a hold id; an order number goes in `reference`");
    return request->customer_id[0] != '\0'
               ? intake_person(service, request->customer_id, NULL, out_customer, problem)
               : STATUS_OK;
}

RPC_INTAKE(ListRedemptions, listing, listing)
{
    struct hash128 customer = {0};
    listing->request = request;
    scatter_init(&listing->read.scatter, edge);
    TRY(listing_check(listing, &customer, problem));
    if (request->customer_id[0] != '\0') {
        listing->persona =
            (struct persona_read){.edge = edge,
                                  .query = {.actor = customer, .all_links = true},
                                  .done = listing_got_persona};
        persona_read_start(&listing->persona);
    } else {
        redemption_read_start(&listing->read, listing_got_page);
    }
    return STATUS_OK;
}
