/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/placements.h"
#include "shard/merchandising/targeting.h"
#include "shard/replica/command.h"
#include "shard/replica/document_row.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

static const int64_t FRIDAY_NOON_MS = 1798200000000; /* 2026-12-25T12:00:00Z */
static const int64_t HOUR_MS = 3600000;

TEST(document, a_named_placement_keeps_the_switches_of_its_base)
{
    struct problem problem;
    const struct merchandising *document =
        document_from_json("{'placements': [{'name': 'pdp', 'extends': 'similar', "
                           "'sources': 'walk:4/content'}]}",
                           &problem);
    const struct named_placement *found = merchandising_placement(document, "pdp");
    EXPECT_EQ(found->placement.base, PLACEMENT_SIMILAR);
    EXPECT_EQ(found->placement.exclusions, PLACEMENT_EXCLUDE_SEEN);
    EXPECT_EQ(found->placement.source_count, 3);
    EXPECT_EQ(found->placement.sources[0].weight, 4);
    EXPECT_EQ(merchandising_placement(document, "new")->index, PLACEMENT_NEW);
    EXPECT(merchandising_placement(document, "home") == NULL);
    merchandising_unpin(document);
}

#define SLOT "'contentSlots': [{'name': 's', 'content': [{'name': 'a'}]}]"
#define TRIAL(placement, variant)                                                        \
    "'experiments': [{'name': 'e', 'startTime': '2020-01-01T00:00:00Z', 'placement': "   \
    "'" placement "', 'holdoutPercent': 5, 'variants': [{'name': 'v', " variant "}]}]"

TEST(document, content_slots_need_feature_level_3)
{
    struct problem problem;
    const struct merchandising *document = document_from_json("{" SLOT "}", &problem);
    EXPECT_STRING(document->level_3_field, "content_slots");
    merchandising_unpin(document);
}

