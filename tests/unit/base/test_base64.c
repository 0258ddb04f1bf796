/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/base64.h"
#include "tests/lib/test.h"

static const char *encoded(const char *bytes, enum base64_form form)
{
    static char text[32];
    text[base64_encode(slice_from_string(bytes), form, text)] = '\0';
    return text;
}

static const char *decoded(const char *text, enum base64_form form)
{
    static uint8_t bytes[32];
    size_t size = 0;
    if (!base64_decode(slice_from_string(text), form, bytes, &size)) {
        return "malformed";
    }
    bytes[size] = '\0';
    return (const char *)bytes;
}

TEST(base64, matches_the_vectors_of_the_rfc_in_both_forms)
{
    static const char *const rows[][3] = {
        {"", "", ""},
        {"f", "Zg==", "Zg"},
        {"fo", "Zm8=", "Zm8"},
        {"foobar", "Zm9vYmFy", "Zm9vYmFy"},
        {"\xfb\xff\xfe", "+//+", "-__-"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        EXPECT_STRING(encoded(rows[i][0], BASE64_JSON), rows[i][1]);
        EXPECT_STRING(encoded(rows[i][0], BASE64_TOKEN), rows[i][2]);
        EXPECT_STRING(decoded(rows[i][1], BASE64_JSON), rows[i][0]);
        EXPECT_STRING(decoded(rows[i][2], BASE64_JSON), rows[i][0]);
        EXPECT_STRING(decoded(rows[i][2], BASE64_TOKEN), rows[i][0]);
    }
}

TEST(base64, every_byte_survives)
{
    uint8_t bytes[256], back[258];
    char text[344];
    size_t size = 0;
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)i;
    }
    size_t length = base64_encode(slice_of(bytes, sizeof bytes), BASE64_JSON, text);
    EXPECT(base64_decode(slice_of(text, length), BASE64_JSON, back, &size));
    EXPECT_SLICE(slice_of(back, size), slice_of(bytes, sizeof bytes));
}

TEST(base64, a_token_is_read_more_strictly_than_json)
{
    static const char *const never[] = {
        "Z", "Zg=", "Z===", "====", "Zg==Zg==", "Zg ", "@[`{"};
    static const char *const only_json[] = {"Zg==", "Zh", "+//+"};
    for (size_t i = 0; i < sizeof never / sizeof never[0]; i++) {
        EXPECT_STRING(decoded(never[i], BASE64_JSON), "malformed");
        EXPECT_STRING(decoded(never[i], BASE64_TOKEN), "malformed");
    }
    for (size_t i = 0; i < sizeof only_json / sizeof only_json[0]; i++) {
        EXPECT(strcmp(decoded(only_json[i], BASE64_JSON), "malformed") != 0);
        EXPECT_STRING(decoded(only_json[i], BASE64_TOKEN), "malformed");
    }
}
