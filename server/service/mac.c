/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/mac.h"

#define OPENSSL_SUPPRESS_DEPRECATED /* only SHA256_CTX can be copied without allocating */
#include <openssl/sha.h>
#include <string.h>

#include "shard/base/assert.h"

enum {
    MAC_INNER_PAD = 0x36,
    MAC_OUTER_PAD = 0x5c,
};

_Static_assert(sizeof(SHA256_CTX) <= MAC_STATE_WORDS * sizeof(uint64_t), "a state fits");

static void mac_absorb(uint64_t *out_state, struct slice secret, uint8_t pad)
{
    uint8_t block[SHA256_CBLOCK];
    SHA256_CTX state;
    for (size_t i = 0; i < sizeof block; i++) {
        block[i] = (uint8_t)((i < secret.size ? secret.data[i] : 0) ^ pad);
    }
    SHA256_Init(&state);
    SHA256_Update(&state, block, sizeof block);
    memcpy(out_state, &state, sizeof state);
}

void mac_key_init(struct mac_key *key, struct slice secret)
{
    ASSERT(secret.size <= SHA256_CBLOCK);
    mac_absorb(key->inner, secret, MAC_INNER_PAD);
    mac_absorb(key->outer, secret, MAC_OUTER_PAD);
}

void mac_compute(const struct mac_key *key, uint8_t domain, struct slice text,
                 uint8_t out_mac[MAC_BYTES])
{
    SHA256_CTX state;
    memcpy(&state, key->inner, sizeof state);
    SHA256_Update(&state, &domain, 1);
    SHA256_Update(&state, text.data, text.size);
    SHA256_Final(out_mac, &state);
    memcpy(&state, key->outer, sizeof state);
    SHA256_Update(&state, out_mac, MAC_BYTES);
    SHA256_Final(out_mac, &state);
}
