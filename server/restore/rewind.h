/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repairs staged shards whose log time is after `now_ms`. Log time cannot go back while replicas
 * run, because the ledger, the events and their indexes are ordered by it. Unless
 * staging->rewinds, these only warn.
 */
#ifndef SOUK_SERVER_RESTORE_REWIND_H
#define SOUK_SERVER_RESTORE_REWIND_H

#include "server/restore/staging.h"

/* The ledgers of all shards and of their ancestors. */
MUST_USE enum status rewind_ledger(struct staging *staging,
                                   const struct backup_header *header, int64_t now_ms);
/* The shard's other rows, and shard->log_time_ms. */
MUST_USE enum status rewind_shard(struct staging *staging, struct backup_shard *shard,
                                  int64_t now_ms);

#endif
