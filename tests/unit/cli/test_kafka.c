/* SPDX-License-Identifier: Apache-2.0 */
/* The Kafka connector's document, and where it starts to read. */
#include <string.h>

#include "client/cli/kafka/config.h"
#include "client/cli/kafka/level_clock.h"
#include "client/cli/kafka/record.h"
#include "client/cli/kafka/start.h"
#include "tests/lib/test.h"

static struct kafka_config config;
static struct problem problem;

/* `members` are JSON with ' for ", and replace those of a small valid document. */
static json_t *spec_with(const char *members)
{
    char text[1024];
    json_t *spec =
        json_pack("{s:s,s:s,s:s,s:[{s:s,s:s}]}", "name", "shop", "brokers", "k:1",
                  "deadLetterTopic", "dead", "inputs", "topic", "in", "kind", "stock");
    (void)snprintf(text, sizeof text, "{%s}", members);
    for (char *at = strchr(text, '\''); at != NULL; at = strchr(at, '\'')) {
        *at = '"';
    }
    EXPECT_EQ(json_object_update_new(spec, json_loads(text, 0, NULL)), 0);
    return spec;
}

TEST(kafka, keys_become_the_options_of_readers_and_watches)
{
    static const char *const options[][2] = {{"map", "sku_id=item.sku"},
                                             {"set", "deleted=true"},
                                             {"ignore", "a|b"},
                                             {"replace", "reason:GR=receipt"}};
    struct arena arena;
    json_t *spec = spec_with(
        "'brokers':['a:1','b:2'],'inputs':[{'topic':'in','kind':'stock','epoch':'3',"
        "'since':'1970-01-02','onMissing':'create','map':{'sku_id':'item.sku'},"
        "'set':{'deleted':true},'ignore':['a','b'],'replace':{'reason':{'GR':'receipt'}}}"
        "],"
        "'outputs':[{'topic':'out','kind':'stock','changesOnly':false,'locations':['x','"
        "y']}]");
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(kafka_config_read(spec, &arena, &config, &problem));
    EXPECT(strcmp(config.brokers, "a:1,b:2") == 0);
    const struct kafka_route *in = &config.inputs[0], *out = &config.outputs[0];
    EXPECT(in->kind == KAFKA_IN_STOCK && in->epoch == 3 &&
           in->on_missing == SOUK_ON_MISSING_CREATE);
    EXPECT_EQ(in->since_ms, 86400000);
    EXPECT_EQ(in->option_count, 4);
    for (size_t i = 0; i < 4; i++) {
        EXPECT(strcmp(in->options[i].name, options[i][0]) == 0 &&
               strcmp(in->options[i].value, options[i][1]) == 0);
    }
    EXPECT(out->kind == KAFKA_OUT_STOCK && out->option_count == 1 &&
           strcmp(out->options[0].value, "x,y") == 0);
    json_decref(spec);
    arena_close(&arena);
}

