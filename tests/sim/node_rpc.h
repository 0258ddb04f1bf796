/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the server's RPC handlers on a simulated node. The linker redirects what they call in the runtime and the
 * RPC layer, the clock and the secrets to node_rpc.c; CMakeLists.txt takes the names from there. */
#ifndef SOUK_TESTS_SIM_NODE_RPC_H
#define SOUK_TESTS_SIM_NODE_RPC_H

#include <protobuf-c/protobuf-c.h>

#include "tests/sim/node.h"

struct handler;
struct sim_rpc;

/* The request must live until the call is freed. */
struct sim_rpc *sim_rpc_start(struct sim_node *node, const struct handler *handler,
                              const ProtobufCMessage *request, uint64_t timeout_us);
/* NULL while it runs. The status is OK with a response, and UNREACHABLE if the node has died. */
const struct problem *sim_rpc_result(struct sim_rpc *rpc,
                                     const ProtobufCMessage **out_response);
/* Once it has a result, or its node is closed. NULL is fine. */
void sim_rpc_free(struct sim_rpc *rpc);

void node_rpc_answered(struct node_call *call);
/* As loop_travel_lacks: a node without a replica of the shard asks one of its members. */
void node_rpc_redirect(struct node_call *call);
void node_rpc_timer(struct sim_rpc *rpc);

#endif
