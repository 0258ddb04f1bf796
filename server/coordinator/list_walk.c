/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/list_walk.h"

#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/encode.h"

enum {
    LIST_WALK_HASH_BYTES = 8,
};

/* A hash in the shard's range. For a place inside the shard it also tells the shard from a
 * parent with the same start, whose order was another. */
static uint64_t list_walk_mark(const struct list_walk *walk)
{
    const struct shard_range *range =
        shard_map_range(walk->map, walk->table, walk->shard);
    return range->start + (walk->inner.size > 0 ? range->depth : 0);
}

enum status list_walk_begin(struct list_walk *walk, const struct shard_map *map,
                            const struct list_question *question, struct arena *arena,
                            struct problem *problem)
{
    const char *page_token = question->page_token;
    struct slice key = {0};
    enum shard_map_table table = question->table != 0 ? question->table : SHARD_MAP_SKU;
    ASSERT(question->page_size > 0);
    *walk = (struct list_walk){.map = map,
                               .query = question->query,
                               .arena = arena,
                               .table = table,
                               .shard_end = shard_map_count(map, table),
                               .wanted = question->page_size};
    if (question->only != NULL) {
        walk->shard = shard_map_find(map, table, *question->only);
        walk->shard_end = walk->shard + 1;
    }
    if (page_token == NULL || page_token[0] == '\0') {
        return STATUS_OK;
    }
    TRY(page_token_read(&question->query, page_token, arena, &key, problem));
    if (key.size < LIST_WALK_HASH_BYTES) {
        return problem_set(problem, STATUS_BAD_TOKEN, "page_token",
                           "leave page_token empty to start again");
    }
    if (question->only == NULL) {
        walk->shard = shard_map_find(map, table, load_be64(key.data));
    }
    walk->inner =
        slice_of(key.data + LIST_WALK_HASH_BYTES, key.size - LIST_WALK_HASH_BYTES);
    if (table == SHARD_MAP_CUSTOMER && load_be64(key.data) != list_walk_mark(walk)) {
        return problem_set(problem, STATUS_BAD_TOKEN, "page_token",
                           "the shard that this page continues was split; leave "
                           "page_token empty to start again");
    }
    return STATUS_OK;
}

bool list_walk_next(const struct list_walk *walk, struct list_ask *out_ask)
{
    if (walk->done || walk->wanted == 0) {
        return false;
    }
    out_ask->range = shard_map_range(walk->map, walk->table, walk->shard);
    out_ask->page_size = walk->wanted;
    out_ask->page_token = walk->inner;
    return true;
}

void list_walk_answered(struct list_walk *walk, uint32_t count, struct slice next_token)
{
    ASSERT(!walk->done);
    ASSERT(count <= walk->wanted);
    walk->wanted -= count;
    walk->inner = next_token;
    if (next_token.size > 0) {
        /* A shard that looked at much and found nothing (a filter) ends the page early, so
         * that no page takes for ever. */
        walk->wanted = count == 0 ? 0 : walk->wanted;
        return;
    }
    walk->shard++;
    walk->done = walk->shard == walk->shard_end;
}

const char *list_walk_token(const struct list_walk *walk)
{
    uint8_t key[PAGE_TOKEN_KEY_BYTES_MAX];
    if (walk->done) {
        return "";
    }
    ASSERT(walk->inner.size <= sizeof key - LIST_WALK_HASH_BYTES);
    store_be64(key, list_walk_mark(walk));
    if (walk->inner.size > 0) {
        memcpy(key + LIST_WALK_HASH_BYTES, walk->inner.data, walk->inner.size);
    }
    return page_token_make(&walk->query,
                           slice_of(key, LIST_WALK_HASH_BYTES + walk->inner.size),
                           walk->arena);
}
