/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the directory's records in order from feature level 3 on: proposes the reports of one
 * loop (server/host/size_report.h) and, where that loop leads the directory, DIRECTORY_FORGET.
 * Belongs to that loop; the conductor calls it.
 */
#ifndef SOUK_SERVER_NODE_REPORTER_H
#define SOUK_SERVER_NODE_REPORTER_H

#include "server/runtime/runtime.h"
#include "shard/placement/directory.h"

struct reporter;

/* `memory_bytes`: the part of the node's budget that is for shard state. */
struct reporter *reporter_new(struct runtime *runtime, unsigned loop, uint64_t node_id,
                              uint64_t memory_bytes);
/* After the runtime has stopped. Accepts NULL. */
void reporter_free(struct reporter *reporter);
void reporter_tick(struct reporter *reporter, struct moment now,
                   const struct directory *directory);

#endif
