/* SPDX-License-Identifier: Apache-2.0 */
/* The key of customers' pseudonyms, which also encrypts their ids. A restore uses it without a service. */
#ifndef SOUK_SERVER_SERVICE_PSEUDONYM_H
#define SOUK_SERVER_SERVICE_PSEUDONYM_H

#include "server/service/mac.h"

enum {
    PSEUDONYM_ID_BYTES = 16,
};

/* A store without a secret stretches its id and hash seed to one. */
void pseudonym_key_init(struct mac_key *key, const struct secret *secret,
                        const uint8_t id[PSEUDONYM_ID_BYTES], uint64_t hash_seed);
/* Encrypts or decrypts in place. */
void pseudonym_seal(const struct mac_key *key, uint64_t hash, uint8_t *bytes,
                    size_t size);

#endif
