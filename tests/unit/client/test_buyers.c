/* SPDX-License-Identifier: Apache-2.0 */
/* Buyers through libsouk, against a server that answers with what it was asked. */
#include "client/include/souk/souk.h"
#include "proto/rpc/rpc_server.h"
#include "proto/souk/v1/hold.grpc-c.h"
#include "tests/lib/test.h"

enum {
    TEXT_BYTES = 256,
};

/* The request goes into the hold's reference. */
static Souk__V1__Hold echo(char *text, const char *request_id, const char *first,
                           const char *second, const Souk__V1__Buyer *buyer)
{
    Souk__V1__Hold hold;
    souk__v1__hold__init(&hold);
    snprintf(
        text, TEXT_BYTES, "%zu %s %s %s=%s %s %s %s", strlen(request_id), first, second,
        buyer->actor_case == SOUK__V1__BUYER__ACTOR_VISITOR_ID ? "visitor" : "customer",
        buyer->customer_id, buyer->profile_id, buyer->session_id, buyer->answer_id);
    hold.reference = text;
    return hold;
}

static void serve_create(struct rpc_call *call,
                         const Souk__V1__CreateHoldRequest *request, void *context)
{
    Souk__V1__CreateHoldResponse response;
    Souk__V1__Hold hold = echo(context, request->request_id, request->lines[0]->sku_id,
                               request->quote_token, request->buyer);
    souk__v1__create_hold_response__init(&response);
    response.hold = &hold;
    souk__v1__hold_service__create_hold__reply(call, &response);
}

static void serve_commit(struct rpc_call *call,
                         const Souk__V1__CommitHoldRequest *request, void *context)
{
    Souk__V1__CommitHoldResponse response;
    Souk__V1__Hold hold = echo(context, request->request_id, request->hold_id,
                               request->late_commit != 0 ? "retake" : "", request->buyer);
    souk__v1__commit_hold_response__init(&response);
    response.hold = &hold;
    souk__v1__hold_service__commit_hold__reply(call, &response);
}

static void serve_orders(struct rpc_call *call,
                         const Souk__V1__ListOrdersRequest *request, void *context)
{
    Souk__V1__ListOrdersResponse response;
    Souk__V1__Hold hold, *orders[] = {&hold};
    (void)context;
    souk__v1__list_orders_response__init(&response);
    souk__v1__hold__init(&hold);
    hold.owner = request->customer_id;
    response.orders = orders;
    response.n_orders = 1;
    response.next_page_token = request->page_token;
    souk__v1__hold_service__list_orders__reply(call, &response);
}

static void serve_buyers(struct rpc_call *call,
                         const Souk__V1__BatchGetBuyersRequest *request, void *context)
{
    Souk__V1__BatchGetBuyersResponse response;
    Souk__V1__OrderBuyer buyer, *buyers[] = {&buyer};
    (void)context;
    souk__v1__batch_get_buyers_response__init(&response);
    souk__v1__order_buyer__init(&buyer);
    buyer.hold_id = request->hold_ids[0];
    buyer.actor_case = SOUK__V1__ORDER_BUYER__ACTOR_VISITOR_ID;
    buyer.visitor_id = request->hold_ids[1];
    response.buyers = buyers;
    response.n_buyers = 1;
    souk__v1__hold_service__batch_get_buyers__reply(call, &response);
}

static void expect_writes(struct souk_client *client)
{
    const struct souk_hold_line line = {.sku_id = "MUG", .quantity = 1};
    const struct souk_hold_create_for_buyer_request create = {
        {.lines = &line, .line_count = 1},
        {"ann", NULL, "mia", "visit", "answer"},
        "quote"};
    const struct souk_hold_commit_for_buyer_request commit = {
        {.request_id = "key", .request_time_ms = 1, .hold_id = "H", .retake = true},
        {.visitor_id = "phone"}};
    struct souk_hold_reply *reply = NULL;
    EXPECT_EQ(souk_hold_create_for_buyer(client, &create, NULL, &reply, NULL), SOUK_OK);
    EXPECT_STRING(reply->hold.reference, "36 MUG quote customer=ann mia visit answer");
    souk_reply_free(reply);
    EXPECT_EQ(souk_hold_commit_for_buyer(client, &commit, NULL, &reply, NULL), SOUK_OK);
    EXPECT_STRING(reply->hold.reference, "3 H retake visitor=phone   ");
    souk_reply_free(reply);
}

static void expect_reads(struct souk_client *client)
{
    static const char *const ids[] = {"H", "phone"};
    const struct souk_hold_list_orders_request list = {.customer_id = "ann",
                                                       .page_token = "next"};
    const struct souk_hold_get_buyers_request get = {ids, 2};
    struct souk_hold_list_reply *orders = NULL;
    struct souk_hold_get_buyers_reply *found = NULL;
    EXPECT_EQ(souk_hold_list_orders(client, &list, NULL, &orders, NULL), SOUK_OK);
    EXPECT_EQ(orders->hold_count, 1);
    EXPECT_STRING(orders->holds[0].owner, "ann");
    EXPECT_STRING(orders->next_page_token, "next");
    souk_reply_free(orders);
    EXPECT_EQ(souk_hold_get_buyers(client, &get, NULL, &found, NULL), SOUK_OK);
    EXPECT(found->buyer_count == 1 && found->buyers[0].customer_id == NULL);
    EXPECT_STRING(found->buyers[0].hold_id, "H");
    EXPECT_STRING(found->buyers[0].visitor_id, "phone");
    souk_reply_free(found);
}

TEST(buyers, every_field_travels)
{
    static const struct souk__v1__hold_service__handlers handlers = {
        .create_hold = serve_create,
        .commit_hold = serve_commit,
        .list_orders = serve_orders,
        .batch_get_buyers = serve_buyers};
    struct rpc_server_options options;
    struct souk_client *client = NULL;
    struct problem problem;
    char text[TEXT_BYTES], address[32];
    rpc_server_options_init(&options);
    options.address = "127.0.0.1";
    struct rpc_server *server = rpc_server_new(&options);
    souk__v1__hold_service__register(server, &handlers, text);
    EXPECT_OK(rpc_server_start(server, &problem));
    snprintf(address, sizeof address, "127.0.0.1:%u", rpc_server_port(server));
    EXPECT_EQ(souk_client_open(&(struct souk_client_options){.addresses = address},
                               &client, NULL),
              SOUK_OK);
    expect_writes(client);
    expect_reads(client);
    souk_client_close(client);
    rpc_server_stop(server, 0);
    rpc_server_free(server);
}
