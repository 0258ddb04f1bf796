/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_gate.h"

#include "tests/lib/test.h"
#include "tests/unit/rpc/echo_world.h"

enum {
    REQUEST_BYTES = 744, /* a call weighs 1,000 */
    QUEUE_MAX = 1 << 16,
};

/* A server that works off its queue in order, also for those who have given up. */
struct shop {
    struct rpc_gate gate;
    int64_t now_ms;
    int64_t deadline_ms;
    int64_t came_ms[QUEUE_MAX];
    unsigned first, next;
    unsigned refused, late, in_time;
};

struct pace {
    unsigned come, served; /* each millisecond */
    int64_t for_ms;
};

static void shop_run(struct shop *shop, struct pace pace)
{
    const struct rpc_gate_call call = {.request_bytes = REQUEST_BYTES,
                                       .left_us = shop->deadline_ms * 1000,
                                       .wait_max_us = 2000000};
    shop->refused = shop->late = shop->in_time = 0;
    for (int64_t end_ms = shop->now_ms + pace.for_ms; shop->now_ms < end_ms;
         shop->now_ms++) {
        for (unsigned i = 0; i < pace.come; i++) {
            if (rpc_gate_enter(&shop->gate, shop->now_ms * 1000, call)) {
                shop->came_ms[shop->next++ % QUEUE_MAX] = shop->now_ms;
            } else {
                shop->refused++;
            }
        }
        for (unsigned i = 0; i < pace.served && shop->first < shop->next; i++) {
            int64_t took_ms = shop->now_ms - shop->came_ms[shop->first++ % QUEUE_MAX];
            bool in_time = took_ms < shop->deadline_ms;
            shop->in_time += in_time;
            shop->late += !in_time;
            rpc_gate_leave(&shop->gate, shop->now_ms * 1000, REQUEST_BYTES, in_time);
        }
    }
}

TEST(rpc_gate, three_times_too_many_calls_leave_all_work_useful)
{
    static struct shop shop = {.deadline_ms = 500};
    shop_run(&shop, (struct pace){.come = 15, .served = 5, .for_ms = 20000});
    EXPECT_EQ(shop.late, 0);
    EXPECT_EQ(shop.in_time, 100000);
}

TEST(rpc_gate, an_election_is_waited_out)
{
    static struct shop shop = {.deadline_ms = 5000};
    shop_run(&shop, (struct pace){.come = 3, .served = 5, .for_ms = 3500});
    shop_run(&shop, (struct pace){.come = 3, .served = 0, .for_ms = 1500});
    EXPECT_EQ(shop.refused, 0);
    shop_run(&shop, (struct pace){.come = 3, .served = 5, .for_ms = 5000});
    EXPECT_EQ(shop.refused + shop.late, 0);
}

TEST(rpc_gate, a_server_that_has_become_slow_is_soon_taken_for_slow)
{
    static struct shop shop = {.deadline_ms = 1000};
    shop_run(&shop, (struct pace){.come = 10, .served = 10, .for_ms = 5000});
    shop_run(&shop, (struct pace){.come = 10, .served = 1, .for_ms = 8000});
    shop_run(&shop, (struct pace){.come = 10, .served = 1, .for_ms = 5000});
    EXPECT_EQ(shop.in_time, 5000);
}

TEST(rpc_gate, patient_callers_make_no_queue_without_end)
{
    static struct shop shop = {.deadline_ms = 60000};
    shop_run(&shop, (struct pace){.come = 3, .served = 1, .for_ms = 30000});
    EXPECT(shop.next - shop.first <= 2001);
}

static void count_done(struct rpc_client_call *call,
                       const Souk__Test__V1__EchoResponse *response, void *done)
{
    (void)call;
    (void)response;
    atomic_fetch_add((atomic_int *)done, 1);
}

TEST(rpc_gate,
     a_server_refuses_before_the_handler_and_takes_calls_again_when_there_is_room)
{
    static uint8_t payload[RPC_GATE_BYTES_PER_S_MIN];
    struct echo_world world;
    Souk__Test__V1__EchoRequest request = SOUK__TEST__V1__ECHO_REQUEST__INIT;
    const Souk__Test__V1__EchoResponse *response;
    const struct rpc_call_options options = {.wait_for_ready = true};
    struct rpc_client_call *open[RPC_GATE_OPEN_CALLS_MIN], *call;
    atomic_int done = 0;
    echo_world_init(&world);
    world.server_options.wait_max_ms = 1000;
    echo_world_open(&world);
    request.command = SOUK__TEST__V1__ECHO_REQUEST__COMMAND__COMMAND_NEVER;
    request.payload = (ProtobufCBinaryData){sizeof payload, payload};
    for (unsigned i = 0; i < RPC_GATE_OPEN_CALLS_MIN; i++) {
        souk__test__v1__echo_service__echo__call(world.channel, &request, &options,
                                                 count_done, &done, &open[i]);
    }
    echo_await(&world.echo.unary, RPC_GATE_OPEN_CALLS_MIN);
    request.command = SOUK__TEST__V1__ECHO_REQUEST__COMMAND__COMMAND_UNSPECIFIED;
    EXPECT_STATUS(echo_call(&world, &request, 0, &response, &call), STATUS_OVERLOADED);
    EXPECT(rpc_client_call_status(call)->retry_after_ms > 0);
    EXPECT_EQ(atomic_load(&world.echo.unary), RPC_GATE_OPEN_CALLS_MIN);
    rpc_client_call_unref(call);
    for (unsigned i = 0; i < RPC_GATE_OPEN_CALLS_MIN; i++) {
        rpc_client_call_cancel(open[i]);
        rpc_client_call_unref(open[i]);
    }
    echo_await(&done, RPC_GATE_OPEN_CALLS_MIN);
    echo_await(&world.echo.cancelled, RPC_GATE_OPEN_CALLS_MIN);
    EXPECT_OK(echo_call(&world, &request, 0, &response, &call));
    rpc_client_call_unref(call);
    echo_world_close(&world);
}

