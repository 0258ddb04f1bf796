/* SPDX-License-Identifier: Apache-2.0 */
/* ROW_HERITAGE: version, u8 flags, zigzag unscoped_until_ms. */
#include "shard/inventory/heritage.h"

#include <stdlib.h>

#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

enum {
    HERITAGE_RESTORED = 1,
    HERITAGE_SCOPED = 2,
};

static void heritage_wire(struct wire *wire, struct heritage *heritage)
{
    wire_version(wire, ROW_VERSION, 0, ROW_VERSION);
    unsigned flags = WIRE_FLAGS(wire, BYTE, 0, {HERITAGE_RESTORED, &heritage->restored},
                                {HERITAGE_SCOPED, &heritage->scoped});
    wire_require_known(wire, flags <= (HERITAGE_RESTORED | HERITAGE_SCOPED));
    wire_i64(wire, &heritage->unscoped_until_ms);
}
WIRE_RECORD(struct heritage, heritage_wire, heritage_encode, heritage_decode)

/* --- The fence ----------------------------------------------------------------------------- */

/* The rows of one shard that the fence needs. */
struct fenced_shard {
    struct restored_shard given;
    struct heritage heritage;
    struct source_lanes sources;
    struct import_lanes imports;
};

static enum status fence_load_row(struct fenced_shard *shard, struct slice key_bytes,
                                  struct slice value)
{
    struct key_state key;
    struct reader reader;
    if (!key_parse_state(key_bytes, &key)) {
        return STATUS_CHECKSUM;
    }
    if (key.kind == ROW_HERITAGE) {
        return heritage_decode(value, &shard->heritage);
    }
    reader_init(&reader, key.id);
    struct hash128 id = {.high = read_be64(&reader)};
    id.low = read_be64(&reader);
    TRY(reader_finish(&reader));
    return key.kind == ROW_SOURCE ? source_lanes_load(&shard->sources, id, value)
                                  : import_lanes_load(&shard->imports, id, value);
}

static enum status fence_load(struct store *store, struct fenced_shard *shard,
                              enum row_kind kind)
{
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    key_bounds_kind(KEY_TABLE_SKU, shard->given.range.start, (uint8_t)kind, &start, &end);
    const struct store_scan scan = {.start = buffer_slice(&start),
                                    .end = buffer_slice(&end)};
    enum status status = store_cursor_open(store, &scan, &cursor);
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        status = fence_load_row(shard, cursor->key, cursor->value);
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

/* The shard has every update of the source that was meant for it, up to this sequence. */
static uint64_t fence_reached(const struct fenced_shard *shard,
                              const struct source_lane *source)
{
    const struct source_lane *own = source_lanes_find(&shard->sources, source->id);
    if (own == NULL || own->epoch != source->epoch) {
        return 0;
    }
    const struct import_line probe = {
        .import_id = inventory_source_import(
            &(struct inventory_source){.id = own->id, .epoch = own->epoch}),
        .line = UINT64_MAX,
        .imports_max = UINT32_MAX};
    uint64_t reached = 0; /* a catalogue source counts as an import */
    (void)import_lanes_judge(&shard->imports, &probe, &reached);
    reached = own->last > reached ? own->last : reached;
    return source_lane_acknowledged(own) > reached ? source_lane_acknowledged(own)
                                                   : reached;
}

static void fence_put(const struct fenced_shard *shard, enum row_kind kind,
                      struct slice id, struct buffer *value, struct store_batch *batch)
{
    struct buffer key = {0};
    key_append_state(&key, &(struct key_state){.table = KEY_TABLE_SKU,
                                               .kind = (uint8_t)kind,
                                               .hash = shard->given.range.start,
                                               .id = id});
    store_batch_put(batch, buffer_slice(&key), buffer_slice(value));
    buffer_close(&key);
    buffer_close(value);
}

static void fence_source(const struct fenced_shard *shards, size_t count, size_t at,
                         struct source_lane lane, struct store_batch *batch)
{
    struct buffer value = {0};
    uint8_t id[2 * sizeof(uint64_t)];
    for (size_t i = 0; i < count && source_lane_acknowledged(&lane) > 0; i++) {
        uint64_t reached =
            shards[i].given.behind ? fence_reached(&shards[i], &lane) : UINT64_MAX;
        lane.through = reached < lane.through ? reached : lane.through;
        lane.confirmed = reached < lane.confirmed ? reached : lane.confirmed;
    }
    /* No stream is open, and the home may have lost count of those that were. */
    lane.incarnation = 0;
    store_be64(id, lane.id.high);
    store_be64(id + sizeof(uint64_t), lane.id.low);
    source_lane_encode(&value, &lane);
    fence_put(&shards[at], ROW_SOURCE, slice_of(id, sizeof id), &value, batch);
}

static void fence_shard(struct fenced_shard *shards, size_t count, size_t at,
                        struct store_batch *batch)
{
    const struct map *lanes = &shards[at].sources.lanes;
    struct buffer value = {0};
    for (const struct map_node *node = map_next(lanes, NULL); node != NULL;
         node = map_next(lanes, node)) {
        fence_source(shards, count, at,
                     *CONTAINER_OF(node, const struct source_lane, node), batch);
    }
    shards[at].heritage.restored = true;
    heritage_encode(&value, &shards[at].heritage);
    fence_put(&shards[at], ROW_HERITAGE, slice_of(NULL, 0), &value, batch);
}

enum status inventory_fence(struct store *store, const struct restored_shard *shards,
                            size_t count, struct store_batch *batch)
{
    static const enum row_kind kinds[] = {ROW_HERITAGE, ROW_SOURCE, ROW_LANE};
    struct fenced_shard *fenced = memory_zalloc((count + 1) * sizeof *fenced);
    enum status status = STATUS_OK;
    for (size_t i = 0; i < count; i++) {
        fenced[i].given = shards[i];
        source_lanes_init(&fenced[i].sources);
        import_lanes_init(&fenced[i].imports);
        for (size_t k = 0; status == STATUS_OK && k < sizeof kinds / sizeof *kinds; k++) {
            status = fence_load(store, &fenced[i], kinds[k]);
        }
    }
    for (size_t i = 0; status == STATUS_OK && i < count; i++) {
        fence_shard(fenced, count, i, batch);
    }
    for (size_t i = 0; i < count; i++) {
        source_lanes_close(&fenced[i].sources);
        import_lanes_close(&fenced[i].imports);
    }
    free(fenced);
    return status;
}

bool inventory_fence_uses(struct slice bytes)
{
    struct key_state key;
    return key_parse_state(bytes, &key) && key.table == KEY_TABLE_SKU &&
           (key.kind == ROW_HERITAGE || key.kind == ROW_SOURCE || key.kind == ROW_LANE ||
            key.kind == ROW_LOCATION || key.kind == ROW_LOCATION_COPY);
}
