/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/facet_cache.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    COLUMN_VALUES_MAX = 1 << 14,
    COLUMN_BYTES_MAX = 4 << 20, /* of its values */
    COLUMN_LIST_BYTES_MAX = 15 << 20,
};

static void column_close(struct facet_column *column)
{
    if (column->field != 0) {
        free(column->ids);
        free(column->list_starts);
        buffer_close(&column->lists);
        free(column->texts);
        arena_close(&column->arena);
    }
}

void facet_cache_close(struct facet_cache *cache)
{
    for (unsigned i = 0; i < FACET_COLUMNS; i++) {
        column_close(&cache->columns[i]);
    }
}

struct facet_column *facet_cache_column(struct facet_cache *cache, uint64_t field,
                                        uint32_t number_end)
{
    struct facet_column *column = cache->columns;
    for (unsigned i = 1; i < FACET_COLUMNS && column->field != field; i++) {
        struct facet_column *each = &cache->columns[i];
        column = each->field == field || each->used < column->used ? each : column;
    }
    if (column->field != field) {
        column_close(column);
        *column = (struct facet_column){.field = field};
        arena_init(&column->arena, NULL, 0, 0);
    }
    size_t before = column->id_count;
    memory_reserve((void **)&column->ids, &column->id_count, number_end,
                   sizeof *column->ids);
    memset(column->ids + before, 0, (column->id_count - before) * sizeof *column->ids);
    column->used = ++cache->clock;
    return column;
}

bool facet_column_make_room(struct facet_column *column)
{
    if (column->terms.count < COLUMN_VALUES_MAX &&
        column->arena.used_bytes <= COLUMN_BYTES_MAX &&
        column->lists.size <= COLUMN_LIST_BYTES_MAX) {
        return true;
    }
    memset(column->ids, 0, column->id_count * sizeof *column->ids);
    column->terms = (struct hash_index){0};
    column->lists.size = 0;
    arena_reset(&column->arena);
    return false;
}

uint16_t facet_column_add(struct facet_column *column, uint64_t term, struct slice texts)
{
    enum status status = hash_index_reserve(&column->terms, 1, &column->arena);
    ASSERT(status == STATUS_OK); /* the arena has no limit */
    uint32_t known = column->terms.count, index = hash_index_number(&column->terms, term);
    if (index == known) {
        memory_reserve((void **)&column->texts, &column->text_capacity, known + 1,
                       sizeof texts);
        column->texts[index] = arena_slice(&column->arena, texts);
    }
    return (uint16_t)(FACET_FIRST_VALUE + index);
}

void facet_cache_forget(struct facet_cache *cache, uint32_t number)
{
    for (unsigned i = 0; cache->clock > 0 && i < FACET_COLUMNS; i++) {
        if (number < cache->columns[i].id_count) {
            cache->columns[i].ids[number] = FACET_UNKNOWN;
        }
    }
}

uint64_t facet_cache_bytes(const struct facet_cache *cache)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; cache->clock > 0 && i < FACET_COLUMNS; i++) {
        const struct facet_column *column = &cache->columns[i];
        bytes += column->id_count * sizeof *column->ids +
                 column->list_start_count * sizeof *column->list_starts +
                 column->lists.capacity + column->text_capacity * sizeof *column->texts +
                 column->arena.used_bytes;
    }
    return bytes;
}
