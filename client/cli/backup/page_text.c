/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/page_text.h"

#include <inttypes.h>

#include "shard/base/base64.h"

bool page_text_decode(const json_t *text, struct arena *arena, struct journal_page *out)
{
    const struct slice encoded =
        slice_of(json_string_value(text), json_string_length(text));
    uint8_t *bytes = arena_alloc(arena, encoded.size + 1);
    size_t size;
    return base64_decode(encoded, BASE64_JSON, bytes, &size) &&
           journal_page_decode(slice_of(bytes, size), arena, out) == STATUS_OK;
}

json_t *page_text_encode(enum journal_feed feed, struct journal_change *changes,
                         uint32_t count)
{
    const struct journal_page page = {
        .feed = feed, .changes = changes, .change_count = count};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    const struct slice bytes = journal_page_pack(&page, &arena);
    char *encoded = arena_alloc(&arena, (bytes.size / 3 + 1) * 4);
    json_t *text = json_stringn(encoded, base64_encode(bytes, BASE64_JSON, encoded));
    arena_close(&arena);
    return text;
}

struct hold_text page_text_hold(struct hash128 id)
{
    struct hold_text out;
    (void)snprintf(out.text, sizeof out.text, "%016" PRIx64 "%016" PRIx64, id.high,
                   id.low);
    return out;
}
