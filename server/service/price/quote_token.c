/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/quote_token.h"

#include <openssl/crypto.h>
#include <string.h>

#include "server/coordinator/page_token.h"
#include "server/service/token.h"
#include "shard/base/arena.h"
#include "shard/base/encode.h"
#include "shard/base/feature_level.h"

enum {
    TOKEN_TIME_BYTES = 8,
    TOKEN_MAC_BYTES = 16,
};

/* The signed bytes begin with the high byte of a time, which is 0. Those of a pseudonym begin
 * with a letter, so neither can stand in for the other. */
static void quote_check(const struct service *service, struct slice bytes,
                        uint8_t out_mac[MAC_BYTES])
{
    mac_compute(&service->pseudonym_key, bytes.data[0],
                slice_of(bytes.data + 1, bytes.size - 1), out_mac);
}

char *quote_token_make(const struct service *service, struct slice prices,
                       int64_t expire_ms, struct arena *arena)
{
    struct buffer bytes = {0};
    uint8_t mac[MAC_BYTES];
    encode_be64(&bytes, (uint64_t)expire_ms);
    buffer_append_slice(&bytes, prices);
    quote_check(service, buffer_slice(&bytes), mac);
    buffer_append(&bytes, mac, TOKEN_MAC_BYTES);
    char *text = page_token_print(bytes.data, bytes.size, arena);
    buffer_close(&bytes);
    return token_sign_text(service, TOKEN_QUOTE, text, arena);
}

enum status quote_token_read(const struct service *service, const char *text,
                             struct arena *arena, struct slice *out_prices,
                             int64_t *out_expire_ms, struct problem *problem)
{
    struct slice body = slice_from_string(text);
    uint8_t mac[MAC_BYTES];
    bool retired = false;
    if (body.size == 0) {
        return STATUS_OK;
    }
    TRY(service_require_level(service, FEATURE_LEVEL_2, "quote_token", problem));
    enum status status = token_open(service, TOKEN_QUOTE, &body, &retired, problem);
    /* It may be from before a restore, and its hold may exist. The shard knows. */
    bool unverified =
        status == STATUS_BAD_TOKEN && service_cluster_level(service) >= FEATURE_LEVEL_3;
    TRY(unverified ? STATUS_OK : status);
    body = unverified ? slice_of(text, strcspn(text, ".")) : body;
    uint8_t *bytes = arena_alloc(arena, body.size);
    if (bytes == NULL) {
        return problem_set(problem, STATUS_TOO_LARGE, "quote_token", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    size_t size = page_token_scan((const char *)body.data, body.size, bytes);
    if (size > TOKEN_TIME_BYTES + TOKEN_MAC_BYTES && bytes[0] == 0) {
        size -= TOKEN_MAC_BYTES;
        quote_check(service, slice_of(bytes, size), mac);
        if (CRYPTO_memcmp(mac, bytes + size, TOKEN_MAC_BYTES) == 0) {
            *out_expire_ms = unverified ? INVENTORY_QUOTE_UNVERIFIED
                             : retired  ? 0
                                        : (int64_t)load_be64(bytes);
            *out_prices = slice_of(bytes + TOKEN_TIME_BYTES, size - TOKEN_TIME_BYTES);
            return STATUS_OK;
        }
    }
    return problem_set(problem, STATUS_BAD_TOKEN, "quote_token",
                       "quote_token: not issued by this cluster, or altered; pass the "
                       "token of QuotePrices unchanged");
}
