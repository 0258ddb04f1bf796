/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses what runs after a group of stages, and moves the loop's tier and batch.
 *
 * Candidates are checked in batches until the answer is full. When the queue runs out, the cheapest
 * step that can add some comes next:
 *
 *   1. If most candidates have passed so far, the tier's long lists.
 *   2. A probe for the eligible SKUs. If it lists them, the sources rank within them from then on.
 *      A filter that the index can look up, such as an equality, is probed before the first tier.
 *   3. The long lists, and then a scan for the best eligible SKUs.
 *   4. The next tier.
 *   5. The catalogue.
 *   6. If the answer is still empty, the SKUs that only the placement excludes.
 *
 * A tier that used neighbour lists is searched again without them before steps 1 to 3 rank anything,
 * and before candidates are fetched for a rule.
 *
 * Given items are searched in all tiers at once and checked in one batch.
 */
#ifndef SOUK_SERVER_PIPELINE_SCHEDULE_H
#define SOUK_SERVER_PIPELINE_SCHEDULE_H

#include "server/pipeline/stages.h"

/* Called when flow->stage has ended its group. Sets it to the next stage. */
MUST_USE enum status schedule_next(struct recommend_flow *flow);

#endif
