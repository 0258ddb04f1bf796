/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/page_token.h"

#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/base64.h"
#include "shard/base/encode.h"
#include "shard/base/hash.h"

/*
 *     u8 version | u8 list | be64 fingerprint | key ... | be64 check of all before it
 */
enum {
    PAGE_TOKEN_VERSION = 1,
    PAGE_TOKEN_HEAD_BYTES = 10,
    PAGE_TOKEN_CHECK_BYTES = 8,
    PAGE_TOKEN_BYTES_MAX =
        PAGE_TOKEN_HEAD_BYTES + PAGE_TOKEN_KEY_BYTES_MAX + PAGE_TOKEN_CHECK_BYTES,
};

void page_token_write(const uint8_t *bytes, size_t size, char *text)
{
    text[base64_encode(slice_of(bytes, size), BASE64_TOKEN, text)] = '\0';
}

char *page_token_print(const uint8_t *bytes, size_t size, struct arena *arena)
{
    char *text = arena_alloc(arena, size * 4 / 3 + 4);
    if (text != NULL) {
        page_token_write(bytes, size, text);
    }
    return text;
}

size_t page_token_scan(const char *text, size_t length, uint8_t *out)
{
    size_t size = 0;
    return base64_decode(slice_of(text, length), BASE64_TOKEN, out, &size) ? size : 0;
}

static uint64_t page_token_check(const struct page_query *query, const uint8_t *bytes,
                                 size_t size)
{
    return hash64(slice_of(bytes, size), hash_mix(query->secret ^ PAGE_TOKEN_VERSION));
}

char *page_token_make(const struct page_query *query, struct slice key,
                      struct arena *arena)
{
    uint8_t bytes[PAGE_TOKEN_BYTES_MAX];
    size_t size = PAGE_TOKEN_HEAD_BYTES;
    ASSERT(key.size <= PAGE_TOKEN_KEY_BYTES_MAX);
    bytes[0] = PAGE_TOKEN_VERSION;
    bytes[1] = (uint8_t)query->list;
    store_be64(bytes + 2, query->fingerprint);
    if (key.size > 0) {
        memcpy(bytes + size, key.data, key.size);
        size += key.size;
    }
    store_be64(bytes + size, page_token_check(query, bytes, size));
    return page_token_print(bytes, size + PAGE_TOKEN_CHECK_BYTES, arena);
}

enum status page_token_read(const struct page_query *query, const char *text,
                            struct arena *arena, struct slice *out_key,
                            struct problem *problem)
{
    uint8_t bytes[PAGE_TOKEN_TEXT_BYTES_MAX];
    size_t length = strnlen(text, PAGE_TOKEN_TEXT_BYTES_MAX + 1), size = 0, body = 0;
    if (length <= PAGE_TOKEN_TEXT_BYTES_MAX) {
        size = page_token_scan(text, length, bytes);
    }
    if (size >= PAGE_TOKEN_HEAD_BYTES + PAGE_TOKEN_CHECK_BYTES) {
        body = size - PAGE_TOKEN_CHECK_BYTES;
    }
    if (body == 0 || bytes[0] != PAGE_TOKEN_VERSION || bytes[1] != query->list ||
        load_be64(bytes + 2) != query->fingerprint ||
        load_be64(bytes + body) != page_token_check(query, bytes, body)) {
        return problem_set(
            problem, STATUS_BAD_TOKEN, "page_token",
            "use next_page_token of the same request, or leave it empty to start again");
    }
    *out_key = arena_slice(
        arena, slice_of(bytes + PAGE_TOKEN_HEAD_BYTES, body - PAGE_TOKEN_HEAD_BYTES));
    return STATUS_OK;
}
