/* SPDX-License-Identifier: Apache-2.0 */
/* Batches of commands as they arrive from another node. Adjustments stand in for hold messages. */
#include <stdio.h>
#include <unistd.h>

#include "shard/base/encode.h"
#include "tests/lib/test.h"
#include "tests/unit/runtime/runtime_world.h"

enum {
    POLLS_MAX = 20000,
    POLL_US = 1000,
    FIRST_REQUEST = 1000,
    /* The format is spelled out, because nodes of other releases send it. */
    BATCH_KIND = 0x40,
    ONE_BYTE_SIZE_MAX = 0x7f,
};

static struct runtime_world world;
static sem_t taken;

static void start(struct buffer *message)
{
    static const char *const sku_ids[] = {"A"};
    runtime_world_open(&world, 2, 2, 0);
    runtime_world_start(&world);
    runtime_world_stock(&world, sku_ids, 1);
    EXPECT(sem_init(&taken, 0, 0) == 0);
    buffer_init(message);
    encode_u8(message, BATCH_KIND);
}

static void add(struct buffer *message, const char *sku_id, int64_t delta)
{
    struct runtime_call call;
    runtime_call_init(&world, &call);
    runtime_call_adjust(&call, sku_id, delta, FIRST_REQUEST + (uint64_t)delta);
    EXPECT(call.command.size <= ONE_BYTE_SIZE_MAX);
    encode_u8(message, (uint8_t)call.command.size);
    buffer_append_slice(message, call.command);
    runtime_call_close(&call);
}

static void on_taken(struct runtime_letters *letters)
{
    (void)letters;
    sem_post(&taken);
}

static void deliver(struct slice bytes)
{
    const struct host_message message = {.shard_id = runtime_world_shard(&world, "A"),
                                         .bytes = bytes};
    struct runtime_letters_part parts[2];
    struct runtime_letters letters = {
        .messages = &message, .message_count = 1, .parts = parts, .taken = on_taken};
    runtime_deliver(world.runtime, &letters);
    EXPECT(sem_wait(&taken) == 0);
}

static void finish(struct buffer *message, int64_t on_hand)
{
    for (int i = 0; i < POLLS_MAX && runtime_world_on_hand(&world, "A") < on_hand; i++) {
        usleep(POLL_US);
    }
    EXPECT_EQ(runtime_world_on_hand(&world, "A"), on_hand);
    buffer_close(message);
    runtime_world_stop(&world);
    runtime_world_close(&world);
}

TEST(carry, applies_a_batch_and_drops_a_truncated_one)
{
    struct buffer message;
    start(&message);
    add(&message, "A", 1);
    add(&message, "A", 2);
    size_t whole = message.size;
    add(&message, "A", 4);
    add(&message, "A", 8);
    deliver(slice_of(message.data, message.size - 1));
    deliver(slice_of(message.data, whole));
    finish(&message, 3);
}

TEST(carry, a_refused_command_does_not_hold_back_the_others)
{
    struct buffer message;
    char foreign[] = "B";
    start(&message);
    while (runtime_world_shard(&world, foreign) == runtime_world_shard(&world, "A")) {
        foreign[0]++;
    }
    add(&message, "A", 1);
    add(&message, foreign, 2);
    add(&message, "A", 4);
    deliver(buffer_slice(&message));
    finish(&message, 5);
}
