/* SPDX-License-Identifier: Apache-2.0 */
#include <openssl/hmac.h>

#include "server/service/keyring.h"
#include "server/service/mac.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"

struct ring {
    struct arena arena;
    struct token_keys keys;
    struct keyring *keyring;
};

static void ring_open(struct ring *ring, struct secret first)
{
    *ring = (struct ring){.keyring = keyring_new(&first)};
    arena_init(&ring->arena, NULL, 0, 0);
}

static void ring_close(struct ring *ring)
{
    keyring_free(ring->keyring);
    arena_close(&ring->arena);
}

static struct slice ring_change(struct ring *ring, uint8_t number, bool activate)
{
    struct command_peek peek;
    struct slice command;
    EXPECT_OK(token_keys_command(&(struct secret){{7, number}}, activate, &ring->arena,
                                 &command));
    EXPECT_OK(command_peek(command, &peek));
    EXPECT_EQ(peek.kind, TOKEN_KEYS_COMMAND_KIND);
    EXPECT_OK(token_keys_apply(&ring->keys, peek.payload, &ring->arena));
    keyring_update(ring->keyring, &ring->keys);
    return command;
}

static struct slice ring_sign(struct ring *ring)
{
    return keyring_sign(ring->keyring, TOKEN_PAGE, slice_from_string("body"),
                        &ring->arena);
}

static enum token_verdict ring_check(const struct ring *ring, struct slice token)
{
    struct slice body = slice_from_string("body");
    enum token_verdict verdict = keyring_check(ring->keyring, TOKEN_PAGE, token, &body);
    EXPECT_SLICE(body, slice_from_string("body"));
    return verdict;
}

TEST(mac, is_the_hmac_of_openssl)
{
    uint8_t text[200], ours[MAC_BYTES], theirs[MAC_BYTES];
    struct mac_key key;
    for (size_t i = 0; i < sizeof text; i++) {
        text[i] = (uint8_t)(i * 37 + 1);
    }
    for (size_t size = 1; size < sizeof text; size++) {
        size_t key_size = 1 + size % 64;
        mac_key_init(&key, slice_of(text + 3, key_size));
        mac_compute(&key, text[0], slice_of(text + 1, size - 1), ours);
        EXPECT(HMAC(EVP_sha256(), text + 3, (int)key_size, text, size, theirs, NULL));
        EXPECT(memcmp(ours, theirs, MAC_BYTES) == 0);
    }
}

TEST(keyring, a_new_store_accepts_only_its_own_signature)
{
    struct ring ring, other;
    struct slice body;
    ring_open(&ring, (struct secret){{1}});
    ring_open(&other, (struct secret){{2}});
    struct slice token = ring_sign(&ring);
    EXPECT_EQ(ring_check(&ring, token), TOKEN_CURRENT);
    EXPECT_EQ(ring_check(&other, token), TOKEN_FORGED);
    EXPECT_EQ(ring_check(&ring, slice_from_string("body")), TOKEN_FORGED);
    EXPECT_EQ(keyring_check(ring.keyring, TOKEN_QUOTE, token, &body), TOKEN_FORGED);
    uint8_t *bytes = arena_copy(&ring.arena, token.data, token.size);
    for (size_t bit = 0; bit < 8 * token.size; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        EXPECT(ring_check(&ring, slice_of(bytes, token.size)) >= TOKEN_UNKNOWN_KEY);
        bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    ring_close(&ring);
    ring_close(&other);
}

TEST(keyring, an_upgraded_store_retires_its_unsigned_tokens_with_the_first_secret)
{
    struct ring ring, zeros;
    ring_open(&ring, (struct secret){{0}});
    EXPECT_SLICE(ring_sign(&ring), slice_from_string("body"));
    EXPECT_EQ(ring_check(&ring, slice_from_string("body")), TOKEN_CURRENT);
    ring_change(&ring, 1, true);
    EXPECT_EQ(ring_check(&ring, slice_from_string("body")), TOKEN_RETIRED);
    EXPECT_EQ(ring_check(&ring, ring_sign(&ring)), TOKEN_CURRENT);
    ring_open(&zeros, (struct secret){{1}});
    EXPECT_EQ(ring_check(&ring, ring_sign(&zeros)), TOKEN_UNKNOWN_KEY);
    ring_close(&ring);
    ring_close(&zeros);
}

TEST(keyring, a_node_accepts_a_key_before_it_signs_with_it)
{
    struct ring ahead, behind;
    ring_open(&ahead, (struct secret){{1}});
    ring_open(&behind, (struct secret){{1}});
    ring_change(&ahead, 1, false);
    EXPECT_SLICE(ring_sign(&ahead), ring_sign(&behind));
    ring_change(&ahead, 1, true);
    EXPECT_EQ(ring_check(&behind, ring_sign(&ahead)), TOKEN_UNKNOWN_KEY);
    ring_change(&behind, 1, false);
    EXPECT_EQ(ring_check(&behind, ring_sign(&ahead)), TOKEN_CURRENT);
    EXPECT_EQ(ring_check(&ahead, ring_sign(&behind)), TOKEN_RETIRED);
    ring_close(&ahead);
    ring_close(&behind);
}

TEST(keyring, a_token_lasts_until_its_secret_has_been_replaced_64_times)
{
    struct slice tokens[201];
    struct ring ring;
    ring_open(&ring, (struct secret){{1}});
    tokens[0] = ring_sign(&ring);
    for (uint8_t id = 1; id <= 200; id++) {
        struct buffer row = {0};
        ring_change(&ring, id, false);
        ring_change(&ring, id, true);
        ring_change(&ring, id, true);
        EXPECT_EQ(ring.keys.signing_id, id);
        tokens[id] = ring_sign(&ring);
        token_keys_encode(&ring.keys, &row);
        EXPECT_OK(token_keys_decode(buffer_slice(&row), &ring.keys));
        buffer_close(&row);
        keyring_free(ring.keyring);
        ring.keyring = keyring_new(&(struct secret){{1}});
        keyring_update(ring.keyring, &ring.keys);
        for (unsigned old = 0; old < id; old++) {
            EXPECT_EQ(ring_check(&ring, tokens[old]),
                      id - old < 64 ? TOKEN_RETIRED : TOKEN_UNKNOWN_KEY);
        }
    }
    ring_close(&ring);
}

TEST(keyring, abandoned_rotations_leave_a_key_that_signs)
{
    struct ring ring;
    ring_open(&ring, (struct secret){{1}});
    for (uint8_t id = 1; id <= 200; id++) {
        ring_change(&ring, id, false);
        EXPECT_EQ(ring_check(&ring, ring_sign(&ring)), TOKEN_CURRENT);
    }
    ring_close(&ring);
}

TEST(keyring, its_command_row_and_token_keep_their_bytes)
{
    struct buffer row = {0};
    struct ring ring;
    ring_open(&ring, (struct secret){{1}});
    golden_expect("golden/replica/token_key_command.bin", ring_change(&ring, 1, true));
    ring_change(&ring, 2, false);
    token_keys_encode(&ring.keys, &row);
    golden_expect("golden/replica/token_keys_row.bin", buffer_slice(&row));
    golden_expect("golden/replica/signed_token.bin", ring_sign(&ring));
    buffer_close(&row);
    ring_close(&ring);
}
