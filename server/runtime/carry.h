/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Delivers the commands that shards send each other. They may be lost; their senders repeat them.
 *
 * The commands of one turn for one shard form a batch: a proposal without outcomes. If another node
 * leads the shard, the batch joins the Raft messages to that node, and gets no response. If the
 * leader is unknown or refuses the batch, each command is proposed like a client's, with retries.
 *
 *     message: u8 CARRY_MESSAGE | (size varint, command)...      to replica 0; feature level 3
 *
 * All functions run on the loop's thread.
 */
#ifndef SOUK_SERVER_RUNTIME_CARRY_H
#define SOUK_SERVER_RUNTIME_CARRY_H

#include "server/runtime/loop.h"

/* Submits what the loop's shards have to send. */
void carry_submit(struct loop *loop, struct moment now);
/* True: the call was a batch for a shard that another node leads, and has ended. */
bool carry_forward(struct loop *loop, struct moment now, struct shard_call *call);
/* False: the message is not a batch. */
bool carry_receive(struct loop *loop, struct moment now,
                   const struct host_message *message);

#endif