TEST(kafka, a_wrong_document_is_refused_with_its_field)
{
    static const char *const cases[][2] = {
        {"'broker':'k:1'", "spec.broker"},
        {"'name':'a:b'", "spec.name"},
        {"'brokers':[]", "spec.brokers"},
        {"'inputs':[]", "spec.inputs"},
        {"'inputs':{}", "spec.inputs"},
        {"'inputs':['in']", "spec.inputs[0].topic"},
        {"'inputs':[{'topic':'in','kind':'holds'}]", "spec.inputs[0].kind"},
        {"'inputs':[{'topic':'in','kind':'events','onMissing':'skip'}]",
         "spec.inputs[0].onMissing"},
        {"'inputs':[{'topic':'in','kind':'stock','epoch':'0'}]", "spec.inputs[0].epoch"},
        {"'inputs':[{'topic':'in','kind':'stock','since':'latest'}]",
         "spec.inputs[0].since"},
        {"'inputs':[{'topic':'in','kind':'stock','map':{'sku_id':['a']}}]",
         "spec.inputs[0].map"},
        {"'inputs':[{'topic':'dead','kind':'stock'}]", "spec.inputs[0].topic"},
        {"'outputs':[{'topic':'in','kind':'stock'}]", "spec.outputs[0].topic"},
        {"'outputs':[{'topic':'out','kind':'orders','alerts':'low_stock'}]",
         "spec.outputs[0].alerts"},
        {"'outputs':[{'topic':'out','kind':'orders','changesOnly':'yes'}]",
         "spec.outputs[0].changesOnly"},
        {"'inputs':[{'topic':'in','kind':'stock','locations':[]}]",
         "spec.inputs[0].locations"},
        {"'stateTopic':'dead'", "spec.deadLetterTopic"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct arena arena;
        json_t *spec = spec_with(cases[i][0]);
        arena_init(&arena, NULL, 0, 0);
        EXPECT_STATUS(kafka_config_read(spec, &arena, &config, &problem), STATUS_INVALID);
        EXPECT_SLICE(slice_from_string(problem.field), slice_from_string(cases[i][1]));
        json_decref(spec);
        arena_close(&arena);
    }
}

TEST(kafka, reading_starts_at_the_position_unless_records_or_the_store_are_not_the_same)
{
    static const struct {
        struct kafka_start_facts
            facts; /* position, marked, low, high, committed, since */
        enum kafka_start start;
        int64_t offset;
    } cases[] = {
        {{0, 0, 10, 20, -1, -1, false}, KAFKA_START_READ, 10},
        {{0, 0, 10, 20, 18, 15, false}, KAFKA_START_READ, 15},
        {{0, 0, 10, 20, 18, -1, false}, KAFKA_START_OTHER_STORE, 0},
        {{0, 0, 10, 20, 0, 10, false}, KAFKA_START_DELETED, 0},
        {{0, 0, 10, 20, 0, 15, false}, KAFKA_START_READ, 15},
        {{14, 13, 10, 20, 18, 19, false}, KAFKA_START_READ, 12},
        {{14, 11, 10, 20, -1, -1, false}, KAFKA_START_READ, 10},
        {{14, 10, 10, 20, -1, -1, false},
         KAFKA_START_READ,
         14}, /* the marked record is deleted */
        {{14, 16, 10, 20, -1, -1, false},
         KAFKA_START_READ,
         14}, /* a recovery moved it back */
        {{20, 20, 20, 20, -1, -1, false}, KAFKA_START_READ, 20},
        {{21, 21, 10, 20, -1, -1, true}, KAFKA_START_SHORTER, 0},
        {{9, 9, 10, 20, -1, -1, false}, KAFKA_START_DELETED, 0},
        {{9, 9, 10, 20, -1, -1, true}, KAFKA_START_READ, 10},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int64_t offset;
        EXPECT_EQ(kafka_start_decide(&cases[i].facts, &offset), cases[i].start);
        EXPECT(cases[i].start != KAFKA_START_READ || offset == cases[i].offset);
    }
}

TEST(kafka, a_tombstone_names_its_sku_as_text_or_as_json)
{
    static const char *const cases[][2] = {
        {"MUG", "MUG"},
        {"007", "007"},
        {"{MUG}", "{MUG}"},
        {"\"MUG\"", "MUG"},
        {"{\"sku_id\": \"MUG\"}", "MUG"},
        {"{\"code\": 17, \"shop\": 2}", "17"},
        {"{\"schema\": {}, \"payload\": {\"code\": \"MUG\"}}", "MUG"},
        {"{\"schema\": {}, \"payload\": \"MUG\"}", "MUG"},
        {"{\"id\": 17}", NULL},
        {"{\"code\": null}", NULL},
        {"\"\"", NULL},
        {"", NULL},
    };
    const struct kafka_route route = {.options = {{"map", "sku_id=after.code"}},
                                      .option_count = 1};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *id = kafka_key_sku_id(&route, slice_from_string(cases[i][0]), &arena);
        EXPECT(cases[i][1] == NULL ? id == NULL
                                   : id != NULL && strcmp(id, cases[i][1]) == 0);
    }
    arena_close(&arena);
}

TEST(kafka, different_events_with_one_id_get_ids_that_a_repeat_gets_too)
{
    static const char *const cases[][2] = {{"ann", "A"}, {"ben", "B"}, {"ann", "B"},
                                           {"ann", "C"}, {"ann", "A"}, {"ann", "B"}};
    struct kafka_event_ids ids = {0};
    const char *got[6];
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t i = 0; i < 6; i++) {
        struct souk_event event = {.event_id = "order",
                                   .customer_id = cases[i][0],
                                   .sku_id = cases[i][1],
                                   .occurred_time_ms = (int64_t)i};
        EXPECT_EQ(kafka_event_ids_clash(&ids, &event), i == 2 || i == 3 || i == 5);
        kafka_event_id_extend(&event, &arena);
        got[i] = event.event_id;
    }
    EXPECT(strcmp(got[2], got[5]) == 0 && strcmp(got[2], got[3]) != 0);
    EXPECT(strcmp(got[0], got[4]) == 0 && strncmp(got[0], "order~", 6) == 0);
    kafka_event_ids_close(&ids);
    arena_close(&arena);
}

TEST(kafka, a_sequence_names_its_record_in_both_numberings)
{
    EXPECT_EQ(kafka_sequence_of_row(false, 7, 0), 8);
    EXPECT_EQ(kafka_sequence_offset(8), 7);
    const uint64_t last = kafka_sequence_of_row(true, 7, 999),
                   next = kafka_sequence_of_position(true, 8);
    EXPECT(kafka_sequence_of_position(true, 7) < kafka_sequence_of_row(true, 7, 0) &&
           last < next);
    EXPECT_EQ(kafka_sequence_offset(last), 7);
    EXPECT_EQ(kafka_sequence_item(last), 999);
    EXPECT_EQ(kafka_sequence_position(last), 7);
    EXPECT_EQ(kafka_sequence_position(next), 8);
}

TEST(kafka, times_keep_the_order_of_a_level_unless_a_record_is_late)
{
    static const struct {
        struct level_tick tick;
        int64_t given_ms;
    } steps[] = {{{1, 5000, false, false}, 5000}, {{2, 5000, true, false}, 5000},
                 {{1, 5000, true, false}, 5001},  {{1, 4500, false, false}, 5001},
                 {{1, 2000, true, false}, 2000},  {{1, 2000, true, true}, 5002}};
    struct level_clock clock = {0};
    uint64_t other = 10;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        EXPECT_EQ(level_clock_date(&clock, steps[i].tick), steps[i].given_ms);
        for (unsigned k = 0; k < 8000; k++) {
            (void)level_clock_date(
                &clock, (struct level_tick){.level = hash_mix(other++), .time_ms = 9000});
        }
    }
    EXPECT(clock.recent.count + clock.older.count <= 2 * 16384);
    level_clock_close(&clock);
}
