/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/deferred.h"
#include "shard/base/sanitizer.h"
#include "shard/base/working_memory.h"
#include "tests/lib/test.h"
#include "tests/unit/rpc/echo_world.h"

enum {
    STATE_BYTES = 1 << 20,
};

static void ignore_response(struct rpc_client_call *call,
                            const Souk__Test__V1__EchoResponse *response, void *user)
{
    (void)call;
    (void)response;
    (void)user;
}

TEST(rpc_lifetime, a_handlers_state_outlives_its_answer_except_under_the_sanitizer)
{
    struct echo_world world;
    Souk__Test__V1__EchoRequest request = SOUK__TEST__V1__ECHO_REQUEST__INIT;
    const struct rpc_call_options options = {.wait_for_ready = true};
    echo_world_init(&world);
    world.server_options.charges_memory = true;
    echo_world_open(&world);
    request.command = SOUK__TEST__V1__ECHO_REQUEST__COMMAND__COMMAND_NEVER;
    souk__test__v1__echo_service__echo__call(world.channel, &request, &options,
                                             ignore_response, NULL, NULL);
    echo_await(&world.echo.kept_calls, 1);
    struct rpc_call *call = world.echo.kept[--world.echo.kept_count];
    EXPECT(arena_alloc(rpc_call_arena(call), STATE_BYTES) != NULL);

    deferred_scope_begin();
    rpc_call_fail_status(call, &(struct rpc_status){.status = STATUS_OVERLOADED});
    EXPECT_EQ(working_memory_used() < STATE_BYTES, ADDRESS_SANITIZER);
    echo_world_close(&world); /* the worker has now released the call */
    EXPECT_EQ(working_memory_used() < STATE_BYTES, ADDRESS_SANITIZER);
    deferred_scope_end();
    EXPECT_EQ(working_memory_used(), 0);
}
