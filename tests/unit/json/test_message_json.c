/* SPDX-License-Identifier: Apache-2.0 */
/* JSON is written with ' for " here. tests/interop compares with Python's protobuf. */
#include <jansson.h>

#include "proto/json/message_json.h"
#include "tests/lib/test.h"
#include "tests/unit/json/sample.pb-c.h"

enum {
    TEXT_BYTES = 1024,
};

static void replace(char *text, char from, char to)
{
    for (char *at = strchr(text, from); at != NULL; at = strchr(at, from)) {
        *at = to;
    }
}

static const char *text_of(const ProtobufCMessage *message, unsigned format)
{
    static char text[TEXT_BYTES];
    struct buffer out = {0};
    message_json_write(message, format, &out);
    snprintf(text, sizeof text, "%.*s", (int)out.size, (const char *)out.data);
    /* The tree must be what that text parses to. */
    json_t *parsed = json_loadb((const char *)out.data, out.size, JSON_DECODE_ANY, NULL);
    json_t *tree = message_json_tree(message, format, NULL);
    EXPECT(json_equal(tree, parsed));
    json_decref(tree);
    json_decref(parsed);
    buffer_close(&out);
    replace(text, '"', '\'');
    return text;
}

/* JSON to wire bytes and back to JSON; "field: message" if the input is rejected. */
static const char *convert(const char *input, unsigned format)
{
    static char text[TEXT_BYTES];
    const ProtobufCMessageDescriptor *type = &json__test__sample__descriptor;
    const char *result = text;
    ProtobufCMessage *message = NULL;
    struct problem problem;
    struct arena arena;
    snprintf(text, sizeof text, "%s", input);
    replace(text, '\'', '"');
    arena_init(&arena, NULL, 0, 0);
    if (message_json_read(type, slice_from_string(text), &arena, &message, &problem) ==
        STATUS_OK) {
        uint8_t bytes[TEXT_BYTES];
        size_t size = protobuf_c_message_pack(message, bytes);
        message = protobuf_c_message_unpack(type, NULL, size, bytes);
        result = text_of(message, format);
        protobuf_c_message_free_unpacked(message, NULL);
    } else {
        snprintf(text, sizeof text, "%s: %s", problem.field, problem.message);
    }
    arena_close(&arena);
    return result;
}

TEST(message_json, canonical_text_is_unchanged)
{
    static const char *const cases[] = {
        "{}",
        "{'i32':-2147483648,'u32':4294967295,'f32':4294967295}",
        "{'i64':'-9223372036854775808','u64':'18446744073709551615','s64':'-1'}",
        "{'single':0.1,'real':0.30000000000000004}",
        "{'single':3.4028235e+38,'real':1e-300}",
        "{'single':'NaN','real':'-Infinity'}",
        "{'flag':true,'skuId':'\\\\ \\' \\n \\u001b \xc3\xa9'}",
        "{'token':'+/8=','colour':'COLOUR_RED'}",
        "{'token':'AA==','colour':7}",
        "{'maybe':0,'word':''}",
        "{'inner':{},'numbers':['0','1'],'children':[{},{'i32':1}]}",
        "{'stockBySku':{'':'0','a':'5'},'byNumber':{'-1':{}}}",
        "{'byFlag':{'false':'COLOUR_UNSPECIFIED','true':'COLOUR_RED'}}",
        "{'time':'0001-01-01T00:00:00Z','ttl':'-0.000000001s','mask':'skuId,a.bC'}",
        "{'time':'9999-12-31T23:59:59.999999Z','ttl':'315576000000s','mask':''}",
        "{'mask':'attributes.fitSize,attributes.fit_size,attributes.a.B_c,skuId'}",
        "{'mask':'attributes.`a,b`,attributes.```x`,attributes.y`'}",
        "{'time':'1969-12-31T23:59:59.500Z','ttl':'0s'}",
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_STRING(convert(cases[i], 0), cases[i]);
    }
}

