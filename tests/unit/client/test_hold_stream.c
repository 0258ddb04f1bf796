/* SPDX-License-Identifier: Apache-2.0 */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <souk/souk.h>

#include "shard/base/memory.h"
#include "tests/lib/test.h"
#include "tests/unit/client/live_server.h"

/* What the callback was told; its thread's until the stream is drained. */
struct heard {
    uint32_t times[LIVE_HOLDS_MAX];
    uint64_t count;
    uint64_t out_of_order;
    uint64_t last;
    uint64_t replayed;
    atomic_uint retries;
    atomic_uint_fast64_t open; /* sent, and not answered */
    atomic_uint_fast64_t open_max;
};

static void heard_answers(void *context, const struct souk_hold_answer *answers,
                          size_t answer_count)
{
    struct heard *heard = context;
    for (size_t i = 0; i < answer_count; i++) {
        heard->times[answers[i].sequence]++;
        heard->count++;
        heard->out_of_order += answers[i].sequence < heard->last;
        heard->last = answers[i].sequence;
        heard->replayed += answers[i].result.replayed;
    }
    atomic_fetch_sub(&heard->open, answer_count);
}

static void heard_retry(void *context, const struct souk_error *error)
{
    struct heard *heard = context;
    (void)error;
    atomic_fetch_add(&heard->retries, 1);
}

static void send_holds(struct souk_hold_stream *stream, struct heard *heard, size_t count,
                       size_t per_message)
{
    struct souk_hold_line line = {.sku_id = "mug", .quantity = 1};
    struct souk_hold_create_request requests[16];
    for (size_t i = 0; i < 16; i++) {
        requests[i] = (struct souk_hold_create_request){.lines = &line, .line_count = 1};
    }
    for (size_t at = 0; at < count; at += per_message) {
        size_t size = count - at < per_message ? count - at : per_message;
        uint64_t open = atomic_fetch_add(&heard->open, size) + size;
        if (open > atomic_load(&heard->open_max)) {
            atomic_store(&heard->open_max, open);
        }
        EXPECT_EQ(souk_hold_stream_send(stream, requests, size, NULL), SOUK_OK);
    }
}

static void run_holds(struct live_state *state, struct heard *heard, uint32_t window,
                      size_t per_message)
{
    struct souk_client_options client_options = {0};
    struct souk_hold_stream_options options = {.on_answers = heard_answers,
                                               .on_retry = heard_retry,
                                               .context = heard,
                                               .window = window};
    struct souk_hold_stream *stream = NULL;
    struct souk_client *client = NULL;
    struct live_server server;
    live_server_start(&server, state, 0);
    client_options.addresses = server.address;
    EXPECT_EQ(souk_client_open(&client_options, &client, NULL), SOUK_OK);
    EXPECT_EQ(souk_hold_stream_open(client, &options, &stream, NULL), SOUK_OK);
    send_holds(stream, heard, 1000, per_message);
    EXPECT_EQ(souk_hold_stream_drain(stream, NULL), SOUK_OK);
    souk_hold_stream_close(stream);
    souk_client_close(client);
    live_server_stop(&server);
}

TEST(hold_stream, tells_each_answer_once_in_whatever_order_it_comes)
{
    static struct live_state state;
    static struct heard heard;
    live_state_init(&state);
    run_holds(&state, &heard, 64, 7);
    EXPECT_EQ(heard.count, 1000);
    EXPECT(heard.out_of_order > 500);
    for (size_t i = 0; i < 1000; i++) {
        EXPECT_EQ(heard.times[i], 1);
        EXPECT_EQ(state.holds[i], 1);
    }
    /* The message that waits for room, and those that have it. */
    EXPECT(heard.open_max <= 64 + 7);
}

TEST(hold_stream, sends_what_was_not_answered_again_under_the_same_ids)
{
    static struct live_state state;
    static struct heard heard;
    live_state_init(&state);
    state.hold_break_after = 20;
    run_holds(&state, &heard, 64, 10);
    EXPECT_EQ(atomic_load(&heard.retries), 1);
    EXPECT_EQ(heard.count, 1000);
    EXPECT(heard.replayed >= 5); /* made before, and the answer was lost */
    EXPECT(!state.hold_ids_changed);
    for (size_t i = 0; i < 1000; i++) {
        EXPECT_EQ(heard.times[i], 1);
        EXPECT(state.holds[i] >= 1);
    }
}

TEST(hold_stream, resends_requests_that_the_caller_has_freed)
{
    static struct live_state state;
    struct souk_hold_stream *stream = NULL;
    struct souk_client *client = NULL;
    struct live_server server;
    live_state_init(&state);
    state.hold_break_after = 1;
    live_server_start(&server, &state, 0);
    const struct souk_client_options options = {.addresses = server.address};
    EXPECT_EQ(souk_client_open(&options, &client, NULL), SOUK_OK);
    EXPECT_EQ(souk_hold_stream_open(client, NULL, &stream, NULL), SOUK_OK);
    char *id = memory_string("cart-17");
    const struct souk_hold_create_request requests[] = {{.request_id = id},
                                                        {.request_id = id}};
    /* The server needs the lock, so it cannot break the stream before the id is freed. */
    pthread_mutex_lock(&state.mutex);
    EXPECT_EQ(souk_hold_stream_send(stream, requests, 2, NULL), SOUK_OK);
    explicit_bzero(id, strlen(id));
    free(id);
    pthread_mutex_unlock(&state.mutex);
    EXPECT_EQ(souk_hold_stream_drain(stream, NULL), SOUK_OK);
    souk_hold_stream_close(stream);
    souk_client_close(client);
    live_server_stop(&server);
    EXPECT_EQ(state.holds[0], 2);
    EXPECT_STRING(state.hold_ids[0], "cart-17");
    EXPECT(!state.hold_ids_changed);
}

TEST(hold_stream, refuses_a_message_of_none_and_goes_on)
{
    static struct live_state state;
    static struct heard heard;
    struct souk_client_options client_options = {0};
    struct souk_hold_stream_options options = {.on_answers = heard_answers,
                                               .context = &heard};
    struct souk_error error = SOUK_ERROR_INIT;
    struct souk_hold_stream *stream = NULL;
    struct souk_client *client = NULL;
    struct live_server server;
    live_state_init(&state);
    live_server_start(&server, &state, 0);
    client_options.addresses = server.address;
    EXPECT_EQ(souk_client_open(&client_options, &client, NULL), SOUK_OK);
    EXPECT_EQ(souk_hold_stream_open(client, &options, &stream, NULL), SOUK_OK);
    EXPECT_EQ(souk_hold_stream_send(stream, NULL, 0, &error), SOUK_INVALID_ARGUMENT);
    souk_error_clear(&error);
    send_holds(stream, &heard, 3, 3);
    EXPECT_EQ(souk_hold_stream_drain(stream, NULL), SOUK_OK);
    EXPECT_EQ(heard.count, 3);
    souk_hold_stream_close(stream);
    souk_client_close(client);
    live_server_stop(&server);
}
