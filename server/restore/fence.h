/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps positions that clients have from the old cluster from counting in the new one, and gives
 * shards that are behind the locations that the others have. */
#ifndef SOUK_SERVER_RESTORE_FENCE_H
#define SOUK_SERVER_RESTORE_FENCE_H

#include "server/restore/staging.h"

/* Once all rows are in, before staging_seal. `behind` says of each shard of the header whether
 * it may lack acknowledged writes; NULL: the shards are one consistent cut. */
MUST_USE enum status fence_sources(struct staging *staging,
                                   const struct backup_header *header,
                                   const bool *behind);

#endif
