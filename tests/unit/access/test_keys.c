/* SPDX-License-Identifier: Apache-2.0 */
/* API keys, signed visitor ids, and what a publishable key may use. */
#include "client/lib/api.h"
#include "proto/json/message_json.h"
#include "server/access/callers.h"
#include "server/access/key_cache.h"
#include "server/access/peer_address.h"
#include "server/access/public_message.h"
#include "tests/lib/test.h"

#define TEXT                                                                             \
    "souk_sk_0100000000000000_"                                                          \
    "0200000000000000000000000000000000000000000000000000000000000000"
#define VISITOR "pv_01000000000000000000000000000000_48524441773c4f26ad194920bca6b4ed"

static struct secret signing = {{7}};
static struct problem problem;
static struct arena arena;

static void *parse(const ProtobufCMessageDescriptor *type, const char *json)
{
    ProtobufCMessage *message = NULL;
    char *text = arena_string(&arena, json);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    EXPECT_OK(
        message_json_read(type, slice_from_string(text), &arena, &message, &problem));
    return message;
}

static api_key *key_of(const char *json)
{
    return parse(&souk__v1__api_key__descriptor, json);
}

static stored_key *stored_of(const char *json)
{
    stored_key *stored = parse(&souk__internal__v1__stored_key__descriptor, "{}");
    stored->key = key_of(json);
    stored->hash =
        (ProtobufCBinaryData){KEY_HASH_BYTES, arena_alloc(&arena, KEY_HASH_BYTES)};
    key_text_hash(slice_from_string(TEXT), stored->hash.data);
    return stored;
}

TEST(keys, a_set_has_golden_bytes_and_accepts_only_the_whole_secret)
{
    static const char golden[] =
        "\x0a\x40\x0a\x1c\x0a\x10"
        "0100000000000000"
        "\x12\x08"
        "operator"
        "\x12\x20"
        "\x7a\x68\x8b\x51\xd7\xcc\xac\x03\x17\x11\xd4\x7a\x11\x58\xc8\x5e"
        "\xe8\xd0\x62\x2e\x60\x6f\x46\xbb\x2b\xa2\xa6\x38\x16\x8d\x56\xc6"
        "\x12\x20\x07\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0";
    uint8_t packed[sizeof golden - 1];
    char text[KEY_TEXT_BYTES + 1];
    key_set *set = NULL;
    arena_init(&arena, NULL, 0, 0);
    key_text_make(&(struct key_random){{1}, {{2}}}, false, text);
    EXPECT_STRING(text, TEXT);
    EXPECT_OK(key_set_decode(slice_of(NULL, 0), &arena, &set));
    EXPECT_OK(key_set_add(set,
                          stored_of("{'keyId':'0100000000000000','role':'operator'}"),
                          &signing, &arena, &problem));
    EXPECT_EQ(protobuf_c_message_get_packed_size(&set->base), sizeof packed);
    protobuf_c_message_pack(&set->base, packed);
    EXPECT(memcmp(packed, golden, sizeof packed) == 0);

    struct key_cache *cache = key_cache_new();
    EXPECT(!key_cache_in_use(cache));
    EXPECT_OK(key_cache_replace(cache, slice_of(golden, sizeof packed)));
    struct key_version *keys = key_cache_pin(cache);
    EXPECT_STATUS(key_cache_replace(cache, slice_of(golden, 66)), STATUS_CHECKSUM);
    EXPECT(key_cache_in_use(cache));
    EXPECT(key_version_verify(keys, slice_from_string(text)) != NULL);
    for (size_t i = 0; i < KEY_TEXT_BYTES; i++) {
        text[i] ^= 1;
        EXPECT(key_version_verify(keys, slice_from_string(text)) == NULL);
        text[i] ^= 1;
        EXPECT(key_version_verify(keys, slice_of(text, i)) == NULL);
    }
    key_version_unpin(keys);
    key_cache_free(cache);
    arena_close(&arena);
}

