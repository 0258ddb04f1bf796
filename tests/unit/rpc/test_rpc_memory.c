/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/working_memory.h"
#include "tests/lib/test.h"
#include "tests/unit/rpc/echo_world.h"

enum {
    LIMIT = 1 << 20,
    LARGE = 2 * WORKING_MEMORY_SMALL_BYTES,
};

static enum rpc_priority priority;

static const void *guard_rule(const struct rpc_method *method)
{
    return method;
}

static enum status guard_admit(void *user, struct rpc_pass *pass, struct problem *problem)
{
    (void)user;
    (void)problem;
    pass->priority = priority;
    return STATUS_OK;
}

static enum status guard_inspect(void *user, struct rpc_pass *pass,
                                 const ProtobufCMessage *request, struct problem *problem)
{
    (void)request;
    return guard_admit(user, pass, problem);
}

static void guard_ended(void *user, struct rpc_pass *pass, enum status outcome)
{
    (void)user;
    (void)pass;
    (void)outcome;
}

TEST(rpc_memory, calls_are_refused_by_priority_and_size_and_give_all_memory_back)
{
    static const struct rpc_guard guard = {guard_rule, guard_admit, guard_inspect,
                                           guard_ended, NULL};
    static const struct {
        size_t used_bytes, request_bytes;
        enum rpc_priority priority;
        enum status status;
    } cases[] = {
        {0, LARGE, RPC_PRIORITY_LOW, STATUS_OK},
        {LIMIT + 1, 1, RPC_PRIORITY_LOW, STATUS_OVERLOADED},
        {LIMIT + 1, 1, RPC_PRIORITY_NORMAL, STATUS_OK},
        {LIMIT + 1, LARGE, RPC_PRIORITY_NORMAL, STATUS_OVERLOADED},
        {LIMIT + 1, LARGE, RPC_PRIORITY_HIGH, STATUS_OK},
        {2 * LIMIT + 1, 1, RPC_PRIORITY_NORMAL, STATUS_OVERLOADED},
        {2 * LIMIT + 1, LARGE, RPC_PRIORITY_HIGH, STATUS_OVERLOADED},
        {(size_t)100 * LIMIT, 1, RPC_PRIORITY_HIGH, STATUS_OK},
    };
    static uint8_t payload[LARGE];
    working_memory_set_limit(LIMIT);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        Souk__Test__V1__EchoRequest request = SOUK__TEST__V1__ECHO_REQUEST__INIT;
        const Souk__Test__V1__EchoResponse *response;
        struct rpc_client_call *call;
        struct echo_world world;
        priority = cases[i].priority;
        request.payload = (ProtobufCBinaryData){cases[i].request_bytes, payload};
        working_memory_add(cases[i].used_bytes);
        echo_world_init(&world);
        world.server_options.guard = &guard;
        world.server_options.charges_memory = true;
        echo_world_open(&world);
        EXPECT_EQ(echo_call(&world, &request, 0, &response, &call), cases[i].status);
        rpc_client_call_unref(call);
        echo_world_close(&world);
        EXPECT_EQ(working_memory_used(), cases[i].used_bytes);
        working_memory_remove(cases[i].used_bytes);
    }
    working_memory_set_limit(0);
}
