/* SPDX-License-Identifier: Apache-2.0 */
/* The node's current merchandising document. It follows the local replica of the metadata group
 * and compiles each version on that replica's loop. */
#ifndef SOUK_SERVER_SERVICE_MERCHANDISING_HOLDER_H
#define SOUK_SERVER_SERVICE_MERCHANDISING_HOLDER_H

#include "shard/merchandising/document.h"

struct label_loader;
struct runtime;

struct merchandising_holder *
merchandising_holder_start(struct runtime *runtime,
                           const struct placement_table *built_in,
                           struct label_loader *labels, struct demand_source *demand);
/* Before runtime_stop. */
void merchandising_holder_stop(struct merchandising_holder *holder);
void merchandising_holder_free(struct merchandising_holder *holder);

/* Any thread. NULL if there is no document; release it with merchandising_unpin. */
const struct merchandising *merchandising_pin(struct merchandising_holder *holder);
/* Any thread. A copy of the current document's calendar (shard/insight/calendar.h). TOO_LARGE. */
MUST_USE enum status merchandising_copy_calendar(struct merchandising_holder *holder,
                                                 struct arena *arena,
                                                 struct slice *out_calendar);
/* For that loop's thread alone. */
struct rule_cache *merchandising_rule_cache(struct merchandising_holder *holder,
                                            unsigned loop);

#endif
