/* SPDX-License-Identifier: Apache-2.0 */
/* Searches through libsouk, against a server that answers with what it was asked. */
#include "client/include/souk/souk.h"
#include "proto/rpc/rpc_server.h"
#include "proto/souk/v1/catalog.grpc-c.h"
#include "proto/souk/v1/recommend.grpc-c.h"
#include "tests/lib/test.h"

enum {
    TEXT_BYTES = 256,
};

static void serve_recommend(struct rpc_call *call,
                            const Souk__V1__RecommendRequest *request, void *context)
{
    Souk__V1__RecommendResponse response = SOUK__V1__RECOMMEND_RESPONSE__INIT;
    Souk__V1__RecommendedItem item = SOUK__V1__RECOMMENDED_ITEM__INIT, *items[] = {&item};
    (void)snprintf(context, TEXT_BYTES, "%s|%s|%s|%s|%d|%s", request->placement,
                   request->query, request->query_language, request->filter,
                   request->count, request->profile_id);
    item.sku_id = context;
    response.items = items;
    response.n_items = 1;
    souk__v1__recommend_service__recommend__reply(call, &response);
}

static void serve_list(struct rpc_call *call, const Souk__V1__ListSkusRequest *request,
                       void *context)
{
    Souk__V1__ListSkusResponse response = SOUK__V1__LIST_SKUS_RESPONSE__INIT;
    Souk__V1__Sku sku = SOUK__V1__SKU__INIT, *skus[] = {&sku};
    (void)snprintf(context, TEXT_BYTES, "%s|%s|%s|%d", request->query,
                   request->query_language, request->filter, request->page_size);
    sku.name = context;
    response.skus = skus;
    response.n_skus = 1;
    response.next_page_token = request->page_token;
    souk__v1__catalog_service__list_skus__reply(call, &response);
}

static void expect_search(struct souk_client *client)
{
    const struct souk_recommend_search_request request = {
        .base = {.request = {.customer_id = "ann", .count = 3, .filter = "price < 9"},
                 .extras.profile_id = "mia"},
        .query = "green tea",
        .query_language = "german"};
    struct souk_recommend_reply *reply = NULL;
    EXPECT_EQ(souk_recommend_search(client, &request, NULL, &reply, NULL), SOUK_OK);
    EXPECT_EQ(reply->item_count, 1);
    EXPECT_STRING(reply->items[0].sku_id, "|green tea|german|price < 9|3|mia");
    souk_reply_free(reply);
}

static void expect_find(struct souk_client *client)
{
    const struct souk_sku_find_request request = {
        .list = {.page_size = 5, .page_token = "next"},
        .filter = "brand = acme",
        .query = "mug",
        .query_language = "none"};
    struct souk_sku_list_reply *reply = NULL;
    EXPECT_EQ(souk_sku_find(client, &request, NULL, &reply, NULL), SOUK_OK);
    EXPECT_EQ(reply->sku_count, 1);
    EXPECT_STRING(reply->skus[0].name, "mug|none|brand = acme|5");
    EXPECT_STRING(reply->next_page_token, "next");
    souk_reply_free(reply);
}

TEST(search, every_field_travels)
{
    static const struct souk__v1__recommend_service__handlers recommend = {
        .recommend = serve_recommend};
    static const struct souk__v1__catalog_service__handlers catalog = {.list_skus =
                                                                           serve_list};
    struct rpc_server_options options;
    struct souk_client *client = NULL;
    struct problem problem;
    char text[TEXT_BYTES], address[32];
    rpc_server_options_init(&options);
    options.address = "127.0.0.1";
    struct rpc_server *server = rpc_server_new(&options);
    souk__v1__recommend_service__register(server, &recommend, text);
    souk__v1__catalog_service__register(server, &catalog, text);
    EXPECT_OK(rpc_server_start(server, &problem));
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", rpc_server_port(server));
    EXPECT_EQ(souk_client_open(&(struct souk_client_options){.addresses = address},
                               &client, NULL),
              SOUK_OK);
    expect_search(client);
    expect_find(client);
    souk_client_close(client);
    rpc_server_stop(server, 0);
    rpc_server_free(server);
}
