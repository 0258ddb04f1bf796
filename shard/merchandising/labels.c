/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/labels.h"

#include <stdlib.h>

#include "shard/base/buffer.h"
#include "shard/base/map.h"
#include "shard/base/memory.h"

/* Keys are 64-bit hashes alone, with one of these seeds. */
enum label_kind {
    LABEL_SKU,
    LABEL_BRAND,
    LABEL_CATEGORY,
};

struct label {
    struct map_node node;
    struct slice name; /* a path is joined by " > " */
    struct slice *parts;
    uint32_t part_count;
};

struct labelled_sku {
    struct map_node node;
    const struct label *brand;
    const struct label *category;
};

struct labels {
    uint64_t bytes_max;
    struct arena arena;
    struct map skus;
    struct map names;
};

struct labels *labels_new(uint64_t bytes_max)
{
    struct labels *labels = memory_zalloc(sizeof *labels);
    labels->bytes_max = bytes_max;
    arena_init(&labels->arena, NULL, 0, 0);
    return labels;
}

void labels_free(struct labels *labels)
{
    if (labels != NULL) {
        map_close(&labels->skus);
        map_close(&labels->names);
        arena_close(&labels->arena);
        free(labels);
    }
}

/* A map has up to two slots for each entry. */
uint64_t labels_bytes(const struct labels *labels)
{
    return labels != NULL
               ? sizeof *labels + labels->arena.used_bytes +
                     (labels->skus.count + labels->names.count) * 2 * sizeof(void *)
               : 0;
}

static bool label_any(const struct map_node *node, const void *key)
{
    (void)node;
    (void)key;
    return true;
}

static const void *labels_find(const struct map *map, enum label_kind kind,
                               struct slice name)
{
    return map_find(map, hash64(name, kind), label_any, NULL);
}

static const struct label *labels_intern(struct labels *labels, enum label_kind kind,
                                         const struct slice *parts, uint32_t count)
{
    struct buffer name = {0};
    for (uint32_t i = 0; i < count; i++) {
        buffer_append_slice(&name, slice_from_string(i > 0 ? " > " : ""));
        buffer_append_slice(&name, parts[i]);
    }
    const struct label *found = labels_find(&labels->names, kind, buffer_slice(&name));
    if (found == NULL) {
        struct label *label = arena_alloc(&labels->arena, sizeof *label);
        *label = (struct label){
            .name = arena_slice(&labels->arena, buffer_slice(&name)),
            .parts = arena_alloc(&labels->arena, (count + 1) * sizeof *parts),
            .part_count = count};
        for (uint32_t i = 0; i < count; i++) {
            label->parts[i] = arena_slice(&labels->arena, parts[i]);
        }
        map_insert(&labels->names, &label->node, hash64(label->name, kind));
        found = label;
    }
    buffer_close(&name);
    return found;
}

bool labels_add(struct labels *labels, const struct inventory_sku *sku)
{
    if ((sku->brand.size == 0 && sku->category_count == 0) ||
        labels_find(&labels->skus, LABEL_SKU, sku->sku_id) != NULL) {
        return true;
    }
    if (labels_bytes(labels) >= labels->bytes_max) {
        return false;
    }
    struct labelled_sku *entry = arena_alloc(&labels->arena, sizeof *entry);
    entry->brand = labels_intern(labels, LABEL_BRAND, &sku->brand, 1);
    entry->category =
        labels_intern(labels, LABEL_CATEGORY, sku->categories, sku->category_count);
    map_insert(&labels->skus, &entry->node, hash64(sku->sku_id, LABEL_SKU));
    return true;
}

enum status labels_favourites(const struct labels *labels, const struct facts *facts,
                              struct arena *arena, struct favourites *out)
{
    struct favourite brands[FACTS_SKUS_MAX], categories[FACTS_SKUS_MAX];
    size_t count = 0;
    *out = (struct favourites){0};
    for (uint32_t i = 0; i < facts->sku_count && i < FACTS_SKUS_MAX; i++) {
        const struct favourite *bought = &facts->skus[i];
        const struct labelled_sku *sku =
            labels_find(&labels->skus, LABEL_SKU, bought->name);
        if (sku != NULL) {
            brands[count] = (struct favourite){sku->brand->name, bought->purchases};
            categories[count++] =
                (struct favourite){sku->category->name, bought->purchases};
        }
    }
    if (favourite_rank(brands, count, 1) > 0) {
        out->brand = arena_slice(arena, brands[0].name);
        TRY(out->brand.size > 0 ? STATUS_OK : STATUS_TOO_LARGE);
    }
    if (favourite_rank(categories, count, 1) == 0) {
        return STATUS_OK;
    }
    const struct label *label =
        labels_find(&labels->names, LABEL_CATEGORY, categories[0].name);
    struct slice *path = arena_alloc(arena, label->part_count * sizeof *path);
    TRY(path != NULL ? STATUS_OK : STATUS_TOO_LARGE);
    for (uint32_t i = 0; i < label->part_count; i++) {
        path[i] = arena_slice(arena, label->parts[i]);
        TRY(path[i].size == label->parts[i].size ? STATUS_OK : STATUS_TOO_LARGE);
    }
    out->category = path;
    out->category_count = label->part_count;
    return STATUS_OK;
}
