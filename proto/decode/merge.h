/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Joins the parts of submessages that occur more than once, as protobuf requires.
 *
 * protobuf-c parses each part by itself and then combines the structs. That loses values: it
 * cannot tell a default that was sent from one that was not, and it drops some earlier fields.
 * Concatenating the parts' bytes is the definition of a merge, and leaves nothing to combine.
 *
 * Pure; any thread.
 */
#ifndef SOUK_PROTO_DECODE_MERGE_H
#define SOUK_PROTO_DECODE_MERGE_H

#include <protobuf-c/protobuf-c.h>

#include "shard/base/arena.h"
#include "shard/base/status.h"

/*
 * `out_bytes` is an equivalent encoding in which no singular submessage occurs twice, at any depth:
 * `bytes` itself if that is one, else a copy in the arena. The caller has checked that `bytes` is
 * well formed and has bounded its nesting. TOO_LARGE: the arena is full. INVALID: a tag or length
 * overflows.
 */
MUST_USE enum status merge_parts(const ProtobufCMessageDescriptor *descriptor,
                                 struct slice bytes, struct arena *arena,
                                 struct slice *out_bytes);

#endif