TEST(keys, a_full_set_makes_room_only_from_revoked_keys)
{
    key_set *set = NULL;
    arena_init(&arena, NULL, 0, 0);
    stored_key *active = stored_of("{'keyId':'a'}");
    EXPECT_OK(key_set_decode(slice_of(NULL, 0), &arena, &set));
    EXPECT_OK(key_set_add(set,
                          stored_of("{'keyId':'r','revokeTime':'2020-01-01T00:00:00Z'}"),
                          &signing, &arena, &problem));
    for (int i = 0; i < KEY_SET_KEYS_MAX; i++) {
        EXPECT(key_set_find(set, "r") != NULL);
        EXPECT_OK(key_set_add(set, active, &(struct secret){{9}}, &arena, &problem));
    }
    EXPECT(key_set_find(set, "r") == NULL);
    EXPECT_STATUS(key_set_add(set, active, &signing, &arena, &problem), STATUS_TOO_LARGE);
    EXPECT(set->visitor_secret.data == signing.bytes);
    arena_close(&arena);
}

TEST(keys, a_request_for_a_key_is_checked)
{
    static const char *const bad[] = {"{}",
                                      "{'role':'none'}",
                                      "{'role':'publishable'}",
                                      "{'role':'operator','keyId':'a'}",
                                      "{'role':'analyst','locationIds':['a']}",
                                      "{'role':'warehouse','locationIds':['']}",
                                      "{'role':'storefront','origins':['https://a']}",
                                      "{'role':'storefront','requestsPerS':1}"};
    static const char *const origins[] = {"https://a.test",
                                          "http://localhost:3000",
                                          "http://[::1]:81", /* the rest are bad */
                                          "*",
                                          "null",
                                          "https://",
                                          "https://*.a.test",
                                          "https://a.test/",
                                          "https://A.test",
                                          "https://a.test:443",
                                          "https://a.test:",
                                          "http://a:99999",
                                          "http://[::1"};
    arena_init(&arena, NULL, 0, 0);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT_STATUS(api_key_complete(key_of(bad[i]), &problem), STATUS_INVALID);
    }
    for (size_t i = 0; i < sizeof origins / sizeof origins[0]; i++) {
        api_key *key = key_of("{'role':'publishable','origins':['']}");
        key->origins[0] = arena_string(&arena, origins[i]);
        EXPECT_STATUS(api_key_complete(key, &problem),
                      i < 3 ? STATUS_OK : STATUS_INVALID);
    }
    EXPECT_EQ(role_from_name(slice_from_string("publishable")), ROLE_INVALID);
    arena_close(&arena);
}

TEST(keys, only_a_bearer_of_souk_is_a_key)
{
    EXPECT_EQ(key_text_in_header(slice_from_string("bearer  " TEXT)).size,
              KEY_TEXT_BYTES);
    EXPECT_EQ(key_text_in_header(slice_from_string("Bearer eyJhbGciOi")).size, 0);
    EXPECT_EQ(key_text_in_header(slice_from_string("Basic " TEXT)).size, 0);
    EXPECT_EQ(key_text_in_header(slice_of(NULL, 0)).size, 0);
}

TEST(keys, a_visitor_id_is_golden_and_cannot_be_altered)
{
    const struct slice secret = slice_of(signing.bytes, SECRET_BYTES);
    char id[KEY_VISITOR_BYTES + 1];
    key_visitor_make(secret, &(struct secret){{1}}, id);
    EXPECT_STRING(id, VISITOR);
    EXPECT(key_visitor_valid(secret, slice_from_string(id)));
    for (size_t i = 0; i < KEY_VISITOR_BYTES; i++) {
        id[i] ^= 0x20;
        EXPECT(!key_visitor_valid(secret, slice_from_string(id)));
        id[i] ^= 0x20;
    }
}

