/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replicas that the directory names for this node and that are not here: added while it
 * runs, or found damaged at its start. And those that are here and are to go. One after the
 * other on each loop:
 *
 *     damaged     the directory is asked for another one in its place
 *     named       the group's leader is asked until it has taken the new one in, and counts
 *                 on no other one of this node
 *     taken in    what was here goes, the new one is opened, learns, and gets a vote
 *     leaving     the group is asked until it does without it; then the directory is told
 *     let go      it is closed, and its rows are deleted
 *
 * What decides is pure (shard/placement/placement_step.h). Lives on its loop's thread.
 */
#ifndef SOUK_SERVER_NODE_NEWCOMERS_H
#define SOUK_SERVER_NODE_NEWCOMERS_H

#include "server/runtime/runtime.h"
#include "shard/placement/directory.h"
#include "shard/placement/placement_step.h"

enum {
    NEWCOMERS_ASK_MS = 2000,     /* deadline of a question */
    NEWCOMERS_PAUSE_MS = 200,    /* between two steps that did not lead on */
    NEWCOMERS_FAILED_MS = 10000, /* after a replica that could not be opened */
};

struct newcomers;

struct newcomers *newcomers_new(struct runtime *runtime, unsigned loop, uint64_t node_id);
/* After the runtime has stopped. NULL is fine. */
void newcomers_free(struct newcomers *newcomers);
void newcomers_tick(struct newcomers *newcomers, struct moment now,
                    const struct directory *directory);

/* Is no replica being asked for, opened or discarded? */
bool newcomers_idle(const struct newcomers *newcomers);

#endif
