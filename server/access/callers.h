/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recent callers, so that a certificate is parsed once and limits span a caller's connections.
 * Beyond CALLERS_MAX, the least recently seen caller without an open call is forgotten.
 * Not thread-safe; time is an argument.
 */
#ifndef SOUK_SERVER_ACCESS_CALLERS_H
#define SOUK_SERVER_ACCESS_CALLERS_H

#include "server/access/credential.h"
#include "shard/base/list.h"
#include "shard/base/map.h"

enum {
    CALLERS_MAX = 4096,
    CALLERS_ADDRESS_BUCKETS = 1 << 15,
    CALLERS_ADDRESS_BURST_S = 5,
};

/* A token bucket, stored as the time at which it is full again. Zero is a full one. */
struct token_bucket {
    int64_t full_ns;
};

/* Takes a token and returns 0, or returns the microseconds until there is one. */
int64_t token_bucket_take(struct token_bucket *bucket, int64_t now_us, int64_t per_s,
                          int64_t burst);

struct caller {
    struct map_node node;
    struct list idle; /* while `calls` is 0 */
    size_t calls;
    struct buffer key;
    struct credential credential; /* constant; ROLE_NONE for a caller known by address */
    uint64_t revocation_version;  /* for which `revoked` holds */
    bool revoked;
    bool warned; /* about its missing role */
    struct token_bucket requests;
    struct token_bucket denials;
    uint64_t denials_omitted; /* from the audit log, since its last record */
};

struct callers {
    struct map by_key;
    struct list idle; /* oldest first */
    /* By a seeded hash of key and address, so that no number of addresses can evict one. Those that
     * collide share a limit. NULL until a publishable key is used. */
    struct token_bucket *addresses;
    uint64_t seed;
};

void callers_init(struct callers *callers, uint64_t seed);
/* After every caller was released. */
void callers_close(struct callers *callers);
/* The key is a certificate if `certified`, else an address. */
struct caller *callers_acquire(struct callers *callers, struct slice key, bool certified);
struct caller *callers_acquire_key(struct callers *callers, const api_key *key);
/* As token_bucket_take, for both limits of a publishable key. An address that is over its own takes
 * nothing from the key's. */
int64_t callers_take_public(struct callers *callers, struct caller *caller,
                            const api_key *key, uint64_t network, int64_t now_us);
void callers_release(struct callers *callers, struct caller *caller);

#endif