TEST(document, a_refusal_names_the_field)
{
    static const char *const cases[][2] = {
        {"{'placements': [{'name': 'a b', 'extends': 'new'}]}",
         "spec.placements[0].name"},
        {"{'placements': [{'name': 'new', 'extends': 'new'}]}",
         "spec.placements[0].name"},
        {"{'placements': [{'name': 'a', 'extends': 'new'}, {'name': 'a', 'extends': "
         "'new'}]}",
         "spec.placements[1].name"},
        {"{'placements': [{'name': 'a', 'extends': 'new'}, {'name': 'b', 'extends': "
         "'a'}]}",
         "spec.placements[1].extends"},
        {"{'placements': [{'name': 'a', 'extends': 'new', 'sources': 'walk;new=walk'}]}",
         "spec.placements[0].sources"},
        {"{'timeZone': 'Mars/Olympus'}", "spec.time_zone"},
        {"{'contentSlots': [{'name': 'new', 'content': [{'name': 'a'}]}]}",
         "spec.content_slots[0].name"},
        {"{'contentSlots': [{'name': 's'}]}", "spec.content_slots[0].content"},
        {"{'contentSlots': [{'name': 's', 'content': [{'name': 'a', 'requireStock': "
         "true}]}]}",
         "spec.content_slots[0].content[0].require_stock"},
        {"{" SLOT ", 'rules': [{'name': 'r', 'placements': ['s']}]}",
         "spec.rules[0].placements[0]"},
        {"{" SLOT ", " TRIAL("s", "'content': ['b']") "}",
         "spec.experiments[0].variants[0].content[0]"},
        {"{" SLOT ", " TRIAL("new", "'content': ['a']") "}",
         "spec.experiments[0].variants[0].content"},
        {"{" SLOT ", " TRIAL("new", "'placement': 's'") "}",
         "spec.experiments[0].variants[0].placement"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct problem problem;
        EXPECT(document_from_json(cases[i][0], &problem) == NULL);
        EXPECT_STRING(problem.field, cases[i][1]);
    }
}

TEST(condition, reads_the_item_and_the_context_within_its_scopes)
{
    const struct visit_context context = {.device = slice_from_string("mobile"),
                                          .has_offset = true,
                                          .offset_minutes = -780};
    const struct inventory_sku sku = {.brand = slice_from_string("acme")};
    struct slice text = slice_from_string(
        "brand = acme AND stock.available > 3 AND context.device = mobile AND "
        "context.hour = 23 AND context.day = thu AND NOT context.channel:*");
    const struct filter *condition;
    struct problem problem;
    struct visit visit;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    visit_init(&visit, NULL, &context, FRIDAY_NOON_MS);
    EXPECT_OK(condition_parse(text, CONDITION_ITEM | CONDITION_CONTEXT, &arena,
                              &condition, &problem));
    EXPECT(!condition_match(condition, &visit, &sku));
    visit_set_item(&visit, &sku, 4);
    EXPECT(condition_match(condition, &visit, &sku));
    EXPECT_STATUS(condition_parse(text, CONDITION_CONTEXT, &arena, &condition, &problem),
                  STATUS_BAD_FILTER);
    EXPECT_STATUS(filter_parse(text, &arena, &condition, &problem), STATUS_BAD_FILTER);
    EXPECT(strstr(problem.message, "column 18") != NULL);
    EXPECT_STATUS(condition_parse(slice_from_string("context.day = monday"),
                                  CONDITION_CONTEXT, &arena, &condition, &problem),
                  STATUS_BAD_FILTER);
    EXPECT_STATUS(condition_parse(slice_from_string("context.hour > noon"),
                                  CONDITION_CONTEXT, &arena, &condition, &problem),
                  STATUS_BAD_FILTER);
    arena_close(&arena);
}

TEST(schedule, a_night_belongs_to_the_day_on_which_it_begins)
{
    const struct schedule friday_night = {.end_ms = INT64_MAX,
                                          .days = 1 << 4,
                                          .from_minute = 22 * 60,
                                          .until_minute = 2 * 60};
    const struct schedule friday = {.end_ms = INT64_MAX, .days = 1 << 4};
    for (int64_t hour = -48; hour < 48; hour++) {
        struct visit visit;
        visit_init(&visit, NULL, &(struct visit_context){0},
                   FRIDAY_NOON_MS + hour * HOUR_MS);
        EXPECT_EQ(schedule_matches(&friday_night, &visit), hour >= 10 && hour < 14);
        EXPECT_EQ(schedule_matches(&friday, &visit), hour >= -12 && hour < 12);
    }
}

TEST(document_row, has_golden_bytes_for_the_times_of_triggers)
{
    static const uint8_t golden[] = {1, 0xd2, 5, 7, 8, 1, 34, 3, 0, 0, 9};
    struct document_stored stored = {.version = 1,
                                     .trigger_since_ms[TRIGGER_BACK_IN_STOCK] = 9};
    struct arena arena;
    struct slice bytes;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(document_row_command(DOCUMENT_MERCHANDISING, &stored, &arena, &bytes));
    EXPECT(slice_equal(bytes, slice_of(golden, sizeof golden)));
    EXPECT_OK(document_row_decode(slice_of(golden + 4, 7), &arena, &stored));
    EXPECT_EQ(stored.trigger_since_ms[TRIGGER_BACK_IN_STOCK], 9);
    arena_close(&arena);
}

TEST(document_row, has_golden_bytes_for_api_keys)
{
    static const uint8_t golden[] = {1, 0xea, 5, 6, 8, 1, 18, 2, 'a', 'b'};
    const struct document_stored stored = {.version = 1, .spec = slice_from_string("ab")};
    struct command_peek peek;
    struct arena arena;
    struct slice bytes;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(document_row_command(DOCUMENT_API_KEYS, &stored, &arena, &bytes));
    EXPECT(slice_equal(bytes, slice_of(golden, sizeof golden)));
    EXPECT_OK(command_peek(bytes, &peek));
    EXPECT_EQ(document_of_command(peek.kind), DOCUMENT_API_KEYS);
    EXPECT_EQ(document_feature_level(DOCUMENT_API_KEYS), 3);
    arena_close(&arena);
}

TEST(document_row, has_golden_bytes_for_the_last_backup)
{
    static const uint8_t golden[] = {1, 0xf2, 5, 6, 8, 1, 18, 2, 'a', 'b'};
    const struct document_stored stored = {.version = 1, .spec = slice_from_string("ab")};
    struct command_peek peek;
    struct arena arena;
    struct slice bytes;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(document_row_command(DOCUMENT_LAST_BACKUP, &stored, &arena, &bytes));
    EXPECT(slice_equal(bytes, slice_of(golden, sizeof golden)));
    EXPECT_OK(command_peek(bytes, &peek));
    EXPECT_EQ(document_of_command(peek.kind), DOCUMENT_LAST_BACKUP);
    EXPECT_EQ(document_feature_level(DOCUMENT_LAST_BACKUP), 3);
    arena_close(&arena);
}

TEST(document_row, takes_only_the_next_version_and_has_golden_bytes)
{
    static const uint8_t golden[] = {1, 0xd2, 5, 9, 8, 1, 18, 2, 'a', 'b', 26, 1, 'z'};
    struct document_stored stored = {
        1, slice_from_string("ab"), slice_from_string("z"), {0}};
    struct document_row row = {0};
    struct command_peek peek;
    struct arena arena;
    struct slice bytes;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(document_row_command(DOCUMENT_MERCHANDISING, &stored, &arena, &bytes));
    EXPECT(slice_equal(bytes, slice_of(golden, sizeof golden)));
    EXPECT_OK(command_peek(bytes, &peek));
    EXPECT_EQ(document_of_command(peek.kind), DOCUMENT_MERCHANDISING);
    EXPECT_OK(document_row_apply(&row, peek.payload, &arena));
    EXPECT_OK(document_row_apply(&row, peek.payload, &arena));
    EXPECT(
        slice_equal(buffer_slice(&row.bytes), slice_of(golden + 4, sizeof golden - 4)));
    stored.spec = slice_from_string("other");
    for (stored.version = 3; stored.version-- > 1;) {
        stored.zone_file.size = stored.version - 1;
        EXPECT_OK(document_row_command(DOCUMENT_MERCHANDISING, &stored, &arena, &bytes));
        EXPECT_OK(command_peek(bytes, &peek));
        EXPECT_STATUS(document_row_apply(&row, peek.payload, &arena),
                      stored.version == 2 ? STATUS_OK : STATUS_ETAG_MISMATCH);
    }
    EXPECT_EQ(row.version, 2);
    document_row_close(&row);
    arena_close(&arena);
}