TEST(rpc_gate, is_strained_halfway_to_refusing)
{
    const struct rpc_gate_call call = {
        .request_bytes = REQUEST_BYTES, .left_us = 60000000, .wait_max_us = 2000000};
    struct rpc_gate gate = {0};
    while (!rpc_gate_strained(&gate, 0, call)) {
        EXPECT(rpc_gate_enter(&gate, 0, call));
    }
    EXPECT_EQ(gate.open_calls, RPC_GATE_BYTES_PER_S_MIN / 1000 + 1);
    EXPECT(rpc_gate_enter(&gate, 0, call));
}

static const void *no_rule(const struct rpc_method *method)
{
    (void)method;
    return NULL;
}

static enum status admit_at(void *priority, struct rpc_pass *pass,
                            struct problem *problem)
{
    (void)problem;
    pass->priority = (enum rpc_priority)atomic_load((atomic_int *)priority);
    return STATUS_OK;
}

static enum status inspect_nothing(void *user, struct rpc_pass *pass,
                                   const ProtobufCMessage *request,
                                   struct problem *problem)
{
    (void)user, (void)pass, (void)request, (void)problem;
    return STATUS_OK;
}

static void end_nothing(void *user, struct rpc_pass *pass, enum status outcome)
{
    (void)user, (void)pass, (void)outcome;
}

TEST(rpc_gate, low_priority_is_shed_once_high_priority_queues)
{
    static uint8_t payload[RPC_GATE_BYTES_PER_S_MIN];
    static const struct {
        enum rpc_priority priority;
        enum status status;
    } steps[] = {{RPC_PRIORITY_LOW, STATUS_OK},         {RPC_PRIORITY_NORMAL, STATUS_OK},
                 {RPC_PRIORITY_LOW, STATUS_OK},         {RPC_PRIORITY_HIGH, STATUS_OK},
                 {RPC_PRIORITY_LOW, STATUS_OVERLOADED}, {RPC_PRIORITY_NORMAL, STATUS_OK}};
    struct echo_world world;
    Souk__Test__V1__EchoRequest request = SOUK__TEST__V1__ECHO_REQUEST__INIT;
    const Souk__Test__V1__EchoResponse *response;
    const struct rpc_call_options options = {.wait_for_ready = true, .timeout_ms = 60000};
    struct rpc_client_call *open[RPC_GATE_OPEN_CALLS_MIN], *call;
    atomic_int done = 0, priority = RPC_PRIORITY_NORMAL;
    const struct rpc_guard guard = {no_rule, admit_at, inspect_nothing, end_nothing,
                                    &priority};
    echo_world_init(&world);
    world.server_options.guard = &guard;
    world.server_options.wait_max_ms = 12000; /* the open calls are worth 8 seconds */
    echo_world_open(&world);
    request.command = SOUK__TEST__V1__ECHO_REQUEST__COMMAND__COMMAND_NEVER;
    request.payload = (ProtobufCBinaryData){sizeof payload, payload};
    for (unsigned i = 0; i < RPC_GATE_OPEN_CALLS_MIN; i++) {
        souk__test__v1__echo_service__echo__call(world.channel, &request, &options,
                                                 count_done, &done, &open[i]);
    }
    echo_await(&world.echo.unary, RPC_GATE_OPEN_CALLS_MIN);
    souk__test__v1__echo_request__init(&request);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        atomic_store(&priority, (int)steps[i].priority);
        EXPECT_STATUS(echo_call(&world, &request, 60000, &response, &call),
                      steps[i].status);
        EXPECT(slice_equal(rpc_client_call_trailer(call, "grpc-retry-pushback-ms"),
                           slice_from_string(steps[i].status == STATUS_OK ? "" : "50")));
        rpc_client_call_unref(call);
    }
    for (unsigned i = 0; i < RPC_GATE_OPEN_CALLS_MIN; i++) {
        rpc_client_call_cancel(open[i]);
        rpc_client_call_unref(open[i]);
    }
    echo_await(&done, RPC_GATE_OPEN_CALLS_MIN);
    echo_await(&world.echo.cancelled, RPC_GATE_OPEN_CALLS_MIN);
    echo_world_close(&world);
}
