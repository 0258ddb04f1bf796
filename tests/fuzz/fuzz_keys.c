/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a stored set of API keys, a header, a visitor id, a peer, and a page's request. */
#include "proto/rpc/rpc_message.h"
#include "proto/souk/v1/recommend.pb-c.h"
#include "server/access/key_cache.h"
#include "server/access/key_text.h"
#include "server/access/peer_address.h"
#include "server/access/public_message.h"
#include "shard/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct secret secret = {{1}};
    const struct slice bytes = slice_of(data, size);
    struct key_cache *cache = key_cache_new();
    ProtobufCMessage *message;
    struct problem problem;
    struct arena arena;
    api_key key;
    arena_init(&arena, NULL, 0, 0);
    souk__v1__api_key__init(&key);
    const struct public_caller caller = {&key, slice_of(secret.bytes, SECRET_BYTES)};
    enum status status = key_cache_replace(cache, bytes);
    ASSERT(status == STATUS_OK ||
           !key_cache_allows_origin(cache, slice_from_string("https://a")));
    struct key_version *keys = key_cache_pin(cache);
    ASSERT(key_version_verify(keys, key_text_in_header(bytes)) == NULL);
    ASSERT(!key_visitor_valid(caller.visitor_secret, bytes));
    char *text = arena_zalloc(&arena, size + 1);
    (void)peer_address_network(size > 0 ? memcpy(text, data, size) : text);
    if (rpc_message_unpack(&souk__v1__api_key__descriptor, bytes, false, &arena, &message,
                           NULL) == STATUS_OK &&
        api_key_complete((void *)message, &problem) == STATUS_OK) {
        ASSERT(api_key_role((void *)message) != ROLE_INVALID);
    }
    if (rpc_message_unpack(&souk__v1__recommend_request__descriptor, bytes, false, &arena,
                           &message, NULL) == STATUS_OK &&
        public_message_check(public_table_find("RecommendService/Recommend")->request,
                             &caller, message, &problem) == STATUS_OK) {
        const Souk__V1__RecommendRequest *request = (const void *)message;
        ASSERT(request->actor_case == 0 && request->profile_id[0] == '\0');
    }
    key_version_unpin(keys);
    key_cache_free(cache);
    arena_close(&arena);
    return 0;
}
