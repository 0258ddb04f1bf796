/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Works towards the cluster's spec while this node leads the directory: surveys the shards and
 * proposes the planner's steps. The decisions are in server/host/reconcile.h; this makes the
 * calls. Belongs to the loop of the directory's replica.
 */
#ifndef SOUK_SERVER_NODE_RECONCILER_H
#define SOUK_SERVER_NODE_RECONCILER_H

#include "server/runtime/runtime.h"
#include "shard/placement/directory.h"

struct reconciler;

struct reconciler *reconciler_new(struct runtime *runtime);
/* After the runtime has stopped. NULL is fine. */
void reconciler_free(struct reconciler *reconciler);
/* `replica` is the directory's. */
void reconciler_tick(struct reconciler *reconciler, struct moment now,
                     const struct replica *replica, const struct directory *directory);

#endif
