/* SPDX-License-Identifier: Apache-2.0 */
/* What a restore to an earlier time must not undo: erasures, withdrawals of consent and revocations of keys. */
#ifndef SOUK_SERVER_RESTORE_LATER_PRIVACY_H
#define SOUK_SERVER_RESTORE_LATER_PRIVACY_H

#include "shard/backup/archive_chain.h"
#include "shard/replica/replica.h"

/* Repeats those of the chain's later files on a replayed shard. Every replica gets the same commands. */
MUST_USE enum status later_privacy_apply(const struct archive_chain *chain,
                                         const struct backup_header *backup,
                                         struct replica *replica,
                                         const struct backup_shard *shard,
                                         struct problem *problem);

#endif
