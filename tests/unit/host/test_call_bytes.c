/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/call_bytes.h"
#include "server/host/multi_read.h"
#include "shard/base/working_memory.h"
#include "shard/inventory/command.h"
#include "shard/inventory/money.h"
#include "shard/recommend/sources.h"
#include "tests/lib/test.h"

enum {
    NOW_US = 1000,
};

/* Both ends of a way: a call here, and what the other node makes of it. */
struct world {
    struct arena here;
    struct arena there;
    struct shard_call call;
    struct shard_call served;
    struct buffer bytes;
};

static void world_open(struct world *world)
{
    memset(world, 0, sizeof *world);
    arena_init(&world->here, NULL, 0, 0);
    arena_init(&world->there, NULL, 0, 0);
    buffer_init(&world->bytes);
}

static void world_close(struct world *world)
{
    arena_close(&world->here);
    arena_close(&world->there);
    buffer_close(&world->bytes);
}

static void go(struct world *world)
{
    world->call.arena = &world->here;
    buffer_clear(&world->bytes);
    call_encode_request(&world->call, NOW_US, &world->bytes);
    world->served.arena = &world->there;
    EXPECT_OK(call_decode_request(buffer_slice(&world->bytes), 77, &world->served));
    EXPECT_EQ(world->served.shard_id, world->call.shard_id);
}

static void come_back(struct world *world)
{
    buffer_clear(&world->bytes);
    call_encode_answer(&world->served, &world->bytes);
    /* Wherever it breaks off, nothing is taken for an answer. */
    for (size_t size = 0; size < world->bytes.size; size++) {
        enum status before = world->call.status;
        EXPECT(call_decode_answer(slice_of(world->bytes.data, size), &world->call) !=
               STATUS_OK);
        EXPECT_STATUS(world->call.status, before);
    }
    EXPECT_OK(call_decode_answer(buffer_slice(&world->bytes), &world->call));
}

