/* SPDX-License-Identifier: Apache-2.0 */
/* Authorization, rate limits and auditing of a node's clients. Any thread. */
#ifndef SOUK_SERVER_ACCESS_ACCESS_H
#define SOUK_SERVER_ACCESS_ACCESS_H

#include "proto/rpc/rpc_guard.h"
#include "shard/base/setting.h"

struct access;

struct credential;
struct key_cache;

/* All of these outlive the access. */
struct access_options {
    const struct settings *settings;
    struct key_cache *keys;
    /* Whether the cache has all changes from before this node started. Any thread. */
    bool (*keys_current)(void *user);
    void *user;
    bool restored; /* the store may lack keys that its original had */
    /* Whether a restored cluster still lacks its journal. Any thread; may be NULL. */
    bool (*awaits_replay)(void *user);
};

/* Checks the settings and the files that they name. */
MUST_USE enum status access_open(const struct access_options *options,
                                 struct access **out_access, struct problem *problem);
/* After the server that it guards has stopped. NULL is fine. */
void access_close(struct access *access);
const struct rpc_guard *access_guard(const struct access *access);
/* Whether an HTTP request with this Authorization header may have a large body. The answer is needed
 * before the call is admitted, so that strangers cannot fill the memory. */
bool access_trusts(struct access *access, struct slice authorization,
                   bool has_certificate);
/* Whether the call has a publishable key, for what public_table.h cannot tell from a request. `call`
 * may be NULL. */
bool access_is_public(const struct rpc_call *call);
/* False if the call has a publishable key, and its address has used its quota (evidence_quota.h). */
bool access_counts_as_evidence(const struct rpc_call *call, uint64_t actor,
                               struct slice session_id, int64_t now_us);
/* The attributes that the publishable key of such a call may read. Valid while its handler runs. */
char *const *access_public_attributes(const struct rpc_call *call, size_t *out_count);
/* Who makes a call of an audited RPC. Any other caller may count as one without a role. */
const struct credential *access_credential(const struct rpc_call *call);

#endif
