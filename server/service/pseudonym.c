/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/pseudonym.h"

#include <string.h>

#include "shard/base/encode.h"

void pseudonym_key_init(struct mac_key *key, const struct secret *secret,
                        const uint8_t id[PSEUDONYM_ID_BYTES], uint64_t hash_seed)
{
    struct secret own = *secret;
    if (!secret_is_set(&own)) {
        struct slice label = slice_from_string("souk pseudonym v1");
        uint8_t material[PSEUDONYM_ID_BYTES + sizeof hash_seed];
        struct mac_key stretch;
        memcpy(material, id, PSEUDONYM_ID_BYTES);
        store_be64(material + PSEUDONYM_ID_BYTES, hash_seed);
        mac_key_init(&stretch, slice_of(material, sizeof material));
        mac_compute(&stretch, label.data[0], slice_of(label.data + 1, label.size - 1),
                    own.bytes);
    }
    mac_key_init(key, slice_of(own.bytes, SECRET_BYTES));
}

void pseudonym_seal(const struct mac_key *key, uint64_t hash, uint8_t *bytes, size_t size)
{
    uint8_t block[sizeof hash + 1], stream[MAC_BYTES];
    store_be64(block, hash);
    for (size_t i = 0; i < size; i++) {
        if (i % MAC_BYTES == 0) {
            block[sizeof hash] = (uint8_t)(i / MAC_BYTES);
            mac_compute(key, 's', slice_of(block, sizeof block), stream);
        }
        bytes[i] ^= stream[i % MAC_BYTES];
    }
}