TEST(call_bytes, commands_go_and_outcomes_come_back)
{
    struct world world;
    world_open(&world);
    const struct slice commands[] = {slice_from_string("one"), slice_from_string("two")};
    struct replica_outcome outcomes[2];
    shard_call_init_propose(&world.call, 5, commands, 2, outcomes);
    world.call.deadline_us = NOW_US + 500;
    go(&world);
    EXPECT_EQ(world.served.command_count, 2);
    EXPECT_SLICE(world.served.commands[1], commands[1]);
    EXPECT_EQ(world.served.deadline_us, 77 + 500); /* the time left, by another clock */

    struct inventory_hold_line line = {.sku_id = slice_from_string("MUG"),
                                       .location_id = slice_from_string("berlin"),
                                       .quantity = 3,
                                       .granted = 2};
    memset(world.served.outcomes, 0, 2 * sizeof *world.served.outcomes);
    world.served.outcomes[0] = (struct replica_outcome){
        .kind = REPLICA_SKU,
        .inventory = {.replayed = true,
                      .has_hold = true,
                      .etag = UINT64_MAX,
                      .hold = {.hold_id = {1, 2},
                               .state = HOLD_STATE_HELD,
                               .owner = slice_from_string("cart"),
                               .lines = &line,
                               .line_count = 1,
                               .expire_ms = -5}}};
    world.served.outcomes[1] = (struct replica_outcome){
        .status = STATUS_INSUFFICIENT_STOCK,
        .kind = REPLICA_SKU,
        .inventory = {.status = STATUS_INSUFFICIENT_STOCK,
                      .shortages = {{.line = 0, .requested = 9, .available = 1}},
                      .shortage_count = 1}};
    world.served.appended_count = 2;
    world.served.decided_count = 2;
    world.served.stamp = (struct replica_stamp){5, 1, 99, 1234, false};
    come_back(&world);
    EXPECT_STATUS(world.call.status, STATUS_OK);
    EXPECT_EQ(world.call.decided_count, 2);
    EXPECT_EQ(world.call.stamp.log_index, 99);
    const struct inventory_outcome *first = &outcomes[0].inventory;
    EXPECT(first->replayed && first->has_hold && !first->has_level);
    EXPECT_EQ(first->etag, UINT64_MAX);
    EXPECT_EQ(first->hold.expire_ms, -5);
    EXPECT_SLICE(first->hold.lines[0].location_id, line.location_id);
    EXPECT_EQ(first->hold.lines[0].granted, 2);
    EXPECT_STATUS(outcomes[1].status, STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(outcomes[1].inventory.shortages[0].requested, 9);
    world_close(&world);
}

TEST(call_bytes, a_read_takes_its_index_along_and_learns_who_served_it)
{
    struct world world;
    const struct replica_query query = {.kind = REPLICA_QUERY_DIGEST};
    struct replica_answer answer;
    world_open(&world);
    shard_call_init_read(&world.call, 5, &query, &answer);
    world.call.travel.read_index =
        (struct read_index){.index = 99, .term = 3, .clock_ms = -7};
    go(&world);
    EXPECT_EQ(world.served.kind, SHARD_CALL_READ);
    EXPECT_EQ(world.served.travel.read_index.index, 99);
    EXPECT_EQ(world.served.travel.read_index.term, 3);
    EXPECT_EQ(world.served.travel.read_index.clock_ms, -7);
    world.served.answer->digest = 11;
    world.served.stamp.by_follower = true;
    come_back(&world);
    EXPECT(world.call.stamp.by_follower);
    EXPECT_EQ(answer.digest, 11);
    world_close(&world);
}

TEST(call_bytes, an_outcome_says_in_one_byte_whether_something_was_made_or_taken_again)
{
    for (int made = 0; made < 3; made++) {
        struct world world;
        const struct slice command = slice_from_string("one");
        struct replica_outcome outcome;
        world_open(&world);
        shard_call_init_propose(&world.call, 5, &command, 1, &outcome);
        go(&world);
        world.served.outcomes[0] = (struct replica_outcome){
            .kind = REPLICA_SKU,
            .inventory = {.created = made == 1, .retaken = made == 2}};
        world.served.appended_count = world.served.decided_count = 1;
        come_back(&world);
        EXPECT_STATUS(world.call.status, STATUS_OK);
        EXPECT_EQ(outcome.inventory.created, made == 1);
        EXPECT_EQ(outcome.inventory.retaken, made == 2);
        world_close(&world);
    }
}

TEST(call_bytes, a_refusal_brings_who_leads)
{
    struct world world;
    world_open(&world);
    const struct slice command = slice_from_string("one");
    struct replica_outcome outcome;
    shard_call_init_propose(&world.call, 5, &command, 1, &outcome);
    go(&world);
    EXPECT_EQ(world.served.deadline_us, 0);
    world.served.status = STATUS_NOT_LEADER;
    world.served.leader_replica_id = 1000001;
    world.served.leader_node_id = 2;
    come_back(&world);
    EXPECT_STATUS(world.call.status, STATUS_NOT_LEADER);
    EXPECT_EQ(world.call.leader_node_id, 2);
    EXPECT_EQ(world.call.decided_count, 0);
    world_close(&world);
}

TEST(call_bytes, a_question_about_stock_and_its_answer)
{
    struct world world;
    world_open(&world);
    const struct slice ids[] = {slice_from_string("MUG"), slice_from_string("POT")};
    const struct slice place = slice_from_string("berlin");
    struct replica_query query = {.kind = REPLICA_QUERY_INVENTORY,
                                  .inventory = {.kind = INVENTORY_QUERY_LEVEL_BATCH,
                                                .sku_ids = ids,
                                                .sku_count = 2,
                                                .location_ids = &place,
                                                .location_count = 1,
                                                .page_size = 7}};
    struct replica_answer answer;
    shard_call_init_read(&world.call, 1, &query, &answer);
    go(&world);
    EXPECT_EQ(world.served.query->inventory.kind, INVENTORY_QUERY_LEVEL_BATCH);
    EXPECT_SLICE(world.served.query->inventory.sku_ids[1], ids[1]);
    EXPECT_EQ(world.served.query->inventory.page_size, 7);
    struct inventory_level level = {.sku_id = ids[0],
                                    .location_id = place,
                                    .buckets = {[STOCK_BUCKET_ON_HAND] = 12},
                                    .available = INT64_MAX};
    world.served.answer->inventory.levels = &level;
    world.served.answer->inventory.level_count = 1;
    world.served.answer->inventory.missing = &ids[1];
    world.served.answer->inventory.missing_count = 1;
    come_back(&world);
    EXPECT_EQ(answer.inventory.level_count, 1);
    EXPECT_EQ(answer.inventory.levels[0].buckets[STOCK_BUCKET_ON_HAND], 12);
    EXPECT_EQ(answer.inventory.levels[0].available, INT64_MAX);
    EXPECT_SLICE(answer.inventory.missing[0], ids[1]);
    world_close(&world);
}

TEST(call_bytes, what_became_of_a_hold_and_who_has_not_applied_it)
{
    struct world world;
    world_open(&world);
    const struct inventory_hold_line lines[] = {
        {.sku_id = slice_from_string("MUG"), .quantity = 2},
        {.sku_id = slice_from_string("POT"), .quantity = 1}};
    const struct inventory_command asked = {
        .kind = INVENTORY_HOLD_CREATE,
        .identity = {.kind = INVENTORY_IDENTITY_REQUEST,
                     .anchor = 5,
                     .request_id = {6, 7},
                     .attempt = 2},
        .hold_create = {.lines = lines, .line_count = 2, .prepare_ms = 2000}};
    struct replica_query query = {
        .kind = REPLICA_QUERY_INVENTORY,
        .inventory = {.kind = INVENTORY_QUERY_OUTCOME, .asked = &asked}};
    struct replica_answer answer;
    shard_call_init_read(&world.call, 1, &query, &answer);
    go(&world);
    const struct inventory_command *there = world.served.query->inventory.asked;
    EXPECT_EQ(there->identity.request_id.low, 7);
    EXPECT_EQ(there->identity.attempt, 2);
    EXPECT_SLICE(there->hold_create.lines[1].sku_id, lines[1].sku_id);
    const struct inventory_outcome outcome = {
        .pending = true,
        .has_hold = true,
        .hold = {.state = HOLD_STATE_TENTATIVE, .unsettled = true}};
    const uint64_t pending[] = {8, UINT64_MAX};
    world.served.answer->inventory.outcome = &outcome;
    world.served.answer->inventory.pending_hashes = pending;
    world.served.answer->inventory.pending_count = 2;
    come_back(&world);
    EXPECT(answer.inventory.outcome->pending && answer.inventory.outcome->hold.unsettled);
    EXPECT_EQ(answer.inventory.outcome->hold.state, HOLD_STATE_TENTATIVE);
    EXPECT_EQ(answer.inventory.pending_hashes[1], UINT64_MAX);
    world_close(&world);
}

TEST(call_bytes, a_quote_reads_list_prices_and_expiry_and_a_return_has_its_refund)
{
    struct world world;
    world_open(&world);
    const struct inventory_hold_id cart = {3, 4};
    const struct inventory_sku sku = {.sku_id = slice_from_string("MUG"),
                                      .list_prices = slice_from_string("list"),
                                      .price_history = slice_from_string("history")};
    const struct inventory_check_line line = {.quantity = 7};
    struct replica_query query = {.kind = REPLICA_QUERY_INVENTORY,
                                  .inventory = {.kind = INVENTORY_QUERY_AVAILABILITY,
                                                .sku_ids = &sku.sku_id,
                                                .sku_count = 1,
                                                .check_lines = &line,
                                                .hold_ids = &cart,
                                                .hold_id_count = 1,
                                                .with_held = true}};
    struct replica_answer answer;
    shard_call_init_read(&world.call, 1, &query, &answer);
    go(&world);
    const struct inventory_query *there = &world.served.query->inventory;
    EXPECT(there->with_held && !there->homes_only && there->hold_ids[0].unique == 4);
    EXPECT(there->check_lines != NULL && there->check_lines[0].quantity == 7);
    struct inventory_availability item = {.sellable = true, .sku = &sku, .expire_ms = 99};
    const struct inventory_outcome outcome = {.replayed = true, .refund = {"EUR", 9, 5}};
    world.served.answer->inventory.availabilities = &item;
    world.served.answer->inventory.availability_count = 1;
    world.served.answer->inventory.outcome = &outcome;
    come_back(&world);
    item = answer.inventory.availabilities[0];
    EXPECT(item.sellable && item.expire_ms == 99);
    EXPECT_SLICE(item.sku->list_prices, sku.list_prices);
    EXPECT_SLICE(item.sku->price_history, sku.price_history);
    EXPECT(answer.inventory.outcome->replayed);
    EXPECT(money_equal(&answer.inventory.outcome->refund, &outcome.refund));

    query.inventory = (struct inventory_query){.kind = INVENTORY_QUERY_SKU_LIST,
                                               .price_scope = slice_from_string("scope")};
    shard_call_init_read(&world.call, 1, &query, &answer);
    go(&world);
    EXPECT_SLICE(world.served.query->inventory.price_scope, query.inventory.price_scope);
    world_close(&world);
}

TEST(call_bytes, a_context_with_clicks_and_actions)
{
    struct world world;
    world_open(&world);
    struct replica_query query = {.kind = REPLICA_QUERY_CONTEXT,
                                  .customer = {.customer = {3, 4},
                                               .session_id = slice_from_string("s"),
                                               .clicks_max = 9,
                                               .actions_max = 20,
                                               .actions_without_clicks = true}};
    struct replica_answer answer;
    shard_call_init_read(&world.call, 2, &query, &answer);
    go(&world);
    EXPECT_EQ(world.served.query->customer.customer.low, 4);
    EXPECT(world.served.query->customer.actions_without_clicks);
    const uint64_t clicks[] = {11, UINT64_MAX};
    const struct customer_action actions[] = {{.sku_hash = 5, .at_ms = 6, .quantity = 7}};
    world.served.answer->context = (struct customer_context){.known = true,
                                                             .clicks = clicks,
                                                             .click_count = 2,
                                                             .end_ms = 8,
                                                             .dismissed = clicks,
                                                             .dismissed_count = 1};
    world.served.answer->actions = (struct customer_actions){actions, 1, true};
    come_back(&world);
    EXPECT(answer.context.known);
    EXPECT_EQ(answer.context.clicks[1], UINT64_MAX);
    EXPECT_EQ(answer.context.dismissed_count, 1);
    EXPECT_EQ(answer.context.dismissed[0], 11);
    EXPECT_EQ(answer.actions.actions[0].quantity, 7);
    EXPECT(answer.actions.more);
    world_close(&world);
}

TEST(call_bytes, a_search_and_what_was_found)
{
    struct world world;
    world_open(&world);
    const uint64_t clicks[] = {1, 2};
    struct recommend_customer_search search = {.sources = 1u
                                                          << RECOMMEND_SOURCE_NEIGHBOURS,
                                               .neighbours = {.clicks = clicks,
                                                              .click_count = 2,
                                                              .clicks_max = 9,
                                                              .candidates = 100,
                                                              .neighbours = 50,
                                                              .bucket_count = 64,
                                                              .buckets = UINT64_MAX}};
    struct replica_query query = {
        .kind = REPLICA_QUERY_SEARCH, .at_index = 77, .customer_search = &search};
    struct replica_answer answer;
    shard_call_init_read(&world.call, 2, &query, &answer);
    go(&world);
    EXPECT_EQ(world.served.query->at_index, 77);
    EXPECT_EQ(world.served.query->customer_search->neighbours.clicks[1], 2);
    struct recommend_customer_found found = {
        .sources = 1u << RECOMMEND_SOURCE_NEIGHBOURS,
        .neighbours = {
            .version = 12, .bucket_count = 64, .buckets = UINT64_MAX, .related = 2}};
    world.served.answer->customer_found = &found;
    come_back(&world);
    EXPECT_EQ(answer.customer_found->neighbours.version, 12);
    EXPECT_EQ(answer.customer_found->neighbours.related, 2);
    world_close(&world);
}

TEST(call_bytes, a_search_of_several_shards_has_one_result)
{
    struct world world;
    world_open(&world);
    const struct recommend_sku_search search = {
        .sources = 1U << RECOMMEND_SOURCE_ARRIVALS, .arrivals_pool = 9};
    const struct replica_query query = {.kind = REPLICA_QUERY_SKU_SEARCH,
                                        .sku_search = &search};
    struct multi_part parts[] = {{.shard_id = 3, .at = {70, 2, 5}}, {.shard_id = 8}};
    struct multi_part *pointers[] = {&parts[0], &parts[1]};
    struct multi_read multi = {.step = MULTI_READ, .parts = pointers, .part_count = 2};
    multi_read_init_call(&world.call, 2, &query, &multi);
    go(&world);
    struct multi_read *there = world.served.multi;
    EXPECT_EQ(world.served.query->sku_search->arrivals_pool, 9);
    EXPECT_EQ(there->part_count, 2);
    EXPECT_EQ(there->parts[0]->at.index, 70);
    EXPECT_EQ(there->parts[1]->shard_id, 8);
    const struct recommend_sku_found found = {.sources = search.sources};
    there->sku_found = &found;
    there->parts[0]->outcome = MULTI_SERVED;
    there->parts[0]->stamp =
        (struct replica_stamp){.shard_id = 3, .log_index = 71, .by_follower = true};
    there->parts[0]->item_count = 6;
    there->parts[1]->outcome = MULTI_COSTLY;
    come_back(&world);
    EXPECT_EQ(multi.sku_found->sources, search.sources);
    EXPECT(parts[0].outcome == MULTI_SERVED && parts[0].stamp.by_follower);
    EXPECT_EQ(parts[0].stamp.log_index, 71);
    EXPECT_EQ(parts[0].item_count, 6);
    EXPECT_EQ(parts[1].outcome, MULTI_COSTLY);
    world_close(&world);
}

TEST(call_bytes, a_read_of_several_shards_carries_only_the_queries_of_recommendations)
{
    struct world world;
    world_open(&world);
    const struct replica_query query = {.kind = REPLICA_QUERY_MESSAGE,
                                        .message.method = REPLICA_METHOD_BACKUP};
    struct multi_part part = {.shard_id = 3}, *pointer = &part;
    struct multi_read multi = {.step = MULTI_READ, .parts = &pointer, .part_count = 1};
    multi_read_init_call(&world.call, 2, &query, &multi);
    call_encode_request(&world.call, NOW_US, &world.bytes);
    world.served.arena = &world.there;
    EXPECT_STATUS(call_decode_request(buffer_slice(&world.bytes), 77, &world.served),
                  STATUS_CHECKSUM);
    world_close(&world);
}

TEST(call_bytes, pairs_and_how_many_have_both)
{
    struct world world;
    world_open(&world);
    const struct together_pair pairs[] = {{1, 2, RECOMMEND_REASON_NEIGHBOURS},
                                          {3, UINT64_MAX, RECOMMEND_REASON_THEN_BOUGHT}};
    const struct together_query together = {.pairs = pairs,
                                            .pair_count = 2,
                                            .window = 3,
                                            .exclude_session = 4,
                                            .exclude_customer = true,
                                            .customer = {5, 6}};
    const uint64_t counts[] = {7, TOGETHER_TOO_MANY};
    struct replica_query query = {.kind = REPLICA_QUERY_TOGETHER, .together = &together};
    struct replica_answer answer;
    shard_call_init_read(&world.call, 2, &query, &answer);
    go(&world);
    const struct together_query *there = world.served.query->together;
    EXPECT_EQ(there->pair_count, 2);
    EXPECT(there->pairs[1].related == UINT64_MAX);
    EXPECT_EQ(there->pairs[1].kind, RECOMMEND_REASON_THEN_BOUGHT);
    EXPECT_EQ(there->window, 3);
    EXPECT_EQ(there->exclude_session, 4);
    EXPECT(there->exclude_customer && there->customer.low == 6);
    world.served.answer->counts = counts;
    world.served.answer->count_count = 2;
    come_back(&world);
    EXPECT_EQ(answer.count_count, 2);
    EXPECT(answer.counts[1] == TOGETHER_TOO_MANY);
    world_close(&world);
}

TEST(call_bytes, fewer_tokens_than_were_asked_for_are_no_answer)
{
    struct world world;
    world_open(&world);
    const uint64_t hashes[] = {1, 2};
    const uint64_t tokens[] = {7};
    const struct recommend_tokens found[] = {{tokens, 1}, {NULL, 0}};
    struct replica_query query = {.kind = REPLICA_QUERY_TOKENS, .tokens = {hashes, 2}};
    struct replica_answer answer;
    shard_call_init_read(&world.call, 1, &query, &answer);
    go(&world);
    world.served.answer->tokens = found;
    come_back(&world);
    EXPECT_EQ(answer.tokens[0].tokens[0], 7);
    EXPECT_EQ(answer.tokens[1].token_count, 0);
    query.tokens.sku_hash_count = 1;
    EXPECT(call_decode_answer(buffer_slice(&world.bytes), &world.call) != STATUS_OK);
    world_close(&world);
}

TEST(call_bytes, a_page_of_everybodys_events_comes_with_who_and_where_it_goes_on)
{
    struct world world;
    world_open(&world);
    struct customer_event events[] = {
        {.event_id = slice_from_string("e1"),
         .customer = {3, 4},
         .quantity = 2,
         .kind = CUSTOMER_EVENT_CLICK,
         .answer_id = {7, 8}},
        {.event_id = slice_from_string("e2"), .customer = {5, 6}, .quantity = -1}};
    struct slice ids[] = {slice_from_string("C-1"), {0}};
    struct replica_query query = {
        .kind = REPLICA_QUERY_EVENTS,
        .customer = {.customer = {1, 2}, .before = 9, .count = 7}};
    struct replica_answer answer;
    shard_call_init_read(&world.call, 1, &query, &answer);
    go(&world);
    EXPECT_EQ(world.served.query->customer.customer.low, 2);
    EXPECT_EQ(world.served.query->customer.before, 9);
    EXPECT_EQ(world.served.query->customer.count, 7);
    world.served.answer->events = (struct customer_events){
        .events = events, .customer_ids = ids, .event_count = 2, .next = {{5, 6}, 8}};
    come_back(&world);
    EXPECT_EQ(answer.events.event_count, 2);
    EXPECT_EQ(answer.events.events[0].kind, CUSTOMER_EVENT_CLICK);
    EXPECT_EQ(answer.events.events[0].answer_id.low, 8);
    EXPECT_EQ(answer.events.events[1].quantity, -1);
    EXPECT(slice_equal(answer.events.customer_ids[0], ids[0]));
    EXPECT_EQ(answer.events.next.customer.low, 6);
    EXPECT_EQ(answer.events.next.before, 8);
    EXPECT(!answer.events.complete);
    world_close(&world);
}

TEST(call_bytes, a_request_that_breaks_off_or_is_of_later_is_refused)
{
    struct world world;
    world_open(&world);
    const struct slice command = slice_from_string("one");
    struct replica_outcome outcome;
    shard_call_init_propose(&world.call, 5, &command, 1, &outcome);
    call_encode_request(&world.call, NOW_US, &world.bytes);
    for (size_t size = 0; size < world.bytes.size; size++) {
        world.served.arena = &world.there;
        EXPECT(call_decode_request(slice_of(world.bytes.data, size), 0, &world.served) !=
               STATUS_OK);
    }
    world.bytes.data[0]++;
    world.served.arena = &world.there;
    EXPECT_STATUS(call_decode_request(buffer_slice(&world.bytes), 0, &world.served),
                  STATUS_VERSION);
    world_close(&world);
}

TEST(call_bytes, what_looks_at_one_replica_stays_here)
{
    struct replica_query query = {.kind = REPLICA_QUERY_DIRECTORY};
    struct replica_answer answer;
    struct shard_call call;
    shard_call_init_read(&call, 1, &query, &answer);
    EXPECT(!call_bytes_can_go(&call));
    query.kind = REPLICA_QUERY_PROFILE;
    EXPECT(call_bytes_can_go(&call));
}

TEST(call_bytes, a_question_to_a_node_gets_its_reply_whatever_the_status)
{
    struct world world;
    world_open(&world);
    shard_call_init_node(&world.call, 2, slice_from_string("why?"));
    go(&world);
    EXPECT_EQ(world.served.kind, SHARD_CALL_NODE);
    EXPECT(slice_equal(world.served.question, world.call.question));
    world.served.status = STATUS_NOT_FOUND;
    world.served.reply = slice_from_string("forgotten");
    come_back(&world);
    EXPECT_STATUS(world.call.status, STATUS_NOT_FOUND);
    EXPECT(slice_equal(world.call.reply, world.served.reply));
    world_close(&world);
}

TEST(call_bytes, a_large_answer_from_another_node_needs_room_in_working_memory)
{
    static const uint8_t page[2 * WORKING_MEMORY_SMALL_BYTES];
    const struct replica_query query = {.kind = REPLICA_QUERY_MESSAGE,
                                        .message.method = REPLICA_METHOD_PROFILES};
    struct replica_answer answer;
    struct world world;
    world_open(&world);
    shard_call_init_read(&world.call, 5, &query, &answer);
    go(&world);
    *world.served.answer =
        (struct replica_answer){.response = slice_of(page, sizeof page)};
    buffer_clear(&world.bytes);
    call_encode_answer(&world.served, &world.bytes);
    arena_charge(&world.here, NULL);
    working_memory_set_limit(1);
    EXPECT_OK(call_decode_answer(buffer_slice(&world.bytes), &world.call));
    EXPECT_STATUS(world.call.status, STATUS_OVERLOADED);
    EXPECT_EQ(working_memory_used(), 0);
    working_memory_set_limit(0);
    EXPECT_OK(call_decode_answer(buffer_slice(&world.bytes), &world.call));
    EXPECT_OK(world.call.status);
    EXPECT_EQ(answer.response.size, sizeof page);
    world_close(&world);
}

TEST(call_bytes, a_part_of_a_digest_follows_the_bytes_of_a_whole_one)
{
    struct replica_query query = {.kind = REPLICA_QUERY_DIGEST, .digest_index = 9};
    struct replica_answer answer;
    struct buffer whole = {0}, part = {0};
    struct world world;
    world_open(&world);
    shard_call_init_read(&world.call, 5, &query, &answer);
    call_encode_request(&world.call, 0, &whole);
    query.digest_part = (struct digest_part){.bits = 3, .index = 7};
    call_encode_request(&world.call, 0, &part);
    buffer_append(&whole, "\x03\x07", 2);
    EXPECT(slice_equal(buffer_slice(&whole), buffer_slice(&part)));
    go(&world);
    EXPECT_EQ(world.served.query->digest_part.bits, 3);
    EXPECT_EQ(world.served.query->digest_part.index, 7);
    buffer_close(&whole);
    buffer_close(&part);
    world_close(&world);
}
