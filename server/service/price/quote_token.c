/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/quote_token.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "server/coordinator/page_token.h"
#include "shard/base/arena.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/base/feature_level.h"

enum {
    TOKEN_TIME_BYTES = 8,
    TOKEN_MAC_BYTES = 16,
};

/* The signed bytes begin with the high byte of a time, which is 0. Those of a pseudonym begin
 * with a letter, so neither can stand in for the other. */
static void token_sign(const struct service *service, struct slice bytes,
                       uint8_t out_mac[EVP_MAX_MD_SIZE])
{
    const uint8_t *mac = HMAC(EVP_sha256(), service->secret, SERVICE_SECRET_BYTES,
                              bytes.data, bytes.size, out_mac, NULL);
    ASSERT(mac != NULL);
}

char *quote_token_make(const struct service *service, struct slice prices,
                       int64_t expire_ms, struct arena *arena)
{
    struct buffer bytes = {0};
    uint8_t mac[EVP_MAX_MD_SIZE];
    encode_be64(&bytes, (uint64_t)expire_ms);
    buffer_append_slice(&bytes, prices);
    token_sign(service, buffer_slice(&bytes), mac);
    buffer_append(&bytes, mac, TOKEN_MAC_BYTES);
    char *text = page_token_print(bytes.data, bytes.size, arena);
    buffer_close(&bytes);
    return text;
}

enum status quote_token_read(const struct service *service, const char *text,
                             struct arena *arena, struct inventory_hold_create *hold,
                             struct problem *problem)
{
    size_t length = strlen(text);
    uint8_t mac[EVP_MAX_MD_SIZE];
    if (length == 0) {
        return STATUS_OK;
    }
    TRY(service_require_level(service, FEATURE_LEVEL_2, "quote_token", problem));
    uint8_t *bytes = arena_alloc(arena, length);
    if (bytes == NULL) {
        return problem_set(problem, STATUS_TOO_LARGE, "quote_token", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    size_t size = page_token_scan(text, length, bytes);
    if (size > TOKEN_TIME_BYTES + TOKEN_MAC_BYTES && bytes[0] == 0) {
        size -= TOKEN_MAC_BYTES;
        token_sign(service, slice_of(bytes, size), mac);
        if (CRYPTO_memcmp(mac, bytes + size, TOKEN_MAC_BYTES) == 0) {
            hold->quote_expire_ms = (int64_t)load_be64(bytes);
            hold->prices = slice_of(bytes + TOKEN_TIME_BYTES, size - TOKEN_TIME_BYTES);
            return STATUS_OK;
        }
    }
    return problem_set(problem, STATUS_BAD_TOKEN, "quote_token",
                       "quote_token: not issued by this cluster, or altered; pass the "
                       "token of QuotePrices unchanged");
}
