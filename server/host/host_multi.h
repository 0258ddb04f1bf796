/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps of a multi_read whose shards all belong to one host. The caller keeps the call between
 * them, and ends it.
 *
 *     ROUTE   host_multi_route in each turn, until it is true
 *     READ    host_multi_catch_up in each turn, until it is true
 *             host_multi_serve until it is true, as the turns have time
 *             host_multi_finish, on any thread
 *
 * Both waits end by `multi->due_us`. Owner: the host's thread.
 */
#ifndef SOUK_SERVER_HOST_HOST_MULTI_H
#define SOUK_SERVER_HOST_HOST_MULTI_H

#include "server/host/multi_read.h"
#include "server/host/shard_host.h"

enum {
    MULTI_CATCH_UP_US = 2000, /* longest wait for replicas to apply their read indexes */
    MULTI_ANSWER_BYTES_MAX = 4 << 20, /* of a call's answers, before its last part */
};

bool host_multi_route(struct shard_host *host, struct moment now,
                      struct shard_call *call);
/* Sets `*applied` if it applied entries. */
bool host_multi_catch_up(struct shard_host *host, struct moment now,
                         struct shard_call *call, bool *applied);
/* Tries the next part. It stops after half of the time that was left at its first, so that slow
 * parts leave the others time for calls of their own. */
bool host_multi_serve(struct shard_host *host, struct moment now,
                      struct shard_call *call);
/* About the postings that host_multi_finish will read, as recommend_search_work. */
uint64_t host_multi_work(const struct shard_host *host, const struct shard_call *call);
/* Searches and sums the served parts, and sets the call's status. */
void host_multi_finish(struct shard_call *call);
/* Instead of that: ends the call with this outcome for the parts that were served. */
void host_multi_drop(struct shard_call *call, enum multi_outcome outcome);

#endif
