/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/keyring.h"

#include <openssl/crypto.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "server/coordinator/page_token.h"
#include "server/service/mac.h"
#include "shard/base/memory.h"

enum {
    KEYRING_ID_BYTES = 2,
    KEYRING_MAC_BYTES = 16,
    KEYRING_PROOF_BYTES = KEYRING_ID_BYTES + KEYRING_MAC_BYTES,
    /* Readers take no lock, so a slot is reused only long after its key was dropped. */
    KEYRING_SLOTS = 2 * TOKEN_KEYS_KEPT,
};

struct keyring {
    bool has_first;
    _Atomic uint64_t newest_id;
    _Atomic uint64_t signing_id;
    struct mac_key slots[KEYRING_SLOTS];
};

struct keyring *keyring_new(const struct secret *first)
{
    struct keyring *keyring = memory_zalloc(sizeof *keyring);
    keyring->has_first = secret_is_set(first);
    mac_key_init(&keyring->slots[0], slice_of(first->bytes, SECRET_BYTES));
    return keyring;
}

void keyring_free(struct keyring *keyring)
{
    free(keyring);
}

void keyring_update(struct keyring *keyring, const struct token_keys *keys)
{
    uint64_t next = atomic_load(&keyring->newest_id) + 1;
    uint64_t oldest = token_keys_oldest(keys->newest_id);
    for (uint64_t id = next > oldest ? next : oldest; id <= keys->newest_id; id++) {
        mac_key_init(&keyring->slots[id % KEYRING_SLOTS],
                     slice_of(keys->secrets[id % TOKEN_KEYS_KEPT].bytes, SECRET_BYTES));
    }
    if (keys->newest_id >= next) {
        atomic_store(&keyring->newest_id, keys->newest_id);
    }
    if (keys->signing_id > atomic_load(&keyring->signing_id)) {
        atomic_store(&keyring->signing_id, keys->signing_id);
    }
}

static bool keyring_has(const struct keyring *keyring, uint64_t id)
{
    return id > 0 || keyring->has_first;
}

bool keyring_signs(const struct keyring *keyring)
{
    return keyring_has(keyring, atomic_load(&keyring->signing_id));
}

struct slice keyring_sign(const struct keyring *keyring, enum token_kind kind,
                          struct slice body, struct arena *arena)
{
    uint64_t id = atomic_load(&keyring->signing_id);
    uint8_t proof[KEYRING_ID_BYTES + MAC_BYTES] = {(uint8_t)(id >> 8), (uint8_t)id};
    size_t size = body.size + (keyring_has(keyring, id) ? KEYRING_SIGNATURE_BYTES : 0);
    uint8_t *token = body.size > 0 ? arena_alloc(arena, size + 1) : NULL;
    if (token == NULL) {
        return slice_of(NULL, 0);
    }
    memcpy(token, body.data, body.size);
    token[size] = '\0';
    if (size > body.size) {
        mac_compute(&keyring->slots[id % KEYRING_SLOTS], (uint8_t)kind, body,
                    proof + KEYRING_ID_BYTES);
        token[body.size] = '.';
        page_token_write(proof, KEYRING_PROOF_BYTES, (char *)token + body.size + 1);
    }
    return slice_of(token, size);
}

static bool keyring_split(struct slice token, struct slice *out_body, uint8_t *out_proof)
{
    if (token.size <= KEYRING_SIGNATURE_BYTES) {
        return false;
    }
    *out_body = slice_of(token.data, token.size - KEYRING_SIGNATURE_BYTES);
    const char *signature = (const char *)token.data + out_body->size;
    return signature[0] == '.' &&
           page_token_scan(signature + 1, KEYRING_SIGNATURE_BYTES - 1, out_proof) ==
               KEYRING_PROOF_BYTES;
}

enum token_verdict keyring_check(const struct keyring *keyring, enum token_kind kind,
                                 struct slice token, struct slice *out_body)
{
    uint8_t proof[KEYRING_SIGNATURE_BYTES], mac[MAC_BYTES];
    uint64_t signing = atomic_load(&keyring->signing_id);
    uint64_t newest = atomic_load(&keyring->newest_id);
    uint64_t id = 0;
    struct slice body;
    if (keyring_split(token, &body, proof)) {
        uint16_t age = (uint16_t)(newest - (unsigned)(proof[0] << 8 | proof[1]));
        id = newest - age;
        if (age > newest - token_keys_oldest(newest) || !keyring_has(keyring, id)) {
            return TOKEN_UNKNOWN_KEY;
        }
        mac_compute(&keyring->slots[id % KEYRING_SLOTS], (uint8_t)kind, body, mac);
        if (CRYPTO_memcmp(mac, proof + KEYRING_ID_BYTES, KEYRING_MAC_BYTES) != 0) {
            return TOKEN_FORGED;
        }
    } else if (keyring->has_first || token_keys_oldest(newest) > 0) {
        return TOKEN_FORGED;
    } else {
        body = token;
    }
    *out_body = body;
    return id >= signing ? TOKEN_CURRENT : TOKEN_RETIRED;
}
