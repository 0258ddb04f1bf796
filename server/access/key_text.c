/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/key_text.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <strings.h>

#include "shard/base/assert.h"
#include "shard/base/role.h"

#define KEY_SCHEME         "Bearer "
#define KEY_VISITOR_PREFIX "pv_"

enum {
    KEY_PREFIX_BYTES = sizeof ROLE_SECRET_KEY_PREFIX - 1,
    KEY_VISITOR_PART_BYTES = 16,
    KEY_VISITOR_SIGNED_BYTES = KEY_VISITOR_BYTES - 2 * KEY_VISITOR_PART_BYTES,
};

/* Returns the place of the NUL that it writes. */
static char *hex_write(char *out, const uint8_t *bytes, size_t size)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < size; i++) {
        *out++ = digits[bytes[i] >> 4];
        *out++ = digits[bytes[i] & 15];
    }
    *out = '\0';
    return out;
}

void key_text_make(const struct key_random *random, bool publishable,
                   char out_text[KEY_TEXT_BYTES + 1])
{
    char *end = stpcpy(out_text, publishable ? ROLE_PUBLISHABLE_KEY_PREFIX
                                             : ROLE_SECRET_KEY_PREFIX);
    end = hex_write(end, random->id, sizeof random->id);
    *end++ = '_';
    hex_write(end, random->secret.bytes, SECRET_BYTES);
}

struct slice key_text_id(struct slice text)
{
    return text.size == KEY_TEXT_BYTES
               ? slice_of(text.data + KEY_PREFIX_BYTES, KEY_ID_BYTES)
               : slice_of(NULL, 0);
}

void key_text_hash(struct slice text, uint8_t out_hash[KEY_HASH_BYTES])
{
    ASSERT(SHA256(text.data, text.size, out_hash) != NULL);
}

struct slice key_text_in_header(struct slice header)
{
    size_t start = strlen(KEY_SCHEME), prefix = strlen(ROLE_KEY_PREFIX);
    if (header.size < start ||
        strncasecmp((const char *)header.data, KEY_SCHEME, start) != 0) {
        return slice_of(NULL, 0);
    }
    while (start < header.size && header.data[start] == ' ') {
        start++;
    }
    struct slice text = slice_of(header.data + start, header.size - start);
    return text.size >= prefix && memcmp(text.data, ROLE_KEY_PREFIX, prefix) == 0
               ? text
               : slice_of(NULL, 0);
}

/* Completes an id whose signed part is there. */
static void visitor_sign(struct slice signing_secret, char id[KEY_VISITOR_BYTES + 1])
{
    uint8_t mac[KEY_HASH_BYTES];
    ASSERT(signing_secret.size == SECRET_BYTES);
    ASSERT(HMAC(EVP_sha256(), signing_secret.data, SECRET_BYTES, (const uint8_t *)id,
                KEY_VISITOR_SIGNED_BYTES, mac, NULL) != NULL);
    hex_write(id + KEY_VISITOR_SIGNED_BYTES, mac, KEY_VISITOR_PART_BYTES);
}

void key_visitor_make(struct slice signing_secret, const struct secret *random,
                      char out_id[KEY_VISITOR_BYTES + 1])
{
    *hex_write(stpcpy(out_id, KEY_VISITOR_PREFIX), random->bytes,
               KEY_VISITOR_PART_BYTES) = '_';
    visitor_sign(signing_secret, out_id);
}

bool key_visitor_valid(struct slice signing_secret, struct slice id)
{
    char wanted[KEY_VISITOR_BYTES + 1];
    if (id.size != KEY_VISITOR_BYTES) {
        return false;
    }
    memcpy(wanted, id.data, KEY_VISITOR_SIGNED_BYTES);
    visitor_sign(signing_secret, wanted);
    return CRYPTO_memcmp(wanted, id.data, KEY_VISITOR_BYTES) == 0;
}
