/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The read of a person's context or impressions, when memory may lack some of their events. A job looks
 * for those in the store (shard/customer/recall.h). If there are any, the read is made again.
 */
#ifndef SOUK_SHARD_REPLICA_RECALL_JOB_H
#define SOUK_SHARD_REPLICA_RECALL_JOB_H

#include "shard/replica/machine.h"

/* After the machine has answered from memory. It may leave a job in the read. */
void recall_job_begin(const struct machine *machine, struct customer_shard *shard,
                      struct replica_read *read, int64_t bounded_ms);

#endif
