/* SPDX-License-Identifier: Apache-2.0 */
/* Finishing a read that came back from its replica with a job (read_job.h). */
#ifndef SOUK_SHARD_REPLICA_REPLICA_JOB_H
#define SOUK_SHARD_REPLICA_REPLICA_JOB_H

#include "shard/replica/replica.h"

/* Any thread. If it is left out, the read ends with OUTCOME_UNKNOWN. */
void replica_job_run(struct replica_read *read);
/* Completes the answer, on the replica's thread. `replica` is NULL if it was retired meanwhile. */
void replica_job_end(struct replica *replica, struct moment now,
                     struct replica_read *read);

#endif
