/* SPDX-License-Identifier: Apache-2.0 */
/* GetCluster with conditions_only: asks all nodes at once what keeps them from serving. */
#ifndef SOUK_SERVER_SERVICE_CLUSTER_CLUSTER_CONDITIONS_H
#define SOUK_SERVER_SERVICE_CLUSTER_CLUSTER_CONDITIONS_H

#include "server/service/call/edge_many.h"

void cluster_get_conditions(struct edge_many *many);

/* The prefix followed by the message, which may be NULL. The arena has no limit. */
struct slice cluster_question(const char *prefix, const ProtobufCMessage *message,
                              struct arena *arena);
/* After a round whose last part read the metadata: asks every node the prefix followed by the
 * message, which may be NULL. Silent nodes are awaited for half of the call's time at most. */
void cluster_ask_nodes(struct edge_many *many, const char *prefix,
                       const ProtobufCMessage *message,
                       const ProtobufCMessageDescriptor *response_type,
                       uint64_t wait_max_us, edge_many_finish *finish);

/* The other end of such a question: sets call->reply from the bytes after the prefix. */
typedef enum status cluster_node_answer(struct service *service, struct shard_call *call,
                                        struct slice packed);
bool cluster_question_is(const struct shard_call *call, const char *prefix);
/* As shard_call_desk.serve; false unless the question begins with `prefix`. */
bool cluster_answer_node(struct service *service, struct shard_call *call,
                         const char *prefix, cluster_node_answer *answer);

#endif