TEST(message_json, other_spellings_become_canonical)
{
    static const char *const cases[][2] = {
        {"{'sku_id':'a','i64':9007199254740993}",
         "{'i64':'9007199254740993','skuId':'a'}"},
        {"{'i32':'1e3','u32':5.0,'real':'2.5'}", "{'i32':1000,'u32':5,'real':2.5}"},
        {"{'i32':0,'flag':false,'numbers':[],'time':null,'word':null}", "{}"},
        {"\xef\xbb\xbf{}\r\n", "{}"},
        {"{'token':'-_8','colour':1}", "{'token':'+/8=','colour':'COLOUR_RED'}"},
        {"{'token':'-_8','colour':'red'}", "{'token':'+/8=','colour':'COLOUR_RED'}"},
        {"{'time':'2024-03-01T01:00:00.5+02:00'}", "{'time':'2024-02-29T23:00:00.500Z'}"},
        {"{'mask':'attributes.`fitSize`'}", "{'mask':'attributes.fitSize'}"},
        {"{'ttl':'1.5s','mask':'sku_id'}", "{'ttl':'1.500s','mask':'skuId'}"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_STRING(convert(cases[i][0], 0), cases[i][1]);
    }
}

TEST(message_json, an_error_names_the_field_and_the_cause)
{
    static const char *const cases[][2] = {
        {"", ": invalid JSON at line 1"},
        {"{} {}", ": invalid JSON at line 1, column 4"},
        {"{'i32':1,'i32':2}", ": invalid JSON"},
        {"{'skuId':'\\u0000'}", ": invalid JSON"},
        {"{'skuId':'\xff'}", ": invalid JSON"},
        {"[]", ": expected an object"},
        {"{'sku':1}", "sku: unknown field; Sample has i32, u32"},
        {"{'sku_id':'a','skuId':'b'}", "skuId: the field is also given as sku_id"},
        {"{'word':'a','inner':{}}", "inner: only one of word and inner"},
        {"{'i32':2147483648}", "i32: expected an integer from -2147483648 to 2147483647"},
        {"{'u32':-1}", "u32: expected an integer from 0 to 4294967295"},
        {"{'i64':'9223372036854775808'}", "i64: expected an integer"},
        {"{'u64':'18446744073709551616'}", "u64: expected an integer"},
        {"{'i64':9007199254740993.0}", "i64: expected an integer"},
        {"{'i64':1.5}", "i64: expected an integer"},
        {"{'i64':''}", "i64: expected an integer"},
        {"{'single':1e39}", "single: the number is too large"},
        {"{'flag':'true'}", "flag: expected true or false"},
        {"{'token':'A'}", "token: expected a base64"},
        {"{'token':'AA=A'}", "token: expected a base64"},
        {"{'colour':'RED'}", "colour: expected one of COLOUR_UNSPECIFIED, COLOUR_RED"},
        {"{'numbers':[1,null]}", "numbers[1]: expected an integer"},
        {"{'children':[{},{'skuId':1}]}", "children[1].skuId: expected a string"},
        {"{'byNumber':{'x':{}}}", "byNumber[x]: expected an integer"},
        {"{'time':'2023-02-29T00:00:00Z'}", "time: expected an RFC 3339"},
        {"{'time':'2023-01-00T00:00:00Z'}", "time: expected an RFC 3339"},
        {"{'time':'2023-01-01T00:00:00'}", "time: expected an RFC 3339"},
        {"{'ttl':'15m'}", "ttl: expected a duration"},
        {"{'ttl':'315576000001s'}", "ttl: expected a duration"},
        {"{'mask':'a,,b'}", "mask: expected field names"},
        {"{'mask':'a,'}", "mask: expected field names"},
        {"{'mask':'attributes.`a'}", "mask: expected field names"},
        {"{'mask':'attributes.`a`b'}", "mask: expected field names"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char start[TEXT_BYTES];
        snprintf(start, strlen(cases[i][1]) + 1, "%s", convert(cases[i][0], 0));
        EXPECT_STRING(start, cases[i][1]);
    }
}

TEST(message_json, nesting_is_limited)
{
    for (int depth = MESSAGE_JSON_DEPTH_MAX; depth <= MESSAGE_JSON_DEPTH_MAX + 1;
         depth++) {
        struct buffer text = {0};
        for (int i = 1; i < 2 * depth; i++) {
            const char *part = i < depth ? "{'inner':" : i == depth ? "{}" : "}";
            buffer_append(&text, part, strlen(part));
        }
        buffer_append(&text, "", 1);
        EXPECT_EQ(strstr(convert((const char *)text.data, 0), "nested") != NULL,
                  depth > MESSAGE_JSON_DEPTH_MAX);
        buffer_close(&text);
    }
}

TEST(message_json, format_options_change_the_output)
{
    EXPECT_STRING(convert("{'skuId':'a'}", MESSAGE_JSON_PROTO_NAMES), "{'sku_id':'a'}");
    EXPECT_STRING(
        convert("{'i64':'-5','u64':'9223372036854775808'}", MESSAGE_JSON_NUMBERS),
        "{'i64':-5,'u64':'9223372036854775808'}");
    EXPECT_STRING(convert("{'inner':{},'numbers':[1]}", MESSAGE_JSON_INDENT),
                  "{\n  'inner': {},\n  'numbers': [\n    '1'\n  ]\n}");
    EXPECT_STRING(convert("{}", MESSAGE_JSON_DEFAULTS),
                  "{'i32':0,'u32':0,'i64':'0','u64':'0','s64':'0','f32':0,'single':0,"
                  "'real':0,'flag':false,'skuId':'','token':'',"
                  "'colour':'COLOUR_UNSPECIFIED','numbers':[],'children':[],"
                  "'stockBySku':{},'byNumber':{},'byFlag':{}}");
}

TEST(message_json, a_time_out_of_range_keeps_its_numbers)
{
    Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
    time.seconds = INT64_MAX;
    EXPECT_STRING(text_of(&time.base, 0), "{'seconds':'9223372036854775807'}");
}
