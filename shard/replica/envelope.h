/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One log command for the messages of one kind that a hold sends to a shard (feature level 4). They
 * are applied in order, exactly as if each were a command. A large cart sends hundreds, so they
 * have a smaller and faster encoding than protobuf's:
 *
 *     ENVELOPE_TAG u8 | kind u8 | hold id: anchor le64, unique le64 | message...
 *     message: SKU hash le64 | fields
 *     fields:  mask varint | each field of the mask, in the order of its list in envelope.c
 *
 * Pure; any thread.
 */
#ifndef SOUK_SHARD_REPLICA_ENVELOPE_H
#define SOUK_SHARD_REPLICA_ENVELOPE_H

#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/replica/command.h"

enum {
    ENVELOPE_TAG = 0x40,       /* in place of COMMAND_VERSION */
    ENVELOPE_BYTES_MAX = 4000, /* fits the smallest log_entry_max_bytes */
};

static inline bool command_is_envelope(struct slice bytes)
{
    return bytes.size > 0 && bytes.data[0] == ENVELOPE_TAG;
}

/* Replaces `out` by an envelope with this message. False: it has to be a command of its own. */
MUST_USE bool envelope_make(const struct inventory_command *command, struct buffer *out);
/* Adds the messages of `next` to `command`, which is for the same shard. False, with no change,
 * unless both are envelopes of one kind and hold, and fit into one. */
MUST_USE bool envelope_join(struct buffer *command, struct slice next);
/* As command_peek. The anchor is that of the first message; apply checks the others. */
MUST_USE enum status envelope_peek(struct slice bytes, struct command_peek *out_peek);

struct envelope_reader {
    struct reader reader; /* has failed if the bytes are malformed */
    enum inventory_command_kind kind;
    struct inventory_hold_id hold_id;
};

void envelope_open(struct envelope_reader *envelope, struct slice bytes);
/* The next message, which points into the bytes and the arena. False at the end or at a fault. */
MUST_USE bool envelope_next(struct envelope_reader *envelope, struct arena *arena,
                            struct inventory_command *out_command);

#endif
