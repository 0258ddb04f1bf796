/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every field in a list of catalog_fields.h must reach its resource's row, peer frame and
 * fingerprint, which are written by hand.
 */
#include "shard/inventory/catalog_forms.h"
#include "shard/inventory/state/rows.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"

/* These are in read-only memory, so a writer that stores into its record crashes. */
static const struct slice SAMPLE_TEXT = {.data = (const uint8_t *)"text", .size = 4};
static const struct inventory_attribute SAMPLE_ATTRIBUTES = {
    .kind = INVENTORY_ATTRIBUTE_FLAG};
static const struct inventory_axis SAMPLE_AXES = {.values = &SAMPLE_TEXT,
                                                  .value_count = 1};
static const struct inventory_sku_upsert PLAIN_sku = {.sku.state = SKU_STATE_DRAFT};
static const struct inventory_product_upsert PLAIN_product = {.product.etag = 1};
static const struct inventory_location_upsert PLAIN_location = {.location.etag = 1};
#define SAMPLE_ID     SAMPLE_TEXT
#define SAMPLE_BYTES  SAMPLE_TEXT
#define SAMPLE_TEXTS  SAMPLE_TEXT
#define SAMPLE_PATHS  SAMPLE_AXES
#define SAMPLE_LISTS  SAMPLE_AXES
#define SAMPLE_NUMBER 2
#define SAMPLE_VALUE  2
#define SAMPLE_MONEY  ((struct inventory_money){"EUR", 1, 2})

static void expect_differ(struct buffer forms[2], const char *field, const char *form)
{
    if (slice_equal(buffer_slice(&forms[0]), buffer_slice(&forms[1]))) {
        test_fail(__FILE__, __LINE__, "%s is missing from the %s", field, form);
    }
    buffer_close(&forms[0]);
    buffer_close(&forms[1]);
}

#define TRY_ONE(kind, bit, level, member, ...)                                           \
    value->member = SAMPLE_##kind;                                                       \
    check(&command, bit, #member);
#define TRY_MANY(kind, bit, level, member, field, detail, count, most)                   \
    value->member = &SAMPLE_##kind;                                                      \
    value->count = 1;                                                                    \
    check(&command, bit, #member);

#define TEST_RESOURCE(name, fields)                                                      \
    static void check_##name##_forms(struct inventory_##name##_upsert *command,          \
                                     uint32_t bit, const char *field)                    \
    {                                                                                    \
        struct inventory_##name##_upsert plain = PLAIN_##name;                           \
        struct inventory_##name read = {0};                                              \
        struct buffer forms[2] = {0};                                                    \
        struct arena arena;                                                              \
        arena_init(&arena, NULL, 0, 0);                                                  \
        rows_##name##_encode(&forms[0], &PLAIN_##name.name);                             \
        rows_##name##_encode(&forms[1], &command->name);                                 \
        EXPECT_OK(rows_##name##_decode(buffer_slice(&forms[1]), &arena,                  \
                                       &(struct inventory_##name){0}));                  \
        expect_differ(forms, field, "row");                                              \
        name##_frame_wire(WIRE_WRITER(&forms[0]), WIRE_MUTABLE(&PLAIN_##name.name));     \
        name##_frame_wire(WIRE_WRITER(&forms[1]), &command->name);                       \
        struct wire *wire = WIRE_READER(buffer_slice(&forms[1]), &arena);                \
        name##_frame_wire(wire, &read);                                                  \
        EXPECT_OK(wire_finish(wire));                                                    \
        expect_differ(forms, field, "peer frame");                                       \
        plain.update_mask = command->update_mask = bit;                                  \
        name##_fingerprint(&forms[0], &plain);                                           \
        name##_fingerprint(&forms[1], command);                                          \
        expect_differ(forms, field, "fingerprint");                                      \
        *command = PLAIN_##name;                                                         \
        arena_close(&arena);                                                             \
    }                                                                                    \
    TEST(catalog_fields, name)                                                           \
    {                                                                                    \
        struct inventory_##name##_upsert command = PLAIN_##name;                         \
        struct inventory_##name *value = &command.name;                                  \
        __typeof__(&check_##name##_forms) check = check_##name##_forms;                  \
        fields(TRY_ONE, TRY_MANY)                                                        \
    }

TEST_RESOURCE(sku, SKU_FIELDS)
TEST_RESOURCE(product, PRODUCT_FIELDS)
TEST_RESOURCE(location, LOCATION_FIELDS)

TEST(catalog_fields, lists_have_golden_bytes)
{
    const struct inventory_axis tags = {slice_from_string("tags"), &SAMPLE_TEXT, 1};
    struct inventory_sku sku = {.state = SKU_STATE_ACTIVE,
                                .additional_categories = &SAMPLE_AXES,
                                .additional_category_count = 1,
                                .attribute_lists = &tags,
                                .attribute_list_count = 1};
    struct buffer bytes = {0};
    rows_sku_encode(&bytes, &sku);
    sku_frame_wire(WIRE_WRITER(&bytes), &sku);
    golden_expect("golden/inventory/sku_lists_5.bin", buffer_slice(&bytes));
    buffer_close(&bytes);
}
