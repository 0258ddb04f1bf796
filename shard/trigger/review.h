/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a customer's stored triggers against their history as it is now. Feature level 3. */
#ifndef SOUK_SHARD_TRIGGER_REVIEW_H
#define SOUK_SHARD_TRIGGER_REVIEW_H

#include "shard/trigger/candidate.h"

/*
 * Returns the triggers of `state` that must change, as they should be. A trigger keeps the SKUs whose
 * cause still holds. Without any it is withdrawn, and keeps those that some event names, so that
 * it shows what was sent but nothing that was erased. The arena has no limit.
 */
struct trigger_state review_triggers(const struct candidate_history *history,
                                     const struct trigger_state *state,
                                     struct slice calendar, int64_t now_ms,
                                     struct arena *arena);

#endif
