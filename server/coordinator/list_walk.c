/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/list_walk.h"

#include "shard/base/assert.h"
#include "shard/base/encode.h"

/*
 * The key of a token:
 *
 *     be64 mark | inner                               usually
 *     be64 mark | bytes inner | inherited             if the mark has LIST_WALK_INHERITS
 *     inherited = (be64 last hash, bytes inner)...    of split shards, the narrowest first
 *
 * The mark is the range's start plus its width in pieces; older tokens have only the start.
 */
enum {
    LIST_WALK_HASH_BYTES = 8,
    LIST_WALK_PIECE_BITS = 54,
    LIST_WALK_INHERITS = 1 << 11,
    LIST_WALK_OWN_BYTES_MAX = 528, /* of a mark and one shard's token */
};

static const struct shard_range *list_walk_range(const struct list_walk *walk)
{
    return shard_map_range(walk->map, walk->table, walk->shard);
}

static uint64_t list_walk_pieces(const struct shard_range *range)
{
    return ((range->end - range->start - 1) >> LIST_WALK_PIECE_BITS) + 1;
}

/* The place that the walk is at also holds for the ranges up to `last`. */
static bool list_walk_inherit(struct list_walk *walk, uint64_t last)
{
    struct buffer bytes = {0};
    encode_be64(&bytes, last);
    encode_bytes(&bytes, walk->inner);
    buffer_append_slice(&bytes, walk->inherited);
    walk->inherited = arena_slice(walk->arena, buffer_slice(&bytes));
    bool fits = walk->inherited.size == bytes.size &&
                bytes.size <= PAGE_TOKEN_KEY_BYTES_MAX - LIST_WALK_OWN_BYTES_MAX;
    buffer_close(&bytes);
    return fits;
}

/* SHARD_MOVING: the token is of a shard that this node does not know yet. BAD_TOKEN. */
static enum status list_walk_resume(struct list_walk *walk, struct slice key,
                                    bool one_shard)
{
    uint64_t mark = load_be64(key.data);
    walk->inner =
        slice_of(key.data + LIST_WALK_HASH_BYTES, key.size - LIST_WALK_HASH_BYTES);
    if (one_shard) {
        return STATUS_OK;
    }
    walk->shard = shard_map_find(walk->map, walk->table, mark);
    const struct shard_range *range = list_walk_range(walk);
    uint64_t pieces = (mark - range->start) & ~(uint64_t)LIST_WALK_INHERITS;
    if (pieces >= LIST_WALK_INHERITS) {
        return STATUS_SHARD_MOVING;
    }
    if ((mark - range->start) & LIST_WALK_INHERITS) {
        struct reader reader;
        reader_init(&reader, walk->inner);
        walk->inner = read_bytes(&reader);
        walk->inherited =
            slice_of(key.data + key.size - reader_left(&reader), reader_left(&reader));
    }
    if (walk->inner.size == 0 || pieces == list_walk_pieces(range)) {
        return STATUS_OK;
    }
    if (pieces == 0) {
        return range->depth == 0 ? STATUS_OK : STATUS_BAD_TOKEN;
    }
    if (pieces < list_walk_pieces(range)) {
        return STATUS_SHARD_MOVING;
    }
    return list_walk_inherit(walk, range->start + (pieces << LIST_WALK_PIECE_BITS) - 1)
               ? STATUS_OK
               : STATUS_BAD_TOKEN;
}

/* The next range begins where the narrowest split shard around it had come to. */
static void list_walk_enter(struct list_walk *walk)
{
    while (walk->inherited.size > 0) {
        struct reader reader;
        reader_init(&reader, walk->inherited);
        uint64_t last = read_be64(&reader);
        struct slice inner = read_bytes(&reader);
        if (list_walk_range(walk)->start <= last) {
            walk->inner = inner;
            return;
        }
        size_t left = reader.failed ? 0 : reader_left(&reader);
        walk->inherited =
            slice_of(walk->inherited.data + walk->inherited.size - left, left);
    }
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
    enum status status = key.size < LIST_WALK_HASH_BYTES
                             ? STATUS_BAD_TOKEN
                             : list_walk_resume(walk, key, question->only != NULL);
    if (status == STATUS_SHARD_MOVING) {
        return problem_set(
            problem, status, "page_token",
            "this node is still splitting the shard that the page continues; try again");
    }
    if (status != STATUS_OK) {
        return problem_set(problem, STATUS_BAD_TOKEN, "page_token",
                           "leave page_token empty to start again");
    }
    return STATUS_OK;
}

bool list_walk_next(const struct list_walk *walk, struct list_ask *out_ask)
{
    if (walk->done || walk->wanted == 0) {
        return false;
    }
    out_ask->range = list_walk_range(walk);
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
    if (!walk->done) {
        list_walk_enter(walk);
    }
}

const char *list_walk_token(const struct list_walk *walk)
{
    struct buffer key = {0};
    if (walk->done) {
        return "";
    }
    const struct shard_range *range = list_walk_range(walk);
    uint64_t mark = range->start + (walk->inner.size > 0 ? list_walk_pieces(range) : 0);
    if (walk->inherited.size > 0) {
        encode_be64(&key, mark + LIST_WALK_INHERITS);
        encode_bytes(&key, walk->inner);
        buffer_append_slice(&key, walk->inherited);
    } else {
        encode_be64(&key, mark);
        buffer_append_slice(&key, walk->inner);
    }
    const char *token = page_token_make(&walk->query, buffer_slice(&key), walk->arena);
    buffer_close(&key);
    return token;
}
