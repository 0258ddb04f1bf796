/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/callers.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"

enum {
    NS_PER_US = 1000,
    NS_PER_S = 1000000000,
};

int64_t token_bucket_take(struct token_bucket *bucket, int64_t now_us, int64_t per_s,
                          int64_t burst)
{
    int64_t now_ns = now_us * NS_PER_US;
    int64_t token_ns = NS_PER_S / per_s;
    int64_t full_ns = (bucket->full_ns > now_ns ? bucket->full_ns : now_ns) + token_ns;
    int64_t wait_ns = full_ns - now_ns - burst * token_ns;
    if (wait_ns > 0) {
        return (wait_ns + NS_PER_US - 1) / NS_PER_US;
    }
    bucket->full_ns = full_ns;
    return 0;
}

void callers_init(struct callers *callers, uint64_t seed)
{
    *callers = (struct callers){.seed = seed};
    map_init(&callers->by_key);
    list_init(&callers->idle);
}

static void callers_trim(struct callers *callers, size_t count)
{
    while (callers->by_key.count > count && !list_empty(&callers->idle)) {
        struct caller *caller = LIST_ENTRY(list_pop(&callers->idle), struct caller, idle);
        map_remove(&callers->by_key, &caller->node);
        credential_close(&caller->credential);
        buffer_close(&caller->key);
        free(caller);
    }
}

void callers_close(struct callers *callers)
{
    callers_trim(callers, 0);
    ASSERT(callers->by_key.count == 0);
    map_close(&callers->by_key);
    free(callers->addresses);
}

static bool caller_has_key(const struct map_node *node, const void *key)
{
    return slice_equal(buffer_slice(&CONTAINER_OF(node, const struct caller, node)->key),
                       *(const struct slice *)key);
}

struct caller *callers_acquire(struct callers *callers, struct slice key, bool certified)
{
    uint64_t hash = hash64(key, 0);
    struct map_node *node = map_find(&callers->by_key, hash, caller_has_key, &key);
    struct caller *caller;
    if (node != NULL) {
        caller = CONTAINER_OF(node, struct caller, node);
        list_remove(&caller->idle);
    } else {
        callers_trim(callers, CALLERS_MAX - 1);
        caller = memory_zalloc(sizeof *caller);
        list_init(&caller->idle);
        buffer_append_slice(&caller->key, key);
        caller->credential.expires_s = INT64_MAX;
        if (certified) {
            credential_init(&caller->credential, key);
        }
        map_insert(&callers->by_key, &caller->node, hash);
    }
    caller->calls++;
    return caller;
}

struct caller *callers_acquire_key(struct callers *callers, const api_key *key)
{
    struct caller *caller =
        callers_acquire(callers, slice_from_string(key->key_id), false);
    if (caller->credential.key_id[0] == '\0') {
        credential_init_key(&caller->credential, key);
    }
    return caller;
}

int64_t callers_take_public(struct callers *callers, struct caller *caller,
                            const api_key *key, uint64_t network, int64_t now_us)
{
    if (callers->addresses == NULL) {
        callers->addresses =
            memory_zalloc(CALLERS_ADDRESS_BUCKETS * sizeof *callers->addresses);
    }
    uint64_t hash = hash64(slice_of(&network, sizeof network),
                           hash64(buffer_slice(&caller->key), callers->seed));
    int64_t per_s = key->address_requests_per_s;
    int64_t wait_us =
        token_bucket_take(&callers->addresses[hash % CALLERS_ADDRESS_BUCKETS], now_us,
                          per_s, per_s * CALLERS_ADDRESS_BURST_S);
    return wait_us != 0 ? wait_us
                        : token_bucket_take(&caller->requests, now_us,
                                            key->requests_per_s, key->requests_per_s);
}

void callers_release(struct callers *callers, struct caller *caller)
{
    if (--caller->calls == 0) {
        list_append(&callers->idle, &caller->idle);
    }
}
