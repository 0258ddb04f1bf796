/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/rec_words.h"

#include "client/cli/views/views.h"
#include "tests/lib/test.h"

/* Renders an ExplainAnswerResponse, which is written with ' for ". */
static json_t *rendered(const char *message)
{
    char text[1024];
    snprintf(text, sizeof text, "%s", message);
    for (char *at = text; *at != '\0'; at++) {
        *at = (char)(*at == '\'' ? '"' : *at);
    }
    json_t *response = json_loads(text, 0, NULL);
    EXPECT(response != NULL);
    json_t *why =
        view_render(&(struct output){.format = OUTPUT_JSON}, &explanation_view, response);
    json_decref(response);
    return why;
}

static void expect_because(const char *message, const char *expected)
{
    json_t *why = rendered(message), *names = json_pack("{s:s}", "TEA", "Green tea");
    json_t *item = json_array_get(json_object_get(why, "items"), 0);
    rec_word_item(item, names, why);
    EXPECT_STRING(field_text(item, "because"), expected);
    EXPECT(json_object_get(item, "available") == NULL);
    json_decref(names);
    json_decref(why);
}

#define TEA "'related_sku_id':'TEA',"

TEST(rec_words, say_what_the_reason_says_and_no_more)
{
    /* clang-format off */
    static const char *const rows[][3] = {
        {"ALSO_BOUGHT", TEA "'evidence_count':12", "12 people who bought Green tea also bought this"},
        {"ALSO_BOUGHT", TEA "'evidence_count':1", "1 person who bought Green tea also bought this"},
        {"ALSO_BOUGHT", TEA "'evidence_count':586,'at_least':true", "at least 586 people who bought Green tea also bought this"},
        {"ALSO_BOUGHT", TEA "'evidence_count':586,'at_least':true,'evidence_total':736",
         "736 people who bought Green tea also bought this"},
        {"THEN_BOUGHT", TEA "'evidence_count':5", "5 people bought this with Green tea or soon after"},
        {"SESSION_NEIGHBOURS", TEA "'evidence_count':40", "seen in 40 sessions with Green tea"},
        {"SESSION_NEIGHBOURS", "'evidence_count':228", "seen in 228 sessions like this one"},
        {"BUY_AGAIN", TEA "'evidence_count':3", "you bought it 3 times"},
        {"RECENTLY_VIEWED", TEA "'evidence_count':1", "you looked at it or put it aside 1 time"},
        {"SIMILAR", TEA "'evidence_count':1", "1 attribute in common with Green tea"},
        {"SIMILAR", "'related_sku_id':'POT','evidence_count':2", "2 attributes in common with POT"},
        {"TRENDING", "'evidence_count':9", "rising of late (9 sessions)"},
        {"TRENDING", "'evidence_count':7,'location_id':'rotterdam'", "trending at rotterdam (7 sessions)"},
        {"NEW", "'evidence_count':0", "new"},
        {"POPULAR", "'evidence_count':1,'fallback':true", "popular (1 session in all); nothing closer was found"},
        {"POPULAR", "'evidence_count':1,'fallback':true,'location_id':'rotterdam'",
         "popular at rotterdam (1 session in all); nothing closer was found"},
        {"POPULAR", "'fallback':true", "in stock; nothing closer was found"},
        {"PINNED", "'rule':'summer'", "pinned by summer"},
    };
    /* clang-format on */
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char message[256];
        snprintf(message, sizeof message,
                 "{'items':[{'reasons':[{'kind':'REASON_KIND_%s',%s}]}]}", rows[i][0],
                 rows[i][1]);
        expect_because(message, rows[i][2]);
    }
    expect_because("{'items':[{'reasons':[{'kind':77}]}]}",
                   "for a reason that this souk does not know");
}

TEST(rec_words, say_that_consent_is_missing_and_not_that_nothing_was_found)
{
    expect_because(
        "{'personal':'ANSWER_PERSONAL_WITHDRAWN',"
        "'items':[{'reasons':[{'kind':'REASON_KIND_POPULAR','fallback':true}]}]}",
        "in stock; without their history, whose use is not consented to");
}

TEST(rec_words, an_item_is_shown_for_the_reason_that_weighs_most_and_for_its_rules)
{
    expect_because("{'items':[{'reasons':[{'kind':'REASON_KIND_NEW','weight':0.3},"
                   "{'kind':'REASON_KIND_BUY_AGAIN','evidence_count':2,'weight':1},"
                   "{'kind':'REASON_KIND_PREFERRED','rule':'vegan'}]}]}",
                   "you bought it 2 times; preferred: vegan");
}

TEST(rec_words, name_what_was_left_out_and_what_an_answer_was_found_from)
{
    char text[REC_WORDS_BYTES];
    json_t *why = rendered("{}");
    rec_dropped_words(why, text);
    EXPECT_STRING(text, "nothing");
    rec_seed_words(why, text);
    EXPECT_STRING(text, "none");
    json_decref(why);
    why = rendered("{'dropped':{'not_sellable':3,'filtered':1,'excluded':2},"
                   "'seeds':[{'origin':'ANSWER_SEED_ORIGIN_REQUEST'},"
                   "{'sku_id':'MUG-RED','origin':'ANSWER_SEED_ORIGIN_HISTORY'}]}");
    rec_dropped_words(why, text);
    EXPECT_STRING(
        text, "3 not in stock as asked, 1 filtered out, 2 in the cart, at hand or seen");
    rec_seed_words(why, text);
    EXPECT_STRING(text, "an unknown SKU (asked for), MUG-RED (history)");
    json_t *seeds = json_object_get(why, "seeds");
    for (int i = 0; i < 100; i++) {
        json_array_append(seeds, json_array_get(seeds, 1));
    }
    rec_seed_words(why, text);
    EXPECT(strstr(text, ", ...") != NULL);
    EXPECT(strlen(text) < REC_WORDS_BYTES);
    json_decref(why);
}

TEST(rec_words, tell_a_shard_that_did_not_respond_from_an_unknown_sku)
{
    char text[REC_WORDS_BYTES];
    json_t *coverage =
        json_pack("{s:[{s:s,s:s},{s:s,s:s,s:s},{s:s,s:s,s:s}]}", "ranges", "table",
                  "SHARD_TABLE_CUSTOMER", "outcome", "COVERAGE_OUTCOME_SHED", "table",
                  "SHARD_TABLE_SKU", "end_key", "9223372036854775808", "outcome",
                  "COVERAGE_OUTCOME_UNREACHABLE", "table", "SHARD_TABLE_SKU", "start_key",
                  "9223372036854775808", "outcome", "COVERAGE_OUTCOME_COMPLETE");
    EXPECT(!rec_shard_responded(coverage, INT64_MAX));
    EXPECT(rec_shard_responded(coverage, (uint64_t)INT64_MAX + 1));
    EXPECT(rec_shard_responded(coverage, UINT64_MAX));
    json_t *item = json_pack("{s:b,s:b,s:[{s:b}]}", "found", false, "unanswered", true,
                             "reasons", "fallback", true);
    rec_word_item(item, NULL, NULL);
    EXPECT_STRING(field_text(item, "because"), "its shard did not respond");
    json_t *why = rendered("{'dropped':{'unanswered':3}}");
    rec_dropped_words(why, text);
    EXPECT_STRING(text, "3 whose shard did not respond");
    json_decref(why);
    json_decref(item);
    json_decref(coverage);
}
