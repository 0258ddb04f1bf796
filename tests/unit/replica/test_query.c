/* SPDX-License-Identifier: Apache-2.0 */
/* The query driver, and the field lists whose bytes other nodes and page tokens depend on. */
#include "shard/query/sku_types.h"
#include "shard/replica/work.h"
#include "tests/lib/test.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

TEST(query, a_customer_shard_refuses_other_methods_and_malformed_requests)
{
    const uint32_t others[] = {0,
                               REPLICA_METHOD_LOTS,
                               REPLICA_METHOD_LIMITS,
                               REPLICA_METHOD_SUBSCRIBE,
                               QUERY_METHODS_END,
                               UINT32_MAX};
    struct replica_message_query query = {REPLICA_METHOD_PERSONA, BYTES("\xff")};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    struct query_context context = {.result.arena = &arena};
    EXPECT(query_serve(&context, &query) == STATUS_CHECKSUM);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        query.method = others[i];
        EXPECT(query_serve(&context, &query) == STATUS_UNIMPLEMENTED);
        EXPECT(query_has_flag(query.method, QUERY_BULK) ==
               (query.method == REPLICA_METHOD_LOTS));
    }
    arena_close(&arena);
}

TEST(query, the_filters_of_lots_are_packed_without_a_cursor)
{
    struct lot_query lots = {.sku_id = BYTES("A")};
    struct replica_query query;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(QUERY_PACK(LOTS, &arena, &query, &lots));
    EXPECT_SLICE(query.message.request, BYTES("\x0a\x01\x41"));
    lots.page_size = 2;
    EXPECT_OK(QUERY_PACK(LOTS, &arena, &query, &lots));
    EXPECT_SLICE(query.message.request, BYTES("\x0a\x01\x41\x30\x02\x3a\x00"));
    arena_close(&arena);
}

TEST(query, an_empty_cursor_continues_a_list_of_lots)
{
    struct lot_page page;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(QUERY_UNPACK(LOTS, BYTES("\x12\x00"), &arena, &page));
    EXPECT(page.more);
    EXPECT_OK(QUERY_UNPACK(LOTS, BYTES(""), &arena, &page));
    EXPECT(!page.more);
    arena_close(&arena);
}

TEST(query, columns_of_different_lengths_are_malformed)
{
    const struct slice hash_alone = BYTES("\x0a\x08\1\0\0\0\0\0\0\0");
    const struct slice both = BYTES("\x0a\x08\1\0\0\0\0\0\0\0\x12\x08\2\0\0\0\0\0\0\0");
    struct identity_list list;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    EXPECT(QUERY_UNPACK(IDENTIFY, hash_alone, &arena, &list) == STATUS_CHECKSUM);
    EXPECT_OK(QUERY_UNPACK(IDENTIFY, both, &arena, &list));
    EXPECT(list.count == 1 && list.identities[0].sku_hash == 1 &&
           list.identities[0].product == 2);
    arena_close(&arena);
}
