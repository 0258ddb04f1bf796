/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of CatalogService about products. */
#include "proto/souk/v1/catalog.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"

/* --- Writing ----------------------------------------------------------------------- */

static void product_would_be(struct edge_one *one,
                             const struct inventory_product *product)
{
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__UpsertProductResponse response = SOUK__V1__UPSERT_PRODUCT_RESPONSE__INIT;
    response.product = reply_product(&reply, product);
    edge_reply(&one->edge, &reply, &response.base);
}

RPC_REPLY(product_upserted, UpsertProduct, upsert_product)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    response->product =
        reply_product(reply, outcome->has_product ? &outcome->product
                                                  : &one->asked->product_upsert.product);
    response->created = outcome->created;
}

/* The product that was asked for is not there, or another than it was. */
static void product_refused(struct edge_one *one)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    struct problem problem;
    if (outcome->status != STATUS_NOT_FOUND) {
        edge_refuse(one);
        return;
    }
    (void)refusal_missing(&problem, "product_id", "product", one->named, "UpsertProduct");
    edge_fail_again(&one->edge, &problem, outcome->replayed);
}

static void product_compared(struct edge_one *one)
{
    const struct inventory_product_upsert *upsert = one->user;
    if (one->answer.inventory.products[0].etag != upsert->etag) {
        EDGE_FAIL(&one->edge, STATUS_ETAG_MISMATCH, "product.etag", "%s",
                  status_text(STATUS_ETAG_MISMATCH));
        return;
    }
    product_would_be(one, &upsert->product);
}

/* validate_only: with an etag the product has to be there, and as it was. */
static enum status product_validate(struct edge_one *one,
                                    const struct inventory_product_upsert *upsert,
                                    struct problem *problem)
{
    struct slice id = upsert->product.product_id;
    if (upsert->etag == 0) {
        product_would_be(one, &upsert->product);
        return STATUS_OK;
    }
    one->user = arena_copy(one->edge.arena, upsert, sizeof *upsert);
    TRY(edge_allocated(one->user, problem));
    one->query = INVENTORY_READ(PRODUCT, .product_id = id);
    edge_ask_owner(one, id, product_compared);
    return STATUS_OK;
}

RPC_INTAKE(UpsertProduct, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_PRODUCT_UPSERT};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(intake_product(request->product, request->update_mask, edge->arena,
                       &command.product_upsert, problem));
    TRY(service_check_command(service, &command, problem));
    if (request->validate_only) {
        return product_validate(one, &command.product_upsert, problem);
    }
    one->named = command.product_upsert.product.product_id;
    one->refused = product_refused;
    edge_propose_sku(one, &command, product_upserted);
    return STATUS_OK;
}

RPC_REPLY(product_deleted, DeleteProduct, delete_product)
{
    /* The response has only the stamp. */
}

RPC_INTAKE(DeleteProduct, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_PRODUCT_DELETE};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(check_id("product_id", request->product_id, &command.product_delete.product_id,
                 problem));
    TRY(check_etag("", request->etag, &command.product_delete.etag, problem));
    one->named = command.product_delete.product_id;
    one->refused = product_refused;
    edge_propose_sku(one, &command, product_deleted);
    return STATUS_OK;
}

/* --- Reading ----------------------------------------------------------------------- */

RPC_REPLY(product_got, GetProduct, get_product)
{
    response->product = reply_product(reply, &one->answer.inventory.products[0]);
}

RPC_INTAKE(GetProduct, edge_one, one)
{
    struct slice id;
    TRY(check_id("product_id", request->product_id, &id, problem));
    TRY(edge_read_options(edge, request->read, problem));
    one->query = INVENTORY_READ(PRODUCT, .product_id = id);
    edge_ask_owner(one, id, product_got);
    return STATUS_OK;
}

EDGE_LIST_ITEM(product_item, products, reply_product)

RPC_INTAKE(ListProducts, edge_list, list)
{
    const struct edge_listing listing = {.list = PAGE_LIST_PRODUCTS,
                                         EDGE_LIST_REQUEST(request),
                                         .query = {.kind = INVENTORY_QUERY_PRODUCT_LIST},
                                         .count_offset = EDGE_LIST_COUNT(product_count),
                                         .item = product_item};
    return edge_list_start(list, &listing, problem);
}