TEST(keys, loopback_and_networks_follow_from_the_peer)
{
    EXPECT(peer_address_is_loopback("ipv4:127.0.0.1:5") &&
           peer_address_is_loopback("ipv6:%5B::1%5D:5") &&
           peer_address_is_loopback("ipv6:[::1]:5"));
    EXPECT(!peer_address_is_loopback("ipv4:127.0.0.10:5") &&
           !peer_address_is_loopback("ipv6:%5B::1:2%5D:5") &&
           !peer_address_is_loopback(""));
    EXPECT(peer_address_network("ipv4:10.0.0.1:5") ==
           peer_address_network("ipv4:10.0.0.1:6"));
    EXPECT(peer_address_network("ipv4:10.0.0.1:5") !=
           peer_address_network("ipv4:10.0.0.2:5"));
    EXPECT(peer_address_network("ipv6:%5B2001:db8::1%5D:5") ==
           peer_address_network("ipv6:%5B2001:db8::2%5D:5"));
    EXPECT(peer_address_network("ipv6:%5B2001:db8::1%5D:5") !=
           peer_address_network("ipv6:%5B2001:db8:0:1::1%5D:5"));
}

TEST(keys, one_address_cannot_use_up_a_publishable_key)
{
    struct callers callers;
    unsigned first = 0, others = 0;
    arena_init(&arena, NULL, 0, 0);
    const api_key *key =
        key_of("{'keyId':'a','requestsPerS':30,'addressRequestsPerS':2}");
    callers_init(&callers, 1);
    struct caller *caller = callers_acquire_key(&callers, key);
    for (uint64_t i = 0; i < 100; i++) {
        first += callers_take_public(&callers, caller, key, 0, 1) == 0;
    }
    for (uint64_t i = 1; i < 100; i++) {
        others += callers_take_public(&callers, caller, key, i, 1) == 0;
    }
    EXPECT_EQ(first, 2 * CALLERS_ADDRESS_BURST_S);
    EXPECT_EQ(others, 30 - first);
    callers_release(&callers, caller);
    callers_close(&callers);
    arena_close(&arena);
}

/* --- The table of publishable keys ------------------------------------------------------ */

