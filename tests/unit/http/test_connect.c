/* SPDX-License-Identifier: Apache-2.0 */
#include "server/http/connect_body.h"
#include "server/http/connect_head.h"
#include "shard/base/working_memory.h"
#include "tests/lib/test.h"
#include "tests/unit/json/sample.pb-c.h"

#define JSON      "Content-Type:application/json"
#define HEAD(...) head_status("POST", &unary, (const char *[]){__VA_ARGS__, NULL})

static const struct rpc_method unary = {.path = "/a.B/Get", .kind = RPC_UNARY};
static const struct rpc_method stream = {.path = "/a.B/Watch", .kind = RPC_SERVER_STREAM};
static const ProtobufCMessageDescriptor *const sample = &json__test__sample__descriptor;
static struct connect_call call;
static struct problem problem;
static bool origin_listed;

/* Lines are "Key:value". */
static unsigned head_status(const char *verb, const struct rpc_method *method,
                            const char **lines)
{
    struct rpc_metadatum headers[8];
    struct connect_head head = {.verb = verb,
                                .method = method,
                                .headers = headers,
                                .hosts = "souk.test",
                                .origin_listed = origin_listed};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (; *lines != NULL; lines++) {
        const char *colon = strchr(*lines, ':');
        const struct rpc_metadatum raw = {slice_of(*lines, (size_t)(colon - *lines)),
                                          slice_from_string(colon + 1)};
        EXPECT_OK(
            connect_header_copy(raw, &arena, &headers[head.header_count++], &problem));
    }
    unsigned status = connect_head_check(&head, &call, &problem);
    arena_close(&arena);
    return status;
}

TEST(connect_head, takes_json_and_protobuf_only)
{
    EXPECT(HEAD(JSON) == 0 && call.json);
    EXPECT(HEAD("CONTENT-TYPE:Application/JSON; charset=UTF-8 ") == 0 && call.json);
    EXPECT(HEAD("content-type:application/proto") == 0 && !call.json);
    /* A page may send the first four to any origin without a preflight. */
    EXPECT_EQ(HEAD("Accept:*/*"), 415);
    EXPECT_EQ(HEAD("Content-Type:text/plain; application/json"), 415);
    EXPECT_EQ(HEAD("Content-Type:application/x-www-form-urlencoded"), 415);
    EXPECT_EQ(HEAD("Content-Type:application/json, text/plain"), 415);
    EXPECT_EQ(HEAD("Content-Type:application/jsonp"), 415);
    EXPECT_EQ(HEAD("Content-Type:application/json; charset=utf-16"), 415);
}

TEST(connect_head, refuses_other_origins_and_rebound_names)
{
    EXPECT_EQ(HEAD(JSON, "Host:10.0.0.1:80"), 0);
    EXPECT_EQ(HEAD(JSON, "Host:[::1]:80"), 0);
    EXPECT_EQ(HEAD(JSON, "Host:Souk.Test:80", "Origin:https://souk.test:80"), 0);
    EXPECT_EQ(HEAD(JSON, "Host:other.test:80", "Origin:http://other.test:80"), 403);
    EXPECT_EQ(HEAD(JSON, "Host:localhost.other.test"), 403);
    EXPECT_EQ(HEAD(JSON, "Host:localhost:80", "Origin:http://localhost:81"), 403);
    EXPECT_EQ(HEAD(JSON, "Host:localhost", "Origin:null"), 403);
    EXPECT_EQ(HEAD(JSON, "Origin:http://localhost"), 403);
}

TEST(connect_head, admits_a_listed_origin_only_with_a_publishable_key)
{
    const char *preflight[] = {"Origin:https://a.test", NULL};
    EXPECT_EQ(head_status("OPTIONS", &unary, preflight), 403);
    EXPECT_EQ(HEAD(JSON, "Origin:https://a.test", "Authorization:Bearer souk_pk_1"), 403);
    origin_listed = true;
    EXPECT(head_status("OPTIONS", &unary, preflight) == 0 && call.preflight);
    EXPECT(HEAD(JSON, "Origin:https://a.test", "Authorization:Bearer souk_pk_1") == 0 &&
           !call.preflight);
    EXPECT_EQ(HEAD(JSON, "Origin:https://a.test", "Authorization:Bearer souk_sk_1"), 403);
    EXPECT_EQ(HEAD(JSON, "Origin:https://a.test"), 403);
    origin_listed = false;
}

