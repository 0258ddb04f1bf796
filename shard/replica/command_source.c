/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of streams, both ways: a mirror, one line per field. */
#include "shard/replica/command_private.h"

/* --- To bytes -------------------------------------------------------------------------- */

static PB(CommandSource) *
    encode_source(const struct inventory_source *in, struct arena *arena)
{
    PB(CommandSource) *out = arena_alloc(arena, sizeof *out);
    PB(Hash128) *id = arena_alloc(arena, sizeof *id);
    if (out == NULL || id == NULL) {
        return NULL;
    }
    souk__internal__v1__command_source__init(out);
    souk__internal__v1__hash128__init(id);
    id->high = in->id.high;
    id->low = in->id.low;
    out->id = id;
    out->epoch = in->epoch;
    out->incarnation = in->incarnation;
    return out;
}

enum status encode_source_open(struct sku_draft *draft,
                               const struct inventory_source_open *in,
                               struct arena *arena)
{
    PB(SourceOpen) *out = arena_alloc(arena, sizeof *out);
    if (out == NULL) {
        return STATUS_TOO_LARGE;
    }
    souk__internal__v1__source_open__init(out);
    draft->command.source_open = out;
    out->source = encode_source(&in->source, arena);
    out->home_hash = in->home_hash;
    out->sources_max = in->sources_max;
    out->acked = in->acked;
    out->name = command_bytes(in->name);
    out->warehouse = command_bytes(in->warehouse);
    return out->source != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

enum status encode_source_through(struct sku_draft *draft,
                                  const struct inventory_source_through *in,
                                  struct arena *arena)
{
    PB(SourceThrough) *out = arena_alloc(arena, sizeof *out);
    if (out == NULL) {
        return STATUS_TOO_LARGE;
    }
    souk__internal__v1__source_through__init(out);
    draft->command.source_through = out;
    out->source = encode_source(&in->source, arena);
    out->home_hash = in->home_hash;
    out->through = in->through;
    out->mark = in->mark;
    out->confirmed = in->confirmed;
    return out->source != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

enum status encode_source_delete(struct sku_draft *draft,
                                 const struct inventory_source_delete *in,
                                 struct arena *arena)
{
    PB(SourceDelete) *out = &draft->source_delete;
    (void)arena;
    souk__internal__v1__source_delete__init(out);
    draft->command.source_delete = out;
    out->id_high = in->id.high;
    out->id_low = in->id.low;
    return STATUS_OK;
}

static void encode_item(const struct inventory_source_item *in, uint64_t before,
                        PB(CommandSourceItem) * out)
{
    souk__internal__v1__command_source_item__init(out);
    out->sequence_step = in->sequence - before;
    out->sku_id = command_bytes(in->sku_id);
    out->location_id = command_bytes(in->location_id);
    out->absolute = in->absolute;
    out->bucket = in->bucket;
    out->quantity = in->quantity;
    out->reason = in->reason;
    out->reference = command_bytes(in->reference);
    out->occurred_ms = in->occurred_ms;
    out->lot = command_bytes(in->trace.lot);
    out->serials = command_bytes(in->trace.serials);
}

enum status encode_source_update(struct sku_draft *draft,
                                 const struct inventory_source_update *in,
                                 struct arena *arena)
{
    PB(SourceUpdate) *out = arena_alloc(arena, sizeof *out);
    PB(CommandSourceItem) *items = command_array(arena, in->item_count, sizeof *items);
    uint64_t before = in->prev;
    if (out == NULL || items == NULL) {
        return STATUS_TOO_LARGE;
    }
    souk__internal__v1__source_update__init(out);
    draft->command.source_update = out;
    out->source = encode_source(&in->source, arena);
    out->range_start = in->range.start;
    out->range_end = in->range.end;
    out->prev = in->prev;
    out->through = in->through;
    out->on_missing = in->on_missing;
    out->stop = in->stop;
    out->attributes_max = in->attributes_max;
    out->by_bucket = in->by_bucket;
    out->makes_no_gtin = in->makes_no_gtin;
    out->mark = in->mark;
    out->n_items = in->item_count;
    out->items = command_array(arena, in->item_count, sizeof(void *));
    if (out->source == NULL || out->items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < in->item_count; i++) {
        encode_item(&in->items[i], before, &items[i]);
        before = in->items[i].sequence;
        out->items[i] = &items[i];
    }
    return STATUS_OK;
}

/* --- From bytes ------------------------------------------------------------------------ */

static void decode_source(const PB(CommandSource) * in, struct inventory_source *out)
{
    if (in == NULL) {
        return; /* all 0: nobody's */
    }
    if (in->id != NULL) {
        out->id = (struct hash128){.high = in->id->high, .low = in->id->low};
    }
    out->epoch = in->epoch;
    out->incarnation = in->incarnation;
}

static void decode_item(const PB(CommandSourceItem) * in, uint64_t before,
                        struct inventory_source_item *out)
{
    *out = (struct inventory_source_item){
        .sequence = before + in->sequence_step,
        .sku_id = command_slice(in->sku_id),
        .location_id = command_slice(in->location_id),
        .absolute = in->absolute,
        .bucket = (enum stock_bucket)in->bucket,
        .quantity = in->quantity,
        .reason = (enum stock_reason)in->reason,
        .reference = command_slice(in->reference),
        .occurred_ms = in->occurred_ms,
        .trace = {command_slice(in->lot), command_slice(in->serials)},
    };
}

enum status decode_source_update(const PB(SourceUpdate) * in, struct arena *arena,
                                 struct inventory_source_update *out)
{
    struct inventory_source_item *items;
    uint64_t before = in->prev;
    if (in->n_items > INVENTORY_SOURCE_ITEMS_MAX) {
        return STATUS_TOO_LARGE;
    }
    items = command_array(arena, in->n_items, sizeof *items);
    if (items == NULL) {
        return STATUS_TOO_LARGE;
    }
    decode_source(in->source, &out->source);
    out->range.start = in->range_start;
    out->range.end = in->range_end;
    out->prev = in->prev;
    out->through = in->through;
    out->on_missing = (enum inventory_missing)in->on_missing;
    out->stop = in->stop;
    out->attributes_max = in->attributes_max;
    out->by_bucket = in->by_bucket;
    out->makes_no_gtin = in->makes_no_gtin;
    out->mark = in->mark;
    for (size_t i = 0; i < in->n_items; i++) {
        decode_item(in->items[i], before, &items[i]);
        before = items[i].sequence;
    }
    out->items = items;
    out->item_count = (uint32_t)in->n_items;
    return STATUS_OK;
}

enum status decode_source_open(const PB(SourceOpen) * in, struct arena *arena,
                               struct inventory_source_open *out)
{
    (void)arena;
    decode_source(in->source, &out->source);
    out->home_hash = in->home_hash;
    out->sources_max = in->sources_max;
    out->acked = in->acked;
    out->name = command_slice(in->name);
    out->warehouse = command_slice(in->warehouse);
    return STATUS_OK;
}

enum status decode_source_through(const PB(SourceThrough) * in, struct arena *arena,
                                  struct inventory_source_through *out)
{
    (void)arena;
    decode_source(in->source, &out->source);
    out->home_hash = in->home_hash;
    out->through = in->through;
    out->mark = in->mark;
    out->confirmed = in->confirmed;
    return STATUS_OK;
}

enum status decode_source_delete(const PB(SourceDelete) * in, struct arena *arena,
                                 struct inventory_source_delete *out)
{
    (void)arena;
    out->id = (struct hash128){.high = in->id_high, .low = in->id_low};
    return STATUS_OK;
}