static const struct rpc_method *method_of(const char *name)
{
    struct api_method method;
    EXPECT_EQ(api_find(name, &method, NULL), SOUK_OK);
    return method.rpc;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the rows are nested. */
static void expect_rows_fit(const struct public_field *row,
                            const ProtobufCMessageDescriptor *type)
{
    for (; row->name != NULL; row++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name(type, row->name);
        EXPECT(field != NULL &&
               (row->fields != NULL) == (field->type == PROTOBUF_C_TYPE_MESSAGE));
        if (row->fields != NULL) {
            expect_rows_fit(row->fields, field->descriptor);
        }
    }
}

TEST(public_table, names_only_fields_that_exist)
{
    for (const struct public_method *row = public_table; row->method != NULL; row++) {
        EXPECT_EQ(method_of(row->method)->kind, RPC_UNARY);
        expect_rows_fit(row->request, method_of(row->method)->request);
        expect_rows_fit(row->response, method_of(row->method)->response);
    }
}

#define RECOMMEND    "RecommendService/Recommend"
#define EVENTS       "EventService/RecordEvents"
#define AVAILABILITY "StockService/CheckAvailability"

TEST(public_table, denies_the_ways_to_customers_costs_and_units)
{
    static const struct {
        bool allowed;
        const char *method, *request;
    } cases[] = {
        {true, RECOMMEND,
         "{'visitorId':'" VISITOR "','query':'mug','stock':{'locationIds':['a']}}"},
        {true, RECOMMEND,
         "{'filter':'price < 5 AND attributes.colour = "
         "red','diversity':{'attribute':'colour'}}"},
        {false, RECOMMEND, "{'customerId':'ann'}"},
        {false, RECOMMEND, "{'customerId':''}"},
        {false, RECOMMEND, "{'visitorId':'cookie-88'}"},
        {false, RECOMMEND, "{'profileId':'mia'}"},
        {false, RECOMMEND, "{'placement':'buy-again'}"},
        {false, RECOMMEND, "{'excludePurchased':true}"},
        {false, RECOMMEND, "{'stock':{'minQuantity':5}}"},
        {false, RECOMMEND, "{'budget':{}}"},
        {false, RECOMMEND,
         "{'filter':'price < 5 AND NOT (brand = a OR attributes.cost > 3)'}"},
        {false, RECOMMEND, "{'diversity':{'attribute':'supplier'}}"},
        {false, RECOMMEND, "{'diversity':{'attribute':'attributes.brand'}}"},
        {false, RECOMMEND "Page", "{'placements':[{},{'filter':'attributes.cost > 3'}]}"},
        {false, "RecommendService/RankItems", "{'customerId':'ann'}"},
        {true, AVAILABILITY,
         "{'lines':[{'skuId':'a','quantity':1},{'skuId':'b','quantity':1}]}"},
        {false, AVAILABILITY,
         "{'lines':[{'skuId':'a','quantity':1},{'skuId':'a','quantity':1}]}"},
        {false, AVAILABILITY, "{'lines':[{'skuId':'a','quantity':2}]}"},
        {false, AVAILABILITY, "{'near':{'latitudeE7':1}}"},
        {true, EVENTS,
         "{'events':[{'visitorId':'" VISITOR "','kind':'EVENT_KIND_VIEW'}]}"},
        {false, EVENTS, "{'events':[{},{'visitorId':'cookie-88'}]}"},
        {false, EVENTS, "{'events':[{'customerId':'ann'}]}"},
        {false, EVENTS, "{'events':[{'kind':'EVENT_KIND_PURCHASE'}]}"},
        {false, EVENTS, "{'events':[{'kind':'EVENT_KIND_RETURN'}]}"},
        {false, EVENTS, "{'events':[{'holdId':'h'}]}"},
        {false, EVENTS, "{'events':[{'quantity':-1}]}"},
    };
    arena_init(&arena, NULL, 0, 0);
    const struct public_caller caller = {key_of("{'attributes':['colour']}"),
                                         slice_of(signing.bytes, SECRET_BYTES)};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const ProtobufCMessage *request =
            parse(method_of(cases[i].method)->request, cases[i].request);
        enum status status = public_message_check(
            public_table_find(cases[i].method)->request, &caller, request, &problem);
        if (status != (cases[i].allowed ? STATUS_OK : STATUS_PERMISSION_DENIED)) {
            test_fail(__FILE__, __LINE__, "%s: %s", cases[i].request,
                      status_name(status));
        }
    }
    arena_close(&arena);
}

TEST(public_table, leaves_rules_counts_and_purchases_out_of_a_response)
{
    arena_init(&arena, NULL, 0, 0);
    const ProtobufCMessageDescriptor *type = method_of(RECOMMEND)->response;
    const ProtobufCMessage *full = parse(
        type,
        "{'items':[{'skuId':'a','score':2,'stock':{'available':7,'stamp':{'logIndex':1}},"
        "'reasons':[{'kind':'REASON_KIND_BOOSTED','rule':'r'},{'kind':'REASON_KIND_BUY_"
        "AGAIN'},"
        "{'kind':'REASON_KIND_ALSO_BOUGHT','relatedSkuId':'b','evidenceCount':3}],"
        "'offer':{'offeredPrice':{'units':4},'promotion':'p','why':'w','floored':true}},{"
        "'stock':{},'priorPrice':{'units':5},'reasons':[{'kind':'REASON_KIND_POPULAR','"
        "fallback':true}]}],"
        "'rules':[{'rule':'r'}],'experiment':{'variant':'v'},'coverage':{'fraction':1,'"
        "ranges':[{}]}}");
    const ProtobufCMessage *wanted = parse(
        type,
        "{'items':[{'skuId':'a','stock':{'inStock':true},'reasons':[{'kind':'REASON_KIND_"
        "ALSO_BOUGHT'}],"
        "'offer':{'offeredPrice':{'units':4}}},{'stock':{},'priorPrice':{'units':5}}],"
        "'coverage':{'fraction':1}}");
    const ProtobufCMessage *shown =
        public_message_redact(public_table_find(RECOMMEND)->response, full, &arena);
    EXPECT_STRING(message_json_text(shown, 0, &arena),
                  message_json_text(wanted, 0, &arena));
    arena_close(&arena);
}