TEST(connect_head, reads_the_timeout)
{
    EXPECT(HEAD(JSON) == 0 && call.timeout_ms == 0);
    EXPECT(HEAD(JSON, "Connect-Timeout-Ms:9999999999") == 0 &&
           call.timeout_ms == 9999999999);
    EXPECT_EQ(HEAD(JSON, "Connect-Timeout-Ms:10000000000"), 400);
    EXPECT_EQ(HEAD(JSON, "Connect-Timeout-Ms:0"), 400);
    EXPECT_EQ(HEAD(JSON, "Connect-Timeout-Ms:-1"), 400);
    EXPECT_EQ(HEAD(JSON, "Connect-Timeout-Ms:5s"), 400);
    EXPECT_EQ(HEAD(JSON, "Connect-Timeout-Ms:"), 400);
}

TEST(connect_head, refuses_what_is_not_a_plain_unary_call)
{
    const char *json[] = {JSON, NULL};
    EXPECT_EQ(head_status("GET", &unary, json), 405);
    EXPECT_EQ(head_status("POST", NULL, json), 404);
    EXPECT_EQ(head_status("POST", &stream, json), 501);
    EXPECT_STRING(problem.message, "Watch is a streaming method; call it over gRPC");
    EXPECT_EQ(HEAD(JSON, "Content-Encoding:gzip"), 501);
    EXPECT_EQ(HEAD(JSON, "Connect-Protocol-Version:2"), 400);
    EXPECT_EQ(HEAD(JSON, "Content-Length:2", "Transfer-Encoding:chunked"), 400);
}

TEST(connect_head, decodes_binary_headers_with_or_without_padding)
{
    struct rpc_metadatum raw = {slice_from_string("A-Bin"), slice_from_string("aGk=")};
    struct rpc_metadatum header;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (int i = 0; i < 2; i++, raw.value.size--) {
        EXPECT_OK(connect_header_copy(raw, &arena, &header, &problem));
        EXPECT(slice_equal(header.key, slice_from_string("a-bin")));
        EXPECT(slice_equal(header.value, slice_from_string("hi")));
    }
    raw.value = slice_from_string("!!");
    EXPECT_STATUS(connect_header_copy(raw, &arena, &header, &problem), STATUS_INVALID);
    arena_close(&arena);
}

TEST(connect_body, converts_json_both_ways_and_returns_its_memory)
{
    struct buffer body = {0}, json = {0};
    buffer_append_slice(&body, slice_from_string("{\"sku_id\": \"<é>\", \"i64\": 5}"));
    EXPECT_OK(connect_body_from_json(sample, &body, &problem));
    EXPECT_OK(connect_body_to_json(sample, buffer_slice(&body), &json, &problem));
    buffer_append(&json, "", 1);
    EXPECT_STRING((const char *)json.data, "{\"i64\":\"5\",\"skuId\":\"<é>\"}");
    EXPECT_EQ(working_memory_used(), 0);
    buffer_close(&body);
    buffer_close(&json);
}

TEST(connect_body, names_the_bad_field_and_limits_the_values)
{
    struct buffer body = {0};
    buffer_append_slice(&body, slice_from_string("{\"inner\": {\"i32\": true}}"));
    EXPECT_STATUS(connect_body_from_json(sample, &body, &problem), STATUS_INVALID);
    EXPECT_STRING(problem.field, "inner.i32");
    buffer_clear(&body);
    buffer_append_slice(&body, slice_from_string("{\"numbers\":[1"));
    for (int i = 0; i < CONNECT_JSON_VALUES_MAX; i++) {
        buffer_append(&body, ",1", 2);
    }
    buffer_append(&body, "]}", 2);
    EXPECT_STATUS(connect_body_from_json(sample, &body, &problem), STATUS_TOO_LARGE);
    buffer_close(&body);
}

TEST(connect_body, writes_an_error_with_its_reason)
{
    static const char start[] =
        "{\"code\":\"resource_exhausted\",\"message\":\"a \\\"b\\\"\","
        "\"details\":[{\"type\":\"google.rpc.ErrorInfo\",\"value\":\"";
    struct buffer json = {0};
    connect_body_error(&(struct rpc_result){.status = STATUS_QUOTA, .message = "a \"b\""},
                       &json);
    buffer_append(&json, "", 1);
    EXPECT(strncmp((const char *)json.data, start, strlen(start)) == 0);
    EXPECT(strstr((const char *)json.data, "\"debug\":{\"reason\":\"QUOTA\"") != NULL);
    EXPECT_EQ(connect_http_status(STATUS_QUOTA), 429);
    buffer_close(&json);
}
