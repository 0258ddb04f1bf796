/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HMAC-SHA-256 (RFC 2104) with the key's two blocks hashed in advance. OpenSSL's own HMAC
 * allocates and looks up its provider on each use, and every response is signed. Any thread.
 */
#ifndef SOUK_SERVER_SERVICE_MAC_H
#define SOUK_SERVER_SERVICE_MAC_H

#include <stdint.h>

#include "shard/base/secret.h"
#include "shard/base/slice.h"

enum {
    MAC_BYTES = 32,
    MAC_STATE_WORDS = 14, /* room for a SHA256_CTX */
};

struct mac_key {
    uint64_t inner[MAC_STATE_WORDS];
    uint64_t outer[MAC_STATE_WORDS];
};

void mac_key_init(struct mac_key *key, struct slice secret); /* at most 64 bytes */
/* Of the byte `domain` followed by `text`. */
void mac_compute(const struct mac_key *key, uint8_t domain, struct slice text,
                 uint8_t out_mac[MAC_BYTES]);

#endif
