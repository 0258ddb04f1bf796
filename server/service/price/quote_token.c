/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/quote_token.h"

#include <openssl/crypto.h>
#include <string.h>

#include "server/coordinator/page_token.h"
#include "server/service/convert/check.h"
#include "server/service/token.h"
#include "shard/base/arena.h"
#include "shard/base/encode.h"
#include "shard/base/feature_level.h"

enum {
    TOKEN_TIME_BYTES = 8,
    TOKEN_MAC_BYTES = 16,
    TOKEN_PLACES = 0xff, /* none is a version of the prices */
    TOKEN_ACCOUNTS = 0xfe,
    TOKEN_CONTEXT = 0xfd,
    TOKEN_ORDER = 0xfc,
};

/* The signed bytes begin with the high byte of a time, which is 0. Those of a pseudonym begin
 * with a letter, so neither can stand in for the other. */
static void quote_check(const struct service *service, struct slice bytes,
                        uint8_t out_mac[MAC_BYTES])
{
    mac_compute(&service->pseudonym_key, bytes.data[0],
                slice_of(bytes.data + 1, bytes.size - 1), out_mac);
}

static bool ids_have(struct slice ids, struct slice id)
{
    struct reader in;
    for (reader_init(&in, ids); reader_left(&in) > 0 && !in.failed;) {
        if (slice_equal(read_bytes(&in), id)) {
            return true;
        }
    }
    return false;
}

enum status quote_places_apply(const struct quote_places *places, struct slice sku_id,
                               struct slice *location_id, struct problem *problem)
{
    if (!ids_have(places->sku_ids, sku_id) ||
        ids_have(places->location_ids, *location_id)) {
        return STATUS_OK;
    }
    struct reader in;
    reader_init(&in, places->location_ids);
    const struct slice first = read_bytes(&in);
    if (location_id->size == 0 && reader_left(&in) == 0) {
        *location_id = first;
        return STATUS_OK;
    }
    return problem_set(problem, STATUS_INVALID, "lines",
                       "lines: the markdown of '%.*s' is for the lots at the quoted "
                       "locations; name one of them, or quote again",
                       (int)sku_id.size, sku_id.data);
}

static bool token_has_order(const struct quote_token *token)
{
    return (token->order_id.anchor | token->order_id.unique) != 0;
}

enum status quote_token_check_order(const struct quote_token *token,
                                    struct inventory_hold_id hold_id,
                                    struct problem *problem)
{
    REJECT_IF(token_has_order(token) && (token->order_id.anchor != hold_id.anchor ||
                                         token->order_id.unique != hold_id.unique),
              "quote_token",
              "its prices are only for the order that it was quoted for; quote again");
    return STATUS_OK;
}

void quote_token_encode(const struct quote_token *token, struct buffer *out)
{
    encode_be64(out, (uint64_t)token->expire_ms);
    if (token->places.sku_ids.size > 0) {
        encode_u8(out, TOKEN_PLACES);
        encode_bytes(out, token->places.sku_ids);
        encode_bytes(out, token->places.location_ids);
    }
    if (token->accounts.size > 0) {
        encode_u8(out, TOKEN_ACCOUNTS);
        encode_bytes(out, token->accounts);
    }
    if (token->context.size > 0) {
        encode_u8(out, TOKEN_CONTEXT);
        encode_bytes(out, token->context);
    }
    if (token_has_order(token)) {
        encode_u8(out, TOKEN_ORDER);
        encode_be64(out, token->order_id.anchor);
        encode_be64(out, token->order_id.unique);
    }
    buffer_append_slice(out, token->prices);
}

static bool read_tag(struct reader *in, uint8_t tag)
{
    struct reader ahead = *in;
    bool found = read_u8(&ahead) == tag;
    *in = found ? ahead : *in;
    return found;
}

struct quote_token quote_token_decode(struct slice bytes)
{
    struct reader in;
    reader_init(&in, bytes);
    struct quote_token token = {.expire_ms = (int64_t)read_be64(&in)};
    if (read_tag(&in, TOKEN_PLACES)) {
        token.places.sku_ids = read_bytes(&in);
        token.places.location_ids = read_bytes(&in);
    }
    if (read_tag(&in, TOKEN_ACCOUNTS)) {
        token.accounts = read_bytes(&in);
    }
    if (read_tag(&in, TOKEN_CONTEXT)) {
        token.context = read_bytes(&in);
    }
    if (read_tag(&in, TOKEN_ORDER)) {
        token.order_id.anchor = read_be64(&in);
        token.order_id.unique = read_be64(&in);
    }
    token.prices = slice_of(bytes.data + bytes.size - reader_left(&in), reader_left(&in));
    return token;
}

char *quote_token_make(const struct service *service, const struct quote_token *token,
                       struct arena *arena)
{
    struct buffer bytes = {0};
    uint8_t mac[MAC_BYTES];
    quote_token_encode(token, &bytes);
    quote_check(service, buffer_slice(&bytes), mac);
    buffer_append(&bytes, mac, TOKEN_MAC_BYTES);
    char *text = page_token_print(bytes.data, bytes.size, arena);
    buffer_close(&bytes);
    return token_sign_text(service, TOKEN_QUOTE, text, arena);
}

enum status quote_token_read(const struct service *service, const char *text,
                             struct arena *arena, struct quote_token *out,
                             struct problem *problem)
{
    struct slice body = slice_from_string(text);
    uint8_t mac[MAC_BYTES];
    bool retired = false;
    *out = (struct quote_token){0};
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
    TRY(check_allocated("quote_token", bytes, problem));
    size_t size = page_token_scan((const char *)body.data, body.size, bytes);
    if (size > TOKEN_TIME_BYTES + TOKEN_MAC_BYTES && bytes[0] == 0) {
        size -= TOKEN_MAC_BYTES;
        quote_check(service, slice_of(bytes, size), mac);
        if (CRYPTO_memcmp(mac, bytes + size, TOKEN_MAC_BYTES) == 0) {
            *out = quote_token_decode(slice_of(bytes, size));
            out->expire_ms = unverified ? INVENTORY_QUOTE_UNVERIFIED
                             : retired  ? 0
                                        : out->expire_ms;
            return STATUS_OK;
        }
    }
    return problem_set(problem, STATUS_BAD_TOKEN, "quote_token",
                       "quote_token: not issued by this cluster, or altered; pass the "
                       "token of QuotePrices unchanged");
}
