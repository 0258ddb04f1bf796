/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/warehouse.h"

#include "shard/base/hash.h"

/* Scopes are stored, so this never changes. */
static const uint64_t WAREHOUSE_SCOPE_SEED = 0x77617265686f7573U;

static struct slice warehouse_location_at(const struct warehouse *warehouse, size_t at)
{
    const char *id = (const char *)warehouse->locations.data + at;
    return slice_of(id, strnlen(id, warehouse->locations.size - at));
}

uint64_t warehouse_scope(struct slice name)
{
    return hash64(name, WAREHOUSE_SCOPE_SEED) | 1;
}

const struct warehouse *warehouse_new(const struct credential *credential,
                                      struct arena *arena)
{
    struct warehouse *warehouse = arena_alloc(arena, sizeof *warehouse);
    struct slice name = slice_from_string(credential->name);
    if (warehouse == NULL) {
        return NULL;
    }
    warehouse->name = arena_slice(arena, name);
    warehouse->locations = arena_slice(arena, buffer_slice(&credential->locations));
    if (warehouse->name.size != name.size ||
        warehouse->locations.size != credential->locations.size) {
        return NULL;
    }
    for (size_t at = 0; name.size == 0 && at < warehouse->locations.size;) {
        struct slice location = warehouse_location_at(warehouse, at);
        if (at == 0 || slice_compare(location, warehouse->name) < 0) {
            warehouse->name = location;
        }
        at += location.size + 1;
    }
    warehouse->scope = warehouse_scope(warehouse->name);
    return warehouse;
}

bool warehouse_has_location(const struct warehouse *warehouse, struct slice id)
{
    for (size_t at = 0; warehouse != NULL && at < warehouse->locations.size;) {
        struct slice location = warehouse_location_at(warehouse, at);
        if (slice_equal(location, id)) {
            return true;
        }
        at += location.size + 1;
    }
    return warehouse == NULL;
}

bool warehouse_owns_id(const struct warehouse *warehouse, struct slice id)
{
    for (size_t size = 1; warehouse != NULL && size <= id.size; size++) {
        struct slice prefix = slice_of(id.data, size);
        if ((size == id.size || id.data[size] == ':') &&
            (warehouse_has_location(warehouse, prefix) ||
             slice_equal(prefix, warehouse->name))) {
            return true;
        }
    }
    return warehouse == NULL;
}
