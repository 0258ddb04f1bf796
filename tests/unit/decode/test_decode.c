/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/json/message_json.h"
#include "shard/base/rng.h"
#include "tests/lib/test.h"
#include "tests/unit/decode/decode_oracle.h"
#include "tests/unit/json/sample.pb-c.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

static const ProtobufCMessageDescriptor *const sample = &json__test__sample__descriptor;

static struct slice every_kind_of_field(struct arena *arena)
{
    static const char json[] =
        "{\"i32\":-5,\"u32\":4000000000,\"i64\":\"-9000000000\",\"u64\":"
        "\"18446744073709551615\","
        "\"s64\":\"-77\",\"f32\":7,\"single\":1.5,\"real\":-2.25,\"flag\":true,\"skuId\":"
        "\"A-1\","
        "\"token\":\"AAEC\",\"colour\":\"COLOUR_RED\",\"maybe\":0,\"inner\":{\"word\":"
        "\"\"},"
        "\"numbers\":[1,-1,300],\"children\":[{},{\"numbers\":[2]},{\"flag\":true}],"
        "\"stockBySku\":{\"a\":1,\"b\":2},\"byNumber\":{\"3\":{\"i32\":3}},"
        "\"byFlag\":{\"true\":\"COLOUR_RED\"},\"ttl\":\"1.5s\",\"mask\":\"a,b\"}";
    ProtobufCMessage *message = NULL;
    struct problem problem;
    EXPECT_OK(
        message_json_read(sample, slice_from_string(json), arena, &message, &problem));
    return decode_repack(message, arena);
}

static bool accepts(struct slice bytes, struct decode_rules rules)
{
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    rules.allocated_max_bytes = SIZE_MAX;
    bool accepted = decode_usual(sample, bytes, &rules, &arena) != NULL;
    EXPECT(accepted || arena.used_bytes == 0);
    arena_close(&arena);
    return accepted;
}

TEST(decode, accepts_what_an_encoder_writes)
{
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_EQ(decode_compare(sample, every_kind_of_field(&arena)), DECODE_AGREES);
    EXPECT_EQ(decode_compare(sample, BYTES("")), DECODE_AGREES);
    arena_close(&arena);
}

TEST(decode, leaves_unusual_bytes_to_protobuf_c)
{
    const struct slice unusual[] = {
        BYTES("\x10\x01\x08\x01"),     /* out of order */
        BYTES("\x08\x01\x08\x02"),     /* repeated scalar */
        BYTES("\xf8\x07\x01"),         /* unknown field */
        BYTES("\x72\x00\x7a\x00"),     /* two members of a oneof */
        BYTES("\x80\x01\x01"),         /* not packed */
        BYTES("\x52\x05x"),            /* truncated */
        BYTES("\x0d\x01\x00\x00\x00"), /* wrong wire type */
    };
    for (size_t i = 0; i < sizeof unusual / sizeof *unusual; i++) {
        EXPECT(!accepts(unusual[i], (struct decode_rules){0}));
    }
}

static bool is_short(struct slice text)
{
    return text.size < 2;
}

TEST(decode, applies_the_callers_rules)
{
    EXPECT(accepts(BYTES("\x60\x07"), (struct decode_rules){0}));
    EXPECT(!accepts(BYTES("\x60\x07"), (struct decode_rules){.known_enums_only = true}));
    EXPECT(accepts(BYTES("\x52\x01x"), (struct decode_rules){.text_valid = is_short}));
    EXPECT(!accepts(BYTES("\x52\x02xy"), (struct decode_rules){.text_valid = is_short}));
}

TEST(decode, limits_the_depth)
{
    uint8_t bytes[2 * DECODE_DEPTH_MAX];
    for (size_t i = 0; i < sizeof bytes; i += 2) {
        bytes[i] = 0x7a; /* inner */
        bytes[i + 1] = (uint8_t)(sizeof bytes - i - 2);
    }
    EXPECT(accepts(slice_of(bytes + 2, sizeof bytes - 2), (struct decode_rules){0}));
    EXPECT(!accepts(slice_of(bytes, sizeof bytes), (struct decode_rules){0}));
}

TEST(decode, never_differs_from_protobuf_c_on_damaged_messages)
{
    unsigned agreed = 0;
    struct arena arena;
    struct rng rng;
    rng_init(&rng, 27);
    arena_init(&arena, NULL, 0, 0);
    struct slice whole = every_kind_of_field(&arena);
    uint8_t *bytes = arena_alloc(&arena, whole.size);
    for (unsigned run = 0; run < 50000; run++) {
        memcpy(bytes, whole.data, whole.size);
        for (uint64_t changes = 1 + rng_below(&rng, 3); changes > 0; changes--) {
            bytes[rng_below(&rng, whole.size)] = (uint8_t)rng_next(&rng);
        }
        size_t size = run % 4 == 0 ? rng_below(&rng, whole.size) : whole.size;
        enum decode_verdict verdict = decode_compare(sample, slice_of(bytes, size));
        if (verdict == DECODE_DIFFERS) {
            test_fail(__FILE__, __LINE__, "run %u", run);
        }
        agreed += verdict == DECODE_AGREES;
    }
    EXPECT(agreed > 2000);
    arena_close(&arena);
}
