/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The text of API keys and of signed visitor ids, in lower-case hexadecimal. Pure.
 *
 *     souk_sk_ or souk_pk_ | key id, 64 bits | _ | 256 random bits
 *     pv_ | 128 random bits | _ | 128 bits of HMAC-SHA-256 of the text so far
 */
#ifndef SOUK_SERVER_ACCESS_KEY_TEXT_H
#define SOUK_SERVER_ACCESS_KEY_TEXT_H

#include "shard/base/secret.h"
#include "shard/base/slice.h"

enum {
    KEY_ID_BYTES = 16,
    KEY_TEXT_BYTES = 89,
    KEY_HASH_BYTES = 32,
    KEY_VISITOR_BYTES = 68,
};

struct key_random {
    uint8_t id[KEY_ID_BYTES / 2];
    struct secret secret;
};

void key_text_make(const struct key_random *random, bool publishable,
                   char out_text[KEY_TEXT_BYTES + 1]);
/* Empty unless the text has the length of a key. */
struct slice key_text_id(struct slice text);
/* A key is random, so a fast hash without a salt is enough. */
void key_text_hash(struct slice text, uint8_t out_hash[KEY_HASH_BYTES]);
/* The key in an Authorization header. Empty for other credentials, such as those of a proxy. */
struct slice key_text_in_header(struct slice header);

/* Uses half of `random`. */
void key_visitor_make(struct slice signing_secret, const struct secret *random,
                      char out_id[KEY_VISITOR_BYTES + 1]);
bool key_visitor_valid(struct slice signing_secret, struct slice id);

#endif
