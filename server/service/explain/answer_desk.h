/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Explains an answer that this node gave, to its own edge or to another node's.
 *
 *     is it remembered? --> how far is its actor's shard? --> the replica here is as far
 *         --> the customer shards count what cut-offs left out --> is it remembered still?
 *
 * The second and third step make sure that every erasure acknowledged before the question
 * has been heard of here (erasures.h). So a node that was frozen catches up first, and one
 * that is cut off explains only answers to nobody.
 */
#ifndef SOUK_SERVER_SERVICE_ANSWER_DESK_H
#define SOUK_SERVER_SERVICE_ANSWER_DESK_H

#include "server/host/shard_call.h"

/* As shard_call_desk.serve; the context is the service. The question is an answer's id as
 * text; the reply a packed ExplainAnswerResponse, or with NOT_FOUND a text that says why. */
void answer_desk_serve(void *context, struct shard_call *call);

#endif
