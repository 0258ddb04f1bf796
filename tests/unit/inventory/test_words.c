/* SPDX-License-Identifier: Apache-2.0 */
/* Words, what a query matches, and the index that must find the same. */
#include <stdio.h>

#include "shard/base/rng.h"
#include "shard/inventory/eligibility.h"
#include "shard/inventory/words.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/world.h"

enum {
    SKUS = 40,
    TEXT_BYTES = 256,
};

#define PICK(rng, list) ((list)[rng_below((rng), sizeof(list) / sizeof((list)[0]))])

static void join_word(void *context, const struct word *word)
{
    if (word->kind != WORD_CHARACTER) {
        buffer_append_slice(context, word->text);
        buffer_append(context, "|", 1);
    }
}

TEST(words, are_folded_and_split)
{
    static const char *const cases[][2] = {
        {"REGENCY Cake-Stand, 3TIER", "regency|cake|stand|3|tier|"},
        {"Caf\u00e9 CAFE\u0301 Stra\u00dfe", "cafe|cafe|strasse|"},
        {"Men's size S, l\u2019eau", "men|size|s|l|eau|"},
        {"Brick\u2122 \uff21\uff22\uff11 \ufb01n", "brick|ab|1|fin|"},
        {"\u0427\u0410\u0419 \u0386\u03a3", "\u0447\u0430\u0439|\u03b1\u03c3|"},
        {"\u7dd1\u8336\u7897 x\u8336", "\u7dd1\u8336|\u8336\u7897|x|\u8336|"},
        {"\uff8a\uff9e\uff76", "\u30d0\u30ab|"},
        {"a\xff\xc3z", "a|z|"},
        {"abcdefghijabcdefghijabcdefghijabcdefghijabcdefghij k",
         "abcdefghijabcdefghijabcdefghijabcdefghijabcdefgh|k|"},
        {" -- ", ""},
        {"S24+ C++11 (C#) A+++", "s|24|plus|c|plus|plus|11|c|sharp|a|plus|plus|plus|"},
        {"red+mug 1+1 + item# 5# #2 a#b", "red|mug|1|1|item|5|2|a|b|"},
        {"Łódź SØREN Œuvre Æble Đakovo Kırmızı İzmir Þór ǿ",
         "lodz|soren|oeuvre|aeble|dakovo|kirmizi|izmir|thor|o|"},
        {"Ёлка моло\u0301ко чай їжак ѓ", "елка|молоко|чай|їжак|ѓ|"},
        {"\u05e9\u05b8\u05c1\u05dd \u0634\u064e\u0640\u0627\u064a",
         "\u05e9\u05dd|\u0634\u0627\u064a|"},
        {"1.5L 1,5 No.5 5. 3/4 ½ 38/40", "1.5|l|1.5|no|5|5|3/4|1/2|38|40|"},
        {"38,40,42 1.5/2.5 1.5,2.5 1.2.3 1-2", "38|40|42|1.5|2.5|1.5|2.5|1|2|3|1|2|"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buffer joined = {0};
        words_split(S(cases[i][0]), join_word, &joined);
        if (!slice_equal(buffer_slice(&joined), S(cases[i][1]))) {
            test_fail(__FILE__, __LINE__, "%s gives %.*s", cases[i][0], (int)joined.size,
                      (const char *)joined.data);
        }
        buffer_close(&joined);
    }
}

static const struct {
    const char *query, *name;
    bool matches;
} name_cases[] = {
    {"english:candles ", "Scented candle", true},
    {"english:battery ", "Batteries", true},
    {"english:batteries ", "Battery", true},
    {"english:flies ", "Fly swat", true},
    {"english:running shoes", "Run shoe", true},
    {"none:candles ", "Scented candle", false},
    {"german:H\u00e4user ", "Haus", true},
    {"english:H\u00e4usern ", "Haus", false},
    {"ru:\u043a\u0440\u0430\u0441\u043d\u044b\u0439 ",
     "\u041a\u0440\u0430\u0441\u043d\u0430\u044f", true},
    {"english:red ca", "Red cakestand", true},
    {"english:red ca ", "Red cakestand", false},
    {"english:ca red", "Red cakestand", false},
    {"english:red c", "Red cakestand", true},
    {"english:red c ", "Red cakestand", false},
    {"english:red m", "Red cakestand", false},
    {"GERMAN:H\u00e4user ", "Haus", true},
    {"english:1.5", "Soundbar 5.1", false},
    {"english:5 l", "Bottle 1.5 l", false},
    {"english:1,5l", "Bottle 1.5 l", true},
    {"english:tshirt", "T-shirt", true},
    {"english:tshirts ", "Red T Shirt", true},
    {"english:tsh", "T-shirt", true},
    {"english:t-shirt", "Tshirts", true},
    {"english:usbc cable", "Cable USB-C", true},
    {"english:usb-c cable", "Cable USBC", true},
    {"english:cake stand", "CAKESTAND", true},
    {"english:cake st", "CAKESTAND", true},
    {"english:cakestand", "CAKE STAND", true},
    {"english:stand cake", "CAKESTAND", false},
    {"english:carpet", "Pet seat for a car", false},
    {"english:tops", "Top", true},
    {"none:tops", "Top secret", false},
    {"english:shirt s ", "Shirt M", false},
    {"english:red mug", "Red cakestand", false},
    {"english:12", "Pack of 120", false},
    {"en:gx 407", "GX 4070", true},
    {"en:gx 407 ", "GX 4070", false},
    {"en:1.5", "1.55", false},
    {"en:920-000264", "920000264", true},
    {"en:920000264 ", "920-000264", true},
    {"en:920-0002", "920000264", true},
    {"en:mouse 920 000 264", "Mouse 920000264", true},
    {"en:920000264", "920 000264", true},
    {"en:12", "1-2", false},
    {"en:kx-t-ga 820", "KXTGA820", true},
    {"en:kxtga820 ", "KX-T-GA820", true},
    {"en:s24+", "Nebula S24", false},
    {"en:s24+", "Nebula S24 Plus", true},
    {"en:s24+", "Nebula S24 plush case", false},
    {"en:s24 plus", "Nebula S24+", true},
    {"en:s24 ", "Nebula S24+", true},
    {"en:c++", "C# in practice", false},
    {"en:c#", "C++ in practice", false},
    {"en:c sharp", "C# in practice", true},
    {"en:schraube", "Terrassenschrauben", true},
    {"en:schrauben", "Holzschraube", true},
    {"de:tische", "Couchtisch", true},
    {"de:schraube ", "Kreuzschraubendreher", false},
    {"en:tables", "Portable", false},
    {"english:\u8336", "\u7dd1\u8336\u7897", true},
    {"english:\u8336\u7897", "\u7dd1\u8336\u7897", true},
    {"english:\u7897\u8336", "\u7dd1\u8336\u7897", false},
    {"english:?", "Red cakestand", false},
    {"english:images", "https://shop.example/images/1", false},
};

TEST(words, a_query_matches_stems_and_a_last_prefix)
{
    for (size_t i = 0; i < sizeof name_cases / sizeof name_cases[0]; i++) {
        struct word_query query;
        struct problem problem;
        EXPECT_OK(word_query_parse(S(name_cases[i].query), &query, &problem));
        if (word_query_matches(&query,
                               &(struct inventory_sku){.name = S(name_cases[i].name)}) !=
            name_cases[i].matches) {
            test_fail(__FILE__, __LINE__, "'%s' on '%s'", name_cases[i].query,
                      name_cases[i].name);
        }
    }
}

TEST(words, a_prefix_of_two_letters_matches_only_in_names)
{
    const struct inventory_sku sku = {.name = S("Sencha"), .brand = S("Teahouse")};
    struct word_query query;
    struct problem problem;
    EXPECT_OK(word_query_parse(S("en:te"), &query, &problem));
    EXPECT(!word_query_matches(&query, &sku));
    EXPECT_OK(word_query_parse(S("en:tea"), &query, &problem));
    EXPECT(word_query_matches(&query, &sku));
}

TEST(words, a_query_matches_an_id_from_any_of_its_parts)
{
    static const struct {
        const char *query, *id;
        enum word_match match;
    } cases[] = {
        {"mug-red", "MUG-RED", WORD_MATCH_WHOLE},
        {"MUGRED ", "MUG-RED", WORD_MATCH_WHOLE},
        {"7", "7", WORD_MATCH_WHOLE},
        {"mug-r", "MUG-RED", WORD_MATCH_PREFIX},
        {"red ", "MUG-RED", WORD_MATCH_PREFIX},
        {"8512", "85123A", WORD_MATCH_PREFIX},
        {"85123 ", "85123A", WORD_MATCH_PREFIX},
        {"123", "SKU-000123", WORD_MATCH_PREFIX},
        {"100 ", "100-200", WORD_MATCH_PREFIX},
        {"200", "100.200", WORD_MATCH_PREFIX},
        {"8512 ", "85123A", WORD_MATCH_NONE},
        {"85", "85123A", WORD_MATCH_NONE},
        {"red", "SHREDDER", WORD_MATCH_NONE},
        {"1.5", "15", WORD_MATCH_NONE},
        {"-", "-", WORD_MATCH_NONE},
        {"01a2b4", "01a2b420-ff76-78e3-8000-40e10fb87a5b", WORD_MATCH_PREFIX},
        {"8000", "01a2b420-ff76-78e3-8000-40e10fb87a5b", WORD_MATCH_NONE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct word_id query, id;
        word_id_of(S(cases[i].query), &query);
        word_id_of(S(cases[i].id), &id);
        if (word_id_match(&query, &id) != cases[i].match) {
            test_fail(__FILE__, __LINE__, "'%s' on '%s'", cases[i].query, cases[i].id);
        }
    }
}

TEST(words, a_bad_query_is_refused)
{
    char text[2 * WORD_QUERY_BYTES_MAX];
    struct word_query query;
    struct problem problem;
    EXPECT_STATUS(word_query_parse(S("klingon:tea"), &query, &problem), STATUS_INVALID);
    EXPECT_STATUS(word_query_parse(S("tea"), &query, &problem), STATUS_INVALID);
    (void)snprintf(text, sizeof text, "en:%0*d", WORD_QUERY_BYTES_MAX + 1, 1);
    EXPECT_STATUS(word_query_parse(S(text), &query, &problem), STATUS_INVALID);
    static const struct {
        const char *piece;
        unsigned most;
    } runs[] = {{"a ", WORD_QUERY_WORDS_MAX},
                {"a-", WORD_QUERY_TERMS_MAX},
                {"茶", WORD_QUERY_BYTES_MAX / 3}};
    for (size_t i = 0; i < sizeof runs / sizeof runs[0]; i++) {
        size_t size = strlen("en:");
        for (unsigned count = 1; count <= runs[i].most + 1; count++) {
            size +=
                (size_t)snprintf(text + size, sizeof text - size, "%s", runs[i].piece);
            EXPECT_STATUS(word_query_parse(S(text), &query, &problem),
                          count <= runs[i].most ? STATUS_OK : STATUS_INVALID);
        }
    }
}

static const char *random_text(struct rng *rng, const char *start,
                               char out[static TEXT_BYTES])
{
    static const char *const words[] = {"tea",
                                        "teas",
                                        "teapot",
                                        "pot",
                                        "tea-pots",
                                        "p",
                                        "tet",
                                        "1.5",
                                        "tea-3",
                                        "tea+",
                                        "t#",
                                        "plus",
                                        "plu",
                                        "300-300",
                                        "300300",
                                        "3001",
                                        "tea3",
                                        "300te",
                                        "carbattery",
                                        "ordinary",
                                        "300",
                                        "\u0447",
                                        "te",
                                        "t",
                                        "Battery",
                                        "batteries",
                                        "batter",
                                        "3",
                                        "30",
                                        "th\u00e9",
                                        "\u8336",
                                        "\u7dd1\u8336",
                                        "extraordinarily",
                                        "extraordinary",
                                        "\u0447\u0430\u0439",
                                        "\u0447\u0430"};
    size_t size = (size_t)snprintf(out, TEXT_BYTES, "%s", start);
    for (uint64_t left = 1 + rng_below(rng, 2); left > 0; left--) {
        size += (size_t)snprintf(out + size, TEXT_BYTES - size, "%s%s", PICK(rng, words),
                                 left > 1 || rng_below(rng, 3) == 0 ? " " : "");
    }
    return out;
}

static void random_change(struct world *world, struct rng *rng)
{
    char id[TEXT_BYTES], name[TEXT_BYTES], text[TEXT_BYTES];
    static const char *const ids[][2] = {{"", ""},
                                         {"TEA-", ""},
                                         {"00", "0-pot"},
                                         {"3.", ".te"},
                                         {"teapots-of-the-extraordinary-batteries-", ""}};
    unsigned number = (unsigned)rng_below(rng, SKUS);
    (void)snprintf(id, sizeof id, "%s%u%s", ids[number % 5][0], number,
                   ids[number % 5][1]);
    const struct inventory_attribute attribute = {S(number % 3 == 0   ? "description"
                                                    : number % 3 == 1 ? "about"
                                                                      : "secret"),
                                                  INVENTORY_ATTRIBUTE_TEXT,
                                                  S(random_text(rng, "", text)), 0};
    struct inventory_command command = world_sku_command(id);
    command.sku_upsert.sku.name = S(random_text(rng, "", name));
    command.sku_upsert.sku.state =
        rng_below(rng, 6) == 0 ? SKU_STATE_RETIRED : SKU_STATE_ACTIVE;
    command.sku_upsert.sku.attributes = &attribute;
    command.sku_upsert.sku.attribute_count = (uint32_t)rng_below(rng, 2);
    if (rng_below(rng, 3) == 0) {
        command = (struct inventory_command){.kind = INVENTORY_SKU_DELETE,
                                             .sku_delete = {.sku_id = S(id)}};
    }
    (void)world_apply(world, command);
}

static void sum_hash(void *context, const uint64_t *hashes, const uint32_t *relevances,
                     uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        EXPECT(relevances[i] >= 1 && relevances[i] <= ELIGIBILITY_RELEVANCE_MAX);
        *(uint64_t *)context += hashes[i];
    }
}

/* Returns how many SKUs match. */
static uint32_t expect_as_one_by_one(struct world *world, struct slice words)
{
    const struct eligibility_query eligible = {.limit = SKUS, .words = words};
    struct eligibility_slice slice;
    struct word_query query;
    struct problem problem;
    uint64_t expected = 0, listed = 0, visited = 0;
    uint32_t count = 0;
    EXPECT_OK(word_query_parse(words, &query, &problem));
    const struct inventory_answer *all =
        world_read(world, (struct inventory_query){.kind = INVENTORY_QUERY_SKU_LIST});
    for (uint32_t i = 0; i < all->sku_count; i++) {
        bool matches = word_query_matches(&query, &all->skus[i]);
        count += matches;
        expected += matches && all->skus[i].state == SKU_STATE_ACTIVE
                        ? hash64(all->skus[i].sku_id, world->options.hash_seed)
                        : 0;
    }
    EXPECT_EQ(world_read(world, (struct inventory_query){.kind = INVENTORY_QUERY_SKU_LIST,
                                                         .words = words})
                  ->sku_count,
              count);
    EXPECT_OK(inventory_eligible(world->inventory, &eligible, &world->arena, &slice));
    for (uint32_t i = 0; i < slice.count; i++) {
        listed += slice.hashes[i];
    }
    EXPECT_OK(inventory_match(world->inventory, &eligible, sum_hash, &visited, &slice));
    EXPECT_EQ(listed, expected);
    EXPECT_EQ(visited, expected);
    return count;
}

TEST(words, the_index_finds_what_a_look_at_every_sku_finds)
{
    struct world world;
    struct rng rng = {1};
    uint32_t found = 0;
    world_open(&world);
    for (unsigned step = 0; step < 2000; step++) {
        char text[TEXT_BYTES], synonym[TEXT_BYTES];
        random_change(&world, &rng);
        if (step % 100 == 99) {
            world_reload(&world);
        }
        struct arena arena;
        struct slice words = S(random_text(&rng, step % 4 == 0 ? "none:" : "en:", text));
        arena_init(&arena, NULL, 0, 0);
        if (step % 3 == 0) {
            EXPECT_OK(
                word_query_restrict(&words, (char *[]){(char[]){"about"}}, 1, &arena));
        }
        if (step % 5 == 0) {
            EXPECT_OK(word_query_add_form(&words, 1, S(random_text(&rng, "", synonym)),
                                          &arena));
        }
        found += expect_as_one_by_one(&world, words);
        arena_close(&arena);
    }
    EXPECT(found > 2000);
    world_close(&world);
}

struct relevances {
    uint64_t hashes[SKUS];
    uint32_t values[SKUS];
};

static void note_relevance(void *context, const uint64_t *hashes,
                           const uint32_t *relevances, uint32_t count)
{
    struct relevances *all = context;
    for (uint32_t n = 0; n < count; n++) {
        for (unsigned i = 0; i < SKUS; i++) {
            all->values[i] = all->hashes[i] == hashes[n] ? relevances[n] : all->values[i];
        }
    }
}

TEST(words, names_are_more_relevant_than_other_fields_and_words_than_prefixes)
{
    static const char *const ranked[][3] = {{"TEA", "A long name without it", ""},
                                            {"A", "Tea", ""},
                                            {"B", "Green teas", "Tea"},
                                            {"C", "Teapot", ""},
                                            {"D", "Sencha", "Tea"},
                                            {"E", "Sencha", "Teahouse"},
                                            {"TEA-2", "Sencha leaves", ""},
                                            {"F", "Mug", ""}};
    const struct eligibility_query query = {.limit = 1, .words = S("en:tea")};
    const size_t count = sizeof ranked / sizeof ranked[0];
    struct relevances all = {0};
    struct eligibility_slice slice;
    struct world world;
    world_open(&world);
    for (size_t i = 0; i < count; i++) {
        struct inventory_command command = world_sku_command(ranked[i][0]);
        command.sku_upsert.sku.name = S(ranked[i][1]);
        command.sku_upsert.sku.brand = S(ranked[i][2]);
        EXPECT_OK(world_apply(&world, command)->status);
        all.hashes[i] = hash64(S(ranked[i][0]), world.options.hash_seed);
    }
    EXPECT_OK(inventory_match(world.inventory, &query, note_relevance, &all, &slice));
    for (size_t i = 1; i < count; i++) {
        EXPECT(all.values[i - 1] > all.values[i]);
    }
    EXPECT_EQ(all.values[count - 1], 0);
    world_close(&world);
}
